//! Dispatches events and effects to the subsystems that handle them.

use edgelag_base::{Failure, KeyId, NamespaceIx};
use edgelag_model::cache::ReadResponse;

use super::World;
use crate::cache::CacheHandler;
use crate::client::ClientHandler;
use crate::context::effect::{Commit, Effect};
use crate::event::hold::Hold;
use crate::event::{Event, GroupId, Requester};
use crate::observer::{Observers, TrialView};
use crate::oracle::ResponseSource;
use crate::replica::ReplicaHandler;
use crate::replica::change_streams::{Change, change_rng_stream};
use crate::request::StartedWrite;
use crate::request::record::WriteTags;
use crate::server::task::Job;
use crate::session::history::Record;
use crate::trace::{StepKind, TraceId};

/// Split borrows that give each subsystem only the state it may access.
impl<'a> World<'a> {
    #[inline(always)]
    pub(crate) fn clients(&mut self) -> ClientHandler<'_, 'a> {
        ClientHandler {
            clients: &mut self.clients,
            context: &mut self.context,
            stations: &mut self.stations,
            meters: &mut self.meters,
            effects: &mut self.effects,
            groups: &self.groups,
            caches: &self.caches,
        }
    }

    #[inline(always)]
    pub(crate) fn caches(&mut self, namespace: NamespaceIx) -> CacheHandler<'_, 'a> {
        CacheHandler {
            operations: self.clients.operations(self.context.trial),
            tiers: &mut self.caches.tiers[namespace],
            shared: &mut self.caches.shared,
            context: &mut self.context,
            stations: &mut self.stations,
            meter: &mut self.meters[namespace],
            effects: &mut self.effects,
            groups: &self.groups[namespace],
        }
    }

    #[inline(always)]
    pub(super) fn replicas(&mut self, id: GroupId) -> ReplicaHandler<'_, 'a> {
        let GroupId { namespace, group } = id;
        let (group, quota) = self.groups[namespace].with_quota(group);
        ReplicaHandler {
            operations: self.clients.operations(self.context.trial),
            group,
            quota,
            replica_ops: &mut self.replica_ops,
            context: &mut self.context,
            stations: &mut self.stations,
            meter: &mut self.meters[namespace],
            effects: &mut self.effects,
        }
    }

    #[inline(always)]
    fn replicas_for(&mut self, replica_op: &Hold) -> ReplicaHandler<'_, 'a> {
        self.replicas(self.replica_ops.group(replica_op.id()))
    }

    #[inline(always)]
    fn replicas_for_key(&mut self, namespace: NamespaceIx, key: KeyId) -> ReplicaHandler<'_, 'a> {
        self.replicas(GroupId::for_key(self.context.trial.case, namespace, key))
    }

    /// Calls `notify` with a read-only view of the trial, then flushes the observers' output. Does
    /// nothing if there are no observers.
    #[inline]
    pub(crate) fn observe(&mut self, notify: impl FnOnce(&mut Observers, &TrialView)) {
        let Some(observers) = &mut self.observers else {
            return;
        };

        let view = TrialView {
            context: &self.context,
            groups: &self.groups,
            tiers: &self.caches.tiers,
        };
        notify(observers, &view);
        observers.flush(&mut self.context, &mut self.effects);
    }
}

impl World<'_> {
    #[inline(always)]
    pub(super) fn route_event(&mut self, event: Event) {
        match event {
            Event::Client(event) => self.clients().handle(event),
            Event::Cache(namespace, event) => self.caches(namespace).handle(event),
            Event::AtCoordinator(hold) => self
                .replicas_for(&hold)
                .resume(hold, ReplicaHandler::reach_coordinator),
            Event::AtMember(hold, at, message) => {
                self.replicas_for(&hold).resume(hold, |replicas, id| {
                    replicas.reach_participant(id, at, message);
                });
            }
            Event::AtRequester(hold) => self
                .replicas_for(&hold)
                .resume(hold, ReplicaHandler::receive_response),
            Event::RequestTimeout(hold) => self
                .replicas_for(&hold)
                .resume(hold, |replicas, id| replicas.fail(id, Failure::TimedOut)),
            Event::Observer(event) => {
                self.observe(|observers, view| observers.handle_event(view, event));
            }
            Event::ComputedRead(id) => self.replica_ops.computed.deliver(id, &mut self.effects),
            Event::ReplayDue(group, replica) => {
                self.replicas(group).replay_due_writes(replica);
            }
            Event::ChangeDue(id) => {
                let Change { request, version } = self.change_streams.get(id);
                self.replicas_for_key(request.namespace, request.key)
                    .write_change(id, request, version);
            }
            Event::ServiceDone(station, id) => {
                match self.stations.end_service(&mut self.context, station, id) {
                    Some(Job::Cache(namespace, job)) => self.caches(namespace).finish_job(job),
                    Some(Job::Replica(group, job)) => self.replicas(group).finish_job(job),
                    None => {}
                }
            }
            Event::Membership(group, change) => self.change_membership(group, change),
            Event::Fault { occurrence, phase } => self.handle_fault_phase(occurrence, phase),
            Event::ConnectionsResume { fault } => self.resume_connections(fault),
        }
    }

    /// Dispatches pending effects until none remain. This must run after any subsystem call that
    /// can emit effects.
    pub(crate) fn route_effects(&mut self) {
        while let Some(effect) = self.effects.pop() {
            match effect {
                Effect::ReadCache(op) => self.caches(self.clients.namespace_for(op)).read(op),
                Effect::ReadReplicas(read) => self
                    .replicas_for_key(read.request.namespace, read.request.key)
                    .read(read),
                Effect::Write(op) => {
                    let write = self.clients.operations(self.context.trial).get(op);
                    self.replicas_for_key(write.namespace, write.key).write(op);
                }
                Effect::Probe(probe) => self.caches(probe.namespace).probe(probe),

                Effect::FromReplicas(requester, result) => self.route_result(requester, result),
                Effect::AttachPosition(op, position) => {
                    self.clients().attach_position(op, position);
                }
                Effect::Respond(op, response, source) => {
                    self.clients().respond(op, response, source);
                }
                Effect::Probed(probe, version) => {
                    self.observe(|observers, view| {
                        observers.handle_probe_result(view, probe, version);
                    });
                }

                Effect::ServeHit(cache, waiter, response, source) => self
                    .caches(cache.namespace)
                    .serve_hit(cache, waiter, response, source),
                Effect::Relay(cache, front, response) => {
                    self.caches(cache.namespace).relay(cache, front, response);
                }
                Effect::RequestKey(flow, nth) => self.clients().request_key(flow, nth),

                Effect::Evicted(cache, key) => self.caches(cache.namespace).evict(cache, key),
                Effect::EntryChanged(cache, key) => {
                    self.clients().entry_changed(cache, key);
                    self.observe(|observers, view| observers.entry_changed(view, cache, key));
                }
                Effect::FetchDelivered(delivery) => {
                    self.observe(|observers, view| observers.extend_windows(view, delivery));
                }
                Effect::Issued(namespace, write, tags) => {
                    self.route_issued(namespace, write, tags.as_deref());
                }
                Effect::Applied(namespace, applied) => {
                    self.observe(|observers, view| {
                        observers.on_version_applied(view, namespace, &applied);
                    });
                }
                Effect::Committed(commit) => self.route_commit(&commit),
            }
        }
    }

    #[inline]
    fn route_result(&mut self, requester: Requester, result: ReadResponse) {
        match requester {
            Requester::Read(op) => self.clients().respond(op, result, ResponseSource::Fetched),
            Requester::Write(op) => self
                .caches(self.clients.namespace_for(op))
                .acknowledge(op, result),
            Requester::Fetch(id) => self
                .caches(self.caches.fetch_namespace(id))
                .receive(id, result),
            Requester::Probe(id) => self.caches.shared.end_probe(id, result, &mut self.effects),
            Requester::Change(id) => self.change_streams.complete(&mut self.context, id, result),
        }
    }

    fn route_issued(
        &mut self,
        namespace: NamespaceIx,
        write: StartedWrite,
        tags: Option<&WriteTags>,
    ) {
        self.observe(|observers, view| observers.track_write(view, namespace, write));

        let Some(tags) = tags else {
            return;
        };
        self.clients().record_issued(&write, tags);
        if let Some(ttl) = tags.ttls.cache {
            self.caches.tiers[namespace].set_ttl(write.key, write.version, ttl);
        }
    }

    fn route_commit(&mut self, commit: &Commit) {
        self.caches(commit.namespace).send_purges(commit.write);
        let record = self.clients().record_commit(commit);

        // Writes from a change stream were already announced when they committed in the source
        // namespace.
        if self.groups[commit.namespace].spec.change_stream.is_none() {
            self.observe(|observers, view| observers.on_commit(view, commit));
            self.announce(commit, record);
        }
        self.change_streams
            .send(&mut self.context, &self.groups, commit);
    }

    /// Recursively notifies every downstream namespace that a write has committed.
    fn announce(&mut self, commit: &Commit, record: Option<Record>) {
        let Commit {
            namespace,
            write,
            version,
            from,
            ..
        } = *commit;
        let key = write.key;

        for (to, _) in self.context.trial.case.change_receivers(namespace) {
            let [source, receiver] = self
                .groups
                .get_disjoint_mut([namespace.index(), to.index()])
                .expect("no namespace is its own source");
            receiver.for_key_mut(key).expect_change(
                source.for_key_mut(key),
                key,
                version,
                write.at,
            );

            let mut change = Commit {
                namespace: to,
                ..*commit
            };
            let started_write = StartedWrite {
                key,
                version,
                stream: write.rng_stream,
                from,
                started_at: write.at,
            };
            self.observe(|observers, view| {
                observers.track_write(view, to, started_write);
                observers.on_commit(view, &change);
            });
            if let Some(recorder) = &mut self.clients.recorder
                && let Some(record) = record
            {
                recorder.record_downstream_write(record, to, write.at);
            }

            change.write.rng_stream = change_rng_stream(&self.groups[to], write.rng_stream);
            self.context.record_step(to, key, || StepKind::Issued {
                trace_id: TraceId::new(change.write.rng_stream),
                at: write.coordinator,
                version,
            });
            self.announce(&change, record);
        }
    }
}
