//! A set of keys that numbers its members without gaps, so that a dense array can hold their state.

use super::KeyId;

const KEYS_PER_BLOCK: usize = u64::BITS as usize;

/// A set has at most this many blocks for each member, so its memory follows the members.
const BLOCKS_PER_MEMBER: usize = 16;

/// A subset of the keys of a namespace: one bit per key and, for each 64 keys, the number of
/// earlier members (a rank directory as in Jacobson, Space-efficient static trees and graphs, FOCS
/// 1989). A million keys need a quarter of a megabyte, which fits into the faster processor caches.
///
/// The *rank* of a key is the number of smaller keys in the set.
#[derive(Clone, Debug, Default)]
pub struct KeySet {
    blocks: Vec<RankBlock>,
    /// The number of members in the blocks.
    in_blocks: usize,
    /// The members after the last block, in ascending order.
    overflow: Vec<KeyId>,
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
    /// The set of these keys, which must ascend.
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

    /// The number of keys in the set.
    pub fn count(&self) -> usize {
        self.in_blocks + self.overflow.len()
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

    /// The rank of a key, or 0 if the set does not contain it. Within the blocks it needs no
    /// branch, which suits prefetching.
    #[inline]
    pub fn rank_or_zero(&self, key: KeyId) -> usize {
        self.rank_below(key) * usize::from(self.contains(key))
    }

    /// The number of smaller keys in the set, whether or not it contains this key.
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

/// The mask of a key in [`RankBlock::members`].
#[inline]
fn bit_mask(key: KeyId) -> u64 {
    1 << (key.index() % KEYS_PER_BLOCK)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The cubes are dense at first, and then too scattered for blocks.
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
