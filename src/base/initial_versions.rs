//! The versions that keys have before their first write.

use super::{KeyId, Probability, RngStream, Version};

/// The stream for the size of a key is labeled with the 32 bits of the key. The stream that
/// decides whether the key exists has this bit set in addition, so that the two are independent.
const EXISTENCE_STREAM: u64 = 1 << 32;

/// Which keys of a namespace exist when a trial begins. It is drawn on demand, so it takes no
/// memory for a key.
#[derive(Clone, Copy, Debug)]
pub struct InitialVersions {
    /// The share of the keys that exist.
    pub existing: Probability,
    /// The random stream of the namespace.
    pub rng_stream: RngStream,
}

impl InitialVersions {
    /// The version of a key, which is always the same: number 0, with or without a value.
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
