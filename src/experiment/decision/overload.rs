//! Recognizes queues that grow without bound. Their latencies depend only on the length of a trial,
//! so no value of such a case says anything about a system that keeps running.

use edgelag_base::LocationIx;
use edgelag_model::case::{Reach, Resource};
use edgelag_sim::counters::StationTally;

use crate::trials::CaseTrials;

/// A queue that grows steadily from the start is 7/5 as long in the last quarter of a trial as in
/// the third. One that has grown since a warm-up of the same length is still 15/13 as long.
const MIN_GROWTH: f64 = 1.1;

/// The servers of such a queue are hardly ever idle.
const MIN_UTILIZATION: f64 = 0.995;

/// Names the first servers or link that cannot keep up with the load until the end of the trials.
pub(super) fn overloaded_servers(outcome: &CaseTrials) -> Option<String> {
    if let Some(name) = outcome.trials.iter().find_map(|it| it.stopped_by.clone()) {
        return Some(name);
    }

    if let Some(queue) = outcome.unknown_queue() {
        return (queue.reach == Reach::Overload).then(|| queue.name.clone());
    }

    let case = outcome.case;
    let waiting_clients = case.closed_loops().clients;
    for (station, servers) in case.limited_stations() {
        let has_no_limit = case.stations[station].queue.is_none();
        if has_no_limit && is_growing(&outcome.station_tallies(station), servers, waiting_clients) {
            return Some(case.resource_name(Resource::Servers(station)));
        }
    }

    let mut locations = (0..case.bandwidths.len()).map(LocationIx::from_position);
    let at = locations.find(|&at| has_full_link(outcome, at))?;
    Some(case.resource_name(Resource::Link(at)))
}

/// The `waiting_clients` of closed loops can gather in one queue, but never make it any longer.
fn is_growing(trials: &[&StationTally], servers: u32, waiting_clients: f64) -> bool {
    // The length of the queue in each eighth of the second half.
    let mut queued = [0.0; 4];
    let (mut busy, mut seconds) = (0.0, 0.0);
    for trial in trials {
        let slices: Vec<_> = trial.timeline().collect();
        let per_eighth = slices.len() / 8;
        let second_half = &slices[slices.len() - 4 * per_eighth..];
        for (position, slice) in second_half.iter().enumerate() {
            queued[position / per_eighth] += slice.counts.queued as f64;
            busy += slice.counts.busy as f64 / 1e9;
            seconds += slice.to - slice.from;
        }
    }

    let mean_length = queued.iter().sum::<f64>() / 1e9 / seconds;

    // The backlog of a peak may be long, but shrinks in the end.
    let [fifth, sixth, seventh, last] = queued;
    seventh + last > MIN_GROWTH * (fifth + sixth)
        && last >= seventh
        && busy >= MIN_UTILIZATION * f64::from(servers) * seconds
        && mean_length > waiting_clients
}

/// Whether a link was in use all the time. Clients that wait for their responses cannot overload
/// it.
fn has_full_link(outcome: &CaseTrials, at: LocationIx) -> bool {
    let case = outcome.case;
    let Some(bandwidth) = case.bandwidth(at) else {
        return false;
    };

    let bits: f64 = outcome
        .trials
        .iter()
        .map(|it| 8.0 * it.egress[at] as f64)
        .sum();
    let seconds = case.duration.since(case.warmup).as_secs_f64() * outcome.trials.len() as f64;
    case.closed_loop_clients().next().is_none()
        && bits >= MIN_UTILIZATION * bandwidth.as_bits_per_second() * seconds
}
