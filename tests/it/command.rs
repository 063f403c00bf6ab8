//! Tests the CLI's exit codes, standard streams, and results directory.

mod namespaces;
mod new_scenario;
mod options;
mod replacing;
mod results;
mod resuming;
mod signals;
mod tables;

use std::fs;
use std::io::Cursor;
use std::process::Command;

use serde_json::Value;
use snapbox::str;

use edgelag_model::case::METRICS;
use edgelag_test_support::repository::root;
use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, stored};

use crate::edgelag::TestDir;

/// Commands that succeed without warnings print their results to stdout and nothing to stderr.
#[test]
#[ignore = "slow"]
fn successful_commands_print_results_only() {
    let dir = TestDir::with_small();
    for args in [
        "run small.toml",
        "check small.toml",
        "new",
        "list presets",
        "list presets workers-kv",
        "generate schema",
        "generate completions bash",
        "generate completions zsh",
        "generate completions fish",
        "generate man",
        "--help",
        "run --help",
        "run small.toml small.toml",
        "run --help",
        "run --help",
        "report --help",
        "run --help",
        "--version",
    ] {
        let output = dir.edgelag(args).run().exits(0).no_stderr();
        assert!(!output.stdout().is_empty(), "{args}");
    }
}

#[test]
fn no_arguments_prints_usage_to_stderr() {
    let dir = TestDir::empty();
    dir.edgelag("")
        .run()
        .exits(2)
        .no_stdout()
        .stderr_eq(str![[r#"
Simulate latency and stale reads in geo-replicated key-value stores

Usage: edgelag [OPTIONS] <COMMAND>

Simulate:
  new        Create a starter scenario
  check      Validate a scenario and show what it would run
  run        Run a scenario, compare systems, and check thresholds
  why        Explain a stale read and compare fixes
  report     Merge shards or saved trials, or rebuild the HTML report

Measure a real store:
  probe      Measure staleness in a real store
  calibrate  Derive scenario settings from logs and benchmarks
  validate   Compare a scenario's predictions with your measurements

Test your code:
  serve      Serve the simulated store to Workers, wrangler and tests
  history    Export a trial's operations

Learn and look up:
  play       Start the game, lessons, and playground for your browser
  list       List the built-in presets, prices, locations, or metrics
  generate   Print a JSON Schema, shell completions or manual pages

Options:
      --color <WHEN>  When to color the output [default: auto] [possible values: auto, always,
                      never]
  -h, --help          Print help
  -V, --version       Print version

Start with `edgelag new my.toml`, then `edgelag run my.toml`.

"#]]);
}

#[test]
fn invalid_arguments_have_exit_code_2() {
    let dir = TestDir::with_small();

    let mut messages = Transcript::default();
    for args in [
        "run small.toml --seed 1 --seed 2",
        "run",
        "run small.toml --threads 0",
        "run small.toml --frmat json",
        "run small.toml -q -v",
        "chek small.toml",
        "run small.toml --seed -1",
        "run small.toml --seed 9223372036854775808",
        "run small.toml --trials 1.5",
        "generate completions tcl",
        "list presets worker-kv",
        "run preset:worker-kv",
        "check nope.toml",
        "check .",
    ] {
        dir.edgelag(args)
            .run()
            .exits(2)
            .no_stdout()
            .add_stderr_to(&mut messages, args);
    }

    messages.assert_eq(stored("command/invalid_arguments_have_exit_code_2"));

    assert_eq!(
        dir.file_names("."),
        ["small.toml"],
        "mistakes leave nothing behind"
    );
}

/// Invalid UTF-8 is allowed in paths. In any other argument, it must produce an error rather than a
/// panic.
#[cfg(target_os = "linux")]
#[test]
fn non_utf8_arguments_do_not_panic() {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt;
    let non_utf8 = OsStr::from_bytes(b"\xff.toml");
    let dir = TestDir::with_small();
    dir.edgelag("check")
        .arg(non_utf8)
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: cannot read the scenario �.toml: No such file or directory (os error 2)

"#]]);
    fs::write(dir.join(".").join(non_utf8), SMALL).unwrap();
    dir.edgelag("run").arg(non_utf8).run().exits(0);
    dir.edgelag("run small.toml --set")
        .arg(non_utf8)
        .run()
        .exits(2);
    dir.edgelag("run small.toml --seed")
        .arg(non_utf8)
        .run()
        .exits(2);
    dir.edgelag("").arg(non_utf8).run().exits(2);
}

/// Guards against terminal escape injection through echoed arguments.
#[test]
fn control_characters_in_arguments_are_escaped() {
    let dir = TestDir::with_small();
    for args in [
        "check",
        "list presets",
        "run small.toml --set",
        "run small.toml -o",
    ] {
        let output = dir
            .edgelag(args)
            .arg("\u{1b}]0;pwn\u{7}/x")
            .arg("--color=always")
            .run();
        assert!(!output.stderr().contains('\u{7}'), "{args}: {output:?}");
        assert!(!output.stdout().contains('\u{7}'), "{args}: {output:?}");
    }
}

/// Redirecting stdout to `/dev/full` simulates a full disk.
#[cfg(target_os = "linux")]
#[test]
fn stdout_write_error_fails_command() {
    let dir = TestDir::with_small();
    for args in [
        "run small.toml",
        "check small.toml",
        "generate schema",
        "generate man",
        "--help",
        "generate completions bash",
        "new",
    ] {
        let full = fs::OpenOptions::new()
            .write(true)
            .open("/dev/full")
            .unwrap();
        dir.edgelag(args).stdout_to(full).run().exits(4);
    }

    assert!(
        dir.file_names("results/small")
            .contains(&"run.json".to_owned()),
        "the folder is complete"
    );
}

/// Commands must succeed even if a reader such as `head` closes the pipe early.
#[test]
fn broken_pipe_is_ignored() {
    let dir = TestDir::with_small();
    for args in [
        "generate schema",
        "generate man",
        "--help",
        "run small.toml",
        "list presets",
        "generate completions zsh",
    ] {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        dir.edgelag(args).stdout_to(writer).run().exits(0);
    }
}

/// A run must write all its result files even with stdin, stdout, and stderr closed.
#[test]
fn closed_streams_do_not_affect_files() {
    let dir = TestDir::with_small();
    let script = format!(
        "exec {} run small.toml <&- >&- 2>&-",
        env!("CARGO_BIN_EXE_edgelag")
    );
    let status = Command::new("sh")
        .arg("-c")
        .arg(script)
        .current_dir(dir.join("."))
        .status()
        .unwrap();
    assert_eq!(status.code(), Some(0));
    assert_complete(&dir, "results/small");
}

/// Asserts that the results directory `out` contains exactly its manifest and the files listed
/// there. Returns the manifest.
#[track_caller]
fn assert_complete(dir: &TestDir, out: &str) -> Value {
    let manifest = dir.json(&format!("{out}/run.json"));
    let files = manifest["files"].as_array().unwrap().iter();
    let mut files: Vec<String> = files
        .map(|name| name.as_str().unwrap().to_owned())
        .collect();
    files.push("run.json".to_owned());
    files.sort();
    assert_eq!(dir.file_names(out), files);
    manifest
}

/// A scenario with several cases and namespaces, so that trials from different cases run
/// concurrently.
const BUSY: &str = r#"seed = 3
trials = 3
warmup = "1s"
duration = "11s"
[locations]
edges = ["FRA", "SIN", "GRU"]
[namespace.kv]
keys = { count = 20, popularity.zipf = 0.99 }
replicas = ["FRA", "IAD", "SIN"]
replication.quorum = { r = 1, w = 2 }
cache.edge = { ttl = "2s" }
[namespace.log]
keys.count = 5
replicas = ["IAD", "SIN"]
replication.primary-backup = { primary = "IAD" }
[client.a]
at = "edges"
per_location = true
namespace = "kv"
arrivals.poisson = "40/s"
mix = { read = 0.9, update = 0.1 }
[client.b]
at = "FRA"
namespace = "log"
arrivals.poisson = "20/s"
mix = { read = 0.8, write = 0.2 }
[sweep]
"namespace.kv.replication.quorum.r" = [1, 2]
"namespace.kv.cache.edge.ttl" = ["1s", "3s"]
"#;

/// Results must be byte-identical across thread counts, locales, time zones, and other environment
/// settings.
#[test]
#[ignore = "slow"]
fn results_do_not_depend_on_threads_or_environment() {
    let dir = TestDir::empty().file("busy.toml", BUSY);
    let run = "run busy.toml --png";
    dir.edgelag(&format!("{run} --threads 1 -o one"))
        .run()
        .exits(0);

    let baseline = dir.results("one");
    for threads in [2, 8] {
        dir.edgelag(&format!("{run} --threads {threads} -o many"))
            .run()
            .exits(0);
        assert_same(&dir.results("many"), &baseline);
    }

    let command = dir
        .edgelag(&format!("{run} -o many -q"))
        .env("LANG", "de_DE.UTF-8");
    let command = command
        .env("LC_ALL", "de_DE.UTF-8")
        .env("TZ", "Asia/Kathmandu")
        .env("CI", "1");
    command
        .env("SOURCE_DATE_EPOCH", "0")
        .env("HOME", "/")
        .run()
        .exits(0);
    assert_same(&dir.results("many"), &baseline);
}

/// Chart titles must render even though the binary links no font discovery library.
#[test]
#[ignore = "slow"]
fn png_charts_are_valid_and_need_no_system_fonts() {
    const WIDTH: usize = 3 * 472;
    const TITLE_HEIGHT: usize = 3 * 40;

    let packages = fs::read_to_string(root().join("Cargo.lock")).unwrap();
    for font_crate in ["font-kit", "fontconfig", "fontdb"] {
        assert!(!packages.contains(font_crate), "{font_crate}");
    }

    let dir = TestDir::with_small();
    dir.edgelag("run small.toml --png -o out").run().exits(0);
    let names = dir.file_names("out");
    assert!(names.contains(&"latency.svg".to_owned()), "{names:?}");

    for chart in names.iter().filter_map(|name| name.strip_suffix(".svg")) {
        let file = Cursor::new(dir.bytes(&format!("out/{chart}.png")));
        let mut reader = png::Decoder::new(file).read_info().unwrap();
        let mut pixels = vec![0; reader.output_buffer_size().unwrap()];
        let frame = reader.next_frame(&mut pixels).unwrap();
        assert!(frame.width as usize >= WIDTH, "{chart}");

        let title = &pixels[..TITLE_HEIGHT * frame.line_size];
        let dark = title.iter().filter(|&&channel| channel < 128).count();
        assert!((1000..title.len() / 4).contains(&dark), "{chart}: {dark}");
    }

    // A finished run gets the same pictures afterward.
    dir.edgelag("run small.toml -o later").run().exits(0);
    dir.edgelag("report later --png").run().exits(0);
    assert_eq!(dir.file_names("later"), names);
    assert_eq!(dir.bytes("later/latency.png"), dir.bytes("out/latency.png"));
}

#[track_caller]
fn assert_same(a: &[(String, Vec<u8>)], b: &[(String, Vec<u8>)]) {
    for ((name, bytes), (other, expected)) in a.iter().zip(b) {
        assert_eq!(name, other);
        assert!(bytes == expected, "{name} differs");
    }
    assert_eq!(a.len(), b.len());
}

fn summary_with(dir: &TestDir, seed: &str) -> String {
    dir.edgelag(&format!("run small.toml -q -o out {seed}"))
        .run()
        .exits(0)
        .no_stdout();
    dir.text("out/summary.csv")
}

#[test]
#[ignore = "slow"]
fn results_depend_on_seed() {
    let dir = TestDir::with_small();
    let baseline = summary_with(&dir, "--seed 7");
    assert_eq!(
        baseline,
        summary_with(&dir, ""),
        "7 is the seed of the file"
    );
    assert_eq!(baseline, summary_with(&dir, "--set seed=7"));
    assert_ne!(baseline, summary_with(&dir, "--seed 8"));

    let max_seed = "--seed 9223372036854775807";
    assert_ne!(baseline, summary_with(&dir, max_seed));
}

/// `check` prints the seed, and `run` includes it in the report's reproduction command.
#[test]
fn seed_is_printed_or_recorded() {
    let dir = TestDir::with_small();
    let stdout = dir
        .edgelag("check small.toml --seed 4711")
        .run()
        .exits(0)
        .stdout();
    assert!(stdout.contains("seed 4711 · "), "{stdout}");

    dir.edgelag("run small.toml --seed 4711").run().exits(0);
    assert!(
        dir.text("results/small/report.html")
            .contains("--seed 4711")
    );
    assert_eq!(
        dir.edgelag("run small.toml --seed 4711 -q")
            .run()
            .exits(0)
            .stdout(),
        ""
    );
}

/// Piped diagnostics are uncolored unless the user forces color.
#[test]
fn color_respects_flag_and_environment() {
    let dir = TestDir::with_small();
    let colored = |args: &str, name: &str, value: &str| {
        let run = dir
            .edgelag(&format!("check small.toml --set x=1 {args}"))
            .env(name, value);
        run.run().exits(2).stderr().contains('\u{1b}')
    };
    assert!(!colored("", "TERM", "xterm"));
    assert!(colored("--color always", "TERM", "xterm"));
    assert!(colored("", "CLICOLOR_FORCE", "1"));
    assert!(!colored("", "NO_COLOR", "1"));
    assert!(!colored("--color never", "CLICOLOR_FORCE", "1"));
}

#[test]
fn json_output_contains_only_json() {
    let dir = TestDir::with_small();
    let output = dir
        .edgelag("run small.toml --format json")
        .run()
        .exits(0)
        .no_stderr();
    let results = output.json();
    let estimates = results["estimates"].as_array().unwrap();
    let rows = dir.text("results/small/summary.csv").lines().count() - 1;

    assert_eq!(
        estimates.len(),
        rows,
        "the same estimates as in summary.csv"
    );

    let stale = estimates
        .iter()
        .find(|row| row["metric"] == "stale_rate" && row["location"] == "*");
    assert!((0.0..=1.0).contains(&stale.unwrap()["value"].as_f64().unwrap()));

    let schema = dir.edgelag("generate schema").run().exits(0).stdout();
    let schema: Value = serde_json::from_str(&schema).expect("it is JSON");
    assert!(schema["properties"]["duration"].is_object());
}

/// Checks that the help text's getting-started steps work.
#[test]
fn new_scenario_checks_and_runs() {
    let dir = TestDir::empty();
    dir.edgelag("new my.toml")
        .run()
        .exits(0)
        .no_stdout()
        .stderr_eq(str![[r#"
created my.toml; run it with: edgelag run my.toml
created scenario.schema.json, the JSON Schema for editor support

"#]]);

    let text = dir.text("my.toml");
    assert_eq!(dir.edgelag("new").run().exits(0).stdout(), text);
    dir.edgelag("check my.toml").run().exits(0).no_stderr();
    dir.edgelag("run my.toml").run().exits(0).no_stderr();
    assert_complete(&dir, "results/my");

    dir.edgelag("new my.toml --on dynamo-quorum")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: my.toml already exists
  = help: write to another path, move the file, or replace it with --force

"#]]);

    assert_eq!(dir.text("my.toml"), text, "nothing is overwritten");
    dir.edgelag("new missing/my.toml").run().exits(0);
    assert_eq!(dir.text("missing/my.toml"), text);

    dir.edgelag("new my.toml/my.toml")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: writing my.toml/my.toml: Not a directory (os error 20)

"#]]);
    dir.edgelag("new other.toml --on dynamo-quorum")
        .run()
        .exits(0);
    dir.edgelag("check other.toml").run().exits(0);
}

#[test]
fn reads_scenario_from_stdin() {
    let dir = TestDir::empty();
    dir.edgelag("run -")
        .stdin(SMALL.as_bytes())
        .run()
        .exits(0)
        .no_stderr();
    assert_complete(&dir, "results/stdin");

    dir.edgelag("check -")
        .stdin(b"")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: the scenario is empty
--> -
 = help: run `edgelag new` to create one

"#]]);
}

#[test]
#[ignore = "slow"]
fn all_included_scenarios_pass_check() {
    let dir = TestDir::empty();
    let listing = dir.edgelag("list presets").run().exits(0).stdout();
    let presets: Vec<&str> = listing
        .lines()
        .take_while(|line| !line.is_empty())
        .collect();
    assert!(presets.len() >= 3);

    for line in presets {
        let name = line.split_whitespace().next().unwrap();
        dir.edgelag(&format!("check preset:{name}"))
            .run()
            .exits(0)
            .no_stderr();

        let text = dir
            .edgelag(&format!("list presets {name}"))
            .run()
            .exits(0)
            .stdout();
        fs::write(dir.join("mine.toml"), text).unwrap();
        dir.edgelag(&format!("check preset:{name} --on mine.toml"))
            .run()
            .exits(0)
            .no_stderr();
    }

    let mut files = 0;
    let dirs = [scenarios_dir(), scenarios_dir().join("bench")];
    for entry in dirs.iter().flat_map(|dir| fs::read_dir(dir).unwrap()) {
        let path = entry.unwrap().path();
        if path
            .extension()
            .is_some_and(|extension| extension == "toml")
        {
            let output = dir.edgelag("check").arg(&path).run().exits(0);
            // Benchmarks run a single trial, so they warn about missing confidence intervals.
            let expected = if output.stdout().contains("\n1 trial ") {
                "warning: one trial gives no confidence intervals; set `trials` to 2 or more\n"
            } else {
                ""
            };
            if path.ends_with("retry-storm.toml") {
                // This scenario is overloaded on purpose.
                assert!(
                    output
                        .stderr()
                        .starts_with("warning: offered load exceeds capacity"),
                    "{path:?}"
                );
            } else {
                let stderr = output.stderr();
                let titles: String = stderr
                    .split_inclusive('\n')
                    .filter(|line| line.starts_with(char::is_alphabetic))
                    .collect();
                assert_eq!(titles, expected, "{path:?}");
            }
            files += 1;
        }
    }

    assert!(files > 0);
}

fn scenarios_dir() -> std::path::PathBuf {
    root().join("scenarios")
}

#[test]
fn list_metrics_describes_every_metric() {
    let listing = TestDir::empty()
        .edgelag("list metrics")
        .run()
        .exits(0)
        .stdout();
    for metric in METRICS {
        let describes_metric =
            |line: &str| line.starts_with(metric.name) && line.contains(metric.meaning);
        assert!(
            listing.lines().any(describes_metric),
            "{} is not in {listing}",
            metric.name
        );
    }
}

/// The expected count is 2 locations × 20 operations/s × 22 s × 4 trials = 3,520.
#[test]
fn check_prints_offered_load_and_operation_count() {
    TestDir::with_small()
        .edgelag("check small.toml --set start=cold")
        .run()
        .exits(0)
        .stdout_eq(str![[r#"
small: valid
seed 7 · 1 case · 3 locations · 40 operations/s in total
4 trials of 22 s · about 3,520 operations to simulate

"#]]);
}
