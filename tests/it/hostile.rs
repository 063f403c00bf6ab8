//! Results directories and shards may come from an attacker. These tests check that no command
//! hangs on them, or reads or writes outside the directory.

mod damaged;
mod forged;
mod named;

use std::fs;
use std::os::unix::fs::symlink;

use indoc::indoc;
use snapbox::str;

use edgelag_test_support::fixtures::workloads::FOUR_POINT_SWEEP;
use edgelag_test_support::snapshot::{Transcript, stored};

use crate::edgelag::TestDir;

/// Contents of the victim file, which sits outside the results directory and must never change.
const SECRET: &str = "mine, and secret\n";

/// Creates a directory with a run's results in `out/` and the victim file `mine.txt` next to it.
fn dir_with_results() -> TestDir {
    let dir = TestDir::with_small().file("mine.txt", SECRET);
    dir.edgelag("run small.toml -q -o out").run().exits(0);
    dir
}

/// Files that commands create in a results directory, including temporary ones.
const OUTPUT_FILES: [&str; 7] = [
    ".edgelag.lock",
    ".report.html.tmp",
    ".run.json.tmp",
    ".why.csv.tmp",
    ".report.html.old",
    "report.html",
    "why.csv",
];

/// The attacker controls `run.json`, and therefore part of each command's output. Following a
/// symlink would write that output to any file the attacker chooses.
#[test]
#[ignore = "slow"]
fn commands_never_write_through_symlinks() {
    let dir = dir_with_results();

    let mut messages = Transcript::default();
    for name in OUTPUT_FILES {
        for command in ["report out", "why out -q", "run small.toml -q -o out"] {
            let path = dir.join("out").join(name);
            let _ = fs::remove_file(&path);
            symlink("../mine.txt", &path).unwrap();

            // edgelag doesn't recognize a symlink as its own output, so the test needs `--force` to
            // reach the write path.
            let output = dir.edgelag(command).arg("--force").run();
            assert_eq!(
                dir.text("mine.txt"),
                SECRET,
                "{command} wrote through {name}"
            );

            if name == ".edgelag.lock" {
                output.exits(4).add_stderr_to(&mut messages, command);
                fs::remove_file(&path).unwrap();
            } else {
                output.exits(0);
            }
        }
    }

    messages.assert_eq(stored("hostile/no_command_writes_through_a_link"));

    let names = dir.file_names("out");
    assert!(names.iter().all(|name| !name.starts_with('.')), "{names:?}");
}

/// A hard link to an outside file enables the same attack as a symlink.
#[test]
fn rejects_hard_linked_lock_file() {
    let dir = dir_with_results();
    fs::hard_link(dir.join("mine.txt"), dir.join("out/.edgelag.lock")).unwrap();
    dir.edgelag("report out").run().exits(4).stderr_eq(str![[r#"
error: opening out/.edgelag.lock: it has another hard link

"#]]);
    assert_eq!(dir.text("mine.txt"), SECRET);
}

#[test]
fn sweep_never_writes_through_symlinks() {
    let dir = TestDir::empty()
        .file("s.toml", FOUR_POINT_SWEEP)
        .file("mine.txt", SECRET);
    fs::create_dir(dir.join("out")).unwrap();
    symlink("../mine.txt", dir.join("out/.trials.edgelag.tmp")).unwrap();
    dir.edgelag("run s.toml -q -o out").run().exits(0);

    symlink("../mine.txt", dir.join("out/trials.edgelag")).unwrap();
    dir.edgelag("run s.toml -q -o out")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: opening out/trials.edgelag: it is a symbolic link; links are not followed

"#]]);
    dir.edgelag("report out -q -o merged")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: reading out: it is a symbolic link; links are not followed

"#]]);
    assert_eq!(dir.text("mine.txt"), SECRET);
}

/// The report renders charts from data, so a forged manifest can neither inject markup nor include
/// a file by name.
#[test]
fn manifest_cannot_inject_markup() {
    const FORGED: &str = "</text></svg><svg x='>' onload='forged()'><script>forged()</script>";

    let dir = dir_with_results().file("out/notes.svg", "secret");
    let mut manifest = dir.json("out/run.json");
    let period = serde_json::json!({
        "from": -1e308, "to": 1e308, "tone": "old", "label": FORGED, "is_stale": true,
    });
    let step = |lane: u64| {
        serde_json::json!({
            "at": 0, "time": FORGED, "lane": lane, "tone": "old", "text": FORGED,
        })
    };
    let narrative = serde_json::json!({
        "length": 1e308,
        "lanes": [{ "name": FORGED, "periods": vec![period; 1000] }],
        "steps": ([vec![step(u64::MAX)], vec![step(0); 1000]].concat()),
    });
    manifest["pictures"] = serde_json::json!({ "notes.svg": FORGED });
    manifest["parts"] = serde_json::json!([{
        "title": "x",
        "picture": "notes.svg",
        "chart": { "name": "notes", "title": FORGED, "subtitle": FORGED, "plot": { "story": narrative } },
    }]);
    fs::write(dir.join("out/run.json"), manifest.to_string()).unwrap();

    dir.edgelag("report out").run().exits(0);
    let page = dir.text("out/report.html");
    assert!(page.contains("&lt;/text&gt;"));
    for payload in ["<svg x=", "<script>forged", "secret"] {
        assert!(!page.contains(payload), "{payload}");
    }
}

/// A symlink can point anywhere, including at a device like `/dev/zero` that never reaches EOF.
#[test]
#[ignore = "slow"]
fn rejects_symlinked_or_oversized_manifest() {
    let dir = dir_with_results();
    let path = dir.join("out/run.json");
    let mut messages = Transcript::default();
    let mut assert_rejected = |case: &str| {
        for command in ["report out", "why out -q"] {
            dir.edgelag(command)
                .run()
                .exits(4)
                .no_stdout()
                .add_stderr_to(&mut messages, format!("{command}, with {case}"));
        }
    };

    fs::File::create(&path)
        .unwrap()
        .set_len((256 << 20) + 1)
        .unwrap();
    assert_rejected("a large manifest");
    fs::remove_file(&path).unwrap();
    symlink("/dev/zero", &path).unwrap();
    assert_rejected("a link as manifest");
    messages.assert_eq(stored(
        "hostile/a_manifest_that_is_a_link_or_too_large_is_refused",
    ));
}

/// Commands must not block if an attacker replaces the manifest, lock file, or trial store with a
/// FIFO.
#[test]
#[ignore = "slow"]
fn rejects_named_pipes() {
    let mut messages = Transcript::default();
    for (name, command) in [
        ("run.json", "report out"),
        ("run.json", "why out"),
        ("run.json", "run small.toml -o out"),
        (".edgelag.lock", "report out"),
        (".edgelag.lock", "run small.toml -o out"),
        ("trials.edgelag", "report out"),
    ] {
        let dir = dir_with_results();
        let path = format!("out/{name}");
        let _ = fs::remove_file(dir.join(&path));
        dir.make_pipe(&path);

        dir.edgelag(command)
            .run()
            .exits(4)
            .add_stderr_to(&mut messages, format!("{command}, with {name} as a pipe"));
    }

    messages.assert_eq(stored("hostile/pipes_in_the_place_of_files_are_refused"));
}

/// A rerun deletes the previous run's files. Listing an unrelated file in the manifest must not get
/// it deleted too.
#[test]
fn forged_manifest_cannot_delete_other_files() {
    let dir = dir_with_results();
    // Copy a result file so that the forged entry can reuse its checksum.
    let thesis = dir.text("out/summary.csv");
    fs::write(dir.join("out/thesis.tex"), &thesis).unwrap();
    let mut manifest = dir.json("out/run.json");
    manifest["files"]
        .as_array_mut()
        .unwrap()
        .push("thesis.tex".into());
    manifest["sha256"]["thesis.tex"] = manifest["sha256"]["summary.csv"].clone();
    fs::write(dir.join("out/run.json"), manifest.to_string()).unwrap();
    dir.edgelag("run small.toml -q -o out").run().exits(0);
    assert_eq!(dir.text("out/thesis.tex"), thesis);
}

/// An untrusted scenario can point `extends` at any of the user's files, so errors must not leak
/// the file's contents.
#[test]
fn error_messages_do_not_quote_extended_files() {
    let dir = TestDir::empty()
        .file("secret", "token = \"mine, and secret\"\n")
        .file("theirs.toml", "extends = \"secret\"\nduration = \"1s\"\n");
    let output = dir
        .edgelag("check theirs.toml")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: `secret` is not a scenario file
 --> theirs.toml:1:11
  |
1 | extends = "secret"
  |           ^^^^^^^^
  |
  = help: use a file whose name ends in .toml

"#]]);

    assert!(!output.stderr().contains("token"), "{}", output.stderr());
}

/// An untrusted scenario can point `trace.file` at a private file, so errors must not leak the
/// file's contents.
#[test]
fn error_messages_do_not_quote_trace_files() {
    let scenario = indoc! {r#"
        duration = "1s"
        locations.edges = ["FRA"]
        [namespace.kv]
        keys.count = 1
        replicas = ["FRA"]
        replication.single = {}
        [client.users]
        at = "FRA"
        namespace = "kv"
        trace.file = "secret.csv"
    "#};

    let dir = TestDir::empty()
        .file("secret.csv", "token,secret\nmine,hidden\n2,hidden\n")
        .file("replays.toml", scenario);

    let mut messages = Transcript::default();
    for columns in [
        "",
        "trace.header=false",
        "trace.columns.time=1",
        "trace.columns.time=2",
    ] {
        let mut check = dir.edgelag("check replays.toml --skip-bad-rows");
        if !columns.is_empty() {
            check = check.set(&format!("client.users.{columns}"));
        }
        let output = check.set("client.users.trace.columns.key=2").run();

        let stderr = output.add_stderr_to(&mut messages, columns).stderr();
        for word in ["token", "mine", "hidden"] {
            assert!(!stderr.contains(word), "{stderr}");
        }
    }

    messages.assert_eq(stored("hostile/error_messages_do_not_quote_other_files"));
}

/// Guards against terminal escape sequence injection.
#[test]
fn escapes_manifest_text() {
    let dir = dir_with_results();
    let version = env!("CARGO_PKG_VERSION");
    let raw = dir
        .text("out/run.json")
        .replacen(version, "\\u001b[31m\\u009b31m", 1);
    fs::write(dir.join("out/run.json"), raw).unwrap();

    let stderr = dir
        .edgelag("why out -q")
        .run()
        .stderr_eq(str![[r#"
warning: the results were written by edgelag \u{1b}[31m\u{9b}31m, this is [VERSION]; trials may differ

"#]])
        .stderr();
    assert!(
        stderr.chars().all(|c| c == '\n' || !c.is_control()),
        "{stderr:?}"
    );
}
