//! Detects loads at which a random queue spike can start a retry storm.
//!
//! Once a machine's queue outlasts the client timeout, every request on it is retried, while the
//! abandoned attempts still use the server. With three retries, 50% utilization becomes 200%, and
//! the queue never drains (a metastable failure). The spike may come only once an hour, so short
//! trials miss it, and sampled trials don't reproduce spikes at all. We therefore estimate the risk
//! from queueing theory. The estimate errs on the high side, often by a factor of 100.

use edgelag_base::Duration;
use edgelag_base::dist::PointMass;
use edgelag_model::case::{Case, ClientGroup, MetricKey, Phase, Stage, Stat};
use edgelag_model::station::{
    NEGLIGIBLE_STORM_RISK, ServiceKind, StationOwner, StationSpec, long_wait_probability,
};
use edgelag_model::workload::OpKind;
use edgelag_plan::load_conditions::worst_slowdown;

use super::CaseSummary;
use super::scope_table::NANOS_PER_SECOND;
use crate::scope::Scope;

/// Returns true if any station risks a retry storm at the load that it had in some checked phase.
pub(super) fn risks_retry_storm(case: &Case, summary: &CaseSummary) -> bool {
    case.limited_stations().any(|(index, _)| {
        let station = &case.stations[index];
        let clients = clients_using(case, station);
        if clients.iter().all(|group| group.retries.is_none()) {
            return false;
        }

        let model = StormModel {
            case,
            summary,
            station,
            clients,
        };
        let phases = summary.checked_phases.iter();
        phases
            .filter_map(|phase| model.risk(phase.as_ref()))
            .any(|risk| risk > NEGLIGIBLE_STORM_RISK)
    })
}

struct StormModel<'a> {
    case: &'a Case,
    summary: &'a CaseSummary,
    station: &'a StationSpec,
    clients: Vec<&'a ClientGroup>,
}

/// The retries that one client group sends for one kind of operation when it times out.
struct RetryLoad {
    /// The queueing delay at which the operations start to time out, in seconds.
    wait: f64,
    /// The timeout, in seconds.
    timeout: f64,
    /// The work that the retries add, as a fraction of the station's normal load.
    extra_work: f64,
}

impl StormModel<'_> {
    /// Estimates the probability that a request waits long enough to start a storm during `phase`,
    /// where `None` is the whole run.
    ///
    /// Returns `None` if retries can't tip the station into overload, or if it's overloaded anyway,
    /// which the trials do show.
    fn risk(&self, phase: Option<&Phase>) -> Option<f64> {
        let scope = Scope::from_station(self.case, self.station).with_phase(phase.cloned());
        let row = self.summary.get(&scope, MetricKey::UTILIZATION)?;
        let utilization = row.estimate.value;
        if utilization <= 0.0 || utilization >= 1.0 {
            return None;
        }

        let concurrency = f64::from(self.station.concurrency?);
        let busy = utilization * concurrency;
        let write_fraction = self.write_fraction(busy);
        let tipping = self.tipping_load(1.0 / utilization - 1.0, write_fraction)?;

        let slowdown = if phase.is_none_or(|phase| phase.stage == Stage::During) {
            worst_slowdown(&self.case.faults, self.station.at)
        } else {
            1.0
        };
        let service = ServiceMix::new(self.station, write_fraction, slowdown);

        // A short queue rejects requests before they can time out, and rejections cost no work.
        let slots = self.station.queue.map_or(f64::INFINITY, f64::from);
        if slots * service.mean() / concurrency < tipping.wait {
            return None;
        }

        // The first retries arrive one timeout later, and the queue drains in the meantime.
        let wait = tipping.wait + (1.0 - utilization) * tipping.timeout;

        // A spike comes either from a burst of ordinary requests, or from one very slow request
        // that takes a server out of the pool. The latter dominates if service is heavy-tailed.
        let burst =
            |servers| long_wait_probability(servers, busy, service.length_biased_mean(), wait);
        Some(burst(concurrency) + service.probability_above(wait) * burst(concurrency - 1.0))
    }

    /// Estimates the fraction of a machine's work that is writes, given its mean number of busy
    /// servers. Assumes that every write reaches every replica.
    fn write_fraction(&self, busy: f64) -> f64 {
        let service = self.station.mean_service[ServiceKind::ReplicaWrite as usize];
        let work = self.total_rate(OpKind::Write) * service.unwrap_or(0.0);
        (work / f64::from(self.station.sharding.machines) / busy).min(1.0)
    }

    /// Returns the retries that, as the queue grows, are the first to push the added work past
    /// `headroom` times the normal load. Returns `None` if all retries together fit.
    fn tipping_load(&self, headroom: f64, write_fraction: f64) -> Option<RetryLoad> {
        let mut loads = self.retry_loads(OpKind::Write, write_fraction);
        loads.extend(self.retry_loads(OpKind::Read, 1.0 - write_fraction));
        loads.sort_by(|a, b| a.wait.total_cmp(&b.wait));

        let mut extra_work = 0.0;
        loads.into_iter().find(|load| {
            extra_work += load.extra_work;
            extra_work > headroom
        })
    }

    /// Lists the retries of `kind` operations, which are `work_fraction` of the station's load.
    fn retry_loads(&self, kind: OpKind, work_fraction: f64) -> Vec<RetryLoad> {
        let total_rate = self.total_rate(kind);

        let mut loads = Vec::new();
        for &group in &self.clients {
            let rate = request_rate(group, kind);
            if let Some(timeout) = self.timeout(group, kind)
                && rate > 0.0
            {
                let timeout = timeout.as_secs_f64();
                loads.push(RetryLoad {
                    wait: (timeout - self.normal_latency(group, kind)).max(0.0),
                    timeout,
                    extra_work: work_fraction * rate / total_rate
                        * self.retries_per_operation(group),
                });
            }
        }
        loads
    }

    /// Returns the mean number of retries per operation on a machine where every attempt times out.
    /// Closed-loop clients count as 0, because they slow down as the queue grows.
    fn retries_per_operation(&self, group: &ClientGroup) -> f64 {
        let Some(rule) = group.retries.filter(|_| !group.has_closed_loop()) else {
            return 0.0;
        };

        // Requests to every machine earn retry budget, and one slow machine can spend all of it.
        let replicas = self.case.namespaces[group.namespace].placement.count();
        let machines = f64::from(replicas) * f64::from(self.station.sharding.machines);
        let affordable = rule
            .budget
            .map_or(f64::INFINITY, |budget| machines * budget.as_f64());
        f64::from(rule.retries).min(affordable)
    }

    fn total_rate(&self, kind: OpKind) -> f64 {
        let rates = self.clients.iter().map(|group| request_rate(group, kind));
        rates.sum()
    }

    fn timeout(&self, group: &ClientGroup, kind: OpKind) -> Option<Duration> {
        let namespace = &self.case.namespaces[group.namespace];
        let write_timeout = namespace.write_timeout.filter(|_| kind == OpKind::Write);
        let timeouts = [group.timeout, namespace.timeout, write_timeout];
        timeouts.into_iter().flatten().min()
    }

    /// Returns how much of the timeout goes to the network and to service, in seconds. Uses the p90
    /// because retries from the most distant clients can be enough to start a storm.
    fn normal_latency(&self, group: &ClientGroup, kind: OpKind) -> f64 {
        let scope = Scope::for_namespace(&self.case.namespaces[group.namespace].name)
            .with_phase(self.summary.normal_phase.clone());
        let row = self
            .summary
            .get(&scope, MetricKey::latency(kind, Stat::P90));
        row.map_or(0.0, |row| row.estimate.value)
    }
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
        let read_kind = [
            ServiceKind::ReplicaRead,
            ServiceKind::Hit,
            ServiceKind::Fill,
        ]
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

fn clients_using<'a>(case: &'a Case, station: &StationSpec) -> Vec<&'a ClientGroup> {
    match station.owner {
        StationOwner::Location => case.client_groups.iter().collect(),
        StationOwner::Namespace(index, _) => case.clients(index).collect(),
    }
}

fn request_rate(group: &ClientGroup, kind: OpKind) -> f64 {
    if kind == OpKind::Write {
        group.writes_per_second()
    } else {
        group.reads_per_second()
    }
}
