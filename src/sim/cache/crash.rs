//! Cache crashes. A crashed cache abandons its in-flight fetches and restarts empty.

use edgelag_base::{Failure, LocationIx};
use edgelag_model::cache::{ReadResponse, Tier};
use edgelag_model::case::CacheGroup;

use super::CacheHandler;
use super::tiers::{KeyOrder, served_location};
use crate::event::Waiter;
use crate::oracle::ResponseSource;
use crate::server::task::CacheJob;

impl CacheHandler<'_, '_> {
    /// Crashes the caches at `location` that belong to one of `tiers`.
    pub(crate) fn crash(&mut self, location: LocationIx, tiers: &[Tier]) {
        self.abandon_fetches(location, tiers);

        let spec = self.tiers.spec;
        for &tier in tiers {
            if let Some(caches) = CacheGroup::at(spec, tier, location)
                && let Some(served) = served_location(spec, caches)
            {
                self.tiers
                    .reset(self.context.trial, tier, served, KeyOrder::Interleaved);
            }
            if let Some(bounded) = &mut self.shared.bounded {
                bounded.clear_at(self.tiers.index, tier, location);
            }
        }
    }

    fn abandon_fetches(&mut self, location: LocationIx, tiers: &[Tier]) {
        let fetches = &self.shared.fetches;
        let mut abandoned = Vec::new();
        for (id, fetch) in fetches.iter() {
            let cache = fetch.cache;
            if cache.namespace == self.tiers.index
                && tiers.contains(&cache.tier)
                && cache.host(self.tiers.spec) == location
            {
                abandoned.push(id);
            }
        }

        // The order in which fetches are abandoned decides which clients get to retry before the
        // retry budget runs out. Fetch IDs vary with the execution mode, so sort by tier and RNG
        // stream instead.
        abandoned.sort_by_key(|&id| {
            (
                fetches[id].cache.tier as u8,
                fetches[id].lookup.rng_stream.bits(),
            )
        });

        for id in abandoned {
            let fetch = &mut self.shared.fetches[id];
            let waiters: Vec<Waiter> = fetch.waiters().collect();
            fetch.is_abandoned = true;
            fetch.joined.clear();
            fetch.queued.clear();

            for waiter in waiters {
                self.drop_waiter(waiter);
            }
        }
    }

    /// Aborts a job after its server crashes.
    pub(crate) fn abort_job(&mut self, job: CacheJob) {
        match job {
            CacheJob::Hit(waiter, ..) => self.drop_waiter(waiter),
            // The crash already abandoned this fetch, so `complete_fetch` only frees it.
            CacheJob::Fill(fetch, response) => self.complete_fetch(fetch, response),
        }
    }

    /// Fails a request whose cache crashed. Reads and probes fail immediately, while a fetch from a
    /// downstream cache has to time out.
    fn drop_waiter(&mut self, waiter: Waiter) {
        match waiter {
            Waiter::Fetch(downstream) => self.schedule_fetch_timeout(downstream),
            Waiter::Read(_) | Waiter::Probe(_) => {
                let failure = ReadResponse::failed(Failure::Unavailable, self.context.now());
                self.respond(waiter, failure, ResponseSource::Fetched);
            }
        }
    }
}
