//! The last writes of each key in each gap of a sample.
//!
//! A write has effects that outlast any margin: the key exists or is deleted, its value expires, a
//! replica has missed it, it has lost against the write before it. With its last two writes, a key
//! enters the next stretch as it would after all.

use rand_distr::Distribution;
use rand_distr::weighted::WeightedIndex;

use crate::client::arrivals::NextArrival;
use crate::client::selection::Selection;
use crate::event::Event;
use crate::requests::{Arrival, sub_cache};
use crate::trial::Trial;
use crate::trial::sample::DrawnSample;
use crate::{World, priority};
use edgelag_core::base::{PopulationIx, Span};
use edgelag_core::case::{Sample, Stream};
use edgelag_core::dist::standard_exponential;
use edgelag_core::model::workload::OpKind;

impl World<'_> {
    /// Schedules the selected last writes of all populations.
    pub(crate) fn schedule_last_writes(&mut self, selection: Selection) {
        let trial = self.context.trial;
        let Some(sample) = &trial.sample else {
            return;
        };

        for (position, clients) in trial.case.populations.iter().enumerate() {
            for next in draw(trial, sample, PopulationIx::from_position(position)) {
                let Arrival { at, kind, key, .. } = next.arrival;
                if selection.includes(clients.namespace, kind, key) {
                    let index = self.clients.last_writes.len() as u32;
                    self.clients.last_writes.push(next);
                    self.context
                        .at(at, priority::WRITE_BEGINS, Event::LastWrite(index));
                }
            }
        }
    }

    /// Begins the last write with this index.
    pub(crate) fn begin_last_write(&mut self, index: u32) {
        self.enter(self.clients.last_writes[index as usize], None);
    }
}

/// The last writes of one population. They are never measured, so mean rates suffice, and the
/// location need not depend on the key.
fn draw(trial: &Trial, sample: &DrawnSample, population: PopulationIx) -> Vec<NextArrival> {
    let clients = &trial.case.populations[population];
    let namespace = &trial.case.namespaces[clients.namespace];
    let mut writes = Vec::new();

    let gaps = sample.gaps(namespace.begins);
    if gaps.is_empty() || clients.follows_a_step() {
        return writes;
    }

    let has_arrivals = |stream: &&Stream| stream.is_regular() && stream.process.is_poisson();
    let streams: Vec<&Stream> = clients.streams.iter().filter(has_arrivals).collect();
    let rates = streams.iter().map(|stream| stream.writes_per_second());
    let kinds = clients
        .mix
        .reweighted(|kind| f64::from(kind != OpKind::Read));
    let (Ok(by_rate), Some(kinds)) = (WeightedIndex::new(rates), kinds) else {
        return writes;
    };

    let of_population = trial.rng_stream.named("last writes").named(&clients.name);
    let choice = trial.keys[population].of(OpKind::Write);
    for key in sample.keys(clients.namespace) {
        let rate = by_rate.total_weight() * choice.mean_share(key);
        let of_key = of_population.substream(u64::from(key.0));
        let mut rng = of_key.rng();

        for gap in &gaps {
            // Seen backwards from the end of the gap, writes are a Poisson process, too.
            let mut seconds_before = 0.0;
            for nth in 0..Sample::WRITES_OF_A_GAP {
                seconds_before += standard_exponential(&mut rng) / rate;
                if seconds_before >= gap.end.since(gap.start).as_secs_f64() {
                    break;
                }

                let at = gap
                    .end
                    .earlier_by(Span::from_nanos_f64(seconds_before * 1e9));
                let rng_stream = of_key.substream(gap.end.label()).substream(nth);
                writes.push(NextArrival {
                    arrival: Arrival {
                        at,
                        rng_stream,
                        key,
                        sub_cache: sub_cache(namespace, rng_stream),
                        kind: kinds.sample(&mut rng),
                    },
                    population,
                    location: streams[by_rate.sample(&mut rng)].location,
                });
            }
        }
    }
    writes
}
