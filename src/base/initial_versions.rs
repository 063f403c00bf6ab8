//! Decides which keys already exist before their first write.

use super::{KeyId, Probability, RngStream, Version};

/// Keeps a key's existence independent of its size by giving each a separate RNG substream. The
/// size substream is labeled with the bare 32-bit key ID, and the existence label also sets this
/// bit.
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
