//! Error messages for invalid faults.

use super::{refused, small};

/// Expects a single error with this message.
#[track_caller]
fn says(fault: &str, words: &str) {
    let error = refused(small(&[]) + "\n[fault.f]\n" + fault).stderr();
    let first = error.lines().next().unwrap_or_default();
    assert_eq!(first, format!("error: {words}"), "{fault}: {error}");
    assert_eq!(error.matches("error:").count(), 1, "{fault}: {error}");
}

#[test]
fn a_fault_that_does_nothing() {
    for (what, words) in [
        (
            r#"what.site-down.at = "GRU""#,
            "`GRU` has no clients, caches or replicas that could fail",
        ),
        (r#"what.site-down.at = "FRAX""#, "unknown location `FRAX`"),
        (
            r#"what.link-slow = { from = "FRA" }"#,
            "a slow link needs `added` or `factor`",
        ),
        (
            r#"what.link-slow = { from = "FRA", factor = 0 }"#,
            "`factor` is 0; it must be from 1 to 1000000",
        ),
        (
            r#"what.site-slow = { at = "FRA" }"#,
            "a slow site needs `added` or `factor`",
        ),
        (
            r#"what.site-slow = { at = "FRA", factor = 0.5 }"#,
            "`factor` is 0.5; it must be from 1 to 1000000",
        ),
        (
            r#"what.site-slow = { at = "FRA", factor = 4 }"#,
            "`factor` has no effect: `FRA` has no servers with a service time",
        ),
        (
            r#"what.link-down = { from = "FRA", to = "FRA" }"#,
            "no messages are sent over this link",
        ),
        (
            r#"what.clock = { at = "FRA", ahead = "1s" }"#,
            "clock faults have no effect: no namespace orders its writes by clocks",
        ),
        (
            r"what.purge-loss = {}",
            "purge losses have no effect: no purges are sent",
        ),
        (
            r#"what.store-down.namespaces = ["kx"]"#,
            "unknown namespace `kx`",
        ),
    ] {
        says(&format!("{what}\nat = \"5s\"\nfor = \"1s\"\n"), words);
    }
}

/// Clients use another location when they notice that theirs is down, by default after 1 s.
#[test]
fn clients_notice_after_the_end_of_the_fault() {
    const WHAT: &str = "what.site-down = { at = \"FRA\", clients = \"next-nearest\" }\n";
    for (when, after, lasting) in [
        (
            "at = \"1s\"\nfor = \"2s\"\nnoticed_after = \"2s\"\n",
            "2s",
            "2s",
        ),
        ("at = \"1s\"\nfor = \"500ms\"\n", "1s", "500ms"),
        (
            "rate = \"1/h\"\nfor = \"2s\"\nnoticed_after = \"1h\"\n",
            "1h",
            "2s",
        ),
    ] {
        let words = format!(
            "`next-nearest` has no effect: clients notice the fault after {after}, but it ends after {lasting}"
        );
        says(&format!("{WHAT}{when}"), &words);
    }
}

#[test]
fn a_fault_that_never_occurs() {
    const WHAT: &str = "what.cut-off.at = \"FRA\"\n";
    for (when, words) in [
        ("for = \"1s\"\n", "the fault has neither `at` nor `rate`"),
        (
            "at = \"1s\"\nrate = \"1/s\"\nfor = \"1s\"\n",
            "`at` and `rate` cannot be combined",
        ),
        (
            "at = \"1h\"\nfor = \"1s\"\n",
            "the fault starts after the horizon",
        ),
        (
            "at = \"1s\"\nfor = \"0s\"\n",
            "`for` must be longer than 0s",
        ),
        (
            "rate = \"0/s\"\nfor = \"1s\"\n",
            "`rate` must be greater than 0",
        ),
        (
            "at = \"1s\"\nfor.exponential.mean = \"1s\"\n",
            "a fault with `at` needs a fixed duration",
        ),
        (
            "at = \"1s\"\nfor = \"1s\"\neach = true\n",
            "`each` needs `rate`: with `at`, all locations fail at the same time",
        ),
    ] {
        says(&format!("{WHAT}{when}"), words);
    }
    says(
        "what.link-lossy = { from = \"FRA\", share = 0.1 }\nat = \"1s\"\nfor = \"1s\"\nnoticed_after = \"2s\"\n",
        "`noticed_after` has no effect: nothing switches to another location after a `link-lossy`",
    );
    says(
        "what.site-down.at = \"FRA\"\nat = \"5s\"\nfor = \"5s\"\n[fault.g]\nwhat.site-down.at = \"FRA\"\nat = \"6s\"\n\
         for = \"1s\"\n",
        "this fault overlaps with the fault `f` at the same locations",
    );
}
