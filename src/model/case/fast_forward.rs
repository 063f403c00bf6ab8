//! Describes a trial that simulates every request, but skips most of each steady period.
//!
//! A 15-minute peak is two short transients with a steady state between them. The simulator runs a
//! shortened case, in which a *window* of a few seconds stands for each such *plateau*:
//!
//! ```text
//! true       |=======plateau=======|tail|head|=======plateau=======|tail|head|=====plateau=====|
//!                                       ^ the peak starts               ^ it ends
//! shortened                     |window|tail|head|window|tail|head|window|
//! ```
//!
//! The *head* lets the system settle after a change, and the *tail* lets the window's requests
//! finish before the next one. Afterward, each window's counts are repeated to fill its plateau.

use std::ops::Range;

use edgelag_base::{Duration, Time};

use super::{Case, Stage, TypicalWeights, WeightMeans};

/// A shortened case, and how its time maps to the true case's.
#[derive(Debug)]
pub struct FastForward {
    /// The case to simulate.
    pub case: Case,
    /// In chronological order. Never empty.
    pub plateaus: Vec<Plateau>,
    /// When the first fault starts, if there are writes. From then on, what the replicas hold can
    /// depend on writes that the shortened case skips.
    pub misses_writes_from: Option<Time>,
    /// Whether writes can be lost only as the fault starts, which no skipped time changes.
    pub shows_lost_writes: bool,
}

/// A period without any scheduled change, of which only one window is simulated.
#[derive(Clone, Debug)]
pub struct Plateau {
    /// The period in true time. Its length is a multiple of the window's.
    pub times: Range<Time>,
    /// The window in the shortened case's time.
    pub window: Range<Time>,
    /// The end of the tail that follows, in true time.
    pub next_change: Time,
    /// Whether it's before the first fault or peak, during one, or after one.
    pub stage: Stage,
}

impl Plateau {
    /// Returns how many windows fill the plateau, at least 2.
    pub fn repeats(&self) -> u64 {
        self.times.end.since(self.times.start).as_nanos() / self.window_length().as_nanos()
    }

    /// Returns how many whole copies of the window a `period` of true time gets. Each copy goes to
    /// the period in which it ends.
    pub fn copies_in(&self, period: Range<Time>) -> u64 {
        let up_to = |time: Time| {
            let elapsed = time.min(self.times.end).since(self.times.start);
            elapsed.as_nanos() / self.window_length().as_nanos()
        };
        up_to(period.end) - up_to(period.start)
    }

    pub fn window_length(&self) -> Duration {
        self.window.end.since(self.window.start)
    }

    /// Returns the position of the plateau whose window contains the shortened `time`.
    pub fn with_window_at(plateaus: &[Plateau], time: Time) -> Option<usize> {
        let mut plateaus = plateaus.iter();
        plateaus.position(|plateau| plateau.window.contains(&time))
    }

    /// Converts a `time` that is outside all `plateaus`, or at an end of one, to shortened time.
    pub fn short_time(plateaus: &[Plateau], time: Time) -> Time {
        let mut earlier = plateaus.iter().rev();
        match earlier.find(|plateau| plateau.times.end <= time) {
            Some(plateau) if time != Time::NEVER => {
                plateau.window.end + time.since(plateau.times.end)
            }
            _ => time,
        }
    }
}

impl FastForward {
    /// Converts a time in the shortened case to true time. A window is stretched evenly.
    pub fn true_time(&self, time: Time) -> Time {
        let mut earlier = self.plateaus.iter().rev();
        let Some(plateau) = earlier.find(|plateau| plateau.window.start <= time) else {
            return time;
        };

        if time >= plateau.window.end {
            return plateau.times.end + time.since(plateau.window.end);
        }
        let elapsed = time.since(plateau.window.start).as_nanos();
        plateau.times.start + Duration::from_nanos(elapsed * plateau.repeats())
    }

    /// Returns the position of the plateau that contains the true `time`.
    pub fn plateau_at(&self, time: Time) -> Option<usize> {
        let mut plateaus = self.plateaus.iter();
        plateaus.position(|plateau| plateau.times.contains(&time))
    }

    /// Returns how many times the operations in some `periods` of true time are counted.
    pub fn weights(&self, periods: impl IntoIterator<Item = Range<Time>>) -> TypicalWeights {
        let mut kept = Duration::ZERO;
        let mut copies = vec![0; self.plateaus.len()];
        for period in periods {
            let mut skipped = Duration::ZERO;
            for (plateau, copies) in self.plateaus.iter().zip(&mut copies) {
                let start = period.start.max(plateau.times.start);
                skipped += period.end.min(plateau.times.end).since(start);
                *copies += plateau.copies_in(period.clone());
            }
            kept += period.end.since(period.start + skipped);
        }

        let kept = kept.as_secs_f64();
        let (mut seconds, mut simulated, mut weighted) = (kept, kept, kept);
        for (plateau, copies) in self.plateaus.iter().zip(copies) {
            let (window, copies) = (plateau.window_length().as_secs_f64(), copies as f64);
            seconds += window * copies;
            simulated += window * copies.min(1.0);
            weighted += window * copies * copies;
        }

        TypicalWeights {
            time: WeightMeans {
                arithmetic: f64::max(seconds / simulated, 1.0),
                typical: f64::max(weighted / seconds, 1.0),
            },
            ..TypicalWeights::ONE
        }
    }
}

impl Case {
    /// Returns the case that the simulator runs, which is shorter if this one is fast-forwarded.
    pub fn simulated(&self) -> &Case {
        match &self.plan.fast_forward {
            Some(fast_forward) => &fast_forward.case,
            None => self,
        }
    }
}
