//! A read that is drawn in advance, and the delays between its client and the location that serves
//! it.

use crate::priority;
use crate::trial::streams::Purpose;
use edgelag_core::base::{RngStream, Span, Time};
use edgelag_core::case::Population;
use edgelag_core::dist::Dist;
use edgelag_core::engine::Priority;

/// A read that has not begun yet.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DrawnRead {
    /// When it reaches its location.
    pub(crate) at: Time,
    pub(crate) rng_stream: RngStream,
    /// The number of its key. Keys are numbered over all namespaces.
    pub(crate) number: u32,
    /// The sub-cache at its location.
    pub(crate) sub: u16,
    /// The index of its arrival stream.
    pub(crate) origin: u16,
}

const _: () = assert!(size_of::<DrawnRead>() <= 24);

/// How clients reach their location; `None` if they do immediately.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Access<'a>(Option<&'a Dist<Span>>);

impl<'a> Access<'a> {
    pub(crate) fn of(clients: &'a Population) -> Access<'a> {
        Access(clients.access_delay.as_ref())
    }

    pub(crate) fn is_immediate(self) -> bool {
        self.0.is_none()
    }

    fn draw(self, purpose: Purpose, read: RngStream) -> Span {
        self.0
            .map_or(Span::ZERO, |delay| delay.first_of(purpose.of(read)))
    }

    /// The time from the client to the location.
    #[inline]
    pub(crate) fn up(self, read: RngStream) -> Span {
        self.draw(Purpose::AccessUp, read)
    }

    /// When the client began a read. The delay is drawn again, because storing it would take more
    /// time.
    #[inline]
    pub(crate) fn invoked(self, read: &DrawnRead) -> Time {
        read.at.earlier_by(self.up(read.rng_stream))
    }

    /// When an answer reaches the client that the location sends at `served`.
    #[inline]
    pub(crate) fn answered(self, read: &DrawnRead, served: Time) -> Time {
        served + self.draw(Purpose::AccessDown, read.rng_stream)
    }

    /// The priority of a read at the instant at which it reaches the location.
    pub(crate) fn turn(self, read: &DrawnRead) -> Priority {
        let begins_now = self.is_immediate() || self.invoked(read) == read.at;
        if begins_now {
            priority::READ_BEGINS
        } else {
            priority::READ_ARRIVES
        }
    }

    /// Whether a read reaches the location before an event with this time and priority.
    #[inline]
    pub(crate) fn is_before(self, read: &DrawnRead, event: (Time, Priority)) -> bool {
        read.at < event.0 || read.at == event.0 && self.turn(read) < event.1
    }
}
