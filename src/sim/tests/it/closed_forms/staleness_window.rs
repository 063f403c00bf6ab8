//! Tests the `staleness` metric, which measures the *staleness window*: how long an old value stays
//! readable after a write.
//!
//! A window still open when the trial ends is right-censored. For example, a 70 s trial can't
//! observe a true median of 145 s, so it must report a lower bound.

use indoc::{formatdoc, indoc};

use edgelag_experiment::SummaryRow;
use edgelag_model::case::{MetricName, Stat};
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{rows, run};

/// The `staleness` summary rows from one simulation run.
struct StalenessWindow(Vec<SummaryRow>);

impl StalenessWindow {
    #[track_caller]
    fn new(text: &str) -> StalenessWindow {
        let mut rows = rows(text);
        rows.retain(|row| row.metric() == MetricName::Staleness);
        StalenessWindow(rows)
    }

    /// Returns `stat` for namespace `kv` at `location`, or across all locations for `None`.
    #[track_caller]
    fn at(&self, location: Option<&str>, stat: Stat) -> IntervalEstimate {
        let row = self.0.iter().find(|row| {
            row.namespace() == Some("kv") && row.location() == location && row.stat() == stat
        });
        row.expect("the row exists").estimate
    }

    #[track_caller]
    fn overall(&self, stat: Stat) -> IntervalEstimate {
        self.at(None, stat)
    }
}

/// Asserts that the confidence interval, doubled in width, covers `true_value`. Also rejects an
/// interval too wide to be informative.
#[track_caller]
fn assert_covers(estimate: IntervalEstimate, true_value: f64) {
    let (low, high) = estimate.interval.expect("there are enough writes");
    let margin = (high - low) / 2.0;

    assert!(margin < 0.3 * true_value, "{estimate:?} says little");
    assert!(
        (low - margin..=high + margin).contains(&true_value),
        "{estimate:?} instead of {true_value}"
    );
}

/// Asserts that `estimate`, an uncensored maximum, is in `min..=max` and equals its lower
/// confidence limit.
#[track_caller]
fn assert_max_between(estimate: IntervalEstimate, min: f64, max: f64) {
    assert!((min..=max).contains(&estimate.value), "{estimate:?}");
    assert_eq!(estimate.interval.unwrap().0, estimate.value);
}

/// Asserts that `estimate` lies in `min..=max` and that its interval marks it as a lower bound.
#[track_caller]
fn assert_lower_bound_between(estimate: IntervalEstimate, min: f64, max: f64) {
    assert!((min..=max).contains(&estimate.value), "{estimate:?}");
    let (low, high) = estimate.interval.unwrap();
    assert!(low == estimate.value && high > 1.01 * low, "{estimate:?}");
}

/// Builds a scenario with a store in IAD and an edge cache in FRA. Clients read each of 50 keys
/// through the cache at 0.1/s.
fn cached_scenario(duration: &str, edge: &str, writers: &str) -> String {
    format!(
        r#"
        trials = 10
        duration = "{duration}"
        network.rtt.constant = "2ms"

        [namespace.kv]
        keys.count = 50
        replicas = ["IAD"]
        replication.single = {{}}
        cache.edge = {{ {edge} }}

        [client]
        readers = {{ at = "FRA", namespace = "kv", arrivals.poisson = "5/s" }}
        writers = {{ at = "IAD", namespace = "kv", {writers} }}
        "#
    )
}

const SOFT_PURGE: &str = "ttl = '1h', stale_while_revalidate = '1d', purge.soft = true";
const WRITES: &str = "arrivals.poisson = '1/s', mix.write = 1";

/// Runs the same edge cache settings with 3-minute and 30-minute trials.
#[track_caller]
fn run_short_and_long(edge: &str) -> [StalenessWindow; 2] {
    // Run more of the short trials, since each has few samples above the p99.
    let short = cached_scenario("3min", edge, WRITES).replace("trials = 10", "trials = 40");
    let long = cached_scenario("30min", edge, WRITES);
    [StalenessWindow::new(&short), StalenessWindow::new(&long)]
}

/// A soft-purged entry survives until the next read, so the staleness window is exponential with
/// mean 10 s: p50 = 10 ln 2 and p99 = 10 ln 100. The final windows must not stretch to the one-day
/// revalidation limit just because reads stop when the trial ends.
#[test]
fn soft_purge_window_ends_at_next_read() {
    for staleness in run_short_and_long(SOFT_PURGE) {
        assert_covers(staleness.overall(Stat::P50), 6.931);
        assert_covers(staleness.overall(Stat::P90), 23.026);
        assert_covers(staleness.overall(Stat::P99), 46.052);
        assert_lower_bound_between(staleness.overall(Stat::Max), 46.0, 200.0);
    }
}

/// Short and long trials must give overlapping confidence intervals under each invalidation
/// mechanism. The intervals must also be finite, because an open-ended one would overlap trivially.
#[test]
#[ignore = "slow"]
fn percentiles_are_independent_of_trial_duration() {
    let lost_purges = "ttl = '30s', stale_while_revalidate = '1d', purge.loss = 0.5";

    for edge in ["ttl = '10s'", SOFT_PURGE, lost_purges] {
        let [short, long] = run_short_and_long(edge);

        for stat in [Stat::P50, Stat::P90, Stat::P99] {
            let (short_low, short_high) = short.overall(stat).interval.unwrap();
            let (long_low, long_high) = long.overall(stat).interval.unwrap();

            assert!(short_high.is_finite(), "{edge}: {stat}");
            assert!(long_high.is_finite(), "{edge}: {stat}");
            assert!(
                short_low <= long_high && long_low <= short_high,
                "{edge}: {stat} is {short_low} to {short_high}, or {long_low} to {long_high}"
            );
        }
    }
}

/// Many soft-purged keys are never read again in a four-minute trial. Their staleness windows are
/// right-censored, and must not be reported as the full 25 h for which the cache could serve the
/// entries.
#[test]
#[ignore = "slow"]
fn unread_soft_purged_entries_yield_lower_bound() {
    let staleness = StalenessWindow::new(
        r#"
        trials = 5
        duration = "4min"
        locations.edges = ["SJC", "IAD", "LHR", "FRA", "SIN", "NRT", "GRU", "SYD"]
        client.users.at = "edges"
        client.users.per_location = true
        client.users.arrivals.poisson = "50/s"
        client.users.mix = { read = 0.99, write = 0.01 }
        client.users.access.lognormal = { median = "1ms", sigma = 0.5 }

        [namespace.kv]
        keys = { count = 1_000, popularity.zipf = 0.99 }
        replicas = ["IAD"]
        replication.stores = { ack = "first", read = "nearest" }
        service.read.lognormal = { median = "50ms", sigma = 0.5 }
        service.write.lognormal = { median = "10ms", sigma = 0.5 }
        cache.edge.ttl = "1h"
        cache.edge.purge.by = "key"
        cache.edge.purge.delay.exponential.mean = "12ms"
        cache.edge.ttl_from = "origin"
        cache.edge.purge.soft = true
        cache.edge.stale_while_revalidate = "24h"
        cache.upper.at = ["IAD"]
        cache.upper.ttl = "1h"
        cache.upper.stale_while_revalidate = "24h"
        cache.upper.purge = { by = "key", soft = true, delay.exponential.mean = "12ms" }
        "#,
    );

    assert_lower_bound_between(staleness.overall(Stat::P99), 60.0, 3600.0);
    assert_lower_bound_between(staleness.overall(Stat::Max), 60.0, 3600.0);
}

/// Each key is written once an hour on average and 20% of purges are lost, so a stale entry
/// survives until a later purge gets through. The key is cached with probability 0.989, giving
/// P(window > t) = 0.2 · 0.989 · exp(−0.8 t / 1 h) and a p99 of 3.73 h.
#[test]
fn lost_purge_window_ends_at_next_purge() {
    let staleness = StalenessWindow::new(
        r#"
        duration = "12h"

        [namespace.kv]
        keys.count = 100
        replicas = ["IAD"]
        replication.single = {}
        cache.edge = { ttl = "24h", purge = { loss = "20%" } }

        [client]
        readers = { at = "IAD", namespace = "kv", arrivals.poisson = "2/s" }
        writers = { at = "IAD", namespace = "kv", arrivals.poisson = "100/h", mix.write = 1 }
        "#,
    );

    assert_covers(staleness.overall(Stat::P99), 3.73 * 3600.0);
    assert_lower_bound_between(staleness.overall(Stat::Max), 3.73 * 3600.0, 12.0 * 3600.0);
}

/// The staleness window must not exceed the TTL plus the 1 ms fetch response, for writes or
/// deletes. This includes windows still open when the trial ends.
#[test]
fn ttl_bounds_max_for_writes_and_deletes() {
    for operation in ["write", "delete"] {
        let writers = format!("arrivals.poisson = '1/s', mix.{operation} = 1");

        for duration in ["1min", "10min"] {
            let staleness =
                StalenessWindow::new(&cached_scenario(duration, "ttl = '10s'", &writers));

            assert_max_between(staleness.overall(Stat::Max), 9.5, 10.001);
            assert_max_between(staleness.at(Some("FRA"), Stat::Max), 9.5, 10.001);
        }
    }
}

/// Staleness windows must be reported as lower bounds, since three quarters outlast the 70 s trial.
/// The true median is 145 s: the key is cached with probability 30/31, and its remaining TTL is
/// uniform up to 300 s.
#[test]
fn censored_windows_yield_lower_bounds() {
    let staleness = StalenessWindow::new(&cached_scenario("70s", "ttl = '300s'", WRITES));

    // The maximum can exceed 70 s because reads also miss writes from before the measurement
    // period.
    assert_lower_bound_between(staleness.overall(Stat::Max), 60.0, 300.001);
    for stat in [Stat::P50, Stat::P99] {
        assert_lower_bound_between(staleness.overall(stat), 60.0, 70.0);
        assert_lower_bound_between(staleness.at(Some("FRA"), stat), 60.0, 70.0);
    }
    assert_lower_bound_between(staleness.overall(Stat::Mean), 50.0, 70.0);

    let curve = run(&cached_scenario("70s", "ttl = '300s'", WRITES))
        .curves
        .propagation;
    let last = curve.last().expect("writes were followed");
    assert!(last.estimate.value < 0.35, "{last:?}");
}

/// With visibility tracking off, max staleness must come from observed stale reads alone.
#[test]
fn stale_reads_alone_yield_max() {
    let run_untracked = |edge: &str| {
        let text = cached_scenario("70s", edge, WRITES);
        StalenessWindow::new(&text.replace("keys.count", "visibility.writes = 0\nkeys.count"))
    };

    assert_max_between(run_untracked("ttl = '10s'").overall(Stat::Max), 8.0, 10.001);
    assert_max_between(
        run_untracked("ttl = '1h'").overall(Stat::Max),
        3000.0,
        3600.001,
    );
}

/// The staleness metric must include location `r`, even though its only reads come from a flow's
/// read-back step. Writes reach `r` after the 3 s lag plus half an RTT.
#[test]
fn window_includes_read_back_location() {
    let text = r#"
        trials = 3
        duration = "70s"
        network.rtt.constant = "1ms"
        locations.own = { p = {}, r = {} }

        [namespace.kv]
        keys.count = 10000
        replicas = ["p", "r"]
        replication.primary-backup = { primary = "p", lag = "3s" }

        [client.app]
        at = "p"
        arrivals.poisson = "10/s"
        steps = [{ write = "kv" }, { read = "kv", at = "r", after = "100ms" }]
    "#;
    assert_eq!(run(text).read("fresh_at_commit", "rate").value, 0.0);

    let staleness = StalenessWindow::new(text);
    assert_max_between(staleness.overall(Stat::Max), 3.0005, 3.0005);
    assert_max_between(staleness.at(Some("r"), Stat::Max), 3.0005, 3.0005);
    assert!((staleness.overall(Stat::P50).value - 3.0005).abs() < 0.003);
}

/// A 70 s trial must be long enough to report a p99 and maximum staleness near the 60 s TTL of
/// Workers KV. Replication lag can add a few seconds.
#[test]
fn trial_barely_longer_than_ttl_yields_estimate() {
    let staleness = StalenessWindow::new(
        r#"
        extends = "cards/workers-kv.toml"
        trials = 3
        warmup = "0s"
        duration = "70s"
        locations.edges = ["IAD", "FRA", "NRT"]
        namespace.kv.keys.count = 3000
        client.users = { arrivals.poisson = "100/s", mix = { read = 0.9, write = 0.1 } }
        "#,
    );

    for stat in [Stat::P99, Stat::Max] {
        let estimate = staleness.overall(stat);
        assert!((55.0..80.0).contains(&estimate.value), "{estimate:?}");
    }
}

/// The maximum staleness must include untracked writes. Visibility tracking samples only 1% of
/// writes and misses the worst case: a write that reaches a store late, leaving the old value
/// cached for another full 60 s TTL.
#[test]
#[ignore = "slow"]
fn max_includes_untracked_writes() {
    let result = run(r#"
        extends = "cards/workers-kv.toml"
        trials = 2
        duration = "150s"
        locations.edges = ["JFK", "SFO", "ORD", "LHR", "FRA", "GRU", "BOM", "SIN", "NRT", "SYD"]
        namespace.kv.keys.count = 30_000
        namespace.kv.visibility.writes = "1%"
        client.users = { arrivals.poisson = "303/s", mix = { read = 200, write = 1, delete = 1 } }
        "#);

    let seconds = |nanos: u64| nanos as f64 / 1e9;
    let max_from_reads = result
        .per_trial(|counters| counters.stale_by.max().unwrap_or(0))
        .max();
    let tracked_maxima = result.per_trial(|counters| counters.all.stale_times.sample.ended.max());

    assert!(
        tracked_maxima.max() < max_from_reads,
        "the reads were not needed"
    );
    assert!(Some(result.read("staleness", "max").value) >= max_from_reads.map(seconds));
}

/// A write passes through three 30 s batch timers with independent phases. The total delay is a sum
/// of three uniforms (Irwin-Hall), with mean 45 s and p99 = 90 − 30 · 0.06^(1/3) = 78.3 s.
#[test]
fn delays_accumulate_across_change_streams() {
    let store = "keys.count = 10, replicas = ['IAD'], replication.single = {}";
    let staleness = StalenessWindow::new(&format!(
        r#"
        trials = 400
        duration = "20min"

        [namespace]
        registry = {{ {store} }}
        response = {{ {store}, source = {{ namespace = "registry", batch = "30s" }} }}
        client = {{ {store}, source = {{ namespace = "response", batch = "30s" }} }}
        kv = {{ {store}, source = {{ namespace = "client", batch = "30s" }} }}

        [client]
        callers = {{ at = "IAD", namespace = "kv", arrivals.poisson = "0.1/s" }}
        nodes = {{ at = "IAD", namespace = "registry", arrivals.poisson = "1/min", mix.write = 1 }}
        "#
    ));

    assert_covers(staleness.overall(Stat::Mean), 45.0);
    assert_covers(staleness.overall(Stat::P99), 78.26);
    assert_max_between(staleness.overall(Stat::Max), 78.0, 90.01);
}

/// Simulates `fault` against three replicas, each with local clients.
fn run_with_fault(replication: &str, fault: &str) -> StalenessWindow {
    StalenessWindow::new(&format!(
        r#"
        trials = 3
        duration = "60s"
        network.rtt.constant = "40ms"
        fault.tokyo = {{ {fault} }}

        [namespace.kv]
        keys.count = 1000
        replicas = ["IAD", "FRA", "NRT"]
        replication = {{ {replication} }}

        [client.users]
        at = ["IAD", "FRA", "NRT"]
        per_location = true
        namespace = "kv"
        arrivals.poisson = "10/s"
        mix = {{ read = 1, write = 1 }}
        "#
    ))
}

const TOKYO_PARTITION: &str = "what.partition.at = 'NRT', start = '20s'";

/// Checks that a 20 s partition makes Tokyo stale under primary-backup, but not under majority
/// quorums, where its reads fail instead.
#[test]
fn unavailable_location_is_not_stale() {
    let fault = format!("{TOKYO_PARTITION}, for = '20s'");

    let quorum = run_with_fault("quorum = { r = 2, w = 2 }", &fault);
    assert_max_between(quorum.overall(Stat::Max), 0.0, 0.0);

    let backups = run_with_fault("primary-backup.primary = 'IAD'", &fault);
    assert_max_between(backups.at(Some("NRT"), Stat::Max), 19.5, 35.0);
    assert_max_between(backups.at(Some("FRA"), Stat::Max), 0.02, 0.02);
}

/// Maximum staleness must be reported as a lower bound (right-censored) when a partition lasts
/// until the trial ends.
#[test]
fn fault_active_at_trial_end_yields_lower_bound() {
    let fault = format!("{TOKYO_PARTITION}, for = '40s'");
    let staleness = run_with_fault("primary-backup.primary = 'IAD'", &fault);

    assert_lower_bound_between(staleness.overall(Stat::Max), 39.5, 40.1);
    assert_max_between(staleness.at(Some("FRA"), Stat::Max), 0.02, 0.02);
}

/// The trial covers only the first 3 s of a one-hour partition, so the maximum staleness must be
/// marked as a lower bound, even though the TTL dominates the observed value.
#[test]
fn late_fault_yields_lower_bound() {
    let text = cached_scenario("100s", "ttl = '30s'", WRITES);
    let fault = indoc! {"
        [fault.late]
        what.partition.at = 'FRA'
        start = '97s'
        for = '1h'"};
    let staleness = StalenessWindow::new(&format!("{text}{fault}"));

    assert_lower_bound_between(staleness.overall(Stat::Max), 28.0, 34.0);
    assert_lower_bound_between(staleness.at(Some("FRA"), Stat::Max), 28.0, 34.0);
}

/// The maximum must be reported as a lower bound. Staleness can last a full TTL, but fewer than one
/// write in a million leaves a stale entry, so the trials never see it.
#[test]
fn unobserved_worst_case_yields_lower_bound() {
    let lossy = "ttl = '30s', purge = { lease = true, loss = 1e-7 }";
    let rarely_lost = cached_scenario("40s", lossy, WRITES);
    let rarely_cached = cached_scenario("40s", "ttl = '30s'", WRITES)
        .replace("keys.count = 50", "keys.count = 1_000_000")
        .replace("\"5/s\"", "\"0.02/s\"");

    for text in [rarely_lost, rarely_cached] {
        let staleness = StalenessWindow::new(&text);
        assert_lower_bound_between(staleness.overall(Stat::Max), 0.0, 0.01);
        assert_lower_bound_between(staleness.at(Some("FRA"), Stat::Max), 0.0, 0.01);
        assert!(!staleness.overall(Stat::Mean).is_lower_bound());
    }
}

/// Leased purges and write-through both remove the old value on every write, so the TTL must not
/// affect staleness.
#[test]
fn ttl_is_ignored_when_writes_replace_entries() {
    let purged = cached_scenario("40s", "ttl = '30s', purge.lease = true", WRITES);
    let written_through = cached_scenario("40s", "ttl = '30s', write_through = 1", WRITES)
        .replace(r#"at = "IAD""#, r#"at = "FRA""#);

    for text in [purged, written_through] {
        assert_max_between(StalenessWindow::new(&text).overall(Stat::Max), 0.0, 0.01);
    }
}

/// The only replica loses its disk at 20 s, along with every write so far. Most keys are never
/// rewritten, so they must stay stale forever.
#[test]
fn lost_write_stays_stale_forever() {
    let staleness = StalenessWindow::new(
        r#"
        trials = 2
        duration = "60s"

        [client.users]
        at = "IAD"
        namespace = "kv"
        arrivals.poisson = "4/s"
        mix = { read = 1, write = 1 }

        [namespace.kv]
        keys.count = 100_000
        replicas = ["IAD"]
        replication.single = {}
        [fault.outage]
        what.replica-down.at = "IAD"
        what.replica-down.disk = "lost"
        start = "20s"
        for = "1s"
        "#,
    );

    assert_lower_bound_between(staleness.overall(Stat::Max), 55.0, 120.0);
}

/// After a purge, the next read starts a fetch, which reads the value immediately and returns 200
/// ms later. A write during the fetch revokes the lease, but new reads still join the fetch and get
/// the old value.
///
/// If a fetch is in flight a fraction p of the time, the staleness window must be uniform on 0–200
/// ms with probability p, and zero otherwise.
#[test]
fn coalesced_reads_keep_window_open() {
    let staleness = StalenessWindow::new(indoc! {r#"
        seed = 1
        trials = 5
        duration = "300s"
        [locations.own]
        app = {}
        db = {}
        [network]
        rtt.constant = "0ms"
        legs.read_response.constant = "200ms"
        [namespace.kv]
        keys.count = 1
        replicas = ["db"]
        replication.quorum = { r = 1, w = 1, coordinator = "local" }
        cache.edge = { ttl = "60s", purge = { lease = true } }
        [client.readers]
        at = "app"
        namespace = "kv"
        arrivals.poisson = "200/s"
        [client.writer]
        at = "app"
        namespace = "kv"
        arrivals.poisson = "2/s"
        mix = { write = 1 }
    "#});

    // Each renewal cycle has three phases: fetch, wait for a write (unless one arrived during the
    // fetch), and wait for a read.
    let fetch_fraction = 0.2 / (0.2 + f64::exp(-2.0 * 0.2) / 2.0 + 1.0 / 200.0);
    assert_covers(staleness.overall(Stat::Mean), fetch_fraction * 0.1);
    assert_covers(
        staleness.overall(Stat::P99),
        0.2 * (1.0 - 0.01 / fetch_fraction),
    );
}

/// The staleness window T must last until all three readable replicas have the write. It commits on
/// one, so T is the maximum of two exponential delays: P(T < t) = (1 − exp(−t / 100 ms))².
#[test]
fn window_ends_at_last_eligible_replica() {
    let scenario = indoc! {r#"
        seed = 1
        trials = 5
        duration = "2000s"
        [locations.own]
        hub = {}
        r1 = {}
        r2 = {}
        r3 = {}
        [network.legs]
        write_request.exponential.mean = "100ms"
        write_ack.constant = "0ms"
        read_request.constant = "0ms"
        read_response.exponential.mean = "1ms"
        [namespace.kv]
        keys.count = 1
        replicas = ["r1", "r2", "r3"]
        replication.quorum = { r = 1, w = 1, coordinator = "local", reads_to = "ASKED" }
        [client.readers]
        at = "hub"
        namespace = "kv"
        arrivals.poisson = "2/s"
        [client.writer]
        at = "hub"
        namespace = "kv"
        arrivals.every = "2s"
        mix = { write = 1 }
    "#};

    // All three replicas tie for `nearest`.
    for reads_to in ["all", "random", "nearest"] {
        let staleness = StalenessWindow::new(&scenario.replace("ASKED", reads_to));
        assert_covers(staleness.overall(Stat::Mean), 0.15);
        assert_covers(
            staleness.overall(Stat::P50),
            -0.1 * f64::ln(1.0 - f64::sqrt(0.5)),
        );
    }
}

/// The Sydney replica lags by about 100 ms, but counts toward staleness only if it can respond
/// before the local replica. For that to happen, service time, queueing, or a fault must delay the
/// local replica by a full RTT.
#[test]
fn window_ignores_replicas_that_cannot_respond_first() {
    let scenario = indoc! {r#"
        trials = 2
        duration = "100s"
        network.jitter.exponential.mean = "1ms"
        namespace.kv = { keys.count = 1, replicas = ["IAD", "SYD"], replication.quorum = { r = 1, w = 1 } }
        client.users = { at = "IAD", namespace = "kv", reads = "10/s", writes = "1/s" }
        namespace.other = { keys.count = 1, replicas = ["GRU"], replication.single = {} }
        client.others = { at = "GRU", namespace = "other", reads = "1/s" }
    "#};
    let site = |fields| format!("site.s = {{ at = 'IAD', {fields} }}");
    let fault = |kind| format!("fault.f = {{ start = '1s', for = '90s', what.{kind} }}");

    for (extra_config, is_open) in [
        (String::new(), false),
        (site("service.write = '1ms'"), false),
        (site("bandwidth = '1Gbit/s'"), false),
        (site("concurrency = 100, service.read = '1ms'"), false),
        (site("concurrency = 100, service.read = '1s'"), true),
        (site("concurrency = 1, service.read = '1ms'"), false),
        (site("concurrency = 1, service.read = '50ms'"), true),
        (fault("site-down.at = 'GRU'"), false),
        (fault("site-slow = { at = 'IAD', added = '1s' }"), false),
        (
            site("concurrency = 100, service.read = '1ms'")
                + "\n"
                + &fault("site-slow = { at = 'IAD', factor = 1000 }"),
            true,
        ),
    ] {
        let longest = StalenessWindow::new(&format!("{scenario}{extra_config}")).overall(Stat::Max);
        assert_eq!(longest.value > 0.0, is_open, "{extra_config}");
    }
}

/// Simulates a writer in IAD and a session-token reader in FRA, with a 1 ms one-way delay.
fn run_with_token(namespace: &str, when_behind: &str) -> StalenessWindow {
    StalenessWindow::new(&formatdoc! {"
        trials = 3
        duration = '600s'
        network.rtt.constant = '2ms'
        [namespace.kv]
        keys.count = 1
        token.when_behind = '{when_behind}'
        {namespace}
        [client.reader]
        at = 'FRA'
        namespace = 'kv'
        reads = '0.1/s'
        sessions.users = 1
        [client.writer]
        at = 'IAD'
        namespace = 'kv'
        arrivals.every = '20s'
        mix.write = 1
    "})
}

/// The normal read path is never stale, because it goes through a zero-TTL upper cache next to the
/// primary. Reads with a session token bypass that tier and go to the backup, so the staleness
/// window must include the backup's 5 s lag.
#[test]
fn window_covers_reads_bypassing_upper_tier() {
    let namespace = indoc! {"
        replicas = ['IAD', 'FRA']
        replication.primary-backup = { primary = 'IAD', lag = '5s' }
        cache.edge = { ttl = '0s', coalesce = false }
        cache.upper = { ttl = '0s', coalesce = false, at = ['IAD'] }
    "};
    let median = run_with_token(namespace, "wait").overall(Stat::P50).value;
    assert!((median - 5.001).abs() < 0.01, "{median}");
}

/// With `other-replica`, FRA redirects reads to the lagging LHR when it can't satisfy a session
/// token. The staleness window must include LHR's lag only if FRA can apply writes out of order,
/// which `per-key` replication allows and `log` doesn't.
#[test]
fn window_covers_token_redirects() {
    for (fan_out, when_behind, expected) in [
        ("per-key", "other-replica", 5.001),
        ("per-key", "wait", 0.001),
        ("log", "other-replica", 0.001),
    ] {
        let namespace = formatdoc! {"
            replicas = ['IAD', 'FRA', 'LHR']
            replication.primary-backup = {{ primary = 'IAD', fan_out = '{fan_out}', per_replica.LHR.lag = '5s' }}
        "};
        let median = run_with_token(&namespace, when_behind)
            .overall(Stat::P50)
            .value;
        assert!(
            (median / expected - 1.0).abs() < 0.01,
            "{fan_out}, {when_behind}: {median}"
        );
    }
}
