//! Identifies the slice of a case that an estimate covers.

use edgelag_model::case::{Case, Phase};
use edgelag_model::station::{StationOwner, StationSpec};

/// The wildcard that output files use for all namespaces, all locations, or the whole run.
/// Scenarios can't use it as a name.
const WILDCARD: &str = "*";

/// The prefix that marks a flow row in an output file's `namespace` column. `client.NAME` mirrors
/// the client's TOML table path.
const FLOW_PREFIX: &str = "client.";

/// The namespace or flow, location, and phase that an estimate covers.
///
/// Start with [`Scope::ALL`], [`Scope::for_namespace`], or [`Scope::for_flow`], then narrow the
/// scope with [`Scope::at`] and [`Scope::in_phase`]. A scope with no phase covers the whole run.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Scope {
    subject: Subject,
    location: Option<String>,
    phase: Option<Phase>,
}

/// The namespaces or flows being measured.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Subject {
    AllNamespaces,
    Namespace(String),
    /// The client name, prefixed with [`FLOW_PREFIX`].
    Flow(String),
}

impl Scope {
    /// The scope covering every namespace and location.
    ///
    /// Only total cost uses this scope directly. Servers and links that are shared across
    /// namespaces use `Scope::ALL.at(location)`.
    pub const ALL: Scope = Scope {
        subject: Subject::AllNamespaces,
        location: None,
        phase: None,
    };

    /// Creates a scope for one namespace across all locations.
    pub fn for_namespace(name: &str) -> Scope {
        Scope {
            subject: Subject::Namespace(name.to_owned()),
            ..Scope::ALL
        }
    }

    /// Creates a scope for `client`'s flows across all locations.
    pub fn for_flow(client: &str) -> Scope {
        Scope {
            subject: Subject::Flow(format!("{FLOW_PREFIX}{client}")),
            ..Scope::ALL
        }
    }

    /// Creates a scope for `station` (a server pool) at its location.
    ///
    /// A replica station uses its namespace's name, a cache tier uses `NAME.cache.edge` or
    /// `NAME.cache.upper`, and a shared station covers all namespaces.
    pub fn from_station(case: &Case, station: &StationSpec) -> Scope {
        let scope = match station.owner {
            StationOwner::Location => Scope::ALL,
            StationOwner::Namespace(namespace, role) => {
                let name = &case.namespaces[namespace].name;
                match role.tier() {
                    Some(tier) => Scope::for_namespace(&format!("{name}.cache.{}", tier.name())),
                    None => Scope::for_namespace(name),
                }
            }
        };
        scope.at(&case.locations[station.at].name)
    }

    /// Narrows the scope to one location.
    #[must_use]
    pub fn at(self, location: &str) -> Scope {
        Scope {
            location: Some(location.to_owned()),
            ..self
        }
    }

    /// Narrows the scope to one phase. Use [`Case::phase`](edgelag_model::case::Case::phase) to
    /// look up an incident's phases by name.
    #[must_use]
    pub fn in_phase(self, phase: Phase) -> Scope {
        Scope {
            phase: Some(phase),
            ..self
        }
    }

    /// Replaces the phase. `None` selects the whole run.
    #[must_use]
    pub fn with_phase(self, phase: Option<Phase>) -> Scope {
        Scope { phase, ..self }
    }

    /// Returns the phase, or `None` if the scope covers the whole run.
    pub fn phase(&self) -> Option<&Phase> {
        self.phase.as_ref()
    }

    /// Returns the namespace name, or `None` if the scope covers flows or all namespaces.
    pub(crate) fn namespace(&self) -> Option<&str> {
        match &self.subject {
            Subject::Namespace(name) => Some(name),
            Subject::AllNamespaces | Subject::Flow(_) => None,
        }
    }

    /// Returns the client name for a flow scope, or `None` for any other scope.
    pub(crate) fn flow(&self) -> Option<&str> {
        match &self.subject {
            Subject::Flow(path) => path.strip_prefix(FLOW_PREFIX),
            Subject::AllNamespaces | Subject::Namespace(_) => None,
        }
    }

    /// Returns the location name, or `None` if the scope covers all locations.
    pub fn location(&self) -> Option<&str> {
        self.location.as_deref()
    }

    /// Returns true if the scope covers all locations and the whole run.
    pub(crate) fn is_overall(&self) -> bool {
        let Scope {
            subject: _,
            location,
            phase,
        } = self;
        location.is_none() && phase.is_none()
    }

    /// Returns the namespace label for output files: the namespace name, `*` for all namespaces, or
    /// `client.NAME` for flows.
    pub fn namespace_or_star(&self) -> &str {
        match &self.subject {
            Subject::AllNamespaces => WILDCARD,
            Subject::Namespace(name) | Subject::Flow(name) => name,
        }
    }

    /// Returns the location label for output files: the location name, or `*` for all locations.
    pub fn location_or_star(&self) -> &str {
        self.location().unwrap_or(WILDCARD)
    }

    /// Returns the phase label for output files, such as `during`, `during:outage`, or `*` for the
    /// whole run.
    pub fn phase_or_star(&self) -> String {
        match &self.phase {
            Some(phase) => phase.to_string(),
            None => WILDCARD.to_owned(),
        }
    }
}
