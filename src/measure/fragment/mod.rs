//! Turns measurements into a TOML fragment that a scenario can extend. Comments in the output
//! explain the limitations of the data.

mod clients;
mod keys;
mod network;
mod sites;
mod writer;

use std::collections::BTreeSet;

use crate::aliases::LocationAliases;
use crate::distribution::Unit;
use crate::error::ReadError;
use crate::file::{MeasurementFile, MeasurementSource, sources, unused_aliases};
use crate::measurements::ReadPurpose;
pub(crate) use writer::toml_string;
use writer::{Writer, comment};

const PREAMBLE: &str = "\
# Measured values, written by `edgelag calibrate`. To use them in a scenario: extends = \"FILE\"
# The scenario must add `duration`, and the namespace's `replicas` and `replication`.
";

/// A partial scenario generated from measurements.
#[derive(Clone, Debug)]
pub struct Fragment {
    /// The TOML source, which includes the warnings as comments.
    pub text: String,
    /// Warnings about omitted data and guessed values. Invisible characters are escaped.
    pub warnings: Vec<String>,
}

/// Builds a scenario fragment from `files`, which must have been read with
/// [`ReadPurpose::Calibration`]. `aliases` maps names and addresses in the files to locations.
///
/// # Errors
/// Fails if a file contains neither usable latencies nor traffic.
pub fn fragment(
    files: Vec<MeasurementFile>,
    aliases: &LocationAliases,
) -> Result<Fragment, ReadError> {
    let sources = sources(files, aliases, ReadPurpose::Calibration);
    if let Some(unusable_source) = sources.iter().find(|source| !is_usable(source)) {
        return Err(unusable_source.no_usable_data_error());
    }

    let mut writer = Writer::new(aliases);
    network::write(&sources, &mut writer);
    keys::write(&sources, &mut writer);
    sites::write(&sources, &mut writer);
    clients::write(&sources, &mut writer);

    let known_names: BTreeSet<&str> = sources
        .iter()
        .flat_map(|source| source.measurements.aliasable_names())
        .collect();
    writer
        .warnings
        .extend(unused_aliases(aliases, &known_names));

    let mut text = PREAMBLE.to_owned();
    for source in &sources {
        text += &describe(source);
    }
    if !writer.warnings.is_empty() {
        text += "#\n";
        text.extend(writer.warnings.iter().map(|warning| comment(warning)));
    }
    text += &writer.render_custom_locations();
    text += &writer.text;

    let file_warnings = sources.iter().flat_map(MeasurementSource::warnings);
    let warnings = file_warnings.chain(writer.warnings).collect();
    Ok(Fragment { text, warnings })
}

fn is_usable(source: &MeasurementSource) -> bool {
    let measurements = &source.measurements;
    let latencies = measurements.latencies.iter().map(|times| &times.values);
    let round_trips = measurements.round_trips.iter().map(|trips| &trips.values);

    let mut distributions = latencies.chain(round_trips);
    measurements.traffic.is_some()
        || distributions.any(|values| values.to_toml("", Unit::Nanoseconds).is_some())
}

fn describe(source: &MeasurementSource) -> String {
    let mut text = "#\n".to_owned();
    text += &comment(&format!("{}: {}", source.name(), source.format));

    let measurements = &source.measurements;
    for line in source
        .line_summaries
        .iter()
        .chain(&measurements.warnings)
        .chain(&measurements.notes)
    {
        text += &comment(&format!("- {line}"));
    }
    text
}
