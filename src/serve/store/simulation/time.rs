//! Advances simulated time in short slices, so the session thread stays responsive to new requests
//! and client disconnects.

use std::time::Duration as StdDuration;

use edgelag_base::{Duration, Time};
use edgelag_cli::failure::CliError;

use super::{Advance, Batch, Simulation};
use crate::clock::ClockMode;
use crate::store::client::{ClockState, Reply};
use crate::store::error::StoreError;

/// Maximum wall-clock time the session thread sleeps before catching up with a running clock.
const MAX_IDLE: StdDuration = StdDuration::from_millis(100);
/// Each `catch_up` step advances simulated time to the next event plus this amount.
const STEP: Duration = Duration::from_millis(10);
/// Maximum number of steps to run before handling the next request.
const STEPS_BETWEEN_REQUESTS: u32 = 100;

impl Simulation<'_> {
    pub(super) fn duration(&self) -> Time {
        self.scenario.case.plan.duration
    }

    pub(super) fn clock_state(&self) -> ClockState {
        ClockState {
            now: self.live.now().as_secs_f64(),
            pace: self.clock.mode(),
        }
    }

    /// Returns how long the thread can block waiting for the next request.
    pub(super) fn idle_timeout(&self) -> StdDuration {
        if !self.advances.is_empty() {
            return StdDuration::ZERO;
        }
        let Some(present) = self.clock.now() else {
            return StdDuration::MAX;
        };
        let Some(next) = self.live.next_event() else {
            return MAX_IDLE;
        };

        let is_behind = next <= self.duration() && next < present;
        let has_waiters = !self.in_progress.is_empty() && self.live.now() < self.duration();
        if is_behind || has_waiters {
            return self.clock.until(next).unwrap_or(MAX_IDLE).min(MAX_IDLE);
        }
        MAX_IDLE
    }

    /// Queues a request to advance the clock by `span`. Concurrent requests are cumulative.
    pub(super) fn queue_advance(&mut self, span: Duration, reply: Reply<ClockState>) {
        if span == Duration::ZERO {
            reply.send(Ok(self.clock_state()));
            return;
        }

        let from = self
            .advances
            .last()
            .map_or(self.live.now(), |last| last.until);
        let until = from + span;
        if until > self.duration() {
            reply.send(Err(StoreError::BeyondEnd));
        } else {
            self.advances.push(Advance { until, reply });
        }
    }

    /// Advances simulated time by a bounded number of steps, then replies to any completed advance
    /// requests. The target time comes from the first pending advance request, or from the running
    /// clock if none is pending.
    pub(super) fn catch_up(&mut self) -> Result<(), CliError> {
        self.drop_abandoned_advances();
        let requested_time = self.advances.first().map(|advance| advance.until);
        let Some(target) = requested_time.or(self.clock.now()) else {
            return Ok(());
        };

        let target = target.min(self.duration());
        for _ in 0..STEPS_BETWEEN_REQUESTS {
            let step_end = self.live.next_event().map_or(target, |next| next + STEP);
            self.advance(step_end.min(target))?;
            if self.live.now() >= target {
                break;
            }
        }
        if self.live.now() >= self.duration() {
            // The clock stops at the end of the trial, so drain in-flight operations now or they
            // would hang forever.
            for batch in std::mem::take(&mut self.in_progress) {
                self.finish_batch(&batch)?;
                self.in_progress.push(batch);
            }
        }

        let now = self.live.now();
        if requested_time.is_some() {
            self.clock.skip_to(now);
        }
        let state = self.clock_state();
        for advance in self.advances.extract_if(.., |advance| advance.until <= now) {
            advance.reply.send(Ok(state));
        }
        Ok(())
    }

    /// Drops advance requests whose clients have disconnected. Requests are cumulative, so later
    /// requests' target times move earlier by the canceled amount.
    fn drop_abandoned_advances(&mut self) {
        let mut from = self.live.now();
        let mut canceled_time = Duration::ZERO;
        self.advances.retain_mut(|advance| {
            let remaining = advance.until.since(from);
            from = from.max(advance.until);
            if advance.reply.is_canceled() {
                canceled_time += remaining;
                return false;
            }
            advance.until = advance.until.earlier_by(canceled_time);
            true
        });
    }

    /// Advances time until every operation in `batch` completes or the client disconnects.
    pub(super) fn finish_batch(&mut self, batch: &Batch) -> Result<(), CliError> {
        for operation in &batch.operations {
            self.finish_operation(operation.record, batch)?;
        }
        Ok(())
    }

    /// Advances time until the operation at index `record` completes or the batch's client
    /// disconnects.
    pub(super) fn finish_operation(
        &mut self,
        record: usize,
        batch: &Batch,
    ) -> Result<(), CliError> {
        // Check for a disconnect on every iteration, since an operation can wait through hours of
        // simulated traffic (in a queue, for example).
        while !self.is_complete(record)
            && !batch.reply.is_canceled()
            && let Some(next) = self.live.next_event()
        {
            self.live.advance(next).map_err(CliError::user)?;
            self.record_operations();
        }
        Ok(())
    }

    /// Advances a manual clock to `until`. Does nothing if that time has passed or the clock isn't
    /// manual.
    pub(super) fn advance_if_manual(&mut self, until: Time) -> Result<(), CliError> {
        if self.clock.mode() == ClockMode::Manual {
            self.advance(until)?;
        }
        Ok(())
    }

    fn advance(&mut self, to: Time) -> Result<(), CliError> {
        self.live
            .advance(to.min(self.duration()))
            .map_err(CliError::user)
    }
}
