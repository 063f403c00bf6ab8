//! What fixes are to lower.

use edgelag_base::FlowIx;
use edgelag_model::case::{Case, MetricKey, MetricSelector, Threshold};

use crate::analysis::{Example, measures_lost_updates, measures_old_values};

/// A namespace's stale reads, lost writes, or lost updates, or a client's failed flows.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Target(MetricSelector);

impl Target {
    pub(super) fn new(case: &Case, example: &Example) -> Target {
        let selection = MetricSelector::new(match example {
            Example::FailedFlow(failed) => return Target::for_flow(case, failed.flow().flow),
            Example::LostUpdate(_) => MetricKey::LOST_UPDATES,
            Example::StaleRead(read) if read.facts.cause.is_loss() => case.lost_writes_key(),
            Example::StaleRead(_) => MetricKey::STALE_RATE,
        });
        if case.namespaces.len() == 1 {
            return Target(selection);
        }
        Target(selection.in_namespace(&case.namespaces[example.operation().namespace].name))
    }

    fn for_flow(case: &Case, flow: FlowIx) -> Target {
        let selection = MetricSelector::new(MetricKey::FLOW_FAILURES);
        if case.flows.len() == 1 {
            return Target(selection);
        }
        Target(selection.of_flow(&case.flows[flow].name))
    }

    /// Whether it counts failed flows.
    pub fn is_of_flows(&self) -> bool {
        self.0.metric.is_of_flows()
    }

    /// Its metric as thresholds write it, such as `stale_rate{namespace="kv"}`.
    pub fn metric(&self) -> String {
        let mut labels = Vec::new();
        for (label, name) in [("namespace", &self.0.namespace), ("client", &self.0.flow)] {
            if let Some(name) = name {
                let name = name.replace('\\', r"\\").replace('"', r#"\""#);
                labels.push(format!("{label}=\"{name}\""));
            }
        }

        let metric = self.0.metric.to_string();
        if labels.is_empty() {
            return metric;
        }
        format!("{metric}{{{}}}", labels.join(", "))
    }

    /// Whether a threshold is about the same problem.
    pub fn is_subject_of(&self, threshold: &Threshold) -> bool {
        let selection = &threshold.selection;
        let name = selection.metric.name;
        let is_same_kind = if self.is_of_flows() {
            selection.metric.counts_failed_flows()
        } else {
            measures_old_values(name) || measures_lost_updates(name)
        };

        let overlap = |a: &Option<String>, b: &Option<String>| a.is_none() || b.is_none() || a == b;
        is_same_kind
            && overlap(&selection.namespace, &self.0.namespace)
            && overlap(&selection.flow, &self.0.flow)
    }
}
