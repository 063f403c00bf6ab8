//! Each line of a history is checked, or counted as skipped, or named as the reason for a
//! rejection.

use indoc::{formatdoc, indoc};
use rand::rngs::Xoshiro256PlusPlus;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use edgelag_measure::{History, visibility};
use edgelag_test_support::measurement_files::{HISTORY_COLUMNS, STALE_HISTORY};

/// The rows of a history of a correct store. Clients are numbers, and the last column is unknown to
/// edgelag, so that two joined rows begin like a valid one.
fn rows(random: &mut Xoshiro256PlusPlus) -> Vec<Vec<u8>> {
    let mut version = 0;
    let mut rows = Vec::new();
    for index in 0..30 {
        let status = *["ok", "ok", "ok", "fail"].choose(random).unwrap();
        let op = if index == 0 || random.random_bool(0.3) {
            version += 1;
            "write"
        } else {
            "read"
        };
        let status = if op == "write" { "ok" } else { status };

        let client = random.random_range(1..4);
        let start = index * 10;
        let end = start + 5;
        let row = format!("{client},{op},k,v{version},{start},{end},{status},{version},-");
        rows.push(row.into_bytes());
    }

    rows
}

/// Damages the row at `at`, which is not the last. It may become two lines, or join the next.
fn damage(rows: &mut Vec<Vec<u8>>, at: usize, random: &mut Xoshiro256PlusPlus) {
    let cut = random.random_range(0..rows[at].len());
    match random.random_range(0..7) {
        0 => rows[at].truncate(cut),
        1 => {
            let next = rows.remove(at + 1);
            rows[at].extend(next);
        }
        2 => {
            let rest = rows[at].split_off(cut);
            rows.insert(at + 1, rest);
        }
        3 => rows[at].insert(cut, *b"\",\0\xff -x9".choose(random).unwrap()),
        4 => drop(rows[at].remove(cut)),
        5 => rows.insert(at, Vec::new()),
        _ => rows[at] = HISTORY_COLUMNS.into(),
    }
}

#[test]
#[ignore = "slow"]
fn lines_that_are_used_and_lines_that_are_reported_are_all_lines() {
    let mut accepted = 0;
    let mut refused = 0;

    for seed in 0..3_000 {
        let random = &mut Xoshiro256PlusPlus::seed_from_u64(seed);
        let mut rows = rows(random);
        let at = random.random_range(0..rows.len() - 1);
        let intact = rows.len();
        damage(&mut rows, at, random);
        let was_erased = rows.len() == intact && rows[at].is_empty();

        let line_end = ["\n", "\r\n", "\r"].choose(random).unwrap().as_bytes();
        let mut text = format!("{HISTORY_COLUMNS},remark").into_bytes();
        text.extend(line_end);
        for row in &rows {
            text.extend(row);
            text.extend(line_end);
        }
        let shown = String::from_utf8_lossy(&text);

        let history = match History::read(&text) {
            Ok(history) => history,
            Err(error) => {
                // A conflict of versions names two lines.
                let message = format!("{error} ");
                let is_named = [at + 2, at + 3].iter().any(|line| {
                    error.line == *line as u64 || message.contains(&format!("line {line} "))
                });
                assert!(is_named, "{error}\n{shown}");
                refused += 1;
                continue;
            }
        };
        accepted += 1;

        let checked = history.operations.iter().filter(|it| it.has_succeeded());
        let skipped = history.skipped();
        let skipped: usize = skipped.iter().map(|it| it.count).sum();
        assert_eq!(checked.count() + skipped, rows.len(), "{shown}");

        // No operation has vanished in another's line, and each knows its own line.
        assert_eq!(
            history.operations.len(),
            intact - usize::from(was_erased),
            "{shown}"
        );
        for operation in &history.operations {
            let row = String::from_utf8_lossy(&rows[operation.line as usize - 2]);
            let start: i64 = row.split(',').nth(4).unwrap().parse().unwrap();
            assert_eq!(operation.start, start, "{shown}");
        }

        drop(visibility(&history));
    }
    assert!(accepted > 500 && refused > 500, "{accepted}, {refused}");
}

#[test]
fn skipped_lines_are_counted() {
    let rows = indoc! {"
        a,write,k,1,0,10,ok

        a,write,k,2,20,,fail
        b,read,k,,5,,info
        c,write,k,3,9,,info
    "};
    let history = History::read(format!("{HISTORY_COLUMNS}\n{rows}")).unwrap();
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
fn invalid_rows_are_refused() {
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
            History::read(format!("{HISTORY_COLUMNS}\n{}\n{row}\n", STALE_HISTORY[0])).unwrap_err();
        assert_eq!(error.to_string(), format!("line 3: {problem}"));
    }
}

#[test]
fn a_missing_column_is_named() {
    let error = History::read("client,op\n").unwrap_err();
    assert_eq!(error.to_string(), "line 1: the column `key` is missing");
}

#[test]
fn spreadsheets_can_save_a_history() {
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
        assert!(History::has_header(text.as_bytes()), "{text}");
        let history = History::read(&text).unwrap();
        assert_eq!(history.operations[2].line, last_line, "{text}");
        let stale = visibility(&history).unwrap()["b"].stale().unwrap();
        assert_eq!(stale.value, 1.0, "{text}");
    }
}

#[test]
fn a_column_has_one_meaning() {
    let error = History::read(format!("{HISTORY_COLUMNS},value\n")).unwrap_err();
    assert_eq!(
        error.to_string(),
        "line 1: the column `value` appears twice"
    );
}

/// Following each write at each of these locations would take 10 GB.
#[test]
fn a_small_file_cannot_claim_much_memory() {
    let mut text = format!("{HISTORY_COLUMNS}\n");
    for n in 1..=20_000 {
        text += &format!("w,write,k,{n},{n},{n},ok,{n}\nreader{n},read,k,{n},{n},{n},ok,{n}\n");
    }
    let error = visibility(&History::read(text).unwrap()).unwrap_err();
    assert!(error.starts_with("it has 400000000 pairs"), "{error}");
}

/// As floats of seconds, the start of the read and the end of the write would be equal.
#[test]
fn unix_times_keep_their_nanoseconds() {
    const START: i64 = 1_800_000_000_000_000_000;
    let text = formatdoc! {"
        {HISTORY_COLUMNS}
        FRA,write,k,1,{START},{},ok,1
        FRA,read,k,,{},{},ok,0
    ",
    START + 20,
    START + 10,
    START + 40};
    let reads = &visibility(&History::read(text).unwrap()).unwrap()["FRA"];
    assert!(reads.stale().unwrap().value < 0.5);
    assert!((reads.latency(0.5) - 30e-9).abs() < 1e-12);
}
