//! What ping and fping share: packets to a host, of which some are answered.

use crate::aliases::Ends;
use crate::distribution::Distribution;
use crate::measured::Measured;
use crate::text::Skip;
use crate::text::number::{MILLISECOND, duration};

/// The packets to one host.
#[derive(Default)]
pub(super) struct Probes {
    /// How many were sent, as far as the file shows it.
    pub(super) sent: usize,
    /// The round trips of the answered ones, in nanoseconds.
    pub(super) times: Vec<f64>,
}

impl Probes {
    pub(super) fn add_to(self, measured: &mut Measured, ends: Ends) {
        if self.times.is_empty() {
            measured.warn(format!("{} never replied", ends.to));
        } else {
            note_losses(measured, &ends, self.sent as f64, self.times.len() as f64);
        }
        measured.add_round_trips(ends, Distribution::from_samples(self.times));
    }
}

pub(super) fn note_losses(measured: &mut Measured, ends: &Ends, sent: f64, received: f64) {
    if received < sent {
        let percent = (sent - received) / sent * 100.0;
        measured.note(format!(
            "{} to {}: {percent:.1}% packet loss",
            ends.from, ends.to
        ));
    }
}

/// The nanoseconds before the first `ms` that follows a number: `time=82.9 ms`, `Zeit=83ms`,
/// `82.9 ms (82.9 avg, 0% loss)`.
pub(super) fn time_in(text: &str) -> Result<f64, Skip> {
    for (at, _) in text.match_indices("ms") {
        let before = text[..at].trim_end();
        if before.ends_with(|c: char| c.is_ascii_digit()) {
            let number = before.rsplit(['=', ' ', '<']).next().unwrap_or_default();
            return duration(number, MILLISECOND);
        }
    }
    Err(Skip::unreadable("the reply has no time"))
}
