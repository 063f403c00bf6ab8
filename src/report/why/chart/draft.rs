//! A story whose lanes and steps still have the times of the trial, and the words that they share.

use std::ops::Range;

use crate::charts::Tone;
use crate::charts::story::{Lane, Period, Step, Story};
use crate::charts::values::for_drawing;
use crate::text::format::capitalised;
use crate::text::names::city;
use crate::text::numbers::amount;
use crate::why::read_context::ReadContext;
use edgelag_core::base::{LocationIx, Span, Time};
use edgelag_core::case::Figure;

/// Periods and steps go into the lane that was begun last.
pub(super) struct Draft<'a> {
    pub(super) context: ReadContext<'a>,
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

impl<'a> Draft<'a> {
    pub(super) fn new(context: ReadContext<'a>) -> Draft<'a> {
        let committed = context.facts.missed.committed;
        Draft {
            context,
            names: Vec::new(),
            periods: Vec::new(),
            steps: Vec::new(),
            first: committed,
            last: committed,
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

    pub(super) fn old_value(&mut self, times: Range<Time>) {
        let label = if self.context.facts.read.version.is_absent() {
            "\"not found\""
        } else {
            "old value"
        };
        self.period(times, Tone::Old, label);
    }

    pub(super) fn new_value(&mut self, times: Range<Time>) {
        let label = if self.context.facts.missed.record.version.is_absent() {
            "no value"
        } else {
            "new value"
        };
        self.period(times, Tone::New, label);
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
            Span::ZERO => 2.0,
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

    pub(super) fn city(&self, location: LocationIx) -> String {
        city(self.context.location_name(location))
    }

    /// What the read returned, as the object of a sentence.
    pub(super) fn the_old_value(&self) -> &'static str {
        if self.context.facts.read.version.is_absent() {
            "\"not\u{a0}found\""
        } else {
            "the old value"
        }
    }

    /// Such as `3.5 s after the commit`.
    pub(super) fn when(&self, time: Time) -> String {
        let missed = &self.context.facts.missed;
        let event = if missed.is_expiry { "expiry" } else { "commit" };

        if time == missed.committed {
            return format!("at the moment of the {event}");
        }
        if time < missed.committed {
            return format!(
                "{} before the {event}",
                duration(missed.committed.since(time))
            );
        }
        format!(
            "{} after the {event}",
            duration(time.since(missed.committed))
        )
    }

    pub(super) fn when_capitalised(&self, time: Time) -> String {
        capitalised(&self.when(time))
    }
}

/// With the digits of the answer, and never broken across lines.
pub(super) fn duration(span: Span) -> String {
    amount(Figure::MAX_STALENESS, span.as_secs_f64()).replace(' ', "\u{a0}")
}
