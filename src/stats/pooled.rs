//! The distribution of the values of all trials together.

use super::Histogram;

/// The values of all trials in one cumulative distribution.
pub(crate) struct PooledDistribution<'a> {
    pub(crate) trials: Vec<WeightedTrial<'a>>,
    /// The non-empty buckets in ascending order; at least one.
    buckets: Vec<PooledBucket>,
}

/// The values of one trial, with their part in a [`PooledDistribution`].
pub(crate) struct WeightedTrial<'a> {
    histogram: &'a Histogram,
    pub(crate) count: u64,
    /// Its share of the distribution. The weights of all trials add up to 1.
    pub(crate) weight: f64,
}

/// A bucket of a [`PooledDistribution`]. Its values count as evenly spread from `low` to `high`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PooledBucket {
    /// Its position in each histogram.
    index: usize,
    pub(crate) low: f64,
    pub(crate) high: f64,
    /// The share of the distribution in all earlier buckets.
    mass_below: f64,
    /// The share of the distribution in this bucket.
    pub(crate) mass: f64,
}

/// Where a quantile lies.
#[derive(Clone, Copy, Debug)]
pub(crate) struct QuantilePosition {
    pub(crate) bucket: PooledBucket,
    /// The part of the bucket up to the quantile, from 0 to 1.
    fraction: f64,
}

impl QuantilePosition {
    pub(crate) fn value(self) -> f64 {
        self.bucket.low + (self.bucket.high - self.bucket.low) * self.fraction
    }
}

impl<'a> PooledDistribution<'a> {
    /// Pools histograms of the same resolution; `None` if they have no values.
    pub(crate) fn new(histograms: &[&'a Histogram]) -> Option<Self> {
        let trials = weighted_trials(histograms);
        let buckets = pool_buckets(&trials)?;
        if buckets.is_empty() {
            return None;
        }
        Some(PooledDistribution { trials, buckets })
    }

    /// The number of values in all trials.
    pub(crate) fn count(&self) -> u64 {
        self.trials.iter().map(|trial| trial.count).sum()
    }

    /// Finds the least value that at least `share` of the distribution does not exceed. It lies in
    /// a bucket with values, never between two. Shares beyond 0 and 1 give the extremes.
    pub(crate) fn locate(&self, q: f64) -> QuantilePosition {
        /// Shares are sums of fractions, so those of a bucket may fall short of an exact share.
        /// The quantile would then jump to the next bucket, which can be far away.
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
    /// The share of the distribution that one of its values has; 0 if it has none.
    pub(crate) fn mass_per_value(&self) -> f64 {
        self.weight / self.count.max(1) as f64
    }

    /// The share of the distribution that its values up to each of the ascending `positions` have.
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

/// The non-empty buckets of all trials, narrowed to the exact extremes; `None` without values.
fn pool_buckets(trials: &[WeightedTrial]) -> Option<Vec<PooledBucket>> {
    let histograms = trials.iter().map(|trial| trial.histogram);
    let min = histograms.clone().filter_map(Histogram::min).min()?;
    let max = histograms.filter_map(Histogram::max).max()?;
    let resolution = trials.first()?.histogram.resolution();

    let mut masses = vec![0.0; resolution.bucket(max) + 1];
    for trial in trials {
        let weight = trial.mass_per_value();
        for (index, count) in trial.histogram.counts() {
            // Only a forged histogram has values above its maximum.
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

        // The first bucket counts as the minimum, because its values are usually exactly 0.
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
