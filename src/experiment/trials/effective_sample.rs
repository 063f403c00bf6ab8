//! Estimates the effective sample size behind every rate's confidence interval in summaries,
//! curves, and thresholds.
//!
//! Operations are often correlated, and treating them as independent makes intervals too narrow,
//! especially for events that never occurred. For example, a million fresh reads after 10 writes
//! test replication only 10 times. Likewise, a sampled operation counts once, regardless of its
//! weight.

use edgelag_base::dist::LagCycles;
use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::case::{
    Case, Flow, IndependenceUnit, MetricName, OpLabel, Stage, TypicalWeights,
};
use edgelag_model::faults::{FaultEffect, FaultSchedule, LinkImpairment};
use edgelag_plan::guarantees::{TailAssumption, staleness_bound, writes_fail_only_in_queues};
use edgelag_plan::writes::{
    effective_write_rate, has_independent_writes, lag_spike_rate, ordered_lags,
    recently_written_fraction, write_enrichment,
};
use edgelag_sim::counters::{LocationCounters, StationCounters, WeightSums};
use edgelag_stats::{IntervalEstimate, TrialEstimate, estimate_fraction, estimate_ratio};

use super::case_trials::{CaseTrials, per_trial};

/// Estimates a fraction from one `(hits, n)` pair per trial, where a trial's operations may all share
/// their fate. Each trial that has any counts as one observation.
pub(crate) fn fraction_by_trial(trials: impl Iterator<Item = (u64, u64)>) -> Option<TrialEstimate> {
    let observed: Vec<(u64, u64)> = trials.filter(|&(_, n)| n > 0).collect();
    estimate_fraction(&observed, observed.len() as u64)
}

/// Counts of independent events across all trials, from which each metric's effective sample size
/// is derived.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct EffectiveSample {
    trials: f64,
    /// The commit count or, for a flow, the number of changes to the keys it checks. Infinite if
    /// writes don't limit the sample size, as in a read-only namespace.
    commits: f64,
    /// Expected write count, discounted when a few writes cause most stale reads. See
    /// `effective_write_rate`.
    effective_writes: Option<f64>,
    /// The oversampling factor for writes. See `write_enrichment`.
    enrichment: f64,
    /// A cap on the stale-read rate, or `None` if a single write can cause any number of stale
    /// reads.
    stale_limit: Option<StaleLimit>,
    /// Number of read requests sent to replicas.
    fetches: f64,
    /// Measured time divided by the random fault duration, or `None` if no faults are random.
    fault_windows: Option<f64>,
    /// Number of independent opportunities for a failover to lose a burst of writes. See the
    /// `burst_windows` function.
    burst_windows: f64,
    /// Measured time divided by the duration of a high-lag episode. Finite only for flows.
    lag_windows: f64,
    /// Fraction of requests served without queueing, at the most congested station. Each such
    /// request starts a busy period, within which requests are correlated.
    idle_fraction: f64,
    /// Independent requests that count toward bounding the rate of write errors from queueing. See
    /// `with_queue_evidence`.
    queue_observations: f64,
    weights: TypicalWeights,
    /// Whether the weights for skipped time apply to incidents, too.
    is_fast_forwarded: bool,
    /// The operation type that rates and percentiles describe.
    op: OpLabel,
    /// Typical sampling weight of a write tracked for visibility. Writes are picked for tracking by
    /// weight, so this differs from `weights`.
    tracked_write_weight: f64,
    probe_weight: f64,
    /// The sampling weight to use instead of `op`'s, for metrics that describe tracked writes,
    /// probes, or oversampled flows.
    weight_override: Option<f64>,
}

/// A cap on the stale-read rate, derived from the staleness bound (the longest a value can stay
/// stale).
///
/// For example, if none of 1,000 writes causes a stale read, the rule of three says that at most
/// 0.3% of all writes do. If only 1% of reads follow a write closely enough to be stale, the
/// stale-read rate is below 0.3% × 1% = 0.003%.
#[derive(Clone, Copy, PartialEq, Debug)]
struct StaleLimit {
    /// Worst-case stale-read rate, reached if every write stays invisible for as long as the
    /// staleness bound allows.
    rate: f64,
    /// Number of windows in the simulated time, each as long as the staleness bound. Writes within
    /// a window are correlated, since one stall can delay them all.
    windows: f64,
}

impl StaleLimit {
    fn new(trials: &CaseTrials, index: NamespaceIx) -> Option<StaleLimit> {
        let case = trials.case;
        let bound = staleness_bound(
            case,
            index,
            TailAssumption::for_month(case, index, trials.longest_queue_wait()),
        );
        let rate = recently_written_fraction(case, index, bound);
        let seconds =
            simulated_seconds(case, &case.typical_weights(index)) * trials.trials.len() as f64;
        (rate > 0.0 && rate < 1.0).then(|| StaleLimit {
            rate,
            windows: seconds / bound.as_secs_f64(),
        })
    }
}

impl EffectiveSample {
    /// Computes the effective sample for a namespace across all locations.
    pub(crate) fn new(trials: &CaseTrials, namespace: usize) -> EffectiveSample {
        let case = trials.case;
        let index = NamespaceIx::from_position(namespace);
        let trial_count = trials.trials.len() as f64;
        let trial_counters = trials.namespace_counters(namespace);

        let commits: u64 = trial_counters.iter().map(|counters| counters.commits).sum();
        let has_writers = case
            .clients(index)
            .any(|clients| clients.writes_per_second() > 0.0);
        let weights = case.typical_weights(index);
        let commits = if has_writers || commits > 0 {
            commits as f64
        } else {
            f64::INFINITY
        };

        EffectiveSample {
            trials: trial_count,
            commits,
            effective_writes: effective_write_rate(case, index).map(|rate| {
                rate.min(lag_spike_rate(case, index))
                    * simulated_seconds(case, &weights)
                    * trial_count
            }),
            enrichment: write_enrichment(case, index),
            stale_limit: StaleLimit::new(trials, index),
            fetches: count_fetches(&per_trial(&trial_counters, |counters| &counters.all)),
            fault_windows: fault_windows(case, index).map(|windows| windows * trial_count),
            burst_windows: burst_windows(case, index) * trial_count,
            lag_windows: f64::INFINITY,
            queue_observations: 0.0,
            idle_fraction: min_idle_fraction(trials),
            weights,
            is_fast_forwarded: case.plan.fast_forward.is_some(),
            op: OpLabel::READ,
            tracked_write_weight: WeightSums::typical(
                trial_counters
                    .iter()
                    .map(|counters| counters.tracked_weights),
            ),
            probe_weight: WeightSums::typical(
                trial_counters.iter().map(|counters| counters.probe_weights),
            ),
            weight_override: None,
        }
    }

    /// Computes the effective sample for `flow`. `changes` counts changes to the keys whose
    /// versions the flow compares, and is `None` if no change can fail the flow.
    pub(crate) fn for_flow(
        trials: &CaseTrials,
        flow: &Flow,
        changes: Option<u64>,
    ) -> EffectiveSample {
        let case = trials.case;
        let trial_count = trials.trials.len();
        let weights = case.typical_flow_weights(flow);

        let namespaces = flow.steps.iter().map(|step| step.namespace);
        let windows = namespaces.filter_map(|namespace| fault_windows(case, namespace));
        EffectiveSample {
            commits: changes.map_or(f64::INFINITY, |changes| changes as f64),
            fault_windows: windows
                .reduce(f64::min)
                .map(|min_windows| min_windows * trial_count as f64),
            lag_windows: lag_windows(case, flow) * trial_count as f64 / weights.time.typical,
            idle_fraction: min_idle_fraction(trials),
            weights,
            ..EffectiveSample::from_trial_count(trial_count)
        }
    }

    /// Adjusts for oversampling of `flow`. `weight` is the typical weight of one flow execution.
    pub(crate) fn oversampled(mut self, flow: &Flow, weight: f64) -> EffectiveSample {
        self.weight_override = Some(weight);

        // If the flow only has to see its own writes, every execution tests a new write, so the
        // commit count doesn't limit the sample size.
        let mut steps = flow.steps.iter().enumerate();
        if steps
            .all(|(position, step)| step.requirement.is_none() || flow.requires_own_write(position))
        {
            self.commits = f64::INFINITY;
        }
        self
    }

    /// Creates an `EffectiveSample` with `trial_count` trials and no observations.
    pub(crate) fn from_trial_count(trial_count: usize) -> EffectiveSample {
        EffectiveSample {
            trials: trial_count as f64,
            commits: 0.0,
            effective_writes: None,
            enrichment: 1.0,
            stale_limit: None,
            fetches: 0.0,
            fault_windows: None,
            burst_windows: 0.0,
            lag_windows: f64::INFINITY,
            idle_fraction: 1.0,
            queue_observations: 0.0,
            weights: TypicalWeights::ONE,
            is_fast_forwarded: false,
            op: OpLabel::READ,
            tracked_write_weight: 1.0,
            probe_weight: 1.0,
            weight_override: None,
        }
    }

    /// Computes the effective sample for a station from its per-trial counters.
    pub(crate) fn for_station(case: &Case, trial_counters: &[&StationCounters]) -> EffectiveSample {
        EffectiveSample {
            weights: case.max_typical_weights(),
            idle_fraction: idle_fraction(trial_counters).unwrap_or(1.0),
            ..EffectiveSample::from_trial_count(trial_counters.len())
        }
    }

    /// Computes the effective sample for a location's network link.
    pub(crate) fn for_link(trials: &CaseTrials) -> EffectiveSample {
        EffectiveSample {
            weights: trials.case.max_typical_weights(),
            ..EffectiveSample::from_trial_count(trials.trials.len())
        }
    }

    /// Restricts the sample to one location, given that location's counters.
    pub(crate) fn at_location(self, trial_counters: &[&LocationCounters]) -> EffectiveSample {
        EffectiveSample {
            fetches: count_fetches(trial_counters),
            ..self
        }
    }

    /// Returns the effective sample for isolated writes, which overlap no other write, fault, or
    /// outage.
    pub(crate) fn for_isolated_writes(self, writes_per_trial: u64) -> EffectiveSample {
        EffectiveSample {
            commits: writes_per_trial as f64 * self.trials,
            effective_writes: None,
            fault_windows: None,
            weights: TypicalWeights::ONE,
            ..self
        }
    }

    /// Scales the sample down to `fraction` of the measured time.
    pub(crate) fn during(self, fraction: f64) -> EffectiveSample {
        EffectiveSample {
            commits: self.commits * fraction,
            effective_writes: self.effective_writes.map(|writes| writes * fraction),
            stale_limit: self.stale_limit.map(|limit| StaleLimit {
                windows: limit.windows * fraction,
                ..limit
            }),
            fetches: self.fetches * fraction,
            lag_windows: self.lag_windows * fraction,
            fault_windows: self.fault_windows.map(|faults| faults * fraction),
            ..self
        }
    }

    /// Removes the time-sampling weights if `stage` is an incident or its recovery, since those are
    /// simulated without gaps.
    pub(crate) fn in_stage(self, stage: Stage) -> EffectiveSample {
        if self.is_fast_forwarded || !matches!(stage, Stage::During | Stage::Recovery) {
            return self;
        }
        EffectiveSample {
            weights: self.weights.without_gaps(),
            ..self
        }
    }

    /// Adds reads as evidence for the write error rate. `trials` must have no active faults.
    ///
    /// When independent writes can fail only because of queueing, any request through the same queue
    /// is a valid observation. For example, 200 writes among 50,000 reads can bound the error rate
    /// below 0.1%.
    pub(crate) fn with_queue_evidence(
        self,
        trials: &CaseTrials,
        index: NamespaceIx,
    ) -> EffectiveSample {
        const MAX_OBSERVATIONS: f64 = 100_000.0;

        let case = trials.case;
        let namespace = &case.namespaces[index];
        let busy_periods = |station| -> u64 {
            let trial_counters = trials.station_counters(station);
            let has_rejected = trial_counters.iter().any(|counters| counters.refused > 0);
            if has_rejected {
                0
            } else {
                trial_counters
                    .iter()
                    .map(|counters| counters.waits.count_up_to(0))
                    .sum()
            }
        };
        let stations = namespace
            .placement
            .at
            .iter()
            .flat_map(|&at| case.replica_stations(namespace, at));
        let tail = TailAssumption {
            draws: MAX_OBSERVATIONS,
            queue_wait: trials.longest_queue_wait(),
        };

        if !has_independent_writes(case, index) || !writes_fail_only_in_queues(case, index, tail) {
            return self;
        }

        let min_busy_periods = stations.map(busy_periods).min().unwrap_or(0);
        let observations = min_busy_periods as f64 / self.weights.weight_for(OpLabel::All);
        EffectiveSample {
            queue_observations: observations.min(MAX_OBSERVATIONS),
            ..self
        }
    }

    /// Replaces the weights with those of a particular period.
    pub(crate) fn with_weights(self, weights: TypicalWeights) -> EffectiveSample {
        EffectiveSample { weights, ..self }
    }

    /// Returns the effective sample for operations of type `op`. The default type is reads.
    pub(crate) fn for_op(self, op: OpLabel) -> EffectiveSample {
        EffectiveSample { op, ..self }
    }

    /// Returns the effective sample for tracked writes and their times to visibility.
    pub(crate) fn for_tracked_writes(self) -> EffectiveSample {
        EffectiveSample {
            weight_override: Some(self.tracked_write_weight),
            ..self
        }
    }

    pub(crate) fn for_probes(self) -> EffectiveSample {
        EffectiveSample {
            weight_override: Some(self.probe_weight),
            ..self
        }
    }

    /// Returns the effective sample for `metric`. Visibility metrics count tracked writes, and the
    /// rest count operations of type `op`.
    pub(crate) fn for_metric(self, op: OpLabel, metric: MetricName) -> EffectiveSample {
        match metric {
            MetricName::Staleness | MetricName::TVisibility | MetricName::FreshAtCommit => {
                self.for_tracked_writes()
            }
            _ => self.for_op(op),
        }
    }

    /// Estimates how many writes a single failover could lose at once.
    pub(crate) fn writes_per_burst(&self) -> f64 {
        let burst = self.commits / self.burst_windows.max(self.trials);
        if burst.is_finite() {
            burst.max(self.weight())
        } else {
            self.weight()
        }
    }

    /// Returns a typical operation's sampling weight, or 1 if sampling is off.
    pub(crate) fn weight(&self) -> f64 {
        self.weight_override
            .unwrap_or_else(|| self.weights.weight_for(self.op))
    }

    /// Estimates a fraction-valued metric from per-trial `(hits, total)` counts.
    pub(crate) fn estimate_fraction<N: Copy + Into<u128>>(
        &self,
        metric: MetricName,
        counts: &[(N, N)],
    ) -> Option<TrialEstimate> {
        let operations: u128 = counts.iter().map(|&(_, total)| total.into()).sum();
        let mut sample_size =
            self.sample_size(metric.definition().independence_unit, operations as f64);
        if let Some(limit) = self.stale_limit
            && (metric, self.op) == (MetricName::StaleRate, OpLabel::READ)
        {
            let scaled_size = sample_size
                .min(self.effective_writes.unwrap_or(0.0))
                .min(limit.windows)
                / limit.rate;
            sample_size = scaled_size
                .min(operations as f64 / self.weight())
                .max(sample_size);
        }

        // The cast saturates, so infinity becomes `u64::MAX`.
        let mut fraction = estimate_fraction(counts, sample_size as u64)?;
        if (metric, self.op) == (MetricName::ErrorRate, OpLabel::WRITE)
            && fraction.estimate.value == 0.0
        {
            fraction = fraction.with_indirect_evidence(self.queue_observations as u64);
        }

        let is_write_driven = matches!(metric, MetricName::StaleRate | MetricName::Behind);
        if let Some(writes) = self.effective_writes
            && is_write_driven
        {
            fraction = fraction.with_expected_events(writes);
        }
        if self.weight() == 1.0 {
            return Some(fraction);
        }

        // Stale reads cluster in the periods after writes, which may be heavily oversampled.
        let enrichment = if is_write_driven {
            self.enrichment
        } else {
            1.0
        };
        Some(fraction.with_effective_count((enrichment * operations as f64 / self.weight()) as u64))
    }

    /// Estimates mean events per operation from per-trial `(events, operations)` counts. If the
    /// mean's upper confidence bound is below 1, operations rarely have multiple events, so the
    /// mean is estimated as a fraction.
    pub(crate) fn estimate_mean<N: Copy + Into<u128>>(
        &self,
        metric: MetricName,
        counts: &[(N, u64)],
    ) -> Option<TrialEstimate> {
        let sums = per_trial(counts, |&(events, operations)| {
            (events.into() as f64, operations)
        });
        let mean = estimate_ratio(&sums)?;

        let upper_bound = match mean.estimate.interval {
            Some((_, high)) => high,
            None => mean.estimate.value,
        };
        if upper_bound < 1.0 {
            let widen = |&(events, operations): &(N, u64)| (events.into(), u128::from(operations));
            self.estimate_fraction(metric, &per_trial(counts, widen))
        } else {
            Some(mean)
        }
    }

    /// Calls `estimate_fraction` and discards the per-trial deviations.
    pub(crate) fn fraction(
        &self,
        metric: MetricName,
        counts: &[(u64, u64)],
    ) -> Option<IntervalEstimate> {
        self.estimate_fraction(metric, counts)
            .map(|fraction| fraction.estimate)
    }

    /// Returns the effective sample size for `operations` that are correlated within each `unit`.
    /// Trials are independent, so each one that simulated an operation counts at least once, except
    /// for a flow whose keys never changed.
    fn sample_size(&self, unit: IndependenceUnit, operations: f64) -> f64 {
        let fault_windows = self.fault_windows.unwrap_or(f64::INFINITY);
        let simulated_ops = operations / self.weight();

        let count = match unit {
            IndependenceUnit::Trials => self.trials,
            IndependenceUnit::Operations => (simulated_ops * self.idle_fraction).min(fault_windows),
            IndependenceUnit::Fetches => {
                (self.fetches / self.weights.write_weight()).min(fault_windows)
            }
            // One fault can leave replicas missing writes for the rest of the trial.
            IndependenceUnit::Writes
                if self.fault_windows.is_some() && self.commits.is_finite() =>
            {
                self.trials
            }
            IndependenceUnit::Writes => {
                let simulated_writes = self.weights.simulated_writes(self.commits);
                simulated_writes.min(self.effective_writes.unwrap_or(f64::INFINITY))
            }
            IndependenceUnit::Bursts => operations.min(self.burst_windows).min(fault_windows),
            // If no changes (such as deploys) committed, more trials add no evidence.
            IndependenceUnit::Changes if self.commits == 0.0 => return 1.0,
            // A flow can fail from a missed write or an operation error, so use the smaller of the
            // two sample sizes.
            IndependenceUnit::Changes => {
                let writes = self
                    .sample_size(IndependenceUnit::Writes, operations)
                    .min(self.lag_windows);
                writes.min(self.sample_size(IndependenceUnit::Operations, operations))
            }
        };
        count.max(self.trials).min(simulated_ops.max(1.0))
    }
}

/// Returns the measured seconds per trial, excluding the time that sampling skips.
fn simulated_seconds(case: &Case, weights: &TypicalWeights) -> f64 {
    case.plan.duration.since(case.plan.warmup).as_secs_f64() / weights.time.typical
}

fn count_fetches(trial_counters: &[&LocationCounters]) -> f64 {
    let fetches: u64 = trial_counters
        .iter()
        .map(|counters| counters.origin_requests)
        .sum();
    fetches as f64
}

pub(crate) fn min_idle_fraction(trials: &CaseTrials) -> f64 {
    trials
        .case
        .limited_stations()
        .filter_map(|(station, _)| idle_fraction(&trials.station_counters(station)))
        .fold(1.0, f64::min)
}

/// Returns the fraction of requests served without queueing, or `None` if there were no requests.
fn idle_fraction(trial_counters: &[&StationCounters]) -> Option<f64> {
    let mut served_immediately = 0;
    let mut requests = 0;
    for counters in trial_counters {
        served_immediately += counters.waits.count_up_to(0);
        requests += counters.waits.count() + counters.refused;
    }

    if requests == 0 {
        return None;
    }
    Some(served_immediately as f64 / requests as f64)
}

/// Returns the number of independent data-loss windows in a trial's measured time. A window spans
/// the writes that one unlucky failover could lose.
///
/// By the rule of three, T trials without a lost write imply fewer than 3 / T data-loss events per
/// trial at 95% confidence. A scheduled fault hits the same period in every trial, so only
/// replication lag and lossy-link delays are random. If the policy lets a randomly timed fault wipe
/// the backups, the whole trial is one window.
fn burst_windows(case: &Case, index: NamespaceIx) -> f64 {
    let namespace = &case.namespaces[index];
    let measured = case.plan.duration.since(case.plan.warmup);

    let replicas = namespace.placement.count();
    let mut burst = namespace.policy.typical_lag(replicas, measured);
    for (_, fault) in case.faults_affecting(index) {
        let is_lossy = matches!(
            fault.effect,
            FaultEffect::Link {
                impairment: LinkImpairment::Lossy(_),
                ..
            }
        );
        match fault.schedule {
            FaultSchedule::Always if is_lossy => burst += measured,
            FaultSchedule::At { from, until } if is_lossy => {
                burst += until.min(Time::END).since(from);
            }
            FaultSchedule::Random { .. } if namespace.policy.wipes_backups() => return 1.0,
            _ => {}
        }
    }
    measured.as_nanos() as f64 / (burst.as_nanos() as f64).max(1.0)
}

/// Returns the measured time divided by the longest high-lag episode in any namespace whose
/// versions `flow` compares. Returns infinity if lag is independent per write.
///
/// Lag in an ordered log is autocorrelated: while it's high, every flow fails. An episode therefore
/// counts as one observation, like a random fault in [`fault_windows`].
fn lag_windows(case: &Case, flow: &Flow) -> f64 {
    let mut namespaces = Vec::new();
    for (index, step) in flow.steps.iter().enumerate() {
        if let Some(requirement) = step.requirement
            && case.compared_keys(flow, index).is_some()
        {
            namespaces.extend([flow.steps[requirement.step].namespace, step.namespace]);
        }
    }
    namespaces.sort_unstable();
    namespaces.dedup();

    let lags = namespaces
        .into_iter()
        .flat_map(|index| ordered_lags(case, index));
    match lags.map(LagCycles::episode_duration).max() {
        None | Some(Duration::ZERO) => f64::INFINITY,
        Some(episode) => {
            case.plan.duration.since(case.plan.warmup).as_secs_f64() / episode.as_secs_f64()
        }
    }
}

/// Returns the measured time divided by the longest random-fault duration, or `None` if no faults
/// are random. Each fault's duration is its length-biased mean.
///
/// Faults with rate r and mean duration d cover a fraction r·d of the time. Seeing none in time T
/// gives r < 3 / T at 95% confidence (the rule of three). The fraction is then below 3d / T, which
/// matches the bound for T / d independent observations. The duration includes the timeout, because
/// in-flight operations fail too.
fn fault_windows(case: &Case, namespace: NamespaceIx) -> Option<f64> {
    let mut mean_durations = Vec::new();
    for (_, fault) in case.faults_affecting(namespace) {
        if let FaultSchedule::Random { rate, duration } = &fault.schedule
            && rate.as_per_second() > 0.0
        {
            mean_durations.push(duration.length_biased_mean(case.plan.duration.since(Time::ZERO)));
        }
    }
    let longest = mean_durations.into_iter().reduce(f64::max)?;

    let measured = case.plan.duration.since(case.plan.warmup).as_nanos() as f64;
    let timeout = case.namespaces[namespace]
        .timeout
        .map_or(0, Duration::as_nanos) as f64;
    Some(measured / (longest + timeout).max(1.0))
}
