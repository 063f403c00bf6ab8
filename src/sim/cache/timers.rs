//! Timer-driven cache refresh (polling), which runs independently of reads.
//!
//! Client traffic stops when the trial ends, but timers for stale entries keep firing so that the
//! final writes still become visible. Those extra polls aren't measured.

use edgelag_base::{KeyId, Time};
use edgelag_model::cache::{CacheInput, LookupMode};

use super::{CacheHandler, FetchCause, Lookup};
use crate::context::budget::RepeatingTimer;
use crate::event::priority;
use crate::event::{CacheEvent, CacheId};
use crate::trial::streams::StreamLabel;

impl CacheHandler<'_, '_> {
    pub(super) fn schedule_timer(&mut self, cache: CacheId, key: KeyId, due: Time) {
        // A lost write can leave an entry stale forever, so cap how long timers run.
        let trial = self.context.trial;
        if due < trial.case.plan.duration + trial.simulated_span() {
            self.schedule(due, priority::READ_STARTS, CacheEvent::Timer(cache, key));
        }
    }

    pub(super) fn fire_timer(&mut self, cache: CacheId, key: KeyId) {
        let now = self.context.now();
        let trial = self.context.trial;

        let keep_running =
            now < trial.case.traffic_times(cache.namespace).end || self.has_stale_entry(cache, key);
        let change = self.apply(cache, key, CacheInput::Timer { keep_running });
        if change.timer.is_some() {
            let timer = RepeatingTimer::refresh_for(cache.tier);
            self.context.budget.count_timer(cache.namespace, timer);
        }
        let Some(demand) = change.refresh else {
            return;
        };

        let is_measured = trial.case.measures(now);
        if is_measured {
            let weight = u128::from(trial.weight(cache.namespace, key, now));
            self.meter
                .counters
                .record(now, |counters| counters.polls += weight);
        }

        let poll_stream = trial
            .cache_stream(cache, StreamLabel::Poll)
            .substream(u64::from(key.0))
            .substream(now.label());
        let lookup = Lookup {
            key,
            rng_stream: StreamLabel::Refresh.stream(poll_stream),
            mode: demand,
            is_measured,
            name: None,
            is_probe: false,
            ttl: None,
        };
        let fetch = self.start_fetch(cache, lookup, FetchCause::Timer, true);
        self.send_fetch(fetch);
    }

    fn has_stale_entry(&mut self, cache: CacheId, key: KeyId) -> bool {
        let now = self.context.now();
        let Some(entry) = self
            .tiers
            .get(cache)
            .decide(key, LookupMode::Any, now)
            .servable_response()
        else {
            return false;
        };
        self.meter
            .check_read(self.groups.for_key(key), key, entry.version, now, now)
            .is_stale()
    }
}
