//! Counts how often followers poll for new writes, without simulating each poll.
//!
//! The simulator skips empty polls and models the rest as per-write replication messages. The poll
//! count must therefore be derived from the poll timers and the fault schedule.

use std::ops::Range;

use edgelag_base::{Duration, NamespaceIx, ReplicaIx, Time};
use edgelag_model::faults::Occurrence;

use crate::counters::TrialResult;
use crate::trial::Trial;

/// Adds follower polls during the measurement window to each namespace's counters.
pub(crate) fn count_follower_polls(trial: &Trial, result: &mut TrialResult) {
    for (position, namespace) in trial.case.namespaces.iter().enumerate() {
        let Some(timer) = namespace.policy.poll_timer() else {
            continue;
        };

        // With no leader, each replica polls all of its peers.
        let leader = namespace.policy.initial_leader();
        let sources = match leader {
            Some(_) => 1,
            None => namespace.placement.count() - 1,
        };

        let index = NamespaceIx::from_position(position);
        let stream = trial.stream(namespace);
        let counters = &mut result.namespaces[position];
        for follower in namespace
            .placement
            .replicas()
            .filter(|&replica| Some(replica) != leader)
        {
            for uptime in uptimes(trial, index, follower) {
                trial.grid.for_each_overlap(uptime.clone(), |bin, nanos| {
                    let start = uptime.start.max(trial.grid.bin_times(bin).start);
                    let rounds =
                        timer.count(follower, stream, start..start + Duration::from_nanos(nanos));
                    let polls = u128::from(sources) * u128::from(rounds);
                    counters.record(start, |counters| {
                        counters.polls += polls;
                        counters.extra_units.origin_requests += polls;
                    });
                });
            }
        }
    }
}

/// Returns the intervals within the measurement window during which `follower` is up.
fn uptimes(trial: &Trial, namespace: NamespaceIx, follower: ReplicaIx) -> Vec<Range<Time>> {
    let mut uptimes = Vec::new();
    let mut up_since = trial.case.plan.warmup;
    for outage in outages(trial, namespace, follower) {
        uptimes.push(up_since..outage.from);
        up_since = up_since.max(outage.until);
    }
    uptimes.push(up_since..trial.case.plan.duration);

    uptimes.retain(|uptime| !uptime.is_empty());
    uptimes
}

/// Returns a replica's outages, sorted by start time. Outages may overlap.
fn outages(trial: &Trial, namespace: NamespaceIx, replica: ReplicaIx) -> Vec<Occurrence> {
    let case = trial.case;
    let placement = &case.namespaces[namespace].placement.at;

    let mut outages = trial.faults.clone();
    outages.retain(|occurrence| {
        let effect = &case.faults[usize::from(occurrence.fault)].effect;
        let is_whole = effect
            .machines()
            .is_none_or(|failed| failed == case.namespaces[namespace].machines());
        is_whole
            && effect
                .takes_down(placement[replica], namespace, placement)
                .is_some()
    });
    outages.sort_by_key(|outage| outage.from);
    outages
}
