//! Servers and links as one kind of queue, with the load that a sample has measured.

use rand::RngExt;

use edgelag_base::dist::Dist;
use edgelag_base::{Bandwidth, Duration, Rng, StationIx};
use edgelag_model::case::{Case, Load};
use edgelag_model::faults::{FaultEffect, Schedule};
use edgelag_model::station::ServiceKind;

use crate::server::demand::{LinkDemand, StationDemand};

/// Servers that take requests in order of arrival.
pub(super) struct Queue<'a> {
    pub(super) servers: u32,
    classes: Vec<Class<'a>>,
    /// The factor by which permanent faults multiply service times.
    slowdown: f64,
    /// See [`Load::error`].
    error: f64,
}

/// Requests with the same distribution of service times.
struct Class<'a> {
    /// The requests per second of this class and of all earlier ones.
    cumulative_rate: f64,
    /// In seconds.
    mean: f64,
    /// `None` if all take the `mean`.
    times: Option<&'a Dist<Duration>>,
}

impl<'a> Queue<'a> {
    pub(super) fn for_servers(
        case: &'a Case,
        index: StationIx,
        demand: &StationDemand,
    ) -> Queue<'a> {
        let station = &case.stations[index];
        let mut queue = Queue::new(station.concurrency.unwrap_or(u32::MAX));

        let mut work = 0.0;
        let mut variance = 0.0;
        for (kind, requests) in ServiceKind::ALL.into_iter().zip(demand) {
            let mean = station.mean_service[kind as usize].unwrap_or(0.0);
            let rate = requests.sum / measured_seconds(case);
            queue.add_class(rate, mean, station.service.of(kind));
            work += requests.sum * mean;
            variance += requests.squares * mean * mean;
        }
        queue.error = variance.sqrt() / work;

        for fault in &case.faults {
            if let FaultEffect::Slow { at, factor, .. } = &fault.effect
                && at.contains(&station.at)
                && matches!(fault.schedule, Schedule::Always)
            {
                queue.slowdown *= factor;
            }
        }
        queue
    }

    pub(super) fn for_link(case: &Case, bandwidth: Bandwidth, demand: &LinkDemand) -> Queue<'a> {
        let LinkDemand { bits, sizes } = demand;
        let mut queue = Queue::new(1);
        queue.error = bits.squares.sqrt() / bits.sum;

        // The middles of the buckets must give the exact mean, or the load would be wrong.
        let of_buckets = sizes.buckets().map(|it| it.count as f64 * it.value as f64);
        let correction = bits.sum / of_buckets.sum::<f64>().max(1.0);
        for bucket in sizes.buckets() {
            let seconds = bucket.value as f64 * correction / bandwidth.as_bits_per_second();
            queue.add_class(bucket.count as f64 / measured_seconds(case), seconds, None);
        }
        queue
    }

    fn new(servers: u32) -> Queue<'a> {
        Queue {
            servers,
            classes: Vec::new(),
            slowdown: 1.0,
            error: 0.0,
        }
    }

    fn add_class(&mut self, rate: f64, mean: f64, times: Option<&'a Dist<Duration>>) {
        if rate > 0.0 {
            self.classes.push(Class {
                cumulative_rate: self.rate() + rate,
                mean,
                times,
            });
        }
    }

    /// Requests per second.
    pub(super) fn rate(&self) -> f64 {
        self.classes.last().map_or(0.0, |it| it.cumulative_rate)
    }

    pub(super) fn load(&self) -> Load {
        let mut busy = 0.0;
        let mut squares = 0.0;
        let mut earlier = 0.0;
        for class in &self.classes {
            let work = (class.cumulative_rate - earlier) * class.mean;
            let biased_mean = class
                .times
                .map(|it| it.length_biased_mean(Duration::MAX) / 1e9);
            busy += work;
            squares += work * biased_mean.unwrap_or(class.mean);
            earlier = class.cumulative_rate;
        }

        Load {
            busy: self.slowdown * busy,
            busy_in_incident: 0.0,
            service: self.slowdown * squares / busy,
            error: self.error,
        }
    }

    /// The requests after which the queue has forgotten that it began empty: five services of each
    /// server, and five times the relaxation time of a queue in heavy traffic, which grows as
    /// 1 / (1 − load)² (Whitt, Management Science 35, 1989).
    pub(super) fn settling_requests(&self) -> u64 {
        /// Heavy tails would need any number of requests.
        const MAX_VARIABILITY: f64 = 10.0;

        let load = self.load();
        let servers = f64::from(self.servers);
        let spare = 1.0 - load.busy / servers;
        let variability = (load.service * self.rate() / load.busy).min(MAX_VARIABILITY);
        (variability * (5.0 * servers + 10.0 / (spare * spare))) as u64
    }

    /// Draws the class of a request, and then its service time in seconds.
    pub(super) fn draw_service(&self, rng: &mut Rng) -> f64 {
        let position = rng.random::<f64>() * self.rate();
        let earlier = self
            .classes
            .partition_point(|it| it.cumulative_rate < position);
        let class = &self.classes[earlier];
        let drawn = class.times.map(|times| times.sample(rng).as_secs_f64());
        self.slowdown * drawn.unwrap_or(class.mean)
    }
}

pub(super) fn measured_seconds(case: &Case) -> f64 {
    case.duration.since(case.warmup).as_secs_f64()
}
