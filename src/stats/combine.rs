//! Estimates that follow from other estimates of the same trials.

use super::{CONFIDENCE, SampledEstimate};

impl SampledEstimate {
    /// The share of two kinds of operations together, from the share of each. The value is exact;
    /// the deviations assume that all trials have the same mix of the two kinds.
    #[must_use]
    pub fn pooled_with(self, other: &SampledEstimate) -> SampledEstimate {
        let total = self.estimate.n as f64 + other.estimate.n as f64;
        let weight = other.estimate.n as f64 / total;
        // This form keeps a share that both have, such as exactly 1, free of rounding errors.
        let mut pooled = self.combined(other, |a, b| a + weight * (b - a));

        if let Some(chances) = &mut pooled.variation.independent_chances {
            // The same faults may strike both kinds, so their chances cannot simply be added.
            *chances = other
                .variation
                .independent_chances
                .unwrap_or(0)
                .max(*chances);
        }
        if let Some(operations) = &mut pooled.variation.effective_count {
            *operations = operations.saturating_add(other.variation.effective_count.unwrap_or(0));
        }
        pooled.with_derived_interval()
    }

    /// The sum of two means over the same trials, such as two rates. The deviations are added trial
    /// by trial, so the interval accounts for their correlation.
    #[must_use]
    pub fn plus(self, other: &SampledEstimate) -> SampledEstimate {
        let is_lower_bound = self.estimate.is_lower_bound() || other.estimate.is_lower_bound();
        let mut sum = self.combined(other, |a, b| a + b).with_derived_interval();
        if is_lower_bound {
            sum.estimate = sum.estimate.into_lower_bound();
        }
        sum
    }

    /// Applies a linear function to both values, and to the deviations of each trial.
    fn combined(mut self, other: &SampledEstimate, linear: impl Fn(f64, f64) -> f64) -> Self {
        let deviations = &mut self.variation.deviations;
        if deviations.len() != other.variation.deviations.len() {
            deviations.clear();
        }
        for (deviation, &of_other) in deviations.iter_mut().zip(&other.variation.deviations) {
            *deviation = linear(*deviation, of_other);
        }

        self.variation.is_exact &= other.variation.is_exact;
        self.variation.event_weight = self
            .variation
            .event_weight
            .max(other.variation.event_weight);
        self.variation.unseen_tail =
            linear(self.variation.unseen_tail, other.variation.unseen_tail);
        self.variation.empty_trials = self
            .variation
            .empty_trials
            .min(other.variation.empty_trials);
        self.estimate.value = linear(self.estimate.value, other.estimate.value);
        self.estimate.n = self.estimate.n.saturating_add(other.estimate.n);
        self
    }

    fn with_derived_interval(mut self) -> SampledEstimate {
        self.estimate.interval = self.variation.interval(self.estimate.value, CONFIDENCE);
        self
    }
}

#[cfg(test)]
mod tests {
    use crate::{sampled_ratio, sampled_share};

    /// By hand: 10 of 100 and 20 of 100 writes, and 30 of 50 and 10 of 50 updates, are 40 of 150
    /// and 30 of 150 operations.
    #[test]
    fn pooled_shares_are_the_share_of_all_operations() {
        let writes = sampled_share(&[(10_u64, 100), (20, 100)], 200).unwrap();
        let updates = sampled_share(&[(30_u64, 50), (10, 50)], 100).unwrap();
        let all = sampled_share(&[(40_u64, 150), (30, 150)], 200).unwrap();

        let pooled = writes.pooled_with(&updates);
        assert!((pooled.estimate.value - all.estimate.value).abs() < 1e-12);
        assert!((pooled.variation.deviations[0] - all.variation.deviations[0]).abs() < 1e-12);
    }

    /// By hand: 1 + 3 and 3 + 1 are both 4, so the sum does not vary although its parts do.
    #[test]
    fn opposite_deviations_cancel_in_a_sum() {
        let rising = sampled_ratio(&[(1.0, 1), (3.0, 1)]).unwrap();
        let falling = sampled_ratio(&[(3.0, 1), (1.0, 1)]).unwrap();

        assert_eq!(rising.plus(&falling).estimate.interval, Some((4.0, 4.0)));
    }
}
