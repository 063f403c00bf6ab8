//! The scenarios that the page offers.

use serde::Serialize;

use super::lessons::{Lesson, lessons};
use edgelag_scenario::presets;
use edgelag_scenario::text::Document;

/// All scenarios, by kind. No two have the same name, which is their address in the page.
#[derive(Debug, Serialize)]
pub struct Library {
    /// What the builder opens with.
    start: &'static str,
    lessons: &'static [Lesson],
    examples: Vec<Entry>,
    /// The name and the description of each preset, for completion in the editor.
    presets: Vec<[&'static str; 2]>,
}

/// A scenario to start from.
#[derive(Debug, Serialize)]
struct Entry {
    name: &'static str,
    title: String,
    /// Its question.
    about: String,
    text: String,
}

/// The name and the text of each of these files in a folder.
macro_rules! scenario_files {
    ($folder:literal: $($name:literal),*) => {
        &[$(($name, include_str!(concat!($folder, $name, ".toml")))),*]
    };
}

/// Examples that run within seconds, and need no files.
const EXAMPLES: &[(&str, &str)] = scenario_files!(
    "../../../scenarios/":
    "quickstart", "user-preferences", "quorum-n-r-w", "partition", "two-namespaces",
    "quorum-or-cache", "chunk-load-error", "job-cannot-find-row"
);

/// All scenarios that the page offers.
pub fn library() -> Library {
    Library {
        start: super::builder::DEFAULT_SCENARIO,
        lessons: lessons(),
        examples: entries(EXAMPLES),
        presets: presets()
            .iter()
            .map(|preset| [preset.name, preset.about])
            .collect(),
    }
}

fn entries(files: &[(&'static str, &'static str)]) -> Vec<Entry> {
    let mut entries = Vec::new();
    for &(name, text) in files {
        let document = Document::parse(name, text).expect("a test loads each scenario");
        let title = document.get("title").and_then(|title| title.as_str());

        entries.push(Entry {
            name,
            title: title.unwrap_or(name).to_owned(),
            about: document.question().unwrap_or_default(),
            text: text.to_owned(),
        });
    }
    entries
}
