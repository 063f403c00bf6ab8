//! Detects result files that were modified after edgelag wrote them, using checksums stored in
//! `run.json`.

use std::io::{self, Read};

use serde_json::{Map, Value};
use sha2::{Digest, Sha256};

use crate::contents::ResultFile;
use crate::files::scenario_input::to_hex;

/// The manifest field that maps file names to SHA-256 digests.
const KEY: &str = "sha256";

/// SHA-256 checksums for a results directory, keyed by file name.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Checksums(Map<String, Value>);

impl Checksums {
    /// Reads the checksums from `manifest`. Returns an empty set if it has none.
    pub fn from_manifest(manifest: &Value) -> Checksums {
        Checksums(manifest[KEY].as_object().cloned().unwrap_or_default())
    }

    /// Records a checksum for each file, replacing any previous entry with that name.
    pub fn add(&mut self, files: &[ResultFile]) {
        for (name, content) in files {
            let checksum = to_hex(Sha256::digest(content).into());
            self.0.insert(name.clone(), checksum.into());
        }
    }

    /// Keeps only the entries whose file name satisfies `keep`.
    pub fn retain(&mut self, keep: impl Fn(&str) -> bool) {
        self.0.retain(|name, _| keep(name));
    }

    /// Writes the checksums to `manifest`, replacing any already there.
    pub fn store_in(self, manifest: &mut Value) {
        manifest[KEY] = Value::Object(self.0);
    }

    /// Iterates over the checksummed file names.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// Returns whether `content` no longer matches the checksum recorded for `name`. A file with no
    /// checksum counts as unchanged.
    ///
    /// # Errors
    /// Fails if reading `content` fails.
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
