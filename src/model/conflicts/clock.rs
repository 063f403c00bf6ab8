//! Clocks with skew and drift.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::standard_normal;
use edgelag_base::{Duration, InputError, LocationIx, RngStream, Time};

use super::ConflictsSpec;

/// Skew and drift of the clocks that timestamp writes. Each location draws its own clock error in
/// each trial.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClockSpec {
    /// Offset from true time at the start.
    pub(crate) skew: Skew,
    /// Standard deviation of the clock drift in parts per million; 0 to 1,000, default 0.
    #[serde(default)]
    pub(crate) drift_ppm: DriftPpm,
    /// Which clock timestamps a write: the coordinator's (default) or the client's.
    #[serde(default)]
    pub(crate) whose: StampClock,
}

impl ClockSpec {
    /// The difference that two clocks exceed within this time in about 3 of 1,000 trials.
    pub fn divergence_bound(&self, elapsed: Duration) -> Duration {
        // Three standard deviations of the difference of two normal numbers.
        const DEVIATIONS: f64 = 3.0 * std::f64::consts::SQRT_2;

        let skew_bound = match self.skew {
            Skew::Normal(deviation) => DEVIATIONS * nanos(deviation),
            Skew::Uniform(max) => 2.0 * nanos(max),
        };
        Duration::from_nanos_f64(skew_bound + DEVIATIONS * self.drift_ppm.0 * PPM * nanos(elapsed))
    }
}

/// Distribution of the clock offsets.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum Skew {
    /// Normal with mean 0 and this standard deviation.
    Normal(Duration),
    /// Uniform, up to this offset in either direction.
    Uniform(Duration),
}

/// Which clock timestamps a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum StampClock {
    /// The clock at the coordinator's location.
    #[default]
    Coordinator,
    /// The clock at the location where the write enters.
    Client,
}

/// A standard deviation of drift in parts per million.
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

/// The shortest tick: one microsecond.
const MIN_TICK_NANOS: f64 = 1_000.0;

/// The first 2^30 ticks of a clock have equal length. Later ticks grow; see [`tick_number`].
const LINEAR_TICKS: f64 = (1u32 << 30) as f64;

/// Beyond [`LINEAR_TICKS`], the range from a reading to twice that reading has 2^25 ticks. So ticks
/// get longer, and stamps fit into 31 bits until the end of simulated time.
const BITS_PER_DOUBLING: u32 = 25;

/// A fault that makes the clock of one location wrong, in addition to its normal error.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct ClockFault {
    /// The location of the clock.
    pub location: LocationIx,
    /// Start of the fault.
    pub starts_at: Time,
    /// Offset in nanoseconds from the start of the fault on; negative if the clock falls behind.
    pub offset_nanos: f64,
    /// Additional drift, in nanoseconds per nanosecond.
    pub drift: f64,
}

/// The normal error of one clock.
#[derive(Clone, Copy, Debug)]
struct ClockError {
    skew_nanos: f64,
    /// In nanoseconds per nanosecond.
    drift: f64,
}

impl ClockError {
    fn draw(spec: &ClockSpec, rng_stream: RngStream) -> ClockError {
        // Draw `skew_deviations` even for a uniform skew, which does not use it. The drift is then
        // the same for both kinds of skew.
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

/// The clocks of all locations in one trial.
///
/// A time stamp is a number of ticks. The length of a tick is chosen so that the stamps of a trial
/// fit into 30 bits: it is one microsecond for short trials, and longer for long trials. Slow
/// clients or messages can cause writes long after the end of the trial. For these writes, ticks
/// grow longer with time.
pub struct Clocks {
    stamp_clock: StampClock,
    is_hybrid: bool,
    /// The start of the trial, from which clocks count.
    epoch: Time,
    tick_nanos: f64,
    /// Added to every clock, so that none is negative.
    bias_nanos: f64,
    /// The error of each location's clock.
    errors: Vec<ClockError>,
    /// For each location, the latest time stamp that has reached it.
    latest_seen: Vec<u32>,
    active_faults: Vec<ClockFault>,
}

impl Clocks {
    /// Draws the clocks of a trial from `begins` to `duration`; `None` if the conflict rule uses no
    /// clocks.
    ///
    /// `rng_streams` has one stream for each location. `faults` lists all clock faults that can
    /// occur.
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

        // Allow for twice the length of the trial, because writes that are in progress at the
        // end of the trial still finish.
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

    /// The time stamp, 1 or more, of a write that has entered at `entry` and now reaches
    /// `coordinator`.
    pub fn stamp(&mut self, entry: LocationIx, coordinator: LocationIx, now: Time) -> u32 {
        let location = match self.stamp_clock {
            StampClock::Coordinator => coordinator,
            StampClock::Client => entry,
        };

        // Stamp 0 belongs to the initial value.
        let stamp = tick_number(self.reading_nanos(location, now) / self.tick_nanos) + 1;
        if self.is_hybrid {
            stamp.max(self.latest_seen[location] + 1)
        } else {
            stamp
        }
    }

    /// What the clock of a location shows.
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

    /// Starts a clock fault. The errors of simultaneous faults add up.
    pub fn start_fault(&mut self, fault: ClockFault) {
        self.active_faults.push(fault);
    }

    /// Ends a clock fault; the normal clock error remains.
    pub fn end_fault(&mut self, fault: ClockFault) {
        if let Some(index) = self
            .active_faults
            .iter()
            .position(|active| *active == fault)
        {
            self.active_faults.remove(index);
        }
    }

    /// Records that a write with this time stamp has reached a location. A hybrid clock there gives
    /// only later stamps from now on.
    pub fn observe(&mut self, location: LocationIx, stamp: u32) {
        self.latest_seen[location] = self.latest_seen[location].max(stamp);
    }
}

fn nanos(span: Duration) -> f64 {
    span.as_nanos() as f64
}

/// A bound of the error of any clock within `max_elapsed` nanoseconds, even if all faults coincide.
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

/// The number of the tick that contains a clock reading. `ticks` is the reading divided by the
/// normal length of a tick. Up to [`LINEAR_TICKS`], the result is this quotient rounded down; beyond,
/// it grows logarithmically.
fn tick_number(ticks: f64) -> u32 {
    if ticks < LINEAR_TICKS {
        return ticks as u32;
    }

    // The bits of a positive `f64` are its exponent followed by its mantissa, so as integers they
    // sort like the numbers. Keeping only the leading `BITS_PER_DOUBLING` bits of the mantissa
    // divides each doubling into 2^25 ticks.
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

    /// Pairs of writes up to the end of simulated time, separated by a ten-millionth of the elapsed
    /// time or by one tick if that is longer. The later write must have the later time stamp, and
    /// the stamp must fit into the 31 bits of a version.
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
