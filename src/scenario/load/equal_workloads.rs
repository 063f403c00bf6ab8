//! Checks that compared scenarios have the same workload, however it is written: `22/s` is
//! `1320/min`, and `IAD` is `Washington`.

use indexmap::IndexSet;

use crate::check::size_limits::check_counts;
use crate::load::variants::{Draft, USE_ON};
use crate::load::workloads::{common_namespaces, workload_paths};
use crate::load::{CHOICES, failure};
use crate::resolve::{Common, resolve};
use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Document, Entry, Failure, Files, Node, Value};
use edgelag_core::case::Case;
use edgelag_core::model::topology::locations_named;

/// The most differences that an error lists.
const MAX_LISTED: usize = 6;

/// Checks that all scenarios have the workload of the first one.
pub(crate) fn check_equal(drafts: &[Draft]) -> Result<(), Failure> {
    let Some((first, others)) = drafts.split_first() else {
        return Ok(());
    };
    for other in others {
        let differences = differences(first, other);
        if !differences.is_empty() {
            return Err(failure(
                &other.document,
                problem(first, other, &differences),
            ));
        }
    }
    Ok(())
}

fn problem(first: &Draft, other: &Draft, differences: &[String]) -> Diagnostic {
    let problem = format!(
        "`{}` and `{}` have different workloads",
        other.name, first.name
    );
    let place = other
        .document
        .get(&differences[0])
        .or_else(|| other.document.get("client"));
    let problem = Diagnostic::new(problem, place.map_or(0..0, |node| node.span.clone()), "");
    let value = |draft: &Draft, path: &str| {
        let value = draft
            .document
            .get(path)
            .map(|value| format!("`{}`", value.to_inline()));
        format!(
            "{} in `{}`",
            value.unwrap_or_else(|| "not set".to_owned()),
            draft.name
        )
    };
    let listed = differences.iter().take(MAX_LISTED);
    let listed =
        listed.map(|path| format!("{path}: {}, {}", value(other, path), value(first, path)));
    let more = differences.len().saturating_sub(MAX_LISTED);
    let more = (more > 0).then(|| format!("and {more} more differences"));
    listed
        .chain(more)
        .fold(problem, Diagnostic::with_help)
        .with_help(USE_ON)
        .with_help("to compare them anyway: --allow-different-workloads")
}

/// The keys by which the workloads of two scenarios differ. A key that is written differently is
/// equal if its value can be replaced by that of the other scenario without any effect.
fn differences(first: &Draft, other: &Draft) -> Vec<String> {
    let common = common_namespaces(&first.document, &other.document);
    let mut paths = workload_paths(&first.document, &common);
    paths.extend(workload_paths(&other.document, &common));
    let text = |draft: &Draft, path: &String| draft.document.get(path).map(Node::to_inline);
    paths.retain(|path| text(first, path) != text(other, path));
    // Scenarios without a common namespace, and invalid ones, are rejected for that reason.
    if common.is_empty() || paths.is_empty() || resolved(first, first, |_| false, &paths).is_none()
    {
        return Vec::new();
    }
    let with = |is_replaced: &dyn Fn(&String) -> bool| resolved(other, first, is_replaced, &paths);
    let (own, replaced) = (with(&|_| false), with(&|_| true));
    if own.is_none() || own == replaced {
        return Vec::new();
    }
    let has_effect =
        |path: &&String| with(&|it| it == *path) != own || with(&|it| it != *path) != replaced;
    let differences: Vec<String> = paths.iter().filter(has_effect).cloned().collect();
    // Several keys may differ only together.
    if differences.is_empty() {
        paths.into_iter().collect()
    } else {
        differences
    }
}

/// The text of the case that results from a scenario if some of the values at `paths` are replaced
/// by those of another scenario; `None` if it is invalid. Numbers are rounded, because 0.1 + 0.2 is
/// not exactly 0.3.
fn resolved(
    own: &Draft,
    other: &Draft,
    is_replaced: impl Fn(&String) -> bool,
    paths: &IndexSet<String>,
) -> Option<String> {
    let mut document = own.document.clone();
    for path in paths {
        let source = if is_replaced(path) { other } else { own };
        match source.document.get(path) {
            Some(value) => document
                .set_value(path, &(0..0), in_order(value), CHOICES)
                .ok()?,
            None => drop(document.take(path)),
        }
    }
    let files = |name: &str| (own.files)(name).or_else(|_| (other.files)(name));
    let case = case(&document, &files)?;
    Some(format!("{case:.12?}"))
}

fn case(document: &Document, files: &Files) -> Option<Case> {
    check_counts(document).ok()?;
    let file: ScenarioFile = document.deserialize(None).ok()?;
    resolve(
        &file,
        document,
        "",
        &mut Common::new(files, &Default::default()),
    )
    .ok()
}

/// The value with its lists of locations in alphabetical order: their order has no meaning.
fn in_order(node: &Node) -> Node {
    let value = match &node.value {
        Value::Array(items) => {
            let mut items: Vec<Node> = items.iter().map(in_order).collect();
            if items.iter().all(|item| item.as_str().is_some()) {
                items.sort_by(|a, b| {
                    a.as_str()
                        .map(location_code)
                        .cmp(&b.as_str().map(location_code))
                });
            }
            Value::Array(items)
        }
        Value::Table(table) => {
            let in_order = |entry: &Entry| Entry {
                node: in_order(&entry.node),
                ..entry.clone()
            };
            Value::Table(table.iter().map(in_order).collect())
        }
        other => other.clone(),
    };
    Node {
        span: node.span.clone(),
        value,
    }
}

/// The code of a location that may be written as a city.
fn location_code(name: &str) -> &str {
    match locations_named(name)[..] {
        [city] => city.name,
        _ => name,
    }
}
