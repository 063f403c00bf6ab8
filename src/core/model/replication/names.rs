//! What the parameters of a replication policy can name.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::custom_trait::ReplicationPolicy;
use crate::base::LocationIx;

/// Custom policies by name.
pub type CustomPolicies = BTreeMap<String, Arc<dyn ReplicationPolicy>>;

/// Locations and policies by name.
pub struct KnownNames<'a> {
    /// Finds a location.
    pub location: &'a dyn Fn(&str) -> Option<LocationIx>,
    /// The policies that the program has added.
    pub policies: &'a CustomPolicies,
}
