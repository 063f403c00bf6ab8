//! Checks a property on generated scenarios, and shrinks the first one in which it fails.
//!
//! Each run of the tests draws the same scenarios, and writes no files. These variables change it:
//!
//! | variable | meaning | default |
//! |---|---|---|
//! | `PROPTEST_RNG_SEED` | a number that selects other scenarios | 0 |
//! | `PROPTEST_CASES` | valid scenarios for each property | set by the property |
//! | `PROPTEST_MAX_SHRINK_TIME` | milliseconds to shrink a failure | 60,000 |
//!
//! With fewer cases than its own, a property may fail because it has seen too few stale reads or
//! faults.

use std::cell::RefCell;
use std::panic::{self, AssertUnwindSafe};

use proptest::strategy::Strategy;
use proptest::test_runner::{
    Config, RngAlgorithm, RngSeed, TestCaseError, TestError, TestRunner, basic_result_cache,
    contextualize_config,
};

use super::GeneratedScenario;

/// Returns the number of checked scenarios.
#[track_caller]
pub(super) fn check(
    scenarios: &impl Strategy<Value = GeneratedScenario>,
    cases: usize,
    property: &mut dyn FnMut(&GeneratedScenario),
) -> usize {
    let property = RefCell::new(property);
    let mut runner = TestRunner::new(config(cases as u32));
    let result = runner.run(scenarios, |scenario| {
        let scenario = scenario
            .repaired()
            .map_err(|rejection| TestCaseError::reject(rejection.message))?;
        property.borrow_mut()(&scenario);
        Ok(())
    });

    match result {
        Ok(()) => runner.config().cases as usize,
        Err(TestError::Abort(reason)) => panic!("{reason}\n{runner}"),
        Err(TestError::Fail(reason, scenario)) => {
            let Ok(scenario) = scenario.repaired() else {
                panic!("shrinking ended on an invalid scenario: {reason}");
            };
            // proptest hides the location of the failed assertion. Failing once more prints it.
            let _ = panic::catch_unwind(AssertUnwindSafe(|| property.borrow_mut()(&scenario)));
            panic!("the property fails in this scenario:\n\n{scenario:?}\n{reason}");
        }
    }
}

/// Our defaults, overridden by the `PROPTEST_*` variables.
fn config(cases: u32) -> Config {
    let mut config = contextualize_config(Config {
        cases,
        rng_seed: RngSeed::Fixed(0),
        // The default generator is slow in unoptimized builds.
        rng_algorithm: RngAlgorithm::XorShift,
        failure_persistence: None,
        max_shrink_time: 60_000,
        max_shrink_iters: 1_000_000,
        // Many shrinking steps change settings that were already dropped.
        result_cache: basic_result_cache,
        ..Config::default()
    });
    // Many invalid scenarios would mean that a part of the range is never checked.
    config.max_global_rejects = 5 + config.cases / 5;
    config
}
