//! Detects loads at which hedged reads alone can push a replica into overload.
//!
//! Hedging at the p99 normally adds 1% more reads. But while a queue is growing, every read exceeds
//! the historical p99 and gets hedged. With a read quorum of two, 80% utilization becomes 120%, and
//! the queue never drains (a metastable failure). A single queue spike can trigger the storm, and
//! sampling doesn't reproduce individual spikes.

use edgelag_base::math::pow;

use crate::case::{Case, Load, Namespace, QueueImpact, Resource, UnmodeledQueue};
use crate::faults::{FaultEffect, LinkImpairment};
use crate::hedge_delay::HedgeAfter;
use crate::station::{ServiceKind, StationSpec, long_wait_probability};

/// The highest per-request probability of a hedge storm that we ignore.
const NEGLIGIBLE_RISK: f64 = 1e-9;

impl Case {
    /// Reports `resource` as unmodeled if sampling could miss a hedge storm under `load`.
    pub fn hedge_storm(&self, resource: Resource, load: Load) -> Option<UnmodeledQueue> {
        let Resource::Servers(index) = resource else {
            return None;
        };

        let station = &self.stations[index];
        let is_at_risk = self
            .namespaces
            .iter()
            .filter(|namespace| namespace.read_station(station.at) == Some(index))
            .filter_map(|namespace| self.storm_risk(namespace, station, load))
            .any(|risk| risk > NEGLIGIBLE_RISK);
        is_at_risk.then(|| UnmodeledQueue {
            name: self.resource_name(resource),
            reason: "with enough hedged reads to overload them".to_owned(),
            reach: QueueImpact::Traffic,
        })
    }

    /// Estimates the probability that queueing delay triggers enough hedges to exhaust the
    /// station's spare capacity.
    ///
    /// Returns `None` if the namespace doesn't hedge at a latency quantile, or if hedging can't tip
    /// the station into overload.
    fn storm_risk(&self, namespace: &Namespace, station: &StationSpec, load: Load) -> Option<f64> {
        let HedgeAfter::Quantile(quantile) = namespace.policy.hedge()? else {
            return None;
        };
        let quorum = f64::from(namespace.policy.read_quorum()?);
        let concurrency = f64::from(station.concurrency?);
        let busy = load.busy.max(load.peak_busy);

        // The fraction of reads that can be hedged without exceeding capacity. If it's negative,
        // the station is overloaded without hedging, which a sampled trial can detect.
        let hedge_headroom = quorum * (concurrency / busy - 1.0);
        if !(0.0..1.0).contains(&hedge_headroom) {
            return None;
        }
        if self
            .faults
            .iter()
            .any(|fault| delays_responses(&fault.effect))
        {
            return Some(1.0);
        }

        // A read waits for the slowest member of its quorum.
        let service = station.service.get(ServiceKind::ReplicaRead)?;
        let read_time = |fraction| service.quantile(pow(fraction, 1.0 / quorum)).as_secs_f64();
        let critical_wait =
            (read_time(quantile.as_f64()) - read_time(1.0 - hedge_headroom)).max(0.0);
        Some(long_wait_probability(
            concurrency,
            busy,
            load.service,
            critical_wait,
        ))
    }
}

fn delays_responses(effect: &FaultEffect) -> bool {
    match effect {
        FaultEffect::Link { impairment, .. } => !matches!(impairment, LinkImpairment::Down),
        other => matches!(other, FaultEffect::Slow { .. }),
    }
}
