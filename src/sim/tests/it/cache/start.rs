//! Checks that caches start in steady state, so trials have no initialization bias even without a
//! warmup.

use indoc::{formatdoc, indoc};

use edgelag_base::Time;
use edgelag_test_support::lab::{
    self, CaseResult, TRIALS, agrees, agrees_within, load, standard_error,
};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

fn run(text: &ScenarioText) -> CaseResult {
    lab::run(&text.text())
}

/// Returns the stale rate in the first of the 60 timeline bins, pooled across trials.
fn initial_stale_rate(result: &CaseResult) -> f64 {
    let mut stale = 0;
    let mut reads = 0;
    for bin in result.per_trial(|counters| counters.all.timeline[0].stale) {
        stale += bin.hits;
        reads += bin.of;
    }
    stale as f64 / reads as f64
}

/// Returns the mean number of origin requests per trial.
fn mean_fetches(result: &CaseResult) -> f64 {
    result
        .per_trial(|counters| counters.all.origin_requests)
        .sum::<u64>() as f64
        / f64::from(TRIALS)
}

/// Two edges share an upper cache, and both tiers have TTL T = 60 s. The 200 keys get 400 reads/s
/// per edge and 0.4 writes/s in total.
///
/// When an upper entry expires, one edge triggers the refill and the other picks it up after a
/// delay d. The expiry tends to land in the longer gap between their fetches (length-biased
/// sampling), so d has density 2 (1 − d/T)/T. Let x = μT = 0.12, where μ is the per-key write rate.
/// The first edge is fresh with probability e = (1 − exp(−x))/x = 0.9423, and the delay scales that
/// by 2 (1 − e)/x = 0.9612 for the second. The overall stale rate is 7.60%.
///
/// Monte Carlo simulations give 7.4% (1,000 keys) and 7.55% (200,000 keys). A cold start would
/// synchronize the edges (d ≈ 0) and give 6.1%.
#[test]
fn two_tiers_start_with_independent_ages() {
    let text = scenario()
        .seed(2)
        .times("0s", "61s")
        .namespace("kv")
        .keys("count = 200")
        .replicas("IAD", "single = {}")
        .with("cache = { edge.ttl = '60s', upper = { at = ['FRA'], ttl = '60s' } }")
        .visibility("writes = 0")
        .clients("w", "IAD", "arrivals.poisson = '0.4/s', mix.write = 1")
        .clients("r", "CDG NRT", "arrivals.poisson = '400/s'");

    let result = run(&text);
    agrees_within(
        0.05,
        "stale",
        result.read("stale_rate", "rate"),
        0.0760,
        0.0,
    );
    let initial_rate = initial_stale_rate(&result);
    assert!(
        (initial_rate - 0.0760).abs() < 0.004,
        "{initial_rate} in the first second"
    );
    agrees(
        "edge hits",
        result.metric("edge", "hit_ratio", "rate"),
        120.0 / 121.0,
    );
}

/// Builds a scenario in which one location reads 100 keys, each written at μ = 0.05/s.
fn reads_and_writes(reads: &str, replicas: &str, policy: &str) -> ScenarioText {
    scenario()
        .namespace("kv")
        .keys("count = 100")
        .replicas(replicas, policy)
        .visibility("writes = 0")
        .clients("w", "IAD", "arrivals.poisson = '5/s', mix.write = 1")
        .clients("r", "FRA", &format!("arrivals.poisson = '{reads}'"))
}

/// Builds a scenario that reads each key at λ = 0.5/s through an edge cache with a TTL of `ttl`
/// seconds.
fn one_tier(ttl: u32) -> ScenarioText {
    reads_and_writes("50/s", "IAD", "single = {}").with(&format!("cache.edge.ttl = '{ttl}s'"))
}

/// Checks for the steady-state miss ratio, exp(−3) / 4, without a warm-up. A key is read every 10 s
/// on average, so it gets three hits in the first half of its 60 s TTL. The next read triggers a
/// fetch, and misses only if it comes after expiry, with probability exp(−3).
#[test]
fn refresh_ahead_starts_in_steady_state() {
    let text = reads_and_writes("10/s", "IAD", "single = {}")
        .times("0s", "61s")
        .with("cache.edge = { ttl = '60s', refresh_ahead = '30s' }");
    let result = run(&text);
    let misses = 1.0 - result.read("hit_ratio", "rate").value;
    let expected = (-3.0f64).exp() / 4.0;
    assert!(
        (misses / expected - 1.0).abs() < 0.1,
        "{misses} for {expected}"
    );
}

/// The backup's stale rate must be 1 − (1 − exp(−μT))/(μT) from the start, for pull interval T = 60
/// s and per-key write rate μ = 0.05/s.
#[test]
fn replica_lag_starts_in_steady_state() {
    let backup = "primary-backup = { primary = 'IAD', fan_out.pull = '60s' }";
    let result = run(&reads_and_writes("50/s", "IAD FRA", backup).times("0s", "60s"));
    let expected = 1.0 - (1.0 - (-3.0f64).exp()) / 3.0;
    let stale = result.read("stale_rate", "rate");
    agrees_within(0.05, "stale", stale, expected, 0.0);
}

/// The steady-state formulas from `closed_forms` must already hold in the first 10 s, even for much
/// longer TTLs. With TTL T and per-key read and write rates λ and μ, the hit ratio is λT/(1 + λT),
/// and the stale rate is λ(T − (1 − exp(−μT))/μ)/(1 + λT).
#[test]
#[ignore = "slow"]
fn closed_forms_hold_from_start() {
    let read_rate = 0.5;
    let write_rate = 0.05;
    for ttl in [1, 5, 20, 60, 300] {
        let result = run(&one_tier(ttl).times("0s", "600s"));
        let ttl = f64::from(ttl);
        let reads_per_cycle = 1.0 + read_rate * ttl;

        let hits = result.fraction(|counters| {
            let edge = counters.all.timeline[0].cached;
            (edge.hits, edge.of)
        });
        let expected = read_rate * ttl / reads_per_cycle;
        agrees_within(0.1, &format!("hits, {ttl} s"), hits, expected, 0.0);

        let stale = result.fraction(|counters| {
            let stale = counters.all.timeline[0].stale;
            (stale.hits, stale.of)
        });
        let stale_time = ttl - (1.0 - (-write_rate * ttl).exp()) / write_rate;
        let expected = read_rate * stale_time / reads_per_cycle;
        agrees_within(0.2, &format!("stale, {ttl} s"), stale, expected, 0.0);
    }
}

/// For an LRU cache that fits 200 of 2,000 keys, the first minute's hit ratio must match that of a
/// cold cache after a 30-minute warmup.
#[test]
#[ignore = "slow"]
fn bounded_caches_start_full() {
    let text = scenario()
        .network("rtt.constant = '10ms'")
        .namespace("kv")
        .keys("count = 2_000, popularity.zipf = 0.9")
        .replicas("IAD", "single = {}")
        .with("cache.edge.ttl = '30s'")
        .visibility("writes = 0")
        .clients("r", "FRA", "arrivals.poisson = '100/s'")
        .table("site.edge", "at = 'FRA', capacity.entries = 200");

    let hits = |text: ScenarioText| run(&text).read("hit_ratio", "rate");
    let first = hits(text.clone().times("0s", "60s"));
    let later = hits(text.top_level("start = 'cold'").times("30min", "31min"));
    let slack = 4.0 * standard_error(&later);
    agrees_within(0.01, "hits", first, later.value, slack);
}

/// After a cold start, each key's first read is a compulsory miss.
#[test]
fn cold_start_has_empty_caches() {
    let result = run(&one_tier(300).top_level("start = 'cold'").times("0s", "1s"));
    // On average, 50 reads over 100 keys touch 100 (1 − exp(−1/2)) = 39.3 distinct keys, and each
    // misses once.
    let fetches = mean_fetches(&result);
    assert!(
        (fetches - 39.3).abs() < 4.0 * 39.3_f64.sqrt() / f64::from(TRIALS).sqrt(),
        "{fetches}"
    );
}

/// A restart flushes the edge cache 10 s into a steady-state trial. Over the next 10 s, the 100
/// keys average 5 reads each, so nearly every key misses once.
#[test]
fn restart_empties_caches() {
    let restart = "what.site-down = { at = 'FRA', caches_only = true }, start = '10s', for = '1ms'";
    let text = one_tier(3_600)
        .times("10s", "20s")
        .table("fault.restart", restart);
    let fetches = mean_fetches(&run(&text));
    // 100 (1 − exp(−5)) = 99.3
    assert!(
        (fetches - 99.3).abs() < 2.0,
        "{fetches} keys were fetched anew"
    );
}

/// Returns how many seconds before time zero the simulation starts, for edge caches with a 60 s
/// TTL. All arguments are TOML fragments.
fn settling_time(clients: &str, capacity: &str, extra: &str) -> f64 {
    let text = formatdoc! {"
        duration = '100s'
        locations.edges = ['FRA', 'SIN']
        network.rtt.constant = '20ms'
        site.edge = {{ at = 'edges', capacity = {{ {capacity} }} }}
        [namespace.kv]
        keys = {{ count = 5_000, size = '100B' }}
        replicas = ['IAD']
        replication.single = {{}}
        cache.edge.ttl = '60s'
        [client.users]
        at = 'edges'
        per_location = true
        namespace = 'kv'
        {clients}
        {extra}
    "};
    let starts_at = load(&text).cases[0].plan.namespaces[0].starts_at;
    Time::ZERO.since(starts_at).as_secs_f64()
}

/// Checks when a small cache may settle for less than one TTL. The turnover estimate assumes mean
/// sizes, nominal rates, and the namespace's key popularity, so workloads that break those
/// assumptions must start at least a full TTL before time zero.
#[test]
fn only_simple_lru_workloads_shorten_settling_time() {
    let poisson = "arrivals.poisson = '200/s'";
    let small = "entries = 100";
    let large = indoc! {"
        [namespace.large]
        keys = { count = 5_000, size = '100kB' }
        replicas = ['IAD']
        replication.single = {}
        cache.edge.ttl = '60s'
        [client.few]
        at = 'edges'
        per_location = true
        namespace = 'large'
        arrivals.poisson = '0.05/s'"};

    assert!(settling_time(poisson, small, "") < 5.0);
    for (clients, capacity, extra) in [
        (poisson, "bytes = '2MB'", large),
        (poisson, small, "keys.at_home = 0.99"),
        (poisson, small, "mix = { read = 99, write = 1 }"),
        (poisson, "entries = 100, eviction = 'sieve'", ""),
        ("arrivals.closed={clients=2,think='1ms'}", small, ""),
    ] {
        assert!(
            settling_time(clients, capacity, extra) > 60.0,
            "{clients} {capacity} {extra}"
        );
    }
}

/// One key is read 200 times per second, and a purge arrives every 5 s, long before the TTL ends.
/// Each purge causes one fetch. The entry that the trial starts with is gone after the first purge,
/// so its expiry must not cause another.
#[test]
fn purge_cancels_the_initial_expiry() {
    let text = scenario()
        .times("0s", "20s")
        .network("rtt.constant = '1ms'")
        .keys("count = 1")
        .replicas("IAD", "single = {}")
        .with("cache.edge = { ttl = '60s', purge.delay = '1ms' }")
        .visibility("writes = 0")
        .clients("w", "IAD", "arrivals.every = '5s', mix.write = 1")
        .clients("r", "FRA", "arrivals.poisson = '200/s'");

    let fetches = mean_fetches(&run(&text));
    assert!((fetches - 4.0).abs() < 0.05, "{fetches} fetches per trial");
}
