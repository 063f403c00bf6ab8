//! Tests that sampled runs don't overstate their confidence and that commands disclose the
//! sampling.

use indoc::indoc;

use edgelag_test_support::lab;

use crate::edgelag::TestDir;
use crate::report::page;
use crate::summaries::{cell, run_summary};

/// A scenario that reads each key every 10 s on average. That's too rare to trigger hot-key read
/// sampling, so all reads have roughly equal weight.
const UNIFORM: &str = r#"
    duration = "1h"
    trials = 4
    sample = 10_000
    [namespace.kv]
    keys.count = 1_000_000
    replicas = ["IAD"]
    replication.single = {}
    [client.users]
    namespace = "kv"
    at = "FRA"
    arrivals.poisson = "100000/s"
    mix = { read = 1 }
    timeout = "10s"
    access.exponential.mean = "1ms"
"#;

const CACHED: &str = r#"
    duration = "24h"
    trials = 4
    sample = 20_000
    [namespace.kv]
    keys = { count = 1_000_000, popularity.zipf = 1.0 }
    replicas = ["IAD"]
    replication.single = {}
    cache.edge.ttl = "5s"
    [client.users]
    namespace = "kv"
    at = ["FRA", "SIN"]
    per_location = true
    arrivals.poisson = "5000/s"
    mix = { read = 0.999, write = 0.001 }
"#;

/// Rule of three: zero failures in n independent reads gives a 95% upper bound of −ln 0.05 / n on
/// the failure rate. The bound must use the few thousand simulated reads, not the weighted count of
/// 1.4 billion. The read count has a relative standard error of 1 / √n, so the 10% tolerance covers
/// several standard errors.
#[test]
fn zero_failure_bound_uses_simulated_read_count() {
    let case = lab::load(UNIFORM).cases.remove(0);
    let seconds = case
        .plan
        .sample
        .as_ref()
        .unwrap()
        .measured_span()
        .as_secs_f64();
    let simulated_reads = 4.0 * case.simulated_keys() as f64 * 0.1 * seconds;

    let availability = lab::run(UNIFORM).availability("read");
    let (low, _) = availability.interval.unwrap();
    let ratio = (1.0 - low) / (2.996 / simulated_reads);
    assert!(
        (ratio - 1.0).abs() < 0.1,
        "{availability:?} of {simulated_reads}"
    );
}

/// A confidence interval requires ten observations above the percentile. This run simulates at most
/// 40,000 reads, which leaves only four above p99.99.
#[test]
fn undersampled_percentile_has_no_interval() {
    let finding = lab::run(UNIFORM);
    assert!(finding.read("latency", "p99").interval.is_some());
    assert_eq!(finding.read("latency", "p99.99").interval, None);
}

#[test]
fn all_formats_disclose_sampling() {
    let dir = TestDir::empty().file("s.toml", CACHED);
    let output = dir
        .edgelag("run s.toml -o out --format json")
        .run()
        .exits(0);
    let document = output.json();
    let sample = document["sample"].as_str().unwrap();
    assert!(sample.contains(" keys sampled over "), "{sample}");
    assert!(sample.contains(" s of each trial"), "{sample}");

    let verbose = dir
        .edgelag("run s.toml -v --format markdown")
        .run()
        .exits(0);
    assert!(verbose.stdout().contains(sample), "{}", verbose.stdout());
    assert!(page::plain_text(&dir.text("out/report.html")).contains(sample));

    let check_output = dir.edgelag("check s.toml").run().exits(0);
    assert!(
        check_output.stdout().contains(sample),
        "{}",
        check_output.stdout()
    );
}

#[test]
fn summary_says_sampling_varies_by_case() {
    let summary = run_summary(CACHED, "--vary ttl=1s,20s --trials 2", 0);
    let line = &summary.trials.text;
    assert!(line.contains('–') && line.contains(" sampled"), "{line}");
}

/// With clock skew, staleness outside the sample is unbounded, so the summary can give only a lower
/// bound. With exponential lag, the slowest write overall takes far longer than any sampled write,
/// so the summary adds an upper bound. In both cases, the uncertainty comes from sampling, not from
/// a short run.
#[test]
fn sampled_max_staleness_reports_bounds() {
    let with_clocks = CACHED.replace(
        "replication.single = {}",
        "replication.single = {}\nconflicts.clock.skew.normal = '1ms'",
    );
    let max_staleness = |scenario: &str| {
        let summary = run_summary(scenario, "--require staleness.max<1ms", 1);
        cell(&summary, "Max staleness", "").to_owned()
    };
    assert!(max_staleness(&with_clocks).starts_with('≥'));

    let backup = "primary-backup = { primary = 'IAD', lag.exponential.mean = '1s' }";
    let with_lag = CACHED
        .replace(r#"["IAD"]"#, "['IAD', 'FRA']")
        .replace("single = {}", backup);
    assert!(max_staleness(&with_lag).contains(" (≤ "));
}

#[test]
#[ignore = "slow"]
fn page_explains_stale_read_despite_shared_servers_or_caches() {
    let servers = indoc! {"
        [site.store]
        at = 'IAD'
        concurrency = 20
        service.read = '1ms'"};
    let caches = indoc! {"
        [site.edges]
        at = ['FRA', 'SIN']
        capacity.entries = 50_000"};

    for site in [servers, caches] {
        let dir = TestDir::empty().file("s.toml", format!("{CACHED}{site}"));
        dir.edgelag("run s.toml -o out").run().exits(0);
        let page = page::plain_text(&dir.text("out/report.html"));
        let subtitle = ", without load from other keys";
        assert!(page.contains(subtitle), "{page}");
    }
}

/// The report's example stale read should be an edge cache hit on a hot key, like nearly all stale
/// reads here. Most writes go to cold keys, but those produce only a few stale reads, from the
/// second cache tier.
#[test]
#[ignore = "slow"]
fn example_stale_read_shows_dominant_cause() {
    let scenario = r#"
        extends = "cards/workers-kv.toml"
        duration = "6h"
        trials = 2
        sample = 100_000
        namespace.kv.keys = { count = 10_000_000, popularity.zipf = 0.99 }
        [client.users]
        arrivals.poisson = "5000/s"
        mix = { read = 0.995, write = 0.005 }
        write_keys.popularity.zipf = 0.3
    "#;

    for seed in 3..=5 {
        let dir = TestDir::empty().file("s.toml", scenario);
        let command = format!("run s.toml -o out --seed {seed}");
        dir.edgelag(&command).run().exits(0);

        let page = page::plain_text(&dir.text("out/report.html"));
        assert!(page.contains("(cause: edge cache)"), "{page}");
        assert!(page.contains("because an edge cache still has"), "{page}");
    }
}

#[test]
fn why_explains_typical_sampled_read() {
    let dir = TestDir::empty().file("s.toml", CACHED);
    let output = dir.edgelag("why s.toml -o out --trials 4").run().exits(0);
    let text = output.stdout();
    assert!(text.contains("A typical stale read: "), "{text}");
    assert!(text.contains(" sampled"), "{text}");

    let rejection = dir.edgelag("why s.toml -o out --key 987654").run().exits(2);
    let message = "the weighted sample of trial 0 has no read of key 987654";
    assert!(
        rejection.stderr().contains(message),
        "{}",
        rejection.stderr()
    );
}

#[test]
fn history_export_rejects_sampled_scenario() {
    let dir = TestDir::empty().file("s.toml", CACHED);
    let rejection = dir.edgelag("history export s.toml").run().exits(2);
    assert!(
        rejection
            .stderr()
            .contains("a history needs all operations")
    );

    let suggested_command = "history export s.toml --set sample=off --set duration=1s";
    dir.edgelag(suggested_command).run().exits(0);
}

/// The offered load is 100,000 reads/s × 1 ms = 100 servers, so the run must fail with one server
/// and succeed with 200.
#[test]
#[ignore = "slow"]
fn overloaded_sample_never_passes() {
    let site = "site.db = { at = 'IAD', concurrency = 1, service.read = '1ms' }";
    let dir = TestDir::empty().file("s.toml", format!("{site}\n{UNIFORM}"));

    let overloaded = dir
        .edgelag("run s.toml -o out --require read.p99<1h")
        .run()
        .exits(1);
    assert!(
        overloaded
            .stdout()
            .contains("FAIL: the servers of Washington can't keep up")
    );
    dir.edgelag("run s.toml -o out --set site.db.concurrency=200")
        .run()
        .exits(0);
}

#[test]
#[ignore = "slow"]
fn unreproducible_queue_omits_only_affected_metrics() {
    let site = "site.db = { at = 'IAD', concurrency = 8, service.read = '1ms' }";
    let text = format!("{site}\n{CACHED}");
    let dir = TestDir::empty().file("s.toml", text);
    let run = |options: &str| {
        let command = format!("run s.toml -o out --set cache.edge.coalesce=false {options}");
        dir.edgelag(&command).run()
    };

    let latency = run("--require read.p99<10s").exits(3).stdout();
    assert!(
        latency.contains("INCONCLUSIVE: a sample can't reproduce the servers of Washington"),
        "{latency}"
    );
    let summary = dir.text("out/summary.csv");
    assert!(!summary.contains("latency") && !summary.contains("stale_rate"));
    assert!(!dir.join("out/timeline.csv").exists());

    run("--require hit_ratio>1%").exits(0);
    run("--require utilization<99%").exits(0);
}
