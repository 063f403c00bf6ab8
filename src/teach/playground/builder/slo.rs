//! The builder's single SLO, which is an upper limit on one metric.

use std::fmt;

use edgelag_model::case::Case;

use super::field::with_unit;

#[derive(Clone, PartialEq, Debug)]
pub(super) struct Slo {
    pub(super) label: &'static str,
    metric: &'static str,
    /// The unit to assume when the user enters a bare number.
    unit: &'static str,
    pub(super) limit: String,
}

impl Slo {
    /// Lists the SLOs available for `case`, each with a typical limit.
    pub(super) fn all(case: &Case, has_queues: bool) -> Vec<Slo> {
        let slo = |label, metric, limit, unit| Slo {
            label,
            metric,
            unit,
            limit: with_unit(limit, unit),
        };

        let mut slos = vec![
            slo("Stale reads", "stale_rate", "1", "%"),
            slo("Max staleness", "staleness.max", "60", "s"),
            slo("Read latency p99", "read.p99", "300", "ms"),
            slo("Errors", "error_rate", "1", "%"),
        ];
        if has_queues {
            slos.push(slo("Utilization", "utilization", "80", "%"));
        }
        if !case.flows.is_empty() {
            slos.push(slo("Failed flows", "flow_failures", "1", "%"));
        }
        slos
    }

    /// Returns the case's threshold, if it has only one and the builder can express it.
    pub(super) fn from_case(case: &Case) -> Option<Slo> {
        let text = &case.thresholds.first()?.text;
        if case.thresholds.iter().any(|other| other.text != *text) {
            return None;
        }

        let (metric, limit) = text.split_once(" < ")?;
        let slo = Slo::all(case, true)
            .into_iter()
            .find(|slo| slo.metric == metric)?;
        Some(slo.with_limit(limit))
    }

    pub(super) fn with_limit(self, limit: &str) -> Slo {
        Slo {
            limit: with_unit(limit, self.unit),
            ..self
        }
    }
}

impl fmt::Display for Slo {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "{} < {}", self.metric, self.limit)
    }
}
