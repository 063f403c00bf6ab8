//! Estimates how long an operation can keep affecting later operations.
//!
//! Warm-up, cooldown, sampling margins, and staleness bounds are all sums of these delays, so a
//! missing delay silently skews the results. To prevent that, this module destructures every config
//! struct exhaustively (no `..`): a new setting is a compile error until it's classified here.
//! [`TierSpec::lifetimes`](crate::cache::TierSpec::lifetimes) does the same for cache entries.

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, LocationIx, NamespaceIx, Time};

use super::{Case, ChangeStream, ClientGroup, Flow, FlowStep, Namespace};
use crate::cache::PurgeSpec;
use crate::conflicts::{ConflictsSpec, Retries, UpdatesSpec};
use crate::faults::{Fault, FaultEffect, FaultSchedule, LinkImpairment};
use crate::network::Leg;
use crate::station::ServerRole;
use crate::workload::OpKind;

/// Planning uses p99.9 delays, which are exceeded at most once in this many draws.
const PLANNED_DRAWS: f64 = 1_000.0;

/// The number of compare-and-set retries to plan for. Even at a 50% conflict rate, at most one
/// update in 1,000 needs more.
const PLANNED_CAS_RETRIES: u8 = 10;

/// A namespace's worst-case delays, by cause.
#[derive(Clone, Copy, Debug, Default)]
pub struct Delays {
    /// The end-to-end latency of an operation or flow, including network time, service time, think
    /// time, waits, and retries.
    pub operation: Duration,
    /// The round-trip time of a single request, as seen by the client.
    pub attempt: Duration,
    /// The longest store, client, or token timeout.
    pub timeout: Duration,
    /// The service time of one read plus one write at a replica.
    pub replica_service: Duration,
    /// The service time of one hit plus one fill, summed over the cache tiers.
    pub cache_service: Duration,
    /// The replication lag from commit until every replica serves the write, excluding network
    /// time. `None` if no bound is known, as with gossip.
    pub replication: Option<Duration>,
    /// The time from a commit in the source namespace until the change stream sends it.
    pub change_stream: Duration,
    /// The delay between a commit and its first purge taking effect, excluding network time.
    pub purge: Duration,
    /// The delay between the first purge and the repeat purge.
    pub purge_repeat: Duration,
    /// How long clock skew lets a write win conflicts against later writes.
    pub clock_skew: Duration,
    /// The additional skew that accumulates over a trial.
    pub clock_drift: Duration,
    /// How long a user's reads stay pinned to the primary after a write.
    pub pin: Duration,
    /// The time from a write until its value expires, or zero if values never expire.
    pub expiry: Duration,
    /// The duration of a single occurrence of a random fault.
    pub random_fault: Duration,
}

impl Delays {
    /// Network hops per request: client to coordinator, coordinator to replicas, and two hops back.
    pub const HOPS_PER_REQUEST: u32 = 4;

    /// Estimates delays for trial planning, evaluating each distribution at p99.9 or higher.
    pub fn planned(case: &Case, index: NamespaceIx) -> Delays {
        DelayEstimator {
            case,
            draws: PLANNED_DRAWS,
            quantile: planned_quantile,
        }
        .delays(index)
    }

    /// Computes upper bounds, evaluating each distribution at a value exceeded at most once in
    /// `draws` draws.
    pub fn upper_bounds(case: &Case, index: NamespaceIx, draws: f64) -> Delays {
        DelayEstimator {
            case,
            draws,
            quantile: Dist::tail_bound,
        }
        .delays(index)
    }
}

struct DelayEstimator<'a> {
    case: &'a Case,
    draws: f64,
    quantile: fn(&Dist<Duration>, f64) -> Duration,
}

impl DelayEstimator<'_> {
    fn delays(&self, index: NamespaceIx) -> Delays {
        let namespace = &self.case.namespaces[index];
        let Namespace {
            policy,
            change_stream,
            conflicts,
            timeout,
            // Handled by the helper methods below.
            placement: _,
            local: _,
            edge: _,
            upper: _,
            stations: _,
            client_groups: _,
            updates: _,
            may_fail: _,
            // Never exceeds `timeout`.
            write_timeout: _,
            // A restart can only shorten a fault.
            restart_after: _,
            // These delays are load-dependent, so the planner estimates them.
            catch_up: _,
            quota: _,
            limited_tiers: _,
            // These fields don't delay any simulated operation.
            name: _,
            catalog: _,
            list_ttl: _,
            receivers: _,
            standby: _,
            visibility: _,
            limits: _,
            price: _,
            assumed: _,
            has_faults: _,
            sharding: _,
            groups: _,
        } = namespace;

        let replication = policy.tail_lag(self.draws)
            + policy.commit_notice_delay()
            + policy.read_lookback().unwrap_or_default();
        let mut delays = Delays {
            timeout: timeout.unwrap_or_default(),
            replica_service: self.service_time(namespace, ServerRole::Replicas),
            cache_service: self.service_time(namespace, ServerRole::Edge)
                + self.service_time(namespace, ServerRole::Upper),
            replication: (replication < Duration::MAX).then_some(replication),
            ..Delays::default()
        };

        if let Some(ChangeStream {
            lag,
            batch,
            source: _,
            unordered: _,
            overwrites: _,
        }) = change_stream
        {
            delays.change_stream = self.tail_delay(lag.as_ref()) + *batch;
        }
        if let ConflictsSpec::Clock(clocks) | ConflictsSpec::HybridClock(clocks) = conflicts {
            delays.clock_skew = clocks.divergence_bound(Duration::ZERO);
            delays.clock_drift = clocks.divergence_bound(self.case.plan.duration.since(Time::ZERO))
                - delays.clock_skew;
        }
        for purge in namespace.tiers().filter_map(|tier| tier.purge.as_ref()) {
            self.add_purge(&mut delays, purge);
        }

        let network = self.network_time(namespace);
        let mut request = network
            + policy.extra_commit_time(network.half())
            + delays.replica_service
            + delays.cache_service;
        for (_, fault) in self.case.faults_affecting(index) {
            request = request.max(self.add_fault(&mut delays, fault, namespace));
        }
        for clients in self.case.clients(index) {
            self.add_clients(&mut delays, clients, request);
        }
        delays
    }

    fn add_purge(&self, delays: &mut Delays, purge: &PurgeSpec) {
        let PurgeSpec {
            batch,
            delay,
            repeat_after,
            by: _,
            soft: _,
            loss: _,
            lease: _,
        } = purge;

        delays.purge = delays.purge.max(*batch + self.tail_delay(delay.as_ref()));
        delays.purge_repeat = delays.purge_repeat.max(repeat_after.unwrap_or_default());
    }

    /// Adds a constant or random fault's effects to `delays`. Returns the degraded request latency
    /// for a slowdown, or zero for any other fault. Scheduled faults are skipped and return zero.
    fn add_fault(&self, delays: &mut Delays, fault: &Fault, namespace: &Namespace) -> Duration {
        let Fault {
            effect,
            schedule,
            detection_time: _,
            name: _,
            location: _,
            kind: _,
        } = fault;

        match schedule {
            // A trial already covers the entire incident, including detection time.
            FaultSchedule::At { .. } => return Duration::ZERO,
            FaultSchedule::Always => {}
            FaultSchedule::Random { duration, rate: _ } => {
                delays.random_fault = delays.random_fault.max(self.tail_delay(Some(duration)));
            }
        }

        match *effect {
            FaultEffect::Slow { added, factor, .. }
            | FaultEffect::Link {
                impairment: LinkImpairment::Slow { added, factor },
                ..
            } => {
                let baseline =
                    self.network_time(namespace) + delays.replica_service + delays.cache_service;
                baseline.mul_f64(factor) + added * Delays::HOPS_PER_REQUEST
            }
            FaultEffect::Clock { ahead, .. } => {
                delays.clock_skew += Duration::from_nanos_f64(ahead.abs());
                Duration::ZERO
            }
            FaultEffect::Link { .. }
            | FaultEffect::Site { .. }
            | FaultEffect::StoreErrors { .. }
            | FaultEffect::ChangeStreams { .. }
            | FaultEffect::Replicas { .. } => Duration::ZERO,
        }
    }

    fn add_clients(&self, delays: &mut Delays, clients: &ClientGroup, request: Duration) {
        let ClientGroup {
            step,
            expires,
            sessions,
            timeout,
            token,
            // Handled by `operation_time`.
            namespace: _,
            mix: _,
            think: _,
            access_delay: _,
            retries: _,
            // A hedged request overlaps the original request.
            hedge: _,
            // These fields contain no delays.
            name: _,
            at: _,
            streams: _,
            trace: _,
            read_keys: _,
            write_keys: _,
            miss_writers: _,
            fills_misses_for: _,
        } = clients;

        let operation = match step {
            Some(step) => self.flow_time(&self.case.flows[step.flow], request),
            None => self.operation_time(clients, request),
        };
        let timeout = (*timeout).max(token.and_then(|token| token.timeout));
        let pin = sessions
            .as_ref()
            .and_then(|sessions| sessions.primary_after_write);

        delays.operation = delays.operation.max(operation);
        delays.attempt = delays.attempt.max(self.attempt_time(clients, request));
        delays.timeout = delays.timeout.max(timeout.unwrap_or_default());
        delays.pin = delays.pin.max(pin.unwrap_or_default());
        delays.expiry = delays.expiry.max(self.tail_delay(expires.as_ref()));
    }

    fn attempt_time(&self, clients: &ClientGroup, request: Duration) -> Duration {
        request + self.cap_at_trial_duration(self.tail_delay(clients.access_delay.as_ref()) * 2)
    }

    fn operation_time(&self, clients: &ClientGroup, request: Duration) -> Duration {
        let namespace = &self.case.namespaces[clients.namespace];

        let mut time = self.attempt_time(clients, request);
        if let Some(retries) = clients.retries
            && namespace.may_fail
        {
            // Without faults, failed requests are rejected promptly, so the store's timeout never
            // fires.
            let store_timeout = if namespace.has_faults {
                namespace.timeout
            } else {
                None
            };
            let timeout = clients.timeout.or(store_timeout).unwrap_or_default();
            time += retry_time(time.max(timeout), retries);
        }

        if clients.mix.fraction(OpKind::Update) > 0.0 {
            time = time * 2 + self.tail_delay(clients.think.as_ref());
            if let UpdatesSpec::CompareAndSet(mut retries) = namespace.updates {
                retries.retries = retries.retries.min(PLANNED_CAS_RETRIES);
                time += retry_time(time, retries);
            }
        }
        time
    }

    fn flow_time(&self, flow: &Flow, request: Duration) -> Duration {
        let mut time = Duration::ZERO;
        for step in &flow.steps {
            let FlowStep {
                client_group,
                after,
                retries,
                fallback,
                // These fields contain no delays.
                namespace: _,
                kind: _,
                at: _,
                keys: _,
                key: _,
                key_name: _,
                item_draw: _,
                named_session: _,
                session_name: _,
                requirement: _,
            } = step;

            let attempt = self.operation_time(&self.case.client_groups[*client_group], request);
            time += self.tail_delay(after.as_ref()) + attempt;
            if let Some(retries) = *retries {
                time += retry_time(attempt, retries);
            }
            if fallback.is_some() {
                time += attempt;
            }
        }
        time
    }

    /// Estimates the worst-case network time for one request.
    fn network_time(&self, namespace: &Namespace) -> Duration {
        let case = self.case;
        let clients = namespace
            .client_groups
            .iter()
            .flat_map(|&index| &case.client_groups[index].at);
        let uppers = namespace.upper.iter().flat_map(|upper| &upper.at);

        // Treat the first replica as a hub and measure only the links to it. This assumes the
        // triangle inequality: a detour through the hub is never faster than the direct link.
        let hub = namespace.placement.at[0];
        let mut hop = Duration::ZERO;
        for &other in clients.chain(uppers).chain(&namespace.placement.at) {
            for leg in Leg::ALL {
                hop = hop.max(case.network.link_delay(leg, other, hub).min_delay());
            }
        }

        self.cap_at_trial_duration(
            hop * Delays::HOPS_PER_REQUEST + case.network.extra_delay_tail_bound(self.draws),
        )
    }

    /// Caps a network delay at the trial duration. A trial that ends before one message arrives has
    /// no steady state to wait for.
    fn cap_at_trial_duration(&self, delay: Duration) -> Duration {
        delay.min(self.case.plan.duration.since(Time::ZERO))
    }

    /// Sums the worst-case service times for both request kinds that `role` handles (read and
    /// write, or hit and fill).
    fn service_time(&self, namespace: &Namespace, role: ServerRole) -> Duration {
        let [first, second] = role.kinds().map(|kind| {
            (0..namespace.stations.len())
                .filter_map(|at| namespace.station(role, kind, LocationIx::from_position(at)))
                .map(|station| self.tail_delay(self.case.stations[station].service.get(kind)))
                .max()
                .unwrap_or_default()
        });
        first + second
    }

    fn tail_delay(&self, delay: Option<&Dist<Duration>>) -> Duration {
        delay.map_or(Duration::ZERO, |delay| (self.quantile)(delay, self.draws))
    }
}

/// Returns the extra latency if every retry is used, including backoff with maximum jitter.
fn retry_time(attempt: Duration, retries: Retries) -> Duration {
    let mean_backoff: f64 = (0..retries.retries)
        .map(|prior_retries| retries.mean_backoff_nanos(prior_retries))
        .sum();
    attempt * retries.retries.into()
        + Duration::from_nanos_f64((1.0 + retries.jitter.fraction()) * mean_backoff)
}

/// Returns the delay that is exceeded once in `draws` draws, or a higher quantile if rarer delays
/// account for much of the mean.
///
/// For example, a one-hour lag on 1 in 2,000 writes lies beyond p99.9, yet causes more stale reads
/// than all the short lags combined.
fn planned_quantile(delay: &Dist<Duration>, draws: f64) -> Duration {
    const MAX_OMITTED_MEAN: f64 = 0.25;
    const MAX_DRAWS: f64 = 1e6;

    let points = delay.discretized();
    let mean: f64 = points
        .iter()
        .map(|point| point.probability * point.value)
        .sum();

    let (mut tail, mut tail_mean) = (0.0, 0.0);
    let cutoff = points.iter().find(|point| {
        tail += point.probability;
        tail_mean += point.probability * point.value;
        tail * draws >= 1.0 || (tail * MAX_DRAWS >= 1.0 && tail_mean > MAX_OMITTED_MEAN * mean)
    });
    Duration::from_nanos_f64(cutoff.map_or(0.0, |point| point.value))
}
