//! Schedules the writes that sampling pregenerates per key: oversampled writes, plus the last
//! writes in each gap between time windows.
//!
//! Sampling skips the gaps, but a write's effects can outlast the warm-up margin before a window. A
//! write may create or delete the key, set an expiry, miss a replica, or lose a conflict with the
//! previous write. Simulating a key's last two writes in each gap approximates the state that the
//! full write history would have left.

use edgelag_base::dist::standard_exponential;
use edgelag_model::case::SamplingPlan;

use super::ClientHandler;
use crate::client::selection::OpFilter;
use crate::event::ClientEvent;
use crate::event::priority;
use crate::trial::Trial;
use crate::trial::arrival::{Arrival, NextArrival};
use crate::trial::sample::DrawnSample;
use crate::trial::writers::Writers;

impl ClientHandler<'_, '_> {
    /// Schedules the pregenerated writes that match `filter`, for all client groups.
    pub(super) fn schedule_drawn_writes(&mut self, filter: OpFilter) {
        let trial = self.context.trial;
        let Some(sample) = &trial.sample else {
            return;
        };

        let all_writers = Writers::poisson(trial.case, &trial.keys);
        let gap_writes = all_writers
            .iter()
            .flat_map(|writers| last_writes(trial, sample, writers));
        for next in gap_writes.chain(sample.drawn_writes().copied()) {
            let Arrival { at, kind, key, .. } = next.arrival;
            let namespace = trial.case.client_groups[next.client_group].namespace;
            if filter.includes(namespace, kind, key) {
                let index = self.clients.drawn_writes.len() as u32;
                self.clients.drawn_writes.push(next);
                self.context.schedule_at(
                    at,
                    priority::WRITE_STARTS,
                    ClientEvent::DrawnWrite(index),
                );
            }
        }
    }

    pub(super) fn start_drawn_write(&mut self, index: u32) {
        self.submit(self.clients.drawn_writes[index as usize], None);
    }
}

/// Draws one client group's last writes to each sampled key in each gap between time windows. A
/// write may be standalone or part of a flow, and is never measured.
fn last_writes(trial: &Trial, sample: &DrawnSample, writers: &Writers) -> Vec<NextArrival> {
    let clients = writers.clients;
    let gaps = sample.gaps(&trial.case.traffic_times(clients.namespace));
    let gaps: Vec<_> = gaps
        .into_iter()
        .map(|gap| writers.expected_in(gap))
        .collect();
    let group_stream = trial.rng_stream.named("last writes").named(&clients.name);

    let mut writes = Vec::new();
    for key in sample.keys(clients.namespace) {
        let key_fraction = writers.key_write_fraction(key);
        let key_stream = group_stream.substream(u64::from(key.0));
        let mut rng = key_stream.rng();

        for gap in &gaps {
            // A Poisson process is time-reversible, so draw arrivals backward from the end of the
            // gap.
            let mut later_arrivals = 0.0;
            for nth in 0..SamplingPlan::MAX_WRITES_PER_GAP {
                later_arrivals += standard_exponential(&mut rng) / key_fraction;
                let Some(at) = gap.time_before(later_arrivals) else {
                    break;
                };

                let rng_stream = key_stream.substream(gap.end.label()).substream(nth);
                writes.push(writers.draw(key, at, rng_stream, &mut rng));
            }
        }
    }
    writes
}
