//! What charts show, as titles. They are made from the same results as the sentences of the answer.

use super::MIN_READS;
use crate::Report;
use crate::answer::overview::{by_location, find_row, namespaces};
use crate::answer::verdict::{headline, list, read_latency, stale_reads};
use crate::text::format::{join_names, percent, seconds};
use crate::text::key_metrics::{
    KEY_METRICS, capitalised, format_metric, latency as format_latency,
};
use crate::text::names::city;
use edgelag_core::case::{Measure, MetricName, Stat};
use edgelag_core::model::workload::OpKind;
use edgelag_experiment::{CausePoint, Curves, Row, StalePeak, VisibilityPoint, highest, leaders};

/// A share of stale reads that many users accept.
const LOW: f64 = 0.01;
/// The time after which a write is visible enough.
const NEARLY_ALL: f64 = 0.99;

/// The only case and namespace.
fn single<'r>(report: &'r Report) -> Option<&'r Curves> {
    let [curves] = &report.curves[..] else {
        return None;
    };
    Some(curves)
}

/// A sentence as a title.
fn title(sentence: &str) -> String {
    sentence.trim_end_matches('.').to_owned()
}

pub(super) fn stale_places(report: &Report) -> Option<String> {
    let rows = by_location(report, single(report)?, Measure::STALE_READS)?;
    if rows.iter().all(|row| row.estimate.value == 0.0) {
        return slow_places(report);
    }
    let most = highest(&rows).map(|most| {
        format!(
            "{}, {}",
            city(most.scope().location_or_star()),
            percent(most.estimate.value)
        )
    });
    let is_low = |row: &&&Row| {
        row.estimate
            .interval
            .map_or(row.estimate.value, |(_, high)| high)
            < LOW
    };
    let low = rows.iter().filter(is_low).count();
    Some(match most {
        Some(most) if low > 0 => {
            format!(
                "{low} of {} locations stay below {} stale reads; most: {most}",
                rows.len(),
                percent(LOW)
            )
        }
        Some(most) => format!("Most stale reads: {most}"),
        None => format!("Stale reads: {} everywhere", span(&rows, percent)?),
    })
}

pub(super) fn slow_places(report: &Report) -> Option<String> {
    let rows = report
        .curves
        .iter()
        .filter_map(|curves| by_location(report, curves, Measure::READ_P99));
    let rows: Vec<&Row> = rows.flatten().collect();
    let Some(most) = highest(&rows) else {
        return Some(format!(
            "Read p99: {} everywhere",
            span(&rows, format_latency)?
        ));
    };
    let place = join_names(
        &city(most.scope().location_or_star()),
        single(report).map_or(most.scope().namespace_or_star(), |_| ""),
    );
    Some(format!(
        "Slowest reads: {place}, p99 {}",
        seconds(most.estimate.value)
    ))
}

/// The rows with the lowest and the highest value.
fn ends<'r>(rows: &[&'r Row]) -> Option<[&'r Row; 2]> {
    let by_value = |a: &&&Row, b: &&&Row| a.estimate.value.total_cmp(&b.estimate.value);
    Some([
        *rows.iter().min_by(by_value)?,
        *rows.iter().max_by(by_value)?,
    ])
}

/// `1 % to 3 %`, or one value if both are written alike.
fn span(rows: &[&Row], format: fn(f64) -> String) -> Option<String> {
    let [least, most] = ends(rows)?.map(|row| format(row.estimate.value));
    Some(if least == most {
        least
    } else {
        format!("{least} to {most}")
    })
}

pub(super) fn comparison(report: &Report) -> Option<String> {
    most_often_best(report).or_else(|| range_of_cases(report, Measure::USEFUL))
}

/// The systems that are the best ones, or not significantly worse, in the most key figures.
fn most_often_best(report: &Report) -> Option<String> {
    let [namespace] = namespaces(report)[..] else {
        return None;
    };
    let rankings = KEY_METRICS
        .iter()
        .filter_map(|key_metric| report.ranking(namespace, key_metric.measure));
    let decided: Vec<Vec<&str>> = rankings
        .filter(|leaders| !leaders.worse.is_empty())
        .map(|leaders| {
            std::iter::once(leaders.best)
                .chain(leaders.equal)
                .map(|row| &*row.case)
                .collect()
        })
        .collect();
    let count = |case: &str| decided.iter().filter(|best| best.contains(&case)).count();
    let most = report
        .curves
        .iter()
        .map(|curves| count(&curves.case))
        .max()
        .filter(|most| *most > 2)?;
    let best = report
        .curves
        .iter()
        .filter(|curves| count(&curves.case) == most);
    let best: Vec<String> = best.map(|curves| curves.case.clone()).collect();
    Some(format!(
        "Among the best in {most} key figures: {}",
        list(&best)
    ))
}

/// The best systems by latency and by staleness.
pub(super) fn tradeoff(report: &Report) -> Option<String> {
    let best: Vec<String> = [Measure::READ_P99, Measure::STALE_READS]
        .into_iter()
        .filter_map(|key| best_or_range(report, key))
        .collect();
    // A title has two lines.
    let both = Some(best.join(" · ")).filter(|both| (1..=125).contains(&both.chars().count()));
    both.or_else(|| best.into_iter().next())
}

pub(super) fn latency(report: &Report) -> Option<String> {
    let Some(curves) = single(report) else {
        return headline(report, Measure::READ_P50)
            .or_else(|| best_or_range(report, Measure::READ_P99));
    };
    read_latency(report, curves).as_deref().map(title)
}

pub(super) fn staleness(report: &Report) -> Option<String> {
    let nearly_all = single(report).and_then(|curves| {
        curves
            .overdue
            .iter()
            .find(|point| point.estimate.value >= NEARLY_ALL)
    });
    let Some(nearly_all) = nearly_all.filter(|point| point.at > 0.0) else {
        return best_or_range(report, Measure::STALE_READS);
    };
    Some(format!(
        "{} of reads are at most {} out of date",
        percent(NEARLY_ALL),
        seconds(nearly_all.at)
    ))
}

/// From when on nearly all reads see a write, or how many do at the end of the lowest curve.
pub(super) fn visibility(report: &Report) -> Option<String> {
    let seen = |curves: &Curves| {
        // Thresholds come first, then probes, then reads, as the chart prefers them.
        let source = curves.visibility.first()?.source;
        let is_shown = |point: &&VisibilityPoint| {
            let has_enough = source != "reads" || point.fresh.n >= MIN_READS;
            point.source == source && point.from != "own" && point.at > 0.0 && has_enough
        };
        let shown = || curves.visibility.iter().filter(is_shown).rev();
        let seen = shown()
            .take_while(|point| point.fresh.value >= NEARLY_ALL)
            .last()
            .or(shown().next())?;
        Some((seen.at, seen.fresh.value))
    };
    let all: Vec<(f64, f64)> = report.curves.iter().filter_map(seen).collect();
    let (last, _) = all.iter().max_by(|a, b| a.0.total_cmp(&b.0))?;
    let (at, share, scope) = match *all.iter().min_by(|a, b| a.1.total_cmp(&b.1))? {
        // A sample cannot show that all reads see it.
        (at, share) if report.curves.len() == 1 => (at, share.min(NEARLY_ALL), ""),
        (at, share) if share < NEARLY_ALL => (at, share, " in the slowest case"),
        _ => (*last, NEARLY_ALL, " in each case"),
    };
    Some(format!(
        "{} after a write, {} of reads see it{scope}",
        seconds(at),
        percent(share)
    ))
}

pub(super) fn propagation(report: &Report) -> Option<String> {
    let key = Measure::new(OpKind::Read, MetricName::StaleFor, Stat::Max);
    let Some(row) = single(report).and_then(|curves| find_row(report, curves, key)) else {
        return range_of_cases(report, key);
    };

    let bound = if row.estimate.is_lower_bound() {
        "at least"
    } else {
        "up to"
    };
    Some(format!(
        "Old values can be read for {bound} {} after a write",
        seconds(row.estimate.value)
    ))
}

pub(super) fn main_cause(report: &Report) -> Option<String> {
    if let Some(curves) = single(report) {
        return stale_reads(report, curves).as_deref().map(title);
    }
    let main = |curves: &Curves| {
        let cause = curves
            .causes
            .iter()
            .filter(|point| point.count > 0)
            .max_by_key(|point| point.count);
        cause.map(|CausePoint { cause, .. }| *cause)
    };
    let all: Vec<_> = report.curves.iter().filter_map(main).collect();
    let count = |cause| all.iter().filter(|other| **other == cause).count();
    let most = all.iter().copied().max_by_key(|cause| count(*cause))?;
    let scope = match (count(most), all.len()) {
        (count, all) if count == all => "everywhere".to_owned(),
        (count, all) if 2 * count > all => format!("in {count} of {all} systems with stale reads"),
        _ => return cases(report),
    };
    Some(format!("Main cause {scope}: {}", most.description()))
}

pub(super) fn cases(report: &Report) -> Option<String> {
    range_of_cases(report, Measure::STALE_READS)
}

pub(super) fn sweep(report: &Report) -> Option<String> {
    range_of_cases(report, Measure::MONTHLY_COST)
        .or_else(|| range_of_cases(report, Measure::READ_P99))
}

/// The lowest and the highest value of a key metric. Their systems are named only if they differ
/// significantly.
fn range_of_cases(report: &Report, key: Measure) -> Option<String> {
    let key_metric = KEY_METRICS
        .iter()
        .find(|key_metric| key_metric.measure == key)?;
    let (name, format) = (capitalised(key_metric.name), format_metric(key_metric));
    let rows: Vec<&Row> = report
        .curves
        .iter()
        .filter_map(|curves| find_row(report, curves, key))
        .collect();
    let ends = ends(&rows)?;
    let is_end = |row: &&Row| ends.iter().any(|end| std::ptr::eq(*end, *row));
    let [least, most] = ends.map(|row| format(row.estimate.value));
    if least == most || !leaders(&rows).is_some_and(|leaders| leaders.worse.iter().any(is_end)) {
        let scope = match (rows.len(), least == most) {
            (1, _) => "",
            (_, true) => " in all cases",
            (_, false) => " across the cases",
        };
        return Some(format!("{name}: {}{scope}", span(&rows, format)?));
    }
    let comparable = report.comparable(key);
    let [low, high] = ends.map(|row| {
        let alike: Vec<&Row> = rows
            .iter()
            .copied()
            .filter(|other| format(other.estimate.value) == format(row.estimate.value))
            .collect();
        let name = match alike.len() {
            1 => join_names(
                &row.case,
                if namespaces(report).len() > 1 {
                    row.scope().namespace_or_star()
                } else {
                    ""
                },
            ),
            count => format!("{count} cases"),
        };
        let is_ranked = alike
            .iter()
            .any(|row| comparable.iter().any(|other| std::ptr::eq(*other, *row)));
        if is_ranked {
            name
        } else {
            format!("{name}, not ranked")
        }
    });
    Some(format!("{name}: from {least} ({low}) to {most} ({high})"))
}

/// The best systems if the answer names any, otherwise the range of all.
fn best_or_range(report: &Report, key: Measure) -> Option<String> {
    headline(report, key).or_else(|| range_of_cases(report, key))
}

pub(super) fn cheapest(report: &Report) -> Option<String> {
    best_or_range(report, Measure::MONTHLY_COST)
}

/// The highest share of stale reads in runs with faults; otherwise between which shares it stays.
pub(super) fn over_time(report: &Report) -> Option<String> {
    let StalePeak {
        range: [least, most],
        at,
        case,
    } = report.stale_peak()?;
    let has_faults = report.maps.iter().any(|map| !map.faults.is_empty());
    Some(match case {
        _ if most == 0.0 => "No read is stale at any time".to_owned(),
        _ if !has_faults => format!(
            "{} to {} of reads are stale at any time",
            percent(least),
            percent(most)
        ),
        None => format!(
            "Stale reads peak at {} after {}",
            percent(most),
            seconds(at)
        ),
        Some(case) => format!(
            "Highest peak of stale reads: {case}, {} after {}",
            percent(most),
            seconds(at)
        ),
    })
}
