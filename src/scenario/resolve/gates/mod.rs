//! Gates: conditions that the results must meet, such as `stale_rate{location="SIN"} < 0.1%`.
//!
//! The objective of `edgelag solve` and the precision of `--until` name their metrics in the same
//! way, so they are parsed here, too.

mod comparison;
mod selection;
mod syntax;

use std::collections::BTreeMap;

use crate::spec::file::SolveSpec;
use crate::text::{Diagnostic, Diagnostics, Document, SourceRange};
use comparison::{parse_bound, parse_comparison};
use edgelag_core::base::Spanned;
use edgelag_core::case::{Case, GateCondition, Objective, OpLabel, Precision, RowSelection};
use selection::{display_name_error, parse_rows, parse_selection};
use syntax::{GateError, Scanner, collapse_spaces, remove_spaces};

pub(crate) use selection::GateNames;

/// Parses the gates of a scenario and checks the names in them.
///
/// # Errors
/// The first error of each gate.
pub(crate) fn parse_gates(
    texts: &[Spanned<String>],
    document: &Document,
    names: &GateNames,
) -> Result<Vec<GateCondition>, Diagnostics> {
    let mut gates = Vec::new();
    let mut errors = Vec::new();
    let mut first_places: BTreeMap<String, SourceRange> = BTreeMap::new();

    for text in texts {
        let without_spaces = remove_spaces(text.get_ref());
        if let Some(first_place) = first_places.get(&without_spaces) {
            errors.push(
                Diagnostic::new(
                    "the same gate is listed twice",
                    text.span(),
                    "repeated here",
                )
                .with_secondary(first_place.clone(), "first used here"),
            );
            continue;
        }
        first_places.insert(without_spaces, text.span());

        match parse_gate(text.get_ref(), names) {
            Ok(gate) => gates.push(gate),
            Err(error) => {
                let error = display_name_error(text.get_ref()).unwrap_or(error);
                errors.push(error.into_diagnostic(text, document));
            }
        }
    }

    Diagnostics::check(errors)?;
    Ok(gates)
}

fn parse_gate(text: &str, names: &GateNames) -> Result<GateCondition, GateError> {
    let mut scanner = Scanner::new(text);
    let rows = parse_rows(&mut scanner, names)?;
    let (operator, bound) = parse_comparison(&mut scanner, &rows)?;

    Ok(GateCondition {
        text: collapse_spaces(text),
        rows,
        operator,
        bound,
    })
}

/// Parses the objective of `edgelag solve`, and checks that the case has what it names.
///
/// # Errors
/// The first error in the text.
pub(crate) fn parse_objective(
    spec: &SolveSpec,
    document: &Document,
    case: &Case,
) -> Result<Objective, Diagnostics> {
    let (SolveSpec::Minimise(text) | SolveSpec::Maximise(text)) = spec;
    let rows = parse_single_row(text.get_ref(), case)
        .map_err(|error| error.into_diagnostic(text, document))?;

    Ok(Objective {
        text: collapse_spaces(text.get_ref()),
        rows,
        minimise: matches!(spec, SolveSpec::Minimise(_)),
    })
}

/// Parses a selection that gives one number. A gate, in contrast, can apply to several rows.
fn parse_single_row(text: &str, case: &Case) -> Result<RowSelection, GateError> {
    let rows = parse_selection(text, &GateNames::of(case))?;
    let whole_text = 0..text.len();

    if rows.op.is_none() && rows.metric.ops.len() > 1 {
        let message = "this metric is reported for more than one operation";
        let ops: Vec<&str> = rows.metric.ops.iter().map(|op| op.name()).collect();
        let help = format!("select one: op=\"{}\"", ops.join("\" or \""));
        return Err(GateError::new(whole_text, message).help(help));
    }

    if rows.location.is_none() && rows.metric.stats.is_empty() {
        let message = "this metric is reported only for single locations";
        let help = "select one: location=\"NAME\", or the worst one: location=\"each\"";
        return Err(GateError::new(whole_text, message).help(help));
    }

    let covers_all_namespaces = rows.op == Some(OpLabel::All);
    if rows.namespace.is_none() && case.namespaces.len() > 1 && !covers_all_namespaces {
        let message = "this metric is reported for more than one namespace";
        return Err(GateError::new(whole_text, message).help("select one: namespace=\"NAME\""));
    }

    Ok(rows)
}

/// Parses the precision of `--until`: `2%` for the main figures, or a metric as in gates with the
/// half-width of its confidence interval, such as `stale_rate ± 0.2%`.
///
/// # Errors
/// The message and its lines of help, laid out for the terminal.
pub fn precision(text: &str, case: &Case) -> Result<Precision, String> {
    parse_precision(text, case).map_err(GateError::into_terminal_text)
}

fn parse_precision(text: &str, case: &Case) -> Result<Precision, GateError> {
    let (rows, width) = match text.split_once('±').or_else(|| text.split_once("+-")) {
        Some((metric, width)) => {
            let rows = parse_selection(metric.trim(), &GateNames::of(case))?;
            (Some(rows), width.trim())
        }
        None => (None, text.trim()),
    };
    let percent = width
        .strip_suffix('%')
        .and_then(|digits| digits.trim().parse::<f64>().ok());

    let invalid_width = || {
        let message = format!("`{width}` is not a precision above 0");
        let help = "write e.g. 2% for the main figures, or 'stale_rate{op=\"read\"} ± 0.2%' for \
                    one metric";
        GateError::new(0..text.len(), message).help(help)
    };

    // A percentage is normally relative to the estimate. For a metric that is itself a share, such
    // as `stale_rate`, it means percentage points.
    let precision = if let Some(selected) = &rows
        && (percent.is_none() || selected.metric.is_share(selected.stat))
    {
        let half_width = parse_bound(width, 0..width.len(), selected)?;
        Precision {
            rows,
            half_width,
            is_relative: false,
        }
    } else {
        let percent = percent.ok_or_else(invalid_width)?;
        Precision {
            rows,
            half_width: percent / 100.0,
            is_relative: true,
        }
    };

    if !precision.half_width.is_finite() || precision.half_width <= 0.0 {
        return Err(invalid_width());
    }
    Ok(precision)
}
