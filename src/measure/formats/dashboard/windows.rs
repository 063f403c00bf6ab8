//! Turns dashboard rows into measurements. Each row covers a time window, an instance, or both.
//!
//! Calibration averages the rows, while validation compares each row with the simulation. Request
//! rates are summed across instances: if two servers each report 50/s for the same timestamp, the
//! total is 100/s.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use edgelag_model::case::MetricName;
use edgelag_model::workload::parse_date_time;

use crate::distribution::{Distribution, Quantile};
use crate::error::FormatError;
use crate::measurements::{
    Latencies, Measurements, Operation, ReadPurpose, RequestGroup, TimeKind, Traffic,
};
use crate::observation::{Observation, point_estimate, proportion_estimate};
use crate::text::number::{SECOND, mean_far_from_median, rounded};
use crate::text::{SkipReason, excerpt};

/// A metric that can be imported from a dashboard.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum DashboardMetric {
    /// A latency percentile, in nanoseconds. The field is the quantile level in parts per million,
    /// so p99 is 990,000.
    Percentile(u32),
    /// Mean latency, in nanoseconds.
    Mean,
    StaleRate,
    HitRatio,
    ErrorRate,
    /// Origin load, in requests per second.
    OriginRequests,
}

impl DashboardMetric {
    const MILLION: f64 = 1e6;

    pub(super) fn percentile(q: f64) -> DashboardMetric {
        DashboardMetric::Percentile((q * DashboardMetric::MILLION).round() as u32)
    }
}

/// The request volume that a window's metrics were computed from.
#[derive(Clone, Copy, Default)]
pub(super) enum Weight {
    Count(f64),
    /// Requests per second.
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

    /// Returns the request count, if known. Converting a rate to a count requires `seconds`, the
    /// window length.
    fn count(self, seconds: Option<f64>) -> Option<f64> {
        match self {
            Weight::Count(count) => Some(count),
            Weight::Rate(_) | Weight::Unknown => Some(self.rate()? * seconds?),
        }
    }
}

/// One row's metrics for one request group. String fields are empty if the row omits them.
#[derive(Clone, Default)]
pub(super) struct Window {
    pub(super) date: String,
    pub(super) instance: String,
    /// The raw operation name. It distinguishes methods that share a request group, such as `GET`
    /// and `HEAD`.
    pub(super) method: String,
    pub(super) values: BTreeMap<DashboardMetric, f64>,
    pub(super) weight: Weight,
    /// Whether another window from the same row already accounts for these requests. If so, this
    /// window adds nothing to the request rate.
    pub(super) repeats_traffic: bool,
}

impl Window {
    /// Rejects decreasing percentiles, which indicate swapped columns or mismatched units. Also
    /// rejects nonzero metrics in a window with no requests.
    pub(super) fn validate(&self) -> Result<(), SkipReason> {
        let percentiles = self
            .values
            .range(..DashboardMetric::Mean)
            .map(|(_, nanos)| nanos);
        if !percentiles.is_sorted() {
            return Err(SkipReason::unreadable("a percentile is below a lower one"));
        }
        if self.is_idle() && self.values.values().any(|&value| value > 0.0) {
            return Err(SkipReason::unreadable(
                "the row has values, but no requests",
            ));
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

    /// Builds a label that identifies this window within its group. Uses the date and instance, or
    /// the position `nth` if both are missing.
    fn label(&self, nth: usize) -> String {
        match format!("{} {}", self.date, self.instance).trim() {
            "" => format!("#{nth}"),
            label => excerpt(label),
        }
    }
}

#[derive(Default)]
pub(super) struct Windows {
    by_group: BTreeMap<RequestGroup, Vec<Window>>,
}

impl Windows {
    pub(super) fn add(&mut self, group: RequestGroup, window: Window) {
        self.by_group.entry(group).or_default().push(window);
    }

    pub(super) fn add_to(
        self,
        measurements: &mut Measurements,
        purpose: ReadPurpose,
    ) -> Result<(), FormatError> {
        if purpose == ReadPurpose::Calibration {
            self.add_traffic(measurements)?;
        }

        for (group, mut windows) in self.by_group {
            let seconds = seconds_per_window(&windows);
            windows.retain(|window| !window.is_idle() && !window.values.is_empty());
            match purpose {
                ReadPurpose::Calibration => add_averages(group, &windows, measurements),
                ReadPurpose::Validation => add_per_window(&group, &windows, seconds, measurements)?,
            }
        }
        Ok(())
    }

    fn add_traffic(&self, measurements: &mut Measurements) -> Result<(), FormatError> {
        let mut traffic = Traffic::for_rates();
        for (group, windows) in &self.by_group {
            let rates: Vec<f64> = sums_by_date(windows, Window::traffic)?
                .into_values()
                .collect();
            if let Some(averages) = mean_far_from_median(&rates) {
                measurements.warn(format!(
                    "the traffic is uneven: the mean of the rows is {}/s, but the median is {}/s",
                    rounded(averages.mean),
                    rounded(averages.median)
                ));
            }

            let mut rate = rates.iter().sum::<f64>() / rates.len().max(1) as f64;
            // Rows for `Operation::Any` include reads and writes. The read and write groups were
            // added earlier in this loop, so subtract their rates to avoid double counting.
            if group.operation == Operation::Any
                && let Some(counts) = traffic.by_location.get(&group.location_name)
            {
                rate = (rate - counts.total()).max(0.0);
            }
            traffic.add(group.clone(), rate);
        }
        measurements.traffic = Some(traffic);
        Ok(())
    }
}

/// Sums `rate` across windows that share a timestamp.
fn sums_by_date(
    windows: &[Window],
    rate: impl Fn(&Window) -> Option<f64>,
) -> Result<BTreeMap<&str, f64>, FormatError> {
    let mut sums = BTreeMap::new();
    let mut series: BTreeMap<_, BTreeSet<&str>> = BTreeMap::new();
    for (window, rate) in windows
        .iter()
        .filter_map(|window| Some((window, rate(window)?)))
    {
        *sums.entry(window.date.as_str()).or_default() += rate;

        let dates = series
            .entry((&window.instance, &window.method))
            .or_default();
        if !dates.insert(&window.date) {
            return Err(FormatError::Invalid(
                "several rows have a rate for the same requests; add a column `instance` to sum \
                 them, or `time` to average them"
                    .to_owned(),
            ));
        }
    }

    // Summing rates across instances requires aligned timestamps. Instances can join and leave, so
    // require only that one series covers every timestamp.
    if series.len() > 1 && series.values().all(|dates| dates.len() < sums.len()) {
        let problem = "its instances have different times, so their rates can't be added";
        return Err(FormatError::Invalid(problem.to_owned()));
    }
    Ok(sums)
}

/// Estimates the window length as the smallest gap between timestamps. Returns `None` with fewer
/// than two distinct timestamps.
fn seconds_per_window(windows: &[Window]) -> Option<f64> {
    let dates = windows
        .iter()
        .filter_map(|window| parse_date_time(window.date.as_bytes()));
    let gaps = dates
        .sorted()
        .dedup()
        .tuple_windows()
        .map(|(earlier, later)| later - earlier);
    Some(gaps.min()? as f64 / SECOND)
}

fn add_per_window(
    group: &RequestGroup,
    windows: &[Window],
    seconds: Option<f64>,
    measurements: &mut Measurements,
) -> Result<(), FormatError> {
    let location_name = group.location_name.as_deref();
    for (nth, window) in (1..).zip(windows) {
        let row = (windows.len() > 1).then(|| window.label(nth));
        let count = window.weight.count(seconds);

        for (dashboard_metric, &fraction) in &window.values {
            let metric = match dashboard_metric {
                DashboardMetric::StaleRate => MetricName::StaleRate,
                DashboardMetric::HitRatio => MetricName::HitRatio,
                DashboardMetric::ErrorRate => MetricName::ErrorRate,
                DashboardMetric::Percentile(_)
                | DashboardMetric::Mean
                | DashboardMetric::OriginRequests => continue,
            };
            measurements.observations.push(Observation {
                operation: group.operation.to_op_kind().name(),
                row: row.clone(),
                ..Observation::for_reads(
                    metric,
                    location_name,
                    proportion_estimate(fraction, count),
                )
            });
        }
        measurements
            .latencies
            .extend(
                latency_distribution(&window.values, count).map(|values| Latencies {
                    kind: TimeKind::Unknown,
                    group: group.clone(),
                    row,
                    values,
                }),
            );
    }

    let origin_requests = sums_by_date(windows, |window| {
        window.values.get(&DashboardMetric::OriginRequests).copied()
    })?;
    for (date, &rate) in &origin_requests {
        let estimate = point_estimate(rate, seconds.map(|seconds| rate * seconds));
        measurements.observations.push(Observation {
            row: (origin_requests.len() > 1).then(|| excerpt(date)),
            ..Observation::for_reads(MetricName::OriginRequests, location_name, estimate)
        });
    }
    Ok(())
}

fn latency_distribution(
    values: &BTreeMap<DashboardMetric, f64>,
    count: Option<f64>,
) -> Option<Distribution> {
    let mut percentiles = Vec::new();
    for (&metric, &nanos) in values {
        if let DashboardMetric::Percentile(millionths) = metric {
            percentiles.push(Quantile::new(
                f64::from(millionths) / DashboardMetric::MILLION,
                nanos,
            ));
        }
    }
    Distribution::from_percentiles(
        percentiles,
        values.get(&DashboardMetric::Mean).copied(),
        count,
    )
}

#[derive(Default)]
struct WeightedSum {
    sum: f64,
    weight: f64,
}

/// Averages the windows' latency statistics and records the result.
///
/// The average is weighted by request volume only if every window has a request count or rate.
/// Otherwise, all windows count equally, since a default weight of 1 would make windows with
/// unknown volume negligible.
fn add_averages(group: RequestGroup, windows: &[Window], measurements: &mut Measurements) {
    let warning = format!(
        "the values of {} rows are averaged; for percentiles, that is an approximation",
        windows.len()
    );
    if windows.len() > 1 && !measurements.warnings.contains(&warning) {
        measurements.warn(warning);
    }

    let weights: Option<Vec<f64>> = windows
        .iter()
        .map(|window| window.weight.count(Some(1.0)))
        .collect();
    let mut sums: BTreeMap<DashboardMetric, WeightedSum> = BTreeMap::new();
    for (index, window) in windows.iter().enumerate() {
        let weight = weights.as_ref().map_or(1.0, |weights| weights[index]);
        for (&metric, value) in &window.values {
            let total = sums.entry(metric).or_default();
            total.sum += value * weight;
            total.weight += weight;
        }
    }

    let averages = sums
        .into_iter()
        .map(|(metric, total)| (metric, total.sum / total.weight));
    let count = windows.iter().map(|window| window.weight.count(None)).sum();
    measurements.add_latencies(
        TimeKind::Unknown,
        group,
        latency_distribution(&averages.collect(), count),
    );
}
