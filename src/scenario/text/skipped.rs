//! The parts of a tree that are already reported as errors, and that the deserializer skips.

use std::collections::BTreeMap;

use super::read_error::PathStep;

/// Which parts of a node the deserializer skips. This is a tree with the same shape as the
/// document, but it has only the branches that lead to errors.
#[derive(Debug, Default)]
pub(super) struct SkipSet {
    /// Whether the whole node is skipped.
    is_skipped: bool,
    /// If the key of the node is misspelt, the known key that it probably stands for.
    intended_key: Option<&'static str>,
    /// What to skip of the node's entries or elements, by their index.
    children: BTreeMap<usize, SkipSet>,
}

/// An entry or element that is skipped completely.
pub(super) struct SkippedChild {
    pub(super) index: usize,
    /// If its key is misspelt, the known key that it probably stands for.
    pub(super) intended_key: Option<&'static str>,
}

impl SkipSet {
    /// What to skip of the entry or element at `index`.
    pub(super) fn child(&self, index: usize) -> &SkipSet {
        static EMPTY: SkipSet = SkipSet {
            is_skipped: false,
            intended_key: None,
            children: BTreeMap::new(),
        };
        self.children.get(&index).unwrap_or(&EMPTY)
    }

    /// What to skip of the node at `path`.
    pub(super) fn descendant(&self, path: &[PathStep]) -> &SkipSet {
        let mut skipped = self;
        for step in path {
            skipped = skipped.child(step.index);
        }
        skipped
    }

    /// Whether the entry or element at `index` is skipped completely.
    pub(super) fn skips_child(&self, index: usize) -> bool {
        self.child(index).is_skipped
    }

    /// Whether anything below the node is skipped, at any depth.
    pub(super) fn skips_descendants(&self) -> bool {
        !self.children.is_empty()
    }

    /// The entries or elements that are skipped completely.
    pub(super) fn skipped_children(&self) -> impl Iterator<Item = SkippedChild> {
        self.children
            .iter()
            .filter(|(_, child)| child.is_skipped)
            .map(|(&index, child)| SkippedChild {
                index,
                intended_key: child.intended_key,
            })
    }

    /// Skips the node at `path` from now on. Returns false if it was skipped already.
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
