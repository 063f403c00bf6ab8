//! Models replication lag over time for a replica that applies its log in order.
//!
//! Drawing an independent lag per write would cause head-of-line blocking. At 100 writes/s, a
//! single 6 s draw holds up the next 600 or so writes, so the observed lag becomes a running
//! maximum that grows with the write rate.
//!
//! Instead, lag is a stationary process on each replica. It drops by at most one second per second,
//! so writes stay in order. Its marginal distribution is the configured one, so it reproduces
//! measured percentiles at any write rate.
//!
//! The process is a sawtooth: each cycle jumps to a peak above the median and decays to a trough
//! below it. Cycles correspond to the slices in slice sampling (Neal, Annals of Statistics 31,
//! 2003), so many cycles pass through common values and few reach rare ones. With a unimodal
//! density, the replica mostly stalls and then catches up all at once. This shape is a modeling
//! assumption, since percentiles don't describe how lag evolves over time.

use rand::RngExt;

use super::Dist;
use crate::{Duration, RngStream, Time};

/// The sample size used to approximate a distribution. Each trial resamples, so the approximation
/// error is random and shows up in the confidence intervals.
const DRAWS: usize = 4_096;

/// The number of draws per histogram band, except in the tails. Fewer draws would make the density
/// estimates too noisy.
const DRAWS_PER_BAND: usize = 32;

/// The per-cycle increment, modulo 1, of the height used for slice sampling (see the module docs).
/// Stepping by the inverse golden ratio gives a low-discrepancy sequence, which spaces rare peaks
/// more evenly than random heights would, so even short trials see the tail.
const SLICE_STEP: f64 = 0.618_033_988_749_894_9;

/// A lag distribution, preprocessed into the sawtooth cycles that [`Lag`] follows.
#[derive(Clone, Debug)]
pub struct LagCycles {
    /// Histogram bins, sorted by descending lag.
    bands: Vec<Band>,
    /// The index of the median band. Every cycle passes through this band.
    middle: usize,
}

/// A histogram bin with uniform density. All times are in nanoseconds.
///
/// Entry and exit times are offsets into the *full cycle*, in which the lag decays through every
/// band from highest to lowest. Each actual cycle is a contiguous segment of the full cycle.
#[derive(Clone, Copy, Debug)]
struct Band {
    high: f64,
    low: f64,
    /// The probability that the lag is in this band or a higher one.
    tail_mass: f64,
    /// The fraction of cycles that visit this band.
    reach: f64,
    /// When the lag enters this band, as an offset into the full cycle.
    enters_at: f64,
    /// The time at which the full cycle exits this band, at least `high − low` after `enters_at`.
    exits_at: f64,
}

impl LagCycles {
    /// Builds the cycles from an empirical sample of `lags`, drawn with `stream`.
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

        // The fraction of time spent in a band is `reach × dwell time / mean_cycle`, and the dwell
        // time must be at least the band's width. Keeping `mean_cycle` at or above the mean lag
        // limits how many cycles can elapse while a write is in flight.
        let mean_lag = draws.iter().sum::<f64>() / DRAWS as f64;
        let mean_cycle = (bands[middle].width() / masses[middle])
            .max(mean_lag)
            .max(1.0);
        let max_reach = |band: &Band, mass: f64| mean_cycle * mass / band.width();

        // A lag cycle can't skip bands, so an outer band's `reach` can't exceed an inner band's.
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

    /// Estimates how long a high-lag episode lasts. Writes within one episode aren't independent
    /// samples of the tail.
    ///
    /// For each lag level from the median up, this finds the mean time the lag stays above that
    /// level (the excursion time), then takes the maximum.
    pub fn episode_duration(lags: &Dist<Duration>) -> Duration {
        /// The number of histograms to average over, since each is built from random draws.
        const SAMPLES: u32 = 8;

        if lags.as_constant().is_some() {
            return Duration::ZERO;
        }
        let longest =
            |sample| LagCycles::new(lags, RngStream::for_trial(0, sample)).max_excursion_nanos();
        Duration::from_nanos_f64((0..SAMPLES).map(longest).sum::<f64>() / f64::from(SAMPLES))
    }

    /// Returns the longest mean time, in nanoseconds, that lag stays at or above any one level.
    /// Ignores levels below the median.
    fn max_excursion_nanos(&self) -> f64 {
        /// Bands with less tail mass than this have too few draws to be reliable.
        const MIN_TAIL_MASS: f64 = 0.001;

        let mut longest = 0.0_f64;
        for (index, band) in self.bands[..=self.middle].iter().enumerate() {
            if band.tail_mass >= MIN_TAIL_MASS {
                // Every cycle that goes above this band also passes through it, so we can scale
                // this band's dwell time by the ratio of probability masses.
                let time_above = (band.exits_at - band.enters_at) * band.tail_mass
                    / band_mass(&self.bands, index);
                longest = longest.max(time_above);
            }
        }
        longest
    }

    /// Returns where the cycle at height `slice`, in [0, 1), peaks, as an offset into the full
    /// cycle.
    fn cycle_start(&self, slice: f64) -> f64 {
        let above = &self.bands[..self.middle];
        let first = above.partition_point(|band| band.reach <= slice);
        self.bands[first].enters_at
    }

    /// Returns the trough of the sawtooth cycle at height `slice`, as an offset into the full
    /// cycle.
    fn cycle_end(&self, slice: f64) -> f64 {
        let below = &self.bands[self.middle + 1..];
        let bands_reached = below.partition_point(|band| band.reach > slice);
        self.bands[self.middle + bands_reached].exits_at
    }

    /// Interpolates the lag at `clock` nanoseconds into the full cycle.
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

/// Splits `draws`, which must be sorted in descending order, into bands. Tail bands span as few as
/// two draws, because the density changes quickly there.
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

/// Returns the probability that the lag falls in `bands[index]`.
fn band_mass(bands: &[Band], index: usize) -> f64 {
    match index.checked_sub(1) {
        Some(higher) => bands[index].tail_mass - bands[higher].tail_mass,
        None => bands[0].tail_mass,
    }
}

/// One replica's lag process, advanced lazily on each query.
#[derive(Clone, Copy, Debug)]
pub struct Lag {
    stream: RngStream,
    /// The time of the last query, or [`Time::MIN`] before the first.
    queried_at: Time,
    /// The slice height, in [0, 1), that selects the current cycle.
    slice: f64,
    /// The current offset into the full cycle, in nanoseconds.
    clock: f64,
}

impl Lag {
    /// Creates a lag process. Processes with different streams are independent.
    pub const fn new(stream: RngStream) -> Lag {
        Lag {
            stream,
            queried_at: Time::MIN,
            slice: 0.0,
            clock: 0.0,
        }
    }

    /// Returns the lag for a write at `now`.
    ///
    /// Every call must pass the same `cycles`, and `now` must never decrease. Arrival times (`now`
    /// plus the lag) are then monotonic too, up to rounding error.
    pub fn at(&mut self, now: Time, cycles: &LagCycles) -> Duration {
        let elapsed = now.since(self.queried_at).as_nanos() as f64;
        if self.queried_at == Time::MIN || elapsed > cycles.bands[0].high {
            // No earlier write can still be in flight, so it's safe to skip the intervening cycles.
            // This keeps infrequent writes cheap.
            self.resample(now, cycles);
        } else {
            self.advance(elapsed, cycles);
        }

        self.queried_at = now;
        cycles.lag_at(self.clock)
    }

    /// Redraws the state from the stationary distribution by picking a lag and then a cycle that
    /// passes through it.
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
        // Bound the loop for pathological distributions, where short cycles round to zero length.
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

    /// Returns a bimodal distribution: 10 ms 90% of the time, and 1 to 2 s otherwise.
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

    /// Collects the lags of evenly spaced writes over 200 trials, asserting that the writes arrive
    /// in order.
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

    /// Checks that the lag process starts in steady state, so it needs no warm-up.
    #[test]
    fn first_lag_is_stationary() {
        let first = sample_lags(&measured_dist(), millis(1.0), 1);
        assert!((fraction_above(&first, 800.0) - 0.5).abs() < 0.11);
    }

    /// Checks how long high-lag episodes last. The uniform lag drains the top 0.4 s of its range at
    /// about 1 s per second. The bimodal lag rarely reaches its 1 to 2 s mode, but then stays there
    /// for over 10 s.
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
