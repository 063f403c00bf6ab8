//! Round trips of isolated writes and reads. They are drawn in blocks, which is faster than one
//! after the other.

use edgelag_base::{Duration, Rng, RngStream};
use edgelag_model::network::{Leg, LinkDelay};
use edgelag_model::replication::ReplicaRoundTrip;

use crate::message::Endpoints;
use crate::trial::Trial;

/// Number of round trips in a block.
const BLOCK: usize = 64;

/// The two kinds of messages that make a round trip.
#[derive(Clone, Copy, Debug)]
pub(super) struct Legs {
    request: Leg,
    response: Leg,
}

impl Legs {
    pub(super) const OF_WRITE: Legs = Legs {
        request: Leg::WriteRequest,
        response: Leg::WriteAck,
    };
    pub(super) const OF_READ: Legs = Legs {
        request: Leg::ReadRequest,
        response: Leg::ReadResponse,
    };
}

/// An endless supply of round trips from one coordinator to one replica.
pub(super) struct DrawnRoundTrips<'a> {
    request: LinkDelay<'a>,
    /// `None` if request and response take half of one measured round trip each.
    response: Option<LinkDelay<'a>>,
    rng: Rng,
    /// The delays of the requests of the current block, in nanoseconds.
    out: [f64; BLOCK],
    /// The delays of their responses, in nanoseconds.
    back: [f64; BLOCK],
    /// How many round trips of the block have been taken.
    used: usize,
}

impl<'a> DrawnRoundTrips<'a> {
    pub(super) fn new(
        trial: &'a Trial,
        legs: Legs,
        Endpoints { from, to }: Endpoints,
        rng_stream: RngStream,
    ) -> Self {
        let network = &trial.case.network;
        let takes_equal_halves = network.halves_round_trips(legs.request, from, to)
            && network.halves_round_trips(legs.response, from, to);
        let response = if takes_equal_halves {
            None
        } else {
            Some(trial.network.link_delay(legs.response, to, from))
        };

        DrawnRoundTrips {
            request: trial.network.link_delay(legs.request, from, to),
            response,
            rng: rng_stream.rng(),
            out: [0.0; BLOCK],
            back: [0.0; BLOCK],
            used: BLOCK,
        }
    }

    #[inline]
    pub(super) fn take(&mut self) -> ReplicaRoundTrip {
        if self.used == BLOCK {
            self.draw_block();
            self.used = 0;
        }

        let out = Duration::from_nanos_f64(self.out[self.used]);
        let back = Duration::from_nanos_f64(self.back[self.used]);
        self.used += 1;

        ReplicaRoundTrip {
            out,
            total: out + back,
        }
    }

    fn draw_block(&mut self) {
        self.request.sample_each(&mut self.rng, &mut self.out);
        match self.response {
            Some(response) => response.sample_each(&mut self.rng, &mut self.back),
            None => self.back = self.out,
        }
    }
}
