//! What may be left out of a trial without changing what happens to the rest.

use crate::case::{Case, Population};
use crate::model::faults::Schedule;
use crate::model::workload::ArrivalProcess;

/// Why the keys of a case cannot be sampled.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SamplingObstacle {
    /// A clause for users.
    pub reason: String,
}

impl Case {
    /// Why a key would behave differently if most others were absent; `None` if it would not.
    pub fn sampling_obstacle(&self) -> Option<SamplingObstacle> {
        let obstacle = |reason: String| Some(SamplingObstacle { reason });
        for clients in &self.populations {
            let name = &clients.name;
            if clients.trace.is_some() {
                return obstacle(format!("`{name}` replays a trace"));
            }
            if clients.has_closed_loop() {
                return obstacle(format!("`{name}` waits for its answers"));
            }
            if clients.lists_keys() {
                return obstacle(format!("`{name}` lists keys"));
            }

            let catalogue = &self.namespaces[clients.namespace].catalogue;
            let mut own_keys = clients.read_keys.iter().chain(&clients.write_keys);
            if catalogue.popularity().changes_with_time()
                || own_keys.clone().any(|it| it.popularity.changes_with_time())
            {
                return obstacle(format!("the popular keys of `{name}` change with time"));
            }

            // Strata are drawn from items, but a shuffle orders single keys.
            let mut steps = self.flows.iter().flat_map(|flow| &flow.steps);
            if own_keys.any(|it| it.order.is_some()) && steps.any(|step| step.key.of > 1) {
                return obstacle(format!("`{name}` shuffles keys that belong together"));
            }
        }

        let flow = self.flows.iter().find(|flow| flow.most_keys() > 1)?;
        obstacle(format!("`{}` requests several keys at once", flow.name))
    }

    /// Whether a read of these clients changes nothing if it starts no fetch.
    pub fn may_thin_reads_of(&self, clients: &Population) -> bool {
        if clients.step.is_some() || clients.sessions.is_some() || clients.hedge.is_some() {
            return false;
        }

        let namespace = &self.namespaces[clients.namespace];
        match namespace.first_rules() {
            // A purge could remove the entry while the read is on its way.
            Some(rules) => rules.purge.is_none() || clients.access_delay.is_none(),
            None => namespace.capabilities.coupled.is_none(),
        }
    }

    /// Whether a stretch of calm time is like the time around it, once the margin has passed.
    pub fn may_sample_time(&self) -> bool {
        let mut faults = self.faults.iter();
        let mut streams = self.populations.iter().flat_map(|it| &it.streams);
        self.session_clients().next().is_none()
            && faults.all(|fault| matches!(fault.schedule, Schedule::At { .. }))
            && !streams.any(|stream| {
                matches!(
                    stream.process,
                    ArrivalProcess::Every(_) | ArrivalProcess::Pulses { .. }
                )
            })
    }
}
