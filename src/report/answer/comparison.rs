//! The verdicts of a comparison in sentences.

use std::fmt::Write;

use crate::Report;
use crate::text::format::{format_estimate, percent, percentage_points};
use crate::text::key_metrics::{KEY_METRICS, KeyMetric, QuantityKind, format_quantity};
use crate::text::names::namespace_label;
use edgelag_core::case::Stat;
use edgelag_core::stats::{Difference, Estimate};
use edgelag_experiment::{
    Compared, DifferenceVerdict, ENOUGH_ANSWERED, FailingVariant, Unanswered,
};

/// One block of lines for each variant and namespace, compared with the first variant; `None`
/// without a comparison.
pub(crate) fn verdicts(report: &Report) -> Option<String> {
    let comparison = report.comparison?;
    let blocks = variant_differences(report).into_iter();
    let text: String = blocks
        .map(|(title, differences)| format!("{title}\n{differences}"))
        .collect();
    let trials = comparison
        .rows
        .first()
        .map_or(0, |row| row.a.estimate.trials);
    let is_second_variant = |row: &Compared| row.b.case == comparison.rows[0].b.case;
    let ranking = if comparison.rows.iter().all(is_second_variant) {
        ""
    } else {
        " The ranking of all variants allows for this, so it needs larger differences."
    };
    Some(format!(
        "{text}±: 95 % confidence interval of each difference, over {trials} paired trials. Points \
         are percentage points.\nEven between equal variants, about 1 difference in 20 is \
         significant by chance.{ranking}"
    ))
}

/// A title and the differences, one line each, for each variant and namespace compared with the
/// first variant.
pub(crate) fn variant_differences(report: &Report) -> Vec<(String, String)> {
    let rows = report
        .comparison
        .iter()
        .flat_map(|comparison| &comparison.rows);
    let overall_rows: Vec<&Compared> = rows.filter(|row| row.a.is_overall()).collect();
    let one_namespace = overall_rows
        .iter()
        .all(|row| row.a.namespace() == overall_rows[0].a.namespace());
    let same_block = |x: &&Compared, y: &&Compared| block_of(x) == block_of(y);
    let blocks = overall_rows.chunk_by(same_block).map(|block| {
        let (variant, namespace) = block_of(block[0]);
        let namespace_suffix = if one_namespace {
            String::new()
        } else {
            format!(", {}", namespace_label(namespace))
        };
        let mut differences = String::new();
        write_block(block, &mut differences);
        (
            format!(
                "{variant} compared with {}{namespace_suffix}",
                block[0].a.case
            ),
            differences,
        )
    });
    blocks.collect()
}

/// One line for each key metric; metrics with the same verdict and no further details share a line.
fn write_block(block: &[&Compared], text: &mut String) {
    let mut metrics_by_verdict: Vec<(String, Vec<&str>)> = Vec::new();
    for key_metric in &KEY_METRICS {
        let matching_row = block
            .iter()
            .find(|row| row.a.measure() == key_metric.measure);
        let Some(row) = matching_row else { continue };
        let verdict = with_remark(
            finding(row, key_metric.quantity),
            row,
            [&row.a.case, &row.b.case],
        );
        let has_details = matches!(
            row.verdict,
            DifferenceVerdict::A | DifferenceVerdict::B | DifferenceVerdict::Differ
        ) || row.difference.additional_trials.is_some();
        match metrics_by_verdict
            .iter_mut()
            .find(|(other, _)| !has_details && *other == verdict)
        {
            Some((_, names)) => names.push(key_metric.name),
            None => metrics_by_verdict.push((verdict, vec![key_metric.name])),
        }
    }
    for (verdict, names) in metrics_by_verdict {
        let _ = writeln!(text, "  {}: {verdict}", names.join(", "));
    }
}

fn block_of(row: &Compared) -> (&str, Option<&str>) {
    (&row.b.case, row.b.namespace())
}

/// The verdict as in `comparison.csv`, such as `b better`, or
/// `differ; a answers only 41.6 % of the writes`.
pub fn verdict_cell(row: &Compared) -> String {
    with_remark(row.verdict.name().to_owned(), row, ["a", "b"])
}

fn with_remark(finding: String, row: &Compared, [a, b]: [&str; 2]) -> String {
    let Some(Unanswered { by, op, answered }) = row.unanswered else {
        return finding;
    };
    let answers = match by {
        FailingVariant::A => format!("{a} answers only {}", percent(answered)),
        FailingVariant::B => format!("{b} answers only {}", percent(answered)),
        FailingVariant::Both => format!("neither answers {}", percent(ENOUGH_ANSWERED)),
    };
    format!("{finding}; {answers} of the {op}s")
}

fn finding(row: &Compared, quantity: QuantityKind) -> String {
    let amount = || format_difference(&row.difference, quantity);
    match row.verdict {
        DifferenceVerdict::A => format!("{} better by {}", row.a.case, amount()),
        DifferenceVerdict::B => format!("{} better by {}", row.b.case, amount()),
        DifferenceVerdict::Differ => {
            let higher = if row.difference.value > 0.0 {
                &row.b.case
            } else {
                &row.a.case
            };
            format!("{higher} higher by {}", amount())
        }
        DifferenceVerdict::Identical => "identical".to_owned(),
        DifferenceVerdict::NotSignificant => match row.difference {
            Difference { interval: None, .. }
                if (row.a.stat().quantile().is_some() || row.a.stat() == Stat::PerMonth)
                    && row.a.estimate.trials > 1 =>
            {
                "inconclusive; too few values above this percentile in each trial".to_owned()
            }
            Difference { interval: None, .. } => "inconclusive; no confidence interval".to_owned(),
            Difference {
                additional_trials: Some(more),
                ..
            } => {
                let plural = if more == 1 { "" } else { "s" };
                format!(
                    "inconclusive; about {} more trial{plural} needed",
                    round_to_two_digits(more)
                )
            }
            _ => "no significant difference".to_owned(),
        },
    }
}

/// The difference of the second variant from the first in a few words, for a cell of a table.
pub(crate) fn short_verdict(report: &Report, key_metric: &KeyMetric) -> String {
    let mut rows = report
        .comparison
        .iter()
        .flat_map(|comparison| &comparison.rows);
    let is_match = |row: &&Compared| row.a.is_overall() && row.a.measure() == key_metric.measure;
    let describe = |row| {
        insignificance(row).map_or_else(
            || format_difference(&row.difference, key_metric.quantity),
            str::to_owned,
        )
    };
    rows.find(is_match).map_or_else(String::new, describe)
}

/// Why a difference has no amount; `None` if it is significant.
pub(crate) fn insignificance(row: &Compared) -> Option<&'static str> {
    match (row.verdict, row.difference) {
        (DifferenceVerdict::Identical, _) => Some("identical"),
        (
            DifferenceVerdict::NotSignificant,
            Difference { interval: None, .. }
            | Difference {
                additional_trials: Some(_),
                ..
            },
        ) => Some("inconclusive"),
        (DifferenceVerdict::NotSignificant, _) => Some("not significant"),
        _ => None,
    }
}

/// The absolute difference with its interval.
pub(crate) fn format_difference(difference: &Difference, quantity: QuantityKind) -> String {
    let Difference {
        value, interval, ..
    } = *difference;
    let interval = if value < 0.0 {
        interval.map(|(lo, hi)| (-hi, -lo))
    } else {
        interval
    };
    let format_value = match quantity {
        QuantityKind::Share => percentage_points,
        other => format_quantity(other),
    };
    format_estimate(
        &Estimate {
            value: value.abs(),
            interval,
            trials: 0,
            n: 0,
        },
        format_value,
    )
}

/// Whether tables put a value in parentheses, because its difference from the first variant may be
/// chance: the interval of the difference contains 0.
pub(crate) fn may_be_chance(row: &Compared) -> bool {
    let has_interval = row.difference.interval.is_some();
    row.verdict == DifferenceVerdict::Identical
        || has_interval && row.verdict == DifferenceVerdict::NotSignificant
}

/// Rounds an approximate count to two digits.
fn round_to_two_digits(count: u64) -> u64 {
    let mut unit = 1;
    while count / unit >= 100 {
        unit *= 10;
    }
    (count + unit / 2) / unit * unit
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_are_rounded_to_two_digits() {
        let counts = [1, 42, 99, 100, 104, 105, 996, 12_345].map(round_to_two_digits);
        assert_eq!(counts, [1, 42, 99, 100, 100, 110, 1_000, 12_000]);
    }

    #[test]
    fn differences_have_a_unit_and_no_sign() {
        let formatted = |value, interval, quantity| {
            format_difference(
                &Difference {
                    value,
                    interval,
                    additional_trials: None,
                },
                quantity,
            )
        };
        assert_eq!(
            formatted(-0.032, Some((-0.036, -0.028)), QuantityKind::Share),
            "3.2 ± 0.4 points"
        );
        assert_eq!(
            formatted(0.032, Some((0.012, 0.036)), QuantityKind::Seconds),
            "32 ms (12 ms to 36 ms)"
        );
        assert_eq!(formatted(0.5, Some((0.5, 0.5)), QuantityKind::Count), "0.5");
    }
}
