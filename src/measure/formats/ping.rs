//! Round trips from ping(8) of Linux and BSD, and from that of Windows in any language.

use std::collections::BTreeMap;

use super::probes::{Probes, time_in};
use crate::measured::Measured;
use crate::reading::{Format, Input, Reading};
use crate::text::{Skip, read_lines, sample_of_lines};

pub(super) const FORMAT: Format = Format {
    name: "ping",
    recognizes: |text| {
        sample_of_lines(text).any(|line| matches!(Line::parse(line), Ok(Line::Start { .. })))
    },
    read: |input| Ok(read(input)),
};

enum Line<'l> {
    /// `PING b.example (10.0.0.1) 56(84) bytes of data.`
    Start { host: &'l str },
    /// `64 bytes from b.example: icmp_seq=1 ttl=61 time=82.9 ms`
    Response { nanos: f64, number: Option<usize> },
    /// `130 packets transmitted, 126 received`
    Total { sent: usize },
}

impl<'l> Line<'l> {
    fn parse(line: &'l str) -> Result<Line<'l>, Skip> {
        if let Some(host) = Line::host_of_start(line) {
            return Ok(Line::Start { host });
        }
        if let Some((sent, _)) = line.split_once(" packets transmitted") {
            let sent = sent.trim().parse();
            let sent = sent.map_err(|_| Skip::unreadable("the number of packets is invalid"))?;
            return Ok(Line::Total { sent });
        }
        if line.contains("DUP!") {
            return Err(Skip::Unneeded("duplicate replies"));
        }

        let is_response = ["ttl=", "TTL=", "hlim=", "time=", "time<", "bytes from"]
            .iter()
            .any(|mark| line.contains(mark));
        if !is_response {
            return Err(Skip::Unneeded("messages and statistics"));
        }

        let (_, after_host) = line.split_once(": ").unwrap_or(("", line));
        let number = line.split_once("seq=").and_then(|(_, rest)| {
            let digits = rest.split(' ').next()?;
            digits.parse().ok()
        });
        Ok(Line::Response {
            nanos: time_in(after_host)?,
            number,
        })
    }

    /// Windows writes `Pinging b.example [10.0.0.1] with 32 bytes of data:`, or a translation.
    fn host_of_start(line: &str) -> Option<&str> {
        if let Some(rest) = line.strip_prefix("PING ") {
            return rest.split([' ', '(']).next();
        }
        if !line.trim_end().ends_with(':') || !line.contains(" 32 ") {
            return None;
        }
        let host = line.split(' ').find(|word| {
            let inside = word.trim_end_matches(':');
            inside.contains(['.', ':'])
        })?;
        Some(host.trim_matches(['[', ']']))
    }
}

/// The output of one command.
struct Run<'l> {
    host: &'l str,
    probes: Probes,
    first_number: Option<usize>,
    /// Replies after the total belong to another run, whose first line is missing.
    has_ended: bool,
}

fn read(input: &Input) -> Reading {
    let mut runs: Vec<Run> = Vec::new();
    let lines = read_lines(input.text, |line| {
        let current = runs.last_mut().filter(|run| !run.has_ended);
        match (Line::parse(line)?, current) {
            (Line::Start { host }, _) => runs.push(Run {
                host,
                probes: Probes::default(),
                first_number: None,
                has_ended: false,
            }),
            (_, None) => return Err(Skip::unreadable("no earlier line names the host")),
            (Line::Total { sent }, Some(run)) => {
                run.probes.sent = sent;
                run.has_ended = true;
            }
            (Line::Response { nanos, number }, Some(run)) => {
                run.probes.times.push(nanos);
                if let Some(number) = number {
                    let first = *run.first_number.get_or_insert(number);
                    run.probes.sent = number.saturating_sub(first).saturating_add(1);
                }
            }
        }
        Ok(())
    });

    let mut by_host: BTreeMap<&str, Probes> = BTreeMap::new();
    for run in runs {
        let all = by_host.entry(run.host).or_default();
        all.sent = all.sent.saturating_add(run.probes.sent);
        all.times.extend(run.probes.times);
    }

    let mut measured = Measured::default();
    let has_one_host = by_host.len() == 1;
    for (host, probes) in by_host {
        let ends = if has_one_host {
            input.path.ends(host)
        } else {
            input.path.ends_among_many(host)
        };
        probes.add_to(&mut measured, ends);
    }
    Reading::new(lines, measured)
}
