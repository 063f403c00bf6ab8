//! Shows which clients a fault affects, by comparing read and write outcomes between two groups of
//! locations.
//!
//! For a partition, the groups are its two sides. Otherwise, locations are ranked by their increase
//! in errors and stale reads, and split at the largest gap. For example, increases of 90, 5, and 4
//! percentage points put the first location in its own group. If that gives no clear split, latency
//! is tried next.

use indexmap::{IndexMap, IndexSet};
use itertools::Itertools;
use serde::{Deserialize, Serialize};

use edgelag_experiment::{CaseResults, MetricValue, are_different};
use edgelag_model::case::{
    Incident, IncidentKind, IncidentTiming, LocationFilter, MetricKey, MetricSelector, Namespace,
    Phase, Stage, Stat, TimeFilter,
};
use edgelag_model::faults::FaultKind;
use edgelag_scenario::text::escape;

use super::chart_data::ChartData;
use crate::charts::lines::MAX_FACETS;
use crate::charts::values::LabeledValue;
use crate::summary::names::declared_clients;
use crate::summary::setup::{describe_fault, describe_policy};
use crate::summary::text::list;
use crate::text::format::capitalized;

const MAX_FAULTS: usize = 4;
const MAX_NAMESPACES: usize = 4;
/// Longer location lists are truncated and end in "N more".
const MAX_LISTED_LOCATIONS: usize = 6;

const FAILURE_RATES: [MetricKey; 3] = [
    MetricKey::READ_ERROR_RATE,
    MetricKey::WRITE_ERROR_RATE,
    MetricKey::STALE_RATE,
];

const LATENCIES: [MetricKey; 2] = [
    MetricKey::read_latency(Stat::Mean),
    MetricKey::write_latency(Stat::Mean),
];

/// A table of request outcomes during one fault.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Impact {
    /// The fault description, such as `Singapore and Tokyo partitioned`.
    pub(crate) title: String,
    /// The period covered, such as `During the fault.`
    pub(crate) subtitle: String,
    /// Clients grouped by impact: two groups, or one if there's no clear split.
    pub(crate) groups: Vec<ClientGroup>,
    pub(crate) rows: Vec<ImpactRow>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct ClientGroup {
    /// The group's heading, such as `Other clients`.
    pub(crate) name: String,
    /// The formatted location list, such as `Singapore and Tokyo`.
    pub(crate) locations: String,
}

/// The outcomes for one namespace in one case.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct ImpactRow {
    /// The row label. Empty if the run has only one case and namespace.
    pub(crate) name: String,
    /// A description of the replication policy.
    pub(crate) caption: String,
    /// One entry per group, in the order of `Impact::groups`.
    pub(crate) outcomes: Vec<Outcomes>,
}

/// One group's metrics during a fault. A metric is `None` if no matching request was measured.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Outcomes {
    pub(crate) read_errors: Option<LabeledValue>,
    /// The fraction of successful reads that were stale.
    pub(crate) stale_reads: Option<LabeledValue>,
    pub(crate) write_errors: Option<LabeledValue>,
    /// Mean read and write latency, each before and during the fault, such as `80 ms → 230 ms`.
    pub(crate) latencies: [Option<String>; 2],
}

/// One namespace's results during one fault in one case.
struct Exposure<'a> {
    candidate: usize,
    results: CaseResults<'a>,
    namespace: &'a Namespace,
    fault: Incident,
}

/// A metric's degradation at one location during a fault.
struct Degradation {
    /// The increase over the pre-fault baseline: `during - before` for a rate, and
    /// `(during - before) / during` for latency.
    amount: f64,
    /// Whether the increase stands out from noise.
    is_significant: bool,
}

/// Builds impact tables for up to `MAX_FAULTS` faults that have one worth showing, highest error rate
/// first. Each `any_of` location counts as a separate fault.
pub(super) fn impacts(data: &ChartData) -> Vec<Impact> {
    let mut faults: IndexMap<(String, String), Vec<Exposure>> = IndexMap::new();
    for candidate in data.representative_cases(MAX_FACETS) {
        for &results in &data.run.candidate(candidate).cases {
            for fault in results.case.incidents() {
                let IncidentKind::Fault(kind) = fault.kind else {
                    continue;
                };

                let key = (
                    fault.name.clone(),
                    describe_fault(results.case, &fault, kind),
                );
                let exposures = results.case.namespaces.iter().map(|namespace| Exposure {
                    candidate,
                    results,
                    namespace,
                    fault: fault.clone(),
                });
                let by_errors =
                    exposures.filter_map(|exposure| Some((exposure.error_rate()?, exposure)));
                let worst = by_errors
                    .sorted_by(|(a, _), (b, _)| b.total_cmp(a))
                    .take(MAX_NAMESPACES);
                for (_, exposure) in worst {
                    faults.entry(key.clone()).or_default().push(exposure);
                }
            }
        }
    }

    let max_error_rate = |exposures: &[Exposure]| {
        exposures
            .iter()
            .filter_map(Exposure::error_rate)
            .fold(0.0, f64::max)
    };
    faults.retain(|_, exposures| exposures.iter().any(Exposure::is_affected));
    faults.sort_by(|_, a, _, b| max_error_rate(b).total_cmp(&max_error_rate(a)));

    let worst_faults = faults.iter().take(MAX_FAULTS);
    let mut impacts = worst_faults
        .map(|((_, title), exposures)| impact(data, title, exposures))
        .collect_vec();
    if faults.len() > MAX_FAULTS {
        impacts[0].subtitle += &format!(
            " The {MAX_FAULTS} of {} faults with the most errors are shown.",
            faults.len()
        );
    }
    impacts
}

/// Builds a fault's impact table, with a row per case and namespace. `exposures` must not be empty.
fn impact(data: &ChartData, title: &str, exposures: &[Exposure]) -> Impact {
    let groups = group_locations(exposures);
    let rows = exposures.iter().map(|exposure| ImpactRow {
        name: data.name(exposure.candidate, &exposure.namespace.name),
        caption: capitalized(&describe_policy(exposure.results.case, exposure.namespace)),
        outcomes: groups
            .iter()
            .map(|(_, locations)| exposure.outcomes(data, locations))
            .collect(),
    });

    let client_groups = groups.iter().map(|(name, locations)| {
        let mut names = locations
            .iter()
            .map(|location| data.run.names.location(location))
            .collect_vec();
        if names.len() > MAX_LISTED_LOCATIONS {
            let others = names.split_off(MAX_LISTED_LOCATIONS - 1);
            names.push(format!("{} more", others.len()));
        }
        ClientGroup {
            name: (*name).to_owned(),
            locations: list(&names),
        }
    });

    let phase = Phase {
        incident: Some(exposures[0].fault.name.clone()),
        stage: Stage::During,
    };
    let mut when = capitalized(&data.run.incidents.describe_phase(&phase));
    let concurrent = exposures[0].concurrent_incidents();
    if !concurrent.is_empty() {
        when += &format!(", which overlaps with {}", list(&concurrent));
    }
    when.push('.');
    let cases = exposures
        .iter()
        .map(|exposure| exposure.candidate)
        .unique()
        .count();

    Impact {
        title: capitalized(title),
        subtitle: data.subtitle(&[&when], cases),
        groups: client_groups.collect(),
        rows: rows.collect(),
    }
}

/// Splits the client locations into one or two groups. Returns each group's heading and canonical
/// location names.
fn group_locations(exposures: &[Exposure]) -> Vec<(&'static str, Vec<String>)> {
    let locations: IndexSet<&str> = exposures
        .iter()
        .flat_map(Exposure::client_locations)
        .collect();
    let split = |inside: Vec<&str>, [first, second]: [&'static str; 2]| {
        let names = locations.iter().map(|&name| name.to_owned());
        let (inside, outside): (Vec<_>, Vec<_>) = names.partition(|name| inside.contains(&&**name));
        let has_both = !inside.is_empty() && !outside.is_empty();
        has_both.then(|| vec![(first, inside), (second, outside)])
    };

    split(
        exposures[0].cut_off_locations(),
        ["Clients on the cut-off side", "Clients on the other side"],
    )
    .or_else(|| {
        [&FAILURE_RATES[..], &LATENCIES]
            .into_iter()
            .find_map(|metrics| {
                split(
                    most_affected(exposures, &locations, metrics)?,
                    ["Most affected clients", "Other clients"],
                )
            })
    })
    .unwrap_or_else(|| {
        vec![(
            "All clients",
            locations.iter().map(|&name| name.to_owned()).collect(),
        )]
    })
}

/// Ranks `locations` by degradation, splits the ranking at its largest gap, and returns the
/// significantly degraded ones in the worse group. Returns `None` if no gap stands out.
///
/// Splitting into affected and unaffected wouldn't work: a brief leader election affects every
/// location, which would hide the one that is down.
fn most_affected<'a>(
    exposures: &[Exposure],
    locations: &IndexSet<&'a str>,
    metrics: &[MetricKey],
) -> Option<Vec<&'a str>> {
    /// The degradation gap needed to split locations into two groups, as a fraction of the worst
    /// degradation.
    const MIN_GAP: f64 = 0.2;

    let degradations = |location: &'a str| {
        let pairs = exposures.iter().cartesian_product(metrics);
        pairs.filter_map(move |(exposure, &metric)| exposure.degradation(metric, location))
    };
    let scores = locations.iter().map(|&location| {
        (
            location,
            degradations(location)
                .map(|degradation| degradation.amount)
                .sum::<f64>(),
        )
    });
    let (mut ranked, scores): (Vec<_>, Vec<_>) =
        scores.sorted_by(|(_, a), (_, b)| b.total_cmp(a)).unzip();

    let gaps = scores.array_windows().map(|[worse, better]| worse - better);
    let (last, gap) = gaps.enumerate().max_by(|(_, a), (_, b)| a.total_cmp(b))?;

    ranked.truncate(last + 1);
    ranked.retain(|&location| degradations(location).any(|degradation| degradation.is_significant));
    (gap > MIN_GAP * scores[0]).then_some(ranked)
}

impl Exposure<'_> {
    fn client_locations(&self) -> impl Iterator<Item = &str> {
        let case = self.results.case;
        declared_clients(case)
            .flat_map(|group| &group.at)
            .map(|&at| case.locations[at].name.as_str())
    }

    fn selection(&self, metric: MetricKey, period: TimeFilter) -> MetricSelector {
        MetricSelector::new(metric)
            .in_namespace(&self.namespace.name)
            .in_period(period)
    }

    fn fault_period(&self) -> TimeFilter {
        if self.fault.timing == IncidentTiming::Constant {
            TimeFilter::Normal
        } else {
            TimeFilter::during(&self.fault.name)
        }
    }

    /// Returns `metric` pooled across `locations` during `period`.
    fn value(
        &self,
        metric: MetricKey,
        locations: &[String],
        period: TimeFilter,
    ) -> Option<MetricValue> {
        let overall = self.selection(metric, period);
        let side = LocationFilter::Side(locations.to_vec());
        self.results.metrics().get(overall.at_locations(side)).ok()
    }

    /// Returns the higher of the read and write error rates during the fault, or `None` if neither
    /// was measured.
    fn error_rate(&self) -> Option<f64> {
        let metrics = [MetricKey::READ_ERROR_RATE, MetricKey::WRITE_ERROR_RATE].into_iter();
        metrics
            .filter_map(|metric| {
                self.results
                    .metrics()
                    .get(self.selection(metric, self.fault_period()))
                    .ok()
            })
            .map(|rate| rate.value())
            .reduce(f64::max)
    }

    /// Returns true if the fault makes 1% of any location's requests fail or go stale, or if it's a
    /// slowdown that they notice.
    fn is_affected(&self) -> bool {
        const MIN_FRACTION: f64 = 0.01;

        let mut metrics = FAILURE_RATES.to_vec();
        if matches!(
            self.fault.kind,
            IncidentKind::Fault(FaultKind::LinkSlow | FaultKind::LinkLossy | FaultKind::SiteSlow)
        ) {
            metrics.extend(LATENCIES);
        }

        let pairs = metrics
            .into_iter()
            .cartesian_product(self.client_locations().unique().collect_vec());
        pairs
            .filter_map(|(metric, location)| self.degradation(metric, location))
            .any(|degradation| degradation.is_significant && degradation.amount >= MIN_FRACTION)
    }

    /// Returns the names of other incidents that may overlap this fault and confound its impact.
    fn concurrent_incidents(&self) -> Vec<String> {
        let overlaps = |other: &Incident| match (&self.fault.timing, &other.timing) {
            (IncidentTiming::Fixed(periods), IncidentTiming::Fixed(other_periods)) => periods
                .iter()
                .cartesian_product(other_periods)
                .any(|(a, b)| a.start < b.end && b.start < a.end),
            _ => true,
        };
        let incidents = self.results.case.incidents().into_iter();
        let others =
            incidents.filter(|incident| incident.name != self.fault.name && overlaps(incident));
        others
            .map(|incident| escape(&incident.name))
            .unique()
            .collect()
    }

    /// Returns the locations that a partition isolates, or an empty list for other fault kinds.
    fn cut_off_locations(&self) -> Vec<&str> {
        if self.fault.kind != IncidentKind::Fault(FaultKind::Partition) {
            return Vec::new();
        }
        let locations = self.fault.locations.iter();
        locations
            .map(|&at| self.results.case.locations[at].name.as_str())
            .collect()
    }

    /// Compares `metric` at `location` with its pre-fault baseline. Returns `None` unless it
    /// increased.
    fn degradation(&self, metric: MetricKey, location: &str) -> Option<Degradation> {
        let locations = [location.to_owned()];
        let during = self.value(metric, &locations, self.fault_period())?;
        let is_latency = LATENCIES.contains(&metric);
        let scale = if is_latency {
            during.value().max(metric.floor())
        } else {
            1.0
        };

        let degradation = match self.value(metric, &locations, TimeFilter::stage(Stage::Before)) {
            Some(before) => Degradation {
                amount: (during.value() - before.value()) / scale,
                is_significant: are_different(metric, &before, &during),
            },
            // Without a baseline, only errors can be attributed to the fault.
            None if is_latency || metric == MetricKey::STALE_RATE => return None,
            None => Degradation {
                amount: during.value(),
                is_significant: during.value() >= metric.floor(),
            },
        };
        (degradation.amount > 0.0).then_some(degradation)
    }

    fn outcomes(&self, data: &ChartData, locations: &[String]) -> Outcomes {
        let [read_errors, write_errors, stale_reads] = FAILURE_RATES.map(|metric| {
            let pooled = self.value(metric, locations, self.fault_period())?;
            Some(data.labeled_value(metric, &pooled))
        });
        Outcomes {
            read_errors,
            stale_reads,
            write_errors,
            latencies: LATENCIES.map(|metric| self.latency(data, metric, locations)),
        }
    }

    fn latency(&self, data: &ChartData, metric: MetricKey, locations: &[String]) -> Option<String> {
        let before = self.value(metric, locations, TimeFilter::stage(Stage::Before));
        let during = self.value(metric, locations, self.fault_period())?;
        let values = before.iter().chain([&during]);
        Some(
            values
                .map(|value| data.run.text_without_interval(metric, value))
                .join(" → "),
        )
    }
}
