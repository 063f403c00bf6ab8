//! Reads what users have measured: dashboards, histograms, traces, logs, and the output of load
//! generators and network tools. Writes it as a part of a scenario. Judges histories of operations.

mod distribution;
mod formats;
mod fragment;
mod histograms;
mod history;
mod observations;
mod popularity;
mod requests;
mod text;
mod verify;
mod visibility;

use distribution::Distribution;
use edgelag_core::base::parse_measured_nanos as nanos;
use fragment::{time, visible};
use histograms::Histograms;
use requests::{Request, Requests, operation};
use serde_json::Value;
use text::{Input, table};

pub use fragment::{Places, fragment, location, toml_string};
pub use history::{History, HistoryError, Name, Record, SkipReason, SkippedRows};
pub use observations::{Observation, judged, observations};
pub use verify::{Finding, Undecided, verify};
pub use visibility::{Visibility, visibility};

/// What a file says about a system.
#[derive(Clone, Debug, Default)]
pub struct Measured {
    /// The format, such as `k6`.
    format: &'static str,
    times: Vec<Times>,
    /// Shares and rates.
    others: Vec<Observation>,
    traffic: Vec<Traffic>,
    /// How often each key was used.
    keys: Vec<u64>,
    /// Sizes of values in bytes.
    sizes: Option<Distribution>,
    /// What a user must know before using the numbers.
    notes: Vec<String>,
}

/// Times of one kind, in nanoseconds.
#[derive(Clone, Debug)]
struct Times {
    kind: Kind,
    operation: Operation,
    /// Where they were measured; empty if unknown.
    from: String,
    /// The other end of a round trip.
    to: String,
    /// The round trip in the time of a client; 0 if unknown.
    network: f64,
    values: Distribution,
}

/// What a time contains.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Kind {
    /// The work of the store.
    Service,
    /// Unknown: that of [`Kind::Service`] or of [`Kind::Client`].
    Unknown,
    /// What a client waits for: service, queue and network.
    Client,
    /// The network, in both directions.
    RoundTrip,
}

/// A kind of request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Operation {
    Read,
    Write,
    /// Unknown, or all together.
    Any,
}

/// The requests from one place.
#[derive(Clone, Debug, Default)]
struct Traffic {
    /// Empty if unknown.
    place: String,
    /// Numbers of requests, in the order of [`Operation`].
    counts: [f64; 3],
    /// Length of the record.
    seconds: f64,
    /// Requests by hour of the day, UTC.
    hours: [f64; 24],
}

impl Measured {
    fn note(&mut self, note: impl Into<String>) {
        self.notes.push(note.into());
    }

    /// Adds times, if there are any.
    fn add_times(
        &mut self,
        kind: Kind,
        operation: Operation,
        from: &str,
        values: Option<Distribution>,
    ) {
        let (from, to) = (from.to_owned(), String::new());
        self.times.extend(values.map(|values| Times {
            kind,
            operation,
            from,
            to,
            network: 0.0,
            values,
        }));
    }

    fn add_round_trips(&mut self, (from, to): (String, String), values: Option<Distribution>) {
        let (kind, operation) = (Kind::RoundTrip, Operation::Any);
        self.times.extend(values.map(|values| Times {
            kind,
            operation,
            from,
            to,
            network: 0.0,
            values,
        }));
    }
}

/// Reads a file in any known format, which its content shows. `name` is only used for locations
/// that the content does not name.
///
/// # Errors
/// The file is empty, its format is unknown, or nothing in it can be used.
pub fn read(bytes: &[u8], name: &str) -> Result<Measured, String> {
    let text = String::from_utf8_lossy(bytes);
    let text = text.trim_start_matches('\u{feff}').trim_end();
    if text.is_empty() {
        return Err("it is empty".to_owned());
    }
    let mut measured = formats::read(&Input { text, name })?;
    let rate = |traffic: &Traffic| traffic.counts.iter().sum::<f64>() / traffic.seconds;
    measured
        .traffic
        .retain(|traffic| rate(traffic).max(0.0).is_normal());
    let is_usable = |times: &Times| times.values.assignment("", time).is_some();
    if !(measured.traffic.is_empty() && measured.others.is_empty())
        || measured.times.iter().any(is_usable)
    {
        return Ok(measured);
    }
    if let Some(Err(error)) = serde_json::Deserializer::from_str(text)
        .into_iter::<Value>()
        .next()
        && text.starts_with('{')
    {
        return Err(format!("its JSON is invalid: {error}"));
    }
    let times = measured
        .times
        .iter()
        .map(|times| times.values.description(time));
    let notes = measured
        .notes
        .into_iter()
        .chain(times)
        .map(|note| format!("\n  = note: {}", visible(&note)));
    Err(
        format!("no usable times or requests (format: {})", measured.format)
            + &notes.collect::<String>(),
    )
}
