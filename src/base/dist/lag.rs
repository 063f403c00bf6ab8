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
    tail_mass: f64,
    /// The share of the cycles that pass through it.
    reach: f64,
    /// When a cycle through all bands enters it.
    enters_at: f64,
    /// When that cycle leaves it: at least `high − low` later.
    exits_at: f64,
}

impl LagCycles {
    /// Prepares a distribution, with draws from `stream`.
    pub fn new(lags: &Dist<Duration>, stream: RngStream) -> LagCycles {
        let mut draws = vec![0.0; DRAWS];
        lags.sample_into(&mut stream.rng(), &mut draws);
        for draw in &mut draws {
            *draw = draw.min(Duration::MAX.as_nanos() as f64);
        }
        draws.sort_unstable_by(|a, b| b.total_cmp(a));

        let mut bands = split_into_bands(&draws);
        let middle = bands.partition_point(|band| band.tail_mass < 0.5);
        let masses: Vec<f64> = (0..bands.len()).map(|i| band_mass(&bands, i)).collect();

        // A band has the share `reach × its duration / mean_cycle` of all time, and its duration
        // is at least its width. The mean lag as a minimum bounds the cycles within any one lag.
        let mean_lag = draws.iter().sum::<f64>() / DRAWS as f64;
        let mean_cycle = (bands[middle].width() / masses[middle])
            .max(mean_lag)
            .max(1.0);
        let max_reach = |band: &Band, mass: f64| mean_cycle * mass / band.width();

        // A cycle that reaches a band has passed through all bands nearer to the middle.
        for index in (0..middle).rev() {
            let inner = bands[index + 1].reach;
            bands[index].reach = inner.min(max_reach(&bands[index], masses[index]));
        }
        for index in middle + 1..bands.len() {
            let inner = bands[index - 1].reach;
            bands[index].reach = inner.min(max_reach(&bands[index], masses[index]));
        }

        let mut clock = 0.0;
        for (band, mass) in bands.iter_mut().zip(masses) {
            band.enters_at = clock;
            clock += mean_cycle * mass / band.reach;
            band.exits_at = clock;
        }
        LagCycles { bands, middle }
    }

    /// For how long a high lag lasts: the mean time above a level, at the level where that is
    /// longest. Writes within this time are not independent tests of the tail.
    pub fn episode_duration(lags: &Dist<Duration>) -> Duration {
        /// Each trial has other bands, so this many are averaged.
        const SAMPLES: u32 = 8;

        if lags.as_constant().is_some() {
            return Duration::ZERO;
        }
        let longest =
            |sample| LagCycles::new(lags, RngStream::for_trial(0, sample)).max_excursion_nanos();
        Duration::from_nanos_f64((0..SAMPLES).map(longest).sum::<f64>() / f64::from(SAMPLES))
    }

    /// In nanoseconds.
    fn max_excursion_nanos(&self) -> f64 {
        /// Higher bands rest on too few draws.
        const MIN_TAIL_MASS: f64 = 0.001;

        let mut longest = 0.0_f64;
        for (index, band) in self.bands[..=self.middle].iter().enumerate() {
            if band.tail_mass >= MIN_TAIL_MASS {
                // Only the cycles that pass through a band get above it, so times are proportional
                // to shares.
                let time_above = (band.exits_at - band.enters_at) * band.tail_mass
                    / band_mass(&self.bands, index);
                longest = longest.max(time_above);
            }
        }
        longest
    }

    /// When the cycle of a slice, from 0 to 1, begins: at its peak.
    fn cycle_start(&self, slice: f64) -> f64 {
        let above = &self.bands[..self.middle];
        let first = above.partition_point(|band| band.reach <= slice);
        self.bands[first].enters_at
    }

    /// When the cycle of a slice ends: at its trough.
    fn cycle_end(&self, slice: f64) -> f64 {
        let below = &self.bands[self.middle + 1..];
        let bands_reached = below.partition_point(|band| band.reach > slice);
        self.bands[self.middle + bands_reached].exits_at
    }

    /// The lag at a time of the cycle through all bands.
    fn lag_at(&self, clock: f64) -> Duration {
        let band_index = self.bands.partition_point(|band| band.exits_at <= clock);
        let band = &self.bands[band_index.min(self.bands.len() - 1)];
        let progress = (clock - band.enters_at) / (band.exits_at - band.enters_at);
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
fn split_into_bands(draws: &[f64]) -> Vec<Band> {
    let last = draws.len() - 1;
    let mut bands = Vec::new();
    let mut from = 0;
    while from < last {
        let to_nearer_end = from.min(last - from);
        let to = from + (to_nearer_end / 4).clamp(1, DRAWS_PER_BAND);
        bands.push(Band {
            high: draws[from],
            low: draws[to],
            tail_mass: to as f64 / last as f64,
            reach: 1.0,
            enters_at: 0.0,
            exits_at: 0.0,
        });
        from = to;
    }
    bands
}

/// The probability of a lag in one band.
fn band_mass(bands: &[Band], index: usize) -> f64 {
    match index.checked_sub(1) {
        Some(higher) => bands[index].tail_mass - bands[higher].tail_mass,
        None => bands[0].tail_mass,
    }
}

/// The lag of one replica, at the last instant for which it was asked.
#[derive(Clone, Copy, Debug)]
pub struct Lag {
    stream: RngStream,
    /// [`Time::MIN`] before the first question.
    queried_at: Time,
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
            queried_at: Time::MIN,
            slice: 0.0,
            clock: 0.0,
        }
    }

    /// The lag of a write at `now`. All calls must pass the same `cycles`, and times that do not
    /// decrease. Then `now` plus the result does not decrease either, apart from rounding.
    pub fn at(&mut self, now: Time, cycles: &LagCycles) -> Duration {
        let elapsed = now.since(self.queried_at).as_nanos() as f64;
        if self.queried_at == Time::MIN || elapsed > cycles.bands[0].high {
            // No earlier write can still be on its way. This keeps rare writes cheap.
            self.resample(now, cycles);
        } else {
            self.advance(elapsed, cycles);
        }

        self.queried_at = now;
        cycles.lag_at(self.clock)
    }

    /// Draws the state at a random instant: a lag, and one of the cycles that pass through it.
    fn resample(&mut self, now: Time, cycles: &LagCycles) {
        let mut rng = self.stream.substream(now.label()).rng();
        let draw: f64 = rng.random();
        let bands = &cycles.bands;
        let band = &bands[bands.partition_point(|band| band.tail_mass < draw)];

        self.clock = band.enters_at + rng.random::<f64>() * (band.exits_at - band.enters_at);
        self.slice = rng.random::<f64>() * band.reach;
    }

    fn advance(&mut self, elapsed: f64, cycles: &LagCycles) {
        self.clock += elapsed;
        // The limit matters only for absurd distributions, whose short cycles are lost in rounding.
        for _ in 0..4 * DRAWS {
            let overshoot = self.clock - cycles.cycle_end(self.slice);
            if overshoot < 0.0 {
                return;
            }
            self.slice = (self.slice + SLICE_STEP).fract();
            self.clock = cycles.cycle_start(self.slice) + overshoot;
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

    fn measured_dist() -> Dist<Duration> {
        let quantiles = vec![
            Quantile::new(0.5, 0.8e9),
            Quantile::new(0.95, 3.4e9),
            Quantile::new(0.99, 6.1e9),
        ];
        Dist::from_percentiles(Percentiles::new(quantiles, None).unwrap())
    }

    fn uniform(min: f64, max: f64) -> Dist<Duration> {
        let spec = DistSpec::Uniform {
            min: millis(min),
            max: millis(max),
        };
        Dist::new(spec).unwrap()
    }

    /// Mostly 10 ms, and in a tenth of the time 1 to 2 s.
    fn bimodal() -> Dist<Duration> {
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
    fn sample_lags(dist: &Dist<Duration>, interval: Duration, writes: u64) -> Vec<Duration> {
        let mut lags = Vec::new();
        for trial in 0..200 {
            let stream = RngStream::for_trial(1, trial);
            let cycles = LagCycles::new(dist, stream.named("cycles"));
            let mut lag = Lag::new(stream);
            let mut last_arrival = Time::MIN;
            for write in 0..writes {
                let now = Time::ZERO + Duration::from_nanos(write * interval.as_nanos());
                let delay = lag.at(now, &cycles);
                assert!(now + delay + Duration::from_nanos(2) >= last_arrival);
                last_arrival = now + delay;
                lags.push(delay);
            }
        }
        lags
    }

    fn fraction_above(lags: &[Duration], limit: f64) -> f64 {
        let above = lags.iter().filter(|&&lag| lag > millis(limit));
        above.count() as f64 / lags.len() as f64
    }

    #[test]
    fn reproduces_percentiles_at_any_write_rate() {
        for (interval, writes) in [(20.0, 20_000), (1_000.0, 1_000), (60_000.0, 1_000)] {
            let lags = sample_lags(&measured_dist(), millis(interval), writes);
            for (limit, expected) in [(800.0, 0.5), (3_400.0, 0.05), (6_100.0, 0.01)] {
                let ratio = fraction_above(&lags, limit) / expected;
                assert!((0.88..1.12).contains(&ratio), "{interval} {limit}: {ratio}");
            }
        }
    }

    #[test]
    fn preserves_uniform_bimodal_and_constant_distributions() {
        let narrow = sample_lags(&uniform(1_000.0, 1_800.0), millis(30.0), 2_000);
        assert!((fraction_above(&narrow, 1_200.0) - 0.75).abs() < 0.01);
        assert!(fraction_above(&narrow, 1_800.0) <= 0.0);

        let gap = sample_lags(&bimodal(), millis(100.0), 5_000);
        assert!((fraction_above(&gap, 1_500.0) - 0.05).abs() < 0.01);

        let constant = sample_lags(&Dist::constant(millis(5.0)), millis(1.0), 10);
        assert!(constant.iter().all(|&lag| lag == millis(5.0)));
    }

    /// Each trial begins in the long-run state, so that it needs no warm-up.
    #[test]
    fn first_lag_is_stationary() {
        let first = sample_lags(&measured_dist(), millis(1.0), 1);
        assert!((fraction_above(&first, 800.0) - 0.5).abs() < 0.11);
    }

    /// A uniform lag falls through its upper half, of 0.4 s, at about a second per second. A lag
    /// beyond a gap is seldom reached, and then lasts for much longer than it is.
    #[test]
    fn episode_duration_matches_time_at_high_lag() {
        let narrow = LagCycles::episode_duration(&uniform(1_000.0, 1_800.0));
        assert!(
            (millis(350.0)..millis(900.0)).contains(&narrow),
            "{narrow:?}"
        );
        assert!(LagCycles::episode_duration(&bimodal()) > millis(10_000.0));
        assert_eq!(
            LagCycles::episode_duration(&Dist::constant(millis(5.0))),
            Duration::ZERO
        );
    }

    #[test]
    fn terminates_on_pathological_distribution() {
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
