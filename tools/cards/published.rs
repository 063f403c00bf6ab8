//! The published values in `cards.toml`.

use std::collections::BTreeMap;

use serde::Deserialize;

/// The published values of a preset.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PublishedFigures {
    /// The values; may be empty.
    #[serde(default)]
    pub(crate) figures: Vec<PublishedFigure>,
    /// Why there is no value; empty if there is one.
    #[serde(default)]
    pub(crate) reason: String,
    /// Values that were measured under other workloads than that of the preset.
    #[serde(default)]
    pub(crate) workloads: Vec<CardWorkload>,
}

/// Another workload for a preset, with the values that were published for it.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct CardWorkload {
    /// The workload in words, after "With".
    pub(crate) with: String,
    /// The workload as assignments for `--set`.
    pub(crate) settings: Vec<String>,
    pub(crate) figures: Vec<PublishedFigure>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PublishedFigure {
    /// The metric, written as in a threshold.
    pub(crate) metric: String,
    /// The published value, with its unit.
    pub(crate) value: String,
    /// Where it is published.
    pub(crate) source: String,
    /// When.
    pub(crate) date: String,
    /// Why edgelag differs from it, or what kind of limit it is; may be empty.
    #[serde(default)]
    pub(crate) reason: String,
    /// The region of the clients, as in `edgelag list locations`; all regions if empty.
    #[serde(default)]
    pub(crate) region: String,
    /// Whether the preset was fitted to it, or sets this very value.
    #[serde(default)]
    pub(crate) fitted: bool,
}

impl PublishedFigures {
    /// The values of all workloads.
    pub(crate) fn all(&self) -> impl Iterator<Item = &PublishedFigure> {
        let workload_values = self.workloads.iter().flat_map(|workload| &workload.figures);
        self.figures.iter().chain(workload_values)
    }
}

impl PublishedFigure {
    /// The metric, with its region if it has one.
    pub(crate) fn label(&self) -> String {
        if self.region.is_empty() {
            self.metric.clone()
        } else {
            format!("{}, {}", self.metric, self.region)
        }
    }

    /// Source and date, and the reason for a deviation.
    pub(crate) fn footnote(&self) -> String {
        let mut note = format!("{}, {}", self.source, self.date);
        if !self.reason.is_empty() {
            note += &format!("; {}", self.reason);
        }
        note
    }
}

/// The values of a preset; none if `cards.toml` does not name it.
pub(crate) fn published_for(preset: &str) -> PublishedFigures {
    let mut entries: BTreeMap<String, PublishedFigures> =
        toml::from_str(include_str!("cards.toml")).expect("the cards are valid TOML");
    entries.remove(preset).unwrap_or_default()
}
