//! Samples round-trip delays for isolated writes and reads, in batches for speed.

use edgelag_base::{Duration, Rng, RngStream};
use edgelag_model::network::{Leg, LinkDelay};
use edgelag_model::replication::ReplicaRoundTrip;

use crate::request::message::Endpoints;
use crate::trial::Trial;

const BATCH_SIZE: usize = 64;

/// The request and response message types in a round trip.
#[derive(Clone, Copy, Debug)]
pub(super) struct Legs {
    request: Leg,
    response: Leg,
}

impl Legs {
    pub(super) const WRITE: Legs = Legs {
        request: Leg::WriteRequest,
        response: Leg::WriteAck,
    };
    pub(super) const READ: Legs = Legs {
        request: Leg::ReadRequest,
        response: Leg::ReadResponse,
    };
}

/// A buffered sampler of round trips between one coordinator and one replica.
pub(super) struct RoundTripSampler<'a> {
    request: LinkDelay<'a>,
    /// The response delay, or `None` if both directions split one measured RTT evenly.
    response: Option<LinkDelay<'a>>,
    rng: Rng,
    /// Buffered request delays, in nanoseconds.
    out: [f64; BATCH_SIZE],
    /// Buffered response delays, in nanoseconds.
    back: [f64; BATCH_SIZE],
    /// Index of the next unused sample in the batch.
    cursor: usize,
}

impl<'a> RoundTripSampler<'a> {
    pub(super) fn new(
        trial: &'a Trial,
        legs: Legs,
        Endpoints { from, to }: Endpoints,
        rng_stream: RngStream,
    ) -> Self {
        let network = &trial.case.network;
        let splits_rtt = network.halves_round_trips(legs.request, from, to)
            && network.halves_round_trips(legs.response, from, to);
        let response = if splits_rtt {
            None
        } else {
            Some(trial.network.link_delay(legs.response, to, from))
        };

        RoundTripSampler {
            request: trial.network.link_delay(legs.request, from, to),
            response,
            rng: rng_stream.rng(),
            out: [0.0; BATCH_SIZE],
            back: [0.0; BATCH_SIZE],
            cursor: BATCH_SIZE,
        }
    }

    #[inline]
    pub(super) fn take(&mut self) -> ReplicaRoundTrip {
        if self.cursor == BATCH_SIZE {
            self.refill();
            self.cursor = 0;
        }

        let out = Duration::from_nanos_f64(self.out[self.cursor]);
        let back = Duration::from_nanos_f64(self.back[self.cursor]);
        self.cursor += 1;

        ReplicaRoundTrip {
            outbound: out,
            total: out + back,
        }
    }

    fn refill(&mut self) {
        self.request.sample_each(&mut self.rng, &mut self.out);
        match self.response {
            Some(response) => response.sample_each(&mut self.rng, &mut self.back),
            None => self.back = self.out,
        }
    }
}
