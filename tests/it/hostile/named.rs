//! Files with unusual names or types, given by the user.

use std::fs;
use std::os::unix::fs::symlink;
use std::process::{Command, Stdio};

use snapbox::str;

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, stored};

use crate::edgelag::Folder;

const EXPORT: &str = "history export small.toml --out";

/// Pipes and devices are written to, not replaced.
#[test]
fn an_export_replaces_regular_files_only() {
    let folder = Folder::with_small().file("target.csv", "old");
    folder.edgelag(EXPORT).arg("h.csv").run().exits(0);
    let history = folder.text("h.csv");

    let forced = |name| folder.edgelag(EXPORT).arg(name).arg("--force").run();
    forced("h.csv").exits(0);
    symlink("target.csv", folder.at("link.csv")).unwrap();
    forced("link.csv").exits(0);
    assert!(folder.at("link.csv").is_symlink());
    assert!(folder.text("target.csv") == history);

    folder.make_pipe("pipe");
    let reader = Command::new("cat")
        .arg(folder.at("pipe"))
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    folder.edgelag(EXPORT).arg("pipe").run().exits(0);
    assert!(reader.wait_with_output().unwrap().stdout == history.as_bytes());

    let printed = folder.edgelag(EXPORT).arg("/dev/stdout").run().exits(0);
    assert!(printed.stdout() == history);

    folder
        .edgelag(EXPORT)
        .arg("/dev/full")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: writing /dev/full: No space left on device (os error 28)

"#]]);
    folder.edgelag(EXPORT).arg(".").run().exits(4);

    assert_eq!(
        folder.names("."),
        ["h.csv", "link.csv", "pipe", "small.toml", "target.csv"]
    );
}

/// Without its extension `...toml` is `..`, so results would go to the parent of `results`.
#[test]
fn a_scenario_of_dots_does_not_name_a_folder() {
    let folder = Folder::empty().file("...toml", SMALL);

    let mut messages = Transcript::default();
    for command in ["run ...toml --force", "why ...toml --force"] {
        folder
            .edgelag(command)
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, command);
    }
    messages.assert_eq(stored(
        "hostile/named/a_scenario_of_dots_does_not_name_a_folder",
    ));

    assert_eq!(folder.names("."), ["...toml"]);
}

/// The command that the results suggest for a rerun works for unusual names.
#[test]
fn the_command_for_another_run_works_for_odd_names() {
    for name in ["-o", "--help.toml"] {
        let folder = Folder::empty().file(name, SMALL);
        folder.edgelag("run -q -o out --").arg(name).run().exits(0);
        let before = folder.results("out");
        let manifest = folder.json("out/run.json");
        let command = manifest["command"]
            .as_str()
            .unwrap()
            .strip_prefix("edgelag ")
            .unwrap();
        folder
            .edgelag(&format!("{command} -q -o out"))
            .run()
            .exits(0);
        assert!(folder.results("out") == before, "{command}");
    }
}

/// A read error is an I/O failure. A missing file or a folder is an error of the user.
#[cfg(target_os = "linux")]
#[test]
fn read_errors_are_io_failures() {
    let folder = Folder::with_small();
    fs::create_dir_all(folder.at("out/run.json")).unwrap();

    let mut messages = Transcript::default();
    for command in ["report out", "why out"] {
        folder
            .edgelag(command)
            .run()
            .exits(4)
            .add_stderr_to(&mut messages, command);
    }
    messages.assert_eq(stored("hostile/named/read_errors_are_io_failures"));

    // A regular file that cannot be read, as the scenario and as a file that it names.
    folder
        .edgelag("check /proc/self/mem")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: cannot read the scenario /proc/self/mem: Input/output error (os error 5)

"#]]);

    let beside = |setting: &str| folder.edgelag("check small.toml").set(setting).run();
    beside(r#"network.rtt={ matrix = "/proc/self/mem" }"#)
        .exits(4)
        .stderr_eq(str![[r#"
error: cannot read `/proc/self/mem`: Input/output error (os error 5)
 --> --set:1:13
  |
1 | network.rtt={ matrix = "/proc/self/mem" }
  |             ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^

"#]]);
    beside(r#"network.rtt={ matrix = "nowhere.csv" }"#)
        .exits(2)
        .stderr_eq(str![[r#"
error: cannot read `nowhere.csv`: No such file or directory (os error 2)
 --> --set:1:13
  |
1 | network.rtt={ matrix = "nowhere.csv" }
  |             ^^^^^^^^^^^^^^^^^^^^^^^^^^

"#]]);
}

#[test]
fn an_export_to_a_closed_pipe_is_no_error() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    Folder::with_small()
        .edgelag("history export small.toml")
        .stdout_to(writer)
        .run()
        .exits(0)
        .says_nothing();
}

/// Runs a command under `ulimit`, asserts that its exit code is 4, and returns its messages.
#[track_caller]
fn failure_under_limit(folder: &Folder, limit: &str, command: &str) -> String {
    let program = env!("CARGO_BIN_EXE_edgelag");
    let ran = Command::new("sh")
        .arg("-c")
        .arg(format!("ulimit {limit}; exec {program} {command}"))
        .current_dir(folder.at("."))
        .output()
        .unwrap();

    let said = String::from_utf8(ran.stderr).unwrap();
    assert_eq!(ran.status.code(), Some(4), "{said}");
    said
}

/// System limits set by `ulimit` cause a message and exit code 4, and earlier results remain
/// unchanged.
#[test]
#[ignore = "slow"]
fn system_limits_are_failures() {
    let folder = Folder::with_small();
    folder.edgelag("run small.toml -q -o out").run().exits(0);
    let before = folder.results("out");

    let said = failure_under_limit(&folder, "-f 8", "run small.toml -q -o out --seed 8");
    assert!(said.contains("File too large"), "{said}");

    // Trials that were saved before the failure stay.
    let _ = fs::remove_file(folder.at("out/trials.edgelag"));
    assert!(folder.results("out") == before, "{:?}", folder.names("out"));

    let said = failure_under_limit(
        &folder,
        "-v 400000",
        // Each key that is written needs memory.
        "run small.toml -q -o out --set namespace.kv.keys.count=90000000 --set sample=off \
         --set namespace.kv.keys.popularity=uniform --set client.users.arrivals.poisson=1000000/s",
    );
    assert!(said.contains("memory allocation"), "{said}");

    // Rust aborts the program in this case. The lock file remains but is not locked.
    assert_eq!(folder.bytes("out/.edgelag.lock"), b"");
    fs::remove_file(folder.at("out/.edgelag.lock")).unwrap();
    fs::remove_file(folder.at("out/trials.edgelag")).unwrap();
    assert!(folder.results("out") == before, "{:?}", folder.names("out"));
}
