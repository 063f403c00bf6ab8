//! Which part of a case an estimate covers.

use edgelag_model::case::{Case, Phase};
use edgelag_model::station::{StationOwner, StationSpec};

/// How files write all namespaces, all locations, or the whole run. No name in a scenario can be
/// this.
const WILDCARD: &str = "*";

/// In the column `namespace`, files write this before the name of a client whose flows a row
/// describes, as in the path of its table.
const FLOW_PREFIX: &str = "client.";

/// The namespaces or the flows, the locations and the time that an estimate covers.
///
/// Build it from [`Scope::ALL`], [`Scope::for_namespace`] or [`Scope::for_flow`], and narrow it
/// with [`Scope::at`] and [`Scope::in_phase`]. It covers the whole run unless it names a phase.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Scope {
    subject: Subject,
    location: Option<String>,
    phase: Option<Phase>,
}

/// What was measured.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Subject {
    AllNamespaces,
    Namespace(String),
    /// The name of the client, after [`FLOW_PREFIX`].
    Flow(String),
}

impl Scope {
    /// All namespaces at all locations. Only the total cost has this scope. Servers and links have
    /// it at their location, because all namespaces share them.
    pub const ALL: Scope = Scope {
        subject: Subject::AllNamespaces,
        location: None,
        phase: None,
    };

    /// One namespace at all locations.
    pub fn for_namespace(name: &str) -> Scope {
        Scope {
            subject: Subject::Namespace(name.to_owned()),
            ..Scope::ALL
        }
    }

    /// The flows of the client with this name, wherever their users are.
    pub fn for_flow(client: &str) -> Scope {
        Scope {
            subject: Subject::Flow(format!("{FLOW_PREFIX}{client}")),
            ..Scope::ALL
        }
    }

    /// A station at its location. The namespace is that of its replicas, `NAME.cache.edge` or
    /// `NAME.cache.upper` for a cache tier, and all namespaces if they share the station.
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

    /// Narrows the scope to one phase. [`Case::phase`](edgelag_model::case::Case::phase) finds the
    /// phases of an incident by its name.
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

    /// The phase; `None` for the whole run.
    pub fn phase(&self) -> Option<&Phase> {
        self.phase.as_ref()
    }

    /// The name of the namespace; `None` for all together, and for flows.
    pub(crate) fn namespace(&self) -> Option<&str> {
        match &self.subject {
            Subject::Namespace(name) => Some(name),
            Subject::AllNamespaces | Subject::Flow(_) => None,
        }
    }

    /// The name of the client whose flows it covers; `None` if it covers namespaces.
    pub(crate) fn flow(&self) -> Option<&str> {
        match &self.subject {
            Subject::Flow(path) => path.strip_prefix(FLOW_PREFIX),
            Subject::AllNamespaces | Subject::Namespace(_) => None,
        }
    }

    /// The name of the location; `None` for all together.
    pub fn location(&self) -> Option<&str> {
        self.location.as_deref()
    }

    /// Whether nothing but the namespace or the flow narrows it.
    pub(crate) fn is_overall(&self) -> bool {
        let Scope {
            subject: _,
            location,
            phase,
        } = self;
        location.is_none() && phase.is_none()
    }

    /// The namespace as files write it: `*` for all together, and `client.NAME` for flows.
    pub fn namespace_or_star(&self) -> &str {
        match &self.subject {
            Subject::AllNamespaces => WILDCARD,
            Subject::Namespace(name) | Subject::Flow(name) => name,
        }
    }

    /// The location as files write it: `*` for all together.
    pub fn location_or_star(&self) -> &str {
        self.location().unwrap_or(WILDCARD)
    }

    /// The phase as files write it: `*` for the whole run, `during`, or `during:outage`.
    pub fn phase_or_star(&self) -> String {
        match &self.phase {
            Some(phase) => phase.to_string(),
            None => WILDCARD.to_owned(),
        }
    }
}
