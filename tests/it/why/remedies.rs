//! `why` ranks remedies by their effect on all reads.

use indoc::{formatdoc, indoc};
use serde_json::Value;

use crate::edgelag::Folder;

/// What `why` says about remedies.
struct Remedies {
    json: Value,
}

impl Remedies {
    fn of(text: &str) -> Remedies {
        Remedies::in_folder(&Folder::empty().file("s.toml", text))
    }

    fn in_folder(folder: &Folder) -> Remedies {
        Remedies::with_options(folder, "")
    }

    fn with_options(folder: &Folder, options: &str) -> Remedies {
        let command = format!("why s.toml --format json {options}");
        let ran = folder.edgelag(command.trim_end()).run().exits(0);
        let json = ran.json()["remedies"].clone();
        Remedies { json }
    }

    fn tested(&self) -> &[Value] {
        self.json["tested"].as_array().unwrap()
    }

    fn names(&self) -> Vec<&str> {
        self.tested()
            .iter()
            .map(|one| one["remedy"].as_str().unwrap())
            .collect()
    }

    #[track_caller]
    fn get(&self, name: &str) -> &Value {
        let found = self.tested().iter().find(|one| one["remedy"] == name);
        found.unwrap_or_else(|| panic!("no `{name}` in {:?}", self.names()))
    }

    /// The share of stale reads with a remedy, relative to the share without it.
    #[track_caller]
    fn remaining(&self, name: &str) -> f64 {
        remaining_share(&self.get(name)["stale_rate"])
    }

    #[track_caller]
    fn costs(&self, name: &str) -> Vec<&str> {
        let costs = self.get(name)["costs"].as_array().unwrap();
        costs
            .iter()
            .map(|cost| cost["metric"].as_str().unwrap())
            .collect()
    }

    #[track_caller]
    fn assert_helps(&self, name: &str) {
        assert_eq!(self.get(name)["effect"], "helps", "{}", self.get(name));
    }

    fn verdict(&self) -> &str {
        self.json["verdict"].as_str().unwrap()
    }
}

fn number(value: &Value) -> f64 {
    value.as_f64().unwrap()
}

/// A figure with a remedy, relative to the figure without it.
fn remaining_share(change: &Value) -> f64 {
    number(&change["after"]["value"]) / number(&change["before"]["value"])
}

/// Asserts that an estimate is within twice its half-width, about four standard errors, of a value.
#[track_caller]
fn assert_agrees(estimate: &Value, expected: f64) {
    let width = number(&estimate["ci_hi"]) - number(&estimate["ci_lo"]);
    let error = (number(&estimate["value"]) - expected).abs();
    assert!(
        error < width && width < 0.25 * expected,
        "{estimate} {expected}"
    );
}

/// One replica, readers and writers in one city.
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

    let remedies = Remedies::of(&format!("trials = 80\n{text}"));
    assert_eq!(
        remedies.names(),
        [
            "purge on each write",
            "write-through",
            "TTL 30 s",
            "TTL 2.5 min"
        ]
    );
    assert_agrees(&remedies.json["stale_rate"], stale(300.0));
    assert_agrees(
        &remedies.get("TTL 2.5 min")["stale_rate"]["after"],
        stale(150.0),
    );
    assert_agrees(
        &remedies.get("TTL 30 s")["stale_rate"]["after"],
        stale(30.0),
    );
    assert!(remedies.remaining("purge on each write") < 0.001);

    // A key is fetched once in 1/λ + T: every 302 s, or every 32 s. One purge in an hour adds 4 %.
    assert!(remedies.costs("TTL 30 s").contains(&"origin_requests"));
    assert!(
        !remedies
            .costs("purge on each write")
            .contains(&"origin_requests")
    );
    assert!(!remedies.costs("TTL 30 s").contains(&"write.p99"));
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

    let remedies = Remedies::of(&text);
    remedies.assert_helps("TTL 6 min");
    let tenth = remedies.get("TTL 6 min");
    let settings = [
        "namespace.kv.cache.edge.ttl=360s",
        "namespace.kv.cache.edge.refresh_ahead=330s",
    ];
    assert_eq!(tenth["settings"], serde_json::json!(settings));

    let options = edgelag::Options::new().set(settings[0]).set(settings[1]);
    let results = edgelag::run(&text, &options.seed(99).trials(300)).unwrap();
    let query = results.metric(edgelag::Metric::StaleRate);
    let run = query.op(edgelag::Op::Read).estimate().unwrap();
    let stated = number(&tenth["stale_rate"]["after"]["value"]);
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
    let remedies = Remedies::of(&scenario(&OneCity {
        duration: "6h",
        keys: 20,
        caches,
        reads: "2/s",
        writes: "60/h",
    }));

    remedies.assert_helps("second purge after 61 s");
    assert!(remedies.remaining("second purge after 61 s") < 0.15);
    remedies.assert_helps("purge the upper cache too");
}

/// A primary with backups that lag by 2 s, and users in all three cities.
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
        steps = [{{ write = 'kv' }}, {{ read = 'kv', at = '{at}', after = '0.1s' }}]"};
    backups(&editors).replace("write = 0.03", "write = 0")
}

/// Reads at the primary, and writes that wait for all backups, leave no read stale. Reads then take
/// a round trip, and writes the lag.
#[test]
#[ignore = "slow"]
fn remedies_for_lagging_backups_have_their_costs() {
    let folder = Folder::empty().file("s.toml", backups_with_read_backs("SIN"));
    let remedies = Remedies::with_options(&folder, "--namespace kv");

    assert!(remedies.remaining("read at the primary") == 0.0);
    assert!(remedies.costs("read at the primary").contains(&"read.p50"));
    assert!(remedies.remaining("wait for all replicas") == 0.0);
    assert_eq!(
        remedies.costs("wait for all replicas"),
        ["write.p50", "write.p99"]
    );

    remedies.assert_helps("wait for one backup");
    remedies.assert_helps("lag bounded to 200 ms");
    remedies.assert_helps("session token");
    remedies.assert_helps("session token that waits");

    // Nobody can set a lag of zero, so it comes after all settings that help.
    assert_eq!(remedies.names().last(), Some(&"no replication lag"));
}

/// A token and synchronous replication both let users see their writes, but only with the latter
/// does each write wait for the lag.
#[test]
#[ignore = "slow"]
fn missed_own_writes_are_the_problem_and_the_cheapest_cure_is_the_best() {
    let text = backups_with_read_backs("IAD").replace("primary = 'IAD'", "primary = 'FRA'");
    let folder = Folder::empty().file("s.toml", text);

    let remedies = Remedies::in_folder(&folder);
    let verdict = remedies.verdict();
    assert!(verdict.contains("Best remedy: session token"), "{verdict}");
    assert_eq!(
        remedies.get("session token")["flow_failures"]["after"]["value"],
        0.0
    );
    remedies.assert_helps("wait for all replicas");
}

fn remedies_for_goal(preset: &str, duration: &str, goal: &str) -> Remedies {
    Remedies::of(&formatdoc! {"
        extends = 'cards/{preset}.toml'
        duration = '{duration}'
        locations.edges = ['IAD', 'FRA']
        require = ['{goal}']
        namespace.kv.keys.count = 20
        client.users.mix = {{ read = 0.95, update = 0.05 }}"})
}

/// A value stays in a cache for its TTL. Workers KV accepts no less than 30 s.
#[test]
#[ignore = "slow"]
fn the_verdict_says_first_that_no_setting_meets_the_goal() {
    let too_strict = remedies_for_goal("workers-kv", "3min", "staleness.max < 10s");
    let expected = "No tested setting meets `staleness.max < 10s`. Compare other systems with \
                    `run --on`. Best remedy: TTL 30 s, which leaves max staleness ≥3";
    assert!(
        too_strict.verdict().starts_with(expected),
        "{}",
        too_strict.verdict()
    );

    let within_reach = remedies_for_goal("workers-kv", "3min", "staleness.max < 50s");
    assert!(
        within_reach
            .verdict()
            .ends_with("are stale. Best remedy: TTL 30 s."),
        "{}",
        within_reach.verdict()
    );
}

#[test]
#[ignore = "slow"]
fn remedies_get_no_more_trials_than_the_run_had_or_the_user_allows() {
    let text = scenario(&OneCity {
        duration: "20s",
        ..FIVE_HOT_KEYS
    });
    let folder = Folder::empty().file("s.toml", text);
    folder.edgelag("run s.toml --trials 5 -q").run().exits(0);

    // Three trials would give intervals so wide that no remedy is said to help.
    for (options, trials) in [("--threads 1", 5), ("--trials 4", 4), ("--trials 3", 4)] {
        let command = format!("why results/s {options}");
        let answer = folder.edgelag(&command).run().exits(0).stdout();
        assert!(
            answer.contains(&format!("in the same {trials} trials")),
            "{answer}"
        );
    }
}

/// While a backup is down, no write can wait for all replicas. While the primary is down, no read
/// can be answered there.
#[test]
#[ignore = "slow"]
fn a_remedy_with_which_operations_fail_is_not_advised() {
    for (down, remedy) in [
        ("SIN", "wait for all replicas"),
        ("IAD", "read at the primary"),
    ] {
        let outage = formatdoc! {"
            timeout = '5s'
            [fault.outage]
            what.replica-down.at = '{down}'
            start = '20s'
            for = '30s'
            [client.users]"};
        let remedies = Remedies::of(&backups("").replace("[client.users]", &outage));

        assert_eq!(
            remedies.get(remedy)["effect"],
            "fails",
            "{}",
            remedies.get(remedy)
        );
        assert!(!remedies.verdict().contains(remedy));
    }
}

/// A key that is read all the time stays stale from its first write on, and that comes late or not
/// at all. So trials differ too much to prove anything, although a purge leaves no stale read.
#[test]
fn a_large_effect_in_few_trials_is_not_called_none() {
    let text = scenario(&OneCity {
        duration: "60s",
        keys: 1,
        caches: "cache.local.sliding_ttl = '10s'",
        reads: "5/s",
        writes: "0.008/s",
    });
    let folder = Folder::empty().file("s.toml", format!("start = 'cold'\n{text}"));
    let remedies = Remedies::with_options(&folder, "--trials 4");

    assert_eq!(remedies.get("purge on each write")["effect"], "promising");
    assert!(remedies.verdict().contains("the trials are too few"));
}

/// No writer is at the location of the cache, so write-through changes nothing.
#[test]
#[ignore = "slow"]
fn a_remedy_without_an_effect_is_not_advised() {
    let text = scenario(&FIVE_HOT_KEYS).replace(
        "[client.readers]\nat = ['IAD']",
        "[client.readers]\nat = ['FRA']",
    );

    let remedies = Remedies::of(&text);
    assert_eq!(remedies.get("write-through")["effect"], "unclear");
    assert_eq!(remedies.names().last(), Some(&"write-through"));
}

fn remedies_of_preset(name: &str, more: &str) -> Remedies {
    Remedies::of(&formatdoc! {"
        extends = 'cards/{name}.toml'
        duration = '2min'
        locations.edges = ['IAD', 'FRA']
        client.users.mix = {{ read = 0.95, update = 0.05 }}
        {more}"})
}

/// Customers of Workers KV choose a TTL of at least 30 s. Those of Fastly's store choose nothing.
#[test]
#[ignore = "slow"]
fn customers_of_a_service_get_only_what_they_can_set() {
    let workers = remedies_of_preset("workers-kv", "");
    assert_eq!(workers.names(), ["TTL 30 s"]);
    assert!(number(&workers.json["not_allowed"]) > 0.0);

    let at_minimum = remedies_of_preset("workers-kv", "namespace.kv.cache.edge.ttl = '30s'");
    for remedies in [at_minimum, remedies_of_preset("fastly-kv", "")] {
        assert!(remedies.tested().is_empty());
        assert!(
            remedies.verdict().contains("can set nothing"),
            "{}",
            remedies.json
        );
    }
}

/// In both presets, the time in the upper tier counts, so no value is stale for much longer than
/// the TTL of the two tiers. Nobody can purge their caches.
#[test]
#[ignore = "slow"]
fn one_ttl_governs_both_tiers_of_a_service() {
    for preset in ["workers-kv", "dns"] {
        let remedies = remedies_for_goal(preset, "2min", "staleness.max < 10s");
        let names = remedies.names();
        assert!(
            names.iter().all(|name| name.starts_with("TTL")),
            "{names:?}"
        );

        let shortest = remedies.get("TTL 30 s");
        let settings = shortest["settings"].as_array().unwrap();
        for tier in ["edge", "upper"] {
            let setting = format!("namespace.kv.cache.{tier}.ttl=30s");
            assert!(settings.contains(&setting.into()), "{settings:?}");
        }
        let longest = &shortest["asked"][0];
        assert!(remaining_share(longest) < 0.7, "{longest}");
    }
}

/// Vercel documents that such a read reflects the latest write. Shorter TTLs are tested too, but
/// rank behind it.
#[test]
#[ignore = "slow"]
fn no_read_is_stale_if_it_bypasses_the_caches() {
    let remedies = Remedies::of(indoc! {"
        extends = 'cards/vercel-blob.toml'
        duration = '20s'
        namespace.kv.keys.count = 5
        client.users.mix = { read = 0.95, write = 0.05 }"});
    assert_eq!(remedies.names()[0], "reads bypass the caches");
    assert!(remedies.remaining("reads bypass the caches") == 0.0);
}

#[test]
#[ignore = "slow"]
fn the_verdict_begins_with_its_case() {
    let text = scenario(&OneCity {
        duration: "20s",
        ..FIVE_HOT_KEYS
    });
    let sweep = "[sweep]\n'namespace.kv.cache.edge.ttl' = ['2s', '5s']";

    let answer = Folder::empty()
        .file("s.toml", format!("{text}{sweep}"))
        .edgelag("why s.toml --case ttl=5s")
        .run()
        .exits(0)
        .stdout();
    assert!(answer.starts_with("Case ttl=5s: "), "{answer}");
}

/// An old value stays in a cache for at most the TTL, so half the TTL halves the longest staleness.
#[test]
#[ignore = "slow"]
fn remedies_are_judged_by_the_figure_of_the_goal() {
    let text = scenario(&OneCity {
        caches: "cache.edge.ttl = '4s'",
        ..FIVE_HOT_KEYS
    });
    let remedies = Remedies::of(&format!("require = ['staleness.max < 1s']\n{text}"));

    let change = &remedies.get("TTL 2 s")["asked"][0];
    assert_eq!(change["metric"], "staleness.max");
    assert!((remaining_share(change) - 0.5).abs() < 0.05, "{change}");
}

/// A token is invalid with quorums. It is named instead of being dropped.
#[test]
#[ignore = "slow"]
fn a_remedy_that_conflicts_with_the_scenario_is_named() {
    let policy = "primary-backup = { primary = 'IAD', lag.constant = '2s' }";
    let text = backups("sessions.users = 10").replace(policy, "quorum = { r = 1, w = 1 }");

    let remedies = Remedies::of(&text);
    assert_eq!(
        remedies.json["invalid"],
        serde_json::json!(["session token that waits"])
    );
    assert!(remedies.remaining("R = 3") == 0.0 && remedies.remaining("W = 3") == 0.0);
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
fn each_weakness_of_purges_has_its_remedy() {
    let soft = "cache.edge = { ttl = '1d', stale_while_revalidate = '1d', purge.soft = true }";
    Remedies::of(&(without_delays(soft) + WRITER)).assert_helps("hard purges");

    let purged = without_delays("cache.edge = { ttl = '1d', purge = {} }");
    let slow_answers = purged.replace(
        "network.rtt.constant = '0s'",
        "network = { rtt.constant = '0s', legs.response.exponential.mean = '200ms' }",
    );
    Remedies::of(&(slow_answers + WRITER)).assert_helps("purges cancel fetches");

    let batched = without_delays("cache.edge = { ttl = '1d', purge.batch = '6s' }");
    Remedies::of(&(batched + WRITER)).assert_helps("send purges every 600 ms");
}

#[test]
#[ignore = "slow"]
fn each_weakness_of_a_stream_of_changes_has_its_remedy() {
    let paused = indoc! {"
        [fault.consumer]
        what.changes-paused.namespaces = ['kv']
        start = '20s'
        for = '25s'
    "};
    Remedies::of(&(fed("batch = '0s'") + paused)).assert_helps("no fault `consumer`");

    Remedies::of(&fed("batch = '6s'")).assert_helps("send changes every 600 ms");

    let overtaking = fed("lag.exponential.mean = '3s', unordered = true, overwrites = true");
    let remedies = Remedies::of(&overtaking);
    remedies.assert_helps("compare versions");
    remedies.assert_helps("no lag of changes");
}

/// Without the old values, reads fail during the outage.
#[test]
#[ignore = "slow"]
fn turning_stale_if_error_off_does_not_help() {
    let if_error = "cache.edge = { ttl = '2s', stale_if_error = '1d' }";
    let outage = indoc! {"
        [fault.outage]
        what.replica-down.namespaces = ['kv']
        start = '30s'
        for = '20s'
        detection_time = '0s'
    "};
    let remedies = Remedies::of(&(without_delays(if_error) + WRITER + outage));
    assert_ne!(remedies.get("no stale-if-error")["effect"], "helps");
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

    Remedies::in_folder(&folder).assert_helps("keep tombstones");
    let table = folder.text("results/s/why.csv");
    assert!(
        table.contains("The tombstone of the delete had expired, so c sent the old value back to"),
        "{table}"
    );
}

/// The library gives the answer of the command, on any number of threads, and typed errors.
#[test]
fn the_library_ranks_as_the_command_does() {
    use edgelag::{Error, Options, WhyError, WhyQuery};

    let text = scenario(&FIVE_HOT_KEYS);
    let options = Options::new().threads(1);
    let diagnosis = edgelag::why(&text, &WhyQuery::default(), &options).unwrap();

    let json: Value = serde_json::from_str(diagnosis.json()).unwrap();
    assert_eq!(json["remedies"], Remedies::of(&text).json);
    assert_eq!(
        json["remedies"]["tested"][0]["remedy"],
        diagnosis.best().unwrap().name
    );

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
