//! Users who take the steps of a flow, one after the other.
//!
//! A step is one request for one key or several. Each key is an operation like any other, with its
//! own timers and retries, but the client has no response before the last one has ended. If one
//! fails, all of them do.

use rand::RngExt;

use edgelag_base::{Duration, Failure, FlowIx, Version};
use edgelag_model::cache::VersionName;
use edgelag_model::case::{Flow, FlowFailure, FlowStep, Item, ItemKey};
use edgelag_model::conflicts::UpdatesSpec;
use edgelag_model::workload::OpKind;

use super::ClientHandler;
use crate::client::arrivals::OperationSampler;
use crate::client::retries::backoff;
use crate::effect::Effect;
use crate::event::{ClientEvent, ClosedLoopId, FlowId};
use crate::flow::checker::{FlowChecker, Found, Wanted};
use crate::flow::{Attempt, EndedPart, RunningFlow, StepRequest};
use crate::priority;
use crate::request_record::{PartOfChange, PartOfStep, stream_of_key};
use crate::requests::{Response, RowTtls};
use crate::session::users::UserAt;
use crate::trial::Trial;
use crate::trial::arrival::{Arrival, NextArrival};
use crate::trial::streams::Purpose;

/// What the reads of an attempt have found, over all its keys.
#[derive(Default)]
struct Findings {
    /// Whether any version was too old.
    is_too_old: bool,
    /// The longest time for which a required version had been replaced, if any was.
    keep_needed: Option<Duration>,
}

/// The begin of flows and their steps.
impl<'a> ClientHandler<'_, 'a> {
    /// The flow that an arrival begins; `None` if it is a single operation.
    #[inline]
    pub(super) fn flow_of(&self, next: &NextArrival) -> Option<FlowIx> {
        let case = self.context.trial.case;
        let step = case.populations[next.population].step?;
        // A later step only arrives by itself as the background traffic of a sample.
        (step.index == 0).then_some(step.flow)
    }

    /// Begins a flow at its arrival. `ttls` are those of its first operation, and `closed_loop` is
    /// the client that waits for its end. It stands for `thinning` flows of its key.
    pub(super) fn begin_flow(
        &mut self,
        flow: FlowIx,
        next: NextArrival,
        ttls: Option<RowTtls>,
        closed_loop: Option<ClosedLoopId>,
        thinning: u64,
    ) {
        let trial = self.context.trial;
        let spec = &trial.case.flows[flow];
        let arrival = next.arrival;

        let has_sessions = trial.case.populations[next.population].sessions.is_some();
        let mut user = None;
        if has_sessions && let Some(recorder) = &mut self.clients.recorder {
            user = recorder.choose_user(trial.case, next.population, next.location, &arrival);
        }
        let entered_at = user.map_or(next.location, |user| user.location);
        let session = spec.steps[0].session(entered_at, entered_at);

        let is_measured = trial.case.measures(arrival.at);
        let weight = thinning * trial.weight(spec.steps[0].namespace, arrival.key, arrival.at);

        let request = StepRequest {
            kind: arrival.kind,
            sub_cache: arrival.sub_cache,
            ttls,
        };
        let id = self.clients.flows.running.insert(RunningFlow {
            flow,
            began: arrival.at,
            weight: if is_measured { weight } else { 0 },
            entered_at,
            user: user.map(|user| user.client),
            sessions: Vec::from_iter(user.map(|user| (session, user.client))),
            closed_loop,
            thinning,
            change: self.clients.flows.changes.begin(),
            items: draw_items(trial, spec, &next),
            versions: Vec::new(),
            retries: 0,
            has_fallen_back: false,
            attempt: Attempt::first(arrival.at, entered_at, arrival.rng_stream, request),
        });
        self.request_key(id, 0);
    }

    /// The flow and its current step, as the scenario defines them.
    fn spec_of(&self, id: FlowId) -> (&'a Flow, &'a FlowStep) {
        let running = &self.clients.flows.running[id];
        let flow = &self.context.trial.case.flows[running.flow];
        (flow, &flow.steps[running.step()])
    }

    /// Sends the operation on the `nth` key of the current attempt. The other keys follow.
    pub(crate) fn request_key(&mut self, id: FlowId, nth: u16) {
        let (_, step) = self.spec_of(id);
        let running = &self.clients.flows.running[id];
        let request = running.attempt.request;

        let mut next = NextArrival {
            arrival: Arrival {
                at: running.attempt.at,
                rng_stream: stream_of_key(running.attempt.rng_stream, nth),
                key: step
                    .key
                    .of_item(running.items[step.item_draw][usize::from(nth)]),
                // The request reaches one cache of its location.
                sub_cache: request.sub_cache,
                kind: request.kind,
            },
            population: step.population,
            location: running.attempt.location,
        };
        let part = PartOfStep {
            flow: id,
            nth,
            shared_stream: running.attempt.rng_stream,
            fallback: running.attempt.fallback,
            named_version: self.named_version(running, step, nth),
        };
        let change = running.change;
        let thinning = running.thinning;

        let request_id = match (running.client(), &mut self.clients.recorder) {
            (Some(client), Some(recorder)) => {
                let user = UserAt {
                    client,
                    location: next.location,
                };
                let case = self.context.trial.case;
                let requests = &mut self.clients.requests;
                recorder.begin(case, requests, step.population, user, &next.arrival)
            }
            _ => self.create_request(&mut next),
        };

        let record = &mut self.clients.requests[request_id];
        record.step = Some(part);
        record.change = Some(PartOfChange { change, nth });
        record.ttls = request.ttls.unwrap_or_default();
        self.thin(request_id, thinning);
        self.begin_request(next, Some(request_id));

        if nth + 1 < step.keys {
            self.effects.emit(Effect::RequestKey(id, nth + 1));
        }
    }

    fn checker(&self) -> FlowChecker<'_> {
        FlowChecker {
            case: self.context.trial.case,
            groups: self.groups,
            changes: &self.clients.flows.changes,
        }
    }

    /// The version that a read names, if it does.
    fn named_version(
        &self,
        running: &RunningFlow,
        step: &FlowStep,
        nth: u16,
    ) -> Option<VersionName> {
        if !step.requirement?.by_version {
            return None;
        }

        let wanted = self.checker().wanted(running, usize::from(nth))?;
        Some(VersionName {
            version: self
                .checker()
                .oldest_sufficient(wanted)
                .unwrap_or(Version::MAX),
            change: match wanted {
                Wanted::Version(_) => None,
                Wanted::Change(_, change) => Some(change.0),
            },
        })
    }

    fn schedule_attempt(&mut self, id: FlowId, attempt: Attempt) {
        let (_, step) = self.spec_of(id);
        let priority = match step.kind {
            OpKind::Write | OpKind::Delete => priority::WRITE_BEGINS,
            _ => priority::READ_BEGINS,
        };

        self.context
            .at(attempt.at, priority, ClientEvent::StepDue(id));
        self.clients.flows.running[id].attempt = attempt;
    }
}

/// The end of steps and their flows.
impl ClientHandler<'_, '_> {
    /// The operation on one key was answered or has failed for good. After the last one, the client
    /// has all responses, or none.
    pub(super) fn end_part_of_step(&mut self, part: PartOfStep, response: &Response) {
        let id = part.flow;
        let (_, step) = self.spec_of(id);
        let part = EndedPart {
            nth: usize::from(part.nth),
            response: *response,
        };
        if let Some(log) = &mut self.clients.flows.log
            && let Some(record) = self.clients.requests.history(&response.operation)
        {
            log.add(&self.clients.flows.running[id], part, record);
        }

        let ended = &mut self.clients.flows.running[id].attempt.ended;
        ended.push(part);
        if ended.len() < usize::from(step.keys) {
            return;
        }

        let mut parts = std::mem::take(ended);
        let first_failure = parts
            .iter()
            .map(|part| part.response.snapshot.failure)
            .find_map(|failure| failure);
        for EndedPart { response, .. } in &parts {
            self.finish_operation(response, response.snapshot.failure.or(first_failure));
        }

        if first_failure.is_some() {
            let is_beyond_repair = parts
                .iter()
                .any(|part| self.may_have_overwritten(id, part.nth, &part.response));
            if is_beyond_repair || !self.repeat_step(id) {
                self.end_flow(id, Some(FlowFailure::Error));
            }
            return;
        }
        parts.sort_unstable_by_key(|part| part.nth);
        self.check_step(id, &parts);
    }

    /// Returns true if a put that was based on too old a version has timed out. It can still erase
    /// an earlier step's change, which a successful retry would hide.
    pub(super) fn may_have_overwritten(&self, id: FlowId, nth: usize, put: &Response) -> bool {
        let checker = self.checker();
        let updates = checker.case.namespaces[put.operation.namespace].updates;
        put.operation.base.is_some()
            && put.snapshot.failure == Some(Failure::TimedOut)
            && matches!(updates, UpdatesSpec::ReadThenWrite)
            && checker
                .wanted(&self.clients.flows.running[id], nth)
                .is_some_and(|wanted| checker.compare_response(put, wanted) == Found::Older)
    }

    /// Continues a flow whose step was answered, repeats the step, or lets the flow fail.
    fn check_step(&mut self, id: FlowId, parts: &[EndedPart]) {
        let (flow, step) = self.spec_of(id);
        let findings = self.compare_responses(id, parts);
        let index = self.clients.flows.running[id].step();

        // Waiting does not bring back a version that is gone.
        let keep = step.requirement.and_then(|requirement| requirement.keep);
        let is_gone = findings.keep_needed.is_some_and(|age| Some(age) >= keep);

        // An update has already overwritten the newer value, so only a read tries again.
        if !is_gone && findings.is_too_old && step.kind == OpKind::Read && self.repeat_step(id) {
            return;
        }

        let is_absent = |part: &EndedPart| part.response.snapshot.version.is_absent();
        let is_miss =
            findings.is_too_old || (step.requirement.is_none() && parts.iter().any(is_absent));
        if !is_gone && is_miss && self.fall_back(id) {
            return;
        }

        if is_gone {
            self.end_flow(id, Some(FlowFailure::TooNew));
        } else if !findings.is_too_old {
            self.take_next_step(id, parts);
        } else {
            let cause = if flow.requires_own_write(index) {
                FlowFailure::ReadYourWrites
            } else {
                FlowFailure::TooOld
            };
            self.end_flow(id, Some(cause));
        }
    }

    /// Compares each response with what the flow requires.
    fn compare_responses(&self, id: FlowId, parts: &[EndedPart]) -> Findings {
        let (_, step) = self.spec_of(id);
        let mut findings = Findings::default();
        let Some(requirement) = step.requirement else {
            return findings;
        };

        let running = &self.clients.flows.running[id];
        for EndedPart { nth, response } in parts {
            let Some(wanted) = self.checker().wanted(running, *nth) else {
                continue;
            };

            let found = self.checker().compare_response(response, wanted);
            if found == Found::Older {
                findings.is_too_old = true;
            } else if found == Found::Newer && requirement.keep.is_some() {
                let age = self.checker().time_since_replaced(response, wanted, step);
                findings.keep_needed = findings.keep_needed.max(Some(age));
            }
        }
        findings
    }

    /// Schedules another attempt at the current step if it has a retry left. Returns whether it
    /// did.
    fn repeat_step(&mut self, id: FlowId) -> bool {
        let (_, step) = self.spec_of(id);
        let running = &mut self.clients.flows.running[id];
        let last = &running.attempt;
        let Some(rule) = step.retries.filter(|rule| last.earlier < rule.retries) else {
            return false;
        };

        let mut attempt = last.repeated(self.context.trial.case, step, self.context.now());
        attempt.at = attempt.at + backoff(rule, last.earlier, attempt.rng_stream);
        running.retries += 1;
        self.schedule_attempt(id, attempt);
        true
    }

    /// Repeats a read that has missed at its fallback, unless it was there already. Returns whether
    /// it did.
    fn fall_back(&mut self, id: FlowId) -> bool {
        let (_, step) = self.spec_of(id);
        let running = &mut self.clients.flows.running[id];
        if running.attempt.fallback == step.fallback {
            return false;
        }

        let mut attempt =
            running
                .attempt
                .repeated(self.context.trial.case, step, self.context.now());
        attempt.fallback = step.fallback;
        running.has_fallen_back = true;
        self.schedule_attempt(id, attempt);
        true
    }

    /// Remembers the versions of a step that has succeeded, and schedules the next one, if any.
    fn take_next_step(&mut self, id: FlowId, parts: &[EndedPart]) {
        let (flow, _) = self.spec_of(id);
        let Some(step) = flow.steps.get(self.clients.flows.running[id].step() + 1) else {
            self.end_flow(id, None);
            return;
        };
        let versions = parts
            .iter()
            .map(|part| part.response.snapshot.version)
            .collect();
        let running = &mut self.clients.flows.running[id];
        running.versions.push(versions);

        let rng_stream = Purpose::NextStep.of(running.attempt.first_stream);
        let location = if !step.at.is_empty() {
            let mut rng = Purpose::Placed.of(rng_stream).rng();
            step.at[rng.random_range(0..step.at.len())]
        } else if let (Some(user), Some(recorder)) = (running.user, &self.clients.recorder) {
            recorder.users.location_of(user)
        } else {
            running.entered_at
        };
        if let Some(recorder) = &mut self.clients.recorder {
            running.enter_session(step, location, &mut recorder.users);
        }

        let after = step.after.as_ref();
        let wait = after.map_or(Duration::ZERO, |after| after.first_of(rng_stream));

        let request = StepRequest::new(self.context.trial.case, step, rng_stream);
        let attempt = Attempt::first(self.context.now() + wait, location, rng_stream, request);
        self.schedule_attempt(id, attempt);
    }

    /// Counts a flow that has succeeded or failed, and lets a client in a closed loop continue.
    fn end_flow(&mut self, id: FlowId, failed: Option<FlowFailure>) {
        let ended = self.clients.flows.running.remove(id);

        let is_measured = ended.weight > 0;
        let measured_failure = if is_measured { failed } else { None };
        if let Some(log) = &mut self.clients.flows.log {
            let checker = FlowChecker {
                case: self.context.trial.case,
                groups: self.groups,
                changes: &self.clients.flows.changes,
            };
            log.end(checker, &ended, measured_failure);
        }

        if is_measured {
            // A flow that is in progress when an incident starts is exposed to that incident.
            let now = self.context.now();
            let interruption = self.context.trial.grid.interruption(ended.began..now);
            self.clients.flows.tallies[ended.flow].record(
                interruption.unwrap_or(ended.began),
                |tally| {
                    tally.weights.count(ended.weight);
                    tally.fallbacks += u64::from(ended.has_fallen_back) * ended.weight;
                    if let Some(cause) = failed {
                        tally.count_failed(ended.entered_at, ended.step(), cause, ended.weight);
                    } else {
                        let time = now.since(ended.began);
                        tally.count_success(ended.entered_at, time, ended.retries, ended.weight);
                    }
                },
            );
        }

        if let Some(client) = ended.closed_loop {
            self.clients.closed_loops.think(self.context, client);
        }
    }
}

/// Draws [`RunningFlow::items`] for the flow that an arrival starts.
fn draw_items(trial: &Trial, flow: &Flow, next: &NextArrival) -> Vec<Vec<Item>> {
    let mut batches = Vec::new();
    for step in &flow.steps {
        if step.item_draw < batches.len() {
            continue;
        }

        let sampler = OperationSampler::new(trial, step.population, next.location);
        let mut first = next.arrival;
        if step.item_draw > 0 {
            let rng_stream = first
                .rng_stream
                .named("item")
                .substream(step.item_draw as u64);
            first = sampler.draw(first.at, rng_stream);
        }

        let sharing = flow
            .steps
            .iter()
            .filter(|other| other.item_draw == step.item_draw);
        let size = sharing.map(|other| other.keys).fold(1, u16::max);
        batches.push(draw_batch(&sampler, step.key, &first, size));
    }
    batches
}

/// Returns `size` distinct items, starting with the one that `first` uses.
fn draw_batch(sampler: &OperationSampler, key: ItemKey, first: &Arrival, size: u16) -> Vec<Item> {
    /// With extreme skew, the unused items might never come up. The first of them is then taken.
    const MAX_DRAWS: usize = 64;

    let mut items = vec![key.item_of(first.key)];
    for nth in 1..size {
        let first_stream = stream_of_key(first.rng_stream, nth);
        let unused =
            std::iter::successors(Some(first_stream), |stream| Some(stream.named("redraw")))
                .take(MAX_DRAWS)
                .map(|stream| key.item_of(sampler.draw(first.at, stream).key))
                .chain((0..=nth.into()).map(Item))
                .find(|item| !items.contains(item));
        items.extend(unused);
    }
    items
}
