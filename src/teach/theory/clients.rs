//! Checks that a workload meets the analytical models' assumptions, and reduces it to arrival rates
//! and key popularity classes.

use std::collections::BTreeSet;

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time};
use edgelag_model::case::{Case, ClientGroup, Flow, Namespace, UserSessions};
use edgelag_model::conflicts::ConflictsSpec;
use edgelag_model::workload::OpKind;

/// A namespace's clients, verified to have constant-rate Poisson arrivals and to draw keys from the
/// namespace's popularity distribution.
pub(super) struct PoissonClients<'a> {
    client_groups: Vec<&'a ClientGroup>,
    read_backs: Vec<&'a Flow>,
}

/// The read traffic from one location.
pub(super) struct Readers {
    pub(super) location: LocationIx,
    /// Reads per second.
    pub(super) reads: f64,
}

impl<'a> PoissonClients<'a> {
    /// Validates the clients of namespace `index`. Returns `None` if there are none, if any aren't
    /// Poisson, or if they use a feature that the formulas ignore, such as faults, timeouts, or
    /// retries.
    pub(super) fn new(case: &'a Case, index: NamespaceIx) -> Option<PoissonClients<'a>> {
        if !is_undisturbed(&case.namespaces[index]) {
            return None;
        }

        let client_groups: Vec<&ClientGroup> = case.clients(index).collect();
        if client_groups.is_empty()
            || client_groups
                .iter()
                .any(|group| group.miss_writers.is_some())
            || !client_groups.iter().copied().all(is_poisson)
        {
            return None;
        }

        // Flow steps are correlated. The only pattern with a formula is a write followed by a
        // read-back.
        let mut read_backs = Vec::new();
        for step in client_groups
            .iter()
            .filter_map(|client_group| client_group.step)
        {
            let flow = &case.flows[step.flow];
            if !is_read_back(flow) {
                return None;
            }
            if step.index > 0 {
                read_backs.push(flow);
            }
        }
        Some(PoissonClients {
            client_groups,
            read_backs,
        })
    }

    pub(super) fn client_groups(&self) -> &[&'a ClientGroup] {
        &self.client_groups
    }

    /// Returns whether any client issues `kind` operations.
    pub(super) fn issues(&self, kind: OpKind) -> bool {
        self.rate(kind) > 0.0
    }

    /// Returns the rate of `kind` operations per second, summed over all locations.
    pub(super) fn rate(&self, kind: OpKind) -> f64 {
        self.client_groups
            .iter()
            .flat_map(|client_group| &client_group.streams)
            .map(|stream| stream.per_second * stream.mix.fraction(kind))
            .sum()
    }

    /// Returns the rate of `kind` operations per second at `location`.
    pub(super) fn rate_at(&self, kind: OpKind, location: LocationIx) -> f64 {
        self.client_groups
            .iter()
            .flat_map(|client_group| &client_group.streams)
            .filter(|stream| stream.location == location)
            .map(|stream| stream.per_second * stream.mix.fraction(kind))
            .sum()
    }

    pub(super) fn locations(&self) -> BTreeSet<LocationIx> {
        self.client_groups
            .iter()
            .flat_map(|client_group| client_group.at.iter().copied())
            .collect()
    }

    /// Returns the read rate for each location that has reads, in location order.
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

    /// Returns the flows that write a key and then read it back.
    pub(super) fn read_backs(&self) -> &[&'a Flow] {
        &self.read_backs
    }
}

/// Returns whether `flow` writes a single key and then reads it back exactly once.
fn is_read_back(flow: &Flow) -> bool {
    let [write, read] = &flow.steps[..] else {
        return false;
    };
    write.kind == OpKind::Write
        && write.namespace == read.namespace
        && flow.requires_own_write(1)
        && read
            .requirement
            .is_some_and(|requirement| !requirement.by_version)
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
        && !namespace.catalog.popularity().is_time_varying()
        && matches!(namespace.conflicts, ConflictsSpec::Arrival)
}

fn is_poisson(client_group: &ClientGroup) -> bool {
    let sessions = client_group.sessions.as_ref();
    let routes_change = sessions.is_some_and(UserSessions::changes_routes);
    let rates_are_constant = client_group
        .streams
        .iter()
        .all(|stream| stream.process.is_steady() && stream.is_regular());

    rates_are_constant
        && !routes_change
        && client_group.trace.is_none()
        && client_group.read_keys.is_none()
        && client_group.write_keys.is_none()
        && client_group.access_delay.is_none()
        && client_group.token.is_none()
        && client_group.timeout.is_none()
        && client_group.retries.is_none()
        && client_group.hedge.is_none()
}

/// A bucket of keys with nearly equal popularity.
pub(super) struct KeyClass {
    /// The mean probability that an operation picks a given key in this class.
    pub(super) probability: f64,
    pub(super) key_count: f64,
}

/// The maximum relative popularity difference within a key class. Using the class mean introduces
/// an error on the order of this value squared.
const CLASS_WIDTH: f64 = 1e-3;

/// Partitions a namespace's keys into popularity classes by recursive bisection.
///
/// Popularity is monotonic in the key index, so it's enough to compare a range's endpoints.
pub(super) fn key_classes(namespace: &Namespace) -> Vec<KeyClass> {
    let popularity = namespace.catalog.popularity();
    let all_keys = 0..namespace.catalog.count() as u32;

    let mut classes = Vec::new();
    let mut ranges = vec![all_keys];
    while let Some(keys) = ranges.pop() {
        let first = popularity.fraction(KeyId(keys.start), Time::ZERO);
        let last = popularity.fraction(KeyId(keys.end - 1), Time::ZERO);
        let count = keys.end - keys.start;

        if first.max(last) <= first.min(last) * (1.0 + CLASS_WIDTH) {
            classes.push(KeyClass {
                probability: f64::midpoint(first, last),
                key_count: f64::from(count),
            });
        } else {
            let middle = keys.start + count / 2;
            ranges.push(keys.start..middle);
            ranges.push(middle..keys.end);
        }
    }
    classes
}
