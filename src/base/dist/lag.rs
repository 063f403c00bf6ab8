//! The lag of a replica that applies a log in order, as a function of time.
//!
//! If each write drew its own lag and then waited for all earlier ones, the lag would be a running
//! maximum, which grows with the rate of writes. Here the lag is a state of the replica instead.
//! It falls by at most a second per second, so no write overtakes another. And at any instant it
//! has the given distribution, so measured percentiles come out again at any rate of writes.
//!
//! The lag runs in cycles: it jumps to a peak above the median, and falls to a trough below it.
//! Rare values belong to few cycles, frequent ones to many. These are the slices of slice sampling
//! (Neal, Annals of Statistics 31, 2003). If the density has one peak, the replica mostly stalls
//! and then catches up at once. Percentiles say nothing about the course in time; it is our
//! assumption.

use rand::RngExt;

use super::Dist;
use crate::{Duration, RngStream, Time};

/// The number of draws that stand for a distribution. Each trial draws its own, so their error is
/// random, and part of the intervals.
const DRAWS: usize = 4_096;

/// The number of draws in a band, far from the ends. With fewer, densities would be too noisy.
const DRAWS_PER_BAND: usize = 32;

/// The difference between the slices of successive cycles: 1 divided by the golden ratio. This
/// spreads the rare peaks more evenly than random slices would, so short trials find the tail.
const SLICE_STEP: f64 = 0.618_033_988_749_894_9;

/// A distribution of lags, prepared for [`Lag`].
#[derive(Clone, Debug)]
pub struct LagCycles {
    /// From the highest lags to the lowest.
    bands: Vec<Band>,
    /// The index of the band with the median, through which every cycle passes.
    middle: usize,
}

/// A range of lags, within which all are equally likely. All times are in nanoseconds.
#[derive(Clone, Copy, Debug)]
struct Band {
    high: f64,
    low: f64,
    /// The probability of a lag in this band or a higher one.
    cumulative_share: f64,
    /// The share of the cycles that pass through it.
    reach: f64,
    /// When a cycle through all bands enters it.
    entered: f64,
    /// When that cycle leaves it: at least `high − low` later.
    left: f64,
}

impl LagCycles {
    /// Prepares a distribution, with draws from `stream`.
    pub fn new(lags: &Dist<Duration>, stream: RngStream) -> LagCycles {
        let mut draws = vec![0.0; DRAWS];
        lags.sample_each(&mut stream.rng(), &mut draws);
        for draw in &mut draws {
            *draw = draw.min(Duration::MAX.as_nanos() as f64);
        }
        draws.sort_unstable_by(|a, b| b.total_cmp(a));

        let mut bands = bands_of(&draws);
        let middle = bands.partition_point(|band| band.cumulative_share < 0.5);
        let shares: Vec<f64> = (0..bands.len()).map(|i| share(&bands, i)).collect();

        // A band has the share `reach × its duration / mean_cycle` of all time, and its duration
        // is at least its width. The mean lag as a minimum bounds the cycles within any one lag.
        let mean_lag = draws.iter().sum::<f64>() / DRAWS as f64;
        let mean_cycle = (bands[middle].width() / shares[middle])
            .max(mean_lag)
            .max(1.0);
        let most_reach = |band: &Band, share: f64| mean_cycle * share / band.width();

        // A cycle that reaches a band has passed through all bands nearer to the middle.
        for index in (0..middle).rev() {
            let inner = bands[index + 1].reach;
            bands[index].reach = inner.min(most_reach(&bands[index], shares[index]));
        }
        for index in middle + 1..bands.len() {
            let inner = bands[index - 1].reach;
            bands[index].reach = inner.min(most_reach(&bands[index], shares[index]));
        }

        let mut clock = 0.0;
        for (band, share) in bands.iter_mut().zip(shares) {
            band.entered = clock;
            clock += mean_cycle * share / band.reach;
            band.left = clock;
        }
        LagCycles { bands, middle }
    }

    /// For how long a high lag lasts: the mean time above a level, at the level where that is
    /// longest. Writes within this time are not independent tests of the tail.
    pub fn episode(lags: &Dist<Duration>) -> Duration {
        /// Each trial has other bands, so this many are averaged.
        const SAMPLES: u32 = 8;

        if lags.as_constant().is_some() {
            return Duration::ZERO;
        }
        let longest = |sample| {
            LagCycles::new(lags, RngStream::for_trial(0, sample)).longest_time_above_a_band()
        };
        Duration::from_nanos_f64((0..SAMPLES).map(longest).sum::<f64>() / f64::from(SAMPLES))
    }

    /// In nanoseconds.
    fn longest_time_above_a_band(&self) -> f64 {
        /// Higher bands rest on too few draws.
        const LEAST_SHARE: f64 = 0.001;

        let mut longest = 0.0_f64;
        for (index, band) in self.bands[..=self.middle].iter().enumerate() {
            if band.cumulative_share >= LEAST_SHARE {
                // Only the cycles that pass through a band get above it, so times are proportional
                // to shares.
                let time_above =
                    (band.left - band.entered) * band.cumulative_share / share(&self.bands, index);
                longest = longest.max(time_above);
            }
        }
        longest
    }

    /// When the cycle of a slice, from 0 to 1, begins: at its peak.
    fn start_of(&self, slice: f64) -> f64 {
        let above = &self.bands[..self.middle];
        let first = above.partition_point(|band| band.reach <= slice);
        self.bands[first].entered
    }

    /// When the cycle of a slice ends: at its trough.
    fn end_of(&self, slice: f64) -> f64 {
        let below = &self.bands[self.middle + 1..];
        let reached = below.partition_point(|band| band.reach > slice);
        self.bands[self.middle + reached].left
    }

    /// The lag at a time of the cycle through all bands.
    fn lag_at(&self, clock: f64) -> Duration {
        let passed = self.bands.partition_point(|band| band.left <= clock);
        let band = &self.bands[passed.min(self.bands.len() - 1)];
        let progress = (clock - band.entered) / (band.left - band.entered);
        Duration::from_nanos_f64(band.high - band.width() * progress.clamp(0.0, 1.0))
    }
}

impl Band {
    fn width(&self) -> f64 {
        self.high - self.low
    }
}

/// Divides descending draws into bands. Those in the tails are narrower, down to two neighboring
/// draws, because the density changes quickly there.
fn bands_of(draws: &[f64]) -> Vec<Band> {
    let last = draws.len() - 1;
    let mut bands = Vec::new();
    let mut from = 0;
    while from < last {
        let to_nearer_end = from.min(last - from);
        let to = from + (to_nearer_end / 4).clamp(1, DRAWS_PER_BAND);
        bands.push(Band {
            high: draws[from],
            low: draws[to],
            cumulative_share: to as f64 / last as f64,
            reach: 1.0,
            entered: 0.0,
            left: 0.0,
        });
        from = to;
    }
    bands
}

/// The probability of a lag in one band.
fn share(bands: &[Band], index: usize) -> f64 {
    match index.checked_sub(1) {
        Some(higher) => bands[index].cumulative_share - bands[higher].cumulative_share,
        None => bands[0].cumulative_share,
    }
}

/// The lag of one replica, at the last instant for which it was asked.
#[derive(Clone, Copy, Debug)]
pub struct Lag {
    stream: RngStream,
    /// [`Time::MIN`] before the first question.
    asked: Time,
    /// Selects the current cycle; from 0 to 1.
    slice: f64,
    /// How far the cycle has come, as a time of the cycle through all bands.
    clock: f64,
}

impl Lag {
    /// A lag whose course is independent of those with other streams.
    pub const fn new(stream: RngStream) -> Lag {
        Lag {
            stream,
            asked: Time::MIN,
            slice: 0.0,
            clock: 0.0,
        }
    }

    /// The lag of a write at `now`. All calls must pass the same `cycles`, and times that do not
    /// decrease. Then `now` plus the result does not decrease either, apart from rounding.
    pub fn at(&mut self, now: Time, cycles: &LagCycles) -> Duration {
        let elapsed = now.since(self.asked).as_nanos() as f64;
        if self.asked == Time::MIN || elapsed > cycles.bands[0].high {
            // No earlier write can still be on its way. This keeps rare writes cheap.
            self.draw_anew(now, cycles);
        } else {
            self.advance(elapsed, cycles);
        }

        self.asked = now;
        cycles.lag_at(self.clock)
    }

    /// Draws the state at a random instant: a lag, and one of the cycles that pass through it.
    fn draw_anew(&mut self, now: Time, cycles: &LagCycles) {
        let mut rng = self.stream.substream(now.label()).rng();
        let share: f64 = rng.random();
        let bands = &cycles.bands;
        let band = &bands[bands.partition_point(|band| band.cumulative_share < share)];

        self.clock = band.entered + rng.random::<f64>() * (band.left - band.entered);
        self.slice = rng.random::<f64>() * band.reach;
    }

    fn advance(&mut self, elapsed: f64, cycles: &LagCycles) {
        self.clock += elapsed;
        // The limit matters only for absurd distributions, whose short cycles are lost in rounding.
        for _ in 0..4 * DRAWS {
            let beyond_end = self.clock - cycles.end_of(self.slice);
            if beyond_end < 0.0 {
                return;
            }
            self.slice = (self.slice + SLICE_STEP).fract();
            self.clock = cycles.start_of(self.slice) + beyond_end;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::dist::{DistSpec, Percentiles, Quantile, WeightedSpec};

    fn millis(millis: f64) -> Duration {
        Duration::from_millis_f64(millis)
    }

    fn measured() -> Dist<Duration> {
        let given = vec![
            Quantile::new(0.5, 0.8e9),
            Quantile::new(0.95, 3.4e9),
            Quantile::new(0.99, 6.1e9),
        ];
        Dist::through(Percentiles::new(given, None).unwrap())
    }

    fn uniform(min: f64, max: f64) -> Dist<Duration> {
        let spec = DistSpec::Uniform {
            min: millis(min),
            max: millis(max),
        };
        Dist::new(spec).unwrap()
    }

    /// Mostly 10 ms, and in a tenth of the time 1 to 2 s.
    fn with_gap() -> Dist<Duration> {
        let usual = WeightedSpec {
            weight: 9.0,
            of: Dist::constant(millis(10.0)),
        };
        let rare = WeightedSpec {
            weight: 1.0,
            of: uniform(1_000.0, 2_000.0),
        };
        Dist::new(DistSpec::Mixture(vec![usual, rare])).unwrap()
    }

    /// The lags of regular writes in 200 trials, after checking that none overtakes another.
    fn lags(dist: &Dist<Duration>, every: Duration, writes: u64) -> Vec<Duration> {
        let mut lags = Vec::new();
        for trial in 0..200 {
            let stream = RngStream::for_trial(1, trial);
            let cycles = LagCycles::new(dist, stream.named("cycles"));
            let mut lag = Lag::new(stream);
            let mut last_arrival = Time::MIN;
            for write in 0..writes {
                let now = Time::ZERO + Duration::from_nanos(write * every.as_nanos());
                let delay = lag.at(now, &cycles);
                assert!(now + delay + Duration::from_nanos(2) >= last_arrival);
                last_arrival = now + delay;
                lags.push(delay);
            }
        }
        lags
    }

    fn share_above(lags: &[Duration], limit: f64) -> f64 {
        let above = lags.iter().filter(|&&lag| lag > millis(limit));
        above.count() as f64 / lags.len() as f64
    }

    #[test]
    fn measured_percentiles_come_out_at_any_rate() {
        for (every, writes) in [(20.0, 20_000), (1_000.0, 1_000), (60_000.0, 1_000)] {
            let lags = lags(&measured(), millis(every), writes);
            for (limit, expected) in [(800.0, 0.5), (3_400.0, 0.05), (6_100.0, 0.01)] {
                let ratio = share_above(&lags, limit) / expected;
                assert!((0.88..1.12).contains(&ratio), "{every} {limit}: {ratio}");
            }
        }
    }

    #[test]
    fn other_shapes_keep_their_distribution() {
        let narrow = lags(&uniform(1_000.0, 1_800.0), millis(30.0), 2_000);
        assert!((share_above(&narrow, 1_200.0) - 0.75).abs() < 0.01);
        assert!(share_above(&narrow, 1_800.0) <= 0.0);

        let gap = lags(&with_gap(), millis(100.0), 5_000);
        assert!((share_above(&gap, 1_500.0) - 0.05).abs() < 0.01);

        let constant = lags(&Dist::constant(millis(5.0)), millis(1.0), 10);
        assert!(constant.iter().all(|&lag| lag == millis(5.0)));
    }

    /// Each trial begins in the long-run state, so that it needs no warm-up.
    #[test]
    fn the_first_lag_has_the_distribution() {
        let first = lags(&measured(), millis(1.0), 1);
        assert!((share_above(&first, 800.0) - 0.5).abs() < 0.11);
    }

    /// A uniform lag falls through its upper half, of 0.4 s, at about a second per second. A lag
    /// beyond a gap is seldom reached, and then lasts for much longer than it is.
    #[test]
    fn episodes_last_as_long_as_the_lag_stays_high() {
        let narrow = LagCycles::episode(&uniform(1_000.0, 1_800.0));
        assert!(
            (millis(350.0)..millis(900.0)).contains(&narrow),
            "{narrow:?}"
        );
        assert!(LagCycles::episode(&with_gap()) > millis(10_000.0));
        assert_eq!(
            LagCycles::episode(&Dist::constant(millis(5.0))),
            Duration::ZERO
        );
    }

    #[test]
    fn absurd_distributions_end() {
        let spec = DistSpec::Lognormal {
            median: Duration::from_nanos(1),
            sigma: 10.0,
        };
        let cycles = LagCycles::new(&Dist::new(spec).unwrap(), RngStream::for_trial(0, 0));
        let mut lag = Lag::new(RngStream::for_trial(0, 1));
        for second in 0..100 {
            lag.at(Time::ZERO + millis(f64::from(second) * 1e3), &cycles);
        }
    }
}
