//! One fault: its effect and its schedule.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::base::{LocationIx, NamespaceIx, Probability, Rate, ReplicaIx, Span, Time};
use crate::dist::Dist;

/// A fault that occurs once or repeatedly.
#[derive(Clone, Debug)]
pub struct Fault {
    /// Its name in the scenario.
    pub name: String,
    /// The location of this instance, if each of several locations draws its faults independently.
    pub location: Option<LocationIx>,
    /// The name of the fault type in tables: `link-down`, `site-down`, …
    pub kind: &'static str,
    /// The effect.
    pub effect: FaultEffect,
    /// The schedule.
    pub schedule: Schedule,
    /// Detection delay: the time until other locations know of the fault and can fail over, if the
    /// policy allows it.
    pub detection_delay: Span,
}

/// The schedule of a fault.
#[derive(Clone, Debug)]
pub enum Schedule {
    /// Once, at the same time in every trial.
    At {
        /// Start.
        from: Time,
        /// End.
        until: Time,
    },
    /// Random in each trial: while the fault is inactive, it starts at this rate.
    Drawn {
        /// Rate of the Poisson process.
        rate: Rate,
        /// Duration.
        lasting: Dist<Span>,
    },
}

/// The effect of a fault.
#[derive(Clone, Debug)]
pub enum FaultEffect {
    /// Impairs messages between some locations.
    Link {
        /// The affected pairs of locations.
        ends: LinkEnds,
        /// The impairment.
        harm: LinkImpairment,
    },
    /// Takes everything at these locations down.
    Site {
        /// The locations.
        at: Vec<LocationIx>,
        /// Whether replicas keep their data.
        disk: Disk,
        /// What clients at these locations do.
        clients: ClientsOfSite,
        /// Whether only caches are down, not replicas.
        caches_only: bool,
    },
    /// Slows these locations down.
    Slow {
        /// The locations.
        at: Vec<LocationIx>,
        /// Delay added to every message they send.
        added: Span,
        /// Factor on the service times of their servers, 1 or more.
        factor: f64,
    },
    /// Makes the clocks of the locations wrong.
    Clock {
        /// The locations.
        at: Vec<LocationIx>,
        /// Immediate offset in nanoseconds.
        ahead: f64,
        /// Additional drift, in nanoseconds per nanosecond.
        gained: f64,
    },
    /// Drops purge messages.
    Purges {
        /// The locations of the caches that miss them; all if `None`.
        to: Option<Vec<LocationIx>>,
        /// Share of the messages that are dropped.
        share: Probability,
    },
    /// Takes all replicas of the namespaces down.
    Store(Vec<NamespaceIx>),
    /// Pauses the streams that bring changes to some namespaces.
    ChangeStreams {
        /// The namespaces that receive the changes.
        namespaces: Vec<NamespaceIx>,
    },
    /// Takes some replicas of a namespace down.
    Replicas {
        /// The namespace to which the replicas belong.
        namespace: NamespaceIx,
        /// The positions of the replicas in the namespace's list.
        replicas: Vec<ReplicaIx>,
        /// Whether the replicas keep their data.
        disk: Disk,
    },
}

impl FaultEffect {
    /// Whether replicas lose their data.
    pub fn loses_disk(&self) -> bool {
        matches!(
            self,
            FaultEffect::Site {
                disk: Disk::Lost,
                ..
            } | FaultEffect::Replicas {
                disk: Disk::Lost,
                ..
            }
        )
    }

    /// What happens to the disk of a namespace's replica at a location; `None` if the fault does
    /// not take it down. `replicas` are the locations of all its replicas.
    pub fn takes_down(
        &self,
        at: LocationIx,
        namespace: NamespaceIx,
        replicas: &[LocationIx],
    ) -> Option<Disk> {
        match self {
            FaultEffect::Site {
                at: down,
                disk,
                caches_only: false,
                ..
            } => down.contains(&at).then_some(*disk),
            FaultEffect::Store(affected) => {
                (affected.contains(&namespace) && replicas.contains(&at)).then_some(Disk::Kept)
            }
            FaultEffect::Replicas {
                namespace: affected,
                replicas: down,
                disk,
            } => {
                let is_here = |&replica: &ReplicaIx| replicas[replica] == at;
                (*affected == namespace && down.iter().any(is_here)).then_some(*disk)
            }
            _ => None,
        }
    }
}

/// The features of a namespace that expose it to faults which others do not notice.
#[derive(Clone, Copy, Debug, Default)]
pub struct Exposure {
    /// Whether clocks order its writes.
    pub orders_by_clock: bool,
    /// Whether its caches are purged.
    pub purges_caches: bool,
}

/// Pairs of locations.
#[derive(Clone, Debug)]
pub struct LinkEnds {
    /// For each location, whether it is at the first end.
    pub from: Vec<bool>,
    /// For each location, whether it is at the second end.
    pub to: Vec<bool>,
    /// Whether messages from the second end to the first are unaffected.
    pub one_way: bool,
}

/// The impairment of messages.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum LinkImpairment {
    /// All messages are dropped.
    Down,
    /// Messages take longer.
    Slow {
        /// Added delay.
        added: Span,
        /// Factor on the normal delay.
        factor: f64,
    },
    /// This share of the messages is dropped.
    Lossy(Probability),
}

/// What happens to the data of replicas at a site that is down.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Disk {
    /// Replicas return with their data.
    #[default]
    Kept,
    /// Replicas return with the data from the start of the trial, as from an old backup. They serve
    /// no requests until they have copied the data of the other replicas that are up.
    Lost,
}

/// What clients at a site that is down do.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ClientsOfSite {
    /// Their operations fail immediately.
    #[default]
    Fail,
    /// After the detection delay, the nearest other client location of their namespace that is not
    /// known to be down or unreachable serves them. The network delay applies.
    NextNearest,
}

impl LinkEnds {
    /// Whether messages from one location to the other are affected.
    pub fn affects(&self, from: LocationIx, to: LocationIx) -> bool {
        let (from, to) = (from.index(), to.index());
        from != to
            && (self.from[from] && self.to[to] || !self.one_way && self.to[from] && self.from[to])
    }
}

impl FaultEffect {
    /// Whether the fault can leave operations without a response.
    pub fn can_fail_operations(&self) -> bool {
        match self {
            FaultEffect::Link { harm, .. } => !matches!(harm, LinkImpairment::Slow { .. }),
            FaultEffect::Site { .. } | FaultEffect::Store(_) | FaultEffect::Replicas { .. } => true,
            FaultEffect::Slow { .. }
            | FaultEffect::Clock { .. }
            | FaultEffect::Purges { .. }
            | FaultEffect::ChangeStreams { .. } => false,
        }
    }

    /// Whether the fault can leave operations on this namespace without a response.
    pub fn can_fail_operations_of(&self, namespace: NamespaceIx) -> bool {
        self.can_fail_operations() && self.affects_namespace(namespace, Exposure::default())
    }

    /// Whether the fault affects a namespace.
    pub fn affects_namespace(&self, namespace: NamespaceIx, exposure: Exposure) -> bool {
        match self {
            FaultEffect::Store(namespaces) | FaultEffect::ChangeStreams { namespaces } => {
                namespaces.contains(&namespace)
            }
            FaultEffect::Replicas {
                namespace: affected,
                ..
            } => *affected == namespace,
            FaultEffect::Clock { .. } => exposure.orders_by_clock,
            FaultEffect::Purges { .. } => exposure.purges_caches,
            FaultEffect::Link { .. } | FaultEffect::Site { .. } | FaultEffect::Slow { .. } => true,
        }
    }
}
