//! The counting rule for servers. All requests are served at once; each counts in every short
//! interval that its service touches. As long as no count exceeds the number of servers, no request
//! can have waited.

use edgelag_core::base::Time;

/// The length of an interval is 2 to the power of this number in nanoseconds, about 8 ms.
const INTERVAL_BITS: u32 = 23;
/// Each doubling of the servers beyond 2 to the power of this number doubles the intervals, so that
/// services touch fewer.
const MANY_SERVERS_BITS: u32 = 12;
/// Number of intervals that are counted ahead, at least 17 s.
const AHEAD: usize = 1 << 11;

/// The services of one location in the near future.
pub(crate) struct Load {
    servers: u32,
    /// For each interval its number and its services. Intervals share a place with those much
    /// earlier and later.
    counts: Vec<(u32, u32)>,
}

impl Load {
    pub(crate) fn new(servers: u32) -> Load {
        Load {
            servers,
            counts: vec![(0, 0); AHEAD],
        }
    }

    /// Adds a service. Returns whether a request may have to wait.
    #[inline]
    pub(crate) fn add(&mut self, from: Time, to: Time) -> bool {
        let bits = INTERVAL_BITS + (self.servers >> MANY_SERVERS_BITS | 1).ilog2();
        let [first, last] = [from, to].map(|time| time.ordinal() >> bits);
        let mut may_wait = last - first >= AHEAD as u64;
        let end = last.min(first + AHEAD as u64) + 1;
        for interval in first..end {
            let (number, services) = &mut self.counts[interval as usize % AHEAD];
            let is_counted = *number == interval as u32;
            // A service much later has taken the place.
            may_wait |= *services > 0 && number.wrapping_sub(interval as u32).cast_signed() > 0;
            *services = if is_counted { *services + 1 } else { 1 };
            *number = interval as u32;
            may_wait |= *services > self.servers;
        }
        may_wait
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use edgelag_core::base::Span;

    /// Two servers. Services from 0 to 20 ms and from 10 to 30 ms overlap; a third one at 25 ms may
    /// have to wait, as intervals are coarse, but not one at 100 ms.
    #[test]
    fn more_services_than_servers_in_one_interval_may_wait() {
        let at = |millis: u64| Time::ZERO + Span::from_nanos(millis * 1_000_000);
        let mut load = Load::new(2);
        assert!(
            !load.add(at(0), at(20)) && !load.add(at(10), at(30)) && !load.add(at(100), at(101))
        );
        assert!(load.add(at(18), at(25)));
        assert!(
            !load.add(at(60_000), at(60_001)),
            "earlier services are over"
        );
    }
}
