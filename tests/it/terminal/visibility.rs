//! Tests the visibility curve: the fraction of writes that are visible after a given delay.

use crate::edgelag::TestDir;

/// Write-through keeps a new value in the edge cache for 1 s. The edge then refills from the upper
/// cache, whose 10 s entry may predate the write.
///
/// At 20 reads/s, the edge fetches every 1.05 s and the upper cache every 10.5 s. The probability
/// that the upper cache still holds the old value is (10 − 1.05) / 10.5 = 0.85 at 1.05 s, and 0.45
/// at 5.25 s.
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
        // The tolerance is three standard errors for a sample of 400 writes.
        assert!((visible - expected).abs() < 0.075, "{delay}: {visible}");
    }
}
