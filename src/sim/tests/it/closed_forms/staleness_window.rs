//! How long old values can be read: `staleness`.

use indoc::{formatdoc, indoc};

use edgelag_experiment::SummaryRow;
use edgelag_model::case::{MetricName, Stat};
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{rows, run};

/// The rows of `staleness` in one run.
struct StalenessWindow(Vec<SummaryRow>);

impl StalenessWindow {
    #[track_caller]
    fn new(text: &str) -> StalenessWindow {
        let mut rows = rows(text);
        rows.retain(|row| row.metric() == MetricName::Staleness);
        StalenessWindow(rows)
    }

    /// In the namespace `kv`.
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

/// Asserts that the true value lies in the interval, widened to twice its size, and that the
/// interval is narrow enough to tell.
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

/// Asserts a maximum that the trials were long enough to show.
#[track_caller]
fn assert_max_between(estimate: IntervalEstimate, min: f64, max: f64) {
    assert!((min..=max).contains(&estimate.value), "{estimate:?}");
    assert_eq!(estimate.interval.unwrap().0, estimate.value);
}

/// Asserts a time that may actually be longer, and whose interval says so.
#[track_caller]
fn assert_lower_bound_between(estimate: IntervalEstimate, min: f64, max: f64) {
    assert!((min..=max).contains(&estimate.value), "{estimate:?}");
    let (low, high) = estimate.interval.unwrap();
    assert!(low == estimate.value && high > 1.01 * low, "{estimate:?}");
}

/// One store in Washington, and readers behind an edge cache in Frankfurt. Each of 50 keys is read
/// 0.1 times a second.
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

/// The results of trials of 3 min, and of trials that are ten times as long.
#[track_caller]
fn run_short_and_long(edge: &str) -> [StalenessWindow; 2] {
    // Short trials have few writes beyond the 99th percentile, so it takes more of them.
    let short = cached_scenario("3min", edge, WRITES).replace("trials = 10", "trials = 40");
    let long = cached_scenario("30min", edge, WRITES);
    [StalenessWindow::new(&short), StalenessWindow::new(&long)]
}

/// The first read after a soft purge renews the entry, so the time is exponential with a mean of
/// 10 s: the median is 10 ln 2 and the 99th percentile 10 ln 100. No read comes after the end of
/// the trial, but that must not make the last writes take a day.
#[test]
fn soft_purge_window_ends_at_next_read() {
    for staleness in run_short_and_long(SOFT_PURGE) {
        assert_covers(staleness.overall(Stat::P50), 6.931);
        assert_covers(staleness.overall(Stat::P90), 23.026);
        assert_covers(staleness.overall(Stat::P99), 46.052);
        assert_lower_bound_between(staleness.overall(Stat::Max), 46.0, 200.0);
    }
}

/// Property: the intervals of both durations overlap, whatever ends the old values. No percentile
/// is only a lower bound, whose interval would overlap with too much.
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

/// These purges are soft, and many of the keys are not read again in a trial of a few
/// minutes. That says nothing about the 25 h for which their entries could be served.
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

/// A fifth of the purges is lost, and the next write of the key, once an hour, sends another one.
/// So P(longer than t) = 0.2 · 0.989 · exp(−0.8 t / 1 h), where 0.989 is the chance of an entry.
/// That is 1% at 3.73 h.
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

/// An entry is served for at most its TTL after a fetch of 1 ms, also if the key was deleted. The
/// last writes outlive each trial, but like all others they would end within the TTL.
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

/// An entry with a TTL of 300 s exists in 30 of 31 cases, with a remaining time that is uniform.
/// So after 70 s three quarters of the old values are still there, and the median is 145 s.
#[test]
fn censored_windows_yield_lower_bounds() {
    let staleness = StalenessWindow::new(&cached_scenario("70s", "ttl = '300s'", WRITES));

    // Reads also miss writes from before the measured time.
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

/// Without followed writes, only stale reads tell how long it takes.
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

/// Only read-backs read at `r`, which has each write after the lag of 3 s and half a round trip.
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

/// Workers KV caches for 60 s, which a trial of 70 s can show. A late store adds some seconds.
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

/// Only some of the logouts are followed. Among the others, one reaches a store late and is then
/// cached for a whole TTL of 60 s.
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
        .per_trial(|counters| counters.overdue.max().unwrap_or(0))
        .max();
    let tracked_maxima = result.per_trial(|counters| counters.all.stale_times.sample.ended.max());

    assert!(
        tracked_maxima.max() < max_from_reads,
        "the reads were not needed"
    );
    assert!(Some(result.read("staleness", "max").value) >= max_from_reads.map(seconds));
}

/// Three timers of 30 s with independent phases: the sum of three uniform times has a mean of 45 s,
/// and exceeds 90 − 30 · 0.06^(1/3) = 78.3 s in 1% of the cases.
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

/// Three replicas with clients at each, and one fault.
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

/// Tokyo lacks all writes for 20 s. Behind a majority quorum it rejects reads; as a backup it
/// answers them.
#[test]
fn unavailable_location_is_not_stale() {
    let fault = format!("{TOKYO_PARTITION}, for = '20s'");

    let quorum = run_with_fault("quorum = { r = 2, w = 2 }", &fault);
    assert_max_between(quorum.overall(Stat::Max), 0.0, 0.0);

    let backups = run_with_fault("primary-backup.primary = 'IAD'", &fault);
    assert_max_between(backups.at(Some("NRT"), Stat::Max), 19.5, 35.0);
    assert_max_between(backups.at(Some("FRA"), Stat::Max), 0.02, 0.02);
}

/// The trial ends the fault, so it cannot tell how long the backup would have stayed behind.
#[test]
fn fault_active_at_trial_end_yields_lower_bound() {
    let fault = format!("{TOKYO_PARTITION}, for = '40s'");
    let staleness = run_with_fault("primary-backup.primary = 'IAD'", &fault);

    assert_lower_bound_between(staleness.overall(Stat::Max), 39.5, 40.1);
    assert_max_between(staleness.at(Some("FRA"), Stat::Max), 0.02, 0.02);
}

/// The partition lasts for an hour. Its first 3 s show less than the TTL does.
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

/// In both cases an old value can last for the whole TTL, but less than one write in a million
/// leaves one behind.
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

/// No entry outlasts a write, so the TTL does not matter.
#[test]
fn ttl_is_ignored_when_writes_replace_entries() {
    let purged = cached_scenario("40s", "ttl = '30s', purge.lease = true", WRITES);
    let written_through = cached_scenario("40s", "ttl = '30s', write_through = 1", WRITES)
        .replace(r#"at = "IAD""#, r#"at = "FRA""#);

    for text in [purged, written_through] {
        assert_max_between(StalenessWindow::new(&text).overall(Stat::Max), 0.0, 0.01);
    }
}

/// The only replica loses its disk at 20 s, with writes from the start on. Most keys are never
/// written again.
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

/// Each write purges the entry, and the next read starts a fetch of 200 ms whose value is read at
/// its start. A write during a fetch revokes the lease, but reads still join it until it ends. If
/// fetches cover a share p of the time, the window is uniform up to 200 ms with probability p, and
/// otherwise 0.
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

    // A cycle is a fetch, the wait for a write if none came meanwhile, and the wait for a read.
    let fetch_fraction = 0.2 / (0.2 + f64::exp(-2.0 * 0.2) / 2.0 + 1.0 / 200.0);
    assert_covers(staleness.overall(Stat::Mean), fetch_fraction * 0.1);
    assert_covers(
        staleness.overall(Stat::P99),
        0.2 * (1.0 - 0.01 / fetch_fraction),
    );
}

/// At the commit, two of three replicas lack the write, and any of the three may serve a read. So
/// the window is the greater of two exponential times: P(T < t) = (1 − exp(−t / 100 ms))².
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

    // The nearest replicas are tied.
    for reads_to in ["all", "random", "nearest"] {
        let staleness = StalenessWindow::new(&scenario.replace("ASKED", reads_to));
        assert_covers(staleness.overall(Stat::Mean), 0.15);
        assert_covers(
            staleness.overall(Stat::P50),
            -0.1 * f64::ln(1.0 - f64::sqrt(0.5)),
        );
    }
}

/// Sydney gets each write about 100 ms late. Its response beats the local one only if a server, a
/// queue or a fault can hold that up for a round trip.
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

/// A writer in Washington, and a reader with a token in Frankfurt. Messages take 1 ms.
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

/// The upper cache is next to the primary and stores nothing, so the usual path is never stale. But
/// a read with a token goes straight to the backup.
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

/// Only London lags. Frankfurt sends a read there if it lacks an earlier write, and has this one
/// only if writes can overtake each other.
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
