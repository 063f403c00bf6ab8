//! Checks that every counter applies sampling weights, and that timelines spread a sampled window
//! over the period it represents.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering};

use indoc::formatdoc;

use edgelag_base::Failure;
use edgelag_model::case::{Case, FlowFailure, MetricName};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{
    Merge, NamespaceCounters, SpreadSample, StaleTimes, TimeToVisibility, TrialResult, WeightSums,
};
use edgelag_sim::inspect::run_with_weight;
use edgelag_sim::oracle::Guarantee;
use edgelag_sim::{Execution, run_trial};
use edgelag_test_support::generator::{Feature, Scenarios};
use edgelag_test_support::lab::{load, rows, trial, try_load};

/// Runs the first trial with `weight` on every key and clears the fields that don't scale with it.
/// Returns `None` if the trial runs too long or exceeds a limit.
fn weighted_trial(case: &Case, weight: u64) -> Option<TrialResult> {
    let reports = AtomicU32::new(0);
    let within_budget = |_| reports.fetch_add(1, Ordering::Relaxed) < 20;
    let mut result = run_with_weight(case, 0, weight, &within_budget).ok()?;

    // The event count and fingerprint measure the simulator itself, so they aren't weighted.
    result.events = 0;
    result.fingerprint = 0;

    // Visibility measurements do their own sampling. They're tested separately, as are server
    // queues and links.
    result.stations.clear();
    result.egress.clear();

    let all_counters = result.namespaces.iter_mut().flat_map(|namespace| {
        namespace
            .segments
            .iter_mut()
            .flatten()
            .map(Box::as_mut)
            .chain([&mut namespace.total])
    });
    for counters in all_counters {
        counters.time_to_visibility = TimeToVisibility::default();
        counters.spread = SpreadSample::default();
        counters.tracked_weights = WeightSums::default();
        counters.probe_weights = WeightSums::default();
        if let Some(health) = &mut counters.health {
            for series in health.reads.iter_mut().chain(&mut health.writes) {
                series.squared_weights.clear();
            }
        }

        let locations = counters.locations.iter_mut().flatten().map(Box::as_mut);
        for location in locations.chain([&mut counters.all]) {
            location.probes.clear();
            location.stale_times = StaleTimes::default();
        }
        remove_empty(&mut counters.locations);
    }
    for namespace in &mut result.namespaces {
        remove_empty(&mut namespace.segments);
    }

    for flow in &mut result.flows {
        for counters in flow
            .segments
            .iter_mut()
            .flatten()
            .map(Box::as_mut)
            .chain([&mut flow.total])
        {
            counters.weights = WeightSums::default();
        }
    }

    Some(result)
}

/// Drops counters left empty after clearing the visibility measurements. Counters are empty if
/// doubling them changes nothing.
fn remove_empty<T: Merge + Clone + std::fmt::Debug>(slots: &mut [Option<Box<T>>]) {
    for slot in slots {
        slot.take_if(|counters| {
            let mut double = T::clone(counters);
            double.merge(counters);
            format!("{double:?}") == format!("{counters:?}")
        });
    }
}

#[track_caller]
fn assert_same(actual: &TrialResult, expected: &TrialResult, label: &str) {
    if actual.to_bytes() == expected.to_bytes() {
        return;
    }

    let actual = format!("{actual:#?}");
    let expected = format!("{expected:#?}");
    let diffs: Vec<_> = actual
        .lines()
        .zip(expected.lines())
        .filter(|(left, right)| left != right)
        .take(5)
        .collect();
    panic!("{label}: {diffs:#?}");
}

/// Asserts that weight 3 triples every count and weight 0 contributes nothing. Records the names of
/// nonzero rare counters in `seen`. Skips cases that run too long.
fn assert_counts_scale_with_weight(case: &Case, seen: &mut BTreeSet<&'static str>) {
    let runs = [1, 3, 0].map(|weight| weighted_trial(case, weight));
    let [Some(once), Some(thrice), Some(never)] = runs else {
        return;
    };

    let mut merged = once.clone();
    merged.merge_partition(&once);
    merged.merge_partition(&once);
    assert_same(&thrice, &merged, "weight 3");

    merged.merge_partition(&never);
    assert_same(&thrice, &merged, "weight 0");
    for counters in &never.namespaces {
        assert_no_maxima(counters);
    }

    for (name, occurs) in rare_counts(&once) {
        if occurs {
            seen.insert(name);
        }
    }
}

/// Asserts that `counters` has no maximum values (such as max latency) and no disruptions.
/// Comparing merged totals can't detect a zero-weight key leaking into these fields.
fn assert_no_maxima(counters: &NamespaceCounters) {
    for kind in OpKind::ALL {
        assert_eq!(counters.all.op(kind).latency.max(), None);
        assert_eq!(counters.all.op(kind).checked.max_stale_by, 0);
    }
    assert_eq!(counters.all.max_versions_behind(), 0);
    assert_eq!(counters.siblings.map(|siblings| siblings.most), [0, 0]);

    if let Some(health) = &counters.health {
        assert!(
            health
                .reads
                .iter()
                .chain(&health.writes)
                .all(|series| series.disruptions.is_empty())
        );
    }
}

/// Lists the counters that few scenarios exercise, each with whether `trial` exercised it.
fn rare_counts(trial: &TrialResult) -> [(&'static str, bool); 15] {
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

/// A scenario for the `visibility.isolated_writes` measurement, which is unweighted and
/// incompatible with the faults in [`ALL_METRICS`].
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

/// A scenario for daily limits, which are incompatible with those faults too.
const DAILY_LIMITS: &str = r#"
    trials = 1
    namespace.kv = { system = "workers-kv", keys = 10, price.list = "workers-kv-free" }
    client.users = { at = "IAD", writes = "2000/d" }
"#;

/// Catches a metric that is declared but never counted or reported. Such a metric would pass
/// `weight_scales_all_metrics` trivially, because a count of zero is right with any weight.
#[test]
fn every_metric_has_nonzero_row() {
    let mut missing: BTreeSet<MetricName> = MetricName::ALL.iter().copied().collect();
    for row in [ALL_METRICS, ISOLATED_WRITES, DAILY_LIMITS]
        .into_iter()
        .flat_map(rows)
    {
        if row.estimate.value > 0.0 {
            missing.remove(&row.metric());
        }
    }

    assert!(
        missing.is_empty(),
        "{missing:?}: add rows in experiment/summary, or extend all_metrics.toml"
    );
}

/// Runs the check in [`weight_scales_every_count`] on one fixed scenario, for speed.
#[test]
fn weight_scales_all_metrics() {
    let mut seen = BTreeSet::new();
    assert_counts_scale_with_weight(&load(ALL_METRICS).cases[0], &mut seen);
    assert!(!seen.is_empty(), "the trial was too long to compare");
}

fn all_settings() -> Scenarios {
    Scenarios::all_settings().sometimes(Feature::Flows, 30)
}

/// Catches counters that ignore weights. By definition, giving every key weight 3 must match three
/// identical trials, and weight 0 must count nothing.
#[test]
#[ignore = "slow"]
fn weight_scales_every_count() {
    let mut seen = BTreeSet::new();
    all_settings().check(60, |sample| {
        assert_counts_scale_with_weight(sample.case(), &mut seen);
    });
}

/// Repeats [`weight_scales_every_count`] with enough scenarios to exercise every rare counter.
#[test]
#[ignore = "slow"]
fn weight_scales_rare_counts() {
    let mut seen = BTreeSet::new();
    let mut names = Vec::new();
    all_settings().check(1_000, |sample| {
        assert_counts_scale_with_weight(sample.case(), &mut seen);
        if names.is_empty() {
            names.extend(rare_counts(&sample.trial()).map(|(name, _)| name));
        }
    });

    // A few counters appear about once in 1,000 scenarios, so a fresh seed can miss them. The
    // default seed has them all.
    for sample in all_settings().draw(1_000) {
        if names.iter().all(|name| seen.contains(name)) {
            break;
        }
        assert_counts_scale_with_weight(sample.case(), &mut seen);
    }

    names.retain(|name| !seen.contains(name));
    assert!(names.is_empty(), "no scenario has {names:?}");
}

/// One minute of 100,000 reads/s on a single uncached 100-byte key.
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

/// Asserts that `actual` is within four standard errors of `expected`, assuming 2,000 simulated
/// Poisson arrivals. Every caller simulates more than that.
#[track_caller]
fn assert_near(label: &str, actual: u64, expected: f64) {
    let relative_error = actual as f64 / expected - 1.0;
    assert!(
        relative_error.abs() < 4.0 / 2_000_f64.sqrt(),
        "{label}: {actual} for {expected}"
    );
}

/// Despite thinning, each of the 6 million uncached reads must count as one origin request and one
/// value transfer.
#[test]
fn thinned_read_weights_origin_requests() {
    let scenario = load(HOT_KEY);
    for execution in [Execution::Sequential, Execution::Partitioned] {
        let result =
            run_trial(&scenario.cases[0], 0, execution, 1, &|_| true).expect("it is small");
        assert!(result.events < 500_000, "{} events", result.events);

        let all = &result.namespaces[0].all;
        let reads = all.op(OpKind::Read).started();
        assert_near("reads", reads, 6e6);
        assert_eq!(all.origin_requests, reads);
        assert_eq!(all.routing.at_primary.of, reads);
        assert_eq!(all.origin_bytes, u128::from(reads) * 100);
    }
}

/// The store fails every request, so 6 million reads must count 12 million retries despite
/// thinning.
#[test]
fn retries_inherit_thinned_read_weight() {
    let result = trial(&formatdoc! {"
        {HOT_KEY}retries = {{ retries = 2, backoff = '10ms' }}
        [fault.errors]
        what.store-errors.namespaces = ['kv']
        start = '0s'
        for = '60s'
    "});
    let all = &result.namespaces[0].all;
    let reads = all.op(OpKind::Read);

    // The fault ends when the trial does, so reads from the last 0.1 s can succeed.
    let failed = reads.failed[Failure::StoreError as usize];
    assert_near("failures", failed, 6e6);
    assert_near("retries", reads.retries, 12e6);
    assert_eq!(all.origin_requests, reads.started() + reads.retries);
}

/// Ten hours of steady traffic, sampled as one short window.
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
fn assert_evenly_spread(label: &str, slices: &[u64], total: u64) {
    assert!(total > 0, "{label}");
    assert_eq!(slices.iter().sum::<u64>(), total, "{label}");
    for count in slices {
        assert!(count.abs_diff(total / 60) <= 1, "{label}");
    }
}

/// Under steady traffic, each timeline slice gets 1/60 of every count and matches the overall
/// ratios and percentiles. There's no warmup, so the slices sum to the totals.
#[test]
fn window_spreads_evenly_over_period() {
    let scenario = load(STEADY);
    let sample = scenario.cases[0]
        .plan
        .sample
        .as_ref()
        .expect("it is sampled");
    let periods = &sample.periods;
    assert!(periods.len() == 1 && periods[0].weight > 60, "{periods:?}");

    let kv = &trial(STEADY).namespaces[0];
    let reads = kv.all.op(OpKind::Read);

    let locations = kv.locations.iter().flatten().map(Box::as_ref);
    for counters in locations.chain([&kv.all]) {
        let checked = counters.op(OpKind::Read).checked;
        let slices: [_; 60] = counters.timeline.clone().try_into().unwrap();
        assert_evenly_spread("reads", &slices.map(|slice| slice.stale.of), checked.reads);
        assert_evenly_spread(
            "stale",
            &slices.map(|slice| slice.stale.hits),
            checked.stale,
        );
        assert_evenly_spread(
            "hits",
            &slices.map(|slice| slice.cached.hits),
            counters.cache_hits,
        );
    }

    let writes: Vec<u64> = kv
        .timeline
        .iter()
        .map(|slice| slice.counts.writes)
        .collect();
    assert_evenly_spread("writes", &writes, kv.all.op(OpKind::Write).started());

    // Slice histograms have 1% resolution.
    let p99 = reads.latency.quantile(0.99).expect("there are reads");
    let mut total_latency = 0;
    for (slice, reads) in kv.timeline.iter().zip(&kv.all.timeline) {
        let latency = &slice.counts.latency;
        assert_eq!(latency.count(), reads.stale.of);
        let slice_p99 = latency.quantile(0.99).expect("there are reads");
        assert!(slice_p99.abs_diff(p99) <= p99 / 100);
        total_latency += latency.sum();
    }

    assert_eq!(total_latency, reads.latency.sum());
}

/// Scales [`HOT_KEY`] up to 10 billion reads/s for `duration`.
fn huge_traffic(duration: &str) -> String {
    HOT_KEY
        .replace("100000/s", "10000000000/s")
        .replace("60s", duration)
}

/// Checks that counters don't overflow in a day at 10 billion reads/s (8.64e14 reads). The result
/// must also pass `is_compatible_with`, which validates saved trials.
#[test]
fn counters_hold_quadrillion_operations() {
    let text = huge_traffic("24h");
    let result = trial(&text);

    assert_near(
        "reads",
        result.namespaces[0].all.op(OpKind::Read).started(),
        8.64e14,
    );
    assert!(result.is_compatible_with(&result, 0));
}

/// Checks that server busy time stays accurate under huge weights. The traffic peak rules out time
/// sampling, so the planned weight per read is 2e12, which overflows 32 bits. Each read takes 1 ns
/// to serve, so busy nanoseconds should match the read count.
#[test]
fn server_load_survives_huge_weights() {
    let huge = huge_traffic("24h").replace("20_000", "1_000");
    let result = trial(&formatdoc! {"
        {huge}[peak.all]
        start = '1s'
        for = '23h'
        factor = 1.1
        [site.store]
        at = 'IAD'
        concurrency = 1_000
        service.read.constant = '1ns'
    "});

    let reads = result.namespaces[0].all.op(OpKind::Read).started();
    let busy: u128 = result.stations.iter().map(|site| site.busy).sum();
    assert_near("busy nanoseconds", busy as u64, reads as f64);
}

fn load_error(text: &str) -> String {
    try_load(text, "").expect_err("it is too much")
}

#[test]
fn rejects_operation_counts_that_overflow() {
    let long = load_error(&huge_traffic("48h"));
    assert!(
        long.contains("a trial would represent 1.7e15 operations; at most 1e15 can be counted"),
        "{long}"
    );

    let many = load_error(&huge_traffic("24h").replace("trials = 1", "trials = 2_000"));
    assert!(
        many.contains(
            "the trials of a case would represent 1.7e18 operations; at most 1e18 can be counted"
        ),
        "{many}"
    );
}
