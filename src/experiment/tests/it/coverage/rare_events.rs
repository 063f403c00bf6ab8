//! Coverage of intervals for rare events. A single event affects many operations, and most seeds
//! see few events.

use edgelag_experiment::{Scope, Summary};
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::fixtures::coverage::ttl_scenario;
use edgelag_test_support::lab::{FindByName, complement, metric_key};
use edgelag_test_support::scenario_text::scenario;

use super::{SEEDS, count_covered};

/// These bounds may be conservative but must contain the true value for at least 95% of the seeds,
/// less three standard errors.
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

/// Stores fail once in 20,000, 5,000 or 1,500 s, for 20 s on average (exponential), which is d /
/// (d + 1 / r) of the time. Ten trials of 1,000 s see a failure in one of two cases, two failures,
/// or seven on average.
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

/// Links lose 1 in 10,000 or 1 in 1,000 messages independently; ten trials send 4,000. With
/// requests and responses lost with probability p, 1 − (1 − p)² of the reads fail.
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

/// Stale reads behind a TTL T of 60 s with l = 0.5 reads/s as in [`super`], but only one write in
/// 4,000 s. Ten trials of 600 s see one or two writes on average, and one seed in five sees none.
/// Of the 1 + l T reads of a cycle, l (T − (1 − e^(−m T)) / m) are stale.
#[test]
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

/// One server with eight slots in the queue and a load of 0.5 (M/M/1/9). It rejects (1 − ρ) ρ^9 /
/// (1 − ρ^10) of the requests, one in 1,000, in groups while the queue is full. Ten trials send
/// 4,000.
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
