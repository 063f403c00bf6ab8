//! Questions about one key are answered without the reads of other keys. The answers are those of
//! the whole trial.

use edgelag_core::base::{KeyId, NamespaceIx, RngStream};
use edgelag_core::case::Case;
use edgelag_world::inspect::{replay_all_keys, trace_trial};
use edgelag_world::{RequestTrace, Step, StepKind, replay, trace_key};
use rand::RngExt;

use super::load;
use crate::policies::draw::Draw;

/// The reads of a key that ended, with and without success.
fn ended_reads(steps: &[Step]) -> Vec<RequestTrace> {
    let reads = steps.iter().filter_map(|step| match step.what {
        StepKind::Answered { trace_id, .. } | StepKind::Failed { trace_id, .. } => Some(trace_id),
        _ => None,
    });
    reads.collect()
}

/// Compares the trace of one of the most popular keys, and the ends of some of its reads. Returns
/// the number of compared reads if reads of other keys were left out.
fn same_as_whole_trial(case: &Case, index: u64) -> usize {
    let mut rng = RngStream::of_trial(20_281, 0)
        .named("one key")
        .substream(index)
        .rng();
    let at = rng.random_range(0..case.namespaces.len());
    let key = KeyId(rng.random_range(0..case.namespaces[at].catalogue.count().min(3)) as u32);
    let namespace = NamespaceIx::from_position(at);
    let whole = trace_trial(case, 0, namespace, key).expect("nothing waits");
    let alone = trace_key(case, 0, namespace, key).expect("nothing waits");
    assert_eq!(
        format!("{:?}", alone.trace),
        format!("{:?}", whole.trace),
        "scenario {index}"
    );
    let is_key = |namespace_of, key_of| (namespace_of, key_of) == (namespace, key);
    let records = whole
        .history
        .records
        .iter()
        .filter(|record| is_key(record.namespace, record.key));
    let results = |record: &edgelag_world::Record| {
        let location = (record.location, record.kind, record.begun, record.ended);
        format!(
            "{location:?} {:?} {:?} {:?}",
            record.version, record.outcome, record.cause
        )
    };
    let whole_results: Vec<String> = records.map(results).collect();
    assert_eq!(
        alone
            .history
            .records
            .iter()
            .map(results)
            .collect::<Vec<_>>(),
        whole_results
    );
    let reads = ended_reads(&whole.trace.steps);
    for &read in reads.iter().step_by(reads.len().div_ceil(4).max(1)) {
        let end = replay(case, 0, namespace, key, read);
        assert!(end.is_some());
        assert_eq!(
            end,
            replay_all_keys(case, 0, namespace, key, read),
            "scenario {index}"
        );
    }
    let others = case
        .namespaces
        .iter()
        .map(|namespace| namespace.catalogue.count())
        .sum::<usize>()
        - 1;
    if case.keys_are_independent() && others > 0 {
        reads.len()
    } else {
        0
    }
}

/// Random caches with many simultaneous events, and without updates.
#[test]
#[ignore = "slow: 3 s"]
fn one_key_behaves_as_in_the_whole_trial_in_any_cache() {
    let compared = (0..80).map(|index| {
        let scenario = load(&crate::executions::draw::scenario(index));
        same_as_whole_trial(&scenario.cases[0], index)
    });
    assert!(compared.sum::<usize>() > 1_000);
}

/// Random policies, with updates, whose writes depend on reads.
#[test]
fn one_key_behaves_as_in_the_whole_trial_under_any_policy() {
    let compared = (0..80).map(|index| {
        let mut draw = Draw::new("one key", index, 2, 5);
        let policy = draw.any_policy();
        let more = if draw.from(0, 3) == 0 {
            draw.outages()
        } else {
            String::new()
        };
        let cache = draw.one_of(&["", "cache.edge.ttl = \"1s\"\n", "cache.edge.ttl = \"3s\"\n"]);
        let mixes = [
            "{ read = 0.7, write = 0.3 }",
            "{ read = 0.6, update = 0.4 }",
        ];
        let text = draw.scenario(&policy, &(more + cache)) + &draw.clients(&mixes, "");
        same_as_whole_trial(&load(&text).cases[0], index)
    });
    assert!(compared.sum::<usize>() > 1_000);
}
