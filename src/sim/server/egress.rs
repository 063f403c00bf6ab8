//! Egress: the link of a location sends one value after another.

use edgelag_base::{Duration, Failure, LocationIx, Time};
use edgelag_model::cache::ReadResponse;

use crate::context::Context;
use crate::counters::{Segmented, weighted};
use crate::faults::Dropped;
use crate::message::Endpoints;
use crate::requests::{Phase, Response, SentValue};
use crate::server::station::Stations;
use crate::trial::sample::SampleWeightKey;

/// The sender of a value goes down before its link has sent it.
struct SenderDown {
    at: Time,
}

impl Stations<'_> {
    /// The bytes that each location has sent in the measured time.
    pub(crate) fn egress(&self) -> Vec<Segmented<u128>> {
        self.links.iter().map(|link| link.egress.clone()).collect()
    }

    /// Sends a value from one location to another. Returns the time until the link has sent it,
    /// which adds to the network delay. The value is lost if its sender goes down before.
    #[inline]
    pub(crate) fn send_value(
        &mut self,
        context: &Context,
        Endpoints { from, to }: Endpoints,
        value: SentValue,
    ) -> Result<Duration, Dropped> {
        if from == to || !self.is_enabled() {
            return Ok(Duration::ZERO);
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
        delay: Result<Option<Duration>, Dropped>,
        value: SentValue,
    ) -> Result<Option<Duration>, Dropped> {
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
    ) -> Result<Duration, SenderDown> {
        if value.is_absent {
            return Ok(Duration::ZERO);
        }
        let Some(link) = self.links.get_mut(from.index()) else {
            return Ok(Duration::ZERO);
        };

        let case = context.trial.case;
        let now = context.now();
        let bytes = context.trial.sizes[value.namespace].get(value.key);
        let weight_key = SampleWeightKey {
            namespace: value.namespace,
            key: value.key,
            thinning: value.thinning.into(),
        };
        if let Some(bandwidth) = case.bandwidth(from) {
            link.enqueue(
                context.trial,
                now,
                bandwidth.transmission_time(bytes),
                weight_key,
            );

            if let Some(faults) = &context.faults
                && let Some(at) = faults.next_outage(from, now)
                && at < link.busy_until
            {
                return Err(SenderDown { at });
            }
        }

        if (case.warmup..case.duration).contains(&now) {
            let weighted_bytes = weighted(bytes.as_u64(), weight_key.weight(context.trial, now));
            link.egress.record(now, |egress| *egress += weighted_bytes);
        }
        Ok(link.busy_until.max(now).since(now))
    }

    /// Sends the result of a read to the client. Returns the delay of the response, increased by
    /// the time until the link has sent it. If the location goes down before, the operation fails
    /// at that time.
    pub(crate) fn transfer_to_client(
        &mut self,
        context: &Context,
        from: LocationIx,
        response: &mut Response,
        thinning: u32,
        delay: Option<Duration>,
    ) -> Option<Duration> {
        let operation = &response.operation;
        let has_value = operation.phase == Phase::Reading && response.result.failure.is_none();
        if !has_value {
            return delay;
        }

        let value = SentValue {
            thinning,
            ..SentValue::new(operation.namespace, operation.key, response.result.version)
        };
        let transfer = match self.transfer(context, from, value) {
            Ok(transfer) => transfer,
            Err(SenderDown { at }) => {
                response.result = ReadResponse::failed(Failure::Unavailable, at);
                at.since(context.now())
            }
        };

        if transfer == Duration::ZERO {
            return delay;
        }
        Some(delay.unwrap_or_default() + transfer)
    }
}
