//! Repeats the request that fetched the value of a stale read.
//!
//! In a changed trial, caches fetch a key at other times. A read that a cache answered can
//! therefore be fresh by chance, because the cache happened to fetch the key after the write. So a
//! change behind the cache is judged by the fetch: what would the replicas have returned at the
//! time at which the cache asked them?

use super::TrialContext;
use super::changes::BehindEdge;
use super::facts::ReadHistory;
use edgelag_core::base::{LocationIx, Time};
use edgelag_core::case::Case;
use edgelag_world::{Payload, Question, StepKind, ask};

/// The number of repetitions. Each has network delays of its own.
const REPETITIONS: u16 = 10;
/// With this many fresh repetitions, a fetch is fresh more often than not (binomial test, p =
/// 0.02).
const MOSTLY: u16 = 9;

/// The outcome of the repetitions of a fetch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RepeatedFetch {
    /// The number of repetitions that returned the newest version that had committed when the read
    /// began.
    pub fresh: u16,
}

impl RepeatedFetch {
    /// The number of repetitions.
    pub const REPETITIONS: u16 = REPETITIONS;

    /// Whether the fetch is fresh more often than not; `None` if the repetitions do not show that.
    pub const fn is_fresh(self) -> Option<bool> {
        match self.fresh {
            MOSTLY.. => Some(true),
            fresh if fresh <= REPETITIONS - MOSTLY => Some(false),
            _ => None,
        }
    }
}

/// A request to the replicas: its sender and its time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Fetch {
    from: LocationIx,
    at: Time,
}

impl Fetch {
    /// The request that would have reached the changed part of the system; `None` if the read
    /// itself sent it.
    pub(super) fn of_value(facts: &ReadHistory, changed: BehindEdge) -> Option<Fetch> {
        let request = match changed {
            BehindEdge::UpperTier => facts.value_path.edge?.by?,
            BehindEdge::Replicas => facts.value_path.origin?,
        };
        if request == facts.served.trace_id {
            return None;
        }
        facts.steps.iter().find_map(|step| match step.what {
            StepKind::Sent {
                trace_id,
                from,
                payload,
                ..
            } if trace_id == request
                && (changed == BehindEdge::UpperTier || payload != Payload::ToUpper) =>
            {
                Some(Fetch { from, at: step.at })
            }
            _ => None,
        })
    }

    /// Repeats the request in a changed trial; `None` if the changed scenario does not have its
    /// location.
    pub(super) fn repeat(
        self,
        context: &TrialContext,
        changed: &Case,
        facts: &ReadHistory,
    ) -> Option<RepeatedFetch> {
        let name = &context.case.locations[self.from].name;
        let from = changed
            .locations
            .iter()
            .position(|location| location.name == *name)?;
        let question = Question {
            namespace: facts.read.namespace,
            key: facts.read.key,
            at: self.at,
            from: vec![LocationIx::from_position(from); usize::from(REPETITIONS)],
            skips_caches: true,
        };
        let reads = ask(changed, context.trial, question);
        let returned = reads
            .iter()
            .filter_map(|read| read.result)
            .map(|answer| answer.version.number());
        Some(RepeatedFetch {
            fresh: returned
                .filter(|&version| version >= facts.newest.number())
                .count() as u16,
        })
    }
}
