//! What remedies are to lower, and the figures by which they are judged.

use edgelag_base::NamespaceIx;
use edgelag_model::case::{Case, Figure, Period, Selection};

/// The figures that a remedy for stale reads may make worse, the gravest first.
const COSTS_FOR_READS: [Figure; 10] = [
    Figure::LostWrites,
    Figure::ReadErrorRate,
    Figure::WriteErrorRate,
    Figure::Utilization,
    Figure::READ_P50,
    Figure::READ_P99,
    Figure::WRITE_P50,
    Figure::WRITE_P99,
    Figure::Cost,
    Figure::OriginRequests,
];

/// The figures that a remedy for broken flows may make worse, the gravest first.
const COSTS_FOR_FLOWS: [Figure; 12] = [
    Figure::LostWrites,
    Figure::ReadErrorRate,
    Figure::WriteErrorRate,
    Figure::Utilization,
    Figure::FLOW_P50,
    Figure::FLOW_P99,
    Figure::READ_P50,
    Figure::READ_P99,
    Figure::WRITE_P50,
    Figure::WRITE_P99,
    Figure::Cost,
    Figure::OriginRequests,
];

/// What remedies are to lower.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Target {
    /// The share of the answered reads of this namespace that are stale.
    StaleReads(NamespaceIx),
    /// The share of the flows of the client with this name that break.
    BrokenFlows(String),
}

impl Target {
    /// The figure of the share.
    pub(crate) const fn figure(&self) -> Figure {
        match self {
            Target::StaleReads(_) => Figure::StaleRate,
            Target::BrokenFlows(_) => Figure::FlowFailures,
        }
    }

    /// The namespace of the reads; `None` for flows, which can use several.
    pub(crate) const fn namespace(&self) -> Option<NamespaceIx> {
        match self {
            Target::StaleReads(namespace) => Some(*namespace),
            Target::BrokenFlows(_) => None,
        }
    }

    /// The figures that a remedy may make worse, the gravest first.
    pub(super) const fn costs(&self) -> &'static [Figure] {
        match self {
            Target::StaleReads(_) => &COSTS_FOR_READS,
            Target::BrokenFlows(_) => &COSTS_FOR_FLOWS,
        }
    }

    /// Selects a figure over the whole run; see [`Target::narrow`].
    pub(super) fn select(&self, case: &Case, figure: Figure) -> Selection {
        self.narrow(case, Selection::of(figure).in_period(Period::WholeRun))
    }

    /// Restricts a selection to the namespace or the flow, if it has such a figure of its own.
    /// Namespaces share the servers, and the remedies for a flow can change any namespace.
    pub(super) fn narrow(&self, case: &Case, selection: Selection) -> Selection {
        match self {
            Target::StaleReads(namespace) if selection.figure != Figure::Utilization => {
                selection.in_namespace(&case.namespaces[*namespace].name)
            }
            Target::BrokenFlows(client) if selection.figure.is_of_flows() => {
                selection.of_flow(client)
            }
            _ => selection,
        }
    }

    /// Whether a goal or an objective with this selection is about the same problem.
    pub(super) fn is_subject_of(&self, case: &Case, selection: &Selection) -> bool {
        match self {
            Target::StaleReads(namespace) => {
                let is_staleness =
                    matches!(selection.figure, Figure::StaleRate | Figure::Staleness(_));
                let named = selection.namespace.as_ref();
                is_staleness && named.is_none_or(|name| *name == case.namespaces[*namespace].name)
            }
            Target::BrokenFlows(client) => {
                let named = selection.flow.as_ref();
                selection.figure.counts_broken_flows() && named.is_none_or(|name| name == client)
            }
        }
    }
}
