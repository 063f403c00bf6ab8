//! Maps a sparse set of keys to consecutive indices so that per-key state fits in a dense array.
//! For example, keys 3, 70, and 900 map to 0, 1, and 2.

use super::KeyId;

const KEYS_PER_BLOCK: usize = u64::BITS as usize;

/// Caps the bitmap size so that memory scales with the member count rather than the highest key.
const BLOCKS_PER_MEMBER: usize = 16;

/// A set of keys with fast rank queries. A key's *rank* is the number of members smaller than it.
///
/// The set is a bitmap with a running member count every 64 keys (the rank directory from Jacobson,
/// "Space-efficient static trees and graphs," FOCS 1989). Covering a million key IDs takes 250 KB,
/// small enough to stay in a fast CPU cache.
#[derive(Clone, Debug, Default)]
pub struct KeySet {
    blocks: Vec<RankBlock>,
    /// The number of members stored in `blocks`.
    in_blocks: usize,
    /// A sorted list of the members past the last block.
    overflow: Vec<KeyId>,
}

/// The bitmap word and running count for [`KEYS_PER_BLOCK`] consecutive keys.
#[derive(Clone, Copy, Debug, Default)]
struct RankBlock {
    /// Bit `i` is set if the block's key `i` is a member.
    members: u64,
    /// The number of members in all earlier blocks.
    members_before: u32,
}

impl KeySet {
    /// Builds a set from `members`, which must be in strictly ascending order.
    pub fn new(members: &[KeyId]) -> KeySet {
        let end = members.last().map_or(0, |last| last.index() + 1);
        let block_count = end
            .div_ceil(KEYS_PER_BLOCK)
            .min(members.len().saturating_mul(BLOCKS_PER_MEMBER));
        let in_blocks = members.partition_point(|key| key.index() / KEYS_PER_BLOCK < block_count);

        let mut blocks = vec![RankBlock::default(); block_count];
        for &key in &members[..in_blocks] {
            blocks[key.index() / KEYS_PER_BLOCK].members |= bit_mask(key);
        }
        let mut members_before = 0;
        for block in &mut blocks {
            block.members_before = members_before;
            members_before += block.members.count_ones();
        }

        KeySet {
            blocks,
            in_blocks,
            overflow: members[in_blocks..].to_vec(),
        }
    }

    /// Returns the number of keys in the set.
    pub fn count(&self) -> usize {
        self.in_blocks + self.overflow.len()
    }

    /// Returns `key`'s rank, or `None` if it isn't a member.
    #[inline]
    pub fn rank(&self, key: KeyId) -> Option<usize> {
        if self.contains(key) {
            Some(self.rank_below(key))
        } else {
            None
        }
    }

    /// Returns `key`'s rank, or 0 if it isn't a member. This is branchless for keys that the bitmap
    /// covers, so it works well for prefetching.
    #[inline]
    pub fn rank_or_zero(&self, key: KeyId) -> usize {
        self.rank_below(key) * usize::from(self.contains(key))
    }

    /// Counts the members smaller than `key`, which doesn't have to be a member itself.
    #[inline]
    pub fn rank_below(&self, key: KeyId) -> usize {
        let Some(block) = self.block_for(key) else {
            return self.in_blocks + self.overflow.partition_point(|&member| member < key);
        };
        let smaller_in_block = block.members & (bit_mask(key) - 1);
        block.members_before as usize + smaller_in_block.count_ones() as usize
    }

    #[inline]
    fn contains(&self, key: KeyId) -> bool {
        match self.block_for(key) {
            Some(block) => block.members & bit_mask(key) != 0,
            None => self.overflow.binary_search(&key).is_ok(),
        }
    }

    #[inline]
    fn block_for(&self, key: KeyId) -> Option<&RankBlock> {
        self.blocks.get(key.index() / KEYS_PER_BLOCK)
    }
}

/// Returns the mask that selects `key` in [`RankBlock::members`].
#[inline]
fn bit_mask(key: KeyId) -> u64 {
    1 << (key.index() % KEYS_PER_BLOCK)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks that each member's rank is its index in sorted order. The keys are perfect cubes,
    /// which start dense and thin out, so they exercise both the bitmap and the overflow list.
    #[test]
    fn rank_matches_sorted_position() {
        let cubes: Vec<KeyId> = (0..400).map(|root| KeyId(root * root * root)).collect();
        let set = KeySet::new(&cubes);
        assert!(set.in_blocks > 0 && !set.overflow.is_empty());
        assert_eq!(set.count(), cubes.len());

        for (position, &key) in cubes.iter().enumerate().skip(1) {
            let next = KeyId(key.0 + 1);
            assert_eq!(set.rank(key), Some(position));
            assert_eq!((set.rank(next), set.rank_below(next)), (None, position + 1));
        }
    }
}
