//! Enforces a namespace's request quota.

use edgelag_base::Time;
use edgelag_model::quota::QuotaRequest;

use crate::group::ReplicaGroup;
use crate::request::Request;
use crate::trial::Trial;

impl ReplicaGroup<'_> {
    /// Charges a request against the quota, if any. Returns `false` if the request is throttled.
    pub(crate) fn try_charge_quota(
        &mut self,
        trial: &Trial,
        request: Request,
        charge: QuotaRequest,
        now: Time,
    ) -> bool {
        match &mut self.quota {
            None => true,
            // Apply only per-key limits when sampling. Shared limits either never trigger or can't
            // be evaluated from a sample.
            Some(quota) if trial.sample.is_some() => quota.try_charge_key(request.key, charge, now),
            Some(quota) => quota.try_charge(request.key, charge, now),
        }
    }
}
