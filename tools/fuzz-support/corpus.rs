//! Loads the fuzzer's seed corpus.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use edgelag_scenario::{presets, starter_scenario};

use crate::input::Input;

const REPO_ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// Loads the seed corpus: regression inputs from past bugs, the repository's scenarios, and each
/// preset's starter scenario.
pub fn read_corpus() -> Vec<Input> {
    let root = Path::new(REPO_ROOT);
    let mut inputs = read_scenarios(&root.join("tools/fuzz/corpus"));
    inputs.extend(read_scenarios(&root.join("scenarios")));
    inputs.extend(presets().iter().map(|preset| Input {
        text: starter_scenario(preset).into_bytes(),
        files: BTreeMap::new(),
    }));
    inputs
}

/// Reads every TOML scenario in `dir`, sorted by file name.
fn read_scenarios(dir: &Path) -> Vec<Input> {
    let files = read_files(dir).unwrap_or_else(|error| panic!("{}: {error}", dir.display()));

    let mut inputs = Vec::new();
    for (name, text) in &files {
        if Path::new(name).extension() == Some("toml".as_ref()) {
            inputs.push(with_referenced_files(text, &files));
        }
    }
    inputs
}

/// Reads the files in `dir` into a map from name to contents.
fn read_files(dir: &Path) -> io::Result<BTreeMap<String, Vec<u8>>> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if entry.path().is_file() {
            let name = entry.file_name().to_string_lossy().into_owned();
            files.insert(name, fs::read(entry.path())?);
        }
    }
    Ok(files)
}

/// Bundles a scenario with the sibling files whose quoted names appear in its text.
fn with_referenced_files(bytes: &[u8], siblings: &BTreeMap<String, Vec<u8>>) -> Input {
    let text = String::from_utf8_lossy(bytes);
    let mut files = BTreeMap::new();
    for (file, content) in siblings {
        if text.contains(&format!("\"{file}\"")) {
            files.insert(file.clone(), content.clone());
        }
    }

    Input {
        text: bytes.to_vec(),
        files,
    }
}
