//! A set of keys with the rank of each key.

use super::KeyId;

/// A subset of the keys of a namespace: one bit per key and, for each 64 keys, the number of
/// earlier members (a rank directory as in Jacobson, Space-efficient static trees and graphs, FOCS
/// 1989). A million keys need a quarter of a megabyte, which fits into the faster processor caches.
#[derive(Clone, Debug, Default)]
pub struct KeySet {
    words: Vec<Word>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Word {
    bits: u64,
    members_before: u32,
}

impl KeySet {
    /// Contains the keys below `count` for which `is_member` returns true.
    pub fn new(count: usize, is_member: impl Fn(KeyId) -> bool) -> KeySet {
        let mut members_before = 0;
        let mut words = Vec::with_capacity(count.div_ceil(64));
        for first in (0..count).step_by(64) {
            let last = (first + 64).min(count);
            let bits = (first..last).fold(0u64, |bits, key| {
                bits | u64::from(is_member(KeyId(key as u32))) << (key - first)
            });
            words.push(Word {
                bits,
                members_before,
            });
            members_before += bits.count_ones();
        }
        KeySet { words }
    }

    /// The number of keys in the set.
    pub fn count(&self) -> usize {
        self.words.last().map_or(0, |word| {
            (word.members_before + word.bits.count_ones()) as usize
        })
    }

    /// The rank of a key: the number of smaller keys in the set; `None` if the set does not contain
    /// the key.
    #[inline]
    pub fn rank(&self, key: KeyId) -> Option<usize> {
        let is_member = self.words[key.index() / 64].bits >> (key.0 % 64) & 1 == 1;
        is_member.then(|| self.rank_below(key))
    }

    /// The rank of a key, or 0 if the set does not contain it, without a branch. For prefetching.
    #[inline]
    pub fn rank_or_zero(&self, key: KeyId) -> usize {
        let is_member = self.words[key.index() / 64].bits >> (key.0 % 64) & 1;
        self.rank_below(key) * is_member as usize
    }

    /// The number of smaller keys in the set, whether or not it contains this key.
    #[inline]
    pub fn rank_below(&self, key: KeyId) -> usize {
        let word = self.words[key.index() / 64];
        let lower = word.bits & ((1u64 << (key.0 % 64)) - 1);
        word.members_before as usize + lower.count_ones() as usize
    }
}
