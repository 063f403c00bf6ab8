//! Estimates closed-loop throughput for planning. The actual rate depends on latency, so it isn't
//! known until a trial runs.

use edgelag_base::Duration;

use super::Case;
use crate::network::Leg;
use crate::workload::ArrivalProcess;

/// Load estimates for a case's closed-loop clients, which wait for each response before sending the
/// next request.
#[derive(Clone, Copy, Debug, Default)]
pub struct ClosedLoops {
    /// The number of closed-loop clients, or 0 if all traffic is open-loop.
    pub clients: f64,
    /// The approximate worst-case response time in seconds: a round trip to the farthest replica,
    /// plus the delay when every client waits in the slowest queue.
    pub longest_response: f64,
    /// Throughput in operations per second, assuming worst-case response times.
    pub lowest_rate: f64,
    /// Throughput in operations per second, assuming a cache or the nearest replica serves every
    /// request with no queueing.
    pub highest_rate: f64,
}

impl Case {
    /// Estimates how many operations the closed-loop clients start in one trial, ignoring faults.
    pub fn closed_loop_operations(&self) -> f64 {
        self.closed_loops().lowest_rate * self.plan.duration.as_secs_f64()
    }

    /// Estimates the combined load from all closed-loop clients.
    pub fn closed_loops(&self) -> ClosedLoops {
        let mut streams = Vec::new();
        let mut loops = ClosedLoops::default();
        for client_group in self.closed_loop_clients() {
            let namespace = &self.namespaces[client_group.namespace];
            for stream in &client_group.streams {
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

        let mut service_times = Vec::new();
        let mut max_wait: f64 = 0.0;
        for (station, servers) in self.limited_stations() {
            for service in self.stations[station].mean_service.into_iter().flatten() {
                service_times.push(service);
                max_wait = max_wait.max(service * (loops.clients / f64::from(servers)).ceil());
            }
        }
        let min_service_time = service_times.into_iter().reduce(f64::min).unwrap_or(0.0);

        for (namespace, from, clients, think) in streams {
            let replicas = namespace.placement.at.iter();
            let one_way_delays =
                replicas.map(|&to| self.network.median_delay(Leg::WriteRequest, from, to));
            let round_trip =
                |one_way: Option<Duration>| 2.0 * one_way.unwrap_or_default().as_secs_f64();

            let longest = round_trip(one_way_delays.clone().max()) + max_wait;
            let shortest = if namespace.has_caches() {
                0.0
            } else {
                round_trip(one_way_delays.min()) + min_service_time
            };
            loops.longest_response = loops.longest_response.max(longest);
            loops.lowest_rate += clients / (think + longest);
            loops.highest_rate += clients / (think + shortest);
        }
        loops
    }
}
