//! Enforces session tokens, so a lagging replica can't serve data older than the user has already
//! seen.
//!
//! A read with a token at log position 12 can't be served at position 10, so it waits or is
//! redirected. Each response carries a log position that advances the token.

use edgelag_base::{ReplicaIx, Time};
use edgelag_model::case::WhenBehind;
use edgelag_model::replication::{Policy, ReplicaOp, ReplicaOpKind};

use super::ReplicaHandler;
use super::running::RunningReplicaOp;
use crate::context::effect::Effect;
use crate::event::Event;
use crate::event::hold::ReplicaOpId;
use crate::group::ReplicaGroup;
use crate::replica::waiting::WaitCondition;
use crate::session::tokens::{RequiredState, TokenRequirement};
use crate::trial::streams::StreamLabel;

impl From<RequiredState> for WaitCondition {
    fn from(required: RequiredState) -> WaitCondition {
        match required {
            RequiredState::Position(position) => WaitCondition::Log(position.into()),
            RequiredState::Version(version) => WaitCondition::Version(version),
        }
    }
}

impl ReplicaHandler<'_, '_> {
    /// Blocks or redirects a read whose replica is behind the session token. Returns `false` if the
    /// read can proceed now.
    #[inline]
    pub(super) fn defer_for_token(&mut self, id: ReplicaOpId) -> bool {
        let now = self.context.now();
        let running = &self.replica_ops[id];
        let Some(requirement) = running.token_requirement else {
            return false;
        };
        let unmet = match self.group.replica_behind(running, requirement, now) {
            Some(lagging_replica) => Some((lagging_replica, requirement.required.into())),
            None => self.old_term_wait_condition(running),
        };
        let Some((lagging_replica, condition)) = unmet else {
            return false;
        };
        let alternative = self
            .group
            .alternative_replica(running, requirement, lagging_replica);

        // Measure staleness bounds from the read's arrival, not from the end of its wait.
        self.replica_ops[id].replica_op.started_at = now;
        if !requirement.was_redirected() {
            self.start_token_timeout(id, requirement);
        }
        match alternative {
            Some(other) => self.redirect_for_token(id, requirement, other),
            None => self.wait_for_token(id, lagging_replica, condition),
        }
        true
    }

    /// Resumes a blocked read that carries a session token. The policy starts over, so it rechecks
    /// any staleness bounds.
    pub(super) fn resume_with_token(&mut self, id: ReplicaOpId) {
        match self.old_term_wait_condition(&self.replica_ops[id]) {
            Some((lagging_replica, condition)) => {
                self.wait_for_token(id, lagging_replica, condition);
            }
            None => self.run_policy(id, Policy::begin),
        }
    }

    fn wait_for_token(
        &mut self,
        id: ReplicaOpId,
        lagging_replica: ReplicaIx,
        condition: WaitCondition,
    ) {
        // Drop the token requirement so that it isn't rechecked after this wait. Otherwise, the
        // user's later writes could starve the read.
        if let WaitCondition::VersionOfTerm(_) = condition {
            self.replica_ops[id].token_requirement = None;
        }
        self.wait_at(id, lagging_replica, condition);
    }

    /// Returns the serving replica and its wait condition if a read must wait for a deposed
    /// primary's write. This happens when the replica still follows that primary but hasn't
    /// received the version the user needs from it.
    ///
    /// A deposed primary's writes have no log position, so the token falls back to comparing key
    /// versions.
    fn old_term_wait_condition(
        &self,
        read: &RunningReplicaOp,
    ) -> Option<(ReplicaIx, WaitCondition)> {
        let has_position = matches!(read.token_requirement?.required, RequiredState::Position(_));
        if self.group.terms.old().is_empty() || !has_position || read.has_result {
            return None;
        }

        let replica = self.group.route_for(&read.replica_op).serving_replica()?;
        let primary = self
            .group
            .terms
            .old_at(self.group.placement.at[replica])?
            .leader;
        let version = self
            .operations
            .required_version(self.operations.get(read.token_holder?))?;

        let condition = WaitCondition::VersionOfTerm(version);
        let has_version = |candidate| {
            self.group.satisfies_wait(
                candidate,
                read.replica_op.key,
                condition,
                self.context.now(),
            )
        };
        if has_version(primary) && !has_version(replica) {
            Some((replica, condition))
        } else {
            None
        }
    }

    /// Attaches a log position to the response if the user holds a session token. Uses the write's
    /// log position, falling back to the serving replica's position.
    #[inline]
    pub(super) fn attach_position(&mut self, id: ReplicaOpId) {
        let running = &self.replica_ops[id];
        let Some(log) = self.group.replicas.log() else {
            return;
        };
        let Some(op) = running.token_holder else {
            return;
        };
        let Some(replica) = self.group.route_for(&running.replica_op).serving_replica() else {
            return;
        };

        let ReplicaOp { key, version, .. } = running.replica_op;
        let write_position = match running.replica_op.kind {
            ReplicaOpKind::Write => log.find_position(key, version),
            ReplicaOpKind::Read => None,
        };
        let position = write_position.unwrap_or(log.position(replica));
        self.effects.emit(Effect::AttachPosition(op, position));
    }

    /// Starts the session token's optional timeout, which caps the total time spent on waits and
    /// redirects.
    fn start_token_timeout(&mut self, id: ReplicaOpId, requirement: TokenRequirement) {
        let client_group = &self.context.trial.case.client_groups[requirement.client_group];
        if let Some(token) = client_group.token
            && let Some(timeout) = token.timeout
        {
            self.schedule(id, timeout, Event::RequestTimeout);
        }
    }

    /// Redirects a read to replica `to` and counts the attempt.
    fn redirect_for_token(
        &mut self,
        id: ReplicaOpId,
        requirement: TokenRequirement,
        to: ReplicaIx,
    ) {
        let running = &mut self.replica_ops[id];
        running.token_requirement = Some(TokenRequirement {
            redirects: requirement.redirects + 1,
            ..requirement
        });

        let stream = StreamLabel::Rerouted.nth(running.rng_stream, requirement.redirects.into());
        self.redirect_read(id, to, stream);
    }
}

impl ReplicaGroup<'_> {
    /// Returns the replica that would serve `read`, if that replica lags behind the session token.
    fn replica_behind(
        &self,
        read: &RunningReplicaOp,
        requirement: TokenRequirement,
        now: Time,
    ) -> Option<ReplicaIx> {
        let replica = self.route_for(&read.replica_op).serving_replica()?;
        let condition = requirement.required.into();
        if self.satisfies_wait(replica, read.replica_op.key, condition, now) {
            return None;
        }
        Some(replica)
    }

    /// Picks a redirect target, or returns `None` if the read should wait at `lagging_replica`.
    fn alternative_replica(
        &self,
        read: &RunningReplicaOp,
        requirement: TokenRequirement,
        lagging_replica: ReplicaIx,
    ) -> Option<ReplicaIx> {
        // Another redirect would overflow `redirects`.
        if requirement.redirects == u8::MAX {
            return None;
        }

        match requirement.when_behind {
            WhenBehind::Wait => None,
            WhenBehind::OtherReplica => {
                let route = self.route_for(&read.replica_op);
                self.placement
                    .nearest_first(read.from, read.replica_op.rng_stream, |other| {
                        other != lagging_replica && route.can_redirect_to(other)
                    })
                    .nth(usize::from(requirement.redirects))
            }
            WhenBehind::Primary => self
                .leader_for(read.from)
                .filter(|&leader| leader != lagging_replica),
        }
    }
}
