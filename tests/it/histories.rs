//! Tests `edgelag history export` and diagnostics for invalid session settings.

use snapbox::str;

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, assert_text_like, stored};

use crate::edgelag::TestDir;

/// Creates a directory whose `small.toml` has `client_settings` appended to its client table.
fn small_dir_with(client_settings: &str) -> TestDir {
    TestDir::empty().file("small.toml", format!("{SMALL}{client_settings}\n"))
}

const ROAMING_SESSIONS: &str = r#"sessions = { users = 3, route_change = "10%" }"#;

#[test]
fn exports_to_stdout_or_file() {
    let dir = small_dir_with(ROAMING_SESSIONS);
    let stdout = dir
        .edgelag("history export small.toml --trial 2")
        .run()
        .exits(0)
        .no_stderr()
        .stdout();
    let mut lines = stdout.lines();
    assert_eq!(
        lines.next(),
        Some("client,op,key,value,start_ns,end_ns,ok,version")
    );
    assert!(lines.all(|line| line.starts_with("users/FRA/") || line.starts_with("users/SIN/")));

    let into_file = "history export small.toml --trial 2 --out h.csv";
    dir.edgelag(into_file)
        .run()
        .exits(0)
        .no_stderr()
        .no_stdout();
    assert_eq!(dir.text("h.csv"), stdout);
    assert_eq!(dir.file_names("."), ["h.csv", "small.toml"]);

    let other = dir
        .edgelag("history export small.toml --trial 3")
        .run()
        .exits(0)
        .stdout();
    assert_ne!(other, stdout);
}

/// Without sessions, each operation gets its own client ID. An update is one operation, so its read
/// and write share an ID.
#[test]
fn sessionless_operations_each_get_own_client() {
    const OP: usize = 1;
    const START: usize = 4;
    const END: usize = 5;

    let dir = TestDir::with_small();
    let updates = "client.users.mix={ update = 1 }";
    let stdout = dir
        .edgelag("history export small.toml")
        .set(updates)
        .run()
        .exits(0)
        .stdout();
    let first_client_rows: Vec<Vec<&str>> = stdout
        .lines()
        .filter(|line| line.starts_with("users/FRA/0,"))
        .map(|line| line.split(',').collect())
        .collect();

    let [read, write] = &first_client_rows[..] else {
        panic!("not two operations: {first_client_rows:?}");
    };
    assert_eq!(read[OP], "read");
    assert_eq!(write[OP], "write");
    assert_eq!(
        read[END], write[START],
        "the put begins when the get has its answer"
    );
}

#[test]
fn rejects_invalid_exports() {
    let dir = small_dir_with("[sweep]\n\"namespace.kv.replication.quorum.r\" = [1, 2]");

    let mut messages = Transcript::default();
    for args in [
        "history export small.toml",
        "history export small.toml --case r=3",
        "history export small.toml --case r=2 --trial 4",
        "history export",
    ] {
        dir.edgelag(args)
            .run()
            .exits(2)
            .no_stdout()
            .add_stderr_to(&mut messages, args);
    }

    messages.assert_eq(stored("histories/invalid_exports_are_refused"));

    dir.edgelag("history export small.toml --case r=2")
        .run()
        .exits(0);

    let output = dir
        .edgelag("history export small.toml --case r=1")
        .set("client.users.arrivals.poisson=40000/s")
        .set("limits.memory=200MiB")
        .run()
        .exits(2)
        .no_stdout();

    assert_text_like(
        output.stderr(),
        str![[r#"
error: the history would have about 1.0e6 operations and need [..] of memory; the limit is 200 MiB
  = help: shorten the duration, or raise the limit: [limits] memory = "…GiB"

"#]],
    );
}

#[test]
fn invalid_sessions_are_reported() {
    let mut messages = Transcript::default();
    for sessions in [
        "{ users = 0 }",
        "{ route_change = 0.1 }",
        "{ users = 5, route_change = 1.5 }",
    ] {
        let dir = small_dir_with(&format!("sessions = {sessions}"));
        dir.edgelag("check small.toml")
            .run()
            .exits(2)
            .no_stdout()
            .add_stderr_to(&mut messages, sessions);
    }

    messages.assert_eq(stored("histories/invalid_sessions_are_reported"));

    let dir = small_dir_with("sessions = { users = 5, route_change = 0.1 }");
    let output = dir
        .edgelag("check small.toml")
        .set(r#"client.users.at="FRA""#)
        .run()
        .exits(2);
    output.stderr_eq(str![[r#"
error: `route_change` has no effect: these clients have only one location
  --> small.toml:19:40
   |
19 | sessions = { users = 5, route_change = 0.1 }
   |                                        ^^^
   |
   = help: add locations to `at`, or remove `route_change`

"#]]);
}
