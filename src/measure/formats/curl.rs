//! Derives round-trip times and service times from `curl --write-out` output.
//!
//! The layout is user-defined, so the parser accepts either a table with curl's variable names as
//! headers or name-value pairs, such as `time_connect: 0.012` or `{"time_connect":0.012, …}`.

use std::collections::BTreeMap;

use itertools::Itertools;

use crate::aliases::UNNAMED_SERVER;
use crate::distribution::Distribution;
use crate::measurements::{Measurements, Operation, RequestGroup, TimeKind};
use crate::outcome::{Outcome, OutcomeCounts};
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::text::number::{SECOND, duration};
use crate::text::table::Table;
use crate::text::{LineCount, SkipReason, read_lines, sample_lines};

pub(super) const FORMAT: Format = Format {
    name: "curl -w",
    recognizes: |text| sample_lines(text).any(|line| line.contains("time_connect")),
    read: |input| Ok(read(input)),
};

/// Longest handshake that counts as one round trip. TCP retransmits a lost SYN after one second, so
/// slower handshakes suggest packet loss.
const MAX_ROUND_TRIP: f64 = 0.95 * SECOND;

/// Timings for one request, in nanoseconds since it started.
#[derive(Clone, Default)]
struct Transfer {
    server: Option<String>,
    resolved_at: Option<f64>,
    connected_at: Option<f64>,
    sent_at: Option<f64>,
    first_byte_at: Option<f64>,
    status: Option<u16>,
}

impl Transfer {
    const VARIABLES: [&str; 5] = [
        "time_namelookup",
        "time_connect",
        "time_pretransfer",
        "time_starttransfer",
        "http_code",
    ];

    /// Parses and stores a curl variable. Ignores any variable not in `VARIABLES`.
    fn set(&mut self, variable: &str, value: &str) -> Result<(), SkipReason> {
        match variable {
            "time_namelookup" => self.resolved_at = Some(duration(value, SECOND)?),
            "time_connect" => self.connected_at = Some(duration(value, SECOND)?),
            "time_pretransfer" => self.sent_at = Some(duration(value, SECOND)?),
            "time_starttransfer" => self.first_byte_at = Some(duration(value, SECOND)?),
            "http_code" => {
                self.status = Some(
                    value
                        .parse()
                        .map_err(|_| SkipReason::invalid(value, "a status"))?,
                );
            }
            _ => {}
        }
        Ok(())
    }

    /// Returns the TCP handshake time, or `None` if the request didn't open a new connection.
    fn round_trip(&self) -> Option<f64> {
        let round_trip = self.connected_at? - self.resolved_at.unwrap_or(0.0);
        (round_trip > 0.0).then_some(round_trip)
    }
}

fn read(input: &Input) -> ParsedFile {
    let mut transfers = Vec::new();
    let lines = match Table::new(input.text) {
        Some(table) if table.has_column("time_connect") => read_table(&table, &mut transfers),
        _ => read_named_values(input.text, &mut transfers),
    };
    ParsedFile::new(lines, summarize(input, &transfers))
}

fn read_table(table: &Table, transfers: &mut Vec<Transfer>) -> LineCount {
    const NUMERIC_COLUMN_HINTS: [&str; 5] = ["time", "size_", "speed_", "num_", "code"];

    let server_column = table
        .columns
        .iter()
        .position(|name| !NUMERIC_COLUMN_HINTS.iter().any(|part| name.contains(part)));

    table.read_rows(|row| {
        let mut transfer = Transfer {
            server: server_column.map(|column| row.fields[column].to_owned()),
            ..Transfer::default()
        };
        for (variable, value) in table.columns.iter().zip(row.fields) {
            transfer.set(variable, value)?;
        }
        transfers.push(transfer);
        Ok(())
    })
}

/// Parses name-value pairs into `transfers`, starting a new transfer whenever a name repeats.
fn read_named_values(text: &str, transfers: &mut Vec<Transfer>) -> LineCount {
    let mut transfer = Transfer::default();
    let mut seen_names: Vec<&str> = Vec::new();

    let lines = read_lines(text, |line| {
        let mut has_values = false;
        for (word, value) in tokenize(line).tuple_windows() {
            let Some(&variable) = Transfer::VARIABLES.iter().find(|name| **name == word) else {
                continue;
            };
            if seen_names.contains(&variable) {
                transfers.push(std::mem::take(&mut transfer));
                seen_names.clear();
            }
            seen_names.push(variable);
            transfer.set(variable, value)?;
            has_values = true;
        }

        if has_values {
            Ok(())
        } else {
            Err(SkipReason::Unneeded("other values"))
        }
    });

    transfers.push(transfer);
    lines
}

/// Splits a line into names and values, keeping decimal commas (`0,012`) intact.
fn tokenize(line: &str) -> impl Iterator<Item = &str> {
    let parts = line.split(|c: char| c.is_whitespace() || ";:={}\"".contains(c));
    let words = parts.flat_map(|part| match part.rsplit_once(',') {
        Some((before, after)) if !after.starts_with(|c: char| c.is_ascii_digit()) => {
            [before, after]
        }
        _ => [part, ""],
    });
    words.filter(|word| !word.is_empty())
}

fn summarize(input: &Input, transfers: &[Transfer]) -> Measurements {
    let mut round_trips: BTreeMap<&str, Vec<f64>> = BTreeMap::new();
    let mut service_times = Vec::new();
    let mut outcomes = OutcomeCounts::default();
    let mut excluded_count = 0;

    for transfer in transfers {
        let outcome = transfer
            .status
            .map_or(Outcome::Succeeded, Outcome::from_status);
        outcomes.add(outcome, 1.0);
        let Some(round_trip) = transfer.round_trip().filter(|&time| time <= MAX_ROUND_TRIP) else {
            excluded_count += 1;
            continue;
        };

        let server = transfer.server.as_deref().unwrap_or(UNNAMED_SERVER);
        round_trips.entry(server).or_default().push(round_trip);
        if outcome == Outcome::Succeeded
            && let (Some(sent), Some(first_byte)) = (transfer.sent_at, transfer.first_byte_at)
        {
            service_times.push((first_byte - sent - round_trip).max(0.0));
        }
    }

    let mut measurements = Measurements::default();
    if excluded_count > 0 {
        measurements.record_omission(format!(
            "{excluded_count} of {} requests opened no connection or lost a packet, and are excluded",
            transfers.len()
        ));
    }
    for (server, times) in round_trips {
        measurements.add_round_trips(
            input.path.endpoints(server),
            Distribution::from_samples(times),
        );
    }

    let group = RequestGroup::without_location(Operation::Any);
    let service_times = Distribution::from_samples(service_times);
    measurements.add_latencies(TimeKind::Service, group.clone(), service_times);
    OutcomeCounts::report(
        &[(group, outcomes)].into(),
        &mut measurements,
        input.purpose,
    );
    measurements
}
