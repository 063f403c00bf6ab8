//! Random choices and damage that all kinds of input share.

use edgelag_core::base::Rng;
use rand::RngExt;

/// A random item of a list that is not empty.
pub(crate) fn one_of<'a, T>(list: &'a [T], rng: &mut Rng) -> &'a T {
    &list[rng.random_range(0..list.len())]
}

/// Changes, removes, duplicates and inserts bytes of a text.
pub(crate) fn damage_text(bytes: &mut Vec<u8>, rng: &mut Rng) {
    for _ in 0..rng.random_range(1..=5) {
        if bytes.is_empty() {
            return;
        }

        let start = rng.random_range(0..bytes.len());
        let end = (start + rng.random_range(0..200)).min(bytes.len());
        match rng.random_range(0..5) {
            0 => bytes[start] = rng.random(),
            1 => {
                bytes.drain(start..end);
            }
            2 => {
                let part = bytes[start..end].to_vec();
                bytes.splice(start..start, part);
            }
            3 => bytes.truncate(start),
            _ => {
                let sign = *one_of(b"\"'[]{}=#.,\n\r\t\\\0-+eE0", rng);
                bytes.insert(start, sign);
            }
        }
    }
}

/// Cuts, inserts, duplicates and changes bytes, often to the ends of their range.
pub(crate) fn damage_binary(bytes: &mut Vec<u8>, rng: &mut Rng) {
    for _ in 0..rng.random_range(1..4) {
        let start = rng.random_range(0..=bytes.len());
        match rng.random_range(0..4) {
            0 => bytes.truncate(start),
            1 => bytes.insert(start, rng.random()),
            2 => {
                let end = (start + 64).min(bytes.len());
                let part = bytes[start..end].to_vec();
                bytes.splice(start..start, part);
            }
            _ => {
                if let Some(byte) = bytes.get_mut(start) {
                    let values = [0, 1, 0x7F, 0x80, 0xFF, rng.random()];
                    *byte = *one_of(&values, rng);
                }
            }
        }
    }
}
