//! Egress: the link of a location sends one value after another.

use edgelag_base::{Bytes, Failure, LocationIx, Span, Time};
use edgelag_model::cache::Snapshot;

use crate::context::Context;
use crate::faults::Dropped;
use crate::message::Endpoints;
use crate::requests::{Phase, Response, SentValue};
use crate::server::station::{Station, Stations};
use crate::trial::congestion::Resource;

/// The sender of a value goes down before its link has sent it.
struct SenderDown {
    at: Time,
}

impl Station<'_> {
    /// Adds this many copies of a value to the demand on the link of a sampled trial. Returns when
    /// the link begins to send it.
    fn take_sampled_value(&mut self, at: LocationIx, now: Time, size: Bytes, copies: u64) -> Time {
        let trial = self.trial;
        let bits = size.as_u64().saturating_mul(8);
        self.demand
            .sizes
            .record_times(bits, self.weight(copies, now));
        if let Some(full_load) = &trial.full_load {
            let amount = bits.saturating_mul(copies);
            self.demand.bits.count(&full_load.grid, now, 0, amount);
        }

        // Values have no random streams, but their times tell them apart.
        let rng_stream = trial.rng_stream.substream(trial.streams.location(at));
        let course = trial.course_of(Resource::Link(at));
        let turn = course.and_then(|course| trial.draw_turn(course, now, rng_stream));
        now + turn.map_or(Span::ZERO, |turn| turn.wait)
    }
}

impl Stations<'_> {
    /// Sends a value from one location to another. Returns the time until the link has sent it,
    /// which adds to the network delay. The value is lost if its sender goes down before.
    #[inline]
    pub(crate) fn send_value(
        &mut self,
        context: &Context,
        Endpoints { from, to }: Endpoints,
        value: SentValue,
    ) -> Result<Span, Dropped> {
        if from == to || !self.exists_at(from) {
            return Ok(Span::ZERO);
        }
        self.transfer(context, from, value)
            .map_err(|SenderDown { .. }| Dropped)
    }

    /// Sends a value with a message, and adds the time of [`Stations::send_value`] to the message's
    /// delay. A message within one location has no delay and does not use the link.
    #[inline]
    pub(crate) fn add_transfer(
        &mut self,
        context: &Context,
        ends: Endpoints,
        delay: Result<Option<Span>, Dropped>,
        value: SentValue,
    ) -> Result<Option<Span>, Dropped> {
        let Some(delay) = delay? else {
            return Ok(None);
        };
        let transfer = self.send_value(context, ends, value)?;
        Ok(Some(delay + transfer))
    }

    /// Sends a value to another location or to a client. Returns the time until the link has sent
    /// it.
    fn transfer(
        &mut self,
        context: &Context,
        from: LocationIx,
        value: SentValue,
    ) -> Result<Span, SenderDown> {
        if value.is_absent {
            return Ok(Span::ZERO);
        }
        let Some(station) = self.at(from) else {
            return Ok(Span::ZERO);
        };

        let now = context.now();
        let bytes = context.trial.sizes[value.namespace].get(value.key);
        let copies =
            context.trial.key_weight(value.namespace, value.key) * u64::from(value.thinning);
        if let Some(bandwidth) = station.spec.bandwidth {
            let begins = if context.trial.full_load.is_some() {
                station.take_sampled_value(from, now, bytes, copies)
            } else {
                station.link_free.max(now)
            };
            station.link_free = begins + bandwidth.transmission_time(bytes);
            if let Some(faults) = &context.faults
                && let Some(at) = faults.goes_down(from, now)
                && at < station.link_free
            {
                return Err(SenderDown { at });
            }
        }

        let weight = station.weight(copies, now);
        station.tally.count_egress(bytes.as_u64(), now, weight);
        Ok(station.link_free.max(now).since(now))
    }

    /// Sends the result of a read to the client. Returns the delay of the answer, increased by the
    /// time until the link has sent it. If the location goes down before, the operation fails at
    /// that time.
    pub(crate) fn transfer_to_client(
        &mut self,
        context: &Context,
        from: LocationIx,
        response: &mut Response,
        thinning: u32,
        delay: Option<Span>,
    ) -> Option<Span> {
        let operation = &response.operation;
        let has_value = operation.phase == Phase::Reading && response.snapshot.failure.is_none();
        if !has_value {
            return delay;
        }

        let value = SentValue {
            thinning,
            ..SentValue::new(
                operation.namespace,
                operation.key,
                response.snapshot.version,
            )
        };
        let transfer = match self.transfer(context, from, value) {
            Ok(transfer) => transfer,
            Err(SenderDown { at }) => {
                response.snapshot = Snapshot::failed(Failure::Unavailable, at);
                at.since(context.now())
            }
        };

        if transfer == Span::ZERO {
            return delay;
        }
        Some(delay.unwrap_or_default() + transfer)
    }
}
