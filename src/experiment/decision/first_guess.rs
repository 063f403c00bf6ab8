//! Seeds a capacity search with an estimate based on the offered load.
//!
//! If 8 machines would run at 117% utilization, the workload needs about 11. Starting there takes
//! three runs, compared with six for doubling and bisection.

use edgelag_model::case::{Case, MetricKey, Threshold};
use edgelag_plan::load_conditions::{cold_utilization, peak_utilization};
use edgelag_scenario::{Search, SearchSeries};

/// The approximate utilization at which latency and error thresholds typically start to fail.
const TYPICAL_MAX_UTILIZATION: f64 = 0.92;

/// The factor by which the load on empty caches typically overstates the capacity that they need.
const COLD_STEP: f64 = 1.25;

/// Where to start a search, and how far to step from there.
pub(super) struct Guess {
    pub(super) value: f64,
    /// The factor by which `value` is typically off.
    pub(super) step: f64,
}

/// Returns true if the search minimizes `machines` or `concurrency`.
pub(super) fn minimizes_capacity(search: &Search) -> bool {
    search.minimize && matches!(search.name(), "machines" | "concurrency")
}

/// Returns true if `threshold` is an upper limit on utilization.
pub(super) fn limits_utilization(threshold: &Threshold) -> bool {
    threshold.selector.metric == MetricKey::UTILIZATION && !threshold.operator.is_lower_bound()
}

/// Estimates the setting value at which utilization reaches its limit. Returns `None` if the
/// offered load can't predict that value.
///
/// `cases` must include the cases for the search's starting value.
pub(super) fn first_guess(search: &Search, series: &SearchSeries, cases: &[Case]) -> Option<Guess> {
    let start = series
        .points
        .iter()
        .find(|point| point.value == series.start)?;
    let cases = &cases[start.cases.clone().ok()?];
    let utilization = || cases.iter().map(peak_utilization).fold(0.0, f64::max);
    let limit = cases
        .iter()
        .flat_map(|case| &case.thresholds)
        .filter(|threshold| limits_utilization(threshold))
        .map(|threshold| threshold.limit)
        .reduce(f64::min);

    // Caches start to fill at once, so this load is an upper bound. It's much cheaper to step down
    // from a size that passes than to simulate the overloads below it.
    let cold = cases.iter().map(cold_utilization).fold(0.0, f64::max);
    if minimizes_capacity(search) && cold > utilization() {
        let value = (start.value.number * cold / limit.unwrap_or(TYPICAL_MAX_UTILIZATION)).ceil();
        return value.is_normal().then_some(Guess {
            value,
            step: COLD_STEP,
        });
    }

    let value = if minimizes_capacity(search) {
        (start.value.number * utilization() / limit.unwrap_or(TYPICAL_MAX_UTILIZATION)).ceil()
    } else if !search.minimize && search.name() == "traffic" {
        // Require an explicit utilization limit, because other thresholds may fail long before the
        // machines saturate.
        start.value.number * limit? / utilization()
    } else {
        return None;
    };

    // The load predicts where a utilization threshold fails much better than it does for others.
    let step = if limit.is_some() { 1.03 } else { 1.08 };
    value.is_normal().then_some(Guess { value, step })
}
