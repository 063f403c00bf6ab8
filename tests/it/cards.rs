//! Cards of presets: published figures next to those of edgelag.

use crate::edgelag::Folder;

/// The change of storage in August 2025 reduced the latency of Workers KV in Europe, Asia, the
/// Middle East and Africa: p95 from 150 to 50 ms, p99 from 350 to 250 ms
/// (developers.cloudflare.com/changelog, 2025-08-22). Both presets have the same workload,
/// otherwise `compare` would refuse them.
///
/// p99 is within 20 % of these figures. p95 falls further, because it lies on the border between
/// reads that a cache answers and reads that reach a store; the cards say so.
#[test]
fn the_new_storage_of_workers_kv_reduces_latency_as_published() {
    let folder = Folder::empty();
    folder
        .edgelag("compare preset:kv-early-2025 preset:kv-2025-hybrid -q -o step")
        .run()
        .exits(0);
    let summary = folder.text("step/summary.csv");
    let measured = |case: &str, stat: &str| -> f64 {
        let row = format!(",{case},kv,*,read,latency,{stat},");
        let value = summary
            .lines()
            .find_map(|line| line.split_once(&row))
            .expect("the row exists")
            .1;
        1e3 * value.split(',').next().unwrap().parse::<f64>().unwrap()
    };
    for (case, stat, published, tolerance) in [
        ("kv-early-2025", "p99", 350.0, 0.2),
        ("kv-2025-hybrid", "p99", 250.0, 0.2),
        ("kv-early-2025", "p95", 150.0, 0.3),
        ("kv-2025-hybrid", "p95", 50.0, 0.3),
    ] {
        let found = measured(case, stat);
        assert!(
            (found / published - 1.0).abs() < tolerance,
            "{case} {stat}: {found} of {published} ms"
        );
    }
}

/// On the published cards, each figure that deviates by more than 20 % has a note with a reason,
/// after the semicolon.
#[test]
fn each_large_deviation_has_a_reason() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/results/presets/cards.txt");
    let cards = std::fs::read_to_string(path).unwrap();
    let mut deviations = 0;
    // Names of metrics may continue in the next line; a rule ends each row. A table ends with its
    // notes, whose further lines are indented.
    let lines: Vec<&str> = cards.lines().collect();
    for (at, line) in lines
        .iter()
        .enumerate()
        .filter(|(_, line)| line.contains("  ! "))
    {
        let row: Vec<&str> = lines[at..]
            .iter()
            .take_while(|line| !line.starts_with('─'))
            .copied()
            .collect();
        let row = row.join(" ");
        let number = row
            .split_once(" [")
            .and_then(|(_, rest)| rest.split_once(']'))
            .unwrap()
            .0;
        let notes = lines[at..]
            .iter()
            .skip_while(|note| !note.starts_with(&format!("[{number}] ")));
        let note: Vec<&str> = notes
            .enumerate()
            .take_while(|(at, line)| *at == 0 || line.starts_with("    "))
            .map(|(_, line)| line.trim())
            .collect();
        assert!(note.join(" ").contains("; "), "{line}\n{note:?}");
        deviations += 1;
    }
    assert!(deviations > 0);
}
