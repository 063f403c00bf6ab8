//! Parses mtr(8) reports in text or JSON.
//!
//! Only the final hop is used, because intermediate routers respond slowly or not at all.

use serde::Deserialize;

use super::probes::record_packet_loss;
use crate::distribution::Distribution;
use crate::error::FormatError;
use crate::measurements::Measurements;
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::text::number::{MILLISECOND, is_amount, parse_amount};
use crate::text::{LineCount, SkipReason, json, read_lines, sample_lines};

pub(super) const FORMAT: Format = Format {
    name: "mtr",
    recognizes: |text| {
        json::has_key(text, "mtr") || sample_lines(text).any(|line| line.starts_with(HEADER))
    },
    read,
};

const HEADER: &str = "HOST:";

#[derive(Deserialize)]
struct Document {
    report: Report,
}

#[derive(Deserialize)]
struct Report {
    mtr: Settings,
    hubs: Vec<Hub>,
}

#[derive(Deserialize)]
struct Settings {
    dst: String,
}

/// Statistics for one hop (a "hub" in mtr's JSON), with times in milliseconds.
#[derive(Deserialize)]
struct Hub {
    host: String,
    #[serde(rename = "Snt")]
    sent: f64,
    #[serde(rename = "Loss%", default)]
    loss_percent: f64,
    #[serde(rename = "Avg")]
    mean: f64,
    #[serde(rename = "Best")]
    least: f64,
}

fn read(input: &Input) -> Result<ParsedFile, FormatError> {
    let mut destinations = Vec::new();
    let lines = if json::has_key(input.text, "mtr") {
        json::read_values(input.text, |document: Document| {
            let Report { mtr, mut hubs } = document.report;
            let last = hubs
                .pop()
                .ok_or(SkipReason::unreadable("a report has no hops"))?;
            let host = mtr.dst;
            destinations.push(Hub { host, ..last });
            Ok(())
        })?
    } else {
        read_text(input.text, &mut destinations)
    };

    let mut measurements = Measurements::default();
    measurements.add_note("only the last hop counts; the others respond more slowly or not at all");
    for hop in destinations {
        let min = hop.least * MILLISECOND;
        let mean = hop.mean * MILLISECOND;
        let received = (hop.sent * (1.0 - hop.loss_percent / 100.0)).round();
        if mean == 0.0 || ![min, mean, received].into_iter().all(is_amount) {
            measurements.warn("the destination did not respond");
            continue;
        }

        let endpoints = input.path.endpoints(&hop.host);
        record_packet_loss(&mut measurements, &endpoints, hop.sent, received);
        let times = Distribution::from_summary(min, mean, Some(received));
        measurements.add_round_trips(endpoints, Some(times));
    }
    Ok(ParsedFile::new(lines, measurements))
}

/// Parses text reports and appends each report's final hop to `destinations`.
fn read_text(text: &str, destinations: &mut Vec<Hub>) -> LineCount {
    let mut columns: Vec<&str> = Vec::new();
    let mut last_hop = None;

    let lines = read_lines(text, |line| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        if line.starts_with(HEADER) {
            destinations.extend(last_hop.take());
            columns = fields;
            return Ok(());
        }
        if line.starts_with("Start:") {
            return Ok(());
        }
        let is_hop =
            line.trim_start().starts_with(|c: char| c.is_ascii_digit()) && fields.len() >= 3;
        if !is_hop && columns.is_empty() {
            return Err(SkipReason::Unneeded("text before the report"));
        }
        if !is_hop && line.starts_with(' ') {
            return Err(SkipReason::Unneeded("extra hop addresses"));
        }

        // Clear the previous hop first, so it isn't mistaken for the destination if the final hop
        // is malformed.
        last_hop = None;
        if !is_hop {
            return Err(SkipReason::unreadable("the hop number is missing"));
        }
        last_hop = Some(parse_hop(&columns, &fields)?);
        Ok(())
    });

    destinations.extend(last_hop);
    lines
}

/// Parses a hop line such as `4.|-- 10.20.2.1  0.0%  60  86.3  83.3  82.6`.
///
/// Columns are matched from the right because some mtr options add words to the host field.
fn parse_hop(columns: &[&str], fields: &[&str]) -> Result<Hub, SkipReason> {
    if fields.len() < columns.len() {
        return Err(SkipReason::unreadable("the hop has too few fields"));
    }
    let number = |name: &str| {
        let mut pairs = columns.iter().rev().zip(fields.iter().rev());
        match pairs.find(|(column, _)| **column == name) {
            Some((_, field)) => parse_amount(field.trim_end_matches('%')),
            None => Err(SkipReason::unreadable(format!(
                "the column `{name}` is missing"
            ))),
        }
    };

    let host = fields[1..]
        .iter()
        .copied()
        .find(|word| !word.starts_with("AS"));
    Ok(Hub {
        host: host.unwrap_or_default().to_owned(),
        sent: number("Snt")?,
        // The column is optional, since `mtr --order` can omit it.
        loss_percent: number("Loss%").unwrap_or(0.0),
        mean: number("Avg")?,
        least: number("Best")?,
    })
}
