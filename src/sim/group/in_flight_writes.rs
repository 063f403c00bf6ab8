//! Writes in progress: the replica that orders writes has accepted them, and they can still take
//! effect.

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, Version};

use crate::group::terms::Term;

/// For each term and key, the versions in progress. The replica that orders writes may not have
/// stored them yet.
#[derive(Default)]
pub(crate) struct InFlightWrites(FxHashMap<(Term, KeyId), Vec<Version>>);

impl InFlightWrites {
    /// Adds a write that begins.
    pub(crate) fn insert(&mut self, term: Term, key: KeyId, version: Version) {
        self.0.entry((term, key)).or_default().push(version);
    }

    /// Removes a write whose exchange has ended. It has taken effect, or never will.
    pub(crate) fn remove(&mut self, term: Term, key: KeyId, version: Version) {
        if let Some(versions) = self.0.get_mut(&(term, key)) {
            versions.retain(|&other| other != version);
            if versions.is_empty() {
                self.0.remove(&(term, key));
            }
        }
    }

    /// The newest of a key's versions in progress.
    pub(crate) fn newest(&self, term: Term, key: KeyId) -> Option<Version> {
        self.0.get(&(term, key))?.iter().copied().max()
    }
}
