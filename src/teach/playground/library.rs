//! The scenarios that the page offers.

use serde::Serialize;

use super::lessons::{Lesson, lessons};
use edgelag_scenario::text::Document;
use edgelag_scenario::{presets, starter_scenario};

/// All scenarios, by kind. No two have the same name, which is their address in the page.
#[derive(Debug, Serialize)]
pub struct Library {
    /// The few that are always in sight, each with one slider. The page opens with the first.
    starters: Vec<Entry>,
    lessons: &'static [Lesson],
    examples: Vec<Entry>,
    systems: Vec<Family>,
}

/// A scenario to start from.
#[derive(Debug, Serialize)]
struct Entry {
    name: &'static str,
    title: String,
    /// Its question, or what it models.
    about: String,
    text: String,
}

/// Systems that work alike.
#[derive(Debug, Serialize)]
struct Family {
    title: &'static str,
    entries: Vec<Entry>,
}

/// The name and the text of each of these files in a folder.
macro_rules! scenario_files {
    ($folder:literal: $($name:literal),*) => {
        &[$(($name, include_str!(concat!($folder, $name, ".toml")))),*]
    };
}

const STARTERS: &[(&str, &str)] =
    scenario_files!("starters/": "cache", "quorum", "replica", "deployment", "failover");

/// Examples that run within seconds, and need no files.
const EXAMPLES: &[(&str, &str)] = scenario_files!(
    "../../../scenarios/":
    "quickstart", "user-preferences", "quorum-n-r-w", "partition", "two-namespaces",
    "quorum-or-cache"
);

/// The presets are listed family by family. Each family has the name of its first preset here, and
/// its title.
const FAMILIES: [(&str, &str); 4] = [
    ("workers-kv", "Edge stores and caches"),
    ("primary-backup", "Databases with a primary and replicas"),
    ("dynamo-quorum", "Databases with quorums or several writers"),
    ("dynamodb-mrsc", "Databases with consensus"),
];

/// All scenarios that the page offers.
pub fn library() -> Library {
    Library {
        starters: entries(STARTERS),
        lessons: lessons(),
        examples: entries(EXAMPLES),
        systems: families(),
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

fn families() -> Vec<Family> {
    let mut families = Vec::from(FAMILIES.map(|(_, title)| Family {
        title,
        entries: Vec::new(),
    }));

    let mut position = 0;
    for preset in presets() {
        if let Some(next) = FAMILIES.iter().position(|&(first, _)| first == preset.name) {
            position = next;
        }
        families[position].entries.push(Entry {
            name: preset.name,
            title: preset.title.to_owned(),
            about: preset.about.to_owned(),
            text: starter_scenario(preset),
        });
    }
    families
}
