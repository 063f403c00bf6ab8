//! A single case of a scenario, extracted so that it can be changed and rerun.

use serde::de::DeserializeOwned;

use crate::load::sweep::points;
use crate::load::variants::VARIANTS;
use crate::load::{CHOICES, Scenario, load};
use crate::text::{Document, Failure, Files, quoted, split_assignment};
use edgelag_core::case::Case;

/// A single case: the text of its scenario, and the settings that select this case.
#[derive(Clone, Debug)]
pub struct SingleCase {
    /// The merged scenario text.
    text: String,
    /// Assignments `key.path=value`, as for `--set`: an empty `sweep`, and this case's value of
    /// each swept key and uncertain number.
    pub settings: Vec<String>,
    /// The variant that this case is, if any; `text` holds all variants.
    variant: Option<String>,
}

impl Scenario {
    /// Extracts the case at this index, with the values that uncertain numbers have in a trial.
    pub fn single_case(&self, case: usize, trial: u32) -> SingleCase {
        let drawn = self
            .cases
            .get(case)
            .into_iter()
            .flat_map(|case| case.futures.settings(trial));
        if let Some(selected) = self.variants.get(case) {
            let variant = (!self.resolved.is_empty()).then(|| selected.name.clone());
            SingleCase {
                text: selected.resolved.clone(),
                settings: drawn.collect(),
                variant,
            }
        } else {
            let settings = point_settings(&self.resolved, case)
                .into_iter()
                .chain(drawn)
                .collect();
            SingleCase {
                text: self.resolved.clone(),
                settings,
                variant: None,
            }
        }
    }
}

/// The settings that select one point of a sweep.
fn point_settings(resolved: &str, case: usize) -> Vec<String> {
    let sweep = Document::parse("resolved", resolved)
        .ok()
        .and_then(|document| document.get("sweep").cloned());
    let points = sweep
        .and_then(|sweep| points(&sweep, u64::MAX).ok())
        .map_or_else(Vec::new, |(_, points)| points);
    let Some(point) = points.into_iter().nth(case) else {
        return Vec::new();
    };
    let values = point.settings.into_iter();
    let values = values.map(|(path, _, value)| format!("{path}={}", value.to_inline()));
    std::iter::once("sweep={}".to_owned())
        .chain(values)
        .collect()
}

impl SingleCase {
    /// Loads the case with additional settings.
    ///
    /// # Errors
    /// All errors of the resulting scenario.
    pub fn with(&self, settings: &[String], files: &Files) -> Result<Case, Failure> {
        let all_settings = self.settings.iter().chain(settings);
        let all_settings: Vec<(String, String)> = all_settings
            .map(|setting| ("--set".to_owned(), setting.clone()))
            .collect();
        let mut scenario = load("scenario", self.text.as_bytes(), &all_settings, files)?;
        Ok(scenario.cases.remove(0))
    }

    /// An assignment as the user writes it for the whole scenario: if this case is a variant, it
    /// changes only that variant.
    pub fn for_whole_scenario(&self, setting: &str) -> String {
        match (&self.variant, split_assignment(setting)) {
            (Some(name), Some((path, value))) => {
                format!("{VARIANTS}.{}.{}={value}", quoted(name), quoted(path))
            }
            _ => setting.to_owned(),
        }
    }

    /// The value at a path, as one line of TOML.
    pub fn at(&self, path: &str) -> Option<String> {
        Some(self.document()?.get(path)?.to_inline())
    }

    /// The assignment that removes `key` from the table at a path.
    pub fn without(&self, path: &str, key: &str) -> Option<String> {
        let mut table: toml::Table = self.read(path)?;
        table.remove(key)?;
        Some(format!("{path}={}", toml::Value::Table(table)))
    }

    /// The value at a path, deserialized.
    pub fn read<T: DeserializeOwned>(&self, path: &str) -> Option<T> {
        self.document()?.deserialize(Some(path)).ok()
    }

    fn document(&self) -> Option<Document> {
        let mut document = Document::parse("resolved", &self.text).ok()?;
        for setting in &self.settings {
            let (path, value) = split_assignment(setting)?;
            document.set(path, value, "--set", CHOICES).ok()?;
        }
        Some(document)
    }
}
