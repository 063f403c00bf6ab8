//! Extracts latency histograms from OpenTelemetry metric exports.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;
use serde::Deserialize;

use super::common::{Attributes, EnumValue, Integer, Resource};
use crate::distribution::Frequency;
use crate::error::FormatError;
use crate::histograms::{Histogram, Histograms};
use crate::measurements::{Measurements, Operation, RequestGroup};
use crate::outcome::{CacheStatus, Outcome};
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::text::number::{MICROSECOND, MILLISECOND, SECOND, is_amount};
use crate::text::{SkipReason, excerpt, json};

pub(in crate::formats) const FORMAT: Format = Format {
    name: "OpenTelemetry metrics",
    recognizes: |text| json::has_key(text, "resourceMetrics"),
    read,
};

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Batch {
    resource_metrics: Vec<ResourceMetrics>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ResourceMetrics {
    #[serde(default)]
    resource: Resource,
    scope_metrics: Vec<ScopeMetrics>,
}

#[derive(Deserialize)]
struct ScopeMetrics {
    #[serde(default)]
    metrics: Vec<Metric>,
}

#[derive(Deserialize)]
struct Metric {
    #[serde(default)]
    name: String,
    #[serde(default)]
    unit: String,
    histogram: Option<HistogramData>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct HistogramData {
    #[serde(default)]
    data_points: Vec<DataPoint>,
    aggregation_temporality: Option<EnumValue>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct DataPoint {
    #[serde(default)]
    attributes: Attributes,
    #[serde(default)]
    start_time_unix_nano: Integer,
    sum: Option<f64>,
    /// One count per bound, plus one for the overflow bucket.
    #[serde(default)]
    bucket_counts: Vec<Integer>,
    #[serde(default)]
    explicit_bounds: Vec<f64>,
}

/// Identifies a cumulative time series, in which each data point supersedes the previous one. A
/// process restart changes `start` and so creates a new series.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Series {
    /// The resource's ID in `Export::resources`.
    resource: usize,
    attributes: Attributes,
    start: Integer,
}

/// Parser state that accumulates histograms for the first latency metric in the file.
struct Export {
    metric: Option<String>,
    other_metrics: BTreeSet<String>,
    resources: BTreeMap<Attributes, usize>,
    deltas: Histograms,
    latest: BTreeMap<Series, Histogram>,
}

fn read(input: &Input) -> Result<ParsedFile, FormatError> {
    let mut export = Export {
        metric: None,
        other_metrics: BTreeSet::new(),
        resources: BTreeMap::new(),
        deltas: Histograms::new(input.purpose),
        latest: BTreeMap::new(),
    };
    let lines = json::read_values(input.text, |batch| export.add_batch(&batch))?;

    let mut measurements = Measurements::default();
    match &export.metric {
        Some(name) => measurements.add_note(format!("times come from `{}`", excerpt(name))),
        None => measurements.add_note("no histogram has explicit bounds and a unit of time"),
    }
    if !export.other_metrics.is_empty() {
        let names = export.other_metrics.iter().map(|name| excerpt(name));
        measurements.record_omission(format!(
            "only the first latency histogram is used, not {}",
            names.take(5).join(", ")
        ));
    }

    let mut histograms = export.deltas;
    for histogram in export.latest.into_values() {
        histograms.add(histogram);
    }
    histograms.add_to(&mut measurements, None);
    Ok(ParsedFile::new(lines, measurements))
}

impl Export {
    fn add_batch(&mut self, batch: &Batch) -> Result<(), SkipReason> {
        let mut has_latencies = false;
        for sender in &batch.resource_metrics {
            let next_index = self.resources.len();
            let attributes = sender.resource.attributes.clone();
            let index = *self.resources.entry(attributes).or_insert(next_index);
            let location_name = sender.resource.location_name().map(excerpt);

            for metric in sender.scope_metrics.iter().flat_map(|scope| &scope.metrics) {
                has_latencies |= self.add_metric(metric, index, location_name.as_deref())?;
            }
        }

        if has_latencies {
            Ok(())
        } else {
            Err(SkipReason::Unneeded("other metrics"))
        }
    }

    /// Records `metric`'s data points if it is the file's latency metric, and returns whether it
    /// is. The latency metric is the first histogram with a time unit.
    fn add_metric(
        &mut self,
        metric: &Metric,
        resource: usize,
        location_name: Option<&str>,
    ) -> Result<bool, SkipReason> {
        let (Some(data), Some(unit)) = (&metric.histogram, metric.nanos_per_unit()) else {
            return Ok(false);
        };
        if *self.metric.get_or_insert_with(|| metric.name.clone()) != metric.name {
            self.other_metrics.insert(metric.name.clone());
            return Ok(false);
        }

        let temporality = data.aggregation_temporality.as_ref();
        let is_delta =
            temporality.is_some_and(|value| value.is(1, "AGGREGATION_TEMPORALITY_DELTA"));
        for point in &data.data_points {
            let histogram = point.histogram(location_name, unit)?;
            if is_delta {
                self.deltas.add(histogram);
                continue;
            }
            let series = Series {
                resource,
                attributes: point.attributes.clone(),
                start: point.start_time_unix_nano,
            };
            self.latest.insert(series, histogram);
        }
        Ok(true)
    }
}

impl Metric {
    /// Returns nanoseconds per unit, or `None` for non-time metrics such as sizes and counts.
    fn nanos_per_unit(&self) -> Option<f64> {
        match self.unit.as_str() {
            "s" | "seconds" => Some(SECOND),
            "ms" | "milliseconds" => Some(MILLISECOND),
            "us" | "microseconds" => Some(MICROSECOND),
            "ns" | "nanoseconds" => Some(1.0),
            "" if self.name.ends_with("seconds") => Some(SECOND),
            _ => None,
        }
    }
}

impl DataPoint {
    fn histogram(&self, location_name: Option<&str>, unit: f64) -> Result<Histogram, SkipReason> {
        let bounds = &self.explicit_bounds;
        let has_valid_bounds =
            bounds.is_sorted() && bounds.iter().all(|bound| is_amount(bound * unit));
        if !has_valid_bounds || self.bucket_counts.len() != bounds.len() + 1 {
            return Err(SkipReason::unreadable(
                "a histogram's counts do not match its bounds",
            ));
        }

        let mut buckets = Vec::new();
        let bounds = bounds.iter().chain([&f64::INFINITY]);
        for (bound, count) in bounds.zip(&self.bucket_counts) {
            let count = count
                .unsigned()
                .ok_or(SkipReason::unreadable("a count is negative"))?;
            buckets.push(Frequency {
                value: bound * unit,
                count: count as f64,
            });
        }

        let method = self.attributes.text(&[
            "http.request.method",
            "http.method",
            "db.operation.name",
            "rpc.method",
        ]);
        let status = self.attributes.status();
        let cache = self
            .attributes
            .text(&["cache", "cache.status", "cache_status"]);
        Ok(Histogram {
            group: RequestGroup::new(
                location_name,
                method.map_or(Operation::Any, Operation::from_name),
            ),
            outcome: status.map(Outcome::from_status),
            cache: cache.and_then(CacheStatus::parse),
            buckets,
            sum: self.sum.map(|sum| sum * unit).filter(|sum| sum.is_finite()),
        })
    }
}
