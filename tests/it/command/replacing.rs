//! No command replaces a file that it did not write without `--force`, and none ever replaces its
//! input.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use indoc::indoc;
use serde_json::Value;
use sha2::{Digest, Sha256};
use snapbox::str;

use edgelag_test_support::scenario_text::SMALL;

use crate::edgelag::{Edgelag, Folder, Ran, signal, until};

const MINE: &str = "a week of work\n";

/// Settings with which a command would take many minutes.
const LONG: &str = "--set duration=100000s --set sample=off --trials 1000";

/// The files that `s.toml` reads.
const SCENARIO_FILES: &[&str] = &["s.toml", "base.toml", "rtt.csv", "trace.csv"];

/// A command that writes a single file.
struct Writer {
    /// Its words, up to the path of the file. `~` stands for a blank within a word.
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

/// A folder with the inputs of all [`WRITERS`].
fn inputs() -> Folder {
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

    Folder::empty()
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

/// The content of each file below a folder.
fn contents(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files.extend(contents(&path));
        } else {
            files.insert(path.clone(), fs::read(path).unwrap_or_default());
        }
    }
    files
}

fn edgelag(folder: &Folder, command: &str) -> Edgelag {
    let words = command.split(' ').map(|word| word.replace('~', " "));
    words.fold(folder.edgelag(""), Edgelag::arg)
}

/// The command must end at once with this reason, and change no file.
#[track_caller]
fn assert_refused(folder: &Folder, command: &str, reason: &str) {
    let before = contents(&folder.at("."));
    let ran = edgelag(folder, command).cpu_limit(20).run();

    let message = ran.stderr();
    assert!(message.contains(reason), "{command}: {message}");
    ran.exits(2).prints_nothing();
    assert!(contents(&folder.at(".")) == before, "{command}");
}

/// The names of the commands that a help text lists.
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

/// The properties below must cover a new command, too.
#[test]
fn every_command_that_writes_is_listed() {
    let folder = Folder::empty();
    let mut commands = vec![String::new()];
    let mut writing = Vec::new();

    while let Some(command) = commands.pop() {
        let help = folder.edgelag(&format!("{command} --help")).run().stdout();
        for name in subcommands(&help) {
            commands.push(format!("{command} {name}").trim().to_owned());
        }

        let has_output = ["--out <", "--chart <", "--log <"]
            .iter()
            .any(|option| help.contains(option));
        if has_output {
            assert!(help.contains("--force"), "{command}");
            writing.push(command);
        }
    }

    assert!(writing.len() >= 9, "{writing:?}");
    for command in writing {
        let writes_folder = ["run", "why", "report"].contains(&command.as_str());
        let is_listed = WRITERS.iter().any(|it| it.command.starts_with(&command));
        assert!(writes_folder || is_listed, "{command}");
    }
}

#[test]
fn no_command_replaces_an_existing_file_unless_forced() {
    for Writer { command, .. } in WRITERS {
        let folder = inputs().file("mine", MINE).file("empty", "");
        symlink("mine", folder.at("link")).unwrap();
        symlink("nowhere", folder.at("broken")).unwrap();
        for name in ["mine", "empty", "link", "broken"] {
            assert_refused(&folder, &format!("{command} {name}"), "already exists");
        }

        // This probe has no store; it gets as far as its first command.
        let forced = edgelag(&folder, &format!("{command} mine --force"));
        if command.starts_with("probe") {
            assert!(!forced.run().stderr().contains("already exists"));
            continue;
        }

        let child = forced.start();
        if command.starts_with("serve") {
            until("the log", || folder.text("mine") != MINE);
            signal(child.id(), "-TERM");
        }
        let message = Ran::new(child).stderr();
        assert_ne!(folder.text("mine"), MINE, "{command}: {message}");
    }
}

#[test]
#[ignore = "slow"]
fn no_command_replaces_its_input_under_any_name() {
    for writer in WRITERS {
        for input in writer.inputs {
            let folder = inputs();
            fs::create_dir(folder.at("sub")).unwrap();
            symlink(input, folder.at("link")).unwrap();
            fs::hard_link(folder.at(input), folder.at("hard")).unwrap();

            for name in [
                format!("{input} --force"),
                format!("./{input}"),
                format!("sub/../{input} --force"),
                format!("missing/../{input} --force"),
                format!("{} --force", folder.at(input).display()),
                "link --force".to_owned(),
                "hard --force".to_owned(),
            ] {
                let command = format!("{} {name}", writer.command);
                assert_refused(&folder, &command, "is an input of this command");
            }
        }
    }
}

#[test]
fn a_file_behind_standard_input_is_an_input() {
    let folder = Folder::with_small();
    let ran = std::process::Command::new(env!("CARGO_BIN_EXE_edgelag"))
        .args("history export - --force --out small.toml".split(' '))
        .current_dir(folder.at("."))
        .stdin(fs::File::open(folder.at("small.toml")).unwrap())
        .output()
        .unwrap();
    assert_eq!(ran.status.code(), Some(2));
    assert_eq!(folder.text("small.toml"), SMALL);
}

/// Opens a file as `>>` does.
fn appending_to(folder: &Folder, name: &str) -> fs::File {
    let file = fs::File::options().append(true).open(folder.at(name));
    file.unwrap()
}

#[test]
fn a_file_behind_standard_output_or_error_is_continued() {
    const EXPORT: &str = "history export small.toml";
    let history = Folder::with_small().edgelag(EXPORT).run().exits(0).stdout();

    for out in ["/dev/stdout", "/dev/stdout --force", "log", "/dev/stderr"] {
        let folder = Folder::with_small().file("log", MINE);
        let export = folder.edgelag(&format!("{EXPORT} -o {out}"));
        let log = appending_to(&folder, "log");
        let export = match out {
            "/dev/stderr" => export.stderr_to(log),
            _ => export.stdout_to(log),
        };

        export.run().exits(0);
        assert!(folder.text("log") == format!("{MINE}{history}"), "{out}");
    }
}

#[test]
fn an_input_behind_standard_output_is_not_continued() {
    let folder = Folder::with_small();
    let export = folder.edgelag("history export small.toml -o /dev/stdout --force");
    let input = appending_to(&folder, "small.toml");

    export.stdout_to(input).run().exits(2);
    assert_eq!(folder.text("small.toml"), SMALL);
}

#[test]
fn the_manifest_that_validate_reads_is_an_input() {
    let folder = inputs();
    folder.edgelag("run base.toml -q -o out").run().exits(0);
    let command = "validate out measured.csv --force --chart out/run.json";
    assert_refused(&folder, command, "is an input of this command");
}

#[test]
fn a_refusal_comes_before_the_work() {
    let folder = inputs().file("mine", MINE);
    folder.edgelag("run base.toml -q -o out").run().exits(0);
    let folder = folder.file("out/summary.csv", MINE);

    let validate = format!("validate base.toml measured.csv {LONG} --chart");
    assert_refused(&folder, &format!("{validate} mine"), "already exists");
    assert_refused(
        &folder,
        &format!("run base.toml {LONG} -o out"),
        "has changed",
    );

    let unwritable = folder.edgelag(&format!("{validate} mine/chart.svg"));
    unwritable.cpu_limit(20).run().exits(4);
}

#[test]
fn a_file_that_appears_during_the_work_stays_and_so_does_the_work() {
    let folder = Folder::empty().file("put", "echo $2 >new; mv new value; echo theirs >probe.csv");
    let ran = folder
        .edgelag("probe --writes 5 --write-every 20ms --put")
        .arg("sh put {key} {value}")
        .arg("--get")
        .arg("sh -c 'cat value' {key}")
        .run()
        .exits(2);

    assert_eq!(folder.text("probe.csv"), "theirs\n");
    let message = ran.stderr();
    let (_, kept) = message.split_once("the new content is in ").unwrap();
    assert!(folder.text(kept.trim()).starts_with("client,op,key,"));
}

/// The results of a run and of an explanation.
fn results() -> Folder {
    let folder = Folder::with_small();
    folder.edgelag("run small.toml -q -o out").run().exits(0);
    folder.edgelag("why out -q --trials 2").run().exits(0);
    folder
}

/// The manifest must have the checksum of each other file of `out`.
#[track_caller]
fn assert_checksums(folder: &Folder) {
    let manifest = folder.json("out/run.json");
    let mut expected = serde_json::Map::new();
    for (name, content) in folder.results("out") {
        if name != "run.json" {
            let hash = Sha256::digest(content);
            let digits: String = hash.iter().map(|byte| format!("{byte:02x}")).collect();
            expected.insert(name, digits.into());
        }
    }
    assert_eq!(manifest["sha256"], Value::Object(expected));
}

#[test]
#[ignore = "slow"]
fn commands_replace_the_results_of_one_another() {
    let folder = results();
    for command in [
        "report out",
        "why out --count 1",
        "run small.toml -o out --seed 8 --png",
        "run small.toml -o shards --shard 1/1",
        "report shards -o out",
        "why small.toml -o out --seed 9 --force",
        "run small.toml -o out",
    ] {
        folder.edgelag(command).run().exits(0);
        assert_checksums(&folder);
    }
}

#[test]
#[ignore = "slow"]
fn an_edited_result_is_replaced_only_if_forced() {
    for (command, name) in [
        ("run small.toml -o out", "summary.csv"),
        ("run small.toml -o out", "report.html"),
        ("report shards -o out", "summary.csv"),
        ("report out", "report.html"),
        ("why out", "why.csv"),
        ("why out", "report.html"),
    ] {
        let path = format!("out/{name}");
        let folder = results().file(&path, MINE);
        let shard = folder.edgelag("run small.toml -o shards --shard 1/1");
        shard.run().exits(0);

        let reason = format!("{path} has changed since edgelag wrote it");
        assert_refused(&folder, command, &reason);

        folder.edgelag(command).arg("--force").run().exits(0);
        assert_checksums(&folder);
    }
}

#[test]
fn an_edit_survives_commands_that_do_not_write_the_file() {
    let folder = results()
        .file("out/summary.csv", MINE)
        .file("out/why.csv", MINE);
    folder.edgelag("report out").run().exits(0);
    assert_refused(&folder, "run small.toml -o out", "summary.csv has changed");

    let forced = folder.edgelag("run small.toml -o out --force");
    forced.run().exits(0);
    assert_eq!(folder.text("out/why.csv"), MINE);
    assert!(!folder.at("out/why-1.svg").exists());
}

#[test]
fn a_foreign_file_with_the_name_of_a_result_is_not_replaced() {
    let folder = Folder::with_small();
    folder.edgelag("run small.toml -q -o out").run().exits(0);
    let folder = folder.file("out/why.csv", MINE).file("out/story.png", MINE);

    folder.edgelag("run small.toml -q -o out").run().exits(0);
    assert_refused(&folder, "why out", "out/why.csv already exists");
    folder
        .edgelag("run small.toml -o out --png")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: out/story.png already exists
  = help: write to another path, move the file, or replace it with --force

"#]]);
}

#[test]
fn a_results_folder_keeps_the_inputs_of_the_command() {
    for (command, name) in [
        ("run", "summary.csv"),
        ("run", "run.json"),
        ("run", "trials.edgelag"),
        ("run", ".summary.csv.tmp"),
        ("why", "why.csv"),
    ] {
        let folder = inputs();
        fs::create_dir(folder.at("out")).unwrap();
        fs::copy(folder.at("rtt.csv"), folder.at("out").join(name)).unwrap();

        let command =
            format!("{command} base.toml -o out --force --set network.rtt.matrix='out/{name}'");
        assert_refused(&folder, &command, "is an input of this command");
    }
}
