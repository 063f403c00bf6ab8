//! Looks up value sizes by key, caching them for the hottest keys.

use edgelag_base::{Bytes, KeyId, RngStream};
use edgelag_model::case::Namespace;

/// The number of sizes to precompute, starting at key 0. Low-numbered keys get the most reads.
const PRECOMPUTED: usize = 1024;

pub(crate) struct ValueSizes<'a> {
    namespace: &'a Namespace,
    stream: RngStream,
    precomputed: Vec<Bytes>,
}

impl<'a> ValueSizes<'a> {
    pub(super) fn new(namespace: &'a Namespace, stream: RngStream) -> ValueSizes<'a> {
        let precomputed = (0..namespace.catalog.count().min(PRECOMPUTED))
            .map(KeyId::from_position)
            .map(|key| namespace.catalog.size(key, stream))
            .collect();
        ValueSizes {
            namespace,
            stream,
            precomputed,
        }
    }

    #[inline]
    pub(crate) fn get(&self, key: KeyId) -> Bytes {
        match self.precomputed.get(key.index()) {
            Some(&size) => size,
            None => self.namespace.catalog.size(key, self.stream),
        }
    }
}
