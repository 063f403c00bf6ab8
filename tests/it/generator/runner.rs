//! Checks a law on generated scenarios, and shrinks the first one in which it fails.
//!
//! Each run of the tests draws the same scenarios, and writes no files. These variables change it:
//!
//! | variable | meaning | default |
//! |---|---|---|
//! | `PROPTEST_RNG_SEED` | a number that selects other scenarios | 0 |
//! | `PROPTEST_CASES` | valid scenarios for each law | set by the law |
//! | `PROPTEST_MAX_SHRINK_TIME` | milliseconds to shrink a failure | 60,000 |
//!
//! With fewer cases than its own, a law may fail because it has seen too few stale reads or faults.
//!
//! proptest itself reads the variables and catches panics only with its feature `std`, which
//! `Cargo.toml` leaves off.

use std::any::Any;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;
use std::time::{Duration, Instant};

use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};

use super::Sample;

type Law<'a> = &'a mut dyn FnMut(&Sample);

/// A scenario in which a law fails.
struct Counterexample {
    sample: Sample,
    message: String,
}

/// Returns the number of checked scenarios.
#[track_caller]
pub(super) fn check(samples: &impl Strategy<Value = Sample>, cases: usize, law: Law<'_>) -> usize {
    let cases = variable("PROPTEST_CASES").map_or(cases, |cases| cases as usize);
    let seed = variable("PROPTEST_RNG_SEED").unwrap_or(0);
    let mut runner = seeded_runner(seed);

    // Many invalid scenarios would mean that a part of the range is never checked.
    let most_invalid = 5 + cases / 5;
    let mut invalid = 0;
    let mut checked = 0;
    while checked < cases {
        let tree = samples.new_tree(&mut runner).expect("nothing is filtered");
        let sample = match tree.current().repaired() {
            Ok(sample) => sample,
            Err(refusal) => {
                invalid += 1;
                assert!(
                    invalid <= most_invalid,
                    "{invalid} scenarios are invalid and {checked} valid. The last error is:\n{}",
                    refusal.message
                );
                continue;
            }
        };

        if let Some(first) = refute(law, sample) {
            let Counterexample { sample, message } = shrink(tree, first, law);
            panic!(
                "the law fails in this scenario (shrunk from case {checked} of seed {seed}):\n\n\
                 {sample:?}\n{message}"
            );
        }
        checked += 1;
    }

    println!("{checked} scenarios were checked, and {invalid} were invalid");
    checked
}

#[expect(clippy::disallowed_methods, reason = "it selects tests, not results")]
fn variable(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    match text.parse() {
        Ok(number) => Some(number),
        Err(error) => panic!("{name}: {error}"),
    }
}

fn seeded_runner(seed: u64) -> TestRunner {
    // Without optimisation, proptest's default generator is slow.
    let bytes: [u8; 16] = Xoshiro256PlusPlus::seed_from_u64(seed).random();
    let rng = TestRng::from_seed(RngAlgorithm::XorShift, &bytes);
    TestRunner::new_with_rng(Config::default(), rng)
}

fn refute(law: Law<'_>, sample: Sample) -> Option<Counterexample> {
    let panic = panic::catch_unwind(AssertUnwindSafe(|| law(&sample))).err()?;
    Some(Counterexample {
        sample,
        message: message_of(&*panic).to_owned(),
    })
}

pub(super) fn message_of(panic: &(dyn Any + Send)) -> &str {
    if let Some(message) = panic.downcast_ref::<String>() {
        return message;
    }
    panic.downcast_ref::<&str>().copied().unwrap_or_default()
}

/// The smallest counterexample that is found in time.
#[expect(
    clippy::disallowed_methods,
    reason = "only shrinking depends on the time"
)]
fn shrink(
    mut tree: impl ValueTree<Value = Sample>,
    mut smallest: Counterexample,
    law: Law<'_>,
) -> Counterexample {
    let limit = Duration::from_millis(variable("PROPTEST_MAX_SHRINK_TIME").unwrap_or(60_000));
    let start = Instant::now();
    // Many steps change settings that are dropped already.
    let mut verdicts: BTreeMap<String, bool> = BTreeMap::new();

    silence_panics(true);
    let mut has_candidate = tree.simplify();
    while has_candidate && start.elapsed() < limit {
        let candidate = tree.current();
        let fails = *verdicts.entry(format!("{candidate:?}")).or_insert_with(|| {
            let valid = candidate.repaired().ok();
            let Some(found) = valid.and_then(|sample| refute(law, sample)) else {
                return false;
            };
            // With fewer replicas, the rest is drawn again and may be larger.
            if found.sample.size() <= smallest.sample.size() {
                smallest = found;
            }
            true
        });

        has_candidate = if fails {
            tree.simplify()
        } else {
            tree.complicate()
        };
    }

    silence_panics(false);

    smallest
}

/// Hides the panics of this thread. Shrinking causes hundreds, which would bury its result.
fn silence_panics(is_silent: bool) {
    thread_local!(static IS_SILENT: Cell<bool> = const { Cell::new(false) });
    static INSTALL_HOOK: Once = Once::new();

    INSTALL_HOOK.call_once(|| {
        let report = panic::take_hook();
        panic::set_hook(Box::new(move |panic| {
            if !IS_SILENT.get() {
                report(panic);
            }
        }));
    });
    IS_SILENT.set(is_silent);
}
