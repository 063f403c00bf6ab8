//! The sequence diagram of two quorum reads, of which the second returns the older value.

use edgelag_model::case::MetricKey;
use edgelag_report::amount;
use edgelag_report::charts::story::{Lane, Period, Step, Story};
use edgelag_report::charts::{Chart, Plot, Tone};

use crate::recording::{RecordedOperation, Recording, Store};

/// The name by which a lesson asks for this chart.
pub(super) const NAME: &str = "sequence";

/// `None` unless the featured read returns an older version than a read before it.
pub(super) fn chart(recording: &Recording) -> Option<Chart> {
    let operations = &recording.operations;
    let second = &operations[recording.featured?];
    let first = operations.iter().rfind(|it| {
        it.kind == "read"
            && it.version > second.version
            && it.ended_ns.is_some_and(|end| end <= second.begun_ns)
    })?;
    let write = operations
        .iter()
        .find(|it| it.kind == "write" && it.version == first.version)?;

    let diagram = Diagram { recording, write };
    let length = diagram.seconds(write.committed_ns?);
    let mut lanes: Vec<Lane> = recording.stores.iter().map(|it| diagram.lane(it)).collect();

    let mut steps = diagram.responses(first, "first");
    steps.extend(diagram.responses(second, "second"));
    steps.push(Step {
        at: length,
        time: amount(MetricKey::WRITE_P50, length),
        arrow: None,
        lane: lanes.len(),
        tone: Tone::Neutral,
        text: "is confirmed only now".to_owned(),
    });
    lanes.push(Lane {
        name: "The write".to_owned(),
        periods: vec![period(0.0, length, Tone::Neutral, "in progress")],
    });

    Some(Chart {
        name: NAME.to_owned(),
        title: "Two reads during one write".to_owned(),
        subtitle: "Each read returns the newest response that it gets.".to_owned(),
        plot: Plot::Story(Story {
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
    /// Since the start of the write.
    fn seconds(&self, nanos: i64) -> f64 {
        (nanos - self.write.begun_ns) as f64 / 1e9
    }

    fn name(&self, store: &Store) -> &str {
        &self.recording.locations[usize::from(store.location)].name
    }

    /// When a replica stores the write, or the end of the recording.
    fn stored_ns(&self, store: &Store) -> i64 {
        let held = store
            .held
            .iter()
            .find(|it| Some(it.version) >= self.write.version);
        held.map_or(self.recording.until_ns, |it| it.from_ns)
    }

    fn lane(&self, store: &Store) -> Lane {
        let stored = self.seconds(self.stored_ns(store));
        let mut periods = vec![period(f64::MIN, stored, Tone::Old, "old value")];
        if Some(self.stored_ns(store)) <= self.write.committed_ns {
            periods.push(period(stored, f64::MAX, Tone::New, "new value"));
        }
        Lane {
            name: self.name(store).to_owned(),
            periods,
        }
    }

    /// The responses that arrive before a read ends, in the order in which they are sent.
    fn responses(&self, read: &RecordedOperation, ordinal: &str) -> Vec<Step> {
        let in_time = self.recording.messages.iter().filter(|it| {
            Some(it.request) == read.request
                && it.arrives_ns.is_some()
                && it.arrives_ns <= read.ended_ns
        });

        let steps = in_time.filter_map(|message| {
            let mut stores = self.recording.stores.iter().enumerate();
            let (lane, store) = stores.find(|(_, it)| it.location == message.from)?;
            let (tone, value) = if message.sent_ns < self.stored_ns(store) {
                (Tone::Old, "old")
            } else {
                (Tone::New, "new")
            };
            let at = self.seconds(message.sent_ns);
            Some(Step {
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

fn period(from: f64, to: f64, tone: Tone, label: &str) -> Period {
    Period {
        from,
        to,
        tone,
        label: label.to_owned(),
        is_stale: false,
    }
}
