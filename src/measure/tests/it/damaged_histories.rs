//! Tests that the history parser never silently drops a line. Every line must be checked, counted
//! as skipped, or cited in an error.

use indoc::{formatdoc, indoc};
use rand::rngs::Xoshiro256PlusPlus;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use edgelag_measure::{MeasuredHistory, visibility};
use edgelag_test_support::generator::seeds;
use edgelag_test_support::measurement_files::{HISTORY_COLUMNS, STALE_HISTORY};

/// Generates history rows for a correct store. Client IDs are numeric and edgelag ignores the last
/// column, so two concatenated rows still start with a valid row.
fn valid_rows(rng: &mut Xoshiro256PlusPlus) -> Vec<Vec<u8>> {
    let mut version = 0;
    let mut rows = Vec::new();
    for index in 0..30 {
        let status = *["ok", "ok", "ok", "fail"].choose(rng).unwrap();
        let op = if index == 0 || rng.random_bool(0.3) {
            version += 1;
            "write"
        } else {
            "read"
        };
        let status = if op == "write" { "ok" } else { status };

        let client = rng.random_range(1..4);
        let start = index * 10;
        let end = start + 5;
        let row = format!("{client},{op},k,v{version},{start},{end},{status},{version},-");
        rows.push(row.into_bytes());
    }

    rows
}

/// Randomly corrupts `rows[index]`, possibly splitting it or merging it with the next row. `index`
/// must not refer to the last row.
fn corrupt_row(rows: &mut Vec<Vec<u8>>, index: usize, rng: &mut Xoshiro256PlusPlus) {
    let cut = rng.random_range(0..rows[index].len());
    match rng.random_range(0..7) {
        0 => rows[index].truncate(cut),
        1 => {
            let next = rows.remove(index + 1);
            rows[index].extend(next);
        }
        2 => {
            let rest = rows[index].split_off(cut);
            rows.insert(index + 1, rest);
        }
        3 => rows[index].insert(cut, *b"\",\0\xff -x9".choose(rng).unwrap()),
        4 => drop(rows[index].remove(cut)),
        5 => rows.insert(index, Vec::new()),
        _ => rows[index] = HISTORY_COLUMNS.into(),
    }
}

#[test]
#[ignore = "slow"]
fn every_line_is_used_or_reported() {
    let mut accepted = 0;
    let mut rejected = 0;

    for seed in seeds(3_000) {
        let rng = &mut Xoshiro256PlusPlus::seed_from_u64(seed);
        let mut rows = valid_rows(rng);
        let index = rng.random_range(0..rows.len() - 1);
        let original_len = rows.len();
        corrupt_row(&mut rows, index, rng);
        let was_erased = rows.len() == original_len && rows[index].is_empty();

        let line_end = ["\n", "\r\n", "\r"].choose(rng).unwrap().as_bytes();
        let mut text = format!("{HISTORY_COLUMNS},remark").into_bytes();
        text.extend(line_end);
        for row in &rows {
            text.extend(row);
            text.extend(line_end);
        }
        let lossy_text = String::from_utf8_lossy(&text);

        let history = match MeasuredHistory::read(&text) {
            Ok(history) => history,
            Err(error) => {
                // A version conflict cites two lines, and either one may be the corrupted line.
                let message = format!("{error} ");
                let cites_line = [index + 2, index + 3].iter().any(|line| {
                    error.line == *line as u64 || message.contains(&format!("line {line} "))
                });
                assert!(cites_line, "{error}\n{lossy_text}");
                rejected += 1;
                continue;
            }
        };
        accepted += 1;

        let checked = history.operations.iter().filter(|op| op.has_succeeded());
        let skipped = history.skipped();
        let skipped: usize = skipped.iter().map(|group| group.count).sum();
        assert_eq!(checked.count() + skipped, rows.len(), "{lossy_text}");

        // Corruption that joins lines must not hide an operation or shift line numbers.
        assert_eq!(
            history.operations.len(),
            original_len - usize::from(was_erased),
            "{lossy_text}"
        );
        for operation in &history.operations {
            let row = String::from_utf8_lossy(&rows[operation.line as usize - 2]);
            let start: i64 = row.split(',').nth(4).unwrap().parse().unwrap();
            assert_eq!(operation.start, start, "{lossy_text}");
        }

        drop(visibility(&history));
    }
    assert!(accepted > 500 && rejected > 500, "{accepted}, {rejected}");
}

#[test]
fn skipped_lines_are_counted() {
    let rows = indoc! {"
        a,write,k,1,0,10,ok

        a,write,k,2,20,,fail
        b,read,k,,5,,info
        c,write,k,3,9,,info
    "};
    let history = MeasuredHistory::read(format!("{HISTORY_COLUMNS}\n{rows}")).unwrap();
    let skipped: Vec<_> = history.skipped().iter().map(ToString::to_string).collect();
    assert_eq!(
        skipped,
        [
            "3 failed or unanswered operations (first: line 4)",
            "1 empty line (first: line 3)"
        ]
    );
}

#[test]
fn rejects_invalid_rows() {
    for (row, problem) in [
        ("a,cas,k,1,0,1,ok", "`op` must be read, write or delete"),
        ("a,read,k,1,0.5,1,ok", "`start_ns` must be an integer"),
        (
            "a,read,k,1,9223372036854775807,,info",
            "`start_ns` must be an integer",
        ),
        (
            "a,read,k,1,2,1,ok",
            "`end_ns` must be an integer, at least `start_ns`",
        ),
        ("a,read,k,1,0,1,yes", "`ok` must be ok, fail or info"),
        ("a,read,k,1,0", "it has 5 fields, but there are 8 columns"),
        ("a,read,k,1,0,1,ok,,\"cut", "unclosed quote"),
        (
            "a,read,k,zz,20,30,ok,1",
            "version 1 has a different value on line 2",
        ),
        (
            "b,write,k,1,5,30,ok,1",
            "line 2 writes version 1 too; keep only one row",
        ),
    ] {
        let error =
            MeasuredHistory::read(format!("{HISTORY_COLUMNS}\n{}\n{row}\n", STALE_HISTORY[0]))
                .unwrap_err();
        assert_eq!(error.to_string(), format!("line 3: {problem}"));
    }
}

#[test]
fn error_names_missing_column() {
    let error = MeasuredHistory::read("client,op\n").unwrap_err();
    assert_eq!(error.to_string(), "line 1: the column `key` is missing");
}

#[test]
fn accepts_spreadsheet_exports() {
    let plain = format!("{HISTORY_COLUMNS}\n{}\n", STALE_HISTORY.join("\n"));
    for (text, last_line) in [
        (format!("\u{feff}{plain}"), 4),
        (format!("\u{feff}sep=;\r\n{}", plain.replace(',', ";")), 5),
        (plain.replace(',', "\t").replace("client", " Client "), 4),
        (
            format!(
                "\"{}\"",
                plain.trim().replace(',', "\",\"").replace('\n', "\"\n\"")
            ),
            4,
        ),
    ] {
        assert!(MeasuredHistory::has_header(text.as_bytes()), "{text}");
        let history = MeasuredHistory::read(&text).unwrap();
        assert_eq!(history.operations[2].line, last_line, "{text}");
        let stale = visibility(&history).unwrap()["b"].stale_rate().unwrap();
        assert_eq!(stale.value, 1.0, "{text}");
    }
}

#[test]
fn rejects_duplicate_column() {
    let error = MeasuredHistory::read(format!("{HISTORY_COLUMNS},value\n")).unwrap_err();
    assert_eq!(
        error.to_string(),
        "line 1: the column `value` appears twice"
    );
}

/// Checks that a history with 20,000 writes and 20,000 reader locations is rejected. Tracking every
/// pair would take 10 GB.
#[test]
fn small_file_cannot_exhaust_memory() {
    let mut text = format!("{HISTORY_COLUMNS}\n");
    for n in 1..=20_000 {
        text += &format!("w,write,k,{n},{n},{n},ok,{n}\nreader{n},read,k,{n},{n},{n},ok,{n}\n");
    }
    let error = visibility(&MeasuredHistory::read(text).unwrap()).unwrap_err();
    assert!(error.starts_with("it has 400000000 pairs"), "{error}");
}

/// Checks that a read that starts 10 ns before a write ends isn't counted as stale. In
/// floating-point seconds, the two timestamps would round to the same value.
#[test]
fn unix_timestamps_keep_nanosecond_precision() {
    const START: i64 = 1_800_000_000_000_000_000;
    let text = formatdoc! {"
        {HISTORY_COLUMNS}
        FRA,write,k,1,{START},{},ok,1
        FRA,read,k,,{},{},ok,0
    ",
    START + 20,
    START + 10,
    START + 40};
    let reads = &visibility(&MeasuredHistory::read(text).unwrap()).unwrap()["FRA"];
    assert!(reads.stale_rate().unwrap().value < 0.5);
    assert!((reads.latency(0.5) - 30e-9).abs() < 1e-12);
}
