//! Measurement does not affect the simulation: all results of clients are identical with every
//! observer and without any.

use edgelag_core::base::{KeyId, NamespaceIx};
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::Observations;
use edgelag_scenario::Scenario;
use edgelag_world::inspect::trace_trial;
use edgelag_world::{Execution, run_trial};

use crate::lab::{load, try_load};
use crate::policies::draw::{Draw, EDGES};
use crate::queues::{impatience, site};

const SCENARIOS: u64 = 360;

const MIXES: [&str; 3] = [
    "{ read = 0.7, write = 0.3 }",
    "{ read = 0.6, write = 0.2, update = 0.1, delete = 0.1 }",
    "{ read = 0.5, update = 0.5 }",
];

const CACHES: [&str; 7] = [
    "",
    "",
    "cache.edge = { ttl = \"500ms\", stale_if_error = \"3s\", write_through = 0.5 }\n",
    "cache.edge = { ttl = \"2s\", coalesce = false, stale_while_revalidate = \"500ms\", sub_caches = 3 }\n",
    "cache.edge = { ttl = \"1s\", refresh_ahead = \"300ms\" }\ncache.upper = { ttl = \"1s\", at = [\"FRA\", \"SIN\"] }\n",
    "cache.edge = { ttl = \"1h\", purge = { by = \"key\", loss = 0.2 } }\n\
     cache.upper = { ttl = \"3s\", at = [\"SIN\"], stale_while_revalidate = \"1s\" }\n",
    "cache.edge = { ttl = \"2s\" }\ncache.local = { ttl = \"800ms\", sub_caches = 2, entries = 2 }\n",
];

/// A random scenario with all features that can couple reads and writes.
pub(super) fn anything(index: u64) -> String {
    let mut draw = Draw::new("observers", index, 2, 5);
    let policy = draw.any_policy();
    let mut more = draw.one_of(&CACHES).to_owned();
    more += draw.one_of(&[
        "",
        "",
        "quota = { writes_per_key = \"3/s\", requests = \"12/s\" }\n",
    ]);
    if draw.coin() {
        more += &draw.outages();
    }
    let orders = ["primary", "consensus"]
        .iter()
        .any(|name| policy.starts_with(name));
    let conflicts = [
        "",
        "conflicts = \"siblings\"\n",
        "conflicts.clock.skew.normal = \"20ms\"\n",
    ];
    let updates = [
        "",
        "updates = \"at-owner\"\n",
        "updates.compare-and-set = { retries = 2 }\n",
    ];
    more += draw.one_of(if orders { &updates } else { &conflicts });
    let head = draw.scenario(&policy, &more);
    let users = ["", "sessions = { users = 5, route_change = 0.3 }\n"];
    let users = draw.one_of(&users).to_owned() + &impatience(&mut draw);
    let mut text = head.clone() + &draw.clients(&MIXES, &users);
    if draw.coin() {
        text += &draw.faults(&EDGES);
    }
    if draw.coin() {
        text += &site(&mut draw, true, &head);
    } else if more.contains("cache") && draw.coin() {
        text += "[site.caches]\nat = \"edges\"\ncache = { entries = 3, eviction = \"lru\" }\n";
    }
    text
}

/// The scenario with an additional setting of its namespace, if that is valid.
fn with(text: &str, visibility: &str) -> Option<Scenario> {
    let text = text.replacen(
        "[namespace.kv]\n",
        &format!("[namespace.kv]\nvisibility = {{ {visibility} }}\n"),
        1,
    );
    try_load(&text, "").ok()
}

const FROM: &str = "from = [\"SYD\", \"FRA\", \"SIN\", \"IAD\"]";

/// Copies the counts of observers from `other`.
fn without_observers(mut seen: Observations, other: &Observations) -> String {
    seen.events = other.events;
    for (here, there) in seen.namespaces.iter_mut().zip(&other.namespaces) {
        here.thresholds = there.thresholds.clone();
        here.propagation = there.propagation.clone();
        here.spread = there.spread.clone();
        let places = here
            .locations
            .iter_mut()
            .zip(&there.locations)
            .filter_map(|(a, b)| a.as_mut().zip(b.as_ref()));
        for (here, there) in places
            .map(|(a, b)| (&mut **a, &**b))
            .chain([(&mut here.all, &there.all)])
        {
            here.probes.clone_from(&there.probes);
            here.propagation = there.propagation.clone();
        }
    }
    format!("{seen:?}")
}

/// Compares a trial without observers with one in which every write is probed and sampled, every
/// operation is recorded and a key is traced. Returns `None` if the scenario is invalid or has too
/// many waiting requests.
fn is_undisturbed(text: &str) -> Option<bool> {
    let none = with(text, &format!("delays = [], writes = 0.0, {FROM}"))?;
    let all = format!(
        "delays = [\"0s\", \"4ns\", \"60ns\", \"1ms\", \"70ms\", \"500ms\", \"2s\"], writes = 1.0, {FROM}"
    );
    let all = with(text, &format!("{all}, isolated_writes = 20")).or_else(|| with(text, &all))?;
    let alone = run_trial(&none.cases[0], 0, Execution::General, 1, &|_| true).ok()?;
    let seen = trace_trial(&all.cases[0], 0, NamespaceIx(0), KeyId(0))
        .ok()?
        .observations;
    Some(without_observers(seen, &alone) == format!("{alone:?}"))
}

#[track_caller]
fn assert_undisturbed(texts: impl Iterator<Item = String>, least: usize) {
    let (mut disturbed, mut compared) = (Vec::new(), 0);
    for text in texts {
        if let Some(is_undisturbed) = is_undisturbed(&text) {
            compared += 1;
            if !is_undisturbed {
                disturbed.push(text);
            }
        }
    }
    let first = disturbed.first().map_or("", String::as_str);
    assert!(
        disturbed.is_empty(),
        "{} of {compared} were disturbed, such as\n{first}",
        disturbed.len()
    );
    assert!(compared >= least, "{compared} are too few");
}

/// Covers all policies with caches, quotas, queues, sessions, faults, hedged reads and retries.
#[test]
#[ignore = "slow: 7 s"]
fn observers_change_nothing() {
    assert_undisturbed((0..SCENARIOS).map(anything), 300);
}

/// Covers scenarios in which many events coincide.
#[test]
fn observers_change_nothing_if_events_coincide() {
    let without = |text: String| -> String {
        let others = text.lines().filter(|line| !line.starts_with("visibility"));
        others.map(|line| format!("{line}\n")).collect()
    };
    assert_undisturbed(
        (0..100).map(crate::executions::draw::scenario).map(without),
        100,
    );
}

/// All trials of a scenario with one changed setting.
fn trials(text: &str, was: &str, is: &str) -> Vec<Observations> {
    assert!(text.contains(was), "{was}");
    let scenario = load(&text.replace(was, is));
    let case = &scenario.cases[0];
    let trial =
        |trial| run_trial(case, trial, Execution::General, 1, &|_| true).expect("nothing waits");
    (0..case.trials).map(trial).collect()
}

/// One key, read every 10 s and written every 50 s. Writes take 20 s on average to reach each
/// replica.
const REPAIRED: &str = r#"
trials = 60
horizon = "2000s"
[locations.own]
dc = {}
n1 = {}
n2 = {}
n3 = {}
[network]
rtt.constant = "1ms"
legs.write_request.exponential.mean = "20s"
[namespace.kv]
keys.count = 1
replicas = ["n1", "n2", "n3"]
replication.POLICY
[client.readers]
at = "dc"
namespace = "kv"
arrivals.every = "10s"
mix = { read = 1 }
[client.writers]
at = "dc"
namespace = "kv"
arrivals.every = "50s"
mix = { write = 1 }
"#;

/// Only clients' reads trigger read repair. An independent Monte Carlo simulation of the first
/// policy gives 15.1 % stale reads; with 12,000 reads the standard error is below 0.5 %. With
/// repair by probes it would be 2.1 %.
#[test]
fn probes_do_not_trigger_read_repair() {
    let quorum =
        "quorum = { r = 1, w = 1, coordinator = \"local\", read_repair = \"asynchronous\" }";
    let (mut reads, mut stale) = (0, 0);
    for trial in trials(REPAIRED, "POLICY", quorum) {
        let judged = trial.namespaces[0].all.op(OpKind::Read).judged;
        (reads, stale) = (reads + judged.reads, stale + judged.stale);
        assert!(
            trial.namespaces[0]
                .all
                .probes
                .iter()
                .flatten()
                .any(|probes| probes.of > 0)
        );
    }
    let rate = stale as f64 / reads as f64;
    assert!((rate - 0.151).abs() < 0.015, "{rate}");
    for policy in [
        quorum,
        "quorum = { r = 2, w = 1, coordinator = \"local\", read_repair = \"blocking\" }",
        "stores = { ack = \"first\", repair = { missed = 0.3, after.constant = \"100s\", by_reads = true } }",
    ] {
        let unprobed = format!("{policy}\nvisibility.writes = 0");
        let [with, without] = [policy, &unprobed].map(|policy| trials(REPAIRED, "POLICY", policy));
        let answers =
            |trials: &[Observations]| trials.iter().map(|it| it.fingerprint).collect::<Vec<_>>();
        assert_eq!(answers(&with), answers(&without), "{policy}");
    }
}

/// Two writes a second under a quota of four. An independent simulation answers 99.2 % of them. If
/// probes counted towards the quota, it would be 66 %.
#[test]
fn probes_do_not_use_quotas() {
    let text = "trials = 4\nhorizon = \"2000s\"\n[network]\nrtt.constant = \"0ms\"\n[namespace.kv]\nkeys.count = 1\n\
                replicas = [\"IAD\"]\nreplication.single = {}\nquota.requests = \"4/s\"\n[client.writers]\nat = \"FRA\"\n\
                namespace = \"kv\"\narrivals.poisson = \"2/s\"\nmix = { write = 1 }\n";
    let (mut answered, mut failed) = (0, 0);
    for trial in trials(text, "", "") {
        let writes = trial.namespaces[0].all.op(OpKind::Write);
        answered += writes.latency.count();
        failed += writes.failed.iter().sum::<u64>();
    }
    let share = answered as f64 / (answered + failed) as f64;
    assert!((share - 0.992).abs() < 0.003, "{share}");
}

/// By hand: a write every 10 s, and a probe 10 s after each commit. The store is down from 10 s to
/// 30 s. The first probe finds the store down and needs its own fetch. It gets an answer only if
/// the cache may serve stale entries after errors.
#[test]
fn probes_get_stale_entries_after_errors_as_readers_do() {
    let text = "trials = 1\nwarmup = \"0s\"\nhorizon = \"60s\"\n[network]\nrtt.constant = \"80ms\"\n[namespace.kv]\n\
                keys.count = 1\nreplicas = [\"IAD\"]\nreplication.single = {}\ncache.edge = { ttl = \"1s\", coalesce = false OLD }\n\
                visibility = { writes = 1.0, delays = [\"10s\"], from = [\"FRA\"] }\n\
                [client.writers]\nat = \"IAD\"\nnamespace = \"kv\"\narrivals.every = \"10s\"\nmix = { write = 1 }\n\
                [client.readers]\nat = \"FRA\"\nnamespace = \"kv\"\narrivals.every = \"100ms\"\nmix = { read = 1 }\n\
                [fault.store]\nwhat.store-down.namespaces = [\"kv\"]\nat = \"10s\"\nfor = \"20s\"\n";
    let answered = |old: &str| -> u64 {
        let probes = &trials(text, "OLD", old)[0].namespaces[0].all.probes;
        probes.iter().flatten().map(|probes| probes.of).sum()
    };
    assert_eq!(answered(", stale_if_error = \"1h\""), answered("") + 1);
}
