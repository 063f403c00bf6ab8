//! The state of the outgoing link of a location.

use edgelag_base::{Bytes, LocationIx, Span, Time};
use edgelag_stats::Histogram;

use crate::trial::Trial;
use crate::trial::congestion::Resource;
use crate::trial::demand::Requests;
use crate::trial::sample::Copies;

/// The full load of a limited link, as a sampled trial measures it.
#[derive(Default)]
pub(crate) struct LinkDemand {
    /// The bits of the values, all of the first kind.
    pub(crate) bits: Requests,
    /// The size of each of those values, in bits.
    pub(crate) sizes: Histogram,
}

/// The outgoing link of a location.
pub(super) struct Link {
    /// Time at which it has sent all values that it has accepted so far.
    pub(super) free: Time,
    /// Bytes sent in the measured time.
    pub(super) egress: u128,
    pub(super) demand: LinkDemand,
}

impl Link {
    pub(super) fn new() -> Link {
        Link {
            free: Time::MIN,
            egress: 0,
            demand: LinkDemand::default(),
        }
    }

    /// Adds this many copies of a value to the demand on the link of a sampled trial. Returns when
    /// the link begins to send it.
    pub(super) fn take_sampled_value(
        &mut self,
        trial: &Trial,
        at: LocationIx,
        now: Time,
        size: Bytes,
        copies: Copies,
    ) -> Time {
        let bits = size.as_u64().saturating_mul(8);
        self.demand
            .sizes
            .record_times(bits, copies.weight(trial, now));
        if let Some(full_load) = &trial.full_load {
            let amount = bits.saturating_mul(copies.at_once(trial));
            self.demand.bits.count(&full_load.grid, now, 0, amount);
        }

        // Values have no random streams, but their times tell them apart.
        let rng_stream = trial.rng_stream.substream(trial.streams.location(at));
        let course = trial.course_of(Resource::Link(at));
        let turn = course.and_then(|course| trial.draw_turn(course, now, rng_stream));
        now + turn.map_or(Span::ZERO, |turn| turn.wait)
    }
}
