//! Parses and resolves dotted key paths, such as `namespace."my keys".cache.edge.ttl` and
//! `client.visitors.steps.2.keep`. Array indices are 1-based.

use itertools::Itertools;

use super::diagnostic::{Diagnostic, SourceRange};
use super::name::quoted;
use super::syntax::parse_value;
use super::tree::{Entry, Node, Table, Value, element_index};

/// Maximum number of path segments. The limit exceeds what any scenario needs and prevents stack
/// overflows in recursive tree traversals.
const MAX_DEPTH: usize = 40;

/// One path component: a table key or a 1-based array index.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Segment {
    /// The segment text, unquoted and unescaped.
    pub(crate) key: String,
    pub(crate) span: SourceRange,
}

/// A parsed dotted path, outermost segment first.
pub(crate) type KeyPath = Vec<Segment>;

/// Formats `path` in dotted notation, quoting keys as needed: `namespace."my keys".cache`.
pub(crate) fn dotted(path: &[Segment]) -> String {
    path.iter().map(|segment| quoted(&segment.key)).join(".")
}

impl Segment {
    /// Converts this segment to a 0-based array index, if it is a valid element number.
    fn index(&self) -> Option<usize> {
        element_index(&self.key)
    }

    fn to_entry(&self, node: Node) -> Entry {
        Entry {
            key: self.key.clone(),
            key_span: self.span.clone(),
            node,
        }
    }
}

/// Parses a dotted path into segments. `text` starts at `offset` in the source map.
pub(crate) fn parse_path(text: &str, offset: usize) -> Result<Vec<Segment>, Diagnostic> {
    let mut segments = Vec::new();
    let mut start = 0;
    loop {
        let end = match find_unquoted(&text[start..], '.') {
            Some(length) => start + length,
            None => text.len(),
        };
        segments.push(parse_segment(&text[start..end], offset + start)?);

        if segments.len() > MAX_DEPTH {
            let message = format!("a path can have at most {MAX_DEPTH} keys");
            return Err(Diagnostic::unlabeled(message, offset..offset + text.len()));
        }
        if end == text.len() {
            return Ok(segments);
        }
        start = end + 1;
    }
}

/// Parses a path embedded in a TOML string or quoted key, such as a sweep axis. Every segment and
/// any error point to `span`, which covers the whole path.
pub(crate) fn parse_quoted_path(
    text: &str,
    span: &SourceRange,
) -> Result<Vec<Segment>, Diagnostic> {
    let mut segments = parse_path(text, 0).map_err(|mut error| {
        error.primary.span = span.clone();
        error
    })?;
    for segment in &mut segments {
        segment.span = span.clone();
    }
    Ok(segments)
}

fn parse_segment(text: &str, offset: usize) -> Result<Segment, Diagnostic> {
    const SYNTAX_HELP: &str = "separate keys with dots, and quote keys with characters other than \
                               letters, digits, `-` and `_`";
    const WILDCARD_HELP: &str = "list each key; to change several keys together, set them in a \
                                 variant: [variant.NAME]";

    let raw_key = text.trim();
    let span = trimmed_span(text, offset);
    if raw_key.is_empty() {
        let message = "the path has an empty key";
        return Err(Diagnostic::new_with_help(message, span, SYNTAX_HELP));
    }

    if raw_key.starts_with(['"', '\'']) {
        let Ok(Value::String(key)) = parse_value(raw_key).map(|node| node.value) else {
            let message = "the quoted key is not closed";
            return Err(Diagnostic::new_with_help(message, span, SYNTAX_HELP));
        };
        return Ok(Segment { key, span });
    }

    if raw_key.contains('*') {
        let message = "wildcards are not supported in keys";
        return Err(Diagnostic::new_with_help(message, span, WILDCARD_HELP));
    }
    if !raw_key.chars().all(is_bare_key_char) {
        return Err(Diagnostic::new_with_help(
            "the key needs quotes",
            span,
            SYNTAX_HELP,
        ));
    }
    let key = raw_key.to_owned();
    Ok(Segment { key, span })
}

fn is_bare_key_char(character: char) -> bool {
    character.is_alphanumeric() || matches!(character, '-' | '_')
}

/// Returns the span of `text.trim()`, given that `text` starts at `offset`.
pub(super) fn trimmed_span(text: &str, offset: usize) -> SourceRange {
    let leading_space = text.len() - text.trim_start().len();
    let start = offset + leading_space;
    start..start + text.trim().len()
}

/// Returns the byte offset of the first unquoted `target`.
pub(super) fn find_unquoted(text: &str, target: char) -> Option<usize> {
    let (position, _) = unquoted_characters(text).find(|&(_, character)| character == target)?;
    Some(position)
}

/// Iterates over the characters outside quoted strings, with their byte offsets.
pub(super) fn unquoted_characters(text: &str) -> impl Iterator<Item = (usize, char)> {
    let mut open_quote = None;
    let mut characters = text.char_indices();
    std::iter::from_fn(move || {
        while let Some((position, character)) = characters.next() {
            match open_quote {
                None if matches!(character, '"' | '\'') => open_quote = Some(character),
                None => return Some((position, character)),
                // TOML recognizes backslash escapes only in double-quoted strings.
                Some('"') if character == '\\' => _ = characters.next(),
                Some(quote) if character == quote => open_quote = None,
                Some(_) => {}
            }
        }
        None
    })
}

pub(super) fn get<'a>(root: &'a Node, path: &[Segment]) -> Option<&'a Node> {
    path.iter()
        .try_fold(root, |node, segment| node.child(&segment.key))
}

fn get_mut<'a>(root: &'a mut Node, path: &[Segment]) -> Option<&'a mut Node> {
    let mut node = root;
    for segment in path {
        node = match &mut node.value {
            Value::Table(table) => table.get_mut(&segment.key)?,
            Value::Array(items) => items.get_mut(segment.index()?)?,
            _ => return None,
        };
    }
    Some(node)
}

/// Removes and returns the node at `path`.
pub(super) fn take(root: &mut Node, path: &[Segment]) -> Option<Node> {
    let (last, parents) = path.split_last()?;
    match &mut get_mut(root, parents)?.value {
        Value::Table(table) => table.take(&last.key),
        Value::Array(items) => {
            let index = last.index().filter(|&index| index < items.len())?;
            Some(items.remove(index))
        }
        _ => None,
    }
}

/// Sets the value at `path`, creating any missing parent tables.
pub(super) fn put(root: &mut Node, path: &[Segment], value: Node) -> Result<(), Diagnostic> {
    let Some((last, parents)) = path.split_last() else {
        return Ok(());
    };

    let mut node = root;
    let mut key = "";
    for segment in parents {
        node = get_or_create_child(node, key, segment)?;
        key = &segment.key;
    }

    if let Value::Table(table) = &mut node.value {
        // Replace the whole entry so that errors about the key also point to the assignment.
        table.insert(last.to_entry(value));
    } else {
        *get_or_create_child(node, key, last)? = value;
    }
    Ok(())
}

/// Returns `node`'s child at `segment`, inserting an empty table if `node` is a table without that
/// key. `key` identifies `node` in error messages.
fn get_or_create_child<'a>(
    node: &'a mut Node,
    key: &str,
    segment: &Segment,
) -> Result<&'a mut Node, Diagnostic> {
    match &mut node.value {
        Value::Table(table) => {
            if table.get(&segment.key).is_none() {
                table.push(segment.to_entry(Node::table(Table::default(), segment.span.clone())));
            }
            Ok(table.get_mut(&segment.key).expect("it exists or was added"))
        }
        Value::Array(items) => match segment.index() {
            Some(index) if index < items.len() => Ok(&mut items[index]),
            _ => Err(missing_element(
                key,
                &segment.key,
                &segment.span,
                items.len(),
            )),
        },
        scalar => {
            let kind = scalar.kind();
            let message = format!("cannot set `{}` below {kind}", segment.key);
            let label = format!("`{key}` is {kind}, not a table");
            Err(Diagnostic::unlabeled(message, segment.span.clone())
                .with_secondary(node.span.clone(), label))
        }
    }
}

/// Builds the error for a `key` that isn't a valid index into the array named `array_key`, which
/// has `length` elements.
pub(crate) fn missing_element(
    array_key: &str,
    key: &str,
    span: &SourceRange,
    length: usize,
) -> Diagnostic {
    let message = format!("`{array_key}` has no element `{key}`");
    let help = match length {
        0 => "the list is empty".to_owned(),
        1 => format!("the only element is `{array_key}.1`"),
        _ => format!("the elements are `{array_key}.1` to `{array_key}.{length}`"),
    };
    Diagnostic::new_with_help(message, span.clone(), help)
}
