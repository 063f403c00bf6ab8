//! The stale read that a run explains on its report page.

use edgelag_experiment::Results;

use super::with_outages_and_caches;
use crate::edgelag::Folder;

/// Explains reads of random scenarios of all policies with faults. Each is in the history as a
/// stale read.
#[test]
fn a_run_explains_a_stale_read_under_any_policy() {
    let mut explained = 0;
    with_outages_and_caches().check(150, |sample| {
        let Some(read) = Results::of(&sample.run(1)).typical_read(sample.scenario()) else {
            return;
        };
        let facts = &read.explanation.facts;
        assert!(facts.behind > 0 && facts.missed.committed <= facts.read.begun);
        explained += 1;
    });
    assert!(explained > 30, "{explained}");
}

/// The page shows the diagram, and says how to rank remedies.
#[test]
fn the_page_of_a_run_shows_a_diagram() {
    let folder = Folder::with_small();
    folder.edgelag("run small.toml -q").run().exits(0);
    let table = folder.text("results/small/why.csv");
    assert!(table.contains("A typical one of the first "), "{table}");
    assert!(!table.contains(",remedy,"));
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
