//! The last writes of each key in each gap of a sample.
//!
//! A write has effects that outlast any margin: the key exists or is deleted, its value expires, a
//! replica has missed it, it has lost against the write before it. With its last two writes, a key
//! enters the next stretch as it would after all.

use std::ops::Range;

use rand_distr::Distribution;
use rand_distr::weighted::WeightedIndex;

use edgelag_base::dist::standard_exponential;
use edgelag_base::{PopulationIx, Span, Time};
use edgelag_model::case::{Case, Population, Sample, Stream};
use edgelag_model::workload::{Mix, OpKind};

use super::ClientHandler;
use crate::client::arrivals::NextArrival;
use crate::client::selection::Selection;
use crate::event::ClientEvent;
use crate::priority;
use crate::requests::{Arrival, sub_cache};
use crate::trial::Trial;
use crate::trial::sample::DrawnSample;

/// A rate that follows the day counts as constant for a quarter of an hour.
const STEP_OF_A_DAY: Span = Span::from_nanos(900_000_000_000);
/// Gaps of more than ten days have longer steps.
const MAX_STEPS: u64 = 1_000;

impl ClientHandler<'_, '_> {
    /// Schedules the selected last writes of all populations.
    pub(super) fn schedule_last_writes(&mut self, selection: Selection) {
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
                        .at(at, priority::WRITE_BEGINS, ClientEvent::LastWrite(index));
                }
            }
        }
    }

    pub(super) fn begin_last_write(&mut self, index: u32) {
        self.enter(self.clients.last_writes[index as usize], None);
    }
}

/// The last writes of one population, or the last flows that write. They are never measured, so
/// their location need depend neither on the key nor on the time.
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
    let by_rate = WeightedIndex::new(streams.iter().map(|stream| stream.per_second));
    let (Ok(by_rate), Some(writing)) = (by_rate, Writing::from_population(trial.case, clients))
    else {
        return writes;
    };
    let gaps: Vec<Gap> = gaps.into_iter().map(|it| Gap::new(it, &streams)).collect();

    let of_population = trial.rng_stream.named("last writes").named(&clients.name);
    let choice = trial.keys[population].of(writing.keys_of);
    for key in sample.keys(clients.namespace) {
        let share = writing.share * choice.mean_share(key);
        let of_key = of_population.substream(u64::from(key.0));
        let mut rng = of_key.rng();

        for gap in &gaps {
            // Seen backwards from the end of the gap, writes are a Poisson process, too.
            let mut later_arrivals = 0.0;
            for nth in 0..Sample::WRITES_OF_A_GAP {
                later_arrivals += standard_exponential(&mut rng) / share;
                let Some(at) = gap.time_before(later_arrivals) else {
                    break;
                };

                let rng_stream = of_key.substream(gap.end.label()).substream(nth);
                writes.push(NextArrival {
                    arrival: Arrival {
                        at,
                        rng_stream,
                        key,
                        sub_cache: sub_cache(namespace, rng_stream),
                        kind: writing.kinds.sample(&mut rng),
                    },
                    population,
                    location: streams[by_rate.sample(&mut rng)].location,
                });
            }
        }
    }
    writes
}

/// The arrivals of a population that lead to a write.
struct Writing {
    /// Their share of all its arrivals.
    share: f64,
    kinds: Mix,
    /// The kind of operations whose keys they have.
    keys_of: OpKind,
}

impl Writing {
    /// `None` if the clients never write.
    fn from_population(case: &Case, clients: &Population) -> Option<Writing> {
        if let Some(step) = clients.step {
            let flow = &case.flows[step.flow];
            return flow.writing_steps().next().map(|_| Writing {
                share: 1.0,
                kinds: clients.mix,
                keys_of: flow.steps[0].kind,
            });
        }

        let is_write = |kind| f64::from(kind != OpKind::Read);
        Some(Writing {
            share: clients.mix.share_of_writes(),
            kinds: clients.mix.reweighted(is_write)?,
            keys_of: OpKind::Write,
        })
    }
}

/// The arrivals that a gap leaves out. Their rate follows the day, which decides how old the last
/// writes are, and so how many have expired.
struct Gap {
    end: Time,
    /// The length of the steps in which the rate counts as constant.
    step: Span,
    /// The expected arrivals in the last 0, 1, 2, … steps.
    arrivals: Vec<f64>,
}

impl Gap {
    fn new(times: Range<Time>, streams: &[&Stream]) -> Gap {
        let nanos = times.end.since(times.start).as_nanos();
        let steps = if streams.iter().any(|stream| stream.process.follows_day()) {
            nanos.div_ceil(STEP_OF_A_DAY.as_nanos()).min(MAX_STEPS)
        } else {
            1
        };
        let step = Span::from_nanos(nanos / steps);

        let mut sum = 0.0;
        let mut arrivals = vec![sum];
        let mut middle = times.end.earlier_by(step.half());
        for _ in 0..steps {
            let rate: f64 = streams.iter().map(|it| it.process.rate_at(middle)).sum();
            sum += rate * step.as_secs_f64();
            arrivals.push(sum);
            middle = middle.earlier_by(step);
        }

        Gap {
            end: times.end,
            step,
            arrivals,
        }
    }

    /// The time after which this number of arrivals is expected; `None` if the gap has fewer.
    fn time_before(&self, arrivals: f64) -> Option<Time> {
        let next = self.arrivals.partition_point(|&sum| sum <= arrivals);
        let whole_steps = next.checked_sub(1)?;
        let passed = self.arrivals[whole_steps];
        let reached = self.arrivals.get(next)?;

        let steps = whole_steps as f64 + (arrivals - passed) / (reached - passed);
        let before = Span::from_nanos_f64(steps * self.step.as_nanos() as f64);
        Some(self.end.earlier_by(before))
    }
}
