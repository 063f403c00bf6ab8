//! A set of keys that numbers its members without gaps, so that a dense array can hold their state.

use super::KeyId;

const KEYS_PER_BLOCK: usize = u64::BITS as usize;

/// A subset of the keys of a namespace: one bit per key and, for each 64 keys, the number of
/// earlier members (a rank directory as in Jacobson, Space-efficient static trees and graphs, FOCS
/// 1989). A million keys need a quarter of a megabyte, which fits into the faster processor caches.
///
/// The *rank* of a key is the number of smaller keys in the set.
#[derive(Clone, Debug, Default)]
pub struct KeySet {
    blocks: Vec<RankBlock>,
}

/// [`KEYS_PER_BLOCK`] successive keys.
#[derive(Clone, Copy, Debug, Default)]
struct RankBlock {
    /// Bit `i` is set if the block's key `i` is a member.
    members: u64,
    /// The number of members in all earlier blocks.
    members_before: u32,
}

impl KeySet {
    /// The set of the keys below `key_count` for which `is_member` returns true.
    pub fn new(key_count: usize, is_member: impl Fn(KeyId) -> bool) -> KeySet {
        let mut blocks = Vec::with_capacity(key_count.div_ceil(KEYS_PER_BLOCK));
        let mut members_before = 0;

        for first in (0..key_count).step_by(KEYS_PER_BLOCK) {
            let end = (first + KEYS_PER_BLOCK).min(key_count);
            let mut members = 0;
            for key in first..end {
                members |= u64::from(is_member(KeyId(key as u32))) << (key - first);
            }

            blocks.push(RankBlock {
                members,
                members_before,
            });
            members_before += members.count_ones();
        }

        KeySet { blocks }
    }

    /// The number of keys in the set.
    pub fn count(&self) -> usize {
        match self.blocks.last() {
            Some(last) => (last.members_before + last.members.count_ones()) as usize,
            None => 0,
        }
    }

    /// The rank of a key; `None` if the set does not contain it.
    #[inline]
    pub fn rank(&self, key: KeyId) -> Option<usize> {
        if self.contains(key) {
            Some(self.rank_below(key))
        } else {
            None
        }
    }

    /// The rank of a key, or 0 if the set does not contain it. It needs no branch, which suits
    /// prefetching.
    #[inline]
    pub fn rank_or_zero(&self, key: KeyId) -> usize {
        self.rank_below(key) * usize::from(self.contains(key))
    }

    /// The number of smaller keys in the set, whether or not it contains this key.
    #[inline]
    pub fn rank_below(&self, key: KeyId) -> usize {
        let block = self.block_of(key);
        let smaller_in_block = block.members & (bit_of(key) - 1);
        block.members_before as usize + smaller_in_block.count_ones() as usize
    }

    #[inline]
    fn contains(&self, key: KeyId) -> bool {
        self.block_of(key).members & bit_of(key) != 0
    }

    #[inline]
    fn block_of(&self, key: KeyId) -> RankBlock {
        self.blocks[key.index() / KEYS_PER_BLOCK]
    }
}

/// The mask of a key in [`RankBlock::members`].
#[inline]
fn bit_of(key: KeyId) -> u64 {
    1 << (key.index() % KEYS_PER_BLOCK)
}
