//! Detects import cycles within a crate, since Cargo only rejects cycles between crates.

use std::collections::{BTreeMap, BTreeSet};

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
