//! Adds the lanes of a stale read to a sheet, in the words that they share.

use std::ops::Range;

use edgelag_base::{LocationIx, Time};
use edgelag_report::charts::Tone;
use edgelag_report::text::format::capitalized;
use edgelag_report::text::names::city;

use super::sheet::{Sheet, duration};
use crate::render::read_context::ReadContext;

pub(super) struct Draft<'a> {
    pub(super) context: ReadContext<'a>,
    pub(super) sheet: &'a mut Sheet,
    /// What the key of the read is called, if the sheet has another one.
    key: Option<String>,
}

impl<'a> Draft<'a> {
    pub(super) fn new(
        context: ReadContext<'a>,
        key: Option<String>,
        sheet: &'a mut Sheet,
    ) -> Draft<'a> {
        Draft {
            context,
            sheet,
            key,
        }
    }

    pub(super) fn begin_lane(&mut self, location: String) {
        self.sheet.begin_lane(match &self.key {
            Some(key) => format!("{location}: {key}"),
            None => location,
        });
    }

    pub(super) fn old_value(&mut self, times: Range<Time>) {
        let label = if self.context.facts.read.version().is_absent() {
            "\"not found\""
        } else {
            "old value"
        };
        self.sheet.period(times, Tone::Old, label);
    }

    pub(super) fn new_value(&mut self, times: Range<Time>) {
        let label = if self.context.facts.missed.record.version().is_absent() {
            "no value"
        } else {
            "new value"
        };
        self.sheet.period(times, Tone::New, label);
    }

    pub(super) fn city(&self, location: LocationIx) -> String {
        city(&self.context.case.locations[location])
    }

    /// What the read returned, as the object of a sentence.
    pub(super) fn the_old_value(&self) -> &'static str {
        if self.context.facts.read.version().is_absent() {
            "\"not\u{a0}found\""
        } else {
            "the old value"
        }
    }

    /// Such as `3.5 s after the commit`.
    pub(super) fn when(&self, time: Time) -> String {
        let missed = &self.context.facts.missed;
        let event = if let Some(key) = &self.key {
            format!("commit of {key}")
        } else {
            "commit".to_owned()
        };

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

    pub(super) fn when_capitalized(&self, time: Time) -> String {
        capitalized(&self.when(time))
    }
}
