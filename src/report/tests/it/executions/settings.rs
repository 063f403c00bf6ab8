//! Fuzzes partitioned execution with random combinations of all settings, using sequential
//! execution as the reference.

use std::collections::BTreeSet;

use serde_json::Value;

use edgelag_sim::counters::TrialResult;
use edgelag_sim::{Execution, run_trial};
use edgelag_test_support::executions::{Agreement, assert_executions_agree};
use edgelag_test_support::generator::part::one_of;
use edgelag_test_support::generator::{Feature, GeneratedScenario, Scenarios};

use super::run;

/// With 50% probability, adds `token.covers` and a per-replica lag if the scenario has their parent
/// settings. Returns `None` if nothing was added or the result is invalid.
fn with_refinements(sample: &GeneratedScenario) -> Option<GeneratedScenario> {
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

/// Asserts that sequential and partitioned execution agree on random scenarios, calling
/// `on_compared` after each comparison.
fn assert_agreement(cases: usize, mut on_compared: impl FnMut(&GeneratedScenario)) {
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
        on_compared(sample);
    });

    assert!(
        with_fewer_events > cases / 8 && partitioned_by_key > cases / 20,
        "of {cases}, {with_fewer_events} save events and {partitioned_by_key} divide keys"
    );
}

/// Runs the [`assert_agreement`] check on scenarios with flows.
///
/// Flows couple all keys and require events in time order. Mixing them into the other scenarios
/// would disable most of the optimizations under test.
fn assert_agreement_on_flows(cases: usize, mut on_compared: impl FnMut(&GeneratedScenario)) {
    let scenarios = Scenarios::all_settings()
        .always(Feature::Flows)
        .allow(&[Feature::SecondNamespace, Feature::ChangeStreams]);

    let mut comparisons = 0;
    let cases = scenarios.check(cases, |sample| {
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
        on_compared(sample);
    });

    assert!(
        comparisons > cases / 3,
        "of {cases}, only {comparisons} have flows"
    );
}

/// Asserts that both execution modes agree under weighted sampling, which needs longer trials and
/// more traffic. Hot-key reads are sampled based on cache state, so they expose any cache
/// difference between the modes.
fn assert_agreement_on_samples(cases: usize, mut on_compared: impl FnMut(&GeneratedScenario)) {
    let scenarios = Scenarios::read_heavy()
        // Sampling rarely pays off for short, low-traffic trials.
        .rates(800..=2_000)
        .replace("duration", one_of(["40s"]))
        .sometimes(Feature::Servers, 15)
        .allow(&[Feature::BoundedQueues])
        .sometimes(Feature::Bandwidth, 5)
        .sometimes(Feature::ReadQuotas, 10);

    let mut comparisons = 0;
    let cases = scenarios.check(cases, |full| {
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

        if sequential.is_ok() {
            comparisons += 1;
            on_compared(&sampled);
        }
    });

    assert!(
        5 * comparisons >= cases,
        "only {comparisons} of {cases} were sampled"
    );
}

/// Runs the [`assert_agreement`] check on stores that the generator never produces: a preset, bare
/// policy names, and a primary with separate service times.
///
/// It also covers replicas that merge writes. Merging is incompatible with so many settings that
/// random scenarios rarely include it.
fn assert_agreement_on_other_stores(mut on_compared: impl FnMut(&GeneratedScenario)) {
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

    Scenarios::any_policy().check(20, |sample| {
        let workload = sample.without("namespace.kv.replication");
        for store in stores {
            let variant = workload.with(&format!("namespace.kv = {{ {store} }}"));
            if variant.is_valid() {
                assert_executions_agree(variant.case());
                on_compared(&variant);
            }
        }
    });
}

#[test]
#[ignore = "slow"]
fn executions_agree_on_other_stores() {
    let mut coverage = Coverage::new();
    let settings = [
        "NamespaceSpec.system",
        "ReplicaService.primary",
        "PrimaryService",
        "ReplicationSpec=",
        "ConflictsSpec=\"siblings",
        "ConflictsSpec=\"counter",
        "ConflictsSpec=\"set",
    ];
    coverage
        .missing
        .retain(|setting| settings.iter().any(|name| setting.starts_with(name)));

    assert_agreement_on_other_stores(|sample| coverage.add(sample));
    coverage.assert_complete();
}

/// Tracks the schema settings that no scenario has exercised yet.
struct Coverage {
    schema: Value,
    missing: BTreeSet<String>,
}

impl Coverage {
    fn new() -> Coverage {
        let schema = include_str!("../../../../../scenarios/scenario.schema.json");
        let schema: Value = serde_json::from_str(schema).expect("it is JSON");
        let mut missing = BTreeSet::new();
        visit(
            &schema,
            "",
            None,
            &mut |setting| missing.insert(setting),
            &schema,
        );

        assert!(
            missing.len() > 300,
            "the schema has only {} settings",
            missing.len()
        );
        Coverage { schema, missing }
    }

    fn add(&mut self, sample: &GeneratedScenario) {
        if self.missing.is_empty() {
            return;
        }
        let document: Value = toml::from_str(&sample.text()).expect("it was loaded");
        let mut mark_covered = |setting| {
            self.missing.remove(&setting);
            true
        };
        visit(
            &self.schema,
            "",
            Some(&document),
            &mut mark_covered,
            &self.schema,
        );
    }

    #[track_caller]
    fn assert_complete(&self) {
        assert!(
            self.missing.is_empty(),
            "no scenario from tests/support/generator has {:#?}",
            self.missing
        );
    }
}

/// Fails if the schema has a cache option that the generator never produces. Runs no trials.
#[test]
#[ignore = "slow"]
fn generator_covers_all_cache_options() {
    let mut coverage = Coverage::new();
    let definitions = ["TierSpec", "TtlFrom", "PurgeSpec", "PurgeBy"];
    coverage
        .missing
        .retain(|setting| definitions.iter().any(|name| setting.starts_with(name)));
    assert!(coverage.missing.contains("TierSpec.ttl"));

    Scenarios::all_settings()
        .always(Feature::Caches)
        .check(100, |sample| coverage.add(sample));
    coverage.assert_complete();
}

/// Compares the execution modes and checks that the scenarios cover the schema. Adding a setting
/// breaks this test until the generator produces that setting.
#[test]
#[ignore = "slow"]
fn before_release_executions_agree_on_all_settings() {
    let mut coverage = Coverage::new();
    assert_agreement(1_500, |sample| coverage.add(sample));
    assert_agreement_on_flows(200, |sample| coverage.add(sample));
    assert_agreement_on_samples(300, |sample| coverage.add(sample));
    assert_agreement_on_other_stores(|sample| coverage.add(sample));
    coverage.assert_complete();
}

/// Compares the execution modes on 21,000 scenarios, because past bugs affected as few as 1 in
/// 8,000.
#[test]
#[ignore = "slow"]
fn before_release_executions_agree_on_rare_combinations() {
    assert_agreement(21_000, |_| {});
}

#[test]
#[ignore = "slow"]
fn before_release_executions_agree_on_rare_samples() {
    assert_agreement_on_samples(3_000, |_| {});
}

/// Walks `schema`, calling `on_setting` for each key (`Definition.key`) and enum value
/// (`Definition=value`).
///
/// If `value` is given, the walk covers only the settings it uses. The callback returns whether to
/// descend into a key.
fn visit(
    schema: &Value,
    name: &str,
    value: Option<&Value>,
    on_setting: &mut dyn FnMut(String) -> bool,
    root: &Value,
) {
    if let Some(name) = schema["$ref"]
        .as_str()
        .and_then(|path| path.rsplit('/').next())
    {
        if !NOT_COMPARED.contains(&name) {
            visit(&root["definitions"][name], name, value, on_setting, root);
        }
        return;
    }

    for branch in ["oneOf", "anyOf", "allOf"]
        .iter()
        .filter_map(|key| schema[key].as_array())
        .flatten()
    {
        visit(branch, name, value, on_setting, root);
    }

    for variant in schema["enum"]
        .as_array()
        .into_iter()
        .flatten()
        .chain(schema.get("const"))
    {
        if value.is_none_or(|value| value == variant) && variant != "off" {
            on_setting(format!("{name}={variant}"));
        }
    }

    for (key, inner) in schema["properties"].as_object().into_iter().flatten() {
        let child = value.map(|value| value.get(key));
        let name = format!("{name}.{key}");
        if child != Some(None) && !NOT_COMPARED.contains(&name.as_str()) && on_setting(name.clone())
        {
            visit(inner, &name, child.flatten(), on_setting, root);
        }
    }

    for inner in ["items", "additionalProperties"]
        .iter()
        .filter_map(|key| schema.get(key))
    {
        match value {
            None => visit(inner, name, None, on_setting, root),
            Some(Value::Array(items)) => {
                for item in items {
                    visit(inner, name, Some(item), on_setting, root);
                }
            }
            Some(Value::Object(entries)) => {
                for item in entries.values() {
                    visit(inner, name, Some(item), on_setting, root);
                }
            }
            Some(_) => {}
        }
    }
}

/// Schema definitions and keys that are exempt from coverage, because they take effect outside
/// trials or are only syntactic sugar.
const NOT_COMPARED: &[&str] = &[
    ".title",
    ".effort",
    ".require",
    ".show",
    ".minimize",
    ".maximize",
    ".limits",
    ".extends",
    ".sweep",
    ".compare",
    ".variant",
    ".skip_bad_rows",
    "ReplicaDownSpec.any_of",
    "SiteDownSpec.any_of",
    "NamespaceSpec.limits",
    "NamespaceSpec.shardable",
    "CacheSpec.lists",
    "PriceSpec",
    "LargestSpec",
    "CombinationsSpec",
    "LocationsSpec.own",
    "DistSpec2",
    "Mix.ycsb",
    "TraceSpec.header",
    "TraceSpec.columns",
    "TimeUnit",
    "ReplicationSpec.custom",
];

#[test]
#[ignore = "slow"]
fn before_release_executions_agree_on_rare_flows() {
    assert_agreement_on_flows(3_000, |_| {});
}
