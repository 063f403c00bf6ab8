//! Checks confidence interval coverage for rare events. These are hard to estimate because most
//! runs see only a few, and each one can affect many operations.

use edgelag_experiment::{Scope, Summary};
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::fixtures::coverage::ttl_scenario;
use edgelag_test_support::lab::{FindByName, complement, metric_key};
use edgelag_test_support::scenario_text::scenario;

use super::{SEEDS, count_covered};

/// Asserts that coverage is at least 95% minus three standard errors. The check is one-sided
/// because rare-event intervals may be conservative.
#[track_caller]
fn assert_min_coverage(label: &str, covered_count: u32) {
    let coverage = f64::from(covered_count) / f64::from(SEEDS);
    println!("{label}: {coverage}");
    assert!(
        coverage >= 0.95 - 3.0 * (0.95 * 0.05 / f64::from(SEEDS)).sqrt(),
        "{label}: {coverage} hold the truth"
    );
}

fn availability<const N: usize>(namespaces: [&str; N], summary: &Summary) -> [IntervalEstimate; N] {
    namespaces.map(|namespace| {
        let errors = summary.find(namespace, "read", "error_rate", "rate");
        complement(errors.expect("it may fail"))
    })
}

/// The three stores have an MTTF of 20,000, 5,000, and 1,500 s, and exponential outages with an
/// MTTR of 20 s. Unavailability is MTTR / (MTTR + MTTF). On average, ten 1,000 s trials see a total
/// of 0.5, 2, and 7 outages, respectively.
#[test]
#[ignore = "slow"]
fn intervals_cover_availability_under_random_faults() {
    const MTTR: f64 = 20.0;
    let stores = [("rare", 20_000.0), ("some", 5_000.0), ("often", 1_500.0)];
    let mut text = r#"
        trials = 10
        warmup = "200s"
        duration = "1200s"
        locations.own = { here = {} }
        network.rtt.constant = "0ms"
    "#
    .to_owned();

    for (store, mttf) in stores {
        text += &format!(
            r#"
            [namespace.{store}]
            keys.count = 1
            replicas = ["here"]
            replication.single = {{}}
            timeout = "1ms"
            visibility = {{ delays = [], writes = 0 }}
            [client.{store}]
            at = "here"
            namespace = "{store}"
            arrivals.poisson = "0.2/s"
            [fault.{store}]
            what.replica-down.namespaces = ["{store}"]
            rate = "{}/s"
            for.exponential.mean = "{MTTR}s"
            "#,
            1.0 / mttf
        );
    }

    let names = stores.map(|(store, _)| store);
    let true_values = stores.map(|(_, mttf)| 1.0 - MTTR / (MTTR + mttf));
    let counts = count_covered(&text, |summary| availability(names, summary), true_values);
    for ((store, _), covered_count) in stores.into_iter().zip(counts) {
        assert_min_coverage(&format!("availability, faults come {store}"), covered_count);
    }
}

/// The intervals must cover the true availability, (1 − p)², when links drop requests and responses
/// independently with p = 0.0001 or 0.001. Ten trials send only 4,000 messages per link.
#[test]
#[ignore = "slow"]
fn intervals_cover_availability_under_message_loss() {
    let text = r#"
        trials = 10
        duration = "1000s"
        locations.own = { here = {}, there = {}, beyond = {} }
        network.rtt.constant = "0ms"
        [namespace.rare]
        keys.count = 1
        replicas = ["there"]
        replication.single = {}
        timeout = "1ms"
        visibility = { delays = [], writes = 0 }
        [namespace.some]
        keys.count = 1
        replicas = ["beyond"]
        replication.single = {}
        timeout = "1ms"
        visibility = { delays = [], writes = 0 }
        [client.rare]
        at = "here"
        namespace = "rare"
        arrivals.poisson = "0.2/s"
        [client.some]
        at = "here"
        namespace = "some"
        arrivals.poisson = "0.2/s"
        [fault.rare]
        what.link-lossy = { from = "here", to = "there", share = 0.0001 }
        start = "0s"
        for = "1h"
        [fault.some]
        what.link-lossy = { from = "here", to = "beyond", share = 0.001 }
        start = "0s"
        for = "1h"
    "#;

    let true_values = [1e-4f64, 1e-3].map(|loss_rate| (1.0 - loss_rate).powi(2));
    let counts = count_covered(
        text,
        |summary| availability(["rare", "some"], summary),
        true_values,
    );

    for (name, covered_count) in ["rare", "some"].into_iter().zip(counts) {
        assert_min_coverage(&format!("availability, losses are {name}"), covered_count);
    }
}

/// Uses the cache scenario from [`super`] (TTL T = 60 s, λ = 0.5 reads/s) with a write rate μ of
/// one per 4,000 s. Ten 600 s trials total 1.5 writes on average, and one seed in five has none.
/// The true stale rate is λ(T − (1 − e^(−μT)) / μ) / (1 + λT).
#[test]
#[ignore = "slow"]
fn intervals_cover_stale_rate_with_rare_writes() {
    let ttl = 60.0;
    let read_rate = 0.5;
    let write_rate = 0.00025f64;
    let true_value = read_rate * (ttl - (1.0 - (-write_rate * ttl).exp()) / write_rate)
        / (1.0 + read_rate * ttl);
    let stale = |summary: &Summary| [summary.find("kv", "read", "stale_rate", "rate").unwrap()];
    let [covered_count] = count_covered(
        &ttl_scenario("1200s", "0.00025/s").text(),
        stale,
        [true_value],
    );
    assert_min_coverage("stale rate, few writes", covered_count);
}

/// A backup is stale for 100 ms after every write. Its cache holds the key with a probability of
/// λT / (1 + λT), and then for another T / 2 on average. That happens to one of the 200 writes in a
/// typical run, but accounts for most of the mean.
#[test]
#[ignore = "slow"]
fn intervals_cover_mean_staleness_with_rarely_cached_keys() {
    let bounded = r#"
        trials = 10
        warmup = "120s"
        duration = "320s"
        locations.own = { edge = {}, origin = {} }
        network.rtt.constant = "200ms"
        [namespace.kv]
        keys.count = 1000
        replicas = ["origin", "edge"]
        cache.edge.ttl = "60s"
        [namespace.kv.replication.primary-backup]
        primary = "origin"
        mode = "asynchronous"
        read_from = "nearest"
        [client.readers]
        at = "edge"
        reads = "5/min"
        [client.writers]
        at = "origin"
        writes = "0.1/s"
    "#;
    // A limited link removes the staleness bound, even if it's never busy.
    let unbounded = format!("{bounded}[site.edge]\nat = 'edge'\nbandwidth = '1Gbit/s'");

    let (ttl, reads_per_ttl) = (60.0, 0.005);
    let true_value = 0.1 + reads_per_ttl / (1.0 + reads_per_ttl) * ttl / 2.0;
    let staleness = |summary: &Summary| [summary.find("kv", "read", "staleness", "mean").unwrap()];
    for (label, text) in [("bounded", bounded), ("unbounded", &unbounded)] {
        let [covered_count] = count_covered(text, staleness, [true_value]);
        assert_min_coverage(&format!("mean of {label} staleness"), covered_count);
    }
}

/// Confidence intervals must cover a rare, bursty rejection rate with only 4,000 requests over ten
/// trials. One server with eight queue slots is M/M/1/9, so at ρ = 0.5 the blocking probability is
/// (1 − ρ) ρ^9 / (1 − ρ^10), about 1 in 1,000.
#[test]
#[ignore = "slow"]
fn intervals_cover_rare_queue_rejections() {
    let text = scenario()
        .trials(10)
        .times("200ms", "1s")
        .namespace("kv")
        .replicas("here", "single = {}")
        .readers("here", "500/s")
        .table(
            "site.here",
            "at = 'here', concurrency = 1, service.read.exponential.mean = '1ms', queue = 8",
        );

    let true_value = 0.5 * 0.5f64.powi(9) / (1.0 - 0.5f64.powi(10));
    let metrics = |summary: &Summary| {
        let rejections = summary.get(
            "",
            &Scope::ALL.at("here"),
            metric_key("*", "queue_rejections", "rate"),
        );
        let [success_rate] = availability(["kv"], summary);
        [rejections.expect("it has a queue").estimate, success_rate]
    };

    let [rejection_coverage, availability_coverage] =
        count_covered(&text.text(), metrics, [true_value, 1.0 - true_value]);
    assert_min_coverage("refused requests", rejection_coverage);
    assert_min_coverage("availability with a queue", availability_coverage);
}
