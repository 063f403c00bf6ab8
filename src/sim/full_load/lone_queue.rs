//! Simulates one queue alone, with Poisson arrivals at its full load.
//!
//! A day has too many requests even for that. So each interval of constant load is taken in up to
//! three ways. While the queue settles, every request is simulated. A long backlog grows or shrinks
//! as a fluid. Once the queue is steady, a part of the requests stands for all that remain.
//!
//! Service is in order of arrival, so the times at which the servers become free determine each wait
//! (Kiefer and Wolfowitz, Transactions of the AMS 78, 1955). They are kept on a clock of the queue's
//! own, which runs slower while a fault slows the servers.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::ops::Range;

use rand::RngExt;

use edgelag_base::dist::standard_exponential;
use edgelag_base::{Rng, Span, Time};

use crate::full_load::queue::{Interval, Queue, QueueLimit};
use crate::trial::congestion::{Course, Stage, Waits};

/// No stage rests on fewer requests, unless it has no more.
const MIN_REQUESTS: f64 = 200.0;
/// The time in which a queue settles has at most this many stages.
const SETTLING_STAGES: f64 = 8.0;
/// The wait of one request in this many is kept. Neighbours wait nearly equally long.
const KEPT_WAITS: u64 = 4;
/// A backlog that was not simulated leaves the queue in at most this many groups.
const BACKLOG_GROUPS: u64 = 4_096;

/// How much of the full load is simulated.
#[derive(Clone, Copy, Debug)]
pub(super) struct Effort {
    /// The share of the requests of a steady queue.
    pub(super) steady: f64,
    /// The share of [`Queue::settling_requests`].
    pub(super) settling: f64,
}

/// The course of a queue through successive intervals. Before them, it has the load of the first,
/// but no backlog.
pub(super) fn simulate(queue: &Queue, intervals: &[Interval], effort: Effort, rng: Rng) -> Course {
    let mut lone = LoneQueue {
        queue,
        rng,
        now: 0.0,
        ends: BinaryHeap::new(),
        starts: VecDeque::new(),
        waiting: 0,
        mean_service: 0.0,
        skipped: intervals.first(),
        rest: Time::ZERO..Time::ZERO,
        course: Course::default(),
    };
    for (earlier, interval) in intervals
        .first()
        .into_iter()
        .chain(intervals)
        .zip(intervals)
    {
        let survives = queue.surviving_share(earlier, interval);
        if survives < 1.0 && lone.wait() > 0.0 {
            lone.set_wait(lone.wait() * survives);
        }
        lone.pass(interval, effort);
    }
    lone.course
}

/// Waiting requests whose service starts at the same time.
struct ServiceStart {
    /// On the clock of the queue, in seconds.
    at: f64,
    count: u64,
}

struct LoneQueue<'a> {
    queue: &'a Queue<'a>,
    rng: Rng,
    /// The clock of the queue, in seconds.
    now: f64,
    /// When each busy server has done all that it has accepted. The bits of positive floats sort as
    /// their values do.
    ends: BinaryHeap<Reverse<u64>>,
    /// When waiting requests are served.
    starts: VecDeque<ServiceStart>,
    waiting: u64,
    /// Of the latest interval that had requests, in seconds.
    mean_service: f64,
    /// The latest interval, if it was not simulated. The state of the servers is then out of date.
    skipped: Option<&'a Interval>,
    /// What remains of the present interval.
    rest: Range<Time>,
    course: Course,
}

impl<'a> LoneQueue<'a> {
    /// Adds the stages of an interval to the course.
    fn pass(&mut self, interval: &'a Interval, effort: Effort) {
        self.rest = interval.time.clone();
        let is_quiet = self.queue.is_quiet(interval);
        if is_quiet && (self.skipped.is_some() || self.wait() == 0.0) {
            self.skip(interval);
            return;
        }

        if let Some(earlier) = self.skipped.take() {
            self.occupy_servers(earlier);
        }

        let rate = interval.unslowed_rate();
        if rate > 0.0 {
            self.mean_service = self.queue.offered(interval) / rate;
        }
        let requests = MIN_REQUESTS.max(effort.settling * self.queue.settling_requests(interval));
        let settling = requests / rate.max(self.capacity());

        if self.wait() > 0.0 {
            self.flow(interval, settling);
        }
        self.settle(interval, settling);
        if self.flow(interval, settling) {
            self.settle(interval, settling);
        }

        if is_quiet && !self.rest.is_empty() {
            self.skip(interval);
        } else {
            self.stay(interval, effort.steady);
        }
    }

    /// Ends an interval in which no request waits.
    fn skip(&mut self, interval: &'a Interval) {
        let stage = Stage {
            time: self.take(interval, f64::INFINITY),
            busy: self.queue.offered(interval),
            queued: 0.0,
            most_queued: 0,
            refused: 0.0,
            waits: Waits::NONE,
        };
        self.course.push(stage, interval.slowdown);
        self.skipped = Some(interval);
    }

    /// Makes as many servers busy as the load of an interval needs, with an empty queue.
    fn occupy_servers(&mut self, interval: &Interval) {
        self.ends.clear();
        self.starts.clear();
        self.waiting = 0;

        let busy = (self.queue.offered(interval) as u32).min(self.queue.servers);
        for _ in 0..busy {
            let service = self.queue.draw_service(interval, &mut self.rng);
            let ends = self.now + service * self.rng.random::<f64>();
            self.ends.push(Reverse(ends.to_bits()));
        }
    }

    /// Simulates every request for this many seconds.
    fn settle(&mut self, interval: &Interval, seconds: f64) {
        let seconds = seconds.min(self.seconds_left(interval));
        let requests = seconds * interval.unslowed_rate();
        let stages = (requests / MIN_REQUESTS)
            .clamp(1.0, SETTLING_STAGES)
            .floor();

        for _ in 0..stages as u32 {
            let time = self.take(interval, seconds / stages);
            let stage = self.observe(interval, time, seconds / stages);
            self.course.push(stage, interval.slowdown);
        }
    }

    /// Lets a share of the remaining requests of an interval stand for all of them.
    fn stay(&mut self, interval: &Interval, share: f64) {
        let left = self.seconds_left(interval);
        let at_least = MIN_REQUESTS / interval.unslowed_rate();
        let seconds = (share * left).max(at_least).min(left);

        let time = self.take(interval, f64::INFINITY);
        let mut stage = self.observe(interval, time, seconds);
        if stage.refused == 0.0 {
            // All work is done, so this is known without the noise of the part.
            let servers = f64::from(self.queue.servers);
            stage.busy = self.queue.offered(interval).min(servers);
        }
        self.course.push(stage, interval.slowdown);
    }

    /// Lets the backlog move as a fluid until the queue is empty or full, unless that takes so
    /// little time that `settling` seconds cover it. Returns whether it did.
    fn flow(&mut self, interval: &Interval, settling: f64) -> bool {
        let servers = f64::from(self.queue.servers);
        let growth = self.queue.offered(interval) / servers - 1.0;
        let first = self.wait();
        let distance = if growth > 0.0 {
            self.longest_wait() - first
        } else {
            first
        };

        let needed = distance / growth.abs();
        if distance <= 0.0 || needed < settling / 2.0 || self.rest.is_empty() {
            return false;
        }

        let seconds = needed.min(self.seconds_left(interval));
        let last = (first + growth * seconds).max(0.0);
        self.set_wait(last);

        let stage = Stage {
            time: self.take(interval, seconds),
            busy: servers,
            queued: f64::midpoint(first, last) * self.capacity(),
            most_queued: (first.max(last) * self.capacity()) as u64,
            refused: 0.0,
            waits: Waits::Backlog { first, last },
        };
        self.course.push(stage, interval.slowdown);
        true
    }

    /// Simulates the requests of this many seconds, and describes `time` by them. Poisson arrivals
    /// see the averages over time.
    fn observe(&mut self, interval: &Interval, time: Range<Time>, seconds: f64) -> Stage {
        let rate = interval.unslowed_rate();
        let ends = self.now + seconds;
        let mut arrived = 0;
        let mut refused = 0;
        let mut busy = 0;
        let mut queued = 0;
        let mut most_queued = 0;
        let mut at_once = 0;
        let mut sorted = Vec::new();

        // Counted apart from the clock, to which a short gap may add nothing.
        let mut left = seconds;
        loop {
            left -= standard_exponential(&mut self.rng) / rate;
            if left <= 0.0 || left.is_nan() {
                break;
            }
            self.advance(ends - left);
            arrived += 1_u64;
            busy += self.ends.len() as u128;
            queued += u128::from(self.waiting);

            match self.arrive(interval) {
                None => refused += 1_u64,
                Some(_) if !(arrived - refused - 1).is_multiple_of(KEPT_WAITS) => {}
                Some(wait) if wait > 0.0 => sorted.push(wait as f32),
                Some(_) => at_once += 1,
            }
            most_queued = most_queued.max(self.waiting);
        }
        self.advance(ends);

        sorted.sort_unstable_by(f32::total_cmp);
        let arrived = arrived.max(1) as f64;
        Stage {
            time,
            busy: busy as f64 / arrived,
            queued: queued as f64 / arrived,
            most_queued,
            refused: refused as f64 / arrived,
            waits: Waits::Observed { at_once, sorted },
        }
    }

    /// A request arrives now. Returns its wait; `None` if it is refused.
    fn arrive(&mut self, interval: &Interval) -> Option<f64> {
        let wait = self.wait();
        if wait > 0.0 {
            let is_full = match self.queue.limit {
                QueueLimit::Unlimited => false,
                QueueLimit::Requests(most) => self.waiting >= u64::from(most),
                QueueLimit::Wait(longest) => wait > longest,
            };
            if is_full {
                return None;
            }
            self.starts.push_back(ServiceStart {
                at: self.now + wait,
                count: 1,
            });
            self.waiting = self.waiting.saturating_add(1);
        }

        if self.ends.len() >= self.queue.servers as usize {
            self.ends.pop();
        }
        let ends = self.now + wait + self.queue.draw_service(interval, &mut self.rng);
        self.ends.push(Reverse(ends.to_bits()));
        Some(wait)
    }

    fn advance(&mut self, to: f64) {
        self.now = self.now.max(to);
        while let Some(&Reverse(ends)) = self.ends.peek()
            && f64::from_bits(ends) <= self.now
        {
            self.ends.pop();
        }
        while let Some(&ServiceStart { at, count }) = self.starts.front()
            && at <= self.now
        {
            self.starts.pop_front();
            self.waiting = self.waiting.saturating_sub(count);
        }
    }

    /// How long a request would wait that arrives now.
    fn wait(&self) -> f64 {
        match self.ends.peek() {
            Some(&Reverse(ends)) if self.ends.len() >= self.queue.servers as usize => {
                (f64::from_bits(ends) - self.now).max(0.0)
            }
            _ => 0.0,
        }
    }

    /// Makes all servers busy, and gives them a backlog of this many seconds.
    fn set_wait(&mut self, wait: f64) {
        let first_free = self.now + self.wait();
        let mut ends = std::mem::take(&mut self.ends).into_vec();
        ends.resize(self.queue.servers as usize, Reverse(first_free.to_bits()));
        for Reverse(bits) in &mut ends {
            *bits = (wait + (f64::from_bits(*bits) - first_free).max(0.0)).to_bits();
        }
        self.ends = ends.into();
        self.now = 0.0;

        self.waiting = (wait * self.capacity()) as u64;
        self.starts.clear();
        let groups = self.waiting.min(BACKLOG_GROUPS);
        for group in 0..groups {
            let count = self.waiting / groups + u64::from(group < self.waiting % groups);
            let at = wait * (group + 1) as f64 / (groups + 1) as f64;
            self.starts.push_back(ServiceStart { at, count });
        }
    }

    /// The wait in a full queue.
    fn longest_wait(&self) -> f64 {
        match self.queue.limit {
            QueueLimit::Unlimited => f64::INFINITY,
            QueueLimit::Requests(most) => f64::from(most) / self.capacity(),
            QueueLimit::Wait(longest) => longest,
        }
    }

    /// The requests that the servers can complete in a second.
    fn capacity(&self) -> f64 {
        /// Service times are whole nanoseconds.
        const SHORTEST: f64 = 1e-9;

        f64::from(self.queue.servers) / self.mean_service.max(SHORTEST)
    }

    /// What remains of an interval, on the clock of the queue.
    fn seconds_left(&self, interval: &Interval) -> f64 {
        self.rest.end.since(self.rest.start).as_secs_f64() / interval.slowdown
    }

    /// Takes this many seconds on the clock of the queue from what remains of an interval.
    fn take(&mut self, interval: &Interval, seconds: f64) -> Range<Time> {
        let from = self.rest.start;
        let length = Span::from_nanos_f64(seconds * interval.slowdown * 1e9);
        self.rest.start = self.rest.end.min(from + length);
        from..self.rest.start
    }
}
