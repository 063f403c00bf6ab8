//! Checks that size limits on a scenario and its input files are enforced up front.

use std::io::Read;

use indoc::formatdoc;
use snapbox::str;

use edgelag_base::SourceFile;
use edgelag_scenario as scenario;
use edgelag_test_support::lab::try_load;
use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

use super::edit_small;
use crate::edgelag::TestDir;

/// The workload lines in [`SMALL`], which tests replace with a trace.
const ARRIVALS: &str = "arrivals.poisson = \"40/s\"\nmix = { read = 0.9, write = 0.1 }";

/// Concatenates `entry(i)` for each `i` in `0..count`.
fn concat_entries(count: usize, entry: impl Fn(usize) -> String) -> String {
    (0..count).map(entry).collect()
}

fn with_unknown_locations(count: usize) -> String {
    let names = concat_entries(count, |number| format!("\"x{number}\","));
    edit_small(&[(r#"at = "edges""#, &format!("at = [{names}]"))])
}

fn with_custom_locations(count: usize) -> String {
    let locations = concat_entries(count, |number| {
        let degrees = number % 180;
        format!("p{number} = {{ latitude = 1, longitude = {degrees}.5 }}\n")
    });
    format!("{SMALL}[locations.own]\n{locations}")
}

/// Regression test for quadratic blowup. Before the limits existed, each input took between ten
/// seconds and several minutes, and used up to 1 GB.
#[test]
#[ignore = "slow"]
fn rejects_excessive_counts_quickly() {
    let thresholds = concat_entries(4_000, |number| {
        format!(r#""latency{{op=\"read\"}}.p99 < {}ms","#, number + 1)
    });
    let bad_thresholds = concat_entries(30_000, |number| format!("\"x{number} < 1ms\","));
    let faults = concat_entries(4_000, |millis| {
        formatdoc! {r#"
            [fault.f{millis}]
            what.replica-down.at = "FRA"
            start = "{millis}ms"
            for = "1ms"
        "#}
    });
    let variants = concat_entries(20_000, |number| format!("[variant.v{number}]\n"));
    let seeds = concat_entries(1_000, |seed| format!("{seed},"));
    let sweep = format!("[sweep]\nseed = [{seeds}]\n");

    let mut messages = Transcript::default();
    for (case, text) in [
        ("thresholds", format!("require = [{thresholds}]\n{SMALL}")),
        (
            "invalid thresholds",
            format!("require = [{bad_thresholds}]\n{SMALL}"),
        ),
        ("locations of clients", with_unknown_locations(16_000)),
        ("faults", format!("{SMALL}{faults}")),
        ("variants", format!("{SMALL}{variants}")),
        ("own locations", with_custom_locations(14_000)),
        ("values of a sweep", with_custom_locations(1_900) + &sweep),
    ] {
        let dir = TestDir::empty().file("s.toml", text);
        let errors = dir
            .edgelag("check s.toml")
            .cpu_limit(15)
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, case)
            .stderr();
        assert!(errors.len() < 100_000, "{} bytes of messages", errors.len());
    }

    messages.assert_eq(stored(
        "diagnostics/limits/counts_beyond_their_limits_are_refused_at_once",
    ));
}

/// Errors beyond the first 20 are reported only as a count.
#[test]
fn shows_at_most_twenty_errors() {
    let text = with_unknown_locations(1_000);
    let errors = try_load(&text, "").map(drop).expect_err("they are unknown");
    assert_eq!(errors.matches("error: unknown location").count(), 20);
    assert!(
        errors.ends_with("and 980 more errors\n"),
        "{}",
        &errors[errors.len() - 200..]
    );
}

/// The trace reader must stop as soon as a line exceeds the length limit.
#[test]
fn rejects_overlong_trace_line() {
    let text = edit_small(&[(ARRIVALS, r#"trace.file = "t.csv""#)]);
    let open_trace = || {
        let line = std::io::repeat(b'x').take(16 << 20);
        Ok(Box::new(b"time,key\n1,a\n2,".chain(line)) as Box<dyn Read + Send>)
    };
    let files = |_: &str| Ok(SourceFile::new(open_trace));
    let load_error =
        scenario::load("s.toml", text.as_bytes(), &[], &files).expect_err("it is too long");
    let error = load_error.to_string();

    assert_text(
        &error,
        str![[r#"
error: cannot read `t.csv`: line 3 exceeds the limit of 64 KiB
  --> s.toml:17:1
   |
17 | trace.file = "t.csv"
   | ^^^^^

"#]],
    );
}

/// A named pipe must be rejected up front, since opening it would block until a writer connects.
#[cfg(unix)]
#[test]
fn rejects_named_pipe() {
    let trace = r#"trace.file = "pipe""#;
    let dir = TestDir::empty()
        .file(
            "matrix.toml",
            edit_small(&[(r#"rtt.constant = "80ms""#, r#"rtt.matrix = "pipe""#)]),
        )
        .file("extends.toml", "extends = \"pipe.toml\"\nseed = 1\n")
        .file("trace.toml", edit_small(&[(ARRIVALS, trace)]));

    dir.make_pipe("pipe");
    dir.make_pipe("pipe.toml");

    let mut messages = Transcript::default();
    for scenario in ["pipe", "matrix.toml", "extends.toml", "trace.toml"] {
        dir.edgelag(&format!("check {scenario}"))
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, scenario);
    }
    messages.assert_eq(stored("diagnostics/limits/a_pipe_is_refused"));

    dir.edgelag("check -")
        .stdin(SMALL.as_bytes())
        .run()
        .exits(0);
}
