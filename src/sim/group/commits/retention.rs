//! Limits memory use by garbage-collecting versions that no read can return anymore.
//!
//! Once every replica has a version, older ones survive only in caches and in-flight messages. The
//! grace period therefore adds up the maximum cache lifetime, the longest fault, and a message
//! margin. With a 60 s TTL and a 30 s outage, that's 60 + 30 + 10 = 100 s.
//!
//! No margin covers every delay, so collection is optimistic. If the ledger detects that a freed
//! version is needed, the trial reruns without garbage collection.

use edgelag_base::{Duration, GarbageCollection, KeyId, KeyMap, Time, Version};
use edgelag_model::case::Namespace;
use edgelag_model::replication::Replicas;

use super::Oracle;
use crate::group::ReplicaGroup;
use crate::oracle::FreedVersion;
use crate::trial::Trial;

/// Extra retention time for in-flight reads and writes.
const MESSAGE_MARGIN: Duration = Duration::from_secs(10);

/// Garbage collection starts after this many commits (about 1 MB).
const COMMITS_BEFORE_COLLECTION: u64 = 1 << 15;

/// Safety factor for random TTLs. The maximum TTL is estimated from 1,000 draws, but a trial makes
/// millions.
const RANDOM_TTL_SAFETY_FACTOR: f64 = 3.0;

/// Schedules garbage collection for each key's old versions.
pub(crate) struct Retention {
    garbage_collection: GarbageCollection,
    /// How long to keep a version after the last replica has replaced it.
    grace_period: Duration,
    commits: u64,
    checkpoints: KeyMap<Checkpoint>,
}

/// A key's low watermark: the oldest version on any replica when the checkpoint was taken.
#[derive(Clone, Copy, Debug)]
struct Checkpoint {
    oldest: Version,
    /// When versions before `oldest` can be freed.
    due: Time,
}

/// Retention settings shared by all namespaces in a trial.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RetentionRules {
    garbage_collection: GarbageCollection,
    /// An upper bound on how long a fault can delay a message or block a cache refresh.
    longest_fault: Duration,
    loses_disks: bool,
    simulated_span: Duration,
}

impl RetentionRules {
    pub(crate) fn new(trial: &Trial) -> RetentionRules {
        let case = trial.case;

        // Flow requirements look up when a version was replaced, and trace rows can set arbitrary
        // TTLs, so either one may need any old version.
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
            simulated_span: trial.simulated_span(),
        }
    }
}

impl Retention {
    /// Creates a namespace's retention state, or returns `None` if every version must be kept.
    pub(crate) fn new(
        rules: RetentionRules,
        spec: &Namespace,
        replicas: &Replicas,
    ) -> Option<Retention> {
        // A disk loss or a replicated log can resurface arbitrarily old versions.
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

    /// Records a commit to `key`. If garbage collection is due, returns the oldest version to keep.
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

/// Returns how long caches can keep serving a value after the replicas have replaced it.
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
    /// Frees a key's old versions if collection is due. Call this after each commit.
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
