//! The merged scenario, each value with the place that it comes from.

use super::base::read_layered;
use super::settings::{Setting, apply_comparison_settings, apply_settings};
use super::{COMPARE, VARIANTS, systems, variants};
use crate::text::{
    Document, Failure, Files, Located, Node, SourceMap, SourceRange, line_number, quoted,
};

/// Column of the sources, if the values are shorter.
const SOURCE_COLUMN: usize = 60;

/// The merged scenario as TOML, one value per line. A comment names the file and line, or the
/// option, that sets it. Variants and systems follow one another.
///
/// # Errors
/// As for [`load`](super::load), as far as texts can be merged.
pub fn resolved_with_sources(
    name: &str,
    bytes: &[u8],
    settings: &[Setting],
    files: &Files,
) -> Result<String, Failure> {
    let mut document = read_layered(name, bytes, files)?;
    let settings = apply_comparison_settings(&mut document, settings)?;

    let mut unused_notes = Vec::new();
    let drafts = if document.get(COMPARE).is_some() {
        systems::drafts(&document, &settings, files, &mut unused_notes)?
    } else if document.get(VARIANTS).is_some() {
        variants::drafts(&document, &settings, files, &mut unused_notes)?
    } else {
        apply_settings(&mut document, &settings)?;
        return Ok(values_with_sources(&document));
    };

    let mut text = String::new();
    for draft in drafts {
        let values = values_with_sources(&draft.document);
        text.push_str(&format!("# {}\n\n{values}\n", draft.name));
    }
    Ok(text)
}

fn values_with_sources(document: &Document) -> String {
    let mut text = String::new();
    for entry in document.root().as_table().into_iter().flatten() {
        let path = quoted(&entry.key);
        write_values(&mut text, &path, &entry.node, document.sources());
    }
    text
}

/// Writes one line for each value at or below `path`. Arrays and empty tables count as values.
fn write_values(text: &mut String, path: &str, node: &Node, sources: &SourceMap) {
    if let Some(table) = node.as_table()
        && !table.is_empty()
    {
        for entry in table {
            let entry_path = format!("{path}.{}", quoted(&entry.key));
            write_values(text, &entry_path, &entry.node, sources);
        }
        return;
    }

    let assignment = format!("{path} = {}", node.to_inline());
    let source = describe_source(&node.span, sources);
    text.push_str(&format!("{assignment:SOURCE_COLUMN$}  # {source}\n"));
}

/// The name of the text in which a place lies, with the line if there is more than one.
fn describe_source(place: &SourceRange, sources: &SourceMap) -> String {
    let Some(Located { name, text, range }) = sources.locate(place) else {
        return String::new();
    };

    if text.contains('\n') {
        format!("{name}, line {}", line_number(text, range.start))
    } else {
        name.to_owned()
    }
}
