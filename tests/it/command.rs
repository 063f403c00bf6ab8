//! The command line: exit codes, streams and the results folder.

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

use crate::edgelag::Folder;

/// Results go to standard output and messages to standard error, for every command.
#[test]
#[ignore = "slow"]
fn successful_commands_print_results_only() {
    let folder = Folder::with_small();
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
        let ran = folder.edgelag(args).run().exits(0).says_nothing();
        assert!(!ran.stdout().is_empty(), "{args}");
    }
}

/// Usage on standard error, exit code 2.
#[test]
fn no_arguments_give_the_usage() {
    let folder = Folder::empty();
    folder
        .edgelag("")
        .run()
        .exits(2)
        .prints_nothing()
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
  history    Export the operations of one trial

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
    let folder = Folder::with_small();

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
        folder
            .edgelag(args)
            .run()
            .exits(2)
            .prints_nothing()
            .add_stderr_to(&mut messages, args);
    }

    messages.assert_eq(stored("command/invalid_arguments_have_exit_code_2"));

    assert_eq!(
        folder.names("."),
        ["small.toml"],
        "mistakes leave nothing behind"
    );
}

/// A path may contain bytes that are not UTF-8. Elsewhere such bytes are an error, not a
/// panic.
#[cfg(target_os = "linux")]
#[test]
fn arguments_that_are_not_utf8_cause_no_panic() {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt;
    let odd = OsStr::from_bytes(b"\xff.toml");
    let folder = Folder::with_small();
    folder
        .edgelag("check")
        .arg(odd)
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: cannot read the scenario �.toml: No such file or directory (os error 2)

"#]]);
    fs::write(folder.at(".").join(odd), SMALL).unwrap();
    folder.edgelag("run").arg(odd).run().exits(0);
    folder
        .edgelag("run small.toml --set")
        .arg(odd)
        .run()
        .exits(2);
    folder
        .edgelag("run small.toml --seed")
        .arg(odd)
        .run()
        .exits(2);
    folder.edgelag("").arg(odd).run().exits(2);
}

/// Control characters are shown as escapes.
#[test]
fn control_characters_in_arguments_are_escaped() {
    let folder = Folder::with_small();
    for args in [
        "check",
        "list presets",
        "run small.toml --set",
        "run small.toml -o",
    ] {
        let ran = folder
            .edgelag(args)
            .arg("\u{1b}]0;pwn\u{7}/x")
            .arg("--color=always")
            .run();
        assert!(!ran.stderr().contains('\u{7}'), "{args}: {ran:?}");
        assert!(!ran.stdout().contains('\u{7}'), "{args}: {ran:?}");
    }
}

/// A full disk behind standard output is reported as an error.
#[cfg(target_os = "linux")]
#[test]
fn a_full_standard_output_is_a_failure() {
    let folder = Folder::with_small();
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
        folder.edgelag(args).stdout_to(full).run().exits(4);
    }

    assert!(
        folder
            .names("results/small")
            .contains(&"run.json".to_owned()),
        "the folder is complete"
    );
}

/// A reader that closes the pipe early, such as `head`, is not an error.
#[test]
fn a_broken_pipe_is_no_failure() {
    let folder = Folder::with_small();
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
        folder.edgelag(args).stdout_to(writer).run().exits(0);
    }
}

/// Files are complete even if all standard streams are closed.
#[test]
fn closed_streams_do_not_affect_files() {
    let folder = Folder::with_small();
    let script = format!(
        "exec {} run small.toml <&- >&- 2>&-",
        env!("CARGO_BIN_EXE_edgelag")
    );
    let status = Command::new("sh")
        .arg("-c")
        .arg(script)
        .current_dir(folder.at("."))
        .status()
        .unwrap();
    assert_eq!(status.code(), Some(0));
    assert_complete(&folder, "results/small");
}

/// A complete results folder: exactly the files that its manifest lists.
#[track_caller]
fn assert_complete(folder: &Folder, out: &str) -> Value {
    let manifest = folder.json(&format!("{out}/run.json"));
    let files = manifest["files"].as_array().unwrap().iter();
    let mut files: Vec<String> = files
        .map(|name| name.as_str().unwrap().to_owned())
        .collect();
    files.push("run.json".to_owned());
    files.sort();
    assert_eq!(folder.names(out), files);
    manifest
}

/// Several cases and namespaces, so that threads run trials of different cases concurrently.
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

/// Results do not depend on the machine: not on threads, and not on the language, time zone or
/// other environment variables.
#[test]
fn results_do_not_depend_on_threads_or_environment() {
    let folder = Folder::empty().file("busy.toml", BUSY);
    let run = "run busy.toml --png";
    folder
        .edgelag(&format!("{run} --threads 1 -o one"))
        .run()
        .exits(0);

    let one = folder.results("one");
    for threads in [2, 8] {
        folder
            .edgelag(&format!("{run} --threads {threads} -o many"))
            .run()
            .exits(0);
        assert_same(&folder.results("many"), &one);
    }

    let elsewhere = folder
        .edgelag(&format!("{run} -o many -q"))
        .env("LANG", "de_DE.UTF-8");
    let elsewhere = elsewhere
        .env("LC_ALL", "de_DE.UTF-8")
        .env("TZ", "Asia/Kathmandu")
        .env("CI", "1");
    elsewhere
        .env("SOURCE_DATE_EPOCH", "0")
        .env("HOME", "/")
        .run()
        .exits(0);
    assert_same(&folder.results("many"), &one);
}

/// The program has no library that could find the fonts of its system, and still writes the titles.
#[test]
fn png_charts_are_valid_and_need_no_system_fonts() {
    const WIDTH: usize = 3 * 472;
    const TITLE_HEIGHT: usize = 3 * 40;

    let packages = fs::read_to_string(root().join("Cargo.lock")).unwrap();
    for finder in ["font-kit", "fontconfig", "fontdb"] {
        assert!(!packages.contains(finder), "{finder}");
    }

    let folder = Folder::with_small();
    folder.edgelag("run small.toml --png -o out").run().exits(0);
    let names = folder.names("out");
    assert!(names.contains(&"latency.svg".to_owned()), "{names:?}");

    for chart in names.iter().filter_map(|name| name.strip_suffix(".svg")) {
        let file = Cursor::new(folder.bytes(&format!("out/{chart}.png")));
        let mut reader = png::Decoder::new(file).read_info().unwrap();
        let mut pixels = vec![0; reader.output_buffer_size().unwrap()];
        let frame = reader.next_frame(&mut pixels).unwrap();
        assert!(frame.width as usize >= WIDTH, "{chart}");

        let title = &pixels[..TITLE_HEIGHT * frame.line_size];
        let dark = title.iter().filter(|&&channel| channel < 128).count();
        assert!((1000..title.len() / 4).contains(&dark), "{chart}: {dark}");
    }
}

#[track_caller]
fn assert_same(a: &[(String, Vec<u8>)], b: &[(String, Vec<u8>)]) {
    for ((name, bytes), (other, expected)) in a.iter().zip(b) {
        assert_eq!(name, other);
        assert!(bytes == expected, "{name} differs");
    }
    assert_eq!(a.len(), b.len());
}

fn summary_with(folder: &Folder, seed: &str) -> String {
    folder
        .edgelag(&format!("run small.toml -q -o out {seed}"))
        .run()
        .exits(0)
        .prints_nothing();
    folder.text("out/summary.csv")
}

#[test]
#[ignore = "slow"]
fn results_depend_on_the_seed() {
    let folder = Folder::with_small();
    let seventh = summary_with(&folder, "--seed 7");
    assert_eq!(
        seventh,
        summary_with(&folder, ""),
        "7 is the seed of the file"
    );
    assert_eq!(seventh, summary_with(&folder, "--set seed=7"));
    assert_ne!(seventh, summary_with(&folder, "--seed 8"));

    let greatest = "--seed 9223372036854775807";
    assert_ne!(seventh, summary_with(&folder, greatest));
}

/// `check` prints the seed. A run records it in the command that repeats it.
#[test]
fn the_seed_is_printed_or_recorded() {
    let folder = Folder::with_small();
    let printed = folder
        .edgelag("check small.toml --seed 4711")
        .run()
        .exits(0)
        .stdout();
    assert!(printed.contains("seed 4711 · "), "{printed}");

    folder.edgelag("run small.toml --seed 4711").run().exits(0);
    assert!(
        folder
            .text("results/small/report.html")
            .contains("--seed 4711")
    );
    assert_eq!(
        folder
            .edgelag("run small.toml --seed 4711 -q")
            .run()
            .exits(0)
            .stdout(),
        ""
    );
}

/// If the stream is a pipe, messages have color only on request.
#[test]
fn color_follows_the_options() {
    let folder = Folder::with_small();
    let colored = |args: &str, name: &str, value: &str| {
        let run = folder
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
fn json_is_json_and_only_that() {
    let folder = Folder::with_small();
    let ran = folder
        .edgelag("run small.toml --format json")
        .run()
        .exits(0)
        .says_nothing();
    let all = ran.json();
    let estimates = all["estimates"].as_array().unwrap();
    let rows = folder.text("results/small/summary.csv").lines().count() - 1;

    assert_eq!(
        estimates.len(),
        rows,
        "the same estimates as in summary.csv"
    );

    let stale = estimates
        .iter()
        .find(|row| row["metric"] == "stale_rate" && row["location"] == "*");
    assert!((0.0..=1.0).contains(&stale.unwrap()["value"].as_f64().unwrap()));

    let schema = folder.edgelag("generate schema").run().exits(0).stdout();
    let schema: Value = serde_json::from_str(&schema).expect("it is JSON");
    assert!(schema["properties"]["duration"].is_object());
}

/// The first steps in the help text.
#[test]
fn a_new_scenario_can_be_checked_and_run() {
    let folder = Folder::empty();
    folder
        .edgelag("new my.toml")
        .run()
        .exits(0)
        .prints_nothing()
        .stderr_eq(str![[r#"
created my.toml; run it with: edgelag run my.toml
created scenario.schema.json, the JSON Schema for editor support

"#]]);

    let text = folder.text("my.toml");
    assert_eq!(folder.edgelag("new").run().exits(0).stdout(), text);
    folder
        .edgelag("check my.toml")
        .run()
        .exits(0)
        .says_nothing();
    folder.edgelag("run my.toml").run().exits(0).says_nothing();
    assert_complete(&folder, "results/my");

    folder
        .edgelag("new my.toml --on dynamo-quorum")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: my.toml already exists
  = help: write to another path, move the file, or replace it with --force

"#]]);

    assert_eq!(folder.text("my.toml"), text, "nothing is overwritten");
    folder.edgelag("new missing/my.toml").run().exits(0);
    assert_eq!(folder.text("missing/my.toml"), text);

    folder
        .edgelag("new my.toml/my.toml")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: writing my.toml/my.toml: Not a directory (os error 20)

"#]]);
    folder
        .edgelag("new other.toml --on dynamo-quorum")
        .run()
        .exits(0);
    folder.edgelag("check other.toml").run().exits(0);
}

#[test]
fn a_scenario_can_come_by_standard_input() {
    let folder = Folder::empty();
    folder
        .edgelag("run -")
        .stdin(SMALL.as_bytes())
        .run()
        .exits(0)
        .says_nothing();
    assert_complete(&folder, "results/stdin");

    folder
        .edgelag("check -")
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
    let folder = Folder::empty();
    let listed = folder.edgelag("list presets").run().exits(0).stdout();
    let presets: Vec<&str> = listed.lines().take_while(|line| !line.is_empty()).collect();
    assert!(presets.len() >= 3);

    for line in presets {
        let name = line.split_whitespace().next().unwrap();
        folder
            .edgelag(&format!("check preset:{name}"))
            .run()
            .exits(0)
            .says_nothing();

        let text = folder
            .edgelag(&format!("list presets {name}"))
            .run()
            .exits(0)
            .stdout();
        fs::write(folder.at("mine.toml"), text).unwrap();
        folder
            .edgelag(&format!("check preset:{name} --on mine.toml"))
            .run()
            .exits(0)
            .says_nothing();
    }

    let mut files = 0;
    let folders = [scenarios(), scenarios().join("bench")];
    for entry in folders
        .iter()
        .flat_map(|folder| fs::read_dir(folder).unwrap())
    {
        let path = entry.unwrap().path();
        if path
            .extension()
            .is_some_and(|extension| extension == "toml")
        {
            let ran = folder.edgelag("check").arg(&path).run().exits(0);
            // Benchmarks need a single trial. The warning about missing intervals is expected.
            let expected = if ran.stdout().contains("\n1 trial ") {
                "warning: one trial gives no confidence intervals; set `trials` to 2 or more\n"
            } else {
                ""
            };
            if path.ends_with("retry-storm.toml") {
                // Its overload is the point.
                assert!(
                    ran.stderr()
                        .starts_with("warning: offered load exceeds capacity"),
                    "{path:?}"
                );
            } else {
                let stderr = ran.stderr();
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

fn scenarios() -> std::path::PathBuf {
    root().join("scenarios")
}

/// The first command of the README is interactive: it takes less than a second.
#[test]
fn the_quickstart_is_quick() {
    let folder = Folder::empty();
    folder
        .edgelag("run -o out")
        .arg(scenarios().join("quickstart.toml"))
        .cpu_limit(15)
        .run()
        .exits(0);
}

/// `edgelag list metrics` shows every metric with its meaning.
#[test]
fn the_command_lists_them() {
    let listed = Folder::empty()
        .edgelag("list metrics")
        .run()
        .exits(0)
        .stdout();
    for metric in METRICS {
        let has_it = |line: &str| line.starts_with(metric.name) && line.contains(metric.meaning);
        assert!(
            listed.lines().any(has_it),
            "{} is not in {listed}",
            metric.name
        );
    }
}

/// By hand: two locations send 20 operations/s each, for 22 s in each of four trials.
#[test]
fn check_prints_the_offered_load_and_the_operations() {
    Folder::with_small()
        .edgelag("check small.toml --set start=cold")
        .run()
        .exits(0)
        .stdout_eq(str![[r#"
small: valid
seed 7 · 1 case · 3 locations · 40 operations/s in total
4 trials of 22 s · about 3,520 operations to simulate

"#]]);
}
