//! What each replica held when, compared with the write that a read missed.

use edgelag_base::{LocationIx, ReplicaIx, Time, Version};
use edgelag_sim::oracle::Loss;
use edgelag_sim::{Step, StepKind};

use super::numbers::VersionNumbers;

/// A version that a replica stores from a time on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Holding {
    /// When the replica began to store it.
    pub(crate) since: Time,
    pub(crate) version: Version,
    /// Why the replica dropped what it had before; `None` if it has received this version.
    pub(crate) loss: Option<Loss>,
}

/// A replica, and what became of the missed write there.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ReplicaReceipt {
    /// The number of the replica.
    pub(crate) replica: ReplicaIx,
    /// The location of the replica.
    pub(crate) at: LocationIx,
    /// The first version at the replica that is the missed one or newer; `None` if there is none.
    pub(crate) first: Option<Holding>,
    /// The last time that it went back before the stale value was read, or else the first time.
    pub(crate) setback: Option<Setback>,
}

/// A replica goes back from the missed version, or a newer one, to an older version.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Setback {
    /// What it had.
    pub(crate) from: Version,
    /// What it has afterward, since when, and why.
    pub(crate) to: Holding,
}

/// The missed write, and when the stale value was read from a replica.
#[derive(Clone, Copy)]
pub(super) struct Miss<'a> {
    pub(super) numbers: &'a VersionNumbers,
    pub(super) version: Version,
    pub(super) read_at: Time,
}

impl ReplicaReceipt {
    pub(super) fn new(
        replica: ReplicaIx,
        at: LocationIx,
        miss: Miss,
        steps: &[Step],
    ) -> ReplicaReceipt {
        let mut receipt = ReplicaReceipt {
            replica,
            at,
            first: None,
            setback: None,
        };

        let mut new_version = None;
        for holding in holdings(steps, replica) {
            if miss.numbers.of(holding.version) >= miss.numbers.of(miss.version) {
                receipt.first.get_or_insert(holding);
                new_version = Some(holding.version);
            } else if let Some(from) = new_version.take()
                && (holding.since <= miss.read_at || receipt.setback.is_none())
            {
                receipt.setback = Some(Setback { from, to: holding });
            }
        }
        receipt
    }

    /// When the replica first had the missed version or a newer one.
    pub(crate) fn since(&self) -> Option<Time> {
        self.first.map(|first| first.since)
    }
}

/// The versions of a replica in order of time, without the initial one. A version is repeated if
/// the replica receives another one and keeps its own.
pub(crate) fn holdings(steps: &[Step], holder: ReplicaIx) -> impl Iterator<Item = Holding> {
    steps.iter().filter_map(move |step| {
        let (replica, version, loss) = match step.what {
            StepKind::Applied { replica, held } => (replica, held, None),
            StepKind::RolledBack {
                replica,
                held,
                loss,
                ..
            } => (replica, held, Some(loss)),
            _ => return None,
        };

        if replica == holder {
            Some(Holding {
                since: step.at,
                version,
                loss,
            })
        } else {
            None
        }
    })
}
