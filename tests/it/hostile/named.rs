//! Tests user-supplied paths with unusual names or file types.

use std::fs;
use std::os::unix::fs::symlink;
use std::process::{Command, Stdio};

use snapbox::str;

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, stored};

use crate::edgelag::TestDir;

const EXPORT: &str = "history export small.toml --out";

/// An export must write through symlinks, pipes, and devices instead of replacing them.
#[test]
fn export_replaces_only_regular_files() {
    let dir = TestDir::with_small().file("target.csv", "old");
    dir.edgelag(EXPORT).arg("h.csv").run().exits(0);
    let history = dir.text("h.csv");

    let force_export = |name| dir.edgelag(EXPORT).arg(name).arg("--force").run();
    force_export("h.csv").exits(0);
    symlink("target.csv", dir.join("link.csv")).unwrap();
    force_export("link.csv").exits(0);
    assert!(dir.join("link.csv").is_symlink());
    assert!(dir.text("target.csv") == history);

    dir.make_pipe("pipe");
    let reader = Command::new("cat")
        .arg(dir.join("pipe"))
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    dir.edgelag(EXPORT).arg("pipe").run().exits(0);
    assert!(reader.wait_with_output().unwrap().stdout == history.as_bytes());

    let output = dir.edgelag(EXPORT).arg("/dev/stdout").run().exits(0);
    assert!(output.stdout() == history);

    dir.edgelag(EXPORT)
        .arg("/dev/full")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: writing /dev/full: No space left on device (os error 28)

"#]]);
    dir.edgelag(EXPORT).arg(".").run().exits(4);

    assert_eq!(
        dir.file_names("."),
        ["h.csv", "link.csv", "pipe", "small.toml", "target.csv"]
    );
}

/// The file stem of `...toml` is `..`, which would put the output in the parent of `results`.
#[test]
fn rejects_dot_dot_scenario_name() {
    let dir = TestDir::empty().file("...toml", SMALL);

    let mut messages = Transcript::default();
    for command in ["run ...toml --force", "why ...toml --force"] {
        dir.edgelag(command)
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, command);
    }
    messages.assert_eq(stored(
        "hostile/named/a_scenario_of_dots_does_not_name_a_folder",
    ));

    assert_eq!(dir.file_names("."), ["...toml"]);
}

/// The rerun command in `run.json` must work even if the scenario's file name looks like a flag.
#[test]
fn rerun_command_handles_flag_like_names() {
    for name in ["-o", "--help.toml"] {
        let dir = TestDir::empty().file(name, SMALL);
        dir.edgelag("run -q -o out --").arg(name).run().exits(0);
        let before = dir.results("out");
        let manifest = dir.json("out/run.json");
        let command = manifest["command"]
            .as_str()
            .unwrap()
            .strip_prefix("edgelag ")
            .unwrap();
        dir.edgelag(&format!("{command} -q -o out")).run().exits(0);
        assert!(dir.results("out") == before, "{command}");
    }
}

/// A failed read is an I/O error (exit code 4), whereas naming a missing file or a directory as
/// input is a user error (exit code 2).
#[cfg(target_os = "linux")]
#[test]
fn read_errors_are_io_failures() {
    let dir = TestDir::with_small();
    fs::create_dir_all(dir.join("out/run.json")).unwrap();

    let mut messages = Transcript::default();
    for command in ["report out", "why out"] {
        dir.edgelag(command)
            .run()
            .exits(4)
            .add_stderr_to(&mut messages, command);
    }
    messages.assert_eq(stored("hostile/named/read_errors_are_io_failures"));

    // `/proc/self/mem` is a regular file that fails on read. Try it as the scenario, then as a file
    // that the scenario references.
    dir.edgelag("check /proc/self/mem")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: cannot read the scenario /proc/self/mem: Input/output error (os error 5)

"#]]);

    let check_with = |setting: &str| dir.edgelag("check small.toml").set(setting).run();
    check_with(r#"network.rtt={ matrix = "/proc/self/mem" }"#)
        .exits(4)
        .stderr_eq(str![[r#"
error: cannot read `/proc/self/mem`: Input/output error (os error 5)
 --> --set:1:13
  |
1 | network.rtt={ matrix = "/proc/self/mem" }
  |             ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^

"#]]);
    check_with(r#"network.rtt={ matrix = "nowhere.csv" }"#)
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
fn export_ignores_broken_pipe() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    TestDir::with_small()
        .edgelag("history export small.toml")
        .stdout_to(writer)
        .run()
        .exits(0)
        .no_stderr();
}

/// Runs `command` under `ulimit`, asserts that it exits with code 4, and returns its stderr.
#[track_caller]
fn failure_under_limit(dir: &TestDir, limit: &str, command: &str) -> String {
    let binary = env!("CARGO_BIN_EXE_edgelag");
    let output = Command::new("sh")
        .arg("-c")
        .arg(format!("ulimit {limit}; exec {binary} {command}"))
        .current_dir(dir.join("."))
        .output()
        .unwrap();

    let stderr = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(4), "{stderr}");
    stderr
}

/// Hitting a `ulimit` must print an error, exit with code 4, and leave earlier results intact.
#[test]
#[ignore = "slow"]
fn resource_limits_fail_cleanly() {
    let dir = TestDir::with_small();
    dir.edgelag("run small.toml -q -o out").run().exits(0);
    let before = dir.results("out");

    let stderr = failure_under_limit(&dir, "-f 8", "run small.toml -q -o out --seed 8");
    assert!(stderr.contains("File too large"), "{stderr}");

    // The failed run may leave saved trials behind, so remove them before comparing.
    let _ = fs::remove_file(dir.join("out/trials.edgelag"));
    assert!(dir.results("out") == before, "{:?}", dir.file_names("out"));

    let stderr = failure_under_limit(
        &dir,
        "-v 400000",
        // Memory use grows with the number of keys written.
        "run small.toml -q -o out --set namespace.kv.keys.count=90000000 --set sample=off \
         --set namespace.kv.keys.popularity=uniform --set client.users.arrivals.poisson=1000000/s",
    );
    assert!(stderr.contains("memory allocation"), "{stderr}");

    // Rust aborts on allocation failure, which releases the lock but leaves the lock file behind.
    assert_eq!(dir.bytes("out/.edgelag.lock"), b"");
    fs::remove_file(dir.join("out/.edgelag.lock")).unwrap();
    fs::remove_file(dir.join("out/trials.edgelag")).unwrap();
    assert!(dir.results("out") == before, "{:?}", dir.file_names("out"));
}
