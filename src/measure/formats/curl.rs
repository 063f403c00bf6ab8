//! What `curl --write-out` prints: a table whose columns have the names of curl's variables, or
//! values that follow their names, as in `time_connect: 0.012` or `{"time_connect":0.012, …}`.

use std::collections::BTreeMap;

use itertools::Itertools;

use crate::aliases::UNNAMED_SERVER;
use crate::distribution::Distribution;
use crate::measured::{Group, Measured, Operation, TimeKind};
use crate::outcome::{Outcome, OutcomeCounts};
use crate::reading::{Format, Input, Reading};
use crate::text::number::{SECOND, duration};
use crate::text::table::Table;
use crate::text::{LineCount, Skip, read_lines, sample_of_lines};

pub(super) const FORMAT: Format = Format {
    name: "curl -w",
    recognizes: |text| sample_of_lines(text).any(|line| line.contains("time_connect")),
    read: |input| Ok(read(input)),
};

/// A lost packet of a new connection is sent again after a second.
const MAX_ROUND_TRIP: f64 = 0.95 * SECOND;

/// One request. Its times are nanoseconds since its start.
#[derive(Clone, Default)]
struct Transfer {
    server: Option<String>,
    looked_up: Option<f64>,
    connected: Option<f64>,
    sent: Option<f64>,
    first_byte: Option<f64>,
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

    /// Takes the value of one of curl's variables, if it is needed.
    fn set(&mut self, variable: &str, value: &str) -> Result<(), Skip> {
        match variable {
            "time_namelookup" => self.looked_up = Some(duration(value, SECOND)?),
            "time_connect" => self.connected = Some(duration(value, SECOND)?),
            "time_pretransfer" => self.sent = Some(duration(value, SECOND)?),
            "time_starttransfer" => self.first_byte = Some(duration(value, SECOND)?),
            "http_code" => {
                self.status = Some(
                    value
                        .parse()
                        .map_err(|_| Skip::invalid(value, "a status"))?,
                );
            }
            _ => {}
        }
        Ok(())
    }

    /// `None` if no new connection was opened.
    fn round_trip(&self) -> Option<f64> {
        let round_trip = self.connected? - self.looked_up.unwrap_or(0.0);
        (round_trip > 0.0).then_some(round_trip)
    }
}

fn read(input: &Input) -> Reading {
    let mut transfers = Vec::new();
    let lines = match Table::new(input.text) {
        Some(table) if table.has_column("time_connect") => read_table(&table, &mut transfers),
        _ => read_named_values(input.text, &mut transfers),
    };
    Reading::new(lines, summarize(input, &transfers))
}

fn read_table(table: &Table, transfers: &mut Vec<Transfer>) -> LineCount {
    const OF_NUMBERS: [&str; 5] = ["time", "size_", "speed_", "num_", "code"];

    let server_column = table
        .columns
        .iter()
        .position(|name| !OF_NUMBERS.iter().any(|part| name.contains(part)));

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

/// The next request begins where a name repeats.
fn read_named_values(text: &str, transfers: &mut Vec<Transfer>) -> LineCount {
    let mut transfer = Transfer::default();
    let mut names_so_far: Vec<&str> = Vec::new();

    let lines = read_lines(text, |line| {
        let mut has_values = false;
        for (word, value) in words(line).tuple_windows() {
            let Some(&variable) = Transfer::VARIABLES.iter().find(|name| **name == word) else {
                continue;
            };
            if names_so_far.contains(&variable) {
                transfers.push(std::mem::take(&mut transfer));
                names_so_far.clear();
            }
            names_so_far.push(variable);
            transfer.set(variable, value)?;
            has_values = true;
        }

        if has_values {
            Ok(())
        } else {
            Err(Skip::Unneeded("other values"))
        }
    });

    transfers.push(transfer);
    lines
}

/// A comma separates words, unless it is a decimal comma.
fn words(line: &str) -> impl Iterator<Item = &str> {
    let parts = line.split(|c: char| c.is_whitespace() || ";:={}\"".contains(c));
    let words = parts.flat_map(|part| match part.rsplit_once(',') {
        Some((before, after)) if !after.starts_with(|c: char| c.is_ascii_digit()) => {
            [before, after]
        }
        _ => [part, ""],
    });
    words.filter(|word| !word.is_empty())
}

fn summarize(input: &Input, transfers: &[Transfer]) -> Measured {
    let mut round_trips: BTreeMap<&str, Vec<f64>> = BTreeMap::new();
    let mut service_times = Vec::new();
    let mut outcomes = OutcomeCounts::default();
    let mut unusable = 0;

    for transfer in transfers {
        let outcome = transfer
            .status
            .map_or(Outcome::Answered, Outcome::from_status);
        outcomes.add(outcome, 1.0);
        let Some(round_trip) = transfer.round_trip().filter(|&time| time <= MAX_ROUND_TRIP) else {
            unusable += 1;
            continue;
        };

        let server = transfer.server.as_deref().unwrap_or(UNNAMED_SERVER);
        round_trips.entry(server).or_default().push(round_trip);
        if outcome == Outcome::Answered
            && let (Some(sent), Some(first_byte)) = (transfer.sent, transfer.first_byte)
        {
            service_times.push((first_byte - sent - round_trip).max(0.0));
        }
    }

    let mut measured = Measured::default();
    if unusable > 0 {
        measured.leave_out(format!(
            "{unusable} of {} requests opened no connection or lost a packet, and are excluded",
            transfers.len()
        ));
    }
    for (server, times) in round_trips {
        measured.add_round_trips(input.path.ends(server), Distribution::from_samples(times));
    }

    let all = Group::anywhere(Operation::Any);
    let service_times = Distribution::from_samples(service_times);
    measured.add_times(TimeKind::Service, all.clone(), service_times);
    OutcomeCounts::report(&[(all, outcomes)].into(), &mut measured, input.purpose);
    measured
}
