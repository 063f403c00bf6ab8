//! Keys of settings that are written by their end only: `ttl` for `namespace.kv.cache.edge.ttl`.

use indexmap::IndexSet;
use itertools::Itertools;
use serde::de::{self, Deserialize, Deserializer, Visitor};
use serde_json::Value as Json;

use edgelag_base::Problem;

use super::sweep::{swept_paths, unquoted_keys};
use super::workloads::SYSTEM_KEYS;
use super::{COMPARE, PLAY, SWEEP, VARIANTS};
use crate::spec::clients::TOTAL_RATE_KEYS;
use crate::spec::file::ScenarioFile;
use crate::text::{Document, Node, element_key, quoted};

/// The top-level keys that the loader removes before it reads a [`ScenarioFile`].
const LOADER_KEYS: [&str; 5] = [COMPARE, PLAY, SWEEP, VARIANTS, "extends"];

/// The most candidates that an error lists.
const MAX_LISTED: usize = 8;

/// The keys of a path, without quotes.
type Keys = Vec<String>;

/// The full paths that `written` stands for; none if no key of the scenario ends with it.
///
/// A path that begins with a top-level key stands for itself. The last keys of a short path need
/// not exist yet: `edge.purge.by` is found by `edge`. The name of a namespace limits the search to
/// it: `flags.ttl`. There are several paths only if tiers of caches, or the stores of namespaces,
/// have the same value, which users take for one setting.
///
/// # Errors
/// Several unrelated keys end with `written`.
pub(super) fn full_paths(written: &str, document: &Document) -> Result<Vec<String>, Problem> {
    // An invalid path is reported when it is applied.
    let Some(keys) = unquoted_keys(written).filter(|keys| !is_top_level(&keys[0])) else {
        return Ok(vec![written.to_owned()]);
    };

    // Policies, quotas and prices have keys such as `reads`, too, but users mean their traffic.
    if let [key] = &keys[..]
        && TOTAL_RATE_KEYS.contains(&key.as_str())
        && let Ok(client) = document.entries("client").exactly_one()
    {
        return Ok(vec![format!("client.{}.{key}", quoted(&client.key))]);
    }

    let search = Search::new(&keys, document);
    let found = search.best_matches();
    let paths: Vec<String> = found.iter().map(|keys| to_path(keys)).collect();
    if found.len() > 1 && !are_one_setting(&found, document) {
        return Err(ambiguous(written.trim(), &paths));
    }
    Ok(paths)
}

/// The path under which to report a short key that the scenario does not have.
///
/// # Errors
/// Tables of the scenario could have this key. The help lists the full paths.
pub(super) fn path_of_missing_key(written: &str, document: &Document) -> Result<String, Problem> {
    let Some(keys) = unquoted_keys(written) else {
        return Ok(written.to_owned());
    };
    let search = Search::new(&keys, document);
    let schema = parse_schema();

    let mut paths = Vec::new();
    for table in &search.existing {
        let is_table = document.table(&to_path(table)).is_some();
        if is_table && has_field(&schema, table, &search.keys[0]) {
            paths.push(format!("`{}`", to_path(&[table, search.keys].concat())));
        }
    }
    if paths.is_empty() {
        paths = paths_in_new_caches(&search, &schema);
    }
    if paths.is_empty() {
        let prefix = if search.is_in_namespace {
            "namespace."
        } else {
            ""
        };
        return Ok(format!("{prefix}{written}"));
    }

    let listed = paths.iter().take(MAX_LISTED).join(" or ");
    let message = format!("the scenario has no key `{}` yet", to_path(&keys));
    Err(Problem::new(message).help(format!("to add it, write it in full: {listed}")))
}

/// The quoted paths that the key would have if the namespaces had edge caches. Users try `ttl` on a
/// store without knowing whether it has any.
fn paths_in_new_caches(search: &Search, schema: &Json) -> Vec<String> {
    let mut paths = Vec::new();
    for table in &search.existing {
        if !matches!(&table[..], [top, _name] if top == "namespace") {
            continue;
        }

        let cache = [&table[..], &["cache".to_owned(), "edge".to_owned()]].concat();
        if has_field(schema, &cache, &search.keys[0]) {
            paths.push(format!("`{}`", to_path(&[&cache, search.keys].concat())));
        }
    }
    paths
}

/// A short path, and the paths of the scenario among which it is sought.
struct Search<'k> {
    keys: &'k [String],
    existing: IndexSet<Keys>,
    /// Whether the first written key has selected a namespace. It is then not among the `keys`.
    is_in_namespace: bool,
}

impl<'k> Search<'k> {
    fn new(keys: &'k [String], document: &Document) -> Search<'k> {
        let mut existing = existing_paths(document);
        let namespace = vec!["namespace".to_owned(), keys[0].clone()];

        // Two keys that can follow each other are taken as they stand, as in `flags.timeout`.
        let is_in_namespace = keys.len() > 1
            && existing.contains(&namespace)
            && !existing.iter().any(|path| path.ends_with(&keys[..2]))
            && !has_field(&parse_schema(), &namespace, &keys[1]);
        if is_in_namespace {
            existing.retain(|path| path.starts_with(&namespace));
        }

        Search {
            keys: if is_in_namespace { &keys[1..] } else { keys },
            existing,
            is_in_namespace,
        }
    }

    /// The full paths in which the most of the keys exist already.
    fn best_matches(&self) -> Vec<Keys> {
        for length in (1..=self.keys.len()).rev() {
            let (end, new_keys) = self.keys.split_at(length);
            let found: Vec<Keys> = self
                .existing
                .iter()
                .filter(|path| path.ends_with(end))
                .map(|path| [path, new_keys].concat())
                .collect();
            if !found.is_empty() {
                return found;
            }
        }
        Vec::new()
    }
}

fn parse_schema() -> Json {
    serde_json::from_str(crate::SCHEMA).expect("the schema is valid JSON")
}

/// Whether the schema names `field` among the keys of the table at a path.
fn has_field(root: &Json, table: &[String], field: &str) -> bool {
    let mut schemas = alternatives(root, root);
    for key in table {
        let mut inner = Vec::new();
        for schema in schemas {
            let named = schema["properties"].get(key);
            let of_key = named.unwrap_or(&schema["additionalProperties"]);
            inner.extend(alternatives(root, of_key));
            inner.extend(alternatives(root, &schema["items"]));
        }
        schemas = inner;
    }
    schemas
        .iter()
        .any(|schema| schema["properties"].get(field).is_some())
}

/// A schema, and all that it refers to for the same value.
fn alternatives<'a>(root: &'a Json, schema: &'a Json) -> Vec<&'a Json> {
    let mut all = vec![schema];
    if let Some(reference) = schema["$ref"].as_str()
        && let Some(target) = root.pointer(reference.trim_start_matches('#'))
    {
        all.extend(alternatives(root, target));
    }
    for keyword in ["allOf", "anyOf", "oneOf"] {
        for part in schema[keyword].as_array().into_iter().flatten() {
            all.extend(alternatives(root, part));
        }
    }
    all
}

pub(super) fn to_path(keys: &[String]) -> String {
    keys.iter().map(|key| quoted(key)).join(".")
}

/// The paths of all values and tables of the scenario, and those that only its sweep sets.
fn existing_paths(document: &Document) -> IndexSet<Keys> {
    let mut paths = IndexSet::new();
    for entry in document.root().as_table().into_iter().flatten() {
        if !LOADER_KEYS.contains(&entry.key.as_str()) {
            add_paths(&mut paths, vec![entry.key.clone()], &entry.node);
        }
    }
    paths.extend(swept_paths(document));
    paths
}

fn add_paths(paths: &mut IndexSet<Keys>, path: Keys, node: &Node) {
    for entry in node.as_table().into_iter().flatten() {
        let mut inner = path.clone();
        inner.push(entry.key.clone());
        add_paths(paths, inner, &entry.node);
    }
    for (index, item) in node.as_array().into_iter().flatten().enumerate() {
        if item.as_table().is_some() {
            add_paths(paths, [&path[..], &[element_key(index)]].concat(), item);
        }
    }
    paths.insert(path);
}

/// Whether the paths lead into stores, differ only in the namespace or in the tier of caches, and
/// have the same value.
fn are_one_setting(paths: &[Keys], document: &Document) -> bool {
    let mut settings = Vec::new();
    for path in paths {
        let [top, _namespace, part, in_part @ ..] = &path[..] else {
            return false;
        };
        if top != "namespace" || !SYSTEM_KEYS.contains(&part.as_str()) {
            return false;
        }

        let inner = match in_part {
            [_tier, in_tier @ ..] if part == "cache" => in_tier,
            _ => in_part,
        };
        let value = document.get(&to_path(path)).map(Node::to_inline);
        settings.push((part, inner, value));
    }
    settings.iter().all_equal()
}

fn ambiguous(written: &str, paths: &[String]) -> Problem {
    let mut listed = paths.iter().take(MAX_LISTED).join(", ");
    if paths.len() > MAX_LISTED {
        listed.push_str(", …");
    }
    Problem::new(format!("{} keys end with `{written}`", paths.len()))
        .help(format!("write more of the one that you mean: {listed}"))
}

/// Whether a scenario may have this key at its top level.
fn is_top_level(key: &str) -> bool {
    let mut fields: &[&str] = &[];
    // The deserializer always fails, after it has seen the names.
    let _ = ScenarioFile::deserialize(FieldNames(&mut fields));
    fields.contains(&key) || LOADER_KEYS.contains(&key)
}

/// A deserializer that only records the fields of a struct, so that no list of them is needed here.
struct FieldNames<'a>(&'a mut &'static [&'static str]);

impl<'de> Deserializer<'de> for FieldNames<'_> {
    type Error = de::value::Error;

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Self::Error> {
        *self.0 = fields;
        self.deserialize_any(visitor)
    }

    fn deserialize_any<V: Visitor<'de>>(self, _visitor: V) -> Result<V::Value, Self::Error> {
        Err(de::Error::custom("there are no values"))
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}
