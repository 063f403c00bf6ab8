//! What the full load does to the servers, links and quotas of a sampled trial: how long requests
//! wait and how many are refused, over time. Each simulated request draws its fate from this.

use std::collections::BTreeMap;
use std::ops::Range;

use rand::RngExt;

use edgelag_base::{LocationIx, NamespaceIx, RngStream, Span, StationIx, Time};
use edgelag_model::quota::PartitionLimit;

/// Something for which the requests of all keys compete.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Resource {
    Servers(StationIx),
    Link(LocationIx),
    Quota {
        namespace: NamespaceIx,
        partition: u32,
        limit: PartitionLimit,
    },
}

/// The resources whose load comes near their capacity. No request waits for any other.
pub(crate) type Congestion = BTreeMap<Resource, Course>;

/// The queue of one resource from time zero to the end of the trial.
#[derive(Debug, Default)]
pub(crate) struct Course {
    /// In order of time, without gaps.
    stages: Vec<Stage>,
    /// Each time at which the factor on service times changes, with the new factor.
    slowdowns: Vec<(Time, f64)>,
}

/// A time in which all requests have the same chances.
#[derive(Debug)]
pub(crate) struct Stage {
    pub(crate) time: Range<Time>,
    /// The mean number of busy servers.
    pub(crate) busy: f64,
    /// The mean number of waiting requests.
    pub(crate) queued: f64,
    pub(crate) most_queued: u64,
    /// The share of requests that are refused.
    pub(crate) refused: f64,
    pub(crate) waits: Waits,
}

/// How long accepted requests wait, in seconds, if no fault slows the servers.
#[derive(Debug)]
pub(crate) enum Waits {
    /// This many of the observed requests were served at once; the others waited for these times, in
    /// ascending order.
    Observed { at_once: usize, sorted: Vec<f32> },
    /// A backlog grows or shrinks evenly from the first wait to the last.
    Backlog { first: f64, last: f64 },
}

impl Waits {
    pub(crate) const NONE: Waits = Waits::Backlog {
        first: 0.0,
        last: 0.0,
    };

    /// The median, or the longest wait of a backlog.
    fn typical(&self) -> f64 {
        match self {
            Waits::Observed { at_once, sorted } => {
                let rank = usize::midpoint(*at_once, sorted.len()).checked_sub(*at_once);
                let median = rank.and_then(|rank| sorted.get(rank));
                median.map_or(0.0, |&wait| f64::from(wait))
            }
            Waits::Backlog { first, last } => first.max(*last),
        }
    }
}

/// When the service of an accepted request begins.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Turn {
    pub(crate) wait: Span,
    /// The factor on its service time then.
    pub(crate) slowdown: f64,
}

impl Turn {
    pub(super) const AT_ONCE: Turn = Turn {
        wait: Span::ZERO,
        slowdown: 1.0,
    };
}

impl Course {
    /// Appends a stage in which faults multiply service times by `slowdown`.
    pub(crate) fn push(&mut self, stage: Stage, slowdown: f64) {
        if stage.time.is_empty() {
            return;
        }

        let present = self.slowdowns.last();
        if present.is_none_or(|(_, factor)| factor.total_cmp(&slowdown).is_ne()) {
            self.slowdowns.push((stage.time.start, slowdown));
        }
        self.stages.push(stage);
    }

    pub(crate) fn stages(&self) -> &[Stage] {
        &self.stages
    }

    /// The times at which typical waits have become shorter than `limit` again.
    pub(crate) fn recoveries_from(&self, limit: Span) -> Vec<Time> {
        let mut recoveries = Vec::new();
        let mut was_slow = false;
        for stage in &self.stages {
            let is_slow = self
                .turn_after(stage.time.start, stage.waits.typical())
                .wait
                > limit;
            if was_slow && !is_slow {
                recoveries.push(stage.time.start);
            }
            was_slow = is_slow;
        }
        recoveries
    }

    /// Draws the fate of a request that arrives at this time; `None` if it is refused.
    pub(crate) fn draw(&self, at: Time, rng_stream: RngStream) -> Option<Turn> {
        let begun = self.stages.partition_point(|stage| stage.time.start <= at);
        let stage = &self.stages[begun.saturating_sub(1)];

        let mut rng = rng_stream.rng();
        if rng.random::<f64>() < stage.refused {
            return None;
        }

        let seconds = match &stage.waits {
            Waits::Observed { at_once, sorted } => {
                // By quantile, so that a similar load gives the same request a similar wait.
                let rank = (rng.random::<f64>() * (at_once + sorted.len()) as f64) as usize;
                let wait = rank.checked_sub(*at_once).and_then(|rank| sorted.get(rank));
                wait.map_or(0.0, |&wait| f64::from(wait))
            }
            Waits::Backlog { first, last } => {
                let Range { start, end } = stage.time;
                let passed = at.since(start).as_secs_f64() / end.since(start).as_secs_f64();
                first + (last - first) * passed.min(1.0)
            }
        };
        Some(self.turn_after(at, seconds))
    }

    /// The turn of a request that has `seconds` of work at normal speed in front of it.
    fn turn_after(&self, arrives: Time, mut seconds: f64) -> Turn {
        let changed = self.slowdowns.partition_point(|&(at, _)| at <= arrives);
        let present = changed.saturating_sub(1);

        let mut now = arrives;
        let (_, mut slowdown) = self.slowdowns[present];
        for &(changes, next) in &self.slowdowns[present + 1..] {
            let done = changes.since(now).as_secs_f64() / slowdown;
            if done > seconds {
                break;
            }
            seconds -= done;
            (now, slowdown) = (changes, next);
        }

        Turn {
            wait: now.since(arrives) + Span::from_nanos_f64(seconds * slowdown * 1e9),
            slowdown,
        }
    }
}
