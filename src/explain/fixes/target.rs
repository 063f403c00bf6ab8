//! Selects the metric that candidate fixes are evaluated on.

use edgelag_base::FlowIx;
use edgelag_model::case::{Case, MetricKey, MetricSelector, Polarity, Threshold};
use edgelag_plan::guarantees::lost_writes_key;

use crate::analysis::{
    Example, LoadProblem, is_load_metric, measures_lost_updates, measures_staleness,
};

/// The metric a fix should reduce: a namespace's stale reads, lost writes, or lost updates, or a
/// client's failed flows. For a load problem, it is the metric whose threshold fails.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FixTarget(MetricSelector);

impl FixTarget {
    pub(super) fn new(case: &Case, example: &Example) -> FixTarget {
        let selector = MetricSelector::new(match example {
            Example::FailedFlow(failed) => return FixTarget::for_flow(case, failed.flow().flow),
            Example::LostUpdate(_) => MetricKey::LOST_UPDATES,
            Example::StaleRead(read) if read.facts.cause.is_loss() => lost_writes_key(case),
            Example::StaleRead(_) => MetricKey::STALE_RATE,
        });
        if case.namespaces.len() == 1 {
            return FixTarget(selector);
        }
        FixTarget(selector.in_namespace(&case.namespaces[example.operation().namespace].name))
    }

    fn for_flow(case: &Case, flow: FlowIx) -> FixTarget {
        let selector = MetricSelector::new(MetricKey::FLOW_FAILURES);
        if case.flows.len() == 1 {
            return FixTarget(selector);
        }
        FixTarget(selector.in_flow(&case.flows[flow].name))
    }

    pub(super) fn for_load(problem: &LoadProblem) -> FixTarget {
        FixTarget(problem.selector.clone())
    }

    /// Returns true if the target is load, cost, or latency, which fixes may trade for staleness.
    pub fn is_load(&self) -> bool {
        is_load_metric(self.0.metric)
    }

    /// Returns true if higher values of the target metric are better.
    pub fn is_maximized(&self) -> bool {
        self.0.metric.polarity() == Polarity::Higher
    }

    /// Returns true if the target metric counts failed flows.
    pub fn is_flow_metric(&self) -> bool {
        self.0.metric.counts_failed_flows()
    }

    /// Formats the metric in threshold syntax, such as `stale_rate{namespace="kv"}`.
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

    /// Returns true if `threshold` covers the target's namespace and flow and limits the same kind
    /// of problem. Staleness and lost updates count as one kind, and failed flows as another.
    pub fn matches_threshold(&self, threshold: &Threshold) -> bool {
        let selector = &threshold.selector;
        let name = selector.metric.name;
        let is_same_kind = if self.is_load() {
            name == self.0.metric.name
        } else if self.is_flow_metric() {
            selector.metric.counts_failed_flows()
        } else {
            measures_staleness(name) || measures_lost_updates(name)
        };

        let overlap = |a: &Option<String>, b: &Option<String>| a.is_none() || b.is_none() || a == b;
        is_same_kind
            && overlap(&selector.namespace, &self.0.namespace)
            && overlap(&selector.flow, &self.0.flow)
    }
}
