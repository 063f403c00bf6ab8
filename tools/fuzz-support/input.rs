//! A scenario with its settings and files, and its encoding as a single libFuzzer input.

use std::collections::BTreeMap;

/// Starts a comment that acts like a `--set` flag.
const SETTING_PREFIX: &str = "# --set ";
/// Starts a line that names a file. The file's content follows.
const FILE_PREFIX: &str = "# --file ";

/// The input of `edgelag check`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Input {
    pub text: Vec<u8>,
    /// Files in the folder of the scenario.
    pub files: BTreeMap<String, Vec<u8>>,
}

impl Input {
    /// The inverse of [`Input::to_bytes`]. Accepts any bytes.
    pub fn from_bytes(bytes: &[u8]) -> Input {
        let mut input = Input::default();
        let mut section = &mut input.text;
        for line in bytes.split_inclusive(|&byte| byte == b'\n') {
            if let Some(name) = line.strip_prefix(FILE_PREFIX.as_bytes()) {
                // The preceding line break belongs to the separator.
                section.pop();
                let name = String::from_utf8_lossy(name.trim_ascii_end()).into_owned();
                section = input.files.entry(name).or_default();
            } else {
                section.extend_from_slice(line);
            }
        }
        input
    }

    /// The scenario, followed by its files.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = self.text.clone();
        for (name, content) in &self.files {
            bytes.extend(format!("\n{FILE_PREFIX}{name}\n").bytes());
            bytes.extend_from_slice(content);
        }
        bytes
    }

    /// Adds an assignment in the syntax of `--set`.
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

    /// `None` if the scenario is not valid TOML.
    pub(crate) fn parse_toml(&self) -> Option<toml::Table> {
        std::str::from_utf8(&self.text).ok()?.parse().ok()
    }
}
