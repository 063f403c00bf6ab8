//! Retries failed operations with backoff, using retry budgets to limit retry storms.

use rand::RngExt;
use rustc_hash::FxHashMap;

use edgelag_base::{ClientGroupIx, Duration, Failure, LocationIx, Probability, RngStream};
use edgelag_model::case::{Case, ClientGroup};
use edgelag_model::conflicts::{Retries, UpdatesSpec};
use edgelag_model::workload::OpKind;

use super::ClientHandler;
use crate::context::Context;
use crate::counters::TokenFlow;
use crate::event::priority;
use crate::event::{ClientEvent, OpId};
use crate::request::record::{EarlierAttempts, Rpc};
use crate::request::{Operation, Phase, first_phase};
use crate::trial::streams::StreamLabel;

impl ClientHandler<'_, '_> {
    /// Schedules a retry if the retry rule and budget allow one. Returns `true` if a retry was
    /// scheduled.
    pub(super) fn retry(&mut self, operation: &Operation, failure: Failure) -> bool {
        let case = self.context.trial.case;
        let Some(rule) = retry_rule(case, operation, failure) else {
            return false;
        };

        let record = self.clients.requests.for_operation(operation);
        let earlier = record.and_then(|record| record.earlier_attempts);
        let earlier = earlier.unwrap_or(EarlierAttempts {
            count: 0,
            latency_start: operation.started_at,
        });
        if earlier.count >= rule.retries {
            return false;
        }
        // Conflicts don't indicate overload, so they are exempt from the budget.
        if failure != Failure::Conflict
            && !self
                .clients
                .retry_budgets
                .try_withdraw(self.context, operation)
        {
            return false;
        }

        let kind = operation.client.kind;
        if operation.client.measured {
            let request = self.summarize(operation);
            let counters = &mut self.meters[operation.namespace].counters;
            counters.count_retry(request, self.context.now());
        }

        let rng_stream = StreamLabel::Retry.stream(operation.rng_stream);
        let mut retry = Operation {
            phase: first_phase(kind, &case.namespaces[operation.namespace].updates),
            rng_stream,
            started_at: self.context.now() + backoff(rule, earlier.count, rng_stream),
            base: None,
            ..*operation
        };
        self.record_retry(&mut retry, earlier, failure);

        let priority = match retry.phase {
            Phase::Reading => priority::READ_STARTS,
            Phase::Writing => priority::WRITE_STARTS,
        };
        let op = self.clients.insert_op(retry);
        self.context
            .schedule_at(retry.started_at, priority, ClientEvent::Retry(op));
        true
    }

    /// Makes `retry` the request's current attempt. `earlier` must not yet count the attempt that
    /// just failed.
    fn record_retry(&mut self, retry: &mut Operation, earlier: EarlierAttempts, failure: Failure) {
        let id = self.clients.requests.attach(retry);
        let record = &mut self.clients.requests[id];

        let mut history = None;
        if let Some(recorder) = &mut self.clients.recorder
            && let Some(failed_index) = record.current.history
        {
            history = Some(recorder.record_retry(failed_index, retry));
            recorder.record_failure(failed_index, self.context.now(), failure);
        }

        record.continue_with(Rpc::new(retry.rng_stream, history));
        record.earlier_attempts = Some(EarlierAttempts {
            count: earlier.count + 1,
            ..earlier
        });
    }

    /// Starts a deferred attempt: a retry after its backoff, or an update's put after the think
    /// time.
    pub(super) fn start_deferred(&mut self, op: OpId) {
        let operation = self.clients.remove_op(op);
        self.start_attempt(operation);
    }
}

/// Returns the retry rule that applies to `failure`, or `None` if the client doesn't retry it.
fn retry_rule(case: &Case, operation: &Operation, failure: Failure) -> Option<Retries> {
    let client = operation.client;
    match failure {
        Failure::Conflict => match case.namespaces[operation.namespace].updates {
            UpdatesSpec::CompareAndSet(retries) if client.kind == OpKind::Update => Some(retries),
            _ => None,
        },
        Failure::TimedOut
        | Failure::Throttled
        | Failure::Unavailable
        | Failure::Overloaded
        | Failure::StoreError => case.client_groups[client.group].retries,
    }
}

/// Draws the jittered delay before the next retry. `earlier_retries` is 0 for the first retry.
pub(super) fn backoff(rule: Retries, earlier_retries: u8, rng_stream: RngStream) -> Duration {
    let uniform: f64 = StreamLabel::Backoff.stream(rng_stream).rng().random();
    let jitter = 1.0 + rule.jitter.fraction() * (2.0 * uniform - 1.0);
    Duration::from_nanos_f64(rule.mean_backoff_nanos(earlier_retries) * jitter)
}

/// The cost of one retry. Budgets use fixed-point arithmetic.
const ONE_RETRY: u64 = 1_000_000;
/// A retry budget's initial and maximum balance. Finagle and gRPC have similar defaults.
const MAX_BUDGET: u64 = 10 * ONE_RETRY;

/// Token buckets that limit retries, one per client group and location.
///
/// Each new operation deposits a fraction of a token, and each retry costs a whole one. A 10%
/// budget sustains one retry per ten operations.
pub(super) struct RetryBudgets {
    /// Whether any client group has a retry budget.
    is_enabled: bool,
    /// Available tokens, in millionths of a retry.
    balances: FxHashMap<(ClientGroupIx, LocationIx), u64>,
}

impl RetryBudgets {
    pub(super) fn new(case: &Case) -> RetryBudgets {
        RetryBudgets {
            is_enabled: case
                .client_groups
                .iter()
                .any(|client_group| budget_ratio(client_group).is_some()),
            balances: FxHashMap::default(),
        }
    }

    /// Credits the retry budget for a new operation. Does nothing if the client group has no
    /// budget.
    #[inline]
    pub(super) fn deposit(&mut self, context: &mut Context, operation: &Operation) {
        let case = context.trial.case;
        if self.is_enabled
            && let Some(ratio) = budget_ratio(&case.client_groups[operation.client.group])
        {
            let credit = (ratio.as_f64() * ONE_RETRY as f64).round() as u64;
            let balance = self.balance_for(operation);
            let deposited = credit.min(MAX_BUDGET - *balance);
            if deposited > 0 {
                *balance += deposited;
                let flow = TokenFlow {
                    deposited,
                    withdrawn: 0,
                };
                context.count_retry_tokens(operation.client.group, flow);
            }
        }
    }

    /// Charges one retry to the budget, or returns `false` if the balance is too low. Always
    /// succeeds for client groups without a budget.
    fn try_withdraw(&mut self, context: &mut Context, operation: &Operation) -> bool {
        let case = context.trial.case;
        if budget_ratio(&case.client_groups[operation.client.group]).is_none() {
            return true;
        }

        let balance = self.balance_for(operation);
        if *balance < ONE_RETRY {
            return false;
        }
        *balance -= ONE_RETRY;

        let flow = TokenFlow {
            deposited: 0,
            withdrawn: ONE_RETRY,
        };
        context.count_retry_tokens(operation.client.group, flow);
        true
    }

    fn balance_for(&mut self, operation: &Operation) -> &mut u64 {
        let bucket = (operation.client.group, operation.location);
        self.balances.entry(bucket).or_insert(MAX_BUDGET)
    }
}

/// Returns the number of retries earned per operation, or `None` if the client group has no retry
/// budget.
fn budget_ratio(client_group: &ClientGroup) -> Option<Probability> {
    client_group.retries?.budget
}
