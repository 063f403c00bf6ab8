//! Decides which keys already exist before their first write.

use super::{KeyId, Probability, RngStream, Version};

/// A bit that is ORed into the 32-bit key ID to label the RNG substream that decides whether the
/// key exists. The key's size is drawn using the bare ID, so this bit keeps the two draws
/// independent.
const EXISTENCE_STREAM: u64 = 1 << 32;

/// The state of a namespace's keys at the start of a trial. Each key's state is drawn on demand, so
/// there is no per-key storage.
#[derive(Clone, Copy, Debug)]
pub struct InitialVersions {
    /// The fraction of keys that start out with a value.
    pub existing: Probability,
    /// The namespace's RNG stream.
    pub rng_stream: RngStream,
}

impl InitialVersions {
    /// Returns `key`'s version 0, which is either a value or a tombstone. Repeated calls return the
    /// same result.
    #[inline]
    pub fn get(self, key: KeyId) -> Version {
        if self.existing == Probability::ONE {
            return Version::present(0);
        }

        let label = u64::from(key.0) | EXISTENCE_STREAM;
        let draw = self.rng_stream.substream(label).bits();
        Version::new(0, !self.existing.occurs(draw))
    }
}
