//! Parses round-trip times from Linux, BSD, and Windows `ping`, including localized Windows output.

use std::collections::BTreeMap;

use super::probes::{Probes, parse_round_trip};
use crate::measurements::Measurements;
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::text::{SkipReason, read_lines, sample_lines};

pub(super) const FORMAT: Format = Format {
    name: "ping",
    recognizes: |text| {
        sample_lines(text).any(|line| matches!(Line::parse(line), Ok(Line::Start { .. })))
    },
    read: |input| Ok(read(input)),
};

enum Line<'l> {
    /// The header: `PING b.example (10.0.0.1) 56(84) bytes of data.`
    Start { host: &'l str },
    /// An echo reply: `64 bytes from b.example: icmp_seq=1 ttl=61 time=82.9 ms`.
    Response { nanos: f64, seq: Option<usize> },
    /// The final packet counts: `130 packets transmitted, 126 received`.
    Total { sent: usize },
}

impl<'l> Line<'l> {
    fn parse(line: &'l str) -> Result<Line<'l>, SkipReason> {
        if let Some(host) = Line::parse_header(line) {
            return Ok(Line::Start { host });
        }
        if let Some((sent, _)) = line.split_once(" packets transmitted") {
            let sent = sent.trim().parse();
            let sent =
                sent.map_err(|_| SkipReason::unreadable("the number of packets is invalid"))?;
            return Ok(Line::Total { sent });
        }
        if line.contains("DUP!") {
            return Err(SkipReason::Unneeded("duplicate replies"));
        }

        let is_response = ["ttl=", "TTL=", "hlim=", "time=", "time<", "bytes from"]
            .iter()
            .any(|marker| line.contains(marker));
        if !is_response {
            return Err(SkipReason::Unneeded("messages and statistics"));
        }

        let (_, after_host) = line.split_once(": ").unwrap_or(("", line));
        let seq = line.split_once("seq=").and_then(|(_, rest)| {
            let digits = rest.split(' ').next()?;
            digits.parse().ok()
        });
        Ok(Line::Response {
            nanos: parse_round_trip(after_host)?,
            seq,
        })
    }

    /// Returns the target host if `line` is a ping header.
    ///
    /// The Windows header, `Pinging b.example [10.0.0.1] with 32 bytes of data:`, is localized, so
    /// it is matched by the default payload size (32) and the trailing colon.
    fn parse_header(line: &str) -> Option<&str> {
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

/// Results from one `ping` invocation.
struct Run<'l> {
    host: &'l str,
    probes: Probes,
    first_seq: Option<usize>,
    /// Whether the totals line has been seen. Any further replies belong to another run with a
    /// missing header.
    has_ended: bool,
}

fn read(input: &Input) -> ParsedFile {
    let mut runs: Vec<Run> = Vec::new();
    let lines = read_lines(input.text, |line| {
        let current = runs.last_mut().filter(|run| !run.has_ended);
        match (Line::parse(line)?, current) {
            (Line::Start { host }, _) => runs.push(Run {
                host,
                probes: Probes::default(),
                first_seq: None,
                has_ended: false,
            }),
            (_, None) => return Err(SkipReason::unreadable("no earlier line names the host")),
            (Line::Total { sent }, Some(run)) => {
                run.probes.sent = sent;
                run.has_ended = true;
            }
            (Line::Response { nanos, seq }, Some(run)) => {
                run.probes.times.push(nanos);
                if let Some(seq) = seq {
                    let first = *run.first_seq.get_or_insert(seq);
                    run.probes.sent = seq.saturating_sub(first).saturating_add(1);
                }
            }
        }
        Ok(())
    });

    let mut by_host: BTreeMap<&str, Probes> = BTreeMap::new();
    for run in runs {
        let host_probes = by_host.entry(run.host).or_default();
        host_probes.sent = host_probes.sent.saturating_add(run.probes.sent);
        host_probes.times.extend(run.probes.times);
    }

    let mut measurements = Measurements::default();
    let has_one_host = by_host.len() == 1;
    for (host, probes) in by_host {
        let endpoints = if has_one_host {
            input.path.endpoints(host)
        } else {
            input.path.multi_host_endpoints(host)
        };
        probes.add_to(&mut measurements, endpoints);
    }
    ParsedFile::new(lines, measurements)
}
