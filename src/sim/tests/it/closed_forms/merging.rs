//! Checks conflict merging (counters, siblings, and add-wins sets) against closed-form results.
//!
//! In the base setup, two primaries each accept λ = 1 write/s and replicate to each other with a
//! delay of δ = 0.5 s.

use edgelag_sim::{OpStatus, record_trial};
use edgelag_stats as stats;
use edgelag_test_support::lab::{CaseResult, agrees, load, metric_named, rows, run};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

use super::blind_updates;

fn two_primaries(conflict_rule: &str, left_mix: &str, right_mix: &str) -> ScenarioText {
    scenario()
        .seed(12)
        .times("100s", "10100s")
        .network("legs.write_request.constant = '500ms'")
        .replicas("left right", "multi-primary = {}")
        .with(&format!("conflicts = '{conflict_rule}'"))
        .clients(
            "left",
            "left",
            &format!("arrivals.poisson = '4/s', mix = {left_mix}"),
        )
        .clients(
            "right",
            "right",
            &format!("arrivals.poisson = '4/s', mix = {right_mix}"),
        )
}

/// The probability that at least one write from the other replica is still in flight: 1 − exp(−λδ).
const IN_FLIGHT_PROBABILITY: f64 = 0.393_469_340_287_366_6;

/// Asserts that reads and updates miss the other replica's in-flight writes, but that no update is
/// lost. The in-flight count is Poisson with mean λδ, so it is zero with probability exp(−λδ).
#[track_caller]
fn assert_stale_but_lossless(result: &CaseResult) {
    result.assert_reads("stale_rate", "rate", IN_FLIGHT_PROBABILITY);
    result.assert_reads("behind", "mean", 0.5);
    agrees("blind", blind_updates(result), IN_FLIGHT_PROBABILITY);

    for overwritten in result.per_trial(|counters| counters.all.updates.overwritten) {
        assert_eq!(overwritten, 0);
    }
    for (kept, total) in result.per_trial(|counters| counters.updates_kept.as_fraction()) {
        assert_eq!(kept, total, "{kept} of {total}");
        assert!(total > 10_000, "{kept} of {total}");
    }
}

#[test]
#[ignore = "slow"]
fn counters_preserve_all_increments() {
    let mix = "{ read = 3, update = 1 }";
    assert_stale_but_lossless(&run(&two_primaries("counter", mix, mix).text()));
}

/// An update supersedes every version it read, so at most one version per replica survives. At time
/// t, a replica holds a local update from t − X and a remote one from t − δ − Y, where X and Y are
/// exponential with rate λ. The two are siblings if they are less than δ apart, meaning 0 < X − Y <
/// 2δ. Since X − Y is Laplace distributed, a read returns both with probability (1 − exp(−2λδ))/2.
#[test]
#[ignore = "slow"]
fn updates_leave_at_most_two_siblings() {
    let mix = "{ read = 3, update = 1 }";
    let result = run(&two_primaries("siblings", mix, mix).text());
    assert_stale_but_lossless(&result);

    let sibling_probability = 0.316_060_279_414_278_84;
    for kind in [0, 1] {
        let sibling_rate = result.fraction(|counters| {
            (
                counters.siblings[kind].several,
                counters.siblings[kind].reads,
            )
        });
        agrees("two versions", sibling_rate, sibling_probability);

        let mean_versions = result.ratio(|counters| {
            let siblings = &counters.siblings[kind];
            (siblings.returned as f64, siblings.reads)
        });
        agrees("versions", mean_versions, 1.0 + sibling_probability);
        for max_siblings in result.per_trial(|counters| counters.siblings[kind].most) {
            assert_eq!(max_siblings, 2);
        }
    }
}

/// A blind put has no causal context, so it supersedes nothing. Reads return the initial value plus
/// every put the replica has received (sibling explosion).
#[test]
fn blind_puts_accumulate_siblings() {
    let scenario =
        load(&two_primaries("siblings", "{ read = 1, write = 1 }", "{ read = 1 }").text());
    let (trial_result, history) = record_trial(&scenario.cases[0], 0).expect("nothing waits");
    let puts = history
        .records
        .iter()
        .filter(|record| record.is_write())
        .count() as u32;
    let max_siblings = trial_result.namespaces[0].siblings[0].most;
    assert!(
        max_siblings <= 1 + puts && max_siblings + 20 > puts,
        "{max_siblings} of {puts}"
    );
}

/// The right replica adds elements and the left replica clears the set, each at rate λ.
///
/// On the left, the set is nonempty if the last add arrived after the last clear, which has
/// probability 1/2. On the right, add-wins semantics keep it nonempty unless a clear was issued at
/// least δ after the last add and at least δ before the read. A read there finds a nonempty set
/// with probability 1 − exp(−2λδ)/2.
#[test]
#[ignore = "slow"]
fn additions_win_over_concurrent_removals() {
    let scenario =
        load(&two_primaries("set", "{ read = 3, delete = 1 }", "{ read = 3, write = 1 }").text());

    // `(nonempty reads, total reads)`, indexed by location and then by trial.
    let mut counts = [Vec::new(), Vec::new()];
    for trial in 0..scenario.cases[0].plan.rounds.first() {
        let (_, history) = record_trial(&scenario.cases[0], trial).expect("nothing waits");
        let mut nonempty_reads = [0u64; 2];
        let mut reads = [0u64; 2];
        for read in history
            .records
            .iter()
            .filter(|record| !record.is_write() && record.measured)
        {
            assert_eq!(read.status(), OpStatus::Done);
            nonempty_reads[read.location.index()] += u64::from(!read.version().is_absent());
            reads[read.location.index()] += 1;
        }
        for location in 0..2 {
            counts[location].push((nonempty_reads[location], reads[location]));
        }
    }

    let left = stats::fraction_with_interval(&counts[0], u64::MAX).expect("some are counted");
    let right = stats::fraction_with_interval(&counts[1], u64::MAX).expect("some are counted");
    agrees("left", left, 0.5);
    agrees("right", right, 0.816_060_279_414_278_8);
}

/// A user writes to the left replica, then reads from the right after an exponential think time
/// with mean 1 s. The read violates read-your-writes with probability 1 − exp(−δ/1 s).
/// Write-ordering guarantees aren't checked for merged writes, so their metrics must be absent.
#[test]
#[ignore = "slow"]
fn switching_replicas_violates_read_your_writes() {
    let users = "arrivals.poisson = '4/s', sessions.users = 100, steps = [{ write = 'store', session = 'user' }, \
                 { read = 'store', at = 'right', session = 'user', after.exponential.mean = '1s' }]";
    let text = two_primaries("counter", "{ read = 1 }", "{ read = 1 }")
        .clients("users", "left", users)
        .keys("count = 1_000_000")
        .text();
    let violation_rate = run(&text).read("read_your_writes_violations", "rate");
    agrees("read your writes", violation_rate, IN_FLIGHT_PROBABILITY);

    let rows = rows(&text);
    let is_reported = |metric: &str| rows.iter().any(|row| row.metric() == metric_named(metric));
    assert!(is_reported("read_your_writes_violations"));
    assert!(!is_reported("monotonic_writes_violations"));
    assert!(!is_reported("writes_follow_reads_violations"));
}
