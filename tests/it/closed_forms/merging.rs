//! Replicas that merge writes, compared with exact results. Two replicas accept λ = 1 writes per
//! second each and exchange them with a delay of δ = 0.5 s.

use crate::lab::{Finding, agrees, all_rows, load, metric_named, run};
use crate::scenario_text::{ScenarioText, scenario};
use edgelag_core::stats;
use edgelag_experiment as experiment;
use edgelag_world::{Execution, Status, record_trial};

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
/// probability exp(−λδ).
fn lacks_the_last(found: &Finding) {
    agrees("stale", found.read("stale_rate", "rate"), UNSEEN);
    agrees("behind", found.read("behind", "mean"), 0.5);
    assert!(
        found
            .each(|tally| tally.all.updates.overwritten)
            .all(|lost| lost == 0)
    );
}

/// Counters lose no increment.
#[test]
fn counters_lose_no_increment() {
    let mix = "{ read = 3, update = 1 }";
    let found = run(&two("counter", mix, mix).text());
    lacks_the_last(&found);
    agrees(
        "blind",
        found.share(|tally| (tally.all.updates.blind, tally.all.updates.committed)),
        UNSEEN,
    );
    assert!(
        found
            .each(|tally| tally.updates_kept.as_fraction())
            .all(|(kept, all)| kept == all && all > 10_000)
    );
}

/// An update replaces all versions that it has read, so only the last update of each replica can
/// remain. At time t, one replica has its own last update from t − X and the other's from t − δ −
/// Y, with X and Y exponential with rate λ. They are siblings if less than δ apart: 0 < X − Y < 2δ,
/// and X − Y has a Laplace distribution. A read returns two versions with probability (1 −
/// exp(−2λδ))/2, and never three.
#[test]
fn updates_leave_at_most_two_siblings() {
    let mix = "{ read = 3, update = 1 }";
    let found = run(&two("siblings", mix, mix).text());
    lacks_the_last(&found);
    agrees(
        "blind",
        found.share(|tally| (tally.all.updates.blind, tally.all.updates.committed)),
        UNSEEN,
    );

    let two = 0.316_060_279_414_278_84;
    for kind in [0, 1] {
        let several =
            found.share(|tally| (tally.siblings[kind].several, tally.siblings[kind].reads));
        agrees("two versions", several, two);

        let returned = found.ratio(|tally| {
            (
                tally.siblings[kind].returned as f64,
                tally.siblings[kind].reads,
            )
        });
        agrees("versions", returned, 1.0 + two);
        assert!(
            found
                .each(|tally| tally.siblings[kind].most)
                .all(|most| most == 2)
        );
    }

    assert!(
        found
            .each(|tally| tally.updates_kept.as_fraction())
            .all(|(kept, all)| kept == all && all > 10_000)
    );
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
fn additions_win_over_concurrent_removals() {
    let scenario = load(&two("set", "{ read = 3, delete = 1 }", "{ read = 3, write = 1 }").text());
    let mut found = [Vec::new(), Vec::new()];
    for trial in 0..scenario.cases[0].trials {
        let (_, history) = record_trial(&scenario.cases[0], trial).expect("nothing waits");
        for (at, found) in found.iter_mut().enumerate() {
            let here = history
                .records
                .iter()
                .filter(|record| record.location.index() == at);
            let reads = || {
                here.clone()
                    .filter(|record| !record.writes() && record.measured)
            };
            assert!(reads().all(|record| record.status() == Status::Done));
            let values = reads().filter(|record| !record.version.is_absent()).count();
            found.push((values as u64, reads().count() as u64));
        }
    }

    let share =
        |counts: &[(u64, u64)]| stats::share(counts, u64::MAX).expect("something was counted");
    agrees("left", share(&found[0]), 0.5);
    agrees("right", share(&found[1]), 0.816_060_279_414_278_8);
}

/// A user writes at the left replica and reads at the right after an exponential time with mean
/// 1 s. It misses its write with probability 1 − exp(−δ/1 s). Guarantees about the order of writes
/// are not judged.
#[test]
#[ignore = "slow: 11 s"]
fn users_miss_their_writes_at_another_replica() {
    let mix = "{ write = 1 }, sessions = { users = 100, read_back = { at = 'right', \
               after.exponential.mean = '1s' } }";
    let text = two("counter", mix, "{ read = 1 }")
        .keys("count = 1_000_000")
        .text();
    let found = run(&text);
    agrees(
        "read your writes",
        found.read("ryw_violations", "rate"),
        UNSEEN,
    );

    let scenario = load(&text);
    let outcomes = experiment::run(&scenario.cases, 1, Execution::Direct, &|_| true)
        .expect("one thread can be started");
    let rows = all_rows(&outcomes);
    let is_reported = |metric: &str| rows.iter().any(|row| row.metric() == metric_named(metric));
    assert!(is_reported("ryw_violations"));
    assert!(
        !is_reported("monotonic_writes_violations")
            && !is_reported("writes_follow_reads_violations")
    );
}
