//! Replicas that merge writes, compared with exact results. Two replicas accept λ = 1 writes per
//! second each and exchange them with a delay of δ = 0.5 s.

use edgelag_sim::{Status, record_trial};
use edgelag_stats as stats;
use edgelag_test_support::lab::{Finding, agrees, load, metric_named, rows, run};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

use super::blind_updates;

fn two(rule: &str, left: &str, right: &str) -> ScenarioText {
    scenario()
        .seed(12)
        .times("100s", "10100s")
        .network("legs.write_request.constant = '500ms'")
        .replicas("left right", "multi-primary = {}")
        .with(&format!("conflicts = '{rule}'"))
        .clients(
            "left",
            "left",
            &format!("arrivals.poisson = '4/s', mix = {left}"),
        )
        .clients(
            "right",
            "right",
            &format!("arrivals.poisson = '4/s', mix = {right}"),
        )
}

/// 1 − exp(−λδ): the probability that the other replica accepted a write in the last δ, which has
/// not arrived here.
const UNSEEN: f64 = 0.393_469_340_287_366_6;

/// A read misses the writes of the other replica in the last δ: λδ on average, and none with
/// probability exp(−λδ). So does an update, but none is lost.
#[track_caller]
fn assert_late_but_complete(found: &Finding) {
    found.assert_reads("stale_rate", "rate", UNSEEN);
    found.assert_reads("behind", "mean", 0.5);
    agrees("blind", blind_updates(found), UNSEEN);

    for overwritten in found.each(|tally| tally.all.updates.overwritten) {
        assert_eq!(overwritten, 0);
    }
    for (kept, all) in found.each(|tally| tally.updates_kept.as_fraction()) {
        assert_eq!(kept, all, "{kept} of {all}");
        assert!(all > 10_000, "{kept} of {all}");
    }
}

#[test]
#[ignore = "slow"]
fn counters_lose_no_increment() {
    let mix = "{ read = 3, update = 1 }";
    assert_late_but_complete(&run(&two("counter", mix, mix).text()));
}

/// An update replaces all versions that it has read, so only the last update of each replica can
/// remain. At time t, one replica has its own last update from t − X and the other's from t − δ −
/// Y, with X and Y exponential with rate λ. They are siblings if less than δ apart: 0 < X − Y < 2δ,
/// and X − Y has a Laplace distribution. A read returns two versions with probability (1 −
/// exp(−2λδ))/2, and never three.
#[test]
#[ignore = "slow"]
fn updates_leave_at_most_two_siblings() {
    let mix = "{ read = 3, update = 1 }";
    let found = run(&two("siblings", mix, mix).text());
    assert_late_but_complete(&found);

    let two = 0.316_060_279_414_278_84;
    for kind in [0, 1] {
        let several =
            found.share(|tally| (tally.siblings[kind].several, tally.siblings[kind].reads));
        agrees("two versions", several, two);

        let returned = found.ratio(|tally| {
            let siblings = &tally.siblings[kind];
            (siblings.returned as f64, siblings.reads)
        });
        agrees("versions", returned, 1.0 + two);
        for most in found.each(|tally| tally.siblings[kind].most) {
            assert_eq!(most, 2);
        }
    }
}

/// A put without a preceding get replaces nothing. A read returns the initial value and all puts
/// that its replica has.
#[test]
fn puts_without_a_context_add_up() {
    let scenario = load(&two("siblings", "{ read = 1, write = 1 }", "{ read = 1 }").text());
    let (observed, history) = record_trial(&scenario.cases[0], 0).expect("nothing waits");
    let puts = history
        .records
        .iter()
        .filter(|record| record.writes())
        .count() as u32;
    let most = observed.namespaces[0].siblings[0].most;
    assert!(most <= 1 + puts && most + 20 > puts, "{most} of {puts}");
}

/// The right replica adds elements and the left one removes all, each with rate λ. A read at the
/// left finds an element if the last addition arrived after the last removal: 1/2. A read at the
/// right finds one unless a removal was made at least δ after the last addition and at least δ ago:
/// 1 − exp(−2λδ) + exp(−2λδ)/2, because additions win.
#[test]
#[ignore = "slow"]
fn additions_win_over_concurrent_removals() {
    let scenario = load(&two("set", "{ read = 3, delete = 1 }", "{ read = 3, write = 1 }").text());

    // For each location and trial, the reads that found an element, and all reads.
    let mut counts = [Vec::new(), Vec::new()];
    for trial in 0..scenario.cases[0].rounds.first() {
        let (_, history) = record_trial(&scenario.cases[0], trial).expect("nothing waits");
        let mut found = [0u64; 2];
        let mut reads = [0u64; 2];
        for read in history
            .records
            .iter()
            .filter(|record| !record.writes() && record.measured)
        {
            assert_eq!(read.status(), Status::Done);
            found[read.location.index()] += u64::from(!read.version().is_absent());
            reads[read.location.index()] += 1;
        }
        for location in 0..2 {
            counts[location].push((found[location], reads[location]));
        }
    }

    let left = stats::share(&counts[0], u64::MAX).expect("some are counted");
    let right = stats::share(&counts[1], u64::MAX).expect("some are counted");
    agrees("left", left, 0.5);
    agrees("right", right, 0.816_060_279_414_278_8);
}

/// A user writes at the left replica and reads at the right after an exponential time with mean
/// 1 s. It misses its write with probability 1 − exp(−δ/1 s). Guarantees about the order of writes
/// are not checked.
#[test]
#[ignore = "slow"]
fn users_miss_their_writes_at_another_replica() {
    let users = "arrivals.poisson = '4/s', sessions.users = 100, steps = [{ write = 'store', session = 'user' }, \
                 { read = 'store', at = 'right', session = 'user', after.exponential.mean = '1s' }]";
    let text = two("counter", "{ read = 1 }", "{ read = 1 }")
        .clients("users", "left", users)
        .keys("count = 1_000_000")
        .text();
    let missed = run(&text).read("read_your_writes_violations", "rate");
    agrees("read your writes", missed, UNSEEN);

    let rows = rows(&text);
    let is_reported = |metric: &str| rows.iter().any(|row| row.metric() == metric_named(metric));
    assert!(is_reported("read_your_writes_violations"));
    assert!(!is_reported("monotonic_writes_violations"));
    assert!(!is_reported("writes_follow_reads_violations"));
}
