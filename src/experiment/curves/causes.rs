//! Stale reads by cause.

use edgelag_model::case::MetricName;
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::LocationTally;
use edgelag_sim::oracle::Cause;

use super::CausePoint;
use crate::trials::EffectiveSample;

/// These causes need features that few scenarios have, so they are listed only if they occurred.
const RARE_CAUSES: [Cause; 8] = [
    Cause::StaleIfError,
    Cause::LocalCache,
    Cause::LostWrite,
    Cause::ChangeStream,
    Cause::Promotion,
    Cause::WrongClock,
    Cause::Overwritten,
    Cause::PastRead,
];

/// The causes over all locations, also the common ones that did not occur; none without reads.
pub(super) fn everywhere(tallies: &[&LocationTally], sample: &EffectiveSample) -> Vec<CausePoint> {
    Cause::ALL
        .into_iter()
        .filter_map(|cause| point(cause, tallies, sample))
        .filter(|point| point.count > 0 || !RARE_CAUSES.contains(&point.cause))
        .collect()
}

/// The causes that occurred at one location.
pub(super) fn of_location(tallies: &[&LocationTally], sample: &EffectiveSample) -> Vec<CausePoint> {
    let mut points = everywhere(tallies, sample);
    points.retain(|point| point.count > 0);
    points
}

fn point(cause: Cause, tallies: &[&LocationTally], sample: &EffectiveSample) -> Option<CausePoint> {
    let mut of_reads = Vec::with_capacity(tallies.len());
    let mut of_stale = Vec::with_capacity(tallies.len());
    let mut total = 0;
    for tally in tallies {
        let count = tally.causes[cause as usize];
        let judged = tally.op(OpKind::Read).judged;
        of_reads.push((count, judged.reads));
        of_stale.push((count, judged.stale));
        total += count;
    }

    Some(CausePoint {
        cause,
        of_reads: sample.share(MetricName::StaleRate, &of_reads)?,
        of_stale: sample.share(MetricName::StaleRate, &of_stale),
        count: total,
    })
}
