//! Snapshot tests for fault validation errors.

use indoc::indoc;
use snapbox::str;

use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

use super::{check_invalid, edit_small};

/// Appends `fault` to the small scenario as `[fault.f]`, asserts that the scenario is rejected, and
/// returns stderr.
#[track_caller]
fn fault_errors(fault: &str) -> String {
    check_invalid(edit_small(&[]) + "\n[fault.f]\n" + fault).stderr()
}

#[test]
fn rejects_fault_without_effect() {
    let mut messages = Transcript::default();
    for what in [
        r#"what.site-down.at = "GRU""#,
        r#"what.site-down.at = "FRAX""#,
        r#"what.link-slow = { from = "FRA" }"#,
        r#"what.link-slow = { from = "FRA", factor = 0 }"#,
        r#"what.site-slow = { at = "FRA" }"#,
        r#"what.site-slow = { at = "FRA", factor = 0.5 }"#,
        r#"what.site-slow = { at = "FRA", factor = 4 }"#,
        r#"what.link-down = { from = "FRA", to = "FRA" }"#,
        r#"what.clock = { at = "FRA", ahead = "1s" }"#,
        r#"what.replica-down.namespaces = ["kx"]"#,
    ] {
        let fault = format!("{what}\nstart = \"5s\"\nfor = \"1s\"\n");
        messages.add(what, fault_errors(&fault));
    }

    messages.assert_eq(stored("diagnostics/faults/a_fault_that_does_nothing"));
}

/// Clients fail over only after `detection_time` (1 s by default), so a fault that ends by then
/// never triggers a failover.
#[test]
fn rejects_detection_after_fault_ends() {
    const WHAT: &str = "what.site-down = { at = \"FRA\", clients = \"next-nearest\" }\n";

    let mut messages = Transcript::default();
    for when in [
        indoc! {r#"
            start = "1s"
            for = "2s"
            detection_time = "2s"
        "#},
        "start = \"1s\"\nfor = \"500ms\"\n",
        indoc! {r#"
            rate = "1/h"
            for = "2s"
            detection_time = "1h"
        "#},
    ] {
        messages.add(when, fault_errors(&format!("{WHAT}{when}")));
    }

    messages.assert_eq(stored(
        "diagnostics/faults/clients_notice_after_the_end_of_the_fault",
    ));
}

#[test]
fn rejects_invalid_replica_down() {
    let mut messages = Transcript::default();
    for fault in [
        "what.replica-down.at = 'GRU'\n",
        "what.replica-down.namespaces = []\n",
        "what.replica-down.disk = 'lost'\n",
        "what.replica-down = {}\n[fault.g]\nwhat.replica-down.at = 'FRA'\nfor = '1s'\n",
    ] {
        messages.add(fault, fault_errors(fault));
    }
    messages.assert_eq(stored("diagnostics/faults/replicas_that_cannot_be_down"));
}

#[test]
fn rejects_invalid_fault_timing() {
    const WHAT: &str = "what.partition.at = \"FRA\"\n";

    let mut messages = Transcript::default();
    for when in [
        "for = \"20s\"\n",
        "rate = \"1/s\"\n",
        "detection_time = \"1s\"\n",
        "start = \"1s\"\nrate = \"1/s\"\nfor = \"1s\"\n",
        "start = \"1h\"\nfor = \"1s\"\n",
        "start = \"1s\"\nfor = \"0s\"\n",
        "rate = \"0/s\"\nfor = \"1s\"\n",
        "start = \"1s\"\nfor.exponential.mean = \"1s\"\n",
        "start = \"1s\"\nfor = \"1s\"\neach = true\n",
    ] {
        messages.add(when, fault_errors(&format!("{WHAT}{when}")));
    }

    messages.assert_eq(stored("diagnostics/faults/a_fault_that_never_occurs"));

    assert_text(
        fault_errors(indoc! {r#"
            what.link-lossy = { from = "FRA", share = 0.1 }
            start = "1s"
            for = "1s"
            detection_time = "2s"
        "#}),
        str![[r#"
error: `detection_time` has no effect: nothing switches to another location after a `link-lossy`
  --> s.toml:24:18
   |
24 | detection_time = "2s"
   |                  ^^^^
   |
   = help: remove it

"#]],
    );

    assert_text(
        fault_errors(indoc! {r#"
            what.site-down.at = "FRA"
            start = "5s"
            for = "5s"
            [fault.g]
            what.site-down.at = "FRA"
            start = "6s"
            for = "1s"
        "#}),
        str![[r#"
error: this fault overlaps with the fault `f` at the same locations
  --> s.toml:24:8
   |
24 | [fault.g]
   |        ^
   |
   = help: combine them into one

"#]],
    );
}

#[test]
fn malformed_fault_gets_one_example() {
    for fault in [
        "",
        "type = 'outage'\nregion = 'FRA'",
        "what = 'site-down'",
        "what.down.at = 'FRA'",
    ] {
        let errors = fault_errors(fault);
        assert_eq!(errors.matches("a complete fault").count(), 1, "{errors}");
    }
}
