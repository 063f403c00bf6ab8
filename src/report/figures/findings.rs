//! What charts show, as titles. They are made from the same results as the sentences of the answer.

use super::map::city;
use crate::Report;
use crate::format::{percent, seconds};
use crate::key_metrics::{KEY_METRICS, capitalised, format_metric};
use crate::overview::{by_location, is_of, namespaces, ranking};
use crate::solve::best_point;
use crate::tradeoff::STALE;
use crate::verdict::{MONTHLY_COST, READ_LATENCY, headline, list, read_latency, stale_reads};
use edgelag_core::stats::Estimate;
use edgelag_experiment::{CausePoint, Curves, Leaders, Row, Solution, VisibilityPoint, leaders};

/// A share of stale reads that many users accept.
const LOW: f64 = 0.01;
/// The time after which a write is visible enough.
const NEARLY_ALL: f64 = 0.99;

/// The only case and namespace.
fn single<'r>(report: &'r Report) -> Option<&'r Curves> {
    let [curves] = report.curves else { return None };
    Some(curves)
}

/// A sentence as a title.
fn title(sentence: String) -> String {
    sentence.trim_end_matches('.').to_owned()
}

pub(super) fn stale_places(report: &Report) -> Option<String> {
    let rows = by_location(report, single(report)?, STALE)?;
    if rows.iter().all(|row| row.estimate.value == 0.0) {
        return slow_places(report);
    }
    let most =
        highest(&rows).map(|most| format!("{}, {}", city(&most.location), percent(most.estimate.value)));
    let low = rows.iter().filter(|row| highest_end(&row.estimate) < LOW).count();
    match range(&rows) {
        Some((least, most)) => {
            Some(format!("Stale reads: {} to {} everywhere", percent(least), percent(most)))
        }
        None if low > 0 => {
            let most = most.map_or_else(String::new, |most| format!("; most: {most}"));
            Some(format!("{low} of {} locations stay below {} stale reads{most}", rows.len(), percent(LOW)))
        }
        None => most.map(|most| format!("Most stale reads: {most}")),
    }
}

pub(super) fn slow_places(report: &Report) -> Option<String> {
    let rows = by_location(report, single(report)?, READ_LATENCY[1])?;
    if let Some((least, most)) = range(&rows) {
        return Some(format!("1 in 100 reads takes {} to {} everywhere", seconds(least), seconds(most)));
    }
    let most = highest(&rows)?;
    Some(format!("Slowest reads: {}, p99 {}", city(&most.location), seconds(most.estimate.value)))
}

/// The row with the highest value, if its interval lies above all others.
fn highest<'r>(rows: &[&'r Row]) -> Option<&'r Row> {
    let most = rows.iter().max_by(|a, b| a.estimate.value.total_cmp(&b.estimate.value))?;
    let (low, _) = most.estimate.interval?;
    let mut others = rows.iter().filter(|row| row.location != most.location);
    others.all(|row| highest_end(&row.estimate) < low).then_some(*most)
}

fn highest_end(estimate: &Estimate) -> f64 {
    estimate.interval.map_or(estimate.value, |(_, high)| high)
}

/// The lowest and the highest value if they differ and all intervals overlap: no location is known to be better.
fn range(rows: &[&Row]) -> Option<(f64, f64)> {
    let estimates = || rows.iter().map(|row| row.estimate);
    let lowest_ends = estimates().map(|estimate| estimate.interval.map_or(estimate.value, |(low, _)| low));
    let lowest_highest_end = estimates().map(|estimate| highest_end(&estimate)).fold(f64::INFINITY, f64::min);
    let values = || estimates().map(|estimate| estimate.value);
    let (least, most) = (values().fold(f64::INFINITY, f64::min), values().fold(0.0, f64::max));
    (least < most && lowest_ends.fold(0.0, f64::max) <= lowest_highest_end).then_some((least, most))
}

/// The systems that are the best ones, or not significantly worse, in the most key figures.
pub(super) fn most_often_best(report: &Report) -> Option<String> {
    let [namespace] = namespaces(report)[..] else { return None };
    let rankings = KEY_METRICS.iter().filter_map(|key_metric| ranking(report, namespace, key_metric.key));
    let decided: Vec<Vec<&str>> = rankings
        .filter(|leaders| !leaders.worse.is_empty())
        .map(|leaders| std::iter::once(leaders.best).chain(leaders.equal).map(|row| &*row.case).collect())
        .collect();
    let count = |case: &str| decided.iter().filter(|best| best.contains(&case)).count();
    let most = report.curves.iter().map(|curves| count(&curves.case)).max().filter(|most| *most > 2)?;
    let best = report.curves.iter().filter(|curves| count(&curves.case) == most);
    let best: Vec<String> = best.map(|curves| curves.case.clone()).collect();
    Some(format!("Among the best in {most} key figures: {}", list(&best)))
}

/// The best systems by latency and by staleness, as far as the answer names any.
pub(super) fn tradeoff(report: &Report) -> Option<String> {
    let best: Vec<String> =
        [READ_LATENCY[1], STALE].into_iter().filter_map(|key| headline(report, key)).collect();
    (!best.is_empty()).then(|| best.join(" · "))
}

pub(super) fn latency(report: &Report) -> Option<String> {
    let Some(curves) = single(report) else {
        return headline(report, READ_LATENCY[0]).or_else(|| headline(report, READ_LATENCY[1]));
    };
    read_latency(report, curves).map(title)
}

pub(super) fn staleness(report: &Report) -> Option<String> {
    let Some(curves) = single(report) else { return headline(report, STALE) };
    let nearly_all = curves.overdue.iter().find(|point| point.estimate.value >= NEARLY_ALL);
    let nearly_all = nearly_all.filter(|point| point.at > 0.0)?;
    Some(format!("{} of reads are at most {} out of date", percent(NEARLY_ALL), seconds(nearly_all.at)))
}

pub(super) fn visibility(report: &Report) -> Option<String> {
    let seen = |curves: &Curves| {
        let is_shown = |point: &&VisibilityPoint| {
            matches!((point.source, point.from), ("probe", "elsewhere") | ("threshold", _))
        };
        let seen = curves
            .visibility
            .iter()
            .filter(is_shown)
            .find(|point| point.fresh.value >= NEARLY_ALL && point.at > 0.0)?;
        Some((seen.at, seen.fresh.value))
    };
    let all: Vec<(f64, f64)> = report.curves.iter().map(seen).collect::<Option<_>>()?;
    let (last, share) = all.iter().max_by(|a, b| a.0.total_cmp(&b.0))?;
    let (share, scope) = if all.len() == 1 { (*share, "") } else { (NEARLY_ALL, " in each case") };
    Some(format!("{} after a write, {} of reads see it{scope}", seconds(*last), percent(share)))
}

pub(super) fn propagation(report: &Report) -> Option<String> {
    let Some(Curves { case, namespace, .. }) = single(report) else {
        return range_of_cases(report, ["write", "propagation_100", "p99"]);
    };
    let p99 = report.summary.find(case, namespace, "write", "propagation_100", "p99")?.value;
    (p99 > 0.0 && p99.is_finite())
        .then(|| format!("99 % of writes are visible everywhere after {}", seconds(p99)))
}

pub(super) fn main_cause(report: &Report) -> Option<String> {
    if let Some(curves) = single(report) {
        return stale_reads(report, curves).map(title);
    }
    let main = |curves: &Curves| {
        let cause = curves.causes.iter().filter(|point| point.count > 0).max_by_key(|point| point.count);
        cause.map(|CausePoint { cause, .. }| *cause)
    };
    let all: Vec<_> = report.curves.iter().filter_map(main).collect();
    let count = |cause| all.iter().filter(|other| **other == cause).count();
    let most = all.iter().copied().max_by_key(|cause| count(*cause))?;
    let scope = match (count(most), all.len()) {
        (count, all) if count == all => "everywhere".to_owned(),
        (count, all) if 2 * count > all => format!("in {count} of {all} systems with stale reads"),
        _ => return None,
    };
    Some(format!("Main cause {scope}: {}", most.description()))
}

pub(super) fn cases(report: &Report) -> Option<String> {
    range_of_cases(report, STALE)
}

pub(super) fn sweep(report: &Report) -> Option<String> {
    range_of_cases(report, MONTHLY_COST).or_else(|| range_of_cases(report, READ_LATENCY[1]))
}

/// The cases with the lowest and the highest value of a key metric, if they differ significantly.
fn range_of_cases(report: &Report, key: [&str; 3]) -> Option<String> {
    let [namespace] = namespaces(report)[..] else { return None };
    let key_metric = KEY_METRICS.iter().find(|key_metric| key_metric.key == key)?;
    let is_own = |row: &&Row| is_of(row, key) && row.namespace == namespace;
    let Leaders { best, equal, worse } =
        leaders(&report.summary.rows.iter().filter(is_own).collect::<Vec<_>>())?;
    let worst = worse.last()?;
    let is_highest = equal.iter().all(|row| row.estimate.value <= worst.estimate.value);
    let [least, most] = [best, worst].map(|row| format_metric(key_metric)(row.estimate.value));
    let name = capitalised(key_metric.name);
    (is_highest && least != most)
        .then(|| format!("{name}: from {least} ({}) to {most} ({})", best.case, worst.case))
}

pub(super) fn cheapest(report: &Report) -> Option<String> {
    headline(report, MONTHLY_COST)
}

pub(super) fn solution(report: &Report) -> Option<String> {
    let solved = report.solved?;
    Some(match solved.answer {
        Solution::Best(best) => best_point(&solved.points[best]),
        Solution::Open => "These runs do not show which point is best".to_owned(),
        Solution::Infeasible(_) => "No point meets all gates".to_owned(),
    })
}

/// The highest share of stale reads in runs with faults; otherwise between which shares it stays.
pub(super) fn over_time(report: &Report) -> Option<String> {
    let measured_from = report.maps.first()?.measured_from;
    let points =
        report.curves.iter().flat_map(|curves| curves.timeline.iter().map(move |point| (curves, point)));
    let stale = points.filter(|(_, point)| point.metric == "stale_rate" && point.from >= measured_from);
    let stale: Vec<_> =
        stale.map(|(curves, point)| (curves, (point.from + point.to) / 2.0, point.estimate)).collect();
    let (curves, at, peak) = stale.iter().max_by(|a, b| a.2.value.total_cmp(&b.2.value))?;
    let (at, most) = (*at, peak.value);
    let least = stale.iter().map(|(.., estimate)| estimate.value).fold(1.0, f64::min);
    let mut others = stale.iter().filter(|(other, ..)| !std::ptr::eq(*other, *curves));
    let is_clear = peak.interval.is_some_and(|(low, _)| others.all(|(.., other)| highest_end(other) < low));
    let has_faults = report.maps.iter().any(|map| !map.faults.is_empty());
    match single(report) {
        _ if most == 0.0 => Some("No read is stale at any time".to_owned()),
        _ if !has_faults => {
            Some(format!("{} to {} of reads are stale at any time", percent(least), percent(most)))
        }
        only if only.is_some() || !is_clear => {
            Some(format!("Stale reads peak at {} after {}", percent(most), seconds(at)))
        }
        _ => Some(format!(
            "Highest peak of stale reads: {}, {} after {}",
            curves.case,
            percent(most),
            seconds(at)
        )),
    }
}
