//! Chooses the best fix: the least disruptive one among those that solve the problem.

use itertools::Itertools;

use edgelag_base::math::ln;
use edgelag_experiment::{Decision, MetricValue, Status, are_different};
use edgelag_explain::{Fix, Target};
use edgelag_model::case::{MetricKey, Unit};

/// The position of the case without any fix.
const UNCHANGED: usize = 0;

/// Without a threshold, a fix solves the problem if it leaves at most this fraction of it. That's
/// twice what a search aims for, to allow for noise.
const SOLVED: f64 = 2.0 * super::REMAINING_FAILURES;

/// A fix must not make any of these worse.
const ERRORS: [MetricKey; 2] = [MetricKey::READ_ERROR_RATE, MetricKey::WRITE_ERROR_RATE];

/// What a fix can cost users and operators.
const SIDE_EFFECTS: [MetricKey; 6] = [
    MetricKey::FLOW_P99,
    MetricKey::READ_P50,
    MetricKey::READ_P99,
    MetricKey::WRITE_P99,
    MetricKey::ORIGIN_REQUESTS,
    MetricKey::MONTHLY_COST,
];

/// Fixes whose side effects are within this factor are equally disruptive, so their effect decides.
const SIMILAR: f64 = 1.5;

/// The outcome of a comparison whose first case is the unchanged one.
pub(super) struct Ranking<'a> {
    pub(super) fixes: &'a [Fix],
    pub(super) decision: &'a Decision<'a>,
    pub(super) target: &'a Target,
}

impl Ranking<'_> {
    /// Returns the position of the best fix, or `None` if none passes and clearly helps.
    pub(super) fn best(&self) -> Option<usize> {
        let mut finalists = self.solutions();
        if finalists.iter().any(|&fix| !self.fixes[fix].is_migration) {
            finalists.retain(|&fix| !self.fixes[fix].is_migration);
        }

        // Summing logarithms compares ratios, so doubling any one metric counts the same.
        let mut disruption = vec![0.0; finalists.len()];
        for metric in SIDE_EFFECTS {
            let values: Result<Vec<_>, _> = finalists
                .iter()
                .map(|&fix| self.decision.candidates[fix].value(metric))
                .collect();
            for (sum, value) in disruption.iter_mut().zip(values.unwrap_or_default()) {
                *sum += ln(value.value() + negligible(metric));
            }
        }

        let least = disruption.iter().copied().fold(f64::INFINITY, f64::min);
        let gentle = finalists
            .into_iter()
            .zip(disruption)
            .filter(|&(_, sum)| sum <= least + ln(SIMILAR));
        let (best, _) = gentle.min_by(|&(a, of_a), &(b, of_b)| {
            self.remaining(a)
                .total_cmp(&self.remaining(b))
                .then(of_a.total_cmp(&of_b))
        })?;
        Some(best)
    }

    /// Returns the harmless fixes that solve the problem, or else those that come closest.
    fn solutions(&self) -> Vec<usize> {
        let mut fixes = self.safe_fixes(Status::Pass);

        let mut checks = self.decision.candidates[UNCHANGED].assessment.checks.iter();
        if checks.any(|check| {
            check.status != Status::Pass && self.target.is_subject_of(&check.threshold)
        }) {
            return fixes;
        }

        fixes.retain(|&fix| self.beats(fix, UNCHANGED));
        let is_solved = |fix: usize| self.remaining(fix) <= SOLVED * self.remaining(UNCHANGED);
        let is_beaten_by = |fix, other| is_solved(other) || self.beats(other, fix);
        let is_solution =
            |&fix: &usize| is_solved(fix) || !fixes.iter().any(|&other| is_beaten_by(fix, other));
        fixes.iter().copied().filter(is_solution).collect()
    }

    /// Returns the summary lines for the fix that [`Ranking::best`] chose.
    pub(super) fn lines(&self, best: Option<usize>) -> Vec<String> {
        let mut hopeful = [Status::Pass, Status::Inconclusive]
            .map(|status| self.safe_fixes(status))
            .concat();
        let all_fail = hopeful.is_empty() && self.decision.outcome.is_some();
        hopeful.retain(|&fix| self.remaining(fix) < self.remaining(UNCHANGED));
        let promising = hopeful
            .into_iter()
            .min_by(|&a, &b| self.remaining(a).total_cmp(&self.remaining(b)));

        let mut lines = vec![match (best, promising) {
            (Some(fix), _) => format!("Best fix: {}", self.fixes[fix].name),
            (None, Some(fix)) => {
                format!("Most promising, but inconclusive: {}", self.fixes[fix].name)
            }
            (None, None) if all_fail => "No safe fix passes".to_owned(),
            (None, None) => "No safe fix helps".to_owned(),
        }];

        let harmful = (UNCHANGED + 1..self.fixes.len())
            .filter(|&fix| self.causes_errors(fix))
            .map(|fix| &self.fixes[fix].name)
            .join("; ");
        if !harmful.is_empty() {
            lines.push(format!("More requests fail with: {harmful}"));
        }
        lines
    }

    fn safe_fixes(&self, status: Status) -> Vec<usize> {
        let mut fixes = self.decision.with_status(status);
        fixes.retain(|&fix| fix != UNCHANGED && !self.causes_errors(fix));
        fixes
    }

    fn causes_errors(&self, fix: usize) -> bool {
        ERRORS.into_iter().any(|metric| {
            let value = |case: usize| self.decision.candidates[case].value(metric);
            match (value(UNCHANGED), value(fix)) {
                (Ok(before), Ok(after)) => {
                    after.value() > before.value() && are_different(metric, &before, &after)
                }
                (Err(_), Ok(after)) => after.value() > 0.0,
                (_, Err(_)) => false,
            }
        })
    }

    /// Returns true if a case clearly leaves less of the problem than another. A value that's only
    /// a lower bound can be beaten, but can't win.
    fn beats(&self, case: usize, other: usize) -> bool {
        let (Some(objective), Some(own), Some(others)) =
            (self.decision.objective, self.value(case), self.value(other))
        else {
            return false;
        };
        self.decision
            .cost(case)
            .is_some_and(|cost| cost < others.value())
            && are_different(objective.selection.metric, own, others)
    }

    fn value(&self, case: usize) -> Option<&MetricValue> {
        self.decision.candidates[case].assessment.objective_value()
    }

    fn remaining(&self, case: usize) -> f64 {
        self.value(case).map_or(f64::INFINITY, MetricValue::value)
    }
}

/// Returns an amount that hardly anyone notices: 50 ms, one request per second, or one dollar.
fn negligible(metric: MetricKey) -> f64 {
    if metric.unit() == Unit::Seconds {
        0.05
    } else {
        1.0
    }
}
