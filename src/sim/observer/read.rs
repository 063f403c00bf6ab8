//! An observer's read on its way through the cache tiers. Like a client's read, it is answered by a
//! cache, joins a fetch in progress, or continues to the replicas. Unlike a client's read, it
//! creates no cache entry and no fetch, and puts no load on servers and links. It never moves to
//! another location: if its own location is down, it fails.

use edgelag_base::{LocationIx, NamespaceIx, Span, Time, Version};
use edgelag_model::cache::{Action, Decision, Demand, Snapshot, Tier};
use edgelag_model::network::Leg;
use edgelag_model::replication::{Message, Participant};

use super::reads_in_progress::{ObserverRead, ReadId, ReadKind};
use super::{Observers, View};
use crate::event::{FetchId, ObserverEvent};
use crate::faults::Dropped;
use crate::message::{Endpoints, Subject};
use crate::requests::{Request, later_sub_cache, sub_cache};
use crate::trial::streams::Purpose;

/// The next step of a read.
#[derive(Clone, Copy, Debug)]
pub(super) enum ReadStep {
    /// The read reaches the upper tier.
    AtUpper,
    /// The upper tier's answer reaches the edge; `None` if the request failed.
    FromUpper(Option<Version>),
    /// The read reaches the coordinator of the replicas.
    AtCoordinator,
    /// A message of the exchange reaches a participant.
    AtMember(Participant, Message),
    /// The replicas' answer reaches the tier that asked them; `None` if it is an error.
    FromCoordinator(Option<Version>),
    /// The timeout of the exchange expires.
    TimedOut,
}

/// A step that waits for its event.
pub(super) struct ScheduledStep {
    pub(super) read: ReadId,
    pub(super) step: ReadStep,
}

impl ObserverRead {
    /// The location of the tier that handles the read now.
    pub(super) fn current_location(&self, world: &View) -> LocationIx {
        match self.tier {
            Tier::Local | Tier::Edge => self.location,
            Tier::Upper => world
                .context
                .upper_location(self.namespace, self.location)
                .unwrap_or(self.location),
        }
    }

    /// The request that the current tier would send to the replicas.
    pub(super) fn request(&self, world: &View) -> Request {
        let from = self.current_location(world);
        Request::new(self.namespace, from, self.key, self.stream)
    }

    /// What the cache of a tier does with the read; `None` if the namespace has no
    /// such tier.
    fn decide(&self, world: &View, tier: Tier) -> Option<Decision<FetchId>> {
        let state = &world.groups[self.namespace];
        let sub_cache = if tier == state.spec.first_tier() {
            sub_cache(state.spec, self.stream)
        } else {
            later_sub_cache(state.spec, tier, self.stream)
        };

        let tiers = &world.tiers[self.namespace];
        let cache = tiers.serving(tier, self.location).nth(sub_cache.into())?;
        Some(
            tiers
                .get(cache)
                .decide(self.key, Demand::Any, world.context.now()),
        )
    }

    /// The tier that sends requests to the upper tier.
    fn tier_before_upper(&self, world: &View) -> Tier {
        let spec = world.groups[self.namespace].spec;
        spec.tier_in_front(Tier::Upper).unwrap_or(Tier::Edge)
    }

    /// The version of an expired entry that a tier can serve if a fetch fails.
    fn stale_if_error(&self, world: &View, tier: Tier) -> Option<Version> {
        Some(self.decide(world, tier)?.on_error?.version)
    }

    /// Whether the read fails at once at the replicas, like the fetch of a cache, because an outage
    /// is known and a tier can serve an expired entry.
    pub(super) fn fails_at_once(&self, world: &View) -> bool {
        if !world.groups[self.namespace].knows_outage(world.context, self.request(world)) {
            return false;
        }

        let spec = world.groups[self.namespace].spec;
        std::iter::successors(Some(self.tier), |&tier| spec.tier_in_front(tier))
            .any(|tier| self.stale_if_error(world, tier).is_some())
    }

    /// Whether the upper caches of the read's location are down.
    fn is_upper_tier_down(&self, world: &View) -> bool {
        let Some(faults) = &world.context.faults else {
            return false;
        };
        let upper = world.context.upper_location(self.namespace, self.location);
        upper.is_some_and(|upper| faults.are_caches_down(upper))
    }
}

impl Observers {
    /// Starts a read. It fails immediately if its location is down.
    pub(super) fn begin_read(
        &mut self,
        world: &View,
        kind: ReadKind,
        subject: Subject,
        location: LocationIx,
    ) {
        let mut read = ObserverRead::new(kind, subject, location, world.context.now());
        read.tier = world.groups[subject.namespace].spec.first_tier();
        let id = self.reads.insert(read);

        if world.context.is_closed(subject.namespace, location) {
            self.end_read(world, id, None);
        } else {
            self.look_up(world, id);
        }
    }

    /// Carries out the next step of a read, unless the read has ended.
    pub(super) fn continue_read(&mut self, world: &View, id: ReadId, step: ReadStep) {
        let Some(read) = self.reads.get_mut(id) else {
            return;
        };

        match step {
            ReadStep::AtUpper if read.is_upper_tier_down(world) => {
                self.await_upper_timeout(world, id);
            }
            ReadStep::AtUpper => {
                read.tier = Tier::Upper;
                self.look_up(world, id);
            }
            ReadStep::FromUpper(answer) => self.receive_answer(world, id, answer),
            ReadStep::AtCoordinator => self.coordinate(world, id),
            ReadStep::AtMember(member, message) => self.deliver(world, id, member, message),
            // Of the answer and the timeout, only the first finds the exchange.
            ReadStep::FromCoordinator(answer) => {
                if read.exchange.take().is_some() {
                    self.receive_answer(world, id, answer);
                }
            }
            ReadStep::TimedOut => {
                if read.exchange.take().is_some() {
                    self.receive_answer(world, id, None);
                }
            }
        }
    }

    /// Carries out a step after the `delay` of a message, or immediately if no message is needed.
    pub(super) fn continue_after(
        &mut self,
        world: &View,
        delay: Option<Span>,
        id: ReadId,
        step: ReadStep,
    ) {
        match delay {
            Some(delay) => {
                self.messages += 1;
                self.schedule_step(world.context.now() + delay, id, step);
            }
            None => self.continue_read(world, id, step),
        }
    }

    pub(super) fn schedule_step(&mut self, at: Time, read: ReadId, step: ReadStep) {
        let index = self.scheduled_steps.insert(ScheduledStep { read, step });
        self.schedule(at, ObserverEvent::ReadStep(index as u32));
    }

    /// Looks a read up in the cache of its tier. The cache answers it, lets it join a fetch, or
    /// sends it on.
    fn look_up(&mut self, world: &View, id: ReadId) {
        let read = &self.reads[id];
        let Some(decision) = read.decide(world, read.tier) else {
            self.ask_replicas(world, id);
            return;
        };

        match decision.action {
            Action::Serve(hit) | Action::ServeAndRefresh(hit) => {
                self.serve(world, id, Some(hit.snapshot.version));
            }
            Action::Join(fetch) => self.fetch_waiters.entry(fetch).or_default().push(id),
            Action::Fetch { .. } => self.pass_on(world, id),
        }
    }

    /// Sends a read that has missed the cache of its tier to the next tier, or to the replicas.
    fn pass_on(&mut self, world: &View, id: ReadId) {
        let Some(read) = self.reads.get_mut(id) else {
            return;
        };

        match world.groups[read.namespace].spec.tier_behind(read.tier) {
            None => self.ask_replicas(world, id),
            Some(Tier::Upper) => self.ask_upper(world, id),
            Some(tier) => {
                read.tier = tier;
                self.look_up(world, id);
            }
        }
    }

    /// Sends a read to the upper tier, or to the replicas if there is no upper tier or it is known
    /// to be unreachable.
    fn ask_upper(&mut self, world: &View, id: ReadId) {
        let context = world.context;
        let read = &self.reads[id];
        let Some(upper) = context.upper_to_ask(read.namespace, read.location) else {
            self.ask_replicas(world, id);
            return;
        };

        let ends = Endpoints::new(read.location, upper);
        let stream = Purpose::UpperUp.of(read.stream);
        match context.message_delay(read.namespace, Leg::Request, ends, stream) {
            Ok(delay) => self.continue_after(world, delay, id, ReadStep::AtUpper),
            Err(Dropped) => self.await_upper_timeout(world, id),
        }
    }

    /// Handles the answer to a request that the current tier has sent; `None` if the request
    /// failed. Then the tier may serve an expired entry (stale-if-error).
    pub(super) fn receive_answer(&mut self, world: &View, id: ReadId, answer: Option<Version>) {
        let read = &self.reads[id];
        let answer = answer.or_else(|| read.stale_if_error(world, read.tier));
        self.serve(world, id, answer);
    }

    /// Answers a read from its current tier: the first tier ends the read, and the others pass the
    /// answer to the tier in front.
    fn serve(&mut self, world: &View, id: ReadId, answer: Option<Version>) {
        let Some(read) = self.reads.get_mut(id) else {
            return;
        };
        let spec = world.groups[read.namespace].spec;
        let Some(in_front) = spec.tier_in_front(read.tier) else {
            self.end_read(world, id, answer);
            return;
        };

        let ends = Endpoints::new(read.current_location(world), read.location);
        let answering = std::mem::replace(&mut read.tier, in_front);
        if answering != Tier::Upper {
            self.receive_answer(world, id, answer);
            return;
        }

        let context = world.context;
        let stream = context
            .trial
            .answer_purpose(Purpose::UpperDown, Leg::Response, ends.from, ends.to)
            .of(read.stream);
        match context.message_delay(read.namespace, Leg::Response, ends, stream) {
            Ok(delay) => self.continue_after(world, delay, id, ReadStep::FromUpper(answer)),
            Err(Dropped) => self.await_upper_timeout(world, id),
        }
    }

    /// Lets the request to the upper tier fail at its timeout, because no answer will arrive.
    fn await_upper_timeout(&mut self, world: &View, id: ReadId) {
        let Some(read) = self.reads.get_mut(id) else {
            return;
        };
        read.tier = read.tier_before_upper(world);

        let timeout = world.groups[read.namespace].spec.timeout;
        let deadline = read.begun + timeout.unwrap_or_default();
        let fails_at = deadline.max(world.context.now());
        self.schedule_step(fails_at, id, ReadStep::FromUpper(None));
    }

    /// Ends a read and reports its answer; `None` if it failed. Failed probes are not counted.
    fn end_read(&mut self, world: &View, id: ReadId, answer: Option<Version>) {
        let Some(read) = self.reads.remove(id) else {
            return;
        };

        match read.kind {
            ReadKind::Probe { write, delay } => {
                if let Some(version) = answer {
                    self.probe_answered(world, write, delay, &read, version);
                }
            }
            ReadKind::Question => self.question_answered(world, &read, answer),
        }
    }

    /// Answers the reads that joined a client's fetch, which has ended.
    pub(crate) fn fetched(&mut self, world: &View, id: FetchId, snapshot: Snapshot) {
        // Saves a hash for nearly every fetch.
        if self.fetch_waiters.is_empty() {
            return;
        }

        let answer = match snapshot.failure {
            None => Some(snapshot.version),
            Some(_) => None,
        };
        for read in self.fetch_waiters.remove(&id).unwrap_or_default() {
            self.serve(world, read, answer);
        }
    }

    /// Handles the failure of some tiers of a namespace's caches at a site. Reads that they handle
    /// now fail or time out.
    pub(crate) fn site_goes_down(
        &mut self,
        world: &View,
        namespace: NamespaceIx,
        site: LocationIx,
        tiers: &[Tier],
    ) {
        let affected = self.reads.ids_where(|read| {
            read.namespace == namespace
                && read.current_location(world) == site
                && tiers.contains(&read.tier)
        });
        for waiters in self.fetch_waiters.values_mut() {
            waiters.retain(|id| !affected.contains(id));
        }

        for id in affected {
            let Some(read) = self.reads.get_mut(id) else {
                continue;
            };
            match read.tier {
                Tier::Local | Tier::Edge => self.end_read(world, id, None),
                Tier::Upper => {
                    read.exchange = None;
                    self.await_upper_timeout(world, id);
                }
            }
        }
    }
}
