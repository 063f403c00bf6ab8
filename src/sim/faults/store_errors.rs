//! Stores that are up, but answer requests with errors.

use edgelag_base::{NamespaceIx, Probability, RngStream};
use edgelag_model::faults::FaultEffect;

use super::Faults;
use crate::trial::streams::StreamLabel;

/// An active fault that makes a store answer with errors.
struct ErrorSource {
    error_rate: Probability,
    /// The label of its occurrence, so that several faults draw independently.
    label: u64,
}

impl Faults<'_> {
    /// Whether a request with this random stream gets an error if it reaches its coordinator now.
    pub(crate) fn injects_error(&self, namespace: NamespaceIx, request: RngStream) -> bool {
        self.error_sources(namespace).any(|source| {
            let draw = StreamLabel::StoreError
                .stream(request)
                .substream(source.label);
            source.error_rate.occurs(draw.bits())
        })
    }

    /// Whether some requests to the replicas of a namespace get an error now.
    pub(crate) fn may_inject_error(&self, namespace: NamespaceIx) -> bool {
        self.error_sources(namespace)
            .any(|source| source.error_rate != Probability::ZERO)
    }

    /// Whether all requests to the replicas of a namespace get an error now.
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
