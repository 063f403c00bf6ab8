//! Accounts for queue model error in sampled runs, which can only approximate queueing.

use rustc_hash::FxHashMap;

use edgelag_base::Duration;
use edgelag_model::case::{Case, MetricKey, QueueBias, UnmodeledQueue};
use edgelag_plan::load_conditions::peak_utilization;
use edgelag_stats::{IntervalEstimate, TrialEstimate};

use crate::summary::row::SummaryRow;
use crate::trials::CaseTrials;

/// Widens confidence intervals to cover queue model error.
///
/// Sampled trials alternate between optimistic and pessimistic queue models, so an interval must
/// include each model's estimate. Otherwise, adding trials would shrink the interval around a point
/// between the two and hide the error.
pub(super) fn cover_model_error(
    rows: &mut [SummaryRow],
    trials: &CaseTrials,
    build_rows: impl Fn(&CaseTrials) -> Vec<SummaryRow>,
) {
    let mut stations = trials.trials.iter().flat_map(|trial| &trial.stations);
    let may_have_queued = trials.longest_queue_wait() > Duration::ZERO
        || stations.any(|station| station.refused > 0)
        || !trials.case.bandwidths.is_empty();
    if trials.case.plan.sample.is_none() || !may_have_queued {
        return;
    }

    let halves = [QueueBias::Optimistic, QueueBias::Pessimistic].map(|bias| trials.with_bias(bias));
    if halves.iter().any(|half| half.trials.len() < 2) {
        return;
    }
    let [optimistic, pessimistic] = halves.map(|half| {
        build_rows(&half)
            .into_iter()
            .map(|row| (row.key, row.estimate))
            .collect::<FxHashMap<_, _>>()
    });

    for row in rows.iter_mut().filter(|row| !row.metric_key().is_maximum()) {
        let Some((best_case, worst_case)) = optimistic.get(&row.key).zip(pessimistic.get(&row.key))
        else {
            continue;
        };

        // A pooled percentile has no interval if its entire tail comes from one queue model. Fall
        // back to an interval that spans the optimistic and pessimistic models' intervals.
        let hull = best_case
            .interval
            .zip(worst_case.interval)
            .map(|(a, b)| (a.0.min(b.0), a.1.max(b.1)));
        row.estimate.interval = row.estimate.interval.or(hull);
        row.update_estimate(|estimate| {
            estimate
                .covering(best_case.value)
                .covering(worst_case.value)
        });
    }
}

/// Drops the rows that an unmodeled queue affects. Where possible, utilization is kept as a lower
/// bound, because offered load doesn't depend on queueing behavior.
pub(super) fn remove_unmodeled(rows: &mut Vec<SummaryRow>, case: &Case, queue: &UnmodeledQueue) {
    rows.retain(|row| {
        row.metric_key() == MetricKey::UTILIZATION || !queue.affects(row.metric_key())
    });

    // A quota or link could throttle the load upstream, so utilization has no reliable lower bound.
    if case.resources().len() > case.limited_stations().count() {
        rows.retain(|row| !queue.affects(row.metric_key()));
    }

    let offered_load = peak_utilization(case);
    for row in rows
        .iter_mut()
        .filter(|row| queue.affects(row.metric_key()))
    {
        let (low, _) = row.estimate.interval.unwrap_or_default();
        let bound = IntervalEstimate {
            value: low.min(offered_load),
            interval: None,
            ..row.estimate
        };
        row.update_estimate(|_| TrialEstimate::without_variation(bound.into_lower_bound()));
    }
}
