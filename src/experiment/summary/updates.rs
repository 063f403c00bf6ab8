//! Metrics of updates and of concurrent versions (siblings).

use super::Table;
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::{LocationTally, NamespaceTally, UpdateTally};
use edgelag_core::stats::{Estimate, SampledEstimate, sampled_ratio};

impl Table<'_> {
    /// Adds lost and overwritten updates. If replicas merge, an update of an old value is not lost: its version is
    /// kept as a sibling of those it had not seen.
    pub(super) fn updates(&mut self, tallies: &[&LocationTally]) {
        let counts = |count: &dyn Fn(&UpdateTally) -> u64| -> Vec<(u64, u64)> {
            tallies.iter().map(|tally| (count(&tally.updates), tally.updates.committed)).collect()
        };
        let (blind, overwritten) = (counts(&|updates| updates.blind), counts(&|updates| updates.overwritten));
        let update = OpKind::Update.name();
        match self.merges {
            false => self.share(update, "lost_updates", &blind),
            true => {
                self.share(update, "lost_updates", &overwritten);
                self.share(update, "concurrent_updates", &blind);
            }
        }
        self.share(update, "overwritten_updates", &overwritten);
    }

    /// Adds the number of siblings that reads and the gets of updates returned.
    pub(super) fn siblings(&mut self, tallies: &[&NamespaceTally]) {
        for (at, op) in [OpKind::Read, OpKind::Update].into_iter().enumerate() {
            let siblings = || tallies.iter().map(|tally| tally.siblings[at]);
            let n = siblings().map(|siblings| siblings.reads).sum();
            if n == 0 {
                continue;
            }
            let returned: Vec<(f64, u64)> =
                siblings().map(|siblings| (siblings.returned as f64, siblings.reads)).collect();
            self.add(op, "siblings", "mean", "1", sampled_ratio(&returned));
            let several: Vec<(u64, u64)> =
                siblings().map(|siblings| (siblings.several, siblings.reads)).collect();
            self.share(op.name(), "siblings", &several);
            let most = siblings()
                .map(|siblings| siblings.most)
                .max()
                .map(|most| Estimate::without_interval(f64::from(most), tallies.len(), n));
            self.add(op, "siblings", "max", "1", most.map(SampledEstimate::of_all));
        }
    }
}
