//! Which part of a case an estimate covers.

use edgelag_core::case::Phase;

/// How files write all namespaces, all locations, or the whole run. No name in a scenario can be this.
const STAR: &str = "*";

/// The namespaces, the locations and the time that an estimate covers.
///
/// Build it from [`Scope::ALL`] or [`Scope::of_namespace`], and narrow it with [`Scope::at`] and
/// [`Scope::in_phase`]. It covers the whole run unless it names a phase.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Scope {
    namespace: Option<String>,
    location: Option<String>,
    phase: Option<Phase>,
}

impl Scope {
    /// All namespaces at all locations. Only the total cost has this scope. Servers and links have
    /// it at their location, because all namespaces share them.
    pub const ALL: Scope = Scope {
        namespace: None,
        location: None,
        phase: None,
    };

    /// One namespace at all locations.
    pub fn of_namespace(name: &str) -> Scope {
        Scope {
            namespace: Some(name.to_owned()),
            ..Scope::ALL
        }
    }

    /// The same at one location.
    #[must_use]
    pub fn at(self, location: &str) -> Scope {
        Scope {
            location: Some(location.to_owned()),
            ..self
        }
    }

    /// The same in one phase. [`Case::phase`](edgelag_core::case::Case::phase) finds the phases of
    /// an incident by its name.
    #[must_use]
    pub fn in_phase(self, phase: Phase) -> Scope {
        Scope {
            phase: Some(phase),
            ..self
        }
    }

    /// The phase; `None` for the whole run.
    pub fn phase(&self) -> Option<&Phase> {
        self.phase.as_ref()
    }

    /// The name of the namespace; `None` for all together.
    pub fn namespace(&self) -> Option<&str> {
        self.namespace.as_deref()
    }

    /// The name of the location; `None` for all together.
    pub fn location(&self) -> Option<&str> {
        self.location.as_deref()
    }

    /// Whether nothing but the namespace narrows it.
    pub fn is_overall(&self) -> bool {
        let Scope {
            namespace: _,
            location,
            phase,
        } = self;
        location.is_none() && phase.is_none()
    }

    /// Whether it is a single location, and otherwise the same as `whole`.
    pub fn is_location_of(&self, whole: &Scope) -> bool {
        let Scope {
            namespace,
            location,
            phase,
        } = self;
        location.is_some() && *namespace == whole.namespace && *phase == whole.phase
    }

    /// The namespace as files and goals write it: `*` for all together.
    pub fn namespace_or_star(&self) -> &str {
        self.namespace().unwrap_or(STAR)
    }

    /// The location as files write it: `*` for all together.
    pub fn location_or_star(&self) -> &str {
        self.location().unwrap_or(STAR)
    }

    /// The phase as files write it: `*` for the whole run, `during`, or `during:outage`.
    pub fn phase_or_star(&self) -> String {
        match &self.phase {
            Some(phase) => phase.to_string(),
            None => STAR.to_owned(),
        }
    }
}
