//! Tracks writes that can still take effect after being accepted by the key's owner, the replica
//! that orders its writes.

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, Version};

use crate::group::terms::Term;

/// In-flight versions by term and key. The owner may not have stored them yet.
#[derive(Default)]
pub(crate) struct InFlightWrites(FxHashMap<(Term, KeyId), Vec<Version>>);

impl InFlightWrites {
    pub(crate) fn insert(&mut self, term: Term, key: KeyId, version: Version) {
        self.0.entry((term, key)).or_default().push(version);
    }

    /// Removes a write once its replica op ends. By then, the write has either taken effect or
    /// never will.
    pub(crate) fn remove(&mut self, term: Term, key: KeyId, version: Version) {
        if let Some(versions) = self.0.get_mut(&(term, key)) {
            versions.retain(|&other| other != version);
            if versions.is_empty() {
                self.0.remove(&(term, key));
            }
        }
    }

    /// Returns the newest in-flight version of `key` in `term`.
    pub(crate) fn newest(&self, term: Term, key: KeyId) -> Option<Version> {
        self.0.get(&(term, key))?.iter().copied().max()
    }
}
