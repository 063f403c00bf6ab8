//! Import cycles within a crate. Cargo only forbids cycles between crates.

use std::collections::{BTreeMap, BTreeSet};

use super::{assert_none, code, modules_after, product_files, without_tests};

/// The top-level modules of each crate form layers.
#[test]
fn no_folders_import_each_other_in_a_circle() {
    let mut graph: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (name, text) in product_files("src") {
        let path: Vec<&str> = name.trim_end_matches(".rs").split('/').collect();
        let [_, package, own, ..] = path[..] else {
            continue;
        };

        let used = code(without_tests(&text))
            .flat_map(|(_, line)| modules_after(line, "crate::"))
            .filter(|&used| used != own)
            .map(|used| format!("{package}/{used}"));
        graph
            .entry(format!("{package}/{own}"))
            .or_default()
            .extend(used);
    }

    // Items at the root of a crate, such as `World`, are not modules.
    let modules: BTreeSet<String> = graph.keys().cloned().collect();
    for used in graph.values_mut() {
        used.retain(|used| modules.contains(used));
    }
    assert_acyclic(graph);
}

/// Removes modules that import no remaining one, until only cycles and their users remain.
#[track_caller]
fn assert_acyclic(mut open: BTreeMap<String, BTreeSet<String>>) {
    while let Some(free) = open
        .iter()
        .find(|(_, used)| used.is_empty())
        .map(|(name, _)| name.clone())
    {
        open.remove(&free);
        for used in open.values_mut() {
            used.remove(&free);
        }
    }

    assert_none(
        open.iter()
            .map(|(name, used)| format!("{name} imports {used:?}")),
    );
}
