//! How the clients of a population choose keys in one trial.

use edgelag_base::{KeyId, LocationIx, Rng, RngStream, Time};
use edgelag_model::case::{Case, ClientGroup};
use edgelag_model::workload::{HomeKeys, KeyFraction, OpKind, Popularity, Shuffle};

/// The choice of keys of one population.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ClientKeys<'a> {
    reads: KeyChoice<'a>,
    writes: KeyChoice<'a>,
}

/// A popularity, and the order in which the keys are popular.
#[derive(Clone, Copy, Debug)]
pub(crate) struct KeyChoice<'a> {
    popularity: &'a Popularity,
    /// `None` for the order of their numbers.
    order: Option<Shuffle>,
    /// The keys of each location, if operations use mostly those.
    home: Option<&'a HomeKeys>,
}

impl<'a> ClientKeys<'a> {
    /// `trial` is the root of all random streams of the trial.
    pub(super) fn new(
        case: &'a Case,
        clients: &'a ClientGroup,
        trial: RngStream,
    ) -> ClientKeys<'a> {
        ClientKeys {
            reads: KeyChoice::new(case, clients, OpKind::Read, trial),
            writes: KeyChoice::new(case, clients, OpKind::Write, trial),
        }
    }

    /// The choice for operations of this kind.
    #[inline]
    pub(crate) fn for_kind(&self, kind: OpKind) -> &KeyChoice<'a> {
        if kind == OpKind::Read {
            &self.reads
        } else {
            &self.writes
        }
    }
}

impl<'a> KeyChoice<'a> {
    fn new(
        case: &'a Case,
        clients: &'a ClientGroup,
        kind: OpKind,
        trial: RngStream,
    ) -> KeyChoice<'a> {
        let Some(custom_keys) = clients.keys_for(kind) else {
            return KeyChoice {
                popularity: case.namespaces[clients.namespace].catalog.popularity(),
                order: None,
                home: None,
            };
        };

        let rng_stream = trial.named("keys").named(&clients.name);
        let order = custom_keys
            .order
            .map(|name| Shuffle::new(custom_keys.popularity.count(), rng_stream.named(name)));
        KeyChoice {
            popularity: &custom_keys.popularity,
            order,
            home: custom_keys.home.as_ref(),
        }
    }

    /// Draws the key of an operation that begins at `now` at a location.
    #[inline]
    pub(crate) fn sample(&self, location: LocationIx, now: Time, rng: &mut Rng) -> KeyId {
        if let Some(home) = self.home {
            return home.sample(location, now, rng);
        }

        self.key_at(self.popularity.sample(now, rng).0)
    }

    /// The key with this rank in the order of popularity, from 0.
    #[inline]
    pub(super) fn key_at(&self, rank: u32) -> KeyId {
        KeyId(self.order.as_ref().map_or(rank, |order| order.at(rank)))
    }

    /// The inverse of [`KeyChoice::key_at`].
    pub(super) fn rank(&self, key: KeyId) -> u32 {
        self.order
            .as_ref()
            .map_or(key.0, |order| order.position(key.0))
    }

    /// Draws the keys of several operations at a location, as [`KeyChoice::sample`] does. Each has
    /// its own time and generator.
    pub(crate) fn sample_each(
        &self,
        location: LocationIx,
        times: &[Time],
        rngs: &mut [Rng],
        keys: &mut [KeyId],
    ) {
        if let Some(home) = self.home {
            for ((now, rng), key) in times.iter().zip(rngs).zip(keys) {
                *key = home.sample(location, *now, rng);
            }
            return;
        }

        self.popularity.sample_batch(times, rngs, keys);
        if let Some(order) = &self.order {
            for key in keys.iter_mut() {
                *key = KeyId(order.at(key.0));
            }
        }
    }

    /// The share of a key among the operations of all locations together, at time zero.
    pub(crate) fn mean_fraction(&self, key: KeyId) -> f64 {
        match self.home {
            Some(home) => home.mean_fraction(key),
            None => self.fraction(key, Time::ZERO).everywhere,
        }
    }

    /// The share of a key among the operations at `now`.
    pub(crate) fn fraction(&self, key: KeyId, now: Time) -> KeyFraction {
        if let Some(home) = self.home {
            return home.fraction(key, now);
        }

        KeyFraction {
            everywhere: self.popularity.fraction(KeyId(self.rank(key)), now),
            at_home: None,
        }
    }
}
