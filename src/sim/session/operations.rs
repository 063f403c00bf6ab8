//! Gives caches and replicas read-only access to the client operations they serve.

use edgelag_base::{Duration, Time, Version};
use edgelag_model::cache::VersionName;
use edgelag_model::case::TokenScope;
use edgelag_model::replication::StrongRead;
use edgelag_model::workload::OpKind;

use crate::context::effect::ReplicaRead;
use crate::event::id_slab::IdSlab;
use crate::event::{GroupId, OpId, Requester};
use crate::oracle::ClientId;
use crate::request::Operation;
use crate::request::record::{RequestRecords, WriteTags};
use crate::session::tokens::{RequiredState, TokenRequirement};
use crate::session::users::Users;
use crate::trial::Trial;

/// A read-only view of in-flight client operations.
#[derive(Clone, Copy)]
pub(crate) struct Operations<'w> {
    pub(crate) trial: &'w Trial<'w>,
    pub(crate) in_flight: &'w IdSlab<OpId, Operation>,
    pub(crate) requests: &'w RequestRecords,
    /// `None` if no client has a session.
    pub(crate) users: Option<&'w Users>,
}

impl<'w> Operations<'w> {
    #[inline]
    pub(crate) fn get(&self, id: OpId) -> &'w Operation {
        &self.in_flight[id]
    }

    /// Returns the sampling weight: how many real operations `operation` represents, which may be
    /// zero.
    ///
    /// The weight is fixed from the first attempt through completion. By contrast, fetches,
    /// commits, evictions, and other events use their key's weight at the time they are counted.
    #[inline]
    pub(crate) fn weight(&self, operation: &Operation) -> u64 {
        // Fast path: most trials are unweighted, and loading the request record usually misses the
        // CPU cache.
        if self.trial.sample.is_none() && self.trial.default_weight == 1 {
            return 1;
        }

        let started_at = self.requests.latency_start(operation);
        self.trial
            .weight(operation.namespace, operation.key, started_at)
            * self.thinning(operation)
    }

    /// Returns the thinning factor: how many reads of the same key `operation` represents.
    #[inline]
    pub(crate) fn thinning(&self, operation: &Operation) -> u64 {
        self.requests
            .for_operation(operation)
            .map_or(1, |record| record.thinning)
    }

    /// Builds the replica read for a client read that bypasses all caches.
    #[inline]
    pub(crate) fn replica_read(&self, id: OpId) -> ReplicaRead {
        let read = self.get(id);
        ReplicaRead {
            requester: Requester::Read(id),
            request: read.request().with_thinning(self.thinning(read)),
            measured_at: read.client.measured.then_some(read.location),
            on_behalf_of: Some(id),
            strong: None,
        }
    }

    /// Returns the cache TTL that `read` requests for the fetched value. Returns `None` for an
    /// update, whose TTL applies to its write phase.
    #[inline]
    pub(crate) fn fetch_ttl(&self, read: &Operation) -> Option<Duration> {
        let record = self.requests.for_operation(read)?;
        if read.client.kind == OpKind::Read && record.rpc(read.rng_stream).sets_ttls {
            record.ttls.cache
        } else {
            None
        }
    }

    /// Copies a write's metadata out of its request record, if it has one.
    pub(crate) fn write_tags(&self, write: &Operation) -> Option<WriteTags> {
        let record = self.requests.for_operation(write)?;
        Some(WriteTags {
            client_group: write.client.group,
            ttls: record.ttls,
            history: record.rpc(write.rng_stream).history,
            change: record.change,
        })
    }

    /// Returns the version that a flow's read requests by name (as in `app.3f9c.js`), if any.
    #[inline]
    pub(crate) fn named_version(&self, read: &Operation) -> Option<VersionName> {
        self.requests.for_operation(read)?.step?.named_version
    }

    /// Returns the routing override for a read that is a flow step's fallback or falls within the
    /// user's `primary_after_write` window.
    #[inline]
    pub(crate) fn strong_read(&self, read: &Operation, now: Time) -> Option<StrongRead> {
        let record = self.requests.for_operation(read)?;
        if let Some(fallback) = record.step.and_then(|step| step.fallback) {
            return Some(fallback);
        }

        self.users?
            .reads_from_primary(record.user?, now)
            .then_some(StrongRead::Primary)
    }

    #[inline]
    pub(crate) fn has_token(&self, operation: &Operation) -> bool {
        self.users.is_some()
            && self.trial.case.client_groups[operation.client.group]
                .token
                .is_some()
    }

    /// Returns the oldest version that satisfies the read's session token, or `None` if the user
    /// has no token or has never read or written the key.
    #[inline]
    pub(crate) fn required_version(&self, read: &Operation) -> Option<Version> {
        if !self.has_token(read) {
            return None;
        }

        let last_seen = self
            .users?
            .seen_version(self.user(read)?, read.namespace, read.key)?;
        // Require only the version number, even if the user saw the value as expired. Any node that
        // has the value also knows its expiry time.
        Some(Version::present(last_seen.number()))
    }

    /// Returns the state a replica must reach to satisfy the read's session token: a log position
    /// if `has_log` is set and the token's scope is the whole log, and a key version otherwise.
    pub(crate) fn token_requirement(
        &self,
        read: &Operation,
        has_log: bool,
    ) -> Option<TokenRequirement> {
        let client_group = read.client.group;
        let token = self.trial.case.client_groups[client_group].token?;

        let required = if has_log && token.covers == TokenScope::Log {
            let group = GroupId::for_key(self.trial.case, read.namespace, read.key);
            RequiredState::Position(self.users?.position(self.user(read)?, group))
        } else {
            RequiredState::Version(self.required_version(read)?)
        };
        Some(TokenRequirement {
            required,
            client_group,
            when_behind: token.when_behind,
            redirects: 0,
        })
    }

    #[inline]
    fn user(&self, operation: &Operation) -> Option<ClientId> {
        self.requests.for_operation(operation)?.user
    }
}
