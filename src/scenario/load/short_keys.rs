//! Resolves short keys by suffix matching, so users can write `ttl` instead of
//! `namespace.kv.cache.edge.ttl`.

use itertools::Itertools;

use super::shape::Shape;
use crate::spec::clients::TOTAL_RATE_KEYS;
use crate::text::{
    Diagnostic, KeyPath, Node, Segment, SourceRange, Table, Value, dotted, element_key, nearest,
};

const MAX_PATHS_PER_ERROR: usize = 8;

/// Expands `short_path` to the full paths it matches in the scenario `root`.
///
/// A path that starts with a top-level key is returned unchanged. Any other path must be a suffix
/// of exactly one existing key or, failing that, one unset field in an existing table. Trailing
/// segments don't have to exist yet: `edge` is enough to anchor `edge.purge.by`.
///
/// Multiple matches are allowed if they have the same value and differ only in namespace or cache
/// tier. That lets `ttl` set both Workers KV tiers, like the real `cacheTtl` option.
///
/// # Errors
/// Fails if `short_path` matches no key or is ambiguous.
pub(super) fn full_paths(short_path: &[Segment], root: &Node) -> Result<Vec<KeyPath>, Diagnostic> {
    let scenario = Shape::scenario();
    let Some(first) = short_path
        .first()
        .filter(|first| !scenario.has_field(&first.key))
    else {
        return Ok(vec![short_path.to_vec()]);
    };

    let mut keys = Vec::new();
    collect_keys(root, &scenario, &[], &mut keys);
    let matches = best_matches(short_path, &keys);

    let span = first.span.start..short_path[short_path.len() - 1].span.end;
    if matches.is_empty() {
        return Err(unknown_key_error(short_path, &keys, span));
    }

    let paths: Vec<KeyPath> = matches.iter().map(|key| key.expand(short_path)).collect();
    if paths.len() > 1 && !are_same_setting(&paths, root) {
        let message = format!("{} keys end with `{}`", paths.len(), dotted(short_path));
        let help = format!("use one of them: {}", format_paths(&paths));
        return Err(Diagnostic::new_with_help(message, span, help));
    }
    Ok(paths)
}

/// Returns true if `short_path` starts with an existing key, or with an unset field in an existing
/// table. A user-chosen name alone doesn't count.
pub(super) fn has_key(short_path: &[Segment], root: &Node) -> bool {
    let mut keys = Vec::new();
    collect_keys(root, &Shape::scenario(), &[], &mut keys);

    // A bare name, such as a namespace name, doesn't identify a setting.
    let is_setting = |key: &&Key| key.kind != KeyKind::Name || short_path.len() > 1;
    best_matches(short_path, &keys).iter().any(is_setting)
}

/// A scenario key that may match an abbreviated path's first segment.
struct Key {
    path: Vec<String>,
    kind: KeyKind,
}

/// The kinds of key, from highest match priority to lowest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum KeyKind {
    /// A client's request rate, set or not. Ranks first because a bare `reads` or `writes` usually
    /// means traffic, not the policy, quota, or price key of the same name.
    Rate,
    /// A field that the scenario sets.
    Set,
    /// An unset field in an existing table.
    Unset,
    /// A user-chosen name, such as a namespace or client name. Names rank last so that a client
    /// named `ttl` can't shadow the `ttl` field.
    Name,
}

impl Key {
    fn new(parent: &[String], key: &str, kind: KeyKind) -> Key {
        let is_rate =
            matches!(parent, [top, _] if top == "client") && TOTAL_RATE_KEYS.contains(&key);
        Key {
            path: [parent, &[key.to_owned()]].concat(),
            kind: if is_rate { KeyKind::Rate } else { kind },
        }
    }

    fn last(&self) -> &str {
        &self.path[self.path.len() - 1]
    }

    /// Prepends this key's ancestors to `short_path`. The added segments have no source text, so
    /// they reuse the first segment's span.
    fn expand(&self, short_path: &[Segment]) -> KeyPath {
        let parents = self.path[..self.path.len() - 1].iter().map(|key| Segment {
            key: key.clone(),
            span: short_path[0].span.clone(),
        });
        parents.chain(short_path.iter().cloned()).collect()
    }
}

/// Appends all keys under `node` to `keys`, visiting table entries in preorder. `path` is the path
/// to `node`.
fn collect_keys(node: &Node, shape: &Shape, path: &[String], keys: &mut Vec<Key>) {
    let mut add_unset = |parent: &[String], fields: &mut dyn Iterator<Item = &str>| {
        keys.extend(
            fields
                .unique()
                .map(|field| Key::new(parent, field, KeyKind::Unset)),
        );
    };

    match &node.value {
        Value::Table(table) => {
            let fields = shape.compatible_fields(table);
            add_unset(
                path,
                &mut fields.into_iter().filter(|field| !is_set(table, field)),
            );

            for entry in table.iter().filter(|entry| !entry.node.is_off()) {
                let is_name = !shape.has_field(&entry.key) && shape.fields().next().is_none();
                let kind = if is_name { KeyKind::Name } else { KeyKind::Set };
                let key = Key::new(path, &entry.key, kind);
                let inner_path = key.path.clone();
                keys.push(key);
                collect_keys(&entry.node, &shape.child(&entry.key), &inner_path, keys);
            }
        }
        Value::Array(items) => {
            for (index, item) in items
                .iter()
                .enumerate()
                .filter(|(_, item)| !item.is_scalar())
            {
                let number = element_key(index);
                let inner_path = [path, std::slice::from_ref(&number)].concat();
                collect_keys(item, &shape.child(&number), &inner_path, keys);
            }
        }
        // Treat `replication = "quorum"` like its long form, `replication.quorum = {}`.
        Value::String(choice) if shape.has_field(choice) => {
            let key = Key::new(path, choice, KeyKind::Set);
            add_unset(&key.path, &mut shape.child(choice).fields());
            keys.push(key);
        }
        _ if !shape.shorthand_keys().is_empty() => add_unset(path, &mut shape.fields()),
        _ => {}
    }
}

fn is_set(table: &Table, key: &str) -> bool {
    table.get(key).is_some_and(|value| !value.is_off())
}

/// Returns the top-ranked matches for the first segment of `short_path`. Schema fields outrank
/// user-chosen names. Ties are broken by how well the remaining segments match, then by key kind.
fn best_matches<'k>(short_path: &[Segment], keys: &'k [Key]) -> Vec<&'k Key> {
    let rank = |start: &Key| {
        let mut path = start.path.clone();
        let mut ranks = Vec::new();
        for segment in &short_path[1..] {
            path.push(segment.key.clone());
            let known_key = keys.iter().find(|key| key.path == path);
            // Unknown keys rank last.
            ranks.push(known_key.map_or(u8::MAX, |key| key.kind as u8));
        }
        (start.kind == KeyKind::Name, ranks, start.kind)
    };

    let candidates = keys.iter().filter(|key| key.last() == short_path[0].key);
    candidates.min_set_by_key(|key| rank(key))
}

/// Returns true if all `paths` have the same value and differ only in namespace or cache tier.
fn are_same_setting(paths: &[KeyPath], root: &Node) -> bool {
    let mut settings = Vec::new();
    for path in paths {
        let keys: Vec<&str> = path.iter().map(|segment| segment.key.as_str()).collect();
        let setting = match keys[..] {
            ["namespace", _, "cache", _, ref rest @ ..] => [&["cache"], rest].concat(),
            ["namespace", _, ref rest @ ..] => rest.to_vec(),
            _ => return false,
        };
        let value = keys.iter().try_fold(root, |node, key| node.child(key));
        settings.push((setting, value.map(Node::to_inline)));
    }
    settings.iter().all_equal()
}

fn unknown_key_error(short_path: &[Segment], keys: &[Key], span: SourceRange) -> Diagnostic {
    let message = format!("the scenario has no key `{}`", dotted(short_path));
    let error = Diagnostic::unlabeled(message, span);

    let new_paths = paths_in_new_tables(short_path, keys);
    if !new_paths.is_empty() {
        return error.with_help(format!(
            "to add it, use a longer path: {}",
            format_paths(&new_paths)
        ));
    }

    let known_keys: Vec<&str> = keys.iter().map(Key::last).unique().collect();
    match nearest(&short_path[0].key, &known_keys) {
        Some(suggestion) => {
            let mut corrected_path = short_path.to_vec();
            suggestion.clone_into(&mut corrected_path[0].key);
            error.with_help(format!("did you mean `{}`?", dotted(&corrected_path)))
        }
        None => error.with_help("`edgelag check FILE --resolved` prints the keys that are set"),
    }
}

/// Suggests full paths for `short_path` in tables that don't exist yet. For example, a user may set
/// `ttl` without realizing that the store has no cache.
fn paths_in_new_tables(short_path: &[Segment], keys: &[Key]) -> Vec<KeyPath> {
    /// Deep enough to reach `cache.edge.ttl` from `cache`.
    const MAX_DEPTH: usize = 2;

    let mut tables: Vec<(Vec<String>, Shape)> = Vec::new();
    for key in keys.iter().filter(|key| key.kind == KeyKind::Unset) {
        let shape = key
            .path
            .iter()
            .fold(Shape::scenario(), |shape, key| shape.child(key));
        tables.push((key.path.clone(), shape));
    }

    for _ in 0..MAX_DEPTH {
        let matches: Vec<KeyPath> = tables
            .iter()
            .filter(|(_, shape)| shape.has_field(&short_path[0].key))
            .map(|(path, _)| Key::new(path, &short_path[0].key, KeyKind::Unset).expand(short_path))
            .collect();
        if !matches.is_empty() {
            return matches;
        }

        let mut inner_tables = Vec::new();
        for (path, shape) in &tables {
            for field in shape.fields().unique() {
                inner_tables.push(([path, &[field.to_owned()][..]].concat(), shape.child(field)));
            }
        }
        tables = inner_tables;
    }
    Vec::new()
}

fn format_paths(paths: &[KeyPath]) -> String {
    let mut text = paths
        .iter()
        .take(MAX_PATHS_PER_ERROR)
        .map(|path| dotted(path))
        .join(", ");
    if paths.len() > MAX_PATHS_PER_ERROR {
        text.push_str(", …");
    }
    text
}
