//! Fuzzes partitioned execution with random combinations of all settings, using sequential
//! execution as the reference.

use edgelag_sim::counters::TrialResult;
use edgelag_sim::{Execution, run_trial};
use edgelag_test_support::executions::{Agreement, assert_executions_agree};
use edgelag_test_support::generator::part::one_of;
use edgelag_test_support::generator::{Feature, GeneratedScenario, Scenarios};

use super::run;

/// Enough scenarios to use every setting, which `coverage` checks.
pub(super) const PRE_MERGE_CASES: usize = 1_000;

/// Generates scenarios with flows, which couple all keys and require events in time order. Mixing
/// them into the other scenarios would disable most of the optimizations under test.
pub(super) fn flow_scenarios() -> Scenarios {
    Scenarios::all_settings()
        .always(Feature::Flows)
        .allow(&[Feature::SecondNamespace, Feature::ChangeStreams])
}

/// Generates scenarios with enough traffic and time for weighted sampling to pay off.
pub(super) fn busy_scenarios() -> Scenarios {
    Scenarios::read_heavy()
        .rates(800..=2_000)
        .replace("duration", one_of(["40s"]))
        .sometimes(Feature::Servers, 15)
        .allow(&[Feature::BoundedQueues])
        .sometimes(Feature::Bandwidth, 5)
        .sometimes(Feature::ReadQuotas, 10)
}

/// Pairs the workload of `sample` with stores that the generator never produces: a preset, bare
/// policy names, and a primary with separate service times.
///
/// It also covers replicas that merge writes. Merging is incompatible with so many settings that
/// random scenarios rarely include it.
pub(super) fn with_other_stores(sample: &GeneratedScenario) -> Vec<GeneratedScenario> {
    let stores = [
        "system = 'primary-backup'",
        "replication = 'single', replicas = ['FRA']",
        "replication = 'quorum'",
        "replication = 'consensus'",
        "replication = 'multi-primary'",
        "replication = 'multi-primary', conflicts = 'siblings'",
        "replication = 'multi-primary', conflicts = 'counter'",
        "replication = 'multi-primary', conflicts = 'set'",
        "replication = 'primary-backup', concurrency = 2, \
         service = { read = '5ms', write = '5ms', primary = { read = '9ms', write = '20ms' } }",
    ];

    let workload = sample.without("namespace.kv.replication");
    stores
        .iter()
        .map(|store| workload.with(&format!("namespace.kv = {{ {store} }}")))
        .filter(GeneratedScenario::is_valid)
        .collect()
}

/// With 50% probability, adds `token.covers` and a per-replica lag if the scenario has their parent
/// settings. Returns `None` if nothing was added or the result is invalid.
pub(super) fn with_refinements(sample: &GeneratedScenario) -> Option<GeneratedScenario> {
    let mut fields = Vec::new();
    if sample.has("namespace.kv.token") && !sample.has("namespace.kv.token.covers") {
        fields.push("namespace.kv.token.covers = 'log'".to_owned());
    }

    let policy = "namespace.kv.replication.multi-primary";
    if sample.has(&format!("{policy}.lag")) {
        let replica = sample.locations("namespace.kv.replicas")[0];
        fields.push(format!("{policy}.per_replica.{replica}.lag = '30ms'"));
    }

    if fields.is_empty() || sample.pick(&[true, false]) {
        return None;
    }
    Some(sample.with(&fields.join(", "))).filter(GeneratedScenario::is_valid)
}

/// Asserts that sequential and partitioned execution agree on random scenarios.
fn assert_agreement(cases: usize) {
    let mut with_fewer_events = 0;
    let mut partitioned_by_key = 0;
    let cases = Scenarios::all_settings().check(cases, |sample| {
        let refined = with_refinements(sample);
        let sample = refined.as_ref().unwrap_or(sample);
        let case = sample.case();
        let agreement = assert_executions_agree(case);
        if agreement == Agreement::TooLongToCompare {
            return;
        }
        with_fewer_events += usize::from(agreement == Agreement::PartitionedSavesEvents);
        partitioned_by_key += usize::from(case.needs_time_order() && case.key_groups(3) > 1);

        // Smoke-test report generation on just 1 in 50 scenarios, since it is much slower than a
        // trial.
        if sample.number("seed").is_multiple_of(50) {
            run(sample.scenario(), Execution::Partitioned, 1);
        }
    });

    assert!(
        with_fewer_events > cases / 8 && partitioned_by_key > cases / 20,
        "of {cases}, {with_fewer_events} save events and {partitioned_by_key} divide keys"
    );
}

/// Runs the [`assert_agreement`] check on scenarios with flows.
fn assert_agreement_on_flows(cases: usize) {
    let mut comparisons = 0;
    let cases = flow_scenarios().check(cases, |sample| {
        if sample.case().flows.is_empty() {
            return;
        }

        let agreement = assert_executions_agree(sample.case());
        if agreement == Agreement::TooLongToCompare {
            return;
        }
        comparisons += 1;

        if sample.number("seed").is_multiple_of(50) {
            run(sample.scenario(), Execution::Partitioned, 1);
        }
    });

    assert!(
        comparisons > cases / 3,
        "of {cases}, only {comparisons} have flows"
    );
}

/// Asserts that both execution modes agree under weighted sampling. Hot-key reads are sampled
/// based on cache state, so they expose any cache difference between the modes.
fn assert_agreement_on_samples(cases: usize) {
    let mut comparisons = 0;
    let cases = busy_scenarios().check(cases, |full| {
        let Some(sampled) = full.sampled() else {
            return;
        };
        // Compare errors too. If sampling can't handle the load, every execution mode must return
        // the same error.
        let trial_bytes = |execution, threads| {
            let trial = run_trial(sampled.case(), 0, execution, threads, &|_| true);
            trial.map(|trial| TrialResult { events: 0, ..trial }.to_bytes())
        };

        let sequential = trial_bytes(Execution::Sequential, 1);
        for threads in [1, 3] {
            assert!(
                trial_bytes(Execution::Partitioned, threads) == sequential,
                "the executions differ, with {threads} threads"
            );
        }

        comparisons += usize::from(sequential.is_ok());
    });

    assert!(
        5 * comparisons >= cases,
        "only {comparisons} of {cases} were sampled"
    );
}

#[test]
#[ignore = "slow"]
fn executions_agree_on_other_stores() {
    Scenarios::any_policy().check(20, |sample| {
        for variant in with_other_stores(sample) {
            assert_executions_agree(variant.case());
        }
    });
}

#[test]
#[ignore = "slow"]
fn executions_agree_on_all_settings() {
    assert_agreement(PRE_MERGE_CASES);
}

#[test]
#[ignore = "slow"]
fn executions_agree_on_flows() {
    assert_agreement_on_flows(200);
}

#[test]
#[ignore = "slow"]
fn executions_agree_on_samples() {
    assert_agreement_on_samples(100);
}

/// Compares the execution modes on 21,000 scenarios, because past bugs affected as few as 1 in
/// 8,000.
#[test]
#[ignore = "slow"]
fn executions_agree_on_rare_combinations() {
    assert_agreement(21_000);
}

#[test]
#[ignore = "slow"]
fn executions_agree_on_rare_flows() {
    assert_agreement_on_flows(3_000);
}

#[test]
#[ignore = "slow"]
fn executions_agree_on_rare_samples() {
    assert_agreement_on_samples(3_000);
}
