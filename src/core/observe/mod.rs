//! Measurements of one trial. All counts are integers, so sums do not depend on the order of
//! additions.
//!
//! A *tally* is a set of counts. Operations that begin before [`Time::ZERO`](crate::base::Time) are
//! not counted at all. Those of the warm-up appear only in timelines; all later ones are
//! *measured*.
//!
//! The `fits` methods check tallies that were read from a journal, which may be damaged or forged.
//! Code that combines trials relies on equal dimensions.

mod answers;
mod bins;
mod caches;
mod fine_timeline;
mod hits;
mod location;
mod merge;
mod namespace;
mod operation;
mod sessions;
mod site;
mod spread;
mod timeline;
mod visibility;

use serde::{Deserialize, Serialize};

pub use answers::{AnswerKind, AnswerTally, SiblingTally};
pub use bins::{AgeBins, Fraction, LogHistogram};
pub use caches::{BoundedCacheTally, TierOutcome, TierTally};
pub use fine_timeline::{FaultPeriod, FineSlice, FineTimeline};
pub use hits::HitTally;
pub use location::{ListTally, LocationTally, OpTally, ProbeOrigin, UpdateTally, VerdictTally};
pub use merge::Merge;
use merge::merge_fields;
pub use namespace::{FurtherUnits, NamespaceTally};
pub use operation::{CompletedRead, EndedOperation};
pub use sessions::{GuaranteeTally, SessionTally, SessionTimes};
pub use site::{SiteSlice, SiteTally};
pub use spread::{SpreadSample, SpreadWrite};
pub use timeline::{LocationSlice, NamespaceSlice, TimedSlice, Timeline};
pub use visibility::{PROPAGATION_SHARES, Propagation, Thresholds};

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
    /// The measurements in the format of `postcard`.
    ///
    /// Callers could serialise them themselves, but the generic code would then be compiled in a
    /// package that the profile `dev` does not optimise, and histograms have thousands of counts.
    #[expect(
        clippy::missing_panics_doc,
        reason = "postcard accepts all these types, and a vector does not run full"
    )]
    pub fn to_bytes(&self) -> Vec<u8> {
        postcard::to_stdvec(self).expect("counts can be written into memory")
    }

    /// Reads what [`Observations::to_bytes`] has written; `None` if the bytes are invalid.
    pub fn from_bytes(bytes: &[u8]) -> Option<Observations> {
        postcard::from_bytes(bytes).ok()
    }

    /// Whether the dimensions match those of another trial of a case with `fault_count` faults, so
    /// that both can be combined.
    pub fn fits(&self, other: &Observations, fault_count: usize) -> bool {
        if self.namespaces.len() != other.namespaces.len() || self.sites.len() != other.sites.len()
        {
            return false;
        }

        let mut namespaces = self.namespaces.iter().zip(&other.namespaces);
        let namespaces_fit = namespaces.all(|(tally, other)| tally.fits(other));

        let mut sites = self.sites.iter().zip(&other.sites);
        let sites_fit = sites.all(|pair| match pair {
            (Some(site), Some(other)) => site.fits(other),
            (None, None) => true,
            _ => false,
        });

        let faults_fit = self.faults.iter().all(|period| period.fits(fault_count));
        namespaces_fit && sites_fit && faults_fit
    }

    /// Adds the measurements of another part of the same trial. Its faults are the same, so they
    /// are not added.
    pub fn add_part(&mut self, part: &Observations) {
        self.fingerprint = self.fingerprint.wrapping_add(part.fingerprint);
        self.events += part.events;
        self.sites.merge(&part.sites);
        self.namespaces.merge(&part.namespaces);
    }
}
