//! Pending events, earliest first. Ties are ordered by priority, then by insertion.
//!
//! The next few events are sorted. All others lie in buckets that are sorted when their time comes.
//! Events move through memory sequentially, while a binary heap accesses it at random. A push and a
//! pop together take 30 ns with a few dozen events and 78 ns with ten million (benches/README.md).

use crate::base::{Span, Time};

use super::key::{Key, Priority, RANKED};
use super::radix_heap::RadixHeap;
use super::sorted_window::{SortedWindow, WINDOW_CAPACITY};

/// The pending-event set and the simulation clock.
pub struct Pending<E> {
    window: SortedWindow<E>,
    heap: RadixHeap<E>,
    now: Time,
    scheduled: u64,
    len: usize,
}

impl<E> Default for Pending<E> {
    fn default() -> Pending<E> {
        Pending {
            window: SortedWindow::default(),
            heap: RadixHeap::default(),
            now: Time::MIN,
            scheduled: 0,
            len: 0,
        }
    }
}

impl<E: Copy> Pending<E> {
    /// The time of the last removed event, or a later time set by [`Pending::advance`].
    pub fn now(&self) -> Time {
        self.now
    }

    /// Moves the clock to an event outside the set, such as an arrival.
    pub fn advance(&mut self, to: Time) {
        debug_assert!(to >= self.now);
        self.now = to;
    }

    /// Schedules `event` after `delay`.
    pub fn after(&mut self, delay: Span, priority: Priority, event: E) {
        self.at(self.now + delay, priority, event);
    }

    /// Schedules `event` at `at`, or now if `at` has passed.
    pub fn at(&mut self, at: Time, priority: Priority, event: E) {
        self.scheduled += 1;
        self.insert(at, priority, self.scheduled, event);
    }

    /// Schedules `event` after all others of its priority at that instant. Several ranked events
    /// come in the order of `rank` and `part`, whichever was inserted first.
    pub fn at_ranked(&mut self, at: Time, priority: Priority, (rank, part): (u32, u8), event: E) {
        self.insert(
            at,
            priority,
            RANKED | u64::from(rank) << u8::BITS | u64::from(part),
            event,
        );
    }

    #[inline(always)]
    fn insert(&mut self, at: Time, priority: Priority, sequence: u64, event: E) {
        self.len += 1;
        let key = Key::new(at.max(self.now), priority, sequence);
        if key <= self.heap.anchor() {
            self.window.insert(key, event);
            if self.window.len() > WINDOW_CAPACITY {
                self.spill_window();
            }
        } else {
            self.heap.push(key, event);
        }
    }

    /// The time and priority of the next event.
    #[inline]
    pub fn next(&self) -> Option<(Time, Priority)> {
        if self.is_empty() {
            return None;
        }
        // Events in the heap stay in their buckets until the first of them is removed: events
        // inserted until then may still come before them.
        let key = self.window.next().or_else(|| self.heap.next())?;
        Some((key.at, key.priority()))
    }

    /// Removes the next event and moves the clock to it.
    pub fn pop(&mut self) -> Option<&E> {
        if self.window.len() == 0 {
            self.heap.refill(&mut self.window);
        }
        let (key, event) = self.window.pop()?;
        self.len -= 1;
        self.now = key.at;
        Some(event)
    }

    /// Whether no events are pending.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Resets the clock and the sequence of an empty set. Keeps its memory.
    pub fn restart(&mut self) {
        assert!(self.is_empty(), "events are left");
        (self.now, self.scheduled) = (Time::MIN, 0);
    }

    /// Moves the later half of the window to the heap.
    #[cold]
    fn spill_window(&mut self) {
        let kept = WINDOW_CAPACITY / 2;
        self.heap
            .lower_anchor(self.window.nth_key(kept - 1).in_slot(u8::MAX));
        self.window
            .truncate(kept, |key, event| self.heap.push(key, event));
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use rand::RngExt;

    use super::*;
    use crate::base::{Rng, RngStream};

    #[test]
    fn a_lower_priority_number_at_the_current_instant_comes_first() {
        let mut pending = Pending::default();
        let at = Time::ZERO + Span::from_nanos(5);
        for event in 0..1000 {
            pending.at(at, Priority(3), event);
        }
        assert_eq!(pending.pop(), Some(&0));
        // More events than the window holds, so the anchor moves back beyond the last emptied
        // bucket.
        for event in 1000..2000 {
            pending.after(Span::ZERO, Priority(1), event);
        }
        assert_eq!(pending.next(), Some((at, Priority(1))));
        let order: Vec<u32> = std::iter::from_fn(|| pending.pop().copied()).collect();
        assert_eq!(order, (1000..2000).chain(1..1000).collect::<Vec<u32>>());
    }

    #[test]
    fn restart_resets_clock_and_sequence() {
        let mut pending = Pending::default();
        for round in 0..3 {
            for event in 0..500 {
                pending.at(
                    Time::ZERO + Span::from_nanos(event % 7 * 1_000_000),
                    Priority(0),
                    event + round,
                );
            }
            assert_eq!(
                (pending.len, pending.next()),
                (500, Some((Time::ZERO, Priority(0))))
            );
            while pending.pop().is_some() {}
            pending.restart();
            assert_eq!(
                (pending.len, pending.next(), pending.now()),
                (0, None, Time::MIN)
            );
        }
    }

    /// The set under test and a sorted map as reference.
    #[derive(Default)]
    struct Comparison {
        pending: Pending<u64>,
        sorted: BTreeMap<(Time, Priority, u64), ()>,
        inserted: u64,
    }

    impl Comparison {
        fn insert(&mut self, at: Time, priority: Priority) {
            self.inserted += 1;
            self.sorted
                .insert((at.max(self.pending.now()), priority, self.inserted), ());
            self.pending.at(at, priority, self.inserted);
        }

        fn compare_next(&self) {
            let next = self
                .sorted
                .first_key_value()
                .map(|(&(at, priority, _), ())| (at, priority));
            assert_eq!(self.pending.next(), next);
            assert_eq!(self.pending.len, self.sorted.len());
        }

        fn pop(&mut self) {
            self.compare_next();
            let first = self.sorted.pop_first().map(|(key, ())| key);
            assert_eq!(
                self.pending.pop().copied(),
                first.map(|(_, _, event)| event)
            );
            if let Some((at, ..)) = first {
                assert_eq!(self.pending.now(), at);
            }
        }

        /// Advances the clock to a random time up to the next event.
        fn advance(&mut self, rng: &mut Rng) {
            let now = self.pending.now();
            let next = self
                .sorted
                .first_key_value()
                .map_or(now, |(&(at, ..), ())| at);
            let max_step = if next < Time::NEVER {
                next.since(now).as_nanos()
            } else {
                0
            };
            self.pending
                .advance(now + Span::from_nanos(rng.random_range(0..=max_step)));
        }
    }

    /// Random times at all distances: now, a few nanoseconds (ties), network delays, hours, never.
    fn random_time(now: Time, rng: &mut Rng) -> Time {
        let delay = match rng.random_range(0..100) {
            0..20 => 0,
            20..35 => rng.random_range(0..4),
            35..95 => rng.random_range(100_000..300_000_000),
            95..97 => 60_000_000_000,
            97..99 => rng.random_range(0..1 << 45),
            _ => return Time::NEVER,
        };
        now + Span::from_nanos(delay)
    }

    /// Inserts and removes events at random, with up to about `max_pending` pending, then removes
    /// the rest. Compares both sets at each step.
    fn compare_random_operations(seed: u32, max_pending: usize, rounds: usize) {
        let mut rng = RngStream::of_trial(11, seed).rng();
        let mut comparison = Comparison::default();
        let priorities = if seed.is_multiple_of(2) { 1 } else { 8 };
        for _ in 0..rounds {
            let pop_threshold = if rng.random_range(0..max_pending) > comparison.sorted.len() {
                4
            } else {
                8
            };
            let shared_time = rng
                .random_bool(0.1)
                .then(|| random_time(comparison.pending.now(), &mut rng));
            for _ in 0..rng.random_range(1..200) {
                match rng.random_range(0..10) {
                    0 => comparison.advance(&mut rng),
                    // The clock must stay below `Time::NEVER`, where all times are equal.
                    n if n <= pop_threshold
                        && comparison
                            .pending
                            .next()
                            .is_some_and(|(at, _)| at < Time::NEVER) =>
                    {
                        comparison.pop();
                    }
                    _ => {
                        let at = shared_time
                            .unwrap_or_else(|| random_time(comparison.pending.now(), &mut rng));
                        comparison.insert(at, Priority(rng.random_range(0..priorities)));
                    }
                }
                comparison.compare_next();
            }
        }
        while !comparison.sorted.is_empty() {
            comparison.pop();
        }
        comparison.pop();
        comparison.pending.restart();
    }

    #[test]
    fn agrees_with_a_sorted_map() {
        for seed in 0..40 {
            compare_random_operations(seed, 100, 60);
        }
        for seed in 40..50 {
            compare_random_operations(seed, 3_000, 400);
        }
        compare_random_operations(50, 60_000, 3_000);
        compare_random_operations(51, 60_000, 3_000);
    }
}
