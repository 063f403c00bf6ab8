//! The files that a scenario names, as stored in `run.json`: small ones with their text, others by
//! path and hash.

use std::io;

use serde::{Deserialize, Serialize};

use edgelag_base::SourceFile;

/// A file that a scenario names.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ScenarioInput {
    /// The scenario that names it, if several scenarios are compared.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variant: Option<String>,
    /// Its name in the scenario.
    pub name: String,
    /// What is needed to repeat the run with the same file.
    #[serde(flatten)]
    pub content: InputContent,
}

/// The content of a file, or a reference to it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum InputContent {
    /// The whole text of a small file.
    Text(String),
    /// A file that is too large for `run.json`, or that is not text.
    File {
        /// The path, relative to the folder of the original command.
        path: String,
        /// The SHA-256 of the content, in hexadecimal digits.
        sha256: String,
    },
}

/// The maximum size of a file whose text is stored, in bytes.
const MAX_INLINE_BYTES: u64 = 64 << 10;

impl InputContent {
    /// Describes the file at `path`.
    ///
    /// # Errors
    /// The file cannot be read.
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

    /// Whether a file has the stored hash; true for a stored text.
    ///
    /// # Errors
    /// The file cannot be read.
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
