//! Clients in a closed loop: each receives the answer to its operation, thinks, and then begins the
//! next operation.

use rustc_hash::FxHashMap;

use crate::client::arrivals::draw;
use crate::context::Context;
use crate::event::{ClosedLoopId, Event};
use crate::{World, priority};
use edgelag_core::base::{LocationIx, PopulationIx, Rng, RngStream, Span, Time};
use edgelag_core::dist::standard_exponential;
use edgelag_core::model::workload::ArrivalProcess;

/// All clients in closed loops.
#[derive(Default)]
pub(crate) struct ClosedLoops {
    clients: Vec<ClosedLoopClient>,
    /// The client of each operation in progress, by the random stream of the operation.
    waiting: FxHashMap<u64, ClosedLoopId>,
}

struct ClosedLoopClient {
    population: PopulationIx,
    location: LocationIx,
    /// Mean think time.
    think: Span,
    rng_stream: RngStream,
    /// Number of operations begun so far.
    begun: u64,
    /// Generator of the think times.
    rng: Rng,
}

impl ClosedLoopClient {
    /// Draws a think time. Returns the time at which it ends.
    fn draw_think_end(&mut self, now: Time) -> Time {
        now + Span::from_nanos_f64(
            self.think.as_nanos() as f64 * standard_exponential(&mut self.rng),
        )
    }
}

/// The label of the random stream for think times. Operations have their sequence number, from 0,
/// as label.
const THINKING: u64 = u64::MAX;

impl ClosedLoops {
    /// An operation continues with another random stream, as a retry or as the put of an update.
    pub(crate) fn continue_as(&mut self, before: RngStream, after: RngStream) {
        if !self.waiting.is_empty()
            && let Some(id) = self.waiting.remove(&before.bits())
        {
            self.waiting.insert(after.bits(), id);
        }
    }
}

impl World<'_> {
    /// A client begins its next operation.
    pub(crate) fn begin_next_operation(&mut self, id: ClosedLoopId) {
        let (now, case) = (self.context.now(), self.context.trial.case);
        let client = &mut self.clients.closed_loops.clients[id.0 as usize];
        let (population, home) = (client.population, client.location);
        let rng_stream = client.rng_stream.substream(client.begun);
        client.begun += 1;
        let clients = &case.populations[population];
        let namespace = &case.namespaces[clients.namespace];
        let keys = &self.context.trial.keys[population];
        let arrival = draw(
            &clients.mix,
            None,
            (namespace, keys),
            (home, now),
            rng_stream,
        );
        self.clients
            .closed_loops
            .waiting
            .insert(rng_stream.bits(), id);
        let location = match &mut self.recorder {
            Some(recorder) => recorder.begin(case, population, home, &arrival),
            None => home,
        };
        self.begin(population, location, arrival);
    }
}

impl ClosedLoops {
    /// Creates all clients in closed loops. Each first thinks, then begins its first operation.
    pub(crate) fn start(&mut self, context: &mut Context) {
        for (index, clients) in context.trial.case.populations.iter().enumerate() {
            let begins = context.trial.case.namespaces[clients.namespace].begins;
            for stream in &clients.streams {
                let ArrivalProcess::Closed {
                    clients: count,
                    think,
                } = stream.process
                else {
                    continue;
                };
                let location = stream.location;
                let location_stream = context
                    .trial
                    .streams
                    .clients(index, location)
                    .named("closed");
                for number in 0..count {
                    let rng_stream = location_stream.substream(u64::from(number));
                    let rng = rng_stream.substream(THINKING).rng();
                    let population = PopulationIx::from_position(index);
                    let mut client = ClosedLoopClient {
                        population,
                        location,
                        think,
                        rng_stream,
                        begun: 0,
                        rng,
                    };
                    let at = client.draw_think_end(begins);
                    self.clients.push(client);
                    Self::think_until(context, at, ClosedLoopId(self.clients.len() as u32 - 1));
                }
            }
        }
    }

    fn think_until(context: &mut Context, at: Time, id: ClosedLoopId) {
        if at < context.trial.case.horizon {
            context.at(at, priority::READ_BEGINS, Event::ThinkTimeOver(id));
        }
    }

    /// An operation has ended. If its client is in a closed loop, it thinks before the next
    /// operation.
    pub(crate) fn think(&mut self, context: &mut Context, rng_stream: RngStream) {
        if self.waiting.is_empty() {
            return;
        }
        if let Some(id) = self.waiting.remove(&rng_stream.bits()) {
            let at = self.clients[id.0 as usize].draw_think_end(context.now());
            Self::think_until(context, at, id);
        }
    }
}
