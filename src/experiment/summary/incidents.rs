//! Measures each incident's impact: downtime, failed requests, lost writes, and recovery time.
//!
//! Overlapping incidents report the same values unless errors stop between them. The whole-run row
//! reports the worst episode overall, and a `during:NAME` row reports the worst episode involving
//! that incident.

use indexmap::IndexMap;

use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::case::{IncidentTiming, MetricKey, MetricName, OpLabel, Phase, Stage};
use edgelag_model::workload::OpKind;
use edgelag_plan::guarantees::tests_for_lost_writes;
use edgelag_sim::counters::HealthSeries;
use edgelag_stats::{TrialEstimate, estimate_ratio};

use super::row::{RowKey, SummaryRow};
use super::unseen_tails::{unseen_lag_fraction, unseen_lag_seconds};
use crate::incidents::downtime::{Outage, outages};
use crate::incidents::phases::Phases;
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample, per_trial};

/// Builds the incident rows for every namespace and returns them with the underlying outages.
pub(super) fn rows(trials: &CaseTrials, phases: &Phases) -> (Vec<SummaryRow>, Vec<Outage>) {
    let (mut rows, mut all_outages) = (Vec::new(), Vec::new());
    if !phases.has_incidents() {
        return (rows, all_outages);
    }

    let has_named_phases = !trials.case.separate_incidents().is_empty();
    let has_random_faults = trials
        .case
        .incidents()
        .iter()
        .any(|incident| matches!(incident.timing, IncidentTiming::Random));
    for index in trials.case.namespace_indices() {
        let namespace = NamespaceIncidents::new(trials, phases, index);
        let mut worst = IndexMap::new();
        for (position, episode) in phases.grid.episodes().iter().enumerate() {
            for row in namespace.episode_rows(position) {
                keep_worst(&mut worst, &row, None);
                if has_named_phases {
                    for name in episode.names() {
                        keep_worst(
                            &mut worst,
                            &row,
                            Some(Phase {
                                incident: Some(name.clone()),
                                stage: Stage::During,
                            }),
                        );
                    }
                }
            }
        }

        // Random faults don't line up across trials, so their outages aren't measured. The longest
        // measured outage is then only a lower bound.
        for mut row in worst.into_values() {
            if has_random_faults
                && row.key.scope.phase().is_none()
                && row.metric() == MetricName::LongestOutage
            {
                row.estimate = row.estimate.into_lower_bound();
            }
            rows.push(row);
        }
        all_outages.extend(namespace.outages.into_iter().flatten());
    }
    (rows, all_outages)
}

/// Merges `row` into `worst` under `phase`, keeping the larger value and the larger upper
/// confidence bound.
fn keep_worst(worst: &mut IndexMap<RowKey, SummaryRow>, row: &SummaryRow, phase: Option<Phase>) {
    let mut other = row.clone();
    other.key.scope = other.key.scope.with_phase(phase);
    let entry = worst
        .entry(other.key.clone())
        .or_insert_with(|| other.clone());
    if other.estimate.value > entry.estimate.value {
        std::mem::swap(entry, &mut other);
    }

    if let (Some((_, high)), Some((_, other_high))) =
        (&mut entry.estimate.interval, other.estimate.interval)
        && other_high > *high
    {
        *high = other_high;
        // The widened interval can no longer be derived from the per-trial deviations.
        entry.variation.deviations.clear();
    }
    if other.estimate.is_lower_bound() && entry.estimate.value.is_finite() {
        entry.estimate = entry.estimate.into_lower_bound();
    }
}

struct NamespaceIncidents<'a> {
    trials: &'a CaseTrials<'a>,
    phases: &'a Phases,
    index: NamespaceIx,
    health: Vec<&'a HealthSeries>,
    sample: EffectiveSample,
    /// `[reads, writes]`, each indexed by episode.
    outages: [Vec<Outage>; 2],
}

impl<'a> NamespaceIncidents<'a> {
    fn new(trials: &'a CaseTrials<'a>, phases: &'a Phases, index: NamespaceIx) -> Self {
        let counters = trials.namespace_counters(index.index());
        NamespaceIncidents {
            trials,
            phases,
            index,
            health: counters
                .iter()
                .filter_map(|trial| trial.health.as_deref())
                .collect(),
            sample: EffectiveSample::new(trials, index.index()).in_stage(Stage::During),
            outages: [OpKind::Read, OpKind::Write].map(|op| outages(trials, phases, index, op)),
        }
    }

    fn episode_rows(&self, position: usize) -> Vec<SummaryRow> {
        let case = self.trials.case;
        let namespace = &case.namespaces[self.index];
        let episode = &self.phases.grid.episodes()[position];
        let recovery = &self.phases.aftermaths[position].recoveries[self.index];
        let scope = Scope::for_namespace(&namespace.name);
        let row = |key, estimate| SummaryRow::new(&case.label, scope.clone(), key, estimate);

        let mut rows = Vec::new();
        let mut recovery_time = recovery.time;
        for outage in self
            .outages
            .iter()
            .filter_map(|outages| outages.get(position))
        {
            let op = OpLabel::Op(outage.op);
            let key = MetricKey::DOWNTIME.with_op(op);
            rows.push(row(
                key,
                TrialEstimate::without_variation(outage.worst.seconds),
            ));
            for (at, downtime) in &outage.locations {
                rows.push(SummaryRow::new(
                    &case.label,
                    scope.clone().at(&case.locations[*at].name),
                    key,
                    TrialEstimate::without_variation(downtime.seconds),
                ));
            }

            // If the outage never ends, the system never recovered. Override the recovery time,
            // because with no steady state before the episode, recovery detection can mistake the
            // outage for the baseline.
            if outage.worst.seconds.is_lower_bound() && recovery_time.value.is_finite() {
                recovery_time.value = f64::INFINITY;
                recovery_time.interval = Some((
                    episode.calm_until.since(episode.active.end).as_secs_f64(),
                    f64::INFINITY,
                ));
            }
            let failed = self.failed_requests(outage);
            rows.extend(failed.map(|count| row(MetricKey::FAILED_REQUESTS.with_op(op), count)));
        }

        if tests_for_lost_writes(case, namespace) && case.write_rate(self.index) > 0.0 {
            rows.extend(
                self.lost_writes(position)
                    .map(|count| row(MetricKey::LOST_WRITES, count)),
            );
        }
        if episode.active.end < episode.calm_until && !rows.is_empty() {
            rows.push(row(
                MetricKey::RECOVERY,
                TrialEstimate::without_variation(recovery_time),
            ));
        }
        rows
    }

    fn failed_requests(&self, outage: &Outage) -> Option<TrialEstimate> {
        let episode = &self.phases.grid.episodes()[outage.last_episode];
        let recovery = &self.phases.aftermaths[outage.last_episode].recoveries[self.index];
        let errors_end = recovery.errors_end;

        let op = outage.op;
        let end = errors_end
            .unwrap_or(episode.calm_until)
            .max(outage.worst.until);
        let bins = self.phases.grid.bins_in(outage.start..end);
        let counts = per_trial(&self.health, |health| {
            let locations = if op == OpKind::Read {
                &health.reads
            } else {
                &health.writes
            };
            locations
                .iter()
                .filter_map(|series| series.disruption_in(bins.clone()))
                .map(|disruption| disruption.failed)
                .sum()
        });

        let is_ongoing = outage.worst.seconds.is_lower_bound()
            || recovery.has_permanent_errors(episode)
            || (errors_end.is_none() && end >= self.trials.case.plan.duration);
        let weight = self.sample.for_op(OpLabel::Op(op)).weight();
        let failed = mean_count(&counts, weight, is_ongoing)?;

        // A write that waits for another replica fails if that replica lags by over the timeout.
        let namespace = &self.trials.case.namespaces[self.index];
        let awaits_replica = op != OpKind::Read && namespace.policy.tolerated_crashes() > 0;
        let timeout = namespace.timeout.filter(|_| awaits_replica);
        let Some(timeout) = timeout.filter(|_| !failed.estimate.is_lower_bound()) else {
            return Some(failed);
        };

        let trials = self.health.len();
        let series = self.health.iter().flat_map(|health| &health.writes);
        let writes: u64 = series.map(|series| series.started_in(bins.clone())).sum();
        let fraction = unseen_lag_fraction(self.trials.case, self.index, trials, timeout);
        Some(failed.with_unseen_tail(fraction * writes as f64 / trials as f64))
    }

    /// Estimates the number of writes lost in the episode at `position`. Lost writes are binned by
    /// commit time, which can precede the episode, so counting usually starts at the previous
    /// episode's end.
    fn lost_writes(&self, position: usize) -> Option<TrialEstimate> {
        const QUIET_PERIOD: Duration = Duration::from_secs(1);

        let case = self.trials.case;
        let grid = &self.phases.grid;
        let episodes = grid.episodes();

        let lost_in = |times| {
            let bins = grid.bins_in(times);
            per_trial(&self.health, |health| {
                health.bins[bins.clone()]
                    .iter()
                    .map(|bin| bin.lost_writes)
                    .sum::<u64>()
            })
        };

        let has_losses = |times| lost_in(times).iter().any(|&count| count > 0);

        // The lost writes may have committed during earlier episodes, so scan backward for an
        // episode followed by a loss-free period. Skip episodes that end with a fault still active,
        // since a loss-free period there could just be a gap between writes.
        let is_fault = |name: &String| case.faults.iter().any(|fault| fault.name == *name);
        let mut earlier_ends = episodes[..position]
            .iter()
            .rev()
            .filter(|earlier| !earlier.ongoing.iter().any(is_fault))
            .map(|earlier| earlier.active.end);
        let start = earlier_ends
            .find(|&time| !has_losses(time..time + QUIET_PERIOD))
            .unwrap_or(case.plan.warmup);

        // Scan forward too, because a split brain can keep losing writes during later episodes.
        let mut later_ends = episodes[position..episodes.len() - 1]
            .iter()
            .map(|later| later.active.end);
        let end = later_ends
            .find(|&time| !has_losses(time..time + QUIET_PERIOD))
            .unwrap_or(case.plan.duration);

        // If writes were lost near either end of the trial, the total is censored: a longer trial
        // would have lost more.
        let episode = &episodes[position];
        let lead_time = episodes[0].active.start.since(case.plan.warmup);
        let final_window = case
            .plan
            .duration
            .since(episode.active.end)
            .half()
            .half()
            .max(QUIET_PERIOD);
        let is_censored = has_losses(case.plan.warmup..case.plan.warmup + lead_time.half().half())
            || (end == case.plan.duration
                && has_losses(
                    grid.bin_times(grid.bin_at(end.earlier_by(final_window)))
                        .start..end,
                ));

        let mut lost = mean_count(
            &lost_in(start..end),
            self.sample.for_op(OpLabel::WRITE).writes_per_burst(),
            is_censored,
        )?;
        if !lost.estimate.is_lower_bound() {
            let lag = unseen_lag_seconds(case, self.index, self.health.len());
            lost = lost.with_unseen_tail(lag * self.writes_per_second_before(position));
        }
        lost.estimate.n = self
            .trials
            .namespace_counters(self.index.index())
            .iter()
            .map(|counters| counters.commits)
            .sum();
        Some(lost)
    }

    /// Returns the measured write rate as the episode at `position` begins.
    fn writes_per_second_before(&self, position: usize) -> f64 {
        const WINDOW: Duration = Duration::from_secs(60);

        let grid = &self.phases.grid;
        let start = grid.episodes()[position].active.start;
        let bins = grid.bin_at(start.earlier_by(WINDOW).max(Time::ZERO))..grid.bin_at(start);
        if bins.is_empty() {
            return self.trials.case.write_rate(self.index);
        }

        let series = self.health.iter().flat_map(|health| &health.writes);
        let writes: u64 = series.map(|series| series.started_in(bins.clone())).sum();
        let seconds: f64 = bins.map(|bin| grid.bin_width(bin).as_secs_f64()).sum();
        writes as f64 / (seconds * self.health.len() as f64)
    }
}

/// Estimates the mean per-incident count across trials. The upper confidence bound allows for
/// unobserved events of size `event_size`.
fn mean_count(counts: &[u64], event_size: f64, is_lower_bound: bool) -> Option<TrialEstimate> {
    let mean = estimate_ratio(&per_trial(counts, |&count| (count as f64, 1)))?;
    let mut mean = mean.with_observations(counts.len() as f64, event_size);
    if is_lower_bound && mean.estimate.value > 0.0 {
        mean.estimate = mean.estimate.into_lower_bound();
    }
    Some(mean)
}
