//! A slab with typed IDs, so that indexing the wrong slab is a compile error.

use std::marker::PhantomData;
use std::ops::{Index, IndexMut};

use slab::Slab;

/// A slab of `T` indexed by `I`. Removing an item frees its ID for reuse.
pub(crate) struct IdSlab<I, T> {
    items: Slab<T>,
    ids: PhantomData<I>,
}

impl<I: From<usize> + Into<usize>, T> IdSlab<I, T> {
    #[inline]
    pub(crate) fn insert(&mut self, item: T) -> I {
        I::from(self.items.insert(item))
    }

    /// Removes and returns an item.
    ///
    /// # Panics
    /// Panics if `id` is not in the slab.
    #[inline]
    pub(crate) fn remove(&mut self, id: I) -> T {
        self.items.remove(id.into())
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (I, &T)> {
        self.items
            .iter()
            .map(|(index, item)| (I::from(index), item))
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = (I, &mut T)> {
        self.items
            .iter_mut()
            .map(|(index, item)| (I::from(index), item))
    }

    pub(crate) fn len(&self) -> usize {
        self.items.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.items.is_empty()
    }
}

impl<I: Into<usize>, T> Index<I> for IdSlab<I, T> {
    type Output = T;

    #[inline]
    fn index(&self, id: I) -> &T {
        &self.items[id.into()]
    }
}

impl<I: Into<usize>, T> IndexMut<I> for IdSlab<I, T> {
    #[inline]
    fn index_mut(&mut self, id: I) -> &mut T {
        &mut self.items[id.into()]
    }
}

impl<I, T> Default for IdSlab<I, T> {
    fn default() -> IdSlab<I, T> {
        IdSlab {
            items: Slab::new(),
            ids: PhantomData,
        }
    }
}
