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

    pub fn window_length(&self) -> Duration {
        self.window.end.since(self.window.start)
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
        let (mut seconds, mut simulated, mut weighted) = (0.0, 0.0, 0.0);
        for period in periods {
            let mut kept = period.end.since(period.start).as_secs_f64();
            seconds += kept;

            for plateau in &self.plateaus {
                let start = period.start.max(plateau.times.start);
                let overlap = period.end.min(plateau.times.end).since(start).as_secs_f64();
                kept -= overlap;
                simulated += overlap / plateau.repeats() as f64;
                weighted += overlap * plateau.repeats() as f64;
            }
            simulated += kept;
            weighted += kept;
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
