//! Dotted paths into the tree, such as `namespace."my keys".cache.edge.ttl` and
//! `client.visitors.steps.2.keep`. The elements of an array count from 1.

use itertools::Itertools;

use super::diagnostic::{Diagnostic, SourceRange};
use super::name::quoted;
use super::syntax::parse_value;
use super::tree::{Entry, Node, Table, Value, element_index};

/// The maximum number of keys in a path. No scenario needs as many, and the limit keeps recursive
/// walks of the tree from overflowing the stack.
const MAX_DEPTH: usize = 40;

/// A key of a path, or the number of an array element.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Segment {
    /// The key or number, without quotes and escapes.
    pub(crate) key: String,
    pub(crate) span: SourceRange,
}

/// The keys that lead to a value.
pub(crate) type KeyPath = Vec<Segment>;

/// A path as users write it: `namespace."my keys".cache`.
pub(crate) fn dotted(path: &[Segment]) -> String {
    path.iter().map(|segment| quoted(&segment.key)).join(".")
}

impl Segment {
    /// The index of the array element that this segment names.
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

/// Splits a path at its dots. The text begins at `offset` in the source map.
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

/// Splits a path that is a value or a quoted key of a document, such as a swept key. All keys, and
/// any error, get the `span` of the whole path.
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

/// The span of `text.trim()`, if `text` begins at `offset`.
pub(super) fn trimmed_span(text: &str, offset: usize) -> SourceRange {
    let leading_space = text.len() - text.trim_start().len();
    let start = offset + leading_space;
    start..start + text.trim().len()
}

/// The position of the first `target` outside quotes.
pub(super) fn find_unquoted(text: &str, target: char) -> Option<usize> {
    let (position, _) = unquoted_characters(text).find(|&(_, character)| character == target)?;
    Some(position)
}

/// The characters outside quotes, with their positions.
pub(super) fn unquoted_characters(text: &str) -> impl Iterator<Item = (usize, char)> {
    let mut open_quote = None;
    let mut characters = text.char_indices();
    std::iter::from_fn(move || {
        while let Some((position, character)) = characters.next() {
            match open_quote {
                None if matches!(character, '"' | '\'') => open_quote = Some(character),
                None => return Some((position, character)),
                // As in TOML, a backslash escapes the next character only between double quotes.
                Some('"') if character == '\\' => _ = characters.next(),
                Some(quote) if character == quote => open_quote = None,
                Some(_) => {}
            }
        }
        None
    })
}

/// The node at `path`.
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

/// Replaces the value at `path`, and creates missing tables on the way.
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
        // The key is replaced, too, so that errors point to the assignment.
        table.insert(last.to_entry(value));
    } else {
        *get_or_create_child(node, key, last)? = value;
    }
    Ok(())
}

/// Returns the child of `node` that `segment` names. If `node` is a table without that key, the
/// child is created as an empty table. `key` is the key of `node`, for messages.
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

/// The error for a `key` that names no element of the array `array_key`, which has this length.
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
