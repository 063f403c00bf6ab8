//! Tests user-defined replication policies registered through the library API.

#[allow(
    dead_code,
    unreachable_pub,
    reason = "the tests use only the policy of the example"
)]
#[path = "../../examples/custom_policy.rs"]
mod example;

use std::sync::Arc;
use std::time::Duration;

use indoc::formatdoc;
use snapbox::str;

use edgelag::{Metric, Op, Operation, Options, ReadQuorum, ReplicationPolicy, Results, Stat, run};
use edgelag_model::replication::CustomPolicies;
use edgelag_sim::{Execution, run_trial};

use crate::edgelag::TestDir;

/// A quorum policy that queries every replica and waits for the first `r` responses. Writes to
/// replica `n` are delayed by `n * lag`.
#[derive(Debug)]
struct Quorum {
    r: u16,
    w: usize,
    lag: Duration,
}

impl ReplicationPolicy for Quorum {
    fn read(&self, read: &Operation) -> ReadQuorum {
        ReadQuorum::new(read.nearest, self.r)
    }

    fn lag(&self, _: &Operation, replica: u16) -> Duration {
        self.lag * u32::from(replica)
    }

    fn commits(&self, _: &Operation, acknowledged: &[u16]) -> bool {
        acknowledged.len() >= self.w
    }
}

/// A policy that reads from a random live replica.
#[derive(Debug)]
struct RandomLiveReplica;

impl ReplicationPolicy for RandomLiveReplica {
    fn read(&self, read: &Operation) -> ReadQuorum {
        let mut live_replicas = read.nearest.to_vec();
        live_replicas.retain(|&replica| !read.is_down(replica));
        if live_replicas.is_empty() {
            return ReadQuorum::one(0);
        }

        let chosen = live_replicas[read.random as usize % live_replicas.len()];
        ReadQuorum::one(chosen)
    }

    fn commits(&self, _: &Operation, _: &[u16]) -> bool {
        true
    }
}

fn scenario(network: &str, namespace: &str) -> String {
    formatdoc! {r#"
        duration = "20s"
        trials = 2
        {network}
        [namespace.kv]
        keys.count = 3
        replicas = ["FRA", "IAD", "SIN"]
        {namespace}
        [client.users]
        at = ["CDG", "NRT"]
        per_location = true
        namespace = "kv"
        arrivals.poisson = "50/s"
        mix = {{ read = 0.8, write = 0.2 }}
    "#}
}

const CUSTOM_REPLICATION: &str = r#"replication.custom = "own""#;

fn mean_millis(results: &Results, op: Op) -> f64 {
    let mean = results.metric(Metric::Latency).op(op).stat(Stat::Mean);
    (mean.estimate().unwrap().value * 1e3).round()
}

fn stale_rate(results: &Results) -> f64 {
    let stale = results.metric(Metric::StaleRate).op(Op::Read);
    stale.estimate().unwrap().value
}

/// Runs `policy` on a network with a constant one-way delay of 10 ms.
fn run_with_constant_delays(policy: impl ReplicationPolicy + 'static) -> Results {
    let text = scenario(r#"network.rtt.constant = "20ms""#, CUSTOM_REPLICATION);
    let results =
        run(&text, &Options::new().policy("own", policy)).unwrap_or_else(|error| panic!("{error}"));
    assert!(results.file("report.html").is_some());

    results
}

/// A write takes four 10 ms hops: one to the head, two down the chain, and one back to the client.
/// Reads go to the tail, which has every committed write.
#[test]
fn example_chain_is_never_stale() {
    let results = run_with_constant_delays(example::Chain);
    assert_eq!(mean_millis(&results, Op::Read), 20.0);
    assert_eq!(mean_millis(&results, Op::Write), 40.0);
    assert_eq!(stale_rate(&results), 0.0);
}

/// A write waits for the last replica, which adds 2 × 100 ms of lag to the 20 ms round trip.
#[test]
fn write_latency_includes_lag() {
    let policy = Quorum {
        r: 1,
        w: 3,
        lag: Duration::from_millis(100),
    };
    let results = run_with_constant_delays(policy);
    assert_eq!(mean_millis(&results, Op::Read), 20.0);
    assert_eq!(mean_millis(&results, Op::Write), 220.0);
    assert_eq!(stale_rate(&results), 0.0);
}

/// Runs the first trial and returns a hash of every response's time and version.
fn fingerprint(text: &str, policy: &Arc<dyn ReplicationPolicy>, execution: Execution) -> u64 {
    let policies = CustomPolicies::from([("own".to_owned(), Arc::clone(policy))]);
    let no_files = |_: &str| Err(String::new());
    let loaded = edgelag_scenario::load_with_policies(
        "own.toml",
        text.as_bytes(),
        &[],
        &no_files,
        &policies,
    );

    let scenario = loaded.unwrap_or_else(|error| panic!("{error}"));
    run_trial(&scenario.cases[0], 0, execution, 1, &|_| true)
        .expect("nothing waits")
        .fingerprint
}

#[test]
fn custom_quorum_matches_built_in_quorum() {
    for (r, w) in [(1, 1), (2, 1), (2, 2), (1, 3)] {
        let policy: Arc<dyn ReplicationPolicy> = Arc::new(Quorum {
            r,
            w,
            lag: Duration::ZERO,
        });
        let quorum =
            format!(r#"replication.quorum = {{ r = {r}, w = {w}, coordinator = "local" }}"#);

        let custom = fingerprint(
            &scenario("", CUSTOM_REPLICATION),
            &policy,
            Execution::Sequential,
        );
        let built_in = fingerprint(&scenario("", &quorum), &policy, Execution::Sequential);
        assert_eq!(custom, built_in, "r = {r}, w = {w}");
    }
}

#[test]
fn partitioned_and_sequential_execution_agree() {
    let outage = "[fault.outage]\nwhat.replica-down.at = 'IAD'\nstart = '5s'\nfor = '5s'";
    let policies: [Arc<dyn ReplicationPolicy>; 3] = [
        Arc::new(example::Chain),
        Arc::new(RandomLiveReplica),
        Arc::new(Quorum {
            r: 2,
            w: 1,
            lag: Duration::from_millis(30),
        }),
    ];

    for policy in &policies {
        for extra_settings in ["", r#"cache.edge.ttl = "1s""#, outage] {
            let text = scenario("", &format!("{CUSTOM_REPLICATION}\n{extra_settings}"));
            let partitioned = fingerprint(&text, policy, Execution::Partitioned);
            let sequential = fingerprint(&text, policy, Execution::Sequential);
            assert_eq!(partitioned, sequential, "{policy:?} {extra_settings}");
        }
    }
}

#[test]
fn cli_rejects_custom_policy() {
    let dir = TestDir::empty().file("own.toml", scenario("", CUSTOM_REPLICATION));
    dir.edgelag("run own.toml")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: unknown policy "own"; register custom policies with `Options::policy`
 --> own.toml:7:1
  |
7 | replication.custom = "own"
  | ^^^^^^^^^^^

"#]]);
}
