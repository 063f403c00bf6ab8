//! Condenses a stale read, failed flow, or lost update into a short, readable timeline. The
//! terminal, chart, and playground all render the same text.
//!
//! Each step belongs to a lane. The lane name is the sentence's subject ("Edge cache in Tokyo"),
//! and the step text is its predicate ("stores the old value"). This split lets a chart print the
//! subject once per row and only the predicate at each event.

mod flow;
mod flow_context;
mod stale_value;
pub(crate) mod words;

use std::cmp::Reverse;
use std::ops::Range;

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;
use edgelag_report::charts::Tone;
use edgelag_report::charts::narrative::Arrow;
use edgelag_report::text::names::city;
use edgelag_sim::oracle::Cause;
use edgelag_sim::{Record, Tier};

use crate::analysis::{Example, Explanation, LostUpdate, Overwrite, SelectionReason};
use stale_value::StaleValue;
use words::{format_time, old_value};

/// The steps that led to a stale read, a failed flow, or a lost update.
#[derive(Debug)]
pub struct Narrative<'a> {
    case: &'a Case,
    /// The symptom and its cause, such as `Reads are stale because a replica lags behind`.
    pub headline: String,
    /// A line describing how the example was selected and where it occurs in the trial.
    pub caption: String,
    /// The steps in chronological order. Never empty.
    pub steps: Vec<NarrativeStep>,
    pub(crate) lanes: Vec<Lane>,
}

/// A single event in a [`Narrative`].
#[derive(Debug)]
pub struct NarrativeStep {
    /// The simulated time of the event.
    pub at: Time,
    /// The rest of the sentence after [`Narrative::subject`], such as "stores the old value".
    pub text: String,
    pub(crate) lane: usize,
    pub(crate) tone: Tone,
    pub(crate) arrow: Option<Arrow>,
}

/// A timeline row for one user or system component.
#[derive(Debug)]
pub(crate) struct Lane {
    pub(crate) name: String,
    pub(crate) level: LaneLevel,
    pub(crate) periods: Vec<Period>,
}

/// A lane's vertical position, ordered so that data flows from top to bottom.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum LaneLevel {
    Writer,
    Store,
    Replica,
    Cache(Reverse<Tier>),
    Reader,
}

#[derive(Debug)]
pub(crate) struct Period {
    pub(crate) times: Range<Time>,
    pub(crate) tone: Tone,
    pub(crate) label: String,
    pub(crate) is_stale: bool,
}

impl<'a> Narrative<'a> {
    /// Builds the narrative for `example`, which must come from a trial of `case`.
    pub fn new(case: &'a Case, example: &Example) -> Narrative<'a> {
        let mut narrative = Narrative {
            case,
            headline: String::new(),
            caption: String::new(),
            steps: Vec::new(),
            lanes: Vec::new(),
        };
        match example {
            Example::StaleRead(read) => narrative.add_stale_read(read),
            Example::FailedFlow(flow) => narrative.add_failed_flow(flow),
            Example::LostUpdate(update) => narrative.add_lost_update(update),
        }

        narrative.steps.sort_by_key(|step| step.at);
        narrative
    }

    /// Returns the name of the user or component that performs `step`.
    pub fn subject(&self, step: &NarrativeStep) -> &str {
        &self.lanes[step.lane].name
    }

    /// Returns the time from the first step to `step`.
    pub(crate) fn elapsed(&self, step: &NarrativeStep) -> Duration {
        step.at.since(self.steps[0].at)
    }

    fn add_stale_read(&mut self, explanation: &Explanation) {
        let facts = &explanation.facts;
        let (read, write) = (&facts.read, &facts.missed.record);
        let value = StaleValue::new(facts, None);

        let description = match explanation.pick.reason {
            SelectionReason::Typical | SelectionReason::ForCause(_) => "A typical stale read",
            SelectionReason::Worst => "The trial's stalest read",
            SelectionReason::Requested => "The selected read",
            SelectionReason::Nearest => "The stale read nearest to the requested time",
        };
        self.headline = format!("Reads are stale because {}", value.cause());
        self.caption = format!(
            "{description}: {}",
            self.describe_operation(read, &facts.key_name)
        );

        let store = self.store_lane(None, write, read);
        let writer = self.lane_at(LaneLevel::Writer, "Writer", write.location);
        let mut text = match write.kind {
            OpKind::Delete => "deletes the value".to_owned(),
            _ => "writes a new value".to_owned(),
        };
        if facts.cause == Cause::ReplicaBehind
            && let [only] = facts.missed.acknowledged_by[..]
        {
            text += &format!(", acknowledged only by {}", self.city(only));
        }
        self.add_step(writer, facts.missed.committed_at, Tone::New, text)
            .arrow = Some(Arrow::To(store));

        let source = value.add_path(self, store);
        let reader = self.lane_at(LaneLevel::Reader, "Reader", read.location);
        let action = if facts.response.read_at > read.started_at {
            "starts a read that gets"
        } else {
            "gets"
        };
        let mut text = format!("{action} {}", old_value(read));
        if facts.behind > 1 {
            text += &format!(", {} versions behind", facts.behind);
        }
        self.add_step(reader, read.started_at, Tone::Failed, text)
            .arrow = Some(Arrow::From(source));
        value.add_redirections(self, reader);
    }

    fn add_lost_update(&mut self, update: &LostUpdate) {
        let Overwrite { lost, get, put, .. } = &update.overwrite;
        let value = update
            .stale
            .as_ref()
            .map(|facts| StaleValue::new(facts, None));
        let cause = value
            .as_ref()
            .map_or("two clients modify the same version", StaleValue::cause);
        let key = self.case.key_name(put.namespace, put.key);
        self.headline = format!("Updates are lost because {cause}");
        self.caption = format!(
            "A typical lost update: {}",
            self.describe_operation(get, &key)
        );

        let store = self.store_lane(None, lost, get);
        let writer_a = self.lane_at(LaneLevel::Writer, "Writer A", lost.location);
        self.add_step(writer_a, effective_time(lost), Tone::New, "saves a change")
            .arrow = Some(Arrow::To(store));

        let source = value.map_or(store, |value| value.add_path(self, store));
        let writer_b = self.lane_at(LaneLevel::Reader, "Writer B", get.location);
        let text = format!("reads {}", old_value(get));
        self.add_step(writer_b, get.started_at, Tone::Old, text)
            .arrow = Some(Arrow::From(source));

        let erased_at = effective_time(put);
        self.add_step(
            writer_b,
            erased_at,
            Tone::Failed,
            "writes it back and erases the change",
        )
        .arrow = Some(Arrow::To(store));
        self.overlay_failure(store, erased_at..Time::NEVER, "change lost");
    }

    /// Adds the store lane, which shows the committed value before and after `write`, and returns
    /// its index.
    fn store_lane(&mut self, key: Option<&str>, write: &Record, old_read: &Record) -> usize {
        let lane = self.lane(LaneLevel::Store, words::with_key("Store", key));
        let committed_at = effective_time(write);
        self.add_period(
            lane,
            Time::MIN..committed_at,
            Tone::Old,
            words::old_label(old_read),
        );
        self.add_period(
            lane,
            committed_at..Time::NEVER,
            Tone::New,
            words::new_label(write),
        );
        lane
    }

    /// Returns the index of the lane called `name`, creating it if needed.
    fn lane(&mut self, level: LaneLevel, name: String) -> usize {
        self.lanes
            .iter()
            .position(|lane| lane.name == name)
            .unwrap_or_else(|| {
                self.lanes.push(Lane {
                    name,
                    level,
                    periods: Vec::new(),
                });
                self.lanes.len() - 1
            })
    }

    fn lane_at(&mut self, level: LaneLevel, role: &str, location: LocationIx) -> usize {
        self.lane(level, format!("{role} in {}", self.city(location)))
    }

    fn add_step(
        &mut self,
        lane: usize,
        at: Time,
        tone: Tone,
        text: impl Into<String>,
    ) -> &mut NarrativeStep {
        self.steps.push_mut(NarrativeStep {
            at,
            text: text.into(),
            lane,
            tone,
            arrow: None,
        })
    }

    fn add_period(
        &mut self,
        lane: usize,
        times: Range<Time>,
        tone: Tone,
        label: &str,
    ) -> &mut Period {
        self.lanes[lane].periods.push_mut(Period {
            times,
            tone,
            label: label.to_owned(),
            is_stale: false,
        })
    }

    /// Overlays a failure, such as an outage, on a lane, trimming or splitting any periods it
    /// overlaps.
    fn overlay_failure(&mut self, lane: usize, failure: Range<Time>, label: &str) {
        for period in std::mem::take(&mut self.lanes[lane].periods) {
            let Range { start, end } = period.times;
            for rest in [start..end.min(failure.start), start.max(failure.end)..end] {
                if !rest.is_empty() {
                    self.add_period(lane, rest, period.tone, &period.label)
                        .is_stale = period.is_stale;
                }
            }
        }
        self.add_period(lane, failure, Tone::Failed, label);
    }

    fn city(&self, location: LocationIx) -> String {
        city(&self.case.locations[location])
    }

    /// Formats an operation's key, location, and start time, so the user can select it with
    /// `--key`, `--location`, and `--at`.
    fn describe_operation(&self, operation: &Record, key: &str) -> String {
        let mut key = words::truncate_key(key);
        if self.case.namespaces.len() > 1 {
            key += &format!(" of {}", self.case.namespaces[operation.namespace].name);
        }
        format!(
            "key {key} in {} at {}",
            self.city(operation.location),
            format_time(operation.started_at)
        )
    }
}

/// Returns the operation's reference time for staleness: the commit time for a committed write, and
/// the start time otherwise.
fn effective_time(operation: &Record) -> Time {
    operation.committed_at().unwrap_or(operation.started_at)
}
