//! Pools per-trial histograms for quantile lookups, while tracking each trial's contribution.

use super::Histogram;

/// The empirical CDF across all trials.
pub(crate) struct PooledDistribution<'a> {
    pub(crate) trials: Vec<WeightedTrial<'a>>,
    /// Occupied buckets in ascending order. There is always at least one.
    buckets: Vec<PooledBucket>,
}

/// One trial's histogram and its weight in a [`PooledDistribution`].
pub(crate) struct WeightedTrial<'a> {
    histogram: &'a Histogram,
    pub(crate) count: u64,
    /// This trial's fraction of all pooled values. Weights sum to 1 across trials.
    pub(crate) weight: f64,
}

/// A [`PooledDistribution`] bucket, whose values are assumed to be uniform between `low` and
/// `high`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PooledBucket {
    /// Bucket index in the underlying histograms.
    index: usize,
    pub(crate) low: f64,
    pub(crate) high: f64,
    /// Total probability mass in lower buckets.
    mass_below: f64,
    /// Probability mass in this bucket.
    pub(crate) mass: f64,
}

/// A quantile's bucket and its offset within that bucket.
#[derive(Clone, Copy, Debug)]
pub(crate) struct QuantilePosition {
    pub(crate) bucket: PooledBucket,
    /// Offset into the bucket, from 0 at `low` to 1 at `high`.
    fraction: f64,
}

impl QuantilePosition {
    pub(crate) fn value(self) -> f64 {
        self.bucket.low + (self.bucket.high - self.bucket.low) * self.fraction
    }
}

impl<'a> PooledDistribution<'a> {
    /// Pools `histograms`, which must share a resolution. Returns `None` if they are all empty.
    pub(crate) fn new(histograms: &[&'a Histogram]) -> Option<Self> {
        let trials = weighted_trials(histograms);
        let buckets = pool_buckets(&trials)?;
        if buckets.is_empty() {
            return None;
        }
        Some(PooledDistribution { trials, buckets })
    }

    /// Returns the total number of values across trials.
    pub(crate) fn count(&self) -> u64 {
        self.trials.iter().map(|trial| trial.count).sum()
    }

    /// Finds the `q`-quantile, the smallest value at which the CDF reaches `q`. The result always
    /// falls in an occupied bucket, never in a gap. Levels outside `0..=1` clamp to the minimum or
    /// maximum.
    pub(crate) fn locate(&self, q: f64) -> QuantilePosition {
        /// Absorbs rounding error in the cumulative mass. Falling just short of `q` would push the
        /// quantile into the next occupied bucket, which may be far away.
        const TOLERANCE: f64 = 1e-12;

        let index = self
            .buckets
            .partition_point(|bucket| bucket.mass_below + bucket.mass < q - TOLERANCE);
        let bucket = self.buckets[index.min(self.buckets.len() - 1)];
        let fraction = ((q - bucket.mass_below) / bucket.mass).clamp(0.0, 1.0);

        QuantilePosition { bucket, fraction }
    }
}

impl WeightedTrial<'_> {
    /// Returns each value's weight in the pooled distribution, or 0 if this trial is empty.
    pub(crate) fn mass_per_value(&self) -> f64 {
        self.weight / self.count.max(1) as f64
    }

    /// Returns this trial's contribution to the pooled CDF at each position. `positions` must be
    /// sorted.
    pub(crate) fn masses_up_to(&self, positions: &[QuantilePosition]) -> Vec<f64> {
        let mut masses = Vec::with_capacity(positions.len());
        let mut count_below = 0;
        let mut start = 0;
        for position in positions {
            let end = position.bucket.index.max(start);
            count_below += self.histogram.count_in(start..end);
            start = end;

            let bucket_count = self.histogram.count_in(end..end + 1);
            let count = count_below as f64 + position.fraction * bucket_count as f64;
            masses.push(count * self.mass_per_value());
        }
        masses
    }
}

fn weighted_trials<'a>(histograms: &[&'a Histogram]) -> Vec<WeightedTrial<'a>> {
    let mut trials = Vec::with_capacity(histograms.len());
    for &histogram in histograms {
        let count = histogram.count();
        trials.push(WeightedTrial {
            histogram,
            count,
            weight: count as f64,
        });
    }

    let total_weight: f64 = trials.iter().map(|trial| trial.weight).sum();
    for trial in &mut trials {
        trial.weight /= total_weight.max(1.0);
    }
    trials
}

/// Merges the trials' non-empty buckets and clamps their bounds to the exact minimum and maximum.
/// Returns `None` if every trial is empty.
fn pool_buckets(trials: &[WeightedTrial]) -> Option<Vec<PooledBucket>> {
    let histograms = trials.iter().map(|trial| trial.histogram);
    let min = histograms.clone().filter_map(Histogram::min).min()?;
    let max = histograms.filter_map(Histogram::max).max()?;
    let resolution = trials.first()?.histogram.resolution();

    let mut masses = vec![0.0; resolution.bucket(max) + 1];
    for trial in trials {
        let weight = trial.mass_per_value();
        for (index, count) in trial.histogram.counts() {
            // The index is in range unless a corrupt histogram holds values above its own maximum.
            if let Some(mass) = masses.get_mut(index) {
                *mass += weight * count as f64;
            }
        }
    }

    let mut buckets = Vec::new();
    let mut mass_below = 0.0;
    for (index, mass) in masses.into_iter().enumerate() {
        if mass == 0.0 {
            continue;
        }

        // The first bucket usually holds exact zeros, so collapse it to the minimum.
        let last = if index == 0 {
            min
        } else {
            resolution.end(index) - 1
        };
        buckets.push(PooledBucket {
            index,
            low: resolution.start(index).max(min) as f64,
            high: last.min(max) as f64,
            mass_below,
            mass,
        });
        mass_below += mass;
    }
    Some(buckets)
}
