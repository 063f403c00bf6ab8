//! Estimates how long a free plan's daily limits block requests.

use edgelag_base::Duration;
use edgelag_model::case::{MetricKey, MetricName};
use edgelag_model::price::DailyLimits;
use edgelag_stats::{TrialEstimate, estimate_ratio};

use super::row::SummaryRow;
use super::scope_table::{NANOS_PER_SECOND, ScopeTable};
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample, per_trial};

/// Builds the rows for each namespace that has daily limits. They share an account, so their values are
/// the same. Other namespaces get their zeros only if the scenario asks for the metric.
pub(super) fn rows(trials: &CaseTrials) -> Vec<SummaryRow> {
    let case = trials.case;
    let days = case.plan.duration.since(case.plan.warmup).as_nanos() / Duration::DAY.as_nanos();
    let count = trials.trials.len();
    let mut thresholds = case.thresholds.iter();
    let is_requested = thresholds.any(|it| it.selector.metric.name == MetricName::BlockedTime);

    let mut rows = Vec::new();
    for namespace in &case.namespaces {
        let scope = Scope::for_namespace(&namespace.name);
        let mut table = ScopeTable::new(trials, scope, EffectiveSample::from_trial_count(count));
        for (position, kind) in DailyLimits::KINDS.into_iter().enumerate() {
            let estimate = if let Some(limits) = namespace.daily_limits() {
                let seconds = per_trial(&trials.trials, |trial| {
                    (
                        trial.blocked_nanos[position] as f64 / NANOS_PER_SECOND,
                        days,
                    )
                });
                // A day that exceeds a limit of n by chance does so by about √n requests.
                let overshoot = Duration::DAY.as_secs_f64() / (limits.at(position) as f64).sqrt();
                let observations = days as f64 * count as f64;
                estimate_ratio(&seconds)
                    .map(|mean| mean.with_observations_if_zero(observations, overshoot))
            } else {
                let zero = estimate_ratio(&vec![(0.0, 1); count]);
                zero.filter(|_| is_requested).map(TrialEstimate::into_exact)
            };
            table.add(MetricKey::mean(kind, MetricName::BlockedTime), estimate);
        }
        rows.extend(table.into_rows());
    }
    rows
}
