//! Invariants of every scenario, verified on many random ones. Each test explains why its invariant
//! holds.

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

/// Simple scenarios with one or two tiers of caches.
fn cache_scenarios() -> Scenarios {
    Scenarios::simple().always(Feature::Caches)
}

/// A single store without options, for reads and writes.
fn one_store() -> Scenarios {
    Scenarios::simple()
        .replicas(1..=1)
        .policies(&[|_| fields("replication.quorum = { r = 1, w = 1 }")])
        .mixes(&["read = 0.8, write = 0.2"])
}

const RTT: &str = "network.rtt.constant";
const MAX_JITTER: &str = "network.jitter.uniform.max";

/// A single store, on a network whose delays [`RTT`] and [`MAX_JITTER`] bound.
fn one_store_with_bounded_delays() -> Scenarios {
    one_store().without("warmup").without("network").with(all([
        set(RTT, millis(0..=400)),
        set("network.jitter.uniform.min", "0ms"),
        set(MAX_JITTER, millis(0..=300)),
    ]))
}

/// R + W > N: any R replicas include one of the W that had the write when it committed.
#[test]
#[ignore = "slow"]
fn strict_quorum_is_never_stale() {
    Scenarios::simple()
        .replicas(1..=6)
        .policies(&[policy::strict_quorum])
        .check(120, assert_never_stale);
}

/// A write commits when all replicas have it, so no replica can return an older version. The same
/// holds for stores that must all acknowledge.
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

/// Without writes there is no newer version.
#[test]
#[ignore = "slow"]
fn read_only_workload_is_never_stale() {
    cache_scenarios()
        .mixes(&["read = 1"])
        .check(60, assert_never_stale);
}

/// Arrivals every 100 ms with a random phase: exactly 100 in 10 s at each location, and each
/// operation completes once. Poisson arrivals: within 5 sigma of their mean.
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

/// The number of answered operations of all kinds.
fn response_count(counters: &LocationCounters) -> u64 {
    let counts = OpKind::ALL.map(|kind| counters.op(kind).latency.count());
    counts.iter().sum()
}

/// A cached value was current when the replica was read. It takes at most one way back (half the
/// round trip and two jitters: within the origin, and to the edge) until it is stored, and one TTL
/// until it is last used. The commit that a read misses came after the replica was read.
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
            let stale_by = &trial.namespaces[0].overdue;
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

/// With the same seed, a read asks the same replicas and receives their responses at the same times
/// for any R, and writes do not depend on reads. R + 1 responses therefore include the R responses,
/// and no single read becomes more stale. (This does not hold for R random replicas, whose sets are
/// not nested, or for updates, whose writes wait for their reads.)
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

/// Asserts that a trial has the reads of `reference`, and that they are no staler by any measure.
#[track_caller]
pub(crate) fn assert_no_staler(trial: &TrialResult, reference: &TrialResult) {
    let actual = trial.namespaces[0].all.op(OpKind::Read).checked;
    let bound = reference.namespaces[0].all.op(OpKind::Read).checked;

    assert_eq!(actual.reads, bound.reads);
    assert!(
        actual.stale <= bound.stale
            && actual.behind <= bound.behind
            && actual.overdue <= bound.overdue,
        "{actual:?} is staler than {bound:?}"
    );
}

/// Each read has one verdict, each stale read one cause, and each request to a tier one result. The
/// counts of locations add up to the total.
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
    assert_eq!(counters.overdue.count(), checked.stale);
    assert_eq!(counters.overdue.sum(), checked.overdue);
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

    // Without background refreshes, exactly the misses are forwarded.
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

/// Whether a later tier may serve every response again when it arrives. If not, a request that has
/// joined a fetch needs one of its own afterward, and the tier still counts it as coalesced.
fn reuses_all_responses(sample: &GeneratedScenario, tier: &str) -> bool {
    let setting = |key: &str| sample.get(&format!("namespace.kv.cache.{tier}.{key}"));
    let zero = "0ms".into();
    setting("ttl") != Some(&zero)
        && setting("negative_ttl") != Some(&zero)
        && setting("ttl_from") != Some(&"origin".into())
        && setting("ttl_capped").is_none()
        && setting("negative") != Some(&false.into())
}

/// The stale rate equals 1 − the share of reads that are 0 versions behind.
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

/// Compares the rows that `is_compared` selects. Their order follows the first mention of
/// locations, so it is ignored.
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

/// Namespaces share nothing if capacity and servers are unbounded. Every estimate of the first is
/// identical with and without a second one.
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

/// Readers at an additional location do not affect others: random draws belong to operations, and
/// edge caches to locations. (An upper tier would be shared, and writes would be visible to all;
/// this scenario has neither.)
#[test]
#[ignore = "slow"]
fn extra_location_does_not_affect_others() {
    let writers = "at = ['SIN', 'IAD'], per_location = true, namespace = 'kv', arrivals.poisson = '10/s', mix.write = 1";
    let scenarios = cache_scenarios()
        .never(Feature::UpperTiers)
        .mixes(&["read = 1"])
        .replace("client.writers", fields(writers));

    scenarios.check(40, |sample| {
        // By default, the share of the observed writes depends on the number of locations, and the
        // time to settle on their rates.
        let before = &sample
            .without("namespace.kv.visibility")
            .with("namespace.kv.visibility.writes = 0.2, start = 'cold'");

        // Placed before all others, so that indices change too.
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

        // The intervals of these three rest on all locations, so their observations are compared.
        for location in &edges[1..] {
            assert_eq!(stale_times(before, location), stale_times(&after, location));
        }
    });
}

/// What each trial has observed of stale reads and their times at a location, as text.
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
