//! Queue state for a location's egress link.

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::case::{QueueRules, Resource};

use crate::counters::{Segmented, Transient, Transients};
use crate::server::sampled_queue::{SampledQueue, Service};
use crate::trial::Trial;
use crate::trial::sample::SampleWeightKey;

pub(super) struct Link<'a> {
    /// When the link finishes transmitting the last queued value.
    pub(super) busy_until: Time,
    /// When the link was last idle. Not updated in a sampled trial.
    busy_since: Time,
    /// The windows in which the link was never idle.
    pub(super) transients: Transients,
    /// Bytes sent during the measurement window.
    pub(super) egress: Segmented<u128>,
    /// `None` unless the trial is sampled and the bandwidth is limited.
    pub(super) sampled: Option<SampledQueue<'a>>,
}

impl<'a> Link<'a> {
    /// Creates an idle link. `rules` is `Some` only in sampled trials.
    pub(super) fn new(
        trial: &'a Trial<'a>,
        rules: Option<&QueueRules>,
        at: LocationIx,
    ) -> Link<'a> {
        let rules = trial.case.bandwidth(at).and(rules);
        Link {
            busy_until: Time::MIN,
            busy_since: Time::MIN,
            transients: Transients::default(),
            egress: Segmented::new(0, &trial.grid),
            sampled: rules.map(|rules| SampledQueue::new(trial, rules, Resource::Link(at), 0..1)),
        }
    }

    /// Queues a value for transmission and updates `busy_until`.
    pub(super) fn enqueue(
        &mut self,
        trial: &Trial,
        now: Time,
        transmission_time: Duration,
        weight_key: SampleWeightKey,
    ) {
        let start = if let Some(queue) = &mut self.sampled {
            // Bucket values into request classes by transmission time. Each class spans a factor of
            // √2.
            let class = (u128::from(transmission_time.as_nanos()).pow(2) + 1).ilog2() as usize;
            let service = Service {
                class,
                is_write: false,
                mean: transmission_time.as_secs_f64(),
                times: None,
            };
            now + queue
                .admit(now, service, weight_key, None)
                .unwrap_or_default()
                .wait
        } else if now < trial.case.plan.queues_start_at || self.busy_until <= now {
            self.busy_since = now;
            now
        } else {
            let times = self.busy_since..now;
            self.transients
                .note(trial.plateaus, Transient::LinkBacklog, times);
            self.busy_until
        };
        self.busy_until = start + transmission_time;
    }
}
