//! The learner's answers: one small file in the folder `learn` of the current folder, so that a
//! class can hand it in.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;

use serde::{Deserialize, Serialize};

use edgelag_command::failure::CliError;
use edgelag_command::folder::{Directory, write_named};
use edgelag_command::output::display_path;
use edgelag_scenario::Lesson;

/// The folder of all files that lessons write.
pub(super) const FOLDER: &str = "learn";
/// The file with the answers.
pub(super) const FILE: &str = "answers.toml";

/// The answers of one learner, by the name of the lesson.
#[derive(Clone, PartialEq, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub(super) struct Answers {
    lesson: BTreeMap<String, Answer>,
}

/// The answers to one lesson.
#[derive(Clone, PartialEq, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub(super) struct Answer {
    /// The prediction, as typed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) prediction: Option<String>,
    /// Whether all gates passed after the learner's change; `None` if the learner has not reached
    /// the task.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) solved: Option<bool>,
    /// The settings that the learner typed for the task.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) settings: Vec<String>,
}

impl Answer {
    /// Whether the prediction for a lesson is right; `None` without a prediction.
    pub(super) fn is_right(&self, lesson: &Lesson) -> Option<bool> {
        let answer = lesson.prediction.read(self.prediction.as_deref()?);
        Some(answer.is_ok_and(|answer| lesson.prediction.is_right(answer)))
    }
}

impl Answers {
    /// The answers in the current folder; none if there is no file yet.
    pub(super) fn read() -> Result<Answers, CliError> {
        match Directory::open(Path::new(FOLDER)) {
            Ok(folder) => Answers::read_from(&folder, FILE),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Answers::default()),
            Err(error) => Err(CliError::io(format!("opening {FOLDER}"), &error)),
        }
    }

    /// The answers in a file; none if it does not exist.
    pub(super) fn read_from(folder: &Directory, name: &str) -> Result<Answers, CliError> {
        let path = folder.path().join(name);
        let bytes = match folder.read(name) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Answers::default()),
            read => read.map_err(|error| {
                CliError::io(format!("reading {}", display_path(&path)), &error)
            })?,
        };
        toml::from_slice(&bytes).map_err(|error| {
            let reason = error.message().to_owned();
            CliError::user(format!(
                "{} contains no answers: {reason}",
                display_path(&path)
            ))
        })
    }

    /// The answers to a lesson.
    pub(super) fn get(&self, lesson: &str) -> Answer {
        self.lesson.get(lesson).cloned().unwrap_or_default()
    }

    /// Changes the answers to a lesson and saves all.
    pub(super) fn update(
        &mut self,
        lesson: &str,
        change: impl FnOnce(&mut Answer),
    ) -> Result<(), CliError> {
        // Another lesson may be open in another terminal.
        *self = Answers::read()?;
        change(self.lesson.entry(lesson.to_owned()).or_default());
        let text = toml::to_string(self).expect("answers are valid TOML");
        write(Path::new(FOLDER), FILE, text.as_bytes())
    }
}

/// Writes a file into a folder, which is created if it is missing.
pub(super) fn write(folder: &Path, name: &str, bytes: &[u8]) -> Result<(), CliError> {
    let path = folder.join(name);
    write_named(&path, |file| file.write_all(bytes))
        .map_err(|error| CliError::io(format!("writing {}", display_path(&path)), &error))
}
