//! A line of the verdict.

use serde::{Deserialize, Serialize};

use crate::text::format::capitalised;

/// A line of the verdict.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Statement {
    /// One or two sentences.
    Sentence(String),
    /// The best cases in a figure. Such lines are aligned with one another.
    Leaders(Leaders),
}

/// The best cases in a figure, with what speaks against them or with the worst ones.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Leaders {
    /// The time that the figure covers, such as `During the fault`; empty without faults and peaks.
    pub(crate) period: String,
    /// Such as `Fewest stale reads`.
    pub label: String,
    /// Such as `7 systems`.
    pub names: String,
    /// Such as `0 %`.
    pub value: String,
    /// Such as `read p99 280 ms`.
    pub drawback: Option<String>,
    /// Such as `Workers KV (53 %)`.
    pub worst: Option<String>,
}

impl Statement {
    /// A sentence from a text that begins with one of our own words, not with a name.
    pub(super) fn capitalised(text: &str) -> Statement {
        Statement::Sentence(capitalised(text))
    }

    /// The line by itself.
    pub fn to_sentence(&self) -> String {
        let leaders = match self {
            Statement::Sentence(text) => return text.clone(),
            Statement::Leaders(leaders) => leaders,
        };

        let Leaders { period, label, .. } = leaders;
        let clauses = leaders.clauses().join(" ");
        if period.is_empty() {
            format!("{label}: {clauses}")
        } else {
            format!("{label} ({}): {clauses}", period.to_lowercase())
        }
    }
}

impl Leaders {
    /// What follows the label, in pieces that end with their punctuation.
    pub(super) fn clauses(&self) -> Vec<String> {
        let mut clauses = Vec::new();
        let mut last = format!("{} ({})", self.names, self.value);
        if let Some(drawback) = &self.drawback {
            clauses.push(format!("{last},"));
            last = format!("but {drawback}");
        }
        if let Some(worst) = &self.worst {
            clauses.push(format!("{last};"));
            last = format!("worst {worst}");
        }

        clauses.push(last);
        clauses
    }
}
