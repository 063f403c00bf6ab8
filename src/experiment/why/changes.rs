//! Lists changes of a scenario that might make a stale read fresh.

use super::TrialContext;
use super::facts::ReadHistory;
use super::routing::{Redirection, RedirectionReason};
use edgelag_core::base::{Probability, Span};
use edgelag_core::case::Namespace;
use edgelag_core::model::cache::{PurgeSpec, TierSpec};
use edgelag_core::model::faults::FaultEffect;
use edgelag_core::model::replication::{
    Ack, BackupMode, ConsensusRead, FanOut, ReadFrom, ReplicationSpec,
};
use edgelag_core::model::workload::OpKind;
use edgelag_core::truth::Cause;
use edgelag_scenario::quoted;

/// A single change of a scenario.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Change {
    /// Remove the upper tier: edge caches fetch from the replicas.
    NoUpper,
    /// Do not cache "not found".
    NoNegative,
    /// Disable stale-while-revalidate.
    NoStaleWhileRevalidate,
    /// Disable stale-if-error.
    NoStaleIfError,
    /// Disable request coalescing.
    NoCoalescing,
    /// Writes also fill the edge cache at their location.
    WriteThrough,
    /// Purge the key from caches after each write.
    Purge,
    /// Remove loss and delay from existing purges.
    ReliablePurge,
    /// Discard the result of a fetch during which a purge arrives.
    PurgeLease,
    /// Purges remove entries instead of marking them as expired.
    HardPurge,
    /// Set the read quorum.
    R(u16),
    /// Set the write quorum.
    W(u16),
    /// Read from the primary.
    ReadAtPrimary,
    /// Replicate synchronously: writes wait for all backups.
    Synchronous,
    /// Use lease reads from the leader.
    LeaseReads,
    /// Wait for the acknowledgements of all stores.
    AckAll,
    /// Remove the replication lag.
    NoLag,
    /// Keep the tombstones of deleted keys for the whole trial.
    LastingTombstones,
    /// Remove the lag of the changes that come from another namespace.
    NoChangeLag,
    /// Remove a fault, given by its position in the case's list.
    NoFault(u16),
    /// Disable hedged reads.
    NoHedge,
    /// Caches know when values expire.
    KnownExpiry,
}

/// A duration in a scenario that is tested with several values.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DurationSetting {
    /// The TTL of the local caches.
    LocalTtl,
    /// The TTL of the edge caches.
    EdgeTtl,
    /// The TTL of "not found" in the edge caches.
    EdgeNegativeTtl,
    /// The TTL of the upper tier.
    UpperTtl,
    /// The interval of pulls by the followers.
    Pull,
    /// The interval of snapshots that are sent to the followers.
    Snapshot,
    /// The gossip interval of replicas.
    Gossip,
    /// The time for which changes for another namespace are collected.
    ChangeBatch,
}

/// A part of the system behind the edge caches.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum BehindEdge {
    /// The upper tier of caches.
    UpperTier,
    /// The replicas.
    Replicas,
}

impl Change {
    /// The changed part, if it is behind the edge caches.
    pub(super) const fn behind_edge(self) -> Option<BehindEdge> {
        match self {
            Change::NoUpper => Some(BehindEdge::UpperTier),
            Change::R(_)
            | Change::W(_)
            | Change::ReadAtPrimary
            | Change::Synchronous
            | Change::LeaseReads
            | Change::AckAll
            | Change::NoLag
            | Change::LastingTombstones => Some(BehindEdge::Replicas),
            Change::NoNegative
            | Change::NoStaleWhileRevalidate
            | Change::NoStaleIfError
            | Change::NoCoalescing
            | Change::WriteThrough
            | Change::Purge
            | Change::ReliablePurge
            | Change::PurgeLease
            | Change::HardPurge
            | Change::NoChangeLag
            | Change::NoFault(_)
            | Change::NoHedge
            | Change::KnownExpiry => None,
        }
    }
}

impl DurationSetting {
    /// The changed part, if it is behind the edge caches. The TTL of the upper tier also limits
    /// that of edge caches.
    pub(super) const fn behind_edge(self) -> Option<BehindEdge> {
        match self {
            DurationSetting::Pull | DurationSetting::Snapshot | DurationSetting::Gossip => {
                Some(BehindEdge::Replicas)
            }
            DurationSetting::LocalTtl
            | DurationSetting::EdgeTtl
            | DurationSetting::EdgeNegativeTtl
            | DurationSetting::UpperTtl
            | DurationSetting::ChangeBatch => None,
        }
    }
}

/// A change to test.
#[derive(Clone, Debug)]
pub(super) enum Candidate {
    Single(Change, Vec<String>),
    Duration {
        setting: DurationSetting,
        path: String,
        current: Span,
    },
    OtherLocations,
}

/// The shortest TTL that a namespace may have, if it is a service with such a limit. Its customers
/// can change nothing else.
pub fn min_ttl_of_service(namespace: &Namespace) -> Option<Span> {
    namespace.limits.as_ref()?.min_ttl
}

/// All changes that might make a read fresh. Invalid ones are detected when the scenario is loaded.
pub(super) fn candidates(context: &TrialContext, facts: &ReadHistory) -> Vec<Candidate> {
    let namespace = &context.case.namespaces[facts.read.namespace];
    let path = format!("namespace.{}", quoted(&namespace.name));
    let mut all = without_faults(context, facts);
    all.extend(cache_changes(context, namespace, facts, &path));
    if facts.cause == Cause::ChangeStream {
        all.extend(change_stream_changes(context, &format!("{path}.source")));
    }
    let replication = format!("{path}.replication");
    // Replicas have no influence on a value that a write left in a cache.
    let from_replicas = facts.value_path.origin.is_some();
    if let Some(spec) = context
        .single_case
        .read::<ReplicationSpec>(&replication)
        .filter(|_| from_replicas)
    {
        all.extend(replication_changes(&spec, context, facts, &replication));
    }
    if min_ttl_of_service(namespace).is_some() {
        all.retain(|it| {
            matches!(
                it,
                Candidate::Duration {
                    setting: DurationSetting::EdgeTtl,
                    ..
                }
            )
        });
    }
    if namespace
        .visibility
        .readers
        .iter()
        .any(|&reader| reader != facts.read.location)
    {
        all.push(Candidate::OtherLocations);
    }
    all
}

/// Changes that remove the causes of redirections, and the faults that can have the observed
/// effect.
fn without_faults(context: &TrialContext, facts: &ReadHistory) -> Vec<Candidate> {
    let clients = &context.case.populations[facts.read.client.population];
    let single = |change, setting: Option<String>| Some(Candidate::Single(change, vec![setting?]));
    let is_hedged = |detour: &Redirection| matches!(detour.why, RedirectionReason::Hedged { .. });
    let hedge = facts.served.detours.iter().any(is_hedged).then(|| {
        let path = format!("client.{}", quoted(&clients.name));
        single(
            Change::NoHedge,
            context.single_case.assignment_to_remove(&path, "hedge"),
        )
    });
    let namespace = facts.read.namespace;
    let harms = |effect: &FaultEffect| match facts.cause {
        Cause::ChangeStream => {
            matches!(effect, FaultEffect::ChangeStreams { namespaces }
                if namespaces.contains(&namespace))
        }
        Cause::StaleIfError => effect.can_fail_operations_of(namespace),
        _ => false,
    };
    let faults = (0..).zip(&context.case.faults).filter(|&(index, fault)| {
        let redirects = |detour: &Redirection| {
            matches!(detour.why, RedirectionReason::Down { fault, .. } if fault == index)
        };
        harms(&fault.effect) || facts.served.detours.iter().any(redirects)
    });
    let faults = faults.map(|(index, fault)| {
        single(
            Change::NoFault(index),
            context
                .single_case
                .assignment_to_remove("fault", &fault.name),
        )
    });
    hedge.into_iter().chain(faults).flatten().collect()
}

/// Changes of the stream that brings the writes of another namespace.
fn change_stream_changes(context: &TrialContext, path: &str) -> Vec<Candidate> {
    let batch = format!("{path}.batch");
    let current = context
        .single_case
        .read::<Span>(&batch)
        .filter(|&batch| batch > Span::ZERO);
    let shorter = current.map(|current| Candidate::Duration {
        setting: DurationSetting::ChangeBatch,
        path: batch,
        current,
    });
    let lag = context
        .single_case
        .toml_at(&format!("{path}.lag"))
        .is_some();
    let at_once = lag.then(|| {
        Candidate::Single(
            Change::NoChangeLag,
            vec![format!("{path}.lag={{ constant = \"0s\" }}")],
        )
    });
    shorter.into_iter().chain(at_once).collect()
}

/// Whether rows of a trace have TTLs. They replace those of the scenario, so a test of the latter
/// would change nothing.
fn reads_set_ttls(context: &TrialContext, facts: &ReadHistory) -> bool {
    let clients = context
        .case
        .trace_clients()
        .filter(|clients| clients.namespace == facts.read.namespace);
    clients
        .filter_map(|clients| clients.trace.as_ref())
        .any(|trace| trace.counts.with_ttl > 0)
}

/// The shared caches of a namespace, and the path of their table in the scenario.
struct CacheTiers<'a> {
    path: String,
    /// The name of each tier in that table, and its rules; the edge first.
    tiers: Vec<(&'static str, &'a TierSpec)>,
}

impl<'a> CacheTiers<'a> {
    fn of(namespace: &'a Namespace, namespace_path: &str) -> Self {
        let mut tiers = Vec::new();
        if let Some(edge) = &namespace.edge {
            tiers.push(("edge", edge));
        }
        if let Some(upper) = &namespace.upper {
            tiers.push(("upper", &upper.rules));
        }
        CacheTiers {
            path: format!("{namespace_path}.cache"),
            tiers,
        }
    }

    /// A change that applies a setting to some tiers; `None` if it applies to none.
    fn change(
        &self,
        change: Change,
        setting: &str,
        applies: impl Fn(&TierSpec) -> bool,
    ) -> Option<Candidate> {
        let settings: Vec<String> = self
            .tiers
            .iter()
            .filter(|(_, rules)| applies(rules))
            .map(|(name, _)| format!("{}.{name}.{setting}", self.path))
            .collect();
        (!settings.is_empty()).then_some(Candidate::Single(change, settings))
    }
}

fn cache_changes(
    context: &TrialContext,
    namespace: &Namespace,
    facts: &ReadHistory,
    path: &str,
) -> Vec<Candidate> {
    let caches = CacheTiers::of(namespace, path);
    let cache = &caches.path;
    let mut all = Vec::new();

    if let Some(local) = namespace.local {
        all.push(Candidate::Duration {
            setting: DurationSetting::LocalTtl,
            path: format!("{cache}.local.ttl"),
            current: local.ttl,
        });
    }
    if !reads_set_ttls(context, facts) {
        all.extend(shorter_ttls(&caches, facts));
    }
    if facts.missed.is_expiry {
        let setting = format!("{cache}.serves_expired=false");
        all.push(Candidate::Single(Change::KnownExpiry, vec![setting]));
    }
    all.extend(without_cause(&caches, facts.cause));

    let is_local = facts.missed.record.location == facts.read.location;
    if is_local
        && let Some(edge) = &namespace.edge
        && edge.write_through < Probability::ONE
    {
        let setting = format!("{cache}.edge.write_through=1");
        all.push(Candidate::Single(Change::WriteThrough, vec![setting]));
    }
    all.extend(purge_changes(&caches));

    if namespace.upper.is_some() {
        all.push(without_upper_tier(context, cache));
    }
    all
}

/// The TTLs of the shared caches that the stale value passed.
fn shorter_ttls(caches: &CacheTiers, facts: &ReadHistory) -> Vec<Candidate> {
    let cache = &caches.path;
    let mut all = Vec::new();
    for &(name, rules) in &caches.tiers {
        if name == "edge" {
            all.push(Candidate::Duration {
                setting: DurationSetting::EdgeTtl,
                path: format!("{cache}.edge.ttl"),
                current: rules.ttl.mean,
            });
            if facts.cause == Cause::NegativeEntry
                && let Some(current) = rules.negative_ttl
            {
                all.push(Candidate::Duration {
                    setting: DurationSetting::EdgeNegativeTtl,
                    path: format!("{cache}.edge.negative_ttl"),
                    current,
                });
            }
        } else if facts.value_path.upper.is_some() {
            all.push(Candidate::Duration {
                setting: DurationSetting::UpperTtl,
                path: format!("{cache}.upper.ttl"),
                current: rules.ttl.mean,
            });
        }
    }
    all
}

/// Switches off the feature of the caches that made the read stale, if one did.
fn without_cause(caches: &CacheTiers, cause: Cause) -> Option<Candidate> {
    match cause {
        Cause::NegativeEntry => {
            caches.change(Change::NoNegative, "negative=false", |rules| rules.negative)
        }
        Cause::Revalidating => caches.change(
            Change::NoStaleWhileRevalidate,
            "stale_while_revalidate=0s",
            |rules| rules.stale_while_revalidate > Span::ZERO,
        ),
        Cause::StaleIfError => {
            caches.change(Change::NoStaleIfError, "stale_if_error=0s", |rules| {
                rules.stale_if_error > Span::ZERO
            })
        }
        Cause::Coalesced => caches.change(Change::NoCoalescing, "coalesce=false", |rules| {
            rules.coalesce
        }),
        _ => None,
    }
}

/// Adds purges where there are none, and removes each weakness of those that exist.
fn purge_changes(caches: &CacheTiers) -> Vec<Candidate> {
    const BY_KEY: &str = "purge={ by = \"key\" }";

    let where_purge = |applies: fn(&PurgeSpec) -> bool| {
        move |rules: &TierSpec| rules.purge.as_ref().is_some_and(applies)
    };
    let changes = [
        caches.change(Change::Purge, BY_KEY, |rules| rules.purge.is_none()),
        caches.change(
            Change::ReliablePurge,
            BY_KEY,
            where_purge(|purge| purge.delay.is_some() || purge.may_be_lost()),
        ),
        caches.change(
            Change::PurgeLease,
            "purge.lease=true",
            where_purge(|purge| !purge.lease),
        ),
        caches.change(
            Change::HardPurge,
            "purge.soft=false",
            where_purge(|purge| purge.soft),
        ),
    ];
    changes.into_iter().flatten().collect()
}

/// Replaces the table of caches at the path `cache` with one that has only the lower tiers.
fn without_upper_tier(context: &TrialContext, cache: &str) -> Candidate {
    let mut lower_tiers = Vec::new();
    for name in ["local", "edge"] {
        if let Some(tier) = context.single_case.toml_at(&format!("{cache}.{name}")) {
            lower_tiers.push(format!("{name} = {tier}"));
        }
    }

    let setting = format!("{cache}={{ {} }}", lower_tiers.join(", "));
    Candidate::Single(Change::NoUpper, vec![setting])
}

fn replication_changes(
    spec: &ReplicationSpec,
    context: &TrialContext,
    facts: &ReadHistory,
    path: &str,
) -> Vec<Candidate> {
    let namespace = &context.case.namespaces[facts.read.namespace];
    let mut all = Vec::new();
    let mut add = |change, setting: String| {
        all.push(Candidate::Single(change, vec![format!("{path}.{setting}")]));
    };
    for tombstones in ["gossip.tombstones", "quorum.anti_entropy.tombstones"] {
        let expire = context
            .single_case
            .toml_at(&format!("{path}.{tombstones}"))
            .is_some();
        if expire && facts.missed.record.kind == OpKind::Delete {
            let seconds = context.case.horizon.as_nanos().div_ceil(1_000_000_000);
            add(
                Change::LastingTombstones,
                format!("{tombstones}={seconds}s"),
            );
        }
    }
    match spec {
        ReplicationSpec::Quorum(quorum) => {
            let n = quorum
                .n
                .unwrap_or(namespace.placement.count())
                .min(namespace.placement.count());
            (quorum.r + 1..=n).for_each(|r| add(Change::R(r), format!("quorum.r={r}")));
            (quorum.w + 1..=n).for_each(|w| add(Change::W(w), format!("quorum.w={w}")));
        }
        ReplicationSpec::PrimaryBackup(policy) => {
            if policy.read_from == ReadFrom::Nearest {
                add(
                    Change::ReadAtPrimary,
                    "primary-backup.read_from=\"primary\"".to_owned(),
                );
            }
            if policy.mode != BackupMode::Synchronous {
                add(
                    Change::Synchronous,
                    "primary-backup.mode=\"synchronous\"".to_owned(),
                );
            }
            if policy.lag.is_some() {
                add(
                    Change::NoLag,
                    "primary-backup.lag={ constant = \"0s\" }".to_owned(),
                );
            }
            all.extend(fan_out_change(
                policy.fan_out,
                &format!("{path}.primary-backup"),
            ));
        }
        ReplicationSpec::MultiPrimary(policy) => {
            if policy.lag.is_some() {
                add(
                    Change::NoLag,
                    "multi-primary.lag={ constant = \"0s\" }".to_owned(),
                );
            }
            all.extend(fan_out_change(
                policy.fan_out,
                &format!("{path}.multi-primary"),
            ));
        }
        ReplicationSpec::Consensus(policy) => {
            if matches!(policy.reads, ConsensusRead::Local | ConsensusRead::Past(_)) {
                add(Change::LeaseReads, "consensus.reads=\"lease\"".to_owned());
            }
        }
        ReplicationSpec::Stores(stores) => {
            if stores.ack != Ack::All && namespace.placement.count() > 1 {
                add(Change::AckAll, "stores.ack=\"all\"".to_owned());
            }
        }
        ReplicationSpec::Gossip(_) => {
            let every = format!("{path}.gossip.every");
            let current = context.single_case.read::<Span>(&every);
            all.extend(current.map(|current| Candidate::Duration {
                setting: DurationSetting::Gossip,
                path: every,
                current,
            }));
        }
        ReplicationSpec::Single(_) | ReplicationSpec::Custom(_) => {}
    }
    all
}

fn fan_out_change(fan_out: FanOut, path: &str) -> Option<Candidate> {
    let (setting, current, key) = match fan_out {
        FanOut::Pull(current) => (DurationSetting::Pull, current, "pull"),
        FanOut::Snapshot(current) => (DurationSetting::Snapshot, current, "snapshot"),
        FanOut::PerKey | FanOut::Log | FanOut::Tree(_) => return None,
    };
    Some(Candidate::Duration {
        setting,
        path: format!("{path}.fan_out.{key}"),
        current,
    })
}
