//! Checks explanations of the published scenarios against exported histories: the read, the newest
//! version, missed versions and time overdue; the missed write with its start, commit and response;
//! and the first later read that returned it. Cache entries, replica responses and acknowledgments,
//! purges and outages come from the trace and are not in the history; `known` covers some of them
//! by hand.

use std::fs;

use edgelag_explain::{Explanation, ReadSelector, Selection, TrialContext, Why, pick};
use edgelag_model::case::Case;
use edgelag_report::{HistoryColumns, WriteEnd, write_history};
use edgelag_sim::History;
use edgelag_test_support::exported_history::{self, Row, ZERO};
use edgelag_test_support::lab::{first_history, load_with};
use edgelag_test_support::repository::root;

fn text(scenario: &str) -> String {
    let path = root().join("scenarios").join(format!("{scenario}.toml"));
    fs::read_to_string(path).unwrap()
}

/// The text between two others.
#[track_caller]
fn between<'t>(text: &'t str, before: &str, after: &str) -> &'t str {
    let Some((_, rest)) = text.split_once(before) else {
        panic!("no `{before}` in: {text}");
    };
    let Some((inside, _)) = rest.split_once(after) else {
        panic!("no `{after}` in: {rest}");
    };
    inside
}

#[track_caller]
fn number(text: &str) -> u64 {
    text.trim()
        .parse()
        .unwrap_or_else(|_| panic!("`{text}` is no number"))
}

/// A time of the history as sentences write it, in seconds.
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
fn assert_length(text: &str, nanos: u64) {
    let stated = length(text);
    assert!(
        (stated - nanos as f64).abs() <= 0.0051 * nanos as f64 + 1.0,
        "`{text}` for {nanos} ns"
    );
}

/// The sentences about one read, and the history of its key.
struct Story<'a> {
    explanation: &'a Explanation,
    heading: String,
    sentences: Vec<String>,
    /// Writes end with the response to their client.
    answered: Vec<&'a Row>,
    /// Writes end with their commit.
    committed: Vec<&'a Row>,
}

impl Story<'_> {
    #[track_caller]
    fn sentence_with(&self, words: &str) -> &str {
        let found = self.sentences.iter().find(|line| line.contains(words));
        found.unwrap_or_else(|| panic!("no `{words}`: {:?}", self.sentences))
    }

    /// Sentences count the versions that clocks order; the history has their time stamps.
    fn recorded_version(&self, text: &str) -> u64 {
        let numbers = &self.explanation.facts.numbers;
        u64::from(numbers.in_history(number(text) as u32))
    }

    /// The read with the times, the version and the staleness that the sentences state.
    fn find_read(&self) -> &Row {
        let begun = self.sentence_with("The read in ");
        let start = between(begun, " began at ", " s");
        let end = between(begun, "the response arrived at ", " s.");

        let returned = self.sentence_with("It returned ");
        let version = if returned.contains(r#"It returned "not found""#) {
            0
        } else if returned.contains(r#"("not found")"#) {
            self.recorded_version(between(returned, "version ", " ("))
        } else {
            self.recorded_version(between(returned, "version ", ":"))
        };
        let behind = number(between(returned, ": ", " version"));

        let found = self.answered.iter().find(|row| {
            row.reads()
                && instant(row.start) == start
                && instant(row.end.unwrap()) == end
                && row.version == Some(version)
                && row.behind == Some(behind)
        });
        let read = found.unwrap_or_else(|| panic!("not in the history: {:?}", self.sentences));
        check_overdue(returned, read);
        read
    }

    fn check_heading(&self, read: &Row) {
        let heading = &self.heading;
        check_overdue(heading, read);
        assert_eq!(between(heading, " at ", " s, key"), instant(read.start));

        let newest = self
            .committed
            .iter()
            .filter(|row| !row.reads() && row.ok && row.end.unwrap() <= read.start)
            .filter_map(|row| row.version)
            .max();
        let stated = between(heading, "instead of version ", ",");
        assert_eq!(Some(self.recorded_version(stated)), newest);

        let behind = between(
            heading,
            &format!("instead of version {stated}, "),
            " version",
        );
        assert_eq!(Some(number(behind)), read.behind);
    }

    /// Checks the two sentences about the first write that the read missed. Returns the
    /// version of that write.
    fn check_missed_write(&self, read: &Row) -> u64 {
        let position = self
            .sentences
            .iter()
            .position(|it| it.contains(" wrote version "))
            .unwrap();
        let wrote = &self.sentences[position];
        let committed = &self.sentences[position + 1];
        let missed = self.recorded_version(between(wrote, "version ", " of key"));

        let write = self
            .committed
            .iter()
            .filter(|row| !row.reads() && row.version > read.version)
            .min_by_key(|row| (row.end.unwrap_or(u64::MAX), row.version))
            .unwrap();
        assert_eq!(write.version, Some(missed));
        assert_eq!(write.end, Some(read.start - read.overdue.unwrap()));
        assert_eq!(instant(write.start), between(wrote, " at ", " s."));
        assert_eq!(
            instant(write.end.unwrap()),
            between(committed, "committed at ", " s")
        );
        check_writer(wrote, write);

        if let Some((_, rest)) = committed.split_once("received the response at ") {
            let response = self
                .answered
                .iter()
                .find(|row| !row.reads() && row.version == Some(missed))
                .unwrap();
            assert_eq!(rest.trim_end_matches(" s."), instant(response.end.unwrap()));
        }
        missed
    }

    /// Checks the sentence about the first later read that returned the missed version, if there is
    /// one.
    fn check_later_read(&self, case: &Case, read: &Row, missed: u64) {
        let is_about_it = |line: &&String| line.starts_with("The first later read");
        let Some(sentence) = self.sentences.iter().find(is_about_it) else {
            return;
        };
        let location = between(sentence, " in ", " that");
        let start = between(sentence, "newer began at ", " s,");

        let mut fresh = self.answered.clone();
        fresh.retain(|row| row.reads() && row.ok && row.version >= Some(missed));
        let Some(later) = fresh.iter().find(|row| instant(row.start) == start) else {
            panic!("{sentence}");
        };
        assert_length(
            between(sentence, " s, ", " after this one"),
            later.start - read.start,
        );

        // Users who move may use another location than their home.
        if case
            .populations
            .iter()
            .any(|clients| clients.sessions.is_some())
        {
            return;
        }
        for row in &fresh {
            let is_between = read.start < row.start && row.start < later.start;
            let is_there = row.client.split('/').nth(1) == Some(location);
            assert!(!(is_between && is_there), "{sentence}");
        }
    }
}

/// Checks the sentences about each read against the rows of the history.
fn check(why: &Why, history: &History) {
    let case = why.trial_context.case;
    let answered = rows(case, history, WriteEnd::Return);
    let committed = rows(case, history, WriteEnd::Commit);

    for explanation in why.reads {
        let written = why.story(explanation);
        let namespace = &case.namespaces[explanation.facts.read.namespace].name;
        let key_number = between(&written.heading, ", key ", ":")
            .split(' ')
            .next()
            .unwrap();
        let key = format!("{namespace}/{}", number(key_number));
        let story = Story {
            explanation,
            heading: written.heading,
            sentences: written.sentences,
            answered: answered.iter().filter(|row| row.key == key).collect(),
            committed: committed.iter().filter(|row| row.key == key).collect(),
        };

        let read = story.find_read();
        story.check_heading(read);
        let missed = story.check_missed_write(read);
        story.check_later_read(case, read, missed);
    }
}

/// Checks for how long a sentence says that a read was overdue.
#[track_caller]
fn check_overdue(sentence: &str, read: &Row) {
    let (_, rest) = sentence.split_once("overdue by ").unwrap();
    let number_and_unit: Vec<&str> = rest.split(' ').take(2).collect();
    assert_length(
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

/// Checks the explanations of the first trial of each case with stale reads, of which there must be
/// `cases`.
fn assert_explanations_hold(text: &str, settings: &[&str], cases: usize) {
    let settings: Vec<String> = settings.iter().map(|&setting| setting.to_owned()).collect();
    let scenario = load_with(text, &settings);

    let mut with_stale_reads = 0;
    for (position, case) in scenario.cases.iter().enumerate() {
        let history = first_history(case);
        let Selection::Stale(picks) = pick(&history, &ReadSelector::default()) else {
            continue;
        };
        with_stale_reads += 1;

        let single_case = scenario.single_case(position);
        let trial_context = TrialContext {
            case,
            single_case: &single_case,
            trial: 0,
        };
        let reads: Vec<Explanation> = picks
            .into_iter()
            .map(|pick| Explanation::new(&trial_context, &history, pick))
            .collect();
        let why = Why {
            scenario: "case",
            trial_context,
            reads: &reads,
            flows: &[],
            fixes: None,
        };
        check(&why, &history);
    }
    assert_eq!(with_stale_reads, cases);
}

#[test]
#[ignore = "slow"]
fn user_preferences() {
    // Only a few keys' rows are checked, but all reads have to be exported and parsed.
    let settings = ["duration=9min", "client.users.reads=500/s"];
    assert_explanations_hold(&text("user-preferences"), &settings, 1);
}

/// Cases with R + W > 3 have no stale reads. The other three do, the one with R = 1 and W = 2 for
/// two in a thousand reads.
#[test]
#[ignore = "slow"]
fn quorum_n_r_w() {
    assert_explanations_hold(&text("quorum-n-r-w"), &[], 3);
}

/// From a minute before the outage to its end, for all seventeen policies. The six strongly
/// consistent ones have no stale reads, nor has `etcd-serializable` in this trial.
#[test]
#[ignore = "slow"]
fn seventeen_systems() {
    let settings = ["warmup=190s", "duration=255s"];
    assert_explanations_hold(
        include_str!("../../../../../tests/it/game/stores.toml"),
        &settings,
        10,
    );
}

/// The rows of a history. Writes end with the response to their client or with their commit.
fn rows(case: &Case, history: &History, write_end: WriteEnd) -> Vec<Row> {
    let mut bytes = Vec::new();
    write_history(
        &mut bytes,
        case,
        history,
        write_end,
        HistoryColumns::Checked,
    )
    .unwrap();
    exported_history::parse(&bytes)
}
