//! The merged scenario, each value with the place that it comes from.

use std::fmt::Write;

use crate::load::{apply, merged, systems, variants};
use crate::text::{Document, Failure, Files, Located, Node, quoted};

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
    settings: &[(String, String)],
    files: &Files,
) -> Result<String, Failure> {
    let (mut document, to_all) = merged(name, bytes, settings, files)?;
    let drafts = if document.get(systems::COMPARE).is_some() {
        systems::drafts(&document, &to_all, files, &mut Vec::new())?
    } else if document.get(variants::VARIANTS).is_some() {
        variants::drafts(&document, &to_all, files, &mut Vec::new())?
    } else {
        apply(&mut document, to_all)?;
        return Ok(with_sources(&document));
    };
    let mut text = String::new();
    for draft in drafts {
        let _ = write!(
            text,
            "# {}\n\n{}\n",
            draft.name,
            with_sources(&draft.document)
        );
    }
    Ok(text)
}

fn with_sources(document: &Document) -> String {
    let mut text = String::new();
    for entry in document.root().as_table().into_iter().flatten() {
        write_values(&quoted(&entry.key), &entry.node, document, &mut text);
    }
    text
}

fn write_values(path: &str, node: &Node, document: &Document, text: &mut String) {
    if let Some(table) = node.as_table().filter(|table| !table.is_empty()) {
        for entry in table {
            write_values(
                &format!("{path}.{}", quoted(&entry.key)),
                &entry.node,
                document,
                text,
            );
        }
    } else {
        let value = format!("{path} = {}", node.to_inline());
        let source = document
            .sources()
            .locate(&node.span)
            .map_or_else(String::new, source);
        let _ = writeln!(text, "{value:SOURCE_COLUMN$}  # {source}");
    }
}

/// The name of the text with the line of the place.
fn source(Located { name, text, range }: Located) -> String {
    if text.contains('\n') {
        format!(
            "{name}, line {}",
            text[..range.start].matches('\n').count() + 1
        )
    } else {
        name.to_owned()
    }
}
