//! The scenarios that the page offers.

use serde::Serialize;

use super::lessons::{Lesson, lessons};
use edgelag_scenario::presets;
use edgelag_scenario::text::Document;

/// A scenario to start from.
#[derive(Debug, Serialize)]
struct LibraryEntry {
    name: &'static str,
    title: String,
    text: &'static str,
}

/// All scenarios, by kind.
#[derive(Debug, Serialize)]
pub struct Library {
    lessons: &'static [Lesson],
    examples: Vec<LibraryEntry>,
    systems: Vec<LibraryEntry>,
}

/// Examples that run within seconds, and need no files.
const EXAMPLES: [(&str, &str); 6] = [
    (
        "quickstart",
        include_str!("../../scenarios/quickstart.toml"),
    ),
    (
        "user-preferences",
        include_str!("../../scenarios/user-preferences.toml"),
    ),
    (
        "quorum-n-r-w",
        include_str!("../../scenarios/quorum-n-r-w.toml"),
    ),
    ("partition", include_str!("../../scenarios/partition.toml")),
    (
        "two-namespaces",
        include_str!("../../scenarios/two-namespaces.toml"),
    ),
    (
        "quorum-or-cache",
        include_str!("../../scenarios/quorum-or-cache.toml"),
    ),
];

/// All scenarios that the page offers.
pub fn library() -> Library {
    let examples = EXAMPLES.map(|(name, text)| LibraryEntry {
        name,
        title: title(text),
        text,
    });
    let systems = presets().iter().map(|preset| LibraryEntry {
        name: preset.name,
        title: preset.about.to_owned(),
        text: preset.text,
    });
    Library {
        lessons: lessons(),
        examples: examples.into(),
        systems: systems.collect(),
    }
}

fn title(text: &str) -> String {
    let document = Document::parse("", text).ok();
    let title = document
        .as_ref()
        .and_then(|document| document.get("title")?.as_str());
    title.unwrap_or_default().to_owned()
}
