//! Round-trip time and packet loss handling shared by the ping and fping parsers.

use crate::aliases::Endpoints;
use crate::distribution::Distribution;
use crate::measurements::Measurements;
use crate::text::SkipReason;
use crate::text::number::{MILLISECOND, duration};

/// Probe results for one host.
#[derive(Default)]
pub(super) struct Probes {
    /// Number of probes sent, as far as can be inferred from the file.
    pub(super) sent: usize,
    /// Round-trip time per reply, in nanoseconds.
    pub(super) times: Vec<f64>,
}

impl Probes {
    pub(super) fn add_to(self, measurements: &mut Measurements, endpoints: Endpoints) {
        if self.times.is_empty() {
            measurements.warn(format!("{} never replied", endpoints.to));
        } else {
            record_packet_loss(
                measurements,
                &endpoints,
                self.sent as f64,
                self.times.len() as f64,
            );
        }
        measurements.add_round_trips(endpoints, Distribution::from_samples(self.times));
    }
}

pub(super) fn record_packet_loss(
    measurements: &mut Measurements,
    endpoints: &Endpoints,
    sent: f64,
    received: f64,
) {
    if received < sent {
        let percent = (sent - received) / sent * 100.0;
        measurements.add_note(format!(
            "{} to {}: {percent:.1}% packet loss",
            endpoints.from, endpoints.to
        ));
    }
}

/// Parses the first number followed by `ms` and converts it to nanoseconds.
///
/// This handles `time=82.9 ms`, `Zeit=83ms`, and `82.9 ms (82.9 avg, 0% loss)`. Windows reports
/// fast replies as `time<1ms`, which counts as the midpoint, 0.5 ms.
pub(super) fn parse_round_trip(text: &str) -> Result<f64, SkipReason> {
    for (index, _) in text.match_indices("ms") {
        let before = text[..index].trim_end();
        if before.ends_with(|c: char| c.is_ascii_digit()) {
            let field = before.rsplit(['=', ' ']).next().unwrap_or_default();
            return match field.rsplit_once('<') {
                Some((_, bound)) => Ok(duration(bound, MILLISECOND)? / 2.0),
                None => duration(field, MILLISECOND),
            };
        }
    }
    Err(SkipReason::unreadable("the reply has no time"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn upper_bound_counts_as_midpoint() {
        assert_eq!(
            parse_round_trip("bytes=32 time<1ms TTL=128").ok(),
            Some(0.5e6)
        );
        assert_eq!(
            parse_round_trip("bytes=32 time=1ms TTL=128").ok(),
            Some(1e6)
        );
    }
}
