//! Retries of failed operations.

use rand::RngExt;
use rustc_hash::FxHashMap;

use crate::event::{Event, NO_WAITER, OpId};
use crate::requests::{Client, NO_ANSWER_YET, Operation, Phase, first_phase};
use crate::trial::streams::Purpose;
use crate::{World, priority};
use edgelag_core::base::math::exp2;
use edgelag_core::base::{Failure, RngStream, Span, Time};
use edgelag_core::case::Case;
use edgelag_core::model::conflicts::{Growth, Retries, UpdatesSpec};
use edgelag_core::model::workload::OpKind;
use edgelag_core::truth::AnswerSource;

/// Operations after their first attempt, by the random stream of the current attempt.
#[derive(Default)]
pub(crate) struct RetriedOperations(FxHashMap<u64, EarlierAttempts>);

/// The failed attempts of an operation.
#[derive(Clone, Copy, Debug)]
struct EarlierAttempts {
    /// Number of failed attempts.
    failed: u8,
    /// Start time of the first attempt.
    invoked: Time,
}

impl RetriedOperations {
    /// The put of an update belongs to the same attempt as its get. The time `think` between them
    /// does not count.
    pub(crate) fn continue_as(&mut self, get: RngStream, put: RngStream, think: Span) {
        if !self.0.is_empty()
            && let Some(EarlierAttempts { failed, invoked }) = self.0.remove(&get.bits())
        {
            self.0.insert(
                put.bits(),
                EarlierAttempts {
                    failed,
                    invoked: invoked + think,
                },
            );
        }
    }

    /// Start time of the first attempt of an operation; `None` if the current attempt is the first.
    pub(crate) fn first_attempt_start(&self, rng_stream: RngStream) -> Option<Time> {
        if self.0.is_empty() {
            None
        } else {
            self.0.get(&rng_stream.bits()).map(|it| it.invoked)
        }
    }

    /// Removes an operation that has ended. Returns the start time of its first attempt; `None` if
    /// there was only one.
    pub(crate) fn end(&mut self, rng_stream: RngStream) -> Option<Time> {
        if self.0.is_empty() {
            None
        } else {
            self.0.remove(&rng_stream.bits()).map(|it| it.invoked)
        }
    }
}

impl World<'_> {
    /// Schedules a retry of a failed operation if its client may retry it. Returns whether it did.
    pub(crate) fn retry(&mut self, operation: &Operation, failure: Failure) -> bool {
        let Client {
            population,
            kind,
            measured,
        } = operation.client;
        let Some(retries) = retries_of(self.context.trial.case, operation, kind, failure) else {
            return false;
        };
        let failed_stream = operation.rng_stream;
        let earlier = self.clients.retried.0.get(&failed_stream.bits()).copied();
        let EarlierAttempts { failed, invoked } = earlier.unwrap_or(EarlierAttempts {
            failed: 0,
            invoked: operation.invoked,
        });
        let retry_stream = Purpose::Retry.of(failed_stream);
        let now = self.context.now();
        let begins = now + backoff(retries, failed, retry_stream);
        if failed >= retries.retries
            || failure != Failure::Conflict
                && !self.clients.timers.may_retry(
                    self.context.trial.case,
                    population,
                    operation.location,
                )
        {
            return false;
        }
        self.clients.retried.0.remove(&failed_stream.bits());
        self.clients
            .closed_loops
            .continue_as(failed_stream, retry_stream);
        self.clients
            .joint_reads
            .continue_as(failed_stream, retry_stream);
        if let Some(ttl_overrides) = &mut self.tiers.ttl_overrides {
            ttl_overrides.continue_as(failed_stream, retry_stream);
        }
        self.clients.retried.0.insert(
            retry_stream.bits(),
            EarlierAttempts {
                failed: failed + 1,
                invoked,
            },
        );
        if measured {
            let tally = &mut self.namespaces[operation.namespace].tally;
            tally.count_retry(operation.location, kind);
        }
        let phase = first_phase(kind, &self.namespaces[operation.namespace].spec.updates);
        if let Some(recorder) = &mut self.recorder {
            recorder.retried(failed_stream, (now, failure), retry_stream, (phase, begins));
        }
        let retry = Operation {
            phase,
            rng_stream: retry_stream,
            invoked: begins,
            snapshot: NO_ANSWER_YET,
            source: AnswerSource::Fetched,
            next: NO_WAITER,
            ..*operation
        };
        let op = self.clients.keep(retry);
        let turn = if phase == Phase::Reading {
            priority::READ_BEGINS
        } else {
            priority::WRITE_BEGINS
        };
        self.context.at(begins, turn, Event::Retry(op));
        true
    }

    /// Begins an attempt that was scheduled: a retry, or the put of an update after the think time.
    pub(crate) fn begin_scheduled(&mut self, op: OpId) {
        let operation = self.clients.take(op);
        self.begin_attempt(operation);
    }
}

/// The wait before the next retry, after `failed` earlier retries.
fn backoff(retries: Retries, failed: u8, rng_stream: RngStream) -> Span {
    let growth = match retries.growth {
        Growth::Constant => 1.0,
        Growth::Linear => f64::from(failed) + 1.0,
        Growth::Exponential => exp2(f64::from(failed.min(100))),
    };
    let wait = (retries.backoff.as_nanos() as f64 * growth).min(retries.longest.as_nanos() as f64);
    let jitter = if retries.jitter {
        2.0 * Purpose::Backoff.of(rng_stream).rng().random::<f64>()
    } else {
        1.0
    };
    Span::from_nanos_f64(wait * jitter)
}

/// How a client retries an operation after this failure; `None` if it does not.
fn retries_of(
    case: &Case,
    operation: &Operation,
    kind: OpKind,
    failure: Failure,
) -> Option<Retries> {
    match (failure, &case.namespaces[operation.namespace].updates) {
        (Failure::Conflict, UpdatesSpec::CompareAndSet(retries)) if kind == OpKind::Update => {
            Some(*retries)
        }
        (Failure::Conflict, _) => None,
        (
            Failure::TimedOut | Failure::Throttled | Failure::Unavailable | Failure::Overloaded,
            _,
        ) => case.populations[operation.client.population].retries,
    }
}
