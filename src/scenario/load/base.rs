//! Layers a scenario over the presets and files that it extends.

use std::path::{Component, Path, PathBuf};

use edgelag_base::Problem;
use edgelag_base::limits::EXTENDS_DEPTH;

use super::choices::keys_not_merged;
use super::goal_keys::remove_replaced_objective;
use super::own_namespaces::share_store_of_preset;
use super::traffic_forms::remove_replaced_traffic;
use super::{COMPARE, PLAY, SWEEP, VARIANTS};
use crate::presets::{preset_named, suggest_preset};
use crate::text::{Diagnostic, Document, Files, LoadError, Node, Table};

/// Distinguishes the name of a preset from a path.
pub(super) const PRESET_PREFIX: &str = "preset:";

/// The top-level tables from which the cases are made.
const TABLES_OF_CASES: [&str; 3] = [SWEEP, VARIANTS, COMPARE];

/// The other top-level tables that are optional collections.
const OPTIONAL_COLLECTIONS: [&str; 3] = ["fault", "peak", "site"];

/// Whether the document says that it has nothing of a collection: `sweep = {}` or `sweep = "off"`.
fn has_none_of(document: &Document, key: &str) -> bool {
    document
        .get(key)
        .is_some_and(|node| node.is_off() || node.as_table().is_some_and(Table::is_empty))
}

/// Parses a scenario, and layers it over its *bases*: the scenarios that it extends, directly or
/// indirectly.
pub(super) fn parse_with_bases(
    name: &str,
    bytes: &[u8],
    files: &Files,
) -> Result<Document, LoadError> {
    let document = Document::from_bytes(name, bytes)?;
    let mut document = resolve_extends(document, files, Chain::starting_at_file(name))?;
    remove_switched_off_cases(&mut document);
    Ok(document)
}

/// Removes `sweep`, `variant` and `compare` where they are `"off"`. Whether these tables exist
/// decides how the scenario is loaded, before anything is deserialized.
pub(super) fn remove_switched_off_cases(document: &mut Document) {
    for key in TABLES_OF_CASES {
        if document.get(key).is_some_and(Node::is_off) {
            document.take(key);
        }
    }
}

/// Removes the key `extends` from the document, and layers the document over the base that this key
/// names. A document without `extends` is returned unchanged.
///
/// `chain` lists the scenarios that led to this document, and ends with the document itself.
fn resolve_extends(
    mut document: Document,
    files: &Files,
    chain: Chain,
) -> Result<Document, LoadError> {
    let Some(extends) = document.take("extends") else {
        return Ok(document);
    };
    let mut base = read_base(&extends, &document, files, chain)?;
    if base.has_preset() {
        share_store_of_preset(&mut base, &document);
    }

    // An empty table has served to remove the inherited one. Without a base, it is a mistake.
    let mut merged = merge_into_base(base, document);
    for key in TABLES_OF_CASES {
        if has_none_of(&merged, key) {
            merged.take(key);
        }
    }
    Ok(merged)
}

/// Layers `document` over a `base` that has already been read.
pub(super) fn merge_into_base(mut base: Document, document: Document) -> Document {
    if let Some(clients) = document.get("client") {
        remove_replaced_traffic(&mut base, clients);
    }
    for entry in document.root().as_table().into_iter().flatten() {
        remove_replaced_objective(&mut base, &entry.key);
    }
    // Merging nothing into a collection would keep all of it.
    for key in TABLES_OF_CASES.into_iter().chain(OPTIONAL_COLLECTIONS) {
        if has_none_of(&document, key) {
            base.take(key);
        }
    }
    Document::layer(base, document, &keys_not_merged())
}

/// Reads a base, and layers it over its own bases.
///
/// `reference` is the value in `document` that names the base: `"preset:NAME"` or a path. `chain`
/// lists the scenarios that led to the base, to detect cycles.
pub(super) fn read_base(
    reference: &Node,
    document: &Document,
    files: &Files,
    mut chain: Chain,
) -> Result<Document, LoadError> {
    let fail =
        |problem| document.failure(Diagnostic::from_problem(problem, reference.place.clone()));

    let name = base_name(reference).map_err(fail)?;
    chain.push(name).map_err(fail)?;

    let base = if let Some(preset) = name.strip_prefix(PRESET_PREFIX) {
        let text = preset_text(preset).map_err(fail)?;
        Document::from_bytes(name, text.as_bytes())?
    } else {
        let bytes = read_scenario_file(name, files).map_err(fail)?;
        Document::from_private_bytes(name, &bytes)?
    };

    // What the base extends is relative to the base's own folder.
    let folder = Path::new(name).parent().unwrap_or(Path::new(""));
    let files_beside_base = |path: &str| files(&folder.join(path).to_string_lossy());
    let mut base = resolve_extends(base, &files_beside_base, chain)?;

    // `[play]` is not inherited: its sliders were chosen for the question of the base.
    base.take(PLAY);
    Ok(base)
}

fn base_name(reference: &Node) -> Result<&str, Problem> {
    reference
        .as_str()
        .ok_or_else(|| Problem::new("expected \"preset:NAME\" or the path of a scenario"))
}

/// A sequence of scenarios in which each scenario extends the next.
pub(super) struct Chain {
    /// The names of the scenarios as they are written, for messages.
    names: Vec<String>,
    /// The paths of the scenarios, all relative to the folder of the first, so that they can be
    /// compared. The path of a preset is `preset:NAME`.
    paths: Vec<PathBuf>,
}

impl Chain {
    fn starting_at_file(name: &str) -> Chain {
        let file_name = Path::new(name).file_name().unwrap_or_default();
        Chain {
            names: vec![name.to_owned()],
            paths: vec![PathBuf::from(file_name)],
        }
    }

    /// A chain that begins at a part of a scenario, such as `variant.NAME`.
    pub(super) fn starting_at_key(key: String) -> Chain {
        Chain {
            names: vec![key],
            paths: Vec::new(),
        }
    }

    /// Adds the base that the last scenario calls `name`. Fails if that closes a cycle, or makes
    /// the chain too long.
    fn push(&mut self, name: &str) -> Result<(), Problem> {
        let path = self.path_of(name);
        self.names.push(name.to_owned());
        let names = self.names.join(" -> ");

        if self.paths.contains(&path) {
            let message = format!("scenarios extend each other in a cycle: {names}");
            return Err(Problem::new(message));
        }
        if self.names.len() > EXTENDS_DEPTH {
            let message = format!("more than {EXTENDS_DEPTH} scenarios extend each other: {names}");
            return Err(Problem::new(message).help("merge some of them"));
        }

        self.paths.push(path);
        Ok(())
    }

    fn path_of(&self, name: &str) -> PathBuf {
        if name.starts_with(PRESET_PREFIX) {
            return PathBuf::from(name);
        }

        let folder = self.paths.last().and_then(|last| last.parent());
        normalized(&folder.unwrap_or(Path::new("")).join(name))
    }
}

/// The path without `.` and `folder/..`. [`Files`] hides the file system, so symbolic links are
/// taken for folders.
fn normalized(path: &Path) -> PathBuf {
    let mut components = Vec::new();
    for component in path.components() {
        match (components.last(), component) {
            (_, Component::CurDir) => {}
            (Some(Component::Normal(_)), Component::ParentDir) => {
                components.pop();
            }
            _ => components.push(component),
        }
    }
    components.into_iter().collect()
}

fn preset_text(name: &str) -> Result<&'static str, Problem> {
    let Some(preset) = preset_named(name) else {
        let help = suggest_preset(name, PRESET_PREFIX);
        return Err(Problem::new(format!("unknown preset `{name}`")).help(help));
    };
    Ok(preset.text)
}

fn read_scenario_file(path: &str, files: &Files) -> Result<Vec<u8>, Problem> {
    if !is_scenario_file(path) {
        return Err(Problem::new(format!("`{path}` is not a scenario file"))
            .help("use a file whose name ends in .toml"));
    }
    files(path)
        .and_then(|file| file.read_all().map_err(|error| error.to_string()))
        .map_err(|reason| Problem::new(format!("cannot read `{path}`: {reason}")))
}

/// Whether a name refers to a scenario file, rather than to a preset, a trace or a table.
#[expect(
    clippy::case_sensitive_file_extension_comparisons,
    reason = "a scenario means the same on every file system"
)]
pub fn is_scenario_file(path: &str) -> bool {
    path.ends_with(".toml")
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use edgelag_base::SourceFile;

    use super::*;

    /// Reads `first.toml`, which extends `base`. `text_of` gives the text of a file by its path.
    /// Returns the message of the error, if any.
    fn error_of_extending(base: &str, text_of: fn(&str) -> String) -> Option<String> {
        let files = |path: &str| {
            let text = text_of(&path.replace('\\', "/"));
            Ok(SourceFile::new(move || {
                Ok(Box::new(Cursor::new(text.clone())))
            }))
        };

        let text = format!("extends = '{base}'");
        let failure = parse_with_bases("first.toml", text.as_bytes(), &files).err()?;
        Some(failure.diagnostics.into_iter().next()?.message)
    }

    #[test]
    fn equal_references_to_different_files_are_no_cycle() {
        let error = error_of_extending("../base.toml", |path| match path {
            "../base.toml" => "extends = '../base.toml'".to_owned(),
            "../../base.toml" => "seed = 1".to_owned(),
            _ => panic!("{path}"),
        });
        assert_eq!(error, None);
    }

    #[test]
    fn different_references_to_one_file_are_a_cycle() {
        let error = error_of_extending("sub/a.toml", |_| "extends = '../first.toml'".to_owned());
        assert_eq!(
            error.unwrap(),
            "scenarios extend each other in a cycle: first.toml -> sub/a.toml -> ../first.toml"
        );
    }

    #[test]
    fn a_chain_that_is_too_long_is_no_cycle() {
        let error = error_of_extending("a.toml", |path| format!("extends = 'a{path}'"));

        let mut expected = "more than 16 scenarios extend each other: first.toml".to_owned();
        for length in 1..=16 {
            expected = format!("{expected} -> {}.toml", "a".repeat(length));
        }
        assert_eq!(error, Some(expected));
    }
}
