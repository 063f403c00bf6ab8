//! Picks the fix to recommend. Several fixes may solve the problem, so we prefer the one with the
//! mildest side effects on latency, origin load, and cost.

use itertools::Itertools;

use edgelag_base::math::ln;
use edgelag_experiment::{Decision, MetricValue, Status, are_different};
use edgelag_explain::{Fix, FixTarget};
use edgelag_model::case::{MetricKey, Unit};

/// Index of the baseline case, which has no fix applied.
const BASELINE: usize = 0;

/// A fix solves the problem if it cuts the target metric to this fraction of the baseline or less.
/// The value is twice the tuning target, to allow for noise. It's ignored if the metric has a
/// threshold that the baseline doesn't pass.
const SOLVED_FRACTION: f64 = 2.0 * super::TARGET_FAILURE_FRACTION;

/// Without a threshold to pass, a fix must cut the target metric to this fraction of the baseline.
const WORTHWHILE_FRACTION: f64 = 0.5;

/// Guardrail metrics. A significant regression in either one disqualifies a fix.
const ERROR_RATES: [MetricKey; 2] = [MetricKey::READ_ERROR_RATE, MetricKey::WRITE_ERROR_RATE];

/// Metrics that measure how disruptive a fix is to users and operators.
const SIDE_EFFECTS: [MetricKey; 6] = [
    MetricKey::FLOW_P99,
    MetricKey::READ_P50,
    MetricKey::READ_P99,
    MetricKey::WRITE_P99,
    MetricKey::ORIGIN_REQUESTS,
    MetricKey::MONTHLY_COST,
];

/// The side effects of a fix for load or cost.
const LOAD_SIDE_EFFECTS: [MetricKey; 3] = [
    MetricKey::STALE_RATE,
    MetricKey::READ_P99,
    MetricKey::MONTHLY_COST,
];

/// Fixes whose combined side effects are within this factor of the lowest count as tied. The target
/// metric breaks the tie.
const TIE_FACTOR: f64 = 1.5;

/// Ranks the fixes in a completed comparison. Case 0 must be the baseline.
pub(super) struct FixRanking<'a> {
    pub(super) fixes: &'a [Fix],
    pub(super) decision: &'a Decision<'a>,
    pub(super) target: &'a FixTarget,
}

impl FixRanking<'_> {
    /// Returns the best fix's index, or `None` if no fix both passes the thresholds and clearly
    /// improves on the baseline.
    pub(super) fn best(&self) -> Option<usize> {
        let mut finalists = self.solutions();
        if finalists.iter().any(|&fix| !self.fixes[fix].is_migration) {
            finalists.retain(|&fix| !self.fixes[fix].is_migration);
        }

        // Score on a log scale, so that doubling any metric incurs the same penalty.
        let mut disruption = vec![0.0; finalists.len()];
        let side_effects: &[MetricKey] = if self.target.is_load() {
            &LOAD_SIDE_EFFECTS
        } else {
            &SIDE_EFFECTS
        };
        for &metric in side_effects {
            let values: Result<Vec<_>, _> = finalists
                .iter()
                .map(|&fix| self.decision.candidates[fix].value(metric))
                .collect();
            for (sum, value) in disruption.iter_mut().zip(values.unwrap_or_default()) {
                *sum += ln(value.value() + negligible_amount(metric));
            }
        }

        let min_disruption = disruption.iter().copied().fold(f64::INFINITY, f64::min);
        let tied_fixes = finalists
            .into_iter()
            .zip(disruption)
            .filter(|&(_, sum)| sum <= min_disruption + ln(TIE_FACTOR));
        let (best, _) = tied_fixes.min_by(|&(a, disruption_a), &(b, disruption_b)| {
            self.residual(a)
                .total_cmp(&self.residual(b))
                .then(disruption_a.total_cmp(&disruption_b))
        })?;
        Some(best)
    }

    /// Returns the passing fixes that solve the problem without raising error rates. If none fully
    /// solves it, returns the ones that come closest.
    fn solutions(&self) -> Vec<usize> {
        let mut fixes = self.safe_fixes(Status::Pass);
        if self.has_unmet_threshold() {
            return fixes;
        }

        fixes.retain(|&fix| self.beats(fix, BASELINE) && self.is_worthwhile(fix));
        let is_solved =
            |fix: usize| self.residual(fix) <= SOLVED_FRACTION * self.residual(BASELINE);
        let is_beaten_by = |fix, other| is_solved(other) || self.beats(other, fix);
        let is_solution =
            |&fix: &usize| is_solved(fix) || !fixes.iter().any(|&other| is_beaten_by(fix, other));
        fixes.iter().copied().filter(is_solution).collect()
    }

    /// Returns true if there is anything to compare the baseline with.
    pub(super) fn has_fixes(&self) -> bool {
        self.fixes.len() > BASELINE + 1
    }

    /// Returns true if the baseline doesn't pass a threshold on the target.
    fn has_unmet_threshold(&self) -> bool {
        let mut checks = self.decision.candidates[BASELINE].assessment.checks.iter();
        checks.any(|check| {
            check.status != Status::Pass && self.target.matches_threshold(&check.threshold)
        })
    }

    fn is_worthwhile(&self, fix: usize) -> bool {
        self.has_unmet_threshold()
            || self.residual(fix) <= WORTHWHILE_FRACTION * self.residual(BASELINE)
    }

    /// Formats the recommendation and lists any fixes that raise error rates. `best` comes from
    /// [`FixRanking::best`].
    pub(super) fn summary_lines(&self, best: Option<usize>) -> Vec<String> {
        if !self.has_fixes() {
            return vec!["No fix found".to_owned()];
        }

        let mut contenders = [Status::Pass, Status::Inconclusive]
            .map(|status| self.safe_fixes(status))
            .concat();
        let all_fail = contenders.is_empty() && self.decision.verdict.is_some();
        contenders.retain(|&fix| self.residual(fix) < self.residual(BASELINE));
        let top_contender = contenders
            .into_iter()
            .min_by(|&a, &b| self.residual(a).total_cmp(&self.residual(b)));

        let mut lines = vec![match (best, top_contender) {
            (Some(fix), _) => format!("Best fix: {}", self.fixes[fix].name),
            (None, Some(fix)) if !self.is_worthwhile(fix) => {
                "No safe fix removes half of the problem".to_owned()
            }
            (None, Some(fix)) => {
                format!("Most promising, but inconclusive: {}", self.fixes[fix].name)
            }
            (None, None) if all_fail => "No safe fix passes".to_owned(),
            (None, None) => "No safe fix helps".to_owned(),
        }];

        let harmful_fixes = (BASELINE + 1..self.fixes.len())
            .filter(|&fix| self.causes_errors(fix))
            .map(|fix| &self.fixes[fix].name)
            .join("; ");
        if !harmful_fixes.is_empty() {
            lines.push(format!("More requests fail with: {harmful_fixes}"));
        }
        lines
    }

    fn safe_fixes(&self, status: Status) -> Vec<usize> {
        let mut fixes = self.decision.with_status(status);
        fixes.retain(|&fix| fix != BASELINE && !self.causes_errors(fix));
        fixes
    }

    fn causes_errors(&self, fix: usize) -> bool {
        ERROR_RATES.into_iter().any(|metric| {
            let value = |case: usize| self.decision.candidates[case].value(metric);
            match (value(BASELINE), value(fix)) {
                (Ok(before), Ok(after)) => {
                    after.value() > before.value() && are_different(metric, &before, &after)
                }
                (Err(_), Ok(after)) => after.value() > 0.0,
                (_, Err(_)) => false,
            }
        })
    }

    /// Returns `true` if the target metric is significantly lower for `case` than for `other`.
    /// Always `false` if `case`'s estimate has no finite upper bound, e.g., due to right-censoring.
    fn beats(&self, case: usize, other: usize) -> bool {
        let (Some(objective), Some(value), Some(other_value)) =
            (self.decision.objective, self.value(case), self.value(other))
        else {
            return false;
        };
        self.decision
            .cost(case)
            .is_some_and(|cost| cost < other_value.value())
            && are_different(objective.selector.metric, value, other_value)
    }

    fn value(&self, case: usize) -> Option<&MetricValue> {
        self.decision.candidates[case].assessment.objective_value()
    }

    fn residual(&self, case: usize) -> f64 {
        let value = self.decision.objective.zip(self.value(case));
        value.map_or(f64::INFINITY, |(objective, value)| {
            objective.cost(value.value())
        })
    }
}

/// Returns a barely noticeable amount of `metric`: 50 ms, 0.1%, one request per second, or one dollar.
/// Adding it before taking the log keeps near-zero values from dominating the score.
fn negligible_amount(metric: MetricKey) -> f64 {
    match metric.unit() {
        Unit::Seconds => 0.05,
        Unit::Fraction => 0.001,
        _ => 1.0,
    }
}
