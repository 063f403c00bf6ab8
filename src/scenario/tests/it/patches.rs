//! Checks that an edit has the same effect whether it comes from `extends`, a variant, a sweep, or
//! a flag. All four are applied as patches.

use std::collections::BTreeSet;

use indoc::indoc;
use toml::{Table, Value};

use edgelag_scenario::{Files, Setting, load, merged_toml_with_sources};
use edgelag_test_support::generator::{GeneratedScenario, Scenarios};
use edgelag_test_support::lab;

use super::options::{debug_without_spans, labels, try_load_with, value};

const BASE: &str = indoc! {"
    duration = '60s'
    [namespace.kv]
    keys = 10
    replicas = ['FRA', 'IAD', 'SIN']
    replication.quorum = { r = 1, w = 3 }
    cache.edge = { ttl = '10s', negative = false }
    service = '4ms'
    [client.users]
    at = { SIN = 1, FRA = 3 }
    arrivals.poisson = '20/s'
    mix = { read = 1, write = 1 }
    access = { p50 = '2ms', p99 = '20ms' }
    [fault.down]
    what.site-down.at = 'FRA'
    start = '20s'
    for = '20s'
"};

/// One way to patch `base.toml`: a child scenario file plus command-line flags.
struct Route {
    name: &'static str,
    text: String,
    settings: Vec<Setting>,
}

/// Lists each way to set `key` to `value`, such as a variant or `--set`.
fn routes(key: &str, value: &str) -> Vec<Route> {
    let quoted_key = Value::from(key);
    let route = |name, lines: String, settings| Route {
        name,
        text: format!("extends = 'base.toml'\n{lines}"),
        settings,
    };
    let variants = |line: String| format!("[variant.a]\n{line}\n[variant.b]\n{line}");

    vec![
        route("file", format!("{key} = {value}"), vec![]),
        route("variant", variants(format!("{key} = {value}")), vec![]),
        route(
            "path in a variant",
            variants(format!("{quoted_key} = {value}")),
            vec![],
        ),
        route("sweep", format!("sweep.{quoted_key} = [{value}]"), vec![]),
        route(
            "--set",
            String::new(),
            vec![Setting::from_set(format!("{key}={value}"))],
        ),
        route(
            "--vary",
            String::new(),
            vec![Setting::vary(format!("{key}={value}"))],
        ),
    ]
}

/// Sets `key` in each supported way (file, variant, sweep, CLI) and asserts that all give the same
/// case or all fail. Returns the merged scenario, or `None` on failure.
#[track_caller]
fn assert_routes_agree(base: &str, key: &str, value: &str, other_files: &Files) -> Option<Table> {
    let files = |name: &str| match name {
        "base.toml" => Ok(base.into()),
        _ => other_files(name),
    };

    let mut first = None;
    let mut merged = None;
    for Route {
        name,
        text,
        settings,
    } in routes(key, value)
    {
        let result = load("s.toml", text.as_bytes(), &settings, &files);
        let case = result.as_ref().ok().map(|scenario| {
            let mut case = scenario.cases[0].clone();
            case.label.clear();
            // Ignore the operation limit, which is split across cases and so varies with the case
            // count.
            case.plan.limits.operations = 0;
            debug_without_spans(&case)
        });

        let error = result.as_ref().err().map(ToString::to_string);
        let expected = first.get_or_insert(case.clone());
        assert!(
            case == *expected,
            "`{key} = {value}` differs by {name}: {error:?}"
        );
        merged = merged.or(result
            .ok()
            .map(|scenario| scenario.merged_toml.parse().unwrap()));
    }
    merged
}

fn lookup<'t>(table: &'t Table, path: &str) -> Option<&'t Value> {
    let (first, rest) = path.split_once('.').unwrap_or((path, ""));
    let inner = rest.split('.').filter(|key| !key.is_empty());
    inner.fold(table.get(first), |value, key| value?.get(key))
}

/// Checks patches against the merge rules in the user guide.
#[test]
fn tables_merge_and_everything_else_replaces() {
    let no_files = |_: &str| Err("there are no files".to_owned());
    for (key, value, path, expected) in [
        (
            "namespace.kv.cache.edge",
            "{ ttl = '5s' }",
            "",
            "{ ttl = '5s', negative = false }",
        ),
        (
            "namespace.kv.replication.quorum",
            "{ r = 2 }",
            "",
            "{ r = 2, w = 3 }",
        ),
        (
            "client.users.access.p50",
            "'3ms'",
            "client.users.access",
            "{ p50 = '3ms', p99 = '20ms' }",
        ),
        // A shorthand expands to a table before merging.
        (
            "namespace.kv.keys.size",
            "'1kB'",
            "namespace.kv.keys",
            "{ count = 10, size = '1kB' }",
        ),
        (
            "namespace.kv.service.write",
            "'9ms'",
            "namespace.kv.service",
            "{ read = '4ms', write = '9ms' }",
        ),
        // Selecting a different enum variant replaces the old one.
        (
            "namespace.kv.replication.multi-primary",
            "{}",
            "namespace.kv.replication",
            "{ multi-primary = {} }",
        ),
        (
            "client.users.access",
            "{ constant = '1ms' }",
            "",
            "{ constant = '1ms' }",
        ),
        // Lists, weights, and empty tables replace the old value.
        ("client.users.at", "['FRA']", "", "['FRA']"),
        (
            "client.users.at",
            "{ FRA = 1, NRT = 1 }",
            "",
            "{ FRA = 1, NRT = 1 }",
        ),
        ("client.users.mix", "{ read = 1 }", "", "{ read = 1 }"),
        ("fault", "{}", "", "{}"),
    ] {
        let merged = assert_routes_agree(BASE, key, value, &no_files).expect(key);
        let expected: Table = format!("value = {expected}").parse().unwrap();
        let path = if path.is_empty() { key } else { path };
        assert_eq!(
            lookup(&merged, path),
            expected.get("value"),
            "{key} = {value}"
        );
    }
}

/// Returns the scenario's key-value pairs, skipping any that a variant can't override.
fn assignments(sample: &GeneratedScenario) -> Vec<(String, String)> {
    let text = sample.text();
    let pairs = text.lines().filter_map(|line| line.split_once(" = "));
    pairs
        .filter(|(key, _)| key.contains('.') && !key.starts_with("limits"))
        // Skip individual `mix` and `at` weights, since those tables can only be replaced whole.
        .filter(|(key, _)| !key.contains(".mix.") && !key.contains(".at."))
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .collect()
}

/// All patch mechanisms must agree on random edits. Each generated scenario is patched with
/// settings from the previous one.
#[test]
#[ignore = "slow"]
fn routes_agree_on_random_edits() {
    let mut edits: Vec<(String, String)> = Vec::new();
    let mut valid = 0;
    Scenarios::all_settings().check(25, |sample| {
        for (key, value) in edits.iter().skip(sample.text().len() % 7).step_by(7) {
            let merged = assert_routes_agree(&sample.text(), key, value, &|name| sample.open(name));
            valid += usize::from(merged.is_some());
        }
        edits = assignments(sample);
    });
    assert!(valid > 30, "{valid}");
}

/// Returns every key name in the scenario schema, at any depth.
fn key_names() -> Vec<String> {
    fn collect(schema: &serde_json::Value, names: &mut BTreeSet<String>) {
        names.extend(
            schema["properties"]
                .as_object()
                .into_iter()
                .flatten()
                .map(|(key, _)| key.clone()),
        );
        let object_values = schema
            .as_object()
            .into_iter()
            .flat_map(serde_json::Map::values);
        for child in object_values.chain(schema.as_array().into_iter().flatten()) {
            collect(child, names);
        }
    }

    let mut names = BTreeSet::new();
    collect(
        &serde_json::from_str(edgelag_scenario::SCHEMA).unwrap(),
        &mut names,
    );
    names.into_iter().collect()
}

/// Renames the table `old` in `section` to `name`, if it exists. Does not update references to it.
fn rename_table(mut scenario: Table, section: &str, old: &str, name: &str) -> Table {
    if let Some(Value::Table(tables)) = scenario.get_mut(section)
        && let Some(table) = tables.remove(old)
    {
        tables.insert(name.to_owned(), table);
    }
    scenario
}

/// Merges `child` over `parent`, then applies a `--set` with an abbreviated key. Returns `None` on
/// error.
fn merge(parent: &Table, child: &Table) -> Option<Table> {
    let text = format!("extends = 'base.toml'\n{child}");
    let parent = parent.to_string();
    let settings = [Setting::from_set("existing=0.5")];
    let merged = merged_toml_with_sources("s.toml", text.as_bytes(), &settings, &|_| {
        Ok(parent.as_str().into())
    });
    Some(merged.ok()?.parse().unwrap())
}

/// Asserts that renaming a table to `name` gives the same result before or after a merge. Returns
/// whether the merge succeeded.
fn assert_renaming_commutes(parent: &Table, child: &Table, name: &str) -> bool {
    let before = merge(parent, child);
    for section in ["client", "namespace", "fault"] {
        let tables = parent.get(section).and_then(Value::as_table);
        let Some(old) = tables.and_then(|tables| tables.keys().next()) else {
            continue;
        };
        let is_taken = |scenario: &Table| {
            scenario
                .get(section)
                .is_some_and(|tables| tables.get(name).is_some())
        };
        if is_taken(parent) || is_taken(child) {
            continue;
        }

        let rename = |scenario: &Table| rename_table(scenario.clone(), section, old, name);
        let after = merge(&rename(parent), &rename(child));
        assert_eq!(after, before.as_ref().map(rename), "{section}.{name}");
    }
    before.is_some()
}

/// Regression test: naming a client `site` caused its `mix` to be merged instead of replaced.
#[test]
#[ignore = "slow"]
fn schema_keys_are_safe_as_table_names() {
    let child = indoc! {"
        namespace.kv = { replication.gossip = {}, cache.edge.ttl = '1s' }
        client.users = { mix = { read = 1 }, arrivals.every = '1s' }
        fault.down.what.site-slow = { at = 'FRA', factor = 2 }
    "};
    for name in key_names() {
        assert!(assert_renaming_commutes(
            &BASE.parse().unwrap(),
            &child.parse().unwrap(),
            &name
        ));
    }
}

#[test]
#[ignore = "slow"]
fn renaming_commutes_with_random_merges() {
    let names = key_names();
    let mut child = Table::new();
    let mut valid = 0;
    Scenarios::all_settings().check(30, |sample| {
        let text = sample.text();
        let parent: Table = text.parse().unwrap();
        valid += usize::from(assert_renaming_commutes(
            &parent,
            &child,
            &names[text.len() % names.len()],
        ));
        child = parent;
    });
    assert!(valid > 10, "{valid}");
}

/// Doubling a key's first letter must produce exactly one error, which suggests the original
/// spelling.
#[test]
#[ignore = "slow"]
fn misspelled_key_gets_one_error_with_correct_suggestion() {
    let mut corrections = 0;
    Scenarios::all_settings().check(40, |sample| {
        let text = sample.text();
        let settings = assignments(sample);
        let (key, _) = &settings[text.len() % settings.len()];
        let (parent, last) = key.rsplit_once('.').unwrap();
        let is_name = ["locations.own", "client", "fault", "site", "peak"].contains(&parent)
            || parent.starts_with("network.rtt.between");
        if is_name || last.len() < 3 {
            return;
        }

        let typo = format!("{}{last}", &last[..1]);
        let text = text.replace(&format!("{key} = "), &format!("{parent}.{typo} = "));
        let Err(error) = load("s.toml", text.as_bytes(), &[], &|name| sample.open(name)) else {
            // The key is a user-chosen name, so any spelling is valid.
            return;
        };
        let error = error.to_string();
        assert_eq!(error.matches("error:").count(), 1, "{error}");
        assert!(
            error.contains(&format!("did you mean `{last}`?")),
            "{error}"
        );
        corrections += 1;
    });
    assert!(corrections > 20, "{corrections}");
}

#[test]
fn later_layers_win() {
    let parent = BASE.replace("keys = 10", "keys = 10\ntimeout = '1s'");
    let mut text = "extends = 'base.toml'\n".to_owned();
    for (lines, flags, expected) in [
        ("", &[][..], "1s"),
        ("namespace.kv.timeout = '2s'\n", &[], "2s"),
        ("variant = { a.timeout = '3s', b = {} }\n", &[], "3s"),
        ("sweep.timeout = ['4s', '9s']\n", &[], "4s"),
        ("", &[Setting::from_set("timeout=5s")], "5s"),
        ("", &[Setting::vary("timeout=6s,7s")], "6s"),
    ] {
        text += lines;
        let scenario = load("s.toml", text.as_bytes(), flags, &|_| {
            Ok(parent.as_str().into())
        })
        .unwrap();
        assert_eq!(
            value(&scenario, 0, "namespace.kv.timeout"),
            format!("{expected:?}")
        );
    }
}

#[test]
fn cases_are_cross_product_of_variants_and_axes() {
    let text = format!("{BASE}[variant.a]\n[variant.b]\nttl = '1s'\n[sweep]\nw = '2..3'");
    let scenario = lab::load(&text);
    assert_eq!(labels(&scenario), ["a w=2", "a w=3", "b w=2", "b w=3"]);
    assert_eq!(
        value(&scenario, 2, "namespace.kv.replication.quorum"),
        "{ r = 1, w = 2 }"
    );
    assert_eq!(value(&scenario, 2, "namespace.kv.cache.edge.ttl"), "\"1s\"");
}

/// Reloading a sweep's merged TOML must produce the same cases. `why` relies on this to reload a
/// run from its results directory.
#[test]
fn merged_sweep_toml_round_trips() {
    let text = format!("{BASE}[sweep]\nttl = ['1s', '2s']\nnegative = [true, false]");
    let flags = [Setting::vary("r=1..2"), Setting::from_set("negative=true")];
    let scenario = try_load_with(&text, &flags).unwrap();

    assert_eq!(
        labels(&scenario),
        ["ttl=1s r=1", "ttl=1s r=2", "ttl=2s r=1", "ttl=2s r=2"]
    );
    let reloaded = lab::load(&scenario.merged_toml);
    assert_eq!(
        format!("{:?}", reloaded.cases),
        format!("{:?}", scenario.cases)
    );
}

/// The loader must reject edits that would silently do something the user didn't intend.
#[test]
fn rejects_misleading_edits() {
    let sweep = "[sweep]\n'cache.edge' = [{ ttl = '1s', coalesce = true }, { ttl = '2s', coalesce = false }]";
    for (lines, flag, expected) in [
        ("", "mix.write=0.1", "`mix` can only be changed as a whole"),
        ("", "users.at.NRT=1", "`at` can only be changed as a whole"),
        ("", "fault.dwn=off", "did you mean `down`?"),
        ("", "namespace.kvv.timeout=1s", "did you mean `kv`?"),
        (
            "",
            "timeout=1s",
            "namespace.kv.timeout, client.users.timeout",
        ),
        ("", "reads=5/s", "`mix`"),
        (sweep, "ttl=5s", "which the sweep varies"),
    ] {
        let error =
            try_load_with(&format!("{BASE}{lines}"), &[Setting::from_set(flag)]).unwrap_err();
        assert!(error.contains(expected), "{flag}: {error}");
    }
}

#[test]
fn errors_point_to_originating_layer() {
    let parent = BASE.replace("ttl = '10s'", "ttl = 10");
    let text = "extends = 'base.toml'\n\nclient.users.timeout = true";
    let flags = [Setting::from_set("w=many")];
    let error = load("s.toml", text.as_bytes(), &flags, &|_| {
        Ok(parent.as_str().into())
    });

    let error = error.unwrap_err().to_string();
    for position in ["s.toml:3:24", "base.toml:6:22", "--set:1:3"] {
        assert!(error.contains(position), "{error}");
    }
}
