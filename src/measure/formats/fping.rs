//! Parses `fping -c` and `fping -C` output, which reports round-trip times in milliseconds.

use std::collections::BTreeMap;

use itertools::Itertools;

use super::probes::{Probes, parse_round_trip, record_packet_loss};
use crate::aliases::Endpoints;
use crate::distribution::Distribution;
use crate::measurements::Measurements;
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::text::number::{MILLISECOND, duration, parse_amount};
use crate::text::{SkipReason, read_lines, sample_lines};

pub(super) const FORMAT: Format = Format {
    name: "fping",
    recognizes: |text| sample_lines(text).any(|line| Line::parse(line).is_ok()),
    read: |input| Ok(read(input)),
};

struct Line<'l> {
    host: &'l str,
    content: Content,
}

/// The data after the host name. Round-trip times are in nanoseconds, and `None` marks a lost
/// packet.
enum Content {
    /// A single probe: `[0], 64 bytes, 82.9 ms (82.9 avg, 0% loss)`.
    Packet(Option<f64>),
    /// All probes to one host: `82.9 83.1 - 82.7`.
    List(Vec<Option<f64>>),
    Summary(Summary),
}

/// Per-host totals: `xmt/rcv/%loss = 80/80/0%, min/avg/max = 82.5/83.3/85.5`.
struct Summary {
    sent: f64,
    received: f64,
    /// Round-trip times, or `None` if the host never replied.
    times: Option<Distribution>,
}

impl<'l> Line<'l> {
    fn parse(line: &'l str) -> Result<Line<'l>, SkipReason> {
        if line.starts_with("ICMP ") {
            return Err(SkipReason::Unneeded("network errors"));
        }
        let Some((host, rest)) = line.split_once(" : ") else {
            return Err(SkipReason::unreadable("no ` : ` follows a host"));
        };

        let content = if let Some(summary) = rest.strip_prefix("xmt/rcv/%loss = ") {
            Content::Summary(Summary::parse(summary)?)
        } else if rest.starts_with("duplicate") {
            return Err(SkipReason::Unneeded("duplicate replies"));
        } else if rest.starts_with('[') && rest.contains("timed out") {
            Content::Packet(None)
        } else if rest.starts_with('[') {
            Content::Packet(Some(parse_round_trip(rest)?))
        } else {
            let times = rest.split_whitespace().map(|field| match field {
                "-" => Ok(None),
                _ => duration(field, MILLISECOND).map(Some),
            });
            Content::List(times.try_collect()?)
        };

        // Skip the timestamp that `-D` prepends.
        let host = host.split_whitespace().next_back();
        Ok(Line {
            host: host.ok_or_else(|| SkipReason::unreadable("the host is missing"))?,
            content,
        })
    }
}

impl Summary {
    fn parse(text: &str) -> Result<Summary, SkipReason> {
        let incomplete = || SkipReason::unreadable("the summary is incomplete");
        let (sent, received) = text.split('/').next_tuple().ok_or_else(incomplete)?;
        let sent = parse_amount(sent)?;
        let received = parse_amount(received)?;

        let mut times = None;
        if received > 0.0 {
            let (_, values) = text.split_once("min/avg/max = ").ok_or_else(incomplete)?;
            let (min, mean, _) = values.split('/').collect_tuple().ok_or_else(incomplete)?;
            times = Some(Distribution::from_summary(
                duration(min, MILLISECOND)?,
                duration(mean, MILLISECOND)?,
                Some(received),
            ));
        }
        Ok(Summary {
            sent,
            received,
            times,
        })
    }
}

/// Results for one host. Without `-q`, fping reports each packet on its own line and again in a
/// list or summary, so these fields can overlap.
#[derive(Default)]
struct Host {
    packets: Vec<Option<f64>>,
    listed_packets: Vec<Option<f64>>,
    summary: Option<Summary>,
}

fn read(input: &Input) -> ParsedFile {
    let mut hosts: BTreeMap<&str, Host> = BTreeMap::new();
    let lines = read_lines(input.text, |line| {
        let line = Line::parse(line)?;
        let host = hosts.entry(line.host).or_default();
        match line.content {
            Content::Packet(time) => host.packets.push(time),
            Content::List(times) => host.listed_packets.extend(times),
            Content::Summary(_) if host.summary.is_some() => {
                return Err(SkipReason::Unneeded("extra host summaries"));
            }
            Content::Summary(summary) => host.summary = Some(summary),
        }
        Ok(())
    });

    let mut measurements = Measurements::default();
    for (name, host) in hosts {
        host.add_to(&mut measurements, input.path.multi_host_endpoints(name));
    }
    ParsedFile::new(lines, measurements)
}

impl Host {
    fn add_to(self, measurements: &mut Measurements, endpoints: Endpoints) {
        let packets = std::cmp::max_by_key(self.packets, self.listed_packets, Vec::len);
        match self.summary {
            Some(summary) if packets.is_empty() && summary.times.is_some() => {
                record_packet_loss(measurements, &endpoints, summary.sent, summary.received);
                measurements.add_round_trips(endpoints, summary.times);
            }
            _ => {
                let probes = Probes {
                    sent: packets.len(),
                    times: packets.into_iter().flatten().collect(),
                };
                probes.add_to(measurements, endpoints);
            }
        }
    }
}
