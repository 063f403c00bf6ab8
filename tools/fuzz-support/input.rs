//! Packs a scenario, its overrides, and its data files into the single byte string that libFuzzer
//! works with.

use std::collections::BTreeMap;

/// Prefix for a TOML comment that is treated as a `--set` flag.
const SETTING_PREFIX: &str = "# --set ";
/// Prefix for a separator line. The rest of the line is a file name, and the following lines are
/// its contents.
const FILE_PREFIX: &str = "# --file ";

/// A fuzz input: the scenario text and data files that `edgelag check` would read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Input {
    pub text: Vec<u8>,
    /// The scenario's sibling files, keyed by name.
    pub files: BTreeMap<String, Vec<u8>>,
}

impl Input {
    /// Decodes the format written by [`Input::to_bytes`]. Every byte string is valid.
    pub fn from_bytes(bytes: &[u8]) -> Input {
        let mut input = Input::default();
        let mut section = &mut input.text;
        for line in bytes.split_inclusive(|&byte| byte == b'\n') {
            if let Some(name) = line.strip_prefix(FILE_PREFIX.as_bytes()) {
                // Drop the newline that `to_bytes` writes before each separator.
                section.pop();
                let name = String::from_utf8_lossy(name.trim_ascii_end()).into_owned();
                section = input.files.entry(name).or_default();
            } else {
                section.extend_from_slice(line);
            }
        }
        input
    }

    /// Encodes the input as the scenario text followed by one section per file.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = self.text.clone();
        for (name, content) in &self.files {
            bytes.extend(format!("\n{FILE_PREFIX}{name}\n").bytes());
            bytes.extend_from_slice(content);
        }
        bytes
    }

    /// Appends a `--set` override to the scenario text as a comment.
    pub(crate) fn add_setting(&mut self, setting: &str) {
        let comment = format!("\n{SETTING_PREFIX}{}", setting.replace('\n', " "));
        self.text.extend(comment.bytes());
    }

    pub(crate) fn settings(&self) -> Vec<String> {
        String::from_utf8_lossy(&self.text)
            .lines()
            .filter_map(|line| line.strip_prefix(SETTING_PREFIX))
            .map(str::to_owned)
            .collect()
    }

    /// Parses the scenario text, returning `None` if it isn't valid TOML.
    pub(crate) fn parse_toml(&self) -> Option<toml::Table> {
        std::str::from_utf8(&self.text).ok()?.parse().ok()
    }
}
