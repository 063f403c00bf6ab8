//! Implements scenario inheritance through the `extends` key.

use std::path::{Component, Path, PathBuf};

use edgelag_base::InputError;
use edgelag_base::limits::EXTENDS_DEPTH;

use crate::presets::{PRESET_PREFIX, preset_named};
use crate::text::{Diagnostic, Document, Files, LoadError, Node, Value};

/// Takes the root table out of `document` and loads its `extends` chain. Returns each file's root
/// table in merge order, ending with the scenario `name` itself.
pub(super) fn take_layers(
    document: &mut Document,
    name: &str,
    files: &Files,
) -> Result<Vec<Node>, LoadError> {
    let mut chain = ExtendsChain::from_file(name);
    let mut layers = Vec::new();
    let mut layer = document.take_root();

    while let Some(extends) = take_key(&mut layer, "extends") {
        layers.push(layer);

        let fail = |problem| {
            document.load_error(Diagnostic::from_input_error(problem, extends.span.clone()))
        };
        let name = extends
            .as_str()
            .ok_or_else(|| fail(InputError::new("expected the path of a scenario file")))?;
        let path = chain.push(name).map_err(fail)?;
        let bytes = read_scenario_file(&path, files).map_err(fail)?;
        layer = document.include(Document::from_private_bytes(name, &bytes)?);
    }

    layers.push(layer);
    layers.reverse();
    Ok(layers)
}

/// Removes `key` from a table node and returns its value. Returns `None` if the key is missing or
/// `node` isn't a table.
pub(super) fn take_key(node: &mut Node, key: &str) -> Option<Node> {
    match &mut node.value {
        Value::Table(table) => table.take(key),
        _ => None,
    }
}

/// An inheritance chain, in which each file extends the next.
#[derive(Default)]
pub(super) struct ExtendsChain {
    /// File names as the user wrote them, for error messages.
    names: Vec<String>,
    /// File paths for cycle detection, all relative to the scenario's directory.
    paths: Vec<PathBuf>,
}

impl ExtendsChain {
    fn from_file(name: &str) -> ExtendsChain {
        let file_name = Path::new(name).file_name().unwrap_or_default();
        ExtendsChain {
            names: vec![name.to_owned()],
            paths: vec![PathBuf::from(file_name)],
        }
    }

    /// Resolves `name` against the last file's directory and appends it to the chain. Returns the
    /// path relative to the scenario's directory. Fails on a cycle or if the chain exceeds the
    /// depth limit.
    pub(super) fn push(&mut self, name: &str) -> Result<String, InputError> {
        let directory = self.paths.last().and_then(|last| last.parent());
        let path = normalize(&directory.unwrap_or(Path::new("")).join(name));
        self.names.push(name.to_owned());
        let names = self.names.join(" -> ");

        if self.paths.contains(&path) {
            let message = format!("scenarios extend each other in a cycle: {names}");
            return Err(InputError::new(message));
        }
        if self.names.len() > EXTENDS_DEPTH {
            let message = format!("more than {EXTENDS_DEPTH} scenarios extend each other: {names}");
            return Err(InputError::new(message).help("merge some of them"));
        }

        let text = path.to_string_lossy().into_owned();
        self.paths.push(path);
        Ok(text)
    }
}

/// Normalizes `path` lexically by removing `.` and `dir/..`. Treats symlinks as ordinary
/// directories because [`Files`] doesn't expose the file system.
fn normalize(path: &Path) -> PathBuf {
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

pub(super) fn read_scenario_file(path: &str, files: &Files) -> Result<Vec<u8>, InputError> {
    if !is_scenario_file(path) {
        let help = match preset_named(path.trim_start_matches(PRESET_PREFIX)) {
            Some(preset) => format!(
                "to use a preset, set it in the namespace: system = \"{}\"",
                preset.name
            ),
            None => "use a file whose name ends in .toml".to_owned(),
        };
        return Err(InputError::new(format!("`{path}` is not a scenario file")).help(help));
    }
    files(path)
        .and_then(|file| file.read_all().map_err(|error| error.to_string()))
        .map_err(|reason| InputError::new(format!("cannot read `{path}`: {reason}")))
}

/// Returns true if `path` names a scenario file rather than a preset, trace, or table.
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

    /// Loads a `first.toml` that extends `base` and returns the error message, if any. `read_file`
    /// stubs the file system.
    fn extends_error(base: &str, read_file: fn(&str) -> String) -> Option<String> {
        let files = |path: &str| {
            let text = read_file(&path.replace('\\', "/"));
            Ok(SourceFile::new(move || {
                Ok(Box::new(Cursor::new(text.clone())))
            }))
        };

        let text = format!("extends = '{base}'");
        let mut document = Document::parse("first.toml", &text).unwrap();
        let failure = take_layers(&mut document, "first.toml", &files).err()?;
        Some(failure.diagnostics.into_iter().next()?.message)
    }

    #[test]
    fn same_relative_path_to_different_files_is_not_cycle() {
        let error = extends_error("../base.toml", |path| match path {
            "../base.toml" => "extends = '../base.toml'".to_owned(),
            "../../base.toml" => "seed = 1".to_owned(),
            _ => panic!("{path}"),
        });
        assert_eq!(error, None);
    }

    #[test]
    fn detects_cycle_through_different_relative_paths() {
        let error = extends_error("sub/a.toml", |_| "extends = '../first.toml'".to_owned());
        assert_eq!(
            error.unwrap(),
            "scenarios extend each other in a cycle: first.toml -> sub/a.toml -> ../first.toml"
        );
    }

    #[test]
    fn long_chain_reports_depth_limit() {
        let error = extends_error("a.toml", |path| format!("extends = 'a{path}'"));

        let mut expected = "more than 16 scenarios extend each other: first.toml".to_owned();
        for length in 1..=16 {
            expected = format!("{expected} -> {}.toml", "a".repeat(length));
        }
        assert_eq!(error, Some(expected));
    }
}
