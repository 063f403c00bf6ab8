//! Checks that the settings suggested in `help:` lines can be pasted into a scenario.
//!
//! The suggestions are scraped from the expected output in snapshot files and inline snapshots.

use std::collections::BTreeSet;
use std::fs;

use serde_json::Value;

use edgelag_test_support::lab;
use edgelag_test_support::repository::root;

use crate::tidy::files;

/// The depth limit for the schema walk, which would otherwise recurse forever on nested
/// distributions.
const MAX_DEPTH: usize = 7;

/// One segment in the path from the scenario root to a value.
#[derive(Clone, Copy)]
enum Segment<'s> {
    Key(&'s str),
    /// A user-defined key, such as a namespace name.
    Name,
    Element,
}

/// Walks the schema below `node`, which is located at `path`, and appends each descendant's path to
/// `paths`.
fn collect_paths<'s>(
    schema: &'s Value,
    node: &'s Value,
    path: &[Segment<'s>],
    paths: &mut Vec<Vec<Segment<'s>>>,
) {
    if let Some(reference) = node["$ref"].as_str() {
        collect_paths(
            schema,
            schema.pointer(&reference[1..]).unwrap(),
            path,
            paths,
        );
    }
    for keyword in ["allOf", "anyOf", "oneOf"] {
        for alternative in node[keyword].as_array().into_iter().flatten() {
            collect_paths(schema, alternative, path, paths);
        }
    }

    let properties = node["properties"].as_object().into_iter().flatten();
    let children = properties
        .map(|(key, child)| (Segment::Key(key), child))
        .chain([
            (Segment::Name, &node["additionalProperties"]),
            (Segment::Element, &node["items"]),
        ]);
    for (segment, child) in children {
        if child.is_object() && path.len() < MAX_DEPTH {
            let child_path = [path, &[segment]].concat();
            collect_paths(schema, child, &child_path, paths);
            paths.push(child_path);
        }
    }
}

/// Returns whether the settings in `help` can be checked verbatim. This rules out `…` placeholders,
/// which the user must fill in, and sweep entries, which the schema doesn't describe.
fn is_checkable(help: &str) -> bool {
    let markers = ["…", "[sweep]", "a range", "values = "];
    !markers.iter().any(|marker| help.contains(marker))
}

/// Extracts every `KEY = VALUE` pair from `help`. Each value is the longest prefix after the `=`
/// that parses as TOML.
fn extract_settings(mut help: &str) -> Vec<(String, String)> {
    let mut settings = Vec::new();
    while let Some((before, rest)) = help.split_once(" = ") {
        let key = before.rsplit([' ', '`', '(']).next().unwrap();
        let value = (1..=rest.len())
            .rev()
            .filter_map(|end| rest.get(..end))
            .find(|value| format!("x = {value}").parse::<toml::Table>().is_ok())
            .unwrap_or_else(|| panic!("`{key}` has no valid value in: {help}"));

        settings.push((key.to_owned(), value.to_owned()));
        help = &rest[value.len()..];
    }
    settings
}

fn ends_with(path: &[Segment], key: &str) -> bool {
    let mut segments = path.iter().rev();
    key.rsplit('.')
        .enumerate()
        .all(|(from_end, word)| match segments.next() {
            Some(Segment::Key(key)) => *key == word,
            Some(Segment::Name) => from_end > 0,
            Some(Segment::Element) | None => false,
        })
}

/// Returns whether a scenario that only sets `path` to `value` produces no errors other than
/// missing keys.
fn is_accepted(path: &[Segment], value: &str) -> bool {
    let mut text = value.to_owned();
    for segment in path.iter().rev() {
        text = match segment {
            Segment::Key(key) => format!("{{ {key} = {text} }}"),
            Segment::Name => format!("{{ x = {text} }}"),
            Segment::Element => format!("[{text}]"),
        };
    }
    let without_braces = &text[1..text.len() - 1];

    let errors = lab::try_load(without_braces, "").err().unwrap_or_default();
    errors
        .lines()
        .all(|line| !line.starts_with("error") || line.starts_with("error: missing key"))
}

#[test]
#[ignore = "slow"]
fn every_suggested_setting_parses() {
    let schema = fs::read_to_string(root().join("scenarios/scenario.schema.json")).unwrap();
    let schema: Value = serde_json::from_str(&schema).unwrap();
    let mut paths = Vec::new();
    collect_paths(&schema, &schema, &[], &mut paths);

    let mut settings = BTreeSet::new();
    for (_, text) in ["src", "tests"]
        .map(|dir| files(dir, &["rs", "txt"]))
        .concat()
    {
        let help_lines = text
            .lines()
            .filter_map(|line| line.trim().strip_prefix("= help: "));
        settings.extend(
            help_lines
                .filter(|help| is_checkable(help))
                .flat_map(extract_settings),
        );
    }
    assert!(settings.len() > 50, "{settings:?}");

    settings.retain(|(key, value)| {
        let mut candidates = paths.iter().filter(|path| ends_with(path, key));
        !candidates.any(|path| is_accepted(path, value))
    });
    assert!(settings.is_empty(), "no scenario accepts {settings:?}");
}

#[test]
fn misplaced_key_is_told_where_it_belongs() {
    for (text, help) in [
        ("client.app.require = []", "move it above the first table"),
        ("namespace.kv.ttl = '5s'", "`namespace.NAME.cache.edge`"),
        ("replicas = ['FRA']", "belongs in `namespace.NAME`"),
        ("client.app.machines = 4", "belongs in `namespace.NAME`"),
        (
            "namespace.kv.zipf = 0.9",
            "`namespace.NAME.keys.popularity`",
        ),
        ("client.app.factor = 3", "belongs in `peak.NAME`"),
        ("client.app.peak.factor = 3", "[peak.sale]"),
        ("peak.sale.duration = '1h'", "did you mean `for`?"),
    ] {
        let errors = lab::try_load(text, "").unwrap_err();
        assert!(errors.contains(help), "{errors}");
    }
}
