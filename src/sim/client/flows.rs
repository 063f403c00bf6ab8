//! Runs flows (scripted user journeys) one step at a time.
//!
//! A step is a single request that fans out to one or more keys. Each key is an ordinary operation
//! with its own timers and retries, but the client gets no response until the slowest one finishes.
//! If any operation fails, they all fail.

use rand::RngExt;

use edgelag_base::{Duration, Failure, FlowIx, Version};
use edgelag_model::cache::VersionName;
use edgelag_model::case::{Flow, FlowFailure, FlowStep, Item, ItemKey};
use edgelag_model::conflicts::UpdatesSpec;
use edgelag_model::workload::OpKind;

use super::ClientHandler;
use crate::client::arrivals::OperationSampler;
use crate::client::retries::backoff;
use crate::context::effect::Effect;
use crate::event::priority;
use crate::event::{ClientEvent, ClosedLoopId, FlowId};
use crate::flow::checker::{FlowChecker, RequiredVersion, VersionMatch};
use crate::flow::{Attempt, FinishedPart, RunningFlow, StepRequest};
use crate::request::record::{ChangePart, StepPart, step_key_stream};
use crate::request::{Response, RowTtls};
use crate::session::users::UserAt;
use crate::trial::Trial;
use crate::trial::arrival::{Arrival, NextArrival};
use crate::trial::streams::StreamLabel;

/// The result of checking a step attempt's responses against their required versions, aggregated
/// over all keys.
#[derive(Default)]
struct VersionCheck {
    /// True if any key returned an older version than required.
    is_too_old: bool,
    /// The longest time since any required version was superseded. The flow fails if this reaches
    /// the step's retention period (`keep`). It is `None` if no version was superseded or `keep` is
    /// unset.
    superseded_for: Option<Duration>,
}

/// Methods that start flows and steps.
impl<'a> ClientHandler<'_, 'a> {
    /// Returns the flow that `next` starts, or `None` for a standalone operation.
    #[inline]
    pub(super) fn flow_for(&self, next: &NextArrival) -> Option<FlowIx> {
        let case = self.context.trial.case;
        let step = case.client_groups[next.client_group].step?;
        // Later steps only show up as standalone arrivals when sampling generates them as
        // background traffic.
        (step.index == 0).then_some(step.flow)
    }

    /// Starts a flow from the arrival `next`.
    ///
    /// `ttls` applies to the first step's initial attempt, and `closed_loop` is the client to
    /// resume when the flow ends. The simulated flow represents `thinning` real flows on the same
    /// key.
    pub(super) fn start_flow(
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

        let has_sessions = trial.case.client_groups[next.client_group]
            .sessions
            .is_some();
        let mut user = None;
        if has_sessions && let Some(recorder) = &mut self.clients.recorder {
            user = recorder.choose_user(trial.case, next.client_group, next.location, &arrival);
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
            started_at: arrival.at,
            weight: if is_measured { weight } else { 0 },
            entry_location: entered_at,
            user: user.map(|user| user.client),
            sessions: Vec::from_iter(user.map(|user| (session, user.client))),
            closed_loop,
            thinning,
            change: self.clients.flows.changes.allocate(),
            items: draw_items(trial, spec, &next),
            versions: Vec::new(),
            retries: 0,
            has_fallen_back: false,
            attempt: Attempt::first(arrival.at, entered_at, arrival.rng_stream, request),
        });
        self.request_key(id, 0);
    }

    /// Returns the scenario definitions of a running flow and its current step.
    fn flow_and_step(&self, id: FlowId) -> (&'a Flow, &'a FlowStep) {
        let running = &self.clients.flows.running[id];
        let flow = &self.context.trial.case.flows[running.flow];
        (flow, &flow.steps[running.step()])
    }

    /// Issues the operation for the current attempt's `nth` key, then queues the next key, if any.
    pub(crate) fn request_key(&mut self, id: FlowId, nth: u16) {
        let (_, step) = self.flow_and_step(id);
        let running = &self.clients.flows.running[id];
        let request = running.attempt.request;

        let mut next = NextArrival {
            arrival: Arrival {
                at: running.attempt.starts_at,
                rng_stream: step_key_stream(running.attempt.rng_stream, nth),
                key: step
                    .key
                    .for_item(running.items[step.item_draw][usize::from(nth)]),
                // All keys in a request go to the same sub-cache.
                sub_cache: request.sub_cache,
                kind: request.kind,
            },
            client_group: step.client_group,
            location: running.attempt.location,
        };
        let part = StepPart {
            flow: id,
            key_index: nth,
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
                recorder.record_start(case, requests, step.client_group, user, &next.arrival)
            }
            _ => self.create_request(&mut next),
        };

        let record = &mut self.clients.requests[request_id];
        record.step = Some(part);
        record.change = Some(ChangePart {
            change,
            key_index: nth,
        });
        record.ttls = request.ttls.unwrap_or_default();
        self.set_thinning(request_id, thinning);
        self.start_request(next, Some(request_id));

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

    /// Returns the specific version that a `by_version` read requests for its `nth` key, or `None`
    /// for other steps.
    fn named_version(
        &self,
        running: &RunningFlow,
        step: &FlowStep,
        nth: u16,
    ) -> Option<VersionName> {
        if !step.requirement?.by_version {
            return None;
        }

        let required_version = self.checker().required_version(running, usize::from(nth))?;
        Some(VersionName {
            version: self
                .checker()
                .oldest_sufficient(required_version)
                .unwrap_or(Version::MAX),
            change: match required_version {
                RequiredVersion::Version(_) => None,
                RequiredVersion::Change(_, change) => Some(change.0),
            },
        })
    }

    fn schedule_attempt(&mut self, id: FlowId, attempt: Attempt) {
        let (_, step) = self.flow_and_step(id);
        let priority = match step.kind {
            OpKind::Write | OpKind::Delete => priority::WRITE_STARTS,
            _ => priority::READ_STARTS,
        };

        self.context
            .schedule_at(attempt.starts_at, priority, ClientEvent::StepDue(id));
        self.clients.flows.running[id].attempt = attempt;
    }
}

/// Step and flow completion.
impl ClientHandler<'_, '_> {
    /// Records the final response or failure for one of a step's keys. Once every key is done, the
    /// attempt succeeds or fails as a unit.
    pub(super) fn finish_step_part(&mut self, part: StepPart, response: &Response) {
        let id = part.flow;
        let (_, step) = self.flow_and_step(id);
        let part = FinishedPart {
            nth: usize::from(part.key_index),
            response: *response,
        };
        if let Some(log) = &mut self.clients.flows.log
            && let Some(record) = self.clients.requests.history(&response.operation)
        {
            log.record_part(&self.clients.flows.running[id], part, record);
        }

        let finished_parts = &mut self.clients.flows.running[id].attempt.finished_parts;
        finished_parts.push(part);
        if finished_parts.len() < usize::from(step.keys) {
            return;
        }

        let mut parts = std::mem::take(finished_parts);
        let first_failure = parts
            .iter()
            .map(|part| part.response.result.failure)
            .find_map(|failure| failure);
        for FinishedPart { response, .. } in &parts {
            self.finish_operation(response, response.result.failure.or(first_failure));
        }

        if first_failure.is_some() {
            let is_unrecoverable = parts
                .iter()
                .any(|part| self.may_have_overwritten(id, part.nth, &part.response));
            if is_unrecoverable || !self.retry_step(id) {
                self.end_flow(id, Some(FlowFailure::Error));
            }
            return;
        }
        parts.sort_unstable_by_key(|part| part.nth);
        self.check_step(id, &parts);
    }

    /// Returns true if `put`, the write half of a read-modify-write, timed out and was based on an
    /// older version than the step requires. Such a put can still commit and overwrite an earlier
    /// step's change, and a successful retry would mask the lost update.
    pub(super) fn may_have_overwritten(&self, id: FlowId, nth: usize, put: &Response) -> bool {
        let checker = self.checker();
        let updates = checker.case.namespaces[put.operation.namespace].updates;
        put.operation.base.is_some()
            && put.result.failure == Some(Failure::TimedOut)
            && matches!(updates, UpdatesSpec::ReadThenWrite)
            && checker
                .required_version(&self.clients.flows.running[id], nth)
                .is_some_and(|required_version| {
                    checker.compare_response(put, required_version) == VersionMatch::Older
                })
    }

    /// Checks the versions that a step returned, then advances, retries, falls back, or fails the
    /// flow.
    fn check_step(&mut self, id: FlowId, parts: &[FinishedPart]) {
        let (flow, step) = self.flow_and_step(id);
        let check = self.compare_responses(id, parts);
        let index = self.clients.flows.running[id].step();

        // Retrying can't recover a version that is no longer retained.
        let keep = step.requirement.and_then(|requirement| requirement.keep);
        let is_gone = check.superseded_for.is_some_and(|age| Some(age) >= keep);

        // Only retry reads. An update has already overwritten the newer value.
        if !is_gone && check.is_too_old && step.kind == OpKind::Read && self.retry_step(id) {
            return;
        }

        let is_absent = |part: &FinishedPart| part.response.result.version.is_absent();
        let is_miss =
            check.is_too_old || (step.requirement.is_none() && parts.iter().any(is_absent));
        if !is_gone && is_miss && self.fall_back(id) {
            return;
        }

        if is_gone {
            self.end_flow(id, Some(FlowFailure::TooNew));
        } else if !check.is_too_old {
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

    /// Checks each response against the version that the current step requires.
    fn compare_responses(&self, id: FlowId, parts: &[FinishedPart]) -> VersionCheck {
        let (_, step) = self.flow_and_step(id);
        let mut check = VersionCheck::default();
        let Some(requirement) = step.requirement else {
            return check;
        };

        let running = &self.clients.flows.running[id];
        for FinishedPart { nth, response } in parts {
            let Some(required_version) = self.checker().required_version(running, *nth) else {
                continue;
            };

            let comparison = self.checker().compare_response(response, required_version);
            if comparison == VersionMatch::Older {
                check.is_too_old = true;
            } else if comparison == VersionMatch::Newer && requirement.keep.is_some() {
                let age = self
                    .checker()
                    .time_since_replaced(response, required_version, step);
                check.superseded_for = check.superseded_for.max(Some(age));
            }
        }
        check
    }

    /// Schedules a retry of the current step after a backoff. Returns false if no retries remain.
    fn retry_step(&mut self, id: FlowId) -> bool {
        let (_, step) = self.flow_and_step(id);
        let running = &mut self.clients.flows.running[id];
        let last = &running.attempt;
        let Some(rule) = step
            .retries
            .filter(|rule| last.prior_attempts < rule.retries)
        else {
            return false;
        };

        let mut attempt = last.retry(self.context.trial.case, step, self.context.now());
        attempt.starts_at =
            attempt.starts_at + backoff(rule, last.prior_attempts, attempt.rng_stream);
        running.retries += 1;
        self.schedule_attempt(id, attempt);
        true
    }

    /// Retries the current step's read against the step's fallback. Returns false if the step has
    /// no fallback or has already tried it.
    fn fall_back(&mut self, id: FlowId) -> bool {
        let (_, step) = self.flow_and_step(id);
        let running = &mut self.clients.flows.running[id];
        if running.attempt.fallback == step.fallback {
            return false;
        }

        let mut attempt = running
            .attempt
            .retry(self.context.trial.case, step, self.context.now());
        attempt.fallback = step.fallback;
        running.has_fallen_back = true;
        self.schedule_attempt(id, attempt);
        true
    }

    /// Saves a successful step's versions and schedules the next step, or ends the flow if this was
    /// the last one.
    fn take_next_step(&mut self, id: FlowId, parts: &[FinishedPart]) {
        let (flow, _) = self.flow_and_step(id);
        let Some(step) = flow.steps.get(self.clients.flows.running[id].step() + 1) else {
            self.end_flow(id, None);
            return;
        };
        let versions = parts
            .iter()
            .map(|part| part.response.result.version)
            .collect();
        let running = &mut self.clients.flows.running[id];
        running.versions.push(versions);

        let rng_stream = StreamLabel::NextStep.stream(running.attempt.first_stream);
        let location = if !step.at.is_empty() {
            let mut rng = StreamLabel::Location.stream(rng_stream).rng();
            step.at[rng.random_range(0..step.at.len())]
        } else if let (Some(user), Some(recorder)) = (running.user, &self.clients.recorder) {
            recorder.users.current_location(user)
        } else {
            running.entry_location
        };
        if let Some(recorder) = &mut self.clients.recorder {
            running.enter_session(step, location, &mut recorder.users);
        }

        let after = step.after.as_ref();
        let wait = after.map_or(Duration::ZERO, |after| after.sample_once(rng_stream));

        let request = StepRequest::new(self.context.trial.case, step, rng_stream);
        let attempt = Attempt::first(self.context.now() + wait, location, rng_stream, request);
        self.schedule_attempt(id, attempt);
    }

    /// Removes a finished flow, records its outcome, and resumes its closed-loop client, if any.
    fn end_flow(&mut self, id: FlowId, failure: Option<FlowFailure>) {
        let flow = self.clients.flows.running.remove(id);

        let is_measured = flow.weight > 0;
        let measured_failure = if is_measured { failure } else { None };
        if let Some(log) = &mut self.clients.flows.log {
            let checker = FlowChecker {
                case: self.context.trial.case,
                groups: self.groups,
                changes: &self.clients.flows.changes,
            };
            log.finish(checker, &flow, measured_failure);
        }

        if is_measured {
            // If an incident started mid-flow, attribute the flow to that incident.
            let now = self.context.now();
            let interruption = self.context.trial.grid.interruption(flow.started_at..now);
            self.clients.flows.counters[flow.flow].record(
                interruption.unwrap_or(flow.started_at),
                |counters| {
                    counters.weights.count(flow.weight);
                    counters.fallbacks += u64::from(flow.has_fallen_back) * flow.weight;
                    if let Some(cause) = failure {
                        counters.count_failure(
                            flow.entry_location,
                            flow.step(),
                            cause,
                            flow.weight,
                        );
                    } else {
                        let time = now.since(flow.started_at);
                        counters.count_success(
                            flow.entry_location,
                            time,
                            flow.retries,
                            flow.weight,
                        );
                    }
                },
            );
        }

        if let Some(client) = flow.closed_loop {
            self.clients.closed_loops.think(self.context, client);
        }
    }
}

/// Draws the items that a new flow's steps will access. See [`RunningFlow::items`].
fn draw_items(trial: &Trial, flow: &Flow, next: &NextArrival) -> Vec<Vec<Item>> {
    let mut batches = Vec::new();
    for step in &flow.steps {
        if step.item_draw < batches.len() {
            continue;
        }

        let sampler = OperationSampler::new(trial, step.client_group, next.location);
        let mut first = next.arrival;
        if step.item_draw > 0 {
            let rng_stream = first
                .rng_stream
                .named("item")
                .substream(step.item_draw as u64);
            first = sampler.draw(first.at, rng_stream);
        }

        let steps_sharing_draw = flow
            .steps
            .iter()
            .filter(|other| other.item_draw == step.item_draw);
        let size = steps_sharing_draw.map(|other| other.keys).fold(1, u16::max);
        batches.push(draw_batch(&sampler, step.key, &first, size));
    }
    batches
}

/// Returns `size` distinct items, starting with the one that `first` uses.
fn draw_batch(sampler: &OperationSampler, key: ItemKey, first: &Arrival, size: u16) -> Vec<Item> {
    /// Caps rejection sampling, which might never hit an unused item under extreme skew. The
    /// fallback is the lowest-numbered unused item.
    const MAX_DRAWS: usize = 64;

    let mut items = vec![key.item_for(first.key)];
    for nth in 1..size {
        let first_stream = step_key_stream(first.rng_stream, nth);
        let unused =
            std::iter::successors(Some(first_stream), |stream| Some(stream.named("redraw")))
                .take(MAX_DRAWS)
                .map(|stream| key.item_for(sampler.draw(first.at, stream).key))
                .chain((0..=nth.into()).map(Item))
                .find(|item| !items.contains(item));
        items.extend(unused);
    }
    items
}
