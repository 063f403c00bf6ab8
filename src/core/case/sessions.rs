//! Users with sessions.

use crate::base::{LocationIx, Probability, Span};
use crate::dist::Dist;

/// How the users of a population move, and their additional reads.
#[derive(Clone, Debug)]
pub struct UserSessions {
    /// Number of users at each location of the population.
    pub users: u32,
    /// Probability that an operation enters at another location than the user's current one.
    pub route_change: Probability,
    /// Whether the user then stays at that location.
    pub sticky: bool,
    /// The read after each write, if any.
    pub read_back: Option<ReadBack>,
}

/// A read of the same key after a user's write.
#[derive(Clone, Debug)]
pub struct ReadBack {
    /// Location where it enters.
    pub at: LocationIx,
    /// Delay between the answer to the write and the read.
    pub after: Dist<Span>,
}
