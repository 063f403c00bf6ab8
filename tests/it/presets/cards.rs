//! Cards of presets: published values next to those of edgelag.

use edgelag_scenario::preset_named;
use edgelag_test_support::repository::root;

/// The cards that `tools/cards` has written.
fn published_cards() -> String {
    let path = root().join("results/presets/cards.txt");
    std::fs::read_to_string(path).unwrap()
}

/// The published cards are those of the present program.
#[test]
#[ignore = "slow"]
fn published_cards_are_current() {
    let published = published_cards();
    for name in [
        "workers-kv",
        "etcd",
        "mongodb-majority",
        "dynamodb-mrec",
        "cdn-purge",
    ] {
        let card = edgelag_cards::card(preset_named(name).unwrap()).unwrap();
        assert!(
            published.contains(&card),
            "results/presets/cards.txt should contain:\n{card}"
        );
    }
}

/// The note of the row of a table with which these lines begin.
///
/// Names of metrics may continue in the next line; a rule ends each row. A table ends with its
/// notes, whose further lines are indented.
fn first_row_footnote(lines: &[&str]) -> String {
    let row_end = lines.iter().position(|line| line.starts_with('─'));
    let row = lines[..row_end.unwrap_or(lines.len())].join(" ");
    let (_, rest) = row.split_once(" [").expect("it has a note");
    let (number, _) = rest.split_once(']').unwrap();

    let mut footnote_lines = lines
        .iter()
        .skip_while(|line| !line.starts_with(&format!("[{number}] ")));
    let mut footnote = (*footnote_lines.next().expect("the note exists")).to_owned();
    for line in footnote_lines.take_while(|line| line.starts_with("    ")) {
        footnote.push(' ');
        footnote.push_str(line.trim());
    }
    footnote
}

/// On the published cards, each value that deviates by more than 20% has a note with a reason,
/// after the semicolon.
#[test]
fn large_deviations_are_explained() {
    let cards = published_cards();
    let lines: Vec<&str> = cards.lines().collect();

    let mut deviations = 0;
    for (index, line) in lines.iter().enumerate() {
        if line.contains("  ! ") {
            let footnote = first_row_footnote(&lines[index..]);
            assert!(footnote.contains("; "), "{line}\n{footnote}");
            deviations += 1;
        }
    }
    assert!(deviations > 0);
}
