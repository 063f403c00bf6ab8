//! Charges requests to the quota of a namespace.

use edgelag_base::Time;
use edgelag_model::quota::QuotaRequest;

use crate::group::ReplicaGroup;
use crate::requests::Request;
use crate::trial::Trial;

impl ReplicaGroup<'_> {
    /// Counts a request against the quota, if there is one. Returns `false` if it is rejected.
    pub(crate) fn try_charge_quota(
        &mut self,
        trial: &Trial,
        request: Request,
        charge: QuotaRequest,
        now: Time,
    ) -> bool {
        match &mut self.quota {
            None => true,
            // The limits that keys share either reject nothing, or are unknown to a sample.
            Some(quota) if trial.sample.is_some() => quota.try_charge_key(request.key, charge, now),
            Some(quota) => quota.try_charge(request.key, charge, now),
        }
    }
}
