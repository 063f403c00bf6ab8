//! Reads with a session token. If a replica is behind the token, the read waits or goes to another
//! replica. Responses carry the position in the log that the token takes over.

use edgelag_base::{ReplicaIx, Time};
use edgelag_model::case::WhenBehind;
use edgelag_model::replication::{Exchange, ExchangeKind, Policy};

use super::ReplicaHandler;
use super::running::RunningExchange;
use crate::effect::Effect;
use crate::event::Event;
use crate::group::ReplicaGroup;
use crate::hold::ExchangeId;
use crate::replica::waiting::Awaited;
use crate::session::tokens::{Required, TokenRequirement};
use crate::trial::streams::Purpose;

impl From<Required> for Awaited {
    fn from(required: Required) -> Awaited {
        match required {
            Required::Position(position) => Awaited::Log(position.into()),
            Required::Version(version) => Awaited::Version(version),
        }
    }
}

impl ReplicaHandler<'_, '_> {
    /// Defers a read if its replica is behind the session token: the read then waits, or goes to
    /// another replica. Returns whether it was deferred.
    #[inline]
    pub(super) fn defer_for_token(&mut self, id: ExchangeId) -> bool {
        let now = self.context.now();
        let running = &self.exchanges[id];
        let Some(requirement) = running.token_requirement else {
            return false;
        };
        let lacked = match self.group.replica_behind(running, requirement, now) {
            Some(behind) => Some((behind, requirement.required.into())),
            None => self.lacked_in_old_term(running),
        };
        let Some((behind, awaited)) = lacked else {
            return false;
        };
        let alternative = self.group.alternative_replica(running, requirement, behind);

        // Bounds refer to the arrival of the read.
        self.exchanges[id].exchange.begun = now;
        if !requirement.has_moved() {
            self.start_token_timeout(id, requirement);
        }
        match alternative {
            Some(other) => self.redirect_for_token(id, requirement, other),
            None => self.wait_for_token(id, behind, awaited),
        }
        true
    }

    /// Continues a read with a token after a wait. If it has waited for bounds, they are checked
    /// again.
    pub(super) fn resume_with_token(&mut self, id: ExchangeId) {
        match self.lacked_in_old_term(&self.exchanges[id]) {
            Some((behind, awaited)) => self.wait_for_token(id, behind, awaited),
            None => self.run_policy(id, Policy::begin),
        }
    }

    fn wait_for_token(&mut self, id: ExchangeId, behind: ReplicaIx, awaited: Awaited) {
        // This is the token's last demand, so later writes of the user cannot starve the read.
        if let Awaited::VersionOfTerm(_) = awaited {
            self.exchanges[id].token_requirement = None;
        }
        self.wait_at(id, behind, awaited);
    }

    /// The replica of a read and what it lacks, if it follows a replaced primary. The writes of
    /// that have no position, so a token requires the user's version of the key instead.
    fn lacked_in_old_term(&self, read: &RunningExchange) -> Option<(ReplicaIx, Awaited)> {
        let has_position = matches!(read.token_requirement?.required, Required::Position(_));
        if self.group.terms.old().is_empty() || !has_position || read.is_answered {
            return None;
        }

        let replica = self.group.route_of(&read.exchange).serving_replica()?;
        let primary = self
            .group
            .terms
            .old_at(self.group.placement.at[replica])?
            .leader;
        let version = self
            .operations
            .required_version(self.operations.get(read.token_holder?))?;

        let awaited = Awaited::VersionOfTerm(version);
        let has = |one| {
            self.group
                .has_awaited(one, read.exchange.key, awaited, self.context.now())
        };
        if has(primary) && !has(replica) {
            Some((replica, awaited))
        } else {
            None
        }
    }

    /// Adds a position in the log to the response that a replica is about to send to a user with a
    /// token: that of the user's write, or else that of the replica.
    #[inline]
    pub(super) fn attach_position(&mut self, id: ExchangeId) {
        let running = &self.exchanges[id];
        let Some(log) = self.group.replicas.log() else {
            return;
        };
        let Some(op) = running.token_holder else {
            return;
        };
        let Some(replica) = self.group.route_of(&running.exchange).serving_replica() else {
            return;
        };

        let Exchange { key, version, .. } = running.exchange;
        let written = match running.exchange.kind {
            ExchangeKind::Write => log.position_of(key, version),
            ExchangeKind::Read => None,
        };
        let position = written.unwrap_or(log.position(replica));
        self.effects.emit(Effect::AttachPosition(op, position));
    }

    /// Limits the time for which a read waits and moves on, if its client's token has a timeout.
    fn start_token_timeout(&mut self, id: ExchangeId, requirement: TokenRequirement) {
        let population = &self.context.trial.case.populations[requirement.population];
        if let Some(token) = population.token
            && let Some(timeout) = token.timeout
        {
            self.schedule(id, timeout, Event::RequestTimeout);
        }
    }

    /// Sends a read to another replica, and counts the try.
    fn redirect_for_token(&mut self, id: ExchangeId, requirement: TokenRequirement, to: ReplicaIx) {
        let running = &mut self.exchanges[id];
        running.token_requirement = Some(TokenRequirement {
            tried: requirement.tried + 1,
            ..requirement
        });

        let stream = Purpose::Rerouted.nth(running.rng_stream, requirement.tried.into());
        self.ask_other_replica(id, to, stream);
    }
}

impl ReplicaGroup<'_> {
    /// The replica that serves a read, if it is behind the token.
    fn replica_behind(
        &self,
        read: &RunningExchange,
        requirement: TokenRequirement,
        now: Time,
    ) -> Option<ReplicaIx> {
        let replica = self.route_of(&read.exchange).serving_replica()?;
        let awaited = requirement.required.into();
        if self.has_awaited(replica, read.exchange.key, awaited, now) {
            return None;
        }
        Some(replica)
    }

    /// The replica that a read tries next, because the one that it has asked is `behind`; `None` if
    /// it waits there.
    fn alternative_replica(
        &self,
        read: &RunningExchange,
        requirement: TokenRequirement,
        behind: ReplicaIx,
    ) -> Option<ReplicaIx> {
        // Prevents an overflow of `tried`.
        if requirement.tried == u8::MAX {
            return None;
        }

        match requirement.when_behind {
            WhenBehind::Wait => None,
            WhenBehind::OtherReplica => {
                let route = self.route_of(&read.exchange);
                self.placement
                    .nearest_first(read.from, read.exchange.rng_stream, |other| {
                        other != behind && route.can_redirect_to(other)
                    })
                    .nth(usize::from(requirement.tried))
            }
            WhenBehind::Primary => self
                .leader_for(read.from)
                .filter(|&leader| leader != behind),
        }
    }
}
