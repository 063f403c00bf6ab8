//! Paragraphs, questions and results in the terminal.

use std::io::{BufRead, IsTerminal, Read};

use comfy_table::presets::NOTHING;
use comfy_table::{CellAlignment, Table};

use edgelag_command::failure::CliError;
use edgelag_command::output::{print_bytes, print_results};
use edgelag_command::terminal::{fill, results_width};
use edgelag_report::{DEVIATION_NOTE, LessonFigure};

/// How to read the values.
const INTERVALS: &str = "±, < and > give the 95 % confidence interval.";
/// Wider lines are hard to read.
const MAX_WIDTH: usize = 80;
/// Longer lines of input are cut.
const MAX_INPUT: u64 = 4_096;

/// Prints paragraphs, with an empty line after each.
pub(super) fn print_paragraphs(text: &str) -> Result<(), CliError> {
    let width = results_width().min(MAX_WIDTH);
    let paragraphs = text
        .trim()
        .split("\n\n")
        .map(|paragraph| fill(paragraph, width) + "\n\n");
    print_results(&paragraphs.collect::<String>())
}

/// Prints a question and reads a line; `None` at the end of the input.
pub(super) fn ask(question: &str) -> Result<Option<String>, CliError> {
    print_bytes(format!("{question} ").as_bytes())?;
    let mut line = String::new();
    let stdin = std::io::stdin();
    let read = stdin.lock().take(MAX_INPUT).read_line(&mut line);
    let length = read.map_err(|error| CliError::io("reading standard input", &error))?;
    let answer = (length > 0).then(|| line.trim().to_owned());
    // A terminal has shown what was typed.
    if !stdin.is_terminal() {
        print_results(&format!("{}\n", answer.as_deref().unwrap_or_default()))?;
    }
    print_bytes(b"\n")?;
    Ok(answer)
}

/// The results of a lesson beside theory, one line for each.
pub(super) fn figures(figures: &[LessonFigure]) -> String {
    let has_theory = figures.iter().any(|figure| figure.theory.is_some());
    let mut table = Table::new();
    table.load_style(NOTHING);
    if has_theory {
        table.set_header(["", "simulation", "formula", "deviation"]);
    }
    for figure in figures {
        let mut cells = vec![figure.label.clone(), figure.value.clone()];
        if has_theory {
            let theory = figure.theory.as_ref();
            cells.push(theory.map_or_else(String::new, |theory| theory.value.clone()));
            cells.push(theory.map_or_else(String::new, |theory| theory.deviation.clone()));
        }
        table.add_row(cells);
    }
    table
        .column_iter_mut()
        .skip(1)
        .for_each(|column| column.set_cell_alignment(CellAlignment::Right));
    format!("{}\n{INTERVALS}\n\n", table.trim_fmt())
}

/// The formula of the first result that has one, and how to read the deviations.
pub(super) fn formula(figures: &[LessonFigure]) -> String {
    let theory = figures.iter().find_map(|figure| figure.theory.as_ref());
    theory.map_or_else(String::new, |theory| {
        format!(
            "Formula: {}\n  {}\n{DEVIATION_NOTE}\n\n",
            theory.formula, theory.symbols
        )
    })
}
