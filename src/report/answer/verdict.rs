//! The answer in a few sentences: how stale reads are, how long they take, and why; of several
//! cases, the best ones.

use itertools::Itertools;

use super::beyond_limits;
use super::cost::has_traffic;
use super::overview::{find_row, namespaces};
use crate::Report;
use crate::text::format::{dollars, format_estimate, percent, row_formatter, seconds};
use crate::text::key_metrics::latency;
use edgelag_core::case::{Measure, MetricName, OpLabel};
use edgelag_core::model::workload::OpKind;
use edgelag_core::truth::Cause;
use edgelag_experiment::{Curves, Leaders, Row, are_same_latency, low_availabilities};

/// Namespaces with a verdict of their own; the table has all.
const MAX_NAMESPACES: usize = 3;

/// The verdict, one line for each statement.
pub(crate) fn verdict(report: &Report) -> Vec<String> {
    let has_cases = report.curves.iter().any(|curves| !curves.case.is_empty());
    let namespaces = namespaces(report);
    let prefix = |namespace: &str| match namespaces.len() {
        1 => String::new(),
        _ => format!("{namespace}: "),
    };
    let statements =
        |namespace: &str| match report.curves.iter().find(|it| it.namespace == namespace) {
            Some(curves) if !has_cases => describe(report, curves),
            _ => compare_cases(report, namespace),
        };
    let lines = namespaces
        .iter()
        .take(MAX_NAMESPACES)
        .flat_map(|namespace| {
            statements(namespace)
                .into_iter()
                .map(|line| prefix(namespace) + &line)
        });
    lines
        .chain(few_trials(report, &namespaces).filter(|_| has_cases))
        .collect()
}

/// How stale and how slow the reads of a namespace are, one sentence each.
fn describe(report: &Report, curves: &Curves) -> Vec<String> {
    let mut sentences = Vec::new();
    if let Some(low) = lowest_availability(report, curves) {
        sentences.push(format!(
            "Only {} of {}s are answered.",
            percent(low.estimate.value),
            low.op()
        ));
    }
    sentences.extend(stale_reads(report, curves));
    if let Some(listed) = find_row(
        report,
        curves,
        Measure::rate(OpKind::List, MetricName::StaleRate),
    )
    .filter(|listed| listed.estimate.value > 0.0)
    {
        sentences.push(format!(
            "{} of the keys in lists are outdated.",
            percent(listed.estimate.value)
        ));
    }
    sentences.extend(read_latency(report, curves));
    sentences
}

/// The share of stale reads and its main cause.
pub(crate) fn stale_reads(report: &Report, curves: &Curves) -> Option<String> {
    let stale = find_row(report, curves, Measure::STALE_READS)?.estimate;
    if stale.value > 0.0 {
        return Some(format!(
            "{} of reads are stale{}.",
            percent(stale.value),
            main_cause(curves)
        ));
    }
    let bound = stale
        .interval
        .map(|(_, high)| format!(" (95 % confidence: below {})", percent(high)));
    Some(format!("No read is stale{}.", bound.unwrap_or_default()))
}

/// The median read and the slowest ones.
pub(crate) fn read_latency(report: &Report, curves: &Curves) -> Option<String> {
    let p50 = find_row(report, curves, Measure::READ_P50)?.estimate.value;
    let p99 = find_row(report, curves, Measure::READ_P99)?.estimate.value;
    let slowest = if p99 > p50 {
        format!("; 1 in 100 takes {} or more", seconds(p99))
    } else {
        String::new()
    };
    let median = match p50 {
        0.0 => "The median read is answered at the user's location".to_owned(),
        median => format!("The median read takes {}", seconds(median)),
    };
    Some(format!("{median}{slowest}."))
}

/// The availability of the operation that is answered least, if it is too low for a comparison.
fn lowest_availability<'r>(report: &'r Report, curves: &Curves) -> Option<&'r Row> {
    let mut rows = low_availabilities(report.summary.case(&curves.case)).into_iter();
    rows.find(|row| row.namespace() == Some(&curves.namespace))
}

/// The most frequent cause of stale reads, as a subordinate clause.
fn main_cause(curves: &Curves) -> String {
    let main = curves.causes.iter().max_by_key(|point| point.count);
    let share = main.and_then(|point| Some((point.cause, point.of_stale?.value)));
    share.map_or_else(String::new, |(cause, share)| {
        let subject = if share == 1.0 {
            "all of them".to_owned()
        } else {
            format!("{} of them", percent(share))
        };
        format!(", {subject} because {}", reason(cause))
    })
}

fn reason(cause: Cause) -> &'static str {
    match cause {
        Cause::LocalCache => "a local cache still holds the old value",
        Cause::EdgeCache => "an edge cache still holds the old value",
        Cause::UpperCache => "an upper cache still holds the old value",
        Cause::NegativeEntry => "a cache still holds \"not found\"",
        Cause::Revalidating => "a cache serves the old value while it refreshes it",
        Cause::Coalesced => "they share a fetch that is older than the write",
        Cause::ReplicaBehind => "a replica does not have the write",
        Cause::LostWrite => "the write was lost with a replica",
        Cause::ChangeStream => {
            "the change from the source is missing or was replaced by an older one"
        }
        Cause::StaleIfError => "a cache serves the old value after a failed fetch",
    }
}

/// A property in which cases are ranked.
struct Criterion {
    winner: &'static str,
    key: Measure,
    describe: fn(&Row) -> String,
    format: fn(f64) -> String,
}

static CRITERIA: [Criterion; 4] = [
    Criterion {
        winner: "Freshest",
        key: Measure::STALE_READS,
        describe: |row| format!("stale reads {}", format_estimate(&row.estimate, percent)),
        format: percent,
    },
    Criterion {
        winner: "Fastest by median",
        key: Measure::READ_P50,
        describe: |row| format!("read p50 {}", format_estimate(&row.estimate, latency)),
        format: latency,
    },
    Criterion {
        winner: "Fastest by p99",
        key: Measure::READ_P99,
        describe: |row| format!("read p99 {}", format_estimate(&row.estimate, latency)),
        format: latency,
    },
    Criterion {
        winner: "Cheapest",
        key: Measure::MONTHLY_COST,
        describe: |row| format!("{} a month", format_estimate(&row.estimate, dollars)),
        format: dollars,
    },
];

/// The systems that the answer names as the best by a criterion, each with its case and its
/// namespace.
pub(crate) fn winners<'r>(report: &'r Report) -> Vec<(&'r str, &'r str)> {
    let best = |namespace| {
        let leaders = CRITERIA
            .iter()
            .filter_map(move |criterion| report.ranking(namespace, criterion.key));
        let named = leaders.flat_map(|Leaders { best, equal, .. }| {
            let is_short = equal.len() <= 2;
            // Longer lists are only counted.
            std::iter::once(best).chain(equal.into_iter().filter(move |_| is_short))
        });
        named.map(|row| (&*row.case, row.scope().namespace_or_star()))
    };
    namespaces(report).into_iter().flat_map(best).collect()
}

/// The best systems by a criterion, such as `Freshest: a and b (0 %)`. `None` if no difference is
/// significant, with several namespaces, and for `solve`, where the best system may fail a goal.
pub(crate) fn headline(report: &Report, key: Measure) -> Option<String> {
    let [namespace] = namespaces(report)[..] else {
        return None;
    };
    let criterion = CRITERIA.iter().find(|criterion| criterion.key == key)?;
    let leaders = report.ranking(namespace, key)?;
    let scope = scope(report, namespace, criterion, &leaders);
    let Leaders {
        best, equal, worse, ..
    } = leaders;
    let shown = |row: &Row| (criterion.format)(row.estimate.value);
    let (same, similar): (Vec<&Row>, Vec<&Row>) =
        equal.into_iter().partition(|row| shown(row) == shown(best));
    let names: Vec<String> = std::iter::once(best)
        .chain(same)
        .map(|row| row.case.clone())
        .collect();
    let similar = match similar.len() {
        0 => String::new(),
        // The title of a chart has no room for more.
        _ if names.len() > 2 => String::new(),
        1 => "; 1 other may be as good".to_owned(),
        more => format!("; {more} others may be as good"),
    };
    let names = match &names[..] {
        [first, _, _, ..] => format!("{first} and {} others", names.len() - 1),
        few => list(few),
    };
    let value = shown(best);
    (!worse.is_empty()).then(|| format!("{}{scope}: {names} ({value}){similar}", criterion.winner))
}

/// The freshest, the fastest and the cheapest case, and the cases that cannot be ranked. The best
/// p99 is named only if the case with the best median is significantly worse in it.
fn compare_cases(report: &Report, namespace: &str) -> Vec<String> {
    let best_median = report
        .ranking(namespace, Measure::READ_P50)
        .map(|leaders| &leaders.best.case);
    let is_worse = |row: &&Row| Some(&row.case) == best_median;
    let ranked = CRITERIA.iter().filter_map(|criterion| {
        let leaders = report.ranking(namespace, criterion.key)?;
        let is_redundant =
            criterion.key == Measure::READ_P99 && !leaders.worse.iter().any(is_worse);
        let (scope, best) = (
            scope(report, namespace, criterion, &leaders),
            describe_leaders(&leaders, criterion),
        );
        let is_partial =
            criterion.key == Measure::MONTHLY_COST && !has_traffic(report, leaders.best);
        let omitted = if is_partial {
            "; traffic to users has no price and is not included"
        } else {
            ""
        };
        (!is_redundant).then(|| format!("{}{scope}: {best}{omitted}", criterion.winner))
    });
    let mut lines: Vec<String> = missing_a_goal(report, namespace)
        .into_iter()
        .chain(ranked)
        .collect();
    let unavailable = unavailable(report, namespace);
    let cases = report
        .curves
        .iter()
        .filter(|curves| curves.namespace == namespace)
        .map(|curves| &curves.case);
    let closed: Vec<String> = cases
        .filter(|case| report.is_closed_among_open(case))
        .cloned()
        .collect();
    if !closed.is_empty() {
        lines.insert(
            0,
            format!(
                "Not ranked, because closed loops ask less during faults: {}",
                list(&closed)
            ),
        );
    } else if !unavailable.is_empty() {
        lines.insert(0, available(report, namespace));
    }
    lines.extend(unavailable);
    lines.extend(beyond_limits::describe(report, namespace));
    lines.extend(overloaded(report));
    lines
}

/// The cases that fail a goal. If others do not, only those are ranked.
fn missing_a_goal(report: &Report, namespace: &str) -> Option<String> {
    let cases = report
        .curves
        .iter()
        .filter(|curves| curves.namespace == namespace);
    let (failing, others): (Vec<_>, Vec<_>) =
        cases.partition(|curves| report.fails_a_goal(&curves.case));
    let [failing, others] = [failing, others].map(|cases| match &cases[..] {
        [_, _, _, _, ..] => format!("{} systems", cases.len()),
        few => list(
            &few.iter()
                .map(|curves| curves.case.clone())
                .collect::<Vec<_>>(),
        ),
    });
    match (&*failing, &*others) {
        ("", _) => None,
        (_, "") => Some("Each system fails a goal".to_owned()),
        _ => Some(format!(
            "No goal fails for {others}. Not ranked, because a goal fails: {failing}"
        )),
    }
}

/// The cases that answer practically all operations, with the price that they pay for it. Comes
/// first where others fail.
fn available(report: &Report, namespace: &str) -> String {
    let answers = |curves: &&Curves| {
        curves.namespace == namespace && lowest_availability(report, curves).is_none()
    };
    let stale = |curves: &Curves| {
        find_row(report, curves, Measure::STALE_READS).map(|row| row.estimate.value)
    };
    let describe = |curves: &Curves| {
        let stale = stale(curves).map_or_else(String::new, |stale| {
            format!(" (stale reads {})", percent(stale))
        });
        format!("{}{stale}", curves.case)
    };
    // Only the first ones are named.
    let mut freshest: Vec<&Curves> = report.curves.iter().filter(answers).collect();
    freshest.sort_by(|a, b| stale(a).unwrap_or(1.0).total_cmp(&stale(b).unwrap_or(1.0)));
    let names: Vec<String> = freshest.into_iter().map(describe).collect();
    if names.is_empty() {
        "No system answers 99 % of all operations".to_owned()
    } else {
        format!(
            "At least 99 % of all operations are answered by {}",
            list(&names)
        )
    }
}

/// Names the cases that answer too few operations. If they answer their reads, the latency of reads
/// is comparable.
fn unavailable(report: &Report, namespace: &str) -> Vec<String> {
    let lows = low_availabilities(report.summary.cases());
    let all = || {
        lows.iter()
            .copied()
            .filter(|row| row.namespace() == Some(namespace))
    };
    let cases = all().unique_by(|low| &low.case);
    let fails_reads =
        |row: &&Row| all().any(|low| low.case == row.case && low.op() == OpLabel::READ);
    let (unranked, mut partly_ranked): (Vec<&Row>, Vec<&Row>) = cases.partition(fails_reads);
    partly_ranked.retain(|row| !report.is_beyond_limits(&row.case, namespace));
    let groups = [
        ("Not ranked", unranked),
        ("Ranked only by read latency", partly_ranked),
    ];
    let line = |(title, rows): (&str, Vec<&Row>)| {
        let describe = |row: &&Row| {
            format!(
                "{} answers only {} of {}s",
                row.case,
                percent(row.estimate.value),
                row.op()
            )
        };
        let described: Vec<String> = rows.iter().take(2).map(describe).collect();
        let others = match rows.len() - described.len() {
            0 => String::new(),
            1 => "; 1 more also answers too few".to_owned(),
            others => format!("; {others} more also answer too few"),
        };
        (!rows.is_empty()).then(|| format!("{title}: {}{others}", described.join(" and ")))
    };
    groups.into_iter().filter_map(line).collect()
}

/// Names the cases whose servers cannot keep up: their latencies grow with the length of the run.
fn overloaded(report: &Report) -> Option<String> {
    let cases: Vec<String> = report
        .saturated()
        .into_iter()
        .map(|row| {
            format!(
                "{} (servers in {} are always busy)",
                row.case,
                row.scope().location_or_star()
            )
        })
        .collect();
    (!cases.is_empty()).then(|| format!("Saturated, not ranked: {}", list(&cases)))
}

/// With fewer trials, even large differences are seldom significant.
const ENOUGH_TRIALS: u32 = 5;

/// What to do if too few trials leave a ranking open.
fn few_trials(report: &Report, namespaces: &[&str]) -> Option<String> {
    let rankings = |namespace| {
        CRITERIA
            .iter()
            .filter_map(move |criterion| report.ranking(namespace, criterion.key))
    };
    let mut rankings = namespaces.iter().copied().flat_map(rankings);
    let trials = rankings
        .find(|leaders| leaders.equal.len() + leaders.probably_worse.len() > 0)?
        .best
        .estimate
        .trials;
    (2..ENOUGH_TRIALS).contains(&trials).then(|| {
        format!(
            "With {trials} trials only large differences are significant; --trials 10 shows more"
        )
    })
}

/// The number of ranked cases, if others are not comparable or have no prices.
fn scope(report: &Report, namespace: &str, criterion: &Criterion, leaders: &Leaders) -> String {
    let ranked = 1 + leaders.equal.len() + leaders.probably_worse.len() + leaders.worse.len();
    let measured = report
        .summary
        .overall(criterion.key)
        .filter(|row| row.namespace() == Some(namespace));
    if measured.count() > ranked {
        return format!(" of {ranked} comparable systems");
    }
    let all = report
        .curves
        .iter()
        .filter(|curves| curves.namespace == namespace)
        .count();
    if criterion.key == Measure::MONTHLY_COST && ranked < all {
        format!(" of {ranked} with prices")
    } else {
        String::new()
    }
}

fn describe_leaders(
    Leaders {
        best,
        equal,
        probably_worse,
        worse,
    }: &Leaders,
    criterion: &Criterion,
) -> String {
    let description = (criterion.describe)(best);
    let shown = |row: &Row| row_formatter(row)(row.estimate.value);
    let is_single = best.estimate.trials == 1;
    let others = || equal.iter().chain(probably_worse).chain(worse);
    let is_close =
        |row: &&Row| row.estimate.value != best.estimate.value && are_same_latency(best, row);
    let are_alike =
        (is_single || !worse.is_empty()) && others().all(|row| shown(row) == shown(best));
    if are_alike || others().any(is_close) && others().all(|row| are_same_latency(best, row)) {
        return format!("no relevant difference ({}: {description})", best.case);
    }
    if is_single {
        return format!(
            "{}, {description}; one trial cannot show whether this is chance",
            best.case
        );
    }
    if equal.len() + probably_worse.len() > worse.len() && probably_worse.len() > 2 {
        let last = others().max_by(|a, b| a.estimate.value.total_cmp(&b.estimate.value));
        let [first, last] = [best, last.unwrap_or(best)]
            .map(|row| format!("{} ({})", row.case, (criterion.describe)(row)));
        let (trials, cases) = (best.estimate.trials, 1 + others().count());
        return format!(
            "{trials} trials are too few to rank {cases} cases; they range from {first} to {last}"
        );
    }
    let names = |rows: &[&Row]| list(&rows.iter().map(|row| row.case.clone()).collect::<Vec<_>>());
    let rest = match (&equal[..], &probably_worse[..], &worse[..]) {
        (_, [], []) => return format!("no significant difference ({}: {description})", best.case),
        ([], [], [_]) => format!("significantly better than {}", names(worse)),
        ([], [], _) => "significantly better than all others".to_owned(),
        ([], ..) => format!(
            "probably better than {}, but not significantly",
            names(probably_worse)
        ),
        _ if equal.iter().any(is_close) => {
            format!(
                "no significant or relevant difference from {}",
                names(equal)
            )
        }
        _ => format!("no significant difference from {}", names(equal)),
    };
    format!("{}, {description}; {rest}", best.case)
}

/// The first names of a list: `a, b and 4 more`.
pub(crate) fn list(names: &[String]) -> String {
    match names {
        [] => String::new(),
        [only] => only.clone(),
        [first, second] => format!("{first} and {second}"),
        [first, second, rest @ ..] => format!("{first}, {second} and {} more", rest.len()),
    }
}
