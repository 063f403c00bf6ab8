//! Models clock skew and drift, which can make last-writer-wins discard the newer write.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::standard_normal;
use edgelag_base::{Duration, InputError, LocationIx, RngStream, Time};

use super::ConflictsSpec;

/// Skew and drift for the clocks that timestamp writes. Every location gets a new random clock
/// error in each trial.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClockSpec {
    /// Initial offset from true time.
    pub(crate) skew: Skew,
    /// Standard deviation of the clock drift in parts per million, 0 to 1,000; default 0.
    #[serde(default)]
    pub(crate) drift_ppm: DriftPpm,
    /// Which clock timestamps a write: the coordinator's or the client's; default `coordinator`.
    #[serde(default)]
    pub(crate) whose: StampClock,
}

impl ClockSpec {
    /// Returns a bound on how far two clocks diverge within `elapsed`, ignoring clock faults. A
    /// given pair of clocks exceeds the bound in at most about 0.3% of trials.
    pub fn divergence_bound(&self, elapsed: Duration) -> Duration {
        // Three sigma, times √2 for the difference of two independent normal variables.
        const DEVIATIONS: f64 = 3.0 * std::f64::consts::SQRT_2;

        let skew_bound = match self.skew {
            Skew::Normal(deviation) => DEVIATIONS * nanos(deviation),
            Skew::Uniform(max) => 2.0 * nanos(max),
        };
        Duration::from_nanos_f64(skew_bound + DEVIATIONS * self.drift_ppm.0 * PPM * nanos(elapsed))
    }
}

/// Distribution of initial clock offsets.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum Skew {
    /// Normally distributed with mean 0 and the given standard deviation.
    Normal(Duration),
    /// Uniformly distributed between plus and minus the given offset.
    Uniform(Duration),
}

/// Which clock timestamps a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum StampClock {
    /// The clock at the coordinator's location.
    #[default]
    Coordinator,
    /// The clock at the location where the client's write enters the system.
    Client,
}

/// Standard deviation of clock drift, in parts per million.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema)]
#[serde(try_from = "f64")]
#[schemars(with = "f64")]
pub(crate) struct DriftPpm(f64);

impl TryFrom<f64> for DriftPpm {
    type Error = InputError;

    fn try_from(ppm: f64) -> Result<DriftPpm, InputError> {
        if !(0.0..=1_000.0).contains(&ppm) {
            return Err(InputError::new(format!(
                "`drift_ppm` is {ppm} ppm; it must be from 0 to 1000"
            )));
        }
        Ok(DriftPpm(ppm))
    }
}

/// One part per million.
const PPM: f64 = 1e-6;

/// Clock errors are clamped to this number of standard deviations.
const MAX_DEVIATIONS: f64 = 8.0;

/// The finest timestamp resolution, one microsecond.
const MIN_TICK_NANOS: f64 = 1_000.0;

/// The number of fixed-length ticks before ticks start to lengthen; see [`tick_number`].
const LINEAR_TICKS: f64 = (1u32 << 30) as f64;

/// Timestamp precision past [`LINEAR_TICKS`]. Each doubling of the clock reading adds only 2^25
/// ticks, which keeps timestamps within 31 bits through the end of simulated time.
const BITS_PER_DOUBLING: u32 = 25;

/// An injected offset and drift on one location's clock, added to its baseline error.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct ClockFault {
    /// The location whose clock is affected.
    pub location: LocationIx,
    /// When the fault starts.
    pub starts_at: Time,
    /// The step applied when the fault starts, in nanoseconds. A negative value sets the clock
    /// back.
    pub offset_nanos: f64,
    /// Additional drift, in nanoseconds per nanosecond.
    pub drift: f64,
}

/// A clock's baseline skew and drift, excluding faults.
#[derive(Clone, Copy, Debug)]
struct ClockError {
    skew_nanos: f64,
    /// Drift rate, in nanoseconds gained per elapsed nanosecond.
    drift: f64,
}

impl ClockError {
    fn draw(spec: &ClockSpec, rng_stream: RngStream) -> ClockError {
        // Always draw `skew_deviations`, even though uniform skew ignores it, so that switching
        // skew distributions doesn't change the drift.
        let mut rng = rng_stream.rng();
        let skew_deviations = standard_normal(&mut rng).clamp(-MAX_DEVIATIONS, MAX_DEVIATIONS);
        let drift_deviations = standard_normal(&mut rng).clamp(-MAX_DEVIATIONS, MAX_DEVIATIONS);

        let skew_nanos = match spec.skew {
            Skew::Normal(deviation) => skew_deviations * nanos(deviation),
            Skew::Uniform(max) => {
                let uniform: f64 = rng_stream.substream(0).rng().random();
                nanos(max) * (2.0 * uniform - 1.0)
            }
        };
        ClockError {
            skew_nanos,
            drift: drift_deviations * spec.drift_ppm.0 * PPM,
        }
    }
}

/// The per-location clocks that timestamp writes during a trial.
///
/// Timestamps count ticks. A tick is one microsecond, or longer if needed to fit the trial into 30
/// bits. Slow clients or messages can produce writes long after the trial ends, so ticks beyond
/// that range get progressively longer to avoid overflow.
pub struct Clocks {
    stamp_clock: StampClock,
    is_hybrid: bool,
    /// The trial's start time, which clock readings are relative to.
    epoch: Time,
    tick_nanos: f64,
    /// An offset that keeps clock readings nonnegative.
    bias_nanos: f64,
    /// Baseline clock errors, indexed by location.
    errors: Vec<ClockError>,
    /// The highest timestamp each location has received.
    latest_seen: Vec<u32>,
    active_faults: Vec<ClockFault>,
}

impl Clocks {
    /// Creates clocks with random errors for a trial that runs from `starts_at` to `ends_at`.
    /// Returns `None` if `conflicts` doesn't use timestamps.
    ///
    /// `rng_streams` must yield one stream per location, and `faults` must include every clock
    /// fault that can occur.
    pub fn new(
        conflicts: &ConflictsSpec,
        rng_streams: impl Iterator<Item = RngStream>,
        starts_at: Time,
        ends_at: Time,
        faults: impl Iterator<Item = ClockFault>,
    ) -> Option<Clocks> {
        let (ConflictsSpec::Clock(spec) | ConflictsSpec::HybridClock(spec)) = conflicts else {
            return None;
        };

        // Budget for twice the trial length, since in-flight writes keep running after the trial
        // ends.
        let max_elapsed = 2.0 * nanos(ends_at.since(starts_at));
        let bias_nanos = max_error_nanos(spec, faults, max_elapsed);
        let max_reading = max_elapsed + 2.0 * bias_nanos;

        let errors: Vec<ClockError> = rng_streams
            .map(|rng_stream| ClockError::draw(spec, rng_stream))
            .collect();

        Some(Clocks {
            stamp_clock: spec.whose,
            is_hybrid: matches!(conflicts, ConflictsSpec::HybridClock(_)),
            epoch: starts_at,
            tick_nanos: (max_reading / LINEAR_TICKS).max(MIN_TICK_NANOS),
            bias_nanos,
            latest_seen: vec![0; errors.len()],
            errors,
            active_faults: Vec::new(),
        })
    }

    /// Returns the timestamp for a write that entered the system at location `entry` and reaches
    /// `coordinator` at time `now`. Timestamps start at 1.
    pub fn stamp(&mut self, entry: LocationIx, coordinator: LocationIx, now: Time) -> u32 {
        let location = match self.stamp_clock {
            StampClock::Coordinator => coordinator,
            StampClock::Client => entry,
        };

        // Timestamp 0 is reserved for the initial value.
        let stamp = tick_number(self.reading_nanos(location, now) / self.tick_nanos) + 1;
        if self.is_hybrid {
            stamp.max(self.latest_seen[location] + 1)
        } else {
            stamp
        }
    }

    /// Reads the physical clock at `location`, including skew, drift, and active faults.
    fn reading_nanos(&self, location: LocationIx, now: Time) -> f64 {
        let mut fault_error = 0.0;
        for fault in &self.active_faults {
            if fault.location == location {
                let drift_nanos = fault.drift * nanos(now.since(fault.starts_at));
                fault_error = fault_error + fault.offset_nanos + drift_nanos;
            }
        }

        let ClockError { skew_nanos, drift } = self.errors[location];
        let elapsed = nanos(now.since(self.epoch));
        let reading = elapsed + skew_nanos + elapsed * drift + fault_error + self.bias_nanos;
        reading.max(MIN_TICK_NANOS)
    }

    /// Activates `fault`. Overlapping faults are additive.
    pub fn start_fault(&mut self, fault: ClockFault) {
        self.active_faults.push(fault);
    }

    /// Deactivates `fault`. The clock keeps its baseline error.
    pub fn end_fault(&mut self, fault: ClockFault) {
        if let Some(index) = self
            .active_faults
            .iter()
            .position(|active| *active == fault)
        {
            self.active_faults.remove(index);
        }
    }

    /// Records that `location` received a write with timestamp `stamp`. From then on, a hybrid
    /// clock at that location issues only higher timestamps.
    pub fn observe(&mut self, location: LocationIx, stamp: u32) {
        self.latest_seen[location] = self.latest_seen[location].max(stamp);
    }
}

fn nanos(span: Duration) -> f64 {
    span.as_nanos() as f64
}

/// Returns an upper bound on any clock's error over `max_elapsed` nanoseconds, even if all `faults`
/// overlap.
fn max_error_nanos(
    spec: &ClockSpec,
    faults: impl Iterator<Item = ClockFault>,
    max_elapsed: f64,
) -> f64 {
    let max_skew = match spec.skew {
        Skew::Normal(deviation) => MAX_DEVIATIONS * nanos(deviation),
        Skew::Uniform(max) => nanos(max),
    };
    let max_drift = max_elapsed * MAX_DEVIATIONS * spec.drift_ppm.0 * PPM;

    let mut bound = max_skew + max_drift + MIN_TICK_NANOS;
    for fault in faults {
        bound = bound + fault.offset_nanos.abs() + max_elapsed * fault.drift.abs();
    }
    bound
}

/// Quantizes a clock reading, given in base tick lengths, to a tick number. The scale is linear
/// (rounding down) up to [`LINEAR_TICKS`] and logarithmic after that.
fn tick_number(ticks: f64) -> u32 {
    if ticks < LINEAR_TICKS {
        return ticks as u32;
    }

    // A positive `f64` stores its exponent above its mantissa, so its bit pattern increases with
    // its value. Truncating the mantissa to `BITS_PER_DOUBLING` bits gives 2^25 ticks per doubling.
    let dropped_bits = f64::MANTISSA_DIGITS - 1 - BITS_PER_DOUBLING;
    let long_ticks = (ticks.to_bits() >> dropped_bits) - (LINEAR_TICKS.to_bits() >> dropped_bits);
    LINEAR_TICKS as u32 + long_ticks as u32
}

#[cfg(test)]
mod tests {
    use std::iter;

    use super::*;

    const LOCATION: LocationIx = LocationIx(0);

    fn at(nanos: u64) -> Time {
        Time::ZERO + Duration::from_nanos(nanos)
    }

    fn drifting_clock(duration: Time) -> Clocks {
        let spec = ConflictsSpec::Clock(ClockSpec {
            skew: Skew::Normal(Duration::from_millis(1)),
            drift_ppm: DriftPpm(1_000.0),
            whose: StampClock::Coordinator,
        });
        let rng_streams = iter::once(RngStream::for_trial(0, 0));

        Clocks::new(&spec, rng_streams, Time::ZERO, duration, iter::empty()).unwrap()
    }

    /// Checks that timestamps keep increasing and fit in a version's 31 bits through the end of
    /// simulated time. Each pair of writes is spaced by 1e-7 of the elapsed time plus at least one
    /// tick.
    #[test]
    fn timestamps_increase_long_after_trial_ends() {
        for duration in [1_000_000_000, 10_000_000_000, 3_600_000_000_000, 1 << 55] {
            let mut clocks = drifting_clock(at(duration));
            let tick = (duration / (1 << 28)).max(2_000);

            let mut elapsed = 1_000_000_000;
            let mut previous = 0;
            while elapsed < Time::END.as_nanos() {
                let gap = elapsed / 10_000_000 + tick;
                let first = clocks.stamp(LOCATION, LOCATION, at(elapsed));
                let second = clocks.stamp(LOCATION, LOCATION, at(elapsed + gap));
                assert!(
                    previous <= first && first < second,
                    "{previous}, {first}, {second} at {elapsed} ns"
                );
                assert!(second < 1 << 31, "{second} at {elapsed} ns");

                elapsed += elapsed / 1_000;
                previous = first;
            }
        }
    }
}
