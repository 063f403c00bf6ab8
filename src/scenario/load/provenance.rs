//! Shows which file or flag set each value in a merged scenario.

use itertools::Itertools;

use super::SourceText;
use super::merged::Layers;
use super::settings::Setting;
use crate::text::{
    Document, Files, LoadError, Node, SourceMap, SourceRange, SourceSpan, line_number, quoted,
};

/// Assignments are padded to this width to align their trailing comments.
const SOURCE_COLUMN: usize = 60;

/// Renders the merged scenario as TOML, one value per line, each with a comment naming its source
/// (a file and line, or a flag). Each variant and system gets its own section.
///
/// # Errors
/// Returns the same merge errors as [`load`](super::load). This function doesn't resolve cases, so
/// it won't catch resolution errors.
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

/// Appends one line per leaf value at or under `path`. Arrays and empty tables are leaves.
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

    // An array has multiple sources if a later layer overrode individual elements.
    let source = node
        .spans()
        .into_iter()
        .unique_by(|span| sources.locate(span).map(|located| located.name))
        .map(|span| describe_source(span, sources))
        .join("; ");
    text.push_str(&format!("{assignment:SOURCE_COLUMN$}  # {source}\n"));
}

/// Formats the name of the source containing `span`, plus a line number for multiline sources.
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
