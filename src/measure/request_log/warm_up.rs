//! Finds the beginning of a measurement in which caches were cold and connections new.

use crate::text::number::median;

/// Windows of the warm-up are slower than the usual ones by more than this factor.
const MIN_SLOWDOWN: f64 = 1.5;

/// The number of windows at the beginning that are slower than those of the second half. Each has
/// its median time, or `None` without requests.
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

/// The warning about a warm-up of this length.
pub(crate) fn warning(seconds: f64) -> String {
    format!(
        "the first {seconds:.0} s were slower than the rest (warm-up); their times are excluded"
    )
}
