//! Metrics of the servers and the outgoing link of a location, over all namespaces.

use super::{ANY, CaseTrials, EVERY_NAMESPACE, NANOS, Row, RowKey, per_second, per_trial};
use crate::TimelinePoint;
use crate::effective_sample::EffectiveSample;
use edgelag_core::case::Site;
use edgelag_core::observe::{SiteSlice, SiteTally, TimedSlice};
use edgelag_core::stats::{Estimate, SampledEstimate, ratio, sampled_quantiles, sampled_ratio};

/// Adds the estimates of all locations with servers or a limited link.
pub(super) fn add_rows(outcome: &CaseTrials, rows: &mut Vec<Row>) {
    let case = outcome.case;
    let seconds = case.horizon.since(case.warmup).as_secs_f64();
    for (at, site) in case.sites.iter().enumerate() {
        let Some(site) = site else { continue };
        let tallies = outcome
            .trials
            .iter()
            .filter_map(|trial| trial.sites.get(at)?.as_deref());
        let location = case.locations[at].name.as_str();
        let key = RowKey {
            case: &case.label,
            namespace: EVERY_NAMESPACE,
            location,
        };
        add_site(key, site, &tallies.collect::<Vec<_>>(), seconds, rows);
    }
}

/// The load of one location over simulated time.
#[derive(Clone, Debug)]
pub struct SiteTimeline {
    /// The label of the case; empty if there is only one.
    pub case: String,
    /// The location.
    pub location: String,
    /// `utilisation` and `queue_length` by interval.
    pub points: Vec<TimelinePoint>,
}

/// The timelines of all locations with servers.
pub(crate) fn timelines(outcome: &CaseTrials) -> Vec<SiteTimeline> {
    let case = outcome.case;
    let mut timelines = Vec::new();
    for (at, site) in case.sites.iter().enumerate() {
        let Some(station) = site.as_ref().and_then(|site| site.station.as_ref()) else {
            continue;
        };
        let tallies = outcome
            .trials
            .iter()
            .filter_map(|trial| trial.sites.get(at)?.as_deref());
        let slices: Vec<Vec<_>> = tallies.map(|tally| tally.timeline().collect()).collect();
        let mut points = Vec::new();
        for slice in 0..slices.first().map_or(0, Vec::len) {
            let TimedSlice { from, to, .. } = slices[0][slice];
            let point = |metric, of: &dyn Fn(SiteSlice) -> f64| {
                let counts = slices
                    .iter()
                    .map(|trial| (of(*trial[slice].counts) / (NANOS * (to - from)), 1));
                let estimate = ratio(&counts.collect::<Vec<_>>())?;
                Some(TimelinePoint {
                    from,
                    to,
                    metric,
                    unit: "1",
                    estimate,
                })
            };
            points.extend(point("utilisation", &|slice| {
                slice.busy as f64 / f64::from(station.servers)
            }));
            points.extend(point("queue_length", &|slice| slice.queued as f64));
        }
        let location = case.locations[at].name.clone();
        timelines.push(SiteTimeline {
            case: case.label.clone(),
            location,
            points,
        });
    }
    timelines
}

/// Adds the estimates of one location. `seconds` is the measured simulated time of one trial.
fn add_site(key: RowKey, site: &Site, tallies: &[&SiteTally], seconds: f64, rows: &mut Vec<Row>) {
    let mut add = |metric, stat, unit, sampled: Option<SampledEstimate>| {
        rows.extend(sampled.map(|sampled| key.row(ANY, metric, stat, unit, sampled)));
    };
    if let Some(station) = &site.station {
        let per_time = |nanos: f64| (nanos / (seconds * NANOS), 1);
        let busy = per_trial(tallies, |tally| {
            per_time(tally.busy as f64 / f64::from(station.servers))
        });
        add("utilisation", "rate", "1", sampled_ratio(&busy));
        let waits = per_trial(tallies, |tally| &tally.waits);
        let sums = per_trial(&waits, |waits| (waits.sum() as f64 / NANOS, waits.count()));
        add("queue_wait", "mean", "s", sampled_ratio(&sums));
        for (stat, quantile) in ["p50", "p99"]
            .into_iter()
            .zip(sampled_quantiles(&waits, &[0.5, 0.99]))
        {
            add("queue_wait", stat, "s", Some(quantile.in_unit(NANOS)));
        }
        let queued = per_trial(tallies, |tally| per_time(tally.queued as f64));
        add("queue_length", "mean", "1", sampled_ratio(&queued));
        let longest = tallies
            .iter()
            .map(|tally| tally.most_queued)
            .max()
            .unwrap_or(0);
        let estimate =
            Estimate::without_interval(longest as f64, tallies.len(), tallies.len() as u64);
        add(
            "queue_length",
            "max",
            "1",
            Some(SampledEstimate::without_variation(estimate)),
        );
        if station.queue.is_some() {
            let refused = per_trial(tallies, |tally| {
                (tally.refused, tally.refused + tally.waits.count())
            });
            let refused = EffectiveSample::of_site(tallies).sampled_share("overloaded", &refused);
            add("overloaded", "rate", "1", refused);
        }
    }
    add(
        "egress",
        "rate",
        "B/s",
        per_second(&per_trial(tallies, |tally| tally.egress), seconds),
    );
}
