//! Shared helpers for validating policy parameters.

use edgelag_base::{LocationIx, ReplicaIx};

use super::placement::Placement;

/// A callback that resolves a location or node name from the scenario.
pub(super) type FindLocation<'a> = &'a dyn Fn(&str) -> Option<LocationIx>;

/// Resolves `name` to all replicas at that location, or to the single replica on that node.
pub(super) fn replicas_named(
    name: &str,
    placement: &Placement,
    find_location: FindLocation,
) -> Vec<ReplicaIx> {
    let location = find_location(name).into_iter();
    location.flat_map(|at| placement.replicas_at(at)).collect()
}

/// An error in a replication policy's configuration.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConfigError {
    /// The offending scenario key, or `None` if the error applies to the whole policy.
    pub field: Option<&'static str>,
    /// The offending entry's key, if `field` is a table.
    pub entry: Option<String>,
    /// A user-facing description of the problem.
    pub problem: String,
}

impl ConfigError {
    /// Creates an error that points at `field`.
    pub(super) fn new(field: &'static str, problem: impl Into<String>) -> ConfigError {
        ConfigError {
            field: Some(field),
            entry: None,
            problem: problem.into(),
        }
    }

    /// Creates an error that points at `entry` within the `field` table.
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

    /// Creates an error that applies to the whole policy rather than one parameter.
    pub(super) fn for_policy(problem: impl Into<String>) -> ConfigError {
        ConfigError {
            field: None,
            entry: None,
            problem: problem.into(),
        }
    }
}
