//! Hashes a scenario's content to determine when completed trials can be reused.

use std::cell::RefCell;
use std::collections::BTreeMap;

use sha2::{Digest, Sha256};

use edgelag_base::SourceFile;
use edgelag_model::case::Case;

use crate::text::Files;

/// A SHA-256 hash of the merged scenario and the files it references. The hash ignores comments and
/// the `limits` table, so equal hashes imply equal cases apart from their limits.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ContentHash(pub [u8; 32]);

impl ContentHash {
    /// Mixes `label` into the hash to distinguish otherwise identical cases.
    pub(super) fn with_label(self, label: &str) -> ContentHash {
        let hash = Sha256::new_with_prefix(self.0).chain_update(label);
        ContentHash(hash.finalize().into())
    }

    /// Combines several scenario hashes into one. Order matters.
    pub(super) fn combine(parts: &[ContentHash]) -> ContentHash {
        let mut hash = Sha256::new();
        for ContentHash(part) in parts {
            hash.update(part);
        }
        ContentHash(hash.finalize().into())
    }
}

/// A file opener that tracks a scenario's dependencies so they can be hashed later.
pub(super) struct FileHashes<'f> {
    files: &'f Files<'f>,
    /// The files opened so far, in a `RefCell` because [`Files`] is called through a shared
    /// reference.
    opened: RefCell<BTreeMap<String, SourceFile>>,
}

impl<'f> FileHashes<'f> {
    pub(super) fn new(files: &'f Files<'f>) -> FileHashes<'f> {
        FileHashes {
            files,
            opened: RefCell::default(),
        }
    }

    /// Opens `name` through [`Files`]. Reopening a name returns the original handle, so each file
    /// has exactly one hash.
    pub(super) fn open(&self, name: &str) -> Result<SourceFile, String> {
        let file = (self.files)(name)?;
        let mut opened = self.opened.borrow_mut();
        Ok(opened.entry(name.to_owned()).or_insert(file).clone())
    }

    /// Hashes the merged TOML, every opened file, and each case's traces. Resolving `cases` has
    /// already opened all the files they depend on.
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

/// Feeds `part` to the hasher with a length prefix, so `("ab", "c")` and `("a", "bc")` hash
/// differently.
fn update_length_prefixed(hash: &mut Sha256, part: &[u8]) {
    hash.update((part.len() as u64).to_le_bytes());
    hash.update(part);
}

/// Strips the `limits` table from the merged TOML. Limits can abort a trial but never change its
/// results, so they don't belong in the hash.
fn without_limits(merged: &str) -> String {
    let Ok(mut scenario) = merged.parse::<toml::Table>() else {
        return merged.to_owned();
    };
    scenario.remove("limits");
    scenario.to_string()
}
