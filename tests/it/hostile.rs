//! Untrusted results and shares: commands neither read nor write outside the folder, and never
//! hang.

mod damaged;
mod forged;
mod named;

use std::fs;
use std::os::unix::fs::symlink;

use indoc::indoc;
use snapbox::str;

use edgelag_test_support::fixtures::workloads::FOUR;
use edgelag_test_support::snapshot::{Transcript, stored};

use crate::edgelag::Folder;

/// A file outside the folder that must not change.
const MINE: &str = "mine, and secret\n";

/// The results of a run, next to a file of the user.
fn results() -> Folder {
    let folder = Folder::with_small().file("mine.txt", MINE);
    folder.edgelag("run small.toml -q -o out").run().exits(0);
    folder
}

/// The names of temporary and final files that commands write.
const WRITTEN: [&str; 7] = [
    ".edgelag.lock",
    ".report.html.tmp",
    ".run.json.tmp",
    ".why.csv.tmp",
    ".report.html.old",
    "report.html",
    "why.csv",
];

/// The sender controls the content of `run.json`. Following a link would write it to any place.
#[test]
fn no_command_writes_through_a_link() {
    let folder = results();

    let mut messages = Transcript::default();
    for name in WRITTEN {
        for command in ["report out", "why out -q", "run small.toml -q -o out"] {
            let path = folder.at("out").join(name);
            let _ = fs::remove_file(&path);
            symlink("../mine.txt", &path).unwrap();

            // A link is no result of edgelag, so only `--force` gets as far as writing.
            let ran = folder.edgelag(command).arg("--force").run();
            assert_eq!(
                folder.text("mine.txt"),
                MINE,
                "{command} wrote through {name}"
            );

            if name == ".edgelag.lock" {
                ran.exits(4).add_stderr_to(&mut messages, command);
                fs::remove_file(&path).unwrap();
            } else {
                ran.exits(0);
            }
        }
    }

    messages.assert_eq(stored("hostile/no_command_writes_through_a_link"));

    let names = folder.names("out");
    assert!(names.iter().all(|name| !name.starts_with('.')), "{names:?}");
}

/// A hard link to a file outside is equivalent to a symbolic link.
#[test]
fn a_lock_with_a_second_name_is_refused() {
    let folder = results();
    fs::hard_link(folder.at("mine.txt"), folder.at("out/.edgelag.lock")).unwrap();
    folder
        .edgelag("report out")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: opening out/.edgelag.lock: it has another hard link

"#]]);
    assert_eq!(folder.text("mine.txt"), MINE);
}

#[test]
fn a_sweep_writes_through_no_link() {
    let folder = Folder::empty().file("s.toml", FOUR).file("mine.txt", MINE);
    fs::create_dir(folder.at("out")).unwrap();
    symlink("../mine.txt", folder.at("out/.trials.edgelag.tmp")).unwrap();
    folder.edgelag("run s.toml -q -o out").run().exits(0);

    symlink("../mine.txt", folder.at("out/trials.edgelag")).unwrap();
    folder
        .edgelag("run s.toml -q -o out")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: opening out/trials.edgelag: it is a symbolic link; links are not followed

"#]]);
    folder
        .edgelag("report out -q -o merged")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: reading out: it is a symbolic link; links are not followed

"#]]);
    assert_eq!(folder.text("mine.txt"), MINE);
}

/// The page is drawn from data, so neither markup nor the name of a file brings anything into it.
#[test]
fn the_page_takes_no_markup_from_a_manifest() {
    const FORGED: &str = "</text></svg><svg x='>' onload='forged()'><script>forged()</script>";

    let folder = results().file("out/notes.svg", "secret");
    let mut manifest = folder.json("out/run.json");
    let period = serde_json::json!({
        "from": -1e308, "to": 1e308, "tone": "old", "label": FORGED, "is_stale": true,
    });
    let step = |lane: u64| {
        serde_json::json!({
            "at": 0, "time": FORGED, "lane": lane, "tone": "old", "text": FORGED,
        })
    };
    let story = serde_json::json!({
        "length": 1e308,
        "lanes": [{ "name": FORGED, "periods": vec![period; 1000] }],
        "steps": ([vec![step(u64::MAX)], vec![step(0); 1000]].concat()),
    });
    manifest["pictures"] = serde_json::json!({ "notes.svg": FORGED });
    manifest["parts"] = serde_json::json!([{
        "title": "x",
        "picture": "notes.svg",
        "chart": { "name": "notes", "title": FORGED, "subtitle": FORGED, "plot": { "story": story } },
    }]);
    fs::write(folder.at("out/run.json"), manifest.to_string()).unwrap();

    folder.edgelag("report out").run().exits(0);
    let page = folder.text("out/report.html");
    assert!(page.contains("&lt;/text&gt;"));
    for foreign in ["<svg x=", "<script>forged", "secret"] {
        assert!(!page.contains(foreign), "{foreign}");
    }
}

/// Devices may never end, and a link may lead anywhere.
#[test]
#[ignore = "slow"]
fn a_manifest_that_is_a_link_or_too_large_is_refused() {
    let folder = results();
    let path = folder.at("out/run.json");
    let mut messages = Transcript::default();
    let mut refused = |case: &str| {
        for command in ["report out", "why out -q"] {
            folder
                .edgelag(command)
                .run()
                .exits(4)
                .prints_nothing()
                .add_stderr_to(&mut messages, format!("{command}, with {case}"));
        }
    };

    fs::File::create(&path)
        .unwrap()
        .set_len((256 << 20) + 1)
        .unwrap();
    refused("a large manifest");
    fs::remove_file(&path).unwrap();
    symlink("/dev/zero", &path).unwrap();
    refused("a link as manifest");
    messages.assert_eq(stored(
        "hostile/a_manifest_that_is_a_link_or_too_large_is_refused",
    ));
}

/// The manifest and the lock file may themselves be pipes.
#[test]
#[ignore = "slow"]
fn pipes_in_the_place_of_files_are_refused() {
    let mut messages = Transcript::default();
    for (name, command) in [
        ("run.json", "report out"),
        ("run.json", "why out"),
        ("run.json", "run small.toml -o out"),
        (".edgelag.lock", "report out"),
        (".edgelag.lock", "run small.toml -o out"),
        ("trials.edgelag", "report out"),
    ] {
        let folder = results();
        let path = format!("out/{name}");
        let _ = fs::remove_file(folder.at(&path));
        folder.make_pipe(&path);

        folder
            .edgelag(command)
            .run()
            .exits(4)
            .add_stderr_to(&mut messages, format!("{command}, with {name} as a pipe"));
    }

    messages.assert_eq(stored("hostile/pipes_in_the_place_of_files_are_refused"));
}

/// A rerun removes files of earlier results. A forged manifest must not extend this to other files.
#[test]
fn a_forged_manifest_removes_no_other_files() {
    let folder = results();
    // A copy of a result has a known checksum.
    let thesis = folder.text("out/summary.csv");
    fs::write(folder.at("out/thesis.tex"), &thesis).unwrap();
    let mut manifest = folder.json("out/run.json");
    manifest["files"]
        .as_array_mut()
        .unwrap()
        .push("thesis.tex".into());
    manifest["sha256"]["thesis.tex"] = manifest["sha256"]["summary.csv"].clone();
    fs::write(folder.at("out/run.json"), manifest.to_string()).unwrap();
    folder.edgelag("run small.toml -q -o out").run().exits(0);
    assert_eq!(folder.text("out/thesis.tex"), thesis);
}

/// An untrusted scenario may extend any file of the user. Its content must not appear in the
/// output.
#[test]
fn error_messages_do_not_quote_extended_files() {
    let folder = Folder::empty()
        .file("secret", "token = \"mine, and secret\"\n")
        .file("theirs.toml", "extends = \"secret\"\nduration = \"1s\"\n");
    let ran = folder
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

    assert!(!ran.stderr().contains("token"), "{}", ran.stderr());
}

/// The same holds for a file that it replays as a trace.
#[test]
fn error_messages_do_not_quote_other_files() {
    let replays = indoc! {r#"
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

    let folder = Folder::empty()
        .file("secret.csv", "token,secret\nmine,hidden\n2,hidden\n")
        .file("replays.toml", replays);

    let mut messages = Transcript::default();
    for columns in [
        "",
        "trace.header=false",
        "trace.columns.time=1",
        "trace.columns.time=2",
    ] {
        let mut check = folder.edgelag("check replays.toml --skip-bad-rows");
        if !columns.is_empty() {
            check = check.set(&format!("client.users.{columns}"));
        }
        let ran = check.set("client.users.trace.columns.key=2").run();

        let said = ran.add_stderr_to(&mut messages, columns).stderr();
        for word in ["token", "mine", "hidden"] {
            assert!(!said.contains(word), "{said}");
        }
    }

    messages.assert_eq(stored("hostile/error_messages_do_not_quote_other_files"));
}

/// Text from a folder is escaped before it is printed.
#[test]
fn text_from_a_manifest_is_escaped() {
    let folder = results();
    let version = env!("CARGO_PKG_VERSION");
    let raw = folder
        .text("out/run.json")
        .replacen(version, "\\u001b[31m\\u009b31m", 1);
    fs::write(folder.at("out/run.json"), raw).unwrap();

    let said = folder
        .edgelag("why out -q")
        .run()
        .stderr_eq(str![[r#"
warning: the results were written by edgelag \u{1b}[31m\u{9b}31m, this is [VERSION]; trials may differ

"#]])
        .stderr();
    assert!(
        said.chars().all(|c| c == '\n' || !c.is_control()),
        "{said:?}"
    );
}
