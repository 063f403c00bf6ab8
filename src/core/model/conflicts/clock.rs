//! Clocks with skew and drift.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use super::ConflictsSpec;
use crate::base::{LocationIx, RngStream, Span, Time};
use crate::dist::standard_normal;

/// Errors of the clocks that stamp writes. Each location draws its own clock error in each trial.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClockSpec {
    /// Offset from true time at the start.
    pub skew: Skew,
    /// Standard deviation of the clock drift in parts per million; 0 to 1,000, default 0.
    #[serde(default)]
    pub drift_ppm: DriftPpm,
    /// Which clock stamps a write: the coordinator's (default) or the client's.
    #[serde(default)]
    pub whose: StampClock,
}

/// Distribution of the clock offsets.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Skew {
    /// Normal with mean 0 and this standard deviation.
    Normal(Span),
    /// Uniform, up to this offset in either direction.
    Uniform(Span),
}

/// Which clock stamps a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum StampClock {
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
pub struct DriftPpm(f64);

impl TryFrom<f64> for DriftPpm {
    type Error = String;

    fn try_from(ppm: f64) -> Result<DriftPpm, String> {
        if (0.0..=1_000.0).contains(&ppm) {
            Ok(DriftPpm(ppm))
        } else {
            Err(format!(
                "`drift_ppm` is {ppm} ppm; it must be from 0 to 1000"
            ))
        }
    }
}

/// The clocks of all locations in one trial. Time stamps are whole ticks, long enough that all
/// stamps of a trial fit into 30 bits: one microsecond for trials up to a quarter of an hour,
/// longer for longer trials. Slow clients or messages can cause writes long after the horizon: see
/// `ticks_beyond`.
pub struct Clocks {
    stamp_clock: StampClock,
    is_hybrid: bool,
    /// The time of tick 0, apart from `offset`.
    begins: Time,
    tick: f64,
    /// Offset added to every clock, so that no clock is negative.
    offset: f64,
    /// By location: offset in nanoseconds, and drift in nanoseconds per nanosecond.
    clock_errors: Vec<(f64, f64)>,
    /// By location: the latest time stamp seen there.
    latest_seen: Vec<u32>,
    /// Clock faults that are active.
    active_faults: Vec<ClockFault>,
}

/// A clock fault.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct ClockFault {
    /// The location of the clock.
    pub location: LocationIx,
    /// Start of the fault.
    pub since: Time,
    /// Offset in nanoseconds from the start of the fault on.
    pub ahead: f64,
    /// Additional drift, in nanoseconds per nanosecond.
    pub drift: f64,
}

const TICK: f64 = 1_000.0;
const MAX_TICKS: f64 = (1u32 << 30) as f64;
/// Beyond this number of ticks, each doubling of the clock is divided into 2^25 longer ticks, up to
/// the end of simulated time.
const BITS_PER_DOUBLING: u32 = 25;
/// Clock errors are clamped to this number of standard deviations.
const MAX_DEVIATIONS: f64 = 8.0;

impl Clocks {
    /// Creates the clocks of a trial from `begins` to `horizon`, each with its own random stream.
    /// `faults` lists all clock faults that can occur. Returns `None` if the conflict rule uses no
    /// clocks.
    pub fn new(
        spec: &ConflictsSpec,
        rng_stream: impl ExactSizeIterator<Item = RngStream>,
        begins: Time,
        horizon: Time,
        faults: impl Iterator<Item = ClockFault>,
    ) -> Option<Clocks> {
        let (spec, is_hybrid) = match spec {
            ConflictsSpec::Clock(spec) => (spec, false),
            ConflictsSpec::HybridClock(spec) => (spec, true),
            ConflictsSpec::Arrival
            | ConflictsSpec::Siblings
            | ConflictsSpec::Counter
            | ConflictsSpec::Set => {
                return None;
            }
        };
        let DriftPpm(ppm) = spec.drift_ppm;
        let max_skew = match spec.skew {
            Skew::Normal(deviation) => MAX_DEVIATIONS * deviation.as_nanos() as f64,
            Skew::Uniform(max) => max.as_nanos() as f64,
        };
        // Writes in progress at the horizon are followed beyond it.
        let max_elapsed = 2.0 * horizon.since(begins).as_nanos() as f64;
        let offset = max_skew + max_elapsed * MAX_DEVIATIONS * ppm * 1e-6 + TICK;
        let offset = faults.fold(offset, |max, fault| {
            max + fault.ahead.abs() + max_elapsed * fault.drift.abs()
        });
        let latest_seen = vec![0; rng_stream.len()];
        let clock_errors = rng_stream
            .map(|rng_stream| draw_clock_error(spec.skew, ppm, rng_stream))
            .collect();
        let tick = ((max_elapsed + 2.0 * offset) / MAX_TICKS).max(TICK);
        Some(Clocks {
            stamp_clock: spec.whose,
            is_hybrid,
            begins,
            tick,
            offset,
            clock_errors,
            latest_seen,
            active_faults: Vec::new(),
        })
    }

    /// The time stamp, 1 or more, of a write that enters at one location and is coordinated at
    /// another now.
    pub fn stamp(&mut self, entered: LocationIx, coordinator: LocationIx, now: Time) -> u32 {
        let location = match self.stamp_clock {
            StampClock::Coordinator => coordinator,
            StampClock::Client => entered,
        };
        let (skew, drift) = self.clock_errors[location];
        let nanos = now.since(self.begins).as_nanos() as f64;
        let faults = self
            .active_faults
            .iter()
            .filter(|fault| fault.location == location);
        let fault_offset = faults.fold(0.0, |sum, fault| {
            sum + fault.ahead + fault.drift * now.since(fault.since).as_nanos() as f64
        });
        let clock_time = (nanos + skew + nanos * drift + fault_offset + self.offset).max(TICK);
        let ticks = clock_time / self.tick;
        let stamp = if ticks < MAX_TICKS {
            ticks as u32
        } else {
            ticks_beyond(ticks)
        } + 1;
        if self.is_hybrid {
            stamp.max(self.latest_seen[location] + 1)
        } else {
            stamp
        }
    }

    /// Starts a clock fault.
    pub fn begin_fault(&mut self, fault: ClockFault) {
        self.active_faults.push(fault);
    }

    /// Ends a clock fault; the normal clock error remains.
    pub fn end_fault(&mut self, fault: ClockFault) {
        if let Some(index) = self.active_faults.iter().position(|other| *other == fault) {
            self.active_faults.remove(index);
        }
    }

    /// Records that a write with this time stamp has reached a location.
    pub fn observe(&mut self, location: LocationIx, stamp: u32) {
        let latest = &mut self.latest_seen[location];
        *latest = (*latest).max(stamp);
    }
}

/// The tick number beyond the first [`MAX_TICKS`], which have equal length. The bit patterns of
/// positive floating-point numbers sort like the numbers: first the exponent, then the mantissa, of
/// which the leading bits are kept.
fn ticks_beyond(ticks: f64) -> u32 {
    let leading_bits =
        |ticks: f64| ticks.to_bits() >> (f64::MANTISSA_DIGITS - 1 - BITS_PER_DOUBLING);
    MAX_TICKS as u32 + (leading_bits(ticks) - leading_bits(MAX_TICKS)) as u32
}

fn draw_clock_error(skew: Skew, ppm: f64, rng_stream: RngStream) -> (f64, f64) {
    let mut rng = rng_stream.rng();
    let mut normal = || standard_normal(&mut rng).clamp(-MAX_DEVIATIONS, MAX_DEVIATIONS);
    let (first, second) = (normal(), normal());
    let offset = match skew {
        Skew::Normal(deviation) => first * deviation.as_nanos() as f64,
        Skew::Uniform(max) => {
            max.as_nanos() as f64 * (2.0 * rng_stream.substream(0).rng().random::<f64>() - 1.0)
        }
    };
    (offset, second * ppm * 1e-6)
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOCATION: LocationIx = LocationIx(0);

    /// Pairs of writes up to the end of simulated time, separated by a ten-millionth of the elapsed
    /// time or by one tick if that is longer. The later write must have the later time stamp, and
    /// the stamp must fit into the 31 bits of a version.
    #[test]
    fn later_writes_have_later_stamps_long_after_the_horizon() {
        let (skew, whose) = (
            Skew::Normal(Span::from_nanos(1_000_000)),
            StampClock::Coordinator,
        );
        let spec = ConflictsSpec::Clock(ClockSpec {
            skew,
            drift_ppm: DriftPpm(1_000.0),
            whose,
        });
        for horizon in [1_000_000_000, 10_000_000_000, 3_600_000_000_000, 1 << 55] {
            let horizon = Time::ZERO + Span::from_nanos(horizon);
            let rng_stream = std::iter::once(RngStream::of_trial(0, 0));
            let clocks = Clocks::new(&spec, rng_stream, Time::ZERO, horizon, std::iter::empty());
            let mut clocks = clocks.expect("it has clocks");
            let mut stamp =
                |nanos| clocks.stamp(LOCATION, LOCATION, Time::ZERO + Span::from_nanos(nanos));
            let tick = (horizon.as_nanos() / (1 << 28)).max(2_000);
            let (mut nanos, mut previous) = (1_000_000_000, 0);
            while nanos < Time::END.as_nanos() {
                let (first, second) = (stamp(nanos), stamp(nanos + nanos / 10_000_000 + tick));
                assert!(
                    previous <= first && first < second,
                    "{previous}, {first}, {second} at {nanos} ns"
                );
                assert!(second < 1 << 31, "{second} at {nanos} ns");
                (nanos, previous) = (nanos + nanos / 1_000, first);
            }
        }
    }
}
