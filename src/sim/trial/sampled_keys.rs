//! Restricts client traffic to the sampled keys while preserving each key's true read and write
//! rates.

use std::collections::BTreeMap;
use std::sync::Arc;

use rand::RngExt;
use rand_distr::Distribution;
use rand_distr::weighted::WeightedAliasIndex;

use edgelag_base::{ClientGroupIx, KeyId, LocationIx, NamespaceIx, Rng, Time};
use edgelag_model::case::Case;
use edgelag_model::workload::{KeyFraction, OpKind};

use crate::trial::key_choice::{ClientKeys, KeyChoice};
use crate::trial::sample::DrawnSample;

/// Thin a key's reads only if doing so cuts the simulated read rate by at least this factor.
const HOT_FACTOR: f64 = 2.0;

/// A client group's key distributions, restricted to the sample.
#[derive(Default)]
pub(crate) struct SampledKeys {
    /// The read distribution, excluding hot keys.
    reads: Arc<SampledChoice>,
    writes: Arc<SampledChoice>,
    pub(crate) hot: Vec<HotKey>,
}

/// A key that is read so often that only a weighted subset of its reads is simulated (thinning).
pub(crate) struct HotKey {
    pub(crate) key: KeyId,
    /// The fraction of the client group's reads that go to this key.
    pub(crate) fraction: KeyFraction,
}

/// A distribution over sampled keys for either reads or writes.
#[derive(Default)]
pub(crate) struct SampledChoice {
    everywhere: Option<KeyTable>,
    /// The extra probability mass that keys get at their home location.
    at_home: BTreeMap<LocationIx, KeyTable>,
}

/// An alias table that draws keys in proportion to their traffic.
struct KeyTable {
    keys: Vec<KeyId>,
    alias_index: WeightedAliasIndex<f64>,
    /// The fraction of traffic that goes to `keys`.
    fraction: f64,
}

/// Collects keys and their traffic fractions for a [`KeyTable`].
#[derive(Default)]
struct KeyTableBuilder {
    keys: Vec<KeyId>,
    fractions: Vec<f64>,
}

/// Each sampled key's traffic fraction under one key distribution, plus the tables built from those
/// fractions.
struct Candidates {
    fractions: Vec<(KeyId, KeyFraction)>,
    /// Distributions memoized by how many hot keys they exclude. That number determines which keys
    /// are excluded, because hot keys are always the most popular.
    choices: BTreeMap<usize, Arc<SampledChoice>>,
}

impl SampledKeys {
    /// Builds the distributions for every client group.
    ///
    /// Table size is linear in the sample size, so groups that use their namespace's key
    /// distribution share tables.
    pub(super) fn for_client_groups(
        case: &Case,
        keys: &[ClientKeys],
        sample: &DrawnSample,
    ) -> Vec<Self> {
        let mut shared = BTreeMap::new();
        let mut per_group = Vec::new();
        for (position, keys) in keys.iter().enumerate() {
            let client_group = ClientGroupIx::from_position(position);
            per_group.push(SampledKeys::new(
                case,
                client_group,
                keys,
                sample,
                &mut shared,
            ));
        }
        per_group
    }

    fn new(
        case: &Case,
        client_group: ClientGroupIx,
        keys: &ClientKeys,
        sample: &DrawnSample,
        shared: &mut BTreeMap<NamespaceIx, Candidates>,
    ) -> SampledKeys {
        let clients = &case.client_groups[client_group];
        let mut sampled = SampledKeys::default();
        if case.draws_own_item(clients) {
            // This step generates no arrivals, so mark every key hot to route all background reads
            // through `HotReads`.
            let mut candidates =
                Candidates::new(sample.keys(clients.namespace), keys.for_kind(OpKind::Read));
            (sampled.hot, _) = candidates.split(&|_| true);
            return sampled;
        }

        let random_key_streams = clients
            .streams
            .iter()
            .filter(|stream| stream.process.is_poisson() && stream.key().is_none());
        if clients.is_triggered() || random_key_streams.clone().next().is_none() {
            return sampled;
        }

        let mut split = |kind: OpKind, is_hot: &dyn Fn(KeyFraction) -> bool| {
            let candidates =
                || Candidates::new(sample.keys(clients.namespace), keys.for_kind(kind));
            if clients.keys_for(kind).is_some() {
                return candidates().split(is_hot);
            }
            let shared_candidates = shared.entry(clients.namespace).or_insert_with(candidates);
            shared_candidates.split(is_hot)
        };
        if clients.mix.write_fraction() > 0.0 {
            (_, sampled.writes) = split(OpKind::Write, &|_| false);
        }
        if clients.mix.fraction(OpKind::Read) == 0.0 {
            return sampled;
        }

        let mut reads_at = vec![0.0; case.locations.len()];
        for stream in random_key_streams {
            reads_at[stream.location] += stream.reads_per_second();
        }
        let total_reads: f64 = reads_at.iter().sum();

        let may_thin = sample.plan.may_thin_reads[client_group];
        let hot_rate = HOT_FACTOR * sample.plan.namespaces[clients.namespace].thinned_read_rate;
        let is_hot = |fraction: KeyFraction| {
            let mut rate = total_reads * fraction.everywhere;
            if let Some(home) = fraction.at_home {
                rate += reads_at[home.location] * home.fraction;
            }
            may_thin && rate >= hot_rate
        };
        (sampled.hot, sampled.reads) = split(OpKind::Read, &is_hot);
        sampled
    }

    /// Returns the fraction of `kind` operations at `location` that use a sampled key, including
    /// hot keys.
    pub(crate) fn fraction_at(&self, kind: OpKind, location: LocationIx) -> f64 {
        let hot: f64 = self.hot.iter().map(|hot| hot.fraction.at(location)).sum();
        self.for_kind(kind).fraction_at(location) + if kind == OpKind::Read { hot } else { 0.0 }
    }

    /// Returns the key distribution for `kind`. Everything but a read uses the write distribution.
    pub(crate) fn for_kind(&self, kind: OpKind) -> &SampledChoice {
        if kind == OpKind::Read {
            &self.reads
        } else {
            &self.writes
        }
    }
}

impl Candidates {
    fn new(keys: impl Iterator<Item = KeyId>, choice: &KeyChoice) -> Candidates {
        let fractions = keys.map(|key| (key, choice.fraction(key, Time::ZERO)));
        Candidates {
            fractions: fractions.collect(),
            choices: BTreeMap::new(),
        }
    }

    /// Partitions the keys into a list of hot keys and a distribution over the rest.
    fn split(&mut self, is_hot: &dyn Fn(KeyFraction) -> bool) -> (Vec<HotKey>, Arc<SampledChoice>) {
        let mut hot = Vec::new();
        for &(key, fraction) in &self.fractions {
            if is_hot(fraction) {
                hot.push(HotKey { key, fraction });
            }
        }

        let others = self
            .fractions
            .iter()
            .copied()
            .filter(|&(_, fraction)| !is_hot(fraction));
        let choice = self.choices.entry(hot.len());
        let choice = choice.or_insert_with(|| Arc::new(SampledChoice::new(others)));
        (hot, Arc::clone(choice))
    }
}

impl SampledChoice {
    fn new(keys: impl IntoIterator<Item = (KeyId, KeyFraction)>) -> SampledChoice {
        let mut everywhere = KeyTableBuilder::default();
        let mut by_home: BTreeMap<LocationIx, KeyTableBuilder> = BTreeMap::new();
        for (key, fraction) in keys {
            everywhere.add(key, fraction.everywhere);
            if let Some(home) = fraction.at_home {
                by_home
                    .entry(home.location)
                    .or_default()
                    .add(key, home.fraction);
            }
        }

        let mut at_home = BTreeMap::new();
        for (location, fractions) in by_home {
            if let Some(table) = fractions.into_table() {
                at_home.insert(location, table);
            }
        }
        SampledChoice {
            everywhere: everywhere.into_table(),
            at_home,
        }
    }

    /// Returns the fraction of operations at `location` that this distribution covers, from 0 to 1.
    pub(crate) fn fraction_at(&self, location: LocationIx) -> f64 {
        let tables = self.everywhere.iter().chain(self.at_home.get(&location));
        tables.map(|table| table.fraction).sum()
    }

    /// Draws the key for an operation at `location`. Returns `None` if `fraction_at` is 0 there.
    pub(crate) fn draw(&self, location: LocationIx, rng: &mut Rng) -> Option<KeyId> {
        let table = match (&self.everywhere, self.at_home.get(&location)) {
            (Some(everywhere), Some(home)) => {
                let point = rng.random::<f64>() * (everywhere.fraction + home.fraction);
                if point < home.fraction {
                    home
                } else {
                    everywhere
                }
            }
            (everywhere, home) => everywhere.as_ref().or(home)?,
        };
        Some(table.keys[table.alias_index.sample(rng)])
    }
}

impl KeyTableBuilder {
    fn add(&mut self, key: KeyId, fraction: f64) {
        self.keys.push(key);
        self.fractions.push(fraction);
    }

    /// Builds the table, or returns `None` if no key gets any traffic.
    fn into_table(self) -> Option<KeyTable> {
        Some(KeyTable {
            keys: self.keys,
            fraction: self.fractions.iter().sum(),
            alias_index: WeightedAliasIndex::new(self.fractions).ok()?,
        })
    }
}
