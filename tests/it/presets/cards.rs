//! Cards of presets: published figures next to those of edgelag.

use edgelag_scenario::preset_named;

use crate::repository::root;

/// The cards that `tools/cards` has written.
fn published_cards() -> String {
    let path = root().join("results/presets/cards.txt");
    std::fs::read_to_string(path).unwrap()
}

/// The published cards are those of the present program.
#[test]
#[ignore = "slow: 4 s"]
fn published_cards_are_current() {
    let published = published_cards();
    for name in ["workers-kv", "etcd", "mongodb-majority", "dynamodb-mrec"] {
        let card = edgelag_cards::card(preset_named(name).unwrap()).unwrap();
        assert!(
            published.contains(&card),
            "results/presets/cards.txt should contain:\n{card}"
        );
    }
}

/// On the published cards, each figure that deviates by more than 20 % has a note with a reason,
/// after the semicolon.
#[test]
fn each_large_deviation_has_a_reason() {
    let cards = published_cards();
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
