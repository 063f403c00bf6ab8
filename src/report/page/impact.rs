//! Shows a fault's impact as a table of stacked bars that split requests into failed, stale, and
//! good.

use maud::{Html, html};

use crate::charts::values::LabeledValue;
use crate::summary::visuals::impact::{Impact, ImpactRow};
use crate::summary::with_nbsp;

pub(super) fn impact(impact: &Impact) -> Html {
    html! {
        table .impact {
            thead {
                tr .headings {
                    td { h2 dir="auto" { (impact.title) } small { (impact.subtitle) } }
                    @for group in &impact.groups {
                        th scope="col" { (group.name) small dir="auto" { (group.locations) } }
                    }
                }
            }
            tbody { @for case in &impact.rows { (row(case)) } }
        }
    }
}

fn row(row: &ImpactRow) -> Html {
    html! {
        tr {
            th scope="row" { bdi { (row.name) } small { (row.caption) } }
            @for outcomes in &row.outcomes {
                @let [read_latency, write_latency] =
                    outcomes.latencies.each_ref().map(Option::as_deref);
                td {
                    @if let Some(errors) = &outcomes.read_errors {
                        (outcome_bar("Reads", errors, outcomes.stale_reads.as_ref(), read_latency))
                    }
                    @if let Some(errors) = &outcomes.write_errors {
                        (outcome_bar("Writes", errors, None, write_latency))
                    }
                }
            }
        }
    }
}

/// Renders one stacked bar and its labels. `stale` is a fraction of successful requests, not of all
/// requests.
fn outcome_bar(
    label: &str,
    errors: &LabeledValue,
    stale: Option<&LabeledValue>,
    latency: Option<&str>,
) -> Html {
    let fraction = |value: &LabeledValue| value.number.unwrap_or(0.0).clamp(0.0, 1.0);
    let failed = fraction(errors);
    let failed_or_stale = failed + (1.0 - failed) * stale.map_or(0.0, fraction);
    let width = |fraction: f64| format!("{:.1}%", 100.0 * fraction);

    html! {
        div .outcome {
            span { (label) }
            svg aria-hidden="true" {
                rect .old width=(width(failed_or_stale)) height="100%" {}
                rect .failed width=(width(failed)) height="100%" {}
            }
            div {
                @if failed > 0.0 { b .failed title=(errors.with_interval()) { (errors.text) " failed" } }
                @match stale {
                    Some(stale) if fraction(stale) > 0.0 => b .old title=(stale.with_interval()) {
                        @if failed > 0.0 { "rest " } (stale.text) " stale"
                    },
                    _ if failed > 0.0 => {},
                    Some(_) => "all were fresh",
                    None => "all succeeded",
                }
            }
            @if let Some(text) = latency { small { (with_nbsp(text)) } }
        }
    }
}
