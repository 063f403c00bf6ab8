//! Clients of a failed site that use other locations over faulty links.

use edgelag_test_support::generator::{Feature, Scenarios, fault};

use super::assert_each_operation_ends;

/// Arrivals every 100 ms with a random phase: exactly 100 in 10 s at each of three locations. Each
/// operation completes or fails exactly once, wherever it goes and whatever messages are lost.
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
