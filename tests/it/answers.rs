//! The answers to scenarios that once led readers to a wrong conclusion.

mod assumed;
mod examples;
mod rare_writes;

use indoc::{formatdoc, indoc};

use edgelag_report::{Answer, Statement, TableCell, TableRow};
use edgelag_test_support::fixtures::workloads::FEW_KEYS;
use edgelag_test_support::scenario_text::SMALL;

use crate::edgelag::{Folder, Ran};

/// The answer that `run.json` stores in the results folder `out`.
pub(crate) fn stored_answer(folder: &Folder) -> Answer {
    let mut manifest = folder.json("out/run.json");
    serde_json::from_value(manifest["answer"].take()).expect("a run has an answer")
}

/// The lines of a verdict, as JSON, Markdown and the page have them.
pub(crate) fn verdict(answer: &Answer) -> Vec<String> {
    answer.verdict.iter().map(Statement::to_sentence).collect()
}

/// The terminal and the page show the answer of `run.json`.
#[track_caller]
pub(crate) fn assert_one_answer(folder: &Folder, ran: &Ran) {
    let answer = stored_answer(folder);
    let terminal = ran.stdout();
    assert!(
        terminal.starts_with(&answer.to_text(&[])),
        "{terminal}\n{answer:#?}"
    );

    // The page lays out a comparison as tiles, and its headline has no full stop.
    let mut texts = Vec::new();
    for statement in answer.verdict {
        match statement {
            Statement::Sentence(text) => texts.extend(text.split(". ").map(str::to_owned)),
            Statement::Leaders(leaders) => {
                texts.extend([leaders.label, leaders.names, leaders.value]);
                texts.extend(leaders.drawback.into_iter().chain(leaders.worst));
            }
        }
    }

    texts.extend(answer.warnings);
    for row in answer.tables.iter().flat_map(|table| &table.rows) {
        texts.push(row.marked_name().trim_start().to_owned());
        texts.extend(row.cells.iter().map(TableCell::marked_text));
    }

    let page = crate::report::page::words(&folder.text("out/report.html"));
    let mut rest = page.as_str();
    for text in texts {
        let Some((_, after)) = rest.split_once(text.trim_end_matches('.')) else {
            panic!("the page lacks this, or has it too early: {text}");
        };
        rest = after;
    }
}

/// Runs a scenario, and returns its answer.
#[track_caller]
pub(crate) fn answer_to(scenario: &str, options: &str, exit_code: i32) -> Answer {
    let folder = Folder::empty().file("s.toml", scenario);
    let ran = folder
        .edgelag(&format!("run s.toml -o out {options}"))
        .run()
        .exits(exit_code);

    assert_one_answer(&folder, &ran);
    stored_answer(&folder)
}

/// The number that follows `before` in a sentence.
#[track_caller]
pub(crate) fn number_after(sentence: &str, before: &str) -> f64 {
    let Some((_, rest)) = sentence.split_once(before) else {
        panic!("no `{before}` in: {sentence}");
    };
    rest.split(' ').next().unwrap().parse().unwrap()
}

/// By hand: a change waits for three timers of 30 s, so at most 90 s. It waits 45 s on average, and
/// each key changes every 600 s, so about 7 % of the reads are stale.
#[test]
fn of_four_namespaces_the_one_that_is_read_is_the_subject() {
    let answer = answer_to(include_str!("answers/registry.toml"), "--trials 5", 0);
    let first = &verdict(&answer)[0];

    assert!((4.0..11.0).contains(&number_after(first, "")), "{first}");
    let seen = first.replace('–', " ");
    let longest = number_after(&seen, " % of reads are stale, for up to ");
    assert!((45.0..=90.1).contains(&longest), "{first}");
    assert!(first.ends_with("Cause: the change feed."), "{first}");
}

/// The maximum of Workers KV is about its TTL of 60 s. CockroachDB is never stale.
#[test]
#[ignore = "slow"]
fn a_maximum_does_not_tie_with_the_best() {
    let answer = answer_to(
        include_str!("answers/three-systems.toml"),
        "--minimize staleness.max --duration 130s",
        0,
    );
    let lines = verdict(&answer);
    assert_eq!(lines[0], "Least stale: CockroachDB, max staleness 0 s.");
    assert!(lines[1].starts_with("But read p99 is "), "{lines:#?}");

    let rows = answer.tables[0].rows.iter();
    let names: Vec<String> = rows.map(TableRow::marked_name).collect();
    assert_eq!(names[0], "→ CockroachDB");
    assert!(
        names[1..].iter().all(|name| !name.starts_with('→')),
        "{names:?}"
    );
}

/// Workers KV needs about 60 s, which is nearly the whole run, so few of its writes can be followed
/// to their end. DynamoDB lags by about a second.
#[test]
#[ignore = "slow"]
fn the_slowest_system_misses_the_goal_although_the_run_is_short() {
    let scenario = format!(
        "require = ['staleness.p99 < 5s']\n{}",
        include_str!("answers/three-systems.toml")
    );
    let answer = answer_to(&scenario, "", 0);

    let lines = verdict(&answer);
    assert_eq!(
        lines[0],
        "2 of 3 systems meet the goal: DynamoDB eventual and CockroachDB."
    );
    let last = lines.last().unwrap();
    assert!(last.starts_with("Rejected: Workers KV, "), "{lines:#?}");
    let last = answer.tables[0].rows.last().unwrap();
    assert_eq!(last.marked_name(), "Workers KV");
    assert!(last.cells[0].marked_text().ends_with(" s ✗"), "{last:?}");
}

#[test]
#[ignore = "slow"]
fn a_guarantee_that_nobody_tests_is_not_said_to_hold() {
    let scenario = include_str!("answers/own-writes.toml");
    let answer = answer_to(scenario, "--trials 3", 0);

    // A synchronous commit waits for a round trip to the furthest backup.
    let lines = verdict(&answer);
    assert!(
        lines[0].starts_with("Fewest stale reads: synchronous (0 %), but write p99 "),
        "{lines:#?}"
    );

    let answer = answer_to(
        &format!("require = ['flow_failures.read_your_writes == 0']\n{scenario}"),
        "--trials 2",
        3,
    );
    assert!(
        verdict(&answer)[0].starts_with("Inconclusive"),
        "{answer:#?}"
    );
}

/// The greatest p99 of reads in the first table, in milliseconds.
fn slowest_reads(answer: &Answer) -> f64 {
    let table = &answer.tables[0];
    let p99 = table
        .columns
        .iter()
        .position(|column| column.heading == "read p99")
        .unwrap();

    let mut slowest: f64 = 0.0;
    for row in &table.rows {
        let text = row.cells[p99].text.trim_start_matches('~');
        slowest = slowest.max(number_after(text, ""));
    }
    slowest
}

/// Reads from Tokyo cross an ocean only with Cassandra. In the same regions they do with neither.
#[test]
#[ignore = "slow"]
fn systems_in_different_regions_are_said_to_be_so() {
    let scenario = include_str!("answers/regions.toml");
    let answer = answer_to(scenario, "", 0);
    let store = answer
        .simulated
        .iter()
        .find(|fact| fact.label == "Store")
        .unwrap();
    assert!(store.text.starts_with("the regions differ"), "{store:?}");
    assert!(slowest_reads(&answer) > 100.0, "{answer:#?}");

    let answer = answer_to(scenario, "--regions IAD,FRA,NRT", 0);
    assert!(slowest_reads(&answer) < 30.0, "{answer:#?}");
    assert!(!answer.to_text(&[]).contains("regions differ"));
}

/// Workers KV accepts no TTL below 30 s, and with that TTL values stay old for about 30 s.
#[test]
#[ignore = "slow"]
fn a_setting_that_the_system_forbids_meets_no_goal() {
    let answer = answer_to(include_str!("answers/short-ttl.toml"), "", 1);
    let lines = verdict(&answer);

    assert_eq!(lines[0], "Neither setting meets the goal.");
    assert!(
        lines[1].starts_with("Closest: TTL 30 s, with max staleness "),
        "{lines:#?}"
    );
    assert!(
        answer
            .warnings
            .last()
            .unwrap()
            .starts_with("the system does not allow an edge TTL of 4s"),
        "{answer:#?}"
    );

    // Nothing but the limit of the system rules it out.
    let mut rows = answer.tables[0].rows.iter();
    let forbidden = rows.find(|row| row.marked_name() == "! TTL 4 s");
    let staleness = forbidden.unwrap().cells[0].marked_text().replace('–', " ");
    assert!(number_after(&staleness, "") < 20.0, "{staleness}");
}

/// Light in fibre needs 170 ms for the 17,000 km from Sydney to Paris and back, and as long between
/// London and Melbourne.
#[test]
fn the_closest_placement_is_judged_by_its_worst_city() {
    let lines = verdict(&answer_to(include_str!("answers/worst-city.toml"), "", 1));

    assert_eq!(lines[0], "Neither placement meets the goal.");
    assert!(
        number_after(&lines[1], " with read p99 ") > 170.0,
        "{lines:#?}"
    );
    assert!(lines[1].starts_with("Closest: Paris"), "{lines:#?}");
    assert!(
        lines[1].contains(" ms in the worst city, Sydney"),
        "{lines:#?}"
    );
}

/// By hand: the standby misses the writes of 60 s in a run of 200 s, which are 30 %. Three
/// standard deviations of 6,000 writes are 1.8 points.
#[test]
fn lost_writes_come_first() {
    let lines = verdict(&answer_to(
        include_str!("answers/promotion.toml"),
        "--trials 3",
        0,
    ));

    assert!(
        (550.0..=650.0).contains(&number_after(
            &lines[0].replace("). Simulated", " "),
            "(about "
        )),
        "{lines:#?}"
    );
    assert!(
        (28.0..=32.0).contains(&number_after(&lines[0], "Faults destroy ")),
        "{lines:#?}"
    );
}

/// Stale reads grow with the TTL. The search sees that in a few paired trials, and leaves the
/// longer TTLs with wide intervals.
#[test]
#[ignore = "slow"]
fn a_case_that_the_search_has_dropped_does_not_tie_with_the_winner() {
    let options = "--vary ttl=5s,6s,7s --minimize stale_rate --trials 16";
    let first = &verdict(&answer_to(FEW_KEYS, options, 0))[0];
    assert!(first.starts_with("Least stale: TTL 5 s, "), "{first}");
}

/// Two trials of a few seconds show the stale reads of neither TTL precisely.
#[test]
fn a_best_case_that_the_trials_cannot_find_is_undecided() {
    let options = "--vary ttl=1s,2s --minimize stale_rate --trials 2 --duration 10s";
    let answer = answer_to(FEW_KEYS, options, 0);

    let lines = verdict(&answer);
    assert_eq!(lines[0], "Inconclusive: the least stale is TTL 1 s or 2 s.");
    assert!(
        lines[1].ends_with("Raise `trials`, or remove it."),
        "{lines:#?}"
    );
    assert!(answer.tables[0].rows.iter().all(|row| row.mark.is_none()));
}

/// Old values last for about the TTL. The order of the values on the command line does not matter.
#[test]
fn the_values_that_meet_a_goal_are_named_even_if_they_are_many() {
    let options = "--vary ttl=3s,20s,1s,2s,4s,5s,6s --require staleness.max<10s";
    let lines = verdict(&answer_to(FEW_KEYS, options, 0));
    assert_eq!(lines[0], "Only TTL 1 to 6 s meet the goal.");
}

/// 200,000 reads a second of 1 ms keep 200 servers busy: 95 % of 210, and 83 % of 240.
#[test]
#[ignore = "slow"]
fn the_numbers_of_servers_that_suffice_are_named() {
    let scenario = indoc! {"
        duration = '1min'
        trials = 3
        sample = 50_000
        [namespace.kv]
        keys.count = 1_000_000
        replicas = ['IAD']
        replication.single = {}
        [site.store]
        at = 'IAD'
        servers = 1
        service.read = '1ms'
        [client.users]
        namespace = 'kv'
        at = 'ORD'
        reads = '200000/s'
        writes = '0/s'"};

    let options = "--vary servers=210,240,300 --require utilization<90%";
    assert_eq!(
        verdict(&answer_to(scenario, options, 0))[0],
        "2 of 3 settings meet the goal: servers 240 and servers 300."
    );
}

#[test]
fn a_rate_that_follows_the_day_is_not_shown_as_constant() {
    let users = |scenario: &str| answer_to(scenario, "", 0).simulated.remove(0).text;
    let day = "day.sine = { peak = '20h', night = 0.2 }\narrivals.poisson";

    let line = users(&SMALL.replace("arrivals.poisson", day));
    assert!(
        line.contains(" on average; traffic follows the time of day; "),
        "{line}"
    );
    assert!(!users(SMALL).contains("day"));
}

/// Nothing limits how long a value stays in these caches.
#[test]
#[ignore = "slow"]
fn an_objective_with_only_lower_bounds_is_said_to_be_unknown() {
    let options = "--set ttl=never --vary keys=5,6 --minimize staleness.max";
    let answer = answer_to(FEW_KEYS, options, 0);
    assert!(!verdict(&answer)[0].contains("meet"), "{answer:#?}");

    let answer = answer_to(FEW_KEYS, &format!("{options} --require error_rate<1%"), 0);
    let mut warnings = answer.warnings.iter();
    assert!(
        warnings.any(|text| text.contains("could not be ranked")),
        "{answer:#?}"
    );
}

/// Workers KV has stale reads and etcd has none, but Workers KV allows no TTL below 30 s.
#[test]
#[ignore = "slow"]
fn a_forbidden_case_is_not_said_to_equal_the_others() {
    let scenario = indoc! {"
        duration = '2min'
        namespace.kv.keys = 50
        client.users = { at = 'Europe', reads = '50/s', writes = '0.5/s' }
        variant.workers-kv = { system = 'workers-kv', ttl = '15s' }
        variant.etcd.system = 'etcd'
    "};
    let answer = answer_to(scenario, "--trials 3", 0);
    assert_eq!(verdict(&answer), [r#"Only "etcd" is allowed."#]);
}

#[test]
#[ignore = "slow"]
fn an_untested_goal_names_what_its_own_figure_lacks() {
    for (goal, reason) in [
        ("lost_updates<1%", "updates a value"),
        ("lost_writes==0", "destroys a disk"),
    ] {
        let lines = verdict(&answer_to(FEW_KEYS, &format!("--require {goal}"), 3));
        assert!(lines[0].contains(reason), "{lines:#?}");
    }
}

/// A user who waits for a timeout fails once, while an open loop would have asked many times.
#[test]
fn failures_of_users_who_wait_come_with_a_warning() {
    let closed = SMALL.replace(
        r#"arrivals.poisson = "40/s""#,
        r#"arrivals.closed = { clients = 4, think = "100ms" }"#,
    );
    let fault = indoc! {"
        [fault.down]
        what.site-down = { at = 'FRA' }
        start = '5s'
        for = '10s'"};
    let has_warning = |scenario: &str| {
        let warnings = answer_to(scenario, "", 0).warnings;
        warnings.iter().any(|text| text.contains("waiting users"))
    };

    assert!(has_warning(&format!("{closed}{fault}")));
    assert!(!has_warning(&format!("{SMALL}{fault}")));
    assert!(!has_warning(&closed));
}

#[test]
#[ignore = "slow"]
fn a_command_without_an_answer_warns_of_what_the_answer_would_say() {
    let folder = Folder::with_small().file(
        "s.toml",
        formatdoc! {"
            {SMALL}[site.slow]
            at = 'IAD'
            servers = 1
            service.write = '1s'"},
    );
    let warnings = |command: &str| -> Vec<String> {
        let messages = folder.edgelag(command).run().stderr();
        let lines = messages.lines().filter(|line| line.starts_with("warning:"));
        lines.map(str::to_owned).collect()
    };

    assert!(warnings("run s.toml").len() < warnings("check s.toml").len());
    assert_eq!(warnings("why s.toml"), warnings("check s.toml"));
}
