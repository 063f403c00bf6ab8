//! Runs that choose their own warm-up, duration and trials.

mod short_runs;

use edgelag_test_support::snapshot::{Transcript, stored};

use crate::edgelag::{Folder, interrupted};

/// One key behind a TTL of 4 s, with λ = 2 reads/s and μ = 0.1 writes/s. The share of stale reads
/// is λ(T − (1 − exp(−μT))/μ)/(1 + λT) = 15.63% (closed form A1).
const TTL: &str = r#"network.rtt.constant = "0s"
[namespace.kv]
keys = 1
replicas = ["IAD"]
cache.edge.ttl = "4s"
[client.users]
at = "SIN"
reads = "2/s"
writes = "0.1/s"
"#;

/// No affordable run decides it.
const CLOSE_CALL: &str = "run s.toml --require stale_rate<15.63% --effort 0.05";

fn folder() -> Folder {
    Folder::empty().file("s.toml", TTL)
}

fn trials(folder: &Folder, out: &str) -> u64 {
    let manifest = folder.json(&format!("{out}/run.json"));
    manifest["cases"][0]["trials"].as_u64().unwrap()
}

#[test]
fn an_easy_question_takes_one_round() {
    let folder = folder();
    for (limit, code) in [("20%", 0), ("12%", 1)] {
        let command = format!("run s.toml -o out --force --require stale_rate<{limit}");
        folder.edgelag(&command).run().exits(code);
        assert_eq!(trials(&folder, "out"), 10);
    }
}

/// With a TTL of a day, nearly every read is stale. Caches that had just been filled would hide
/// that.
#[test]
fn a_short_duration_does_not_shorten_the_warm_up() {
    let command = "run s.toml --set ttl=24h --duration 10s --require stale_rate<90%";
    folder().edgelag(command).run().exits(1);
}

/// Each of these takes minutes to show its effect. A store that had just started would pass.
#[test]
#[ignore = "slow"]
fn every_slow_setting_has_settled_before_the_measurement() {
    let workload = "client.users = { at = ['FRA', 'IAD'], namespace = 'kv', reads = '20/s', \
                    writes = '2/s' }\nnamespace.kv.keys = 2000\n\
                    namespace.kv.replicas = ['FRA', 'IAD', 'SIN']";
    for (setting, threshold) in [
        (
            "replication.consensus.reads.past = '5min'",
            "stale_rate<10%",
        ),
        (
            "replication.stores = { ack = 'first', read = 'nearest', \
             repair = { missed = 0.5, after = '20min' } }",
            "stale_rate<5%",
        ),
        (
            "replication = 'multi-primary'\nfault.cut.what.partition.at = 'IAD'",
            "stale_rate<30%",
        ),
        (
            "replication = 'primary-backup'\nnamespace.kv.quota.writes_per_key = '1/h'",
            "write.error_rate<50%",
        ),
    ] {
        let folder = Folder::empty().file("s.toml", format!("{workload}\nnamespace.kv.{setting}"));
        let command = format!("run s.toml --duration 100s --require {threshold}");
        folder.edgelag(&command).run().exits(1);
    }
}

/// Of 2,000 keys, each written every 1,000 s, 1 − exp(−0.3) = 26% have a change under way.
#[test]
fn a_slow_stream_of_changes_has_settled_before_the_measurement() {
    let folder = Folder::empty().file(
        "s.toml",
        "namespace.db = { keys = 2000, replicas = ['FRA'] }\n\
         namespace.kv = { keys = 2000, replicas = ['FRA'], source = { namespace = 'db', lag = '5min' } }\n\
         client.editors = { at = 'FRA', namespace = 'db', writes = '2/s' }\n\
         client.users = { at = 'FRA', namespace = 'kv', reads = '20/s' }",
    );
    let command = "run s.toml --duration 100s --require stale_rate<20%";
    folder.edgelag(command).run().exits(1);
}

/// A fifth of the reads miss, which loads the server to 88%. Empty caches would ask five times as
/// much.
#[test]
fn filling_the_caches_leaves_no_backlog() {
    let folder = Folder::empty().file(
        "s.toml",
        "client.users = { at = 'IAD', reads = '400/s' }\n\
         namespace.kv = { keys = 2000, replicas = ['FRA'], concurrency = 1, service = '11ms', \
         cache.edge = { ttl = '20s', coalesce = false } }",
    );
    folder
        .edgelag("run s.toml --require read.p99<1s")
        .run()
        .exits(0);
}

/// The servers can do 400 reads a second, and the link 1,000.
#[test]
#[ignore = "slow"]
fn overload_is_told_from_a_backlog_that_ends() {
    let store = "namespace.kv = { keys = 10, replicas = ['FRA'] }\n\
                 client.users = { at = 'IAD', reads = '320/s' }\nsite.origin.at = 'FRA'";
    let servers = "site.origin.concurrency = 4\nsite.origin.service = '10ms'";
    let peak = format!("{servers}\npeak.sale = {{ factor = 3, for = '20s' }}");
    let long_queue = format!("{servers}\nsite.origin.queue = 2000");

    for (more, options, code) in [
        (peak.as_str(), "--require read.p99<1h", 0),
        (&long_queue, "--set reads=420/s --require error_rate<1%", 1),
        (
            "site.origin.bandwidth = '1MB/s'",
            "--set reads=1050/s --require read.p99<1h",
            1,
        ),
    ] {
        let folder = Folder::empty().file("s.toml", format!("{store}\n{more}"));
        folder
            .edgelag(&format!("run s.toml {options}"))
            .run()
            .exits(code);
    }
}

#[test]
fn a_close_call_spends_the_budget_and_asks_for_more_effort() {
    let folder = folder();
    let run = |threads: u32| {
        let command = format!("{CLOSE_CALL} -o out --force --threads {threads}");
        let summary = folder.edgelag(&command).run().exits(3).stdout();
        (summary, folder.results("out"))
    };
    let (summary, results) = run(1);

    let first_line = summary.lines().nth(3).unwrap();
    assert!(
        first_line.starts_with("  INCONCLUSIVE: stale reads 15."),
        "{summary}"
    );
    assert!(first_line.ends_with("try --effort 0.8"), "{summary}");

    let rounds = &folder.json("out/run.json")["cases"][0]["rounds"];
    assert_eq!((&rounds[0], &rounds[1]), (&10.into(), &40.into()));
    assert_eq!(
        rounds.as_array().unwrap().last().unwrap(),
        trials(&folder, "out")
    );
    assert!(run(2) == (summary, results));
}

#[test]
#[ignore = "slow"]
fn an_interrupted_run_resumes_with_the_same_results() {
    let folder = folder();
    let command = || folder.edgelag("run s.toml --require stale_rate<15.63% --effort 0.5 -o out");
    let whole = command().run().stdout();
    let results = folder.results("out");
    std::fs::remove_dir_all(folder.at("out")).unwrap();

    interrupted(command, "-INT", "rerun the command to resume").exits(130);
    assert_eq!(command().run().stdout(), whole);
    assert!(folder.results("out") == results);
}

/// One server can do 100 reads a second. The last case is stopped before its trials end.
#[test]
fn an_overloaded_case_is_a_failed_row() {
    let folder = Folder::empty().file(
        "s.toml",
        "limits.waiting = 5000\n\
         namespace.kv = { keys = 10, replicas = ['IAD'], concurrency = 1, service = '10ms' }\n\
         client.users = { at = 'IAD', reads = '50/s' }",
    );
    let command = "run s.toml -o out --vary reads=50/s,110/s,900/s --require read.p99<1h \
                   --maximize throughput";
    let summary = folder.edgelag(command).run().exits(0).sentences();
    assert!(summary.contains("110 reads/s fails: overload"), "{summary}");

    let thresholds = folder.table("out/thresholds.csv");
    let reasons = thresholds.iter().filter(|row| row["kind"] == "require");
    let reasons: Vec<&str> = reasons.map(|row| row["reason"].as_str()).collect();
    assert_eq!(reasons, ["", "overloaded", "overloaded"]);
}

#[test]
fn each_of_several_files_must_pass() {
    let folder = folder().file("long.toml", TTL.replace("4s", "16s"));
    let command = "run s.toml long.toml --force --require stale_rate<20% --format junit";

    let junit = folder.edgelag(command).run().exits(1).stdout();
    assert!(junit.contains(r#"tests="2" failures="1""#), "{junit}");

    let choosing = format!("{command} --minimize origin_requests");
    folder.edgelag(&choosing).run().exits(0);
}

#[test]
fn plans_that_cannot_work_are_refused() {
    let folder = folder();
    let mut messages = Transcript::default();
    for options in ["--effort 0", "--effort 2 --trials 5", "--shard 1/2"] {
        let ran = folder.edgelag(&format!("run s.toml {options}")).run();
        ran.exits(2).add_stderr_to(&mut messages, options);
    }
    messages.assert_eq(stored("sizing/plans_that_cannot_work_are_refused"));
}

/// Little's law: N clients with a round trip of T send N / T requests a second, unless the servers
/// allow less. Three replicas with 8 servers each are never overloaded by clients who wait.
#[test]
fn closed_loops_reach_their_steady_throughput() {
    for (clients, round_trip, throughput) in [
        (3, "290ms", 10.0),
        (60, "690ms", 85.7),
        (600, "1ms", 2_400.0),
    ] {
        let scenario = format!(
            "locations.own = {{ a = {{}}, b = {{}}, c = {{}}, bench = {{}} }}
            network.rtt.constant = '{round_trip}'
            client.bench = {{ at = 'bench', arrivals.closed = {{ clients = {clients}, think = '0s' }} }}
            require = ['throughput > {}/s', 'throughput < {}/s']
            [namespace.kv]
            keys = 100
            replicas = ['a', 'b', 'c']
            replication.consensus.reads = 'local'
            concurrency = 8
            service = '10ms'",
            0.97 * throughput,
            1.03 * throughput
        );
        let folder = Folder::empty().file("s.toml", scenario);
        folder.edgelag("run s.toml").run().exits(0);
    }
}

/// By hand: one client fetches 20 keys in 4 s. It then has 16 s of hits at 1,000/s until they
/// expire.
#[test]
fn a_closed_loop_is_measured_after_its_cache_has_filled() {
    let scenario = "require = ['throughput > 700/s', 'throughput < 900/s']
        network.rtt.constant = '200ms'
        namespace.kv = { keys = 20, replicas = ['IAD'], cache.edge.ttl = '20s' }
        client.bench = { at = 'SYD', arrivals.closed = { clients = 1, think = '1ms' } }";
    let folder = Folder::empty().file("s.toml", scenario);
    folder.edgelag("run s.toml").run().exits(0);
}
