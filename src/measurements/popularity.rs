//! The popularity of keys from how often each was used.

use edgelag_core::base::math::pow;

/// Estimates the number of keys, including those that were not used, and the exponent of a Zipf
/// distribution over them. `None` if no key was used twice.
///
/// Sorted counts would be too steep, because chance decides their order. The share of pairs of
/// requests with the same key has no order. The number of unused keys follows from those used once
/// and twice (A. Chao, Scand. J. Statistics 11, 1984).
pub(crate) fn zipf(uses: &[u64]) -> Option<(f64, f64)> {
    let used = |times: u64| uses.iter().filter(|&&uses| uses == times).count() as f64;
    let requests = uses.iter().sum::<u64>() as f64;
    let same: f64 = uses
        .iter()
        .map(|&uses| uses as f64 * (uses as f64 - 1.0))
        .sum();
    (same > 0.0).then_some(())?;
    let same = same / (requests * (requests - 1.0));
    let keys = uses.len() as f64 + used(1) * (used(1) - 1.0).max(0.0) / (2.0 * (used(2) + 1.0));
    // More would take long and change little.
    let ranks = keys.min(1e6) as u32;
    let (mut low, mut high) = (0.0, 5.0);
    for _ in 0..20 {
        let exponent = f64::midpoint(low, high);
        let (sum, squares) = (1..=ranks).fold((0.0, 0.0), |(sum, squares), rank| {
            let weight = pow(f64::from(rank), -exponent);
            (sum + weight, squares + weight * weight)
        });
        *(if squares / (sum * sum) < same {
            &mut low
        } else {
            &mut high
        }) = exponent;
    }
    Some((keys.round(), low))
}
