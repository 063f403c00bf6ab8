//! The state of the outgoing link of a location.

use edgelag_base::{Bytes, Duration, LocationIx, Time};
use edgelag_model::case::Resource;

use crate::counters::Segmented;
use crate::server::demand::LinkDemand;
use crate::trial::Trial;
use crate::trial::sample::Copies;

/// The outgoing link of a location.
pub(super) struct Link {
    /// Time at which it has sent all values that it has accepted so far.
    pub(super) free: Time,
    /// Bytes sent in the measured time.
    pub(super) egress: Segmented<u128>,
    pub(super) demand: LinkDemand,
}

impl Link {
    pub(super) fn new(trial: &Trial) -> Link {
        Link {
            free: Time::MIN,
            egress: Segmented::new(0, &trial.grid),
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
        if trial.case.measures(now) {
            let bits = size.as_u64().saturating_mul(8);
            let weight = copies.weight(trial, now);
            self.demand.sizes.record_times(bits, weight);
            self.demand.bits.add(bits as f64 * weight as f64);
        }

        // Values have no random streams, but their times tell them apart.
        let rng_stream = trial.rng_stream.substream(trial.streams.location(at));
        let queue = trial.steady_queue(Resource::Link(at));
        now + queue.map_or(Duration::ZERO, |queue| queue.draw_wait(now, rng_stream))
    }
}
