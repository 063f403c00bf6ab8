//! Tracks nodes with reported errors so the next deserialization pass can skip them.

use std::collections::BTreeMap;

use super::read_error::PathStep;

/// A trie of paths for the deserializer to skip. It mirrors the document tree but contains only the
/// branches that lead to errors.
#[derive(Debug, Default)]
pub(super) struct SkipSet {
    /// Whether to skip this node and its entire subtree.
    is_skipped: bool,
    /// The likely correction if this node's key is misspelled.
    intended_key: Option<&'static str>,
    /// Skip sets for this node's children, keyed by child index.
    children: BTreeMap<usize, SkipSet>,
}

/// A table entry or array element that the deserializer skips entirely.
pub(super) struct SkippedChild {
    pub(super) index: usize,
    /// The likely correction if the entry's key is misspelled.
    pub(super) intended_key: Option<&'static str>,
}

impl SkipSet {
    /// Returns the skip set for the child at `index`, which may be empty.
    pub(super) fn child(&self, index: usize) -> &SkipSet {
        static EMPTY: SkipSet = SkipSet {
            is_skipped: false,
            intended_key: None,
            children: BTreeMap::new(),
        };
        self.children.get(&index).unwrap_or(&EMPTY)
    }

    /// Returns the skip set for the node at `path`, which may be empty.
    pub(super) fn descendant(&self, path: &[PathStep]) -> &SkipSet {
        let mut skipped = self;
        for step in path {
            skipped = skipped.child(step.index);
        }
        skipped
    }

    /// Returns `true` if the child at `index` is skipped entirely.
    pub(super) fn skips_child(&self, index: usize) -> bool {
        self.child(index).is_skipped
    }

    /// Returns `true` if at least one descendant is skipped, at any depth.
    pub(super) fn skips_descendants(&self) -> bool {
        !self.children.is_empty()
    }

    /// Iterates over the direct children that are skipped entirely.
    pub(super) fn skipped_children(&self) -> impl Iterator<Item = SkippedChild> {
        self.children
            .iter()
            .filter(|(_, child)| child.is_skipped)
            .map(|(&index, child)| SkippedChild {
                index,
                intended_key: child.intended_key,
            })
    }

    /// Marks the node at `path` as skipped. Returns `false` if it was already marked.
    pub(super) fn insert(&mut self, path: &[PathStep], intended_key: Option<&'static str>) -> bool {
        let mut skipped = self;
        for step in path {
            skipped = skipped.children.entry(step.index).or_default();
        }

        let is_new = !skipped.is_skipped;
        skipped.is_skipped = true;
        skipped.intended_key = intended_key;
        is_new
    }
}
