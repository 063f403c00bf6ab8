//! Everything that happened in a session, and the scenario that repeats it: each client replays a
//! trace of its operations. `edgelag run` then simulates the same operations with the same results.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs::{File, create_dir};
use std::io::Write;
use std::path::{Path, PathBuf};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::json;

use super::analysis::SessionResults;
use super::log::new_file;
use super::places::Place;
use super::request::encode;
use super::session::{ReplayScenario, Session, clients_with, load_text};
use super::values::Content;
use edgelag_command::failure::CliError;
use edgelag_command::folder::write_named;
use edgelag_command::output::display_path;
use edgelag_core::base::{KeyId, Span, Time};
use edgelag_core::case::Stream;
use edgelag_core::model::workload::{ArrivalProcess, OpKind};
use edgelag_world::OutsideOperation;

/// The folder of the results, within that of a recorded session.
pub(super) const RESULTS: &str = "results";
/// Keys of `[client.NAME]` that a trace replaces.
const TRAFFIC: [&str; 6] = ["arrivals", "day", "weights", "flash", "mix", "keys"];
/// Maximum size of the traces of a session in memory, in bytes: about four million operations.
const MAX_BYTES: usize = 128 << 20;

/// The beginning of a session, usually all of it.
#[derive(Clone, Debug, Default)]
pub(super) struct Recording {
    /// The operations of each population that has any, by its position.
    traces: BTreeMap<usize, String>,
    /// The start of the last operation.
    end: Time,
    /// Whether later operations are missing.
    pub(super) is_cut: bool,
}

/// Records a session in memory and, on request, completely in a folder.
#[derive(Debug, Default)]
pub(super) struct Recorder {
    pub(super) recording: Recording,
    /// The name in traces of each namespace's keys, and all these names.
    keys: (BTreeMap<(usize, KeyId), String>, BTreeSet<String>),
    folder: Option<Folder>,
}

/// The files of a recorded session, which grow with it.
#[derive(Debug)]
struct Folder {
    path: PathBuf,
    values: File,
    traces: BTreeMap<usize, File>,
    end: Time,
}

fn trace_name(population: usize) -> String {
    format!("operations-{population}.csv")
}

/// The number of columns in the trace of a population.
fn columns(session: &Session, population: usize) -> usize {
    let clients = &session.case.populations[population];
    let has_cache = session.case.namespaces[clients.namespace].edge.is_some();
    if clients.is_outside() {
        5 + usize::from(has_cache)
    } else {
        3
    }
}

fn header(session: &Session, population: usize) -> String {
    ["time", "key", "location", "operation", "expires", "ttl"][..columns(session, population)]
        .join(",")
        + "\n"
}

/// The scenario whose populations at these positions replay their traces, until `end` if that is
/// known.
fn scenario_text(
    session: &Session,
    replayed: &BTreeSet<usize>,
    end: Option<Time>,
) -> Result<String, CliError> {
    let load = |settings: &[String]| load_text(&session.text, settings, &session.files);
    // Faults and bursts after the session would be errors with a shorter horizon.
    let short =
        end.and_then(|end| load(&[format!("horizon={}s", end.as_secs_f64().ceil() + 1.0)]).ok());
    let scenario = short.map_or_else(|| load(&[]), Ok)?;
    let mut populations: Vec<_> = session.case.populations.iter().enumerate().collect();
    // Keys are numbered in the order of the traces. All keys are first used from outside.
    populations.sort_by_key(|(_, clients)| !clients.is_outside());
    let mut tables = toml::Table::new();
    for (at, clients) in populations {
        let is_loop = |stream: &Stream| matches!(stream.process, ArrivalProcess::Closed { .. });
        let trace = format!(
            "trace = {{ file = \"{}\", unit = \"ns\", start = \"0\" }}",
            trace_name(at)
        );
        let table = match replayed.contains(&at) {
            true => clients_with(&scenario, clients, &TRAFFIC, &trace),
            // The replay repeats closed loops by itself.
            false if clients.streams.iter().any(is_loop) => {
                clients_with(&scenario, clients, &[], "")
            }
            false => clients_with(&scenario, clients, &TRAFFIC, "arrivals.poisson = \"0/s\""),
        };
        tables.insert(clients.name.clone(), table);
    }
    let mut document: toml::Table = scenario.resolved.parse().map_err(CliError::user)?;
    document.insert("client".to_owned(), tables.into());
    Ok(document.to_string())
}

impl Recording {
    /// The scenario that repeats the recording.
    pub(super) fn replay(self, session: &Session) -> Result<ReplayScenario, CliError> {
        let text = scenario_text(
            session,
            &self.traces.keys().copied().collect(),
            Some(self.end),
        )?;
        let mut files = session.files.clone();
        files.extend(
            self.traces
                .into_iter()
                .map(|(at, trace)| (trace_name(at), trace.into_bytes().into())),
        );
        Ok(ReplayScenario {
            scenario: load_text(&text, &[], &files)?,
            files,
        })
    }

    /// Writes the results of the recording into the folder of a recorded session.
    pub(super) fn write_results(self, session: &Session, folder: &Path) -> Result<(), CliError> {
        SessionResults::of(&self.replay(session)?, folder)?.write(&folder.join(RESULTS))
    }
}

impl Recorder {
    /// Creates a recorder with a new folder.
    pub(super) fn in_folder(path: &Path, session: &Session) -> Result<Recorder, CliError> {
        if let Some((name, _)) = session.files.first() {
            let problem =
                format!("`--record` does not support scenarios that name files, such as `{name}`");
            return Err(CliError::user(problem));
        }
        create_dir(path)
            .map_err(|error| CliError::io(format!("creating {}", display_path(path)), &error))?;
        let values = new_file(&path.join("values.jsonl"))?;
        let folder = Folder {
            path: path.to_owned(),
            values,
            traces: BTreeMap::new(),
            end: Time::ZERO,
        };
        Ok(Recorder {
            folder: Some(folder),
            ..Recorder::default()
        })
    }

    /// Gives the number of a key a name in traces, unless it has one. A number keeps it if another
    /// key gets the number.
    pub(super) fn name(&mut self, session: &Session, place: &Place, key: &str, number: KeyId) {
        let (by_number, all) = &mut self.keys;
        by_number
            .entry((place.namespace.index(), number))
            .or_insert_with(|| {
                // Encoded keys contain no characters with a meaning in CSV files, and neither `/`
                // nor `@`.
                let name = if place.name == session.case.namespaces[place.namespace].name {
                    encode(key)
                } else {
                    format!("{}/{}", encode(&place.name), encode(key))
                };
                if all.insert(name.clone()) {
                    name
                } else {
                    format!("{name}@{}", number.0)
                }
            });
    }

    /// Adds operations in order of time, with those of simulated clients.
    pub(super) fn add(
        &mut self,
        session: &Session,
        operations: Vec<(Time, OutsideOperation)>,
    ) -> Result<(), CliError> {
        let Some(&(end, _)) = operations.last() else {
            return Ok(());
        };
        let mut rows: BTreeMap<usize, String> = BTreeMap::new();
        for (
            at,
            OutsideOperation {
                population,
                location,
                key,
                kind,
                ttl,
                expires,
            },
        ) in operations
        {
            let (rows, columns) = (
                rows.entry(population.index()).or_default(),
                columns(session, population.index()),
            );
            let key = &self.keys.0[&(session.case.populations[population].namespace.index(), key)];
            let _ = write!(
                rows,
                "{},{key},{}",
                at.as_nanos(),
                session.location(location)
            );
            if columns > 3 {
                let seconds = |ttl: Option<Span>| {
                    ttl.map_or_else(String::new, |ttl| ttl.as_secs_f64().to_string())
                };
                let kind = if kind == OpKind::Update {
                    OpKind::Write
                } else {
                    kind
                };
                let cells = [kind.name().to_owned(), seconds(expires), seconds(ttl)];
                let _ = write!(rows, ",{}", cells[..columns - 3].join(","));
            }
            rows.push('\n');
        }
        let recording = &mut self.recording;
        recording.is_cut |= recording.traces.values().map(String::len).sum::<usize>() > MAX_BYTES;
        for (at, rows) in rows {
            if !recording.is_cut {
                recording
                    .traces
                    .entry(at)
                    .or_insert_with(|| header(session, at))
                    .push_str(&rows);
                recording.end = end;
            }
            self.folder
                .iter_mut()
                .try_for_each(|folder| folder.add(session, at, &rows, end))?;
        }
        Ok(())
    }

    /// Adds a value that was put as one line. Values that are not text are in Base64.
    pub(super) fn add_value(
        &mut self,
        session: &Session,
        at: Time,
        (place, key): (&Place, &str),
        content: &Content,
    ) -> Result<(), CliError> {
        let Some(folder) = &self.folder else {
            return Ok(());
        };
        let (value, is_binary) = match std::str::from_utf8(&content.bytes) {
            Ok(text) => (text.to_owned(), false),
            Err(_) => (BASE64_STANDARD.encode(&content.bytes), true),
        };
        let mut entry = json!({
            "time": at.as_nanos(),
            "namespace": place.name,
            "location": session.location(place.location),
            "key": key,
            "value": value,
            "base64": is_binary,
        });
        if let Some(metadata) = &content.metadata {
            entry["metadata"] = serde_json::from_str(metadata).unwrap_or_else(|_| json!(metadata));
        }
        folder.append(&folder.values, &format!("{entry}\n"))
    }

    /// Lets the scenario in the folder end with the last operation.
    pub(super) fn finish(self, session: &Session) -> Result<Recording, CliError> {
        self.folder
            .iter()
            .try_for_each(|folder| folder.write_scenario(session, Some(folder.end)))?;
        Ok(self.recording)
    }
}

impl Folder {
    /// Adds rows to a trace. The scenario names each trace from its start, so a killed server
    /// leaves a complete folder.
    fn add(
        &mut self,
        session: &Session,
        population: usize,
        rows: &str,
        end: Time,
    ) -> Result<(), CliError> {
        self.end = end;
        if let Some(file) = self.traces.get(&population) {
            return self.append(file, rows);
        }
        let file = new_file(&self.path.join(trace_name(population)))?;
        self.append(&file, &(header(session, population) + rows))?;
        self.traces.insert(population, file);
        self.write_scenario(session, None)
    }

    fn append(&self, mut file: &File, text: &str) -> Result<(), CliError> {
        file.write_all(text.as_bytes())
            .map_err(|error| self.error(&error))
    }

    fn write_scenario(&self, session: &Session, end: Option<Time>) -> Result<(), CliError> {
        let text = scenario_text(session, &self.traces.keys().copied().collect(), end)?;
        let written = write_named(&self.path.join("scenario.toml"), |file| {
            file.write_all(text.as_bytes())
        });
        written.map_err(|error| self.error(&error))
    }

    fn error(&self, error: &std::io::Error) -> CliError {
        CliError::io(format!("writing into {}", display_path(&self.path)), error)
    }
}
