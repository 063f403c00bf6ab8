//! Shows how closely each preset matches the real system it models.
//!
//! A preset's *card* is a text report that compares simulated results with published values. Each
//! preset has a `PublishedFigures` entry in `cards.toml`, holding one `PublishedFigure` per value
//! and a `CardWorkload` per alternate workload. Start reading at `card`.

mod published;

use std::path::Path;

use comfy_table::presets::UTF8_HORIZONTAL_ONLY;
use comfy_table::{CellAlignment, ContentArrangement, Table};

use edgelag_cli::terminal::wrap;
use edgelag_cli::{CliError, cores};
use edgelag_experiment::{self as experiment, Check, ExperimentResults};
use edgelag_model::case::Case;
use edgelag_model::topology;
use edgelag_report::format_estimate;
use edgelag_scenario::{Preset, Scenario, Setting};
use edgelag_sim::Execution;
use edgelag_stats::IntervalEstimate;

use published::{PublishedFigure, PublishedFigures, published_for};

/// The directory of preset workloads. Each preset has one scenario that models the workload its
/// published values were measured under.
const WORKLOAD_DIR: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/workloads");

/// Card width in terminal columns.
const WIDTH: u16 = 80;
/// The maximum relative error from a published value before a result is flagged with `!`.
const MAX_DEVIATION: f64 = 0.2;

/// Simulates `preset` and renders its card, including a trailing blank line.
///
/// # Errors
/// Fails if `cards.toml` has a value or workload that is invalid for the preset.
pub fn card(preset: &Preset) -> Result<String, CliError> {
    let published = published_for(preset.name);
    let mut card = format!("{}: {}\n", preset.name, preset.about);

    if !published.figures.is_empty() {
        card += &render_comparison(preset, &[], &published.figures)?;
    } else if published.workloads.is_empty() {
        card += &format!("No published figure: {}\n", published.reason);
    }
    for workload in &published.workloads {
        card += &format!("\nWith {}:\n", workload.with);
        card += &render_comparison(preset, &workload.settings, &workload.figures)?;
    }

    if let Some(summary) = fit_summary(&published) {
        card += &format!("\n{summary}\n");
    }

    card.push('\n');
    Ok(wrap(&card, usize::from(WIDTH)))
}

/// Formats a note on how many published values independently test the preset. Values that the
/// preset was fitted to don't count, since they match by construction. Returns `None` if there are
/// no published values.
fn fit_summary(published: &PublishedFigures) -> Option<String> {
    let total = published.all().count();
    if total == 0 {
        return None;
    }

    let fitted = published.all().filter(|entry| entry.fitted).count();
    let mut text = format!(
        "Values that test the preset: {} of {total}.",
        total - fitted
    );
    if fitted > 0 {
        text += " Fitted ones agree by construction.";
    }
    Some(text)
}

/// Simulates one workload and renders its comparison table and footnotes.
fn render_comparison(
    preset: &Preset,
    settings: &[String],
    published_values: &[PublishedFigure],
) -> Result<String, CliError> {
    let mut checks = Vec::new();
    for region_values in published_values.chunk_by(|a, b| a.region == b.region) {
        checks.extend(measure(preset, settings, region_values)?);
    }
    Ok(render_table(published_values, &checks))
}

/// Runs one simulation and returns one result per published value, in order. All values must be for
/// the same region.
fn measure(
    preset: &Preset,
    settings: &[String],
    published_values: &[PublishedFigure],
) -> Result<Vec<Option<Check>>, CliError> {
    let mut settings = settings.to_vec();
    let region = &published_values[0].region;
    if !region.is_empty() {
        let global_scenario = load(preset, &settings)?;
        settings.extend(region_overrides(region, &global_scenario.cases[0]));
    }

    // Express each published value as a threshold to reuse the threshold code's metric lookup and
    // unit conversion.
    let thresholds: Vec<String> = published_values
        .iter()
        .map(|entry| format!("{} <= {}", entry.metric, entry.value))
        .collect();
    settings.push(format!("require={}", toml::Value::from(thresholds.clone())));

    let scenario = load(preset, &settings)?;
    let trials = experiment::run(&scenario.cases, cores(), Execution::Partitioned, &|_| true)
        .map_err(CliError::from_run)?;
    let checks = ExperimentResults::new(&trials).assessments.remove(0).checks;

    let mut results = Vec::new();
    for threshold in &thresholds {
        let result = checks
            .iter()
            .find(|result| result.threshold.text == *threshold);
        results.push(result.cloned());
    }
    Ok(results)
}

fn load(preset: &Preset, settings: &[String]) -> Result<Scenario, CliError> {
    let settings: Vec<_> = settings
        .iter()
        .map(|setting| Setting::new("cards.toml", setting))
        .collect();
    let text = format!("extends = '{}.toml'", preset.name);
    let files = |name: &str| {
        let path = Path::new(WORKLOAD_DIR).join(name);
        let text = std::fs::read_to_string(path).map_err(|error| error.to_string())?;
        Ok(text.as_str().into())
    };
    edgelag_scenario::load(preset.name, text.as_bytes(), &settings, &files)
        .map_err(|errors| CliError::user(errors.to_string()))
}

/// Returns overrides that restrict clients to `region` while preserving each city's request rate.
fn region_overrides(region: &str, case: &Case) -> [String; 3] {
    let mut rates = toml::Table::new();
    let mut total = 0.0;
    for stream in &case.client_groups[0].streams {
        let name = &case.locations[stream.location].name;
        if topology::find(name).is_some_and(|city| city.region.name() == region) {
            rates.insert(name.clone(), stream.per_second.into());
            total += stream.per_second;
        }
    }

    [
        format!("client.users.at={}", toml::Value::from(rates)),
        format!("client.users.arrivals={{ poisson = '{total}/s' }}"),
        "client.users.per_location=false".to_owned(),
    ]
}

fn render_table(published_values: &[PublishedFigure], checks: &[Option<Check>]) -> String {
    let mut table = Table::new();
    table.load_style(UTF8_HORIZONTAL_ONLY);
    table.set_content_arrangement(ContentArrangement::Dynamic);
    table.set_width(WIDTH);
    table.set_header(["metric", "published", "edgelag", "deviation"]);

    let mut notes = Vec::new();
    for (entry, result) in published_values.iter().zip(checks) {
        let number = intern_footnote(&mut notes, entry.footnote());
        let fitted = if entry.fitted { " (fitted)" } else { "" };
        let label = format!("{}{fitted} [{number}]", entry.label());
        table.add_row(cells(label, entry, result.as_ref()));
    }
    for column in table.column_iter_mut().skip(1) {
        column.set_cell_alignment(CellAlignment::Right);
    }

    let mut text = table.trim_fmt() + "\n";
    for (number, note) in (1..).zip(notes) {
        text += &format!("[{number}] {note}\n");
    }
    text
}

/// Returns the 1-based footnote number for `note`, appending it to `notes` if it is new.
fn intern_footnote(notes: &mut Vec<String>, note: String) -> usize {
    if let Some(position) = notes.iter().position(|existing| *existing == note) {
        return position + 1;
    }
    notes.push(note);
    notes.len()
}

fn cells(label: String, entry: &PublishedFigure, result: Option<&Check>) -> [String; 4] {
    let Some(Check {
        threshold,
        value: Ok(row),
        ..
    }) = result
    else {
        let published = entry.value.clone();
        return [label, published, "no data".to_owned(), String::new()];
    };

    let metric = threshold.selector.metric;
    let published = IntervalEstimate::without_interval(threshold.limit, 1, 1);
    let measured = row.estimate;
    [
        label,
        format_estimate(&published, metric.unit()),
        format_estimate(&measured, metric.unit()),
        format_deviation(measured.value, published.value),
    ]
}

/// Formats the relative error as a percentage, prefixed with `!` if it exceeds `MAX_DEVIATION`.
fn format_deviation(measured: f64, published: f64) -> String {
    if published == 0.0 {
        let text = if measured == 0.0 { "0%" } else { "! not 0" };
        return text.to_owned();
    }

    let deviation = measured / published - 1.0;
    let percent = (100.0 * deviation).round() as i64;
    if deviation.abs() > MAX_DEVIATION {
        format!("! {percent:+}%")
    } else {
        format!("{percent:+}%")
    }
}
