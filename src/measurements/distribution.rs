//! A measured distribution, whatever the file says about it.

use std::collections::{BTreeSet, BinaryHeap};

use edgelag_core::dist::{Percentiles, interpolate};
use edgelag_core::stats::Estimate;

/// Times in nanoseconds, or sizes in bytes.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Distribution {
    /// Shares of samples, with the value that they do not exceed; linear in between.
    curve: Vec<(f64, f64)>,
    source: Source,
    /// Number of samples, if known.
    pub(crate) count: Option<f64>,
    /// Mean of the samples, if known.
    pub(crate) mean: Option<f64>,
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

/// A quantile is only printed if at least as many samples lie above it.
const SAMPLES_ABOVE: f64 = 10.0;
/// Relative error of a value between two quantiles that needs no further one.
const ACCURATE: f64 = 0.005;
/// The same for the error of a share, in standard deviations of the sample.
const BY_CHANCE: f64 = 0.5;
/// Maximum number of quantiles in a scenario.
const QUANTILES: usize = 60;

impl Distribution {
    /// Of samples, each with the number of its occurrences; `None` without any.
    pub(crate) fn of_samples(mut samples: Vec<(f64, u64)>) -> Option<Distribution> {
        samples.retain(|(value, count)| value.is_finite() && *value >= 0.0 && *count > 0);
        samples.sort_by(|a, b| a.0.total_cmp(&b.0));
        let count = samples.iter().map(|sample| sample.1 as f64).sum::<f64>();
        let sum: f64 = samples
            .iter()
            .map(|(value, occurrences)| value * *occurrences as f64)
            .sum();
        let (least, greatest) = (samples.first()?.0, samples[samples.len() - 1].0);
        let (mut curve, mut below) = (vec![(0.0, least)], 0.0);
        for equal in samples.chunk_by(|a, b| a.0 == b.0) {
            let occurrences = equal.iter().map(|sample| sample.1 as f64).sum::<f64>();
            // Equal samples were rounded: half of them are lower.
            curve.push(((below + occurrences / 2.0) / count, equal[0].0));
            below += occurrences;
        }
        curve.push((1.0, greatest));
        Some(Distribution {
            curve,
            source: Source::Samples,
            count: Some(count),
            mean: Some(sum / count),
        })
    }

    /// Of the upper bounds of buckets, each with the number of samples up to there. Values above
    /// the last finite bound count as that bound, but have no quantiles.
    pub(crate) fn of_buckets(
        mut up_to: Vec<(f64, f64)>,
        mean: Option<f64>,
    ) -> Option<Distribution> {
        up_to.sort_by(|a, b| a.0.total_cmp(&b.0));
        let count = up_to.last()?.1;
        up_to.retain(|(bound, _)| bound.is_finite());
        let last = up_to.last().filter(|_| count > 0.0 && count.is_finite())?.0;
        let mut curve = vec![(0.0, 0.0)];
        for (bound, samples) in up_to {
            let share = samples / count;
            // After empty buckets, the next samples are above the bound of the last empty one.
            if curve.len() > 1 && curve[curve.len() - 2].0 >= share {
                curve.pop();
            }
            curve.push((share, bound));
            if share >= 1.0 {
                break;
            }
        }
        curve.extend((curve[curve.len() - 1].0 < 1.0).then_some((1.0, last)));
        Some(Distribution {
            curve,
            source: Source::Buckets,
            count: Some(count),
            mean,
        })
    }

    /// Of values, each with the number of samples up to there.
    pub(crate) fn of_cumulative(rows: &[(f64, f64)], mean: Option<f64>) -> Option<Distribution> {
        let count = rows.last()?.1;
        let mut curve = vec![(0.0, rows[0].0)];
        curve.extend(rows.iter().map(|&(value, up_to)| (up_to / count, value)));
        (count > 0.0).then_some(Distribution {
            curve,
            source: Source::Samples,
            count: Some(count),
            mean,
        })
    }

    /// Of shares of samples with their values.
    pub(crate) fn of_percentiles(
        mut given: Vec<(f64, f64)>,
        mean: Option<f64>,
    ) -> Option<Distribution> {
        given.retain(|(_, value)| value.is_finite());
        given.sort_by(|a, b| a.0.total_cmp(&b.0));
        given.first()?;
        Some(Distribution {
            curve: given,
            source: Source::Percentiles,
            count: None,
            mean,
        })
    }

    /// Of the lowest value and the mean.
    pub(crate) fn of_summary(least: f64, mean: f64, count: f64) -> Distribution {
        let curve = vec![(0.0, least)];
        Distribution {
            curve,
            source: Source::Summary,
            count: Some(count),
            mean: Some(mean),
        }
    }

    /// The lowest value; for percentiles, the lowest one given.
    pub(crate) fn least(&self) -> f64 {
        self.curve[0].1
    }

    /// The value that this share of samples does not exceed, if the file can tell.
    pub(crate) fn quantile(&self, share: f64) -> Option<f64> {
        let at = self.curve.partition_point(|point| point.0 < share - 1e-9);
        let upper = *self.curve.get(at)?;
        match self.source {
            Source::Summary => None,
            Source::Percentiles => ((upper.0 - share).abs() < 1e-9).then_some(upper.1),
            _ if self.count? * (1.0 - share) < SAMPLES_ABOVE - 1e-6 => None,
            _ if self.bucket(share).is_some_and(|(from, to)| from == to) => None,
            _ if at == 0 => Some(upper.1),
            _ => Some(on_line(self.curve[at - 1], upper, share)),
        }
    }

    /// The quantiles that the file can tell, and the mean. If the number of samples is known, they
    /// have 95 % intervals: quantiles those of order statistics.
    pub(crate) fn statistics(&self) -> Vec<(String, Estimate)> {
        let fit = |mean| Percentiles::new(self.curve.clone(), mean).ok();
        let fitted = if self.source == Source::Percentiles {
            fit(self.mean).or_else(|| fit(None))
        } else {
            None
        };
        let at = |share: f64| match &fitted {
            _ if share >= 1.0 => f64::INFINITY,
            Some(fitted) => fitted.at(share.max(1e-6)),
            None => interpolate(&self.curve, share.max(0.0)),
        };
        let has_curve =
            fitted.is_some() || !matches!(self.source, Source::Percentiles | Source::Summary);
        let estimate = |name: String, value: f64, half: &dyn Fn(f64) -> f64| {
            let half = self.count.filter(|_| has_curve).map(half);
            let interval = half.map(|half| ((value - half).max(0.0), value + half));
            (
                name,
                Estimate {
                    value,
                    interval,
                    trials: 1,
                    n: self.count.unwrap_or(0.0) as u64,
                },
            )
        };
        let quantile = |share: f64| {
            let value = self.quantile(share)?;
            let (low, high) = self.bucket(share).unwrap_or((value, value));
            // The wider side counts for both.
            let half = |count: f64| {
                let half = 1.96 * (share * (1.0 - share) / count).sqrt();
                (value - at(share - half).min(low)).max(at(share + half).max(high) - value)
            };
            Some(estimate(percentile_name(share), value, &half))
        };
        let mean = self.mean.map(|mean| {
            let square =
                |part: u32| at((f64::from(part) + 0.5) / 1e3) * at((f64::from(part) + 0.5) / 1e3);
            let variance = || (0..1000).map(square).sum::<f64>() / 1e3 - mean * mean;
            estimate("mean".to_owned(), mean, &|count| {
                1.96 * (variance().max(0.0) / count).sqrt()
            })
        });
        let shares = match self.source {
            Source::Percentiles => self.curve.iter().map(|point| point.0).collect(),
            _ => vec![0.1, 0.25, 0.5, 0.9, 0.95, 0.99, 0.999],
        };
        shares
            .into_iter()
            .filter_map(quantile)
            .chain(mean)
            .collect()
    }

    /// The median, however few samples there are.
    pub(crate) fn median(&self) -> f64 {
        self.curve[self.curve.partition_point(|point| point.0 < 0.5)].1
    }

    /// The bucket with this share of samples. Above the last finite bound, both ends are that
    /// bound.
    fn bucket(&self, share: f64) -> Option<(f64, f64)> {
        let at = self.curve.partition_point(|point| point.0 < share - 1e-9);
        (self.source == Source::Buckets && at > 0).then(|| (self.curve[at - 1].1, self.curve[at].1))
    }

    /// Subtracts a constant part from all values.
    pub(crate) fn minus(mut self, part: f64) -> Distribution {
        self.curve
            .iter_mut()
            .for_each(|point| point.1 = (point.1 - part).max(0.0));
        self.mean = self.mean.map(|mean| (mean - part).max(0.0));
        self
    }

    /// The number of samples, the usual quantiles and the mean as text, and which of them the file
    /// cannot tell.
    pub(crate) fn description(&self, value: impl Fn(f64) -> String) -> String {
        let (mut known, mut unknown) = (Vec::new(), Vec::new());
        if matches!(self.source, Source::Samples | Source::Summary) {
            known.push(format!("least {}", value(self.least())));
        }
        for share in [0.5, 0.9, 0.95, 0.99, 0.999] {
            let name = percentile_name(share);
            match (self.quantile(share).map(&value), self.bucket(share)) {
                (_, Some((from, to))) if from == to => {
                    known.push(format!("{name} above {}", value(to)));
                }
                (None, _) => unknown.push(name),
                (Some(at), None) => known.push(format!("{name} {at}")),
                (Some(at), Some((from, to))) => {
                    known.push(format!(
                        "{name} {at} (bucket {} to {})",
                        value(from),
                        value(to)
                    ));
                }
            }
        }
        known.extend(self.mean.map(|mean| format!("mean {}", value(mean))));
        let count = self
            .count
            .map(|count| format!("{count:.0} samples: "))
            .unwrap_or_default();
        let mut text = format!("{count}{}", known.join(", "));
        text += &match (&unknown[..], self.source) {
            ([], _) => String::new(),
            ([first, ..], Source::Samples | Source::Buckets) => {
                format!("; too few samples for {first}, so the tail is a guess")
            }
            _ => format!("; not in the file: {}", unknown.join(", ")),
        };
        let is_shape_only = self.source == Source::Percentiles && self.mean.is_none();
        if let Some(curve) = Percentiles::new(self.curve.clone(), None)
            .ok()
            .filter(|_| is_shape_only)
        {
            text += &format!(
                "; the mean is a guess: any above {} is possible",
                value(curve.least_mean())
            );
        }
        text
    }

    /// An assignment of this distribution to a key of a scenario, or `None` if the file says too
    /// little.
    pub(crate) fn assignment(&self, key: &str, value: impl Fn(f64) -> String) -> Option<String> {
        match self.source {
            Source::Summary => {
                let (least, rest) = (value(self.least()), self.mean? - self.least());
                let rest = Some(value(rest)).filter(|_| rest > 0.0);
                Some(rest.map_or(format!("{key} = \"{least}\""), |rest| {
                    format!(
                        "{key}.shifted = {{ by = \"{least}\", rest.exponential.mean = \"{rest}\" }}"
                    )
                }))
            }
            Source::Percentiles => {
                if let [(share, only)] = self.curve[..] {
                    return (share == 0.5).then(|| format!("{key} = \"{}\"", value(only)));
                }
                let is_valid = |mean| Percentiles::new(self.curve.clone(), mean).is_ok();
                let mean = self.mean.filter(|mean| is_valid(Some(*mean)));
                is_valid(mean).then_some(())?;
                let names = self
                    .curve
                    .iter()
                    .map(|&(share, at)| (percentile_name(share), at));
                let all = names.chain(mean.map(|mean| ("mean".to_owned(), mean)));
                let entry = |(name, at): (String, f64)| {
                    let quote = if name.contains('.') { "\"" } else { "" };
                    format!("{quote}{name}{quote} = \"{}\"", value(at))
                };
                let entries: Vec<String> = all.map(entry).collect();
                Some(format!("{key} = {{ {} }}", entries.join(", ")))
            }
            // Most times are above all buckets.
            Source::Buckets if self.bucket(0.5).is_some_and(|(from, to)| from == to) => None,
            Source::Samples | Source::Buckets => {
                let knots = self.knots();
                if knots.iter().all(|knot| value(knot.1) == value(knots[0].1)) {
                    return Some(format!("{key} = \"{}\"", value(knots[0].1)));
                }
                let entry = |(share, at): &(f64, f64)| {
                    format!("{{ at = {share}, value = \"{}\" }}", value(*at))
                };
                let entries: Vec<String> = knots.iter().map(entry).collect();
                let lines: Vec<String> = entries
                    .chunks(3)
                    .map(|entries| entries.join(", "))
                    .collect();
                Some(format!(
                    "{key}.quantiles = [\n    {},\n]",
                    lines.join(",\n    ")
                ))
            }
        }
    }

    /// Points between which straight lines are accurate: each next one is where the error is
    /// greatest. So extreme samples are points themselves, and no line invents a tail.
    fn knots(&self) -> Vec<(f64, f64)> {
        let (curve, count) = (&self.curve, self.count.unwrap_or(f64::INFINITY));
        let error = |from: (f64, f64), to: (f64, f64), at: (f64, f64)| {
            let value = (on_line(from, to, at.0) / at.1.max(f64::MIN_POSITIVE) - 1.0).abs();
            let flipped = |point: (f64, f64)| (point.1, point.0);
            let share = (on_line(flipped(from), flipped(to), at.1) - at.0).abs();
            // Another sample would have a share that differs by this standard deviation.
            (value / ACCURATE).min(share / (at.0 * (1.0 - at.0) / count).sqrt() / BY_CHANCE)
        };
        let worst = |from: usize, to: usize| {
            let errors = (from + 1..to).map(|at| (error(curve[from], curve[to], curve[at]), at));
            let (error, at) = errors
                .max_by(|a, b| a.0.total_cmp(&b.0))
                .filter(|(error, _)| *error > 1.0)?;
            // Errors are positive, so their bits have their order.
            Some((error.to_bits(), at, from, to))
        };
        let mut chosen = BTreeSet::from([0, curve.len() - 1]);
        let mut gaps: BinaryHeap<_> = worst(0, curve.len() - 1).into_iter().collect();
        while let Some((_, at, from, to)) = gaps.pop().filter(|_| chosen.len() < QUANTILES) {
            chosen.insert(at);
            gaps.extend([worst(from, at), worst(at, to)].into_iter().flatten());
        }
        let mut next = 0.0;
        let mut knots: Vec<(f64, f64)> = Vec::new();
        for (share, value) in chosen.into_iter().map(|at| curve[at]) {
            // Shares increase and have at most seven digits.
            let step = (share * 1e7).round().max(next).min(1e7);
            next = step + 1.0;
            knots.push((step / 1e7, value));
        }
        knots.dedup_by(|later, earlier| later.0 == earlier.0 && later.1 >= earlier.1);
        knots
    }
}

fn on_line(a: (f64, f64), b: (f64, f64), share: f64) -> f64 {
    if b.0 > a.0 {
        a.1 + (b.1 - a.1) * (share - a.0) / (b.0 - a.0)
    } else {
        b.1
    }
}

/// `p99.9` for 0.999.
pub(crate) fn percentile_name(share: f64) -> String {
    format!("p{}", (share * 1e5).round() / 1e3)
}
