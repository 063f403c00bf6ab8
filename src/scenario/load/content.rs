//! Identifies a scenario by its content, so that finished trials can be reused.

use std::cell::RefCell;
use std::collections::BTreeMap;

use sha2::{Digest, Sha256};

use crate::text::Files;
use edgelag_core::base::SourceFile;
use edgelag_core::case::Case;

/// A hash of the merged text without comments, and of the files that it names. Scenarios with the
/// same hash have the same cases.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ContentHash(pub [u8; 32]);

/// Limits do not change the results of a trial, only whether it ends.
fn without_limits(merged: &str) -> String {
    let Ok(mut scenario) = merged.parse::<toml::Table>() else {
        return merged.to_owned();
    };
    scenario.remove("limits");
    scenario.to_string()
}

/// Collects the files that a scenario names, for their hashes.
pub(crate) struct FileHashes<'f> {
    files: &'f Files<'f>,
    opened: RefCell<BTreeMap<String, SourceFile>>,
}

impl<'f> FileHashes<'f> {
    pub(crate) fn new(files: &'f Files<'f>) -> FileHashes<'f> {
        FileHashes {
            files,
            opened: RefCell::default(),
        }
    }

    /// Opens a file.
    pub(crate) fn open(&self, name: &str) -> Result<SourceFile, String> {
        let file = (self.files)(name)?;
        Ok(self
            .opened
            .borrow_mut()
            .entry(name.to_owned())
            .or_insert(file)
            .clone())
    }

    /// The content of a scenario with this merged text and these cases, after all files have been
    /// read.
    pub(crate) fn content(self, merged: &str, cases: &[Case]) -> ContentHash {
        let mut hash = Sha256::new();
        let mut add = |part: &[u8]| {
            hash.update((part.len() as u64).to_le_bytes());
            hash.update(part);
        };
        add(without_limits(merged).as_bytes());
        for (name, file) in self.opened.into_inner() {
            add(name.as_bytes());
            add(&file.sha256_as_read().unwrap_or_default());
        }
        let traces = cases
            .iter()
            .flat_map(|case| &case.populations)
            .filter_map(|clients| clients.trace.as_ref());
        traces.for_each(|trace| add(&trace.counts.fingerprint.to_le_bytes()));
        ContentHash(hash.finalize().into())
    }
}
