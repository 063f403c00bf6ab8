//! Counts the polls of followers. Only a poll that finds a write is simulated, as a message of this
//! write, so their number is computed from the timers and the faults.

use edgelag_base::{NamespaceIx, ReplicaIx};
use edgelag_model::faults::Occurrence;
use edgelag_model::replication::PollTimer;

use crate::counters::Observations;
use crate::trial::Trial;

/// Adds the polls of the measured time to the counts of each namespace.
pub(crate) fn count_polls_of_followers(trial: &Trial, observations: &mut Observations) {
    for (position, namespace) in trial.case.namespaces.iter().enumerate() {
        let Some(timer) = namespace.policy.poll_timer() else {
            continue;
        };

        // Without a primary, each replica asks all others.
        let leader = namespace.policy.initial_leader();
        let sources = match leader {
            Some(_) => 1,
            None => namespace.placement.count() - 1,
        };

        let index = NamespaceIx::from_position(position);
        let mut polls = 0;
        for replica in namespace.placement.replicas() {
            if Some(replica) != leader {
                polls += u128::from(sources) * u128::from(rounds(trial, index, replica, timer));
            }
        }

        let tally = &mut observations.namespaces[position];
        tally.polls += polls;
        tally.further_units.origin_requests += polls;
    }
}

/// How often the timer of a follower fires in the measured time while the follower is up.
fn rounds(trial: &Trial, namespace: NamespaceIx, follower: ReplicaIx, timer: PollTimer) -> u64 {
    let case = trial.case;
    let stream = trial.stream(&case.namespaces[namespace]);

    let mut count = 0;
    let mut up_since = case.warmup;
    for outage in outages(trial, namespace, follower) {
        if up_since < outage.from {
            count += timer.count(follower, stream, up_since..outage.from);
        }
        up_since = up_since.max(outage.until);
    }
    count + timer.count(follower, stream, up_since.min(case.duration)..case.duration)
}

/// The periods in which a replica is down, sorted by start. They can overlap.
fn outages(trial: &Trial, namespace: NamespaceIx, replica: ReplicaIx) -> Vec<Occurrence> {
    let case = trial.case;
    let placement = &case.namespaces[namespace].placement.at;

    let mut outages = trial.faults.clone();
    outages.retain(|occurrence| {
        let effect = &case.faults[usize::from(occurrence.fault)].effect;
        effect
            .takes_down(placement[replica], namespace, placement)
            .is_some()
    });
    outages.sort_by_key(|outage| outage.from);
    outages
}
