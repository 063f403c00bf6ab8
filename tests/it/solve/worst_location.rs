//! The worst location as the objective, and objectives and gates without an interval.

use crate::edgelag::{Folder, Ran};

/// Two cities, and a hub without users between them. Nine of ten reads come from FRA.
const HUB: &str = r#"trials = 4
horizon = "10s"
network.rtt.constant = "100ms"
[[network.link]]
from = "FRA"
to = "DXB"
legs = { request = "25ms", response = "25ms" }
[[network.link]]
from = "SIN"
to = "DXB"
legs = { request = "30ms", response = "30ms" }
[namespace.kv]
keys.count = 1
replicas = ["FRA"]
replication.single = {}
[client.many]
at = "FRA"
namespace = "kv"
arrivals.poisson = "90/s"
[client.few]
at = "SIN"
namespace = "kv"
arrivals.poisson = "10/s"
[sweep."namespace.kv.replicas".values]
west = ["FRA"]
hub = ["DXB"]
east = ["SIN"]
[solve]
minimise = 'latency{op="read",location="each"}.mean'
"#;

fn solve(text: &str, more: &str) -> Ran {
    Folder::empty()
        .file("s.toml", text)
        .edgelag(&format!("solve s.toml {more}"))
        .run()
}

/// By hand: the slower city waits 100, 60 and 100 ms; the faster one 0, 50 and 0 ms; the mean
/// reader 10, 51 and 90 ms.
#[test]
fn the_worst_location_decides() {
    let output = solve(HUB, "").exits(0).sentences();
    assert!(output.starts_with("Best: replicas=hub (60 "), "{output}");
    assert!(
        output.contains("in Singapore), the lowest read latency.mean at the worst location"),
        "{output}"
    );
    assert!(
        output.contains("100 ms in Frankfurt") && !output.contains("may be best"),
        "{output}"
    );
    let highest = solve(&HUB.replace("minimise", "maximise"), "")
        .exits(0)
        .sentences();
    assert!(
        highest.starts_with("Best: replicas=hub (50 ") && highest.contains("in Frankfurt"),
        "{highest}"
    );
    let overall = solve(&HUB.replace(",location=\"each\"", ""), "")
        .exits(0)
        .sentences();
    assert!(overall.starts_with("Best: replicas=west "), "{overall}");
}

/// If SIN is cut off, no point answers both cities. The latency of the other city must not make a
/// point the best, nor pass a gate for each location.
#[test]
fn a_location_without_answers_is_not_ignored() {
    let text =
        format!("{HUB}[fault.cut]\nwhat.cut-off.at = [\"SIN\"]\nat = \"0s\"\nfor = \"10s\"\n")
            .replace("keys.count = 1", "keys.count = 1\ntimeout = \"150ms\"");
    solve(&text, "").exits(1);
    let gate = "gates = ['latency{op=\"read\",location=\"each\"}.mean < 1s']\n";
    solve(
        &format!("{gate}{}", text.replace(",location=\"each\"", "")),
        "",
    )
    .exits(3);
}

/// SIN has 100 reads in a trial, so one lies above its p99; an interval needs ten. In 200 s, there
/// are twenty.
#[test]
fn a_percentile_without_an_interval_needs_a_longer_horizon() {
    let objective = HUB.replace("}.mean", "}.p99");
    let gate = format!("gates = ['latency{{op=\"read\",location=\"SIN\"}}.p99 < 80ms']\n{HUB}");
    for text in [objective, gate] {
        let output = solve(&text, "").exits(3).sentences();
        assert!(
            output.contains("use a longer horizon") && !output.contains("more trials"),
            "{output}"
        );
        assert!(!output.contains("Best"), "{output}");
        let output = solve(&text, "--set horizon=200s").exits(0).sentences();
        assert!(output.contains(": replicas=hub ("), "{output}");
    }
}

/// The page's scenario gives the answer and the table that the page shows.
#[test]
fn the_guide_shows_the_current_placement() {
    let page = include_str!("../../../docs/src/how-to/place-replicas.md");
    let block = |start: &str| {
        page.split_once(start)
            .unwrap()
            .1
            .split_once("```")
            .unwrap()
            .0
    };
    let output = solve(block("```toml\n"), "").exits(0).stdout();
    assert!(output.starts_with(block("```text\n")), "{output}");
}
