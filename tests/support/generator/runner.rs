//! Runs a property test against generated scenarios and shrinks the first counterexample.
//!
//! Runs are deterministic and write no regression files. These environment variables override the
//! defaults:
//!
//! | variable | meaning | default |
//! |---|---|---|
//! | `PROPTEST_RNG_SEED` | a number that selects other scenarios | 0 |
//! | `PROPTEST_CASES` | valid scenarios for each property | set by the property |
//! | `PROPTEST_MAX_SHRINK_TIME` | milliseconds to shrink a failure | 60,000 |
//!
//! Lowering `PROPTEST_CASES` can cause spurious failures, because some properties require a minimum
//! number of stale reads or faults.

use std::cell::RefCell;
use std::iter;
use std::ops::Range;
use std::panic::{self, AssertUnwindSafe};

use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{
    Config, RngAlgorithm, RngSeed, TestCaseError, TestError, TestRunner, basic_result_cache,
    contextualize_config,
};

use super::GeneratedScenario;

const DEFAULT_SEED: RngSeed = RngSeed::Fixed(0);

/// Checks `property` against generated scenarios and returns how many it checked.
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
            // Rerun the property to print the failing assertion's location, which proptest
            // suppresses.
            let _ = panic::catch_unwind(AssertUnwindSafe(|| property.borrow_mut()(&scenario)));
            panic!("the property fails in this scenario:\n\n{scenario:?}\n{reason}");
        }
    }
}

/// Yields the scenarios that [`check`] tests with the default seed.
pub(super) fn draw(
    scenarios: impl Strategy<Value = GeneratedScenario>,
) -> impl Iterator<Item = GeneratedScenario> {
    let mut runner = TestRunner::new(Config {
        rng_seed: DEFAULT_SEED,
        ..config(0)
    });
    iter::repeat_with(move || {
        // `TestRunner::run` also reseeds before each case.
        *runner.rng() = runner.new_rng();
        scenarios.new_tree(&mut runner).unwrap().current()
    })
    .filter_map(|scenario| scenario.repaired().ok())
}

/// Returns `count` seeds for a property that draws its own inputs. They start at
/// `PROPTEST_RNG_SEED`, so that one variable reseeds every property.
pub fn seeds(count: u64) -> Range<u64> {
    let RngSeed::Fixed(first) = config(0).rng_seed else {
        unreachable!("the seed has a default");
    };
    first..first + count
}

/// Builds the proptest configuration. `PROPTEST_*` environment variables take precedence.
fn config(cases: u32) -> Config {
    let mut config = contextualize_config(Config {
        cases,
        rng_seed: DEFAULT_SEED,
        // The default RNG is slow in debug builds.
        rng_algorithm: RngAlgorithm::XorShift,
        failure_persistence: None,
        max_shrink_time: 60_000,
        max_shrink_iters: 1_000_000,
        // Skip duplicate runs: many shrink steps only change settings that the scenario omits.
        result_cache: basic_result_cache,
        ..Config::default()
    });
    // Fail on a high rejection rate, which would leave part of the scenario space untested.
    config.max_global_rejects = 5 + config.cases / 5;
    config
}
