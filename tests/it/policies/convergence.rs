//! All replicas converge when clients stop and faults end.

use edgelag_world::inspect::final_versions;

use super::draw::{Draw, EDGES};
use crate::lab::load;

/// These policies deliver each write to every replica, and deliver it again to replicas that were
/// down. So at the end of a trial all replicas store the same version, and no newer version has
/// committed.
#[test]
fn all_replicas_converge_to_the_newest_version() {
    assert_convergence("convergence", Draw::converging);
}

/// Central stores receive what they missed when they are back, also writes that were still on their
/// way at that time.
#[test]
fn stores_converge_after_faults() {
    assert_convergence("stores", Draw::stores);
}

fn assert_convergence(law: &str, policy: fn(&mut Draw) -> String) {
    let mut written = 0;
    for index in 0..200 {
        let mut draw = Draw::new(law, index, 2, 6);
        let policy = policy(&mut draw);
        let outages = if draw.coin() {
            draw.outages()
        } else {
            String::new()
        };
        let mut text =
            draw.scenario(&policy, &outages) + &draw.clients(&["{ read = 0.2, write = 0.8 }"], "");
        if index % 2 == 0 {
            text += &draw.faults(&EDGES);
        }
        for versions in final_versions(&load(&text).cases[0], 0).expect("it exceeds no limit") {
            let held = &versions.held;
            assert!(
                held.iter().all(|&other| other == held[0]),
                "{held:?} in scenario {index}:\n{text}"
            );
            assert!(
                !versions.is_outdated,
                "{held:?} in scenario {index}:\n{text}"
            );
            written += usize::from(held[0].number() > 0);
        }
    }
    assert!(written > 500, "{written}");
}
