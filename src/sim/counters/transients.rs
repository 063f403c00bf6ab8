//! Notes the state that was still changing during the windows of a fast-forwarded trial.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_base::{ClientGroupIx, Duration, Time};
use edgelag_model::case::Plateau;

use super::{Merge, merge_fields};

/// The fraction of a window's throttling that may be missed, or of its retries that may be too many.
const TOLERANCE: f64 = 0.02;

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
pub struct Transients {
    noted: BTreeSet<(usize, Transient)>,
    retry_tokens: BTreeMap<(usize, ClientGroupIx), TokenFlow>,
}

/// What entered and left a client group's retry budgets during a window, in millionths of a retry.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct TokenFlow {
    pub(crate) deposited: u64,
    pub(crate) withdrawn: u64,
}

merge_fields!(TokenFlow {
    deposited,
    withdrawn
});

impl Transients {
    /// Notes a `transient` that lasts for `times` in the shortened case.
    pub(crate) fn note(&mut self, plateaus: &[Plateau], transient: Transient, times: Range<Time>) {
        for (position, Plateau { window, .. }) in plateaus.iter().enumerate() {
            if transient.affects(window, &times) {
                self.noted.insert((position, transient));
            }
        }
    }

    /// Adds to the `flow` through a client group's retry budgets, if `now` is in a window.
    pub(crate) fn count_retry_tokens(
        &mut self,
        plateaus: &[Plateau],
        group: ClientGroupIx,
        flow: TokenFlow,
        now: Time,
    ) {
        if let Some(position) = Plateau::with_window_at(plateaus, now) {
            let total = self.retry_tokens.entry((position, group)).or_default();
            total.merge(&flow);
        }
    }

    /// Returns true if retries in the plateau at `position` lived on their budget's savings, which
    /// a longer time would use up. A budget holds few tokens, so merge all trials first.
    pub fn drains_retry_budget(&self, position: usize) -> bool {
        self.retry_tokens.iter().any(|(&(plateau, _), flow)| {
            plateau == position && flow.withdrawn as f64 > (1.0 + TOLERANCE) * flow.deposited as f64
        })
    }

    /// Iterates over the transients in the plateau at `position`.
    pub fn in_plateau(&self, position: usize) -> impl Iterator<Item = Transient> {
        let all = self.noted.iter();
        all.filter_map(move |&(plateau, transient)| (plateau == position).then_some(transient))
    }
}

impl Merge for Transients {
    fn merge(&mut self, other: &Transients) {
        self.noted.extend(&other.noted);
        for (&budget, flow) in &other.retry_tokens {
            self.retry_tokens.entry(budget).or_default().merge(flow);
        }
    }
}
