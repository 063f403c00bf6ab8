//! User sessions: how users move between locations, and which guarantees they expect.

use std::ops::RangeInclusive;

use crate::resolve::locations::Locations;
use crate::spec::clients::{ReadBackSpec, SessionsSpec};
use crate::text::Diagnostic;
use edgelag_core::base::Probability;
use edgelag_core::case::{ReadBack, UserSessions};
use edgelag_core::model::workload::{Mix, OpKind};

/// Number of users of a population at one location.
const USERS: RangeInclusive<u32> = 1..=10_000_000;

impl SessionsSpec {
    /// Resolves the sessions of a population with this number of locations and this mix.
    pub(crate) fn resolve(
        &self,
        locations: usize,
        mix: &Mix,
        places: &mut Locations,
        errors: &mut Vec<Diagnostic>,
    ) -> UserSessions {
        let users = *self.users.get_ref();
        if !USERS.contains(&users) {
            let problem =
                format!("`users` is {users}; it must be from 1 to 10000000 at each location");
            errors.push(Diagnostic::new(problem, self.users.span(), ""));
        }
        let route_change = *self.route_change.get_ref();
        if route_change > Probability::ZERO && locations == 1 {
            let problem = "`route_change` has no effect: these clients have only one location";
            let help = "add locations to `at`, or remove `route_change`";
            errors.push(Diagnostic::at(problem, self.route_change.span(), help));
        }
        let read_back = self.read_back.as_ref().and_then(|read_back| {
            if mix.share(OpKind::Read) == 1.0 {
                let problem =
                    "`read_back` has no effect: these clients have no writes in their mix";
                let help = "add writes to the mix, such as { read = 0.9, write = 0.1 }";
                errors.push(Diagnostic::at(problem, read_back.span(), help));
            }
            let ReadBackSpec { at, after } = read_back.get_ref();
            let at = places
                .one(at.get_ref(), at.span())
                .map_err(|error| errors.push(error))
                .ok()?;
            Some(ReadBack {
                at,
                after: after.clone(),
            })
        });
        UserSessions {
            users,
            route_change,
            sticky: self.sticky,
            read_back,
        }
    }
}
