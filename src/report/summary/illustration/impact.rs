//! Who a fault affects: the outcomes of reads and writes for two groups of locations.
//!
//! A partition is split by side. Any other fault is split where the locations differ the most in
//! how much their errors and stale reads rise, or else their latency.

use indexmap::{IndexMap, IndexSet};
use itertools::Itertools;
use serde::{Deserialize, Serialize};

use edgelag_experiment::{CaseResults, MetricValue, are_different};
use edgelag_model::case::{
    Incident, IncidentKind, LocationFilter, MetricKey, MetricSelector, Namespace, Period, Phase,
    Stage, Stat, Timing,
};
use edgelag_model::faults::FaultKind;
use edgelag_scenario::text::escape;

use super::source::Source;
use crate::charts::lines::MAX_FACETS;
use crate::charts::values::Value;
use crate::summary::names::clients;
use crate::summary::setup::{fault_in_words, policy_in_words};
use crate::summary::text::list;
use crate::text::format::capitalized;

const MAX_FAULTS: usize = 4;
const MAX_NAMESPACES: usize = 4;
/// A group names up to this many locations, and counts the others.
const MAX_NAMED: usize = 6;

const HARMS: [MetricKey; 3] = [
    MetricKey::READ_ERROR_RATE,
    MetricKey::WRITE_ERROR_RATE,
    MetricKey::STALE_RATE,
];

const LATENCIES: [MetricKey; 2] = [
    MetricKey::read_latency(Stat::Mean),
    MetricKey::write_latency(Stat::Mean),
];

/// The time during one fault.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Impact {
    /// Such as `Singapore and Tokyo partitioned`.
    pub(crate) title: String,
    /// Such as `During the fault.`
    pub(crate) subtitle: String,
    /// One or two.
    pub(crate) groups: Vec<ClientGroup>,
    pub(crate) rows: Vec<ImpactRow>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct ClientGroup {
    /// Such as `Other clients`.
    pub(crate) name: String,
    /// Such as `Singapore and Tokyo`.
    pub(crate) locations: String,
}

/// A namespace of a case.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct ImpactRow {
    /// Empty if it is the only one.
    pub(crate) name: String,
    /// How it replicates.
    pub(crate) caption: String,
    /// One for each group.
    pub(crate) outcomes: Vec<Outcomes>,
}

/// Each is `None` if no such request was measured.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Outcomes {
    pub(crate) read_errors: Option<Value>,
    /// Among the successful reads.
    pub(crate) stale_reads: Option<Value>,
    pub(crate) write_errors: Option<Value>,
    /// The means of reads and of writes, such as `80 ms → 230 ms`.
    pub(crate) latencies: [Option<String>; 2],
}

/// A namespace of a case during one of its faults.
struct Exposure<'a> {
    candidate: usize,
    results: CaseResults<'a>,
    namespace: &'a Namespace,
    fault: Incident,
}

/// How much worse a metric gets at a location during a fault.
struct Rise {
    /// A share of the requests, or of their latency.
    amount: f64,
    /// Whether it is more than chance.
    is_clear: bool,
}

/// One for each fault at a fixed time, the worst first.
/// With `any_of`, each location counts as a fault.
pub(super) fn impacts(source: &Source) -> Vec<Impact> {
    let mut faults: IndexMap<(String, String), Vec<Exposure>> = IndexMap::new();
    for candidate in source.few_cases(MAX_FACETS) {
        for &results in &source.run.candidate(candidate).cases {
            for fault in results.case.incidents() {
                let IncidentKind::Fault(kind) = fault.kind else {
                    continue;
                };

                let key = (
                    fault.name.clone(),
                    fault_in_words(results.case, &fault, kind),
                );
                let exposures = results.case.namespaces.iter().map(|namespace| Exposure {
                    candidate,
                    results,
                    namespace,
                    fault: fault.clone(),
                });
                let by_errors = exposures.filter_map(|it| Some((it.error_rate()?, it)));
                let worst = by_errors
                    .sorted_by(|(a, _), (b, _)| b.total_cmp(a))
                    .take(MAX_NAMESPACES);
                for (_, exposure) in worst {
                    faults.entry(key.clone()).or_default().push(exposure);
                }
            }
        }
    }

    let worst = |exposures: &[Exposure]| {
        exposures
            .iter()
            .filter_map(Exposure::error_rate)
            .fold(0.0, f64::max)
    };
    faults.sort_by(|_, a, _, b| worst(b).total_cmp(&worst(a)));

    let shown = faults.iter().take(MAX_FAULTS);
    let mut impacts = shown
        .map(|((_, title), exposures)| impact(source, title, exposures))
        .collect_vec();
    if faults.len() > MAX_FAULTS {
        impacts[0].subtitle += &format!(
            " The {MAX_FAULTS} of {} faults with the most errors are shown.",
            faults.len()
        );
    }
    impacts
}

/// `exposures` must not be empty.
fn impact(source: &Source, title: &str, exposures: &[Exposure]) -> Impact {
    let groups = groups(exposures);
    let rows = exposures.iter().map(|it| ImpactRow {
        name: source.name(it.candidate, &it.namespace.name),
        caption: capitalized(&policy_in_words(it.results.case, it.namespace)),
        outcomes: groups
            .iter()
            .map(|(_, locations)| it.outcomes(source, locations))
            .collect(),
    });

    let described = groups.iter().map(|(name, locations)| {
        let mut names = locations
            .iter()
            .map(|it| source.run.names.location(it))
            .collect_vec();
        if names.len() > MAX_NAMED {
            let others = names.split_off(MAX_NAMED - 1);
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
    let mut when = capitalized(&source.run.incidents.when(&phase));
    let concurrent = exposures[0].concurrent_incidents();
    if !concurrent.is_empty() {
        when += &format!(", which overlaps with {}", list(&concurrent));
    }
    when.push('.');
    let cases = exposures.iter().map(|it| it.candidate).unique().count();

    Impact {
        title: capitalized(title),
        subtitle: source.subtitle(&[&when], cases),
        groups: described.collect(),
        rows: rows.collect(),
    }
}

/// The names of the groups, each with the canonical names of its locations.
fn groups(exposures: &[Exposure]) -> Vec<(&'static str, Vec<String>)> {
    let all: IndexSet<&str> = exposures
        .iter()
        .flat_map(Exposure::client_locations)
        .collect();
    let split = |inside: Vec<&str>, [first, second]: [&'static str; 2]| {
        let names = all.iter().map(|&it| it.to_owned());
        let (inside, outside): (Vec<_>, Vec<_>) = names.partition(|it| inside.contains(&&**it));
        let has_both = !inside.is_empty() && !outside.is_empty();
        has_both.then(|| vec![(first, inside), (second, outside)])
    };

    split(
        exposures[0].cut_off_locations(),
        ["Clients on the cut-off side", "Clients on the other side"],
    )
    .or_else(|| {
        [&HARMS[..], &LATENCIES].into_iter().find_map(|metrics| {
            split(
                most_affected(exposures, &all, metrics)?,
                ["Most affected clients", "Other clients"],
            )
        })
    })
    .unwrap_or_else(|| vec![("All clients", all.iter().map(|&it| it.to_owned()).collect())])
}

/// The locations above the widest gap in harm; `None` if there is no clear gap. Splitting at zero
/// would let a brief election, which everybody notices, hide the one location that is down.
fn most_affected<'a>(
    exposures: &[Exposure],
    locations: &IndexSet<&'a str>,
    metrics: &[MetricKey],
) -> Option<Vec<&'a str>> {
    /// As a share of the highest harm.
    const MIN_GAP: f64 = 0.2;

    let rises = |location: &'a str| {
        let all = exposures.iter().cartesian_product(metrics);
        all.filter_map(move |(exposure, &metric)| exposure.rise(metric, location))
    };
    let harms = locations
        .iter()
        .map(|&it| (it, rises(it).map(|rise| rise.amount).sum::<f64>()));
    let (mut ranked, harms): (Vec<_>, Vec<_>) =
        harms.sorted_by(|(_, a), (_, b)| b.total_cmp(a)).unzip();

    let gaps = harms.array_windows().map(|[worse, better]| worse - better);
    let (last, gap) = gaps.enumerate().max_by(|(_, a), (_, b)| a.total_cmp(b))?;

    ranked.truncate(last + 1);
    ranked.retain(|&it| rises(it).any(|rise| rise.is_clear));
    (gap > MIN_GAP * harms[0]).then_some(ranked)
}

impl Exposure<'_> {
    fn client_locations(&self) -> impl Iterator<Item = &str> {
        let case = self.results.case;
        clients(case)
            .flat_map(|it| &it.at)
            .map(|&at| case.locations[at].name.as_str())
    }

    fn selection(&self, metric: MetricKey, period: Period) -> MetricSelector {
        MetricSelector::new(metric)
            .in_namespace(&self.namespace.name)
            .in_period(period)
    }

    fn during(&self) -> Period {
        if self.fault.timing == Timing::Constant {
            Period::Normal
        } else {
            Period::during(&self.fault.name)
        }
    }

    /// The value of some locations together.
    fn value(
        &self,
        metric: MetricKey,
        locations: &[String],
        period: Period,
    ) -> Option<MetricValue> {
        let overall = self.selection(metric, period);
        let side = LocationFilter::Side(locations.to_vec());
        self.results.metrics().get(overall.at_locations(side)).ok()
    }

    /// That of reads or of writes, whichever is higher; `None` if neither was measured.
    fn error_rate(&self) -> Option<f64> {
        let both = [MetricKey::READ_ERROR_RATE, MetricKey::WRITE_ERROR_RATE].into_iter();
        both.filter_map(|it| {
            self.results
                .metrics()
                .get(self.selection(it, self.during()))
                .ok()
        })
        .map(|it| it.value())
        .reduce(f64::max)
    }

    /// The names of the other faults and peaks whose effects are mixed in with those of this one.
    fn concurrent_incidents(&self) -> Vec<String> {
        let overlaps = |other: &Incident| match (&self.fault.timing, &other.timing) {
            (Timing::Fixed(own), Timing::Fixed(others)) => own
                .iter()
                .cartesian_product(others)
                .any(|(a, b)| a.start < b.end && b.start < a.end),
            _ => true,
        };
        let all = self.results.case.incidents().into_iter();
        let others = all.filter(|it| it.name != self.fault.name && overlaps(it));
        others.map(|it| escape(&it.name)).unique().collect()
    }

    /// Empty unless the fault is a partition.
    fn cut_off_locations(&self) -> Vec<&str> {
        if self.fault.kind != IncidentKind::Fault(FaultKind::Partition) {
            return Vec::new();
        }
        let locations = self.fault.locations.iter();
        locations
            .map(|&at| self.results.case.locations[at].name.as_str())
            .collect()
    }

    /// `None` unless the metric is higher during the fault than before it.
    fn rise(&self, metric: MetricKey, location: &str) -> Option<Rise> {
        let here = [location.to_owned()];
        let during = self.value(metric, &here, self.during())?;
        let is_latency = LATENCIES.contains(&metric);
        let whole = if is_latency {
            during.value().max(metric.floor())
        } else {
            1.0
        };

        let rise = match self.value(metric, &here, Period::stage(Stage::Before)) {
            Some(before) => Rise {
                amount: (during.value() - before.value()) / whole,
                is_clear: are_different(metric, &before, &during),
            },
            // Without a time before the fault, only errors can be blamed on it.
            None if is_latency || metric == MetricKey::STALE_RATE => return None,
            None => Rise {
                amount: during.value(),
                is_clear: during.value() >= metric.floor(),
            },
        };
        (rise.amount > 0.0).then_some(rise)
    }

    fn outcomes(&self, source: &Source, locations: &[String]) -> Outcomes {
        let [read_errors, write_errors, stale_reads] = HARMS.map(|metric| {
            let pooled = self.value(metric, locations, self.during())?;
            Some(source.value(metric, &pooled))
        });
        Outcomes {
            read_errors,
            stale_reads,
            write_errors,
            latencies: LATENCIES.map(|metric| self.latency(source, metric, locations)),
        }
    }

    fn latency(&self, source: &Source, metric: MetricKey, locations: &[String]) -> Option<String> {
        let before = self.value(metric, locations, Period::stage(Stage::Before));
        let during = self.value(metric, locations, self.during())?;
        let both = before.iter().chain([&during]);
        Some(
            both.map(|it| source.run.text_without_interval(metric, it))
                .join(" → "),
        )
    }
}
