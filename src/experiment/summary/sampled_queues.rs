//! Limits a sample's results to what its queue model supports.

use rustc_hash::FxHashMap;

use edgelag_base::Duration;
use edgelag_model::case::{Case, MetricKey, QueueBias, UnknownQueue};
use edgelag_plan::situations::peak_utilization;
use edgelag_stats::{Estimate, SampledEstimate};

use crate::summary::row::Row;
use crate::trials::CaseTrials;

/// Widens each interval to include what the optimistic trials and the pessimistic trials give on
/// their own. More trials would otherwise shrink it around a value between the two.
pub(super) fn cover_model_error(
    rows: &mut [Row],
    trials: &CaseTrials,
    rows_of: impl Fn(&CaseTrials) -> Vec<Row>,
) {
    /// Up to here, Student's interval is wider than the gap between the two kinds of trials.
    const FEW_TRIALS: usize = 6;

    let mut stations = trials.trials.iter().flat_map(|trial| &trial.stations);
    let may_have_queued = trials.longest_queue_wait() > Duration::ZERO
        || stations.any(|station| station.refused > 0)
        || !trials.case.bandwidths.is_empty();
    if trials.case.sample.is_none() || trials.trials.len() <= FEW_TRIALS || !may_have_queued {
        return;
    }

    for bias in [QueueBias::Optimistic, QueueBias::Pessimistic] {
        let biased = trials.with_bias(bias);
        if biased.trials.is_empty() {
            continue;
        }

        let values: FxHashMap<_, _> = rows_of(&biased)
            .into_iter()
            .map(|row| (row.key, row.estimate.value))
            .collect();
        for row in rows.iter_mut().filter(|row| !row.measure().is_maximum()) {
            if let Some(&value) = values.get(&row.key) {
                row.change(|estimate| estimate.covering(value));
            }
        }
    }
}

/// Removes the rows that depend on an unknown queue. Utilization remains as a lower bound, because
/// the offered load reaches the servers however they queue.
pub(super) fn remove_unknown(rows: &mut Vec<Row>, case: &Case, queue: &UnknownQueue) {
    rows.retain(|row| row.measure() == MetricKey::UTILIZATION || !queue.affects(row.measure()));

    // Quotas and links could keep part of that load away.
    if case.resources().len() > case.limited_stations().count() {
        rows.retain(|row| !queue.affects(row.measure()));
    }

    let offered = peak_utilization(case);
    for row in rows.iter_mut().filter(|row| queue.affects(row.measure())) {
        let (low, _) = row.estimate.interval.unwrap_or_default();
        let bound = Estimate {
            value: low.min(offered),
            interval: None,
            ..row.estimate
        };
        row.change(|_| SampledEstimate::without_variation(bound.into_lower_bound()));
    }
}
