//! A cache-friendly event queue, ordered by time, then priority, then insertion order.
//!
//! A large binary heap has poor memory locality. This queue sorts lazily instead: a
//! [`SortedWindow`] holds the next few events, and the rest wait in [`RadixHeap`] buckets that stay
//! unsorted until they reach the front. That keeps memory access sequential. A push/pop pair takes
//! 30 ns with a few dozen pending events and 78 ns with ten million (benches/README.md).

use edgelag_base::{Duration, Time};

use super::key::{EventKey, EventRank, Priority};
use super::radix_heap::RadixHeap;
use super::sorted_window::{SortedWindow, WINDOW_CAPACITY};

/// A priority queue of pending events that also owns the simulation clock.
pub struct EventQueue<E> {
    /// Events at or before the heap's anchor, the key that separates the window from the heap.
    window: SortedWindow<E>,
    /// Events that sort after everything in `window`.
    heap: RadixHeap<E>,
    now: Time,
    /// The last sequence number assigned to an event with no explicit tie-breaking rank.
    last_sequence: u64,
    len: usize,
}

impl<E> Default for EventQueue<E> {
    fn default() -> EventQueue<E> {
        EventQueue {
            window: SortedWindow::default(),
            heap: RadixHeap::default(),
            now: Time::MIN,
            last_sequence: 0,
            len: 0,
        }
    }
}

impl<E> EventQueue<E> {
    /// Returns the current simulation time, as set by the latest `pop` or `advance`.
    pub fn now(&self) -> Time {
        self.now
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Advances the clock for an event that bypasses the queue, such as an arrival.
    pub(crate) fn advance(&mut self, to: Time) {
        debug_assert!(to >= self.now);
        self.now = to;
    }

    /// Schedules `event` to run `delay` after [`EventQueue::now`].
    #[inline(always)]
    pub fn schedule_after(&mut self, delay: Duration, priority: Priority, event: E) {
        self.schedule_at(self.now + delay, priority, event);
    }

    /// Schedules `event` for time `at`. A time in the past is clamped to now.
    #[inline(always)]
    pub(crate) fn schedule_at(&mut self, at: Time, priority: Priority, event: E) {
        self.last_sequence += 1;
        self.insert(at, priority, self.last_sequence, event);
    }

    /// Schedules `event` with an explicit tiebreaker. Among events with equal time and priority,
    /// unranked events run first, followed by ranked events in rank order.
    #[inline(always)]
    pub(crate) fn schedule_ranked(
        &mut self,
        at: Time,
        priority: Priority,
        rank: EventRank,
        event: E,
    ) {
        self.insert(at, priority, rank.sequence(), event);
    }

    #[inline(always)]
    fn insert(&mut self, at: Time, priority: Priority, sequence: u64, event: E) {
        self.len += 1;
        let key = EventKey::new(at.max(self.now), priority, sequence);

        if key <= self.heap.anchor() {
            self.window.insert(key, event);
            if self.window.len() > WINDOW_CAPACITY {
                self.spill_window();
            }
        } else {
            self.heap.push(key, event);
        }
    }

    /// Spills the later half of the window into the heap.
    #[cold]
    fn spill_window(&mut self) {
        let new_len = WINDOW_CAPACITY / 2;
        let last_key = self.window.nth_key(new_len - 1);

        self.heap.lower_anchor(last_key.with_max_slot());
        self.window
            .truncate(new_len, |key, event| self.heap.push(key, event));
    }

    /// Returns the next event's time and priority without removing it. These tuples sort in event
    /// order.
    #[inline]
    pub fn peek(&self) -> Option<(Time, Priority)> {
        if self.is_empty() {
            return None;
        }

        // Don't refill an empty window here. Until the next `pop`, the caller can still schedule
        // events ahead of everything in the heap.
        let key = self.window.peek().or_else(|| self.heap.peek())?;
        Some((key.at, key.priority()))
    }

    /// Pops the next event and advances the clock to its time.
    #[inline(always)]
    pub fn pop(&mut self) -> Option<E> {
        if self.window.is_empty() {
            self.heap.refill(&mut self.window);
        }

        let (key, event) = self.window.pop()?;
        self.len -= 1;
        self.now = key.at;
        Some(event)
    }

    /// Resets the clock and sequence counter, keeping the allocations for reuse.
    ///
    /// # Panics
    /// Panics if the queue is not empty.
    pub(crate) fn restart(&mut self) {
        assert!(self.is_empty(), "events are left");
        self.now = Time::MIN;
        self.last_sequence = 0;
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use rand::RngExt;

    use super::*;
    use edgelag_base::{Rng, RngStream};

    #[test]
    fn lower_priority_value_overtakes_simultaneous_events() {
        let mut queue = EventQueue::default();
        let at = Time::ZERO + Duration::from_nanos(5);
        for event in 0..1000 {
            queue.schedule_at(at, Priority(3), event);
        }
        assert_eq!(queue.pop(), Some(0));

        // Overflow the sorted window into the radix heap, moving the heap's anchor key below the
        // last drained bucket.
        for event in 1000..2000 {
            queue.schedule_after(Duration::ZERO, Priority(1), event);
        }
        assert_eq!(queue.peek(), Some((at, Priority(1))));

        let order: Vec<u32> = std::iter::from_fn(|| queue.pop()).collect();
        let expected: Vec<u32> = (1000..2000).chain(1..1000).collect();
        assert_eq!(order, expected);
    }

    #[test]
    fn restart_resets_clock_and_sequence() {
        let mut queue = EventQueue::default();
        for round in 0..3 {
            for event in 0..500 {
                let at = Time::ZERO + Duration::from_nanos(event % 7 * 1_000_000);
                queue.schedule_at(at, Priority(0), event + round);
            }
            assert_eq!(queue.len, 500);
            assert_eq!(queue.peek(), Some((Time::ZERO, Priority(0))));

            while queue.pop().is_some() {}
            queue.restart();

            assert_eq!(queue.len, 0);
            assert_eq!(queue.peek(), None);
            assert_eq!(queue.now(), Time::MIN);
        }
    }

    /// An event in the reference model. The derived `Ord` defines the expected pop order.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
    struct ReferenceEvent {
        at: Time,
        priority: Priority,
        sequence: u64,
    }

    /// A differential test harness that checks the queue against a `BTreeSet`.
    #[derive(Default)]
    struct CheckedQueue {
        queue: EventQueue<u64>,
        reference: BTreeSet<ReferenceEvent>,
        last_sequence: u64,
    }

    impl CheckedQueue {
        fn insert(&mut self, at: Time, priority: Priority) {
            self.last_sequence += 1;
            self.reference.insert(ReferenceEvent {
                at: at.max(self.queue.now()),
                priority,
                sequence: self.last_sequence,
            });
            self.queue.schedule_at(at, priority, self.last_sequence);
        }

        fn check_next(&self) {
            let expected = self.reference.first().map(|next| (next.at, next.priority));
            assert_eq!(self.queue.peek(), expected);
            assert_eq!(self.queue.len, self.reference.len());
        }

        fn pop(&mut self) {
            self.check_next();

            let expected = self.reference.pop_first();
            let popped = self.queue.pop();
            assert_eq!(popped, expected.map(|event| event.sequence));
            if let Some(event) = expected {
                assert_eq!(self.queue.now(), event.at);
            }
        }

        /// Returns the next event's time, unless it is [`Time::NEVER`]. Advancing the clock that
        /// far would give every new event the same time.
        fn next_reachable(&self) -> Option<Time> {
            let next = self.reference.first()?;
            (next.at < Time::NEVER).then_some(next.at)
        }

        /// Advances the clock by a random amount without passing the next event.
        fn advance(&mut self, rng: &mut Rng) {
            let now = self.queue.now();
            let max_step = self.next_reachable().unwrap_or(now).since(now);
            let step = Duration::from_nanos(rng.random_range(0..=max_step.as_nanos()));
            self.queue.advance(now + step);
        }

        /// Samples an event time from a mix of scales: now, a few nanoseconds (to force ties),
        /// network latencies, a minute, hours, and never.
        fn random_time(&self, rng: &mut Rng) -> Time {
            let delay = match rng.random_range(0..100) {
                0..20 => 0,
                20..35 => rng.random_range(0..4),
                35..95 => rng.random_range(100_000..300_000_000),
                95..97 => 60_000_000_000,
                97..99 => rng.random_range(0..1 << 45),
                _ => return Time::NEVER,
            };
            self.queue.now() + Duration::from_nanos(delay)
        }

        /// Runs up to 200 random operations, biased to keep the queue length within `max_pending`.
        fn random_round(&mut self, max_pending: usize, priorities: u8, rng: &mut Rng) {
            let should_grow = rng.random_range(0..max_pending) > self.reference.len();
            let pops_in_ten = if should_grow { 4 } else { 8 };

            // Occasionally schedule the whole round's events for the same instant.
            let shared_time = if rng.random_bool(0.1) {
                Some(self.random_time(rng))
            } else {
                None
            };

            for _ in 0..rng.random_range(1..200) {
                let choice = rng.random_range(0..10);
                if choice == 0 {
                    self.advance(rng);
                } else if choice <= pops_in_ten && self.next_reachable().is_some() {
                    self.pop();
                } else {
                    let at = shared_time.unwrap_or_else(|| self.random_time(rng));
                    self.insert(at, Priority(rng.random_range(0..priorities)));
                }
                self.check_next();
            }
        }
    }

    /// Pushes and pops at random, then drains the queue, checking it against the reference after
    /// every step.
    fn check_random_operations(seed: u32, max_pending: usize, rounds: usize) {
        let mut rng = RngStream::for_trial(11, seed).rng();
        let mut harness = CheckedQueue::default();
        let priorities = if seed.is_multiple_of(2) { 1 } else { 8 };

        for _ in 0..rounds {
            harness.random_round(max_pending, priorities, &mut rng);
        }

        while !harness.reference.is_empty() {
            harness.pop();
        }
        harness.pop();
        harness.queue.restart();
    }

    #[test]
    fn matches_btree_set() {
        for seed in 0..40 {
            check_random_operations(seed, 100, 60);
        }
        for seed in 40..50 {
            check_random_operations(seed, 3_000, 400);
        }
        check_random_operations(50, 60_000, 3_000);
        check_random_operations(51, 60_000, 3_000);
    }
}
