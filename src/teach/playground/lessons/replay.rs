//! The events that a lesson replays on its map.

use std::collections::BTreeMap;

use edgelag_base::{Duration, KeyId, LocationIx, Time};
use edgelag_explain::ReadSelector;
use edgelag_model::case::Case;

use super::lesson::Lesson;
use crate::playground::error::RequestError;
use crate::playground::scenario_text::ScenarioText;
use crate::recording::{Recording, RecordingSelector, record};

impl Lesson {
    /// Selects the read that the story is about.
    pub(crate) fn selector(&self) -> RecordingSelector {
        let at = self
            .explained_ns
            .map(|nanos| Time::ZERO + Duration::from_nanos(nanos));
        RecordingSelector {
            read: Some(ReadSelector {
                at,
                ..ReadSelector::default()
            }),
            ..RecordingSelector::default()
        }
    }

    /// Selects the key and the time of that read, in a system that may no longer get it wrong.
    pub(crate) fn pinned_selector(&self) -> Result<RecordingSelector, RequestError> {
        let (case, recording) = self.record()?;
        let namespace = case
            .namespace_indices()
            .find(|&index| case.namespaces[index].name == recording.namespace);
        let time = |nanos: i64| Time::ZERO + Duration::from_nanos(nanos.max(0) as u64);
        let read = recording.featured.map(|index| &recording.operations[index]);

        Ok(RecordingSelector {
            key: namespace.map(|index| (index, KeyId(recording.key))),
            period: Some((time(recording.from_ns), time(recording.until_ns))),
            read: read.map(|read| ReadSelector {
                location: Some(LocationIx(read.location)),
                at: Some(time(read.begun_ns)),
                ..ReadSelector::default()
            }),
        })
    }

    /// The case of the story, and its events.
    pub(super) fn record(&self) -> Result<(Case, Recording), RequestError> {
        let scenario = ScenarioText {
            name: self.name.to_owned(),
            text: self.scenario.to_owned(),
            inputs: BTreeMap::new(),
        };
        let case = scenario.load()?.cases.swap_remove(0);
        let recording = record(&case, 0, &self.selector())?;
        Ok((case, recording))
    }
}
