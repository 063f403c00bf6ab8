//! Pending events, earliest first. Ties are ordered by priority, then by insertion.
//!
//! Only the next few events are kept sorted, in a [`SortedWindow`]. All later events lie in the
//! buckets of a [`RadixHeap`], and a bucket is sorted when its time comes. So events move through
//! memory sequentially, whereas a binary heap would access memory at random. A push and a pop
//! together take 30 ns with a few dozen events and 78 ns with ten million (benches/README.md).

use edgelag_base::{Duration, Time};

use super::key::{EventKey, EventRank, Priority};
use super::radix_heap::RadixHeap;
use super::sorted_window::{SortedWindow, WINDOW_CAPACITY};

/// The pending-event set and the simulation clock.
pub struct EventQueue<E> {
    /// The events up to the anchor of the heap.
    window: SortedWindow<E>,
    /// All later events.
    heap: RadixHeap<E>,
    now: Time,
    /// The sequence number of the last event that was scheduled without a rank.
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
    /// The time of the last removed event, or a later time set by `EventQueue::advance`.
    pub fn now(&self) -> Time {
        self.now
    }

    /// Whether no events are pending.
    pub(crate) fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Moves the clock forward to an event outside the set, such as an arrival.
    pub(crate) fn advance(&mut self, to: Time) {
        debug_assert!(to >= self.now);
        self.now = to;
    }

    /// Schedules `event` at `delay` after [`EventQueue::now`].
    #[inline(always)]
    pub fn schedule_after(&mut self, delay: Duration, priority: Priority, event: E) {
        self.schedule_at(self.now + delay, priority, event);
    }

    /// Schedules `event` at `at`, or now if `at` has passed.
    #[inline(always)]
    pub(crate) fn schedule_at(&mut self, at: Time, priority: Priority, event: E) {
        self.last_sequence += 1;
        self.insert(at, priority, self.last_sequence, event);
    }

    /// Schedules `event` after all unranked events of its priority at that instant. Ranked events
    /// come in the order of their ranks, no matter which was scheduled first.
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

    /// Moves the later half of the window to the heap.
    #[cold]
    fn spill_window(&mut self) {
        let new_len = WINDOW_CAPACITY / 2;
        let last_key = self.window.nth_key(new_len - 1);

        self.heap.lower_anchor(last_key.with_max_slot());
        self.window
            .truncate(new_len, |key, event| self.heap.push(key, event));
    }

    /// The time and priority of the next event, which stays in the set. Such pairs compare in the
    /// order of events.
    #[inline]
    pub fn peek(&self) -> Option<(Time, Priority)> {
        if self.is_empty() {
            return None;
        }

        // If the window is empty, only `pop` refills it. Events that are scheduled before that
        // `pop` may still come before the events in the heap.
        let key = self.window.peek().or_else(|| self.heap.peek())?;
        Some((key.at, key.priority()))
    }

    /// Removes the next event and moves the clock to it.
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

    /// Resets the clock and the sequence numbers, but keeps the memory.
    ///
    /// # Panics
    /// Events are still pending.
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

        // More events than the window holds, so the anchor moves back beyond the last emptied
        // bucket.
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

    /// An event in the reference set. Events must be popped in the derived order of this type.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
    struct ReferenceEvent {
        at: Time,
        priority: Priority,
        sequence: u64,
    }

    /// The set under test, and a sorted set as reference.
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

        /// The time of the next event, if the clock may move there. It must stay below
        /// [`Time::NEVER`], where all times are equal.
        fn next_reachable(&self) -> Option<Time> {
            let next = self.reference.first()?;
            (next.at < Time::NEVER).then_some(next.at)
        }

        /// Advances the clock to a random time up to the next event.
        fn advance(&mut self, rng: &mut Rng) {
            let now = self.queue.now();
            let max_step = self.next_reachable().unwrap_or(now).since(now);
            let step = Duration::from_nanos(rng.random_range(0..=max_step.as_nanos()));
            self.queue.advance(now + step);
        }

        /// Random times at all distances: now, a few nanoseconds (ties), network delays, a minute,
        /// hours, never.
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

        /// Up to 200 random operations, which tend to bring the number of events to `max_pending`
        /// or less.
        fn random_round(&mut self, max_pending: usize, priorities: u8, rng: &mut Rng) {
            let should_grow = rng.random_range(0..max_pending) > self.reference.len();
            let pops_in_ten = if should_grow { 4 } else { 8 };

            // In some rounds, all new events have the same time.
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

    /// Inserts and removes events at random, then removes the rest. Compares both sets at each
    /// step.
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
