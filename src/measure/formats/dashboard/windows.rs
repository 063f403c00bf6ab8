//! Averages the values of several rows, such as the windows of a time series.

use std::collections::BTreeMap;

use edgelag_model::case::MetricName;

use crate::distribution::{Distribution, Quantile};
use crate::measured::{Group, Measured, TimeKind};
use crate::observation::{Observation, plain_estimate, share_estimate};
use crate::text::Skip;

/// What a dashboard shows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Measure {
    /// A time in nanoseconds, which this many millionths of the requests do not exceed.
    Percentile(u32),
    /// A time in nanoseconds.
    Mean,
    StaleRate,
    HitRatio,
    /// Per second.
    OriginRequests,
}

impl Measure {
    const MILLION: f64 = 1e6;

    pub(super) fn percentile(share: f64) -> Measure {
        Measure::Percentile((share * Measure::MILLION).round() as u32)
    }
}

/// How many requests the values of a window rest on.
#[derive(Clone, Copy)]
pub(super) enum Weight {
    Count(f64),
    /// Per second, in a window of unknown length.
    Rate(f64),
    Unknown,
}

/// The values of one row for one group of requests.
pub(super) struct Window {
    pub(super) values: BTreeMap<Measure, f64>,
    pub(super) weight: Weight,
}

impl Window {
    /// A column in another unit, or a swapped one, shows as percentiles that fall.
    pub(super) fn check(&self) -> Result<(), Skip> {
        let percentiles = self.values.range(..Measure::Mean).map(|(_, nanos)| nanos);
        if percentiles.is_sorted() {
            Ok(())
        } else {
            Err(Skip::unreadable("a percentile is below a lower one"))
        }
    }
}

#[derive(Default)]
pub(super) struct Windows {
    by_group: BTreeMap<Group, Vec<Window>>,
}

impl Windows {
    pub(super) fn add(&mut self, group: Group, window: Window) {
        self.by_group.entry(group).or_default().push(window);
    }

    pub(super) fn add_to(self, measured: &mut Measured) {
        let most = self.by_group.values().map(Vec::len).max();
        if let Some(rows @ 2..) = most {
            measured.warn(format!(
                "the values of {rows} rows are averaged; for percentiles, that is an approximation"
            ));
        }

        for (group, windows) in self.by_group {
            add_averages(group, &windows, measured);
        }
    }
}

#[derive(Default)]
struct WeightedSum {
    sum: f64,
    weights: f64,
}

fn add_averages(group: Group, windows: &[Window], measured: &mut Measured) {
    let count: Option<f64> = windows
        .iter()
        .map(|window| match window.weight {
            Weight::Count(count) => Some(count),
            Weight::Rate(_) | Weight::Unknown => None,
        })
        .sum();

    let mut percentiles = Vec::new();
    let mut mean = None;
    for (measure, value) in averages(windows) {
        let (metric, estimate) = match measure {
            Measure::Percentile(millionths) => {
                let share = f64::from(millionths) / Measure::MILLION;
                percentiles.push(Quantile::new(share, value));
                continue;
            }
            Measure::Mean => {
                mean = Some(value);
                continue;
            }
            Measure::StaleRate => (MetricName::StaleRate, share_estimate(value, count)),
            Measure::HitRatio => (MetricName::HitRatio, share_estimate(value, count)),
            Measure::OriginRequests => (MetricName::OriginRequests, plain_estimate(value, count)),
        };
        let observation = Observation::of_reads(metric, group.place.as_deref(), estimate);
        measured.observations.push(observation);
    }

    let times = Distribution::of_percentiles(percentiles, mean, count);
    measured.add_times(TimeKind::Unknown, group, times);
}

/// Weighted by requests if all windows have them. Otherwise a window without would hardly count.
fn averages(windows: &[Window]) -> impl Iterator<Item = (Measure, f64)> {
    let is_weighted = !windows
        .iter()
        .any(|it| matches!(it.weight, Weight::Unknown));

    let mut sums: BTreeMap<Measure, WeightedSum> = BTreeMap::new();
    for window in windows {
        for (&measure, value) in &window.values {
            // A rate is a mean over time, not over requests.
            let is_per_request = measure != Measure::OriginRequests;
            let weight = match window.weight {
                Weight::Count(weight) | Weight::Rate(weight) if is_weighted && is_per_request => {
                    weight
                }
                _ => 1.0,
            };

            let total = sums.entry(measure).or_default();
            total.sum += value * weight;
            total.weights += weight;
        }
    }

    sums.into_iter()
        .filter(|(_, total)| total.weights > 0.0)
        .map(|(measure, total)| (measure, total.sum / total.weights))
}
