//! `edgelag presets card`: runs presets and compares them with published figures.

use comfy_table::presets::UTF8_HORIZONTAL_ONLY;
use comfy_table::{CellAlignment, ContentArrangement, Table};

use super::execution::cores;
use super::failure::CliError;
use super::output::print_results;
use super::presets::find;
use super::progress::Progress;
use super::terminal::results_width;
use edgelag_core::case::Case;
use edgelag_core::model::topology;
use edgelag_core::stats::Estimate;
use edgelag_experiment::{self as experiment, GateResult, Results};
use edgelag_report::with_unit;
use edgelag_scenario::{Card, CardWorkload, PublishedFigure, card, load, presets};
use edgelag_world::Execution;

/// Larger deviations from a published figure are marked.
const MAX_DEVIATION: f64 = 0.2;

/// Prints the card of a preset, or of all.
pub(super) fn cards(name: Option<&str>) -> Result<(), CliError> {
    let chosen = match name {
        Some(name) => vec![find(name)?],
        None => presets().iter().collect(),
    };
    let progress = Progress::new(chosen.len() as u64, false, false);
    let mut text = String::new();
    for preset in chosen {
        text += &format!("{}: {}\n", preset.name, preset.about);
        text += &measured(preset.name, preset.text, &progress)?;
        text.push('\n');
    }
    progress.finish();
    print_results(&text)
}

/// Runs a preset and formats its card.
fn measured(name: &str, text: &str, progress: &Progress) -> Result<String, CliError> {
    let Card {
        figures,
        reason,
        workloads,
    } = card(name).unwrap_or_default();
    if figures.is_empty() {
        progress.add(1.0);
        return Ok(format!("No published figure: {reason}\n"));
    }
    let mut card = table(&figures, &run(name, text, &[], &figures)?);
    for CardWorkload {
        with,
        settings,
        figures,
    } in &workloads
    {
        card += &format!(
            "\nWith {with}:\n{}",
            table(figures, &run(name, text, settings, figures)?)
        );
    }
    progress.add(1.0);
    Ok(card)
}

/// Measures published figures; the results are in the same order. Figures of different regions need
/// a run each.
fn run(
    name: &str,
    text: &str,
    settings: &[String],
    figures: &[PublishedFigure],
) -> Result<Vec<Option<GateResult>>, CliError> {
    let no_files = |_: &str| Err("presets have no files".to_owned());
    let load = |settings: &[String]| {
        let settings: Vec<(String, String)> = settings
            .iter()
            .map(|setting| ("published figures".to_owned(), setting.clone()))
            .collect();
        load(name, text.as_bytes(), &settings, &no_files)
            .map_err(|errors| CliError::user(errors.render(false)))
    };
    let mut results = Vec::new();
    for figures in figures.chunk_by(|a, b| a.region == b.region) {
        let mut settings = settings.to_vec();
        if !figures[0].region.is_empty() {
            settings.push(clients_in(&figures[0].region, &load(&settings)?.cases[0]));
        }
        // A gate selects the row of its metric, and converts the published value to the unit of
        // that row.
        let gates: Vec<String> = figures
            .iter()
            .map(|figure| format!("{} <= {}", figure.metric, figure.value))
            .collect();
        settings.push(format!("gates={}", serde_json::json!(gates)));
        let scenario = load(&settings)?;
        let threads = cores();
        let outcomes = experiment::run(&scenario.cases, threads, Execution::Direct, &|_| true)
            .map_err(CliError::from_run)?;
        let measured = Results::of(&outcomes).gates;
        results.extend(figures.iter().map(|figure| {
            measured
                .iter()
                .find(|result| result.gate.text.starts_with(&figure.metric))
                .cloned()
        }));
    }
    Ok(results)
}

/// The setting that leaves only the clients in a region.
fn clients_in(region: &str, case: &Case) -> String {
    let is_in =
        |name: &&str| topology::find(name).is_some_and(|location| location.region.name() == region);
    let clients = case.populations[0]
        .at
        .iter()
        .map(|at| case.locations[*at].name.as_str());
    format!(
        "client.users.at={}",
        serde_json::json!(clients.filter(is_in).collect::<Vec<_>>())
    )
}

fn table(figures: &[PublishedFigure], measured: &[Option<GateResult>]) -> String {
    let mut table = Table::new();
    table.load_style(UTF8_HORIZONTAL_ONLY);
    table
        .set_content_arrangement(ContentArrangement::Dynamic)
        .set_width(results_width() as u16);
    table.set_header(["metric", "published", "edgelag", "deviation"]);
    let mut notes: Vec<String> = Vec::new();
    for (figure, result) in figures.iter().zip(measured) {
        let note = note(figure);
        let known = notes.iter().position(|other| *other == note);
        let number = 1 + known.unwrap_or_else(|| {
            notes.push(note);
            notes.len() - 1
        });
        let region = if figure.region.is_empty() {
            String::new()
        } else {
            format!(", {}", figure.region)
        };
        let metric = format!("{}{region} [{number}]", figure.metric);
        let Some((result, row)) = result.as_ref().and_then(|it| Some((it, it.row.as_ref()?)))
        else {
            table.add_row([metric.as_str(), &figure.value, "no data", ""]);
            continue;
        };
        let published = Estimate {
            value: result.gate.bound,
            interval: None,
            trials: 1,
            n: 1,
        };
        table.add_row([
            metric,
            with_unit(&published, row.unit, row.stat),
            with_unit(&row.estimate, row.unit, row.stat),
            deviation(row.estimate.value, published.value),
        ]);
    }
    for column in 1..4 {
        if let Some(column) = table.column_mut(column) {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    let notes = (1..)
        .zip(notes)
        .map(|(number, note)| format!("[{number}] {note}\n"));
    format!("{}\n{}", table.trim_fmt(), notes.collect::<String>())
}

/// Source and date of a figure, and the reason for a deviation.
fn note(
    PublishedFigure {
        source,
        date,
        reason,
        ..
    }: &PublishedFigure,
) -> String {
    let reason = if reason.is_empty() {
        String::new()
    } else {
        format!("; {reason}")
    };
    format!("{source}, {date}{reason}")
}

/// The relative difference, marked if it is large.
fn deviation(measured: f64, published: f64) -> String {
    if published == 0.0 {
        return if measured == 0.0 {
            "0 %".to_owned()
        } else {
            "! not 0".to_owned()
        };
    }
    let deviation = measured / published - 1.0;
    let mark = if deviation.abs() > MAX_DEVIATION {
        "! "
    } else {
        ""
    };
    format!("{mark}{:+} %", (100.0 * deviation).round() as i64)
}
