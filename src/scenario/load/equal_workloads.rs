//! Checks that compared scenarios run the same workload.
//!
//! A textual diff would be too strict: `22/s` equals `1320/min`, and `IAD` equals `Washington`.
//! Instead, two values count as equivalent if substituting one for the other leaves the resolved
//! case unchanged.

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

/// Maximum number of differences to list in one error.
const MAX_LISTED: usize = 6;

/// Checks that every scenario's workload matches the first scenario's.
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

/// Builds an error listing the paths where `variant` differs from `baseline`. `differences` must
/// not be empty.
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

/// Returns the paths where two workloads differ in meaning, not just in spelling.
///
/// Returns no paths if either scenario is invalid or they share no namespace, because a later check
/// gives a better error for those problems.
fn differing_paths(baseline: &MergedScenario, variant: &MergedScenario) -> Vec<String> {
    let namespaces = common_namespaces(&baseline.document, &variant.document);
    let mut paths = workload_paths(&baseline.document, &namespaces);
    paths.extend(workload_paths(&variant.document, &namespaces));
    paths.retain(|path| inline_value(baseline, path) != inline_value(variant, path));
    if namespaces.is_empty() || paths.is_empty() {
        return Vec::new();
    }

    // Bail out if the baseline itself doesn't resolve.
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

    // Report a path if replacing only that path, or leaving only that path unreplaced, changes the
    // resolved case.
    let mut differences = Vec::new();
    for path in &paths {
        let has_effect = substitution.resolve_to_text(Replace::Only(path)) != unchanged
            || substitution.resolve_to_text(Replace::AllExcept(path)) != all_replaced;
        if has_effect {
            differences.push(path.clone());
        }
    }

    // No single path accounts for the mismatch, so report every candidate.
    if differences.is_empty() {
        return paths.into_iter().collect();
    }
    differences
}

/// Tests whether copying values from `source` into `target` changes the resolved case.
struct Substitution<'a> {
    target: &'a MergedScenario<'a>,
    source: &'a MergedScenario<'a>,
    /// Paths where the two scenarios differ textually.
    paths: &'a IndexSet<String>,
}

/// Selects the paths that a [`Substitution`] copies from its source.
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
    /// Resolves the target scenario with the settings in `replace` copied from the source, and
    /// renders the case as text. Returns `None` if the result is invalid.
    fn resolve_to_text(&self, replace: Replace) -> Option<String> {
        let mut document = self.target.typical_document();
        for path in self.paths {
            let origin = if replace.includes(path) {
                self.source
            } else {
                self.target
            };

            // Rewrite the target's own values too, so that lists from both scenarios get sorted.
            // The span is a placeholder because errors are discarded.
            if let Some(value) = origin.document.get(path) {
                let value = with_sorted_lists(value);
                document.set_value(path, &TEXT_START, value).ok()?;
            } else {
                document.take(path);
            }
        }

        // A copied value may reference a file that only the source scenario can open.
        let files = |name: &str| (self.target.files)(name).or_else(|_| (self.source.files)(name));
        case_as_text(&document, &files)
    }
}

/// Resolves `document` and returns the case's `Debug` output, or `None` if it's invalid. Rounds
/// floats to 12 decimals so that 0.1 + 0.2 matches 0.3.
fn case_as_text(document: &Document, files: &Files) -> Option<String> {
    check_counts(document).ok()?;
    let file: ScenarioFile = document.deserialize().ok()?;

    let policies = CustomPolicies::new();
    let mut common = CommonInputs::new(files, &policies);
    // Use a fixed label, since the label appears in the `Debug` output.
    let label = "";
    let case = resolve(&file, document, label, &mut common).ok()?.case;
    Some(format!("{case:.12?}"))
}

/// Returns a copy of `node` with every string array sorted by location code, since location order
/// is irrelevant.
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

/// Maps a city name to its location code. Unknown and ambiguous names pass through unchanged.
fn location_code(location: &Node) -> &str {
    let name = location.as_str().unwrap_or_default();
    match locations_named(name)[..] {
        [city] => city.name,
        _ => name,
    }
}
