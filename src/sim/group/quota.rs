//! Charges requests to the quota of a namespace. In a sampled trial, the limits that keys share
//! reject requests as they would under the full load.

use edgelag_base::Time;
use edgelag_model::quota::{PartitionLimit, QuotaRequest};

use crate::group::ReplicaGroup;
use crate::requests::Request;
use crate::trial::Trial;
use crate::trial::congestion::Resource;

impl ReplicaGroup<'_> {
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
        let grid = match &trial.full_load {
            Some(full_load) if spec.limits_partitions() => &full_load.grid,
            _ => return quota.try_charge(key, charge, now),
        };

        // A write that the limit of its key rejects takes nothing from its partition.
        if !quota.allows_key(key, charge, now) {
            return false;
        }
        let demand = self.quota_demand.entry(key).or_default();
        demand.count(grid, now, charge as usize, request.thinning.into());

        let partition = spec.partition_of(key);
        match draw_admission(trial, request, partition, charge, now) {
            Admission::Uncongested => quota.try_charge(key, charge, now),
            Admission::Admitted => quota.try_charge_key(key, charge, now),
            Admission::Rejected => false,
        }
    }
}

/// What the limits of a partition do with a sampled request under the full load.
enum Admission {
    /// They have room for all requests, or the sample has all requests of the partition.
    Uncongested,
    Admitted,
    Rejected,
}

fn draw_admission(
    trial: &Trial,
    request: Request,
    partition: u32,
    charge: QuotaRequest,
    now: Time,
) -> Admission {
    let mut admission = Admission::Uncongested;
    for limit in PartitionLimit::ALL {
        let resource = Resource::Quota {
            namespace: request.namespace,
            partition,
            limit,
        };
        let Some(course) = trial.course_of(resource) else {
            continue;
        };

        let rng_stream = request.rng_stream.named(limit.name());
        if limit.applies_to(charge) && trial.draw_turn(course, now, rng_stream).is_none() {
            return Admission::Rejected;
        }
        admission = Admission::Admitted;
    }
    admission
}
