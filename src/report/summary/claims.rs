//! Puts one value into words, such as `25% of reads in pages are stale`.

use edgelag_experiment::MetricValue;
use edgelag_model::case::{MetricKey, MetricName, MetricSelector, OpLabel, Stat, TimeCoverage};
use edgelag_model::workload::OpKind;

use super::DecidedRun;
use super::labels::counts_events;
use super::outages::OutageWording;

/// A clause about a metric, with a gap for its value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Claim {
    pub(super) before: String,
    /// The words after the value, or `None` if the clause needs no value.
    pub(super) after: Option<String>,
}

impl Claim {
    pub(super) fn new(
        run: &DecidedRun,
        case: usize,
        selector: &MetricSelector,
        value: &MetricValue,
    ) -> Claim {
        let metric = selector.metric;
        let scope = run.qualifiers(selector, Some(value));
        let is_obvious =
            metric.coverage() == TimeCoverage::Incident && !run.incidents.has_multiple();
        let period = run
            .period_label(selector, Some(value))
            .filter(|_| !is_obvious);
        let when = period.map_or_else(String::new, |period| format!(" {period}"));

        let without_value = |before: String| Claim {
            before: before + &when,
            after: None,
        };
        if value.value() == 0.0 && counts_events(metric) {
            let label = metric.label_without_stat();
            return without_value(match (metric, value.is_guaranteed) {
                (MetricKey::STALE_RATE, true) => format!("reads{scope} are never stale"),
                (_, true) => format!("the design rules out {label}{scope}"),
                (_, false) => format!("no {label}{scope} {} seen", verb(&label, "was", "were")),
            });
        }
        if metric == MetricKey::RECOVERY && value.value().is_infinite() {
            let is_certain = value.range().0.is_infinite();
            let limit = if is_certain { "" } else { " within the trials" };
            return Claim {
                before: format!("the system does not recover{limit}"),
                after: None,
            };
        }
        if metric.name == MetricName::LongestOutage
            && let Some(outage) = OutageWording::new(run, case, selector, value)
        {
            let OutageWording {
                requests,
                keys,
                verb,
                scope: after,
            } = outage;
            return Claim {
                before: format!("{requests}{keys}{scope} {verb} for "),
                after: Some(after),
            };
        }

        if metric.name == MetricName::BlockedTime {
            let requests = match metric.op {
                OpLabel::Op(kind) => kind.name(),
                OpLabel::AllWrites => OpKind::Write.name(),
                _ => "request",
            };
            return Claim {
                before: format!("the daily limit blocks {requests}s for "),
                after: Some(String::new()),
            };
        }

        if let Some((subject, predicate)) = as_subject(metric) {
            return Claim {
                before: String::new(),
                after: Some(format!(" {subject}{scope} {predicate}{when}")),
            };
        }
        let label = metric.label();
        Claim {
            before: format!("{label}{scope} {} ", verb(&label, "is", "are")),
            after: Some(when),
        }
    }

    pub(super) fn with_value(&self, value: &str) -> String {
        match &self.after {
            Some(after) => format!("{}{value}{after}", self.before),
            None => self.before.clone(),
        }
    }
}

/// Returns the words that follow a value that can open a sentence, as in `2% of reads` `fail`.
fn as_subject(metric: MetricKey) -> Option<(&'static str, &'static str)> {
    let requests = match metric.op {
        OpLabel::READ => "of reads",
        OpLabel::WRITE | OpLabel::AllWrites => "of writes",
        OpLabel::UPDATE => "of updates",
        OpLabel::DELETE => "of deletes",
        _ => "of requests",
    };
    Some(match (metric.name, metric.stat) {
        (MetricName::ErrorRate, Stat::Rate) => (requests, "fail"),
        (MetricName::StaleRate, Stat::Rate) => (requests, "are stale"),
        (MetricName::NotFound, Stat::Rate) => (requests, "find no value"),
        (MetricName::LostUpdates, Stat::Rate) => (requests, "are lost"),
        (MetricName::LostWrites, Stat::Rate) => ("of acknowledged writes", "are lost"),
        (MetricName::LostWrites, _) => ("acknowledged writes", "are lost on average"),
        (MetricName::FlowFailures, Stat::Rate) => ("of flows", "fail"),
        _ => return None,
    })
}

fn verb<'w>(subject: &str, singular: &'w str, plural: &'w str) -> &'w str {
    if is_plural(subject) { plural } else { singular }
}

/// Returns true for names such as `machines` and `stale reads`, but not `staleness`.
pub(super) fn is_plural(name: &str) -> bool {
    name.ends_with('s') && !name.ends_with("ss")
}
