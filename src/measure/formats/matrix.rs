//! Reads round-trip time matrices like those published by cloud providers.
//!
//! Scenarios can load the same files, so this module reuses `parse_measured_pairs` from
//! `edgelag_model`. That parser rejects the whole file if any row is invalid.

use std::collections::BTreeSet;

use edgelag_model::network::parse_measured_pairs;

use crate::aliases::Endpoints;
use crate::distribution::Distribution;
use crate::error::FormatError;
use crate::measurements::Measurements;
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::text::table::{Table, words};
use crate::text::{LineCount, SkipReason, read_lines};

pub(super) const FORMAT: Format = Format {
    name: "RTT matrix",
    recognizes,
    read,
};

fn recognizes(text: &str) -> bool {
    const REQUEST_KEYWORDS: [&str; 12] = [
        "operation",
        "op",
        "method",
        "requests",
        "p50",
        "p95",
        "p99",
        "median",
        "mean",
        "hit",
        "hits",
        "stale",
    ];

    let Some(table) = Table::new(text) else {
        return false;
    };
    let has_origins = table.has_word(&["from", "source", "src", "origin"]);
    if has_origins && table.has_word(&["to", "target", "destination", "dst", "dest"]) {
        return true;
    }
    if table.has_word(&REQUEST_KEYWORDS) {
        return false;
    }

    // A matrix repeats its column names as row labels, whereas a dashboard export labels rows with
    // timestamps.
    let names: BTreeSet<&str> = table.columns.iter().skip(1).collect();
    let is_column = |name: &str| names.contains(name.to_lowercase().as_str());
    if let Ok(pairs) = parse_measured_pairs(text.as_bytes()) {
        return pairs
            .iter()
            .any(|pair| is_column(&pair.from) || !is_column(&pair.to));
    }

    // Recognize malformed matrices too, so that `read` can report the parse error.
    let mut is_matrix = false;
    table.read_rows(|row| {
        is_matrix |= is_column(&row.fields[0]);
        Ok(())
    });
    is_matrix
}

fn read(input: &Input) -> Result<ParsedFile, FormatError> {
    let pairs = parse_measured_pairs(input.text.as_bytes())
        .map_err(|error| FormatError::Invalid(error.to_string()))?;

    let mut measurements = Measurements::default();
    for pair in pairs {
        let times = Distribution::from_percentiles(pair.percentiles, None, None);
        let endpoints = Endpoints {
            from: pair.from,
            to: pair.to,
        };
        measurements.add_round_trips(endpoints, times);
    }

    let header = input.text.lines().next().unwrap_or_default().to_lowercase();
    if ["owd", "one way", "one-way"]
        .iter()
        .any(|marker| header.contains(marker))
    {
        measurements.add_note("the file has one-way times; they are doubled");
    }
    let has_unit = matches!(words(&header).next_back(), Some("us" | "µs" | "s"));
    if !has_unit && !input.text.contains("ms") {
        measurements.add_note("the file has no unit; edgelag assumes round trips in ms");
    }
    Ok(ParsedFile::new(count_lines(input.text), measurements))
}

/// Counts lines, flagging stray single-field lines as unreadable.
///
/// The matrix parser accepts any single-field line as an empty row. Such a row is only valid in a
/// triangular matrix, where its label matches a column name.
fn count_lines(text: &str) -> LineCount {
    let table = Table::new(text);
    let columns: BTreeSet<&str> = table.iter().flat_map(|table| &table.columns).collect();

    let mut is_in_quotes = false;
    read_lines(text, |line| {
        // Quoted names can span lines.
        is_in_quotes ^= line.matches('"').count() % 2 == 1;
        let name = line.trim().trim_matches('"').to_lowercase();
        if is_in_quotes || line.contains([',', ';', '\t']) || columns.contains(name.as_str()) {
            return Ok(());
        }
        Err(SkipReason::unreadable("the row has a single field"))
    })
}
