//! Sums and weighted averages of estimates that come from the same trials.

use super::{CONFIDENCE, TrialEstimate};

impl TrialEstimate {
    /// Pools the fractions for two operation types, weighting each by its operation count. The
    /// point estimate is exact, but the interval assumes that every trial has the same operation
    /// mix.
    #[must_use]
    pub fn pooled_with(self, other: &TrialEstimate) -> TrialEstimate {
        let total = self.estimate.n as f64 + other.estimate.n as f64;
        let weight = other.estimate.n as f64 / total;
        // This form of the weighted mean is exact when `a == b`, so pooling 1 with 1 gives 1.
        let mut pooled = self.combine(other, |a, b| a + weight * (b - a));

        if let Some(sample_size) = &mut pooled.variation.effective_sample_size {
            // One fault can hit both operation types, so their sample sizes aren't additive.
            *sample_size = other
                .variation
                .effective_sample_size
                .unwrap_or(0)
                .max(*sample_size);
        }
        if let Some(operations) = &mut pooled.variation.effective_count {
            *operations = operations.saturating_add(other.variation.effective_count.unwrap_or(0));
        }
        pooled.with_updated_interval()
    }

    /// Adds two means, such as rates, measured over the same trials. Deviations are summed per
    /// trial, so the interval accounts for correlation between the means.
    #[must_use]
    pub fn plus(self, other: &TrialEstimate) -> TrialEstimate {
        let is_lower_bound = self.estimate.is_lower_bound() || other.estimate.is_lower_bound();
        let mut sum = self.combine(other, |a, b| a + b).with_updated_interval();
        if is_lower_bound {
            sum.estimate = sum.estimate.into_lower_bound();
        }
        sum
    }

    /// Combines two estimates by applying `linear` to their values and to each pair of per-trial
    /// deviations.
    fn combine(mut self, other: &TrialEstimate, linear: impl Fn(f64, f64) -> f64) -> Self {
        let deviations = &mut self.variation.deviations;
        if deviations.len() != other.variation.deviations.len() {
            deviations.clear();
        }
        for (deviation, &other_deviation) in deviations.iter_mut().zip(&other.variation.deviations)
        {
            *deviation = linear(*deviation, other_deviation);
        }

        self.variation.is_exact &= other.variation.is_exact;
        let event_weights = [self.variation.event_weight, other.variation.event_weight];
        self.variation.event_weight = event_weights.into_iter().flatten().reduce(f64::max);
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

    fn with_updated_interval(mut self) -> TrialEstimate {
        self.estimate.interval = self.variation.interval(self.estimate.value, CONFIDENCE);
        self
    }
}

#[cfg(test)]
mod tests {
    use crate::{estimate_fraction, estimate_ratio};

    /// Pooling writes (10/100, 20/100) with updates (30/50, 10/50) gives 40/150 and 30/150.
    #[test]
    fn pooled_fraction_matches_combined_counts() {
        let writes = estimate_fraction(&[(10_u64, 100), (20, 100)], 200).unwrap();
        let updates = estimate_fraction(&[(30_u64, 50), (10, 50)], 100).unwrap();
        let all = estimate_fraction(&[(40_u64, 150), (30, 150)], 200).unwrap();

        let pooled = writes.pooled_with(&updates);
        assert!((pooled.estimate.value - all.estimate.value).abs() < 1e-12);
        assert!((pooled.variation.deviations[0] - all.variation.deviations[0]).abs() < 1e-12);
    }

    /// Both trials sum to 4 (1 + 3 and 3 + 1), so the sum has zero variance even though its terms
    /// vary.
    #[test]
    fn opposite_deviations_cancel_in_sum() {
        let rising = estimate_ratio(&[(1.0, 1), (3.0, 1)]).unwrap();
        let falling = estimate_ratio(&[(3.0, 1), (1.0, 1)]).unwrap();

        assert_eq!(rising.plus(&falling).estimate.interval, Some((4.0, 4.0)));
    }
}
