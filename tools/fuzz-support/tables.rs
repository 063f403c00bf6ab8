//! Mutates CSV data files: traces and RTT matrices.

use rand::RngExt;

use edgelag_base::Rng;

use crate::random::{corrupt_text, one_of};

const FIELDS: [&str; 16] = [
    "",
    "0",
    "-1",
    "1e308",
    "nan",
    "FRA",
    "SIN",
    "99999999999999999999",
    "get",
    "set",
    "\"",
    "time",
    "key",
    "2024-05-01T00:00:00Z",
    "1700000000000",
    "\u{feff}",
];

/// Mutates a CSV file's rows and fields, or sometimes its raw bytes. Occasionally replaces the
/// whole file with one from `others` first.
pub(crate) fn mutate(file: &mut Vec<u8>, others: &[&Vec<u8>], rng: &mut Rng) {
    if rng.random_bool(0.1) && !others.is_empty() {
        file.clone_from(*one_of(others, rng));
    }
    if rng.random_bool(0.2) {
        corrupt_text(file, rng);
        return;
    }

    let text = String::from_utf8_lossy(file).into_owned();
    let mut rows: Vec<Vec<&str>> = text.lines().map(|line| line.split(',').collect()).collect();
    for _ in 0..rng.random_range(1..=3) {
        if !rows.is_empty() {
            mutate_row(&mut rows, rng);
        }
    }

    let lines: Vec<String> = rows.iter().map(|fields| fields.join(",")).collect();
    *file = (lines.join("\n") + "\n").into_bytes();
}

/// Deletes or duplicates a random row, or appends or replaces one of its fields. Row selection is
/// biased toward the header.
fn mutate_row(rows: &mut Vec<Vec<&str>>, rng: &mut Rng) {
    let row = if rng.random_bool(0.3) {
        0
    } else {
        rng.random_range(0..rows.len())
    };

    match rng.random_range(0..5) {
        0 => {
            rows.remove(row);
        }
        1 => rows.push(rows[row].clone()),
        2 => rows[row].push("more"),
        _ => {
            let column = rng.random_range(0..rows[row].len());
            rows[row][column] = *one_of(&FIELDS, rng);
        }
    }
}
