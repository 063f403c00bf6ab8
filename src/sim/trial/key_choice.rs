//! Selects the key for each client operation.

use edgelag_base::{KeyId, LocationIx, Rng, RngStream, Time};
use edgelag_model::case::{Case, ClientGroup};
use edgelag_model::workload::{HomeKeys, KeyFraction, OpKind, Popularity, Shuffle};

/// A client group's key distributions for reads and writes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ClientKeys<'a> {
    reads: KeyChoice<'a>,
    writes: KeyChoice<'a>,
}

/// A key distribution: a popularity curve plus this trial's mapping from ranks to keys.
#[derive(Clone, Copy, Debug)]
pub(crate) struct KeyChoice<'a> {
    popularity: &'a Popularity,
    /// Maps ranks to keys. `None` means that a key's ID is its rank.
    order: Option<Shuffle>,
    /// Per-location home keys, if the workload has geographic locality.
    home: Option<&'a HomeKeys>,
}

impl<'a> ClientKeys<'a> {
    /// Builds the group's distributions, seeding any shuffles from the root RNG stream `trial`.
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

    /// Returns the key distribution for `kind`. Everything but a read uses the write distribution.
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

    /// Draws the key for an operation that starts at `location` at time `now`.
    #[inline]
    pub(crate) fn sample(&self, location: LocationIx, now: Time, rng: &mut Rng) -> KeyId {
        if let Some(home) = self.home {
            return home.sample(location, now, rng);
        }

        self.key_at(self.popularity.sample(now, rng).0)
    }

    /// Returns the key with the given zero-based popularity rank.
    #[inline]
    pub(super) fn key_at(&self, rank: u32) -> KeyId {
        KeyId(self.order.as_ref().map_or(rank, |order| order.at(rank)))
    }

    /// Returns the key's popularity rank, inverting [`KeyChoice::key_at`].
    pub(super) fn rank(&self, key: KeyId) -> u32 {
        self.order
            .as_ref()
            .map_or(key.0, |order| order.position(key.0))
    }

    /// Fills `keys` in one batch. The result is the same as calling [`KeyChoice::sample`] with each
    /// `times[i]` and `rngs[i]`.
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

    /// Returns the fraction of operations that use `key` at time zero, across all locations.
    pub(crate) fn mean_fraction(&self, key: KeyId) -> f64 {
        match self.home {
            Some(home) => home.mean_fraction(key),
            None => self.fraction(key, Time::ZERO).everywhere,
        }
    }

    /// Returns the fraction of operations that use `key` at time `now`.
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
