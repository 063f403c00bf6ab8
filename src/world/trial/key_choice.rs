//! How the clients of a population choose keys in one trial.

use edgelag_core::base::{KeyId, LocationIx, Rng, RngStream, Time};
use edgelag_core::case::{Case, Population};
use edgelag_core::model::workload::{HomeKeys, KeyShare, OpKind, Popularity, Shuffle};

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
    /// The choice of each population; `trial` is the root of all random streams of the trial.
    pub(crate) fn of_case(case: &'a Case, trial: RngStream) -> Vec<ClientKeys<'a>> {
        let of = |clients: &'a Population| {
            let choice = |kind| {
                let Some(own) = clients.keys_for(kind) else {
                    let popularity = case.namespaces[clients.namespace].catalogue.popularity();
                    return KeyChoice {
                        popularity,
                        order: None,
                        home: None,
                    };
                };
                let rng_stream = trial.named("keys").named(&clients.name);
                let order = own
                    .order
                    .map(|name| Shuffle::new(own.popularity.count(), rng_stream.named(name)));
                KeyChoice {
                    popularity: &own.popularity,
                    order,
                    home: own.home.as_ref(),
                }
            };
            ClientKeys {
                reads: choice(OpKind::Read),
                writes: choice(OpKind::Write),
            }
        };
        case.populations.iter().map(of).collect()
    }

    /// The choice for operations of this kind.
    #[inline]
    pub(crate) fn of(&self, kind: OpKind) -> &KeyChoice<'a> {
        if matches!(kind, OpKind::Read | OpKind::List) {
            &self.reads
        } else {
            &self.writes
        }
    }
}

impl KeyChoice<'_> {
    /// Draws the key of an operation that begins at `now` at a location.
    #[inline]
    pub(crate) fn sample(&self, location: LocationIx, now: Time, rng: &mut Rng) -> KeyId {
        if let Some(home) = self.home {
            return home.sample(location, now, rng);
        }
        let key = self.popularity.sample(now, rng);
        self.order
            .as_ref()
            .map_or(key, |order| KeyId(order.at(key.0)))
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
        self.popularity.sample_each(times, rngs, keys);
        if let Some(order) = &self.order {
            for key in keys.iter_mut() {
                *key = KeyId(order.at(key.0));
            }
        }
    }

    /// The share of a key among the operations at `now`.
    pub(crate) fn share(&self, key: KeyId, now: Time) -> KeyShare {
        if let Some(home) = self.home {
            return home.share(key, now);
        }
        let place = self
            .order
            .as_ref()
            .map_or(key, |order| KeyId(order.position(key.0)));
        KeyShare {
            everywhere: self.popularity.share(place, now),
            at_home: None,
        }
    }
}
