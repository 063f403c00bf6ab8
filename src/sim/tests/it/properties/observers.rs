//! Guards against the observer effect: clients must get identical results with and without
//! observers (probes, write tracking, and tracing).

use indoc::indoc;

use edgelag_base::{KeyId, NamespaceIx};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{LocationCounters, TrialResult};
use edgelag_sim::inspect::trace_trial;
use edgelag_sim::{Execution, run_trial};
use edgelag_test_support::generator::{Feature, GeneratedScenario, Scenarios};
use edgelag_test_support::lab::load;

/// Generates scenarios with features that make operations affect each other, such as caches,
/// quotas, and queues.
pub(super) fn coupled() -> Scenarios {
    Scenarios::any_policy()
        .sometimes(Feature::Caches, 70)
        .sometimes(Feature::UpperTiers, 40)
        .sometimes(Feature::Purges, 20)
        .sometimes(Feature::StaleIfError, 20)
        .sometimes(Feature::LocalCaches, 20)
        .sometimes(Feature::WriteQuotas, 33)
        .sometimes(Feature::ReadQuotas, 33)
        .sometimes(Feature::Merging, 35)
        .sometimes(Feature::Clocks, 35)
        .sometimes(Feature::AtomicUpdates, 60)
        .sometimes(Feature::Bandwidth, 25)
        .sometimes(Feature::Capacity, 25)
        .allow(&[Feature::Outages, Feature::Faults, Feature::Sessions])
        .allow(&[Feature::Servers, Feature::BoundedQueues])
        .with_impatient_clients()
}

/// Returns a copy of `sample` that observes from four locations with the given `visibility`
/// settings.
fn with_visibility(sample: &GeneratedScenario, visibility: &str) -> GeneratedScenario {
    let from = "from = ['SYD', 'FRA', 'SIN', 'IAD']";
    sample.without("namespace.kv.visibility").with(&format!(
        "namespace.kv.visibility = {{ {visibility}, {from} }}"
    ))
}

/// Formats `trial` for comparison with `baseline`, masking the observer counters by copying them
/// from `baseline`. Per-segment counters are masked too, since they only break down the totals by
/// time.
fn format_masked(mut trial: TrialResult, baseline: &TrialResult) -> String {
    trial.events = baseline.events;
    for (target, source) in trial.namespaces.iter_mut().zip(&baseline.namespaces) {
        target.segments.clone_from(&source.segments);
        let target = &mut target.total;
        target
            .time_to_visibility
            .clone_from(&source.time_to_visibility);
        target.spread.clone_from(&source.spread);
        target.tracked_weights = source.tracked_weights;
        target.probe_weights = source.probe_weights;

        copy_observer_counters(&mut target.all, &source.all);
        for pair in target.locations.iter_mut().zip(&source.locations) {
            if let (Some(target), Some(source)) = pair {
                copy_observer_counters(target, source);
            }
        }
    }

    format!("{trial:?}")
}

fn copy_observer_counters(to: &mut LocationCounters, from: &LocationCounters) {
    to.probes.clone_from(&from.probes);
    to.stale_times.clone_from(&from.stale_times);
}

/// Returns whether a trial's results stay the same with probes, write tracking, history recording,
/// and key tracing enabled. Returns `None` if the scenario is invalid or exceeds the pending
/// request limit.
fn is_undisturbed(sample: &GeneratedScenario) -> Option<bool> {
    let delays = "delays = ['0s', '4ns', '60ns', '1ms', '70ms', '500ms', '2s']";
    let unobserved = with_visibility(sample, "delays = [], writes = 0.0");
    let mut probed = with_visibility(sample, &format!("{delays}, writes = 1.0"));
    if !unobserved.is_valid() || !probed.is_valid() {
        return None;
    }
    let isolated = probed.with("namespace.kv.visibility.isolated_writes = 20");
    if isolated.is_valid() {
        probed = isolated;
    }

    let baseline = run_trial(unobserved.case(), 0, Execution::Sequential, 1, &|_| true).ok()?;
    let traced = trace_trial(probed.case(), 0, NamespaceIx(0), KeyId(0)).ok()?;
    Some(format_masked(traced.result, &baseline) == format!("{baseline:?}"))
}

/// Asserts that observers don't affect client results, and returns how many scenarios could be
/// compared.
#[track_caller]
fn assert_undisturbed(scenarios: &Scenarios, cases: usize) -> usize {
    let mut compared = 0;
    scenarios.check(cases, |sample| {
        if let Some(is_undisturbed) = is_undisturbed(sample) {
            assert!(is_undisturbed, "observers change the results");
            compared += 1;
        }
    });
    compared
}

/// Observers must not affect results under any policy, even with caches, quotas, queues, sessions,
/// faults, hedging, and retries.
#[test]
#[ignore = "slow"]
fn observers_change_nothing() {
    let compared = assert_undisturbed(&coupled(), 360);
    assert!(compared >= 300, "{compared} are too few");
}

/// Runs a short version of `observers_change_nothing` in the fast suite, because probes share code
/// paths with clients.
#[test]
fn observers_change_nothing_smoke() {
    assert!(assert_undisturbed(&coupled().replace("duration", "4s"), 30) >= 20);
}

#[test]
#[ignore = "slow"]
fn observers_change_nothing_with_simultaneous_events() {
    let compared = assert_undisturbed(&Scenarios::simultaneous_events(), 100);
    assert!(compared >= 100, "{compared} are too few");
}

/// Runs the scenario's first round of trials with sequential execution.
fn run_sequential(text: &str) -> Vec<TrialResult> {
    let case = &load(text).cases[0];
    (0..case.plan.rounds.first())
        .map(|trial| {
            run_trial(case, trial, Execution::Sequential, 1, &|_| true).expect("nothing waits")
        })
        .collect()
}

fn probe_response_count(trial: &TrialResult) -> u64 {
    let probes = &trial.namespaces[0].all.probes;
    probes.iter().flatten().map(|probes| probes.of).sum()
}

/// A single-key scenario with a read every 10 s, a write every 50 s, and a mean write delay of 20 s
/// to each replica.
const REPAIR_SCENARIO: &str = r#"
trials = 60
duration = "2000s"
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
visibility.from = "dc"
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

const READ_REPAIR: &str =
    "quorum = { r = 1, w = 1, coordinator = 'local', read_repair = 'asynchronous' }";

/// An independent Monte Carlo simulation gives a 15.1% stale rate when only client reads trigger
/// repair. The rate would drop to 2.1% if probes did too. The standard error over 12,000 reads is
/// under 0.5%.
#[test]
fn probes_do_not_trigger_read_repair() {
    let mut reads = 0;
    let mut stale = 0;
    for trial in run_sequential(&REPAIR_SCENARIO.replace("POLICY", READ_REPAIR)) {
        assert!(probe_response_count(&trial) > 0);
        let checked = trial.namespaces[0].all.op(OpKind::Read).checked;
        reads += checked.reads;
        stale += checked.stale;
    }

    let rate = stale as f64 / reads as f64;
    assert!((rate - 0.151).abs() < 0.015, "{rate}");
}

fn fingerprints_with_repair(policy: &str) -> Vec<u64> {
    let trials = run_sequential(&REPAIR_SCENARIO.replace("POLICY", policy));
    trials.iter().map(|trial| trial.fingerprint).collect()
}

#[test]
fn probes_change_no_response_under_any_repair_mode() {
    for policy in [
        READ_REPAIR,
        "quorum = { r = 2, w = 1, coordinator = 'local', read_repair = 'blocking' }",
        "stores = { ack = 'first', repair = { missed = 0.3, after.constant = '100s', \
         by_reads = true } }",
    ] {
        let unprobed = format!("{policy}\nvisibility.writes = 0");
        assert_eq!(
            fingerprints_with_repair(policy),
            fingerprints_with_repair(&unprobed),
            "{policy}"
        );
    }
}

/// At 2 writes/s against a 4/s quota, an independent simulation accepts 99.2% of writes. Charging
/// probes to the quota would lower that to 66%.
#[test]
fn probes_do_not_use_quotas() {
    let text = indoc! {r#"
        trials = 4
        duration = "2000s"
        [network]
        rtt.constant = "0ms"
        [namespace.kv]
        keys.count = 1
        replicas = ["IAD"]
        replication.single = {}
        quota.requests = "4/s"
        visibility.from = "FRA"
        [client.writers]
        at = "FRA"
        namespace = "kv"
        arrivals.poisson = "2/s"
        mix = { write = 1 }
    "#};

    let mut succeeded = 0;
    let mut failed = 0;
    for trial in run_sequential(text) {
        let writes = trial.namespaces[0].all.op(OpKind::Write);
        succeeded += writes.latency.count();
        failed += writes.failed.iter().sum::<u64>();
    }

    let success_rate = succeeded as f64 / (succeeded + failed) as f64;
    assert!((success_rate - 0.992).abs() < 0.003, "{success_rate}");
}

/// Writes arrive every 10 s, and a probe follows each commit by 10 s. The first probe has to fetch
/// during the store outage (10 s to 30 s), so it gets a response only with `stale_if_error`.
#[test]
fn probes_honor_stale_if_error() {
    let text = indoc! {r#"
        trials = 1
        warmup = "0s"
        duration = "60s"
        [network]
        rtt.constant = "80ms"
        [namespace.kv]
        keys.count = 1
        replicas = ["IAD"]
        replication.single = {}
        cache.edge = { ttl = "1s", coalesce = false OLD }
        visibility = { writes = 1.0, delays = ["10s"], from = ["FRA"] }
        [client.writers]
        at = "IAD"
        namespace = "kv"
        arrivals.every = "10s"
        mix = { write = 1 }
        [client.readers]
        at = "FRA"
        namespace = "kv"
        arrivals.every = "100ms"
        mix = { read = 1 }
        [fault.store]
        what.replica-down.namespaces = ["kv"]
        start = "10s"
        for = "20s"
    "#};

    let responses =
        |fallback: &str| probe_response_count(&run_sequential(&text.replace("OLD", fallback))[0]);
    assert_eq!(responses(r#", stale_if_error = "1h""#), responses("") + 1);
}

/// Checks that probes, like reads, each start their own fetch at a tier that caches nothing. With a
/// single replica, none can then be stale.
#[test]
fn probes_coalesce_only_when_reads_can() {
    let scenario = indoc! {r#"
        seed = 1
        trials = 1
        duration = "600s"
        [network]
        rtt.constant = "200ms"
        [namespace.kv]
        keys.count = 1
        replicas = ["IAD"]
        replication.single = {}
        cache = { TIERS }
        visibility = { delays = ["0s", "50ms"] }
        [client.readers]
        at = "SYD"
        namespace = "kv"
        arrivals.poisson = "4/s"
        [client.writer]
        at = "IAD"
        namespace = "kv"
        arrivals.poisson = "1/s"
        mix = { write = 1 }
    "#};

    for tiers in [
        "edge.ttl = '0s'",
        "local.ttl = '0s'",
        "edge = { ttl = '50ms', ttl_from = 'origin' }",
        "edge = { ttl = '0s', coalesce = false }, upper = { ttl = '0s', at = ['SYD'] }",
    ] {
        let trial = &run_sequential(&scenario.replace("TIERS", tiers))[0];
        assert!(probe_response_count(trial) > 500);
        for probes in trial.namespaces[0].all.probes.iter().flatten() {
            assert_eq!(probes.hits, probes.of, "{tiers}");
        }
    }
}
