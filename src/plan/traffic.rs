//! Adapts a case's incidents and mean rates to its schedule.

use std::sync::Arc;

use edgelag_base::{ClientGroupIx, Duration, Time};
use edgelag_model::case::{ClientGroup, TrafficStream};
use edgelag_model::faults::FaultSchedule;
use edgelag_model::workload::{ArrivalProcess, Peak};

use crate::options::{IncidentId, UnplannedCase};

/// Makes an incident begin at offset `start` into the trial. Call [`update_rates`] afterward.
pub(crate) fn move_incident(case: &mut UnplannedCase, id: &IncidentId, start: Duration) {
    match id {
        IncidentId::Fault(name) => {
            for fault in case.faults.iter_mut().filter(|fault| fault.name == *name) {
                if let FaultSchedule::At { from, until } = &mut fault.schedule {
                    *until = Time::ZERO + start + until.since(*from);
                    *from = Time::ZERO + start;
                }
            }
        }
        IncidentId::Peak(name) => {
            for peak in case.peaks.iter_mut().filter(|peak| peak.name == *name) {
                *peak = peak.starting_at(start);
            }
            case.peaks.sort_by_key(|peak| peak.from);
        }
        IncidentId::FlashCrowd { client, name } => {
            let groups = case.client_groups.iter_mut();
            let streams = groups
                .filter(|group| group.name == *client)
                .flat_map(|group| &mut group.streams);
            for stream in streams {
                if stream
                    .crowd
                    .as_ref()
                    .is_some_and(|crowd| crowd.name == *name)
                    && let ArrivalProcess::Pulses { pulses, .. } = &mut stream.process
                {
                    *pulses = pulses.starting_at(start);
                }
            }
        }
        // Bursts always have start times.
        IncidentId::Bursts { .. } => {}
    }
}

/// Averages the rates in `case` over a trial that ends at `duration`, and adds the traffic from its
/// peaks. `original` is the case before any incident moved.
pub(crate) fn update_rates(case: &mut UnplannedCase, original: &UnplannedCase, duration: Time) {
    let horizon = original.plan.horizon();
    let sources = change_sources(original);
    let client_count = case.client_groups.len() - sources.len();
    let (clients, changes) = case.client_groups.split_at_mut(client_count);

    for group in &mut *clients {
        for stream in group
            .streams
            .iter_mut()
            .filter(|stream| stream.is_regular())
        {
            update_mean(stream, horizon, duration);
        }
        update_flash_crowds(group, duration);
    }

    for peak in &case.peaks {
        let peak = Arc::new(peak.clone());
        for group in &mut *clients {
            add_streams(group, &peak, duration);
        }
    }

    for (group, source) in changes.iter_mut().zip(sources) {
        group.streams = clients[source.index()].change_traffic();
    }
}

/// Returns the writers behind each of the client groups that represent change streams. Those groups
/// come last, ordered by receiver.
fn change_sources(case: &UnplannedCase) -> Vec<ClientGroupIx> {
    let mut sources = Vec::new();
    for receiver in case.namespace_indices() {
        if let Some(stream) = case.streams_into(receiver).last() {
            let groups = case.namespaces[stream.source].client_groups.iter();
            sources.extend(
                groups.filter(|&&group| case.client_groups[group].writes_per_second() > 0.0),
            );
        }
    }
    sources
}

/// Converts a regular stream's mean rate up to `horizon` into its mean up to `duration`.
fn update_mean(stream: &mut TrafficStream, horizon: Time, duration: Time) {
    // A trace has a fixed number of rows, however long the trial is.
    if stream.process.is_replayed() {
        *stream = stream.scaled_by(horizon.as_secs_f64() / duration.as_secs_f64());
        return;
    }

    // Scale the rate rather than overwrite it, because one arrival can request several keys.
    let [old_mean, new_mean] = [horizon, duration].map(|end| stream.process.mean_rate(end));
    if old_mean > 0.0 && new_mean != old_mean {
        stream.per_second = new_mean * (stream.per_second / old_mean);
    }
}

/// Updates the rates of a group's flash crowds, some of which depend on its regular traffic.
fn update_flash_crowds(group: &mut ClientGroup, duration: Time) {
    let regular_count = group.streams.partition_point(TrafficStream::is_regular);
    let (regular, crowds) = group.streams.split_at_mut(regular_count);

    // Each crowd has one stream for each regular stream, in the same order.
    for (stream, regular) in crowds.iter_mut().zip(regular.iter().cycle()) {
        if let Some(factor) = stream.crowd.as_ref().and_then(|crowd| crowd.relative_rate)
            && let ArrivalProcess::Pulses { rate, .. } = &mut stream.process
        {
            *rate = factor * regular.reads_per_second();
        }
        stream.per_second = stream.process.mean_rate(duration);
    }
}

/// Adds a stream of extra traffic for each baseline stream that `peak` affects.
fn add_streams(client_group: &mut ClientGroup, peak: &Arc<Peak>, duration: Time) {
    let mut added = Vec::new();
    for regular in &client_group.streams {
        if regular.is_regular()
            && let Some(process) = regular.process.extra_arrivals(peak)
        {
            let mut stream = TrafficStream::new(regular.location, process, regular.mix, duration);
            stream.peak = Some(peak.name.clone());
            // Scale by keys per arrival, since `per_second` counts keys and one arrival can request
            // several.
            let arrivals = regular.process.mean_rate(duration);
            if arrivals > 0.0 {
                stream.per_second *= regular.per_second / arrivals;
            }
            added.push(stream);
        }
    }
    client_group.streams.extend(added);
}
