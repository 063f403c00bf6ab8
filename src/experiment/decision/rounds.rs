//! Decides which cases need another round of trials (sequential stopping).
//!
//! A case keeps running while more trials could decide a threshold or separate it from the best
//! case. A case that only needs tighter confidence intervals gets a fraction of its trial budget.

use edgelag_base::Duration;
use edgelag_model::case::{
    Case, Extension, Method, MetricKey, MetricName, MetricSelector, Rounds, Settling, Stage,
    Threshold, TimeCoverage, Unit,
};
use edgelag_plan::guarantees::{TailAssumption, staleness_bound};
use edgelag_plan::{Replanner, first_round_budgets};
use edgelag_scenario::Scenario;

use super::assessment::Assessment;
use super::checks::{Check, InconclusiveReason, Status};
use super::difference::{are_different, may_differ};
use super::metrics::{CaseMetrics, MetricValue, MissingReason, UntestedReason};
use super::untested::namespace_index;
use crate::summary::{CaseSummary, Shortfall, SkippedTime, Storm, StormCause};
use crate::trials::CaseTrials;

/// The headline metrics in every summary.
///
/// Median latency is excluded because extra trials don't help it. It either converges immediately
/// or falls in the gap between two locations' latencies.
const MAIN_METRICS: [MetricKey; 4] = [
    MetricKey::DOWNTIME,
    MetricKey::FLOW_FAILURES,
    MetricKey::STALE_RATE,
    MetricKey::READ_P99,
];

/// The target relative margin of error, tight enough to trust the leading digit.
const TARGET_RELATIVE_MARGIN: f64 = 0.2;

/// By default, summaries print any smaller nonzero fraction as `<0.01%`.
const MIN_DISPLAYED_FRACTION: f64 = 1e-4;

/// The fraction of its trial budget that a case may spend just to improve precision.
const PRECISION_BUDGET_FRACTION: f64 = 0.25;

/// A case's results so far, used to decide whether it runs another round.
#[derive(Clone, Debug)]
pub struct InterimResult {
    /// The case's performance against its thresholds and objective.
    pub assessment: Assessment,
    /// How much of its trial budget the case may spend on inconclusive thresholds.
    threshold_need: TrialNeed,
    /// Whether the main metrics are noisy enough to justify more trials.
    is_imprecise: bool,
    /// Whether values matter even if the verdict doesn't depend on them.
    needs_values: bool,
    /// The time that the trials lacked, on top of their own extension.
    shortfall: Shortfall,
    skipped_time: SkippedTime,
    /// Whether values are missing because a sample can't reproduce a queue.
    lacks_queue: bool,
}

/// How much of its trial budget a case should be allowed to spend.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum TrialNeed {
    Nothing,
    PartialBudget,
    FullBudget,
}

impl InterimResult {
    /// Analyzes the trials that a case has completed so far.
    pub fn new(trials: &CaseTrials) -> InterimResult {
        let summary = CaseSummary::for_thresholds(trials);
        let metrics = CaseMetrics::new(trials.case, &summary);
        let assessment = Assessment::from_metrics(trials, &metrics);

        let mut need = TrialNeed::Nothing;
        if assessment.status() == Status::Inconclusive {
            let checks = assessment.checks.iter();
            need = checks.fold(need, |need, check| need.max(trial_need(check, &metrics)));
        }

        // Skip `max` statistics. Their confidence intervals end at a fixed bound that more trials
        // can't tighten.
        let shown = trials.case.featured_metrics.iter();
        let mut main = shown
            .filter(|selector| !selector.metric.is_maximum())
            .cloned()
            .chain(MAIN_METRICS.map(MetricSelector::new));
        let is_precise = main.all(|selector| is_precise(&selector, &metrics));
        InterimResult {
            is_imprecise: !is_precise && !assessment.is_ruled_out(),
            needs_values: true,
            shortfall: shortfall(&summary, &assessment),
            skipped_time: summary.skipped_time.clone(),
            lacks_queue: summary.unmodeled_queue.is_some(),
            assessment,
            threshold_need: need,
        }
    }

    /// Drops the precision target. Use this when only the verdict matters, as in a search step.
    #[must_use]
    pub fn for_verdict_only(self) -> InterimResult {
        InterimResult {
            is_imprecise: false,
            needs_values: false,
            ..self
        }
    }

    /// Sets [`Assessment::extension`] if other trials would show more than `trials` can, and are
    /// worth their cost.
    pub fn plan_extension(&mut self, trials: &CaseTrials, replanner: &Replanner) {
        if self.assessment.is_ruled_out() {
            return;
        }

        if trials.case.plan.fast_forward.is_some() {
            self.assessment.extension = self.skip_less(trials, replanner);
        } else if let Some(longer) = self.lengthen(trials, replanner) {
            self.assessment.extension = Some(longer);
        } else if let Some(unsampled) = self.stop_sampling(trials, replanner) {
            match self.rounds_cheaper_than(&unsampled, trials) {
                Some(rounds) => self.assessment.rounds = rounds,
                None => self.assessment.extension = Some(unsampled.plan.extension),
            }
        }
    }

    /// Returns the rest of a sample's planned rounds, as far as they could decide it for less than it
    /// costs to start over with `unsampled`.
    fn rounds_cheaper_than(&self, unsampled: &Case, trials: &CaseTrials) -> Option<Rounds> {
        let planned = trials.case.plan.rounds;
        let budgets = first_round_budgets(unsampled.simulated());
        let rounds = planned.limited_to(budgets * trials.affordable_trial_count());

        let can_decide = self.threshold_need == TrialNeed::FullBudget && !self.lacks_queue;
        (can_decide && planned.sharers() == 1 && rounds.last() > self.assessment.trials)
            .then_some(rounds)
    }

    /// Gives a fast-forwarded case longer to settle, or else simulates all of its time.
    fn skip_less(&self, trials: &CaseTrials, replanner: &Replanner) -> Option<Extension> {
        let case = trials.case;
        let settling = match case.plan.extension.method {
            Some(Method::FastForward(settling)) => settling,
            Some(Method::Full) | None => Settling::default(),
        };
        let longer = self.skipped_time.longer_settling(settling);
        let needs_all_time = self.assessment.checks.iter().any(|check| {
            matches!(
                check.value,
                Err(MissingReason::Untested(
                    UntestedReason::MissedWrites
                        | UntestedReason::Storm(Storm {
                            cause: StormCause::Hedges,
                            ..
                        })
                ))
            )
        });

        // Without thresholds, any value may be the one that the user is after.
        let is_incomplete = self.skipped_time.misses_writes() || longer.is_some();
        let lacks_values = self.needs_values && case.thresholds.is_empty() && is_incomplete;
        let lacks_objective = matches!(
            self.assessment.objective,
            Some(Err(MissingReason::Untested(_)))
        );

        let is_wanted = match self.assessment.status() {
            Status::Inconclusive => longer.is_some() || needs_all_time,
            Status::Pass => {
                lacks_values || lacks_objective || (longer.is_some() && self.needs_values)
            }
            Status::Fail => false,
        };
        if !is_wanted {
            return None;
        }

        let unskipped = self.skipped_time.without_unsteady_plateaus(settling);
        let unskipped = unskipped.filter(|_| !needs_all_time);
        let mut methods = Vec::from_iter(unskipped.map(Method::FastForward));
        methods.push(Method::Full);

        let position = if needs_all_time || lacks_values {
            methods.len()
        } else {
            0
        };
        methods.splice(position..position, longer.map(Method::FastForward));
        let switched = methods
            .into_iter()
            .find_map(|method| replanner.switch(case, method, trials.affordable_trial_count()))?;
        Some(switched.plan.extension)
    }

    /// Plans to simulate every request of a case that its sample hasn't answered.
    fn stop_sampling(&self, trials: &CaseTrials, replanner: &Replanner) -> Option<Case> {
        let case = trials.case;
        let assessment = &self.assessment;
        let is_exhausted = self.threshold_need != TrialNeed::FullBudget
            || assessment.trials >= assessment.rounds.last();
        let mut reasons = assessment
            .checks
            .iter()
            .map(|check| check.inconclusive_reason);
        let lacks_samples =
            is_exhausted && reasons.any(|reason| reason == Some(InconclusiveReason::TooFewSamples));

        let is_wanted = match assessment.status() {
            Status::Inconclusive => self.lacks_queue || lacks_samples,
            Status::Pass => self.lacks_queue && self.needs_values,
            Status::Fail => false,
        };
        if case.plan.sample.is_none() || assessment.depends_on_assumed_capacity || !is_wanted {
            return None;
        }

        let switch = |method| replanner.switch(case, method, trials.affordable_trial_count());
        let shortened = switch(Method::FastForward(Settling::default()));
        shortened
            .filter(|shortened| !lacks_missed_writes(shortened))
            .or_else(|| self.lacks_queue.then(|| switch(Method::Full))?)
    }

    /// Lengthens trials that were too short. They get the same part of the budget as more trials would.
    fn lengthen(&self, trials: &CaseTrials, replanner: &Replanner) -> Option<Extension> {
        let assessment = &self.assessment;
        let lacks_objective = assessment
            .objective_value()
            .is_some_and(MetricValue::is_unbounded);
        let fraction = match assessment.status() {
            Status::Inconclusive => 1.0,
            Status::Pass if lacks_objective => 1.0,
            Status::Pass | Status::Fail if self.needs_values => PRECISION_BUDGET_FRACTION,
            Status::Pass | Status::Fail => return None,
        };

        let plan = &trials.case.plan;
        let budgets = fraction * plan.rounds.budgets();
        let wanted = self.shortfall.added_to(plan.extension);
        replanner.grant(
            trials.case,
            wanted,
            budgets * trials.affordable_trial_count(),
        )
    }

    fn need(&self) -> TrialNeed {
        if self.is_imprecise {
            return self.threshold_need.max(TrialNeed::PartialBudget);
        }
        self.threshold_need
    }
}

/// Returns each case's cumulative trial count after the next round, or `None` if no case needs more
/// trials.
///
/// `results` must have one entry per case in `scenario`.
pub fn next_round(scenario: &Scenario, results: &[InterimResult]) -> Option<Vec<u32>> {
    let cases = &scenario.cases;
    let mut results = results.to_vec();
    for group in &scenario.any_of {
        propagate_worst(&mut results[group.cases.clone()]);
    }

    let mut needs: Vec<TrialNeed> = results.iter().map(InterimResult::need).collect();
    if cases.len() > 1 {
        focus_on_objective(&results, &mut needs);
    }

    // Variants are few and hand-picked, so run each to a verdict even if it can't win.
    if !scenario.variants.is_empty() {
        for (need, result) in needs.iter_mut().zip(&results) {
            *need = result.threshold_need.max(*need);
        }
    }

    let mut trials = Vec::new();
    for (result, need) in results.iter().zip(needs) {
        let rounds = result.assessment.rounds;
        let completed_trials = result.assessment.trials;
        if completed_trials < rounds.first() {
            trials.push(rounds.first());
            continue;
        }

        let max_trials = match need {
            TrialNeed::Nothing => 0.0,
            TrialNeed::PartialBudget => {
                PRECISION_BUDGET_FRACTION * f64::from(rounds.last()) / f64::from(rounds.sharers())
            }
            TrialNeed::FullBudget => f64::INFINITY,
        };
        let next = rounds
            .after(completed_trials)
            .filter(|&next| f64::from(next) <= max_trials);
        trials.push(next.unwrap_or(completed_trials));
    }

    for group in &scenario.any_of {
        let cases = group.cases.clone();
        fit_shared_budget(&results[cases.clone()], &mut trials[cases]);
    }

    let completed_trials = results.iter().map(|result| result.assessment.trials);
    completed_trials
        .ne(trials.iter().copied())
        .then_some(trials)
}

/// Shrinks the `next` trial counts of a group whose start times share a budget. The undecided cases
/// get what the others leave.
fn fit_shared_budget(group: &[InterimResult], next: &mut [u32]) {
    /// Every analysis widens the intervals, so a round must add this fraction of trials to pay off.
    const MIN_GROWTH: f64 = 0.5;

    let cases = || group.iter().map(|result| &result.assessment);
    if cases().all(|case| case.rounds.sharers() == 1) {
        return;
    }
    if cases().any(|case| case.trials < case.rounds.first()) {
        for (case, next) in cases().zip(next) {
            *next = case.trials.max(case.rounds.first());
        }
        return;
    }

    let (mut remaining, mut wanted) = (0.0, 0.0);
    for (case, &next) in cases().zip(&*next) {
        remaining += case.rounds.budgets() - case.budgets_spent;
        wanted += case.budgets_spent * f64::from(next - case.trials) / f64::from(case.trials);
    }
    if wanted <= remaining {
        return;
    }

    for (case, next) in cases().zip(next) {
        let added = (f64::from(*next - case.trials) * remaining / wanted) as u32;
        let is_worthwhile = f64::from(added) >= MIN_GROWTH * f64::from(case.trials);
        *next = case.trials + if is_worthwhile { added } else { 0 };
    }
}

/// Propagates the worst results across an `any_of` group, which passes or fails as a unit. After
/// one case fails, the others need no verdict.
fn propagate_worst(group: &mut [InterimResult]) {
    let assessments: Vec<Assessment> = group
        .iter()
        .map(|result| result.assessment.clone())
        .collect();
    for result in group {
        for other in &assessments {
            result.assessment.merge_worst(other);
        }
        if result.assessment.status() == Status::Fail {
            result.threshold_need = TrialNeed::Nothing;
        }
    }
}

/// Stops cases that can't win on the objective, and gives the full trial budget to those that could
/// still come out best.
fn focus_on_objective(results: &[InterimResult], needs: &mut [TrialNeed]) {
    let Some(objective) = &results[0].assessment.objective_definition else {
        return;
    };
    let value_for = |case: usize| results[case].assessment.objective_value();
    let status_for = |case: usize| results[case].assessment.status();
    let cost = |value: &MetricValue| objective.cost(value.value());

    let passing = (0..results.len()).filter(|&case| status_for(case) == Status::Pass);
    let best = passing
        .filter_map(|case| Some((case, value_for(case)?)))
        .min_by(|(_, a), (_, b)| cost(a).total_cmp(&cost(b)));

    for case in 0..results.len() {
        if status_for(case) == Status::Fail {
            needs[case] = TrialNeed::Nothing;
        } else if let Some((leader, best)) = best.filter(|&(leader, _)| leader != case)
            && let Some(value) = value_for(case)
        {
            let metric = objective.selector.metric;
            if cost(value) > cost(best) && are_different(metric, value, best) {
                needs[case] = TrialNeed::Nothing;
            } else if status_for(case) == Status::Pass && may_differ(metric, value, best) {
                needs[case] = TrialNeed::FullBudget;
                needs[leader] = TrialNeed::FullBudget;
            }
        }
    }
}

/// Returns true if a threshold or the objective depends on writes that fast-forwarding skips.
fn lacks_missed_writes(case: &Case) -> bool {
    let mut fast_forward = case.plan.fast_forward.iter();
    let selectors = case.thresholds.iter().map(|threshold| &threshold.selector);
    let mut selectors = selectors.chain(case.objective.iter().map(|objective| &objective.selector));

    fast_forward.any(|fast_forward| {
        fast_forward.misses_writes_from.is_some()
            && selectors.any(|selector| {
                selector
                    .metric
                    .depends_on_missed_writes(fast_forward.shows_lost_writes)
            })
    })
}

/// Returns the time that the trials lacked, including the time to outlast each threshold on a
/// duration that they cut short.
fn shortfall(summary: &CaseSummary, assessment: &Assessment) -> Shortfall {
    let mut shortfall = summary.shortfall;
    for check in &assessment.checks {
        let metric = check.threshold.selector.metric;
        let can_outlast_trial = matches!(
            metric.name,
            MetricName::Recovery
                | MetricName::LongestOutage
                | MetricName::Staleness
                | MetricName::TVisibility
        );
        if let Ok(value) = &check.value
            && check.status == Status::Inconclusive
            && can_outlast_trial
            && value.is_unbounded()
        {
            shortfall.outlast(value.value(), check.threshold.limit);
        }
    }
    shortfall
}

fn is_precise(selection: &MetricSelector, metrics: &CaseMetrics) -> bool {
    let mut values = metrics.parts(selection).into_iter().flatten();
    values.all(|value| {
        // Skip phases outside the incident, which summaries don't highlight. Also skip lower bounds
        // and zero durations, which more trials can't refine.
        let is_secondary = value
            .phase
            .as_ref()
            .is_some_and(|phase| phase.stage != Stage::During);
        if is_secondary
            || value.is_lower_bound
            || (value.value() == 0.0 && selection.metric.coverage() == TimeCoverage::Incident)
        {
            return true;
        }

        let Some((low, high)) = value.estimate.interval else {
            return false;
        };
        let margin = (high - value.value()).max(value.value() - low);
        let is_tiny = selection.metric.unit() == Unit::Fraction && high < MIN_DISPLAYED_FRACTION;
        is_tiny || margin <= TARGET_RELATIVE_MARGIN * value.value()
    })
}

/// Returns how much of the trial budget is worth spending to decide `check`.
fn trial_need(check: &Check, metrics: &CaseMetrics) -> TrialNeed {
    match (check.inconclusive_reason, &check.value) {
        (
            Some(
                InconclusiveReason::TooFewSamples
                | InconclusiveReason::NoValue(MissingReason::Untested(
                    UntestedReason::Incident
                    | UntestedReason::Changes
                    | UntestedReason::Samples
                    | UntestedReason::Stalls,
                )),
            ),
            _,
        ) => TrialNeed::FullBudget,
        (Some(InconclusiveReason::NotGuaranteed), Ok(value))
            if is_violation_reachable(&check.threshold, value, metrics) =>
        {
            TrialNeed::FullBudget
        }
        // More trials may still hit a rare event, or yield enough samples of a rare operation for a
        // percentile.
        (
            Some(
                InconclusiveReason::NotGuaranteed
                | InconclusiveReason::NoValue(MissingReason::NotSimulated),
            ),
            _,
        ) => TrialNeed::PartialBudget,
        _ => TrialNeed::Nothing,
    }
}

/// Returns true if a max staleness threshold could plausibly be violated within the number of
/// writes that the trial budget covers.
fn is_violation_reachable(
    threshold: &Threshold,
    value: &MetricValue,
    metrics: &CaseMetrics,
) -> bool {
    /// The approximate maximum number of writes that a case simulates across all its trials.
    /// Sampling thins out heavier traffic.
    const MAX_SIMULATED_WRITES: f64 = 1e6;

    let Some(index) = namespace_index(value, metrics) else {
        return false;
    };
    if threshold.selector.metric != MetricKey::MAX_STALENESS || value.is_unbounded() {
        return false;
    }

    let case = metrics.case();
    let seconds = case.plan.duration.since(case.plan.warmup).as_secs_f64()
        * f64::from(case.plan.rounds.last());
    let tail = TailAssumption {
        draws: (case.write_rate(index) * seconds).min(MAX_SIMULATED_WRITES),
        queue_wait: Duration::ZERO,
    };
    !threshold.allows(staleness_bound(case, index, tail).as_secs_f64())
}
