//! Frees what is recorded about versions that no read will return any more.
//!
//! Once all replicas have a version, older ones live on only in caches and in messages. They are
//! freed when the longest lifetime in the caches has passed, the longest fault, and a margin for
//! messages. No margin suffices for all delays. So the ledger notices if a freed version is needed
//! after all, and the trial is then repeated without garbage collection.

use edgelag_base::{Duration, GarbageCollection, KeyId, KeyMap, Time, Version};
use edgelag_model::case::Namespace;
use edgelag_model::replication::Replicas;

use super::Oracle;
use crate::group::ReplicaGroup;
use crate::oracle::FreedVersion;
use crate::trial::Trial;

/// The margin for reads and writes that are on their way.
const MESSAGE_MARGIN: Duration = Duration::from_secs(10);

/// Garbage collection begins after this many commits, which take about a megabyte.
const COMMITS_BEFORE_COLLECTION: u64 = 1 << 15;

/// The longest random time to live is estimated from a thousand draws, but a trial has millions.
const RANDOM_TTL_SAFETY_FACTOR: f64 = 3.0;

/// Decides when the old versions of each key are freed.
pub(crate) struct Retention {
    garbage_collection: GarbageCollection,
    /// How long a version is kept after it has left all replicas.
    grace_period: Duration,
    commits: u64,
    checkpoints: KeyMap<Checkpoint>,
}

/// What the replicas held of a key at some time.
#[derive(Clone, Copy, Debug)]
struct Checkpoint {
    oldest: Version,
    /// From then on, nothing older is needed.
    due: Time,
}

/// What the retention of all namespaces has in common in a trial.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RetentionRules {
    garbage_collection: GarbageCollection,
    /// The longest time for which a fault can hold up a message, or keep a cache from renewing its
    /// values.
    longest_fault: Duration,
    loses_disks: bool,
    simulated_span: Duration,
}

impl RetentionRules {
    pub(crate) fn new(trial: &Trial) -> RetentionRules {
        let case = trial.case;

        // Flows ask when a version was replaced, and the rows of traces may set any time to live.
        let mut steps = case.flows.iter().flat_map(|flow| &flow.steps);
        let needs_full_history =
            steps.any(|step| step.requirement.is_some()) || case.trace_clients().next().is_some();

        let fault_durations = trial
            .faults
            .iter()
            .map(|fault| fault.until.since(fault.from));
        RetentionRules {
            garbage_collection: if needs_full_history {
                GarbageCollection::Never
            } else {
                trial.garbage_collection
            },
            longest_fault: fault_durations.max().unwrap_or(Duration::ZERO),
            loses_disks: case.faults.iter().any(|fault| fault.effect.loses_disk()),
            simulated_span: case.simulated_span(),
        }
    }
}

impl Retention {
    /// `None` if all versions of the namespace have to be kept.
    pub(crate) fn new(
        rules: RetentionRules,
        spec: &Namespace,
        replicas: &Replicas,
    ) -> Option<Retention> {
        // Lost disks and logs can bring back versions of any age.
        if (spec.has_faults && rules.loses_disks) || replicas.log().is_some() {
            return None;
        }

        let margin = match rules.garbage_collection {
            GarbageCollection::Never => return None,
            GarbageCollection::WhenLarge => MESSAGE_MARGIN + rules.longest_fault,
            GarbageCollection::Always => Duration::ZERO,
        };
        let grace_period = max_cache_lifetime(spec) + margin;
        if grace_period < rules.simulated_span {
            Some(Retention {
                garbage_collection: rules.garbage_collection,
                grace_period,
                commits: 0,
                checkpoints: KeyMap::default(),
            })
        } else {
            None
        }
    }

    /// Handles a commit of a key. Returns the oldest version to keep, if it is time to free.
    fn record_commit(
        &mut self,
        key: KeyId,
        now: Time,
        oldest_at_replicas: impl Fn() -> Version,
    ) -> Option<Version> {
        self.commits += 1;
        if !self
            .garbage_collection
            .is_due(self.commits > COMMITS_BEFORE_COLLECTION)
        {
            return None;
        }

        let next = || Checkpoint {
            oldest: oldest_at_replicas(),
            due: now + self.grace_period,
        };
        let checkpoint = self.checkpoints.get_or_insert_with(key, next);
        (checkpoint.due < now).then(|| std::mem::replace(checkpoint, next()).oldest)
    }
}

/// How long caches can serve a value after it has left the replicas.
fn max_cache_lifetime(spec: &Namespace) -> Duration {
    let mut total = Duration::ZERO;
    for tier in spec.lifetimes() {
        let mut nanos = tier.max_until_renewal().as_nanos() as f64;
        if tier.random_ttl.is_some() {
            nanos *= RANDOM_TTL_SAFETY_FACTOR;
        }
        total += Duration::from_nanos_f64(nanos) + tier.extra_on_error;
    }
    total
}

impl ReplicaGroup<'_> {
    /// Frees the old versions of a key that has just had a commit, if that is due.
    pub(crate) fn free_old_versions(&mut self, key: KeyId, now: Time) {
        let (Some(retention), Oracle::Live(ledger)) =
            (&mut self.commits.retention, &mut self.commits.oracle)
        else {
            return;
        };
        let oldest_at_replicas = || {
            let replicas = self.placement.replicas();
            let holders = replicas
                .filter(|&replica| self.spec.policy.may_store(replica, key, &self.placement));
            let held = holders.map(|replica| self.replicas.latest_version(replica, key));
            held.min().expect("some replica stores each key")
        };
        let Some(oldest) = retention.record_commit(key, now, oldest_at_replicas) else {
            return;
        };

        let on_freed = |freed: FreedVersion| {
            self.replicas.free_expiry(key, freed.number);
            self.commits.lost_writes.record_freed(key, freed);
        };
        let Some(kept_since) = ledger.free_before(key, oldest, on_freed) else {
            return;
        };
        if let Some(updates) = &mut self.commits.updates {
            updates.free_before(key, oldest);
        }
        if let Some(received) = &mut self.commits.received {
            received.free_before(key, kept_since);
        }
    }
}
