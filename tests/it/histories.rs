//! The command `edgelag history export`, and errors in session settings.

use snapbox::str;

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, assert_text_like, stored};

use crate::edgelag::Folder;

/// The small scenario with `more` in its table of clients.
fn small(more: &str) -> Folder {
    Folder::empty().file("small.toml", format!("{SMALL}{more}\n"))
}

const MOVING: &str = r#"sessions = { users = 3, route_change = "10%" }"#;

#[test]
fn a_history_goes_to_standard_output_or_a_file() {
    let folder = small(MOVING);
    let printed = folder
        .edgelag("history export small.toml --trial 2")
        .run()
        .exits(0)
        .says_nothing()
        .stdout();
    let mut lines = printed.lines();
    assert_eq!(
        lines.next(),
        Some("client,op,key,value,start_ns,end_ns,ok,version")
    );
    assert!(lines.all(|line| line.starts_with("users/FRA/") || line.starts_with("users/SIN/")));

    let into_file = "history export small.toml --trial 2 --out h.csv";
    folder
        .edgelag(into_file)
        .run()
        .exits(0)
        .says_nothing()
        .prints_nothing();
    assert_eq!(folder.text("h.csv"), printed);
    assert_eq!(folder.names("."), ["h.csv", "small.toml"]);

    let other = folder
        .edgelag("history export small.toml --trial 3")
        .run()
        .exits(0)
        .stdout();
    assert_ne!(other, printed);
}

/// Without sessions each operation is its own client. An update is two operations of the same
/// client.
#[test]
fn without_sessions_each_operation_is_a_client() {
    const OP: usize = 1;
    const START: usize = 4;
    const END: usize = 5;

    let folder = Folder::with_small();
    let updates = "client.users.mix={ update = 1 }";
    let printed = folder
        .edgelag("history export small.toml")
        .set(updates)
        .run()
        .exits(0)
        .stdout();
    let of_first: Vec<Vec<&str>> = printed
        .lines()
        .filter(|line| line.starts_with("users/FRA/0,"))
        .map(|line| line.split(',').collect())
        .collect();

    let [read, write] = &of_first[..] else {
        panic!("not two operations: {of_first:?}");
    };
    assert_eq!(read[OP], "read");
    assert_eq!(write[OP], "write");
    assert_eq!(
        read[END], write[START],
        "the put begins when the get has its answer"
    );
}

#[test]
fn invalid_exports_are_refused() {
    let folder = small("[sweep]\n\"namespace.kv.replication.quorum.r\" = [1, 2]");

    let mut messages = Transcript::default();
    for args in [
        "history export small.toml",
        "history export small.toml --case r=3",
        "history export small.toml --case r=2 --trial 4",
        "history export",
    ] {
        folder
            .edgelag(args)
            .run()
            .exits(2)
            .prints_nothing()
            .add_stderr_to(&mut messages, args);
    }

    messages.assert_eq(stored("histories/invalid_exports_are_refused"));

    folder
        .edgelag("history export small.toml --case r=2")
        .run()
        .exits(0);

    let refused = folder
        .edgelag("history export small.toml --case r=1")
        .set("client.users.arrivals.poisson=40000/s")
        .set("limits.memory=200MiB")
        .run()
        .exits(2)
        .prints_nothing();

    assert_text_like(
        refused.stderr(),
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
        let folder = small(&format!("sessions = {sessions}"));
        folder
            .edgelag("check small.toml")
            .run()
            .exits(2)
            .prints_nothing()
            .add_stderr_to(&mut messages, sessions);
    }

    messages.assert_eq(stored("histories/invalid_sessions_are_reported"));

    let folder = small("sessions = { users = 5, route_change = 0.1 }");
    let alone = folder
        .edgelag("check small.toml")
        .set(r#"client.users.at="FRA""#)
        .run()
        .exits(2);
    alone.stderr_eq(str![[r#"
error: `route_change` has no effect: these clients have only one location
  --> small.toml:19:40
   |
19 | sessions = { users = 5, route_change = 0.1 }
   |                                        ^^^
   |
   = help: add locations to `at`, or remove `route_change`

"#]]);
}
