//! Records and replays sessions, so that stale reads can be explained after the fact.
//!
//! The recorder writes each client group's operations to a CSV trace. A scenario driven by those
//! traces reproduces the session's responses.

use std::collections::{BTreeMap, BTreeSet};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use edgelag_base::{ClientGroupIx, Duration, KeyId, NamespaceIx, Time};
use edgelag_cli::failure::CliError;
use edgelag_model::case::ClientGroup;
use edgelag_model::workload::{ArrivalProcess, OpKind};
use edgelag_scenario::Scenario;
use edgelag_sim::ExternalOperation;

use super::resources::MemoryLimit;
use crate::scenario::{EntryPoint, Files, ServedScenario, patched_client_table};

/// Workload keys in `[client.NAME]` that a trace replaces.
const TRAFFIC_SETTINGS: [&str; 9] = [
    "reads", "writes", "updates", "deletes", "arrivals", "day", "flash", "mix", "keys",
];
/// Memory budget for one session's traces, enough for about four million operations.
const MAX_BYTES: usize = 128 << 20;
/// CSV column names. Each client group's trace uses a prefix of this list.
const COLUMNS: [&str; 6] = ["time", "key", "location", "operation", "expires", "ttl"];

/// A session's operation history. The history is complete unless a memory limit stopped the
/// recorder early.
#[derive(Clone, Debug, Default)]
pub(crate) struct Recording {
    /// CSV traces, keyed by client group index. Groups with no recorded operations are omitted.
    traces: BTreeMap<usize, String>,
    /// Start time of the last recorded operation.
    end: Time,
}

/// A scenario that reproduces a session, plus the files it references.
pub(crate) struct Replay {
    pub(crate) scenario: Scenario,
    pub(crate) files: Files,
}

impl Recording {
    /// Returns `true` if the recording includes operations that started at `time`.
    pub(super) fn covers(&self, time: Time) -> bool {
        time <= self.end
    }

    /// Converts the recording into a runnable scenario and its trace files.
    pub(crate) fn into_replay(self, served: &ServedScenario) -> Result<Replay, CliError> {
        let text = self.scenario_toml(served)?;

        let mut files = served.files.clone();
        for (client_group, trace) in self.traces {
            files.add(trace_name(client_group), trace.into_bytes().into());
        }
        Ok(Replay {
            scenario: files.load(&text, &[])?,
            files,
        })
    }

    /// Generates scenario TOML in which client groups replay their recorded traces.
    fn scenario_toml(&self, served: &ServedScenario) -> Result<String, CliError> {
        let duration = format!("duration={}s", self.end.as_secs_f64().ceil() + 1.0);
        let scenario = match served.files.load(&served.merged_toml, &[duration]) {
            Ok(shortened) => shortened,
            // Shortening the scenario fails if a fault or burst is scheduled after the new end
            // time, so fall back to the full duration.
            Err(_) => served.files.load(&served.merged_toml, &[])?,
        };

        // Put external groups first so that the replay's key IDs match the session's. The replay
        // assigns IDs in trace order, and in the session, every key was first used by an external
        // client.
        let mut client_groups: Vec<_> = served.case.client_groups.iter().enumerate().collect();
        client_groups.sort_by_key(|(_, group)| !group.is_external());

        let mut tables = toml::Table::new();
        for (position, group) in client_groups {
            let table = if self.traces.contains_key(&position) {
                let file = trace_name(position);
                let trace =
                    format!("trace = {{ file = \"{file}\", unit = \"ns\", start = \"0\" }}");
                let mut removed_keys = TRAFFIC_SETTINGS.to_vec();
                if group.sessions.is_none() {
                    removed_keys.push("per_location");
                }
                without_weights(patched_client_table(
                    &scenario,
                    group,
                    &removed_keys,
                    &trace,
                ))
            } else if is_closed_loop(group) {
                // Closed-loop clients need no trace, because the replay re-simulates them.
                closed_loop_table(&scenario, group)
            } else {
                patched_client_table(
                    &scenario,
                    group,
                    &TRAFFIC_SETTINGS,
                    "arrivals.poisson = \"0/s\"",
                )
            };
            tables.insert(group.name.clone(), table);
        }

        let mut document: toml::Table = scenario.merged_toml.parse().map_err(CliError::user)?;
        document.insert("client".to_owned(), tables.into());
        // The traces already include the extra load from `peak` and `traffic`.
        document.remove("peak");
        document.remove("traffic");
        Ok(document.to_string())
    }
}

/// Returns a closed-loop group's TOML table, with its client count already scaled by `traffic`.
fn closed_loop_table(scenario: &Scenario, group: &ClientGroup) -> toml::Value {
    let mut table = patched_client_table(scenario, group, &[], "");
    let counts = group
        .streams
        .iter()
        .filter_map(|stream| match stream.process {
            ArrivalProcess::Closed { clients, .. } => Some(clients),
            _ => None,
        });

    let count = if table.get("per_location") == Some(&true.into()) {
        counts.max().unwrap_or_default()
    } else {
        counts.sum()
    };
    table["arrivals"]["closed"]["clients"] = count.into();
    table
}

/// Replaces a weighted `at` table with a plain location list, since each trace row specifies its
/// own location.
fn without_weights(mut client: toml::Value) -> toml::Value {
    if let Some(at) = client.get_mut("at")
        && let Some(weights) = at.as_table()
    {
        let names: Vec<String> = weights.keys().cloned().collect();
        *at = names.into();
    }
    client
}

fn is_closed_loop(group: &ClientGroup) -> bool {
    group
        .streams
        .iter()
        .any(|stream| matches!(stream.process, ArrivalProcess::Closed { .. }))
}

fn trace_name(client_group: usize) -> String {
    format!("operations-{client_group}.csv")
}

/// Records a session's operations as in-memory CSV traces.
pub(super) struct Recorder<'s> {
    scenario: &'s ServedScenario,
    recording: Recording,
    /// Total size of all traces.
    bytes: usize,
    /// Once stopped, the recorder never resumes, because a gap would make the replay diverge.
    has_stopped: bool,
    /// Maps each key ID to the name used in traces.
    key_names: BTreeMap<(NamespaceIx, KeyId), String>,
    used_names: BTreeSet<String>,
}

impl<'s> Recorder<'s> {
    pub(super) fn new(scenario: &'s ServedScenario) -> Recorder<'s> {
        Recorder {
            scenario,
            recording: Recording::default(),
            bytes: 0,
            has_stopped: false,
            key_names: BTreeMap::new(),
            used_names: BTreeSet::new(),
        }
    }

    pub(super) fn recording(&self) -> &Recording {
        &self.recording
    }

    /// Chooses the name that represents `key_id` in traces, unless it already has one. A recycled
    /// ID keeps its original name.
    pub(super) fn name(&mut self, entry_point: &EntryPoint, key: &str, key_id: KeyId) {
        if self
            .key_names
            .contains_key(&(entry_point.namespace, key_id))
        {
            return;
        }

        let mut name = escape(key);
        if entry_point.name != self.scenario.case.namespaces[entry_point.namespace].name {
            name = format!("{}/{name}", escape(&entry_point.name));
        }
        if !self.used_names.insert(name.clone()) {
            name = format!("{name}@{}", key_id.0);
        }
        self.key_names.insert((entry_point.namespace, key_id), name);
    }

    /// Appends external and simulated operations, which must be in chronological order. Stops
    /// recording permanently if the traces are too large or memory is low.
    pub(super) fn record(&mut self, operations: Vec<(Time, ExternalOperation)>) {
        if operations.is_empty() || self.has_stopped {
            return;
        }
        if self.bytes > MAX_BYTES || !MemoryLimit(self.scenario.max_memory).has_headroom() {
            self.has_stopped = true;
            return;
        }

        for (at, operation) in operations {
            let columns = self.column_count(operation.client_group);
            let row = self.format_row(at, &operation, columns);
            self.bytes += row.len();

            let trace = self.recording.traces.entry(operation.client_group.index());
            trace
                .or_insert_with(|| COLUMNS[..columns].join(",") + "\n")
                .push_str(&row);
            self.recording.end = at;
        }
    }

    /// Returns how many [`COLUMNS`] the client group's trace uses.
    fn column_count(&self, client_group: ClientGroupIx) -> usize {
        let case = &self.scenario.case;
        let group = &case.client_groups[client_group];
        if !group.is_external() {
            // Simulated clients are read-only, so time, key, and location are enough.
            3
        } else if case.namespaces[group.namespace].has_caches() {
            COLUMNS.len()
        } else {
            COLUMNS.len() - 1
        }
    }

    /// Formats an operation as a CSV row.
    fn format_row(&self, at: Time, operation: &ExternalOperation, columns: usize) -> String {
        let namespace = self.scenario.case.client_groups[operation.client_group].namespace;
        let kind = match operation.kind {
            OpKind::Update => OpKind::Write,
            other => other,
        };

        let cells: [&str; COLUMNS.len()] = [
            &at.as_nanos().to_string(),
            &self.key_names[&(namespace, operation.key)],
            self.scenario.location_name(operation.location),
            kind.name(),
            &seconds(operation.expires),
            &seconds(operation.ttl),
        ];
        cells[..columns].join(",") + "\n"
    }
}

/// Percent-encodes `text` so it can't contain CSV metacharacters or the `/` and `@` separators.
fn escape(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'-')
        .remove(b'_')
        .remove(b'.')
        .remove(b'~');

    utf8_percent_encode(text, ESCAPED).to_string()
}

/// Formats a duration in seconds, or returns an empty CSV field for `None`.
fn seconds(duration: Option<Duration>) -> String {
    match duration {
        Some(duration) => duration.as_secs_f64().to_string(),
        None => String::new(),
    }
}
