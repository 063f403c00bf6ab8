//! Property tests that check simulator invariants on random scenarios. Each test documents why its
//! invariant holds.

mod guarantees;
mod observers;
mod purge;
mod staleness_window;
mod unrelated;

use edgelag_experiment::{self as experiment, SummaryRow};
use edgelag_model::case::MetricName;
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{LocationCounters, NamespaceCounters, TrialResult};
use edgelag_test_support::generator::part::{all, fields, millis, one_of, set};
use edgelag_test_support::generator::policy::{self, Mode, ReadSource};
use edgelag_test_support::generator::{
    ALL_OPERATIONS, Feature, GeneratedScenario, READS_AND_WRITES, Scenarios,
};
use edgelag_test_support::lab::{FindByName, count_stale};

#[track_caller]
fn assert_never_stale(sample: &GeneratedScenario) {
    let mut all_reads = 0;
    for trial in sample.trials() {
        let (reads, stale) = count_stale(&trial.namespaces[0]);
        assert_eq!(stale, 0, "of {reads} reads");
        all_reads += reads;
    }
    assert!(all_reads > 0, "nothing was read");
}

/// Returns a generator for simple scenarios with one or two cache tiers.
fn cache_scenarios() -> Scenarios {
    Scenarios::simple().always(Feature::Caches)
}

/// Returns a generator for single-replica scenarios with default options and a read/write mix.
fn one_store() -> Scenarios {
    Scenarios::simple()
        .replicas(1..=1)
        .policies(&[|_| fields("replication.quorum = { r = 1, w = 1 }")])
        .mixes(&["read = 0.8, write = 0.2"])
}

const RTT: &str = "network.rtt.constant";
const MAX_JITTER: &str = "network.jitter.uniform.max";

/// Returns a generator for single-replica scenarios with network delays bounded by [`RTT`] and
/// [`MAX_JITTER`].
fn one_store_with_bounded_delays() -> Scenarios {
    one_store().without("warmup").without("network").with(all([
        set(RTT, millis(0..=400)),
        set("network.jitter.uniform.min", "0ms"),
        set(MAX_JITTER, millis(0..=300)),
    ]))
}

/// With R + W > N, every read quorum intersects every write quorum.
#[test]
#[ignore = "slow"]
fn strict_quorum_is_never_stale() {
    Scenarios::simple()
        .replicas(1..=6)
        .policies(&[policy::strict_quorum])
        .check(120, assert_never_stale);
}

/// With synchronous backups or `stores.ack = "all"`, a write commits only after reaching every
/// replica, so none can serve an older version.
#[test]
#[ignore = "slow"]
fn synchronous_replication_is_never_stale() {
    let backups: policy::PolicyStrategy = |context| {
        let modes = [Mode::Synchronous, Mode::AllBackups];
        policy::primary_backup_with(context, &modes, ReadSource::Either)
    };
    let stores: policy::PolicyStrategy = |_| set("replication.stores.ack", "all");

    Scenarios::simple()
        .replicas(2..=3)
        .policies(&[stores, backups, backups, backups])
        .check(100, assert_never_stale);
}

/// A read can only be stale if a write has created a newer version.
#[test]
#[ignore = "slow"]
fn read_only_workload_is_never_stale() {
    cache_scenarios()
        .mixes(&["read = 1"])
        .check(60, assert_never_stale);
}

/// One arrival every 100 ms must yield exactly 100 responses per location in 10 s, regardless of
/// phase. With Poisson arrivals, the count must be within five standard deviations of the mean.
#[test]
#[ignore = "slow"]
fn each_operation_ends_exactly_once() {
    let scenarios = Scenarios::simple()
        .sometimes(Feature::Caches, 67)
        .with_regular_arrivals();
    scenarios.check(100, |regular| {
        let operations = regular.regular_operations();
        for trial in regular.trials() {
            let counters = &trial.namespaces[0];
            assert_eq!(response_count(&counters.all), operations);

            let locations = counters.locations.iter().flatten();
            let counts: Vec<u64> = locations.map(|location| response_count(location)).collect();
            assert!(
                counts.iter().all(|&count| count == 0 || count == 100),
                "{counts:?}"
            );
            assert_eq!(counts.iter().sum::<u64>(), operations);
        }

        let poisson = regular
            .without("client.users.arrivals")
            .with("client.users.arrivals.poisson = '40/s'");
        let mean = 4.0 * operations as f64;
        for trial in poisson.trials() {
            let count = response_count(&trial.namespaces[0].all) as f64;
            assert!(
                (count - mean).abs() < 5.0 * mean.sqrt(),
                "{count} of {mean}"
            );
        }
    });
}

/// Counts successful operations of all kinds.
fn response_count(counters: &LocationCounters) -> u64 {
    let counts = OpKind::ALL.map(|kind| counters.op(kind).latency.count());
    counts.iter().sum()
}

/// A cached value was current when the replica served it, so any commit it misses came later. The
/// value then spends one return trip in flight and at most one TTL in the cache. The return trip is
/// at most RTT/2 plus two jitter delays, one within the origin and one to the edge.
#[test]
#[ignore = "slow"]
fn staleness_is_bounded_by_ttl_plus_fetch() {
    const TTL: &str = "namespace.kv.cache.edge.ttl";
    let scenarios = one_store_with_bounded_delays().with(all([
        set(TTL, millis(0..=3_000)),
        set("namespace.kv.cache.edge.coalesce", one_of([true, false])),
    ]));

    let mut stale_reads = 0;
    scenarios.check(100, |sample| {
        let return_trip = sample.millis(RTT) / 2 + 1 + 2 * sample.millis(MAX_JITTER);
        let bound = (sample.millis(TTL) + return_trip) * 1_000_000;
        for trial in sample.trials() {
            let stale_by = &trial.namespaces[0].stale_by;
            stale_reads += stale_by.count();
            let longest = stale_by.max().unwrap_or(0);
            assert!(longest <= bound, "{longest} ns are more than {bound} ns");
        }
    });

    assert!(
        stale_reads > 1_000,
        "the bound was not tried: {stale_reads} stale reads"
    );
}

/// With common random numbers, a read gets the same responses at the same times for any R, and
/// writes don't depend on reads. The first R + 1 responses are a superset of the first R, so no
/// read can get staler.
///
/// The test excludes random quorums, which aren't nested, and updates, whose writes wait on a read.
#[test]
#[ignore = "slow"]
fn larger_r_never_makes_reads_staler() {
    let scenarios = Scenarios::simple()
        .replicas(2..=5)
        .policies(&[policy::quorum])
        .mixes(&[READS_AND_WRITES])
        .replace(
            "namespace.kv.replication.quorum.reads_to",
            one_of(["all", "nearest"]),
        );

    let mut stale_reads = 0;
    scenarios.check(60, |sample| {
        let mut previous: Vec<TrialResult> = Vec::new();
        for r in 1..=sample.locations("namespace.kv.replicas").len() {
            let with_r = sample.with(&format!("namespace.kv.replication.quorum.r = {r}"));
            let current = with_r.trials();
            for (smaller_r, larger_r) in previous.iter().zip(&current) {
                assert_no_staler(larger_r, smaller_r);
                stale_reads += stale_read_count(smaller_r);
            }
            previous = current;
        }
    });

    assert!(
        stale_reads > 1_000,
        "the property was not tried: {stale_reads} stale reads"
    );
}

pub(crate) fn stale_read_count(trial: &TrialResult) -> u64 {
    trial.namespaces[0].all.op(OpKind::Read).checked.stale
}

/// Asserts that `trial` has the same read count as `reference` and is no worse on stale reads,
/// versions behind, or total staleness.
#[track_caller]
pub(crate) fn assert_no_staler(trial: &TrialResult, reference: &TrialResult) {
    let actual = trial.namespaces[0].all.op(OpKind::Read).checked;
    let bound = reference.namespaces[0].all.op(OpKind::Read).checked;

    assert_eq!(actual.reads, bound.reads);
    assert!(
        actual.stale <= bound.stale
            && actual.behind <= bound.behind
            && actual.stale_by <= bound.stale_by,
        "{actual:?} is staler than {bound:?}"
    );
}

/// The counters must record exactly one check per read, one cause per stale read, and one result
/// per cache request. Per-location counts must sum to the totals.
#[test]
#[ignore = "slow"]
fn counts_add_up() {
    let mut stale_reads = 0;
    let mut coalesced = 0;
    cache_scenarios()
        .mixes(&[ALL_OPERATIONS])
        .check(120, |sample| {
            for trial in sample.trials() {
                let counters = &trial.namespaces[0];
                assert_read_checks_add_up(counters);
                assert_locations_add_up(counters);
                assert_requests_add_up(&counters.all, sample);

                stale_reads += stale_read_count(&trial);
                coalesced += counters.all.first.coalesced;
            }
        });

    assert!(
        stale_reads > 1_000 && coalesced > 100,
        "tried on {stale_reads} stale reads, {coalesced} coalesced"
    );
}

fn assert_read_checks_add_up(counters: &NamespaceCounters) {
    let read = counters.all.op(OpKind::Read);
    let checked = read.checked;

    assert_eq!(checked.reads, read.latency.count());
    assert_eq!(counters.all.causes.iter().sum::<u64>(), checked.stale);
    assert_eq!(counters.all.behind_up_to(100), checked.reads);
    assert_eq!(counters.all.behind_by(0), checked.reads - checked.stale);
    assert_eq!(counters.stale_by.count(), checked.stale);
    assert_eq!(counters.stale_by.sum(), checked.stale_by);
}

fn assert_locations_add_up(counters: &NamespaceCounters) {
    for kind in OpKind::ALL {
        let mut responses = 0;
        let mut stale = 0;
        for location in counters.locations.iter().flatten() {
            responses += location.op(kind).latency.count();
            stale += location.op(kind).checked.stale;
        }
        assert_eq!(responses, counters.all.op(kind).latency.count());
        assert_eq!(stale, counters.all.op(kind).checked.stale);
    }
}

fn assert_requests_add_up(counters: &LocationCounters, sample: &GeneratedScenario) {
    let reads = counters.op(OpKind::Read).checked.reads + counters.op(OpKind::Update).checked.reads;
    assert_eq!(counters.first.requests, reads, "each read meets a cache");

    let mut tiers = vec![("local", counters.first), ("edge", counters.later_edge)];
    if !sample.has("namespace.kv.cache.local") {
        tiers = vec![("edge", counters.first)];
    }
    tiers.push(("upper", counters.upper));
    tiers.retain(|(name, _)| sample.has(&format!("namespace.kv.cache.{name}")));
    for (_, tier) in &tiers {
        assert!(tier.hits + tier.coalesced <= tier.requests);
    }

    // Background refreshes send extra requests upstream, so a tier's forwarded requests wouldn't
    // match its misses.
    let text = sample.text();
    if text.contains("stale_while_revalidate") || text.contains("refresh_") {
        return;
    }
    for (position, (name, tier)) in tiers.iter().enumerate() {
        let next = tiers.get(position + 1);
        let forwarded = next.map_or(counters.origin_requests, |(_, next)| next.requests);

        let misses = tier.requests - tier.hits - tier.coalesced;
        if position == 0 || reuses_all_responses(sample, name) {
            assert_eq!(forwarded, misses, "{name}");
        } else {
            assert!(
                (misses..=misses + tier.coalesced).contains(&forwarded),
                "{name}"
            );
        }
    }
}

/// Returns whether the upper cache tier `tier` can always share a fetched response with coalesced
/// requests. When a response can't be shared, a waiting request issues its own fetch but still
/// counts as coalesced.
fn reuses_all_responses(sample: &GeneratedScenario, tier: &str) -> bool {
    let setting = |key: &str| sample.get(&format!("namespace.kv.cache.{tier}.{key}"));
    let zero = "0ms".into();
    setting("ttl") != Some(&zero)
        && setting("negative_ttl") != Some(&zero)
        && setting("ttl_from") != Some(&"origin".into())
        && setting("ttl_capped").is_none()
        && setting("negative") != Some(&false.into())
}

/// A read is fresh if it is zero versions behind, so the versions-behind curve must start at 1 −
/// stale rate.
#[test]
#[ignore = "slow"]
fn versions_behind_curve_starts_at_fresh_rate() {
    cache_scenarios()
        .mixes(&[READS_AND_WRITES])
        .check(20, |sample| {
            let trials = sample.run(1);
            let stale = experiment::summarize(&trials)
                .find("kv", "read", "stale_rate", "rate")
                .expect("there are reads")
                .value;

            let curves = experiment::curves(&trials[0]);
            let first_point = curves[0].versions_behind.first();
            let fresh = first_point.map_or(1.0, |point| point.estimate.value);
            assert!((1.0 - fresh - stale).abs() < 1e-12, "{fresh} and {stale}");
        });
}

/// Asserts that both scenarios produce the same summary rows among those matching `filter`. Ignores
/// location order, which depends on where a scenario first mentions each location.
#[track_caller]
fn assert_same_rows(
    first: &GeneratedScenario,
    second: &GeneratedScenario,
    filter: fn(&SummaryRow) -> bool,
) {
    let sorted_rows = |sample: &GeneratedScenario| {
        let mut rows = sample.rows();
        rows.retain(filter);
        rows.sort_by(|a, b| a.location().cmp(&b.location()));
        rows
    };
    let first = sorted_rows(first);
    let second = sorted_rows(second);

    for (first, second) in first.iter().zip(&second) {
        assert_eq!(first, second);
    }
    assert_eq!(first.len(), second.len());
}

/// With unlimited capacity and servers, namespaces don't contend for anything, so adding one must
/// leave the other's estimates unchanged.
#[test]
#[ignore = "slow"]
fn namespaces_are_independent() {
    let other = "namespace.aaa = { keys.count = 3, replicas = ['NRT', 'JNB'], \
                 replication.quorum = { r = 1, w = 1 } }, \
                 client.aaa = { at = ['SYD', 'FRA'], per_location = true, namespace = 'aaa', \
                 arrivals.poisson = '30/s', mix = { read = 0.5, write = 0.5 } }";

    cache_scenarios()
        .mixes(&[ALL_OPERATIONS])
        .check(40, |baseline| {
            let combined = baseline.preceded_by(other);
            assert_same_rows(baseline, &combined, |row| row.namespace() == Some("kv"));
        });
}

/// Random draws are per operation and edge caches are per location, so readers at a new location
/// can't affect the others. The test avoids upper tiers and extra writes, both of which would
/// couple locations.
#[test]
#[ignore = "slow"]
fn extra_location_does_not_affect_others() {
    let writers = "at = ['SIN', 'IAD'], per_location = true, namespace = 'kv', arrivals.poisson = '10/s', mix.write = 1";
    let scenarios = cache_scenarios()
        .never(Feature::UpperTiers)
        .mixes(&["read = 1"])
        .replace("client.writers", fields(writers));

    scenarios.check(40, |sample| {
        // Pin two defaults: the tracked write fraction depends on the location count, and the
        // warm-up depends on the request rates.
        let before = &sample
            .without("namespace.kv.visibility")
            .with("namespace.kv.visibility.writes = 0.2, start = 'cold'");

        // Insert at the front so that the other locations' indices shift too.
        let mut edges = before.locations("locations.edges");
        edges.insert(0, "BOM");
        let after = before.with(&format!("locations.edges = {edges:?}"));
        assert_same_rows(before, &after, |row| {
            row.location().is_some_and(|location| location != "BOM")
                && ![
                    MetricName::Staleness,
                    MetricName::StaleRate,
                    MetricName::Behind,
                ]
                .contains(&row.metric())
        });

        // The three excluded metrics pool all locations for their confidence intervals, so compare
        // the raw counters instead.
        for location in &edges[1..] {
            assert_eq!(stale_times(before, location), stale_times(&after, location));
        }
    });
}

/// Formats the stale times and read check counters at location `name`, one string per trial.
fn stale_times(sample: &GeneratedScenario, name: &str) -> Vec<String> {
    let mut locations = sample.case().locations.iter();
    let position = locations.position(|location| location.name == name);
    let position = position.expect("clients are there");

    let mut texts = Vec::new();
    for trial in sample.trials() {
        let counters = trial.namespaces[0].locations[position].as_ref();
        let observed =
            counters.map(|counters| (&counters.stale_times, counters.op(OpKind::Read).checked));
        texts.push(format!("{observed:?}"));
    }
    texts
}
