//! The playground's built-in scenarios.

use serde::Serialize;

use super::lessons::{Chain, Lesson, chains, lessons};
use edgelag_scenario::presets;
use edgelag_scenario::text::Document;

/// The built-in scenarios, grouped by kind. Names must be unique because the page uses them in
/// URLs.
#[derive(Debug, Serialize)]
pub struct Library {
    /// The builder's default scenario, as TOML.
    start: &'static str,
    lessons: Vec<LessonEntry>,
    examples: Vec<Entry>,
    /// Each preset's `[name, description]`, for editor autocompletion.
    presets: Vec<[&'static str; 2]>,
}

/// A lesson, with the system that its page opens with.
#[derive(Debug, Serialize)]
struct LessonEntry {
    #[serde(flatten)]
    lesson: &'static Lesson,
    system: Vec<Chain>,
}

/// An example scenario.
#[derive(Debug, Serialize)]
struct Entry {
    name: &'static str,
    title: String,
    /// The question that the scenario investigates, from its header comment.
    about: String,
    text: String,
}

/// Embeds the named TOML files from a directory as `(name, contents)` pairs.
macro_rules! scenario_files {
    ($folder:literal: $($name:literal),*) => {
        &[$(($name, include_str!(concat!($folder, $name, ".toml")))),*]
    };
}

/// The examples to offer. Each must finish in seconds and need no input files.
const EXAMPLES: &[(&str, &str)] = scenario_files!(
    "examples/":
    "quickstart", "user-preferences", "quorum-n-r-w", "partition", "two-namespaces",
    "quorum-or-cache", "chunk-load-error", "job-cannot-find-row"
);

/// Returns the built-in lessons, examples, and presets.
pub fn library() -> Library {
    Library {
        start: super::builder::DEFAULT_SCENARIO,
        lessons: lessons()
            .iter()
            .map(|lesson| LessonEntry {
                lesson,
                system: chains(&lesson.case()),
            })
            .collect(),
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
