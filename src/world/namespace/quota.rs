//! Charges requests to the quota of a namespace. In a sampled trial, the limits that keys share
//! reject requests as they would under the full load.

use crate::namespace::NamespaceState;
use crate::requests::Request;
use crate::trial::Trial;
use crate::trial::congestion::Resource;
use edgelag_core::base::Time;
use edgelag_core::model::quota::{PartitionLimit, QuotaRequest};

impl NamespaceState<'_> {
    /// Counts a request against the quota, if there is one. Returns `false` if it is rejected.
    pub(crate) fn try_charge_quota(
        &mut self,
        trial: &Trial,
        request: Request,
        charge: QuotaRequest,
        now: Time,
    ) -> bool {
        let (Some(quota), Some(spec)) = (&mut self.quota, &self.spec.quota) else {
            return true;
        };
        let key = request.key;
        let Some(full_load) = trial
            .full_load
            .as_ref()
            .filter(|_| spec.limits_partitions())
        else {
            return quota.try_charge(key, charge, now);
        };

        // A write that the limit of its key rejects takes nothing from its partition.
        if !quota.allows_key(key, charge, now) {
            return false;
        }
        let demand = self.quota_demand.entry(key).or_default();
        demand.count(
            &full_load.grid,
            now,
            charge as usize,
            request.thinning.into(),
        );

        let mut is_congested = false;
        for limit in PartitionLimit::ALL {
            let resource = Resource::Quota {
                namespace: request.namespace,
                partition: spec.partition_of(key),
                limit,
            };
            let Some(course) = trial.course_of(resource) else {
                continue;
            };

            is_congested = true;
            let rng_stream = request.rng_stream.named(limit.name());
            if limit.applies_to(charge) && trial.draw_turn(course, now, rng_stream).is_none() {
                return false;
            }
        }

        // Otherwise the limits see all requests of the partition, or have room for them all.
        if is_congested {
            quota.try_charge_key(key, charge, now)
        } else {
            quota.try_charge(key, charge, now)
        }
    }
}
