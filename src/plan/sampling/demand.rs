//! How often each item is read and written, by its rank.

use std::collections::BTreeMap;

use edgelag_base::{KeyId, NamespaceIx, PopulationIx, Time};
use edgelag_model::case::{Case, Chooser, Population};
use edgelag_model::workload::{HomeKeys, OpKind, Popularity};

/// The traffic of a case, by the items that it uses.
pub(super) struct Demands<'a> {
    pub(super) groups: Vec<Group<'a>>,
    /// For each namespace, the position of its group.
    pub(super) group_of: Vec<usize>,
}

/// Namespaces that flows or streams of changes link, so that they must simulate the same items.
pub(super) struct Group<'a> {
    pub(super) item_count: u32,
    demands: Vec<Demand<'a>>,
}

/// The reads or the writes of one population, or a flash crowd.
struct Demand<'a> {
    namespace: NamespaceIx,
    keys_per_item: u32,
    choice: Choice<'a>,
    shuffled_by: Option<Chooser>,
    /// Over all keys.
    rates: Rates,
}

#[derive(Clone, Copy)]
enum Choice<'a> {
    Popular(&'a Popularity),
    Home(&'a HomeKeys),
    Only(KeyId),
}

/// Mean operations per second.
#[derive(Clone, Copy, Default)]
pub(super) struct Rates {
    pub(super) thinnable_reads: f64,
    /// With the gets of updates.
    pub(super) other_reads: f64,
    pub(super) writes: f64,
}

impl<'a> Demands<'a> {
    pub(super) fn new(case: &'a Case) -> Demands<'a> {
        let group_of = groups_of_namespaces(case);

        let mut groups: Vec<Group> = Vec::new();
        for (namespace, &group) in case.namespaces.iter().zip(&group_of) {
            let key_count = namespace.catalog.count() as u32;
            if group == groups.len() {
                groups.push(Group {
                    item_count: key_count,
                    demands: Vec::new(),
                });
            }
            groups[group].item_count = groups[group].item_count.min(key_count);
        }
        for step in case.flows.iter().flat_map(|flow| &flow.steps) {
            let key_count = case.namespaces[step.namespace].catalog.count() as u32;
            let group = &mut groups[group_of[step.namespace]];
            group.item_count = group.item_count.min(key_count / u32::from(step.key.of));
        }

        for (position, clients) in case.populations.iter().enumerate() {
            let population = PopulationIx::from_position(position);
            groups[group_of[clients.namespace]].add(case, population, clients);
        }
        Demands { groups, group_of }
    }
}

impl<'a> Group<'a> {
    fn add(&mut self, case: &'a Case, population: PopulationIx, clients: &'a Population) {
        let catalog = &case.namespaces[clients.namespace].catalog;
        let keys_per_item = catalog.count() as u32 / self.item_count;
        let may_thin = case.may_thin_reads_of(clients);
        // Later steps are thinned with the first one.
        let mut arrivals = case.arriving(clients).streams.iter();
        let follows_poisson = clients.is_triggered() && arrivals.all(|it| it.process.is_poisson());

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
            writes.other_reads += stream.per_second * stream.mix.share(OpKind::Update);
            writes.writes += stream.writes_per_second();
        }

        let demand = |choice, shuffled_by, rates| Demand {
            namespace: clients.namespace,
            keys_per_item,
            choice,
            shuffled_by,
            rates,
        };
        for (key, rates) in crowds {
            self.demands.push(demand(Choice::Only(key), None, rates));
        }
        for (kind, rates) in [(OpKind::Read, reads), (OpKind::Write, writes)] {
            if rates.total() == 0.0 {
                continue;
            }
            let choice = match clients.keys_for(kind) {
                Some(own) => match &own.home {
                    Some(home) => Choice::Home(home),
                    None => Choice::Popular(&own.popularity),
                },
                None => Choice::Popular(catalog.popularity()),
            };
            let shuffled_by = shuffler(case, population, kind);
            self.demands.push(demand(choice, shuffled_by, rates));
        }
    }

    /// Returns the operations per second on all its items.
    pub(super) fn total_rate(&self) -> f64 {
        self.demands.iter().map(|demand| demand.rates.total()).sum()
    }

    /// The orders in which items are popular, that of their numbers first.
    pub(super) fn orders(&self) -> Vec<Option<Chooser>> {
        let mut orders = Vec::new();
        for demand in &self.demands {
            if !orders.contains(&demand.shuffled_by) {
                orders.push(demand.shuffled_by);
            }
        }
        if orders.is_empty() {
            orders.push(None);
        }
        orders.sort_by_key(Option::is_some);
        orders
    }

    /// The ranks at which the popularity in an order has changed noticeably, in ascending order,
    /// from 0 to the number of items.
    pub(super) fn steps_of_popularity(&self, order: Option<Chooser>) -> Vec<u32> {
        let mut ranks = vec![0, self.item_count];
        for demand in self.demands.iter().filter(|it| it.shuffled_by == order) {
            let keys = match demand.choice {
                Choice::Popular(popularity) => popularity.steps(),
                Choice::Home(home) => home.steps(),
                Choice::Only(key) => vec![key.0, key.0 + demand.keys_per_item],
            };
            ranks.extend(keys.iter().map(|key| key / demand.keys_per_item));
        }
        ranks.sort_unstable();
        ranks.dedup();
        ranks
    }

    /// The rates of the item with this rank, for each demand that has this order.
    pub(super) fn own_rates_at(
        &self,
        order: Option<Chooser>,
        rank: u32,
    ) -> impl Iterator<Item = (NamespaceIx, Rates)> {
        let own = self
            .demands
            .iter()
            .filter(move |it| it.shuffled_by == order);
        own.map(move |demand| (demand.namespace, demand.rates.times(demand.share_of(rank))))
    }

    /// The highest rate at which one item is written, among the most popular ones.
    pub(super) fn highest_write_rate(&self) -> f64 {
        let of_order = |order| {
            let rates = self.in_order(order).rates_at(0);
            rates.values().map(|it| it.writes).sum::<f64>()
        };
        self.orders().into_iter().map(of_order).fold(0.0, f64::max)
    }

    /// The traffic by the ranks of one order. It reads all demands, so that its ranks need not.
    pub(super) fn in_order(&self, order: Option<Chooser>) -> OrderedDemands<'_> {
        let mean_share = 1.0 / f64::from(self.item_count);

        let mut ordered = OrderedDemands::default();
        for demand in &self.demands {
            if demand.shuffled_by == order {
                ordered.own.push(demand);
            } else {
                let rates = ordered.of_other_orders.entry(demand.namespace).or_default();
                rates.add(demand.rates.times(mean_share));
            }
        }
        ordered
    }
}

/// The demands of a group, as they look in one order of its items.
#[derive(Default)]
pub(super) struct OrderedDemands<'a> {
    own: Vec<&'a Demand<'a>>,
    /// The ranks of an item in other orders are unknown, so it has their mean rates.
    of_other_orders: BTreeMap<NamespaceIx, Rates>,
}

impl OrderedDemands<'_> {
    /// The rates of the item with this rank, in each namespace that has any.
    pub(super) fn rates_at(&self, rank: u32) -> BTreeMap<NamespaceIx, Rates> {
        let mut by_namespace = self.of_other_orders.clone();
        for demand in &self.own {
            let rates = by_namespace.entry(demand.namespace).or_default();
            rates.add(demand.rates.times(demand.share_of(rank)));
        }
        by_namespace
    }
}

impl Demand<'_> {
    /// The approximate share of its operations that use the item with this rank.
    fn share_of(&self, rank: u32) -> f64 {
        let first_key = KeyId(rank * self.keys_per_item);
        let keys = f64::from(self.keys_per_item);
        match self.choice {
            Choice::Popular(popularity) => keys * popularity.share(first_key, Time::ZERO),
            Choice::Home(home) => keys * home.mean_share(first_key),
            Choice::Only(key) => f64::from(key.0 / self.keys_per_item == rank),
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

    fn times(self, share: f64) -> Rates {
        Rates {
            thinnable_reads: share * self.thinnable_reads,
            other_reads: share * self.other_reads,
            writes: share * self.writes,
        }
    }

    fn add(&mut self, other: Rates) {
        self.thinnable_reads += other.thinnable_reads;
        self.other_reads += other.other_reads;
        self.writes += other.writes;
    }
}

/// Whose shuffle orders the keys that a population uses for a kind of operations; `None` if they
/// are not shuffled.
fn shuffler(case: &Case, population: PopulationIx, kind: OpKind) -> Option<Chooser> {
    let clients = &case.populations[population];
    let order = clients.keys_for(kind)?.order?;

    // Populations of changes have the keys of the clients that cause them.
    if clients.streams.iter().all(|it| it.process.is_replayed()) {
        return None;
    }
    if let Some(step) = clients.step
        && step.index > 0
    {
        let first = &case.flows[step.flow].steps[0];
        return shuffler(case, first.population, first.kind);
    }

    let reads_alike = clients.read_keys.as_ref().and_then(|it| it.order) == Some(order);
    let kind = if reads_alike {
        OpKind::Read
    } else {
        OpKind::Write
    };
    Some(Chooser { population, kind })
}

/// For each namespace, the number of its group. Groups are numbered by their first namespace.
fn groups_of_namespaces(case: &Case) -> Vec<usize> {
    let mut linked = vec![Vec::new(); case.namespaces.len()];
    let mut link = |a: usize, b: usize| {
        linked[a].push(b);
        linked[b].push(a);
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

    let mut groups = vec![None; linked.len()];
    let mut count = 0;
    for first in 0..linked.len() {
        if groups[first].is_some() {
            continue;
        }
        let mut reached = vec![first];
        while let Some(namespace) = reached.pop() {
            if groups[namespace].replace(count).is_none() {
                reached.extend(&linked[namespace]);
            }
        }
        count += 1;
    }
    groups.into_iter().flatten().collect()
}
