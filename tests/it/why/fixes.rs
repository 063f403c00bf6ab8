//! Tests the fixes that `why` suggests for stale reads. `why` evaluates each fix by simulating it
//! as an ordinary case.

use indoc::{formatdoc, indoc};
use serde_json::Value;

use crate::edgelag::TestDir;

/// The suggested fixes in `why`'s JSON output. Lookups try the exact fix name first and fall back
/// to a substring match.
pub(crate) struct Fixes {
    pub(crate) json: Value,
}

impl Fixes {
    #[track_caller]
    fn new(text: &str) -> Fixes {
        Fixes::with_options(text, "--trials 8")
    }

    #[track_caller]
    pub(crate) fn with_options(text: &str, options: &str) -> Fixes {
        Fixes::from_dir(&TestDir::empty().file("s.toml", text), options)
    }

    #[track_caller]
    fn from_dir(dir: &TestDir, options: &str) -> Fixes {
        let command = format!("why s.toml --format json {options}");
        let json = dir.edgelag(command.trim_end()).run().exits(0).json();
        Fixes { json }
    }

    pub(crate) fn names(&self) -> Vec<&str> {
        let fixes = self.json["fixes"].as_array().unwrap().iter();
        fixes.map(|fix| fix["name"].as_str().unwrap()).collect()
    }

    pub(crate) fn mentions(&self, needle: &str) -> bool {
        self.names().iter().any(|name| name.contains(needle))
    }

    #[track_caller]
    pub(crate) fn get(&self, name: &str) -> &Value {
        let names = self.names();
        let exact = names.iter().position(|candidate| *candidate == name);
        let index = exact.or_else(|| names.iter().position(|candidate| candidate.contains(name)));
        &self.json["fixes"][index.unwrap_or_else(|| panic!("no `{name}` in {names:?}"))]
    }

    #[track_caller]
    pub(crate) fn settings(&self, name: &str) -> Vec<String> {
        serde_json::from_value(self.get(name)["settings"].clone()).unwrap()
    }

    /// Parses the duration in a fix's name as seconds, such as 30.0 for `TTL 30 s`.
    #[track_caller]
    pub(crate) fn seconds(&self, name: &str) -> f64 {
        let name = self.get(name)["name"].as_str().unwrap();
        let words: Vec<&str> = name.split(' ').collect();
        let seconds = words.windows(2).find_map(|pair| match pair[1] {
            "ms" => Some(pair[0].parse::<f64>().ok()? / 1e3),
            "s" => pair[0].parse().ok(),
            _ => None,
        });
        seconds.expect(name)
    }

    /// Returns the JSON entry for `metric` under the named fix. Pass `no change` for the baseline.
    #[track_caller]
    fn entry(&self, name: &str, metric: &str) -> &Value {
        let case = match name {
            "no change" => name,
            _ => self.get(name)["name"].as_str().unwrap(),
        };
        let mut entries = self.json["results"]["metrics"].as_array().unwrap().iter();
        let entry = entries.find(|entry| entry["case"] == case && entry["metric"] == metric);
        entry.unwrap_or_else(|| panic!("`{case}` has no `{metric}`"))
    }

    #[track_caller]
    pub(crate) fn value(&self, name: &str, metric: &str) -> f64 {
        number(&self.entry(name, metric)["value"])
    }

    /// Returns `metric` under the named fix, divided by its baseline value.
    #[track_caller]
    pub(crate) fn ratio_to_baseline(&self, name: &str, metric: &str) -> f64 {
        self.value(name, metric) / self.value("no change", metric)
    }

    /// Asserts that `metric` is within one confidence interval width (about four standard errors)
    /// of `expected`, and that the width is under 30% of `expected`.
    #[track_caller]
    fn assert_close(&self, name: &str, metric: &str, expected: f64) {
        let estimate = self.entry(name, metric);
        let width = number(&estimate["ci_hi"]) - number(&estimate["ci_lo"]);
        let error = (number(&estimate["value"]) - expected).abs();
        assert!(
            error <= width && width < 0.3 * expected,
            "{estimate} {expected}"
        );
    }

    /// Asserts that the named fix cuts the stale read rate by more than half.
    #[track_caller]
    fn assert_helps(&self, name: &str) {
        let ratio = self.ratio_to_baseline(name, "stale_rate");
        assert!(ratio < 0.5, "{name}: {ratio}");
    }

    #[track_caller]
    pub(crate) fn assert_passes(&self, name: &str) {
        assert_eq!(self.get(name)["status"], "pass", "{}", self.get(name));
    }

    #[track_caller]
    pub(crate) fn assert_best(&self, name: &str) {
        assert_eq!(self.get(name)["is_best"], true, "{}", self.json["fixes"]);
    }
}

fn number(value: &Value) -> f64 {
    value.as_f64().unwrap()
}

/// Parameters for a scenario whose readers, writers, and only replica share one location.
struct SingleLocation<'a> {
    duration: &'a str,
    keys: u32,
    caches: &'a str,
    reads: &'a str,
    writes: &'a str,
}

const FIVE_HOT_KEYS: SingleLocation = SingleLocation {
    duration: "60s",
    keys: 5,
    caches: "cache.edge.ttl = '5s'",
    reads: "50/s",
    writes: "1/s",
};

fn scenario(params: &SingleLocation) -> String {
    let SingleLocation {
        duration,
        keys,
        caches,
        reads,
        writes,
    } = params;
    formatdoc! {"
        duration = '{duration}'
        [namespace.kv]
        replicas = ['IAD']
        replication.single = {{}}
        keys.count = {keys}
        {caches}
        [client.readers]
        at = ['IAD']
        namespace = 'kv'
        arrivals.poisson = '{reads}'
        [client.writers]
        at = ['IAD']
        namespace = 'kv'
        arrivals.poisson = '{writes}'
        mix.write = 1
    "}
}

/// Take a key with Poisson read rate λ, Poisson write rate μ, and TTL T. Each fetch yields λT hits
/// on average, and hits after the first write are stale. The stale fraction is therefore λ(T − (1 −
/// e^(−μT))/μ) / (1 + λT).
#[test]
#[ignore = "slow"]
fn ttl_fix_matches_closed_form() {
    let text = scenario(&SingleLocation {
        duration: "2h",
        keys: 10,
        caches: "cache.edge.ttl = '300s'",
        reads: "5/s",
        writes: "10/h",
    });
    let stale_fraction = |ttl: f64| {
        let read_rate = 0.5;
        let write_rate = 1.0 / 3_600.0;
        read_rate * (ttl - (1.0 - f64::exp(-write_rate * ttl)) / write_rate)
            / (1.0 + read_rate * ttl)
    };

    let fixes = Fixes::with_options(&text, "--trials 80");
    // In a single location, write-through keeps reads as fresh as purging does, without the extra
    // cache misses.
    fixes.assert_best("write-through");
    fixes.assert_close("no change", "stale_rate", stale_fraction(300.0));
    fixes.assert_close("TTL 30 s", "stale_rate", stale_fraction(30.0));

    // The mean time between fetches of a key is 1/λ + T, which drops from 302 s to 32 s.
    let fetch_ratio = fixes.ratio_to_baseline("TTL 30 s", "origin_requests");
    assert!((fetch_ratio - 302.0 / 32.0).abs() < 0.2, "{fetch_ratio}");
}

/// Entries refresh after 5 min and expire after 1 h, so the fix must scale both settings to stay
/// valid. An independent run with those settings must reproduce the stale rate that `why` reports.
#[test]
#[ignore = "slow"]
fn ttl_fix_also_scales_refresh_ahead() {
    let text = scenario(&SingleLocation {
        duration: "12h",
        keys: 500,
        caches: "cache.edge = { ttl = '1h', refresh_ahead = '55min' }",
        reads: "0.5/s",
        writes: "500/d",
    });

    let fixes = Fixes::with_options(&text, "--trials 100");
    let settings = [
        "namespace.kv.cache.edge.ttl=360s",
        "namespace.kv.cache.edge.refresh_ahead=330s",
    ];
    assert_eq!(fixes.settings("TTL 360 s"), settings);

    let options = edgelag::Options::new().set(settings[0]).set(settings[1]);
    let results = edgelag::run(&text, &options.seed(99).trials(300)).unwrap();
    let query = results.metric(edgelag::Metric::StaleRate);
    let run = query.op(edgelag::Op::Read).estimate().unwrap();
    let reported_rate = fixes.value("TTL 360 s", "stale_rate");
    assert!(
        (reported_rate / run.value - 1.0).abs() < 0.25,
        "{reported_rate} {run}"
    );
}

/// The suggested second purge must wait out the upper cache's 60 s TTL. With only one purge, the
/// edge refetches the old value from the upper cache and serves it until the next write, 20 min
/// later on average.
#[test]
#[ignore = "slow"]
fn second_purge_waits_for_upper_cache_expiry() {
    let caches = indoc! {"
        cache.upper = { ttl = '60s', at = ['IAD'] }
        cache.edge = { ttl = '1h', purge.by = 'key' }"};
    let fixes = Fixes::new(&scenario(&SingleLocation {
        duration: "6h",
        keys: 20,
        caches,
        reads: "2/s",
        writes: "60/h",
    }));

    assert!(fixes.ratio_to_baseline("second purge after 61 s", "stale_rate") < 0.15);
    fixes.assert_helps("purge the upper cache too");
}

/// Builds a primary-backup scenario with 2 s of replication lag and clients at all three replica
/// locations.
fn primary_backup(more: &str) -> String {
    formatdoc! {"
        duration = '60s'
        network.rtt.constant = '80ms'
        [namespace.kv]
        keys.count = 20
        replicas = ['IAD', 'FRA', 'SIN']
        replication.primary-backup = {{ primary = 'IAD', lag.constant = '2s' }}
        [client.users]
        at = ['IAD', 'FRA', 'SIN']
        per_location = true
        namespace = 'kv'
        arrivals.poisson = '20/s'
        mix = {{ read = 0.97, write = 0.03 }}
        {more}"}
}

/// Builds a `primary_backup` scenario in which every write is read back from location `at`.
fn primary_backup_with_read_back(at: &str) -> String {
    let editors = formatdoc! {"
        [client.editors]
        at = ['IAD', 'FRA', 'SIN']
        arrivals.poisson = '1.8/s'
        steps = [{{ write = 'kv', session = 'user' }}, {{ read = 'kv', at = '{at}', session = 'user', after = '0.1s' }}]"};
    primary_backup(&editors).replace("write = 0.03", "write = 0")
}

/// Two fixes eliminate stale reads, each at a cost. Reading from the primary adds a round trip to
/// reads, and waiting for all backups adds the replication lag to writes.
#[test]
#[ignore = "slow"]
fn replication_lag_fixes_trade_latency_for_freshness() {
    let text = primary_backup_with_read_back("SIN");
    let fixes = Fixes::with_options(&text, "--namespace kv --trials 8");

    assert!(fixes.value("read at the primary", "stale_rate") == 0.0);
    assert!(fixes.value("read at the primary", "read.p50") > 0.079);
    assert!(fixes.value("wait for all replicas", "stale_rate") == 0.0);
    assert!(fixes.value("wait for all replicas", "write.p50") >= 2.0);
    fixes.assert_helps("lag bounded to");

    let dir = TestDir::empty().file("s.toml", text);
    let output = dir.edgelag("why s.toml --namespace kv --trials 8").run();
    let stdout = output.exits(0).stdout();
    let (_, table) = stdout.split_once("\nFixes\n").unwrap();
    assert!(
        table.contains("Read latency") && table.contains("Write"),
        "{table}"
    );
    assert!(
        stdout.lines().all(|line| line.chars().count() <= 100),
        "{stdout}"
    );
}

/// The TTL bounds staleness, so the suggested TTL must be just under the 5 s staleness limit.
#[test]
fn solves_ttl_for_failing_threshold() {
    let text = scenario(&SingleLocation {
        caches: "cache.edge.ttl = '2min'",
        ..FIVE_HOT_KEYS
    });
    let fixes = Fixes::with_options(&text, "--require staleness.max<5s --trials 4");

    fixes.assert_passes("TTL");
    let ttl = fixes.seconds("TTL");
    assert!((4.75..5.0).contains(&ttl), "{ttl}");
}

fn fixes_for_threshold(preset: &str, duration: &str, threshold: &str) -> Fixes {
    Fixes::new(&formatdoc! {"
        extends = 'cards/{preset}.toml'
        duration = '{duration}'
        locations.edges = ['IAD', 'FRA']
        require = ['{threshold}']
        namespace.kv.keys.count = 20
        client.users.mix = {{ read = 0.95, update = 0.05 }}"})
}

/// Migrating to another system ranks first only if no configuration change passes. A cached value
/// can be stale for a full TTL, and Workers KV's minimum TTL is 30 s, so a shorter TTL can meet a
/// 45 s limit but not a 10 s limit.
#[test]
#[ignore = "slow"]
fn migration_is_last_resort() {
    for (limit, best) in [("10s", "Durable Objects"), ("45s", "TTL")] {
        let fixes = fixes_for_threshold("workers-kv", "3min", &format!("staleness.p99 < {limit}"));
        fixes.assert_passes("Durable Objects");
        fixes.assert_best(best);
    }
}

/// Running with a fix's settings must reproduce the stale rate that `why` reports. A fix that
/// switches systems has to drop the user's TTL, which would otherwise put a cache in front of the
/// new system.
#[test]
fn suggested_settings_reproduce_reported_stale_rate() {
    for more in [
        "",
        "cache.edge.ttl = '60s'",
        "[variant.a]\nttl = '90s'\n'namespace.kv.keys' = 5\n[variant.b]",
    ] {
        let text = formatdoc! {"
            trials = 2
            duration = '3min'
            client.users = {{ at = ['FRA', 'NRT'], reads = '5/s', writes = '0.2/s' }}
            [namespace.kv]
            system = 'workers-kv'
            keys = 10
            {more}"};
        let dir = TestDir::empty().file("s.toml", text);
        let fixes = Fixes::from_dir(&dir, "");
        assert_eq!(fixes.names(), ["Durable Objects", "TTL 30 s"]);

        for name in fixes.names() {
            let mut command = dir.edgelag("run s.toml --format json");
            for setting in fixes.settings(name) {
                command = command.set(&setting);
            }

            let json = command.run().exits(0).json();
            let mut metrics = json["metrics"].as_array().unwrap().iter();
            let stale = metrics
                .find(|entry| entry["metric"] == "stale_rate")
                .unwrap();
            assert_eq!(
                number(&stale["value"]),
                fixes.value(name, "stale_rate"),
                "{name} {more}"
            );
        }
    }
}

/// The summary must warn when a fix costs availability. Writes that wait for all replicas fail
/// while a backup is down, and primary reads fail while the primary is down.
#[test]
#[ignore = "slow"]
fn summary_warns_when_fix_causes_errors() {
    for (down, harmful_fix, alert) in [
        ("SIN", "wait for all replicas", "Write errors"),
        ("IAD", "read at the primary", "Read errors"),
    ] {
        let outage = formatdoc! {"
            timeout = '5s'
            [fault.outage]
            what.replica-down.at = '{down}'
            start = '20s'
            for = '30s'
            [client.users]"};
        let dir = TestDir::empty().file(
            "s.toml",
            primary_backup("").replace("[client.users]", &outage),
        );

        let fixes = Fixes::from_dir(&dir, "--trials 8");
        assert_eq!(fixes.get(harmful_fix)["is_best"], false);

        let table = dir.text("results/s/why.csv");
        let warning = table
            .lines()
            .find(|line| line.contains("More requests fail"));
        assert!(
            warning.is_some_and(|line| line.contains(harmful_fix)),
            "{table}"
        );
        assert!(dir.text("results/s/report.html").contains(alert));
    }
}

/// Write-through must rank last. It has no effect, since no writer is colocated with the readers'
/// cache.
#[test]
#[ignore = "slow"]
fn ineffective_fix_ranks_last() {
    let text = scenario(&FIVE_HOT_KEYS).replace(
        "[client.readers]\nat = ['IAD']",
        "[client.readers]\nat = ['FRA']",
    );

    let fixes = Fixes::new(&text);
    assert_eq!(fixes.names().last(), Some(&"write-through"));
    assert_eq!(fixes.get("write-through")["is_best"], false);
}

fn fixes_for_preset(name: &str, more: &str) -> Fixes {
    Fixes::new(&formatdoc! {"
        extends = 'cards/{name}.toml'
        duration = '2min'
        locations.edges = ['IAD', 'FRA']
        client.users.mix = {{ read = 0.95, update = 0.05 }}
        {more}"})
}

/// Suggested fixes must respect what customers can configure. Workers KV has a 30 s minimum TTL,
/// and some services expose no settings.
#[test]
#[ignore = "slow"]
fn suggests_only_customer_adjustable_settings() {
    let workers = fixes_for_preset("workers-kv", "");
    assert_eq!(workers.names(), ["Durable Objects", "TTL 30 s"]);

    let at_minimum = fixes_for_preset("workers-kv", "namespace.kv.cache.edge.ttl = '30s'");
    assert_eq!(at_minimum.names(), ["Durable Objects"]);

    let locked = fixes_for_preset("cdn-purge-fastly", "namespace.kv.limits.adjustable = []");
    assert!(locked.names().is_empty() && locked.json["results"].is_null());
}

/// The TTL fix must set both the edge and upper TTLs. Workers KV and DNS count time spent in the
/// upper tier against the TTL, so staleness barely exceeds one TTL. Neither system supports
/// purging.
#[test]
#[ignore = "slow"]
fn ttl_fix_applies_to_both_service_tiers() {
    for preset in ["workers-kv", "dns"] {
        let fixes = fixes_for_threshold(preset, "2min", "staleness.max < 10s");
        let names = fixes.names();
        assert!(
            names
                .iter()
                .all(|name| name.starts_with("TTL") || *name == "Durable Objects"),
            "{names:?}"
        );

        let settings = fixes.settings("TTL");
        for tier in ["edge", "upper"] {
            let key = format!("namespace.kv.cache.{tier}.ttl=");
            assert!(
                settings.iter().any(|setting| setting.starts_with(&key)),
                "{settings:?}"
            );
        }
        assert!(fixes.ratio_to_baseline("TTL", "staleness.max") < 0.7);
    }
}

/// Session tokens are incompatible with quorum replication. `why` must list that fix as rejected
/// instead of silently dropping it.
#[test]
#[ignore = "slow"]
fn reports_incompatible_fix_as_rejected() {
    let policy = "primary-backup = { primary = 'IAD', lag.constant = '2s' }";
    let text = primary_backup("sessions.users = 10").replace(policy, "quorum = { r = 1, w = 1 }");

    let fixes = Fixes::new(&text);
    assert_eq!(
        fixes.json["rejected_fixes"][0]["name"],
        "session token that waits"
    );
    for fix in ["R = 3", "W = 3"] {
        assert!(fixes.value(fix, "stale_rate") == 0.0);
    }
}

/// Builds a scenario with no network latency and 20 keys, each read 5 times per second.
fn zero_latency_scenario(more: &str) -> String {
    formatdoc! {"
        trials = 1
        warmup = '5s'
        duration = '60s'
        locations.own = {{ app = {{}}, db = {{}} }}
        network.rtt.constant = '0s'
        [namespace.kv]
        keys.count = 20
        replicas = ['db']
        replication.single = {{}}
        {more}
        [client.readers]
        at = ['app']
        namespace = 'kv'
        arrivals.poisson = '100/s'
    "}
}

const WRITER: &str = indoc! {"
    [client.writer]
    at = ['db']
    namespace = 'kv'
    arrivals.poisson = '4/s'
    mix.write = 1
"};

/// Builds a scenario whose readers use a derived namespace fed by a change stream. `source` holds
/// the stream's TOML settings.
fn change_stream_scenario(source: &str) -> String {
    let namespaces = formatdoc! {"
        source = {{ namespace = 'db', {source} }}
        [namespace.db]
        keys.count = 20
        replicas = ['db']
        replication.single = {{}}"};
    zero_latency_scenario(&namespaces) + &WRITER.replace("'kv'", "'db'")
}

#[test]
#[ignore = "slow"]
fn suggests_fix_for_each_purge_failure_mode() {
    let soft = "cache.edge = { ttl = '1d', stale_while_revalidate = '1d', purge.soft = true }";
    Fixes::new(&(zero_latency_scenario(soft) + WRITER)).assert_helps("hard purges");

    let purged = zero_latency_scenario("cache.edge = { ttl = '1d', purge = {} }");
    let slow_responses = purged.replace(
        "network.rtt.constant = '0s'",
        "network = { rtt.constant = '0s', legs.response.exponential.mean = '200ms' }",
    );
    Fixes::new(&(slow_responses + WRITER)).assert_helps("purges cancel fetches");

    let batched = zero_latency_scenario("cache.edge = { ttl = '1d', purge.batch = '6s' }");
    Fixes::new(&(batched + WRITER)).assert_helps("send purges every 600 ms");
}

#[test]
#[ignore = "slow"]
fn suggests_fix_for_each_change_stream_failure_mode() {
    Fixes::new(&change_stream_scenario("batch = '6s'")).assert_helps("send changes every 600 ms");

    let out_of_order =
        change_stream_scenario("lag.exponential.mean = '3s', unordered = true, overwrites = true");
    let fixes = Fixes::new(&out_of_order);
    assert!(fixes.ratio_to_baseline("compare versions", "stale_rate") < 0.9);
}

/// A replica misses a delete, and the tombstone expires before anti-entropy reaches that replica,
/// so the deleted value comes back. The `hand_computed` tests use the same setup.
#[test]
fn keeping_tombstones_prevents_resurrection() {
    let text = indoc! {"
        trials = 1
        duration = '400s'
        locations.own = { a = {}, b = {}, c = {} }
        network.rtt.constant = '10ms'
        [namespace.kv]
        keys.count = 1
        replicas = ['a', 'b', 'c']
        replication.quorum.r = 3
        replication.quorum.w = 1
        replication.quorum.anti_entropy = { every = '100s', fan_out = 2, timing = 'in-step', \
        tombstones = '120s' }
        [fault.outage]
        what.replica-down.at = 'c'
        start = '50s'
        for = '60s'
        [client.users]
        at = ['a', 'b']
        namespace = 'kv'
        trace = { file = 't.csv', start = '0' }
    "};

    let trace = indoc! {"
        time,location,op,key
        10,a,set,x
        60,a,delete,x
        199,a,get,x
        201,a,get,x
    "};
    let dir = TestDir::empty().file("s.toml", text).file("t.csv", trace);

    Fixes::from_dir(&dir, "").assert_helps("keep tombstones");
    let table = dir.text("results/s/why.csv");
    assert!(table.contains("goes back to the deleted value"), "{table}");
}

/// The library must return the same fixes as the CLI regardless of thread count, and report
/// failures as typed errors.
#[test]
fn library_and_cli_suggest_same_fixes() {
    use edgelag::{Error, Options, WhyError, WhyQuery};

    let text = scenario(&FIVE_HOT_KEYS);
    let options = Options::new().threads(1).trials(8);
    let diagnosis = edgelag::why(&text, &WhyQuery::default(), &options).unwrap();

    let json: Value = serde_json::from_str(diagnosis.json()).unwrap();
    assert_eq!(json["fixes"], Fixes::new(&text).json["fixes"]);
    assert_eq!(json["fixes"][0]["name"], diagnosis.best().unwrap().name);

    let query = WhyQuery {
        key: Some("5".to_owned()),
        ..WhyQuery::default()
    };
    let error = edgelag::why(&text, &query, &options).unwrap_err();
    assert!(matches!(
        error,
        Error::Why(WhyError::UnknownKey { keys: 5, .. })
    ));
}

/// Compare-and-set and updates at the owner both need a replica that orders all writes.
#[test]
fn nothing_is_compared_if_no_fix_applies() {
    let text = indoc! {r#"
        namespace.kv = { keys = 10, replicas = ["IAD", "FRA"], replication = "multi-primary" }
        client.users = { at = "replicas", updates = "10/s" }
    "#};

    let dir = TestDir::empty().file("s.toml", text);
    let output = dir.edgelag("why s.toml").run().exits(0).stdout();
    assert!(output.contains("No fix found\n\n  Not tested:"), "{output}");
}
