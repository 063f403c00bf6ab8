//! What formulas need to know about the clients and the keys of a namespace.

use std::collections::BTreeSet;

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time};
use edgelag_model::case::{Case, Flow, Namespace, Population, UserSessions};
use edgelag_model::conflicts::ConflictsSpec;
use edgelag_model::workload::OpKind;

/// The clients of a namespace, known to start all operations as Poisson processes with constant
/// rates, and to choose keys by the popularity of the namespace.
pub(super) struct PoissonClients<'a> {
    populations: Vec<&'a Population>,
    read_backs: Vec<&'a Flow>,
}

/// The reads that start at one location.
pub(super) struct Readers {
    pub(super) location: LocationIx,
    /// Per second.
    pub(super) reads: f64,
}

impl<'a> PoissonClients<'a> {
    /// `None` if the namespace has no clients or other ones, or if anything fails, waits or is
    /// retried.
    pub(super) fn new(case: &'a Case, index: NamespaceIx) -> Option<PoissonClients<'a>> {
        if !is_undisturbed(&case.namespaces[index]) {
            return None;
        }

        let populations: Vec<&Population> = case.clients(index).collect();
        if populations.is_empty()
            || populations.iter().any(|it| it.miss_writers.is_some())
            || !populations.iter().copied().all(is_poisson)
        {
            return None;
        }

        // The steps of flows depend on one another. Formulas know only a write that is read back.
        let mut read_backs = Vec::new();
        for step in populations.iter().filter_map(|population| population.step) {
            let flow = &case.flows[step.flow];
            if !is_read_back(flow) {
                return None;
            }
            if step.index > 0 {
                read_backs.push(flow);
            }
        }
        Some(PoissonClients {
            populations,
            read_backs,
        })
    }

    pub(super) fn populations(&self) -> &[&'a Population] {
        &self.populations
    }

    /// Whether operations of this kind occur at all.
    pub(super) fn issue(&self, kind: OpKind) -> bool {
        self.rate(kind) > 0.0
    }

    /// Operations of this kind per second at all locations.
    pub(super) fn rate(&self, kind: OpKind) -> f64 {
        self.populations
            .iter()
            .flat_map(|population| &population.streams)
            .map(|stream| stream.per_second * stream.mix.share(kind))
            .sum()
    }

    /// Operations of this kind per second at one location.
    pub(super) fn rate_at(&self, kind: OpKind, location: LocationIx) -> f64 {
        self.populations
            .iter()
            .flat_map(|population| &population.streams)
            .filter(|stream| stream.location == location)
            .map(|stream| stream.per_second * stream.mix.share(kind))
            .sum()
    }

    pub(super) fn locations(&self) -> BTreeSet<LocationIx> {
        self.populations
            .iter()
            .flat_map(|population| population.at.iter().copied())
            .collect()
    }

    /// The locations that have reads, in their order.
    pub(super) fn readers(&self) -> Vec<Readers> {
        let mut readers = Vec::new();
        for location in self.locations() {
            let reads = self.rate_at(OpKind::Read, location);
            if reads > 0.0 {
                readers.push(Readers { location, reads });
            }
        }
        readers
    }

    /// The flows that write a key and read it back.
    pub(super) fn read_backs(&self) -> &[&'a Flow] {
        &self.read_backs
    }
}

/// Whether a flow writes one key, and then reads it once.
fn is_read_back(flow: &Flow) -> bool {
    let [write, read] = &flow.steps[..] else {
        return false;
    };
    write.kind == OpKind::Write
        && write.namespace == read.namespace
        && flow.requires_own_write(1)
        && read
            .requirement
            .is_some_and(|required| !required.by_version)
        && flow
            .steps
            .iter()
            .all(|step| step.keys == 1 && step.item_draw == 0)
        && !flow.has_retries()
        && !flow.has_fallback()
}

fn is_undisturbed(namespace: &Namespace) -> bool {
    namespace.quota.is_none()
        && namespace.timeout.is_none()
        && namespace.write_timeout.is_none()
        && !namespace.has_faults
        && !namespace.may_fail
        && !namespace.catalog.popularity().changes_with_time()
        && matches!(namespace.conflicts, ConflictsSpec::Arrival)
}

fn is_poisson(population: &Population) -> bool {
    let sessions = population.sessions.as_ref();
    let routes_change = sessions.is_some_and(UserSessions::changes_routes);
    let rates_are_constant = population
        .streams
        .iter()
        .all(|stream| stream.process.is_steady() && stream.is_regular());

    rates_are_constant
        && !routes_change
        && population.trace.is_none()
        && population.read_keys.is_none()
        && population.write_keys.is_none()
        && population.access_delay.is_none()
        && population.token.is_none()
        && population.timeout.is_none()
        && population.retries.is_none()
        && population.hedge.is_none()
}

/// Keys with nearly the same popularity.
pub(super) struct KeyClass {
    /// The mean share of the operations that each of them gets.
    pub(super) share: f64,
    /// Their number.
    pub(super) keys: f64,
}

/// Keys belong to the same class if their shares differ by less than this ratio. The error of their
/// mean is its square.
const CLASS_WIDTH: f64 = 1e-3;

/// Divides all keys of a namespace into classes, by halving ranges of keys.
///
/// From key to key, popularity only decreases or only increases, so the two ends of a range bound
/// all shares in it.
pub(super) fn key_classes(namespace: &Namespace) -> Vec<KeyClass> {
    let popularity = namespace.catalog.popularity();
    let all_keys = 0..namespace.catalog.count() as u32;

    let mut classes = Vec::new();
    let mut ranges = vec![all_keys];
    while let Some(keys) = ranges.pop() {
        let first = popularity.share(KeyId(keys.start), Time::ZERO);
        let last = popularity.share(KeyId(keys.end - 1), Time::ZERO);
        let count = keys.end - keys.start;

        if first.max(last) <= first.min(last) * (1.0 + CLASS_WIDTH) {
            classes.push(KeyClass {
                share: f64::midpoint(first, last),
                keys: f64::from(count),
            });
        } else {
            let middle = keys.start + count / 2;
            ranges.push(keys.start..middle);
            ranges.push(middle..keys.end);
        }
    }
    classes
}
