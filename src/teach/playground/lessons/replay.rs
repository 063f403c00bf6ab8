//! Selects and records the events for a lesson's map replay.

use std::collections::BTreeMap;

use edgelag_base::{Duration, KeyId, LocationIx, Time};
use edgelag_explain::ReadSelector;
use edgelag_model::case::Case;

use super::lesson::Lesson;
use crate::playground::error::RequestError;
use crate::playground::scenario_text::ScenarioText;
use crate::recording::{Recording, RecordingSelector, record};

impl Lesson {
    /// Returns a selector for the lesson's featured read.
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

    /// Returns a selector pinned to the key, period, and featured read of the lesson's original
    /// recording. This replays the same read under new settings, even if it's no longer stale.
    pub(crate) fn pinned_selector(&self) -> Result<RecordingSelector, RequestError> {
        let (case, recording) = self.record()?;
        let namespace = case.find_namespace(&recording.namespace);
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

    /// Records trial 0 of the lesson's unmodified scenario, and returns the case with the
    /// recording.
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
