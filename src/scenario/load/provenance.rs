//! The merged scenario, each value with its source.

use itertools::Itertools;

use super::SourceText;
use super::merged::Layers;
use super::settings::Setting;
use crate::text::{
    Document, Files, LoadError, Node, SourceMap, SourceRange, SourceSpan, line_number, quoted,
};

/// The width to which assignments are padded, so that the comments after them line up.
const SOURCE_COLUMN: usize = 60;

/// The merged scenario as TOML, one value per line. A comment names the file and line, or the
/// option, that sets it. Variants and systems follow one another.
///
/// # Errors
/// The errors of [`load`](super::load) that arise while the texts are merged. Cases are not
/// resolved, so their errors are not found.
pub fn merged_toml_with_sources(
    name: &str,
    bytes: &[u8],
    settings: &[Setting],
    files: &Files,
) -> Result<String, LoadError> {
    let scenarios =
        Layers::read(&SourceText::new(name, bytes, files), settings)?.scenarios("", files)?;
    if let [only] = &scenarios[..] {
        return Ok(values_with_sources(&only.with_sweep()));
    }

    let mut text = String::new();
    for scenario in scenarios {
        let values = values_with_sources(&scenario.with_sweep());
        text.push_str(&format!("# {}\n\n{values}\n", scenario.name));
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

    // Another text can have changed single elements of an array.
    let source = node
        .spans()
        .into_iter()
        .unique_by(|span| sources.locate(span).map(|located| located.name))
        .map(|span| describe_source(span, sources))
        .join("; ");
    text.push_str(&format!("{assignment:SOURCE_COLUMN$}  # {source}\n"));
}

/// Names the source text in which a span lies. The line number is added if that text has several
/// lines.
fn describe_source(span: &SourceRange, sources: &SourceMap) -> String {
    let Some(SourceSpan { name, text, range }) = sources.locate(span) else {
        return String::new();
    };

    if text.contains('\n') {
        format!("{name}, line {}", line_number(text, range.start))
    } else {
        name.to_owned()
    }
}
