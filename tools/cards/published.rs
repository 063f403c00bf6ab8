//! Parses `cards.toml`, which lists published reference values for the systems that presets model.

use std::collections::BTreeMap;

use serde::Deserialize;

/// One preset's entry in `cards.toml`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PublishedFigures {
    /// Published values for the default workload, if any.
    #[serde(default)]
    pub(crate) figures: Vec<PublishedFigure>,
    /// The explanation shown when a preset has no published values. Empty otherwise.
    #[serde(default)]
    pub(crate) reason: String,
    /// Alternate workloads, each with its own published values.
    #[serde(default)]
    pub(crate) workloads: Vec<CardWorkload>,
}

/// An alternate workload and the published values measured under it.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct CardWorkload {
    /// A description that completes the heading "With ...".
    pub(crate) with: String,
    /// Overrides that define the workload, in `--set` syntax.
    pub(crate) settings: Vec<String>,
    pub(crate) figures: Vec<PublishedFigure>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PublishedFigure {
    /// The metric selector, in threshold syntax.
    pub(crate) metric: String,
    /// The published value, including its unit.
    pub(crate) value: String,
    /// A citation for the value.
    pub(crate) source: String,
    /// The publication date.
    pub(crate) date: String,
    /// Optional footnote text that explains why edgelag's result differs from the published value,
    /// or qualifies that value (as an upper bound, for example).
    #[serde(default)]
    pub(crate) reason: String,
    /// The client region, as shown by `edgelag list locations`. Empty means all regions.
    #[serde(default)]
    pub(crate) region: String,
    /// Whether the preset was fitted to this value or sets it directly.
    #[serde(default)]
    pub(crate) fitted: bool,
}

impl PublishedFigures {
    /// Iterates over the published values across all workloads.
    pub(crate) fn all(&self) -> impl Iterator<Item = &PublishedFigure> {
        let workload_values = self.workloads.iter().flat_map(|workload| &workload.figures);
        self.figures.iter().chain(workload_values)
    }
}

impl PublishedFigure {
    /// Formats the row label: the metric, followed by the region if set.
    pub(crate) fn label(&self) -> String {
        if self.region.is_empty() {
            self.metric.clone()
        } else {
            format!("{}, {}", self.metric, self.region)
        }
    }

    /// Formats the source, date, and optional reason as a footnote.
    pub(crate) fn footnote(&self) -> String {
        let mut note = format!("{}, {}", self.source, self.date);
        if !self.reason.is_empty() {
            note += &format!("; {}", self.reason);
        }
        note
    }
}

/// Looks up `preset` in `cards.toml`, returning an empty entry if it isn't listed.
pub(crate) fn published_for(preset: &str) -> PublishedFigures {
    let mut entries: BTreeMap<String, PublishedFigures> =
        toml::from_str(include_str!("cards.toml")).expect("the cards are valid TOML");
    entries.remove(preset).unwrap_or_default()
}
