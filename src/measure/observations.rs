//! What files and histories have measured that a simulation can predict.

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

/// What clients have measured.
#[derive(Clone, Debug, Default)]
pub struct Observations {
    /// Locations are named as in the files. Values that are alike follow each other.
    pub values: Vec<Observation>,
    /// What was left out or assumed. They contain no hidden characters.
    pub warnings: Vec<String>,
    /// Those of the warnings that say which measurements are not among the values.
    pub omissions: Vec<String>,
}

/// The values of files that were read for a [`ReadPurpose::Validation`]. A file without locations has
/// the location in its name, or the one that `aliases` gives to its name.
///
/// # Errors
/// A file has nothing to compare.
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

/// Adds what it assumes to the warnings of the source.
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

/// What the reads at each location of a history saw of its writes.
///
/// # Errors
/// An operation has no version; see [`visibility`].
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

/// `None` if the bounds say nothing.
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
