//! What makes the operations of a case depend on one another, and so decides how a trial can be
//! divided.
//!
//! The simulation has two shortcuts. If nothing couples reads and writes, all writes can be
//! simulated before all reads. If nothing couples keys, groups of keys can be simulated apart, on
//! several threads.
//!
//! Both shortcuts are taken unless a condition in this file forbids them. So a new feature that
//! couples operations must be added here, or it silently gives wrong results.

use super::{Case, Namespace, Population};
use crate::base::LocationIx;
use crate::model::cache::PurgeBy;
use crate::model::conflicts::ConflictsSpec;
use crate::model::replication::{Coupling, ReadPath};
use crate::model::workload::OpKind;

/// Every group of keys has to draw the arrivals of all keys, which is about a tenth of the work of
/// a trial. So more groups than this would gain little.
const MAX_KEY_GROUPS: usize = 8;

/// Every group keeps about 12 bytes for each key of the case. Limiting the product of keys and
/// groups to this number limits that state to about 50 MB.
const MAX_KEYS_OF_ALL_GROUPS: usize = 4_000_000;

impl Case {
    /// Whether reads and writes have to be simulated together, in order of time.
    pub fn needs_time_order(&self) -> bool {
        self.has_updates() || self.couples_operations()
    }

    /// Clients whose writes depend on earlier reads. If there are any, writes cannot be simulated
    /// before reads.
    pub fn clients_with_dependent_writes(&self) -> impl Iterator<Item = &Population> {
        self.populations
            .iter()
            .filter(|population| population.mix.share(OpKind::Update) > 0.0)
    }

    fn has_updates(&self) -> bool {
        self.clients_with_dependent_writes().next().is_some()
    }

    /// Whether anything except updates requires that reads and writes are simulated in order of
    /// time.
    fn couples_operations(&self) -> bool {
        self.populations.iter().any(Population::couples_operations)
            || self.namespaces.iter().any(Namespace::couples_operations)
            || !self.sites.is_empty()
            || self.writes_share_capacity()
    }

    /// Whether a request for one key can remove other keys from a cache. If so, reads cannot be
    /// simulated key by key. For simplicity, any local cache counts as such a cache.
    pub fn keys_interact(&self) -> bool {
        let purges_other_keys = self
            .namespaces
            .iter()
            .flat_map(Namespace::purges)
            .any(|purge| purge.by != PurgeBy::Key);
        let has_local_caches = self
            .namespaces
            .iter()
            .any(|namespace| namespace.local.is_some());

        purges_other_keys || has_local_caches || self.limits_caches()
    }

    /// Whether one key can be simulated without the reads of all other keys. The writes of the
    /// other keys are still simulated.
    pub fn keys_are_independent(&self) -> bool {
        if self.keys_interact() || self.couples_operations() {
            return false;
        }

        // The write of an update begins when its read has returned. If messages keep their order,
        // that write can delay the writes of other keys. So the read of one key affects other keys.
        let keeps_message_order = self
            .namespaces
            .iter()
            .any(|namespace| namespace.capabilities.keeps_message_order);
        !(self.has_updates() && keeps_message_order)
    }

    /// Whether requests at a location may have to wait for servers, judged by the mean load.
    pub fn may_queue(&self, at: LocationIx) -> bool {
        let Some(station) = self.station(at) else {
            return false;
        };

        // The load of closed loops is not known in advance.
        station.headroom() < 1.0 || self.populations.iter().any(Population::has_closed_loop)
    }

    /// The number of groups of keys, at most `threads`, whose operations can be simulated apart.
    pub fn key_groups(&self, threads: usize) -> usize {
        if self.couples_keys() {
            return 1;
        }

        let keys: usize = self
            .namespaces
            .iter()
            .map(|namespace| namespace.catalogue.count())
            .sum();
        let fitting_in_memory = MAX_KEYS_OF_ALL_GROUPS / keys.max(1);
        let mut groups = threads.min(MAX_KEY_GROUPS).min(fitting_in_memory);

        // The groups divide the servers of a location among them. Each group's share must be large
        // enough that none of its requests waits.
        for site in self.sites.iter().flatten() {
            if let Some(station) = &site.station {
                groups = groups.min(station.headroom() as usize);
            }
        }

        groups.max(1)
    }

    /// Whether the operations on one key can change what happens to the operations on another key.
    fn couples_keys(&self) -> bool {
        let mut sites = self.sites.iter().flatten();
        let limits_bandwidth = sites.any(|site| site.bandwidth.is_some());

        limits_bandwidth
            || self.keys_interact()
            || self.populations.iter().any(Population::couples_keys)
            || self.namespaces.iter().any(Namespace::couples_keys)
    }
}

impl Population {
    /// Whether these clients need reads and writes in order of time, apart from their updates.
    fn couples_operations(&self) -> bool {
        let has_coupled_trace = self
            .trace
            .as_ref()
            .is_some_and(|trace| trace.coupling().is_some());

        has_coupled_trace
            || self.has_closed_loop()
            || self.sessions.is_some()
            || self.depends_on_latency()
            || self.keys_per_read > 1
            || self.lists_keys()
    }

    /// Whether what these clients do with one key depends on their operations on other keys.
    fn couples_keys(&self) -> bool {
        self.acts_on_answers()
            || self.sessions.is_some()
            || self.lists_keys()
            || self.trace.is_some()
    }
}

impl Namespace {
    /// Whether its replicas need reads and writes in order of time.
    fn couples_operations(&self) -> bool {
        let orders_writes_by_arrival = matches!(self.conflicts, ConflictsSpec::Arrival);
        let reads_in_one_step = matches!(
            self.capabilities.reads,
            ReadPath::Local | ReadPath::Collected
        );

        !orders_writes_by_arrival
            || !reads_in_one_step
            || self.may_fail
            || self.capabilities.coupled.is_some()
            || self.policy.forgets_deletes()
            || self.change_stream.is_some()
    }

    /// Whether its replicas treat a key differently because of the operations on other keys.
    fn couples_keys(&self) -> bool {
        // A repair concerns only the key that was read.
        let policy_couples_keys = self
            .capabilities
            .coupled
            .is_some_and(|coupling| coupling != Coupling::Repairs);
        let resends_after_faults = self.has_faults && self.capabilities.resends_missed;
        let keys_share_quota = self
            .quota
            .is_some_and(|quota| quota.limits_reads() || quota.writes.is_some());
        let keys_share_clock = matches!(self.conflicts, ConflictsSpec::HybridClock(_));

        policy_couples_keys
            || resends_after_faults
            || keys_share_quota
            || keys_share_clock
            || self.capabilities.keeps_message_order
            // Merged states are numbered across all keys.
            || self.conflicts.merges()
            || self.policy.hedges_by_quantile()
            || self.policy.paces_hints()
            || self.change_stream.is_some()
    }
}
