//! A story whose lanes and steps still have the times of the trial.

use std::ops::Range;

use edgelag_base::{Duration, Time};
use edgelag_report::charts::Tone;
use edgelag_report::charts::story::{Lane, Period, Step, Story};
use edgelag_report::charts::values::for_drawing;
use edgelag_report::text::numbers::exact_time;

/// Periods and steps go into the lane that was begun last.
pub(super) struct Sheet {
    names: Vec<String>,
    periods: Vec<DraftPeriod>,
    steps: Vec<DraftStep>,
    /// The times that the chart shows.
    first: Time,
    last: Time,
}

struct DraftPeriod {
    lane: usize,
    times: Range<Time>,
    tone: Tone,
    label: &'static str,
}

struct DraftStep {
    lane: usize,
    at: Time,
    tone: Tone,
    text: String,
}

impl Sheet {
    /// An empty chart that shows at least this instant.
    pub(super) fn around(time: Time) -> Sheet {
        Sheet {
            names: Vec::new(),
            periods: Vec::new(),
            steps: Vec::new(),
            first: time,
            last: time,
        }
    }

    pub(super) fn begin_lane(&mut self, name: String) {
        self.names.push(name);
    }

    pub(super) fn period(&mut self, times: Range<Time>, tone: Tone, label: &'static str) {
        if times.is_empty() {
            return;
        }
        self.periods.push(DraftPeriod {
            lane: self.names.len() - 1,
            times,
            tone,
            label,
        });
    }

    pub(super) fn step(&mut self, at: Time, tone: Tone, text: String) {
        self.include(at);
        self.steps.push(DraftStep {
            lane: self.names.len() - 1,
            at,
            tone,
            text,
        });
    }

    /// Extends the chart to a time.
    pub(super) fn include(&mut self, time: Time) {
        self.first = self.first.min(time);
        self.last = self.last.max(time);
    }

    pub(super) fn finish(self) -> Story {
        let length = self.last.since(self.first);
        // Lanes reach a little beyond the story, also if all of it happens at one instant.
        let margin = match length {
            Duration::ZERO => 2.0,
            length => length.as_secs_f64() / 10.0,
        };
        let shown = -margin..length.as_secs_f64() + margin;
        let seconds = |time: Time| {
            let after = time.since(self.first).as_secs_f64();
            let before = self.first.since(time).as_secs_f64();
            for_drawing((after - before).clamp(shown.start, shown.end))
        };

        let mut lanes = Vec::new();
        for name in self.names {
            let periods = Vec::new();
            lanes.push(Lane { name, periods });
        }
        for period in self.periods {
            if period.times.start <= self.last && period.times.end >= self.first {
                lanes[period.lane].periods.push(Period {
                    from: seconds(period.times.start),
                    to: seconds(period.times.end),
                    tone: period.tone,
                    label: period.label.to_owned(),
                });
            }
        }

        let mut steps = self.steps;
        steps.sort_by_key(|step| step.at);
        let steps = steps.into_iter().map(|step| Step {
            at: seconds(step.at),
            lane: step.lane,
            tone: step.tone,
            text: step.text,
        });

        Story {
            length: seconds(self.last),
            length_text: duration(length),
            lanes,
            steps: steps.collect(),
        }
    }
}

/// Formats a duration as the terminal does, but never breaks it across lines.
pub(super) fn duration(span: Duration) -> String {
    exact_time(span.as_secs_f64()).replace(' ', "\u{a0}")
}
