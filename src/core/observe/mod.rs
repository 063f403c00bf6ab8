//! Measurements of one trial. All counts are integers, so sums do not depend on the order of
//! additions.

mod answers;
mod bins;
mod capacity;
mod fine_timeline;
mod hits;
mod location;
mod merge;
mod namespace;
mod sessions;
mod siblings;
mod site;
mod spread;
mod timeline;
mod visibility;

pub use answers::{AnswerKind, AnswerTally};
pub use bins::{AgeBins, Fraction, LogHistogram};
pub use capacity::BoundedCacheTally;
pub use fine_timeline::{Bucket, FaultPeriod, FineTimeline};
pub use hits::HitTally;
pub use location::{Judged, LocationTally, OpTally, TierTally, UpdateTally};
pub use merge::Merge;
use merge::merge_fields;
pub use namespace::{NamespaceTally, ReadOutcome};
pub use sessions::{GuaranteeTally, SessionTally, SessionTimes};
pub use siblings::SiblingTally;
pub use site::{SiteSlice, SiteTally};
pub use spread::{SpreadSample, SpreadWrite};
pub use timeline::{LocationSlice, Slice, Timeline};
pub use visibility::{PROPAGATION_SHARES, Propagation, Thresholds};

use serde::{Deserialize, Serialize};

/// All measurements of one trial.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Observations {
    /// Per namespace, in the order of the case.
    pub namespaces: Vec<NamespaceTally>,
    /// Per location: servers and link. Empty if no location has any.
    pub sites: Vec<Option<Box<SiteTally>>>,
    /// Sum of hashes of each operation's answer and completion time. Runs that differ in any of
    /// them differ here, independent of the order of execution.
    pub fingerprint: u64,
    /// Started operations and received messages, including those of probes.
    pub events: u64,
    /// Active times of faults, sorted by start.
    pub faults: Vec<FaultPeriod>,
}

impl Observations {
    /// The measurements in the format of `postcard`. Histograms have thousands of counts, so this
    /// belongs into an optimised package.
    pub fn to_bytes(&self) -> Vec<u8> {
        postcard::to_stdvec(self).expect("counts can be written into memory")
    }

    /// Reads what [`Observations::to_bytes`] has written; `None` if the bytes are invalid.
    pub fn from_bytes(bytes: &[u8]) -> Option<Observations> {
        postcard::from_bytes(bytes).ok()
    }

    /// Whether the dimensions match those of another trial, so that both can be combined. Data read
    /// from a file may be invalid.
    pub fn fits(&self, other: &Observations, faults: usize) -> bool {
        let sites = self
            .sites
            .iter()
            .zip(&other.sites)
            .all(|sites| match sites {
                (Some(own), Some(other)) => own.fits(other),
                (own, other) => own.is_none() && other.is_none(),
            });
        let namespaces = self.namespaces.iter().zip(&other.namespaces);
        self.namespaces.len() == other.namespaces.len()
            && namespaces.into_iter().all(|(own, other)| own.fits(other))
            && self.sites.len() == other.sites.len()
            && sites
            && self
                .faults
                .iter()
                .all(|period| usize::from(period.fault) < faults && period.from <= period.until)
    }

    /// Adds the measurements of another part of the same trial.
    pub fn merged(mut self, other: Observations) -> Observations {
        self.fingerprint = self.fingerprint.wrapping_add(other.fingerprint);
        self.events += other.events;
        self.sites.merge(&other.sites);
        self.namespaces.merge(&other.namespaces);
        self
    }
}
