//! Blocks of isolated pairs: the delays of their messages, and when reads of a quorum become fresh. Loops over arrays
//! are faster than one pair after the other.

use crate::trial::Trial;
use edgelag_core::base::{LocationIx, Rng, RngStream, Span};
use edgelag_core::model::network::{Leg, LinkDelay};
use edgelag_core::model::replication::RoundTrip;

/// Number of pairs in a block.
pub(super) const BLOCK: usize = 64;
/// A time in nanoseconds for each pair of a block.
type Times = [f64; BLOCK];

/// Round trips to one replica.
pub(super) struct DrawnRoundTrips<'a> {
    request: LinkDelay<'a>,
    /// `None` if request and answer take half of one measured round trip each.
    answer: Option<LinkDelay<'a>>,
    rng: Rng,
    out: Times,
    back: Times,
    used: usize,
}

impl<'a> DrawnRoundTrips<'a> {
    pub(super) fn new(
        trial: &'a Trial,
        [out, back]: [Leg; 2],
        [from, to]: [LocationIx; 2],
        rng_stream: RngStream,
    ) -> Self {
        let request = trial.links.delay_of(out, from, to);
        let is_half = trial.case.network.halves_round_trips(back, from, to)
            && trial.case.network.halves_round_trips(out, from, to);
        let answer = (!is_half).then(|| trial.links.delay_of(back, to, from));
        DrawnRoundTrips {
            request,
            answer,
            rng: rng_stream.rng(),
            out: [0.0; BLOCK],
            back: [0.0; BLOCK],
            used: BLOCK,
        }
    }

    /// The next round trip.
    #[inline]
    pub(super) fn next(&mut self) -> RoundTrip {
        if self.used == BLOCK {
            self.draw();
            self.used = 0;
        }
        let [out, back] = [self.out, self.back].map(|times| Span::from_nanos_f64(times[self.used]));
        self.used += 1;
        RoundTrip { out, total: out + back }
    }

    /// Draws the next block.
    fn draw(&mut self) {
        self.request.delay_each(&mut self.rng, &mut self.out);
        match self.answer {
            Some(answer) => answer.delay_each(&mut self.rng, &mut self.back),
            None => self.back = self.out,
        }
    }
}

/// Computes the thresholds of pairs (see [`threshold`](super::threshold::threshold)) for a quorum that writes to all
/// replicas and asks all.
pub(super) struct QuorumPairs {
    /// When the first W acknowledgements arrive, in order.
    acknowledged: Vec<Times>,
    /// The first R answers, in order.
    answers: Vec<Answers>,
}

/// The answer of a replica in each pair.
#[derive(Clone)]
struct Answers {
    answered: Times,
    asked: Times,
    /// When the replica has the write, minus `asked`.
    fresh_from: Times,
}

const NONE: Answers =
    Answers { answered: [f64::INFINITY; BLOCK], asked: [f64::INFINITY; BLOCK], fresh_from: [0.0; BLOCK] };

impl QuorumPairs {
    pub(super) fn new([r, w]: [u16; 2]) -> QuorumPairs {
        let acknowledged = vec![NONE.answered; usize::from(w)];
        QuorumPairs { acknowledged, answers: vec![NONE; usize::from(r)] }
    }

    /// Draws the next block of pairs and returns their thresholds. Both coordinators have a round trip to each replica.
    pub(super) fn draw(&mut self, writes: &mut [DrawnRoundTrips], reads: &mut [DrawnRoundTrips]) -> Times {
        self.acknowledged.fill(NONE.answered);
        self.answers.fill(NONE);
        for (write, read) in writes.iter_mut().zip(reads) {
            write.draw();
            read.draw();
            self.acknowledge(std::array::from_fn(|pair| write.out[pair] + write.back[pair]));
            self.answer(Answers {
                answered: std::array::from_fn(|pair| read.out[pair] + read.back[pair]),
                asked: read.out,
                fresh_from: std::array::from_fn(|pair| write.out[pair] - read.out[pair]),
            });
        }
        let mut thresholds = [f64::INFINITY; BLOCK];
        for answers in &self.answers {
            thresholds
                .iter_mut()
                .zip(&answers.fresh_from)
                .for_each(|(least, &from)| *least = min(*least, from));
        }
        let committed = self.acknowledged.last().unwrap_or(&NONE.fresh_from);
        std::array::from_fn(|pair| max(thresholds[pair] - committed[pair], 0.0))
    }

    /// Sorts an acknowledgement of each pair in.
    fn acknowledge(&mut self, mut new: Times) {
        for place in &mut self.acknowledged {
            for (here, new) in place.iter_mut().zip(&mut new) {
                (*here, *new) = (min(*here, *new), max(*here, *new));
            }
        }
    }

    /// Sorts an answer of each pair in. If two arrive together, the replica that was asked first counts as first.
    fn answer(&mut self, mut new: Answers) {
        for here in &mut self.answers {
            for pair in 0..BLOCK {
                let is_earlier = (new.answered[pair] < here.answered[pair])
                    | (new.answered[pair] == here.answered[pair]) & (new.asked[pair] < here.asked[pair]);
                exchange_if(is_earlier, &mut here.answered[pair], &mut new.answered[pair]);
                exchange_if(is_earlier, &mut here.asked[pair], &mut new.asked[pair]);
                exchange_if(is_earlier, &mut here.fresh_from[pair], &mut new.fresh_from[pair]);
            }
        }
    }
}

/// Without a branch, which processors could not predict.
#[inline]
fn exchange_if(condition: bool, a: &mut f64, b: &mut f64) {
    (*a, *b) = (if condition { *b } else { *a }, if condition { *a } else { *b });
}

/// Unlike [`f64::min`], a single instruction. No time is NaN.
#[inline]
fn min(a: f64, b: f64) -> f64 {
    if b < a { b } else { a }
}

#[inline]
fn max(a: f64, b: f64) -> f64 {
    if b < a { a } else { b }
}
