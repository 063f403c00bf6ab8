//! The lines of a summary that state values: the worst harm, what `show` lists, and otherwise what
//! differs most.

use std::ptr;

use itertools::Itertools;

use edgelag_experiment::{MetricValue, are_different};
use edgelag_model::case::{Better, MetricKey, MetricSelector, Unit};

use super::sheet::{Axis, Role, Series, Sheet};
use super::text::{list, list_with};
use super::{DecidedRun, MAX_LINES};
use crate::text::format::capitalized;
use crate::text::numbers::{amount, number, percent};

/// A line lists different values in up to this many characters, or else the best and the worst.
const MAX_LIST_CHARACTERS: usize = 64;

/// All differences from this factor on are large, and keep the order of the table.
const LARGE_FACTOR: f64 = 10.0;

/// The series with a harm among the subjects that a reader may still choose, the gravest first.
pub(super) fn harms<'s>(run: &DecidedRun, sheet: &'s Sheet) -> Vec<&'s Series<'s>> {
    let focus = sheet.focus(run);
    let gravity = |series: &Series| {
        let harms = focus.iter().filter_map(|&it| series.cells[it].harm());
        harms.max_by(f64::total_cmp)
    };

    let harms = sheet
        .series
        .iter()
        .filter_map(|it| Some((it, gravity(it)?)));
    let sorted = harms.sorted_by(|(_, a), (_, b)| b.total_cmp(a));
    sorted.map(|(series, _)| series).collect()
}

/// At most `room` lines, without the `harm` that already has one.
pub(super) fn lines(
    run: &DecidedRun,
    sheet: &Sheet,
    breakdown: Option<&Sheet>,
    harm: Option<&Series>,
    room: usize,
) -> Vec<String> {
    let is_new = |series: &&Series| harm.is_none_or(|it| it.selection != series.selection);
    let with_role = |role| sheet.series.iter().filter(move |it| it.role == role);

    let mut lines = if with_role(Role::Shown).next().is_some() {
        let shown = with_role(Role::Shown).filter(is_new).map(|series| {
            let by_part = breakdown.and_then(|it| Some((it, it.find(&series.selection)?)));
            by_part.unwrap_or((sheet, series))
        });
        statements(run, shown.collect())
    } else if !run.asks_nothing() {
        // With several cases, the verdict states the objective.
        let objective = with_role(Role::Objective).filter(|it| it.cells.len() == 1);
        let all = objective.chain(harms(run, sheet)).filter(is_new);
        all.map(|it| statement(run, sheet, it)).unique().collect()
    } else if sheet.axis == Axis::Single && breakdown.is_none_or(|it| it.axis != Axis::Phases) {
        let flows = match harm {
            Some(harm) if harm.metric().is_of_flows() => None,
            _ => with_role(Role::Default).find(|it| it.metric().is_of_flows()),
        };
        let mut lines = Vec::from_iter(flows.map(|it| statement(run, sheet, it)));
        match breakdown {
            Some(namespaces) => {
                let room = room.saturating_sub(lines.len());
                lines.extend(largest_differences(run, namespaces, harm, room));
            }
            None => lines.extend(staleness(run, sheet).into_iter().chain(latency(run, sheet))),
        }
        lines
    } else {
        largest_differences(run, breakdown.unwrap_or(sheet), harm, room)
    };

    // All traffic may fall into one phase, which leaves nothing to compare.
    if lines.is_empty() && run.asks_nothing() && room == MAX_LINES {
        let sheet = breakdown.unwrap_or(sheet);
        lines = statements(run, sheet.series.iter().map(|it| (sheet, it)).collect());
    }
    lines.truncate(room);
    lines
}

/// Such as `25% of reads are stale (edge cache), for up to 10 s`.
fn staleness(run: &DecidedRun, sheet: &Sheet) -> Option<String> {
    let (rate, share) = sheet.only_value(MetricKey::STALE_RATE)?;
    let of = run.qualifiers(&rate.selection, Some(share));
    if share.is_guaranteed {
        return Some(format!("Reads{of} are never stale"));
    }

    let cause = run.cause(0, &rate.selection);
    let mut line = match cause {
        Some(cause) => format!(
            "{} of reads{of} are stale ({cause})",
            percent(share.value())
        ),
        None if share.estimate.interval.is_some() => {
            format!(
                "No stale reads{of} seen (95% CI: up to {})",
                percent(share.range().1)
            )
        }
        None => format!("No stale reads{of} seen"),
    };

    if let Some((series, longest)) = sheet.only_value(MetricKey::MAX_STALENESS)
        && longest.value() > 0.0
    {
        let time = amount(MetricKey::MAX_STALENESS, longest.value());
        let lead = if cause.is_some() {
            ","
        } else {
            ", but old values lasted"
        };
        line += &if longest.is_unbounded() {
            format!("{lead} for up to {time} or more")
        } else {
            format!("{lead} for up to {time}")
        };

        let own_cause = run
            .cause(0, &series.selection)
            .filter(|&own| Some(own) != cause);
        line.extend(own_cause.map(|cause| format!(" ({cause})")));
    }
    Some(line)
}

/// Such as `Read latency: p50 4.8 ms, p99 145 ms`; that of writes if nothing is read.
fn latency(run: &DecidedRun, sheet: &Sheet) -> Option<String> {
    let line = |median: MetricKey, tail: MetricKey| {
        let (series, p99) = sheet.only_value(tail)?;
        let of_median = MetricSelector {
            metric: median,
            ..series.selection.clone()
        };
        let p50 = &run.candidate(0).value(of_median).ok()?;
        Some(format!(
            "{}{}: p50 {}, p99 {}",
            capitalized(&median.label_without_stat()),
            run.qualifiers(&series.selection, None),
            run.value_text(median, p50),
            run.value_text(tail, p99)
        ))
    };
    line(MetricKey::READ_P50, MetricKey::READ_P99)
        .or_else(|| line(MetricKey::WRITE_P50, MetricKey::WRITE_P99))
}

/// The lines of the metrics that differ most, in the order of the table.
fn largest_differences(
    run: &DecidedRun,
    sheet: &Sheet,
    harm: Option<&Series>,
    room: usize,
) -> Vec<String> {
    let focus = sheet.focus(run);
    let mut differing: Vec<&Series> = sheet
        .series
        .iter()
        .filter(|it| it.differs(&focus))
        .collect();
    if differing.is_empty() {
        // Next to a line about an incident's damage, this would read as a contradiction.
        if sheet.axis == Axis::Phases && room < MAX_LINES {
            return Vec::new();
        }

        let compared = sheet.series.iter().filter(|it| it.ranked(&focus).len() > 1);
        let labels = compared
            .map(|it| it.metric().label_without_stat())
            .unique()
            .collect_vec();
        let line = format!("No clear difference in {}", list_with(&labels, "or"));
        return Vec::from_iter((!labels.is_empty()).then_some(line));
    }

    differing.retain(|series| harm.is_none_or(|it| it.selection != series.selection));
    // What a fault improves is an artifact: latency falls if the distant requests fail.
    differing.retain(|series| sheet.axis != Axis::Phases || gets_worse(series, &focus));
    differing.sort_by(|a, b| {
        let by_harm = b.has_harm().cmp(&a.has_harm());
        by_harm.then(factor(b, &focus).total_cmp(&factor(a, &focus)))
    });

    // Another percentile of the same times would add little.
    let subject = |it: &&Series| {
        (
            it.metric().label_without_stat(),
            it.selection.namespace.clone(),
            it.selection.flow.clone(),
            it.selection.locations.clone(),
        )
    };
    let largest: Vec<&Series> = differing
        .into_iter()
        .unique_by(subject)
        .take(room)
        .collect();
    let in_order = sheet
        .series
        .iter()
        .filter(|&it| largest.iter().any(|&large| ptr::eq(large, it)));
    statements(run, in_order.map(|series| (sheet, series)).collect())
}

/// Whether the worst subject clearly differs from the first one, or that has no value.
fn gets_worse(series: &Series, subjects: &[usize]) -> bool {
    match (&series.cells[0].value, series.ranked(subjects).last()) {
        (Ok(first), Some((_, worst))) => are_different(series.metric(), first, worst),
        _ => true,
    }
}

/// How many times the highest value is the lowest, up to [`LARGE_FACTOR`]. A change among tiny
/// values, such as from zero to 0.01%, is no large one.
pub(super) fn factor(series: &Series, subjects: &[usize]) -> f64 {
    const TINY_SHARE: f64 = 0.001;

    let metric = series.metric();
    let is_share = metric.unit() == Unit::Share;
    let values = series.ranked(subjects).into_iter().map(|(_, it)| {
        // A hit ratio of 90% means ten times as many misses as one of 99%.
        let is_complement = is_share && metric.better() == Better::Higher;
        if is_complement {
            1.0 - it.value()
        } else {
            it.value()
        }
    });

    let (lowest, highest) = values.minmax().into_option().unwrap_or_default();
    let floor = metric.floor().max(if is_share { TINY_SHARE } else { 0.0 });
    (highest / lowest.max(floor)).min(LARGE_FACTOR)
}

/// A line for each series, except that those which follow the one number that varies share one.
fn statements(run: &DecidedRun, all: Vec<(&Sheet, &Series)>) -> Vec<String> {
    let mut trends = Vec::new();
    let mut lines = Vec::new();
    for (sheet, series) in all {
        match trend(run, sheet, series) {
            Some(trend) => trends.push(trend),
            None => lines.push(statement(run, sheet, series)),
        }
    }

    if let Some(ends) = run.names.ends()
        && !trends.is_empty()
    {
        lines.insert(0, format!("{}: {}", capitalized(&ends), trends.join(", ")));
    }
    lines.into_iter().unique().collect()
}

/// Such as `hit ratio 32% → 99.3%`; `None` unless the ends of the one number that varies have the
/// best and the worst value.
fn trend(run: &DecidedRun, sheet: &Sheet, series: &Series) -> Option<String> {
    let focus = sheet.focus(run);
    let is_whole_axis = sheet.axis == Axis::Cases && focus.len() == sheet.subjects.len();
    if !is_whole_axis || !run.names.is_ordered() || !series.differs(&focus) {
        return None;
    }

    let first = series.cells.first()?.value.as_ref().ok()?;
    let last = series.cells.last()?.value.as_ref().ok()?;
    let (low, high) = (
        first.value().min(last.value()),
        first.value().max(last.value()),
    );
    let is_between = |it: &MetricValue| {
        (low..=high).contains(&it.value())
            || series.are_alike(it, first)
            || series.are_alike(it, last)
    };

    let text = |value| run.number_text(series.metric(), value);
    let title = run.title(&series.selection, None);
    series
        .values()
        .all(is_between)
        .then(|| format!("{title} {} → {}", text(first), text(last)))
}

/// The line of one series.
pub(super) fn statement(run: &DecidedRun, sheet: &Sheet, series: &Series) -> String {
    let metric = series.metric();
    let focus = sheet.focus(run);
    let ranked = series.ranked(&focus);
    let title = match (sheet.axis, &ranked[..]) {
        (Axis::Phases | Axis::Namespaces, _) => run.label(&series.selection, None),
        (_, [(_, only)]) => run.title(&series.selection, Some(only)),
        _ => run.title(&series.selection, None),
    };

    let rest = match ranked[..] {
        [] => focus
            .first()
            .map(|&it| run.cell_text(&series.cells[it]))
            .unwrap_or_default(),
        [(subject, value)] => {
            let mut text = run.value_text(metric, value);
            if sheet.axis != Axis::Single {
                text += &format!(
                    " {}{}",
                    sheet.axis.preposition(),
                    sheet.subjects[subject].name
                );
            }
            let cause = run.cause(
                sheet.subjects[subject].case,
                &series.cells[subject].selection,
            );
            text.extend(cause.map(|it| format!(" ({it})")));
            text
        }
        _ if !series.differs(&focus) => {
            let values = run.values_text(metric, ranked.iter().map(|&(_, value)| value));
            format!("{values} (no clear difference)")
        }
        _ => change(run, sheet, series, &ranked)
            .unwrap_or_else(|| tiers(run, sheet, series, &ranked)),
    };
    format!("{}: {rest}", capitalized(&title))
}

/// Such as `0.45/s → 0.016/s with shared (28× lower)`: from the first of two cases to the other, or
/// from before a fault to the phase that is worst. `None` for other subjects.
fn change(
    run: &DecidedRun,
    sheet: &Sheet,
    series: &Series,
    ranked: &[(usize, &MetricValue)],
) -> Option<String> {
    let metric = series.metric();
    let preposition = match sheet.axis {
        Axis::Cases if sheet.subjects.len() == 2 => "with ",
        Axis::Phases => "",
        _ => return None,
    };

    let from = series.cells[0].value.as_ref().ok()?;
    let mut ends = ranked.last().into_iter().chain(ranked.first());
    let &(subject, to) = ends.find(|(_, to)| are_different(metric, from, to))?;

    let times = from.value().max(to.value()) / from.value().min(to.value());
    let direction = if to.value() > from.value() {
        "higher"
    } else {
        "lower"
    };
    let size = match times {
        _ if metric.unit() == Unit::Share || !times.is_finite() => String::new(),
        _ if from.is_at_least || to.is_at_least => String::new(),
        2.0.. => format!(" ({}× {direction})", number(times)),
        _ => format!(
            " ({} {direction})",
            percent((to.value() / from.value() - 1.0).abs())
        ),
    };

    let (from, to) = (run.number_text(metric, from), run.number_text(metric, to));
    Some(format!(
        "{from} → {to} {preposition}{}{size}",
        sheet.subjects[subject].name
    ))
}

/// Such as `never with every strict quorum; up to 6.2% with R=1, W=1`.
fn tiers(
    run: &DecidedRun,
    sheet: &Sheet,
    series: &Series,
    ranked: &[(usize, &MetricValue)],
) -> String {
    let mut parts = Vec::new();
    let mut rest = ranked;
    while let Some(&(_, best)) = rest.first() {
        let alike = rest.iter().take_while(|(_, it)| series.are_alike(best, it));
        let (tier, worse) = rest.split_at(alike.count().max(1));
        rest = worse;

        let subjects = tier
            .iter()
            .map(|&(subject, _)| subject)
            .sorted()
            .collect_vec();
        let values = run.values_text(series.metric(), tier.iter().map(|&(_, value)| value));
        parts.push((
            values,
            format!(
                "{}{}",
                sheet.axis.preposition(),
                group_name(run, sheet, &subjects)
            ),
        ));
    }

    let all = parts
        .iter()
        .map(|(values, who)| format!("{values} {who}"))
        .join("; ");
    match &parts[..] {
        [(best, best_names), _, .., (worst, worst_names)]
            if all.chars().count() > MAX_LIST_CHARACTERS =>
        {
            let extreme = if series.metric().better() == Better::Higher {
                "down to"
            } else {
                "up to"
            };
            format!("{best} {best_names}; {extreme} {worst} {worst_names}")
        }
        _ => all,
    }
}

/// The name of some subjects, which are in ascending order.
fn group_name(run: &DecidedRun, sheet: &Sheet, subjects: &[usize]) -> String {
    let mechanism = &sheet.subjects[subjects[0]].mechanism;
    let with_mechanism = sheet
        .subjects
        .iter()
        .positions(|it| it.mechanism == *mechanism);
    if subjects.len() > 3 && !mechanism.is_empty() && with_mechanism.eq(subjects.iter().copied()) {
        return format!("every {mechanism}");
    }
    if sheet.axis == Axis::Cases {
        return run.names.group(subjects);
    }

    let names = subjects.iter().map(|&it| sheet.subjects[it].name.clone());
    list(&names.collect_vec())
}
