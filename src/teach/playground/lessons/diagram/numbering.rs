//! Gives a write the same version number under all of a lesson's settings.
//!
//! The simulator's own numbers differ between settings. A shorter TTL needs less traffic before the
//! trial starts, and a write that fails may take no number.

use std::collections::BTreeMap;

use edgelag_base::{Time, Version};
use edgelag_sim::Record;

/// Numbers a key's writes in the order in which they started.
pub(super) struct Numbering {
    /// The number of the key's initial value.
    initial: i64,
    numbers: BTreeMap<Version, i64>,
}

impl Numbering {
    /// Numbers the `writes`, which are in start order, so that the last one before `time` is `last`.
    pub(super) fn new(writes: &[&Record], time: Time, last: u32) -> Numbering {
        let earlier = writes.partition_point(|write| write.started_at < time);
        let initial = i64::from(last) - i64::try_from(earlier).expect("they fit in memory");

        let numbers = (initial + 1..)
            .zip(writes)
            .filter_map(|(number, write)| Some((write.known_version()?, number)));
        Numbering {
            initial,
            numbers: numbers.collect(),
        }
    }

    pub(super) fn label(&self, version: Version) -> String {
        format!("v{}", self.numbers.get(&version).unwrap_or(&self.initial))
    }
}
