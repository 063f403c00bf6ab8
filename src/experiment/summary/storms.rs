//! Detects loads at which a random queue spike can start a storm of retries or hedged reads.
//!
//! Once a machine's queue outlasts the client timeout, every request on it is retried, while the
//! abandoned attempts still use the server. With three retries, 50% utilization becomes 200%, and
//! the queue never drains (a metastable failure). A hedge is a retry that doesn't wait for the timeout.
//!
//! No storm can last if the machines could take all retries and hedges at once. Otherwise, the spike
//! may come only once an hour, so short trials miss it, and sampled trials don't reproduce spikes at
//! all. We therefore estimate the risk from queueing theory. The estimate errs on the high side, often
//! by a factor of 100.

use edgelag_base::dist::PointMass;
use edgelag_base::math::pow;
use edgelag_base::{Duration, StationIx};
use edgelag_model::case::{
    Case, ClientGroup, MetricKey, QueueImpact, Resource, Stage, Stat, UnmodeledQueue,
};
use edgelag_model::conflicts::Retries;
use edgelag_model::faults::{FaultEffect, LinkImpairment};
use edgelag_model::hedge_delay::HedgeAfter;
use edgelag_model::station::{ServiceKind, StationSpec, long_wait_probability};
use edgelag_model::workload::OpKind;
use edgelag_plan::load_conditions::{has_capacity_for_hedges, peak_loads, worst_slowdown};
use edgelag_plan::offered_load::max_machine_rate;

use super::CaseSummary;
use super::scope_table::NANOS_PER_SECOND;
use crate::scope::Scope;

/// The kinds of work that a read can cause.
const READ_KINDS: [ServiceKind; 3] = [
    ServiceKind::ReplicaRead,
    ServiceKind::Hit,
    ServiceKind::Fill,
];

/// Machines on which a storm could start without the trials showing it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Storm {
    pub station: StationIx,
    pub cause: StormCause,
}

/// The extra requests that tip the machines into overload.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StormCause {
    Retries,
    Hedges,
}

impl StormCause {
    /// Returns the highest estimate of storms per second that we ignore.
    ///
    /// The estimate assumes that the extra requests return to the same machine. Retries do, but most
    /// hedges go elsewhere. For those, only ask whether a full trial could have had a storm.
    fn negligible_rate(self, case: &Case) -> f64 {
        const SECONDS_PER_YEAR: f64 = 365.0 * 24.0 * 3600.0;
        const STORMS_PER_TRIAL: f64 = 0.01;

        let per_trial = STORMS_PER_TRIAL / case.plan.duration.as_secs_f64();
        match self {
            StormCause::Retries => 1.0 / SECONDS_PER_YEAR,
            StormCause::Hedges => per_trial.max(1.0 / SECONDS_PER_YEAR),
        }
    }
}

impl Storm {
    /// Returns the queue that a sample can't reproduce because of this storm. Unlike a retry storm,
    /// which may be a year away, a storm of hedges is one that a full trial could have had.
    pub(super) fn unmodeled_queue(self, case: &Case) -> Option<UnmodeledQueue> {
        (self.cause == StormCause::Hedges && case.plan.sample.is_some()).then(|| UnmodeledQueue {
            name: case.resource_name(Resource::Servers(self.station)),
            reason: "in a storm of hedged reads".to_owned(),
            reach: QueueImpact::Traffic,
        })
    }
}

/// Returns the storms that the stations risk at the load that they had in some checked phase.
pub(super) fn possible_storms(case: &Case, summary: &CaseSummary) -> Vec<Storm> {
    let repeating: Vec<&ClientGroup> = case
        .client_groups
        .iter()
        .filter(|group| {
            max_attempts(case, group, f64::INFINITY) > 1.0 || !hedges(case, group).is_empty()
        })
        .collect();

    let mut storms = Vec::new();
    for (station, servers) in case.limited_stations() {
        let spec = &case.stations[station];
        if !repeating.iter().any(|group| spec.serves(group.namespace)) {
            continue;
        }

        let slowdown = worst_slowdown(&case.faults, spec.at);
        let mut loads = Vec::new();
        for phase in &summary.checked_phases {
            let scope = Scope::from_station(case, spec).with_phase(phase.clone());
            let is_calm = phase
                .as_ref()
                .is_some_and(|phase| phase.stage != Stage::During);
            loads.extend(
                summary
                    .get(&scope, MetricKey::UTILIZATION)
                    .map(|row| PhaseLoad {
                        utilization: row.estimate.value,
                        slowdown: if is_calm { 1.0 } else { slowdown },
                    }),
            );
        }
        // A random fault has no phase in which to measure the load.
        if case.has_random_faults() {
            let utilization = peak_loads(case)[station] / f64::from(servers);
            loads.push(PhaseLoad {
                utilization,
                slowdown,
            });
        }

        // The trials do show a station that's overloaded anyway.
        loads.retain(|load| 0.0 < load.utilization && load.utilization < 1.0);
        let models: Vec<StormModel> = loads
            .into_iter()
            .map(|load| StormModel::new(case, summary, station, load))
            .collect();
        for cause in [StormCause::Hedges, StormCause::Retries] {
            let mut rates = models.iter().filter_map(|model| model.storm_rate(cause));
            if rates.any(|rate| rate > cause.negligible_rate(case)) {
                storms.push(Storm { station, cause });
            }
        }
    }
    storms
}

#[derive(Clone, Copy)]
struct PhaseLoad {
    utilization: f64,
    /// The factor by which faults slow down service.
    slowdown: f64,
}

/// One station at a utilization between 0 and 1, exclusive.
struct StormModel<'a> {
    station: &'a StationSpec,
    load: PhaseLoad,
    sources: Vec<LoadSource>,
}

/// One client group's operations of one kind, as seen by the station's busiest machine.
///
/// The trials don't record whose requests a machine serves, and routing changes during faults. The
/// loads are therefore upper bounds, in busy servers, and may add up to more than the actual load.
struct LoadSource {
    read_load: f64,
    write_load: f64,
    /// Each delay after which the operations send more requests.
    timeouts: Vec<Timeouts>,
}

/// When a source's operations time out, and how they respond.
#[derive(Clone, Copy)]
struct Timeouts {
    /// The queueing delay at which the operations start to time out, in seconds.
    wait: f64,
    /// The timeout, in seconds.
    timeout: f64,
    /// The mean number of retries per operation if every attempt times out.
    retries: f64,
    cause: StormCause,
}

impl<'a> StormModel<'a> {
    fn new(
        case: &'a Case,
        summary: &CaseSummary,
        index: StationIx,
        load: PhaseLoad,
    ) -> StormModel<'a> {
        let station = &case.stations[index];
        let mean = |kind: ServiceKind| station.mean_service[kind as usize].unwrap_or(0.0);
        let read_service: f64 = READ_KINDS.into_iter().map(mean).sum();
        let write_service = mean(ServiceKind::ReplicaWrite);

        let mut sources = Vec::new();
        let groups = case.client_groups.iter();
        for group in groups.filter(|group| station.serves(group.namespace)) {
            for kind in OpKind::ALL {
                let (read_seconds, write_seconds) = match kind {
                    OpKind::Read => (read_service, 0.0),
                    OpKind::Write | OpKind::Delete => (0.0, write_service),
                    OpKind::Update => (read_service, write_service),
                };
                let rate = max_machine_rate(case, index, group, kind);
                let mut timeouts =
                    Vec::from_iter(Timeouts::new(case, summary, station, group, kind));
                if read_seconds > 0.0 {
                    timeouts.extend(hedges(case, group).into_iter().map(|hedge| {
                        Timeouts::for_service_quantile(case, station, hedge, load.utilization)
                            .unwrap_or_else(|| Timeouts::for_hedge(case, summary, group, hedge))
                    }));
                }
                sources.push(LoadSource {
                    read_load: rate * read_seconds,
                    write_load: rate * write_seconds,
                    timeouts,
                });
            }
        }

        StormModel {
            station,
            load,
            sources,
        }
    }

    /// Estimates how many requests per second wait long enough to start a storm. Returns `None` if
    /// `cause` can't tip the station into overload.
    fn storm_rate(&self, cause: StormCause) -> Option<f64> {
        let PhaseLoad {
            utilization,
            slowdown,
        } = self.load;
        let concurrency = f64::from(self.station.concurrency?);
        let busy = utilization * concurrency;
        let load = busy / slowdown;
        let tipping = self.tipping_point(cause, load, 1.0 / utilization - 1.0)?;

        // The first retries arrive one timeout later, and the queue drains in the meantime.
        let wait = tipping.wait + (1.0 - utilization) * tipping.timeout;

        let rate_with = |write_fraction| {
            let service = ServiceMix::new(self.station, write_fraction, slowdown);

            // A short queue rejects requests before they can time out, and rejections cost no work.
            let slots = self.station.queue.map_or(f64::INFINITY, f64::from);
            if slots * service.mean() / concurrency < tipping.wait {
                return 0.0;
            }

            // A spike comes either from a burst of ordinary requests, or from one very slow request
            // that takes a server out of the pool. The latter dominates if service is heavy-tailed.
            let burst =
                |servers| long_wait_probability(servers, busy, service.length_biased_mean(), wait);
            let probability =
                burst(concurrency) + service.probability_above(wait) * burst(concurrency - 1.0);
            probability * f64::from(self.station.sharding.machines) * busy / service.mean()
        };
        let rates = self.write_fraction_bounds(load).map(rate_with);
        Some(f64::max(rates[0], rates[1]))
    }

    /// Returns the lowest and highest fraction of `load` that can be writes. Work that the clients'
    /// reads can't explain counts as writes, since it comes from repairs or a change stream.
    fn write_fraction_bounds(&self, load: f64) -> [f64; 2] {
        let reads: f64 = self.sources.iter().map(|source| source.read_load).sum();
        let writes: f64 = self.sources.iter().map(|source| source.write_load).sum();

        let lowest = (1.0 - reads / load).max(0.0);
        [lowest, (writes / load).clamp(lowest, 1.0)]
    }

    /// Returns the first timeouts of `cause`, as the queue grows, at which the extra work exceeds
    /// `headroom` times `load`. Returns `None` if it never does.
    fn tipping_point(&self, cause: StormCause, load: f64, headroom: f64) -> Option<Timeouts> {
        let mut sources: Vec<(Timeouts, f64)> = self
            .sources
            .iter()
            .flat_map(|source| {
                let load = source.read_load + source.write_load;
                source
                    .timeouts
                    .iter()
                    .map(move |&timeouts| (timeouts, load))
            })
            .filter(|&(_, source_load)| source_load > 0.0)
            .collect();
        sources.sort_by(|(a, _), (b, _)| a.wait.total_cmp(&b.wait));

        let retries = |source: &LoadSource| {
            source
                .timeouts
                .iter()
                .map(|timeouts| timeouts.retries)
                .sum()
        };
        let all_retries = self.sources.iter().map(retries).fold(0.0, f64::max);
        let has_hedges = self.sources.iter().any(|source| source.timeouts.len() > 1);

        let (mut extra_work, mut most_retries) = (0.0, if has_hedges { all_retries } else { 0.0 });
        for (timeouts, source_load) in sources {
            extra_work += timeouts.retries * source_load / load;
            // Even if the upper bounds overlap, no request is retried more often than this.
            most_retries = f64::max(most_retries, timeouts.retries);
            if timeouts.cause == cause && f64::min(extra_work, most_retries) > headroom {
                return Some(timeouts);
            }
        }
        None
    }
}

impl Timeouts {
    fn new(
        case: &Case,
        summary: &CaseSummary,
        station: &StationSpec,
        group: &ClientGroup,
        kind: OpKind,
    ) -> Option<Timeouts> {
        let namespace = &case.namespaces[group.namespace];
        let write_timeout = namespace.write_timeout.filter(|_| kind != OpKind::Read);
        let timeouts = [group.timeout, namespace.timeout, write_timeout];
        let timeout = timeouts
            .into_iter()
            .flatten()
            .min()
            .map(Duration::as_secs_f64)?;

        // Part of the timeout goes to the network and to service. Use the p90 because retries from
        // the most distant clients can be enough to start a storm.
        let scope = Scope::for_namespace(&namespace.name).with_phase(summary.normal_phase.clone());
        let row = summary.get(&scope, MetricKey::latency(kind, Stat::P90));
        let latency = row.map_or(0.0, |row| row.estimate.value);
        // An update queues twice, for its get and for its put.
        let visits = if kind == OpKind::Update { 2.0 } else { 1.0 };

        let replicas = f64::from(namespace.placement.count());
        let machines = replicas * f64::from(station.sharding.machines);
        Some(Timeouts {
            wait: (timeout - latency).max(0.0) / visits,
            timeout,
            retries: max_attempts(case, group, machines) - 1.0,
            cause: StormCause::Retries,
        })
    }

    /// Describes a coordinator that hedges at a latency quantile, or returns `None` for other hedges.
    ///
    /// The clients' latencies include their way to the coordinator, so use the service times. The
    /// queue must delay enough of them past the quantile to use up the spare capacity.
    fn for_service_quantile(
        case: &Case,
        station: &StationSpec,
        hedge: Hedging,
        utilization: f64,
    ) -> Option<Timeouts> {
        let (HedgeAfter::Quantile(level), Some(quorum)) = (hedge.after, hedge.quorum) else {
            return None;
        };

        // A read waits for the slowest member of its quorum.
        let service = station.service.get(ServiceKind::ReplicaRead)?;
        let read_time = |fraction| service.quantile(pow(fraction, 1.0 / quorum)).as_secs_f64();
        let delay = read_time(level.as_f64());
        let affordable = (quorum * (1.0 / utilization - 1.0)).min(level.as_f64());

        // A sample learns the quantile too slowly to show how many reads a slow replica gets hedged.
        let mut effects = case.faults.iter().map(|fault| &fault.effect);
        let timeout = if case.plan.sample.is_some() && effects.any(delays_responses) {
            0.0
        } else {
            delay
        };
        Some(Timeouts {
            wait: (timeout - read_time(1.0 - affordable)).max(0.0),
            timeout,
            retries: hedge.extra_reads(),
            cause: StormCause::Hedges,
        })
    }

    fn for_hedge(
        case: &Case,
        summary: &CaseSummary,
        group: &ClientGroup,
        hedge: Hedging,
    ) -> Timeouts {
        let namespace = &case.namespaces[group.namespace];
        let scope = Scope::for_namespace(&namespace.name).with_phase(summary.normal_phase.clone());
        let latency = |stat| {
            let row = summary.get(&scope, MetricKey::read_latency(stat));
            row.map_or(0.0, |row| row.estimate.value)
        };

        let delay = match hedge.after {
            HedgeAfter::Time(delay) => delay.as_secs_f64(),
            HedgeAfter::Quantile(level) => {
                let stats = Stat::ALL.into_iter();
                let lower =
                    stats.filter(|stat| stat.quantile().is_some_and(|q| q <= level.as_f64()));
                lower.map(latency).fold(0.0, f64::max)
            }
        };
        Timeouts {
            wait: (delay - latency(Stat::P90)).max(0.0),
            timeout: delay,
            retries: hedge.extra_reads(),
            cause: StormCause::Hedges,
        }
    }
}

/// One way in which a slow read is sent again.
#[derive(Clone, Copy)]
struct Hedging {
    after: HedgeAfter,
    /// The number of replicas that a coordinator waits for, or `None` if the client hedges.
    quorum: Option<f64>,
}

impl Hedging {
    /// Returns the fraction by which a hedge raises the read's work.
    fn extra_reads(self) -> f64 {
        1.0 / self.quorum.unwrap_or(1.0)
    }
}

fn delays_responses(effect: &FaultEffect) -> bool {
    match effect {
        FaultEffect::Link { impairment, .. } => !matches!(impairment, LinkImpairment::Down),
        other => matches!(other, FaultEffect::Slow { .. }),
    }
}

/// Returns the hedges by the clients in `group` and by their coordinators, unless trials show their
/// storms or the machines are known to have room for them.
fn hedges(case: &Case, group: &ClientGroup) -> Vec<Hedging> {
    if case.plan.fast_forward.is_none() && case.plan.sample.is_none() {
        return Vec::new();
    }

    let policy = &case.namespaces[group.namespace].policy;
    let by_client = group.hedge.map(|hedge| Hedging {
        after: hedge.after,
        quorum: None,
    });
    let has_room = policy.hedges_by_quantile() && has_capacity_for_hedges(case);
    let by_coordinator = policy.hedge().filter(|_| !has_room).map(|after| Hedging {
        after,
        quorum: Some(f64::from(policy.read_quorum().unwrap_or(1))),
    });
    by_client.into_iter().chain(by_coordinator).collect()
}

/// Returns the mean number of attempts per operation if every attempt times out on one of
/// `machines`. Closed-loop clients count as 1, because they slow down as the queue grows.
fn max_attempts(case: &Case, group: &ClientGroup, machines: f64) -> f64 {
    if group.has_closed_loop() {
        return 1.0;
    }

    // Requests to every machine earn retry budget, and one slow machine can spend all of it.
    let attempts = |rule: Retries| {
        let affordable = rule
            .budget
            .map_or(f64::INFINITY, |budget| machines * budget.as_f64());
        1.0 + f64::from(rule.retries).min(affordable)
    };

    // A flow step retries only after the client has given up, so the two rules multiply.
    let step_retries = case.step_for(group).and_then(|step| step.retries);
    let rules = [group.retries, step_retries].into_iter().flatten();
    rules.map(attempts).product()
}

/// The service time distribution over all of a station's requests, in seconds.
struct ServiceMix {
    /// The probabilities are relative weights that needn't sum to 1.
    points: Vec<PointMass>,
}

impl ServiceMix {
    /// Mixes writes with the slowest other kind of request, so that writes make up `write_fraction`
    /// of the work.
    fn new(station: &StationSpec, write_fraction: f64, slowdown: f64) -> ServiceMix {
        let mean = |kind: ServiceKind| station.mean_service[kind as usize].unwrap_or(0.0);
        let read_kind = READ_KINDS
            .into_iter()
            .max_by(|&a, &b| mean(a).total_cmp(&mean(b)))
            .expect("the list is not empty");

        let mut points = Vec::new();
        for (kind, work_fraction) in [
            (ServiceKind::ReplicaWrite, write_fraction),
            (read_kind, 1.0 - write_fraction),
        ] {
            let Some(service) = station.service.get(kind).filter(|_| mean(kind) > 0.0) else {
                continue;
            };
            points.extend(service.discretized().into_iter().map(|point| PointMass {
                value: slowdown * point.value / NANOS_PER_SECOND,
                probability: point.probability * work_fraction / mean(kind),
            }));
        }
        ServiceMix { points }
    }

    fn mean(&self) -> f64 {
        self.expectation(|seconds| seconds)
    }

    /// Returns E(S²) / E(S).
    fn length_biased_mean(&self) -> f64 {
        self.expectation(|seconds| seconds * seconds) / self.mean()
    }

    fn probability_above(&self, limit: f64) -> f64 {
        self.expectation(|seconds| f64::from(seconds > limit))
    }

    fn expectation(&self, function: impl Fn(f64) -> f64) -> f64 {
        let total: f64 = self.points.iter().map(|point| point.probability).sum();
        let terms = self
            .points
            .iter()
            .map(|point| point.probability * function(point.value));
        terms.sum::<f64>() / total
    }
}
