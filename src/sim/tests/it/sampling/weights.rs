//! Every count takes the weight of what it counts, and timelines show a window as its whole
//! period.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering};

use indoc::formatdoc;

use edgelag_base::Failure;
use edgelag_model::case::{Case, FlowFailure, MetricName};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{
    Merge, NamespaceTally, Observations, SpreadSample, StaleTimes, Thresholds, WeightSums,
};
use edgelag_sim::inspect::run_with_weight;
use edgelag_sim::oracle::Guarantee;
use edgelag_sim::{Execution, run_trial};
use edgelag_test_support::generator::{Feature, Scenarios};
use edgelag_test_support::lab::{load, rows, trial, try_load};

/// The first trial, if all its keys have this weight; `None` if it takes too long.
fn with_weight(case: &Case, weight: u64) -> Option<Observations> {
    let reports = AtomicU32::new(0);
    let is_short = |_| reports.fetch_add(1, Ordering::Relaxed) < 20;
    let mut found = run_with_weight(case, 0, weight, &is_short).ok()?;

    // These describe the simulation, not the traffic.
    found.events = 0;
    found.fingerprint = 0;

    // Observers choose what they look at, and have properties of their own. So do servers and
    // links.
    found.stations.clear();
    found.egress.clear();

    let tallies = found.namespaces.iter_mut().flat_map(|counts| {
        counts
            .segments
            .iter_mut()
            .flatten()
            .map(Box::as_mut)
            .chain([&mut counts.total])
    });
    for tally in tallies {
        tally.thresholds = Thresholds::default();
        tally.spread = SpreadSample::default();
        tally.followed_weights = WeightSums::default();
        tally.probe_weights = WeightSums::default();

        let locations = tally.locations.iter_mut().flatten().map(Box::as_mut);
        for location in locations.chain([&mut tally.all]) {
            location.probes.clear();
            location.stale_times = StaleTimes::default();
        }
        remove_empty(&mut tally.locations);
    }
    for counts in &mut found.namespaces {
        remove_empty(&mut counts.segments);
    }

    for flow in &mut found.flows {
        for tally in flow
            .segments
            .iter_mut()
            .flatten()
            .map(Box::as_mut)
            .chain([&mut flow.total])
        {
            tally.weights = WeightSums::default();
        }
    }

    Some(found)
}

/// Removes the tallies that only observers had filled. An empty tally equals its double.
fn remove_empty<T: Merge + Clone + std::fmt::Debug>(tallies: &mut [Option<Box<T>>]) {
    for slot in tallies {
        slot.take_if(|tally| {
            let mut double = T::clone(tally);
            double.merge(tally);
            format!("{double:?}") == format!("{tally:?}")
        });
    }
}

#[track_caller]
fn assert_same(found: &Observations, expected: &Observations, what: &str) {
    if found.to_bytes() == expected.to_bytes() {
        return;
    }

    let found = format!("{found:#?}");
    let expected = format!("{expected:#?}");
    let differing: Vec<_> = found
        .lines()
        .zip(expected.lines())
        .filter(|(one, other)| one != other)
        .take(5)
        .collect();
    panic!("{what}: {differing:#?}");
}

/// Compares the weights 3 and 0 with the weight 1. Adds the rare counts that it finds to `seen`.
fn assert_weights_repeat_counts(case: &Case, seen: &mut BTreeSet<&'static str>) {
    let runs = [1, 3, 0].map(|weight| with_weight(case, weight));
    let [Some(once), Some(thrice), Some(never)] = runs else {
        return;
    };

    let mut merged = once.clone();
    merged.add_part(&once);
    merged.add_part(&once);
    assert_same(&thrice, &merged, "weight 3");

    merged.add_part(&never);
    assert_same(&thrice, &merged, "weight 0");
    for tally in &never.namespaces {
        assert_no_maximum(tally);
    }

    for (name, occurs) in rare_counts(&once) {
        if occurs {
            seen.insert(name);
        }
    }
}

/// A sum does not show these.
fn assert_no_maximum(tally: &NamespaceTally) {
    for kind in OpKind::ALL {
        assert_eq!(tally.all.op(kind).latency.max(), None);
        assert_eq!(tally.all.op(kind).checked.max_overdue, 0);
    }
    assert_eq!(tally.all.max_versions_behind(), 0);
    assert_eq!(tally.siblings.map(|siblings| siblings.most), [0, 0]);

    if let Some(health) = &tally.health {
        assert!(
            health
                .reads
                .iter()
                .chain(&health.writes)
                .all(|series| series.disruptions.is_empty())
        );
    }
}

/// Counts that few scenarios have, and whether this trial has them.
fn rare_counts(trial: &Observations) -> [(&'static str, bool); 15] {
    let kv = &trial.namespaces[0];
    let reads = kv.all.op(OpKind::Read);
    let mut bounded = kv.bounded_caches.iter().flatten();
    let mut flows = trial.flows.iter().map(|flow| flow.outcomes());

    [
        ("retries", reads.retries > 0),
        ("hedges", reads.hedges > 0),
        ("failures", reads.failed.iter().sum::<u64>() > 0),
        ("upper tier", kv.all.upper.requests > 0),
        ("local fetches", kv.local_fetches > 0),
        ("polls", kv.polls > 0),
        ("purges", kv.edge_purges > 0),
        ("evictions", bounded.any(|cache| cache.evictions > 0)),
        ("waits at replicas", kv.all.routing.waiting > 0),
        ("overwritten updates", kv.all.updates.overwritten > 0),
        ("superseded writes", kv.superseded.hits > 0),
        ("lost writes", kv.lost_writes > kv.superseded.hits),
        ("siblings", kv.siblings[0].several > 0),
        (
            "steps back",
            kv.all.sessions.reads.violated[Guarantee::MonotonicReads as usize] > 0,
        ),
        (
            "broken flows",
            flows.any(|flows| flows.failed[FlowFailure::TooOld as usize] > 0),
        ),
    ]
}

const ALL_METRICS: &str = include_str!("all_metrics.toml");

/// Isolated writes can't be combined with the faults in [`ALL_METRICS`]. They have no weights.
const ISOLATED_WRITES: &str = r#"
    trials = 1
    duration = "10s"

    [namespace.kv]
    keys.count = 1
    replicas = ["IAD", "FRA"]
    replication.quorum = { r = 1, w = 1 }
    visibility.isolated_writes = 1_000

    [client.users]
    at = ["IAD", "FRA"]
    per_location = true
    namespace = "kv"
    arrivals.poisson = "1/s"
    mix = { read = 0.5, write = 0.5 }
"#;

/// Catches a metric that is declared but never counted or reported. It also keeps the next test
/// honest, because a count of zero is right with any weight.
#[test]
fn every_metric_has_a_nonzero_row() {
    let mut missing: BTreeSet<MetricName> = MetricName::ALL.iter().copied().collect();
    for row in [ALL_METRICS, ISOLATED_WRITES].into_iter().flat_map(rows) {
        if row.estimate.value > 0.0 {
            missing.remove(&row.metric());
        }
    }

    assert!(
        missing.is_empty(),
        "{missing:?}: add rows in experiment/summary, or extend all_metrics.toml"
    );
}

/// The quick version of [`a_weight_repeats_every_count`].
#[test]
fn a_weight_repeats_the_counts_of_all_metrics() {
    let mut seen = BTreeSet::new();
    assert_weights_repeat_counts(&load(ALL_METRICS).cases[0], &mut seen);
    assert!(!seen.is_empty(), "the trial was too long to compare");
}

fn all_settings() -> Scenarios {
    Scenarios::all_settings().sometimes(Feature::Flows, 30)
}

/// By the definition of a weight, a trial whose keys all have the weight 3 has the counts of three
/// equal trials, and one with the weight 0 has none. Any count that ignores its weight breaks this.
#[test]
#[ignore = "slow"]
fn a_weight_repeats_every_count() {
    let mut seen = BTreeSet::new();
    all_settings().check(60, |sample| {
        assert_weights_repeat_counts(sample.case(), &mut seen);
    });
}

/// As [`a_weight_repeats_every_count`], with enough scenarios for all that is rare.
#[test]
#[ignore = "slow"]
fn before_release_a_weight_repeats_rare_counts() {
    let mut seen = BTreeSet::new();
    let mut names = Vec::new();
    all_settings().check(1_000, |sample| {
        assert_weights_repeat_counts(sample.case(), &mut seen);
        if names.is_empty() {
            names.extend(rare_counts(&sample.trial()).map(|(name, _)| name));
        }
    });

    names.retain(|name| !seen.contains(name));
    assert!(names.is_empty(), "no scenario has {names:?}");
}

/// One key of 100 bytes without a cache, read 100,000 times a second for a minute.
const HOT_KEY: &str = r#"
    trials = 1
    duration = "60s"
    warmup = "0s"
    sample = 20_000
    network.rtt.constant = "10ms"

    [namespace.kv]
    keys = { count = 1, size = "100B" }
    replicas = ["IAD"]
    replication.single = {}

    [client.users]
    at = "FRA"
    namespace = "kv"
    arrivals.poisson = "100000/s"
    mix = { read = 1 }
"#;

/// Within four standard errors of a Poisson count from which 2,000 arrivals were simulated. The
/// samples here have more.
#[track_caller]
fn assert_near(what: &str, found: u64, expected: f64) {
    let off = found as f64 / expected - 1.0;
    assert!(
        off.abs() < 4.0 / 2_000_f64.sqrt(),
        "{what}: {found} for {expected}"
    );
}

/// Without a cache, each of the 6 million reads is one request to the replicas, and one value.
#[test]
fn a_thinned_read_without_a_cache_stands_for_as_many_requests() {
    let scenario = load(HOT_KEY);
    for execution in [Execution::General, Execution::Direct] {
        let found = run_trial(&scenario.cases[0], 0, execution, 1, &|_| true).expect("it is small");
        assert!(found.events < 500_000, "{} events", found.events);

        let all = &found.namespaces[0].all;
        let reads = all.op(OpKind::Read).started();
        assert_near("reads", reads, 6e6);
        assert_eq!(all.origin_requests, reads);
        assert_eq!(all.routing.at_primary.of, reads);
        assert_eq!(all.origin_bytes, u128::from(reads) * 100);
    }
}

/// If the store always fails, each of the 6 million reads is retried twice, and sends three
/// requests.
#[test]
fn the_retries_of_a_thinned_read_have_its_weight() {
    let found = trial(&formatdoc! {"
        {HOT_KEY}retries = {{ retries = 2, backoff = '10ms' }}
        [fault.errors]
        what.store-errors.namespaces = ['kv']
        start = '0s'
        for = '60s'
    "});
    let all = &found.namespaces[0].all;
    let reads = all.op(OpKind::Read);

    // The fault ends with the trial, and so do the failures of the last 0.1 s.
    let failed = reads.failed[Failure::StoreError as usize];
    assert_near("failures", failed, 6e6);
    assert_near("retries", reads.retries, 12e6);
    assert_eq!(all.origin_requests, reads.started() + reads.retries);
}

/// Ten hours of steady traffic, of which a trial measures a short window.
const STEADY: &str = r#"
    trials = 1
    duration = "10h"
    warmup = "0s"
    sample = 100_000

    [namespace.kv]
    keys = { count = 1_000, popularity.zipf = 1 }
    replicas = ["IAD"]
    replication.single = {}
    cache.edge.ttl = "2s"

    [client.users]
    at = ["FRA", "SIN"]
    per_location = true
    namespace = "kv"
    arrivals.poisson = "500/s"
    mix = { read = 0.95, write = 0.05 }
"#;

#[track_caller]
fn assert_sixtieths(what: &str, slices: &[u64], total: u64) {
    assert!(total > 0, "{what}");
    assert_eq!(slices.iter().sum::<u64>(), total, "{what}");
    for count in slices {
        assert!(count.abs_diff(total / 60) <= 1, "{what}");
    }
}

/// Each slice of steady traffic has a sixtieth of all counts, and the shares and percentiles of the
/// whole. Without a warm-up, the slices add up to the totals.
#[test]
fn a_window_is_spread_over_the_slices_of_its_period() {
    let scenario = load(STEADY);
    let sample = scenario.cases[0].sample.as_ref().expect("it is sampled");
    let periods = &sample.periods;
    assert!(periods.len() == 1 && periods[0].weight > 60, "{periods:?}");

    let kv = &trial(STEADY).namespaces[0];
    let reads = kv.all.op(OpKind::Read);

    let locations = kv.locations.iter().flatten().map(Box::as_ref);
    for tally in locations.chain([&kv.all]) {
        let checked = tally.op(OpKind::Read).checked;
        let slices: [_; 60] = tally.timeline.clone().try_into().unwrap();
        assert_sixtieths("reads", &slices.map(|it| it.stale.of), checked.reads);
        assert_sixtieths("stale", &slices.map(|it| it.stale.hits), checked.stale);
        assert_sixtieths("hits", &slices.map(|it| it.cached.hits), tally.cache_hits);
    }

    let writes: Vec<u64> = kv.timeline.iter().map(|it| it.counts.writes).collect();
    assert_sixtieths("writes", &writes, kv.all.op(OpKind::Write).started());

    // The histograms of slices resolve 1%.
    let p99 = reads.latency.quantile(0.99).expect("there are reads");
    let mut waited = 0;
    for (slice, reads) in kv.timeline.iter().zip(&kv.all.timeline) {
        let latency = &slice.counts.latency;
        assert_eq!(latency.count(), reads.stale.of);
        let p99_of_slice = latency.quantile(0.99).expect("there are reads");
        assert!(p99_of_slice.abs_diff(p99) <= p99 / 100);
        waited += latency.sum();
    }

    assert_eq!(waited, reads.latency.sum());
}

/// [`HOT_KEY`] with 10,000 million reads a second.
fn huge_traffic(duration: &str) -> String {
    HOT_KEY
        .replace("100000/s", "10000000000/s")
        .replace("60s", duration)
}

/// 10,000 million reads a second for a day are 8.64e14. A journal accepts such counts.
#[test]
fn counts_hold_a_thousand_million_million_operations() {
    let text = huge_traffic("24h");
    let found = trial(&text);

    assert_near(
        "reads",
        found.namespaces[0].all.op(OpKind::Read).started(),
        8.64e14,
    );
    assert!(found.is_compatible_with(&found, 0));
}

/// A peak leaves no time out, so the plan would let a read stand for 2e12, which exceeds 32 bits.
/// Each read keeps a server busy for 1 ns.
#[test]
fn servers_get_the_whole_weight_of_the_heaviest_read() {
    let huge = huge_traffic("24h").replace("20_000", "1_000");
    let found = trial(&formatdoc! {"
        {huge}[peak.all]
        start = '1s'
        for = '23h'
        factor = 1.1
        [site.store]
        at = 'IAD'
        concurrency = 1_000
        service.read.constant = '1ns'
    "});

    let reads = found.namespaces[0].all.op(OpKind::Read).started();
    let busy: u128 = found.stations.iter().map(|site| site.busy).sum();
    assert_near("busy nanoseconds", busy as u64, reads as f64);
}

fn refusal_of(text: &str) -> String {
    try_load(text, "").expect_err("it is too much")
}

#[test]
fn more_operations_than_counts_hold_are_refused() {
    let long = refusal_of(&huge_traffic("48h"));
    assert!(
        long.contains("a trial would represent 1.7e15 operations; at most 1e15 can be counted"),
        "{long}"
    );

    let many = refusal_of(&huge_traffic("24h").replace("trials = 1", "trials = 2_000"));
    assert!(
        many.contains(
            "the trials of a case would represent 1.7e18 operations; at most 1e18 can be counted"
        ),
        "{many}"
    );
}
