//! Rules for the source tree that no lint can check.

mod colors;
mod cycles;

use std::fs;

use edgelag_test_support::repository::{has_extension, root};

/// All files below a folder with these extensions, sorted, as relative paths with their texts.
pub(crate) fn files(folder: &str, extensions: &[&str]) -> Vec<(String, String)> {
    let mut found = Vec::new();
    let mut folders = vec![root().join(folder)];
    while let Some(folder) = folders.pop() {
        let entries = fs::read_dir(&folder);
        for entry in entries.unwrap_or_else(|error| panic!("{}: {error}", folder.display())) {
            let path = entry.unwrap().path();
            if path.ends_with("node_modules") {
                continue;
            }
            let name = path
                .strip_prefix(root())
                .unwrap()
                .to_string_lossy()
                .into_owned();
            if path.is_dir() {
                folders.push(path);
            } else if extensions.iter().any(|wanted| has_extension(&name, wanted)) {
                found.push((name, fs::read_to_string(&path).unwrap()));
            }
        }
    }

    found.sort();
    found
}

/// The Rust files below a folder, without integration tests.
fn product_files(folder: &str) -> Vec<(String, String)> {
    let mut found = files(folder, &["rs"]);
    found.retain(|(name, _)| !name.contains("/tests/it/"));
    found
}

/// Guards against tests that pass because they find no files.
#[test]
fn source_files_are_found() {
    for (folder, extension) in [
        ("src", "rs"),
        ("src/model", "rs"),
        ("tests", "rs"),
        ("scenarios", "toml"),
    ] {
        assert!(
            !files(folder, &[extension]).is_empty(),
            "nothing in {folder}"
        );
    }
}

/// Fails if there are violations, and lists them.
#[track_caller]
fn assert_none(wrong: impl IntoIterator<Item = String>) {
    let wrong: Vec<String> = wrong.into_iter().collect();
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

/// The part of a source file before its unit tests.
fn without_tests(text: &str) -> &str {
    text.find("#[cfg(test)]\nmod tests {")
        .map_or(text, |at| &text[..at])
}

/// Lines without comments, numbered from 1.
fn code(text: &str) -> impl Iterator<Item = (usize, &str)> {
    text.lines()
        .enumerate()
        .map(|(at, line)| (at + 1, line))
        .filter(|(_, line)| !line.trim().starts_with("//"))
}

/// The modules after `prefix` in a line, such as `base` in `crate::base::Time`. Does not find those
/// in `use crate::{a, b}`.
fn modules_after<'t>(line: &'t str, prefix: &str) -> Vec<&'t str> {
    let end = |rest: &str| {
        rest.find(|c: char| !c.is_alphanumeric() && c != '_')
            .unwrap_or(rest.len())
    };
    line.match_indices(prefix)
        .map(|(at, _)| &line[at + prefix.len()..])
        .map(|rest| &rest[..end(rest)])
        .filter(|module| !module.is_empty())
        .collect()
}

/// Parts of the model do not depend on each other. `case` combines them, clients and quorums share
/// `hedge_delay`, and cache tiers have the service times of a `station`.
#[test]
fn parts_of_the_model_are_independent() {
    let mut wrong = Vec::new();
    for (name, text) in product_files("src/model") {
        let part = name
            .trim_start_matches("src/model/")
            .trim_end_matches(".rs")
            .split('/')
            .next()
            .unwrap();

        for (number, line) in code(&text) {
            for used in modules_after(line, "crate::") {
                let is_shared = used == "hedge_delay" || (part == "cache" && used == "station");
                if used != part && part != "case" && !is_shared {
                    wrong.push(format!("{name}:{number}: `{part}` knows `{used}`"));
                }
            }
        }
    }

    assert_none(wrong);
}

#[test]
fn the_store_of_serve_knows_nothing_of_http() {
    const WORDS: [&str; 4] = ["hyper", "http::", "http_body", "tokio::net"];
    const PROTOCOLS: [&str; 5] = ["http", "workers_kv", "control", "connections", "lib"];

    let mut wrong = Vec::new();
    for (name, text) in product_files("src/serve") {
        let module = name.trim_start_matches("src/serve/");
        if PROTOCOLS
            .iter()
            .any(|protocol| module.starts_with(protocol))
        {
            continue;
        }

        for (number, line) in code(&text) {
            if WORDS.iter().any(|word| line.contains(word)) {
                wrong.push(format!("{name}:{number}: {}", line.trim()));
            }
        }
    }
    assert_none(wrong);
}

/// Observers get a shared reference to the world and must not change it, so interior mutability is
/// forbidden.
#[test]
fn the_simulation_has_no_interior_mutability() {
    const WAYS: [&str; 3] = ["std::cell", "Mutex", "RwLock"];

    let mut wrong = Vec::new();
    for folder in ["src/model", "src/sim"] {
        for (name, text) in product_files(folder) {
            for (number, line) in code(&text) {
                if WAYS.iter().any(|way| line.contains(way)) {
                    wrong.push(format!("{name}:{number}: {}", line.trim()));
                }
            }
        }
    }
    assert_none(wrong);
}

/// All simulated shares must take their number of independent chances from one module. Otherwise
/// one event that affects many operations could count as many independent ones, and bounds would be
/// too narrow. Shares of real measurements are not simulated.
#[test]
fn independent_chances_are_counted_in_one_module() {
    let mut makers_of_shares = Vec::new();
    for (name, text) in product_files("src") {
        if name.starts_with("src/stats") || name.starts_with("src/measure") {
            continue;
        }
        if names_from_stats(&text).any(|used| used == "share" || used == "sampled_share") {
            makers_of_shares.push(name);
        }
    }
    assert_eq!(
        makers_of_shares,
        ["src/experiment/trials/effective_sample.rs"]
    );
}

/// The names that a file takes from the module `stats`, by `stats::name` or by `stats::{a, b}`.
fn names_from_stats(text: &str) -> impl Iterator<Item = &str> {
    let ends_a_name = |letter: char| !letter.is_alphanumeric() && letter != '_';
    text.split("stats::").skip(1).flat_map(move |rest| {
        let end = if rest.starts_with('{') {
            rest.find('}')
        } else {
            rest.find(ends_a_name)
        };
        rest[..end.unwrap_or(rest.len())].split(ends_a_name)
    })
}

#[test]
fn every_file_has_a_module_comment() {
    let mut wrong = Vec::new();
    for (name, text) in [files("src", &["rs"]), files("tests", &["rs"])].concat() {
        if !text.starts_with("//! ") {
            wrong.push(name);
        }
    }
    assert_none(wrong);
}

/// The folders at the top of the repository, but for hidden ones and that of the build.
fn top_folders() -> Vec<String> {
    let mut folders = Vec::new();
    for entry in fs::read_dir(root()).unwrap() {
        let entry = entry.unwrap();
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.path().is_dir() && name != "target" && !name.starts_with('.') {
            folders.push(name);
        }
    }
    folders
}

/// Whether a path in the text begins with this folder, and does not only pass through it.
fn has_path_in(text: &str, folder: &str) -> bool {
    let ends_a_name = |letter: char| letter.is_alphanumeric() || ".-_}".contains(letter);
    text.match_indices(&format!("/{folder}/"))
        .any(|(at, _)| !text[..at].ends_with(ends_a_name))
}

/// Files must not contain absolute paths of one machine.
#[test]
fn no_file_contains_absolute_paths() {
    let kinds = [
        "rs", "toml", "md", "py", "sh", "json", "csv", "html", "yml", "txt",
    ];

    let mut wrong = Vec::new();
    for (name, text) in top_folders()
        .iter()
        .flat_map(|folder| files(folder, &kinds))
    {
        for folder in ["work", "tmp", "home", "root", "Users"] {
            if has_path_in(&text, folder) {
                wrong.push(format!("{name}: /{folder}/"));
            }
        }
    }
    assert_none(wrong);
}

/// Each dependency or group of dependencies has a comment with the reason for it.
#[test]
fn every_dependency_has_a_reason() {
    let manifest = fs::read_to_string(root().join("Cargo.toml")).unwrap();
    let mut section = "";
    let mut has_reason = false;
    let mut wrong = Vec::new();
    for line in manifest.lines() {
        match line {
            "" => has_reason = false,
            header if header.starts_with('[') => {
                section = header;
                has_reason = false;
            }
            comment if comment.starts_with("# ") => has_reason = true,
            // Its reason is in `[workspace.dependencies]`.
            entry if entry.contains("workspace = true") => {}
            entry if section.contains("dependencies") && !has_reason => {
                wrong.push(entry.to_owned());
            }
            _ => {}
        }
    }

    assert_none(wrong);
}

/// Each scenario states its question, the expected result, and the source of its numbers.
#[test]
fn every_scenario_has_a_question() {
    let mut scenarios = files("scenarios", &["toml"]);
    // The texts of lessons are not scenarios.
    scenarios.retain(|(name, _)| !name.ends_with("/lesson.toml"));

    let mut wrong = Vec::new();
    for (name, text) in files("src/scenario/presets", &["toml"]) {
        if !text.contains("# Sources: ") {
            wrong.push(format!("{name}: no `# Sources:`"));
        }
    }
    for (name, text) in scenarios {
        let above = "../".repeat(
            name.strip_prefix("scenarios/")
                .map_or(0, |name| name.matches('/').count()),
        );
        if !text.starts_with(&format!("#:schema {above}scenario.schema.json\n")) {
            wrong.push(format!("{name}: the first line names no schema"));
        }

        let head: Vec<&str> = text
            .lines()
            .take_while(|line| line.starts_with('#'))
            .collect();
        for part in ["# Question: ", "# Expectation: ", "# Numbers: "] {
            if !head.iter().any(|line| line.starts_with(part)) {
                wrong.push(format!("{name}: no `{}`", part.trim()));
            }
        }
    }

    assert_none(wrong);
}
