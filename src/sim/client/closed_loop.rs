//! Clients in a closed loop: each receives the response to its operation, thinks, and then begins
//! the next operation.

use edgelag_base::dist::standard_exponential;
use edgelag_base::{ClientGroupIx, Duration, LocationIx, Rng, RngStream, Time};
use edgelag_model::case::TrafficStream;
use edgelag_model::workload::ArrivalProcess;

use super::ClientHandler;
use crate::client::arrivals::OperationSampler;
use crate::context::Context;
use crate::event::{ClientEvent, ClosedLoopId};
use crate::priority;
use crate::trial::arrival::NextArrival;

/// The label of the random stream for think times. Operations have their sequence number, from 0,
/// as label.
const THINK_TIME_LABEL: u64 = u64::MAX;

/// All clients in closed loops.
#[derive(Default)]
pub(crate) struct ClosedLoops {
    clients: Vec<ClosedLoopClient>,
}

struct ClosedLoopClient {
    client_group: ClientGroupIx,
    location: LocationIx,
    mean_think_time: Duration,
    think_time_rng: Rng,
    /// The parent of the random streams of its operations.
    rng_stream: RngStream,
    /// The number of operations begun so far.
    ops_started: u64,
}

impl ClosedLoops {
    /// Creates all clients in closed loops. Each first thinks, then begins its first operation.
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

    /// Creates the clients of a stream, if it is a closed loop.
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
            trial.case.namespaces[trial.case.client_groups[client_group].namespace].starts_at;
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

    /// The operation of a client has ended. The client thinks before the next one.
    pub(super) fn think(&mut self, context: &mut Context, id: ClosedLoopId) {
        self.think_from(context, id, context.now());
    }

    /// Draws a think time, and schedules its end unless that is beyond the end of the trial.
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

    /// Draws the operation that a client begins now.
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
    /// A client in a closed loop has thought, and begins its next operation.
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
