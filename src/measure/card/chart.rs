//! Selects and labels the values for the validation chart.

use std::cmp::Reverse;
use std::iter::repeat_n;

use edgelag_model::case::Unit;
use edgelag_report::charts::fit::{Fit, MAX_PAIRS, Pair};
use edgelag_report::charts::values::{LabeledValue, round_for_chart};
use edgelag_report::charts::{Chart, Plot, Tone};
use edgelag_report::text::numbers::precise;
use edgelag_stats::IntervalEstimate;

use super::groups::{display_name, groups};
use crate::validation::{ValidatedMetric, ValidationStatus};

/// Builds a chart of measured versus predicted values, with `verdict` as its title.
pub(super) fn chart(verdict: String, scenario_title: &str, values: &[ValidatedMetric]) -> Chart {
    let mut blocks = Vec::new();
    for (block, group) in groups(values).into_iter().enumerate() {
        blocks.extend(repeat_n(block, group.values.len()));
    }

    let mut worst_first: Vec<usize> = (0..values.len()).collect();
    worst_first.sort_by_key(|&i| Reverse(values[i].verdict));
    let (shown, omitted) = worst_first.split_at_mut(values.len().min(MAX_PAIRS));
    shown.sort_unstable();

    let pairs = shown.iter().map(|&i| pair(blocks[i], &values[i]));
    let omitted: Vec<ValidationStatus> = omitted.iter().map(|&i| values[i].verdict).collect();

    let mut subtitle = "Each block has its own scale.".to_owned();
    if !scenario_title.is_empty() {
        subtitle += &format!(" Scenario: {scenario_title}");
    }
    Chart {
        name: "validation".to_owned(),
        title: verdict,
        subtitle,
        plot: Plot::Fit(Fit {
            pairs: pairs.collect(),
            footnote: footnote(&omitted),
        }),
    }
}

fn pair(block: usize, value: &ValidatedMetric) -> Pair {
    let (remark, tone) = match value.verdict {
        ValidationStatus::Pass => ("", Tone::Neutral),
        ValidationStatus::Inconclusive => ("inconclusive", Tone::Neutral),
        ValidationStatus::Fail => ("differs", Tone::Failed),
    };

    Pair {
        name: display_name(&value.measured),
        block,
        measured: labeled_value(&value.measured.estimate, value.unit),
        predicted: labeled_value(&value.predicted, value.unit),
        remark: remark.to_owned(),
        tone,
    }
}

fn labeled_value(estimate: &IntervalEstimate, unit: Unit) -> LabeledValue {
    let format_value = |value| precise(unit, value);
    let mut text = format_value(estimate.value);

    let mut interval = String::new();
    if estimate.is_lower_bound() {
        text = format!("at least {text}");
    } else if let Some((low, high)) = estimate.interval {
        let from = format_value(low);
        if high.is_infinite() {
            interval = format!("above {from}");
        } else if from != format_value(high) {
            interval = format!("{from} to {}", format_value(high));
        }
    }

    LabeledValue {
        is_at_least: false,
        bounds: None,
        number: if estimate.value.is_finite() {
            Some(round_for_chart(estimate.value))
        } else {
            None
        },
        text,
        interval,
    }
}

/// Summarizes the values left off the chart, as in
/// `Only in the table: 3 differing and 40 agreeing values.`
fn footnote(omitted: &[ValidationStatus]) -> String {
    let mut counts = Vec::new();
    for (verdict, adjective) in [
        (ValidationStatus::Fail, "differing"),
        (ValidationStatus::Inconclusive, "inconclusive"),
        (ValidationStatus::Pass, "agreeing"),
    ] {
        let count = omitted.iter().filter(|&&other| other == verdict).count();
        if count > 0 {
            counts.push(format!("{count} {adjective}"));
        }
    }

    match omitted.len() {
        0 => String::new(),
        1 => format!("Only in the table: {} value.", counts[0]),
        _ => format!("Only in the table: {} values.", counts.join(" and ")),
    }
}
