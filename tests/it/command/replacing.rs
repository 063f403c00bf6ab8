//! Tests overwrite protection. A command needs `--force` to overwrite a file that edgelag didn't
//! write, and never overwrites its own input.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use indoc::indoc;
use serde_json::Value;
use sha2::{Digest, Sha256};
use snapbox::str;

use edgelag_test_support::scenario_text::SMALL;

use crate::edgelag::{CommandOutput, Edgelag, TestDir, signal, wait_until};

const USER_DATA: &str = "a week of work\n";

/// Options that make a command run for many minutes.
const SLOW_OPTIONS: &str = "--set duration=100000s --set sample=off --trials 1000";

/// `s.toml` and its transitive dependencies.
const SCENARIO_FILES: &[&str] = &["s.toml", "base.toml", "rtt.csv", "trace.csv"];

/// A command that writes a single file.
struct Writer {
    /// The command line, minus the trailing output path. `~` represents a space inside an argument.
    command: &'static str,
    inputs: &'static [&'static str],
}

const WRITERS: &[Writer] = &[
    Writer {
        command: "new",
        inputs: &[],
    },
    Writer {
        command: "calibrate measured.csv access.log --out",
        inputs: &["measured.csv", "access.log"],
    },
    Writer {
        command: "validate s.toml measured.csv --chart",
        inputs: &[
            "s.toml",
            "base.toml",
            "rtt.csv",
            "trace.csv",
            "measured.csv",
        ],
    },
    Writer {
        command: "history export s.toml --out",
        inputs: SCENARIO_FILES,
    },
    Writer {
        command: "probe --put put~{key}~{value} --get get~{key} --out",
        inputs: &[],
    },
    Writer {
        command: "play --out",
        inputs: &[],
    },
    Writer {
        command: "play s.toml --engine engine.wasm --out",
        inputs: &["s.toml", "base.toml", "rtt.csv", "trace.csv", "engine.wasm"],
    },
    Writer {
        command: "serve base.toml --address 127.0.0.1:0 --log",
        inputs: &["base.toml", "rtt.csv"],
    },
];

/// Creates a directory containing the input files for all [`WRITERS`].
fn input_dir() -> TestDir {
    let base = SMALL.replace(r#"rtt.constant = "80ms""#, r#"rtt.matrix = "rtt.csv""#);
    let scenario = indoc! {r#"
        extends = "base.toml"
        [client.replayed]
        at = "FRA"
        namespace = "kv"
        trace.file = "trace.csv"
    "#};
    let request =
        "10.0.0.1 - - [21/Dec/2026:08:40:09 +0000] \"GET /a HTTP/1.1\" 200 512 \"-\" \"a\" 0.016\n";

    TestDir::empty()
        .file("s.toml", scenario)
        .file("base.toml", base)
        .file(
            "rtt.csv",
            indoc! {"
                from,to,rtt_ms
                FRA,SIN,160
                FRA,IAD,90
                SIN,IAD,220
            "},
        )
        .file(
            "trace.csv",
            indoc! {"
                time,key,op
                0,a,read
                10,a,write
                21,a,read
            "},
        )
        .file(
            "measured.csv",
            "operation,count,p50_ms,p90_ms\nread,300,13,20\n",
        )
        .file("access.log", request.repeat(100))
        .file("engine.wasm", b"\0asm")
}

/// Recursively reads every file under `dir` into a map keyed by path.
fn read_tree(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files.extend(read_tree(&path));
        } else {
            files.insert(path.clone(), fs::read(path).unwrap_or_default());
        }
    }
    files
}

fn edgelag(dir: &TestDir, command: &str) -> Edgelag {
    let args = command.split(' ').map(|arg| arg.replace('~', " "));
    args.fold(dir.edgelag(""), Edgelag::arg)
}

/// Asserts that `command` fails fast with `reason` on stderr and leaves every file unchanged.
#[track_caller]
fn assert_rejected(dir: &TestDir, command: &str, reason: &str) {
    let before = read_tree(&dir.join("."));
    let output = edgelag(dir, command).cpu_limit(20).run();

    let message = output.stderr();
    assert!(message.contains(reason), "{command}: {message}");
    output.exits(2).no_stdout();
    assert!(read_tree(&dir.join(".")) == before, "{command}");
}

/// Parses the subcommand names from `--help` output.
fn subcommands(help: &str) -> Vec<&str> {
    let Some((_, lists)) = help.split_once("<COMMAND>\n") else {
        return Vec::new();
    };
    lists
        .lines()
        .take_while(|line| *line != "Options:")
        .filter_map(|line| line.strip_prefix("  ")?.split(' ').next())
        .filter(|name| !["", "help"].contains(name))
        .collect()
}

/// Fails if a command has an output option but is missing from `WRITERS`, which drives the tests
/// below. Commands that write a results directory are exempt.
#[test]
fn writer_list_is_complete() {
    let dir = TestDir::empty();
    let mut commands = vec![String::new()];
    let mut writers = Vec::new();

    while let Some(command) = commands.pop() {
        let help = dir.edgelag(&format!("{command} --help")).run().stdout();
        for name in subcommands(&help) {
            commands.push(format!("{command} {name}").trim().to_owned());
        }

        let has_output = ["--out <", "--chart <", "--log <"]
            .iter()
            .any(|option| help.contains(option));
        if has_output {
            assert!(help.contains("--force"), "{command}");
            writers.push(command);
        }
    }

    assert!(writers.len() >= 9, "{writers:?}");
    for command in writers {
        let writes_dir = ["run", "why", "report"].contains(&command.as_str());
        let is_listed = WRITERS
            .iter()
            .any(|writer| writer.command.starts_with(&command));
        assert!(writes_dir || is_listed, "{command}");
    }
}

#[test]
fn overwriting_existing_file_requires_force() {
    for Writer { command, .. } in WRITERS {
        let dir = input_dir().file("mine", USER_DATA).file("empty", "");
        symlink("mine", dir.join("link")).unwrap();
        symlink("nowhere", dir.join("broken")).unwrap();
        for name in ["mine", "empty", "link", "broken"] {
            assert_rejected(&dir, &format!("{command} {name}"), "already exists");
        }

        // `probe` can't finish without a real store, so just check that `--force` gets it past the
        // overwrite check.
        let forced = edgelag(&dir, &format!("{command} mine --force"));
        if command.starts_with("probe") {
            assert!(!forced.run().stderr().contains("already exists"));
            continue;
        }

        let child = forced.spawn();
        if command.starts_with("serve") {
            wait_until("the log", || dir.text("mine") != USER_DATA);
            signal(child.id(), "-TERM");
        }
        let message = CommandOutput::new(child).stderr();
        assert_ne!(dir.text("mine"), USER_DATA, "{command}: {message}");
    }
}

#[test]
#[ignore = "slow"]
fn never_overwrites_input_via_any_path() {
    for writer in WRITERS {
        for input in writer.inputs {
            let dir = input_dir();
            fs::create_dir(dir.join("sub")).unwrap();
            symlink(input, dir.join("link")).unwrap();
            fs::hard_link(dir.join(input), dir.join("hard")).unwrap();

            for name in [
                format!("{input} --force"),
                format!("./{input}"),
                format!("sub/../{input} --force"),
                format!("missing/../{input} --force"),
                format!("{} --force", dir.join(input).display()),
                "link --force".to_owned(),
                "hard --force".to_owned(),
            ] {
                let command = format!("{} {name}", writer.command);
                assert_rejected(&dir, &command, "is an input of this command");
            }
        }
    }
}

#[test]
fn redirected_stdin_counts_as_input() {
    let dir = TestDir::with_small();
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_edgelag"))
        .args("history export - --force --out small.toml".split(' '))
        .current_dir(dir.join("."))
        .stdin(fs::File::open(dir.join("small.toml")).unwrap())
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(2));
    assert_eq!(dir.text("small.toml"), SMALL);
}

/// Opens a file in append mode, like the shell's `>>`.
fn open_for_append(dir: &TestDir, name: &str) -> fs::File {
    let file = fs::File::options().append(true).open(dir.join(name));
    file.unwrap()
}

#[test]
fn appends_to_redirected_stdout_or_stderr() {
    const EXPORT: &str = "history export small.toml";
    let history = TestDir::with_small()
        .edgelag(EXPORT)
        .run()
        .exits(0)
        .stdout();

    for out in ["/dev/stdout", "/dev/stdout --force", "log", "/dev/stderr"] {
        let dir = TestDir::with_small().file("log", USER_DATA);
        let export = dir.edgelag(&format!("{EXPORT} -o {out}"));
        let log = open_for_append(&dir, "log");
        let export = match out {
            "/dev/stderr" => export.stderr_to(log),
            _ => export.stdout_to(log),
        };

        export.run().exits(0);
        assert!(dir.text("log") == format!("{USER_DATA}{history}"), "{out}");
    }
}

#[test]
fn rejects_stdout_redirected_to_input() {
    let dir = TestDir::with_small();
    let export = dir.edgelag("history export small.toml -o /dev/stdout --force");
    let input = open_for_append(&dir, "small.toml");

    export.stdout_to(input).run().exits(2);
    assert_eq!(dir.text("small.toml"), SMALL);
}

#[test]
fn validate_treats_manifest_as_input() {
    let dir = input_dir();
    dir.edgelag("run base.toml -q -o out").run().exits(0);
    let command = "validate out measured.csv --force --chart out/run.json";
    assert_rejected(&dir, command, "is an input of this command");
}

#[test]
fn checks_output_path_before_simulating() {
    let dir = input_dir().file("mine", USER_DATA);
    dir.edgelag("run base.toml -q -o out").run().exits(0);
    let dir = dir.file("out/summary.csv", USER_DATA);

    let validate = format!("validate base.toml measured.csv {SLOW_OPTIONS} --chart");
    assert_rejected(&dir, &format!("{validate} mine"), "already exists");
    assert_rejected(
        &dir,
        &format!("run base.toml {SLOW_OPTIONS} -o out"),
        "has changed",
    );

    let unwritable = dir.edgelag(&format!("{validate} mine/chart.svg"));
    unwritable.cpu_limit(20).run().exits(4);
}

#[test]
fn output_race_preserves_both_files() {
    let dir = TestDir::empty().file("put", "echo $2 >new; mv new value; echo theirs >probe.csv");
    let output = dir
        .edgelag("probe --writes 5 --write-every 20ms --put")
        .arg("sh put {key} {value}")
        .arg("--get")
        .arg("sh -c 'cat value' {key}")
        .run()
        .exits(2);

    assert_eq!(dir.text("probe.csv"), "theirs\n");
    let message = output.stderr();
    let (_, fallback_path) = message.split_once("the new content is in ").unwrap();
    assert!(dir.text(fallback_path.trim()).starts_with("client,op,key,"));
}

/// Creates a directory with the output of both `run` and `why` in `out`.
fn dir_with_results() -> TestDir {
    let dir = TestDir::with_small();
    dir.edgelag("run small.toml -q -o out").run().exits(0);
    dir.edgelag("why out -q --trials 2").run().exits(0);
    dir
}

/// Asserts that the manifest records the correct SHA-256 for every file in `out` except itself.
#[track_caller]
fn assert_checksums(dir: &TestDir) {
    let manifest = dir.json("out/run.json");
    let mut expected = serde_json::Map::new();
    for (name, content) in dir.results("out") {
        if name != "run.json" {
            let hash = Sha256::digest(content);
            let hex: String = hash.iter().map(|byte| format!("{byte:02x}")).collect();
            expected.insert(name, hex.into());
        }
    }
    assert_eq!(manifest["sha256"], Value::Object(expected));
}

#[test]
#[ignore = "slow"]
fn commands_overwrite_each_others_results() {
    let dir = dir_with_results();
    for command in [
        "report out",
        "why out --count 1",
        "run small.toml -o out --seed 8 --png",
        "run small.toml -o shards --shard 1/1",
        "report shards -o out",
        "why small.toml -o out --seed 9 --force",
        "run small.toml -o out",
    ] {
        dir.edgelag(command).run().exits(0);
        assert_checksums(&dir);
    }
}

#[test]
#[ignore = "slow"]
fn overwriting_edited_result_requires_force() {
    for (command, name) in [
        ("run small.toml -o out", "summary.csv"),
        ("run small.toml -o out", "report.html"),
        ("report shards -o out", "summary.csv"),
        ("report out", "report.html"),
        ("why out", "why.csv"),
        ("why out", "report.html"),
    ] {
        let path = format!("out/{name}");
        let dir = dir_with_results().file(&path, USER_DATA);
        let shard = dir.edgelag("run small.toml -o shards --shard 1/1");
        shard.run().exits(0);

        let reason = format!("{path} has changed since edgelag wrote it");
        assert_rejected(&dir, command, &reason);

        dir.edgelag(command).arg("--force").run().exits(0);
        assert_checksums(&dir);
    }
}

#[test]
fn edited_file_survives_unrelated_commands() {
    let dir = dir_with_results()
        .file("out/summary.csv", USER_DATA)
        .file("out/why.csv", USER_DATA);
    dir.edgelag("report out").run().exits(0);
    assert_rejected(&dir, "run small.toml -o out", "summary.csv has changed");

    let forced = dir.edgelag("run small.toml -o out --force");
    forced.run().exits(0);
    assert_eq!(dir.text("out/why.csv"), USER_DATA);
    assert!(!dir.join("out/why-1.svg").exists());
}

#[test]
fn keeps_user_file_named_like_result() {
    let dir = TestDir::with_small();
    dir.edgelag("run small.toml -q -o out").run().exits(0);
    let dir = dir
        .file("out/why.csv", USER_DATA)
        .file("out/story.png", USER_DATA);

    dir.edgelag("run small.toml -q -o out").run().exits(0);
    assert_rejected(&dir, "why out", "out/why.csv already exists");
    dir.edgelag("run small.toml -o out --png")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: out/story.png already exists
  = help: write to another path, move the file, or replace it with --force

"#]]);
}

#[test]
fn never_overwrites_input_in_results_dir() {
    for (command, name) in [
        ("run", "summary.csv"),
        ("run", "run.json"),
        ("run", "trials.edgelag"),
        ("run", ".summary.csv.tmp"),
        ("why", "why.csv"),
    ] {
        let dir = input_dir();
        fs::create_dir(dir.join("out")).unwrap();
        fs::copy(dir.join("rtt.csv"), dir.join("out").join(name)).unwrap();

        let command =
            format!("{command} base.toml -o out --force --set network.rtt.matrix='out/{name}'");
        assert_rejected(&dir, &command, "is an input of this command");
    }
}
