//! Tests that output fits the terminal width and that invisible characters are escaped.

use std::fs;

use unicode_width::UnicodeWidthStr;

use edgelag_test_support::repository::root;
use edgelag_test_support::scenario_text::SMALL;

use super::width;
use crate::edgelag::{CommandOutput, TestDir};

const PANIC_EXIT_CODE: i32 = 101;

/// Commands that cover listings, errors, and results. `@` marks a bundled scenario. The runs are
/// short because only the text layout matters.
const COMMANDS: [&str; 26] = [
    "list metrics",
    "list presets",
    "list presets nothing-of-this-name",
    "list locations",
    "list locations london",
    "list prices",
    "run preset:dynamo",
    "run nowhere.toml",
    "check @quickstart.toml --set namespace.preferences.cache.edge.tttl=5s",
    "check @quickstart.toml --resolved",
    "check @capacity-plan.toml --resolved",
    "check @two-namespaces.toml --resolved",
    "check @policies-side-by-side.toml",
    "check @trace-replay.toml",
    "run @quickstart.toml -v --trials 2",
    "run @two-namespaces.toml -v --trials 2",
    "run @user-preferences.toml -v --trials 2",
    "run @outage-and-refill.toml -v --trials 2",
    "run @cost-of-ttl.toml -v --trials 1 --set warmup=1s --set duration=10s",
    "run @policies-side-by-side.toml -v --trials 1",
    "run @quorum-or-cache.toml -v --trials 2",
    "run @quickstart.toml",
    "run @capacity-plan-cheapest.toml -v --trials 2 --set warmup=1s --set duration=20s",
    "why @quickstart.toml",
    "why @user-preferences.toml --location London --set duration=400s --trials 4 --set users.reads=200/s",
    "why @quickstart.toml --location Atlantis",
];

fn run(dir: &TestDir, command: &str) -> CommandOutput {
    let scenarios = root().join("scenarios");
    // Copy the scenarios so that printed paths are as short as they would be in a user's project.
    for entry in fs::read_dir(&scenarios).unwrap() {
        let path = entry.unwrap().path();
        if path.is_file() {
            fs::copy(
                &path,
                dir.join(&path.file_name().unwrap().to_string_lossy()),
            )
            .unwrap();
        }
    }

    dir.edgelag(&command.replace('@', ""))
        .env("COLUMNS", "80")
        .run()
}

/// Returns whether `line` exceeds `columns`. Exempts lines with a word too long to wrap, such as a
/// path.
fn is_too_wide(line: &str, columns: usize) -> bool {
    let longest_word = line
        .split_whitespace()
        .map(UnicodeWidthStr::width)
        .max()
        .unwrap_or(0);
    width(line) > columns && longest_word < 60
}

#[test]
#[ignore = "slow"]
fn summaries_fit_100_columns_and_other_output_fits_80() {
    for command in COMMANDS {
        let result = run(&TestDir::empty(), command);
        let stdout = result.stdout();
        let stderr = result.stderr();
        assert_ne!(result.code(), PANIC_EXIT_CODE, "{command}: {stderr}");
        assert!(!stdout.is_empty() || !stderr.is_empty(), "{command}");

        let has_summary = command.starts_with("run") || command.starts_with("why");
        let columns = if has_summary { 100 } else { 80 };
        let mut wide_lines: Vec<&str> = stdout
            .lines()
            .filter(|line| is_too_wide(line, columns))
            .collect();
        wide_lines.extend(stderr.lines().filter(|line| is_too_wide(line, 80)));
        assert!(
            wide_lines.is_empty(),
            "{command}: {} lines, such as\n{}",
            wide_lines.len(),
            wide_lines[..wide_lines.len().min(9)].join("\n")
        );
    }
}

fn max_line_width(dir: &TestDir, args: &str, columns: Option<&str>) -> usize {
    let mut command = dir.edgelag(args);
    if let Some(columns) = columns {
        command = command.env("COLUMNS", columns);
    }
    command
        .run()
        .exits(0)
        .stdout()
        .lines()
        .map(width)
        .max()
        .unwrap()
}

/// Listings wrap to the terminal width. Without a terminal, they stay unwrapped so that tools like
/// `grep` see whole lines.
#[test]
fn output_adapts_to_terminal_width() {
    let dir = TestDir::with_small();

    assert!(max_line_width(&dir, "list metrics", None) > 120);
    assert!((100..=120).contains(&max_line_width(&dir, "list metrics", Some("120"))));
    assert!(max_line_width(&dir, "list metrics", Some("60")) <= 60);
    assert!(max_line_width(&dir, "run small.toml -v", None) <= 100);
}

/// Checks that output escapes a title's right-to-left override and invisible tag character. Control
/// characters aren't tested because the loader rejects them.
#[test]
#[ignore = "slow"]
fn escapes_invisible_characters_in_names() {
    const HIDDEN: &str = "\\u202E \\U000E0041";
    let text = format!("title = \"{HIDDEN}\"\n{SMALL}");
    let labels = format!("{text}[sweep]\n\"title\" = [\"{HIDDEN} a\", \"{HIDDEN} b\"]\n");
    let dir = TestDir::empty()
        .file("s.toml", text)
        .file("labels.toml", labels);

    for command in [
        "check s.toml",
        "check s.toml --resolved",
        "run s.toml -v",
        "run s.toml --format json",
        "run s.toml --format markdown",
        "why s.toml",
        "run s.toml s.toml -v",
        "check labels.toml",
        "run labels.toml -v",
    ] {
        let result = dir.edgelag(command).run();
        let output = result.stdout() + &result.stderr();
        let hidden = output
            .chars()
            .find(|c| (c.is_control() && *c != '\n') || "\u{202e}\u{e0041}".contains(*c));
        assert!(hidden.is_none(), "{command}: {hidden:?} in\n{output}");
    }

    let title = dir.edgelag("check s.toml").run().exits(0).stdout();
    assert!(title.contains(r"\u{202e} \u{e0041}"), "{title}");
}
