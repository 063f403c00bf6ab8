//! Parses measurement files individually, then merges those that belong to the same log.

use std::collections::{BTreeMap, BTreeSet};

use edgelag_base::words::pluralize;
use edgelag_scenario::text::escape;

use crate::aliases::{FilePath, LocationAliases, resolve_location};
use crate::distribution::Unit;
use crate::error::{FormatError, ReadError};
use crate::formats::recognize;
use crate::measurements::{Measurements, ReadPurpose, Traffic};
use crate::parsed_file::{Input, ParsedFile};
use crate::request_log::{LogOrigin, RequestLog};
use crate::text::{LineCount, decode};

/// A parsed measurement file.
#[derive(Debug)]
pub struct MeasurementFile {
    path: String,
    format: &'static str,
    contents: ParsedFile,
}

impl MeasurementFile {
    /// Parses `bytes`, detecting the format from the contents. `path` appears in messages. If the
    /// contents name no locations, they come from the file name, as in `ping-fra-sin.txt`.
    ///
    /// # Errors
    /// Fails if the file is empty, is malformed, has an unknown format, or has too many unreadable
    /// lines. The limit is 20% for calibration but only 0.1% for validation, where the missing
    /// lines could determine p99.9.
    pub fn read(
        path: &str,
        bytes: &[u8],
        purpose: ReadPurpose,
    ) -> Result<MeasurementFile, ReadError> {
        let input = Input {
            text: &decode(bytes),
            path: FilePath(path),
            purpose,
        };
        MeasurementFile::read_input(&input).map_err(|defect| ReadError {
            file: path.to_owned(),
            defect,
        })
    }

    fn read_input(input: &Input) -> Result<MeasurementFile, FormatError> {
        let format = recognize(input.text)?;
        let contents = (format.read)(input)?;

        let max_unreadable_fraction = match input.purpose {
            ReadPurpose::Calibration => 0.2,
            ReadPurpose::Validation => 0.001,
        };
        if contents.lines.unreadable_fraction() > max_unreadable_fraction {
            return Err(FormatError::UnreadableLines {
                format: format.name,
                lines: contents.lines.describe_unreadable().unwrap_or_default(),
            });
        }

        Ok(MeasurementFile {
            path: input.path.0.to_owned(),
            format: format.name,
            contents,
        })
    }

    /// Returns the counts of parsed and skipped lines.
    pub fn lines(&self) -> &LineCount {
        &self.contents.lines
    }

    /// Returns the file's requests if they may be a segment of a larger log. Servers split logs
    /// across files, whereas each load generator file is an independent test.
    fn log_segment(&self) -> Option<&RequestLog> {
        let requests = self.contents.requests.as_ref();
        requests.filter(|requests| requests.origin() != LogOrigin::Client)
    }
}

/// Measurements from a single file or a multi-file log.
pub(crate) struct MeasurementSource {
    /// The file path. A multi-file log uses its first file.
    pub(crate) path: String,
    pub(crate) file_count: usize,
    pub(crate) format: &'static str,
    /// Per-file summaries of line counts and ignored lines.
    pub(crate) line_summaries: Vec<String>,
    pub(crate) measurements: Measurements,
}

impl MeasurementSource {
    /// Returns a display name, such as `access.log` or `access.log and 2 more files`.
    pub(crate) fn name(&self) -> String {
        match self.file_count {
            1 => self.path.clone(),
            files => format!("{} and {}", self.path, pluralize(files - 1, "more file")),
        }
    }

    /// Returns the warnings, escaped and prefixed with the source name.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = String> {
        self.prefix_with_name(&self.measurements.warnings)
    }

    /// Returns only the warnings about omitted measurements.
    pub(crate) fn omissions(&self) -> impl Iterator<Item = String> {
        self.prefix_with_name(&self.measurements.omissions)
    }

    fn prefix_with_name(&self, warnings: &[String]) -> impl Iterator<Item = String> {
        let name = self.name();
        warnings
            .iter()
            .map(move |warning| escape(&format!("{name}: {warning}")))
    }

    /// Builds the error for a source with no usable data, attaching its warnings, notes, and
    /// latency summaries as diagnostics.
    pub(crate) fn no_usable_data_error(&self) -> ReadError {
        let measurements = &self.measurements;
        let times = measurements
            .latencies
            .iter()
            .map(|times| times.values.describe(Unit::Nanoseconds));
        let notes = measurements
            .warnings
            .iter()
            .chain(&measurements.notes)
            .cloned()
            .chain(times);

        ReadError {
            file: self.name(),
            defect: FormatError::NothingUsable {
                format: self.format,
                notes: notes.collect(),
            },
        }
    }
}

/// Groups files into sources, preserving input order. Log segments with the same format merge into
/// one source. For validation, server logs must also share a location.
pub(crate) fn sources(
    files: Vec<MeasurementFile>,
    aliases: &LocationAliases,
    purpose: ReadPurpose,
) -> Vec<MeasurementSource> {
    let mut groups: Vec<Vec<MeasurementFile>> = Vec::new();
    let mut group_by_log = BTreeMap::new();
    for file in files {
        let mut group = groups.len();
        if let Some(log) = file.log_segment() {
            // A server's location only matters for validation.
            let split_by_location =
                purpose == ReadPurpose::Validation && log.origin() == LogOrigin::Server;
            let location_name = if split_by_location {
                FilePath(&file.path).location_name(aliases)
            } else {
                None
            };
            let location = location_name.map(|name| resolve_location(name, aliases));
            group = *group_by_log.entry((file.format, location)).or_insert(group);
        }

        if group == groups.len() {
            groups.push(Vec::new());
        }
        groups[group].push(file);
    }

    groups
        .into_iter()
        .map(|files| build_source(files, purpose))
        .collect()
}

/// Combines `files`, which must not be empty, into one source.
fn build_source(mut files: Vec<MeasurementFile>, purpose: ReadPurpose) -> MeasurementSource {
    // Put logs that record latencies first, so deduplication keeps the copy of a request that has a
    // latency.
    files.sort_by_key(|file| !file.log_segment().is_some_and(RequestLog::has_latencies));

    let mut measurements = std::mem::take(&mut files[0].contents.measurements);
    let mut line_summaries = Vec::new();
    for file in &files {
        let prefix = if files.len() > 1 {
            format!("{}: ", file.path)
        } else {
            String::new()
        };
        let lines = file.lines();

        for warning in &file.contents.measurements.warnings {
            if !measurements.warnings.contains(warning) {
                measurements.warn(warning);
            }
        }
        line_summaries.push(format!("{prefix}{}", lines.summary()));
        line_summaries.extend(lines.describe_unneeded());
        if let Some(unreadable) = lines.describe_unreadable() {
            measurements.record_omission(format!("{prefix}{unreadable}"));
        }
    }

    let requests = match &mut files[..] {
        [only] => only.contents.requests.take(),
        segments => merge_logs(segments, &mut measurements),
    };
    if let Some(requests) = requests {
        requests.add_to(&mut measurements, purpose);
    }
    measurements.traffic = measurements.traffic.take().filter(Traffic::has_rate);

    MeasurementSource {
        path: files[0].path.clone(),
        file_count: files.len(),
        format: files[0].format,
        line_summaries,
        measurements,
    }
}

fn merge_logs(files: &[MeasurementFile], measurements: &mut Measurements) -> Option<RequestLog> {
    let segments: Vec<&RequestLog> = files
        .iter()
        .filter_map(MeasurementFile::log_segment)
        .collect();
    let (merged_log, duplicate_counts) = RequestLog::merge(segments.first()?.origin(), &segments);

    for (file, duplicates) in files.iter().zip(duplicate_counts) {
        if duplicates > 0 {
            measurements.warn(format!(
                "{} of {} are also in another file, and count once",
                pluralize(duplicates, "request"),
                file.path
            ));
        }
    }
    Some(merged_log)
}

/// Returns a warning for each alias that isn't in `known_names`, so a mistyped address isn't
/// silently ignored.
pub(crate) fn unused_aliases(
    aliases: &LocationAliases,
    known_names: &BTreeSet<&str>,
) -> Vec<String> {
    let unused = aliases
        .keys()
        .filter(|name| !known_names.contains(name.as_str()));
    unused
        .map(|name| format!("--location: the files don't mention `{}`", escape(name)))
        .collect()
}
