//! Samples last-mile latency between clients and their location.

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, RngStream};
use edgelag_model::case::ClientGroup;

use crate::trial::streams::StreamLabel;

/// A client group's one-way access delay distribution. `None` means no delay.
#[derive(Clone, Copy, Debug)]
pub(super) struct AccessDelay<'a>(Option<&'a Dist<Duration>>);

impl<'a> AccessDelay<'a> {
    #[inline]
    pub(super) fn new(clients: &'a ClientGroup) -> AccessDelay<'a> {
        AccessDelay(clients.access_delay.as_ref())
    }

    #[inline]
    pub(super) fn is_immediate(self) -> bool {
        self.0.is_none()
    }

    /// Samples the client-to-location delay from a read's RNG stream.
    #[inline]
    pub(super) fn up(self, rng_stream: RngStream) -> Duration {
        self.draw(StreamLabel::AccessUp, rng_stream)
    }

    /// Samples the location-to-client delay from a read's RNG stream.
    #[inline]
    pub(super) fn down(self, rng_stream: RngStream) -> Duration {
        self.draw(StreamLabel::AccessDown, rng_stream)
    }

    #[inline]
    fn draw(self, label: StreamLabel, rng_stream: RngStream) -> Duration {
        match self.0 {
            Some(delay) => delay.sample_once(label.stream(rng_stream)),
            None => Duration::ZERO,
        }
    }
}
