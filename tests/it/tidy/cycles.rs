//! Import cycles within a crate. Cargo only forbids cycles between crates.

use std::collections::{BTreeMap, BTreeSet};

use super::{assert_none, code, modules_after, product_files, without_tests};

/// Files that define each other's types: a distribution may consist of distributions.
const MUTUAL: [&str; 2] = ["base/dist/sampler", "base/dist/spec"];

/// The modules of its own crate that a file imports, as paths below `src`.
fn imports(own: &str, text: &str, modules: &BTreeSet<String>) -> BTreeSet<String> {
    let part = own.split('/').next().unwrap();
    let mut used = BTreeSet::new();
    for statement in without_tests(text).split(';') {
        let Some((_, path)) = statement.rsplit_once("use ") else {
            continue;
        };
        let parent = own.rsplit_once('/').map_or("", |(parent, _)| parent);
        let path = match (path.strip_prefix("crate::"), path.strip_prefix("super::")) {
            (Some(path), _) => format!("{part}::{path}"),
            (_, Some(path)) if !path.starts_with("super") => format!("{parent}::{path}"),
            _ => continue,
        };
        let (base, group) = path.split_once('{').unwrap_or((&path, ""));
        let base = base.replace("::", "/");
        let members = group
            .split([',', '}'])
            .map(|member| member.trim().split("::").next().unwrap());

        for path in members
            .map(|member| format!("{base}{member}"))
            .chain([base.clone()])
        {
            let mut path = path.trim_end_matches('/').to_owned();
            while !modules.contains(&path) && path.contains('/') {
                path.truncate(path.rfind('/').unwrap());
            }
            used.insert(path);
        }
    }

    let is_mutual = |used: &str| MUTUAL.contains(&own) && MUTUAL.contains(&used);
    // A folder's `mod.rs` imports from its files to export them.
    let is_below = |used: &str| used.starts_with(&format!("{own}/"));
    used.retain(|used| {
        modules.contains(used) && used != own && !is_below(used) && !is_mutual(used)
    });
    used
}

#[test]
fn no_files_import_each_other_in_a_circle() {
    let files = product_files("src").into_iter().map(|(name, text)| {
        let name = name
            .trim_start_matches("src/")
            .trim_end_matches(".rs")
            .trim_end_matches("/mod")
            .trim_end_matches("/lib");
        (name.to_owned(), text)
    });

    let files: BTreeMap<String, String> = files.collect();
    let modules: BTreeSet<String> = files.keys().cloned().collect();
    let graph = files
        .iter()
        .map(|(name, text)| (name.clone(), imports(name, text, &modules)))
        .collect();

    assert_acyclic(graph);
}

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
