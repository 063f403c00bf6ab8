//! Notes the state that was still changing during the windows of a fast-forwarded trial.

use std::collections::BTreeSet;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_base::Time;
use edgelag_model::case::Plateau;

use super::Merge;

/// A reason that a window doesn't represent the rest of its plateau.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Transient {
    /// A failover, restart, or catch-up was pending.
    Timer,
    /// A link was never idle.
    LinkBacklog,
    /// A token bucket had been full, and was on its way to empty.
    DrainingQuota,
    /// A token bucket had been empty, and was on its way to full.
    RefillingQuota,
}

/// The transients in a trial, each with the position of its plateau.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Transients(BTreeSet<(usize, Transient)>);

impl Transients {
    /// Notes a `transient` that lasts for `times` in the shortened case. A timer matters in any part
    /// of a window. Backlogs and bursts come and go, so they matter only if they span one.
    pub(crate) fn note(&mut self, plateaus: &[Plateau], transient: Transient, times: Range<Time>) {
        for (position, Plateau { window, .. }) in plateaus.iter().enumerate() {
            let matters = if transient == Transient::Timer {
                times.start < window.end && window.start < times.end
            } else {
                times.start <= window.start && window.end <= times.end
            };
            if matters {
                self.0.insert((position, transient));
            }
        }
    }

    /// Iterates over the transients in the plateau at `position`.
    pub fn in_plateau(&self, position: usize) -> impl Iterator<Item = Transient> {
        let all = self.0.iter();
        all.filter_map(move |&(plateau, transient)| (plateau == position).then_some(transient))
    }
}

impl Merge for Transients {
    fn merge(&mut self, other: &Transients) {
        self.0.extend(&other.0);
    }
}
