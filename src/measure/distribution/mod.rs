//! A measured distribution, whatever the file says about it: samples, buckets, percentiles, or only
//! a minimum and a mean.

mod knots;
mod statistics;
mod text;

pub(crate) use edgelag_base::dist::Quantile;
pub(crate) use text::Unit;

/// A quantile is only known if at least this many samples lie above it.
const MIN_TAIL_SAMPLES: f64 = 10.0;
/// There is a gap below a sample that is more than this many times the next lower one.
const MIN_GAP_RATIO: f64 = 2.0;
/// Shares that differ by less are the same.
const LEVEL_EPSILON: f64 = 1e-9;

/// A value and how often it occurs; in a histogram, the upper bound of a bucket and its count.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Frequency {
    pub(crate) value: f64,
    pub(crate) count: f64,
}

/// Times in nanoseconds, or sizes in bytes.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Distribution {
    /// Ascending, and never empty. For samples and buckets, it goes from share 0 to share 1 in
    /// straight lines.
    curve: Vec<Quantile>,
    source: Source,
    /// The number of samples, if known.
    count: Option<f64>,
    mean: Option<f64>,
}

/// What the file contains.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Source {
    Samples,
    Buckets,
    Percentiles,
    /// The lowest value and the mean.
    Summary,
}

/// Where a histogram has a quantile.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Bucket {
    Between {
        low: f64,
        high: f64,
    },
    /// Above the highest finite bound.
    Overflow(f64),
}

impl Distribution {
    /// `None` without any sample.
    pub(crate) fn from_samples(samples: impl IntoIterator<Item = f64>) -> Option<Distribution> {
        let singleton = |value| Frequency { value, count: 1.0 };
        Distribution::from_frequencies(samples.into_iter().map(singleton).collect())
    }

    /// Of values that occur a whole number of times, in any order; `None` without any.
    ///
    /// Each sample stands in the middle of its share. So the curve is flat over equal samples, and
    /// has the mean of the samples however far apart they are. Across a gap it jumps, because a
    /// line would invent values between two modes.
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
            count: Some(total),
            mean: Some(sum / total),
        })
    }

    /// Of buckets in ascending order, each with its own count. The last bound may be infinite.
    /// `None` without a sample, or without a finite bound.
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

            // After empty buckets, the next samples are above the bound of the last empty one.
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
            count: Some(total),
            mean,
        })
    }

    /// Of ascending values, each with the number of samples up to there; `None` without any.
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
            count: Some(total),
            mean,
        })
    }

    /// Of percentiles in any order, or of the mean alone; `None` without either.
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
            count,
            mean,
        })
    }

    /// Of the lowest value and the mean. The lowest value is 0 if the file does not have it.
    pub(crate) fn from_summary(min: f64, mean: f64, count: Option<f64>) -> Distribution {
        Distribution {
            curve: vec![Quantile::new(0.0, min.min(mean))],
            source: Source::Summary,
            count,
            mean: Some(mean),
        }
    }

    /// The number of samples, if known.
    pub(crate) fn count(&self) -> Option<f64> {
        self.count
    }

    /// The lowest value; for percentiles, the lowest one given.
    pub(crate) fn min_value(&self) -> f64 {
        self.curve[0].value
    }

    /// The median of samples or buckets, however few there are.
    pub(crate) fn median(&self) -> f64 {
        let upper = self.curve.get(self.first_at_or_above(0.5));
        upper.map_or(self.min_value(), |point| point.value)
    }

    /// The value that this share of the samples does not exceed, if the file shows it.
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

    /// The distribution without a constant part of all values.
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

    /// `None` unless the file has a histogram.
    fn bucket(&self, q: f64) -> Option<Bucket> {
        if self.source != Source::Buckets {
            return None;
        }

        let index = self.first_at_or_above(q);
        let low = self.curve[index.checked_sub(1)?].value;
        let high = self.curve.get(index)?.value;
        // A histogram can have a bucket for the value 0 alone.
        if low == high && high > 0.0 {
            return Some(Bucket::Overflow(high));
        }
        Some(Bucket::Between { low, high })
    }

    /// Whether enough samples lie above a quantile to know it.
    fn has_enough_tail_samples(&self, q: f64) -> bool {
        self.count
            .is_some_and(|count| count * (1.0 - q + LEVEL_EPSILON) >= MIN_TAIL_SAMPLES)
    }

    fn is_in_overflow_bucket(&self, q: f64) -> bool {
        matches!(self.bucket(q), Some(Bucket::Overflow(_)))
    }

    /// The curve as points (x, y) to interpolate between: the value by the share.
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

/// `p99.9` for 0.999.
fn percentile_name(q: f64) -> String {
    format!("p{}", (q * 1e6).round() / 1e4)
}
