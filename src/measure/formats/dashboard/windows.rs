//! The rows of a dashboard: windows of time, instances, or both. A calibration averages their
//! values, and a validation compares each. Rates add up over the instances.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use edgelag_model::case::MetricName;
use edgelag_model::workload::parse_date_time;

use crate::distribution::{Distribution, Quantile};
use crate::error::Defect;
use crate::measured::{Group, Measured, Operation, Purpose, TimeKind, Times, Traffic};
use crate::observation::{Observation, plain_estimate, share_estimate};
use crate::text::number::{SECOND, mean_far_from_median, rounded};
use crate::text::{Skip, excerpt};

/// What a dashboard shows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Measure {
    /// A time in nanoseconds, which this many millionths of the requests do not exceed.
    Percentile(u32),
    /// A time in nanoseconds.
    Mean,
    StaleRate,
    HitRatio,
    ErrorRate,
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
#[derive(Clone, Copy, Default)]
pub(super) enum Weight {
    Count(f64),
    /// Per second.
    Rate(f64),
    #[default]
    Unknown,
}

impl Weight {
    fn rate(self) -> Option<f64> {
        match self {
            Weight::Rate(rate) => Some(rate),
            Weight::Count(_) | Weight::Unknown => None,
        }
    }

    /// The number of requests in a window of this many `seconds`, as far as it is known.
    fn count(self, seconds: Option<f64>) -> Option<f64> {
        match self {
            Weight::Count(count) => Some(count),
            Weight::Rate(_) | Weight::Unknown => Some(self.rate()? * seconds?),
        }
    }
}

/// The values of one row for one group of requests. Its texts are empty if the row lacks them.
#[derive(Clone, Default)]
pub(super) struct Window {
    pub(super) date: String,
    pub(super) instance: String,
    /// The operation as it is written; `GET` and `HEAD` are in the same group.
    pub(super) method: String,
    pub(super) values: BTreeMap<Measure, f64>,
    pub(super) weight: Weight,
    /// Whether another window of the same row adds this weight to the traffic.
    pub(super) repeats_traffic: bool,
}

impl Window {
    /// A column in another unit, or a swapped one, shows as percentiles that fall.
    pub(super) fn check(&self) -> Result<(), Skip> {
        let percentiles = self.values.range(..Measure::Mean).map(|(_, nanos)| nanos);
        if !percentiles.is_sorted() {
            return Err(Skip::unreadable("a percentile is below a lower one"));
        }
        if self.is_idle() && self.values.values().any(|&value| value > 0.0) {
            return Err(Skip::unreadable("the row has values, but no requests"));
        }
        Ok(())
    }

    fn traffic(&self) -> Option<f64> {
        if self.repeats_traffic {
            None
        } else {
            self.weight.rate()
        }
    }

    fn is_idle(&self) -> bool {
        matches!(self.weight, Weight::Count(0.0) | Weight::Rate(0.0))
    }

    /// Tells it from the other windows of its group, among which it is the `nth`.
    fn label(&self, nth: usize) -> String {
        match format!("{} {}", self.date, self.instance).trim() {
            "" => format!("#{nth}"),
            label => excerpt(label),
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

    pub(super) fn add_to(self, measured: &mut Measured, purpose: Purpose) -> Result<(), Defect> {
        if purpose == Purpose::Calibration {
            self.add_traffic(measured)?;
        }

        for (group, mut windows) in self.by_group {
            let seconds = seconds_per_window(&windows);
            windows.retain(|window| !window.is_idle() && !window.values.is_empty());
            match purpose {
                Purpose::Calibration => add_averages(group, &windows, measured),
                Purpose::Validation => add_each(&group, &windows, seconds, measured)?,
            }
        }
        Ok(())
    }

    fn add_traffic(&self, measured: &mut Measured) -> Result<(), Defect> {
        let mut traffic = Traffic::for_rates();
        for (group, windows) in &self.by_group {
            let rates: Vec<f64> = sums_by_date(windows, Window::traffic)?
                .into_values()
                .collect();
            if let Some(averages) = mean_far_from_median(&rates) {
                measured.warn(format!(
                    "the traffic is uneven: the mean of the rows is {}/s, but the median is {}/s",
                    rounded(averages.mean),
                    rounded(averages.median)
                ));
            }

            let mut rate = rates.iter().sum::<f64>() / rates.len().max(1) as f64;
            // A total includes the reads and the writes, which come before it.
            if group.operation == Operation::Any
                && let Some(counted) = traffic.by_location.get(&group.location_name)
            {
                rate = (rate - counted.total()).max(0.0);
            }
            traffic.add(group.clone(), rate);
        }
        measured.traffic = Some(traffic);
        Ok(())
    }
}

/// Adds up a rate over the windows of each date.
fn sums_by_date(
    windows: &[Window],
    rate: impl Fn(&Window) -> Option<f64>,
) -> Result<BTreeMap<&str, f64>, Defect> {
    let mut sums = BTreeMap::new();
    let mut series: BTreeMap<_, BTreeSet<&str>> = BTreeMap::new();
    for (window, rate) in windows.iter().filter_map(|it| Some((it, rate(it)?))) {
        *sums.entry(window.date.as_str()).or_default() += rate;

        let dates = series
            .entry((&window.instance, &window.method))
            .or_default();
        if !dates.insert(&window.date) {
            return Err(Defect::Invalid(
                "several rows have a rate for the same requests; add a column `instance` to sum \
                 them, or `time` to average them"
                    .to_owned(),
            ));
        }
    }

    // Instances may come and go, but they must be sampled together.
    if series.len() > 1 && series.values().all(|dates| dates.len() < sums.len()) {
        let problem = "its instances have different times, so their rates can't be added";
        return Err(Defect::Invalid(problem.to_owned()));
    }
    Ok(sums)
}

/// The shortest time between two windows, if they have dates.
fn seconds_per_window(windows: &[Window]) -> Option<f64> {
    let dates = windows
        .iter()
        .filter_map(|it| parse_date_time(it.date.as_bytes()));
    let steps = dates
        .sorted()
        .dedup()
        .tuple_windows()
        .map(|(earlier, later)| later - earlier);
    Some(steps.min()? as f64 / SECOND)
}

fn add_each(
    group: &Group,
    windows: &[Window],
    seconds: Option<f64>,
    measured: &mut Measured,
) -> Result<(), Defect> {
    let location_name = group.location_name.as_deref();
    for (nth, window) in (1..).zip(windows) {
        let row = (windows.len() > 1).then(|| window.label(nth));
        let count = window.weight.count(seconds);

        for (measure, &share) in &window.values {
            let metric = match measure {
                Measure::StaleRate => MetricName::StaleRate,
                Measure::HitRatio => MetricName::HitRatio,
                Measure::ErrorRate => MetricName::ErrorRate,
                Measure::Percentile(_) | Measure::Mean | Measure::OriginRequests => continue,
            };
            measured.observations.push(Observation {
                operation: group.operation.simulated().name(),
                row: row.clone(),
                ..Observation::for_reads(metric, location_name, share_estimate(share, count))
            });
        }
        measured
            .times
            .extend(times(&window.values, count).map(|values| Times {
                kind: TimeKind::Unknown,
                of: group.clone(),
                row,
                values,
            }));
    }

    let origin_requests = sums_by_date(windows, |it| {
        it.values.get(&Measure::OriginRequests).copied()
    })?;
    for (date, &rate) in &origin_requests {
        let estimate = plain_estimate(rate, seconds.map(|seconds| rate * seconds));
        measured.observations.push(Observation {
            row: (origin_requests.len() > 1).then(|| excerpt(date)),
            ..Observation::for_reads(MetricName::OriginRequests, location_name, estimate)
        });
    }
    Ok(())
}

fn times(values: &BTreeMap<Measure, f64>, count: Option<f64>) -> Option<Distribution> {
    let mut percentiles = Vec::new();
    for (&measure, &nanos) in values {
        if let Measure::Percentile(millionths) = measure {
            percentiles.push(Quantile::new(
                f64::from(millionths) / Measure::MILLION,
                nanos,
            ));
        }
    }
    Distribution::for_percentiles(percentiles, values.get(&Measure::Mean).copied(), count)
}

#[derive(Default)]
struct WeightedSum {
    sum: f64,
    weights: f64,
}

/// Weighted by requests if all windows have them. Otherwise a window without would hardly count.
fn add_averages(group: Group, windows: &[Window], measured: &mut Measured) {
    let warning = format!(
        "the values of {} rows are averaged; for percentiles, that is an approximation",
        windows.len()
    );
    if windows.len() > 1 && !measured.warnings.contains(&warning) {
        measured.warn(warning);
    }

    let weights: Option<Vec<f64>> = windows
        .iter()
        .map(|it| it.weight.count(Some(1.0)))
        .collect();
    let mut sums: BTreeMap<Measure, WeightedSum> = BTreeMap::new();
    for (position, window) in windows.iter().enumerate() {
        let weight = weights.as_ref().map_or(1.0, |weights| weights[position]);
        for (&measure, value) in &window.values {
            let total = sums.entry(measure).or_default();
            total.sum += value * weight;
            total.weights += weight;
        }
    }

    let averages = sums
        .into_iter()
        .map(|(measure, total)| (measure, total.sum / total.weights));
    let count = windows.iter().map(|it| it.weight.count(None)).sum();
    measured.add_times(TimeKind::Unknown, group, times(&averages.collect(), count));
}
