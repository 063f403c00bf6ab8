//! Tests client failover to other locations over faulty links.

use edgelag_test_support::generator::{Feature, Scenarios, fault};

use super::assert_each_operation_ends;

/// Operations arrive every 100 ms at a random offset, so each of the three locations starts exactly
/// 100 in 10 s. Each operation must complete or fail exactly once, despite redirects and message
/// loss.
#[test]
#[ignore = "slow"]
fn redirected_operations_end_exactly_once() {
    let scenarios = Scenarios::any_policy()
        .sometimes(Feature::Caches, 33)
        .sometimes(Feature::Timeouts, 33)
        .sometimes(Feature::ClientTimeouts, 25)
        .sometimes(Feature::HedgedRequests, 25)
        .sometimes(Feature::Retries, 25)
        .with_regular_arrivals()
        .with_in_context(fault::detours);

    let mut with_failures = 0;
    scenarios.check(150, |sample| {
        if assert_each_operation_ends(sample) > 0 {
            with_failures += 1;
        }
    });
    assert!(
        with_failures > 50,
        "only {with_failures} scenarios have failures"
    );
}
