//! Metrics of what reads return: nothing at all, or old values of hot and of other keys.

use super::{SummaryTable, per_trial};
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::NamespaceTally;
use edgelag_core::stats::{SampledEstimate, sampled_ratio};

impl SummaryTable<'_> {
    /// Adds the share of reads that found nothing, and the stale rates of the hottest keys and of
    /// all others.
    pub(super) fn answers(&mut self, tallies: &[&NamespaceTally]) {
        let read = OpKind::Read;
        if tallies.iter().any(|tally| tally.answers.hot_keys.of > 0) {
            let hot = per_trial(tallies, |tally| {
                (tally.answers.hot_keys.hits, tally.answers.hot_keys.of)
            });
            let others = per_trial(tallies, |tally| {
                let (judged, hot) = (tally.all.op(read).judged, tally.answers.hot_keys);
                (
                    judged.stale.saturating_sub(hot.hits),
                    judged.reads.saturating_sub(hot.of),
                )
            });
            self.share(read.name(), "hot_keys_stale_rate", &hot);
            self.share(read.name(), "other_keys_stale_rate", &others);
        }
        let not_found = per_trial(tallies, |tally| {
            (tally.answers.not_found, tally.all.op(read).judged.reads)
        });
        self.share(read.name(), "not_found", &not_found);
    }

    /// Adds the share of committed writes that disk losses destroyed.
    pub(super) fn lost_writes(&mut self, tallies: &[&NamespaceTally]) {
        let lost = per_trial(tallies, |tally| (tally.lost_writes, tally.commits));
        self.share(OpKind::Write.name(), "lost_writes", &lost);
    }

    /// Adds the requests to the replicas in the busiest slice of the timeline after the warm-up.
    pub(super) fn origin_peak(&mut self, tallies: &[&NamespaceTally]) {
        let Some(width) = tallies
            .first()
            .map(|tally| tally.timeline.width().as_secs_f64())
        else {
            return;
        };
        let peak = |tally: &&NamespaceTally| {
            let slices = tally
                .timeline
                .iter()
                .filter(|slice| slice.from >= self.warmup);
            slices.map(|slice| slice.counts.origin).max()
        };
        let Some(peaks) = tallies.iter().map(peak).collect::<Option<Vec<u64>>>() else {
            return;
        };
        self.add(
            OpKind::Read.name(),
            "origin_peak",
            "rate",
            "1/s",
            per_second(&peaks, width),
        );
    }
}

/// Converts the counts of trials to a rate per second; n is the sum of the counts.
pub(super) fn per_second<N: Copy + Into<u128>>(
    counts: &[N],
    seconds: f64,
) -> Option<SampledEstimate> {
    let mut sampled = sampled_ratio(&per_trial(counts, |&count| {
        (count.into() as f64 / seconds, 1)
    }))?;
    let total: u128 = counts.iter().map(|&count| count.into()).sum();
    sampled.estimate.n = u64::try_from(total).unwrap_or(u64::MAX);
    Some(sampled)
}
