//! Describes an outage for an on-call engineer: which requests were down, and where.

use itertools::Itertools;

use edgelag_base::LocationIx;
use edgelag_experiment::{Candidate, CaseResults, Downtime, MetricValue, Outage, are_different};
use edgelag_model::case::{MetricKey, MetricSelector, OpLabel};

use super::DecidedRun;
use super::labels::short_name;
use super::text::list;
use crate::text::numbers::percent;

/// The minimum fraction of requests that an outage must affect to count as total rather than partial.
const TOTAL_OUTAGE_FRACTION: f64 = 0.75;

/// A location counts as hardest hit if the upper bound on its downtime reaches this fraction of the
/// longest downtime.
const HARDEST_HIT_FRACTION: f64 = 0.8;

/// A fraction of the keys that is 1, apart from rounding error.
const ALL_KEYS: f64 = 1.0 - 1e-9;

/// The maximum number of locations to list by name. Longer lists collapse to a count.
const MAX_NAMED_LOCATIONS: usize = 3;

/// Picks the one of a candidate's outages that the table describes: of those that last about the
/// longest, the one that fails the most requests.
pub(super) fn worst_outage<'a>(candidate: &Candidate<'a>) -> CaseResults<'a> {
    let Ok(longest) = candidate.value(MetricKey::DOWNTIME) else {
        return candidate.cases[0];
    };

    let value = |results: &CaseResults, metric| results.metrics().get(metric).ok();
    let failures = |results: &CaseResults| {
        value(results, MetricKey::FAILED_REQUESTS).map_or(0.0, |count| count.value())
    };
    let long_outages = candidate.cases.iter().copied().filter(|results| {
        value(results, MetricKey::DOWNTIME)
            .is_some_and(|downtime| !are_different(MetricKey::DOWNTIME, &downtime, &longest))
    });
    long_outages
        .max_by(|a, b| failures(a).total_cmp(&failures(b)))
        .unwrap_or(candidate.cases[0])
}

/// The words around a downtime, as in `{requests}{keys} {verb} for 31 s{scope}`.
pub(super) struct OutageWording {
    pub(super) requests: String,
    /// A suffix like ` of 2% of the keys`, or empty if all keys are affected.
    pub(super) keys: String,
    pub(super) verb: &'static str,
    /// A suffix like ` in Tokyo during cable-cut`.
    pub(super) scope: String,
}

impl OutageWording {
    /// Describes the outage that lasted `downtime`. Returns `None` if there was none.
    pub(super) fn new(
        run: &DecidedRun,
        case: usize,
        selector: &MetricSelector,
        downtime: &MetricValue,
    ) -> Option<OutageWording> {
        let candidate = run.candidate(case);
        let alternatives = std::iter::once(run.worst_outage(case)).chain(candidate.cases.clone());
        let (results, outage) = find_outage(alternatives, selector.metric, downtime)?;

        let hardest_hit = confirmed(outage).filter(|(_, local)| may_be_hardest_hit(outage, local));
        let names = hardest_hit
            .clone()
            .map(|(at, _)| run.names.location(&results.case.locations[*at].name))
            .collect_vec();

        // Locations with little traffic can't confirm an outage on their own, but together they can.
        let locations = || outage.locations.iter().map(|(_, local)| local);
        let disrupted = locations()
            .filter(|local| local.seconds.value > 0.0)
            .count();
        let is_everywhere = names.len() == outage.locations.len()
            || locations().all(|local| may_be_hardest_hit(outage, local))
                && (names.is_empty() || disrupted > names.len())
                && is_total(&[outage.combined]);
        let mut scope = match names.len() {
            _ if outage.locations.len() == 1 => String::new(),
            _ if is_everywhere => " everywhere".to_owned(),
            0 => String::new(),
            1..=MAX_NAMED_LOCATIONS => format!(" in {}", list(&names)),
            count => format!(" in {count} of {} locations", outage.locations.len()),
        };
        if run.incidents.has_multiple() {
            let incidents = outage.incidents.iter().map(|name| short_name(name));
            scope += &format!(" during {}", list(&incidents.collect_vec()));
        }
        if outage.is_permanent && downtime.is_lower_bound {
            scope += ", and don't recover";
        }

        let mut downtimes = hardest_hit.map(|&(_, local)| local).collect_vec();
        if downtimes.is_empty() {
            downtimes.push(outage.worst);
        }
        Some(OutageWording {
            requests: format!("{}s", outage.op.name()),
            keys: if outage.key_fraction < ALL_KEYS {
                format!(" of {} of the keys", percent(outage.key_fraction))
            } else {
                String::new()
            },
            verb: if is_total(&downtimes) {
                "are down"
            } else {
                "are partly down"
            },
            scope,
        })
    }
}

/// Returns the longest downtime outside the locations that `downtime` describes, in seconds.
pub(super) fn downtime_elsewhere(
    candidate: &Candidate,
    metric: MetricKey,
    downtime: &MetricValue,
) -> Option<f64> {
    let (_, outage) = find_outage(candidate.cases.iter().copied(), metric, downtime)?;
    let others = confirmed(outage).filter(|(_, local)| !may_be_hardest_hit(outage, local));
    others
        .map(|(_, local)| local.seconds.value)
        .reduce(f64::max)
}

/// Finds the first outage in `alternatives` that `downtime` was measured from.
fn find_outage<'a>(
    alternatives: impl Iterator<Item = CaseResults<'a>>,
    metric: MetricKey,
    downtime: &MetricValue,
) -> Option<(CaseResults<'a>, &'a Outage)> {
    let mut outages = alternatives.flat_map(|results| {
        let outages = results.summary.outages.iter();
        outages.map(move |outage| (results, outage))
    });
    outages.find(|(results, outage)| {
        let namespace = &results.case.namespaces[outage.namespace].name;
        outage.worst.seconds.value == downtime.value()
            && metric.op.includes(OpLabel::Op(outage.op))
            && downtime.namespace.as_ref() == Some(namespace)
            && downtime.location.is_none()
    })
}

/// Returns the locations with enough traffic to show that they were down.
fn confirmed(outage: &Outage) -> impl Iterator<Item = &(LocationIx, Downtime)> + Clone {
    let locations = outage.locations.iter();
    locations.filter(|(_, local)| local.range().0 > 0.0)
}

fn may_be_hardest_hit(outage: &Outage, local: &Downtime) -> bool {
    local.range().1 >= HARDEST_HIT_FRACTION * outage.worst.seconds.value
}

fn is_total(downtimes: &[Downtime]) -> bool {
    let affected: f64 = downtimes.iter().map(Downtime::affected_requests).sum();
    let requests: f64 = downtimes.iter().map(|downtime| downtime.requests).sum();
    affected >= TOTAL_OUTAGE_FRACTION * requests
}
