//! Cases whose system could not store their data or serve their requests, because they exceed its
//! published limits.

use edgelag_core::base::NamespaceIx;
use edgelag_core::case::Case;
use edgelag_scenario::{ExceededLimit, exceeded_limits};

/// A namespace of a case that exceeds published limits of its system.
#[derive(Clone, Debug)]
pub struct BeyondLimits {
    /// The namespace.
    pub namespace: String,
    /// The exceeded limits, at least one.
    pub limits: Vec<ExceededLimit>,
}

/// The namespaces of a case that exceed limits.
pub(super) fn beyond_limits(case: &Case) -> Vec<BeyondLimits> {
    let mut beyond = Vec::new();
    for (position, namespace) in case.namespaces.iter().enumerate() {
        let limits = exceeded_limits(case, NamespaceIx::from_position(position));
        if !limits.is_empty() {
            beyond.push(BeyondLimits {
                namespace: namespace.name.clone(),
                limits,
            });
        }
    }
    beyond
}
