//! Metrics of updates and of concurrent versions (siblings).

use super::{SummaryTable, per_trial};
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::{LocationTally, NamespaceTally};
use edgelag_core::stats::{Estimate, SampledEstimate, sampled_ratio};

impl SummaryTable<'_> {
    /// Adds lost and overwritten updates. If replicas merge, an update of an old value is not lost:
    /// its version is kept as a sibling of those it had not seen.
    pub(super) fn updates(&mut self, tallies: &[&LocationTally]) {
        let blind = per_trial(tallies, |tally| {
            (tally.updates.blind, tally.updates.committed)
        });
        let overwritten = per_trial(tallies, |tally| {
            (tally.updates.overwritten, tally.updates.committed)
        });
        let update = OpKind::Update.name();
        if self.merges {
            self.share(update, "lost_updates", &overwritten);
            self.share(update, "concurrent_updates", &blind);
        } else {
            self.share(update, "lost_updates", &blind);
        }
        self.share(update, "overwritten_updates", &overwritten);
    }

    /// Adds the number of siblings that reads and the gets of updates returned.
    pub(super) fn siblings(&mut self, tallies: &[&NamespaceTally]) {
        for (at, op) in [OpKind::Read, OpKind::Update].into_iter().enumerate() {
            let siblings = per_trial(tallies, |tally| tally.siblings[at]);
            let n = siblings.iter().map(|it| it.reads).sum();
            if n == 0 {
                continue;
            }
            let returned = per_trial(&siblings, |it| (it.returned as f64, it.reads));
            self.add(op.name(), "siblings", "mean", "1", sampled_ratio(&returned));
            self.share(
                op.name(),
                "siblings",
                &per_trial(&siblings, |it| (it.several, it.reads)),
            );
            let most = siblings.iter().map(|it| it.most).max();
            let most =
                most.map(|most| Estimate::without_interval(f64::from(most), tallies.len(), n));
            self.add(
                op.name(),
                "siblings",
                "max",
                "1",
                most.map(SampledEstimate::without_variation),
            );
        }
    }
}
