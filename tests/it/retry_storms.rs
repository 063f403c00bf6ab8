//! Checks that a system can't pass if a rare queue spike would tip it into a retry storm.

use indoc::indoc;
use serde_json::Value;

use crate::json_results::run;

/// Half-idle machines whose queues rarely outlast the timeout. About once an hour, one does, and the
/// retries then keep that machine overloaded for good.
const FRAGILE: &str = indoc! {"
    require = ['read.error_rate < 0.1%']

    [namespace.kv]
    replicas = ['IAD']
    keys = 10_000_000
    machines = 14
    concurrency = 2
    service.lognormal = { median = '90ms', sigma = 0.7 }

    [client.users]
    at = 'IAD'
    reads = '115/s'
    writes = '10/s'
    timeout = '1s'
    retries = { retries = 3, backoff = '0.2s' }
"};

/// Simulates every request for long enough to see a storm.
const LONG_TRIALS: &str = "--duration 2h --trials 4 --set sample=off";

fn first_threshold(options: &str) -> Value {
    run(FRAGILE, options)["thresholds"][0].take()
}

fn has_storm(options: &str) -> bool {
    let check = first_threshold(&format!("{options} {LONG_TRIALS}"));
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
        assert!(has_storm(cause), "{cause}");
        assert_ne!(first_threshold(cause)["status"], "pass", "{cause}");
    }
}

#[test]
#[ignore = "slow"]
fn sampled_trials_cannot_hide_a_storm() {
    let peak = "--set users.reads=40/s --set peak.sale={factor=2.5,for='2h'}";
    for options in ["--duration 2h", peak] {
        let check = first_threshold(&format!("{options} --set sample=200000"));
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
        assert!(!has_storm(remedy), "{remedy}");
        assert_eq!(first_threshold(remedy)["status"], "pass", "{remedy}");
    }
}
