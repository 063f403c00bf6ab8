//! Derives the store's per-location service times from measured latencies.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::writer::{Writer, toml_string};
use crate::aliases::resolve_location;
use crate::distribution::Unit;
use crate::file::MeasurementSource;
use crate::measurements::{Latencies, Operation, TimeKind};

const READ: &str = "service.read";
const WRITE: &str = "service.write";

/// A latency measurement that could supply a site's service time.
#[derive(Clone, Copy)]
struct Candidate<'s> {
    source: &'s MeasurementSource,
    times: &'s Latencies,
}

pub(super) fn write(sources: &[MeasurementSource], writer: &mut Writer) {
    let mut by_location: BTreeMap<Option<String>, Vec<Candidate>> = BTreeMap::new();
    for source in sources {
        for times in &source.measurements.latencies {
            let location_name = times.group.location_name.as_ref();
            let location = location_name.map(|name| resolve_location(name, writer.aliases));
            by_location
                .entry(location)
                .or_default()
                .push(Candidate { source, times });
        }
    }

    for (location, mut candidates) in by_location {
        // Rank the candidates: prefer server-side over client-side latencies, then per-operation
        // over aggregate latencies, then larger samples.
        candidates.sort_by_key(|Candidate { times, .. }| {
            let samples = times.values.count().unwrap_or(0.0) as u64;
            let is_aggregate = times.group.operation == Operation::Any;
            (
                times.kind == TimeKind::Client,
                is_aggregate,
                Reverse(samples),
            )
        });
        write_site(location.as_deref(), &candidates, writer);
    }
}

/// Writes one location's service times. `candidates` must be sorted best first. Each setting takes
/// the first usable candidate, and unused candidates are listed in comments.
fn write_site(location: Option<&str>, candidates: &[Candidate], writer: &mut Writer) {
    let mut free_keys = vec![READ, WRITE];
    let mut used = Vec::new();
    let mut unused = Vec::new();
    for candidate in candidates {
        let assignments = candidate.claim_keys(&mut free_keys);
        if assignments.is_empty() {
            unused.push(candidate);
        } else {
            used.push((candidate, assignments));
        }
    }

    if used.is_empty() {
        writer.line("");
    } else {
        start_table(location, writer);
    }
    used.sort_by_key(|(candidate, _)| candidate.times.group.operation);
    for (candidate, assignments) in used {
        candidate.write_comments(location, writer);
        for assignment in assignments {
            writer.line(assignment);
        }
    }
    for candidate in unused {
        let name = candidate.source.name();
        writer.comment(format!(
            "not used: {name}, {}",
            candidate.describe(location)
        ));
    }
}

fn start_table(location: Option<&str>, writer: &mut Writer) {
    let Some(location) = location else {
        writer.start_table("namespace", "store");
        return;
    };

    writer.start_table("site", location);
    writer.line(format!("at = {}", toml_string(location)));
    writer.record_location(location);
}

impl Candidate<'_> {
    /// Returns a TOML assignment for each key in `free_keys` that this candidate has data for, and
    /// removes those keys from the list.
    fn claim_keys(&self, free_keys: &mut Vec<&str>) -> Vec<String> {
        let matching_keys: &[&str] = match self.times.group.operation {
            Operation::Read => &[READ],
            Operation::Write => &[WRITE],
            Operation::Any => &[READ, WRITE],
        };
        let network_time = self.source.measurements.network_time;
        let values = self.times.values.minus(network_time.unwrap_or(0.0));

        let mut assignments = Vec::new();
        for key in matching_keys {
            if free_keys.contains(key)
                && let Some(assignment) = values.to_toml(key, Unit::Nanoseconds)
            {
                free_keys.retain(|free| free != key);
                assignments.push(assignment);
            }
        }
        assignments
    }

    /// Formats a summary such as `reads at fra.example, 100 samples: …`.
    fn describe(&self, location: Option<&str>) -> String {
        let mut subject = match self.times.group.operation {
            Operation::Read => "reads",
            Operation::Write => "writes",
            Operation::Any => "all requests",
        }
        .to_owned();
        if let Some(location_name) = &self.times.group.location_name
            && Some(location_name.as_str()) != location
        {
            subject += &format!(" at {location_name}");
        }
        format!(
            "{subject}, {}",
            self.times.values.describe(Unit::Nanoseconds)
        )
    }

    fn write_comments(&self, location: Option<&str>, writer: &mut Writer) {
        writer.comment(self.describe(location));
        if self.times.kind == TimeKind::Client {
            writer.comment("A client measured this, so it includes a round trip.");
        }
        if let Some(nanos) = self.source.measurements.network_time {
            let time = Unit::Nanoseconds.format(nanos);
            writer.comment(format!("It is subtracted below: {time}."));
        }
    }
}
