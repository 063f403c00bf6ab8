//! Writes the round-trip time table for a generated scenario.

use std::collections::BTreeMap;

use edgelag_base::words::quoted;

use super::writer::Writer;
use crate::aliases::{Endpoints, UNNAMED_CLIENT, UNNAMED_SERVER, resolve_location};
use crate::distribution::{Distribution, Unit};
use crate::file::MeasurementSource;

struct Candidate<'s> {
    source: &'s MeasurementSource,
    values: &'s Distribution,
}

/// Writes the `[network.rtt.between]` table. If a location pair was measured more than once, the
/// first measurement wins.
pub(super) fn write(sources: &[MeasurementSource], writer: &mut Writer) {
    let mut by_pair: BTreeMap<Endpoints, Vec<Candidate>> = BTreeMap::new();
    for source in sources {
        for trips in &source.measurements.round_trips {
            let endpoints = Endpoints {
                from: resolve_location(&trips.endpoints.from, writer.aliases),
                to: resolve_location(&trips.endpoints.to, writer.aliases),
            };
            let values = &trips.values;
            by_pair
                .entry(endpoints)
                .or_default()
                .push(Candidate { source, values });
        }
    }
    if by_pair.is_empty() {
        return;
    }

    writer.line(
        "\n[network.rtt.between]    # round trips; each direction gets half, including jitter",
    );
    for name in [UNNAMED_CLIENT, UNNAMED_SERVER] {
        if by_pair
            .keys()
            .any(|endpoints| endpoints.from == name || endpoints.to == name)
        {
            writer.comment(format!(
                "The file does not say where `{name}` is: --location {name}=LOCATION"
            ));
        }
    }

    for (endpoints, candidates) in by_pair {
        write_pair(&endpoints, candidates[0].values, writer);
        for duplicate in &candidates[1..] {
            writer.warn(format!(
                "{}: its round trips from {} to {} are not used, because that pair was already \
                 measured",
                duplicate.source.name(),
                endpoints.from,
                endpoints.to
            ));
        }
    }
}

fn write_pair(endpoints: &Endpoints, values: &Distribution, writer: &mut Writer) {
    if values.count().is_some() {
        let mut description = values.describe(Unit::Nanoseconds);
        if let Some(median) = values.quantile(0.5) {
            let jitter = Unit::Nanoseconds.format((median - values.min_value()) / 2.0);
            description += &format!("; one-way jitter: median {jitter}");
        }
        writer.comment(description);
    }

    let key = format!("{}.{}", quoted(&endpoints.from), quoted(&endpoints.to));
    let Some(assignment) = values.to_toml(&key, Unit::Nanoseconds) else {
        writer.warn(format!(
            "the percentiles from {} to {} do not form a distribution and are not used",
            endpoints.from, endpoints.to
        ));
        return;
    };
    writer.line(assignment);
    writer.record_location(&endpoints.from);
    writer.record_location(&endpoints.to);
}
