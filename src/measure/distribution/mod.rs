//! A measured distribution, whatever the file says about it: samples, buckets, percentiles, or only
//! a minimum and a mean.

mod knots;
mod statistics;
mod text;

pub(crate) use edgelag_base::dist::Quantile;
pub(crate) use text::Unit;

/// A quantile is only known if at least this many samples lie above it.
const MIN_SAMPLES_ABOVE: f64 = 10.0;
/// There is a gap below a sample that is more than this many times the next lower one.
const MIN_RATIO_OF_GAP: f64 = 2.0;
/// Shares that differ by less are the same.
const SHARE_PRECISION: f64 = 1e-9;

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
    Above(f64),
}

impl Distribution {
    /// `None` without any sample.
    pub(crate) fn from_samples(samples: impl IntoIterator<Item = f64>) -> Option<Distribution> {
        let once = |value| Frequency { value, count: 1.0 };
        Distribution::for_frequencies(samples.into_iter().map(once).collect())
    }

    /// Of values that occur a whole number of times, in any order; `None` without any.
    ///
    /// Each sample stands in the middle of its share. So the curve is flat over equal samples, and
    /// has the mean of the samples however far apart they are. Across a gap it jumps, because a
    /// line would invent values between two modes.
    pub(crate) fn for_frequencies(mut samples: Vec<Frequency>) -> Option<Distribution> {
        samples.retain(|sample| sample.count > 0.0);
        samples.sort_by(|a, b| a.value.total_cmp(&b.value));
        let least = samples.first()?.value;
        let greatest = samples.last()?.value;
        let total: f64 = samples.iter().map(|sample| sample.count).sum();

        let mut curve = vec![Quantile::new(0.0, least)];
        let mut below = 0.0;
        let mut sum = 0.0;
        for equal in samples.chunk_by(|a, b| a.value == b.value) {
            let value = equal[0].value;
            let count: f64 = equal.iter().map(|sample| sample.count).sum();

            let previous = curve[curve.len() - 1].value;
            if value > MIN_RATIO_OF_GAP * previous {
                curve.push(Quantile::new(below / total, previous));
                curve.push(Quantile::new(below / total, value));
            }
            curve.push(Quantile::new((below + 0.5) / total, value));
            if count > 1.0 {
                curve.push(Quantile::new((below + count - 0.5) / total, value));
            }
            below += count;
            sum += count * value;
        }
        curve.push(Quantile::new(1.0, greatest));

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
        let mut up_to = 0.0;
        for bucket in finite {
            up_to += bucket.count;
            let share = up_to / total;

            // After empty buckets, the next samples are above the bound of the last empty one.
            if let [.., earlier, _] = curve[..]
                && earlier.share >= share
            {
                curve.pop();
            }
            curve.push(Quantile::new(share, bucket.value));
            if up_to >= total {
                break;
            }
        }
        if up_to < total {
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
    pub(crate) fn for_cumulative(rows: &[Frequency], mean: Option<f64>) -> Option<Distribution> {
        let least = rows.first()?.value;
        let total = rows.last()?.count;
        if total <= 0.0 {
            return None;
        }

        let mut curve = vec![Quantile::new(0.0, least)];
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
    pub(crate) fn for_percentiles(
        mut given: Vec<Quantile>,
        mean: Option<f64>,
        count: Option<f64>,
    ) -> Option<Distribution> {
        if given.is_empty() {
            return Some(Distribution::for_summary(0.0, mean?, count));
        }

        given.sort_by(|a, b| a.share.total_cmp(&b.share));
        Some(Distribution {
            curve: given,
            source: Source::Percentiles,
            count,
            mean,
        })
    }

    /// Of the lowest value and the mean. The lowest value is 0 if the file does not have it.
    pub(crate) fn for_summary(least: f64, mean: f64, count: Option<f64>) -> Distribution {
        Distribution {
            curve: vec![Quantile::new(0.0, least.min(mean))],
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
    pub(crate) fn least(&self) -> f64 {
        self.curve[0].value
    }

    /// The median of samples or buckets, however few there are.
    pub(crate) fn median(&self) -> f64 {
        let upper = self.curve.get(self.first_at_or_above(0.5));
        upper.map_or(self.least(), |point| point.value)
    }

    /// The value that this share of the samples does not exceed, if the file shows it.
    pub(crate) fn quantile(&self, share: f64) -> Option<f64> {
        let at = self.first_at_or_above(share);
        let upper = *self.curve.get(at)?;

        match self.source {
            Source::Summary => None,
            Source::Percentiles => (upper.share < share + SHARE_PRECISION).then_some(upper.value),
            Source::Samples | Source::Buckets => {
                if !self.has_samples_above(share) || self.is_above_all_buckets(share) {
                    return None;
                }
                let lower = self.curve[at.saturating_sub(1)];
                Some(value_on_line(lower, upper, share))
            }
        }
    }

    /// The distribution without a constant part of all values.
    pub(crate) fn minus(&self, part: f64) -> Distribution {
        let mut rest = self.clone();
        for point in &mut rest.curve {
            point.value = (point.value - part).max(0.0);
        }
        rest.mean = self.mean.map(|mean| (mean - part).max(0.0));
        rest
    }

    fn first_at_or_above(&self, share: f64) -> usize {
        self.curve
            .partition_point(|point| point.share < share - SHARE_PRECISION)
    }

    /// `None` unless the file has a histogram.
    fn bucket(&self, share: f64) -> Option<Bucket> {
        if self.source != Source::Buckets {
            return None;
        }

        let at = self.first_at_or_above(share);
        let low = self.curve[at.checked_sub(1)?].value;
        let high = self.curve.get(at)?.value;
        // A histogram can have a bucket for the value 0 alone.
        if low == high && high > 0.0 {
            return Some(Bucket::Above(high));
        }
        Some(Bucket::Between { low, high })
    }

    /// Whether enough samples lie above a quantile to know it.
    fn has_samples_above(&self, share: f64) -> bool {
        self.count
            .is_some_and(|count| count * (1.0 - share + SHARE_PRECISION) >= MIN_SAMPLES_ABOVE)
    }

    fn is_above_all_buckets(&self, share: f64) -> bool {
        matches!(self.bucket(share), Some(Bucket::Above(_)))
    }

    /// The curve as points (x, y) to interpolate between: the value by the share.
    fn points(&self) -> Vec<(f64, f64)> {
        self.curve
            .iter()
            .map(|point| (point.share, point.value))
            .collect()
    }
}

fn value_on_line(from: Quantile, to: Quantile, share: f64) -> f64 {
    if to.share <= from.share {
        return to.value;
    }
    from.value + (to.value - from.value) * (share - from.share) / (to.share - from.share)
}

/// `p99.9` for 0.999.
fn percentile_name(share: f64) -> String {
    format!("p{}", (share * 1e6).round() / 1e4)
}
