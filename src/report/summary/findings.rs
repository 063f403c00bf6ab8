//! Picks which metrics deserve one of the summary's few lines, and phrases them.
//!
//! The most severe alert comes first, then the metrics listed in `show`. If the scenario requests
//! nothing, the summary reports the metrics that differ most, or staleness and latency if there is
//! nothing to compare.
//!
//! A *subject* is one of the cases, phases, or namespaces being compared, identified by its index
//! in `MetricMatrix::entries`. A *series* holds one metric's value for each subject.

use std::ptr;

use itertools::Itertools;

use edgelag_experiment::{MetricValue, are_different};
use edgelag_model::case::{MetricKey, MetricSelector, Polarity, Unit};

use super::matrix::{Axis, MetricMatrix, MetricRole, Series};
use super::text::{list, list_with};
use super::{DecidedRun, MAX_LINES};
use crate::text::format::capitalized;
use crate::text::numbers::{amount, number, percent};

/// The length limit for a list of values. A longer list is cut down to its best and worst entries.
const MAX_LIST_CHARS: usize = 64;

/// The cap on `spread_ratio`. Metrics that reach it rank equally, so they stay in table order.
const MAX_SPREAD_RATIO: f64 = 10.0;

/// Returns the series that raise an alert, most severe first. Considers only the cases still in
/// contention (see `MetricMatrix::contenders`).
pub(super) fn alerts<'s>(run: &DecidedRun, matrix: &'s MetricMatrix) -> Vec<&'s Series<'s>> {
    let focus = matrix.contenders(run);
    let severity = |series: &Series| {
        let severities = focus
            .iter()
            .filter_map(|&subject| series.cells[subject].alert_ratio());
        severities.max_by(f64::total_cmp)
    };

    let alerts = matrix
        .series
        .iter()
        .filter_map(|series| Some((series, severity(series)?)));
    let sorted = alerts.sorted_by(|(_, a), (_, b)| b.total_cmp(a));
    sorted.map(|(series, _)| series).collect()
}

/// Returns up to `max_lines` findings. Skips `alert`, which the caller has already reported.
pub(super) fn lines(
    run: &DecidedRun,
    matrix: &MetricMatrix,
    breakdown: Option<&MetricMatrix>,
    alert: Option<&Series>,
    max_lines: usize,
) -> Vec<String> {
    let is_new = |series: &&Series| alert.is_none_or(|alert| alert.selector != series.selector);
    let with_role = |role| {
        matrix
            .series
            .iter()
            .filter(move |series| series.role == role)
    };

    let mut lines = if with_role(MetricRole::Shown).next().is_some() {
        let shown = with_role(MetricRole::Shown).filter(is_new).map(|series| {
            let breakdown_series =
                breakdown.and_then(|matrix| Some((matrix, matrix.find(&series.selector)?)));
            breakdown_series.unwrap_or((matrix, series))
        });
        describe_all(run, shown.collect())
    } else if !run.is_exploratory() {
        // Report the objective only in single-case runs. With several cases, the verdict line
        // already reports it.
        let objective = with_role(MetricRole::Objective).filter(|series| series.cells.len() == 1);
        let findings = objective.chain(alerts(run, matrix)).filter(is_new);
        findings
            .map(|series| describe_series(run, matrix, series))
            .unique()
            .collect()
    } else if matrix.axis == Axis::Single
        && breakdown.is_none_or(|matrix| matrix.axis != Axis::Phases)
    {
        let flows = match alert {
            Some(alert) if alert.metric().is_flow_metric() => None,
            _ => with_role(MetricRole::Default).find(|series| series.metric().is_flow_metric()),
        };
        let mut lines = Vec::from_iter(flows.map(|series| describe_series(run, matrix, series)));
        match breakdown {
            Some(namespaces) => {
                let max_lines = max_lines.saturating_sub(lines.len());
                lines.extend(largest_differences(run, namespaces, alert, max_lines));
            }
            None => lines.extend(
                describe_staleness(run, matrix)
                    .into_iter()
                    .chain(describe_latency(run, matrix)),
            ),
        }
        lines
    } else {
        largest_differences(run, breakdown.unwrap_or(matrix), alert, max_lines)
    };

    // If all traffic falls in one phase, there is nothing to compare. Fall back to listing the
    // values.
    if lines.is_empty() && run.is_exploratory() && max_lines == MAX_LINES {
        let matrix = breakdown.unwrap_or(matrix);
        lines = describe_all(
            run,
            matrix
                .series
                .iter()
                .map(|series| (matrix, series))
                .collect(),
        );
    }
    lines.truncate(max_lines);
    lines
}

/// Describes a single case's stale reads, e.g.,
/// `25% of reads are stale (edge cache), for up to 10 s`.
fn describe_staleness(run: &DecidedRun, matrix: &MetricMatrix) -> Option<String> {
    let (rate_series, stale_rate) = matrix.only_value(MetricKey::STALE_RATE)?;
    let qualifiers = run.qualifiers(&rate_series.selector, Some(stale_rate));
    if stale_rate.is_guaranteed {
        return Some(format!("Reads{qualifiers} are never stale"));
    }

    let cause = run.cause(0, &rate_series.selector);
    let mut line = match cause {
        Some(cause) => format!(
            "{} of reads{qualifiers} are stale ({cause})",
            percent(stale_rate.value())
        ),
        None if stale_rate.estimate.interval.is_some() => {
            format!(
                "No stale reads{qualifiers} seen (95% CI: up to {})",
                percent(stale_rate.range().1)
            )
        }
        None => format!("No stale reads{qualifiers} seen"),
    };

    if let Some((series, max_staleness)) = matrix.only_value(MetricKey::MAX_STALENESS)
        && max_staleness.value() > 0.0
    {
        let time = amount(MetricKey::MAX_STALENESS, max_staleness.value());
        let lead = if cause.is_some() {
            ","
        } else {
            ", but old values lasted"
        };
        line += &if max_staleness.is_unbounded() {
            format!("{lead} for up to {time} or more")
        } else {
            format!("{lead} for up to {time}")
        };

        let max_staleness_cause = run
            .cause(0, &series.selector)
            .filter(|&other| Some(other) != cause);
        line.extend(max_staleness_cause.map(|cause| format!(" ({cause})")));
    }
    Some(line)
}

/// Describes read latency, e.g., `Read latency: p50 4.8 ms, p99 145 ms`. Falls back to write
/// latency if there are no reads.
fn describe_latency(run: &DecidedRun, matrix: &MetricMatrix) -> Option<String> {
    let line = |median: MetricKey, tail: MetricKey| {
        let (series, p99) = matrix.only_value(tail)?;
        let median_selector = MetricSelector {
            metric: median,
            ..series.selector.clone()
        };
        let p50 = &run.candidate(0).value(median_selector).ok()?;
        Some(format!(
            "{}{}: p50 {}, p99 {}",
            capitalized(&median.label_without_stat()),
            run.qualifiers(&series.selector, None),
            run.value_text(median, p50),
            run.value_text(tail, p99)
        ))
    };
    line(MetricKey::READ_P50, MetricKey::READ_P99)
        .or_else(|| line(MetricKey::WRITE_P50, MetricKey::WRITE_P99))
}

/// Describes up to `max_lines` metrics that differ between cases, phases, or namespaces. Prefers
/// metrics with an alert, then those with the largest spread.
fn largest_differences(
    run: &DecidedRun,
    matrix: &MetricMatrix,
    alert: Option<&Series>,
    max_lines: usize,
) -> Vec<String> {
    let focus = matrix.contenders(run);
    let mut differing: Vec<&Series> = matrix
        .series
        .iter()
        .filter(|series| series.differs(&focus))
        .collect();
    if differing.is_empty() {
        // If an earlier line described the incident's impact, printing "No clear difference" would
        // seem to contradict it.
        if matrix.axis == Axis::Phases && max_lines < MAX_LINES {
            return Vec::new();
        }

        let comparable_series = matrix
            .series
            .iter()
            .filter(|series| series.ranked(&focus).len() > 1);
        let labels = comparable_series
            .map(|series| series.metric().label_without_stat())
            .unique()
            .collect_vec();
        let line = format!("No clear difference in {}", list_with(&labels, "or"));
        return Vec::from_iter((!labels.is_empty()).then_some(line));
    }

    differing.retain(|series| alert.is_none_or(|alert| alert.selector != series.selector));
    // Ignore improvements during a fault, which are survivorship bias: latency drops when distant
    // requests fail.
    differing.retain(|series| matrix.axis != Axis::Phases || gets_worse(series, &focus));
    differing.sort_by(|a, b| {
        let by_alert = b.has_alert().cmp(&a.has_alert());
        by_alert.then(spread_ratio(b, &focus).total_cmp(&spread_ratio(a, &focus)))
    });

    // Keep one statistic per distribution, since a second percentile adds little.
    let dedup_key = |series: &&Series| {
        (
            series.metric().label_without_stat(),
            series.selector.namespace.clone(),
            series.selector.flow.clone(),
            series.selector.locations.clone(),
        )
    };
    let largest: Vec<&Series> = differing
        .into_iter()
        .unique_by(dedup_key)
        .take(max_lines)
        .collect();
    let in_order = matrix
        .series
        .iter()
        .filter(|&series| largest.iter().any(|&other| ptr::eq(other, series)));
    describe_all(run, in_order.map(|series| (matrix, series)).collect())
}

/// Returns `true` if the worst of `subjects` clearly differs from the baseline (subject 0), or if
/// either value is missing.
fn gets_worse(series: &Series, subjects: &[usize]) -> bool {
    match (&series.cells[0].value, series.ranked(subjects).last()) {
        (Ok(baseline), Some((_, worst))) => are_different(series.metric(), baseline, worst),
        _ => true,
    }
}

/// Returns the max-to-min ratio across `subjects`, capped at `MAX_SPREAD_RATIO`.
///
/// The denominator has a floor, so a negligible change such as 0% to 0.01% doesn't rank as large.
pub(super) fn spread_ratio(series: &Series, subjects: &[usize]) -> f64 {
    const FRACTION_FLOOR: f64 = 0.001;

    let metric = series.metric();
    let is_fraction = metric.unit() == Unit::Fraction;
    let values = series.ranked(subjects).into_iter().map(|(_, value)| {
        // For higher-is-better fractions, compare complements: a 90% hit ratio has ten times the
        // misses of a 99% hit ratio.
        let is_complement = is_fraction && metric.polarity() == Polarity::Higher;
        if is_complement {
            1.0 - value.value()
        } else {
            value.value()
        }
    });

    let (lowest, highest) = values.minmax().into_option().unwrap_or_default();
    let floor = metric
        .floor()
        .max(if is_fraction { FRACTION_FLOOR } else { 0.0 });
    (highest / lowest.max(floor)).min(MAX_SPREAD_RATIO)
}

/// Formats one line per series. Series that trend with the swept parameter are merged into a single
/// leading line.
fn describe_all(run: &DecidedRun, entries: Vec<(&MetricMatrix, &Series)>) -> Vec<String> {
    let mut trends = Vec::new();
    let mut lines = Vec::new();
    for (matrix, series) in entries {
        match describe_trend(run, matrix, series) {
            Some(trend) => trends.push(trend),
            None => lines.push(describe_series(run, matrix, series)),
        }
    }

    if let Some(ends) = run.names.sweep_endpoints()
        && !trends.is_empty()
    {
        lines.insert(0, format!("{}: {}", capitalized(&ends), trends.join(", ")));
    }
    lines.into_iter().unique().collect()
}

/// Describes how a metric changes over a sweep, e.g., `hit ratio 32% → 99.3%`.
///
/// Returns `None` unless the sweep varies one numeric parameter and the best and worst values fall
/// at its endpoints.
fn describe_trend(run: &DecidedRun, matrix: &MetricMatrix, series: &Series) -> Option<String> {
    let focus = matrix.contenders(run);
    let is_whole_axis = matrix.axis == Axis::Cases && focus.len() == matrix.entries.len();
    if !is_whole_axis || !run.names.is_numeric_sweep() || !series.differs(&focus) {
        return None;
    }

    let first = series.cells.first()?.value.as_ref().ok()?;
    let last = series.cells.last()?.value.as_ref().ok()?;
    let (low, high) = (
        first.value().min(last.value()),
        first.value().max(last.value()),
    );
    let is_between = |value: &MetricValue| {
        (low..=high).contains(&value.value())
            || series.are_similar(value, first)
            || series.are_similar(value, last)
    };

    let text = |value| run.number_text(series.metric(), value);
    let title = run.title(&series.selector, None);
    series
        .values()
        .all(is_between)
        .then(|| format!("{title} {} → {}", text(first), text(last)))
}

/// Formats a series as one summary line.
pub(super) fn describe_series(run: &DecidedRun, matrix: &MetricMatrix, series: &Series) -> String {
    let metric = series.metric();
    let focus = matrix.contenders(run);
    let ranked = series.ranked(&focus);
    let title = match (matrix.axis, &ranked[..]) {
        (Axis::Phases | Axis::Namespaces, _) => run.label(&series.selector, None),
        (_, [(_, value)]) => run.title(&series.selector, Some(value)),
        _ => run.title(&series.selector, None),
    };

    let body = match ranked[..] {
        [] => focus
            .first()
            .map(|&subject| run.cell_text(&series.cells[subject]))
            .unwrap_or_default(),
        [(subject, value)] => {
            let mut text = run.value_text(metric, value);
            if matrix.axis != Axis::Single {
                text += &format!(
                    " {}{}",
                    matrix.axis.preposition(),
                    matrix.entries[subject].name
                );
            }
            let cause = run.cause(
                matrix.entries[subject].case,
                &series.cells[subject].selector,
            );
            text.extend(cause.map(|cause| format!(" ({cause})")));
            text
        }
        _ if !series.differs(&focus) => {
            let values = run.range_text(metric, ranked.iter().map(|&(_, value)| value));
            format!("{values} (no clear difference)")
        }
        _ => describe_change(run, matrix, series, &ranked)
            .unwrap_or_else(|| describe_ranking(run, matrix, series, &ranked)),
    };
    format!("{}: {body}", capitalized(&title))
}

/// Describes a change from the baseline, e.g., `0.45/s → 0.016/s with shared (28× lower)`, where
/// `shared` is a case name.
///
/// Compares the first of two cases with the second, or the pre-fault phase with the worst phase. If
/// the worst phase matches the baseline, uses the best phase instead. Returns `None` for other
/// comparisons, or if nothing clearly changed.
fn describe_change(
    run: &DecidedRun,
    matrix: &MetricMatrix,
    series: &Series,
    ranked: &[(usize, &MetricValue)],
) -> Option<String> {
    let metric = series.metric();
    let preposition = match matrix.axis {
        Axis::Cases if matrix.entries.len() == 2 => "with ",
        Axis::Phases => "",
        _ => return None,
    };

    let from = series.cells[0].value.as_ref().ok()?;
    let mut extremes = ranked.last().into_iter().chain(ranked.first());
    let &(subject, to) = extremes.find(|(_, to)| are_different(metric, from, to))?;

    let ratio = from.value().max(to.value()) / from.value().min(to.value());
    let direction = if to.value() > from.value() {
        "higher"
    } else {
        "lower"
    };
    let magnitude = match ratio {
        _ if metric.unit() == Unit::Fraction || !ratio.is_finite() => String::new(),
        _ if from.is_lower_bound || to.is_lower_bound => String::new(),
        2.0.. => format!(" ({}× {direction})", number(ratio)),
        _ => format!(
            " ({} {direction})",
            percent((to.value() / from.value() - 1.0).abs())
        ),
    };

    let (from, to) = (run.number_text(metric, from), run.number_text(metric, to));
    Some(format!(
        "{from} → {to} {preposition}{}{magnitude}",
        matrix.entries[subject].name
    ))
}

/// Groups matrix entries with similar values and lists the groups from best to worst, e.g.,
/// `never with every strict quorum; up to 6.2% with R=1, W=1`.
fn describe_ranking(
    run: &DecidedRun,
    matrix: &MetricMatrix,
    series: &Series,
    ranked: &[(usize, &MetricValue)],
) -> String {
    let mut parts = Vec::new();
    let mut rest = ranked;
    while let Some(&(_, best)) = rest.first() {
        let ties = rest
            .iter()
            .take_while(|(_, value)| series.are_similar(best, value));
        let (group, worse) = rest.split_at(ties.count().max(1));
        rest = worse;

        let subjects = group
            .iter()
            .map(|&(subject, _)| subject)
            .sorted()
            .collect_vec();
        let values = run.range_text(series.metric(), group.iter().map(|&(_, value)| value));
        parts.push((
            values,
            format!(
                "{}{}",
                matrix.axis.preposition(),
                group_name(run, matrix, &subjects)
            ),
        ));
    }

    let full_list = parts
        .iter()
        .map(|(values, names)| format!("{values} {names}"))
        .join("; ");
    match &parts[..] {
        [(best, best_names), _, .., (worst, worst_names)]
            if full_list.chars().count() > MAX_LIST_CHARS =>
        {
            let extreme = if series.metric().polarity() == Polarity::Higher {
                "down to"
            } else {
                "up to"
            };
            format!("{best} {best_names}; {extreme} {worst} {worst_names}")
        }
        _ => full_list,
    }
}

/// Returns a collective name for `subjects`, which must be sorted in ascending order.
fn group_name(run: &DecidedRun, matrix: &MetricMatrix, subjects: &[usize]) -> String {
    let mechanism = &matrix.entries[subjects[0]].mechanism;
    let with_mechanism = matrix
        .entries
        .iter()
        .positions(|subject| subject.mechanism == *mechanism);
    if subjects.len() > 3 && !mechanism.is_empty() && with_mechanism.eq(subjects.iter().copied()) {
        return format!("every {mechanism}");
    }
    if matrix.axis == Axis::Cases {
        return run.names.group(subjects);
    }

    let names = subjects
        .iter()
        .map(|&subject| matrix.entries[subject].name.clone());
    list(&names.collect_vec())
}
