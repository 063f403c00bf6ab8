//! The size and the pace of closed loops. Their rates are a result, so plans need these estimates.

use edgelag_base::Duration;

use super::Case;
use crate::network::Leg;
use crate::workload::ArrivalProcess;

/// All clients of a case that wait for each response before they send again.
#[derive(Clone, Copy, Debug, Default)]
pub struct ClosedLoops {
    /// Their number; 0 if all arrivals are open.
    pub clients: f64,
    /// Roughly the longest response time, in seconds: the round trip to the farthest replica, and
    /// the wait if all clients queue at the slowest servers.
    pub longest_response: f64,
    /// The operations per second if each takes that long.
    pub lowest_rate: f64,
    /// The operations per second if a cache or the nearest replica serves each without a wait.
    pub highest_rate: f64,
}

impl Case {
    /// The closed loops of all clients together.
    pub fn closed_loops(&self) -> ClosedLoops {
        let mut streams = Vec::new();
        let mut loops = ClosedLoops::default();
        for population in self.closed_loop_clients() {
            let namespace = &self.namespaces[population.namespace];
            for stream in &population.streams {
                if let ArrivalProcess::Closed { clients, think } = stream.process {
                    loops.clients += f64::from(clients);
                    streams.push((
                        namespace,
                        stream.location,
                        f64::from(clients),
                        think.as_secs_f64(),
                    ));
                }
            }
        }

        let mut services = Vec::new();
        let mut wait: f64 = 0.0;
        for (station, servers) in self.limited_stations() {
            for service in self.stations[station].mean_service.into_iter().flatten() {
                services.push(service);
                wait = wait.max(service * (loops.clients / f64::from(servers)).ceil());
            }
        }
        let service = services.into_iter().reduce(f64::min).unwrap_or(0.0);

        for (namespace, from, clients, think) in streams {
            let replicas = namespace.placement.at.iter();
            let trips = replicas.map(|&to| self.network.median_delay(Leg::WriteRequest, from, to));
            let round_trip = |trip: Option<Duration>| 2.0 * trip.unwrap_or_default().as_secs_f64();

            let longest = round_trip(trips.clone().max()) + wait;
            let shortest = if namespace.has_caches() {
                0.0
            } else {
                round_trip(trips.min()) + service
            };
            loops.longest_response = loops.longest_response.max(longest);
            loops.lowest_rate += clients / (think + longest);
            loops.highest_rate += clients / (think + shortest);
        }
        loops
    }
}
