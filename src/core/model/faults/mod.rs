//! Faults: failures of links, sites, replicas, clocks and purges.

mod fault;
mod occurrences;

pub use fault::{
    ClientsOfSite, Disk, Exposure, Fault, FaultEffect, LinkEnds, LinkImpairment, Schedule,
};
pub use occurrences::Occurrence;
