//! A common representation for measured latency and size distributions.
//!
//! Tools report raw samples, histogram buckets, percentiles, or just a minimum and a mean.
//! `Distribution` stores each as a quantile curve and tracks the source, so it only reports
//! quantiles that the data supports. For example, 500 samples give a p95 (25 samples above it) but
//! no p99 (only 5).

mod knots;
mod statistics;
mod text;

pub(crate) use edgelag_base::dist::Quantile;
pub(crate) use text::Unit;

/// Minimum number of samples above a quantile for its estimate to be reliable.
const MIN_TAIL_SAMPLES: f64 = 10.0;
/// Adjacent samples that differ by more than this factor are treated as separate modes.
const MIN_GAP_RATIO: f64 = 2.0;
/// Tolerance for comparing quantile levels.
const LEVEL_EPSILON: f64 = 1e-9;

/// A value and its occurrence count. For a histogram bucket, `value` is the upper bound.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Frequency {
    pub(crate) value: f64,
    pub(crate) count: f64,
}

/// An empirical distribution of durations (in nanoseconds) or sizes (in bytes).
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Distribution {
    /// Points on the inverse CDF, sorted and never empty. For samples and buckets, the curve is
    /// piecewise linear and spans `q = 0` to `q = 1`.
    curve: Vec<Quantile>,
    source: Source,
    /// Sample count, if known.
    count: Option<f64>,
    mean: Option<f64>,
    /// The lowest and highest sample, as percentiles. They shape a fit, but are too noisy to validate.
    extremes: Vec<Quantile>,
}

/// The kind of data a distribution was built from.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Source {
    Samples,
    Buckets,
    Percentiles,
    /// Only a minimum and a mean.
    Summary,
}

/// The histogram bucket that contains a given quantile.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Bucket {
    Between {
        low: f64,
        high: f64,
    },
    /// The unbounded last bucket, which starts at the given value.
    Overflow(f64),
}

impl Distribution {
    /// Builds a distribution from raw samples. Returns `None` if there are none.
    pub(crate) fn from_samples(samples: impl IntoIterator<Item = f64>) -> Option<Distribution> {
        let singleton = |value| Frequency { value, count: 1.0 };
        Distribution::from_frequencies(samples.into_iter().map(singleton).collect())
    }

    /// Builds a distribution from unsorted values with integer counts. Returns `None` if no count
    /// is positive.
    ///
    /// The `i`th of `n` samples is placed at `q = (i - 0.5) / n` (the Hazen plotting position).
    /// This keeps the curve flat across ties and preserves the sample mean regardless of spacing.
    /// At a wide gap between samples, the curve jumps, because interpolating would invent values
    /// between two modes.
    pub(crate) fn from_frequencies(mut samples: Vec<Frequency>) -> Option<Distribution> {
        samples.retain(|sample| sample.count > 0.0);
        samples.sort_by(|a, b| a.value.total_cmp(&b.value));
        let min = samples.first()?.value;
        let max = samples.last()?.value;
        let total: f64 = samples.iter().map(|sample| sample.count).sum();

        let mut curve = vec![Quantile::new(0.0, min)];
        let mut count_below = 0.0;
        let mut sum = 0.0;
        for ties in samples.chunk_by(|a, b| a.value == b.value) {
            let value = ties[0].value;
            let count: f64 = ties.iter().map(|sample| sample.count).sum();

            let previous = curve[curve.len() - 1].value;
            if value > MIN_GAP_RATIO * previous {
                curve.push(Quantile::new(count_below / total, previous));
                curve.push(Quantile::new(count_below / total, value));
            }
            curve.push(Quantile::new((count_below + 0.5) / total, value));
            if count > 1.0 {
                curve.push(Quantile::new((count_below + count - 0.5) / total, value));
            }
            count_below += count;
            sum += count * value;
        }
        curve.push(Quantile::new(1.0, max));

        Some(Distribution {
            curve,
            source: Source::Samples,
            extremes: Vec::new(),
            count: Some(total),
            mean: Some(sum / total),
        })
    }

    /// Builds a distribution from sorted, non-cumulative histogram buckets. The last bound may be
    /// infinite.
    ///
    /// Returns `None` if the histogram is empty or has no finite bound.
    pub(crate) fn from_buckets(buckets: &[Frequency], mean: Option<f64>) -> Option<Distribution> {
        let total: f64 = buckets.iter().map(|bucket| bucket.count).sum();
        let finite = &buckets[..buckets.partition_point(|bucket| bucket.value.is_finite())];
        let highest_bound = finite.last()?.value;
        if total <= 0.0 {
            return None;
        }

        let mut curve = vec![Quantile::new(0.0, 0.0)];
        let mut cumulative = 0.0;
        for bucket in finite {
            cumulative += bucket.count;
            let q = cumulative / total;

            // Collapse each run of empty buckets to its last bound, which is where the next
            // nonempty bucket starts.
            if let [.., earlier, _] = curve[..]
                && earlier.q >= q
            {
                curve.pop();
            }
            curve.push(Quantile::new(q, bucket.value));
            if cumulative >= total {
                break;
            }
        }
        if cumulative < total {
            curve.push(Quantile::new(1.0, highest_bound));
        }

        Some(Distribution {
            curve,
            source: Source::Buckets,
            extremes: Vec::new(),
            count: Some(total),
            mean,
        })
    }

    /// Builds a distribution from sorted values with cumulative counts. Returns `None` if there are
    /// no samples.
    pub(crate) fn from_cumulative(rows: &[Frequency], mean: Option<f64>) -> Option<Distribution> {
        let min = rows.first()?.value;
        let total = rows.last()?.count;
        if total <= 0.0 {
            return None;
        }

        let mut curve = vec![Quantile::new(0.0, min)];
        for row in rows {
            curve.push(Quantile::new(row.count / total, row.value));
        }
        Some(Distribution {
            curve,
            source: Source::Samples,
            extremes: Vec::new(),
            count: Some(total),
            mean,
        })
    }

    /// Builds a distribution from unsorted percentiles, falling back to the mean alone. Returns
    /// `None` if both are missing.
    pub(crate) fn from_percentiles(
        mut percentiles: Vec<Quantile>,
        mean: Option<f64>,
        count: Option<f64>,
    ) -> Option<Distribution> {
        if percentiles.is_empty() {
            return Some(Distribution::from_summary(0.0, mean?, count));
        }

        percentiles.sort_by(|a, b| a.q.total_cmp(&b.q));
        Some(Distribution {
            curve: percentiles,
            source: Source::Percentiles,
            extremes: Vec::new(),
            count,
            mean,
        })
    }

    /// Adds the lowest and highest of the samples that the percentiles summarize. Each stands for the
    /// outermost 1 in N samples, where N is the count rounded down to a power of ten.
    #[must_use]
    pub(crate) fn with_extremes(mut self, min: Option<f64>, max: Option<f64>) -> Distribution {
        /// Percentile names have four decimal places.
        const MAX_EXPONENT: u32 = 6;

        let (Source::Percentiles, Some(count @ 10.0..)) = (self.source, self.count) else {
            return self;
        };
        let tail = 1.0 / f64::from(10_u32.pow((count as u64).ilog10().min(MAX_EXPONENT)));
        let (first, last) = (self.curve[0], self.curve[self.curve.len() - 1]);

        let lowest = min.map(|value| Quantile::new(tail, value));
        let highest = max.map(|value| Quantile::new(1.0 - tail, value));
        self.extremes.extend(lowest.filter(|point| {
            point.q + LEVEL_EPSILON < first.q && 0.0 < point.value && point.value <= first.value
        }));
        self.extremes.extend(
            highest.filter(|point| point.q > last.q + LEVEL_EPSILON && point.value >= last.value),
        );
        self
    }

    /// Builds a distribution from a minimum and a mean. Pass 0 for `min` if it is unknown.
    pub(crate) fn from_summary(min: f64, mean: f64, count: Option<f64>) -> Distribution {
        Distribution {
            curve: vec![Quantile::new(0.0, min.min(mean))],
            source: Source::Summary,
            extremes: Vec::new(),
            count,
            mean: Some(mean),
        }
    }

    /// Returns the sample count, if known.
    pub(crate) fn count(&self) -> Option<f64> {
        self.count
    }

    /// Returns the lowest value on the curve. For percentile data, this is the lowest reported
    /// percentile.
    pub(crate) fn min_value(&self) -> f64 {
        self.curve[0].value
    }

    /// Approximates the median of samples or buckets by the first curve point with `q >= 0.5`.
    /// Unlike `quantile`, this works for any sample count.
    pub(crate) fn median(&self) -> f64 {
        let upper = self.curve.get(self.first_at_or_above(0.5));
        upper.map_or(self.min_value(), |point| point.value)
    }

    /// Returns the `q`-quantile, or `None` if the data is too sparse or coarse to determine it.
    pub(crate) fn quantile(&self, q: f64) -> Option<f64> {
        let index = self.first_at_or_above(q);
        let upper = *self.curve.get(index)?;

        match self.source {
            Source::Summary => None,
            Source::Percentiles => (upper.q < q + LEVEL_EPSILON).then_some(upper.value),
            Source::Samples | Source::Buckets => {
                if !self.has_enough_tail_samples(q) || self.is_in_overflow_bucket(q) {
                    return None;
                }
                let lower = self.curve[index.saturating_sub(1)];
                Some(lerp(lower, upper, q))
            }
        }
    }

    /// Returns a copy with `offset` subtracted from every value, clamping at zero.
    pub(crate) fn minus(&self, offset: f64) -> Distribution {
        let mut shifted = self.clone();
        for point in &mut shifted.curve {
            point.value = (point.value - offset).max(0.0);
        }
        shifted.mean = self.mean.map(|mean| (mean - offset).max(0.0));
        shifted
    }

    fn first_at_or_above(&self, q: f64) -> usize {
        self.curve
            .partition_point(|point| point.q < q - LEVEL_EPSILON)
    }

    /// Returns the bucket containing the `q`-quantile, or `None` if the source isn't a histogram.
    fn bucket(&self, q: f64) -> Option<Bucket> {
        if self.source != Source::Buckets {
            return None;
        }

        let index = self.first_at_or_above(q);
        let low = self.curve[index.checked_sub(1)?].value;
        let high = self.curve.get(index)?.value;
        // The curve encodes the overflow bucket as `low == high`. The exception is `[0, 0]`, an
        // ordinary bucket that holds zeros.
        if low == high && high > 0.0 {
            return Some(Bucket::Overflow(high));
        }
        Some(Bucket::Between { low, high })
    }

    /// Returns whether enough samples lie above the `q`-quantile to estimate it.
    fn has_enough_tail_samples(&self, q: f64) -> bool {
        self.count
            .is_some_and(|count| count * (1.0 - q + LEVEL_EPSILON) >= MIN_TAIL_SAMPLES)
    }

    fn is_in_overflow_bucket(&self, q: f64) -> bool {
        matches!(self.bucket(q), Some(Bucket::Overflow(_)))
    }

    /// Returns the curve as `(q, value)` pairs for interpolation.
    fn points(&self) -> Vec<(f64, f64)> {
        self.curve
            .iter()
            .map(|point| (point.q, point.value))
            .collect()
    }
}

fn lerp(from: Quantile, to: Quantile, q: f64) -> f64 {
    if to.q <= from.q {
        return to.value;
    }
    from.value + (to.value - from.value) * (q - from.q) / (to.q - from.q)
}

/// Formats a quantile level as a percentile name, such as `p99.9` for 0.999.
fn percentile_name(q: f64) -> String {
    format!("p{}", (q * 1e6).round() / 1e4)
}
