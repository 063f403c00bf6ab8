//! The servers of each station, and the outgoing link of each location.

use edgelag_model::case::{MetricKey, MetricName, OpLabel, Stat};
use edgelag_model::station::StationSpec;
use edgelag_sim::counters::{StationTally, TimedSlice};
use edgelag_stats::{Estimate, ratio};

use super::row::Row;
use super::scope_table::{NANOS_PER_SECOND, ScopeTable};
use super::{durations, utilization};
use crate::curves::{TimelineMetric, TimelinePoint};
use crate::scope::Scope;
use crate::trials::phases::phases;
use crate::trials::{CaseTrials, EffectiveSample, per_trial};

/// The load of the servers of one station over simulated time.
#[derive(Clone, Debug)]
pub struct ServerTimeline {
    /// The station; see [`Scope::from_station`].
    pub scope: Scope,
    /// The utilization and the mean length of the queue in each interval.
    pub points: Vec<TimelinePoint>,
}

/// The estimates of all stations with limited servers, and of all links.
pub(super) fn rows(outcome: &CaseTrials) -> Vec<Row> {
    let case = outcome.case;

    let mut rows = Vec::new();
    for (index, servers) in case.limited_stations() {
        let station = &case.stations[index];
        let tallies = outcome.station_tallies(index);
        let sample = EffectiveSample::from_station(case, &tallies);
        let mut table = ScopeTable::new(case, Scope::from_station(case, station), sample);

        let servers = utilization::server_trials(outcome, index, servers);
        utilization::add_mean_and_peak(&mut table, &servers);
        add_queue(&mut table, station, &tallies);
        rows.extend(table.into_rows());
    }

    for at in case.locations_with_egress() {
        let scope = Scope::ALL.at(&case.locations[at].name);
        let mut table = ScopeTable::new(case, scope, EffectiveSample::for_link(outcome));

        let egress = per_trial(&outcome.trials, |trial| trial.egress[at]);
        table.add_per_second(
            MetricKey::for_all_ops(MetricName::Egress, Stat::Rate),
            &egress,
        );
        rows.extend(table.into_rows());
    }
    rows
}

/// The utilization of all stations with limited servers in each phase.
pub(super) fn phase_rows(outcome: &CaseTrials) -> Vec<Row> {
    let case = outcome.case;
    let phases = phases(case);
    let sample = EffectiveSample::from_trials(outcome.trials.len());

    let mut rows = Vec::new();
    for (index, servers) in case.limited_stations() {
        let servers = utilization::server_trials(outcome, index, servers);
        let station = Scope::from_station(case, &case.stations[index]);

        for counted in &phases {
            let scope = station.clone().in_phase(counted.phase.clone());
            let mut table = ScopeTable::new(case, scope, sample);
            utilization::add_phase(&mut table, &servers, counted);
            rows.extend(table.into_rows());
        }
    }
    rows
}

fn add_queue(table: &mut ScopeTable, station: &StationSpec, tallies: &[&StationTally]) {
    let waits = per_trial(tallies, |tally| &tally.waits);
    durations::add_mean(table, OpLabel::All, MetricName::QueueWait, &waits);
    durations::add_percentiles(table, OpLabel::All, MetricName::QueueWait, &waits);

    let measured_nanos = table.measured_seconds() * NANOS_PER_SECOND;
    let lengths = per_trial(tallies, |tally| (tally.queued as f64 / measured_nanos, 1));
    table.add_mean(
        MetricKey::for_all_ops(MetricName::QueueLength, Stat::Mean),
        &lengths,
    );

    let longest = tallies
        .iter()
        .map(|tally| tally.most_queued)
        .max()
        .unwrap_or(0);
    let estimate = Estimate::without_interval(longest as f64, tallies.len(), tallies.len() as u64);
    table.add_observed(
        MetricKey::for_all_ops(MetricName::QueueLength, Stat::Max),
        estimate,
    );

    if station.queue.is_some() {
        let refused = per_trial(tallies, |tally| {
            (tally.refused, tally.refused + tally.waits.count())
        });
        table.add_share(
            MetricKey::for_all_ops(MetricName::QueueRejections, Stat::Rate),
            &refused,
        );
    }
}

/// The timelines of all stations with limited servers.
pub(super) fn server_timelines(outcome: &CaseTrials) -> Vec<ServerTimeline> {
    let case = outcome.case;

    let mut timelines = Vec::new();
    if outcome.unknown_queue().is_some() {
        return timelines;
    }

    for (index, servers) in case.limited_stations() {
        timelines.push(ServerTimeline {
            scope: Scope::from_station(case, &case.stations[index]),
            points: timeline_points(servers, &outcome.station_tallies(index)),
        });
    }
    timelines
}

fn timeline_points(servers: u32, tallies: &[&StationTally]) -> Vec<TimelinePoint> {
    let timelines: Vec<Vec<_>> = per_trial(tallies, |tally| tally.timeline().collect());
    let Some(first) = timelines.first() else {
        return Vec::new();
    };
    let servers = f64::from(servers);

    let mut points = Vec::new();
    for (index, &TimedSlice { from, to, .. }) in first.iter().enumerate() {
        let slices = per_trial(&timelines, |timeline| timeline[index].counts);
        let nanos = NANOS_PER_SECOND * (to - from);
        let busy = per_trial(&slices, |slice| (slice.busy as f64 / servers / nanos, 1));
        let queued = per_trial(&slices, |slice| (slice.queued as f64 / nanos, 1));

        for (metric, values) in [
            (TimelineMetric::Utilization, busy),
            (TimelineMetric::QueueLength, queued),
        ] {
            if let Some(estimate) = ratio(&values) {
                points.push(TimelinePoint {
                    from,
                    to,
                    metric,
                    estimate,
                });
            }
        }
    }
    points
}
