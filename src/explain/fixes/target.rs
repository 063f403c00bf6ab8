//! What fixes are to lower.

use edgelag_base::FlowIx;
use edgelag_model::case::{Case, MetricKey, MetricName, MetricSelector, Threshold};

use crate::analysis::ReadHistory;

/// The stale reads or lost writes of a namespace, or the failed flows of a client.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Target(MetricSelector);

impl Target {
    pub(super) fn for_read(case: &Case, read: &ReadHistory) -> Target {
        let selection = MetricSelector::new(if read.cause.is_loss() {
            case.lost_writes_key()
        } else {
            MetricKey::STALE_RATE
        });
        if case.namespaces.len() == 1 {
            return Target(selection);
        }
        Target(selection.in_namespace(&case.namespaces[read.read.namespace].name))
    }

    pub(super) fn for_flow(case: &Case, flow: FlowIx) -> Target {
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
        let is_of_old_values = matches!(
            selection.metric.name,
            MetricName::StaleRate
                | MetricName::Staleness
                | MetricName::Behind
                | MetricName::TVisibility
                | MetricName::LostWrites
                | MetricName::ReadYourWritesViolations
                | MetricName::MonotonicReadsViolations
        );
        let is_same_kind = if self.is_of_flows() {
            selection.metric.counts_failed_flows()
        } else {
            is_of_old_values
        };

        let overlap = |a: &Option<String>, b: &Option<String>| a.is_none() || b.is_none() || a == b;
        is_same_kind
            && overlap(&selection.namespace, &self.0.namespace)
            && overlap(&selection.flow, &self.0.flow)
    }
}
