//! The share of visible writes over time.

use crate::edgelag::TestDir;

/// A write fills the edge cache for 1 s. Then the edge fetches from the upper cache, whose entry
/// lives for 10 s and may be older than the write. With 20 reads per second, the edge fetches every
/// 1.05 s, and the upper cache every 10.5 s: it still has the old value at 1.05 s with probability
/// (10 − 1.05)/10.5 = 0.85, and at 5.25 s with 0.45.
#[test]
fn write_can_become_invisible_again() {
    let text = r#"seed = 3
trials = 4
warmup = "100s"
duration = "5000s"
[network]
rtt.constant = "0s"
[namespace.kv]
keys.count = 1
replicas = ["IAD"]
replication.single = {}
cache.edge = { ttl = "1s", write_through = 1 }
cache.upper = { at = ["IAD"], ttl = "10s" }
visibility = { delays = ["100ms", "1500ms", "5500ms", "12s"], writes = 1 }
[client.readers]
at = "SIN"
namespace = "kv"
arrivals.poisson = "20/s"
[client.writers]
at = "SIN"
namespace = "kv"
arrivals.every = "50s"
mix.write = 1
"#;

    let dir = TestDir::empty().file("s.toml", text);
    dir.edgelag("run s.toml").run().exits(0);
    let table = dir.text("results/s/visibility.csv");

    for (delay, expected) in [("0.1", 1.0), ("1.5", 0.15), ("5.5", 0.55), ("12", 1.0)] {
        let prefix = format!("s,,kv,*,probe,own,{delay},");
        let Some(cells) = table.lines().find_map(|line| line.strip_prefix(&prefix)) else {
            panic!("no row {prefix}\n{table}");
        };
        let visible: f64 = cells.split(',').next().unwrap().parse().unwrap();
        // Three standard deviations of 400 writes.
        assert!((visible - expected).abs() < 0.075, "{delay}: {visible}");
    }
}
