//! The command runs a search with any number of threads, and resumes it.

use crate::edgelag::Folder;
use crate::sweep::finish_after_kills;

/// One key behind an edge cache with instant fetches, with λ = 2 reads/s and μ = 0.1 writes/s.
/// There are λ/(1 + λT) fetches per second, and the stale share is λ(T − (1 − exp(−μT))/μ)/(1 +
/// λT): 3.2, 7.5, 15.6, 29.3 and 48.6 % for T of 1, 2, 4, 8 and 16 s (closed forms A1 and B1).
const TTL: &str = r#"seed = 5
trials = 16
horizon = "1000s"
minimise = "origin"
[network]
rtt.constant = "0s"
[namespace.kv]
keys.count = 1
replicas = ["IAD"]
replication.quorum = { r = 1, w = 1 }
cache.edge = { ttl = "1s" }
visibility.writes = 0
[client.readers]
at = "SIN"
namespace = "kv"
arrivals.poisson = "2/s"
[client.writers]
at = "IAD"
namespace = "kv"
arrivals.poisson = "0.1/s"
mix = { write = 1 }
[sweep]
"namespace.kv.cache.edge.ttl" = { from = "1s", to = "16s", steps = 5, scale = "log" }
"#;

fn solve(text: &str, goal: &str, more: &str) -> (Folder, crate::edgelag::Ran) {
    let folder = Folder::empty().file("s.toml", text);
    let ran = folder
        .edgelag(&format!("run s.toml {more}"))
        .set(&format!("require=['{goal}']"))
        .run();
    (folder, ran)
}

#[test]
fn results_do_not_depend_on_threads() {
    let bytes = |threads: &str| {
        solve(TTL, "stale_rate < 22%", threads)
            .0
            .results("results/s")
    };
    assert!(bytes("--threads 1") == bytes("--threads 3"));
}

/// Completed trials are kept, and the result is the same.
#[test]
fn an_interrupted_search_gives_the_same_results() {
    let expected = solve(TTL, "stale_rate < 22%", "").0.results("results/s");
    let folder = Folder::empty().file("s.toml", TTL);
    let command = || {
        folder
            .edgelag("run s.toml")
            .set("require=['stale_rate < 22%']")
    };
    finish_after_kills(&folder, command, 8_000);
    assert!(folder.results("results/s") == expected, "the bytes differ");
    assert!(
        !folder
            .names("results/s")
            .contains(&"trials.edgelag".to_owned()),
        "they are in the results"
    );
}
