//! Which part of a case an estimate covers.

/// How files write all namespaces or all locations together. No name in a scenario can be this.
const STAR: &str = "*";

/// The namespaces and locations that an estimate covers.
///
/// Build it from [`Scope::ALL`] or [`Scope::of_namespace`], and narrow it with [`Scope::at`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Scope {
    namespace: Option<String>,
    location: Option<String>,
}

impl Scope {
    /// All namespaces at all locations. Only the total cost has this scope. Servers and links have
    /// it at their location, because all namespaces share them.
    pub const ALL: Scope = Scope {
        namespace: None,
        location: None,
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
        } = self;
        location.is_none()
    }

    /// Whether it is a single location, and otherwise the same as `whole`.
    pub fn is_location_of(&self, whole: &Scope) -> bool {
        let Scope {
            namespace,
            location,
        } = self;
        location.is_some() && *namespace == whole.namespace
    }

    /// The namespace as files and goals write it: `*` for all together.
    pub fn namespace_or_star(&self) -> &str {
        self.namespace().unwrap_or(STAR)
    }

    /// The location as files write it: `*` for all together.
    pub fn location_or_star(&self) -> &str {
        self.location().unwrap_or(STAR)
    }
}
