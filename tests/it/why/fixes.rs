//! The fixes of `why` for stale reads, which run as ordinary cases.

use indoc::{formatdoc, indoc};
use serde_json::Value;

use crate::edgelag::Folder;

/// What `why` says about fixes. Methods find a fix by its name, or else by a part of it.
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
        Fixes::in_folder(&Folder::empty().file("s.toml", text), options)
    }

    #[track_caller]
    fn in_folder(folder: &Folder, options: &str) -> Fixes {
        let command = format!("why s.toml --format json {options}");
        let json = folder.edgelag(command.trim_end()).run().exits(0).json();
        Fixes { json }
    }

    pub(crate) fn names(&self) -> Vec<&str> {
        let tested = self.json["fixes"].as_array().unwrap().iter();
        tested.map(|it| it["name"].as_str().unwrap()).collect()
    }

    pub(crate) fn mentions(&self, words: &str) -> bool {
        self.names().iter().any(|name| name.contains(words))
    }

    #[track_caller]
    pub(crate) fn get(&self, name: &str) -> &Value {
        let names = self.names();
        let exact = names.iter().position(|it| *it == name);
        let found = exact.or_else(|| names.iter().position(|it| it.contains(name)));
        &self.json["fixes"][found.unwrap_or_else(|| panic!("no `{name}` in {names:?}"))]
    }

    #[track_caller]
    pub(crate) fn settings(&self, name: &str) -> Vec<String> {
        serde_json::from_value(self.get(name)["settings"].clone()).unwrap()
    }

    /// The time in the name of a fix.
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

    /// The entry of a metric, with a fix or with `no change`.
    #[track_caller]
    fn entry(&self, name: &str, metric: &str) -> &Value {
        let case = match name {
            "no change" => name,
            _ => self.get(name)["name"].as_str().unwrap(),
        };
        let mut entries = self.json["results"]["metrics"].as_array().unwrap().iter();
        let entry = entries.find(|it| it["case"] == case && it["metric"] == metric);
        entry.unwrap_or_else(|| panic!("`{case}` has no `{metric}`"))
    }

    #[track_caller]
    pub(crate) fn value(&self, name: &str, metric: &str) -> f64 {
        number(&self.entry(name, metric)["value"])
    }

    /// A metric with a fix, relative to its value without any.
    #[track_caller]
    pub(crate) fn remaining(&self, name: &str, metric: &str) -> f64 {
        self.value(name, metric) / self.value("no change", metric)
    }

    /// Asserts that a value is within twice its half-width, about four standard errors, of another.
    #[track_caller]
    fn assert_agrees(&self, name: &str, metric: &str, expected: f64) {
        let estimate = self.entry(name, metric);
        let width = number(&estimate["ci_hi"]) - number(&estimate["ci_lo"]);
        let error = (number(&estimate["value"]) - expected).abs();
        assert!(
            error <= width && width < 0.3 * expected,
            "{estimate} {expected}"
        );
    }

    /// Asserts that a fix removes at least half of the stale reads.
    #[track_caller]
    fn assert_helps(&self, name: &str) {
        let remaining = self.remaining(name, "stale_rate");
        assert!(remaining < 0.5, "{name}: {remaining}");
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

/// One replica, readers and writers in one location.
struct OneCity<'a> {
    duration: &'a str,
    keys: u32,
    caches: &'a str,
    reads: &'a str,
    writes: &'a str,
}

const FIVE_HOT_KEYS: OneCity = OneCity {
    duration: "60s",
    keys: 5,
    caches: "cache.edge.ttl = '5s'",
    reads: "50/s",
    writes: "1/s",
};

fn scenario(city: &OneCity) -> String {
    let OneCity {
        duration,
        keys,
        caches,
        reads,
        writes,
    } = city;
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

/// With Poisson reads (λ) and writes (μ) of a key, each fetch is followed by λT hits, of which
/// those after the first write are stale: the share is λ(T − (1 − e^(−μT))/μ) / (1 + λT).
#[test]
#[ignore = "slow"]
fn the_effect_of_a_ttl_on_all_reads_matches_the_formula() {
    let text = scenario(&OneCity {
        duration: "2h",
        keys: 10,
        caches: "cache.edge.ttl = '300s'",
        reads: "5/s",
        writes: "10/h",
    });
    let stale = |ttl: f64| {
        let reads = 0.5;
        let writes = 1.0 / 3_600.0;
        reads * (ttl - (1.0 - f64::exp(-writes * ttl)) / writes) / (1.0 + reads * ttl)
    };

    let fixes = Fixes::with_options(&text, "--trials 80");
    // With one location, write-through is as fresh as a purge, and causes no misses.
    fixes.assert_best("write-through");
    fixes.assert_agrees("no change", "stale_rate", stale(300.0));
    fixes.assert_agrees("TTL 30 s", "stale_rate", stale(30.0));

    // A key is fetched once in 1/λ + T: every 302 s, or every 32 s.
    let fetches = fixes.remaining("TTL 30 s", "origin_requests");
    assert!((fetches - 302.0 / 32.0).abs() < 0.2, "{fetches}");
}

/// The cache refreshes after 5 min and expires after an hour. The settings are valid, and a run
/// with them has the stale reads that `why` states.
#[test]
#[ignore = "slow"]
fn a_ttl_is_shortened_with_its_refresh() {
    let text = scenario(&OneCity {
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
    let stated = fixes.value("TTL 360 s", "stale_rate");
    assert!((stated / run.value - 1.0).abs() < 0.25, "{stated} {run}");
}

/// Edges are purged, and fetch the old value again from an upper cache that keeps it for 60 s. The
/// edge then keeps it until the next write, for 20 min on average.
#[test]
#[ignore = "slow"]
fn a_second_purge_comes_after_the_upper_cache_has_expired() {
    let caches = indoc! {"
        cache.upper = { ttl = '60s', at = ['IAD'] }
        cache.edge = { ttl = '1h', purge.by = 'key' }"};
    let fixes = Fixes::new(&scenario(&OneCity {
        duration: "6h",
        keys: 20,
        caches,
        reads: "2/s",
        writes: "60/h",
    }));

    assert!(fixes.remaining("second purge after 61 s", "stale_rate") < 0.15);
    fixes.assert_helps("purge the upper cache too");
}

/// A primary with backups that lag by 2 s, and users in all three locations.
fn backups(more: &str) -> String {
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

/// The same, but each write is read back at this location.
fn backups_with_read_backs(at: &str) -> String {
    let editors = formatdoc! {"
        [client.editors]
        at = ['IAD', 'FRA', 'SIN']
        arrivals.poisson = '1.8/s'
        steps = [{{ write = 'kv', session = 'user' }}, {{ read = 'kv', at = '{at}', session = 'user', after = '0.1s' }}]"};
    backups(&editors).replace("write = 0.03", "write = 0")
}

/// Reads at the primary, and writes that wait for all backups, leave no read stale. Reads then take
/// a round trip, and writes the lag.
#[test]
#[ignore = "slow"]
fn fixes_for_lagging_backups_have_their_trade_offs() {
    let text = backups_with_read_backs("SIN");
    let fixes = Fixes::with_options(&text, "--namespace kv --trials 8");

    assert!(fixes.value("read at the primary", "stale_rate") == 0.0);
    assert!(fixes.value("read at the primary", "read.p50") > 0.079);
    assert!(fixes.value("wait for all replicas", "stale_rate") == 0.0);
    assert!(fixes.value("wait for all replicas", "write.p50") >= 2.0);
    fixes.assert_helps("lag bounded to");

    let folder = Folder::empty().file("s.toml", text);
    let ran = folder.edgelag("why s.toml --namespace kv --trials 8").run();
    let printed = ran.exits(0).stdout();
    let (_, table) = printed.split_once("\nFixes\n").unwrap();
    assert!(
        table.contains("Read latency") && table.contains("Write"),
        "{table}"
    );
    assert!(
        printed.lines().all(|line| line.chars().count() <= 100),
        "{printed}"
    );
}

/// An old value stays in a cache for at most the TTL, so the longest one is just below the limit.
#[test]
fn a_ttl_is_solved_for_the_threshold_that_fails() {
    let text = scenario(&OneCity {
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

/// A value stays in a cache for its TTL, and Workers KV accepts no less than 30 s. A migration is
/// only best if no setting passes.
#[test]
#[ignore = "slow"]
fn another_system_is_the_last_resort() {
    for (limit, best) in [("10s", "Durable Objects"), ("45s", "TTL")] {
        let fixes = fixes_for_threshold("workers-kv", "3min", &format!("staleness.p99 < {limit}"));
        fixes.assert_passes("Durable Objects");
        fixes.assert_best(best);
    }
}

/// The user's own TTL must not become a cache in front of the other system.
#[test]
fn every_printed_fix_reproduces_its_row() {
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
        let folder = Folder::empty().file("s.toml", text);
        let fixes = Fixes::in_folder(&folder, "");
        assert_eq!(fixes.names(), ["Durable Objects", "TTL 30 s"]);

        for name in fixes.names() {
            let mut command = folder.edgelag("run s.toml --format json");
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

/// While a backup is down, no write can wait for all replicas. While the primary is down, no read
/// can be answered there.
#[test]
#[ignore = "slow"]
fn the_summary_says_if_operations_fail_with_a_fix() {
    for (down, harmful, harm) in [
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
        let folder = Folder::empty().file("s.toml", backups("").replace("[client.users]", &outage));

        let fixes = Fixes::in_folder(&folder, "--trials 8");
        assert_eq!(fixes.get(harmful)["is_best"], false);

        let table = folder.text("results/s/why.csv");
        let warning = table
            .lines()
            .find(|line| line.contains("More requests fail"));
        assert!(
            warning.is_some_and(|line| line.contains(harmful)),
            "{table}"
        );
        assert!(folder.text("results/s/report.html").contains(harm));
    }
}

/// No writer is at the location of the cache, so write-through changes nothing.
#[test]
#[ignore = "slow"]
fn a_fix_without_an_effect_comes_last() {
    let text = scenario(&FIVE_HOT_KEYS).replace(
        "[client.readers]\nat = ['IAD']",
        "[client.readers]\nat = ['FRA']",
    );

    let fixes = Fixes::new(&text);
    assert_eq!(fixes.names().last(), Some(&"write-through"));
    assert_eq!(fixes.get("write-through")["is_best"], false);
}

fn fixes_of_preset(name: &str, more: &str) -> Fixes {
    Fixes::new(&formatdoc! {"
        extends = 'cards/{name}.toml'
        duration = '2min'
        locations.edges = ['IAD', 'FRA']
        client.users.mix = {{ read = 0.95, update = 0.05 }}
        {more}"})
}

/// Customers of Workers KV choose a TTL of at least 30 s. Some services have no settings.
#[test]
#[ignore = "slow"]
fn customers_of_a_service_get_only_what_they_can_set() {
    let workers = fixes_of_preset("workers-kv", "");
    assert_eq!(workers.names(), ["Durable Objects", "TTL 30 s"]);

    let at_minimum = fixes_of_preset("workers-kv", "namespace.kv.cache.edge.ttl = '30s'");
    assert_eq!(at_minimum.names(), ["Durable Objects"]);

    let locked = fixes_of_preset("cdn-purge-fastly", "namespace.kv.limits.adjustable = []");
    assert!(locked.names().is_empty() && locked.json["results"].is_null());
}

/// In both presets, the time in the upper tier counts, so no value is stale for much longer than
/// the TTL of the two tiers. Nobody can purge their caches.
#[test]
#[ignore = "slow"]
fn one_ttl_governs_both_tiers_of_a_service() {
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
                settings.iter().any(|it| it.starts_with(&key)),
                "{settings:?}"
            );
        }
        assert!(fixes.remaining("TTL", "staleness.max") < 0.7);
    }
}

/// Shorter TTLs are tested too, but rank behind the bypass.
#[test]
#[ignore = "slow"]
fn no_read_is_stale_if_it_bypasses_the_caches() {
    let fixes = Fixes::new(indoc! {"
        trials = 5
        duration = '20s'
        locations.edges = ['SJC', 'IAD', 'LHR', 'FRA', 'SIN', 'NRT']
        client.users.at = 'edges'
        client.users.per_location = true
        client.users.arrivals.poisson = '50/s'
        client.users.mix = { read = 0.95, write = 0.05 }
        client.users.access.lognormal = { median = '1ms', sigma = 0.5 }

        [namespace.kv]
        keys = { count = 5, popularity.zipf = 0.99, size.constant = '100kB' }
        limits = { min_ttl = '60s', adjustable = ['ttl', 'bypass'], source = 'its manual' }
        replicas = ['IAD']
        replication.stores = { ack = 'first', read = 'nearest' }
        service.read.lognormal = { median = '20ms', sigma = 0.5 }
        service.write.lognormal = { median = '40ms', sigma = 0.5 }
        cache.edge.ttl = '30d'
        cache.edge.negative = false
        cache.edge.coalesce = false
        cache.edge.purge.by = 'key'
        cache.edge.purge.delay.uniform = { min = '1s', max = '59.5s' }"});
    assert_eq!(fixes.names()[0], "reads bypass the caches");
    assert!(fixes.value("reads bypass the caches", "stale_rate") == 0.0);
}

/// A token is invalid with quorums. It is named instead of being dropped.
#[test]
#[ignore = "slow"]
fn a_fix_that_conflicts_with_the_scenario_is_named() {
    let policy = "primary-backup = { primary = 'IAD', lag.constant = '2s' }";
    let text = backups("sessions.users = 10").replace(policy, "quorum = { r = 1, w = 1 }");

    let fixes = Fixes::new(&text);
    assert_eq!(
        fixes.json["rejected_fixes"][0]["name"],
        "session token that waits"
    );
    for fix in ["R = 3", "W = 3"] {
        assert!(fixes.value(fix, "stale_rate") == 0.0);
    }
}

/// Twenty keys, each read 5 times a second, without network delays.
fn without_delays(more: &str) -> String {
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

/// The reads go to a copy that a stream of changes feeds.
fn fed(source: &str) -> String {
    let namespaces = formatdoc! {"
        source = {{ namespace = 'db', {source} }}
        [namespace.db]
        keys.count = 20
        replicas = ['db']
        replication.single = {{}}"};
    without_delays(&namespaces) + &WRITER.replace("'kv'", "'db'")
}

#[test]
#[ignore = "slow"]
fn each_weakness_of_purges_has_its_fix() {
    let soft = "cache.edge = { ttl = '1d', stale_while_revalidate = '1d', purge.soft = true }";
    Fixes::new(&(without_delays(soft) + WRITER)).assert_helps("hard purges");

    let purged = without_delays("cache.edge = { ttl = '1d', purge = {} }");
    let slow_answers = purged.replace(
        "network.rtt.constant = '0s'",
        "network = { rtt.constant = '0s', legs.response.exponential.mean = '200ms' }",
    );
    Fixes::new(&(slow_answers + WRITER)).assert_helps("purges cancel fetches");

    let batched = without_delays("cache.edge = { ttl = '1d', purge.batch = '6s' }");
    Fixes::new(&(batched + WRITER)).assert_helps("send purges every 600 ms");
}

#[test]
#[ignore = "slow"]
fn each_weakness_of_a_stream_of_changes_has_its_fix() {
    Fixes::new(&fed("batch = '6s'")).assert_helps("send changes every 600 ms");

    let overtaking = fed("lag.exponential.mean = '3s', unordered = true, overwrites = true");
    let fixes = Fixes::new(&overtaking);
    assert!(fixes.remaining("compare versions", "stale_rate") < 0.9);
}

/// As in `by_hand`: a replica misses a delete, whose tombstone expires before the repair.
#[test]
fn a_lasting_tombstone_keeps_deleted_values_away() {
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
    let folder = Folder::empty().file("s.toml", text).file("t.csv", trace);

    Fixes::in_folder(&folder, "").assert_helps("keep tombstones");
    let table = folder.text("results/s/why.csv");
    assert!(table.contains("goes back to the deleted value"), "{table}");
}

/// The library returns the same result as the command, on any number of threads, and typed errors.
#[test]
fn the_library_tests_fixes_as_the_command_does() {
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
