//! Histograms with buckets, as monitoring systems have them.

use std::collections::BTreeMap;

use crate::{Distribution, Kind, Measured, Operation, Traffic};

/// Histograms by place and operation.
#[derive(Default)]
pub(crate) struct Histograms(pub(crate) BTreeMap<(String, Operation), CumulativeHistogram>);

/// Cumulative counts by upper bound, and the sum of all times in nanoseconds.
#[derive(Default)]
pub(crate) struct CumulativeHistogram {
    /// By the bits of the bound in nanoseconds, which have the order of positive numbers.
    up_to: BTreeMap<u64, f64>,
    pub(crate) sum: f64,
}

impl CumulativeHistogram {
    /// Adds the number of samples up to a bound.
    pub(crate) fn add(&mut self, bound: f64, count: f64) {
        *self.up_to.entry(bound.max(0.0).to_bits()).or_default() += count;
    }
}

impl Histograms {
    /// Adds the samples of other histograms.
    pub(crate) fn merge(&mut self, others: Histograms) {
        for (key, other) in others.0 {
            let histogram = self.0.entry(key).or_default();
            histogram.sum += other.sum;
            other
                .up_to
                .into_iter()
                .for_each(|(bound, count)| histogram.add(f64::from_bits(bound), count));
        }
    }

    /// Adds all histograms, and the traffic that they show if they cover a known time.
    pub(crate) fn add_to(self, measured: &mut Measured, seconds: Option<f64>) {
        for ((place, operation), CumulativeHistogram { up_to, sum }) in self.0 {
            let up_to: Vec<_> = up_to
                .into_iter()
                .map(|(bound, count)| (f64::from_bits(bound), count))
                .collect();
            let count = up_to.last().map_or(0.0, |last| last.1);
            let mean = Some(sum / count).filter(|mean| *mean > 0.0);
            measured.add_times(
                Kind::Unknown,
                operation,
                &place,
                Distribution::of_buckets(up_to, mean),
            );
            if let Some(seconds) = seconds {
                let mut traffic = Traffic {
                    place,
                    seconds,
                    ..Traffic::default()
                };
                traffic.counts[operation as usize] = count;
                measured.traffic.push(traffic);
            }
        }
    }
}
