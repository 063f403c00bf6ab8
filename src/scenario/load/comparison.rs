//! Checks that a run's cases are comparable, and flags differences that could mislead the user.

use std::collections::BTreeMap;

use edgelag_base::Time;
use edgelag_model::case::Case;

use super::Variant;
use crate::text::{Diagnostic, Document, Notice, Severity};

/// Help text for errors about incomparable scenarios.
pub(super) const COMPARE_ON_HELP: &str =
    "to compare systems under one workload: edgelag run SCENARIO --on SYSTEM,SYSTEM";

/// Checks that `case` has the same objective as `first`, since ranking cases requires a single
/// objective. The error points into `document`, the source of `case`.
pub(super) fn check_same_objective(
    first: &Case,
    case: &Case,
    document: &Document,
) -> Result<(), Diagnostic> {
    let is_same = match (&case.objective, &first.objective) {
        (Some(a), Some(b)) => a.selector == b.selector && a.minimize == b.minimize,
        (None, None) => true,
        _ => false,
    };
    if is_same {
        return Ok(());
    }

    let key = if document.get("maximize").is_some() {
        "maximize"
    } else {
        "minimize"
    };
    let message = format!(
        "`{}` and `{}` have different objectives",
        first.label, case.label
    );
    let help = "set `minimize` or `maximize` once, for all cases";
    Err(Diagnostic::new_with_help(
        message,
        document.span_at(key),
        help,
    ))
}

/// Checks that `case` shares a namespace name with `first`, since results are matched by namespace.
/// The error points into `document`, the source of `case`.
pub(super) fn check_comparable(
    first: &Case,
    case: &Case,
    document: &Document,
) -> Result<(), Diagnostic> {
    let first_names = namespace_names(first);
    let names = namespace_names(case);
    if names.iter().any(|name| first_names.contains(name)) {
        return Ok(());
    }

    let message = format!(
        "`{}` and `{}` have no namespace name in common",
        first.label, case.label
    );
    let help = format!(
        "only namespaces with the same name are compared: `{}` has {}, `{}` has {}",
        first.label,
        first_names.join(", "),
        case.label,
        names.join(", "),
    );
    Err(
        Diagnostic::new_with_help(message, document.span_at("namespace"), help)
            .with_help(COMPARE_ON_HELP),
    )
}

fn namespace_names(case: &Case) -> Vec<&str> {
    case.namespaces
        .iter()
        .map(|namespace| namespace.name.as_str())
        .collect()
}

/// Returns a note listing the cases whose value for `key` was replaced by the first case's, if any.
/// `values` holds each case's original value.
pub(super) fn overridden_key_note(key: &str, cases: &[Case], values: &[u64]) -> Option<String> {
    let used = *values.first()?;

    let mut overridden = Vec::new();
    for (case, &value) in cases.iter().zip(values) {
        if value != used {
            overridden.push(format!("`{}` has {value}", case.label));
        }
    }

    if overridden.is_empty() {
        return None;
    }
    Some(format!(
        "all variants run with `{key}` = {used}, the value of `{}`; {}",
        cases[0].label,
        overridden.join(", ")
    ))
}

/// Returns a warning for each `variant` table entry that duplicates an earlier one.
pub(super) fn duplicate_variant_warnings(variants: &[Variant]) -> Vec<Notice> {
    let mut first_name_by_toml: BTreeMap<&str, &str> = BTreeMap::new();
    let mut warnings = Vec::new();
    for Variant {
        name, merged_toml, ..
    } in variants.iter().filter(|variant| variant.is_in_table)
    {
        let first = *first_name_by_toml.entry(merged_toml).or_insert(name);
        if first != name {
            let message = format!("the variants `{first}` and `{name}` are identical");
            warnings.push(Notice::without_source(Severity::Warning, message));
        }
    }
    warnings
}

/// Returns a note listing each case's measurement window, unless all the windows match.
pub(super) fn window_mismatch_note(cases: &[Case]) -> Option<String> {
    let first = cases.first()?;
    let has_same_window = |case: &Case| {
        case.plan.warmup == first.plan.warmup && case.plan.duration == first.plan.duration
    };
    if cases.iter().all(has_same_window) {
        return None;
    }

    let mut intervals = Vec::new();
    for case in cases {
        let start = case.plan.warmup.since(Time::ZERO).as_secs_f64();
        let end = case.plan.duration.since(Time::ZERO).as_secs_f64();
        intervals.push(format!("`{}` from {start} s to {end} s", case.label));
    }
    Some(format!(
        "the variants are measured over different periods: {}",
        intervals.join(", ")
    ))
}

/// Returns a note listing any namespaces that have no counterpart to compare against.
pub(super) fn uncompared_namespaces_note(cases: &[Case]) -> Option<String> {
    let (first, others) = cases.split_first()?;

    let mut uncompared = Vec::new();
    for case in cases {
        // The first case is the baseline. The others are never compared with each other.
        let counterparts = if case.label == first.label {
            others
        } else {
            std::slice::from_ref(first)
        };
        let compared: Vec<&str> = counterparts.iter().flat_map(namespace_names).collect();

        for name in namespace_names(case) {
            if !compared.contains(&name) {
                uncompared.push(format!("`{name}` of `{}`", case.label));
            }
        }
    }

    if uncompared.is_empty() {
        return None;
    }
    Some(format!(
        "not compared, because the other variant has no namespace of that name: {}",
        uncompared.join(", ")
    ))
}
