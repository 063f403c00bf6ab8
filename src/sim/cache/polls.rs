//! Caches that refresh their entries by a timer (`refresh_every`), whether or not anybody reads
//! them. The timer of a cache has a random phase, and all its entries are due together.
//!
//! Clients stop at the horizon. Timers continue, unmeasured, for the entries that are out of date,
//! so that the last writes become visible as all others did.

use edgelag_base::{KeyId, Span, Time};

use crate::budget::RepeatingTimer;
use crate::cache::fetch::FetchCause;
use crate::event::{CacheId, Event};
use crate::requests::Fetch;
use crate::trial::streams::Purpose;
use crate::{World, priority};

impl World<'_> {
    /// Lets the timer of a cache refresh a key at its next tick, unless it will do so already.
    pub(super) fn plan_poll(&mut self, id: CacheId, key: KeyId) {
        let trial = self.context.trial;
        let Some((cache, rules)) = self.namespaces[id.namespace].cache_mut(id) else {
            return;
        };
        let Some(interval) = rules.refresh_every else {
            return;
        };

        let phase = trial.cache_stream(id, Purpose::Poll).bits() % interval.as_nanos();
        let due = next_tick(self.context.now(), interval, Span::from_nanos(phase));

        // A lost write never arrives, so there must be an end.
        let end = trial.case.horizon + trial.case.simulated_span();
        if due < end && cache.plan_poll(key, due) {
            self.context
                .at(due, priority::READ_BEGINS, Event::PollDue(id, key));
        }
    }

    /// The timer of a cache fetches a key again, if the cache can still serve it for any reason.
    pub(crate) fn poll(&mut self, id: CacheId, key: KeyId) {
        let now = self.context.now();
        let trial = self.context.trial;
        let state = &mut self.namespaces[id.namespace];
        let Some((cache, rules)) = state.cache_mut(id) else {
            return;
        };
        if !cache.take_poll(key, now) {
            return;
        }

        let held = cache.look_up(key, now, rules).snapshot();
        let Some(held) = held.or_else(|| cache.stale_if_error(key, now, rules)) else {
            return;
        };

        let is_fetching = cache.is_fetching(key);
        if now >= trial.case.horizon && !state.verdict(key, held.version, now, now).is_stale() {
            return;
        }

        let timer = RepeatingTimer::refresh_of(id.tier);
        self.context.budget.count_timer(id.namespace, timer);

        // One fetch at a time suffices.
        if !is_fetching {
            let is_measured = trial.case.measures(now);
            if is_measured {
                state.tally.polls += u128::from(trial.weight(id.namespace, key, now));
            }

            let rng_stream = trial
                .cache_stream(id, Purpose::Poll)
                .substream(u64::from(key.0))
                .substream(now.label());
            let fetch = Fetch {
                renews: true,
                is_poll: true,
                renewed: held.read_at,
                ..Fetch::new(id, key, rng_stream, is_measured)
            };
            self.send_poll(fetch);
        }
        self.plan_poll(id, key);
    }

    fn send_poll(&mut self, fetch: Fetch) {
        let read_at = fetch.renewed;
        let id = self.begin_fetch(fetch, FetchCause::Refresh { read_at });
        if let Some(ttl_overrides) = &mut self.tiers.ttl_overrides {
            ttl_overrides.set_for_fetch(id, None);
        }
        self.send_fetch(id);
    }
}

/// The first time after `now` that lies `phase` behind a multiple of `interval`.
fn next_tick(now: Time, interval: Span, phase: Span) -> Time {
    let period = now.earlier_by(phase).period(interval);
    Time::of_period(period + 1, interval) + phase
}
