//! The size and the pace of closed loops. Their rates are a result, so plans need these estimates.

use edgelag_base::Span;

use super::Case;
use crate::network::Leg;
use crate::workload::ArrivalProcess;

/// All clients of a case that wait for each response before they send again.
#[derive(Clone, Copy, Debug, Default)]
pub struct ClosedLoops {
    /// Their number; 0 if all arrivals are open.
    pub clients: f64,
    /// Roughly the longest time from one request of a client to its next: the think time, the round
    /// trip to the farthest replica, and the wait if all clients queue at the slowest servers.
    pub cycle: Span,
}

impl ClosedLoops {
    /// The operations per second if each takes a whole cycle.
    pub(super) fn slowest_rate(self) -> f64 {
        if self.cycle == Span::ZERO {
            return 0.0;
        }
        self.clients / self.cycle.as_secs_f64()
    }
}

impl Case {
    /// The closed loops of all clients together.
    pub fn closed_loops(&self) -> ClosedLoops {
        let mut loops = ClosedLoops::default();
        for population in self.closed_loop_clients() {
            let replicas = &self.namespaces[population.namespace].placement.at;
            for stream in &population.streams {
                let ArrivalProcess::Closed { clients, think } = stream.process else {
                    continue;
                };
                let trip_to = |&to| {
                    self.network
                        .median_delay(Leg::WriteRequest, stream.location, to)
                };
                let trip = replicas.iter().map(trip_to).max().unwrap_or_default();

                loops.clients += f64::from(clients);
                loops.cycle = loops.cycle.max(think + trip + trip);
            }
        }

        let waits = self.limited_stations().map(|(station, servers)| {
            let times = self.stations[station].mean_service.into_iter().flatten();
            times.fold(0.0, f64::max) * (loops.clients / f64::from(servers)).ceil()
        });
        loops.cycle += Span::from_nanos_f64(1e9 * waits.fold(0.0, f64::max));
        loops
    }
}
