//! Estimates the queueing delay that sampled requests would see under full traffic.
//!
//! A trial that simulates 1 request in 200 puts too little load on a server to form a queue. Two
//! models account for the missing traffic, and each request gets the longer of their two waits:
//!
//! - A fluid [`Backlog`] models overload. Each request adds its work times its sample weight.
//! - A [`ShadowQueue`] models random waits and rejections by running synthetic traffic at the
//!   estimated load.
//!
//! Timeouts, retries, and failed cache fills feed back into both models. Because the load estimate
//! is noisy, trials alternate between an optimistic and a pessimistic bias to bracket the true
//! result.

mod backlog;
mod estimator;
mod quorum_waits;
mod shadow;

use std::collections::VecDeque;
use std::ops::Range;

use rand::RngExt;

use edgelag_base::{Duration, NamespaceIx, Rng, RngStream, Time};
use edgelag_model::case::{Case, Load, QueueBias, QueueRules, QueueSize, Resource};
use edgelag_model::faults::FaultEffect;
use edgelag_model::station::{Balance, ServerRole, StationOwner, ample_servers};
use edgelag_model::workload::OpKind;

use crate::server::sampled_queue::backlog::{Backlog, Conditions};
use crate::server::sampled_queue::quorum_waits::RandomWait;
use crate::server::sampled_queue::shadow::{STEPS_PER_VISIT, ServiceMix, ShadowQueue, Traffic};
use crate::trial::Trial;
use crate::trial::sample::SampleWeightKey;

pub(super) use quorum_waits::QuorumWaits;
pub(super) use shadow::Service;

/// The queueing model for one link in a sampled trial, or for the machines of a station that the same
/// faults hit.
pub(super) struct SampledQueue<'a> {
    trial: &'a Trial<'a>,
    resource: Resource,
    size: QueueSize<'a>,
    machines: Range<u32>,
    /// Sorted by load, busiest first.
    groups: Vec<MachineGroup>,
    mix: ServiceMix<'a>,
    slowdowns: Slowdowns,
    /// The largest burst, in requests, that a replication log or purge can enqueue ahead of an
    /// arrival. Zero in optimistic trials, on links, and if the burst is too large to model.
    max_burst: f64,
    /// The catch-up write in service, if any.
    pub(super) background: Option<Service<'a>>,
    /// `None` before the first request.
    last_arrival: Option<Time>,
    /// The part of the latest gap between sampling windows that hasn't been extrapolated yet, in
    /// seconds. It will be extrapolated from the current window's load.
    pending_gap: f64,
    /// Until this time, requests that a fault held up may arrive all at once.
    burst_until: Time,
    peak_utilization: f64,
    rng: Rng,
}

/// A range of machines whose loads are similar enough to share one backlog.
struct MachineGroup {
    machines: Range<u32>,
    backlog: Backlog,
    /// The group's shadow queues: at least one, and at most one per machine. Machines share queues
    /// if the group has more than `MAX_SHADOWS` machines, or if the step budget can't keep a queue
    /// per machine in sync with simulated time.
    shadows: Vec<ShadowQueue>,
}

/// The wait and queue length that an admitted request sees.
#[derive(Clone, Copy, Default)]
pub(super) struct Admission {
    pub(super) wait: Duration,
    pub(super) queue_length: u64,
}

impl<'a> SampledQueue<'a> {
    pub(super) fn new(
        trial: &'a Trial<'a>,
        rules: &QueueRules,
        resource: Resource,
        machines: Range<u32>,
    ) -> SampledQueue<'a> {
        let size = trial.case.queue_size(resource);
        let cluster_size = cluster_size(trial.case, resource);
        SampledQueue {
            trial,
            resource,
            size,
            groups: MachineGroup::partition(trial, size, &machines, cluster_size),
            mix: ServiceMix::default(),
            slowdowns: Slowdowns::new(trial, resource, machines.start),
            max_burst: match QueueBias::for_trial(trial.number) {
                QueueBias::Pessimistic => rules.tolerated_burst(resource),
                QueueBias::Optimistic => 0.0,
            },
            background: None,
            last_arrival: None,
            pending_gap: 0.0,
            burst_until: Time::MIN,
            peak_utilization: 0.0,
            rng: rng_stream(trial, resource, machines.start).rng(),
            machines,
        }
    }

    /// Tries to admit a request at the machine that owns its key. Returns `None` if the queue is
    /// full.
    ///
    /// Pass `peers` if the request may also queue at other replicas, so that its waits can be
    /// correlated.
    pub(super) fn admit(
        &mut self,
        now: Time,
        service: Service<'a>,
        weight_key: SampleWeightKey,
        peers: Option<&mut QuorumWaits>,
    ) -> Option<Admission> {
        let Some(elapsed) = self.advance_to(now) else {
            return Some(Admission::default());
        };

        let weight = weight_key.queue_weight(self.trial, now, service.is_write);
        self.mix.record(service, weight.max(f64::MIN_POSITIVE));
        let conditions = self.conditions(now);

        let sharding = self.size.sharding;
        let keys = weight_key.stratum(self.trial, now);
        let even_work = weight * service.mean / self.servers();
        let machine = sharding.machine_for(weight_key.key);
        let target_group = self
            .groups
            .partition_point(|group| group.machines.end <= machine);

        // A sampled key represents its whole stratum, so the request adds load to other machines
        // too.
        let mut fluid_wait = None;
        for (
            index,
            MachineGroup {
                machines, backlog, ..
            },
        ) in self.groups.iter_mut().enumerate()
        {
            let work = even_work * sharding.relative_load_among(&keys, machines, &self.machines);
            backlog.observe(elapsed, work, conditions);
            let wait = backlog.wait();
            if index == target_group {
                fluid_wait = wait;
            }
            if let Some(wait) = wait {
                backlog.add(work * self.slowdowns.factor_at(now + from_seconds(wait)));
            }
        }

        let busiest = self.groups[0].backlog.utilization;
        self.peak_utilization = self.peak_utilization.max(busiest.lower_bound());

        let fluid_wait = fluid_wait?;
        let (shadow_wait, shadow_length) =
            self.visit_shadow(now, target_group, machine, conditions.slowdown)?;
        let random_wait = match (peers, QueueBias::for_trial(self.trial.number)) {
            (Some(peers), QueueBias::Pessimistic) => peers.correlate(weight_key, shadow_wait),
            _ => shadow_wait.seconds,
        };

        let fluid_length = fluid_wait / self.seconds_per_request(conditions.slowdown);
        Some(Admission {
            wait: from_seconds(random_wait.max(fluid_wait)),
            queue_length: shadow_length.max(fluid_length as u64),
        })
    }

    /// Returns how long the busiest machine takes to finish a background request using only spare
    /// capacity.
    pub(super) fn background_time(
        &self,
        now: Time,
        service: Service,
        weight_key: SampleWeightKey,
    ) -> Duration {
        /// A floor on spare capacity. Without it, a request that starts during an overload would
        /// run long after the overload ends.
        const MIN_SPARE_CAPACITY: f64 = 0.02;

        let MachineGroup {
            machines, backlog, ..
        } = &self.groups[0];
        let keys = weight_key.stratum(self.trial, now);
        let relative_load = self
            .size
            .sharding
            .relative_load_among(&keys, machines, &self.machines);
        let requests = weight_key.concurrent_weight(self.trial, now) as f64 * relative_load;
        let work = requests * service.mean * self.slowdowns.factor_at(now) / self.servers();

        let idle_time = now.since(self.last_arrival.unwrap_or(now)).as_secs_f64();
        let wait = (backlog.wait().unwrap_or(0.0) - idle_time).max(0.0);
        from_seconds(wait + work / (1.0 - backlog.utilization.value).max(MIN_SPARE_CAPACITY))
    }

    /// Returns the factor by which faults stretch a service that starts at `time`.
    pub(super) fn slowdown_at(&self, time: Time) -> f64 {
        self.slowdowns.factor_at(time)
    }

    fn servers(&self) -> f64 {
        self.size.concurrency * self.machines.len() as f64
    }

    /// Announces a burst, which the load estimate would be too slow to tell from sampling noise.
    pub(super) fn expect_burst(&mut self, now: Time) {
        /// The longest trip to a coordinator, and from there to a replica.
        const ARRIVAL_TIME: Duration = Duration::from_millis(400);

        self.burst_until = now + ARRIVAL_TIME;
    }

    /// Drops all queued work after a crash.
    pub(super) fn clear(&mut self) {
        self.background = None;
        for group in &mut self.groups {
            group.backlog.clear();
            group.shadows.iter_mut().for_each(ShadowQueue::clear);
        }
    }

    /// Returns the busiest machine's load over the trial so far.
    pub(super) fn load(&self) -> Load {
        let lifetime = self.groups[0].backlog.estimator.lifetime;
        Load {
            busy: self.size.concurrency * lifetime.rate(),
            peak_busy: self.size.concurrency * self.peak_utilization,
            service: self.mix.length_biased_mean(),
            relative_error: lifetime.standard_error() / lifetime.rate(),
        }
    }

    /// Advances to an arrival at `now` and returns the seconds since the previous arrival. The
    /// result excludes any gap between sampling windows; the backlog is extrapolated across the gap
    /// instead.
    ///
    /// Returns `None` during a gap and during the cache warm-up that follows it.
    fn advance_to(&mut self, now: Time) -> Option<f64> {
        let warm_up = self.trial.queue_warm_up(now)?;
        let previous = self.last_arrival.replace(now).unwrap_or(warm_up.start);

        if previous < warm_up.start {
            // The load drifts under a daily curve, so extrapolate each half of the gap from the
            // nearer window.
            let gap = warm_up.start.since(previous).as_secs_f64();
            self.pending_gap = if self.trial.case.has_daily_curve() {
                gap / 2.0
            } else {
                0.0
            };
            for MachineGroup { backlog, .. } in &mut self.groups {
                backlog.skip(gap - self.pending_gap);
                backlog.estimator.restart();
            }
        } else if self.pending_gap > 0.0 && now >= warm_up.end {
            let gap = std::mem::take(&mut self.pending_gap);
            for group in &mut self.groups {
                group.backlog.skip(gap);
            }
        }

        Some(now.since(previous.max(warm_up.start)).as_secs_f64())
    }

    fn conditions(&mut self, now: Time) -> Conditions {
        self.slowdowns.prune_expired(now);
        let slowdown = self.slowdowns.factor_at(now);
        Conditions {
            traffic: self.trial.case.peak_factor_at(now),
            slowdown,
            is_burst: now <= self.burst_until,
            limit: self.size.slots.map_or(f64::INFINITY, |slots| {
                f64::from(slots) * self.seconds_per_request(slowdown)
            }),
        }
    }

    /// Returns the mean time between departures from a saturated machine.
    fn seconds_per_request(&self, slowdown: f64) -> f64 {
        slowdown * self.mix.mean() / self.size.concurrency
    }

    /// Advances a machine's shadow queue to `now` and returns the wait and queue length, or `None`
    /// if the queue is full.
    fn visit_shadow(
        &mut self,
        now: Time,
        group: usize,
        machine: u32,
        slowdown: f64,
    ) -> Option<(RandomWait, u64)> {
        // Draw a burst size, then the request's position within the burst.
        let requests_ahead = self.max_burst * self.rng.random::<f64>() * self.rng.random::<f64>();
        let extra_work = requests_ahead * self.seconds_per_request(slowdown);

        let MachineGroup {
            backlog, shadows, ..
        } = &mut self.groups[group];
        let index = machine as usize % shadows.len();
        let shadow = &mut shadows[index];

        let utilization = backlog.shadow_utilization();
        if ample_servers(utilization * self.size.concurrency) + self.max_burst
            <= self.size.concurrency
        {
            shadow.clear();
        } else {
            let background = self.background.filter(|write| write.mean > 0.0);
            shadow.advance(
                now,
                &Traffic {
                    utilization,
                    mix: &self.mix,
                    slowdown,
                    background,
                },
                &mut self.rng,
            );
        }

        let wait = RandomWait {
            resource: self.resource,
            at: now,
            utilization,
            seconds: shadow.wait(extra_work)?,
        };
        Some((wait, shadow.length()))
    }
}

impl MachineGroup {
    /// Groups `machines` by load. `Balance::Ranked` yields groups of 1, 1, 2, 4, … machines, and
    /// any other balance yields a single group.
    fn partition(
        trial: &Trial,
        size: QueueSize,
        machines: &Range<u32>,
        cluster_size: f64,
    ) -> Vec<MachineGroup> {
        const MAX_SHADOWS: u32 = 64;

        let case = trial.case;
        let is_steady = case.faults.is_empty() && !case.has_incidents() && !case.has_daily_curve();
        let weight = case.max_typical_weights().reads.arithmetic;
        let mut groups = Vec::new();
        let mut start = machines.start;
        while start < machines.end {
            let end = match size.sharding.balance {
                Balance::Ranked => (2 * start - machines.start).clamp(start + 1, machines.end),
                Balance::Even | Balance::Scattered => machines.end,
            };
            let shadow_budget = f64::from(end - start) * (STEPS_PER_VISIT / weight).min(1.0);
            let shadow = ShadowQueue::new(size.concurrency as u32, size.slots);
            groups.push(MachineGroup {
                machines: start..end,
                backlog: Backlog::new(QueueBias::for_trial(trial.number), is_steady, cluster_size),
                shadows: vec![shadow; (shadow_budget as u32).clamp(1, MAX_SHADOWS) as usize],
            });
            start = end;
        }
        groups
    }
}

/// The time range and service time multiplier of each slowdown fault at a machine, sorted by start
/// time.
struct Slowdowns(VecDeque<(Range<Time>, f64)>);

impl Slowdowns {
    fn new(trial: &Trial, resource: Resource, machine: u32) -> Slowdowns {
        let mut slowdowns = Vec::new();
        for occurrence in &trial.faults {
            if let Resource::Servers(station) = resource
                && let FaultEffect::Slow {
                    at,
                    factor,
                    machines,
                    ..
                } = &trial.case.faults[usize::from(occurrence.fault)].effect
                && at.contains(&trial.case.stations[station].at)
                && machines.is_none_or(|count| {
                    let owner = trial.case.stations[station].owner;
                    machine < count
                        && matches!(owner, StationOwner::Namespace(_, ServerRole::Replicas))
                })
            {
                slowdowns.push((occurrence.from..occurrence.until, *factor));
            }
        }
        slowdowns.sort_by_key(|(times, _)| times.start);
        Slowdowns(slowdowns.into())
    }

    fn prune_expired(&mut self, now: Time) {
        while self.0.front().is_some_and(|(times, _)| times.end <= now) {
            self.0.pop_front();
        }
    }

    fn factor_at(&self, time: Time) -> f64 {
        let started = self.0.iter().take_while(|(times, _)| times.start <= time);
        started
            .filter(|(times, _)| time < times.end)
            .map(|(_, factor)| factor)
            .product()
    }
}

/// Returns how many requests to `resource` come from the same arrival as a random one, at least 1.
///
/// An update's get and put, and a flow's steps, are sampled together. Counting them as independent
/// would mistake the extra noise for an overload.
fn cluster_size(case: &Case, resource: Resource) -> f64 {
    let serves = |namespace: NamespaceIx| match resource {
        Resource::Servers(station) => case.stations[station].serves(namespace),
        Resource::Link(_) | Resource::Quota(..) => true,
    };
    let requests_in = |kind| if kind == OpKind::Update { 2.0 } else { 1.0 };

    let (mut total_rate, mut weighted_size) = (0.0, 0.0);
    for group in case
        .client_groups
        .iter()
        .filter(|group| serves(group.namespace))
    {
        let flow_size: Option<f64> = group.step.map(|step| {
            let steps = case.flows[step.flow].steps.iter();
            let served = steps.filter(|step| serves(step.namespace));
            served.map(|step| requests_in(step.kind)).sum()
        });
        for kind in OpKind::ALL {
            let rate = group.operations_per_second() * group.mix.fraction(kind) * requests_in(kind);
            total_rate += rate;
            weighted_size += rate * flow_size.unwrap_or(requests_in(kind));
        }
    }
    f64::max(weighted_size / total_rate, 1.0)
}

fn from_seconds(seconds: f64) -> Duration {
    Duration::from_secs_f64(seconds)
}

fn rng_stream(trial: &Trial, resource: Resource, first_machine: u32) -> RngStream {
    let (stream, at) = match resource {
        Resource::Servers(station) => {
            let station = &trial.case.stations[station];
            let owner = match station.owner {
                StationOwner::Location => trial.rng_stream,
                StationOwner::Namespace(index, role) => trial
                    .stream(&trial.case.namespaces[index])
                    .substream(role as u64),
            };
            (owner.named("servers"), station.at)
        }
        Resource::Link(at) => (trial.rng_stream.named("link"), at),
        Resource::Quota(..) => unreachable!("a quota has no queue"),
    };
    let stream = stream.substream(trial.streams.location(at));
    match first_machine {
        0 => stream,
        _ => stream.substream(first_machine.into()),
    }
}
