//! Stops runaway trials by capping the work that can't be predicted from the scenario: repeating
//! timers and closed-loop clients.
//!
//! A budget only counts work, so it never changes results. Each `World` (one event loop) checks its
//! own budget after every event batch. Limits apply per trial, so when a trial is split across
//! worlds, their budgets are merged and checked again. This keeps the outcome independent of the
//! thread count: two worlds with 600 operations each together exceed a limit of 1,000, just as one
//! world with 1,200 would.

use std::collections::BTreeMap;

use edgelag_base::{NamespaceIx, Time};
use edgelag_model::cache::Tier;
use edgelag_model::case::Namespace;
use edgelag_model::replication::{PolicyKind, Timer};

use crate::trial::Trial;
use crate::trial::error::{ExceededLimit, TrialError};

/// A timer that can re-arm itself indefinitely.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum RepeatingTimer {
    HintDelivery,
    /// A gossip or anti-entropy round.
    Contact,
    LocalRefresh,
    EdgeRefresh,
    UpperRefresh,
    /// A replica that lost its data looks for a peer to copy from.
    Rebuild,
}

impl RepeatingTimer {
    /// Classifies a replication policy timer. Returns `None` for one-shot, per-request timers.
    pub(crate) fn from_policy_timer(timer: Timer) -> Option<RepeatingTimer> {
        match timer {
            Timer::HandOff(_) => Some(RepeatingTimer::HintDelivery),
            Timer::Contact => Some(RepeatingTimer::Contact),
            Timer::AckTimeout | Timer::Hedge | Timer::WaitOver | Timer::Replayed => None,
        }
    }

    pub(crate) fn refresh_for(tier: Tier) -> RepeatingTimer {
        match tier {
            Tier::Local => RepeatingTimer::LocalRefresh,
            Tier::Edge => RepeatingTimer::EdgeRefresh,
            Tier::Upper => RepeatingTimer::UpperRefresh,
        }
    }

    /// Returns the scenario key that sets this timer's interval, relative to the namespace table,
    /// or `None` if the interval is hard-coded.
    fn interval_key(self, namespace: &Namespace) -> Option<&'static str> {
        match self {
            RepeatingTimer::HintDelivery => Some("replication.quorum.hints.retry"),
            RepeatingTimer::Contact if matches!(namespace.policy.kind(), PolicyKind::Gossip(_)) => {
                Some("replication.gossip.every")
            }
            RepeatingTimer::Contact => Some("replication.quorum.anti_entropy.every"),
            RepeatingTimer::LocalRefresh => Some("cache.local.refresh_every"),
            RepeatingTimer::EdgeRefresh => Some("cache.edge.refresh_every"),
            RepeatingTimer::UpperRefresh => Some("cache.upper.refresh_every"),
            RepeatingTimer::Rebuild => None,
        }
    }

    fn purpose(self) -> &'static str {
        match self {
            RepeatingTimer::HintDelivery => "deliver hints",
            RepeatingTimer::Contact => "start contacts between replicas",
            RepeatingTimer::LocalRefresh
            | RepeatingTimer::EdgeRefresh
            | RepeatingTimer::UpperRefresh => "refresh caches",
            RepeatingTimer::Rebuild => "rebuild a replica that reaches no other",
        }
    }
}

/// Work counters for one simulation instance, or for a whole trial after merging.
#[derive(Debug, Default)]
pub(crate) struct Budget {
    timers: u64,
    by_timer: BTreeMap<(NamespaceIx, RepeatingTimer), u64>,
    closed_loop_operations: u64,
}

impl Budget {
    pub(crate) fn count_timer(&mut self, namespace: NamespaceIx, timer: RepeatingTimer) {
        self.timers += 1;
        *self.by_timer.entry((namespace, timer)).or_default() += 1;
    }

    pub(crate) fn count_closed_loop_operation(&mut self) {
        self.closed_loop_operations += 1;
    }

    /// Merges in the counts from another world in the same trial.
    pub(crate) fn merge(&mut self, other: &Budget) {
        for (&(namespace, timer), &count) in &other.by_timer {
            let total = self.by_timer.entry((namespace, timer)).or_default();
            if timer == RepeatingTimer::Rebuild {
                // Every partition of a trial simulates every fault, so summing would double-count
                // rebuilds.
                *total = count.max(*total);
            } else {
                *total += count;
            }
        }

        self.timers = self.by_timer.values().sum();
        self.closed_loop_operations += other.closed_loop_operations;
    }

    /// Returns an error if the trial has exceeded its limit on closed-loop operations or timers.
    pub(crate) fn check(&self, trial: &Trial, now: Time) -> Result<(), TrialError> {
        let max_operations = trial.case.plan.limits.operations;
        if self.closed_loop_operations > max_operations {
            return Err(trial.overrun(ExceededLimit::ClosedLoops {
                at: now,
                limit: max_operations,
            }));
        }

        if self.timers > trial.max_timers
            && let Some((index, timer)) = self.most_frequent_timer()
        {
            let namespace = &trial.case.namespaces[index];
            return Err(trial.overrun(ExceededLimit::Timers {
                at: now,
                limit: trial.max_timers,
                namespace: namespace.name.clone(),
                purpose: timer.purpose(),
                key: timer.interval_key(namespace),
            }));
        }
        Ok(())
    }

    fn most_frequent_timer(&self) -> Option<(NamespaceIx, RepeatingTimer)> {
        let (&timer, _) = self.by_timer.iter().max_by_key(|&(_, &count)| count)?;
        Some(timer)
    }
}
