//! Models transmission delay on a location's egress link, which sends one value at a time.

use edgelag_base::{Duration, Failure, LocationIx, Time};
use edgelag_model::cache::ReadResponse;

use crate::context::Context;
use crate::counters::{Merge, Segmented, Transients, weighted};
use crate::faults::Dropped;
use crate::request::message::Endpoints;
use crate::request::{Phase, Response, SentValue};
use crate::server::station::Stations;
use crate::trial::sample::SampleWeightKey;

/// The error returned when the sender crashes mid-transmission.
struct SenderDown {
    at: Time,
}

impl Stations<'_> {
    /// Returns the bytes sent per location during the measurement window.
    pub(crate) fn egress(&self) -> Vec<Segmented<u128>> {
        self.links.iter().map(|link| link.egress.clone()).collect()
    }

    pub(crate) fn link_transients(&self) -> Transients {
        let mut transients = Transients::default();
        for link in &self.links {
            transients.merge(&link.transients);
        }
        transients
    }

    /// Sends a value between locations and returns its queueing and transmission time, which adds
    /// to the network delay. Fails if the sender crashes first.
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

    /// Sends `value` as a message payload and adds its transfer time (see [`Stations::send_value`])
    /// to `delay`. A local message has a delay of `None` and bypasses the link.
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

    /// Queues a value on `from`'s egress link and returns the time until it's fully transmitted.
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

        if (case.plan.warmup..case.plan.duration).contains(&now) {
            let weighted_bytes = weighted(bytes.as_u64(), weight_key.weight(context.trial, now));
            link.egress.record(now, |egress| *egress += weighted_bytes);
        }
        Ok(link.busy_until.max(now).since(now))
    }

    /// Sends a read's value to the client and returns `delay` plus the transfer time. If the
    /// location crashes before the transfer completes, the read fails at the time of the crash.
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
