//! Extracts observations from measurement files and histories for validating a simulation.

use std::collections::BTreeSet;

use edgelag_model::case::MetricName;
use edgelag_stats::{IntervalEstimate, TrialEstimate};

use crate::aliases::{FilePath, LocationAliases};
use crate::error::ReadError;
use crate::file::{MeasurementFile, MeasurementSource, sources};
use crate::history::MeasuredHistory;
use crate::measurements::{Latencies, Operation, ReadPurpose, TimeKind};
use crate::observation::Observation;
use crate::visibility::visibility;

/// Client-side measurements to validate a simulation against.
#[derive(Clone, Debug, Default)]
pub struct Observations {
    /// The observations, with location names as written in the files. Statistics that share a
    /// metric, location, operation, and row are adjacent.
    pub values: Vec<Observation>,
    /// Messages about skipped data and assumptions, with nonprinting characters escaped.
    pub warnings: Vec<String>,
    /// The subset of `warnings` about measurements omitted from `values`.
    pub omissions: Vec<String>,
}

/// Extracts observations from files parsed with [`ReadPurpose::Validation`]. An observation with no
/// location inherits one from its file's entry in `aliases` or from the file name.
///
/// # Errors
/// Fails if a file has no values that can be compared against a simulation.
pub fn observations(
    files: Vec<MeasurementFile>,
    aliases: &LocationAliases,
) -> Result<Observations, ReadError> {
    let mut result = Observations::default();
    for mut source in sources(files, aliases, ReadPurpose::Validation) {
        let mut values = source_observations(&mut source);
        if values.is_empty() {
            source
                .measurements
                .add_note("validation needs client latencies, hit ratios or stale read rates");
            return Err(source.no_usable_data_error());
        }

        if let Some(location_name) = FilePath(&source.path).location_name(aliases) {
            for value in values.iter_mut().filter(|value| value.location.is_empty()) {
                location_name.clone_into(&mut value.location);
            }
        }
        result.values.extend(values);
        result.warnings.extend(source.warnings());
        result.omissions.extend(source.omissions());
    }
    Ok(result)
}

/// Extracts a source's observations and records any assumptions in its warnings.
fn source_observations(source: &mut MeasurementSource) -> Vec<Observation> {
    let measurements = &mut source.measurements;
    let mut values = Vec::new();
    let mut assumptions = BTreeSet::new();

    if measurements
        .latencies
        .iter()
        .any(|latencies| latencies.kind == TimeKind::Service)
    {
        measurements
            .record_omission("its times are not compared, because they exclude network latency");
    }
    for times in measurements
        .latencies
        .iter()
        .filter(|latencies| latencies.kind != TimeKind::Service)
    {
        if times.kind == TimeKind::Unknown {
            assumptions.insert("edgelag assumes that clients measured these times");
        }
        if times.group.operation == Operation::Any {
            assumptions.insert("edgelag assumes that requests without an operation are reads");
        }
        values.extend(latency_observations(times));
    }

    for assumption in assumptions {
        measurements.warn(assumption);
    }
    values.extend(measurements.observations.iter().cloned());
    values
}

fn latency_observations(times: &Latencies) -> impl Iterator<Item = Observation> {
    times.values.statistics().into_iter().map(|statistic| {
        let nanos = TrialEstimate::without_variation(statistic.estimate);
        Observation {
            location: times.group.location_name.clone().unwrap_or_default(),
            operation: times.group.operation.to_op_kind().name(),
            metric: MetricName::Latency.name(),
            stat: statistic.name,
            row: times.row.clone(),
            estimate: nanos.in_unit(1e9).estimate,
        }
    })
}

/// Computes each location's stale rate and time to visibility (p50 and p90) from a history.
///
/// # Errors
/// Fails if [`visibility`] rejects the history, for example because a successful operation has no
/// version.
pub(crate) fn history_observations(history: &MeasuredHistory) -> Result<Vec<Observation>, String> {
    let mut values = Vec::new();
    for (location, reads) in visibility(history)? {
        let location = Some(location.as_str());
        if let Some(stale) = reads.stale_rate() {
            values.push(Observation::for_reads(
                MetricName::StaleRate,
                location,
                stale,
            ));
        }

        for (stat, q) in [("p50", 0.5), ("p90", 0.9)] {
            let (low, high) = reads.time_to_visibility(q);
            if let Some(delay) = estimate_between(low, high) {
                values.push(Observation {
                    stat: stat.to_owned(),
                    ..Observation::for_reads(MetricName::TVisibility, location, delay)
                });
            }
        }
    }
    Ok(values)
}

/// Estimates a value as the midpoint of its bounds, or as `low` if it's right-censored (`high` is
/// infinite). Returns `None` for the uninformative range from 0 to infinity.
fn estimate_between(low: f64, high: f64) -> Option<IntervalEstimate> {
    if low == 0.0 && high.is_infinite() {
        return None;
    }
    Some(IntervalEstimate {
        value: if high.is_finite() {
            f64::midpoint(low, high)
        } else {
            low
        },
        interval: Some((low, high)),
        trials: 1,
        n: 0,
    })
}
