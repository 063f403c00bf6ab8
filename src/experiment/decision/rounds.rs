//! Decides which cases need another round of trials.
//!
//! A case goes on while more trials can decide one of its thresholds, or tell it from the best
//! case. Merely narrowing its main metrics is worth only a part of the budget.

use edgelag_base::Duration;
use edgelag_model::case::{Coverage, MetricKey, MetricSelector, Stage, Tail, Threshold, Unit};
use edgelag_scenario::Scenario;

use super::assessment::Assessment;
use super::checks::{Check, Doubt, Status};
use super::difference::{are_different, may_differ};
use super::metrics::{CaseMetrics, Lack, MetricValue, Missing};
use super::untested::namespace_index;
use crate::summary::CaseSummary;
use crate::trials::CaseTrials;

/// The metrics that every summary leads with. The median latency is left out: it is either precise
/// at once, or it lies between the latencies of two locations, where no number of trials helps.
const MAIN_METRICS: [MetricKey; 4] = [
    MetricKey::DOWNTIME,
    MetricKey::FLOW_FAILURES,
    MetricKey::STALE_RATE,
    MetricKey::READ_P99,
];

/// A value is precise if its interval stays within this share of it, so that its first digit holds.
const PRECISION: f64 = 0.2;

/// Summaries print smaller shares as "<0.01%".
const SMALLEST_SHARE: f64 = 1e-4;

/// The part of the budget that a case may spend without an open question.
const SHARE_FOR_PRECISION: f64 = 0.25;

/// What the trials so far say about a case.
#[derive(Clone, Debug)]
pub struct Standing {
    /// How it does against its thresholds and its objective.
    pub assessment: Assessment,
    /// For its thresholds.
    need: Need,
    /// Whether its main metrics are worth more trials.
    is_imprecise: bool,
}

/// How much more work is worthwhile.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Need {
    Nothing,
    PartOfBudget,
    WholeBudget,
}

impl Standing {
    /// Analyzes the trials of a case.
    pub fn new(outcome: &CaseTrials) -> Standing {
        let summary = CaseSummary::for_thresholds(outcome);
        let metrics = CaseMetrics::new(outcome.case, &summary);
        let assessment = Assessment::from_metrics(outcome, &metrics);

        let mut need = Need::Nothing;
        if assessment.status() == Status::Inconclusive {
            let checks = assessment.checks.iter();
            need = checks.fold(need, |need, check| need.max(need_of(check, &metrics)));
        }

        // The interval of a maximum ends at a bound, which no trial moves.
        let shown = outcome.case.shown.iter();
        let mut main = shown
            .filter(|it| !it.metric.is_maximum())
            .cloned()
            .chain(MAIN_METRICS.map(MetricSelector::new));
        let is_precise = main.all(|it| is_precise(&it, &metrics));
        Standing {
            is_imprecise: !is_precise && !assessment.is_ruled_out(),
            assessment,
            need,
        }
    }

    /// The same for a case of which only the verdict matters, such as a step of a search.
    #[must_use]
    pub fn for_verdict_only(self) -> Standing {
        Standing {
            is_imprecise: false,
            ..self
        }
    }

    fn need(&self) -> Need {
        if self.is_imprecise {
            return self.need.max(Need::PartOfBudget);
        }
        self.need
    }
}

/// The number of trials that each case should have after the next round; `None` if the run is over.
/// `standings` has one element for each case of the scenario.
pub fn next_round(scenario: &Scenario, standings: &[Standing]) -> Option<Vec<u32>> {
    let cases = &scenario.cases;
    let mut standings = standings.to_vec();
    for group in &scenario.any_of {
        share_the_worst(&mut standings[group.cases.clone()]);
    }

    let mut needs: Vec<Need> = standings.iter().map(Standing::need).collect();
    if cases.len() > 1 {
        focus_on_objective(&standings, &mut needs);
    }

    // Variants are few and chosen by hand, so even one that can't be the best gets its verdict.
    if !scenario.variants.is_empty() {
        for (need, standing) in needs.iter_mut().zip(&standings) {
            *need = standing.need.max(*need);
        }
    }

    let mut trials = Vec::new();
    for (standing, need) in standings.iter().zip(needs) {
        let rounds = standing.assessment.rounds;
        let so_far = standing.assessment.trials;
        if so_far < rounds.first() {
            trials.push(rounds.first());
            continue;
        }

        let most = match need {
            Need::Nothing => 0.0,
            Need::PartOfBudget => SHARE_FOR_PRECISION * f64::from(rounds.last()),
            Need::WholeBudget => f64::INFINITY,
        };
        let next = rounds.after(so_far).filter(|&next| f64::from(next) <= most);
        trials.push(next.unwrap_or(so_far));
    }

    let so_far = standings.iter().map(|standing| standing.assessment.trials);
    so_far.ne(trials.iter().copied()).then_some(trials)
}

/// The cases of one `any_of` stand or fall together. Once one fails, no other needs a verdict.
fn share_the_worst(group: &mut [Standing]) {
    let assessments: Vec<Assessment> = group.iter().map(|it| it.assessment.clone()).collect();
    for standing in group {
        for other in &assessments {
            standing.assessment.take_worse(other);
        }
        if standing.assessment.status() == Status::Fail {
            standing.need = Need::Nothing;
        }
    }
}

/// Stops the cases that cannot be the best one, and continues those that may still overtake it.
fn focus_on_objective(standings: &[Standing], needs: &mut [Need]) {
    let Some(objective) = &standings[0].assessment.objective_definition else {
        return;
    };
    let value_of = |case: usize| standings[case].assessment.objective_value();
    let status_of = |case: usize| standings[case].assessment.status();
    let cost = |value: &MetricValue| objective.cost(value.value());

    let passing = (0..standings.len()).filter(|&case| status_of(case) == Status::Pass);
    let best = passing
        .filter_map(|case| Some((case, value_of(case)?)))
        .min_by(|(_, a), (_, b)| cost(a).total_cmp(&cost(b)));

    for case in 0..standings.len() {
        if status_of(case) == Status::Fail {
            needs[case] = Need::Nothing;
        } else if let Some((leader, best)) = best.filter(|&(leader, _)| leader != case)
            && let Some(value) = value_of(case)
        {
            let metric = objective.selection.metric;
            if cost(value) > cost(best) && are_different(metric, value, best) {
                needs[case] = Need::Nothing;
            } else if status_of(case) == Status::Pass && may_differ(metric, value, best) {
                needs[case] = Need::WholeBudget;
                needs[leader] = Need::WholeBudget;
            }
        }
    }
}

fn is_precise(selection: &MetricSelector, metrics: &CaseMetrics) -> bool {
    let mut values = metrics.parts(selection).into_iter().flatten();
    values.all(|value| {
        // Summaries lead with the incident, and more trials can't sharpen a lower bound or a zero
        // time.
        let is_secondary = value
            .phase
            .as_ref()
            .is_some_and(|phase| phase.stage != Stage::During);
        if is_secondary
            || value.is_at_least
            || (value.value() == 0.0 && selection.metric.coverage() == Coverage::Incident)
        {
            return true;
        }

        let Some((low, high)) = value.estimate.interval else {
            return false;
        };
        let margin = (high - value.value()).max(value.value() - low);
        let is_tiny = selection.metric.unit() == Unit::Share && high < SMALLEST_SHARE;
        is_tiny || margin <= PRECISION * value.value()
    })
}

/// What more trials can do for a check.
fn need_of(check: &Check, metrics: &CaseMetrics) -> Need {
    match (check.doubt, &check.value) {
        (
            Some(
                Doubt::TooFewSamples
                | Doubt::NoValue(Missing::Untested(
                    Lack::Incident | Lack::Changes | Lack::Samples | Lack::Stalls,
                )),
            ),
            _,
        ) => Need::WholeBudget,
        (Some(Doubt::NotGuaranteed), Ok(value))
            if is_in_reach(&check.threshold, value, metrics) =>
        {
            Need::WholeBudget
        }
        // A rare event or a percentile of rare operations may still turn up.
        (Some(Doubt::NotGuaranteed | Doubt::NoValue(Missing::NotSimulated)), _) => {
            Need::PartOfBudget
        }
        _ => Need::Nothing,
    }
}

/// Whether the writes that the budget allows can plausibly exceed a limit on the longest staleness.
fn is_in_reach(threshold: &Threshold, value: &MetricValue, metrics: &CaseMetrics) -> bool {
    /// Heavier traffic is sampled, so a budget never covers many more writes than this.
    const MAX_SIMULATED_WRITES: f64 = 1e6;

    let Some(index) = namespace_index(value, metrics) else {
        return false;
    };
    if threshold.selection.metric != MetricKey::MAX_STALENESS || value.is_unbounded() {
        return false;
    }

    let case = metrics.case();
    let seconds = case.duration.since(case.warmup).as_secs_f64() * f64::from(case.rounds.last());
    let tail = Tail {
        draws: (case.write_rate(index) * seconds).min(MAX_SIMULATED_WRITES),
        queue_wait: Duration::ZERO,
    };
    !threshold.allows(case.staleness_bound(index, tail).as_secs_f64())
}
