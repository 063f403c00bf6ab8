//! Goals: limits that the results must meet, such as `stale_rate{location="Singapore"} < 0.1%`.
//!
//! The objective and the precision of `--until` name their figures in the same way, so they are
//! parsed here, too.

mod comparison;
mod labels;
mod names;
mod subject;
mod syntax;

use std::collections::BTreeMap;

use edgelag_base::Spanned;
use edgelag_model::case::{Case, Figure, Goal, Objective, Period, Precision, Selection, Unit};

use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Diagnostics, Document, Node, SourceRange};
use comparison::{parse_comparison, parse_limit};
use names::{is_known, label_error};
use subject::{parse_subject, parse_whole_subject};
use syntax::{GoalError, Scanner, collapse_spaces, remove_spaces};

pub(crate) use labels::GoalContext;

/// Gives a case the goals and the objective of its file, and the default goal.
///
/// # Errors
/// The first error of each goal; if they have none, that of the objective.
pub(crate) fn set_goals(
    case: &mut Case,
    file: &ScenarioFile,
    document: &Document,
) -> Result<(), Diagnostics> {
    let context = GoalContext::of(case);
    let mut goals = parse_goals(&file.require, document, &context)?;
    let objective = resolve_objective(file, document, &context)?;

    let has_servers = case.limited_stations().next().is_some();
    let has_question = !goals.is_empty() || objective.is_some();
    if has_servers && has_question && !goals.iter().any(limits_load_of_all_servers) {
        goals.push(Goal::against_saturation());
    }

    case.goals = goals;
    case.objective = objective;
    Ok(())
}

/// Whether the goal takes the place of the default one. A goal for one namespace, site or incident
/// does not: the servers could saturate elsewhere.
fn limits_load_of_all_servers(goal: &Goal) -> bool {
    let selection = &goal.selection;
    selection.figure == Figure::Utilization
        && selection.namespace.is_none()
        && selection.single_city().is_none()
        && matches!(selection.period, Period::Usual | Period::WholeRun)
}

/// Parses the goals of a scenario and checks the names in them.
///
/// # Errors
/// The first error of each goal.
pub(crate) fn parse_goals(
    texts: &[Spanned<String>],
    document: &Document,
    context: &GoalContext,
) -> Result<Vec<Goal>, Diagnostics> {
    let mut goals = Vec::new();
    let mut errors = Vec::new();
    let mut first_places: BTreeMap<String, SourceRange> = BTreeMap::new();

    for text in texts {
        let without_spaces = remove_spaces(text.get_ref());
        if let Some(first_place) = first_places.get(&without_spaces) {
            errors.push(
                Diagnostic::new(
                    "the same goal is listed twice",
                    text.span(),
                    "repeated here",
                )
                .with_secondary(first_place.clone(), "first used here"),
            );
            continue;
        }
        first_places.insert(without_spaces, text.span());

        match parse_goal(text.get_ref(), context) {
            Ok(parsed) => goals.extend(parsed),
            Err(error) => {
                let error = label_error(text.get_ref(), context).unwrap_or(error);
                errors.push(error.into_diagnostic(text, document));
            }
        }
    }

    Diagnostics::check(errors)?;
    Ok(goals)
}

/// Parses one text into a goal for each figure that it limits.
fn parse_goal(text: &str, context: &GoalContext) -> Result<Vec<Goal>, GoalError> {
    let mut scanner = Scanner::new(text);
    let subject = parse_subject(&mut scanner, context)?;
    let (operator, limit) = parse_comparison(&mut scanner, &subject)?;

    let goals = subject.selections.into_iter().map(|selection| Goal {
        text: collapse_spaces(text),
        selection,
        operator,
        limit,
        is_default: false,
    });
    Ok(goals.collect())
}

/// Refuses a key of the scenario as the objective, as in `--vary ttl=1s,9s --minimize ttl`.
fn check_is_no_setting(text: &Spanned<String>, document: &Document) -> Result<(), Diagnostic> {
    let name = text.get_ref().trim();
    let last_key = name.rsplit('.').next().unwrap_or(name);
    if is_known(name) || !has_value_named(document.root(), last_key) {
        return Ok(());
    }

    let message = format!("`{}` is a setting, not a metric", name.escape_debug());
    let help = "remove this objective; sweep the setting, and see which cases pass `require`";
    Err(Diagnostic::new_with_help(message, text.span(), help))
}

/// Whether a key with this name has a value other than a table, at any depth.
fn has_value_named(node: &Node, key: &str) -> bool {
    node.as_table().into_iter().flatten().any(|entry| {
        let is_match = entry.key == key && entry.node.as_table().is_none();
        is_match || has_value_named(&entry.node, key)
    })
}

fn resolve_objective(
    file: &ScenarioFile,
    document: &Document,
    context: &GoalContext,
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
    check_is_no_setting(text, document)?;

    let selection = parse_objective(text.get_ref(), context)
        .map_err(|error| error.into_diagnostic(text, document))?;
    Ok(Some(Objective {
        text: collapse_spaces(text.get_ref()),
        selection,
        minimize: file.minimize.is_some(),
    }))
}

fn parse_objective(text: &str, context: &GoalContext) -> Result<Selection, GoalError> {
    let subject = parse_whole_subject(text, context)?;

    let [selection] = subject.selections.as_slice() else {
        let names: Vec<String> = subject
            .selections
            .iter()
            .map(|selection| format!("`{}`", selection.figure.name()))
            .collect();
        let message = format!("`{}` stands for more than one metric", subject.name);
        let help = format!("select one: {}", names.join(" or "));
        return Err(GoalError::new(0..text.len(), message).help(help));
    };

    Ok(selection.clone())
}

/// Parses the precision of `--until`: `2%` for the main figures, or a figure as in goals with the
/// half-width of its confidence interval, such as `stale_rate ± 0.2%`.
///
/// # Errors
/// The message and its lines of help, laid out for the terminal.
pub fn precision(text: &str, case: &Case) -> Result<Precision, String> {
    parse_precision(text, case).map_err(GoalError::into_terminal_text)
}

fn parse_precision(text: &str, case: &Case) -> Result<Precision, GoalError> {
    let (subject, width) = match text.split_once('±').or_else(|| text.split_once("+-")) {
        Some((figure, width)) => {
            let subject = parse_whole_subject(figure.trim(), &GoalContext::of(case))?;
            (Some(subject), width.trim())
        }
        None => (None, text.trim()),
    };
    let percent = width
        .strip_suffix('%')
        .and_then(|digits| digits.trim().parse::<f64>().ok());

    let invalid_width = || {
        let message = format!("`{width}` is not a precision above 0");
        let help = "write e.g. 2% for the main metrics, or 'stale_rate ± 0.2%' for one metric";
        GoalError::new(0..text.len(), message).help(help)
    };

    // A percentage is normally relative to the estimate. For a figure that is itself a share, such
    // as `stale_rate`, it means percentage points.
    let absolute_unit = subject
        .as_ref()
        .map(subject::GoalSubject::unit)
        .filter(|&unit| percent.is_none() || unit == Unit::Share);
    let half_width = match absolute_unit {
        Some(unit) => parse_limit(width, 0..width.len(), unit)?,
        None => percent.ok_or_else(invalid_width)? / 100.0,
    };
    if !half_width.is_finite() || half_width <= 0.0 {
        return Err(invalid_width());
    }

    if let Some(subject) = &subject
        && subject.selections[0].figure.is_maximum()
    {
        let message = "a maximum has no confidence interval";
        let help = format!("use a percentile, such as `{}.p99`", subject.name);
        return Err(GoalError::new(0..text.len(), message).help(help));
    }

    Ok(Precision {
        selections: subject
            .map(|subject| subject.selections)
            .unwrap_or_default(),
        half_width,
        is_relative: absolute_unit.is_none(),
    })
}
