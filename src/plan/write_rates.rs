//! Supplies the per-location write rates that a replication policy needs for `pull_on_write`.

use std::collections::BTreeMap;

use edgelag_base::{LocationIx, Time};
use edgelag_model::case::ClientGroup;
use edgelag_model::replication::WriteRates;
use edgelag_model::workload::ArrivalProcess;

/// Write arrival processes, by location. Excludes traces and closed-loop clients, whose rates
/// aren't known in advance.
#[derive(Debug, Default)]
pub(crate) struct ClientWrites(BTreeMap<LocationIx, Vec<ArrivalProcess>>);

impl ClientWrites {
    pub(crate) fn new<'a>(groups: impl Iterator<Item = &'a ClientGroup>) -> ClientWrites {
        let mut writes = ClientWrites::default();
        for stream in groups.flat_map(|group| &group.streams) {
            let arrivals = match stream.process.period() {
                Some(_) => &ArrivalProcess::Steady(stream.per_second),
                None if stream.process.is_poisson() => &stream.process,
                None => continue,
            };
            let processes = writes.0.entry(stream.location).or_default();
            processes.push(arrivals.scaled_by(stream.mix.write_fraction()));
        }
        writes
    }
}

impl WriteRates for ClientWrites {
    fn rate_at(&self, location: LocationIx, time: Time) -> f64 {
        let streams = self.0.get(&location).into_iter().flatten();
        streams.map(|writes| writes.rate_at(time)).sum()
    }
}
