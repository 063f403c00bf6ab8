//! Computes per-item read and write rates by popularity rank, so the sampler can tell hot items
//! from cold ones. An *item* is a run of consecutive keys that are sampled together.

use std::collections::BTreeMap;

use crate::eligibility::may_thin_reads;
use edgelag_base::{ClientGroupIx, KeyId, NamespaceIx, Time};
use edgelag_model::case::{Case, ClientGroup, KeyChooser};
use edgelag_model::workload::{HomeKeys, OpKind, Popularity};

/// A case's traffic, broken down by item.
pub(super) struct ItemTraffic<'a> {
    pub(super) groups: Vec<NamespaceGroup<'a>>,
    /// Maps each namespace to its index in `groups`.
    pub(super) group_indices: Vec<usize>,
}

/// Namespaces that are connected by flows or change streams and must therefore sample the same
/// items.
pub(super) struct NamespaceGroup<'a> {
    pub(super) item_count: u32,
    sources: Vec<AccessRates<'a>>,
}

/// One traffic source: a client group's reads, its writes, or a flash crowd.
struct AccessRates<'a> {
    namespace: NamespaceIx,
    keys_per_item: u32,
    distribution: KeyDistribution<'a>,
    shuffled_by: Option<KeyChooser>,
    /// The total rates across all keys.
    rates: Rates,
}

#[derive(Clone, Copy)]
enum KeyDistribution<'a> {
    Popular(&'a Popularity),
    Home(&'a HomeKeys),
    Only(KeyId),
}

/// Mean operations per second.
#[derive(Clone, Copy, Default)]
pub(super) struct Rates {
    pub(super) thinnable_reads: f64,
    /// Reads that can't be thinned (subsampled), including the read half of each update.
    pub(super) other_reads: f64,
    pub(super) writes: f64,
}

impl<'a> ItemTraffic<'a> {
    pub(super) fn new(case: &'a Case) -> ItemTraffic<'a> {
        let group_indices = group_namespaces(case);

        let mut groups: Vec<NamespaceGroup> = Vec::new();
        for (namespace, &group) in case.namespaces.iter().zip(&group_indices) {
            let key_count = namespace.catalog.count() as u32;
            if group == groups.len() {
                groups.push(NamespaceGroup {
                    item_count: key_count,
                    sources: Vec::new(),
                });
            }
            groups[group].item_count = groups[group].item_count.min(key_count);
        }
        for step in case.flows.iter().flat_map(|flow| &flow.steps) {
            let key_count = case.namespaces[step.namespace].catalog.count() as u32;
            let group = &mut groups[group_indices[step.namespace]];
            group.item_count = group
                .item_count
                .min(key_count / u32::from(step.key.keys_per_item));
        }

        for (position, clients) in case.client_groups.iter().enumerate() {
            let client_group = ClientGroupIx::from_position(position);
            groups[group_indices[clients.namespace]].add(case, client_group, clients);
        }
        ItemTraffic {
            groups,
            group_indices,
        }
    }
}

impl<'a> NamespaceGroup<'a> {
    fn add(&mut self, case: &'a Case, client_group: ClientGroupIx, clients: &'a ClientGroup) {
        let catalog = &case.namespaces[clients.namespace].catalog;
        let keys_per_item = catalog.count() as u32 / self.item_count;
        let may_thin = may_thin_reads(case, clients);
        // A flow's later steps are thinned along with its first step.
        let mut arrivals = case.arrival_source(clients).streams.iter();
        let follows_poisson =
            clients.is_triggered() && arrivals.all(|stream| stream.process.is_poisson());

        let mut reads = Rates::default();
        let mut writes = Rates::default();
        let mut crowds: BTreeMap<KeyId, Rates> = BTreeMap::new();
        for stream in &clients.streams {
            let rates = match stream.key() {
                Some(key) => crowds.entry(key).or_default(),
                None => &mut reads,
            };
            if may_thin && (stream.process.is_poisson() || follows_poisson) {
                rates.thinnable_reads += stream.reads_per_second();
            } else {
                rates.other_reads += stream.reads_per_second();
            }
            writes.other_reads += stream.per_second * stream.mix.fraction(OpKind::Update);
            writes.writes += stream.writes_per_second();
        }

        let source = |distribution, shuffled_by, rates| AccessRates {
            namespace: clients.namespace,
            keys_per_item,
            distribution,
            shuffled_by,
            rates,
        };
        for (key, rates) in crowds {
            self.sources
                .push(source(KeyDistribution::Only(key), None, rates));
        }
        for (kind, rates) in [(OpKind::Read, reads), (OpKind::Write, writes)] {
            if rates.total() == 0.0 {
                continue;
            }
            let distribution = match clients.keys_for(kind) {
                Some(keys) => match &keys.home {
                    Some(home) => KeyDistribution::Home(home),
                    None => KeyDistribution::Popular(&keys.popularity),
                },
                None => KeyDistribution::Popular(catalog.popularity()),
            };
            let shuffled_by = shuffler(case, client_group, kind);
            self.sources.push(source(distribution, shuffled_by, rates));
        }
    }

    /// Returns the total operations per second across the group's items.
    pub(super) fn total_rate(&self) -> f64 {
        self.sources.iter().map(|source| source.rates.total()).sum()
    }

    /// Returns the distinct popularity orders (ways of ranking the keys) that traffic sources use.
    /// The unshuffled order (`None`) comes first if present.
    pub(super) fn orders(&self) -> Vec<Option<KeyChooser>> {
        let mut orders = Vec::new();
        for source in &self.sources {
            if !orders.contains(&source.shuffled_by) {
                orders.push(source.shuffled_by);
            }
        }
        if orders.is_empty() {
            orders.push(None);
        }
        orders.sort_by_key(Option::is_some);
        orders
    }

    /// Returns the sorted ranks at which popularity changes noticeably under `order`, including 0
    /// and the item count.
    pub(super) fn popularity_breakpoints(&self, order: Option<KeyChooser>) -> Vec<u32> {
        let mut ranks = vec![0, self.item_count];
        for source in self
            .sources
            .iter()
            .filter(|source| source.shuffled_by == order)
        {
            let keys = match source.distribution {
                KeyDistribution::Popular(popularity) => popularity.bucket_starts(),
                KeyDistribution::Home(home) => home.bucket_starts(),
                KeyDistribution::Only(key) => vec![key.0, key.0 + source.keys_per_item],
            };
            ranks.extend(keys.iter().map(|key| key / source.keys_per_item));
        }
        ranks.sort_unstable();
        ranks.dedup();
        ranks
    }

    /// Yields each traffic source's rates for the item at `rank`, skipping sources whose key
    /// shuffle isn't `order`.
    pub(super) fn source_rates_at(
        &self,
        order: Option<KeyChooser>,
        rank: u32,
    ) -> impl Iterator<Item = (NamespaceIx, Rates)> {
        let sources = self
            .sources
            .iter()
            .filter(move |source| source.shuffled_by == order);
        sources.map(move |source| {
            (
                source.namespace,
                source.rates.scaled(source.fraction_at(rank)),
            )
        })
    }

    /// Returns the most popular item's write rate, taking the maximum over all popularity rankings.
    pub(super) fn highest_write_rate(&self) -> f64 {
        let top_write_rate = |order| {
            let rates = self.in_order(order).rates_at(0);
            rates.values().map(|rates| rates.writes).sum::<f64>()
        };
        self.orders()
            .into_iter()
            .map(top_write_rate)
            .fold(0.0, f64::max)
    }

    /// Returns a view of the traffic ranked by `order`. Sources that use other orders are summed up
    /// front, so per-rank lookups can skip them.
    pub(super) fn in_order(&self, order: Option<KeyChooser>) -> RankedTraffic<'_> {
        let item_fraction = 1.0 / f64::from(self.item_count);

        let mut traffic = RankedTraffic::default();
        for source in &self.sources {
            if source.shuffled_by == order {
                traffic.sources.push(source);
            } else {
                let rates = traffic.unranked_rates.entry(source.namespace).or_default();
                rates.add(source.rates.scaled(item_fraction));
            }
        }
        traffic
    }
}

/// A namespace group's traffic, broken down by rank in a single popularity ranking.
#[derive(Default)]
pub(super) struct RankedTraffic<'a> {
    sources: Vec<&'a AccessRates<'a>>,
    /// Mean per-item rates from sources with a different popularity order, whose item ranks are
    /// unknown.
    unranked_rates: BTreeMap<NamespaceIx, Rates>,
}

impl RankedTraffic<'_> {
    /// Returns the rates for the item at `rank` in each namespace that has traffic.
    pub(super) fn rates_at(&self, rank: u32) -> BTreeMap<NamespaceIx, Rates> {
        let mut by_namespace = self.unranked_rates.clone();
        for source in &self.sources {
            let rates = by_namespace.entry(source.namespace).or_default();
            rates.add(source.rates.scaled(source.fraction_at(rank)));
        }
        by_namespace
    }
}

impl AccessRates<'_> {
    /// Estimates the fraction of this source's operations that go to the item at `rank`.
    fn fraction_at(&self, rank: u32) -> f64 {
        let first_key = KeyId(rank * self.keys_per_item);
        let keys = f64::from(self.keys_per_item);
        match self.distribution {
            KeyDistribution::Popular(popularity) => {
                keys * popularity.fraction(first_key, Time::ZERO)
            }
            KeyDistribution::Home(home) => keys * home.mean_fraction(first_key),
            KeyDistribution::Only(key) => f64::from(key.0 / self.keys_per_item == rank),
        }
    }
}

impl Rates {
    pub(super) fn reads(self) -> f64 {
        self.thinnable_reads + self.other_reads
    }

    pub(super) fn total(self) -> f64 {
        self.reads() + self.writes
    }

    fn scaled(self, factor: f64) -> Rates {
        Rates {
            thinnable_reads: factor * self.thinnable_reads,
            other_reads: factor * self.other_reads,
            writes: factor * self.writes,
        }
    }

    fn add(&mut self, other: Rates) {
        self.thinnable_reads += other.thinnable_reads;
        self.other_reads += other.other_reads;
        self.writes += other.writes;
    }
}

/// Identifies the shuffle that orders a client group's keys for `kind` operations, or returns
/// `None` if the keys aren't shuffled.
fn shuffler(case: &Case, client_group: ClientGroupIx, kind: OpKind) -> Option<KeyChooser> {
    let clients = &case.client_groups[client_group];
    let order = clients.keys_for(kind)?.order?;

    // A change stream's client group inherits its keys from the original writers.
    if clients
        .streams
        .iter()
        .all(|stream| stream.process.is_replayed())
    {
        return None;
    }
    if let Some(step) = clients.step
        && step.index > 0
    {
        let first = &case.flows[step.flow].steps[0];
        return shuffler(case, first.client_group, first.kind);
    }

    let matches_read_order = clients.read_keys.as_ref().and_then(|keys| keys.order) == Some(order);
    let kind = if matches_read_order {
        OpKind::Read
    } else {
        OpKind::Write
    };
    Some(KeyChooser { client_group, kind })
}

/// Returns each namespace's group index. Groups are the connected components formed by flows and
/// change streams, numbered in order of their first namespace.
fn group_namespaces(case: &Case) -> Vec<usize> {
    let mut neighbors = vec![Vec::new(); case.namespaces.len()];
    let mut link = |a: usize, b: usize| {
        neighbors[a].push(b);
        neighbors[b].push(a);
    };
    for (position, namespace) in case.namespaces.iter().enumerate() {
        if let Some(changes) = &namespace.change_stream {
            link(position, changes.source.index());
        }
    }
    for flow in &case.flows {
        for step in flow.steps.iter().filter(|step| step.item_draw == 0) {
            link(flow.steps[0].namespace.index(), step.namespace.index());
        }
    }

    let mut groups = vec![None; neighbors.len()];
    let mut count = 0;
    for first in 0..neighbors.len() {
        if groups[first].is_some() {
            continue;
        }
        let mut stack = vec![first];
        while let Some(namespace) = stack.pop() {
            if groups[namespace].replace(count).is_none() {
                stack.extend(&neighbors[namespace]);
            }
        }
        count += 1;
    }
    groups.into_iter().flatten().collect()
}
