//! Session tokens: a replica may answer a user's read only if it has the newest version of the key
//! that the user has read or written.

use crate::World;
use crate::event::{OpId, Requester};
use crate::requests::{Fetch, Operation};
use crate::session::recorder::Recorder;
use edgelag_core::base::{PopulationIx, Version};
use edgelag_core::case::{Case, WhenBehind};

/// The requirement of a session token for a replica that answers a read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TokenRequirement {
    /// The replica must have this version or a newer one.
    pub(crate) version: Version,
    /// The population of the user.
    pub(crate) population: PopulationIx,
    pub(crate) when_behind: WhenBehind,
    /// How often the read was sent to another replica because of the token.
    pub(crate) tried: u8,
}

impl TokenRequirement {
    /// Whether the read was sent to another replica than the policy selected.
    pub(crate) const fn has_moved(self) -> bool {
        self.tried > 0
    }
}

impl World<'_> {
    /// The requirement for the answer to a read or a fetch.
    pub(crate) fn requirement_of(&self, requester: Requester) -> Option<TokenRequirement> {
        match requester {
            Requester::Operation(op) => self.requirement_of_operation(op),
            Requester::Fetch(fetch) => self.requirement_of_fetch(&self.tiers.fetches[fetch]),
            Requester::Change(_) => None,
        }
    }

    pub(crate) fn requirement_of_fetch(&self, fetch: &Fetch) -> Option<TokenRequirement> {
        if fetch.has_token {
            self.requirement_of_operation(OpId(fetch.waiting))
        } else {
            None
        }
    }

    fn requirement_of_operation(&self, op: OpId) -> Option<TokenRequirement> {
        self.recorder
            .as_ref()?
            .token_requirement(self.context.trial.case, &self.clients.ops[op])
    }
}

impl Recorder {
    /// The requirement for an operation; `None` if its user has no token or has not read or written
    /// the key before.
    pub(crate) fn token_requirement(
        &self,
        case: &Case,
        operation: &Operation,
    ) -> Option<TokenRequirement> {
        let population = operation.client.population;
        let token = case.populations[population].token?;
        // A replica that has the value knows when it expires.
        let version = Version::new(
            self.seen(operation.rng_stream, operation.key)?.number(),
            false,
        );
        Some(TokenRequirement {
            version,
            population,
            when_behind: token.when_behind,
            tried: 0,
        })
    }
}
