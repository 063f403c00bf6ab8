//! Error injection for stores that stay up but fail requests.

use edgelag_base::{NamespaceIx, Probability, RngStream};
use edgelag_model::faults::FaultEffect;

use super::Faults;
use crate::trial::streams::StreamLabel;

/// An active fault that injects store errors.
struct ErrorSource {
    error_rate: Probability,
    /// The RNG substream label for this occurrence of the fault, so that overlapping faults inject
    /// errors independently.
    label: u64,
}

impl Faults<'_> {
    /// Randomly decides whether to inject an error into a request that has just reached its
    /// coordinator. `request` is the request's RNG stream.
    pub(crate) fn injects_error(&self, namespace: NamespaceIx, request: RngStream) -> bool {
        self.error_sources(namespace).any(|source| {
            let draw = StreamLabel::StoreError
                .stream(request)
                .substream(source.label);
            source.error_rate.occurs(draw.bits())
        })
    }

    /// Returns whether requests to `namespace`'s replicas currently have a nonzero injected error
    /// rate.
    pub(crate) fn may_inject_error(&self, namespace: NamespaceIx) -> bool {
        self.error_sources(namespace)
            .any(|source| source.error_rate != Probability::ZERO)
    }

    /// Returns whether every request to `namespace`'s replicas currently gets an injected error.
    pub(crate) fn always_injects_error(&self, namespace: NamespaceIx) -> bool {
        self.error_sources(namespace)
            .any(|source| source.error_rate == Probability::ONE)
    }

    fn error_sources(&self, namespace: NamespaceIx) -> impl Iterator<Item = ErrorSource> {
        self.active.iter().filter_map(move |active| {
            let FaultEffect::StoreErrors {
                namespaces,
                error_rate: share,
            } = &active.fault.effect
            else {
                return None;
            };
            if namespaces.contains(&namespace) {
                Some(ErrorSource {
                    error_rate: *share,
                    label: self.occurrence_labels[active.occurrence as usize],
                })
            } else {
                None
            }
        })
    }
}
