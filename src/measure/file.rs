//! Files of measurements: each is read alone, and then those of one log are joined.

use std::collections::{BTreeMap, BTreeSet};

use edgelag_base::words::pluralize;
use edgelag_scenario::text::escape;

use crate::aliases::{FilePath, LocationAliases, location};
use crate::distribution::Unit;
use crate::error::{Defect, ReadError};
use crate::formats::recognize;
use crate::measured::{Measured, Purpose, Traffic};
use crate::reading::{Input, Reading};
use crate::request_log::{Recorder, RequestLog};
use crate::text::{LineCount, decode};

/// A file of measurements that has been read.
#[derive(Debug)]
pub struct MeasurementFile {
    path: String,
    format: &'static str,
    reading: Reading,
}

impl MeasurementFile {
    /// Reads a file in any known format, which its content shows. The `path` is for messages, and
    /// for locations that the content does not name: `ping-fra-sin.txt`.
    ///
    /// # Errors
    /// The file is empty, its format is unknown, or too many of its lines cannot be read: more than
    /// a fifth for a calibration, and more than one in a thousand for a validation, where they may
    /// be the ones that decide p99.9.
    pub fn read(path: &str, bytes: &[u8], purpose: Purpose) -> Result<MeasurementFile, ReadError> {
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

    fn read_input(input: &Input) -> Result<MeasurementFile, Defect> {
        let format = recognize(input.text)?;
        let reading = (format.read)(input)?;

        let max_share = match input.purpose {
            Purpose::Calibration => 0.2,
            Purpose::Validation => 0.001,
        };
        if reading.lines.unreadable_share() > max_share {
            return Err(Defect::UnreadableLines {
                format: format.name,
                lines: reading.lines.describe_unreadable().unwrap_or_default(),
            });
        }

        Ok(MeasurementFile {
            path: input.path.0.to_owned(),
            format: format.name,
            reading,
        })
    }

    /// What became of its lines.
    pub fn lines(&self) -> &LineCount {
        &self.reading.lines
    }

    /// Servers write one log into many files. Each file of a load generator is a test of its own.
    fn part_of_log(&self) -> Option<&RequestLog> {
        let requests = self.reading.requests.as_ref();
        requests.filter(|requests| requests.recorder() != Recorder::Client)
    }
}

/// One file, or all files of one log.
pub(crate) struct Source {
    /// The path of its first file.
    pub(crate) path: String,
    pub(crate) files: usize,
    pub(crate) format: &'static str,
    /// For each file, how many lines it has, and which were not needed.
    pub(crate) accounts: Vec<String>,
    pub(crate) measured: Measured,
}

impl Source {
    /// `access.log`, or `access.log and 2 more files`.
    pub(crate) fn name(&self) -> String {
        match self.files {
            1 => self.path.clone(),
            files => format!("{} and {}", self.path, pluralize(files - 1, "more file")),
        }
    }

    /// Its warnings, each after its name, without hidden characters.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = String> {
        self.with_name(&self.measured.warnings)
    }

    /// Those of its warnings that say which measurements were left out.
    pub(crate) fn omissions(&self) -> impl Iterator<Item = String> {
        self.with_name(&self.measured.omissions)
    }

    fn with_name(&self, warnings: &[String]) -> impl Iterator<Item = String> {
        let name = self.name();
        warnings
            .iter()
            .map(move |warning| escape(&format!("{name}: {warning}")))
    }

    /// The error if nothing in it serves the purpose, with all that may explain why.
    pub(crate) fn nothing_usable(&self) -> ReadError {
        let measured = &self.measured;
        let times = measured
            .times
            .iter()
            .map(|times| times.values.describe(Unit::Nanoseconds));
        let notes = measured
            .warnings
            .iter()
            .chain(&measured.notes)
            .cloned()
            .chain(times);

        ReadError {
            file: self.name(),
            defect: Defect::NothingUsable {
                format: self.format,
                notes: notes.collect(),
            },
        }
    }
}

/// Evaluates the files, in their order. Files of the same format and location are one log.
pub(crate) fn sources(
    files: Vec<MeasurementFile>,
    aliases: &LocationAliases,
    purpose: Purpose,
) -> Vec<Source> {
    let mut groups: Vec<Vec<MeasurementFile>> = Vec::new();
    let mut group_of_log = BTreeMap::new();
    for file in files {
        let mut group = groups.len();
        if let Some(log) = file.part_of_log() {
            // Only a validation asks where a server has measured.
            let is_of_one_location =
                purpose == Purpose::Validation && log.recorder() == Recorder::Server;
            let location_name = if is_of_one_location {
                FilePath(&file.path).location_name(aliases)
            } else {
                None
            };
            let location = location_name.map(|name| location(name, aliases));
            group = *group_of_log.entry((file.format, location)).or_insert(group);
        }

        if group == groups.len() {
            groups.push(Vec::new());
        }
        groups[group].push(file);
    }

    groups
        .into_iter()
        .map(|files| evaluate(files, purpose))
        .collect()
}

/// `files` has at least one.
fn evaluate(mut files: Vec<MeasurementFile>, purpose: Purpose) -> Source {
    // Of two logs of the same requests, the one with times is kept.
    files.sort_by_key(|file| !file.part_of_log().is_some_and(RequestLog::has_times));

    let mut measured = std::mem::take(&mut files[0].reading.measured);
    let mut accounts = Vec::new();
    for file in &files {
        let prefix = if files.len() > 1 {
            format!("{}: ", file.path)
        } else {
            String::new()
        };
        let lines = file.lines();

        for warning in &file.reading.measured.warnings {
            if !measured.warnings.contains(warning) {
                measured.warn(warning);
            }
        }
        accounts.push(format!("{prefix}{}", lines.summary()));
        accounts.extend(lines.describe_unneeded());
        if let Some(unreadable) = lines.describe_unreadable() {
            measured.leave_out(format!("{prefix}{unreadable}"));
        }
    }

    let requests = match &mut files[..] {
        [only] => only.reading.requests.take(),
        several => join(several, &mut measured),
    };
    if let Some(requests) = requests {
        requests.add_to(&mut measured, purpose);
    }
    measured.traffic = measured.traffic.take().filter(Traffic::has_rate);

    Source {
        path: files[0].path.clone(),
        files: files.len(),
        format: files[0].format,
        accounts,
        measured,
    }
}

fn join(files: &[MeasurementFile], measured: &mut Measured) -> Option<RequestLog> {
    let parts: Vec<&RequestLog> = files
        .iter()
        .filter_map(MeasurementFile::part_of_log)
        .collect();
    let (whole, repeated) = RequestLog::join(parts.first()?.recorder(), &parts);

    for (file, repeated) in files.iter().zip(repeated) {
        if repeated > 0 {
            measured.warn(format!(
                "{} of {} are also in another file, and count once",
                pluralize(repeated, "request"),
                file.path
            ));
        }
    }
    Some(whole)
}

/// Warnings about the names in `aliases` that are not among the `known` ones. A mistyped address
/// would otherwise change nothing, without a word.
pub(crate) fn unused_aliases(aliases: &LocationAliases, known: &BTreeSet<&str>) -> Vec<String> {
    let unused = aliases.keys().filter(|name| !known.contains(name.as_str()));
    unused
        .map(|name| format!("--location: the files don't mention `{}`", escape(name)))
        .collect()
}
