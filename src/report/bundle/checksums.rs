//! The checksums in `run.json`. They show whether a file is still the one that edgelag wrote.

use std::io::{self, Read};

use serde_json::{Map, Value};
use sha2::{Digest, Sha256};

use crate::contents::ResultFile;
use crate::files::scenario_input::to_hex;

/// The key of the manifest that has the SHA-256 of each file, by name.
const KEY: &str = "sha256";

/// The checksums of the files of a results folder.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Checksums(Map<String, Value>);

impl Checksums {
    /// Those that a manifest has.
    pub fn from_manifest(manifest: &Value) -> Checksums {
        Checksums(manifest[KEY].as_object().cloned().unwrap_or_default())
    }

    /// Adds the checksums of new files, and replaces those of the same names.
    pub fn add(&mut self, files: &[ResultFile]) {
        for (name, content) in files {
            let checksum = to_hex(Sha256::digest(content).into());
            self.0.insert(name.clone(), checksum.into());
        }
    }

    /// Keeps only the checksums of the files for which `keep` is true.
    pub fn retain(&mut self, keep: impl Fn(&str) -> bool) {
        self.0.retain(|name, _| keep(name));
    }

    /// Stores them in a manifest.
    pub fn store_in(self, manifest: &mut Value) {
        manifest[KEY] = Value::Object(self.0);
    }

    /// The names of the files.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// Whether a file has a checksum, and its content has another one.
    ///
    /// # Errors
    /// The content cannot be read.
    pub fn has_changed(&self, name: &str, mut content: impl Read) -> io::Result<bool> {
        let Some(expected) = self.0.get(name) else {
            return Ok(false);
        };

        let mut hash = Sha256::new();
        let mut buffer = vec![0; 1 << 16];
        loop {
            match content.read(&mut buffer)? {
                0 => return Ok(*expected != to_hex(hash.finalize().into())),
                length => hash.update(&buffer[..length]),
            }
        }
    }
}
