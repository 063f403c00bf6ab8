//! What makes the operations of a case depend on one another, and so decides how a trial can be
//! divided.

use crate::base::LocationIx;
use crate::case::{Case, Namespace, Population, Trace};
use crate::model::cache::PurgeBy;
use crate::model::conflicts::ConflictsSpec;
use crate::model::replication::{Coupling, ReadPath};
use crate::model::workload::OpKind;

/// Each group of keys draws all arrivals, about a tenth of the work, so more groups would gain
/// little.
const MAX_KEY_GROUPS: usize = 8;
/// Each group has state for all keys, about 12 bytes each. This limits it to about 50 MB over all
/// groups.
const MAX_KEYS_OF_ALL_GROUPS: usize = 4_000_000;

impl Case {
    /// Clients whose writes depend on earlier reads. If there are any, writes cannot be simulated
    /// before reads.
    pub fn clients_with_dependent_writes(&self) -> impl Iterator<Item = &Population> {
        self.populations
            .iter()
            .filter(|population| population.mix.share(OpKind::Update) > 0.0)
    }

    /// Whether requests for one key can evict others. Reads then cannot be simulated key by key.
    /// For simplicity, this includes all local caches.
    pub fn keys_interact(&self) -> bool {
        let mut purges = self.namespaces.iter().flat_map(Namespace::purges);
        purges.any(|purge| purge.by != PurgeBy::Key)
            || self.limits_caches()
            || self
                .namespaces
                .iter()
                .any(|namespace| namespace.local.is_some())
    }

    /// Whether reads and writes have to be simulated together, in order of time.
    pub fn needs_time_order(&self) -> bool {
        self.clients_with_dependent_writes().next().is_some() || self.couples_operations()
    }

    /// Whether a key can be simulated without the reads of all other keys. Their writes are still
    /// simulated.
    pub fn keys_are_independent(&self) -> bool {
        // The write of an update begins after its read, and can then delay the writes of other
        // keys.
        let has_updates = self.clients_with_dependent_writes().next().is_some();
        let keeps_order = |namespace: &Namespace| namespace.capabilities.keeps_message_order;
        let delays_others = has_updates && self.namespaces.iter().any(keeps_order);
        !(self.keys_interact() || self.couples_operations() || delays_others)
    }

    /// Whether anything except updates requires that reads and writes are simulated in order of
    /// time.
    fn couples_operations(&self) -> bool {
        let latency_dependent = self
            .populations
            .iter()
            .filter(|population| population.depends_on_latency());
        let clients = self.closed_loop_clients().chain(self.session_clients());
        let is_coupled = |trace: &Trace| trace.coupling().is_some();
        let traces = self
            .populations
            .iter()
            .filter(|population| population.trace.as_ref().is_some_and(is_coupled));
        let mut clients = clients.chain(latency_dependent).chain(traces);
        let needs_order = |namespace: &Namespace| {
            let by_clock = !matches!(namespace.conflicts, ConflictsSpec::Arrival);
            let in_steps = !matches!(
                namespace.capabilities.reads,
                ReadPath::Local | ReadPath::Collected
            );
            by_clock
                || namespace.may_fail
                || namespace.capabilities.coupled.is_some()
                || in_steps
                || namespace.policy.forgets_deletes()
                || namespace.change_stream.is_some()
        };
        clients.next().is_some()
            || self
                .populations
                .iter()
                .any(|clients| clients.keys_per_read > 1 || clients.lists_keys())
            || !self.sites.is_empty()
            || self.namespaces.iter().any(needs_order)
            || self.writes_share_capacity()
    }

    /// Whether requests at a location may have to wait for servers, judged by the mean load.
    pub fn may_queue(&self, at: LocationIx) -> bool {
        let has_closed_loops = self.closed_loop_clients().next().is_some();
        self.station(at)
            .is_some_and(|station| station.headroom() < 1.0 || has_closed_loops)
    }

    /// The number of groups of keys, at most `threads`, whose operations can be simulated apart.
    /// Each group must be served at once by its share of the servers.
    pub fn key_groups(&self, threads: usize) -> usize {
        let joins_keys = |it: &Population| {
            it.acts_on_answers() || it.sessions.is_some() || it.lists_keys() || it.trace.is_some()
        };
        let sites = || self.sites.iter().flatten();
        let are_joined = self.keys_interact()
            || self.populations.iter().any(joins_keys)
            || self.namespaces.iter().any(Namespace::joins_keys)
            || sites().any(|site| site.bandwidth.is_some());
        let shares = sites().filter_map(|site| Some(site.station.as_ref()?.headroom() as usize));
        let keys: usize = self
            .namespaces
            .iter()
            .map(|namespace| namespace.catalogue.count())
            .sum();
        let most = threads
            .min(MAX_KEY_GROUPS)
            .min(MAX_KEYS_OF_ALL_GROUPS / keys.max(1));
        if are_joined {
            1
        } else {
            shares.fold(most, usize::min).max(1)
        }
    }
}

impl Namespace {
    /// Whether its replicas treat a key differently because of the operations on other keys.
    fn joins_keys(&self) -> bool {
        let Namespace {
            capabilities,
            quota,
            conflicts,
            policy,
            ..
        } = self;
        capabilities.keeps_message_order
            || capabilities.coupled.is_some_and(|coupling| coupling != Coupling::Repairs)
            || self.has_faults && capabilities.resends_missed
            || quota.is_some_and(|quota| quota.limits_reads() || quota.writes.is_some())
            || matches!(conflicts, ConflictsSpec::HybridClock(_))
            // Merged states are numbered across all keys.
            || conflicts.merges()
            || policy.hedges_by_quantile()
            || policy.paces_hints()
            || self.change_stream.is_some()
    }
}
