//! Parses the `variant` table into one scenario patch per variant.

use super::patch::{Edit, Patch};
use crate::text::{
    Diagnostic, Diagnostics, Entry, Node, Segment, SimilarNames, SourceRange, Table, Value,
    check_name, parse_quoted_path,
};

/// Top-level keys that all cases in a comparison must share.
const SHARED_KEYS: [&str; 4] = ["seed", "trials", "title", "limits"];

/// The maximum number of keys per variant. Resolving each key scans the whole scenario.
const MAX_EDITS: usize = 200;

const EXAMPLE: &str = "put each variant's changes in its own table: [variant.NAME] ttl = \"30s\"";

/// A parsed `variant` table entry. A scenario without variants gets one unnamed, empty patch.
#[derive(Default)]
pub(super) struct VariantPatch {
    pub(super) name: String,
    pub(super) patch: Patch,
}

/// Parses the `variant` table, which must have at least two enabled entries.
pub(super) fn read_variants(node: &Node) -> Result<Vec<VariantPatch>, Diagnostics> {
    let Some(table) = node.as_table() else {
        let message = "`variant` must be a table of tables";
        return Err(Diagnostic::new_with_help(message, node.span.clone(), EXAMPLE).into());
    };
    let table: Table = table
        .iter()
        .filter(|entry| !entry.node.is_off())
        .cloned()
        .collect();

    let mut errors = Vec::new();
    if table.len() < 2 {
        errors.push(too_few_variants_error(&table, &node.span));
    }

    let mut variants = Vec::new();
    let mut names = SimilarNames::default();
    for entry in &table {
        check_variant_name(entry, &mut names, &mut errors);
        match read_patch(entry) {
            Ok(patch) => variants.push(VariantPatch {
                name: entry.key.clone(),
                patch,
            }),
            Err(error) => errors.push(error),
        }
    }

    Diagnostics::check(errors)?;
    Ok(variants)
}

/// Moves the entry at `variant.NAME.KEY` to the end of its variant. Keys are applied in order, so a
/// later key could otherwise undo a command-line override.
pub(super) fn move_variant_key_last(path: &[Segment], root: &mut Node) {
    fn child<'a>(node: &'a mut Node, segment: &Segment) -> Option<&'a mut Node> {
        match &mut node.value {
            Value::Table(table) => table.get_mut(&segment.key),
            _ => None,
        }
    }

    if let [section, name, key] = path
        && section.key == super::VARIANTS
        && let Some(variant) = child(root, section).and_then(|variants| child(variants, name))
        && let Value::Table(table) = &mut variant.value
        && let Some(node) = table.take(&key.key)
    {
        table.push(Entry {
            key: key.key.clone(),
            key_span: key.span.clone(),
            node,
        });
    }
}

fn too_few_variants_error(variants: &Table, span: &SourceRange) -> Diagnostic {
    let Some(variant) = variants.iter().next() else {
        return Diagnostic::new_with_help("the table `variant` is empty", span.clone(), EXAMPLE);
    };

    let name = &variant.key;
    let message = format!("`{name}` is the only variant; a comparison needs at least two");
    let help = "add an empty variant for the unchanged scenario: [variant.baseline]";
    Diagnostic::new_with_help(message, variant.key_span.clone(), help)
}

fn check_variant_name<'a>(
    variant: &'a Entry,
    earlier_names: &mut SimilarNames<'a>,
    errors: &mut Vec<Diagnostic>,
) {
    if let Err(problem) = check_name(&variant.key) {
        errors.push(Diagnostic::from_input_error(
            problem,
            variant.key_span.clone(),
        ));
    }
    if let Some(similar_name) = earlier_names.insert(&variant.key) {
        let message =
            format!("this variant name differs from `{similar_name}` only in capitalization");
        errors.push(Diagnostic::unlabeled(message, variant.key_span.clone()));
    }
}

fn read_patch(variant: &Entry) -> Result<Patch, Diagnostic> {
    let name = &variant.key;
    let span = variant.node.span.clone();
    let Some(entries) = variant.node.as_table() else {
        let message = format!("the variant `{name}` must be a table");
        return Err(Diagnostic::new_with_help(message, span, EXAMPLE));
    };
    if entries.len() > MAX_EDITS {
        let message = format!("the variant `{name}` has more than {MAX_EDITS} keys");
        return Err(Diagnostic::unlabeled(message, span));
    }

    let mut patch = Patch::default();
    for entry in entries {
        let path = parse_quoted_path(&entry.key, &entry.key_span)?;
        check_may_differ(&path)?;
        patch.edits.push(Edit {
            path,
            value: entry.node.clone(),
        });
    }
    Ok(patch)
}

/// Rejects `path` if it starts with a key that all cases in a comparison must share.
pub(super) fn check_may_differ(path: &[Segment]) -> Result<(), Diagnostic> {
    match path.first() {
        Some(Segment { key, span }) if SHARED_KEYS.contains(&key.as_str()) => {
            let message = format!("`{key}` cannot differ between the cases of a comparison");
            let help = "set it at the top level of the scenario";
            Err(Diagnostic::new_with_help(message, span.clone(), help))
        }
        _ => Ok(()),
    }
}
