//! Summarizes incidents for an on-call engineer: how long reads and writes were down, which
//! locations were affected, and how many writes were lost.

use itertools::Itertools;

use edgelag_base::LocationIx;
use edgelag_base::words::pluralize;
use edgelag_experiment::{CaseResults, Downtime, MetricValue, Outage, has_gap};
use edgelag_model::case::{
    Case, IncidentKind, MetricKey, MetricName, MetricSelector, OpLabel, TimeCoverage, TimeFilter,
};
use edgelag_model::workload::OpKind;

use super::labels::short_name;
use super::matrix::{MetricRole, Series};
use super::text::list;
use super::{DecidedRun, MAX_LINES};
use crate::text::format::capitalized;
use crate::text::numbers::{amount, number, percent};

/// The minimum fraction of requests that must fail or stall for an outage to count as total rather
/// than partial.
const TOTAL_OUTAGE_FRACTION: f64 = 0.9;

/// A location counts as hardest hit if the upper bound on its downtime reaches this fraction of the
/// longest downtime.
const HARDEST_HIT_FRACTION: f64 = 0.8;

/// A fraction of the keys that is 1, apart from rounding error.
const ALL_KEYS: f64 = 1.0 - 1e-9;

/// The maximum number of locations to list by name. Longer lists collapse to a count.
const MAX_NAMED_LOCATIONS: usize = 3;

/// Summary lines that describe a run's incidents.
#[derive(Default)]
pub(super) struct IncidentSummary {
    /// The worst downtime (or cold-start latency) and the worst data loss, if any.
    pub(super) headlines: Vec<String>,
    /// Milder outages and good news, shown only if the summary has room.
    pub(super) details: Vec<String>,
    has_downtime: bool,
}

impl IncidentSummary {
    pub(super) fn new(run: &DecidedRun) -> IncidentSummary {
        // If the objective picked winners, ignore the other cases.
        let chosen = &run.decision.chosen;
        let cases = (0..run.decision.candidates.len())
            .filter(|case| chosen.is_empty() || chosen.contains(case));
        let cases = cases
            .filter(|&case| run.candidate(case).value(MetricKey::DOWNTIME).is_ok())
            .collect_vec();

        let outages = cases.iter().map(|&case| CaseOutage::new(run, case));
        let mut ranked = outages
            .sorted_by(|a, b| b.severity().total_cmp(&a.severity()))
            .collect_vec();
        let has_downtime = ranked
            .first()
            .is_some_and(|worst| !worst.clauses.is_empty());
        let has_fault = run
            .cases()
            .iter()
            .flat_map(|case| case.timed_incidents())
            .any(|incident| matches!(incident.kind, IncidentKind::Fault(_)));

        let mut details = Vec::new();
        while !ranked.is_empty() && (has_downtime || has_fault) {
            let worst = ranked.remove(0);
            let similar = ranked
                .extract_if(.., |other| other.resembles(&worst))
                .map(|other| other.case);
            let group = similar.chain([worst.case]).sorted().collect_vec();
            details.push(prefix_with_cases(run, &group, &worst.sentence(run)));
        }
        // Too many outages to list, so keep just the worst and the mildest.
        if details.len() > MAX_LINES {
            details.drain(1..details.len() - 1);
        }

        let mut headlines = Vec::from_iter(has_downtime.then(|| details.remove(0)));
        if let [case] = cases[..]
            && !has_downtime
            && run.candidate(case).case().has_queues()
        {
            headlines.extend(describe_cold_start(run, case));
        }
        let loses_writes = cases.iter().any(|&case| {
            run.candidate(case)
                .value(MetricKey::LOST_WRITES)
                .is_ok_and(|lost| lost.value() > 0.0)
        });
        if loses_writes {
            headlines.extend(describe_data_loss(run, &cases));
        } else {
            details.extend(describe_data_loss(run, &cases));
        }
        IncidentSummary {
            headlines,
            details,
            has_downtime,
        }
    }

    /// Returns true if this summary makes a separate line about `series` redundant.
    pub(super) fn covers(&self, series: &Series) -> bool {
        let metric = series.metric();
        let is_reported = match metric.name {
            MetricName::Recovery => false,
            MetricName::ErrorRate | MetricName::Throughput => self.has_downtime,
            _ => metric.coverage() == TimeCoverage::Incident,
        };
        is_reported && matches!(series.role, MetricRole::Default | MetricRole::Alert)
    }
}

/// Prefixes `sentence` with the cases it applies to, as in `In both cases, ...`. Single-case runs
/// get no prefix.
fn prefix_with_cases(run: &DecidedRun, cases: &[usize], sentence: &str) -> String {
    match cases.len() {
        _ if run.is_single_case() => capitalized(sentence),
        count if count == 1 || count < run.decision.candidates.len() => {
            format!("With {}, {sentence}", run.names.alternatives(cases))
        }
        2 => format!("In both cases, {sentence}"),
        _ => format!("In all cases, {sentence}"),
    }
}

/// Describes queueing during a cold start. The regular findings miss it because they need an
/// earlier phase as a baseline.
fn describe_cold_start(run: &DecidedRun, case: usize) -> Option<String> {
    let candidate = run.candidate(case);
    let time = candidate.cases[0].summary.cold_start_time?;
    let latency = candidate.value(MetricKey::READ_P99).ok()?;
    Some(format!(
        "Requests queue for the first {}, with a read latency p99 of {}",
        amount(MetricKey::RECOVERY, time.as_secs_f64()),
        run.number_text(MetricKey::READ_P99, &latency)
    ))
}

/// Returns the highest count in any trial, if the mean would mislead about it.
fn much_worse_trial(mean: &MetricValue) -> Option<f64> {
    const MIN_RATIO: f64 = 3.0;
    const MIN_EXCESS: f64 = 10.0;

    let excess = mean.variation.deviations.iter().copied().reduce(f64::max)?;
    let highest = (mean.value() + excess).round();
    (excess >= MIN_EXCESS && highest >= MIN_RATIO * mean.value()).then_some(highest)
}

/// Describes the worst data loss among `cases`. Returns `None` if no incident puts acknowledged
/// writes at risk.
fn describe_data_loss(run: &DecidedRun, cases: &[usize]) -> Option<String> {
    let metric = MetricKey::LOST_WRITES;
    let values = cases
        .iter()
        .filter_map(|&case| Some((case, run.candidate(case).value(metric).ok()?)))
        .collect_vec();
    let (_, worst) = values
        .iter()
        .max_by(|(_, a), (_, b)| a.value().total_cmp(&b.value()))?;
    let cases_near = |count: f64| {
        values
            .iter()
            .filter(|(_, value)| !has_gap(metric, value.value(), count))
            .map(|&(case, _)| case)
            .collect_vec()
    };

    let lossless = cases_near(0.0);
    let is_guaranteed = values
        .iter()
        .filter(|(case, _)| lossless.contains(case))
        .all(|(_, value)| value.is_guaranteed);
    if worst.value() == 0.0 {
        return Some(prefix_with_cases(
            run,
            &lossless,
            if is_guaranteed {
                "no acknowledged write is lost"
            } else {
                "no lost writes seen"
            },
        ));
    }

    let sentence = format!(
        "{} acknowledged writes{} are lost on average",
        run.number_text(metric, worst),
        run.qualifiers(&metric.into(), Some(worst))
    );
    let mut line = prefix_with_cases(run, &cases_near(worst.value()), &sentence);
    if let Some(count) = much_worse_trial(worst) {
        line += &format!(", and {} in the worst trial", amount(metric, count));
    }
    if !lossless.is_empty() {
        let loss = if is_guaranteed {
            "no loss"
        } else {
            "no loss seen"
        };
        line += &format!("; {loss} with {}", run.names.group(&lossless));
    }
    Some(line)
}

/// A case's longest read outage and longest write outage.
struct CaseOutage {
    case: usize,
    clauses: Vec<OutageClause>,
}

impl CaseOutage {
    fn new(run: &DecidedRun, case: usize) -> CaseOutage {
        let longest = |op| {
            let outages = run.candidate(case).cases.iter().flat_map(|results| {
                results
                    .summary
                    .outages
                    .iter()
                    .map(move |outage| (results, outage))
            });
            let seconds = |outage: &Outage| outage.worst.seconds.value;
            let outages = outages.filter(|(_, outage)| outage.op == op && seconds(outage) > 0.0);
            let longest = outages
                .clone()
                .map(|(_, outage)| seconds(outage))
                .reduce(f64::max)?;

            // A fault is down equally long at every start time, but fails more at the busiest.
            let is_overloaded = run.candidate(case).assessment.overloaded.is_some();
            outages
                .filter(|(_, outage)| !has_gap(MetricKey::DOWNTIME, seconds(outage), longest))
                .filter_map(|(results, outage)| {
                    OutageClause::new(run, results, outage, is_overloaded)
                })
                .max_by(|a, b| {
                    let by_downtime = a.downtime.value().total_cmp(&b.downtime.value());
                    a.failures.total_cmp(&b.failures).then(by_downtime)
                })
        };

        let mut clauses = [OpKind::Read, OpKind::Write]
            .into_iter()
            .filter_map(longest)
            .collect_vec();
        // Omit outages shorter than 10% of the longest. The table still shows them.
        let longest_seconds = clauses
            .iter()
            .map(|clause| clause.downtime.value())
            .fold(0.0, f64::max);
        clauses.retain(|clause| clause.downtime.value() >= longest_seconds / 10.0);

        if let [reads, writes] = &mut clauses[..]
            && reads.resembles(writes)
            && reads.worst_failures.or(writes.worst_failures).is_none()
        {
            reads.ops.push(OpKind::Write);
            reads.failures += writes.failures;
            if writes.downtime.value() > reads.downtime.value() {
                reads.downtime = writes.downtime.clone();
            }
            clauses.truncate(1);
        }
        CaseOutage { case, clauses }
    }

    fn severity(&self) -> f64 {
        self.clauses
            .iter()
            .map(|clause| {
                clause.downtime.value() * clause.disrupted_fraction * clause.ops.len() as f64
            })
            .sum()
    }

    fn resembles(&self, other: &CaseOutage) -> bool {
        self.clauses.len() == other.clauses.len()
            && self.clauses.iter().zip(&other.clauses).all(|(a, b)| {
                a.ops == b.ops
                    && a.resembles(b)
                    && !has_gap(MetricKey::FAILED_REQUESTS, a.failures, b.failures)
            })
    }

    fn sentence(&self, run: &DecidedRun) -> String {
        if self.clauses.is_empty() {
            return "no downtime seen".to_owned();
        }
        self.clauses
            .iter()
            .map(|clause| clause.render(run))
            .join("; ")
    }
}

/// The data needed to describe one outage in a sentence.
struct OutageClause {
    ops: Vec<OpKind>,
    /// A suffix like ` in sessions`, or empty if the case has only one namespace.
    namespace: String,
    /// A suffix like ` of 2% of the keys`, or empty if all keys are affected.
    keys: String,
    /// A suffix like ` in Tokyo`.
    locations: String,
    /// The longest downtime outside the hardest-hit locations, in seconds.
    downtime_elsewhere: f64,
    /// A suffix like ` during cable-cut`.
    incidents: String,
    downtime: MetricValue,
    /// The fraction of requests that fail or stall at the affected locations.
    disrupted_fraction: f64,
    /// The fraction of disrupted requests that fail rather than stall.
    failed_fraction: f64,
    /// The mean number of failed requests over the whole incident.
    failures: f64,
    /// The number in the worst trial, if that's far above the mean.
    worst_failures: Option<f64>,
    /// False if an ongoing outage can never end, due to a permanent fault or overload.
    can_recover: bool,
}

impl OutageClause {
    fn new(
        run: &DecidedRun,
        results: &CaseResults,
        outage: &Outage,
        is_overloaded: bool,
    ) -> Option<OutageClause> {
        let case = results.case;
        let namespace = &case.namespaces[outage.namespace].name;
        let is_named = !case.separate_incidents().is_empty();
        let value = |metric: MetricKey| {
            let period = if is_named {
                TimeFilter::during(&outage.incidents[0])
            } else {
                TimeFilter::Worst
            };
            results
                .metrics()
                .get(
                    MetricSelector::new(metric.with_op(OpLabel::Op(outage.op)))
                        .in_namespace(namespace)
                        .in_period(period),
                )
                .ok()
        };

        let blast_radius = BlastRadius::new(outage);
        let total = |count: fn(&Downtime) -> f64| blast_radius.total(count);
        let names = outage
            .incidents
            .iter()
            .map(|name| short_name(name))
            .collect_vec();
        let has_other_incidents = is_named && names.len() < case.separate_incidents().len();

        let disrupted = total(|local| (local.failed + local.stalled) as f64);
        let failures = value(MetricKey::FAILED_REQUESTS)?;
        Some(OutageClause {
            ops: vec![outage.op],
            namespace: if case.namespaces.len() > 1 {
                format!(" in {}", short_name(namespace))
            } else {
                String::new()
            },
            keys: if outage.key_fraction < ALL_KEYS {
                format!(" of {} of the keys", percent(outage.key_fraction))
            } else {
                String::new()
            },
            locations: blast_radius.render(run, case),
            downtime_elsewhere: blast_radius.downtime_elsewhere,
            incidents: if has_other_incidents {
                format!(" during {}", list(&names))
            } else {
                String::new()
            },
            downtime: value(MetricKey::DOWNTIME)?,
            disrupted_fraction: disrupted / total(|local| local.requests),
            can_recover: !outage.is_permanent && !is_overloaded,
            failed_fraction: total(|local| local.failed as f64) / disrupted,
            failures: failures.value(),
            worst_failures: much_worse_trial(&failures),
        })
    }

    fn resembles(&self, other: &OutageClause) -> bool {
        self.namespace == other.namespace
            && self.keys == other.keys
            && self.locations == other.locations
            && self.incidents == other.incidents
            && !has_gap(
                MetricKey::DOWNTIME,
                self.downtime_elsewhere,
                other.downtime_elsewhere,
            )
            && self.downtime.is_lower_bound == other.downtime.is_lower_bound
            && !has_gap(
                MetricKey::DOWNTIME,
                self.downtime.value(),
                other.downtime.value(),
            )
            && !has_gap(
                MetricKey::READ_ERROR_RATE,
                self.disrupted_fraction,
                other.disrupted_fraction,
            )
    }

    /// Renders the clause, for example `writes are down for 31 s in Tokyo, and 60,000 fail`.
    fn render(&self, run: &DecidedRun) -> String {
        let requests = self
            .ops
            .iter()
            .map(|op| format!("{}s", op.name()))
            .join(" and ")
            + &self.keys
            + &self.namespace;
        let verb = match self.failed_fraction {
            TOTAL_OUTAGE_FRACTION.. => "fail",
            0.0 => "stall",
            _ => "fail or stall",
        };
        let is_total =
            self.disrupted_fraction >= TOTAL_OUTAGE_FRACTION && self.failed_fraction > 0.0;
        let impact = if is_total {
            format!("{requests} are down")
        } else {
            format!("{} of {requests} {verb}", percent(self.disrupted_fraction))
        };

        let mut scope = self.locations.clone();
        if self.downtime_elsewhere > 0.0 {
            scope += &format!(
                " and up to {} elsewhere",
                amount(MetricKey::DOWNTIME, self.downtime_elsewhere)
            );
        }
        scope += &self.incidents;

        let time = run.number_text(
            MetricKey::DOWNTIME.with_op(OpLabel::Op(self.ops[0])),
            &self.downtime,
        );
        let spread = self.worst_failures.map_or_else(String::new, |count| {
            format!(" on average ({} in the worst trial)", number(count))
        });
        let ending = match number(self.failures.round()) {
            _ if self.downtime.is_lower_bound && !self.can_recover => {
                ", and don't recover".to_owned()
            }
            _ if self.failures < 1.0 || self.downtime.is_lower_bound => String::new(),
            count if is_total => format!(", and {count} fail{spread}"),
            count => format!(", causing {}{spread}", pluralize(count, "error")),
        };
        format!("{impact} for {time}{scope}{ending}")
    }
}

/// The locations most affected by an outage.
struct BlastRadius<'a> {
    outage: &'a Outage,
    /// The locations with the longest downtime. Empty if no single location has enough traffic to
    /// measure its downtime.
    hardest_hit: Vec<(LocationIx, Downtime)>,
    /// The longest downtime outside `hardest_hit`, in seconds.
    downtime_elsewhere: f64,
}

impl<'a> BlastRadius<'a> {
    fn new(outage: &'a Outage) -> BlastRadius<'a> {
        /// The shortest downtime worth mentioning outside the hardest-hit locations. Shorter
        /// downtimes appear only in the tables.
        const MIN_SECONDS: f64 = 3.0;

        let confirmed = outage
            .locations
            .iter()
            .copied()
            .filter(|(_, local)| local.range().0 > 0.0);
        let (hardest_hit, others): (Vec<_>, Vec<_>) = confirmed.partition(|(_, local)| {
            local.range().1 >= HARDEST_HIT_FRACTION * outage.worst.seconds.value
        });
        let downtime_elsewhere = others
            .iter()
            .map(|(_, local)| local.seconds.value)
            .filter(|&seconds| seconds >= MIN_SECONDS)
            .fold(0.0, f64::max);
        BlastRadius {
            outage,
            hardest_hit,
            downtime_elsewhere,
        }
    }

    fn total(&self, count: fn(&Downtime) -> f64) -> f64 {
        if self.hardest_hit.is_empty() {
            return count(&self.outage.worst);
        }
        self.hardest_hit.iter().map(|(_, local)| count(local)).sum()
    }

    /// Returns true if the outage affects every location. Low-traffic locations can't confirm an
    /// outage individually, so this falls back to the combined request counts.
    fn is_everywhere(&self) -> bool {
        let Outage {
            worst,
            combined,
            locations,
            ..
        } = self.outage;
        let is_possible = locations
            .iter()
            .all(|(_, local)| local.range().1 >= HARDEST_HIT_FRACTION * worst.seconds.value);
        let is_total =
            (combined.failed + combined.stalled) as f64 > TOTAL_OUTAGE_FRACTION * combined.requests;
        self.hardest_hit.len() == locations.len() || (is_possible && is_total)
    }

    fn render(&self, run: &DecidedRun, case: &Case) -> String {
        let location_count = self.outage.locations.len();
        let names = self
            .hardest_hit
            .iter()
            .map(|(location, _)| run.names.location(&case.locations[*location].name));
        match names.len() {
            _ if location_count == 1 => String::new(),
            _ if self.is_everywhere() => " everywhere".to_owned(),
            0 => String::new(),
            1..=MAX_NAMED_LOCATIONS => format!(" in {}", list(&names.collect_vec())),
            count => format!(" in {count} of {location_count} locations"),
        }
    }
}
