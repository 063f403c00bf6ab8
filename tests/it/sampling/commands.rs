//! Tests sampled scenarios beyond a plain `run`: sharding, resuming, `validate`, `serve`, and the
//! playground.

use serde_json::{Value, json};

use crate::edgelag::TestDir;
use crate::sweep::{baseline_results, finish_after_kills};

/// A scenario that triggers all three kinds of sampling: keys, time windows, and hot-key reads.
const CACHED: &str = r#"
    duration = "1h"
    trials = 4
    sample = 20_000
    [namespace.kv]
    keys = { count = 1_000_000, popularity.zipf = 0.99 }
    replicas = ["IAD", "FRA", "SIN"]
    replication.quorum = { r = 1, w = 2 }
    cache.edge.ttl = "2s"
    [client.users]
    namespace = "kv"
    at = ["FRA", "SIN", "GRU"]
    reads = "10000/s"
    writes = "20/s"
    write_keys.shuffled = false
"#;

/// A scenario fragment that adds servers at 80% utilization. Modeling their queue takes multiple
/// passes per sampled trial.
const SERVERS: &str = r#"
    [site.store]
    at = "FRA"
    concurrency = 7
    service.read = "1ms"
"#;

#[track_caller]
fn assert_deterministic(text: &str) {
    let expected = baseline_results(text);
    let dir = TestDir::empty().file("s.toml", text);

    // When threads outnumber trials, each trial's keys are split across threads.
    for threads in [1, 16] {
        let command = dir.edgelag(&format!("run s.toml -v --threads {threads}"));
        assert!(command.run().exits(0).stdout().contains(" sampled"));
        assert!(dir.results("results/s") == expected, "{threads} threads");
    }

    for shard in 1..=3 {
        let command = format!("run s.toml --shard {shard}/3 --threads {shard}");
        dir.edgelag(&command).run().exits(0);
    }
    let merge = "report results/s-shards -o merged";
    dir.edgelag(merge).run().exits(0);
    assert!(dir.results("merged") == expected, "shards");
}

#[test]
#[ignore = "slow"]
fn output_is_identical_across_threads_and_shards() {
    assert_deterministic(CACHED);
    assert_deterministic(&format!("{CACHED}{SERVERS}"));
}

#[test]
#[ignore = "slow"]
fn output_is_identical_after_interruption() {
    let text = format!("{CACHED}{SERVERS}").replace("trials = 4", "trials = 12");
    let expected = baseline_results(&text);

    let dir = TestDir::empty().file("s.toml", text);
    finish_after_kills(&dir, || dir.edgelag("run s.toml --threads 1"), 20_000);
    assert!(dir.results("results/s") == expected, "the bytes differ");
}

/// `validate` uses the sample size to decide which differences are significant, so it must count
/// only simulated reads. Four trials simulate 80,000 operations. Frankfurt issues a third of them,
/// and only reads inside a measurement window count.
#[test]
fn prediction_sample_size_counts_only_simulated_reads() {
    let measurements = "location,operation,count,p50_ms,p99_ms\nFRA,read,50000,1,2\n";
    let output = TestDir::empty()
        .file("s.toml", CACHED)
        .file("measured.csv", measurements)
        .edgelag("validate s.toml measured.csv --format json")
        .run();

    let scorecard = output.json();
    let reads = scorecard["values"][0]["predicted"]["n"].as_u64();
    assert!(
        reads.is_some_and(|n| (100..27_000).contains(&n)),
        "{scorecard}"
    );
}

/// `serve` must suggest `--no-traffic`, since a day at 1M reads/s (8.64e10 operations) exceeds the
/// 2e10 limit.
#[test]
fn serve_suggests_no_traffic_for_oversized_workload() {
    let output = TestDir::empty()
        .file("s.toml", CACHED.replace("10000/s", "1000000/s"))
        .edgelag("serve s.toml --address 127.0.0.1:0")
        .run()
        .exits(2);

    let message = output.stderr();
    assert!(message.contains("--no-traffic"), "{message}");
    assert!(!message.contains("sample = "), "{message}");
}

fn call_playground(request: &Value) -> Value {
    let response =
        edgelag_teach::playground::handle_request(request.to_string().as_bytes(), &|| ());
    serde_json::from_slice(&response).expect("answers are JSON")
}

/// Checks that the playground records and explains a stale read. The recording must fit in the
/// trial's only measurement window (under a minute), where caches are in steady state.
#[test]
#[ignore = "slow"]
fn playground_shows_and_explains_stale_read() {
    let results = call_playground(&json!({ "request": "run", "name": "s", "text": CACHED }));
    assert!(results["report"]["summary"].is_string(), "{results}");

    let recording = call_playground(&json!({ "request": "record", "name": "s", "text": CACHED }));
    let seconds = |name: &str| recording[name].as_f64().expect("it is a time") / 1e9;
    assert!(seconds("until_ns") - seconds("from_ns") < 60.0);

    let featured = recording["featured"].as_u64().expect("a read is stale");
    let read = &recording["operations"][featured as usize];
    let position = read["location"].as_u64().expect("it is a position");
    let location = &recording["locations"][position as usize];
    let mut request = json!({
        "request": "explain", "name": "s", "text": CACHED,
        "location": location["name"], "begun_ns": read["begun_ns"], "with_fixes": true,
    });
    for key in ["case", "trial", "namespace", "key"] {
        request[key] = recording[key].clone();
    }

    let response = call_playground(&request);
    assert!(response["sentences"][0].is_string(), "{response}");
    assert!(response["fixes"][0].is_string(), "{response}");
}
