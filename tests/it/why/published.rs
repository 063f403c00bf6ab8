//! Checks explanations of the published scenarios against exported histories: the read, the newest
//! version, missed versions and time overdue; the missed write with its start, commit and answer;
//! and the first later read that returned it. Cache entries, replica answers and acknowledgements,
//! purges and outages come from the trace and are not in the history; `known` covers some of them
//! by hand.

use std::fs;

use edgelag_experiment::why;
use edgelag_experiment::why::{Explanation, ReadSelector, Selection, TrialContext};
use edgelag_report::WriteEnd;
use edgelag_report::why::Why;
use edgelag_scenario::Scenario;
use edgelag_world::{History, record_trial};

use super::exported::{Row, ZERO, rows};
use crate::lab::load_with;
use crate::repository::root;

fn text(scenario: &str) -> String {
    let path = root().join("scenarios").join(format!("{scenario}.toml"));
    fs::read_to_string(path).unwrap()
}

/// Calls a function with the explanations of the first trial of each case with stale reads. Returns
/// the number of such cases.
fn each_case(scenario: &Scenario, mut look: impl FnMut(&Why, &History, &[Explanation])) -> usize {
    let no_files = |_: &str| Err("there are no files here".to_owned());
    let mut stale = 0;
    for (at, case) in scenario.cases.iter().enumerate() {
        let (_, history) = record_trial(case, 0).expect("nothing waits");
        let Selection::Stale(picks) = why::pick(&history, &ReadSelector::default()) else {
            continue;
        };
        let single_case = scenario.single_case(at, 0);
        let trial_context = TrialContext {
            case,
            single_case: &single_case,
            trial: 0,
            files: &no_files,
        };
        let reads: Vec<Explanation> = picks
            .into_iter()
            .map(|pick| Explanation::of(&trial_context, &history, pick))
            .collect();
        look(
            &Why {
                scenario: "case",
                trial_context,
                reads: &reads,
                flows: &[],
                remedies: None,
            },
            &history,
            &reads,
        );
        stale += 1;
    }

    stale
}

/// The text between two others.
#[track_caller]
fn between<'t>(text: &'t str, before: &str, after: &str) -> &'t str {
    let rest = text
        .split_once(before)
        .unwrap_or_else(|| panic!("no `{before}` in: {text}"))
        .1;
    rest.split_once(after)
        .unwrap_or_else(|| panic!("no `{after}` in: {rest}"))
        .0
}

#[track_caller]
fn number(text: &str) -> u64 {
    text.trim()
        .parse()
        .unwrap_or_else(|_| panic!("`{text}` is no number"))
}

/// Parses a time in a sentence.
fn instant(nanos: u64) -> String {
    let millis = (nanos.wrapping_sub(ZERO).cast_signed() + 500_000).div_euclid(1_000_000);
    let sign = if millis < 0 { "−" } else { "" };
    let millis = millis.abs();
    format!("{sign}{}.{:03}", millis / 1_000, millis % 1_000)
}

/// Parses a duration in a sentence to nanoseconds.
#[track_caller]
fn length(text: &str) -> f64 {
    let (number, unit) = text.trim().split_once(' ').unwrap();
    let unit = match unit {
        "min" => 60e9,
        "s" => 1e9,
        "ms" => 1e6,
        "µs" => 1e3,
        other => panic!("`{other}` is no unit"),
    };
    number.parse::<f64>().unwrap() * unit
}

/// Values are rounded to three digits.
#[track_caller]
fn is_length(text: &str, nanos: u64) {
    let stated = length(text);
    assert!(
        (stated - nanos as f64).abs() <= 0.0051 * nanos as f64 + 1.0,
        "`{text}` for {nanos} ns"
    );
}

/// Checks the sentences about one read against the rows of the history.
#[track_caller]
fn check(why: &Why, read: &Explanation, answered: &[Row], committed: &[Row]) {
    let story = why.story(read);
    let heading = story.heading.as_str();
    let sentences: Vec<&str> = story.sentences.iter().map(String::as_str).collect();
    let find = |words: &str| {
        *sentences
            .iter()
            .find(|line| line.contains(words))
            .unwrap_or_else(|| panic!("no `{words}`: {sentences:?}"))
    };
    let namespace = &why.trial_context.case.namespaces[read.facts.read.namespace].name;
    let key = format!(
        "{namespace}/{}",
        number(between(heading, ", key ", ":").split(' ').next().unwrap())
    );

    // Sentences count the versions that clocks order; the history has their time stamps.
    let recorded = |text: &str| u64::from(read.facts.numbers.in_history(number(text) as u32));

    // The read.
    let begun = find("The read in ");
    let begins = between(begun, " began at ", " s");
    let returned = find("It returned ");
    let version = if returned.contains("It returned \"not found\"") {
        0
    } else {
        recorded(between(
            returned,
            "version ",
            if returned.contains("(\"not found\")") {
                " ("
            } else {
                ":"
            },
        ))
    };

    let behind = number(between(returned, ": ", " version"));
    let rows: Vec<&Row> = answered.iter().filter(|row| row.key == key).collect();
    let is_it = |row: &&&Row| {
        row.reads()
            && instant(row.start) == begins
            && instant(row.end.unwrap()) == between(begun, "the answer arrived at ", " s.")
            && (row.version, row.behind) == (Some(version), Some(behind))
    };
    let row = rows
        .iter()
        .find(is_it)
        .unwrap_or_else(|| panic!("not in the history: {sentences:?}"));

    for text in [returned, heading] {
        check_overdue(text, row);
    }
    assert_eq!(between(heading, " at ", " s, key"), begins);

    let newest_text = between(heading, "instead of version ", ",");
    assert_eq!(recorded(newest_text), newest(committed, &key, row.start));
    let behind_text = between(
        heading,
        &format!("instead of version {newest_text}, "),
        " version",
    );
    assert_eq!(number(behind_text), behind);

    // The write that it missed.
    let wrote = sentences[0];
    let missed = recorded(between(wrote, "version ", " of key"));
    let write = committed
        .iter()
        .filter(|row| row.key == key && !row.reads());
    let missing = write.filter(|row| row.version.is_some_and(|it| it > version));
    let first = missing
        .min_by_key(|row| (row.end.unwrap_or(u64::MAX), row.version))
        .unwrap();

    assert_eq!(
        (first.version, first.end),
        (Some(missed), Some(row.start - row.overdue.unwrap()))
    );
    assert_eq!(instant(first.start), between(wrote, " at ", " s."));
    assert_eq!(
        instant(first.end.unwrap()),
        between(sentences[1], "committed at ", " s")
    );

    if let Some((_, rest)) = sentences[1].split_once("received the answer at ") {
        let answer = rows
            .iter()
            .find(|row| !row.reads() && row.version == Some(missed))
            .unwrap();
        assert_eq!(rest.trim_end_matches(" s."), instant(answer.end.unwrap()));
    }
    check_writer(wrote, first);
    if let Some(seen) = sentences
        .iter()
        .find(|line| line.starts_with("The first later read"))
    {
        check_seen(why, seen, (row, missed), &rows);
    }
}

/// Checks for how long a sentence says that a read was overdue.
#[track_caller]
fn check_overdue(sentence: &str, read: &Row) {
    let (_, rest) = sentence.split_once("overdue by ").unwrap();
    let number_and_unit: Vec<&str> = rest.split(' ').take(2).collect();
    is_length(
        number_and_unit.join(" ").trim_end_matches('.'),
        read.overdue.unwrap(),
    );
}

/// If the sentence about a write names a user, checks that this user wrote it.
#[track_caller]
fn check_writer(sentence: &str, write: &Row) {
    let Some(rest) = sentence.strip_prefix("User ") else {
        return;
    };
    let (user, rest) = rest.split_once(' ').unwrap();
    let home = between(rest, "of ", " ");
    assert!(
        write.client.ends_with(&format!("/{home}/{user}")),
        "{sentence}"
    );
}

/// The first read that returned the missed version.
#[track_caller]
fn check_seen(why: &Why, seen: &str, (row, missed): (&Row, u64), rows: &[&Row]) {
    let here = between(seen, " in ", " that");
    let began = between(seen, "newer began at ", " s,");
    let has_it = |row: &Row| row.reads() && row.ok && row.version.is_some_and(|it| it >= missed);
    let is_it = |it: &&&Row| has_it(it) && instant(it.start) == began;
    let found = rows.iter().find(is_it).unwrap_or_else(|| panic!("{seen}"));
    is_length(
        between(seen, " s, ", " after this one"),
        found.start - row.start,
    );

    let is_between = |it: &Row| it.start > row.start && it.start < found.start;
    let is_here = |it: &Row| it.client.split('/').nth(1) == Some(here);

    // Users who move may use another location than their home.
    let moves = why
        .trial_context
        .case
        .populations
        .iter()
        .any(|clients| clients.sessions.is_some());
    assert!(
        moves
            || !rows
                .iter()
                .any(|it| has_it(it) && is_between(it) && is_here(it)),
        "{seen}"
    );
}

/// The newest version of a key that had committed by then.
fn newest(committed: &[Row], key: &str, by: u64) -> u64 {
    let had = committed
        .iter()
        .filter(|row| row.key == key && !row.reads() && row.ok && row.end.unwrap() <= by);
    had.filter_map(|row| row.version).max().unwrap()
}

/// Checks the explanations of all cases with stale reads, of which there must be `cases`.
fn assert_explanations_hold(text: &str, settings: &[&str], cases: usize) {
    let settings: Vec<String> = settings.iter().map(|&setting| setting.to_owned()).collect();
    let scenario = load_with(text, &settings);

    let stale = each_case(&scenario, |why, history, reads| {
        let answered = rows(why.trial_context.case, history, WriteEnd::Return);
        let committed = rows(why.trial_context.case, history, WriteEnd::Commit);
        for read in reads {
            check(why, read, &answered, &committed);
        }
    });
    assert_eq!(stale, cases);
}

#[test]
#[ignore = "slow: 8 s"]
fn user_preferences() {
    let settings = ["horizon=9min"];
    assert_explanations_hold(&text("user-preferences"), &settings, 1);
}

/// Cases with R + W > 3 have no stale reads. The other three do, the one with R = 1 and W = 2 for
/// two in a thousand reads.
#[test]
#[ignore = "slow: 5 s"]
fn quorum_n_r_w() {
    assert_explanations_hold(&text("quorum-n-r-w"), &[], 3);
}

/// From a minute before the outage to its end, for all seventeen policies. The six strongly
/// consistent ones have no stale reads, nor has `etcd-serializable` in this trial.
#[test]
#[ignore = "slow: 31 s"]
fn policies_side_by_side() {
    let settings = ["warmup=190s", "horizon=255s"];
    assert_explanations_hold(&text("policies-side-by-side"), &settings, 10);
}
