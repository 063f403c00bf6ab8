//! Distributes a client's rates and counts across its locations.

use crate::spec::clients::ClientSpec;
use crate::text::Diagnostic;

/// A rule for distributing a client's rates and counts across locations. Per-location lists follow
/// the order of `at`.
pub(super) enum Split {
    /// Every location gets the full value. Holds the location count.
    PerLocation(usize),
    /// Every location gets a fraction of the total. The fractions sum to 1.
    Fractions(Vec<f64>),
}

impl Split {
    /// Splits a client's traffic across locations. `fractions` holds any normalized `at` weights.
    pub(super) fn new(
        spec: &ClientSpec,
        location_count: usize,
        fractions: Option<Vec<f64>>,
        errors: &mut Vec<Diagnostic>,
    ) -> Split {
        if !spec.is_per_location() {
            let equal_fractions = || vec![1.0 / location_count as f64; location_count];
            return Split::Fractions(fractions.unwrap_or_else(equal_fractions));
        }

        if let Some(per_location) = &spec.per_location
            && fractions.is_some()
        {
            errors.push(Diagnostic::new_with_help(
                "`per_location` gives all locations the same traffic, but these have weights",
                per_location.span(),
                "remove `per_location`, and set totals",
            ));
        }
        Split::PerLocation(location_count)
    }

    /// Returns each location's rate multiplier.
    pub(super) fn rate_factors(&self) -> Vec<f64> {
        match self {
            Split::PerLocation(locations) => vec![1.0; *locations],
            Split::Fractions(fractions) => fractions.clone(),
        }
    }

    /// Distributes `count` across the locations. With `Fractions`, the results sum to exactly
    /// `count`.
    pub(super) fn counts(&self, count: u32) -> Vec<u32> {
        match self {
            Split::PerLocation(locations) => vec![count; *locations],
            Split::Fractions(fractions) => apportion(count, fractions),
        }
    }

    /// Distributes `count` like [`Split::counts`], but gives every location at least 1. Returns
    /// `None` if `count` is too small for that.
    pub(super) fn nonzero_counts(&self, count: u32) -> Option<Vec<u32>> {
        let rest = self.counts(count.checked_sub(self.min_nonzero_count())?);
        Some(rest.into_iter().map(|part| part + 1).collect())
    }

    /// Returns the smallest count that `nonzero_counts` accepts.
    pub(super) fn min_nonzero_count(&self) -> u32 {
        match self {
            Split::PerLocation(_) => 1,
            Split::Fractions(fractions) => fractions.len() as u32,
        }
    }
}

/// Splits `total` in proportion to `fractions` using the largest remainder method. Ties go to the
/// lowest index.
fn apportion(total: u32, fractions: &[f64]) -> Vec<u32> {
    let quota = |index: usize| f64::from(total) * fractions[index];
    let mut parts: Vec<u32> = (0..fractions.len())
        .map(|index| quota(index) as u32)
        .collect();
    let leftover = total - parts.iter().sum::<u32>();

    let mut by_remainder: Vec<usize> = (0..fractions.len()).collect();
    by_remainder.sort_by(|&a, &b| quota(b).fract().total_cmp(&quota(a).fract()));
    for index in by_remainder.into_iter().take(leftover as usize) {
        parts[index] += 1;
    }
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leftover_goes_to_largest_remainders() {
        assert_eq!(apportion(10, &[1.0 / 3.0; 3]), [4, 3, 3]);
        assert_eq!(apportion(10, &[0.14, 0.0, 0.38, 0.48]), [1, 0, 4, 5]);
    }

    #[test]
    fn parts_sum_to_total() {
        for locations in 1..60 {
            let fractions = vec![1.0 / f64::from(locations); locations as usize];
            for total in (0..200).chain([u32::MAX]) {
                let parts = apportion(total, &fractions);
                assert_eq!(parts.iter().sum::<u32>(), total);
                assert!(parts.iter().all(|part| part - total / locations <= 1));
            }
        }
    }
}
