//! Fuzzer inputs: a scenario, its settings, and the files that it names.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::{fs, io};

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

/// The scenarios of a folder, in the order of their names.
fn read_folder(folder: &Path) -> Vec<Input> {
    let files = read_files(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));

    let mut inputs = Vec::new();
    for (name, text) in &files {
        if Path::new(name).extension() == Some("toml".as_ref()) {
            inputs.push(Input::of_scenario(name, text, &files));
        }
    }
    inputs
}

/// The contents of the files in a folder, by name.
pub(crate) fn read_files(folder: &Path) -> io::Result<BTreeMap<String, Vec<u8>>> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if entry.path().is_file() {
            let name = entry.file_name().to_string_lossy().into_owned();
            files.insert(name, fs::read(entry.path())?);
        }
    }
    Ok(files)
}

impl Input {
    /// A scenario with the settings in its comments, and with those files of its folder that it
    /// names.
    fn of_scenario(name: &str, bytes: &[u8], folder: &BTreeMap<String, Vec<u8>>) -> Input {
        let text = String::from_utf8_lossy(bytes);
        let settings = text
            .lines()
            .filter_map(|line| line.strip_prefix(SETTING))
            .map(str::to_owned)
            .collect();

        let mut files = BTreeMap::new();
        for (file, content) in folder {
            if text.contains(&format!("\"{file}\"")) {
                files.insert(file.clone(), content.clone());
            }
        }

        Input {
            name: name.to_owned(),
            text: bytes.to_vec(),
            settings,
            files,
        }
    }

    /// Writes the input to a folder for inspection, or for copying into the corpus. Returns the
    /// folder, or why it is not saved.
    pub(crate) fn save(&self) -> String {
        match self.write() {
            Ok(folder) => folder.display().to_string(),
            Err(error) => format!("not saved: {error}"),
        }
    }

    fn write(&self) -> io::Result<PathBuf> {
        let mut text = self.text.clone();
        for setting in &self.settings {
            let comment = format!("\n{SETTING}{}", setting.replace('\n', " "));
            text.extend_from_slice(comment.as_bytes());
        }

        let mut hasher = DefaultHasher::new();
        text.hash(&mut hasher);
        let folder = Path::new(ROOT).join(format!("target/fuzz/{:016x}", hasher.finish()));

        fs::create_dir_all(&folder)?;
        fs::write(folder.join("scenario.toml"), text)?;
        for (name, bytes) in &self.files {
            fs::write(folder.join(name), bytes)?;
        }
        Ok(folder)
    }
}
