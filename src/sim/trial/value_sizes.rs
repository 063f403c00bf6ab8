//! The sizes of a namespace's values.

use edgelag_base::{Bytes, KeyId, RngStream};
use edgelag_model::case::Namespace;

/// How many of the first keys, which are read most, have their sizes drawn in advance.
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
