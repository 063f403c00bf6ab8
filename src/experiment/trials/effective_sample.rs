//! The number of independent observations behind a share. All shares in summaries, curves and
//! thresholds get their intervals here. Operations that depend on a common event are not counted as
//! independent, because the bound for an event that never occurred would otherwise be too tight.
//! For the same reason, an operation of a weighted sample does not count with its weight here.

use edgelag_base::dist::{Dist, LagCycles};
use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::case::{
    Case, Flow, Independent, MetricName, OpLabel, Stage, Tail, TypicalWeights,
};
use edgelag_model::faults::{FaultEffect, LinkImpairment, Schedule};
use edgelag_sim::counters::{LocationTally, StationTally, WeightSums};
use edgelag_stats::{Estimate, SampledEstimate, sampled_ratio, sampled_share};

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
    faults: Option<f64>,
    /// The measured time divided by the time whose writes one failover may lose by chance.
    bursts: f64,
    /// The measured time divided by that for which a high lag lasts; infinite except for flows.
    episodes: f64,
    /// The share of requests that find a free server, at the location where it is lowest. Such a
    /// request starts a new busy period; all requests that queue behind it depend on it.
    idle_share: f64,
    /// The requests that show that no queue was long enough to fail a write.
    queue_observations: f64,
    weights: TypicalWeights,
    /// The operations that shares and percentiles are taken of.
    op: OpLabel,
    /// Observers choose their writes by weight, and so have typical weights of their own.
    followed_weight: f64,
    probe_weight: f64,
    /// One of these two, if shares and percentiles are taken of observations instead of `op`.
    observed_weight: Option<f64>,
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
            Tail::for_month(case, index, trials.longest_queue_wait()),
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
    pub(crate) fn new(outcome: &CaseTrials, namespace: usize) -> EffectiveSample {
        let case = outcome.case;
        let index = NamespaceIx::from_position(namespace);
        let trials = outcome.trials.len() as f64;
        let tallies = outcome.namespace_tallies(namespace);

        let commits: u64 = tallies.iter().map(|tally| tally.commits).sum();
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
            trials,
            commits,
            effective_writes: case.effective_write_rate(index).map(|rate| {
                rate.min(lag_spike_rate(case, index)) * simulated_seconds(case, &weights) * trials
            }),
            enrichment: case.write_enrichment(index),
            stale_limit: StaleLimit::new(outcome, index),
            fetches: count_fetches(&per_trial(&tallies, |tally| &tally.all)),
            faults: fault_windows(case, index).map(|windows| windows * trials),
            bursts: burst_windows(case, index) * trials,
            episodes: f64::INFINITY,
            queue_observations: 0.0,
            idle_share: lowest_idle_share(outcome),
            weights,
            op: OpLabel::READ,
            followed_weight: WeightSums::typical(tallies.iter().map(|it| it.followed_weights)),
            probe_weight: WeightSums::typical(tallies.iter().map(|it| it.probe_weights)),
            observed_weight: None,
        }
    }

    /// For a flow that this number of `changes` has put to the test; `None` if none can make it
    /// fail.
    pub(crate) fn for_flow(
        outcome: &CaseTrials,
        flow: &Flow,
        changes: Option<u64>,
    ) -> EffectiveSample {
        let case = outcome.case;
        let trials = outcome.trials.len();
        let weights = case.typical_weights_of_flow(flow);

        let namespaces = flow.steps.iter().map(|step| step.namespace);
        let windows = namespaces.filter_map(|namespace| fault_windows(case, namespace));
        EffectiveSample {
            commits: changes.map_or(f64::INFINITY, |changes| changes as f64),
            faults: windows
                .reduce(f64::min)
                .map(|fewest| fewest * trials as f64),
            episodes: lag_windows(case, flow) * trials as f64 / weights.time.typical,
            idle_share: lowest_idle_share(outcome),
            weights,
            ..EffectiveSample::from_trials(trials)
        }
    }

    /// Adapts a flow's sample to its oversampled flows, which have this typical `weight`.
    pub(crate) fn oversampled(mut self, flow: &Flow, weight: f64) -> EffectiveSample {
        self.observed_weight = Some(weight);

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
    pub(crate) fn from_trials(trials: usize) -> EffectiveSample {
        EffectiveSample {
            trials: trials as f64,
            commits: 0.0,
            effective_writes: None,
            enrichment: 1.0,
            stale_limit: None,
            fetches: 0.0,
            faults: None,
            bursts: 0.0,
            episodes: f64::INFINITY,
            idle_share: 1.0,
            queue_observations: 0.0,
            weights: TypicalWeights::ONE,
            op: OpLabel::READ,
            followed_weight: 1.0,
            probe_weight: 1.0,
            observed_weight: None,
        }
    }

    /// For the servers of one station.
    pub(crate) fn from_station(case: &Case, tallies: &[&StationTally]) -> EffectiveSample {
        EffectiveSample {
            weights: case.greatest_typical_weights(),
            idle_share: idle_share(tallies).unwrap_or(1.0),
            ..EffectiveSample::from_trials(tallies.len())
        }
    }

    /// For the link of one location.
    pub(crate) fn for_link(outcome: &CaseTrials) -> EffectiveSample {
        EffectiveSample {
            weights: outcome.case.greatest_typical_weights(),
            ..EffectiveSample::from_trials(outcome.trials.len())
        }
    }

    /// Narrows the sample to one location.
    pub(crate) fn at(self, tallies: &[&LocationTally]) -> EffectiveSample {
        EffectiveSample {
            fetches: count_fetches(tallies),
            ..self
        }
    }

    /// For isolated writes, which meet no other write, fault or outage; `per_trial` in each trial.
    pub(crate) fn of_isolated_writes(self, per_trial: u64) -> EffectiveSample {
        EffectiveSample {
            commits: per_trial as f64 * self.trials,
            effective_writes: None,
            faults: None,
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
            episodes: self.episodes * fraction,
            faults: self.faults.map(|faults| faults * fraction),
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
            let tallies = trials.station_tallies(station);
            let has_rejected = tallies.iter().any(|tally| tally.refused > 0);
            if has_rejected {
                0
            } else {
                tallies.iter().map(|tally| tally.waits.count_up_to(0)).sum()
            }
        };
        let stations = namespace
            .placement
            .at
            .iter()
            .flat_map(|&at| case.replica_stations(namespace, at));
        let tail = Tail {
            draws: MAX_OBSERVATIONS,
            queue_wait: trials.longest_queue_wait(),
        };

        match stations.map(busy_periods).min() {
            Some(fewest) if case.writes_meet_timeouts(index, tail) => EffectiveSample {
                queue_observations: (fewest as f64 / self.weights.of(OpLabel::All))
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
    pub(crate) fn of_op(self, op: OpLabel) -> EffectiveSample {
        EffectiveSample { op, ..self }
    }

    /// The effective sample of followed writes, and the thresholds that are drawn from them.
    pub(crate) fn of_followed(self) -> EffectiveSample {
        EffectiveSample {
            observed_weight: Some(self.followed_weight),
            ..self
        }
    }

    pub(crate) fn of_probes(self) -> EffectiveSample {
        EffectiveSample {
            observed_weight: Some(self.probe_weight),
            ..self
        }
    }

    /// The effective sample of the observations behind a metric of these operations.
    pub(crate) fn of_metric(self, op: OpLabel, metric: MetricName) -> EffectiveSample {
        match metric {
            MetricName::Staleness | MetricName::TVisibility | MetricName::FreshAtCommit => {
                self.of_followed()
            }
            _ => self.of_op(op),
        }
    }

    /// Returns how many writes one unlucky failover would lose together.
    pub(crate) fn writes_per_burst(&self) -> f64 {
        let burst = self.commits / self.bursts.max(self.trials);
        if burst.is_finite() {
            burst.max(self.weight())
        } else {
            self.weight()
        }
    }

    /// The weight of a typical operation; 1 without a sample.
    pub(crate) fn weight(&self) -> f64 {
        self.observed_weight
            .unwrap_or_else(|| self.weights.of(self.op))
    }

    /// Estimates the share of a metric from the hits and the total of each trial.
    pub(crate) fn sampled_share<N: Copy + Into<u128>>(
        &self,
        metric: MetricName,
        counts: &[(N, N)],
    ) -> Option<SampledEstimate> {
        let operations: u128 = counts.iter().map(|&(_, total)| total.into()).sum();
        let mut chances = self.count(metric.definition().independent, operations as f64);
        if let Some(limit) = self.stale_limit
            && (metric, self.op) == (MetricName::StaleRate, OpLabel::READ)
        {
            let scaled = chances
                .min(self.effective_writes.unwrap_or(0.0))
                .min(limit.windows)
                / limit.rate;
            chances = scaled.min(operations as f64 / self.weight()).max(chances);
        }

        if (metric, self.op) == (MetricName::ErrorRate, OpLabel::WRITE)
            && counts.iter().all(|&(errors, _)| errors.into() == 0)
        {
            chances = chances.max(self.queue_observations);
        }
        let follows_writes = matches!(metric, MetricName::StaleRate | MetricName::Behind);

        // `as` saturates, so infinity becomes the greatest integer.
        let mut share = sampled_share(counts, chances as u64)?;
        if let Some(writes) = self.effective_writes
            && follows_writes
        {
            share = share.with_expected_events(writes);
        }
        if self.weight() == 1.0 {
            return Some(share);
        }

        // Stale reads follow writes, and a sample may have far more than its share of such times.
        let enrichment = if follows_writes { self.enrichment } else { 1.0 };
        Some(share.with_effective_count((enrichment * operations as f64 / self.weight()) as u64))
    }

    /// Estimates the mean number of events per operation, from the events and operations of each
    /// trial. A mean below 1 gets the interval of a share, because operations with several events
    /// are then rare.
    pub(crate) fn sampled_mean<N: Copy + Into<u128>>(
        &self,
        metric: MetricName,
        counts: &[(N, u64)],
    ) -> Option<SampledEstimate> {
        let sums = per_trial(counts, |&(events, operations)| {
            (events.into() as f64, operations)
        });
        let mean = sampled_ratio(&sums)?;

        let highest = match mean.estimate.interval {
            Some((_, high)) => high,
            None => mean.estimate.value,
        };
        if highest < 1.0 {
            let widen = |&(events, operations): &(N, u64)| (events.into(), u128::from(operations));
            self.sampled_share(metric, &per_trial(counts, widen))
        } else {
            Some(mean)
        }
    }

    /// The same as [`EffectiveSample::sampled_share`] without the deviations of the trials.
    pub(crate) fn share(&self, metric: MetricName, counts: &[(u64, u64)]) -> Option<Estimate> {
        self.sampled_share(metric, counts)
            .map(|sampled| sampled.estimate)
    }

    /// If anything was tested, the count is at least the number of trials, which are independent.
    fn count(&self, independent: Independent, operations: f64) -> f64 {
        let fault_windows = self.faults.unwrap_or(f64::INFINITY);
        let effective = operations / self.weight();

        let count = match independent {
            Independent::Trials => self.trials,
            Independent::Operations => (effective * self.idle_share).min(fault_windows),
            Independent::Fetches => (self.fetches / self.weights.of_write()).min(fault_windows),
            // Replicas may lack what a fault has blocked until the trial ends.
            Independent::Writes if self.faults.is_some() && self.commits.is_finite() => self.trials,
            Independent::Writes => {
                let simulated = self.weights.simulated_writes(self.commits);
                simulated.min(self.effective_writes.unwrap_or(f64::INFINITY))
            }
            Independent::Bursts => operations.min(self.bursts).min(fault_windows),
            // Trials without any change say nothing about changes.
            Independent::Changes if self.commits == 0.0 => return 1.0,
            // A flow also fails if an operation fails.
            Independent::Changes => {
                let writes = self
                    .count(Independent::Writes, operations)
                    .min(self.episodes);
                writes.min(self.count(Independent::Operations, operations))
            }
        };
        count.min(effective).max(self.trials)
    }
}

/// The measured seconds of a trial that are simulated, and not stood in for by others.
fn simulated_seconds(case: &Case, weights: &TypicalWeights) -> f64 {
    case.duration.since(case.warmup).as_secs_f64() / weights.time.typical
}

fn count_fetches(tallies: &[&LocationTally]) -> f64 {
    let fetches: u64 = tallies.iter().map(|tally| tally.origin_requests).sum();
    fetches as f64
}

pub(crate) fn lowest_idle_share(outcome: &CaseTrials) -> f64 {
    outcome
        .case
        .limited_stations()
        .filter_map(|(station, _)| idle_share(&outcome.station_tallies(station)))
        .fold(1.0, f64::min)
}

/// The share of requests that find a free server; `None` without requests.
fn idle_share(tallies: &[&StationTally]) -> Option<f64> {
    let mut served_at_once = 0;
    let mut requests = 0;
    for tally in tallies {
        served_at_once += tally.waits.count_up_to(0);
        requests += tally.waits.count() + tally.refused;
    }

    if requests == 0 {
        return None;
    }
    Some(served_at_once as f64 / requests as f64)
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
            Schedule::Always if is_lossy => burst += measured,
            Schedule::At { from, until } if is_lossy => burst += until.min(Time::END).since(from),
            Schedule::Drawn { .. } if namespace.policy.wipes_backups() => return 1.0,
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
    let mut compared = Vec::new();
    for (index, step) in flow.steps.iter().enumerate() {
        if let Some(requirement) = step.requirement
            && case.compared_keys(flow, index).is_some()
        {
            compared.extend([flow.steps[requirement.step].namespace, step.namespace]);
        }
    }
    compared.sort_unstable();
    compared.dedup();

    let lags = compared
        .into_iter()
        .flat_map(|index| ordered_lags(case, index));
    match lags.map(LagCycles::episode).max() {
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
        if let Schedule::Drawn { rate, duration } = &fault.schedule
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
    if let Some(of_replicas) = policy.lags()
        && policy.keeps_message_order()
    {
        lags.extend(of_replicas.distributions());
    }

    let ordered = case.streams_into(index).filter(|stream| !stream.unordered);
    lags.extend(ordered.filter_map(|stream| stream.lag.as_ref()));
    lags
}

/// Returns how often per second an ordered lag spikes, if such spikes cause most stale reads, and
/// otherwise infinity. A lag that's an hour long 0.05% of the time spikes once in 2,000 hours, and
/// a million writes in between say nothing about it.
fn lag_spike_rate(case: &Case, index: NamespaceIx) -> f64 {
    const MAX_PROBABILITY: f64 = 0.005;

    let ttls = case.namespaces[index]
        .tiers()
        .filter(|tier| tier.purge.is_none());
    let cached: f64 = ttls
        .map(|tier| tier.lifetimes().mean_until_renewal().as_nanos() as f64)
        .sum();

    let spike_rate = |lag: &Dist<Duration>| {
        let (mut probability, mut tail_mean) = (0.0, 0.0);
        let spike = lag.discretized().into_iter().find(|point| {
            probability += point.probability;
            tail_mean += point.probability * point.value;
            2.0 * tail_mean > lag.mean() + cached
        })?;
        (probability <= MAX_PROBABILITY).then(|| 1e9 * probability / spike.value)
    };
    ordered_lags(case, index)
        .into_iter()
        .filter_map(spike_rate)
        .fold(f64::INFINITY, f64::min)
}
