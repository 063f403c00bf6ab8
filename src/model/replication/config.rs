//! The error type and the lookup of locations with which all policies check their parameters.

use edgelag_base::{LocationIx, ReplicaIx};

use super::placement::Placement;

/// Finds a location or node of the scenario by its name.
pub(super) type FindLocation<'a> = &'a dyn Fn(&str) -> Option<LocationIx>;

/// The replicas that a name stands for: all those of a location, or the one on a node.
pub(super) fn replicas_named(
    name: &str,
    placement: &Placement,
    find_location: FindLocation,
) -> Vec<ReplicaIx> {
    let location = find_location(name).into_iter();
    location.flat_map(|at| placement.replicas_at(at)).collect()
}

/// An invalid parameter of a replication policy.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConfigError {
    /// The name of the parameter in the scenario; `None` if the policy as a whole is wrong.
    pub field: Option<&'static str>,
    /// The key within that parameter, if it is a table with one wrong entry.
    pub entry: Option<String>,
    /// What is wrong, and which values are valid.
    pub problem: String,
}

impl ConfigError {
    /// An error that the diagnostic shows at the parameter `field`.
    pub(super) fn new(field: &'static str, problem: impl Into<String>) -> ConfigError {
        ConfigError {
            field: Some(field),
            entry: None,
            problem: problem.into(),
        }
    }

    /// An error that the diagnostic shows at the key `entry` of the table `field`.
    pub(super) fn for_entry(
        field: &'static str,
        entry: &str,
        problem: impl Into<String>,
    ) -> ConfigError {
        ConfigError {
            entry: Some(entry.to_owned()),
            ..ConfigError::new(field, problem)
        }
    }

    /// An error for which no single parameter is to blame.
    pub(super) fn for_policy(problem: impl Into<String>) -> ConfigError {
        ConfigError {
            field: None,
            entry: None,
            problem: problem.into(),
        }
    }
}
