//! Validates table names and resolves references to them.

use edgelag_base::{NamespaceIx, Spanned};

use crate::spec::NO_SPAN;
use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, SimilarNames, SourceRange, check_name, suggestion};

/// Checks that the scenario defines at least one namespace and one client group, all with valid
/// names.
pub(crate) fn check_required_tables(file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
    if file.namespace.is_empty() {
        errors.push(missing_table_error("namespace"));
    }
    check_table_names(file.namespace.keys(), errors);

    if file.client.is_empty() {
        errors.push(missing_table_error("client"));
    }
    check_table_names(file.client.keys(), errors);
}

fn missing_table_error(kind: &str) -> Diagnostic {
    Diagnostic::new_with_help(
        format!("the scenario has no {kind}"),
        NO_SPAN,
        format!("add one: [{kind}.some-name]"),
    )
}

/// Rejects invalid names and case-insensitive duplicates.
pub(crate) fn check_table_names<'a>(
    names: impl Iterator<Item = &'a Spanned<String>>,
    errors: &mut Vec<Diagnostic>,
) {
    let mut earlier_names = SimilarNames::default();
    for name in names {
        if let Err(problem) = check_name(name.get_ref()) {
            errors.push(Diagnostic::from_input_error(problem, name.span()));
        }
        if let Some(duplicate) = earlier_names.insert(name.get_ref()) {
            let message =
                format!("two names differ only in capitalization; the other one is `{duplicate}`");
            errors.push(Diagnostic::unlabeled(message, name.span()));
        }
    }
}

/// Resolves a namespace reference from a client group, source, or fault. Records an error and
/// returns `None` if the name is unknown.
pub(crate) fn find_namespace(
    name: &Spanned<String>,
    file: &ScenarioFile,
    errors: &mut Vec<Diagnostic>,
) -> Option<NamespaceIx> {
    let index = file.find_namespace(name.get_ref());
    if index.is_none() {
        let known_names: Vec<&str> = file.namespace_names().collect();
        errors.push(unknown_namespace_error(
            name.get_ref(),
            name.span(),
            &known_names,
        ));
    }
    index
}

pub(crate) fn unknown_namespace_error(
    name: &str,
    span: SourceRange,
    known_names: &[&str],
) -> Diagnostic {
    let help = suggestion(name, known_names, "namespaces");
    Diagnostic::new_with_help(format!("unknown namespace `{name}`"), span, help)
}
