//! Records a scenario's input files in `run.json` so that the run can be reproduced.
//!
//! Small text files are embedded. Other files are referenced by path and hash.

use std::io;

use serde::{Deserialize, Serialize};

use edgelag_base::SourceFile;

/// An input file referenced by a scenario.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ScenarioInput {
    /// The scenario that references this file. Set only when a run compares several scenarios.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variant: Option<String>,
    /// The file name as written in the scenario.
    pub name: String,
    /// The embedded text or file reference needed to reproduce the run.
    #[serde(flatten)]
    pub content: InputContent,
}

/// An input file's contents, stored inline or by reference.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum InputContent {
    /// A small text file, embedded in full.
    Text(String),
    /// A reference to a file that is binary or too large to embed in `run.json`.
    File {
        /// The file's path, either absolute or relative to the original command's working
        /// directory.
        path: String,
        /// The file's hex-encoded SHA-256 digest.
        sha256: String,
    },
}

/// The size limit for embedded files.
const MAX_INLINE_BYTES: u64 = 64 << 10;

impl InputContent {
    /// Embeds `file` if it is valid UTF-8 and at most 64 KiB. Otherwise, records its path and hash.
    ///
    /// # Errors
    /// Fails if the file can't be read.
    pub fn new(path: &str, file: &SourceFile) -> io::Result<InputContent> {
        if let Some(bytes) = file.read_up_to(MAX_INLINE_BYTES)?
            && let Ok(text) = String::from_utf8(bytes)
        {
            return Ok(InputContent::Text(text));
        }

        let sha256 = match file.sha256_as_read() {
            Some(sha256) => sha256,
            None => file.sha256()?,
        };
        Ok(InputContent::File {
            path: path.to_owned(),
            sha256: to_hex(sha256),
        })
    }

    /// Checks `file` against the recorded hash. Always returns `true` for embedded text.
    ///
    /// # Errors
    /// Fails if the file can't be read.
    pub fn matches(&self, file: &SourceFile) -> io::Result<bool> {
        match self {
            InputContent::Text(_) => Ok(true),
            InputContent::File { sha256, .. } => Ok(to_hex(file.sha256()?) == *sha256),
        }
    }
}

pub(crate) fn to_hex(hash: [u8; 32]) -> String {
    hash.iter().map(|byte| format!("{byte:02x}")).collect()
}
