//! Round trips from fping(8), with `-c` or `-C`. Times are in milliseconds.

use std::collections::BTreeMap;

use itertools::Itertools;

use super::probes::{Probes, note_losses, time_in};
use crate::aliases::Ends;
use crate::distribution::Distribution;
use crate::measured::Measured;
use crate::reading::{Format, Input, Reading};
use crate::text::number::{MILLISECOND, amount, duration};
use crate::text::{Skip, read_lines, sample_of_lines};

pub(super) const FORMAT: Format = Format {
    name: "fping",
    recognizes: |text| sample_of_lines(text).any(|line| Line::parse(line).is_ok()),
    read: |input| Ok(read(input)),
};

struct Line<'l> {
    host: &'l str,
    content: Content,
}

/// Times are in nanoseconds, and `None` for a lost packet.
enum Content {
    /// `[0], 64 bytes, 82.9 ms (82.9 avg, 0% loss)`
    Packet(Option<f64>),
    /// `82.9 83.1 - 82.7`
    List(Vec<Option<f64>>),
    Summary(Summary),
}

/// `xmt/rcv/%loss = 80/80/0%, min/avg/max = 82.5/83.3/85.5`
struct Summary {
    sent: f64,
    received: f64,
    /// `None` if nothing was received.
    times: Option<Distribution>,
}

impl<'l> Line<'l> {
    fn parse(line: &'l str) -> Result<Line<'l>, Skip> {
        if line.starts_with("ICMP ") {
            return Err(Skip::Unneeded("network errors"));
        }
        let Some((host, rest)) = line.split_once(" : ") else {
            return Err(Skip::unreadable("no ` : ` follows a host"));
        };

        let content = if let Some(summary) = rest.strip_prefix("xmt/rcv/%loss = ") {
            Content::Summary(Summary::parse(summary)?)
        } else if rest.starts_with("duplicate") {
            return Err(Skip::Unneeded("duplicate replies"));
        } else if rest.starts_with('[') && rest.contains("timed out") {
            Content::Packet(None)
        } else if rest.starts_with('[') {
            Content::Packet(Some(time_in(rest)?))
        } else {
            let times = rest.split_whitespace().map(|field| match field {
                "-" => Ok(None),
                _ => duration(field, MILLISECOND).map(Some),
            });
            Content::List(times.try_collect()?)
        };

        // `-D` puts the time before the host.
        let host = host.split_whitespace().next_back();
        Ok(Line {
            host: host.ok_or_else(|| Skip::unreadable("the host is missing"))?,
            content,
        })
    }
}

impl Summary {
    fn parse(text: &str) -> Result<Summary, Skip> {
        let incomplete = || Skip::unreadable("the summary is incomplete");
        let (sent, received) = text.split('/').next_tuple().ok_or_else(incomplete)?;
        let sent = amount(sent)?;
        let received = amount(received)?;

        let mut times = None;
        if received > 0.0 {
            let (_, values) = text.split_once("min/avg/max = ").ok_or_else(incomplete)?;
            let (least, mean, _) = values.split('/').collect_tuple().ok_or_else(incomplete)?;
            times = Some(Distribution::for_summary(
                duration(least, MILLISECOND)?,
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

/// Without `-q`, each packet has a line, and a list or a summary repeats them.
#[derive(Default)]
struct Host {
    packets: Vec<Option<f64>>,
    listed: Vec<Option<f64>>,
    summary: Option<Summary>,
}

fn read(input: &Input) -> Reading {
    let mut hosts: BTreeMap<&str, Host> = BTreeMap::new();
    let lines = read_lines(input.text, |line| {
        let line = Line::parse(line)?;
        let host = hosts.entry(line.host).or_default();
        match line.content {
            Content::Packet(time) => host.packets.push(time),
            Content::List(times) => host.listed.extend(times),
            Content::Summary(_) if host.summary.is_some() => {
                return Err(Skip::Unneeded("extra host summaries"));
            }
            Content::Summary(summary) => host.summary = Some(summary),
        }
        Ok(())
    });

    let mut measured = Measured::default();
    for (name, host) in hosts {
        host.add_to(&mut measured, input.path.ends_among_many(name));
    }
    Reading::new(lines, measured)
}

impl Host {
    fn add_to(self, measured: &mut Measured, ends: Ends) {
        let packets = std::cmp::max_by_key(self.packets, self.listed, Vec::len);
        match self.summary {
            Some(summary) if packets.is_empty() && summary.times.is_some() => {
                note_losses(measured, &ends, summary.sent, summary.received);
                measured.add_round_trips(ends, summary.times);
            }
            _ => {
                let probes = Probes {
                    sent: packets.len(),
                    times: packets.into_iter().flatten().collect(),
                };
                probes.add_to(measured, ends);
            }
        }
    }
}
