//! Damages CSV tables: traces and round trips.

use edgelag_core::base::Rng;
use rand::RngExt;

use crate::mutate::{damage_bytes, one_of};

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

/// Changes fields and lines of a table, replaces it by another one, or damages its bytes.
pub(crate) fn damage(file: &mut Vec<u8>, others: &[&Vec<u8>], rng: &mut Rng) {
    if rng.random_bool(0.1) && !others.is_empty() {
        file.clone_from(*one_of(others, rng));
    }
    if rng.random_bool(0.2) {
        return damage_bytes(file, rng);
    }
    let text = String::from_utf8_lossy(file).into_owned();
    let mut lines: Vec<Vec<&str>> = text.lines().map(|line| line.split(',').collect()).collect();
    for _ in 0..rng.random_range(1..=3) {
        if lines.is_empty() {
            break;
        }
        let line = if rng.random_bool(0.3) {
            0
        } else {
            rng.random_range(0..lines.len())
        };
        match rng.random_range(0..5) {
            0 => {
                lines.remove(line);
            }
            1 => {
                let same = lines[line].clone();
                lines.push(same);
            }
            2 => lines[line].push("more"),
            _ => {
                let at = rng.random_range(0..lines[line].len());
                lines[line][at] = *one_of(&FIELDS, rng);
            }
        }
    }
    let lines: Vec<String> = lines.iter().map(|fields| fields.join(",")).collect();
    *file = (lines.join("\n") + "\n").into_bytes();
}
