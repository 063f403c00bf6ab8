//! The report's collapsible sections, such as the metric tables, scenario source, and downloads.

use maud::{Html, html};
use serde::Deserialize;

use super::gallery::inline_svg;
use super::tables::{IntervalDisplay, needs_full_width, split_wide_tables, table};
use crate::TABLES;
use crate::charts::{Chart, Plot, Size};
use crate::summary::visuals::Visuals;
use crate::summary::{RunSummary, SummaryTable};

/// The maximum number of variants whose source is shown. The rest appear only in `run.json`.
const MAX_VARIANTS: usize = 20;

/// The name and resolved source of one scenario in a comparison.
#[derive(Debug, Deserialize)]
pub(super) struct VariantText {
    name: String,
    resolved: String,
}

/// Renders the same result tables that the terminal shows. The section starts collapsed if heatmaps
/// already show the values.
pub(super) fn results(summary: &RunSummary, visuals: &Visuals) -> Html {
    let has_heatmaps = visuals
        .charts
        .iter()
        .any(|chart| matches!(chart.plot, Plot::Heatmap(_)));
    html! {
        @if !summary.tables.is_empty() {
            details #table .wide[has_heatmaps || summary.tables.iter().any(needs_full_width)] open[!has_heatmaps] {
                summary { "Results" }
                div .blocks {
                    @for block in &split_wide_tables(&summary.tables) { (table(block, IntervalDisplay::InTooltips)) }
                }
                p .legend { (summary.legend.join(" · ")) }
            }
        }
    }
}

pub(super) fn chart(chart: &Chart) -> Html {
    html! {
        details {
            summary { (chart.title) }
            p .subtitle dir="auto" { (chart.subtitle) }
            (inline_svg(chart, Size::Wide))
        }
    }
}

pub(super) fn all_metrics(tables: &[SummaryTable]) -> Html {
    html! {
        @if !tables.is_empty() {
            details #all-metrics {
                summary { "All metrics, with 95% confidence intervals" }
                @for block in &split_wide_tables(tables) { (table(block, IntervalDisplay::BelowValues)) }
            }
        }
    }
}

pub(super) fn by_location(values: Option<&SummaryTable>) -> Html {
    html! {
        @if let Some(values) = values {
            details #by-location {
                summary { "Metrics by location" }
                (table(values, IntervalDisplay::BelowValues))
            }
        }
    }
}

/// Renders the resolved scenario source, or each variant's source if `resolved` is empty.
pub(super) fn scenario(resolved: &str, variants: &[VariantText]) -> Html {
    html! {
        details {
            summary { "The scenario file" }
            p .soft { "With the settings of the command, and of the files that it extends." }
            @if resolved.is_empty() {
                @for variant in variants.iter().take(MAX_VARIANTS) {
                    h3 dir="auto" { (variant.name) }
                    pre { (variant.resolved) }
                }
                @if variants.len() > MAX_VARIANTS { p .soft { "The others are in run.json." } }
            } @else {
                pre { (resolved) }
            }
        }
    }
}

pub(super) fn downloads(files: &[String], charts: &[&Chart]) -> Html {
    html! {
        details {
            summary { "Data and charts to download" }
            p .soft {
                "These files are next to this page, in the results folder. "
                "Their links do not work if the page was sent alone."
            }
            dl .files {
                @for name in files {
                    @if let Some(about) = describe_file(name, charts) {
                        dt { a href=(name) { (name) } }
                        dd { (about) }
                    }
                }
                dt { a href="run.json" { "run.json" } }
                dd { "The data of this page, and everything that is needed to repeat the run." }
            }
        }
    }
}

/// Returns `true` if `name` is safe to use in a link. Chart names are untrusted and must not point
/// to another directory or website.
fn is_safe_file_stem(name: &str) -> bool {
    name.bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}

/// Describes a downloadable file. The file list is untrusted, so anything but a known table or
/// chart yields `None`.
fn describe_file(file: &str, charts: &[&Chart]) -> Option<String> {
    if let Some(table) = TABLES.iter().find(|table| table.name == file) {
        return Some(table.about.replace('`', ""));
    }

    let name = file
        .strip_suffix(".svg")
        .or(file.strip_suffix(".png"))
        .filter(|name| is_safe_file_stem(name))?;
    let chart = charts.iter().find(|chart| chart.name == name)?;
    Some(chart.title.clone())
}
