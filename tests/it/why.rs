//! Explanations of stale reads: they match the exported history, the suggested changes have the
//! stated effect, and tracing does not affect the trial.

mod cached;
mod command;
mod elsewhere;
mod exported;
mod inputs;
mod known;
mod one_key;
mod plan;
mod published;
mod reasons;
mod remedies;
mod typical;

use edgelag_core::base::{KeyId, NamespaceIx, RngStream};
use edgelag_core::case::Case;
use edgelag_world::inspect::trace_trial;
use edgelag_world::record_trial;
use rand::RngExt;

use crate::lab::load;
use crate::policies::draw::Draw;

/// All results of a trial, with and without tracing a key.
fn leaves_no_trace(case: &Case, index: u64) -> usize {
    let (observations, history) = record_trial(case, 0).expect("nothing waits");
    let mut rng = RngStream::of_trial(20_271, 0)
        .named("traced")
        .substream(index)
        .rng();
    let namespace = rng.random_range(0..case.namespaces.len());
    let key = rng.random_range(0..case.namespaces[namespace].catalogue.count().min(3)) as u32;
    let traced = trace_trial(case, 0, NamespaceIx::from_position(namespace), KeyId(key))
        .expect("nothing waits");
    assert_eq!(
        observations.fingerprint, traced.observations.fingerprint,
        "scenario {index}"
    );
    assert_eq!(
        observations.events, traced.observations.events,
        "scenario {index}"
    );
    assert!(
        format!("{observations:?}") == format!("{:?}", traced.observations),
        "scenario {index}"
    );
    assert!(
        format!("{history:?}") == format!("{:?}", traced.history),
        "scenario {index}"
    );
    traced.trace.steps.len()
}

/// Tracing changes nothing, over random scenarios of all policies with faults.
#[test]
#[ignore = "slow: 4 s"]
fn tracing_changes_nothing_under_any_policy() {
    let mut steps = 0;
    for index in 0..120 {
        let mut draw = Draw::new("trace", index, 2, 5);
        let policy = draw.any_policy();
        let more = if draw.coin() {
            draw.outages()
        } else {
            String::new()
        };
        let cache = draw.one_of(&[
            "",
            "cache.edge.ttl = \"1s\"\n",
            "cache.edge = { ttl = \"2s\", stale_if_error = \"5s\" }\n",
            "cache.edge.ttl = \"2s\"\ncache.local = { ttl = \"1s\", sub_caches = 2 }\n",
        ]);
        let sessions = draw.one_of(&["", "sessions = { users = 3, route_change = 0.3 }\n"]);
        let text = draw.scenario(&policy, &(more + cache))
            + &draw.clients(
                &[
                    "{ read = 0.7, write = 0.3 }",
                    "{ read = 0.5, update = 0.5 }",
                ],
                sessions,
            );
        steps += leaves_no_trace(&load(&text).cases[0], index);
    }
    assert!(steps > 10_000, "{steps}");
}

/// Tracing changes nothing, over random caches with many simultaneous events.
#[test]
#[ignore = "slow: 3 s"]
fn tracing_changes_nothing_in_any_cache() {
    let mut steps = 0;
    for index in 0..120 {
        let scenario = load(&crate::executions::draw::scenario(index));
        steps += leaves_no_trace(&scenario.cases[0], index);
    }
    assert!(steps > 10_000, "{steps}");
}
