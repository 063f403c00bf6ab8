//! Tests flows that span namespaces with different key counts.

use edgelag_test_support::lab::{self, CaseResult, agrees};
use edgelag_test_support::sample_comparison::SamplingComparison;

/// Builds a scenario with a small, cached `flags` namespace and a large, uncached `users`
/// namespace. `lab` reports metrics for `flags` because it comes first.
fn pages(flags: u32, steps: &str) -> String {
    format!(
        "trials = 20
        duration = '20s'
        network.rtt.constant = '0s'
        namespace.flags = {{ keys = {flags}, replicas = ['IAD'], cache.edge.ttl = '1s' }}
        namespace.users = {{ keys = 10_000, replicas = ['IAD'] }}
        client.pages = {{ at = 'FRA', arrivals.poisson = '1000/s', steps = [{steps}] }}"
    )
}

/// Each key should get λ = 4 reads/s. With TTL T = 1 s, the hit ratio must be λT / (1 + λT) = 0.8.
#[test]
fn smaller_namespace_draws_keys_independently() {
    for steps in [
        "{ read = 'users' }, { read = 'flags' }",
        "{ read = 'flags' }, { read = 'users' }",
    ] {
        let run = lab::run(&pages(250, steps));
        agrees(steps, run.read("hit_ratio", "rate"), 0.8);
    }
}

#[test]
fn unsampled_flows_warm_smaller_namespace() {
    let text = pages(20, "{ read = 'users' }, { read = 'flags' }");
    let runs = SamplingComparison::run(&text, 8_000);
    runs.assert_agree("misses", 0.0, CaseResult::origin_fraction);
    runs.assert_agree("reads", 0.0, |run| {
        run.ratio(|counters| (lab::reads(counters) as f64, 1))
    });
}

#[test]
fn sampling_rejects_steps_background_reads_cannot_model() {
    for steps in [
        "{ read = 'users' }, { write = 'flags' }",
        "{ read = 'users' }, { read = 'flags' }, { read = 'flags' }",
        "{ write = 'users' }, { read = 'users' }, { read = 'flags' }",
    ] {
        let text = format!("sample = 8_000\n{}", pages(20, steps));
        let error = lab::try_load(&text, "").unwrap_err();
        assert!(error.contains("different sizes"), "{error}");
    }
}
