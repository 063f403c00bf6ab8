//! Draws a sequence diagram of a new/old inversion: two successive quorum reads where the second
//! returns an older value than the first.

use edgelag_model::case::MetricKey;
use edgelag_report::amount;
use edgelag_report::charts::narrative::{Lane, LaneSpan, LaneStep, NarrativeChart};
use edgelag_report::charts::{Chart, Plot, Tone};

use crate::recording::{RecordedOperation, Recording, Store};

/// The `chart` value in `lesson.toml` that selects this diagram.
pub(super) const NAME: &str = "sequence";

/// Builds the diagram. Returns `None` unless an earlier read saw a newer version than the featured
/// read, and the recording includes that version's commit.
pub(super) fn chart(recording: &Recording) -> Option<Chart> {
    let operations = &recording.operations;
    let second = &operations[recording.featured?];
    let first = operations.iter().rfind(|op| {
        op.kind == "read"
            && op.version > second.version
            && op.ended_ns.is_some_and(|end| end <= second.begun_ns)
    })?;
    let write = operations
        .iter()
        .find(|op| op.kind == "write" && op.version == first.version)?;

    let diagram = Diagram { recording, write };
    let length = diagram.seconds(write.committed_ns?);
    let mut lanes: Vec<Lane> = recording
        .stores
        .iter()
        .map(|store| diagram.lane(store))
        .collect();

    let mut steps = diagram.responses(first, "first");
    steps.extend(diagram.responses(second, "second"));
    steps.push(LaneStep {
        at: length,
        time: amount(MetricKey::WRITE_P50, length),
        arrow: None,
        lane: lanes.len(),
        tone: Tone::Neutral,
        text: "is confirmed only now".to_owned(),
    });
    lanes.push(Lane {
        name: "The write".to_owned(),
        periods: vec![span(0.0, length, Tone::Neutral, "in progress")],
    });

    Some(Chart {
        name: NAME.to_owned(),
        title: "Two reads during one write".to_owned(),
        subtitle: "Each read returns the newest response that it gets.".to_owned(),
        plot: Plot::Story(NarrativeChart {
            length,

            lanes,
            steps,
        }),
    })
}

struct Diagram<'a> {
    recording: &'a Recording,
    write: &'a RecordedOperation,
}

impl Diagram<'_> {
    /// Converts a trial timestamp to seconds since the write started.
    fn seconds(&self, nanos: i64) -> f64 {
        (nanos - self.write.begun_ns) as f64 / 1e9
    }

    fn name(&self, store: &Store) -> &str {
        &self.recording.locations[usize::from(store.location)].name
    }

    /// Returns the time when `store` first holds the written version or a newer one, falling back
    /// to the end of the recording.
    fn stored_ns(&self, store: &Store) -> i64 {
        let first_update = store
            .held
            .iter()
            .find(|entry| Some(entry.version) >= self.write.version);
        first_update.map_or(self.recording.until_ns, |entry| entry.from_ns)
    }

    fn lane(&self, store: &Store) -> Lane {
        let stored_at = self.seconds(self.stored_ns(store));
        let mut periods = vec![span(f64::MIN, stored_at, Tone::Old, "old value")];
        if Some(self.stored_ns(store)) <= self.write.committed_ns {
            periods.push(span(stored_at, f64::MAX, Tone::New, "new value"));
        }
        Lane {
            name: self.name(store).to_owned(),
            periods,
        }
    }

    /// Builds a diagram step for each replica response to `read`, in send order. Skips responses
    /// that haven't arrived when the read ends.
    fn responses(&self, read: &RecordedOperation, ordinal: &str) -> Vec<LaneStep> {
        let timely_messages = self.recording.messages.iter().filter(|message| {
            Some(message.request) == read.request
                && message.arrives_ns.is_some()
                && message.arrives_ns <= read.ended_ns
        });

        let steps = timely_messages.filter_map(|message| {
            let mut stores = self.recording.stores.iter().enumerate();
            let (lane, store) = stores.find(|(_, store)| store.location == message.from)?;
            let (tone, value) = if message.sent_ns < self.stored_ns(store) {
                (Tone::Old, "old")
            } else {
                (Tone::New, "new")
            };
            let at = self.seconds(message.sent_ns);
            Some(LaneStep {
                at,
                time: amount(MetricKey::WRITE_P50, at),
                arrow: None,
                lane,
                tone,
                text: format!("gives the {ordinal} read the {value} value"),
            })
        });
        steps.collect()
    }
}

fn span(from: f64, to: f64, tone: Tone, label: &str) -> LaneSpan {
    LaneSpan {
        from,
        to,
        tone,
        label: label.to_owned(),
        is_stale: false,
    }
}
