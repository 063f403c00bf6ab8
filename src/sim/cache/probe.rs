//! Starts and finishes each [`Probe`]. In between, probes take the normal read path.

use edgelag_model::cache::ReadResponse;

use super::{CacheHandler, SharedCacheState};
use crate::context::effect::{Effect, Effects, ReplicaRead};
use crate::event::{ProbeId, Requester, Waiter};
use crate::request::{Probe, Request};
use crate::trial::arrival::sub_cache;

impl CacheHandler<'_, '_> {
    /// Starts a probe. Unlike client reads, probes never fail over to another location.
    pub(crate) fn probe(&mut self, probe: Probe) {
        let Probe {
            namespace,
            location,
            key,
            rng_stream,
            ..
        } = probe;
        if self.context.is_unavailable(namespace, location) {
            self.effects.emit(Effect::Probed(probe, None));
            return;
        }

        let id = self.shared.probes.insert(probe);
        if let Some(cache) = self
            .tiers
            .first(location, sub_cache(self.tiers.spec, rng_stream))
        {
            self.look_up(cache, Waiter::Probe(id));
            return;
        }

        self.effects.emit(Effect::ReadReplicas(ReplicaRead {
            requester: Requester::Probe(id),
            request: Request {
                is_probe: true,
                ..Request::new(namespace, location, key, rng_stream)
            },
            measured_at: None,
            on_behalf_of: None,
            strong: None,
        }));
    }

    /// Returns true if `waiter` is a probe or a fetch triggered by one.
    #[inline]
    pub(super) fn is_probe(&self, waiter: Waiter) -> bool {
        match waiter {
            Waiter::Read(_) => false,
            Waiter::Fetch(downstream) => self.shared.fetches[downstream].lookup.is_probe,
            Waiter::Probe(_) => true,
        }
    }
}

impl SharedCacheState {
    pub(crate) fn end_probe(&mut self, id: ProbeId, result: ReadResponse, effects: &mut Effects) {
        let version = result.failure.is_none().then_some(result.version);
        effects.emit(Effect::Probed(self.probes.remove(id), version));
    }
}
