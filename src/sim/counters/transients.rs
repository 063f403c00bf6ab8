//! Notes the state that was still changing during the windows of a fast-forwarded trial.

use std::collections::BTreeSet;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, Time};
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

impl Transient {
    /// Returns true if this transient, lasting for `times`, keeps `window` from being steady.
    fn affects(self, window: &Range<Time>, times: &Range<Time>) -> bool {
        /// A bucket also drains and refills in a steady state, but one that began to at the last change
        /// has been at it for this long when the window starts.
        const MIN_DRIFT: Duration = Duration::from_secs(1);
        /// Missing the throttling in this fraction of a window lowers its error rate by as much.
        const TOLERANCE: f64 = 0.02;

        match self {
            Transient::Timer => times.start < window.end && window.start < times.end,
            // Backlogs come and go, so only one that spans the window matters.
            Transient::LinkBacklog => times.start <= window.start && window.end <= times.end,
            // A bucket that runs out in the window throttles only the rest of it.
            Transient::DrainingQuota | Transient::RefillingQuota => {
                times.start <= window.start
                    && times.end.since(times.start) >= MIN_DRIFT
                    && times.end.since(window.start)
                        > window.end.since(window.start).mul_f64(TOLERANCE)
            }
        }
    }
}

/// The transients in a trial, each with the position of its plateau.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Transients(BTreeSet<(usize, Transient)>);

impl Transients {
    /// Notes a `transient` that lasts for `times` in the shortened case.
    pub(crate) fn note(&mut self, plateaus: &[Plateau], transient: Transient, times: Range<Time>) {
        for (position, Plateau { window, .. }) in plateaus.iter().enumerate() {
            if transient.affects(window, &times) {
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
