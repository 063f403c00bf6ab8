//! Bounds the work of a trial that its scenario does not reveal beforehand: timers that repeat until
//! something happens, and clients in closed loops.
//!
//! The budget only counts, so it changes no result. Each world has one of its own, and the event
//! loop checks it after each batch of events. The limits hold for the whole trial: if several worlds
//! share its work, their budgets are added and checked again, so the outcome does not depend on the
//! number of threads.

use std::collections::BTreeMap;

use edgelag_base::{NamespaceIx, Time};
use edgelag_model::cache::Tier;
use edgelag_model::case::Namespace;
use edgelag_model::replication::{PolicyKind, Timer};

use crate::trial::Trial;
use crate::trial_error::{ExceededLimit, TrialError};

/// A timer that starts itself again, any number of times.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum RepeatingTimer {
    HintDelivery,
    /// Gossip and anti-entropy.
    Contact,
    LocalRefresh,
    EdgeRefresh,
    UpperRefresh,
    /// A replica without data searches for a source to copy.
    Rebuild,
}

impl RepeatingTimer {
    /// `None` for a timer of a policy that fires once for each request.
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

    /// The key that sets the interval, within the table of the namespace; `None` if it is fixed.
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

/// What a world has spent, or all worlds of a trial together.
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

    /// Adds what another world has spent on its part of the same trial.
    pub(crate) fn merge(&mut self, other: &Budget) {
        for (&(namespace, timer), &count) in &other.by_timer {
            let total = self.by_timer.entry((namespace, timer)).or_default();
            if timer == RepeatingTimer::Rebuild {
                // Each world simulates all faults, and so the same rebuilds.
                *total = count.max(*total);
            } else {
                *total += count;
            }
        }

        self.timers = self.by_timer.values().sum();
        self.closed_loop_operations += other.closed_loop_operations;
    }

    /// Returns an error if more was spent than the limits of the trial allow.
    pub(crate) fn check(&self, trial: &Trial, now: Time) -> Result<(), TrialError> {
        let max_operations = trial.case.limits.operations;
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
