//! The command `edgelag history verify`. Expected texts are written by hand.

use serde_json::Value;
use snapbox::str;

use super::csv;
use crate::edgelag::Folder;
use crate::report::pictures::{assert_clear_texts, words};
use crate::snapshot::{Transcript, assert_text, stored};

const STALE: &str = "A w x a 0 1000000; A w x b 2000000 3000000; B r x a 4000000 5000000";

fn with_history(history: &str) -> Folder {
    Folder::empty().file("h.csv", csv(history))
}

#[test]
fn the_answer_comes_first_and_the_witness_is_drawn() {
    let folder = with_history(STALE);
    let text = folder
        .edgelag("history verify --history h.csv --chart w.svg")
        .run()
        .exits(1)
        .says_nothing()
        .stdout();
    assert!(
        text.starts_with("The history violates: linearizability.\n"),
        "{text}"
    );
    assert!(
        text.ends_with("  3. 0.004000 s to 0.005000 s: B reads \"a\" (key x, line 4)\n"),
        "{text}"
    );
    assert_text(
        text,
        str![[r#"
The history violates: linearizability.
Checked 3 operations.

  linearizability      violated by 1 key
  read your writes     holds
  monotonic reads      holds
  monotonic writes     holds
  writes follow reads  holds

Violation of linearizability: The last read returns a value that had been replaced before the read began.
  1. 0.000000 s to 0.001000 s: A writes "a" (key x, line 2)
  2. 0.002000 s to 0.003000 s: A writes "b" (key x, line 3)
  3. 0.004000 s to 0.005000 s: B reads "a" (key x, line 4)

"#]],
    );
    assert!(words(&folder.text("w.svg")).contains("(key x, line 4)"));

    let json = folder
        .edgelag("history verify --history h.csv --format json")
        .run()
        .exits(1)
        .stdout();
    let json: Value = serde_json::from_str(&json).unwrap();
    assert_eq!(json["verdict"], "fail");
    assert_eq!(json["guarantees"][1]["verdict"], "pass");
    assert_eq!(json["guarantees"][0]["witness"][2]["start_ns"], 4_000_000);
}

#[test]
fn only_required_guarantees_decide_the_exit_code() {
    let folder = with_history(STALE);
    folder
        .edgelag("history verify --history h.csv --require sessions --chart w.svg")
        .run()
        .exits(0)
        .stderr_eq(str![[r#"
note: no witness to draw in w.svg

"#]]);
    folder
        .edgelag("history verify --history h.csv --require monotonic_reads,linearizability")
        .run()
        .exits(1);

    // The writes overlap, so only versions would show whether C went back.
    let open = with_history("A w x a 0 3; B w x b 1 3; C r x b 4 5; C r x a 6 7");
    open.edgelag("history verify --history h.csv --require monotonic_reads")
        .run()
        .exits(3);
}

#[test]
fn a_trial_and_its_export_have_the_same_result() {
    let folder = Folder::with_small();
    folder
        .edgelag("history export small.toml --trial 2 --out h.csv")
        .run()
        .exits(0);

    let of_trial = folder
        .edgelag("history verify small.toml --trial 2")
        .run()
        .exits(1)
        .stderr_eq(str![[r#"
note: the clients have no `sessions`, so session guarantees show little

"#]])
        .stdout();

    assert_eq!(
        folder
            .edgelag("history verify --history h.csv")
            .run()
            .exits(1)
            .stdout(),
        of_trial
    );
    assert_ne!(
        folder
            .edgelag("history verify small.toml")
            .run()
            .exits(1)
            .stdout(),
        of_trial
    );
}

/// Forty values, each written twice at the same time; the last read is impossible, which only all
/// orders would show.
#[test]
fn a_search_ends_at_its_limit() {
    let writes = (0..80)
        .map(|at| format!("A w x {} 0 10;", at / 2))
        .collect::<String>();
    let folder = with_history(&format!("{writes} B r x 0 11 12; B r x 1 13 14"));
    let ran = folder
        .edgelag("history verify --history h.csv --require linearizability")
        .run()
        .exits(3);
    assert!(ran.stdout().contains("undecided: values repeat"));
}

#[test]
fn invalid_input_is_refused() {
    let head = "client,op,key,value,start_ns,end_ns,ok\r\nA,write,x,1,0,1,fail\r\n";

    let mut messages = Transcript::default();
    for row in [
        "",
        "A,cas,x,1,0,1,ok",
        "A,read,x,1,0.5,1,ok",
        "A,read,x,1,9223372036854775807,,info",
        "A,read,x,1,2,1,ok",
        "A,read,x,1,0,1,yes",
        "A,read,x,1,0",
    ] {
        let folder = Folder::empty().file("h.csv", format!("{head}{row}"));
        folder
            .edgelag("history verify --history h.csv")
            .run()
            .exits(2)
            .prints_nothing()
            .add_stderr_to(&mut messages, row);
    }

    messages.assert_eq(stored("histories/verify/command/invalid_input_is_refused"));

    let folder = Folder::with_small().file("h.csv", "client,op\n");
    folder
        .edgelag("history verify --history h.csv")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: cannot read h.csv: line 1: the column `key` is missing

"#]]);

    let mut usages = Transcript::default();
    for args in [
        "",
        "small.toml --history h.csv",
        "--history h.csv --trial 1",
        "--history h.csv --seed 1",
    ] {
        folder
            .edgelag(format!("history verify {args}").trim())
            .run()
            .exits(2)
            .add_stderr_to(&mut usages, format!("history verify {args}"));
    }

    usages.assert_eq(stored(
        "histories/verify/command/invalid_input_is_refused_usage",
    ));

    let extreme =
        "A w x \u{1b}[2J -9223372036854775807 0; B r x - 9223372036854775806 9223372036854775806";
    let ran = with_history(extreme)
        .edgelag("history verify --history h.csv --chart w.svg")
        .run()
        .exits(1);
    assert!(!ran.stdout().contains('\u{1b}'));
}

const HEAD: &str = "client,op,key,value,start_ns,end_ns,ok,version";

fn verify_rows(rows: &str, line_end: &str, args: &str) -> crate::edgelag::Ran {
    let folder = Folder::empty().file(
        "h.csv",
        format!("{HEAD} / {rows} / ").replace(" / ", line_end),
    );
    folder
        .edgelag(format!("history verify --history h.csv {args}").trim())
        .run()
}

/// In each history, the last read returns a value that was replaced.
#[test]
fn line_ends_and_quotes_hide_no_operation() {
    let stale = "a,write,k,1,0,10,ok / a,write,k,2,20,30,ok / b,read,k,1,40,50,ok";
    for line_end in ["\n", "\r\n", "\r"] {
        let text = verify_rows(stale, line_end, "").exits(1).stdout();
        assert!(text.contains("Checked 3 operations."), "{text}");
        assert!(text.contains("(key k, line 4)"), "{text}");
        assert!(text.contains("3. 0.000000040 s to 0.000000050 s"), "{text}");
    }

    let unclosed = stale.replacen("ok", "ok,,\"cut", 1);
    verify_rows(&unclosed, "\n", "")
        .exits(2)
        .stderr_eq(str![[r#"
error: cannot read h.csv: line 2: a quote is not closed in this line

"#]]);
    verify_rows(
        &stale.replace(",1,", r#","x ","#).replace(",2,", r#","x","#),
        "\n",
        "",
    )
    .exits(1);
}

#[test]
fn a_version_has_one_value() {
    let mut messages = Transcript::default();
    for rows in [
        "a,read,k,x,0,10,ok,0 / a,read,k,y,20,30,ok,0",
        "a,write,k,1,0,10,ok,1 / a,read,k,zz,20,30,ok,1",
    ] {
        verify_rows(rows, "\n", "--require sessions")
            .exits(2)
            .add_stderr_to(&mut messages, rows);
    }
    messages.assert_eq(stored("histories/verify/command/a_version_has_one_value"));
}

/// b sees the second write of a, and then misses the first. If c has written the same value, b may
/// have seen that write.
#[test]
fn a_write_without_an_answer_gets_the_version_of_its_reads() {
    let rows = "a,write,x,1,0,10,ok,1 / a,write,y,1,20,,info, / b,read,y,1,40,50,ok,1 / \
                b,read,x,,60,70,ok,0";
    verify_rows(rows, "\n", "--require monotonic_writes").exits(1);
    verify_rows(
        &format!("{rows} / c,write,y,1,20,,info,"),
        "\n",
        "--require monotonic_writes",
    )
    .exits(3);

    // These writes overlap, so their order follows only from their versions.
    let rows = "a,write,x,1,0,,info, / c,write,x,2,0,9,ok,2 / b,read,x,2,10,11,ok,2 / \
                b,read,x,1,12,13,ok,1";
    verify_rows(rows, "\n", "--require monotonic_reads").exits(1);
}

/// Otherwise it would be unknown whose write a read has seen.
#[test]
fn a_version_has_one_write() {
    let rows = "a,write,x,1,15,35,ok,1 / b,write,x,1,0,30,ok,1";
    verify_rows(rows, "\n", "").exits(2).stderr_eq(str![[r#"
error: cannot read h.csv: line 2: line 3 writes version 1 too; keep only one row

"#]]);
}

#[test]
fn both_rules_for_operations_that_touch_are_named() {
    let text = verify_rows("a,write,k,1,0,10,ok / a,read,k,,10,20,ok", "\n", "")
        .exits(1)
        .stdout();
    assert_text(
        text,
        str![[r#"
The history violates: read your writes.
Checked 2 operations.

  linearizability      holds
  read your writes     violated by 1 operation
  monotonic reads      holds
  monotonic writes     holds
  writes follow reads  holds

Linearizability ignores versions, and operations that touch overlap. Session guarantees use versions, and an operation follows one that ends when it starts.

Violation of read your writes: A client writes a key, and then reads an older version.
  1. 0.000000000 s to 0.000000010 s: a writes "1" (key k, line 2)
  2. 0.000000010 s to 0.000000020 s: a finds no value (key k, line 3)

"#]],
    );
}

/// The history of the guide. The first bar is too short for its label, which stands beside it.
#[test]
fn the_chart_names_each_operation_and_has_a_scale() {
    let folder =
        with_history("A w x light 0 20; A w x dark 50 ?; B r x dark 60 70; B r x light 80 90");
    folder
        .edgelag("history verify --history h.csv --chart w.svg")
        .run()
        .exits(1);

    let svg = words(&folder.text("w.svg"));
    assert_eq!(
        svg.matches(r#"writes "light""#).count(),
        2,
        "in the bar and in the list: {svg}"
    );
    assert!(svg.contains("0.09 µs"), "{svg}");
    assert_clear_texts("the witness", &folder.text("w.svg"));
}
