//! Tests the diagnostics for server, link, and client settings that are invalid or have no effect.

use indoc::{formatdoc, indoc};
use snapbox::str;

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

use super::check_invalid;

/// Appends the invalid `lines` to the small scenario and returns the resulting errors.
#[track_caller]
fn errors(lines: &str) -> String {
    check_invalid(format!("{SMALL}{lines}\n")).stderr()
}

#[test]
fn invalid_sites() {
    let mut messages = Transcript::default();
    for lines in [
        r#"at = "FRA""#,
        "at = \"FRE\"\nbandwidth = \"1Gbit/s\"",
        "at = \"GRU\"\nbandwidth = \"1Gbit/s\"",
        "at = \"FRA\"\nbandwidth = \"0bit/s\"",
        indoc! {r#"
            at = "FRA"
            concurrency = 0
            service.hit = "1ms""#},
        indoc! {r#"
            at = "FRA"
            queue = 4
            bandwidth = "1Gbit/s""#},
        indoc! {r#"
            at = "FRA"
            concurrency = 4
            bandwidth = "1Gbit/s""#},
        "at = \"IAD\"\nservice.hit = \"1ms\"",
        indoc! {r#"
            at = "IAD"
            service.fill = "1ms"
            service.read = "1ms""#},
    ] {
        messages.add(lines, errors(&format!("[site.them]\n{lines}")));
    }

    messages.assert_eq(stored("diagnostics/sites/invalid_sites"));
}

#[test]
fn invalid_clients() {
    let mut messages = Transcript::default();
    for lines in [
        "keys.shuffled = true",
        "write_keys.popularity.zipf = 21",
        r#"think = "1s""#,
        r#"timeout = "0s""#,
        "retries = { budget = 0 }",
        "retries = { retries = 0, budget = 0.1 }",
        "hedge.after = 5",
        "hedge.after.quantile = 0",
        r#"hedge.after.quantile = "100%""#,
        "hedge.after.quantile = 1.5",
        "timeout = \"1s\"\nhedge.after = \"1s\"",
    ] {
        messages.add(lines, errors(lines));
    }

    messages.assert_eq(stored("diagnostics/sites/invalid_clients"));
}

/// Covers latency distributions specified as dashboard-style percentiles, such as `p50` and `p99`.
#[test]
fn invalid_percentiles() {
    let error = edgelag_base::dist::Percentiles::new(
        vec![edgelag_base::dist::Quantile::new(0.99, 1.0)],
        None,
    )
    .unwrap_err();
    assert_text(
        error.to_string(),
        str![[r#"
one percentile is not enough
help: add another, such as `p50`
"#]],
    );

    let mut messages = Transcript::default();
    for percentiles in [
        "p50 = '1ms'",
        "p50 = '3ms', p99 = '2ms'",
        "p50 = '0ms', p99 = '2ms'",
        "p50 = '1ms', p99 = '9ms', mean = '0.1ms'",
        "p50 = '1ms', p99 = '9ms', max = '20ms'",
        "p50 = '1ms', p100 = '9ms'",
    ] {
        let site = formatdoc! {"
            [site.a]
            at = 'FRA'
            service.read = {{ {percentiles} }}"};
        messages.add(percentiles, errors(&site));
    }

    messages.assert_eq(stored("diagnostics/sites/mistakes_in_percentiles"));
}
