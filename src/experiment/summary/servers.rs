//! The servers and the outgoing link of a location, which all namespaces share.

use edgelag_model::case::{Measure, MetricName, OpLabel, Stat};
use edgelag_model::site::StationSpec;
use edgelag_sim::counters::{SiteTally, TimedSlice};
use edgelag_stats::{Estimate, ratio};

use super::row::Row;
use super::scope_table::{NANOS_PER_SECOND, ScopeTable};
use super::{durations, incidents, utilisation};
use crate::curves::{TimelineMetric, TimelinePoint};
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample, per_trial};

/// The load of the servers of one location over simulated time.
#[derive(Clone, Debug)]
pub struct ServerTimeline {
    /// All namespaces at the location.
    pub scope: Scope,
    /// The utilisation and the mean length of the queue in each interval.
    pub points: Vec<TimelinePoint>,
}

/// The estimates of all locations with servers or a limited link.
pub(super) fn rows(outcome: &CaseTrials) -> Vec<Row> {
    let case = outcome.case;

    let mut rows = Vec::new();
    for (location, site) in case.sites.iter().enumerate() {
        let Some(site) = site else { continue };
        let tallies = outcome.site_tallies(location);
        let scope = Scope::ALL.at(&case.locations[location].name);
        let mut table = ScopeTable::new(case, scope, EffectiveSample::of_site(case, &tallies));

        if let Some(station) = &site.station {
            let servers = utilisation::server_trials(outcome, location);
            utilisation::add_mean_and_peak(&mut table, &servers);
            add_queue(&mut table, station, &tallies);
        }
        let egress = per_trial(&tallies, |tally| tally.egress);
        table.add_per_second(Measure::of_all_ops(MetricName::Egress, Stat::Rate), &egress);

        rows.extend(table.into_rows());
    }
    rows
}

/// The utilisation of all locations with servers in each phase.
pub(super) fn phase_rows(outcome: &CaseTrials) -> Vec<Row> {
    let case = outcome.case;
    let phases = incidents::phases(case);
    let sample = EffectiveSample::of_trials(outcome.trials.len());

    let mut rows = Vec::new();
    for location in 0..case.sites.len() {
        let servers = utilisation::server_trials(outcome, location);
        let site = Scope::ALL.at(&case.locations[location].name);

        for counted in &phases {
            let scope = site.clone().in_phase(counted.phase.clone());
            let mut table = ScopeTable::new(case, scope, sample);
            utilisation::add_phase(&mut table, &servers, counted);
            rows.extend(table.into_rows());
        }
    }
    rows
}

fn add_queue(table: &mut ScopeTable, station: &StationSpec, tallies: &[&SiteTally]) {
    let waits = per_trial(tallies, |tally| &tally.waits);
    durations::add_mean(table, OpLabel::All, MetricName::QueueWait, &waits);
    durations::add_percentiles(table, OpLabel::All, MetricName::QueueWait, &waits);

    let measured_nanos = table.measured_seconds() * NANOS_PER_SECOND;
    let lengths = per_trial(tallies, |tally| (tally.queued as f64 / measured_nanos, 1));
    table.add_mean(
        Measure::of_all_ops(MetricName::QueueLength, Stat::Mean),
        &lengths,
    );

    let longest = tallies
        .iter()
        .map(|tally| tally.most_queued)
        .max()
        .unwrap_or(0);
    let estimate = Estimate::without_interval(longest as f64, tallies.len(), tallies.len() as u64);
    table.add_observed(
        Measure::of_all_ops(MetricName::QueueLength, Stat::Max),
        estimate,
    );

    if station.queue.is_some() {
        let refused = per_trial(tallies, |tally| {
            (tally.refused, tally.refused + tally.waits.count())
        });
        table.add_share(
            Measure::of_all_ops(MetricName::Overloaded, Stat::Rate),
            &refused,
        );
    }
}

/// The timelines of all locations with servers.
pub(super) fn server_timelines(outcome: &CaseTrials) -> Vec<ServerTimeline> {
    let case = outcome.case;

    let mut timelines = Vec::new();
    for (location, site) in case.sites.iter().enumerate() {
        if let Some(site) = site
            && let Some(station) = &site.station
        {
            timelines.push(ServerTimeline {
                scope: Scope::ALL.at(&case.locations[location].name),
                points: timeline_points(station, &outcome.site_tallies(location)),
            });
        }
    }
    timelines
}

fn timeline_points(station: &StationSpec, tallies: &[&SiteTally]) -> Vec<TimelinePoint> {
    let timelines: Vec<Vec<_>> = per_trial(tallies, |tally| tally.timeline().collect());
    let Some(first) = timelines.first() else {
        return Vec::new();
    };
    let servers = f64::from(station.servers);

    let mut points = Vec::new();
    for (index, &TimedSlice { from, to, .. }) in first.iter().enumerate() {
        let slices = per_trial(&timelines, |timeline| timeline[index].counts);
        let nanos = NANOS_PER_SECOND * (to - from);
        let busy = per_trial(&slices, |slice| (slice.busy as f64 / servers / nanos, 1));
        let queued = per_trial(&slices, |slice| (slice.queued as f64 / nanos, 1));

        for (metric, values) in [
            (TimelineMetric::Utilisation, busy),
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
