//! Parses thresholds, the SLOs that a case must meet, such as
//! `stale_rate{location="Singapore"} < 0.1%`.
//!
//! `minimize`, `maximize`, and `show` use the same metric syntax, so this module handles them too.

mod comparison;
mod labels;
mod names;
mod subject;
mod syntax;

use std::collections::BTreeMap;

use edgelag_base::Spanned;
use edgelag_model::case::{Case, MetricSelector, Objective, Stat, Threshold};

use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Diagnostics, Document, SourceRange};
use comparison::parse_comparison;
use names::diagnose_metric_name;
use subject::{parse_subject, parse_whole_subject};
use syntax::{Scanner, ThresholdError, collapse_spaces, remove_spaces};

pub(crate) use labels::ThresholdContext;
pub(crate) use names::is_metric;

/// Parses the thresholds, objective, and `show` list in `file` and stores them in `case`.
///
/// # Errors
/// Returns one error per invalid threshold. If all are valid, returns the first error in the
/// objective or `show`.
pub(crate) fn set_thresholds(
    case: &mut Case,
    file: &ScenarioFile,
    document: &Document,
) -> Result<(), Diagnostics> {
    let context = ThresholdContext::new(case);
    let thresholds = parse_thresholds(&file.require, document, &context)?;
    let objective = resolve_objective(file, document, &context)?;

    let mut shown = Vec::new();
    for text in &file.show {
        let subject = parse_whole_subject(text.get_ref(), &context)
            .map_err(|error| error.into_diagnostic(text, document))?;
        shown.extend(subject.selectors);
    }

    case.thresholds = thresholds;
    case.objective = objective;
    case.featured_metrics = shown;
    Ok(())
}

/// Parses a scenario's thresholds and validates the names they reference.
///
/// # Errors
/// Returns one error per invalid or duplicate threshold.
pub(crate) fn parse_thresholds(
    texts: &[Spanned<String>],
    document: &Document,
    context: &ThresholdContext,
) -> Result<Vec<Threshold>, Diagnostics> {
    let mut thresholds = Vec::new();
    let mut errors = Vec::new();
    let mut first_spans: BTreeMap<String, SourceRange> = BTreeMap::new();

    for text in texts {
        let normalized_text = remove_spaces(text.get_ref());
        if let Some(first_span) = first_spans.get(&normalized_text) {
            errors.push(
                Diagnostic::new(
                    "the same threshold is listed twice",
                    text.span(),
                    "repeated here",
                )
                .with_secondary(first_span.clone(), "first used here"),
            );
            continue;
        }
        first_spans.insert(normalized_text, text.span());

        match parse_threshold(text.get_ref(), context) {
            Ok(parsed) => thresholds.extend(parsed),
            Err(error) => {
                let error = diagnose_metric_name(text.get_ref(), context).unwrap_or(error);
                errors.push(error.into_diagnostic(text, document));
            }
        }
    }

    Diagnostics::check(errors)?;
    Ok(thresholds)
}

/// Parses one `require` entry, producing a threshold per matching metric.
fn parse_threshold(
    text: &str,
    context: &ThresholdContext,
) -> Result<Vec<Threshold>, ThresholdError> {
    let mut scanner = Scanner::new(text);
    let subject = parse_subject(&mut scanner, context)?;
    let (operator, limit) = parse_comparison(&mut scanner, &subject)?;

    let is_per_incident = subject.selectors[0].metric.stat == Stat::PerIncident;
    if is_per_incident && context.case.is_some() && limit > 0.0 && text.trim_end().ends_with('%') {
        let name = &subject.name;
        let message = format!("`{name}` is a count per incident, not a percentage");
        return Err(ThresholdError::new(0..text.len(), message)
            .help(format!("for example: `{name} < 100`")));
    }

    let thresholds = subject.selectors.into_iter().map(|selector| Threshold {
        text: collapse_spaces(text),
        selector,
        operator,
        limit,
    });
    Ok(thresholds.collect())
}

fn resolve_objective(
    file: &ScenarioFile,
    document: &Document,
    context: &ThresholdContext,
) -> Result<Option<Objective>, Diagnostic> {
    let text = match (&file.minimize, &file.maximize) {
        (None, None) => return Ok(None),
        (Some(text), None) | (None, Some(text)) => text,
        (Some(first), Some(second)) => {
            let message = "`minimize` and `maximize` cannot be combined";
            return Err(
                Diagnostic::new(message, second.span(), "a second objective")
                    .with_secondary(first.span(), "the first objective")
                    .with_help("keep one, and limit the other metric in `require`"),
            );
        }
    };

    let selector = parse_objective(text.get_ref(), context)
        .map_err(|error| error.into_diagnostic(text, document))?;
    Ok(Some(Objective {
        text: collapse_spaces(text.get_ref()),
        selector,
        minimize: file.minimize.is_some(),
    }))
}

fn parse_objective(
    text: &str,
    context: &ThresholdContext,
) -> Result<MetricSelector, ThresholdError> {
    let subject = parse_whole_subject(text, context)?;

    let [selector] = subject.selectors.as_slice() else {
        let names: Vec<String> = subject
            .selectors
            .iter()
            .map(|selector| format!("`{}`", selector.metric))
            .collect();
        let message = format!("`{}` matches more than one metric", subject.name);
        let help = format!("select one: {}", names.join(" or "));
        return Err(ThresholdError::new(0..text.len(), message).help(help));
    };

    Ok(selector.clone())
}

/// Parses a metric selector, such as `write.p99{location="FRA"}`.
///
/// # Errors
/// Fails unless `text` selects exactly one metric in `case`.
pub fn parse_selector(text: &str, case: &Case) -> Result<MetricSelector, String> {
    parse_objective(text, &ThresholdContext::new(case)).map_err(ThresholdError::into_message)
}
