//! Session tokens: a read must not return an older state than its user has read or written.
//!
//! A replica that follows a log must have reached the user's position in it. Caches and other
//! replicas have no position, so they must have the newest version of the key that the user knows.

use edgelag_base::{PopulationIx, Version};
use edgelag_model::case::{TokenScope, WhenBehind};
use edgelag_model::replication::Position;

use crate::World;
use crate::event::{OpId, Requester};
use crate::requests::Operation;

/// What a replica must have to answer a read with a token.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Required {
    Position(Position),
    /// This version of the key or a newer one.
    Version(Version),
}

/// The requirement of a session token for a replica that answers a read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TokenRequirement {
    pub(crate) required: Required,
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
    /// What a token requires of the replica that answers a read or a fetch; `None` if nothing.
    pub(crate) fn requirement_of(&self, requester: Requester) -> Option<TokenRequirement> {
        let users = &self.recorder.as_ref()?.users;
        let read = self.token_bearer(requester)?;
        let population = read.client.population;
        let token = self.context.trial.case.populations[population].token?;

        let has_log = self.namespaces[read.namespace].replicas.log().is_some();
        let required = if has_log && token.covers == TokenScope::Log {
            Required::Position(users.position(self.clients.requests.of(read)?.user?))
        } else {
            Required::Version(self.required_version(read)?)
        };
        Some(TokenRequirement {
            required,
            population,
            when_behind: token.when_behind,
            tried: 0,
        })
    }

    /// The operation whose token a request to the replicas carries, if any. A fetch with a token
    /// serves a single read.
    pub(crate) fn token_bearer(&self, requester: Requester) -> Option<&Operation> {
        let op = match requester {
            Requester::Operation(op) => op,
            Requester::Fetch(id) => {
                let fetch = &self.tiers.fetches[id];
                (fetch.has_token && !fetch.is_forgotten).then_some(OpId(fetch.waiting))?
            }
            Requester::Change(_) => return None,
        };

        let operation = &self.clients.ops[op];
        let population = &self.context.trial.case.populations[operation.client.population];
        population.token.and(Some(operation))
    }

    /// The oldest version that a read may return. `None` if its user has no token, or has not read
    /// or written the key before.
    #[inline]
    pub(crate) fn required_version(&self, read: &Operation) -> Option<Version> {
        let users = &self.recorder.as_ref()?.users;
        self.context.trial.case.populations[read.client.population].token?;
        let seen = users.seen(self.clients.requests.of(read)?.user?, read.key)?;

        // Whoever has the value knows when it expires.
        Some(Version::present(seen.number()))
    }

    /// Moves the token of a user, who has received the answer to an operation, forward in the log.
    #[inline]
    pub(crate) fn take_over_position(&mut self, operation: &Operation) {
        let Some(log) = self.namespaces[operation.namespace].replicas.log() else {
            return;
        };
        let population = &self.context.trial.case.populations[operation.client.population];
        if population.has_position_token()
            && let Some(recorder) = &mut self.recorder
            && let Some(request) = self.clients.requests.of(operation)
            && let Some(user) = request.user
        {
            // A version can come from a cache, or have overtaken earlier entries of the log.
            let of_version = log.position_of(operation.key, operation.snapshot.version);
            let of_answer = request.current.position;
            let position = of_answer.max(of_version.unwrap_or(Position::START));
            recorder.users.advance(user, position);
        }
    }
}
