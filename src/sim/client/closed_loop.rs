//! Closed-loop clients. Each waits for its response, pauses for a think time, and then issues its
//! next operation.

use edgelag_base::dist::standard_exponential;
use edgelag_base::{ClientGroupIx, Duration, LocationIx, Rng, RngStream, Time};
use edgelag_model::case::TrafficStream;
use edgelag_model::workload::ArrivalProcess;

use super::ClientHandler;
use crate::client::arrivals::OperationSampler;
use crate::context::Context;
use crate::event::priority;
use crate::event::{ClientEvent, ClosedLoopId};
use crate::trial::arrival::NextArrival;

/// The RNG substream label for think times. Operations use their zero-based sequence numbers as
/// labels, so `u64::MAX` avoids a collision.
const THINK_TIME_LABEL: u64 = u64::MAX;

/// A trial's closed-loop clients, indexed by `ClosedLoopId`.
#[derive(Default)]
pub(crate) struct ClosedLoops {
    clients: Vec<ClosedLoopClient>,
}

struct ClosedLoopClient {
    client_group: ClientGroupIx,
    location: LocationIx,
    mean_think_time: Duration,
    think_time_rng: Rng,
    /// The parent RNG stream for this client's operations.
    rng_stream: RngStream,
    ops_started: u64,
}

impl ClosedLoops {
    /// Creates every closed-loop client and schedules its first operation after an initial think
    /// time.
    pub(crate) fn start(&mut self, context: &mut Context) {
        for (index, client_group) in context.trial.case.client_groups.iter().enumerate() {
            if client_group.is_triggered() {
                continue;
            }
            for stream in &client_group.streams {
                self.start_stream(context, ClientGroupIx::from_position(index), stream);
            }
        }
    }

    /// Creates the clients for `stream`. Does nothing for an open-loop stream.
    fn start_stream(
        &mut self,
        context: &mut Context,
        client_group: ClientGroupIx,
        stream: &TrafficStream,
    ) {
        let ArrivalProcess::Closed { clients, think } = stream.process else {
            return;
        };
        let trial = context.trial;
        let starts_at =
            trial.case.plan.namespaces[trial.case.client_groups[client_group].namespace].starts_at;
        let parent = trial
            .streams
            .clients(client_group.index(), stream.location)
            .named("closed");

        for number in 0..clients {
            let id = ClosedLoopId(self.clients.len() as u32);
            let rng_stream = parent.substream(u64::from(number));
            self.clients.push(ClosedLoopClient {
                client_group,
                location: stream.location,
                mean_think_time: think,
                think_time_rng: rng_stream.substream(THINK_TIME_LABEL).rng(),
                rng_stream,
                ops_started: 0,
            });
            self.think_from(context, id, starts_at);
        }
    }

    /// Starts a client's think time after its operation completes.
    pub(super) fn think(&mut self, context: &mut Context, id: ClosedLoopId) {
        self.think_from(context, id, context.now());
    }

    /// Draws an exponentially distributed think time and schedules the client's next operation that
    /// long after `start`, unless the trial's traffic has ended by then.
    fn think_from(&mut self, context: &mut Context, id: ClosedLoopId, start: Time) {
        let client = &mut self.clients[id.0 as usize];
        let mean_nanos = client.mean_think_time.as_nanos() as f64;
        let nanos = mean_nanos * standard_exponential(&mut client.think_time_rng);

        let end = start + Duration::from_nanos_f64(nanos);
        let case = context.trial.case;
        if end
            < case
                .traffic_times(case.client_groups[client.client_group].namespace)
                .end
        {
            context.schedule_at(end, priority::READ_STARTS, ClientEvent::ThinkTimeOver(id));
        }
    }

    /// Draws the client's next operation, starting at the current time.
    fn draw_operation(&mut self, context: &Context, id: ClosedLoopId) -> NextArrival {
        let client = &mut self.clients[id.0 as usize];
        let rng_stream = client.rng_stream.substream(client.ops_started);
        client.ops_started += 1;

        let sampler = OperationSampler::new(context.trial, client.client_group, client.location);
        NextArrival {
            arrival: sampler.draw(context.now(), rng_stream),
            client_group: client.client_group,
            location: client.location,
        }
    }
}

impl ClientHandler<'_, '_> {
    /// Starts a closed-loop client's next operation or flow once its think time has elapsed.
    pub(super) fn start_next_operation(&mut self, client: ClosedLoopId) {
        self.context.budget.count_closed_loop_operation();
        let mut next = self
            .clients
            .closed_loops
            .draw_operation(self.context, client);

        if let Some(flow) = self.flow_for(&next) {
            self.start_flow(flow, next, None, Some(client), 1);
            return;
        }

        let id = self.create_request(&mut next);
        self.clients.requests[id].closed_loop = Some(client);
        self.start_request(next, Some(id));
    }
}
