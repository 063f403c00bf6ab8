//! Checks that a system can't pass if a rare queue spike would tip it into a storm of retries or
//! hedged reads.

use indoc::indoc;
use serde_json::Value;

use crate::json_results::run;

/// Machines that the clients in these tests keep half busy.
const STORE: &str = indoc! {"
    require = ['error_rate < 0.1%']

    [namespace.kv]
    replicas = ['IAD']
    keys = 10_000_000
    machines = 14
    concurrency = 2
    service.lognormal = { median = '90ms', sigma = 0.7 }
"};

/// Clients whose timeout a queue rarely outlasts. About once an hour, one does, and the retries
/// then keep that machine overloaded for good.
const USERS: &str = indoc! {"
    [client.users]
    at = 'IAD'
    reads = '115/s'
    writes = '10/s'
    timeout = '1s'
    retries = { retries = 3, backoff = '0.2s' }
"};

/// Simulates every request for long enough to see a storm.
const LONG_TRIALS: &str = "--duration 2h --trials 4 --set sample=off";

fn first_threshold(clients: &str, options: &str) -> Value {
    run(&format!("{STORE}{clients}"), options)["thresholds"][0].take()
}

fn has_storm(clients: &str, options: &str) -> bool {
    let check = first_threshold(clients, &format!("{options} {LONG_TRIALS}"));
    check["value"].as_f64().is_some_and(|rate| rate > 0.01)
}

#[test]
#[ignore = "slow"]
fn storm_that_trials_miss_prevents_a_pass() {
    let causes = [
        "",
        "--set users.reads=25/s --set users.writes=100/s",
        // Most of the timeout goes to the network.
        "--set users.at=SIN --set users.timeout=1.2s",
        // One machine can spend the budget that all 14 earn.
        "--set users.retries.budget=10%",
        // The timeout is 80 times the mean service time, but one slow request blocks a machine.
        "--set kv.concurrency=1 --set kv.service={lognormal={median='27ms',sigma=1.2}} \
         --set users.timeout=4.5s",
    ];
    for cause in causes {
        assert!(has_storm(USERS, cause), "{cause}");
        assert_ne!(first_threshold(USERS, cause)["status"], "pass", "{cause}");
    }
}

/// Each variant gives some machine about the load and the retries of [`USERS`] in another way.
#[test]
#[ignore = "slow"]
fn storm_is_found_whatever_sends_the_traffic() {
    let retries = "retries = { retries = 3, backoff = '0.2s' }";
    let users = |traffic: &str| format!("[client.users]\nat = 'IAD'\n{traffic}\n");

    let variants = [
        // A few hot keys load one machine.
        (
            users(&format!("writes = '36/s'\ntimeout = '1s'\n{retries}")),
            "--set kv.keys={count=100000,popularity.zipf=1.2}",
        ),
        // Most clients don't retry, but they use other replicas.
        (
            users(&format!("reads = '125/s'\ntimeout = '1s'\n{retries}")),
            "--set kv.replicas=['IAD','FRA','SIN','SYD'] --set kv.replication=multi-primary \
             --set client.others={at=['FRA','SIN','SYD'],reads='330/s'}",
        ),
        // The flow step retries, and the client doesn't.
        (
            users(&format!("steps = [{{ read = 'kv', {retries} }}]")),
            "--set users.arrivals={poisson='125/s'} --set users.timeout=1.2s",
        ),
        // Almost all of an update's work is its get.
        (
            users(&format!("updates = '118/s'\ntimeout = '1.9s'\n{retries}")),
            "--set kv.service={read.lognormal={median='90ms',sigma=0.7},write='5ms'}",
        ),
    ];
    for (clients, options) in variants {
        let check = first_threshold(&clients, options);
        assert_eq!(check["status"], "inconclusive", "{options}");
    }
}

#[test]
#[ignore = "slow"]
fn storm_does_not_affect_a_namespace_with_its_own_servers() {
    let flags = indoc! {"
        namespace = 'kv'

        [namespace.flags]
        replicas = ['FRA']
        keys = 100

        [client.app]
        namespace = 'flags'
        at = 'FRA'
        reads = '10/s'
    "};
    let options = "--set require=['read.p99{namespace=\"flags\"}<1s']";
    let check = first_threshold(&format!("{USERS}{flags}"), options);
    assert_eq!(check["status"], "pass");
}

#[test]
#[ignore = "slow"]
fn sampled_trials_cannot_hide_a_storm() {
    let peak = "--set users.reads=40/s --set peak.sale={factor=2.5,for='2h'}";
    for options in ["--duration 2h", peak] {
        let check = first_threshold(USERS, &format!("{options} --set sample=200000"));
        assert_ne!(check["status"], "pass", "{options}");
    }
}

#[test]
#[ignore = "slow"]
fn each_remedy_passes() {
    let remedies = [
        "--set kv.queue=4",
        "--set users.timeout=8s",
        "--set kv.concurrency=6",
    ];
    for remedy in remedies {
        assert!(!has_storm(USERS, remedy), "{remedy}");
        assert_eq!(first_threshold(USERS, remedy)["status"], "pass", "{remedy}");
    }
}

/// At 0.35 ms per request, the replicas are 77% busy, and hedging every read would make that 112%.
#[test]
#[ignore = "slow"]
fn hedges_must_fit_the_spare_capacity() {
    let text = indoc! {"
        require = ['read.p99 < 1s']
        trials = 2
        duration = '10min'
        sample = 20_000
        client.users = { at = 'FRA', reads = '3000/s', writes = '200/s' }

        [namespace.kv]
        keys = 100_000
        replicas = { FRA = 3 }
        replication.quorum = { reads_to = 'random', hedge.quantile = 0.99 }
        concurrency = 1
    "};

    let results = run(text, "--set kv.service.exponential.mean=0.25ms");
    assert_eq!(results["thresholds"][0]["status"], "pass");

    let results = run(text, "--set kv.service.exponential.mean=0.35ms");
    let summary = results["summary"].to_string();
    assert!(summary.contains("storm of hedged reads"), "{summary}");
    assert!(results["thresholds"][0]["value"].is_null());

    // The same load, but only during a random fault.
    let fault =
        "fault.slow = { what.site-slow = { at = 'FRA', factor = 2 }, rate = '6/h', for = '2min' }";
    let results = run(
        &format!("{fault}\n{text}"),
        "--set kv.service.exponential.mean=0.175ms",
    );
    assert_ne!(results["thresholds"][0]["status"], "pass");
}

#[test]
#[ignore = "slow"]
fn storm_names_its_machines_and_cause() {
    let summary = run(&format!("{STORE}{USERS}"), "--trials 2")["summary"].to_string();
    assert!(
        summary.contains("storm of retries on the servers of Washington"),
        "{summary}"
    );
}
