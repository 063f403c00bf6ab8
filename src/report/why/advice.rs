//! What the customer of a service can do about a stale read. Only the vendor can change its caches
//! and replicas.

use super::read_context::format_duration;
use edgelag_core::case::Case;
use edgelag_core::truth::Cause;
use edgelag_experiment::why::{Explanation, min_ttl_of_service};

/// Remedies in the application; none unless the namespace is such a service and its changes were
/// tested.
pub(super) fn advice(case: &Case, Explanation { facts, tried, .. }: &Explanation) -> Vec<String> {
    let minimum = min_ttl_of_service(&case.namespaces[facts.read.namespace]);
    let Some(minimum) = minimum.filter(|_| !tried.is_empty()).map(format_duration) else {
        return Vec::new();
    };
    let key = match facts.cause {
        Cause::NegativeEntry => {
            "Do not read a key before it exists: caches also keep \"not found\"."
        }
        _ => {
            "Put a version into the key, and give the reader the new key: a value that never \
             changes is never old."
        }
    };
    vec![
        "After a put or a delete, use what you have just written instead of reading it \
         again."
            .to_owned(),
        "Keep sessions and other data that must be current in a strongly consistent store, \
         such as a Durable Object."
            .to_owned(),
        key.to_owned(),
        format!(
            "A shorter cacheTtl makes old values disappear sooner, but the service \
             accepts no less than {minimum}."
        ),
    ]
}
