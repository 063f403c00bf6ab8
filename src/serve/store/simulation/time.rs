//! Lets simulated time pass, in steps so short that the thread notices requests, and clients that
//! have left.

use std::time::Duration as StdDuration;

use edgelag_base::{Duration, Time};
use edgelag_cli::failure::CliError;

use super::{Advance, Batch, Simulation};
use crate::clock::ClockMode;
use crate::store::client::{ClockState, Reply};
use crate::store::error::StoreError;

/// How long the simulation may fall behind a running clock while no operation is in progress.
const MAX_IDLE: StdDuration = StdDuration::from_millis(100);
/// A step simulates the next event, and those within this time after it.
const STEP: Duration = Duration::from_millis(10);
/// The number of steps before the next request is handled.
const STEPS_BETWEEN_REQUESTS: u32 = 100;

impl Simulation<'_> {
    pub(super) fn duration(&self) -> Time {
        self.scenario.case.duration
    }

    pub(super) fn clock_state(&self) -> ClockState {
        ClockState {
            now: self.live.now().as_secs_f64(),
            pace: self.clock.mode(),
        }
    }

    /// How long the thread may wait for the next request.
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

    /// Accepts a request to advance. Simultaneous requests add up.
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

    /// Simulates a part of the time that the clock or a request has moved ahead.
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
            // Time stops here, so operations in progress would never end.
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

    /// The time that an abandoned request has not used yet never passes.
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

    /// Moves time forward until the operations of a batch have ended, or their client has left.
    pub(super) fn finish_batch(&mut self, batch: &Batch) -> Result<(), CliError> {
        for operation in &batch.operations {
            self.finish_operation(operation.record, batch)?;
        }
        Ok(())
    }

    /// As [`Simulation::finish_batch`], for one operation of the batch.
    pub(super) fn finish_operation(
        &mut self,
        record: usize,
        batch: &Batch,
    ) -> Result<(), CliError> {
        // An operation can wait for hours of simulated traffic, for example in a queue.
        while !self.is_complete(record)
            && !batch.reply.is_canceled()
            && let Some(next) = self.live.next_event()
        {
            self.live.advance(next).map_err(CliError::user)?;
            self.record_operations();
        }
        Ok(())
    }

    /// Moves a manual clock to a time, unless it is there.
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
