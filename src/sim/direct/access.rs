//! The delays between clients and the location that serves them.

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, RngStream};
use edgelag_model::case::Population;

use crate::trial::streams::Purpose;

/// The access delay of a population; `None` if its clients reach their location immediately.
#[derive(Clone, Copy, Debug)]
pub(super) struct AccessDelay<'a>(Option<&'a Dist<Duration>>);

impl<'a> AccessDelay<'a> {
    #[inline]
    pub(super) fn new(clients: &'a Population) -> AccessDelay<'a> {
        AccessDelay(clients.access_delay.as_ref())
    }

    #[inline]
    pub(super) fn is_immediate(self) -> bool {
        self.0.is_none()
    }

    /// The time that the read with this stream takes from the client to the location.
    #[inline]
    pub(super) fn up(self, read: RngStream) -> Duration {
        self.draw(Purpose::AccessUp, read)
    }

    /// The time that its response takes from the location to the client.
    #[inline]
    pub(super) fn down(self, read: RngStream) -> Duration {
        self.draw(Purpose::AccessDown, read)
    }

    #[inline]
    fn draw(self, purpose: Purpose, read: RngStream) -> Duration {
        match self.0 {
            Some(delay) => delay.first_of(purpose.of(read)),
            None => Duration::ZERO,
        }
    }
}
