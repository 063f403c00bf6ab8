//! Explains a failed threshold on load, cost, or latency by saying where the metric comes from.

use itertools::Itertools;

use edgelag_base::NamespaceIx;
use edgelag_experiment::{Candidate, MetricValue, Status};
use edgelag_model::case::{MetricKey, MetricName, MetricSelector, OpLabel, Polarity};
use edgelag_model::workload::OpKind;
use edgelag_report::amount;
use edgelag_scenario::text::escape;

use super::{measures_lost_updates, measures_staleness};

/// A breakdown lists at most this many parts.
const MAX_PARTS: usize = 5;

/// A failed threshold that no single stale read or failed flow can explain.
#[derive(Clone, Debug)]
pub struct LoadProblem {
    /// The run's verdict, such as `FAIL: origin requests are 8.3/s (must be < 2/s)`.
    pub(crate) heading: String,
    /// Where the load or the money goes.
    pub(crate) sentences: Vec<String>,
    pub(crate) selector: MetricSelector,
    /// The namespace that contributes the most.
    pub(crate) namespace: NamespaceIx,
    /// The utilization as a multiple of its limit, if that's the threshold.
    pub(crate) overload: Option<f64>,
}

/// Returns true if `metric` is about something other than stale reads, lost updates, or failed flows.
pub(crate) fn is_load_metric(metric: MetricKey) -> bool {
    !(measures_staleness(metric.name)
        || measures_lost_updates(metric.name)
        || metric.counts_failed_flows())
}

/// Returns false if `metric` covers only requests that bypass the caches.
pub(crate) fn caches_affect(metric: MetricKey) -> bool {
    match metric.op {
        OpLabel::AllWrites => false,
        OpLabel::Op(kind) => !matches!(kind, OpKind::Write | OpKind::Delete),
        _ => true,
    }
}

impl LoadProblem {
    /// Describes the threshold that `results` fail by the most. Returns `None` unless that threshold
    /// limits load. `heading` is the run's verdict.
    pub fn new(results: &Candidate, heading: String) -> Option<LoadProblem> {
        let assessment = &results.assessment;
        let check = assessment.tightest()?;
        if assessment.status_for(check) != Status::Fail
            || !is_load_metric(check.threshold.selector.metric)
        {
            return None;
        }

        let case = results.case();
        let selector = check.threshold.selector.clone();
        let by_namespace = case.namespaces.iter().filter_map(|namespace| {
            let name = &namespace.name;
            let is_selected = selector.namespace.as_ref().is_none_or(|it| it == name);
            let value = results.value(selector.clone().in_namespace(name)).ok();
            Some((name.clone(), value.filter(|_| is_selected)?))
        });
        let by_namespace = worst_first(selector.metric, by_namespace);
        let worst = by_namespace.first().map(|(name, _)| name);
        let namespace = worst.or(selector.namespace.as_ref());
        let namespace = namespace.and_then(|name| case.find_namespace(name));
        let namespace = namespace.or(case.namespace_indices().next())?;

        let parts = if selector.metric.name == MetricName::Cost {
            let items = selector.metric.definition().ops.iter();
            let items = items
                .filter(|op| matches!(op, OpLabel::Cost(_)))
                .filter_map(|&op| {
                    let item = MetricSelector {
                        metric: selector.metric.with_op(op),
                        ..selector.clone()
                    };
                    Some((op.name().replace('_', " "), results.value(item).ok()?))
                });
            ("item", worst_first(selector.metric, items))
        } else {
            let values = results.cases[0]
                .metrics()
                .by_location(&selector)
                .into_iter();
            let locations = values.filter_map(|value| Some((value.location.clone()?, value)));
            ("location", worst_first(selector.metric, locations))
        };
        let sentences = [("namespace", by_namespace), parts]
            .into_iter()
            .filter(|(dimension, parts)| parts.len() > usize::from(*dimension != "item"))
            .map(|(dimension, parts)| breakdown(selector.metric, dimension, &parts))
            .chain(read_path(results, namespace).filter(|_| caches_affect(selector.metric)));

        let utilization = results.value(&selector).ok();
        let utilization = utilization.filter(|_| selector.metric == MetricKey::UTILIZATION);
        Some(LoadProblem {
            heading,
            sentences: sentences.collect(),
            overload: utilization.map(|value| value.range().1 / check.threshold.limit),
            selector,
            namespace,
        })
    }

    pub(crate) fn to_text(&self) -> String {
        let text = format!("{}\n\n{}", self.heading, self.sentences.join("\n"));
        text.trim_end().to_owned() + "\n"
    }
}

fn worst_first(
    metric: MetricKey,
    parts: impl Iterator<Item = (String, MetricValue)>,
) -> Vec<(String, MetricValue)> {
    let sign = if metric.polarity() == Polarity::Higher {
        1.0
    } else {
        -1.0
    };
    let parts = parts.filter(|(_, value)| value.value() > 0.0 || sign > 0.0);
    parts
        .sorted_by(|(_, a), (_, b)| (sign * a.value()).total_cmp(&(sign * b.value())))
        .collect()
}

/// Lists the worst parts, as in `By item: reads $1,290, writes $130`.
fn breakdown(metric: MetricKey, dimension: &str, parts: &[(String, MetricValue)]) -> String {
    let shown = parts.iter().take(MAX_PARTS);
    let mut texts =
        shown.map(|(name, value)| format!("{} {}", escape(name), amount(metric, value.value())));

    let mut text = format!("By {dimension}: {}", texts.join(", "));
    if parts.len() > MAX_PARTS {
        text += &format!(", and {} more", parts.len() - MAX_PARTS);
    }
    text
}

/// Says how many of a namespace's reads its caches absorb.
fn read_path(results: &Candidate, index: NamespaceIx) -> Option<String> {
    let namespace = &results.case().namespaces[index];
    let text = |metric: MetricKey| {
        let value = results.value(MetricSelector::new(metric).in_namespace(&namespace.name));
        Some(amount(metric, value.ok()?.value()))
    };

    let name = escape(&namespace.name);
    let origin_requests = text(MetricKey::ORIGIN_REQUESTS)?;
    Some(match text(MetricKey::HIT_RATIO) {
        Some(hits) => format!(
            "The caches of `{name}` have a hit ratio of {hits}, and send the replicas {origin_requests}"
        ),
        None => {
            format!("`{name}` has no cache, so all reads reach the replicas: {origin_requests}")
        }
    })
}
