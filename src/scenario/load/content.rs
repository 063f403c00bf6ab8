//! Identifies a scenario by its content, so that finished trials can be reused.

use std::cell::RefCell;
use std::collections::BTreeMap;

use sha2::{Digest, Sha256};

use edgelag_base::SourceFile;
use edgelag_model::case::Case;

use crate::text::Files;

/// A hash of the merged text without comments, and of the files that it names. Scenarios with the
/// same hash have the same cases.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ContentHash(pub [u8; 32]);

impl ContentHash {
    /// Tells apart cases that differ only in their label.
    pub(super) fn with_label(self, label: &str) -> ContentHash {
        let hash = Sha256::new_with_prefix(self.0).chain_update(label);
        ContentHash(hash.finalize().into())
    }

    /// The hash of several scenarios in this order.
    pub(super) fn combine(parts: &[ContentHash]) -> ContentHash {
        let mut hash = Sha256::new();
        for ContentHash(part) in parts {
            hash.update(part);
        }
        ContentHash(hash.finalize().into())
    }
}

/// Opens the files that a scenario names, and remembers them for their hashes.
pub(super) struct FileHashes<'f> {
    files: &'f Files<'f>,
    /// In a cell, because [`Files`] are called through a shared reference.
    opened: RefCell<BTreeMap<String, SourceFile>>,
}

impl<'f> FileHashes<'f> {
    pub(super) fn new(files: &'f Files<'f>) -> FileHashes<'f> {
        FileHashes {
            files,
            opened: RefCell::default(),
        }
    }

    /// Opens a file, as [`Files`] does. If a name is opened again, the first handle is returned, so
    /// that each file has a single hash.
    pub(super) fn open(&self, name: &str) -> Result<SourceFile, String> {
        let file = (self.files)(name)?;
        let mut opened = self.opened.borrow_mut();
        Ok(opened.entry(name.to_owned()).or_insert(file).clone())
    }

    /// Hashes the merged text, the opened files and the traces of the cases. The cases are resolved
    /// by now, so every file that they depend on has been opened.
    pub(super) fn content_hash(&self, merged: &str, cases: &[Case]) -> ContentHash {
        let mut hash = Sha256::new();
        update_length_prefixed(&mut hash, without_limits(merged).as_bytes());

        for (name, file) in self.opened.borrow().iter() {
            update_length_prefixed(&mut hash, name.as_bytes());
            update_length_prefixed(&mut hash, &file.sha256_as_read().unwrap_or_default());
        }

        for client_group in cases.iter().flat_map(|case| &case.client_groups) {
            if let Some(trace) = &client_group.trace {
                update_length_prefixed(&mut hash, &trace.counts.fingerprint.to_le_bytes());
            }
        }
        ContentHash(hash.finalize().into())
    }
}

/// Hashes the length, too, so that moving bytes from one part to the next changes the hash.
fn update_length_prefixed(hash: &mut Sha256, part: &[u8]) {
    hash.update((part.len() as u64).to_le_bytes());
    hash.update(part);
}

/// The merged text without the table `limits`. Limits decide whether a trial may finish, but they
/// do not change its results.
fn without_limits(merged: &str) -> String {
    let Ok(mut scenario) = merged.parse::<toml::Table>() else {
        return merged.to_owned();
    };
    scenario.remove("limits");
    scenario.to_string()
}
