//! The settings that help texts suggest can be pasted into a scenario.
//!
//! The texts are those of all expected messages, in snapshot files and in tests.

use std::collections::BTreeSet;
use std::fs;

use serde_json::Value;

use edgelag_test_support::lab;
use edgelag_test_support::repository::root;

use crate::tidy::files;

/// Distributions can contain distributions without end.
const MAX_DEPTH: usize = 7;

/// One step from a scenario to a value in it.
#[derive(Clone, Copy)]
enum Segment<'s> {
    Key(&'s str),
    /// A key that users choose, such as the name of a namespace.
    Name,
    Element,
}

/// Adds the path of each value that `node` describes, starting with `path`.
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

/// An ellipsis stands for a value that only the user knows, and the schema does not describe the
/// entries of a sweep.
fn is_checkable(help: &str) -> bool {
    let markers = ["…", "[sweep]", "a range", "values = "];
    !markers.iter().any(|marker| help.contains(marker))
}

/// Each `KEY = VALUE` in a help text. The value is the longest text that TOML accepts.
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

/// Whether a scenario with only this value has no other fault than the keys that it lacks.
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
