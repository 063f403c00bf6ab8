//! How swept keys move gates and objective.

use super::{TTL, solve};
use crate::snapshot::{assert_text, stored};

/// By the closed form of [`TTL`], 3.225 % and 7.492 % of reads are stale at TTLs of 1 s and 2 s.
/// The line through both reaches 1 % at 1 − 2.225 / 4.267 = 0.479 s.
#[test]
fn the_nearest_lever_is_extrapolated() {
    let (_, ran) = solve(TTL, "stale_rate < 1%", "");
    let text = ran.exits(1).stdout().replace("\n  ", " ");
    // Each longer TTL is worse, so none of them is shown.
    assert!(
        text.contains("nearest lever for `stale_rate < 1%`: ttl; extrapolated, "),
        "{text}"
    );
    let (_, needed) = text
        .split_once("; extrapolated, ttl = ")
        .unwrap_or_else(|| panic!("{text}"));
    let needed: f64 = needed.split(' ').next().unwrap().parse().unwrap();
    assert!((needed - 479.0).abs() < 50.0, "{needed} ms");
}

/// 75 % and 97 % of the reads are stale at TTLs of 40 s and 300 s. The line through both would
/// reach 1 % below zero. Still, a shorter TTL would help.
#[test]
fn a_lever_can_lie_beyond_the_sweep() {
    let text = TTL.replace(
        "{ from = \"1s\", to = \"16s\", steps = 5, scale = \"log\" }",
        "[\"40s\", \"300s\"]",
    );
    let (_, ran) = solve(&text, "stale_rate < 1%", "");
    let text = ran.exits(1).stdout().replace("\n  ", " ");
    assert!(
        text.contains("nearest lever for `stale_rate < 1%`: ttl, below the values of the sweep"),
        "{text}"
    );
}

/// A cache with a TTL fetches equally often, however long writers need to reach the store.
#[test]
fn a_key_without_effect_is_named() {
    let text = TTL.replace(
        "[sweep]\n",
        "[sweep]\n\"client.writers.access\" = [{ constant = \"1ms\" }, { constant = \"2ms\" }]\n",
    );
    let text = text.replace("steps = 5", "steps = 2");
    let (_, ran) = solve(&text, "stale_rate < 22%", "--trials 4");
    let text = ran.exits(0).stdout().replace("\n  ", " ");
    assert!(
        text.contains("In these runs, `origin_requests{op=\"read\"}` does not depend on access."),
        "{text}"
    );
    assert!(!text.contains("does not depend on ttl"), "{text}");
}

/// Writers are beside the replica, so only the latency of reads depends on the TTL. The gate names
/// both.
#[test]
fn a_gate_depends_on_a_key_if_one_of_its_operations_does() {
    let text = TTL
        .replace("rtt.constant = \"0s\"", "rtt.constant = \"100ms\"")
        .replace("steps = 5", "steps = 2");
    let text = text.replace(
        "[client.writers]",
        "[client.writers]\naccess.constant = '1ms'",
    );
    let (_, ran) = solve(&text, "latency.mean < 10ms", "--trials 4");
    let text = ran.exits(0).stdout().replace("\n  ", " ");
    assert!(!text.contains("does not depend on ttl"), "{text}");
}

/// The table shows the value found for each gate.
#[test]
fn the_table_shows_what_was_found_for_each_gate() {
    let (_, ran) = solve(TTL, "stale_rate < 22%", "");
    let text = ran.exits(0).stdout();
    let line = |point: &str| {
        text.lines()
            .find(|line| line.starts_with(point))
            .unwrap_or_else(|| panic!("{text}"))
    };
    assert!(text.contains("stale_rate<22%"), "{text}");
    assert!(
        line("ttl=4s ").contains(" best ") && line("ttl=4s ").contains("✓ 1"),
        "{text}"
    );
    assert!(
        line("ttl=16s ").contains(" fails ") && line("ttl=16s ").contains("✗ "),
        "{text}"
    );
    assert_text(text, stored("solve/table_of_gates"));
}
