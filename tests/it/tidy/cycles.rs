//! Detects import cycles within a crate, since Cargo only rejects cycles between crates.

use std::collections::{BTreeMap, BTreeSet};

use edgelag_test_support::repository::root;

use super::{assert_no_violations, code_lines, modules_after, production_files, without_tests};

/// Each crate's top-level modules must be layered, with imports pointing in one direction.
#[test]
fn top_level_module_imports_are_acyclic() {
    let mut graph: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (name, text) in production_files("src") {
        let path: Vec<&str> = name.trim_end_matches(".rs").split('/').collect();
        let [_, package, importer, ..] = path[..] else {
            continue;
        };

        let deps = code_lines(without_tests(&text))
            .flat_map(|(_, line)| modules_after(line, "crate::"))
            .filter(|&dep| dep != importer)
            .map(|dep| format!("{package}/{dep}"));
        graph
            .entry(format!("{package}/{importer}"))
            .or_default()
            .extend(deps);
    }

    // Drop edges to crate root items such as `World`, which aren't modules.
    let modules: BTreeSet<String> = graph.keys().cloned().collect();
    for deps in graph.values_mut() {
        deps.retain(|dep| modules.contains(dep));
    }
    assert_acyclic(graph);
}

/// The table of layers in `ARCHITECTURE.md` must list every module of `sim` below the ones that it
/// imports.
#[test]
fn simulator_layers_match_architecture() {
    let architecture = std::fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap();
    let (_, table) = architecture.split_once("| Directory |").unwrap();
    let layers: Vec<&str> = table
        .lines()
        .take_while(|row| !row.is_empty())
        .filter_map(|row| row.split('|').nth(1))
        .collect();
    let layer_of = |module: &str| {
        let name = format!("`{module}/`");
        layers.iter().position(|layer| layer.contains(&name))
    };

    let mut violations = Vec::new();
    for (name, text) in production_files("src/sim") {
        let path = name.trim_start_matches("src/sim/");
        let module = path.split('/').next().unwrap();
        let Some(layer) = layer_of(module) else {
            if module != "lib.rs" {
                violations.push(format!("{name} is in no layer"));
            }
            continue;
        };

        for (number, line) in code_lines(without_tests(&text)) {
            for dependency in modules_after(line, "crate::") {
                if dependency != module && layer_of(dependency) >= Some(layer) {
                    violations.push(format!("{name}:{number}: `{dependency}` isn't above it"));
                }
            }
        }
    }
    assert_no_violations(violations);
}

/// Asserts that `graph` has no cycles, using Kahn's algorithm. On failure, lists the modules that
/// are in a cycle or depend on one.
#[track_caller]
fn assert_acyclic(mut graph: BTreeMap<String, BTreeSet<String>>) {
    while let Some(leaf) = graph
        .iter()
        .find(|(_, deps)| deps.is_empty())
        .map(|(name, _)| name.clone())
    {
        graph.remove(&leaf);
        for deps in graph.values_mut() {
            deps.remove(&leaf);
        }
    }

    assert_no_violations(
        graph
            .iter()
            .map(|(name, deps)| format!("{name} imports {deps:?}")),
    );
}
