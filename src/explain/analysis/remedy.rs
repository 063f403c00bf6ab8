//! The remedies for stale reads and broken flows, and who can apply them.

use edgelag_base::Span;
use edgelag_model::case::{Adjustable, Namespace};

/// A change of a scenario that may make fewer reads stale, or fewer flows break.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Remedy {
    /// Shorten a duration to this value.
    Shorten(Timer, Span),
    /// Reads do not use the shared caches.
    BypassCaches,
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
    /// Purge the key from all shared caches after each write.
    Purge,
    /// Purge the upper tier, too, where only edge caches are purged.
    PurgeUpper,
    /// Send each purge again after this time.
    SecondPurge(Span),
    /// Discard the result of a fetch during which a purge arrives.
    PurgeLease,
    /// Purges remove entries instead of marking them as expired.
    HardPurge,
    /// Reads wait for this many replicas.
    ReadQuorum(u16),
    /// Writes wait for this many replicas.
    WriteQuorum(u16),
    /// Read from the primary.
    ReadAtPrimary,
    /// Read from the leader, under its lease.
    ReadAtLeader,
    /// Users read from the primary for this long after their own write.
    PrimaryAfterWrite(Span),
    /// Followers answer with the present state instead of an earlier one.
    ReadPresent,
    /// Writes wait for one backup.
    WaitForBackup,
    /// Writes wait for all backups or stores.
    WaitForAll,
    /// A write waits until all backups have applied it, not only received it.
    WaitForReplay,
    /// A primary that has been cut off for this long accepts no more writes.
    Fence(Span),
    /// Clocks advance to the time stamps that they see.
    HybridClock,
    /// The order of arrival decides between writes, instead of clocks.
    ArrivalOrder,
    /// A replica that lags by more than this time does not answer reads.
    Bounds {
        /// The greatest lag at which a replica answers.
        age: Span,
        /// Whether operations wait for such a replica. Otherwise the leader answers.
        waits: bool,
    },
    /// Users carry a session token; the leader answers if a replica lacks its version.
    Token,
    /// Users carry a session token; a read waits until the replica has its version.
    WaitingToken,
    /// Keep the tombstones of deleted keys for the whole trial.
    LastingTombstones,
    /// A change from another namespace does not replace a newer value.
    CompareVersions,
    /// Disable hedged reads.
    NoHedge,
    /// Purges are neither lost nor delayed.
    ReliablePurge,
    /// Replicas have no lag beyond the network delay.
    NoLag,
    /// Changes from another namespace have no lag.
    NoChangeLag,
    /// The fault with this name does not happen.
    NoFault(String),
    /// A remedy for stale reads, in the namespace with this name.
    InNamespace(String, Box<Remedy>),
    /// Changes of the steps of flows, all together; at least one.
    Steps(Vec<StepChange>),
}

/// A change of the steps of flows. Keys have the names of their namespaces, or those of `key`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum StepChange {
    /// The flows that change two keys write them in this order.
    Order {
        /// The key that is written first.
        first: String,
        /// The other key.
        second: String,
    },
    /// This time passes between the writes of two keys.
    DelayWrite(Span),
    /// This time passes before a read.
    DelayRead(Span),
    /// A step is repeated.
    Retry {
        /// The most retries.
        retries: u8,
        /// The sum of the waits between the attempts.
        within: Span,
    },
    /// A replaced version can still be read for this time.
    Keep(Span),
    /// A read names the version that it needs.
    ByVersion,
    /// Both keys are in one namespace.
    OneNamespace {
        /// The name of that namespace.
        name: String,
        /// Whether it has caches.
        is_cached: bool,
    },
}

impl StepChange {
    const fn caveat(&self) -> Option<Caveat> {
        match self {
            StepChange::DelayWrite(_) => Some(Caveat::SlowChanges),
            StepChange::Retry { .. } => Some(Caveat::RetriesWait),
            StepChange::Keep(_) => Some(Caveat::Storage),
            StepChange::ByVersion => Some(Caveat::NeedsVersion),
            StepChange::OneNamespace {
                is_cached: true, ..
            } => Some(Caveat::ExpireTogether),
            StepChange::Order { .. }
            | StepChange::DelayRead(_)
            | StepChange::OneNamespace { .. } => None,
        }
    }
}

/// A duration of a scenario that makes reads fresher if it is shorter.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Timer {
    /// The TTL of the local caches.
    LocalTtl,
    /// The interval at which caches refresh their entries.
    CachePoll,
    /// The TTL of the edge caches, and of the upper tier if one setting governs both.
    EdgeTtl,
    /// The TTL of "not found" in the edge caches.
    NegativeTtl,
    /// The TTL of the upper tier.
    UpperTtl,
    /// The time for which purges are collected.
    PurgeBatch,
    /// The interval of pulls by the followers.
    Pull,
    /// The gossip interval of replicas.
    Gossip,
    /// The time for which changes for another namespace are collected.
    ChangeBatch,
}

/// A drawback that a remedy has by its nature. It often touches too few operations to move a
/// percentile, so the trials may show no cost.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Caveat {
    /// Some reads go to the leader instead of a replica that is behind.
    LeaderAnswers,
    /// Some operations wait for a replica that is behind.
    Waits,
    /// Most stores have no such setting, and an application cannot add it.
    RarelyOffered,
    /// A change takes longer until it is complete.
    SlowChanges,
    /// The flows that retry take longer.
    RetriesWait,
    /// Old versions need storage, which is not simulated.
    Storage,
    /// The application must pass the version to the reader, which is not simulated.
    NeedsVersion,
    /// Caches must drop two entries at the same time. A lone read, an eviction or a rounded expiry
    /// puts them out of step.
    ExpireTogether,
}

impl Caveat {
    /// Whether few can rely on a remedy with this drawback.
    pub(super) const fn suits_few(self) -> bool {
        matches!(self, Caveat::RarelyOffered | Caveat::ExpireTogether)
    }
}

/// Who decides about a remedy if a vendor runs the store.
enum Owner {
    /// The application, whatever the store.
    Application,
    /// The customer, if the service offers this choice.
    Customer(Adjustable),
    Vendor,
}

impl Remedy {
    /// Whether it removes a fault, a delay or a loss. That shows how much is due to them, but is
    /// nothing that one can simply set.
    pub(crate) fn is_hypothetical(&self) -> bool {
        if let Remedy::InNamespace(_, remedy) = self {
            return remedy.is_hypothetical();
        }
        matches!(
            self,
            Remedy::ReliablePurge | Remedy::NoLag | Remedy::NoChangeLag | Remedy::NoFault(_)
        )
    }

    /// Its drawbacks, whatever the trials show.
    pub(crate) fn caveats(&self) -> Vec<Caveat> {
        match self {
            Remedy::Bounds { waits: false, .. } => {
                vec![Caveat::LeaderAnswers, Caveat::RarelyOffered]
            }
            Remedy::Bounds { waits: true, .. } => vec![Caveat::Waits, Caveat::RarelyOffered],
            Remedy::Token | Remedy::PrimaryAfterWrite(_) => vec![Caveat::LeaderAnswers],
            Remedy::ArrivalOrder => vec![Caveat::RarelyOffered],
            Remedy::WaitingToken => vec![Caveat::Waits],
            Remedy::InNamespace(_, remedy) => remedy.caveats(),
            Remedy::Steps(changes) => changes.iter().filter_map(StepChange::caveat).collect(),
            _ => Vec::new(),
        }
    }

    /// Whether those who use a namespace can apply it. All is allowed in a system that they run
    /// themselves.
    pub(super) fn is_allowed_in(&self, namespace: &Namespace) -> bool {
        let Some(adjustable) = namespace.adjustable() else {
            return true;
        };
        if let Remedy::Shorten(Timer::EdgeTtl, ttl) = self
            && *ttl < namespace.min_ttl()
        {
            return false;
        }

        match self.owner() {
            Owner::Application => true,
            Owner::Customer(choice) => adjustable.contains(&choice),
            Owner::Vendor => false,
        }
    }

    fn owner(&self) -> Owner {
        match self {
            Remedy::Shorten(Timer::LocalTtl | Timer::CachePoll | Timer::ChangeBatch, _)
            | Remedy::CompareVersions
            | Remedy::NoChangeLag
            | Remedy::NoHedge
            | Remedy::Steps(_) => Owner::Application,
            Remedy::InNamespace(_, remedy) => remedy.owner(),

            Remedy::Shorten(Timer::EdgeTtl, _) => Owner::Customer(Adjustable::Ttl),
            Remedy::BypassCaches => Owner::Customer(Adjustable::Bypass),
            Remedy::Shorten(Timer::NegativeTtl | Timer::UpperTtl, _)
            | Remedy::NoUpper
            | Remedy::NoNegative
            | Remedy::NoStaleWhileRevalidate
            | Remedy::NoStaleIfError
            | Remedy::NoCoalescing => Owner::Customer(Adjustable::Caching),
            Remedy::Purge
            | Remedy::PurgeUpper
            | Remedy::SecondPurge(_)
            | Remedy::HardPurge
            | Remedy::Shorten(Timer::PurgeBatch, _) => Owner::Customer(Adjustable::Purge),
            Remedy::ReadQuorum(_)
            | Remedy::ReadAtPrimary
            | Remedy::ReadAtLeader
            | Remedy::PrimaryAfterWrite(_)
            | Remedy::ReadPresent => Owner::Customer(Adjustable::Reads),
            Remedy::WriteQuorum(_) | Remedy::WaitForAll | Remedy::WaitForReplay => {
                Owner::Customer(Adjustable::Writes)
            }
            Remedy::Shorten(Timer::Pull | Timer::Gossip, _) => {
                Owner::Customer(Adjustable::Interval)
            }
            Remedy::Bounds { .. } => Owner::Customer(Adjustable::Bounds),
            Remedy::Token | Remedy::WaitingToken => Owner::Customer(Adjustable::Token),

            Remedy::WriteThrough
            | Remedy::PurgeLease
            | Remedy::WaitForBackup
            | Remedy::Fence(_)
            | Remedy::HybridClock
            | Remedy::ArrivalOrder
            | Remedy::LastingTombstones
            | Remedy::ReliablePurge
            | Remedy::NoLag
            | Remedy::NoFault(_) => Owner::Vendor,
        }
    }
}
