//! What the results of a sample claim to know, and what the commands say about it.

use indoc::indoc;

use edgelag_test_support::lab;

use crate::edgelag::Folder;
use crate::report::page;
use crate::summaries::{cell, setup, stored_summary, summary_of};

/// Each key is read once in 10 s, so no read is thinned, and all have about the same weight.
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

/// If none of n independent reads fails, fewer than −ln 0.05 / n do with 95% confidence. Here n is
/// the number of simulated reads, some thousands; the weighted count is 1.4 billion. That count
/// varies by 1 / √n, so 10% are several standard errors.
#[test]
fn a_failure_that_never_occurred_has_the_bound_of_the_simulated_reads() {
    let case = lab::load(UNIFORM).cases.remove(0);
    let seconds = case.sample.as_ref().unwrap().measured_span().as_secs_f64();
    let simulated = 4.0 * case.simulated_keys() as f64 * 0.1 * seconds;

    let answered = lab::run(UNIFORM).availability("read");
    let (low, _) = answered.interval.unwrap();
    let ratio = (1.0 - low) / (2.996 / simulated);
    assert!((ratio - 1.0).abs() < 0.1, "{answered:?} of {simulated}");
}

/// An interval needs ten values beyond the percentile. At most 40,000 reads have 4 beyond p99.99.
#[test]
fn a_percentile_beyond_the_simulated_reads_has_no_interval() {
    let finding = lab::run(UNIFORM);
    assert!(finding.read("latency", "p99").interval.is_some());
    assert_eq!(finding.read("latency", "p99.99").interval, None);
}

#[test]
fn all_formats_say_what_was_sampled() {
    let folder = Folder::empty().file("s.toml", CACHED);
    let ran = folder
        .edgelag("run s.toml -o out --format json")
        .run()
        .exits(0);
    let document = ran.json();
    let sample = document["sample"].as_str().unwrap();
    assert!(sample.contains(" keys sampled over "), "{sample}");
    assert!(sample.contains(" s of each trial"), "{sample}");

    let summary = stored_summary(&folder);
    assert!(summary.to_markdown(&[]).contains(sample));
    assert!(page::words(&folder.text("out/report.html")).contains(sample));

    let checked = folder.edgelag("check s.toml").run().exits(0);
    assert!(checked.stdout().contains(sample), "{}", checked.stdout());
}

#[test]
fn a_range_of_samples_is_said_to_be_over_the_cases() {
    let summary = summary_of(CACHED, "--vary ttl=1s,20s --trials 2", 0);
    let line = setup(&summary, "Run");
    assert!(line.contains('–') && line.contains(" sampled"), "{line}");
}

/// With clocks, nothing bounds the staleness that a sample misses. With an exponential lag, one of
/// all writes takes far longer than any in the sample. Neither has to do with the end of the run.
#[test]
fn the_longest_staleness_of_a_sample_has_its_bounds() {
    let with_clocks = CACHED.replace(
        "replication.single = {}",
        "replication.single = {}\nconflicts.clock.skew.normal = '1ms'",
    );
    let longest = |scenario: &str| {
        let summary = summary_of(scenario, "--require staleness.max<1ms", 1);
        cell(&summary, "Max staleness", "value").to_owned()
    };
    assert!(longest(&with_clocks).starts_with('≥'));

    let backup = "primary-backup = { primary = 'IAD', lag.exponential.mean = '1s' }";
    let with_lag = CACHED
        .replace(r#"["IAD"]"#, "['IAD', 'FRA']")
        .replace("single = {}", backup);
    assert!(longest(&with_lag).contains(" (≤ "));
}

#[test]
#[ignore = "slow"]
fn the_page_explains_a_stale_read_although_keys_share_servers_or_caches() {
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
        let folder = Folder::empty().file("s.toml", format!("{CACHED}{site}"));
        folder.edgelag("run s.toml -o out").run().exits(0);
        let page = page::words(&folder.text("out/report.html"));
        let subtitle = ", without load from other keys";
        assert!(page.contains(subtitle), "{page}");
    }
}

/// Most writes go to keys that are hardly read. If those are stale at all, it is at the second
/// tier. But nearly all stale reads are hits of hot keys at the edge.
#[test]
#[ignore = "slow"]
fn the_stale_read_on_the_page_has_the_main_cause() {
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
        let folder = Folder::empty().file("s.toml", scenario);
        let command = format!("run s.toml -o out --seed {seed}");
        folder.edgelag(&command).run().exits(0);

        let page = page::words(&folder.text("out/report.html"));
        assert!(page.contains("are stale (edge cache)"), "{page}");
        assert!(page.contains("because an edge cache still has"), "{page}");
    }
}

#[test]
fn why_explains_a_typical_read_and_counts_none() {
    let folder = Folder::empty().file("s.toml", CACHED);
    let ran = folder
        .edgelag("why s.toml -o out --trials 4")
        .run()
        .exits(0);
    let text = ran.stdout();
    assert!(text.contains("A typical stale read: "), "{text}");
    assert!(text.contains(" sampled"), "{text}");

    let refused = folder
        .edgelag("why s.toml -o out --key 987654")
        .run()
        .exits(2);
    let message = "the weighted sample of trial 0 has no read of key 987654";
    assert!(refused.stderr().contains(message), "{}", refused.stderr());
}

#[test]
fn a_sample_has_no_history() {
    let folder = Folder::empty().file("s.toml", CACHED);
    let refused = folder.edgelag("history export s.toml").run().exits(2);
    assert!(refused.stderr().contains("a history needs all operations"));

    let advised = "history export s.toml --set sample=off --set duration=1s";
    folder.edgelag(advised).run().exits(0);
}

/// 100,000 reads a second of 1 ms each need 100 servers.
#[test]
#[ignore = "slow"]
fn an_overloaded_sample_passes_nothing() {
    let site = "site.db = { at = 'IAD', concurrency = 1, service.read = '1ms' }";
    let folder = Folder::empty().file("s.toml", format!("{site}\n{UNIFORM}"));

    let overloaded = folder
        .edgelag("run s.toml -o out --require read.p99<1h")
        .run()
        .exits(1);
    assert!(
        overloaded
            .stdout()
            .contains("FAIL: overload, the servers of IAD")
    );
    folder
        .edgelag("run s.toml -o out --set site.db.concurrency=200")
        .run()
        .exits(0);
}

#[test]
#[ignore = "slow"]
fn an_unknown_queue_leaves_out_only_what_it_affects() {
    let site = "site.db = { at = 'IAD', concurrency = 8, service.read = '1ms' }";
    let text = format!("{site}\n{CACHED}");
    let folder = Folder::empty().file("s.toml", text);
    let run = |options: &str| {
        let command = format!("run s.toml -o out --set cache.edge.coalesce=false {options}");
        folder.edgelag(&command).run()
    };

    let latency = run("--require read.p99<10s").exits(3).stdout();
    assert!(
        latency.contains("INCONCLUSIVE: a sample can't reproduce the servers of IAD"),
        "{latency}"
    );
    let summary = folder.text("out/summary.csv");
    assert!(!summary.contains("latency") && !summary.contains("stale_rate"));
    assert!(!folder.at("out/timeline.csv").exists());

    run("--require hit_ratio>1%").exits(0);
    run("--require utilization<99%").exits(0);
}
