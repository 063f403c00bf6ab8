//! Detects a measurement's warm-up phase, when cold caches and new connections inflate latency.

use crate::text::number::median;

/// A leading window counts as warm-up if its median latency exceeds the steady-state median by more
/// than this factor.
const MIN_SLOWDOWN: f64 = 1.5;

/// Counts the leading time windows that are markedly slower than the second half of the
/// measurement. `medians` holds each window's median latency, or `None` for an empty window.
pub(crate) fn slow_windows(medians: &[Option<f64>]) -> usize {
    let (first_half, second_half) = medians.split_at(medians.len() / 2);
    let baseline = median(second_half.iter().flatten().copied().collect());
    let Some(baseline) = baseline.filter(|&baseline| baseline > 0.0) else {
        return 0;
    };

    first_half
        .iter()
        .take_while(|window| window.is_some_and(|time| time > MIN_SLOWDOWN * baseline))
        .count()
}

/// Formats the warning that the first `seconds` were discarded as warm-up.
pub(crate) fn warning(seconds: f64) -> String {
    format!(
        "the first {seconds:.0} s were slower than the rest (warm-up); their times are excluded"
    )
}
