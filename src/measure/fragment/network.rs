//! The table of round trips.

use std::collections::BTreeMap;

use edgelag_base::words::quoted;

use super::writer::Writer;
use crate::aliases::{Ends, UNNAMED_CLIENT, UNNAMED_SERVER, location};
use crate::distribution::{Distribution, Unit};
use crate::file::Source;

struct Candidate<'s> {
    source: &'s Source,
    values: &'s Distribution,
}

/// Of several measurements of the same pair of locations, the first one counts.
pub(super) fn write(sources: &[Source], writer: &mut Writer) {
    let mut by_pair: BTreeMap<Ends, Vec<Candidate>> = BTreeMap::new();
    for source in sources {
        for trips in &source.measured.round_trips {
            let ends = Ends {
                from: location(&trips.ends.from, writer.aliases),
                to: location(&trips.ends.to, writer.aliases),
            };
            let values = &trips.values;
            by_pair
                .entry(ends)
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
            .any(|ends| ends.from == name || ends.to == name)
        {
            writer.comment(format!(
                "The file does not say where `{name}` is: --location {name}=LOCATION"
            ));
        }
    }

    for (ends, candidates) in by_pair {
        write_pair(&ends, candidates[0].values, writer);
        for unused in &candidates[1..] {
            writer.warn(format!(
                "{}: its round trips from {} to {} are not used, because that pair was already \
                 measured",
                unused.source.name(),
                ends.from,
                ends.to
            ));
        }
    }
}

fn write_pair(ends: &Ends, values: &Distribution, writer: &mut Writer) {
    if values.count().is_some() {
        let mut description = values.describe(Unit::Nanoseconds);
        if let Some(median) = values.quantile(0.5) {
            let jitter = Unit::Nanoseconds.format((median - values.least()) / 2.0);
            description += &format!("; one-way jitter: median {jitter}");
        }
        writer.comment(description);
    }

    let key = format!("{}.{}", quoted(&ends.from), quoted(&ends.to));
    let Some(assignment) = values.assignment(&key, Unit::Nanoseconds) else {
        writer.warn(format!(
            "the percentiles from {} to {} do not form a distribution and are not used",
            ends.from, ends.to
        ));
        return;
    };
    writer.line(assignment);
    writer.uses_location(&ends.from);
    writer.uses_location(&ends.to);
}
