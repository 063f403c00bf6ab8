//! Servers, a link and a limit of a quota as one kind of queue, and its load in an interval.

use std::ops::Range;

use rand::RngExt;

use edgelag_base::dist::Dist;
use edgelag_base::{Bandwidth, Rate, Rng, Span, Time};
use edgelag_model::quota;
use edgelag_model::station::{ServiceKind, StationSpec, ample_servers};
use edgelag_stats::Histogram;

use crate::trial::demand::{ByKind, KINDS};

/// Servers that take requests in order of arrival.
pub(super) struct Queue<'a> {
    pub(super) servers: u32,
    pub(super) limit: QueueLimit,
    /// The service time for each kind of request; `None` for kinds that need no server.
    services: ByKind<Option<Service<'a>>>,
    /// The mean of each, in seconds.
    pub(super) means: ByKind<f64>,
    /// The highest ratio of the mean square of a service time to the square of its mean: 1 if it is
    /// constant, 2 if it is exponential.
    variability: f64,
}

/// When a request is refused.
#[derive(Clone, Copy, Debug)]
pub(super) enum QueueLimit {
    Unlimited,
    /// If this many wait.
    Requests(u32),
    /// If it would wait longer than this many seconds. Only a quota does that. Its queue is
    /// imagined, and delays nothing.
    Wait(f64),
}

enum Service<'a> {
    Constant,
    Drawn(&'a Dist<Span>),
    /// In ascending order.
    Counted(Vec<CumulativeCount>),
}

/// How many requests take at most a time.
#[derive(Clone, Copy, Debug)]
struct CumulativeCount {
    /// In seconds.
    time: f64,
    count: u64,
}

/// A time in which the load of a queue does not change.
#[derive(Clone, Debug)]
pub(super) struct Interval {
    pub(super) time: Range<Time>,
    /// Requests per second.
    pub(super) rates: ByKind<f64>,
    /// The factor by which faults multiply service times.
    pub(super) slowdown: f64,
    /// Whether the requests of each kind are lost as it begins, because their site goes down.
    pub(super) loses: ByKind<bool>,
}

impl Interval {
    /// The requests that arrive while the servers do one second of their normal work.
    pub(super) fn unslowed_rate(&self) -> f64 {
        self.rates.iter().sum::<f64>() * self.slowdown
    }

    /// The expected number of requests.
    pub(super) fn requests(&self) -> f64 {
        self.rates.iter().sum::<f64>() * self.seconds()
    }

    pub(super) fn seconds(&self) -> f64 {
        self.time.end.since(self.time.start).as_secs_f64()
    }
}

impl<'a> Queue<'a> {
    pub(super) fn for_servers(station: &'a StationSpec, servers: u32) -> Queue<'a> {
        let times = ServiceKind::ALL.map(|kind| station.service.of(kind));
        let variability = |times: &Dist<Span>| {
            times.length_biased_mean(Span::MAX) / times.clamped_mean(Span::MAX)
        };
        Queue {
            servers,
            limit: station
                .queue
                .map_or(QueueLimit::Unlimited, QueueLimit::Requests),
            services: times.map(|times| times.map(Service::Drawn)),
            means: times.map(|times| times.map_or(0.0, |times| times.mean() / 1e9)),
            variability: times
                .into_iter()
                .flatten()
                .map(variability)
                .fold(1.0, f64::max),
        }
    }

    /// A link that sends values of these sizes in bits. They all are of the first kind.
    pub(super) fn for_link(bandwidth: Bandwidth, sizes: &Histogram) -> Queue<'a> {
        let per_second = bandwidth.as_bits_per_second();
        let mut times = Vec::new();
        let mut count = 0;
        let mut sum = 0.0;
        let mut squares = 0.0;
        for bucket in sizes.buckets() {
            let bits = bucket.value as f64;
            count += bucket.count;
            sum += bucket.count as f64 * bits;
            squares += bucket.count as f64 * bits * bits;
            times.push(CumulativeCount { time: bits, count });
        }

        // The middles of the buckets must give the exact mean, or the load would be wrong.
        let exact = sizes.sum() as f64;
        for step in &mut times {
            step.time *= exact / sum.max(1.0) / per_second;
        }

        let mut services = [const { None }; KINDS];
        services[0] = Some(Service::Counted(times));
        Queue {
            servers: 1,
            limit: QueueLimit::Unlimited,
            services,
            means: [exact / count.max(1) as f64 / per_second; KINDS],
            variability: (squares * count as f64 / (sum * sum)).max(1.0),
        }
    }

    /// A limit of a quota, as [`Quota`](quota::Quota) applies it.
    pub(super) fn for_quota(rate: Rate) -> Queue<'a> {
        let service = 1.0 / rate.as_per_second();
        Queue {
            servers: 1,
            limit: QueueLimit::Wait((quota::BURST.as_secs_f64() - service).max(0.0)),
            services: [const { Some(Service::Constant) }; KINDS],
            means: [service; KINDS],
            variability: 1.0,
        }
    }

    /// The seconds of work in this many requests of each kind.
    pub(super) fn work(&self, requests: &ByKind<f64>) -> f64 {
        let kinds = requests.iter().zip(&self.means);
        kinds.map(|(requests, mean)| requests * mean).sum()
    }

    /// The share of the work of one interval that is not lost as the `next` begins.
    pub(super) fn surviving_share(&self, earlier: &Interval, next: &Interval) -> f64 {
        if !next.loses.contains(&true) {
            return 1.0;
        }
        let kept = std::array::from_fn(|kind| f64::from(!next.loses[kind]) * earlier.rates[kind]);
        self.work(&kept) / self.work(&earlier.rates).max(f64::MIN_POSITIVE)
    }

    /// The mean number of servers that the load of an interval needs.
    pub(super) fn offered(&self, interval: &Interval) -> f64 {
        self.work(&interval.rates) * interval.slowdown
    }

    /// Whether requests practically never wait in an interval, or a quota never rejects one.
    pub(super) fn is_quiet(&self, interval: &Interval) -> bool {
        self.has_room_for(self.offered(interval))
    }

    /// Whether the queue is [quiet](Self::is_quiet) under a load that needs this many servers on
    /// average.
    pub(super) fn has_room_for(&self, offered: f64) -> bool {
        if offered == 0.0 {
            return true;
        }
        match self.limit {
            QueueLimit::Wait(longest) => {
                let burst = 1.0 + longest / self.means[0];
                ample_servers(offered * burst) <= burst
            }
            _ => ample_servers(offered) <= f64::from(self.servers),
        }
    }

    /// The requests after which the queue has forgotten how it began an interval: five services of
    /// each server, and five times the relaxation time of a queue in heavy traffic, which grows as
    /// 1 / (1 − load)² (Whitt, Management Science 35, 1989).
    pub(super) fn settling_requests(&self, interval: &Interval) -> f64 {
        /// Reached within 1 % of the capacity, where the load is hardly known better than that.
        const MAX_RELAXATION: f64 = 200_000.0;
        /// Heavy tails would need any number of requests.
        const MAX_VARIABILITY: f64 = 10.0;

        let servers = f64::from(self.servers);
        let spare = 1.0 - self.offered(interval) / servers;
        let variability = self.variability.min(MAX_VARIABILITY);
        let relaxation = (10.0 * variability / (spare * spare)).min(MAX_RELAXATION);
        5.0 * variability * servers + relaxation
    }

    /// Draws the kind of a request of an interval, and then its normal service time in seconds.
    pub(super) fn draw_service(&self, interval: &Interval, rng: &mut Rng) -> f64 {
        let mut position = rng.random::<f64>() * interval.rates.iter().sum::<f64>();
        let mut kind = 0;
        while kind + 1 < KINDS && position >= interval.rates[kind] {
            position -= interval.rates[kind];
            kind += 1;
        }

        match &self.services[kind] {
            None => 0.0,
            Some(Service::Constant) => self.means[kind],
            Some(Service::Drawn(times)) => times.sample(rng).as_secs_f64(),
            Some(Service::Counted(times)) => {
                let Some(last) = times.last() else {
                    return 0.0;
                };
                let rank = rng.random_range(0..last.count);
                times[times.partition_point(|step| step.count <= rank)].time
            }
        }
    }
}
