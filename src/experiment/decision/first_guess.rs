//! Derives the first value of a capacity search from the offered load.
//!
//! If 8 machines would run at 117%, about 11 are needed. Starting there takes three runs instead of
//! the six that doubling and bisecting would.

use edgelag_model::case::{Case, MetricKey};
use edgelag_plan::load_conditions::peak_utilization;
use edgelag_scenario::{Search, SearchSeries};

/// Latency and errors usually break their limits at about this utilization.
const TYPICAL_MAX_UTILIZATION: f64 = 0.92;

/// Returns true if the search is for the least capacity.
pub(super) fn minimizes_capacity(search: &Search) -> bool {
    search.minimize && matches!(search.name(), "machines" | "concurrency")
}

/// Returns `None` if the offered load says nothing about the setting. `cases` must include those of
/// the series at its start.
pub(super) fn first_guess(search: &Search, series: &SearchSeries, cases: &[Case]) -> Option<f64> {
    let start = series
        .points
        .iter()
        .find(|point| point.value == series.start)?;
    let cases = &cases[start.cases.clone().ok()?];
    let utilization = || cases.iter().map(peak_utilization).fold(0.0, f64::max);
    let limit = cases
        .iter()
        .flat_map(|case| &case.thresholds)
        .filter(|threshold| {
            threshold.selector.metric == MetricKey::UTILIZATION
                && !threshold.operator.is_lower_bound()
        })
        .map(|threshold| threshold.limit)
        .reduce(f64::min);

    let guess = if minimizes_capacity(search) {
        (start.value.number * utilization() / limit.unwrap_or(TYPICAL_MAX_UTILIZATION)).ceil()
    } else if !search.minimize && search.name() == "traffic" {
        // Other thresholds may fail long before the machines are busy.
        start.value.number * limit? / utilization()
    } else {
        return None;
    };
    guess.is_normal().then_some(guess)
}
