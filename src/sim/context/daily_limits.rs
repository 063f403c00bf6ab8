//! Enforces a free plan's daily limits where a request enters the service, ahead of its caches.

use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::price::DailyLimits;
use edgelag_model::workload::OpKind;

use super::Context;

/// One account's requests of one kind during a trial.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct DailyUsage {
    /// The end of the day that `count` covers. Traffic before the trial's first midnight isn't limited.
    resets_at: Option<Time>,
    count: u64,
    /// The time from each measured day's first rejection to its end, summed over those days.
    pub(crate) blocked_time: Duration,
}

impl DailyUsage {
    /// Returns true if a request at `now` would exceed `limit`.
    fn is_exhausted(&self, limit: u64, now: Time) -> bool {
        self.resets_at.is_some_and(|reset| now < reset) && self.count >= limit
    }

    /// Counts a request. Returns false if it exceeds `limit`.
    fn try_charge(&mut self, limit: u64, now: Time, is_measured: bool) -> bool {
        if now < Time::ZERO {
            return true;
        }

        let into_day = now.since(Time::ZERO).as_nanos() % Duration::DAY.as_nanos();
        let rest_of_day = Duration::DAY - Duration::from_nanos(into_day);
        if self.resets_at != Some(now + rest_of_day) {
            self.resets_at = Some(now + rest_of_day);
            self.count = 0;
        }

        if self.count == limit && is_measured {
            self.blocked_time += rest_of_day;
        }
        self.count += 1;
        self.count <= limit
    }
}

impl Context<'_> {
    /// Counts one request of `kind`. Returns false if a daily limit blocks it.
    #[inline]
    pub(crate) fn try_charge_daily(&mut self, namespace: NamespaceIx, kind: OpKind) -> bool {
        let Some((position, limit)) = self.daily_limit(namespace, kind) else {
            return true;
        };
        let now = self.now();
        self.daily_usage[position].try_charge(limit, now, self.trial.case.measures(now))
    }

    /// Returns true if a daily limit would block a request of `kind`.
    pub(crate) fn is_blocked(&self, namespace: NamespaceIx, kind: OpKind) -> bool {
        self.daily_limit(namespace, kind)
            .is_some_and(|(position, limit)| {
                self.daily_usage[position].is_exhausted(limit, self.now())
            })
    }

    #[inline]
    fn daily_limit(&self, namespace: NamespaceIx, kind: OpKind) -> Option<(usize, u64)> {
        let limits = self.trial.case.namespaces[namespace].daily_limits()?;
        let position = DailyLimits::KINDS.iter().position(|&it| it == kind)?;
        Some((position, limits.at(position)))
    }
}
