//! The number of independent observations behind a share. All shares in summaries, curves and
//! thresholds get their intervals here. Operations that depend on a common event are not counted as
//! independent, because the bound for an event that never occurred would otherwise be too tight.
//! For the same reason, an operation of a weighted sample does not count with its weight here.

use edgelag_base::dist::{Dist, LagCycles};
use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::case::{
    Case, Flow, IndependenceUnit, MetricName, OpLabel, Stage, TailAssumption, TypicalWeights,
};
use edgelag_model::faults::{FaultEffect, FaultSchedule, LinkImpairment};
use edgelag_sim::counters::{LocationCounters, StationCounters, WeightSums};
use edgelag_stats::{IntervalEstimate, TrialEstimate, estimate_fraction, estimate_ratio};

use super::case_trials::{CaseTrials, per_trial};

/// The counts of independent events over all trials.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct EffectiveSample {
    trials: f64,
    /// Commits, or the changes that test a flow; infinite if there can be none, because then
    /// nothing can be stale.
    commits: f64,
    /// The expected number of equally important writes; see [`Case::effective_write_rate`].
    effective_writes: Option<f64>,
    /// See [`Case::write_enrichment`].
    enrichment: f64,
    /// `None` if nothing limits how many reads one write can make stale.
    stale_limit: Option<StaleLimit>,
    /// Read requests to the replicas.
    fetches: f64,
    /// The measured time divided by the duration of a random fault; `None` without random faults.
    fault_windows: Option<f64>,
    /// The measured time divided by the time whose writes one failover may lose by chance.
    burst_windows: f64,
    /// The measured time divided by that for which a high lag lasts; infinite except for flows.
    lag_windows: f64,
    /// The share of requests that find a free server, at the location where it is lowest. Such a
    /// request starts a new busy period; all requests that queue behind it depend on it.
    idle_fraction: f64,
    /// The requests that show that no queue was long enough to fail a write.
    queue_observations: f64,
    weights: TypicalWeights,
    /// The operations that shares and percentiles are taken of.
    op: OpLabel,
    /// Observers choose their writes by weight, and so have typical weights of their own.
    tracked_write_weight: f64,
    probe_weight: f64,
    /// One of these two, if shares and percentiles are taken of observations instead of `op`.
    weight_override: Option<f64>,
}

/// What a staleness bound implies for the stale-read rate.
///
/// After 1,000 writes without a stale read, up to 0.3% of writes may still cause some. But if only
/// 1% of reads follow a write closely enough to be stale, the rate is below 0.003%.
#[derive(Clone, Copy, PartialEq, Debug)]
struct StaleLimit {
    /// The stale-read rate if every write stayed invisible for the whole bound.
    rate: f64,
    /// The simulated time divided by the bound. One stall can delay all writes in such a window.
    windows: f64,
}

impl StaleLimit {
    fn new(trials: &CaseTrials, index: NamespaceIx) -> Option<StaleLimit> {
        let case = trials.case;
        let bound = case.staleness_bound(
            index,
            TailAssumption::for_month(case, index, trials.longest_queue_wait()),
        );
        let rate = case.recently_written_fraction(index, bound);
        let seconds =
            simulated_seconds(case, &case.typical_weights(index)) * trials.trials.len() as f64;
        (rate > 0.0 && rate < 1.0).then(|| StaleLimit {
            rate,
            windows: seconds / bound.as_secs_f64(),
        })
    }
}

impl EffectiveSample {
    /// For a namespace over all locations.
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
            effective_writes: case.effective_write_rate(index).map(|rate| {
                rate.min(lag_spike_rate(case, index))
                    * simulated_seconds(case, &weights)
                    * trial_count
            }),
            enrichment: case.write_enrichment(index),
            stale_limit: StaleLimit::new(trials, index),
            fetches: count_fetches(&per_trial(&trial_counters, |counters| &counters.all)),
            fault_windows: fault_windows(case, index).map(|windows| windows * trial_count),
            burst_windows: burst_windows(case, index) * trial_count,
            lag_windows: f64::INFINITY,
            queue_observations: 0.0,
            idle_fraction: min_idle_fraction(trials),
            weights,
            op: OpLabel::READ,
            tracked_write_weight: WeightSums::typical(
                trial_counters
                    .iter()
                    .map(|counters| counters.followed_weights),
            ),
            probe_weight: WeightSums::typical(
                trial_counters.iter().map(|counters| counters.probe_weights),
            ),
            weight_override: None,
        }
    }

    /// For a flow that this number of `changes` has put to the test; `None` if none can make it
    /// fail.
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

    /// Adapts a flow's sample to its oversampled flows, which have this typical `weight`.
    pub(crate) fn oversampled(mut self, flow: &Flow, weight: f64) -> EffectiveSample {
        self.weight_override = Some(weight);

        // A flow that reads only its own writes brings along the change that tests it.
        let mut steps = flow.steps.iter().enumerate();
        if steps
            .all(|(position, step)| step.requirement.is_none() || flow.requires_own_write(position))
        {
            self.commits = f64::INFINITY;
        }
        self
    }

    /// For a number of trials without further information.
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
            op: OpLabel::READ,
            tracked_write_weight: 1.0,
            probe_weight: 1.0,
            weight_override: None,
        }
    }

    /// For the servers of one station.
    pub(crate) fn for_station(case: &Case, trial_counters: &[&StationCounters]) -> EffectiveSample {
        EffectiveSample {
            weights: case.max_typical_weights(),
            idle_fraction: idle_fraction(trial_counters).unwrap_or(1.0),
            ..EffectiveSample::from_trial_count(trial_counters.len())
        }
    }

    /// For the link of one location.
    pub(crate) fn for_link(trials: &CaseTrials) -> EffectiveSample {
        EffectiveSample {
            weights: trials.case.max_typical_weights(),
            ..EffectiveSample::from_trial_count(trials.trials.len())
        }
    }

    /// Narrows the sample to one location.
    pub(crate) fn at_location(self, trial_counters: &[&LocationCounters]) -> EffectiveSample {
        EffectiveSample {
            fetches: count_fetches(trial_counters),
            ..self
        }
    }

    /// For isolated writes, which meet no other write, fault or outage; `per_trial` in each trial.
    pub(crate) fn for_isolated_writes(self, writes_per_trial: u64) -> EffectiveSample {
        EffectiveSample {
            commits: writes_per_trial as f64 * self.trials,
            effective_writes: None,
            fault_windows: None,
            weights: TypicalWeights::ONE,
            ..self
        }
    }

    /// Narrows the sample to a fraction of the time.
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

    /// The effective sample for the time of an incident, which a sample simulates without gaps.
    pub(crate) fn in_stage(self, stage: Stage) -> EffectiveSample {
        if !matches!(stage, Stage::During | Stage::Recovery) {
            return self;
        }
        EffectiveSample {
            weights: self.weights.without_gaps(),
            ..self
        }
    }

    /// Counts reads as evidence about write errors, in `trials` without any active fault.
    ///
    /// If only a long queue can make a write fail, every request through that queue tests it. So 200
    /// writes among 50,000 reads can show an error rate below 0.1%.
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

        match stations.map(busy_periods).min() {
            Some(min_busy_periods) if case.writes_meet_timeouts(index, tail) => EffectiveSample {
                queue_observations: (min_busy_periods as f64
                    / self.weights.weight_for(OpLabel::All))
                .min(MAX_OBSERVATIONS),
                ..self
            },
            _ => self,
        }
    }

    /// Adapts the sample to a time in which all traffic is simulated.
    pub(crate) fn unweighted(self) -> EffectiveSample {
        EffectiveSample {
            weights: TypicalWeights::ONE,
            ..self
        }
    }

    /// The effective sample of operations other than reads.
    pub(crate) fn for_op(self, op: OpLabel) -> EffectiveSample {
        EffectiveSample { op, ..self }
    }

    /// The effective sample of followed writes, and the thresholds that are drawn from them.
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

    /// The effective sample of the observations behind a metric of these operations.
    pub(crate) fn for_metric(self, op: OpLabel, metric: MetricName) -> EffectiveSample {
        match metric {
            MetricName::Staleness | MetricName::TVisibility | MetricName::FreshAtCommit => {
                self.for_tracked_writes()
            }
            _ => self.for_op(op),
        }
    }

    /// Returns how many writes one unlucky failover would lose together.
    pub(crate) fn writes_per_burst(&self) -> f64 {
        let burst = self.commits / self.burst_windows.max(self.trials);
        if burst.is_finite() {
            burst.max(self.weight())
        } else {
            self.weight()
        }
    }

    /// The weight of a typical operation; 1 without a sample.
    pub(crate) fn weight(&self) -> f64 {
        self.weight_override
            .unwrap_or_else(|| self.weights.weight_for(self.op))
    }

    /// Estimates the share of a metric from the hits and the total of each trial.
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

        if (metric, self.op) == (MetricName::ErrorRate, OpLabel::WRITE)
            && counts.iter().all(|&(errors, _)| errors.into() == 0)
        {
            sample_size = sample_size.max(self.queue_observations);
        }
        let is_write_driven = matches!(metric, MetricName::StaleRate | MetricName::Behind);

        // `as` saturates, so infinity becomes the greatest integer.
        let mut fraction = estimate_fraction(counts, sample_size as u64)?;
        if let Some(writes) = self.effective_writes
            && is_write_driven
        {
            fraction = fraction.with_expected_events(writes);
        }
        if self.weight() == 1.0 {
            return Some(fraction);
        }

        // Stale reads follow writes, and a sample may have far more than its share of such times.
        let enrichment = if is_write_driven {
            self.enrichment
        } else {
            1.0
        };
        Some(fraction.with_effective_count((enrichment * operations as f64 / self.weight()) as u64))
    }

    /// Estimates the mean number of events per operation, from the events and operations of each
    /// trial. A mean below 1 gets the interval of a share, because operations with several events
    /// are then rare.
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

    /// The same as [`EffectiveSample::estimate_fraction`] without the deviations of the trials.
    pub(crate) fn fraction(
        &self,
        metric: MetricName,
        counts: &[(u64, u64)],
    ) -> Option<IntervalEstimate> {
        self.estimate_fraction(metric, counts)
            .map(|fraction| fraction.estimate)
    }

    /// If anything was tested, the count is at least the number of trials, which are independent.
    fn sample_size(&self, unit: IndependenceUnit, operations: f64) -> f64 {
        let fault_windows = self.fault_windows.unwrap_or(f64::INFINITY);
        let simulated_ops = operations / self.weight();

        let count = match unit {
            IndependenceUnit::Trials => self.trials,
            IndependenceUnit::Operations => (simulated_ops * self.idle_fraction).min(fault_windows),
            IndependenceUnit::Fetches => {
                (self.fetches / self.weights.write_weight()).min(fault_windows)
            }
            // Replicas may lack what a fault has blocked until the trial ends.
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
            // Trials without any change say nothing about changes.
            IndependenceUnit::Changes if self.commits == 0.0 => return 1.0,
            // A flow also fails if an operation fails.
            IndependenceUnit::Changes => {
                let writes = self
                    .sample_size(IndependenceUnit::Writes, operations)
                    .min(self.lag_windows);
                writes.min(self.sample_size(IndependenceUnit::Operations, operations))
            }
        };
        count.min(simulated_ops).max(self.trials)
    }
}

/// The measured seconds of a trial that are simulated, and not stood in for by others.
fn simulated_seconds(case: &Case, weights: &TypicalWeights) -> f64 {
    case.duration.since(case.warmup).as_secs_f64() / weights.time.typical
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

/// The share of requests that find a free server; `None` without requests.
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

/// The measured time divided by the time whose writes one failover may lose by chance.
///
/// If no trial of T loses a write, fewer than 3 / T bursts are lost per trial, with 95%
/// confidence. Faults at fixed times lose the same period in each trial, except for what is random:
/// how far replicas lag, and what a lossy link delays. Faults at random times can also wipe
/// everything.
fn burst_windows(case: &Case, index: NamespaceIx) -> f64 {
    let namespace = &case.namespaces[index];
    let measured = case.duration.since(case.warmup);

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
                burst += until.min(Time::END).since(from)
            }
            FaultSchedule::Random { .. } if namespace.policy.wipes_backups() => return 1.0,
            _ => {}
        }
    }
    measured.as_nanos() as f64 / (burst.as_nanos() as f64).max(1.0)
}

/// The measured time divided by that for which a high lag lasts in the namespaces whose versions
/// the flow compares; infinite if each write draws its own lag.
///
/// In a log, the lag is a state, and makes all flows fail while it is high. So such episodes count
/// as random faults do in [`fault_windows`].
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
        Some(episode) => case.duration.since(case.warmup).as_secs_f64() / episode.as_secs_f64(),
    }
}

/// The measured time divided by the duration of a random fault; `None` without random faults.
///
/// Faults with rate r and mean duration d affect a share r d of the time. If none occurs in a time
/// T, then r < 3 / T with 95% confidence and the share is below 3 d / T: the bound for T / d
/// independent observations. Operations that wait when the fault starts fail as well, so the
/// timeout is added to d.
fn fault_windows(case: &Case, namespace: NamespaceIx) -> Option<f64> {
    let mut mean_durations = Vec::new();
    for (_, fault) in case.faults_affecting(namespace) {
        if let FaultSchedule::Random { rate, duration } = &fault.schedule
            && rate.as_per_second() > 0.0
        {
            mean_durations.push(duration.length_biased_mean(case.duration.since(Time::ZERO)));
        }
    }
    let longest = mean_durations.into_iter().reduce(f64::max)?;

    let measured = case.duration.since(case.warmup).as_nanos() as f64;
    let timeout = case.namespaces[namespace]
        .timeout
        .map_or(0, Duration::as_nanos) as f64;
    Some(measured / (longest + timeout).max(1.0))
}

/// Lists the lags that hold up all of a namespace's writes together, because those travel in order.
fn ordered_lags(case: &Case, index: NamespaceIx) -> Vec<&Dist<Duration>> {
    let policy = &case.namespaces[index].policy;
    let mut lags = Vec::new();
    if let Some(replica_lags) = policy.lags()
        && policy.keeps_message_order()
    {
        lags.extend(replica_lags.distributions());
    }

    let ordered_streams = case.streams_into(index).filter(|stream| !stream.unordered);
    lags.extend(ordered_streams.filter_map(|stream| stream.lag.as_ref()));
    lags
}

/// Returns how often per second an ordered lag spikes, if such spikes cause most stale reads, and
/// otherwise infinity. A lag that's an hour long 0.05% of the time spikes once in 2,000 hours, and
/// a million writes in between say nothing about it.
fn lag_spike_rate(case: &Case, index: NamespaceIx) -> f64 {
    const MAX_PROBABILITY: f64 = 0.005;

    let ttl_tiers = case.namespaces[index]
        .tiers()
        .filter(|tier| tier.purge.is_none());
    let cache_nanos: f64 = ttl_tiers
        .map(|tier| tier.lifetimes().mean_until_renewal().as_nanos() as f64)
        .sum();

    let spike_rate = |lag: &Dist<Duration>| {
        let (mut probability, mut tail_mean) = (0.0, 0.0);
        let spike = lag.discretized().into_iter().find(|point| {
            probability += point.probability;
            tail_mean += point.probability * point.value;
            2.0 * tail_mean > lag.mean() + cache_nanos
        })?;
        (probability <= MAX_PROBABILITY).then(|| 1e9 * probability / spike.value)
    };
    ordered_lags(case, index)
        .into_iter()
        .filter_map(spike_rate)
        .fold(f64::INFINITY, f64::min)
}
