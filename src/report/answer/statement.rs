//! A line of the verdict.

use serde::{Deserialize, Serialize};

use crate::text::format::capitalised;

/// A line of the verdict.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Statement {
    /// One or two sentences.
    Sentence(String),
    /// The best and the worst cases in a figure. Such lines are aligned with one another.
    Extremes {
        /// The time that the figure covers, such as `During the fault`; empty without faults and
        /// peaks.
        period: String,
        /// Such as `Fewest stale reads`.
        label: String,
        /// Such as `7 systems (0 %)`.
        best: String,
        /// Such as `Workers KV (53 %)`.
        worst: String,
    },
}

impl Statement {
    /// A sentence from a text that begins with one of our own words, not with a name.
    pub(super) fn capitalised(text: &str) -> Statement {
        Statement::Sentence(capitalised(text))
    }

    /// The line by itself.
    pub fn to_sentence(&self) -> String {
        match self {
            Statement::Sentence(text) => text.clone(),
            Statement::Extremes {
                period,
                label,
                best,
                worst,
            } if period.is_empty() => format!("{label}: {best}; worst {worst}"),
            Statement::Extremes {
                period,
                label,
                best,
                worst,
            } => format!("{label} ({}): {best}; worst {worst}", period.to_lowercase()),
        }
    }
}
