//! The propagation of individual writes.

use super::SpreadPoint;
use crate::trials::CaseTrials;
use edgelag_core::base::{LocationIx, NamespaceIx, Time};
use edgelag_core::observe::SpreadWrite;

/// A typical write and the slowest one of the sample of the first trial; empty without samples.
pub(super) fn typical_and_slowest(outcome: &CaseTrials, namespace: usize) -> Vec<SpreadPoint> {
    let sample = outcome.trials[0].namespaces[namespace]
        .spread
        .by_time_taken();
    let (Some(&slowest), Some(&typical)) = (
        sample.last(),
        sample.get(sample.len().saturating_sub(1) / 2),
    ) else {
        return Vec::new();
    };
    let points = [("typical", typical), ("slowest", slowest)];
    points
        .into_iter()
        .flat_map(|(pick, write)| write_points(outcome, namespace, pick, write))
        .collect()
}

fn write_points<'a>(
    outcome: &'a CaseTrials,
    namespace: usize,
    pick: &'static str,
    write: &'a SpreadWrite,
) -> impl Iterator<Item = SpreadPoint> + 'a {
    let case = outcome.case;
    let name = |location: LocationIx| case.locations[location].name.clone();
    let seconds = |at: Time| at.since(Time::ZERO).as_secs_f64();
    let readers = &case.namespaces[namespace].visibility.readers;
    readers
        .iter()
        .zip(&write.since)
        .map(move |(&reader, since)| SpreadPoint {
            pick,
            trial: outcome.numbers[0],
            key: case.key_name(NamespaceIx::from_position(namespace), write.key),
            version: write.version.number(),
            from: name(write.from),
            began: seconds(write.began),
            committed: seconds(write.committed),
            location: name(reader),
            after: since.since(write.committed).as_secs_f64(),
        })
}
