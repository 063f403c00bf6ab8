//! The executions: two ways to simulate a trial, with the same results.

use serde::{Deserialize, Serialize};
use thiserror::Error;

use edgelag_core::base::LocationIx;
use edgelag_core::case::{Case, Namespace};
use edgelag_core::model::replication::{Coupling, ReadPath};

edgelag_core::named! {
    /// A way to simulate a trial.
    #[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
    pub enum Execution {
        /// Computes reads immediately if nothing can change their course.
        #[default]
        Direct = "direct",
        /// Simulates every message as an event, in order of time. The reference for the direct
        /// execution.
        General = "general",
    }
}

/// Why reads at the replicas of a namespace cannot be computed when they begin.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum Obstacle {
    /// Reads and writes depend on one another.
    #[error("namespace `{0}` {1}")]
    Coupled(String, Coupling),
    /// The next message of a read depends on answers.
    #[error("namespace `{0}` reads in several steps")]
    Steps(String),
    /// Replicas merge.
    #[error("replicas of namespace `{0}` merge concurrent writes (conflicts)")]
    Merging(String),
    /// Changes from another namespace replace newer values.
    #[error("changes can replace newer values of namespace `{0}` (source)")]
    Overwriting(String),
    /// Reads compete for a quota.
    #[error("namespace `{0}` has a quota for reads")]
    Quota(String),
    /// Values wait for links.
    #[error("values of namespace `{0}` wait for links (site.bandwidth)")]
    Links(String),
    /// Requests wait for servers.
    #[error("requests to the replicas of namespace `{0}` may wait for servers (site)")]
    Servers(String),
}

impl Obstacle {
    /// What prevents that the reads of a case are computed when they begin. Then they are simulated
    /// as in the general execution.
    pub fn of_case(case: &Case) -> Vec<Obstacle> {
        case.namespaces
            .iter()
            .filter_map(|namespace| Obstacle::of(case, namespace))
            .collect()
    }

    /// What prevents it for one namespace.
    pub(crate) fn of(case: &Case, namespace: &Namespace) -> Option<Obstacle> {
        let name = || namespace.name.clone();
        let capabilities = &namespace.capabilities;
        let is_busy = |at: &LocationIx| case.may_queue(*at);
        match capabilities.coupled {
            _ if namespace.conflicts.merges() => Some(Obstacle::Merging(name())),
            _ if namespace
                .change_stream
                .as_ref()
                .is_some_and(|stream| stream.overwrites) =>
            {
                Some(Obstacle::Overwriting(name()))
            }
            Some(coupling @ (Coupling::Waits | Coupling::Ordered | Coupling::Past)) => {
                Some(Obstacle::Coupled(name(), coupling))
            }
            None | Some(Coupling::Repairs)
                if !matches!(capabilities.reads, ReadPath::Local | ReadPath::Collected) =>
            {
                Some(Obstacle::Steps(name()))
            }
            _ if namespace.quota.is_some_and(|quota| quota.limits_reads()) => {
                Some(Obstacle::Quota(name()))
            }
            _ if case
                .sites
                .iter()
                .flatten()
                .any(|site| site.bandwidth.is_some()) =>
            {
                Some(Obstacle::Links(name()))
            }
            _ if namespace.placement.at.iter().any(is_busy) => Some(Obstacle::Servers(name())),
            _ => None,
        }
    }
}
