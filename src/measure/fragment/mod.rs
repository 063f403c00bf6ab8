//! Writes measurements as a part of a scenario, with comments that say what they cannot show.

mod clients;
mod keys;
mod network;
mod sites;
mod writer;

use std::collections::BTreeSet;

use crate::aliases::LocationAliases;
use crate::distribution::Unit;
use crate::error::ReadError;
use crate::file::{MeasurementFile, Source, sources, unused_aliases};
use crate::measured::Purpose;
pub(crate) use writer::toml_string;
use writer::{Writer, comment};

const INTRODUCTION: &str = "\
# Measured values, written by `edgelag calibrate`. To use them in a scenario: extends = \"FILE\"
# The scenario must add `duration`, and the namespace's `replicas` and `replication`.
";

/// A part of a scenario.
#[derive(Clone, Debug)]
pub struct Fragment {
    /// TOML, which also has the warnings as comments.
    pub text: String,
    /// What was left out or guessed. They contain no hidden characters.
    pub warnings: Vec<String>,
}

/// Writes everything that the files say, which were read for a [`Purpose::Calibration`]. `aliases`
/// gives locations to the names and addresses in them.
///
/// # Errors
/// A file has neither times nor requests that a scenario can use.
pub fn fragment(
    files: Vec<MeasurementFile>,
    aliases: &LocationAliases,
) -> Result<Fragment, ReadError> {
    let sources = sources(files, aliases, Purpose::Calibration);
    if let Some(useless) = sources.iter().find(|source| !is_usable(source)) {
        return Err(useless.nothing_usable());
    }

    let mut writer = Writer::new(aliases);
    network::write(&sources, &mut writer);
    keys::write(&sources, &mut writer);
    sites::write(&sources, &mut writer);
    clients::write(&sources, &mut writer);

    let known: BTreeSet<&str> = sources
        .iter()
        .flat_map(|it| it.measured.aliases())
        .collect();
    writer.warnings.extend(unused_aliases(aliases, &known));

    let mut text = INTRODUCTION.to_owned();
    for source in &sources {
        text += &describe(source);
    }
    if !writer.warnings.is_empty() {
        text += "#\n";
        text.extend(writer.warnings.iter().map(|warning| comment(warning)));
    }
    text += &writer.own_locations();
    text += &writer.text;

    let of_files = sources.iter().flat_map(Source::warnings);
    let warnings = of_files.chain(writer.warnings).collect();
    Ok(Fragment { text, warnings })
}

fn is_usable(source: &Source) -> bool {
    let measured = &source.measured;
    let of_requests = measured.times.iter().map(|times| &times.values);
    let of_network = measured.round_trips.iter().map(|trips| &trips.values);

    let mut all_times = of_requests.chain(of_network);
    measured.traffic.is_some() || all_times.any(|it| it.assignment("", Unit::Nanoseconds).is_some())
}

fn describe(source: &Source) -> String {
    let mut text = "#\n".to_owned();
    text += &comment(&format!("{}: {}", source.name(), source.format));

    let measured = &source.measured;
    for line in source
        .accounts
        .iter()
        .chain(&measured.warnings)
        .chain(&measured.notes)
    {
        text += &comment(&format!("- {line}"));
    }
    text
}
