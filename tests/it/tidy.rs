//! Enforces source tree conventions that lints can't express.

mod colors;
mod cycles;

use std::fs;

use edgelag_test_support::repository::{has_extension, root};

/// Recursively reads the files under `dir` that have one of `extensions`. Returns sorted (path,
/// contents) pairs, with paths relative to the repository root.
pub(crate) fn files(dir: &str, extensions: &[&str]) -> Vec<(String, String)> {
    let mut sources = Vec::new();
    let mut dirs = vec![root().join(dir)];
    while let Some(dir) = dirs.pop() {
        let entries = fs::read_dir(&dir);
        for entry in entries.unwrap_or_else(|error| panic!("{}: {error}", dir.display())) {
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
                dirs.push(path);
            } else if extensions
                .iter()
                .any(|extension| has_extension(&name, extension))
            {
                sources.push((name, fs::read_to_string(&path).unwrap()));
            }
        }
    }

    sources.sort();
    sources
}

/// Reads the Rust files under `dir`, excluding integration tests.
fn production_files(dir: &str) -> Vec<(String, String)> {
    let mut sources = files(dir, &["rs"]);
    sources.retain(|(name, _)| !name.contains("/tests/it/"));
    sources
}

/// Keeps the other tests from passing vacuously on an empty file list.
#[test]
fn source_files_are_found() {
    for (dir, extension) in [
        ("src", "rs"),
        ("src/model", "rs"),
        ("tests", "rs"),
        ("scenarios", "toml"),
    ] {
        assert!(!files(dir, &[extension]).is_empty(), "nothing in {dir}");
    }
}

/// Panics with the list of violations, if there are any.
#[track_caller]
fn assert_no_violations(violations: impl IntoIterator<Item = String>) {
    let violations: Vec<String> = violations.into_iter().collect();
    assert!(violations.is_empty(), "\n{}", violations.join("\n"));
}

/// Truncates a source file at its unit test module.
fn without_tests(text: &str) -> &str {
    text.find("#[cfg(test)]\nmod tests {")
        .map_or(text, |offset| &text[..offset])
}

/// Yields each non-comment line with its 1-based line number.
fn code_lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    text.lines()
        .enumerate()
        .map(|(index, line)| (index + 1, line))
        .filter(|(_, line)| !line.trim().starts_with("//"))
}

/// Returns the module name after each occurrence of `prefix`, such as `base` in
/// `crate::base::Time`. Grouped imports like `use crate::{a, b}` aren't detected.
fn modules_after<'t>(line: &'t str, prefix: &str) -> Vec<&'t str> {
    let end = |rest: &str| {
        rest.find(|c: char| !c.is_alphanumeric() && c != '_')
            .unwrap_or(rest.len())
    };
    line.match_indices(prefix)
        .map(|(offset, _)| &line[offset + prefix.len()..])
        .map(|rest| &rest[..end(rest)])
        .filter(|module| !module.is_empty())
        .collect()
}

/// Model modules must not import each other, with three exceptions: `case` may import any module,
/// any module may import `hedge_delay` (shared by clients and quorums), and `cache` may import
/// `station` for its service times.
#[test]
fn model_modules_are_independent() {
    let mut violations = Vec::new();
    for (name, text) in production_files("src/model") {
        let module = name
            .trim_start_matches("src/model/")
            .trim_end_matches(".rs")
            .split('/')
            .next()
            .unwrap();

        for (number, line) in code_lines(&text) {
            for dependency in modules_after(line, "crate::") {
                let is_shared =
                    dependency == "hedge_delay" || (module == "cache" && dependency == "station");
                if dependency != module && module != "case" && !is_shared {
                    violations.push(format!("{name}:{number}: `{module}` knows `{dependency}`"));
                }
            }
        }
    }

    assert_no_violations(violations);
}

#[test]
fn serve_store_is_independent_of_http() {
    const HTTP_PATTERNS: [&str; 4] = ["hyper", "http::", "http_body", "tokio::net"];
    const PROTOCOL_MODULES: [&str; 5] = ["http", "workers_kv", "control", "connections", "lib"];

    let mut violations = Vec::new();
    for (name, text) in production_files("src/serve") {
        let module = name.trim_start_matches("src/serve/");
        if PROTOCOL_MODULES
            .iter()
            .any(|protocol| module.starts_with(protocol))
        {
            continue;
        }

        for (number, line) in code_lines(&text) {
            if HTTP_PATTERNS.iter().any(|pattern| line.contains(pattern)) {
                violations.push(format!("{name}:{number}: {}", line.trim()));
            }
        }
    }
    assert_no_violations(violations);
}

/// Observers must not modify the simulation state. Handing them a shared reference enforces that
/// only if nothing uses interior mutability.
#[test]
fn simulation_has_no_interior_mutability() {
    const PATTERNS: [&str; 3] = ["std::cell", "Mutex", "RwLock"];

    let mut violations = Vec::new();
    for dir in ["src/model", "src/sim"] {
        for (name, text) in production_files(dir) {
            for (number, line) in code_lines(&text) {
                if PATTERNS.iter().any(|pattern| line.contains(pattern)) {
                    violations.push(format!("{name}:{number}: {}", line.trim()));
                }
            }
        }
    }
    assert_no_violations(violations);
}

/// Every simulated proportion must get its effective sample size from the same module. Otherwise,
/// operations correlated by a single event could count as independent samples and make confidence
/// intervals too narrow. Real measurements are exempt.
#[test]
fn effective_sample_size_is_computed_in_one_module() {
    let mut callers = Vec::new();
    for (name, text) in production_files("src") {
        if name.starts_with("src/stats") || name.starts_with("src/measure") {
            continue;
        }
        if stats_imports(&text)
            .any(|item| item == "fraction_with_interval" || item == "estimate_fraction")
        {
            callers.push(name);
        }
    }
    assert_eq!(callers, ["src/experiment/trials/effective_sample.rs"]);
}

/// Yields the `stats` items that `text` references, as either `stats::name` or `stats::{a, b}`.
fn stats_imports(text: &str) -> impl Iterator<Item = &str> {
    let is_delimiter = |c: char| !c.is_alphanumeric() && c != '_';
    text.split("stats::").skip(1).flat_map(move |rest| {
        let end = if rest.starts_with('{') {
            rest.find('}')
        } else {
            rest.find(is_delimiter)
        };
        rest[..end.unwrap_or(rest.len())].split(is_delimiter)
    })
}

#[test]
fn every_file_has_module_comment() {
    let mut violations = Vec::new();
    for (name, text) in [files("src", &["rs"]), files("tests", &["rs"])].concat() {
        if !text.starts_with("//! ") {
            violations.push(name);
        }
    }
    assert_no_violations(violations);
}

/// Lists the repository's top-level directories, excluding `target` and hidden ones.
fn top_level_dirs() -> Vec<String> {
    let mut dirs = Vec::new();
    for entry in fs::read_dir(root()).unwrap() {
        let entry = entry.unwrap();
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.path().is_dir() && name != "target" && !name.starts_with('.') {
            dirs.push(name);
        }
    }
    dirs
}

/// Returns whether `text` contains an absolute path whose first component is `dir`.
fn has_absolute_path_in(text: &str, dir: &str) -> bool {
    let is_path_char = |c: char| c.is_alphanumeric() || ".-_}".contains(c);
    text.match_indices(&format!("/{dir}/"))
        .any(|(offset, _)| !text[..offset].ends_with(is_path_char))
}

/// Catches machine-specific paths that leak into the repository.
#[test]
fn no_file_contains_absolute_paths() {
    let extensions = [
        "rs", "toml", "md", "py", "sh", "json", "csv", "html", "yml", "txt",
    ];

    let mut violations = Vec::new();
    for (name, text) in top_level_dirs()
        .iter()
        .flat_map(|dir| files(dir, &extensions))
    {
        for dir in ["work", "tmp", "home", "root", "Users"] {
            if has_absolute_path_in(&text, dir) {
                violations.push(format!("{name}: /{dir}/"));
            }
        }
    }
    assert_no_violations(violations);
}

/// Each dependency or dependency group in the root `Cargo.toml` needs a comment that justifies it.
#[test]
fn every_dependency_is_justified() {
    let manifest = fs::read_to_string(root().join("Cargo.toml")).unwrap();
    let mut section = "";
    let mut has_reason = false;
    let mut violations = Vec::new();
    for line in manifest.lines() {
        match line {
            "" => has_reason = false,
            header if header.starts_with('[') => {
                section = header;
                has_reason = false;
            }
            comment if comment.starts_with("# ") => has_reason = true,
            // Inherited dependencies are justified in `[workspace.dependencies]`.
            entry if entry.contains("workspace = true") => {}
            entry if section.contains("dependencies") && !has_reason => {
                violations.push(entry.to_owned());
            }
            _ => {}
        }
    }

    assert_no_violations(violations);
}

/// A scenario's header must state the question it answers, the expected result, and where its
/// numbers come from.
#[test]
fn every_scenario_has_header() {
    let mut scenarios = files("scenarios", &["toml"]);
    scenarios.extend(files("src/teach/lessons", &["toml"]));
    // `lesson.toml` files hold lesson text, not scenarios.
    scenarios.retain(|(name, _)| !name.ends_with("/lesson.toml"));

    let mut violations = Vec::new();
    for (name, text) in files("src/scenario/presets", &["toml"]) {
        if !text.contains("# Sources: ") {
            violations.push(format!("{name}: no `# Sources:`"));
        }
    }
    for (name, text) in scenarios {
        let schema = text
            .lines()
            .next()
            .and_then(|line| line.strip_prefix("#:schema "));
        if !schema.is_some_and(|schema| root().join(&name).with_file_name(schema).exists()) {
            violations.push(format!("{name}: the first line names no schema"));
        }

        let header: Vec<&str> = text
            .lines()
            .take_while(|line| line.starts_with('#'))
            .collect();
        for part in ["# Question: ", "# Expectation: ", "# Numbers: "] {
            if !header.iter().any(|line| line.starts_with(part)) {
                violations.push(format!("{name}: no `{}`", part.trim()));
            }
        }
    }

    assert_no_violations(violations);
}
