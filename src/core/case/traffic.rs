//! The arrivals of clients.

use crate::base::{KeyId, LocationIx, Time};
use crate::model::workload::{ArrivalProcess, Mix, OpKind};

/// The arrivals of a population, or of a flash crowd, at one location.
#[derive(Clone, Debug)]
pub struct Stream {
    /// Their location.
    pub location: LocationIx,
    /// The arrival process.
    pub process: ArrivalProcess,
    /// Mean number per second until the horizon.
    pub per_second: f64,
    /// Mix of operations.
    pub mix: Mix,
    /// The flash crowd, if they belong to one.
    pub crowd: Option<FlashCrowd>,
}

impl Stream {
    pub fn new(location: LocationIx, process: ArrivalProcess, mix: Mix, horizon: Time) -> Stream {
        Stream {
            location,
            per_second: process.per_second(horizon),
            process,
            mix,
            crowd: None,
        }
    }

    /// The only key that they use; any key if `None`.
    pub fn key(&self) -> Option<KeyId> {
        self.crowd.as_ref().map(|crowd| crowd.key)
    }

    /// Mean reads per second, without those of updates.
    pub fn reads_per_second(&self) -> f64 {
        self.per_second * self.mix.share(OpKind::Read)
    }

    /// Mean reads per second, including those of updates.
    pub fn gets_per_second(&self) -> f64 {
        self.per_second * (self.mix.share(OpKind::Read) + self.mix.share(OpKind::Update))
    }

    /// Mean writes, updates and deletes per second.
    pub fn writes_per_second(&self) -> f64 {
        self.per_second * self.mix.share_of_writes()
    }
}

/// A flash crowd.
#[derive(Clone, Debug)]
pub struct FlashCrowd {
    /// Its name.
    pub name: String,
    /// The key that it reads.
    pub key: KeyId,
}
