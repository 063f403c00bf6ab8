//! Fuzzer inputs: a scenario, its settings, and the files that it names.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use edgelag_scenario::presets;

/// The checkout.
pub(crate) const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// The input of `edgelag check`.
#[derive(Clone, Debug)]
pub(crate) struct Input {
    pub(crate) name: String,
    pub(crate) text: Vec<u8>,
    /// Assignments as for `--set`.
    pub(crate) settings: Vec<String>,
    /// Files in the folder of the scenario.
    pub(crate) files: BTreeMap<String, Vec<u8>>,
}

/// Prefix of comments that add a setting to a scenario of the corpus.
const SETTING: &str = "# --set ";

/// All inputs that once triggered a defect, and the scenarios of this repository.
pub(crate) fn read_corpus() -> Vec<Input> {
    let root = Path::new(ROOT);
    let mut inputs = read_folder(&root.join("tools/fuzz/corpus"));
    inputs.extend(read_folder(&root.join("scenarios")));
    inputs.extend(presets().iter().map(|preset| Input {
        name: preset.name.to_owned(),
        text: preset.text.as_bytes().to_vec(),
        settings: Vec::new(),
        files: BTreeMap::new(),
    }));
    inputs
}

fn read_folder(folder: &Path) -> Vec<Input> {
    let entries =
        fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let mut paths: Vec<PathBuf> = entries
        .filter_map(|entry| Some(entry.ok()?.path()))
        .collect();
    paths.sort();
    let is_scenario = |path: &Path| {
        path.extension()
            .is_some_and(|extension| extension == "toml")
    };
    let name = |path: &Path| {
        path.file_name()
            .unwrap_or_default()
            .to_string_lossy()
            .into_owned()
    };
    let read =
        |path: &Path| fs::read(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    let files: BTreeMap<String, Vec<u8>> = paths
        .iter()
        .filter(|path| path.is_file())
        .map(|path| (name(path), read(path)))
        .collect();
    let scenarios = paths.iter().filter(|path| is_scenario(path));
    let input = |path: &PathBuf| {
        let text = read(path);
        let lines = String::from_utf8_lossy(&text).into_owned();
        let settings = lines
            .lines()
            .filter_map(|line| line.strip_prefix(SETTING))
            .map(str::to_owned)
            .collect();
        // Include only files that the scenario names.
        let named = files
            .iter()
            .filter(|(name, _)| lines.contains(&format!("\"{name}\"")));
        let files = named
            .map(|(name, bytes)| (name.clone(), bytes.clone()))
            .collect();
        Input {
            name: name(path),
            text,
            settings,
            files,
        }
    };
    scenarios.map(input).collect()
}

impl Input {
    /// Writes the input to a folder for inspection, or for copying into the corpus. Returns the
    /// folder.
    pub(crate) fn save(&self) -> String {
        let mut text = self.text.clone();
        for setting in &self.settings {
            text.extend_from_slice(format!("\n{SETTING}{}", setting.replace('\n', " ")).as_bytes());
        }
        let mut hash = std::hash::DefaultHasher::new();
        std::hash::Hash::hash(&text, &mut hash);
        let name = format!("{:016x}", std::hash::Hasher::finish(&hash));
        let folder = Path::new(ROOT).join("target/fuzz").join(name);
        let written = fs::create_dir_all(&folder)
            .and_then(|()| fs::write(folder.join("scenario.toml"), text))
            .and_then(|()| {
                self.files
                    .iter()
                    .try_for_each(|(name, bytes)| fs::write(folder.join(name), bytes))
            });
        match written {
            Ok(()) => folder.display().to_string(),
            Err(error) => format!("not saved: {error}"),
        }
    }
}
