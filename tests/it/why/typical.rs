//! The stale read that a run explains on its report page.

use edgelag_experiment::{self as experiment, Results};
use edgelag_world::Execution;

use super::load;
use crate::edgelag::Folder;
use crate::policies::draw::Draw;

/// Explains reads of random scenarios of all policies with faults. Each is in the history as a
/// stale read.
#[test]
fn a_run_explains_a_stale_read_under_any_policy() {
    let mut explained = 0;
    for index in 0..150 {
        let mut draw = Draw::new("typical", index, 2, 5);
        let policy = draw.any_policy();
        let more = if draw.coin() {
            draw.outages()
        } else {
            String::new()
        };
        let cache = draw.one_of(&[
            "",
            "cache.edge = { ttl = \"2s\", stale_if_error = \"5s\" }\n",
        ]);
        let text = draw.scenario(&policy, &(more + cache))
            + &draw.clients(
                &[
                    "{ read = 0.7, write = 0.3 }",
                    "{ read = 0.5, update = 0.5 }",
                ],
                "",
            );
        let scenario = load(&text);
        let outcomes =
            experiment::run(&scenario.cases, 1, Execution::Direct, &|_| true).expect("it runs");
        let Some(read) = Results::of(&outcomes).typical_read(&scenario) else {
            continue;
        };
        let facts = &read.explanation.facts;
        assert!(
            facts.behind > 0 && facts.missed.committed <= facts.read.begun,
            "scenario {index}"
        );
        explained += 1;
    }
    assert!(explained > 30, "{explained}");
}

/// The page shows the diagram, and says how to test changes.
#[test]
fn the_page_of_a_run_shows_a_diagram() {
    let folder = Folder::with_small();
    folder.edgelag("run small.toml -q").run().exits(0);
    let table = folder.text("results/small/why.csv");
    assert!(table.contains("A typical one of the first "), "{table}");
    assert!(!table.contains("counterfactual"));
    let page = folder.text("results/small/report.html");
    assert!(page.contains("data-file=\"why-1.svg\"") && page.contains("edgelag why"));
    let strict = folder
        .edgelag("run small.toml -q -o strict")
        .set("namespace.kv.cache={}");
    strict
        .set("namespace.kv.replication.quorum.r=2")
        .run()
        .exits(0);
    assert!(!folder.names("strict").contains(&"why.csv".to_owned()));
}
