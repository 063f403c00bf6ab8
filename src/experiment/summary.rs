//! The estimates of a run, one in each row.

mod answers;
mod capacity;
mod cost;
mod failures;
mod find;
mod server_load;
mod sessions;
mod updates;

use super::effective_sample::EffectiveSample;
use super::per_trial::per_trial;
use super::recovery::{RecoveryMetric, recovery_metrics};
use super::system_limits::BeyondLimits;
use super::uncertainty::mean_over_realisations;
use super::{CaseTrials, Sensitivity};
use answers::per_second;
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::{LocationTally, NamespaceTally, PROPAGATION_SHARES};
use edgelag_core::stats::{
    Estimate, Histogram, SampledEstimate, TrialVariation, sampled_quantiles, sampled_ratio,
};
use edgelag_world::LatencyControl;
pub use failures::FailureMetrics;
use failures::NamespaceFailures;
pub(super) use failures::rows_for_gates;
pub use server_load::SiteTimeline;
pub(super) use server_load::timelines;

/// The summary of a run.
#[derive(Clone, Debug, Default)]
pub struct Summary {
    /// The estimates, ordered by case, namespace, location, operation and metric.
    pub rows: Vec<Row>,
    /// The load of servers over simulated time.
    pub sites: Vec<SiteTimeline>,
    /// Cases that exceed published limits of their system.
    pub beyond_limits: Vec<BeyondLimits>,
    /// How the estimates over all locations depend on uncertain inputs.
    pub sensitivities: Vec<Sensitivity>,
    /// On request, the values of single trials, each with the number of its trial.
    pub trials: Vec<(u32, Row)>,
}

/// One estimate.
#[derive(Clone, PartialEq, Debug)]
pub struct Row {
    /// The label of the case; empty if there is only one.
    pub case: String,
    /// The namespace, or [`EVERY_NAMESPACE`] for values of several namespaces together.
    pub namespace: String,
    /// The location, or [`EVERYWHERE`].
    pub location: String,
    /// `read`, `write`, `update`, `delete` or `list`; for costs, the part of the bill; otherwise
    /// `*`.
    pub op: &'static str,
    /// The metric.
    pub metric: &'static str,
    /// The statistic: `rate`, `mean`, `p99`, …
    pub stat: &'static str,
    /// `s`, `1`, `1/s`, `B`, `B/s` or `USD`.
    pub unit: &'static str,
    /// The value with its confidence interval.
    pub estimate: Estimate,
    /// The deviations of the trials from the value.
    pub spread: TrialVariation,
}

/// Stands for all locations together.
pub const EVERYWHERE: &str = "*";
/// Stands for all kinds of operation.
const ANY: &str = "*";
/// Stands for all namespaces together, which share the servers and links of a location.
pub const EVERY_NAMESPACE: &str = "*";

/// The estimates of one outcome.
pub(super) fn summarise_case(outcome: &CaseTrials, failure_metrics: &FailureMetrics) -> Vec<Row> {
    let mut rows =
        mean_over_realisations(outcome, |trials| case_rows(trials, failure_metrics, true));
    // Each may be one of several analyses.
    for row in &mut rows {
        row.change(|sampled| sampled.with_interim_interval(outcome.analyses));
    }
    rows
}

/// The estimates over all locations and, if `in_detail`, of each location.
fn case_rows(outcome: &CaseTrials, failure_metrics: &FailureMetrics, in_detail: bool) -> Vec<Row> {
    let mut rows = Vec::new();
    for namespace in 0..outcome.case.namespaces.len() {
        let (mut table, tallies) =
            SummaryTable::overall(failure_metrics, outcome, namespace, &mut rows);
        for (at, location) in outcome
            .case
            .locations
            .iter()
            .enumerate()
            .filter(|_| in_detail)
        {
            let location_tallies: Option<Vec<&LocationTally>> = tallies
                .iter()
                .map(|tally| tally.locations[at].as_deref())
                .collect();
            if let Some(location_tallies) = location_tallies {
                (table.key.location, table.at) = (&location.name, Some(at));
                table.location_metrics(&location_tallies, &LATENCIES_OF_A_LOCATION);
                table.capacity(&tallies, Some(at));
            }
        }
    }
    rows.extend(cost::of_all_namespaces(outcome));
    if in_detail {
        server_load::add_rows(outcome, &mut rows);
    }
    rows
}

/// The estimates over all locations. Outcomes without trials are skipped.
pub fn summarise_overall(outcomes: &[CaseTrials]) -> Summary {
    let failure_metrics = FailureMetrics::of(outcomes);
    let overall = |outcome| {
        mean_over_realisations(outcome, |trials| case_rows(trials, &failure_metrics, false))
    };
    let started = outcomes.iter().filter(|outcome| !outcome.trials.is_empty());
    Summary {
        rows: started.flat_map(overall).collect(),
        ..Summary::default()
    }
}

const LATENCIES: [(&str, f64); 6] = [
    ("p50", 0.5),
    ("p90", 0.9),
    ("p95", 0.95),
    ("p99", 0.99),
    ("p99.9", 0.999),
    ("p99.99", 0.9999),
];
const LATENCIES_OF_A_LOCATION: [(&str, f64); 3] = [("p50", 0.5), ("p95", 0.95), ("p99", 0.99)];
const PURGES: [&str; 2] = ["edge_purges", "upper_purges"];
const PROPAGATION: [&str; 4] = [
    "propagation_50",
    "propagation_90",
    "propagation_99",
    "propagation_100",
];

/// The case, namespace and location of rows.
#[derive(Clone, Copy, Debug)]
struct RowKey<'a> {
    case: &'a str,
    namespace: &'a str,
    location: &'a str,
}

impl RowKey<'_> {
    fn row(
        self,
        op: &'static str,
        metric: &'static str,
        stat: &'static str,
        unit: &'static str,
        SampledEstimate {
            estimate,
            variation: spread,
        }: SampledEstimate,
    ) -> Row {
        let [case, namespace, location] =
            [self.case, self.namespace, self.location].map(str::to_owned);
        Row {
            case,
            namespace,
            location,
            op,
            metric,
            stat,
            unit,
            estimate,
            spread,
        }
    }
}

struct SummaryTable<'a> {
    key: RowKey<'a>,
    /// Measured simulated time of one trial.
    seconds: f64,
    /// Time before it.
    warmup: f64,
    failure_metrics: NamespaceFailures,
    /// Whether replicas merge concurrent versions.
    merges: bool,
    sample: EffectiveSample,
    control: Option<LatencyControl>,
    /// The position of the location; `None` for all together.
    at: Option<usize>,
    rows: &'a mut Vec<Row>,
}

impl<'a> SummaryTable<'a> {
    /// Adds the estimates of a namespace over all locations; returns the table and the data for
    /// further rows.
    fn overall(
        failure_metrics: &FailureMetrics,
        outcome: &'a CaseTrials,
        index: usize,
        rows: &'a mut Vec<Row>,
    ) -> (SummaryTable<'a>, Vec<&'a NamespaceTally>) {
        let tallies = per_trial(&outcome.trials, |trial| &trial.namespaces[index]);
        let case = outcome.case;
        let namespace = &case.namespaces[index];
        let mut table = SummaryTable {
            key: RowKey {
                case: &case.label,
                namespace: &namespace.name,
                location: EVERYWHERE,
            },
            seconds: case.horizon.since(case.warmup).as_secs_f64(),
            warmup: case.warmup.as_secs_f64(),
            failure_metrics: failure_metrics.of_namespace(&namespace.name),
            merges: namespace.conflicts.merges(),
            sample: EffectiveSample::of(outcome, index),
            control: LatencyControl::new(case, index, &outcome.numbers, &outcome.trials),
            at: None,
            rows,
        };
        table.location_metrics(&per_trial(&tallies, |tally| &tally.all), &LATENCIES);
        table.capacity(&tallies, None);
        table.overall_metrics(&tallies);
        if case.loses_writes() && !table.merges {
            table.lost_writes(&tallies);
        }
        table.cost(outcome, index);
        for RecoveryMetric {
            metric,
            stat,
            unit,
            sampled,
        } in recovery_metrics(outcome, index)
        {
            table.add(ANY, metric, stat, unit, Some(sampled));
        }
        (table, tallies)
    }
}

impl SummaryTable<'_> {
    fn add(
        &mut self,
        op: &'static str,
        metric: &'static str,
        stat: &'static str,
        unit: &'static str,
        sampled: Option<SampledEstimate>,
    ) {
        self.rows
            .extend(sampled.map(|sampled| self.key.row(op, metric, stat, unit, sampled)));
    }

    /// Adds a share from the hits and the total of each trial.
    fn share<N: Copy + Into<u128>>(
        &mut self,
        op: &'static str,
        metric: &'static str,
        counts: &[(N, N)],
    ) {
        self.add(
            op,
            metric,
            "rate",
            "1",
            self.sample.sampled_share(metric, counts),
        );
    }

    /// Adds the metrics that exist for single locations and for all locations together.
    fn location_metrics(&mut self, tallies: &[&LocationTally], latencies: &[(&'static str, f64)]) {
        self.sample = self.sample.at(tallies);
        self.useful(tallies);
        for op in OpKind::ALL {
            self.failures(op, tallies);
            if tallies
                .iter()
                .all(|tally| tally.op(op).latency.count() == 0)
            {
                continue;
            }
            let answered = per_trial(tallies, |tally| tally.op(op).latency.count());
            self.add(
                op.name(),
                "operations",
                "rate",
                "1/s",
                per_second(&answered, self.seconds),
            );
            if matches!(op, OpKind::Read | OpKind::Update | OpKind::List) {
                self.staleness(op, tallies);
            }
            self.durations(
                op,
                "latency",
                &per_trial(tallies, |tally| &tally.op(op).latency),
                latencies,
            );
        }
        self.lists(tallies);
        self.updates(tallies);
        self.tiers(tallies);
        self.sessions(tallies);
    }

    fn staleness(&mut self, op: OpKind, tallies: &[&LocationTally]) {
        let (judged, op) = (per_trial(tallies, |tally| tally.op(op).judged), op.name());
        self.share(
            op,
            "stale_rate",
            &per_trial(&judged, |j| (j.stale, j.reads)),
        );
        self.share(
            op,
            "ahead_rate",
            &per_trial(&judged, |j| (j.ahead, j.reads)),
        );
        let behind = per_trial(&judged, |j| (j.behind as f64, j.reads));
        self.add(op, "behind", "mean", "1", sampled_ratio(&behind));
        let overdue = per_trial(&judged, |j| (j.overdue as f64 / 1e9, j.stale));
        self.add(op, "overdue", "mean", "s", sampled_ratio(&overdue));
    }

    /// Adds how the versions in lists differ from those that reads would return.
    fn lists(&mut self, tallies: &[&LocationTally]) {
        let list = OpKind::List;
        let listed = |tally: &LocationTally| tally.op(list).judged.reads;
        self.share(
            list.name(),
            "newer_than_read",
            &per_trial(tallies, |it| (it.lists.newer, listed(it))),
        );
        self.share(
            list.name(),
            "older_than_read",
            &per_trial(tallies, |it| (it.lists.older, listed(it))),
        );
    }

    fn tiers(&mut self, tallies: &[&LocationTally]) {
        let reads = |tally: &&LocationTally| {
            tally.op(OpKind::Read).judged.reads + tally.op(OpKind::Update).judged.reads
        };
        if tallies.iter().map(reads).sum::<u64>() == 0 {
            return;
        }
        let read = OpKind::Read.name();
        self.share(
            read,
            "local_hit_ratio",
            &per_trial(tallies, |it| (it.local.hits, it.local.requests)),
        );
        self.share(
            read,
            "hit_ratio",
            &per_trial(tallies, |it| (it.edge.hits, it.edge.requests)),
        );
        self.share(
            read,
            "coalesced_ratio",
            &per_trial(tallies, |it| (it.edge.coalesced, it.edge.requests)),
        );
        self.share(
            read,
            "upper_hit_ratio",
            &per_trial(tallies, |it| (it.upper.hits, it.upper.requests)),
        );
        let requests = per_trial(tallies, |tally| tally.origin_requests);
        self.add(
            read,
            "origin_requests",
            "rate",
            "1/s",
            per_second(&requests, self.seconds),
        );
        let bytes = per_trial(tallies, |tally| tally.origin_bytes);
        self.add(
            read,
            "origin_bytes",
            "rate",
            "B/s",
            per_second(&bytes, self.seconds),
        );
    }

    /// Adds the metrics that exist only over all locations.
    fn overall_metrics(&mut self, tallies: &[&NamespaceTally]) {
        let overdue = per_trial(tallies, |tally| &tally.overdue);
        self.quantiles(OpKind::Read, "overdue", &overdue, &LATENCIES[..4]);
        self.maximum(OpKind::Read, "overdue", &overdue);
        self.answers(tallies);
        self.origin_peak(tallies);
        self.session_times(tallies);
        for (at, metric) in PROPAGATION.into_iter().enumerate() {
            let shares = per_trial(tallies, |tally| &tally.propagation.shares[at]);
            self.durations(OpKind::Write, metric, &shares, &LATENCIES[..4]);
        }
        let propagation = per_trial(tallies, |tally| &tally.propagation);
        let unfinished = per_trial(&propagation, |it| {
            (it.unfinished, it.unfinished + it.writes)
        });
        self.share(OpKind::Write.name(), "propagation_unfinished", &unfinished);
        self.siblings(tallies);
        for (tier, metric) in PURGES.into_iter().enumerate() {
            let purges = per_trial(tallies, |tally| tally.purges[tier]);
            if purges.iter().any(|&sent| sent > 0) {
                self.add(
                    OpKind::Write.name(),
                    metric,
                    "rate",
                    "1/s",
                    per_second(&purges, self.seconds),
                );
            }
        }
        self.share(
            OpKind::Update.name(),
            "increments_kept",
            &per_trial(tallies, |tally| tally.updates_kept.as_fraction()),
        );
        let outranked = per_trial(tallies, |tally| (tally.outranked.hits, tally.outranked.of));
        self.share(OpKind::Write.name(), "outranked_writes", &outranked);
        self.visibility(tallies);
    }

    /// Adds t-visibility: the time after a commit from which a read is fresh with a given
    /// probability.
    fn visibility(&mut self, tallies: &[&NamespaceTally]) {
        let total =
            |tally: &&NamespaceTally| tally.thresholds.at_once + tally.thresholds.later.count();
        let samples: u64 = tallies.iter().map(total).sum();
        if samples == 0 {
            return;
        }
        let at_once = per_trial(tallies, |tally| (tally.thresholds.at_once, total(tally)));
        self.share(OpKind::Read.name(), "fresh_at_commit", &at_once);
        // Writes that are visible immediately count as zeros, because their share varies between
        // trials.
        let all: Vec<Histogram> = tallies.iter().map(|tally| tally.thresholds.all()).collect();
        let all: Vec<&Histogram> = all.iter().collect();
        let quantiles = sampled_quantiles(&all, &LATENCIES.map(|(_, at)| at));
        for ((stat, _), sampled) in LATENCIES.into_iter().zip(quantiles) {
            // There is no interval if the quantile is 0 in all trials.
            let has_interval = sampled.estimate.interval.is_some_and(|(_, hi)| hi > 0.0);
            let without_interval = Estimate {
                interval: None,
                ..sampled.estimate
            };
            let sampled = if has_interval {
                sampled
            } else {
                SampledEstimate::without_variation(without_interval)
            };
            self.add(
                OpKind::Read.name(),
                "t_visibility",
                stat,
                "s",
                Some(sampled.in_unit(NANOS)),
            );
        }
    }

    fn durations(
        &mut self,
        op: OpKind,
        metric: &'static str,
        trials: &[&Histogram],
        stats: &[(&'static str, f64)],
    ) {
        let sums = per_trial(trials, |d| (d.sum() as f64 / 1e9, d.count()));
        self.add(op.name(), metric, "mean", "s", sampled_ratio(&sums));
        self.quantiles(op, metric, trials, stats);
        self.maximum(op, metric, trials);
    }

    fn quantiles(
        &mut self,
        op: OpKind,
        metric: &'static str,
        trials: &[&Histogram],
        stats: &[(&'static str, f64)],
    ) {
        let shares: Vec<f64> = stats.iter().map(|&(_, share)| share).collect();
        for (&(stat, share), mut sampled) in stats.iter().zip(sampled_quantiles(trials, &shares)) {
            if let Some(control) = self.control.as_ref().filter(|_| metric == "latency") {
                sampled = control.apply(op, self.at, share, sampled);
            }
            self.add(op.name(), metric, stat, "s", Some(sampled.in_unit(NANOS)));
        }
    }

    /// Adds the observed maximum, which has no confidence interval.
    fn maximum(&mut self, op: OpKind, metric: &'static str, trials: &[&Histogram]) {
        let n = trials.iter().map(|trial| trial.count()).sum();
        let max = trials.iter().filter_map(|trial| trial.max()).max();
        let estimate = max.map(|max| Estimate::without_interval(max as f64 / 1e9, trials.len(), n));
        self.add(
            op.name(),
            metric,
            "max",
            "s",
            estimate.map(SampledEstimate::without_variation),
        );
    }
}

/// Nanoseconds per second.
const NANOS: f64 = 1e9;

const _: () = assert!(PROPAGATION.len() == PROPAGATION_SHARES.len());
