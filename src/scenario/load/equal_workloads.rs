//! Checks that compared scenarios have the same workload, however it is written: `22/s` is
//! `1320/min`, and `IAD` is `Washington`.
//!
//! Two ways to write a value are equal if one can replace the other without changing the resolved
//! case.

use indexmap::IndexSet;

use edgelag_model::replication::CustomPolicies;
use edgelag_model::topology::locations_named;

use super::comparison::COMPARE_ON_HELP;
use super::merged::MergedScenario;
use super::workloads::{common_namespaces, workload_paths};
use crate::check::size_limits::check_counts;
use crate::resolve::{CommonInputs, resolve};
use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Document, Entry, Files, LoadError, Node, TEXT_START, Value};

/// The most differences that an error lists.
const MAX_LISTED: usize = 6;

/// Checks that all scenarios have the workload of the first one.
pub(super) fn check_equal_workloads(scenarios: &[&MergedScenario]) -> Result<(), LoadError> {
    let Some((baseline, variants)) = scenarios.split_first() else {
        return Ok(());
    };

    for variant in variants {
        let differences = differing_paths(baseline, variant);
        if !differences.is_empty() {
            let error = different_workloads_error(baseline, variant, &differences);
            return Err(variant.document.load_error(error));
        }
    }
    Ok(())
}

/// The error for a variant that differs from the baseline at one or more paths.
fn different_workloads_error(
    baseline: &MergedScenario,
    variant: &MergedScenario,
    differences: &[String],
) -> Diagnostic {
    let message = format!(
        "`{}` and `{}` have different workloads",
        variant.name, baseline.name
    );
    let span = match variant.document.get(&differences[0]) {
        Some(value) => value.span.clone(),
        None => variant.document.span_at("client"),
    };
    let mut error = Diagnostic::unlabeled(message, span);

    for path in differences.iter().take(MAX_LISTED) {
        let in_variant = describe_value(variant, path);
        let in_baseline = describe_value(baseline, path);
        error = error.with_help(format!("{path}: {in_variant}, {in_baseline}"));
    }
    if differences.len() > MAX_LISTED {
        let unlisted = differences.len() - MAX_LISTED;
        error = error.with_help(format!("and {unlisted} more differences"));
    }

    error
        .with_help(COMPARE_ON_HELP)
        .with_help("to compare them anyway: --allow-different-workloads")
}

fn describe_value(scenario: &MergedScenario, path: &str) -> String {
    match inline_value(scenario, path) {
        Some(value) => format!("`{value}` in `{}`", scenario.name),
        None => format!("not set in `{}`", scenario.name),
    }
}

fn inline_value(scenario: &MergedScenario, path: &str) -> Option<String> {
    scenario.document.get(path).map(Node::to_inline)
}

/// The paths at which the workloads of two scenarios really differ.
///
/// The result is empty if the scenarios have no namespace in common, or if either is invalid. A
/// later check rejects such scenarios with a more helpful error.
fn differing_paths(baseline: &MergedScenario, variant: &MergedScenario) -> Vec<String> {
    let namespaces = common_namespaces(&baseline.document, &variant.document);
    let mut paths = workload_paths(&baseline.document, &namespaces);
    paths.extend(workload_paths(&variant.document, &namespaces));
    paths.retain(|path| inline_value(baseline, path) != inline_value(variant, path));
    if namespaces.is_empty() || paths.is_empty() {
        return Vec::new();
    }

    // Check that the baseline is valid on its own.
    let baseline_alone = Substitution {
        target: baseline,
        source: baseline,
        paths: &paths,
    };
    if baseline_alone.resolve_to_text(Replace::Nothing).is_none() {
        return Vec::new();
    }

    let substitution = Substitution {
        target: variant,
        source: baseline,
        paths: &paths,
    };
    let unchanged = substitution.resolve_to_text(Replace::Nothing);
    let all_replaced = substitution.resolve_to_text(Replace::All);
    if unchanged.is_none() || unchanged == all_replaced {
        return Vec::new();
    }

    // A path matters if replacing only its value changes the case, or if keeping only its value
    // does.
    let mut differences = Vec::new();
    for path in &paths {
        let has_effect = substitution.resolve_to_text(Replace::Only(path)) != unchanged
            || substitution.resolve_to_text(Replace::AllExcept(path)) != all_replaced;
        if has_effect {
            differences.push(path.clone());
        }
    }

    // The cases differ, but no single path explains it. So report all candidates.
    if differences.is_empty() {
        return paths.into_iter().collect();
    }
    differences
}

/// Copies values from the scenario `source` into the scenario `target`, to see whether the resolved
/// case changes.
struct Substitution<'a> {
    target: &'a MergedScenario<'a>,
    source: &'a MergedScenario<'a>,
    /// The paths at which the values are written differently.
    paths: &'a IndexSet<String>,
}

/// Which of the paths of a [`Substitution`] get the value of its source.
#[derive(Clone, Copy)]
enum Replace<'a> {
    Nothing,
    Only(&'a str),
    AllExcept(&'a str),
    All,
}

impl Replace<'_> {
    fn includes(self, path: &str) -> bool {
        match self {
            Replace::Nothing => false,
            Replace::Only(only) => path == only,
            Replace::AllExcept(exception) => path != exception,
            Replace::All => true,
        }
    }
}

impl Substitution<'_> {
    /// Resolves the target with the selected values replaced, and returns the case as a text that
    /// can be compared. `None` if the resulting scenario is invalid.
    fn resolve_to_text(&self, replace: Replace) -> Option<String> {
        let mut document = self.target.typical_document();
        for path in self.paths {
            let origin = if replace.includes(path) {
                self.source
            } else {
                self.target
            };

            // A value that is not replaced is written back, too, so that its lists get sorted.
            // Errors are never shown, so any span will do.
            if let Some(value) = origin.document.get(path) {
                let value = with_sorted_lists(value);
                document.set_value(path, &TEXT_START, value).ok()?;
            } else {
                document.take(path);
            }
        }

        // A value of the source may name a file that only the source has.
        let files = |name: &str| (self.target.files)(name).or_else(|_| (self.source.files)(name));
        case_as_text(&document, &files)
    }
}

/// The debug text of the resolved case. Numbers are rounded, because 0.1 + 0.2 is not exactly 0.3.
fn case_as_text(document: &Document, files: &Files) -> Option<String> {
    check_counts(document).ok()?;
    let file: ScenarioFile = document.deserialize().ok()?;

    let policies = CustomPolicies::new();
    let mut common = CommonInputs::new(files, &policies);
    // The label is part of the text, so all compared cases must have the same label.
    let label = "";
    let case = resolve(&file, document, label, &mut common).ok()?;
    Some(format!("{case:.12?}"))
}

/// The value with its lists of locations in alphabetical order: their order has no meaning.
fn with_sorted_lists(node: &Node) -> Node {
    let value = match &node.value {
        Value::Array(items) => {
            let mut items: Vec<Node> = items.iter().map(with_sorted_lists).collect();
            if items.iter().all(|item| item.as_str().is_some()) {
                items.sort_by(|left, right| location_code(left).cmp(location_code(right)));
            }
            Value::Array(items)
        }
        Value::Table(table) => {
            let entries = table.iter().map(|entry| Entry {
                node: with_sorted_lists(&entry.node),
                ..entry.clone()
            });
            Value::Table(entries.collect())
        }
        scalar => scalar.clone(),
    };
    Node {
        span: node.span.clone(),
        value,
    }
}

/// The code of a location that may be written as a city.
fn location_code(location: &Node) -> &str {
    let name = location.as_str().unwrap_or_default();
    match locations_named(name)[..] {
        [city] => city.name,
        _ => name,
    }
}
