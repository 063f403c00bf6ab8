//! The lessons: every number in their texts, and their tasks.

use edgelag_core::case::Stat;
use edgelag_experiment::{self as experiment, Row, Status};
use edgelag_playground::{Lesson, Prediction, lessons};
use edgelag_scenario::{Setting, load};
use edgelag_world::Execution;
use serde_json::{Value, json};

use crate::edgelag::Folder;
use crate::lab::metric_named;

/// The results of a lesson's scenario with some settings.
struct Lab {
    results: experiment::Results,
}

fn run(lesson: &Lesson, settings: &[String]) -> Lab {
    let settings: Vec<_> = settings.iter().map(Setting::from_set).collect();
    let loaded = load(lesson.name, lesson.scenario.as_bytes(), &settings, &|_| {
        Err("no files".to_owned())
    });
    let scenario = loaded.unwrap_or_else(|error| panic!("{}: {error}", lesson.name));
    let outcomes =
        experiment::run(&scenario.cases, 2, Execution::Direct, &|_| true).expect("it runs");
    Lab {
        results: experiment::Results::of(&outcomes),
    }
}

impl Lab {
    /// The estimate of the lesson's n-th figure.
    #[track_caller]
    fn figure(&self, lesson: &Lesson, index: usize) -> f64 {
        self.row(lesson, index).estimate.value
    }

    /// The row of the summary with the lesson's n-th figure.
    #[track_caller]
    fn row(&self, lesson: &Lesson, index: usize) -> &Row {
        let figure = &lesson.figures[index];
        let mut rows = self.results.summary.rows();
        let row = rows.find(|row| {
            row.measure().names() == [&figure.op, &figure.metric, &figure.stat]
                && row.scope().location_or_star() == figure.location
                && figure
                    .namespace
                    .as_ref()
                    .is_none_or(|namespace| *namespace == row.scope().namespace_or_star())
        });
        row.unwrap_or_else(|| panic!("{}: no {}", lesson.name, figure.metric))
    }

    fn verdict(&self) -> Option<Status> {
        self.results
            .checks()
            .map(|(case, check)| case.status_of(check))
            .max()
    }
}

/// The goals are not met at first, and are met with the solution.
#[test]
#[ignore = "slow: 5 s"]
fn every_task_has_a_solution() {
    for lesson in lessons() {
        assert_ne!(
            run(lesson, &[]).verdict(),
            Some(Status::Meets),
            "{}",
            lesson.name
        );
        let solved = run(lesson, &lesson.solution);
        assert_eq!(
            solved.verdict(),
            Some(Status::Meets),
            "{}: {:?}",
            lesson.name,
            solved.results.assessments
        );
    }
}

/// The predictions that count as right include what the scenario measures. Lesson 6 asks for a
/// setting instead.
#[test]
fn right_answers_are_what_the_simulation_finds() {
    for lesson in lessons()
        .iter()
        .filter(|lesson| lesson.name != "06-which-ttl")
    {
        let Prediction::Number {
            unit,
            right,
            accept,
        } = &lesson.prediction
        else {
            continue;
        };
        let factor = match unit.as_str() {
            "%" => 100.0,
            "ms" => 1_000.0,
            _ => 1.0,
        };
        let found = run(lesson, &[]).figure(lesson, 0) * factor;
        assert!(
            (found / right - 1.0).abs() < 0.06,
            "{}: {found} for {right}",
            lesson.name
        );
        assert!((accept[0]..=accept[1]).contains(right), "{}", lesson.name);
    }
}

/// Numbers in the texts that are no predictions: lesson, settings, figure, value, relative
/// tolerance.
#[test]
#[ignore = "slow: 4 s"]
fn numbers_in_the_texts_are_true() {
    let claims: [(usize, &[&str], usize, f64, f64); 17] = [
        (1, &[], 1, 0.42, 0.02),
        (2, &[], 1, 0.0017, 0.03),
        (
            2,
            &["namespace.profiles.replication.quorum.r=1"],
            0,
            0.42,
            0.02,
        ),
        (
            2,
            &["namespace.profiles.replication.quorum.r=1"],
            1,
            0.0008,
            0.06,
        ),
        (3, &[], 1, 0.008, 0.5),
        (4, &[], 0, 1.0 / 660.0, 0.02),
        (4, &[], 1, 0.0, 0.0),
        (5, &[], 1, 0.97, 0.01),
        (5, &["namespace.ratings.cache.edge.ttl=5s"], 1, 0.71, 0.02),
        (
            5,
            &["namespace.ratings.cache.edge.ttl=5s"],
            0,
            0.66 / 8.0,
            0.06,
        ),
        (6, &[], 0, 0.009, 0.05),
        (6, &["namespace.prices.cache.edge.ttl=8s"], 0, 0.001, 0.25),
        (8, &["namespace.notes.cache.edge.ttl=9s"], 0, 0.0, 0.0),
        (
            10,
            &["namespace.warnings.cache.edge.ttl=60s"],
            0,
            0.001,
            0.5,
        ),
        (
            10,
            &["namespace.warnings.cache.edge={ ttl = '60s' }"],
            0,
            0.04,
            0.1,
        ),
        (11, &[], 2, 0.0, 0.0),
        (12, &[], 0, 0.0, 0.0),
    ];
    for (number, settings, figure, expected, tolerance) in claims {
        let lesson = &lessons()[number - 1];
        let settings: Vec<String> = settings.iter().map(|&setting| setting.to_owned()).collect();
        let found = run(lesson, &settings).figure(lesson, figure);
        assert!(
            (found - expected).abs() <= expected * tolerance,
            "{}: {found} for {expected}",
            lesson.name
        );
    }
}

/// The operations on a key that begin at the given milliseconds of a lesson's first trial: client,
/// end in ms, version.
fn operations<const N: usize>(
    lesson: &Lesson,
    key: &str,
    wanted: [(&str, f64); N],
) -> [(String, f64, u32); N] {
    let folder = Folder::empty().file("lesson.toml", lesson.scenario);
    let history = folder
        .edgelag("history export lesson.toml")
        .run()
        .exits(0)
        .stdout();
    // Columns: client, operation, key, value, start and end in nanoseconds, ok, version.
    let rows: Vec<Vec<&str>> = history
        .lines()
        .skip(1)
        .map(|line| line.split(',').collect())
        .collect();
    let ms = |time: &str| (time.parse::<f64>().expect("a time") / 1e6).round();
    wanted.map(|(op, start)| {
        let is_it = |row: &&Vec<&str>| row[1] == op && row[2] == key && ms(row[4]) == start;
        let row = rows
            .iter()
            .find(is_it)
            .unwrap_or_else(|| panic!("no {op} at {start} ms"));
        (
            row[0].to_owned(),
            ms(row[5]),
            row[7].parse().expect("a version"),
        )
    })
}

/// The example in lesson 4: a fan sees a seat as sold and then as free, before the sale is
/// confirmed.
#[test]
fn the_first_trial_has_the_reload_of_the_text() {
    let lesson = &lessons()[3];
    assert!(moments(lesson).eq(["8.619 s", "8.636 s", "8.646 s"]));
    let [sale, first, second] = operations(
        lesson,
        "seats/1",
        [("write", 8_589.0), ("read", 8_619.0), ("read", 8_636.0)],
    );
    assert_eq!(sale.1, 8_646.0, "the confirmation");
    assert_eq!(first.0, second.0, "the same fan");
    assert_eq!([first.2, second.2], [sale.2, sale.2 - 1]);
}

/// The example in lesson 9: two fans read the same version, and the write of the second is not the
/// next one.
#[test]
fn the_first_trial_has_the_lost_like_of_the_text() {
    let lesson = &lessons()[8];
    assert!(moments(lesson).eq(["1.652 s", "1.795 s", "2.095 s"]));
    let [first, second, like] = operations(
        lesson,
        "likes/0",
        [("read", 1_652.0), ("read", 1_795.0), ("write", 2_095.0)],
    );
    assert_eq!(
        (first.2, like.0, like.2),
        (second.2, second.0, second.2 + 2)
    );
}

/// Lesson 1 says that W = N lets reads go back in time, and lesson 9 that 45 % of the updates count
/// as lost.
#[test]
fn side_remarks_are_true() {
    let rate = |number: usize, settings: &[String], metric: &str| {
        let lab = run(&lessons()[number - 1], settings);
        let mut rows = lab.results.summary.rows();
        rows.find(|row| row.metric() == metric_named(metric) && row.stat() == Stat::Rate)
            .expect("it is measured")
            .estimate
            .value
    };
    let all_copies = ["r=1", "w=3"].map(|it| format!("namespace.seats.replication.quorum.{it}"));
    assert_eq!(rate(4, &all_copies, "stale_rate"), 0.0);
    assert!(rate(4, &all_copies, "monotonic_reads_violations") > 0.0);
    assert_eq!((rate(9, &[], "lost_updates") * 100.0).round(), 45.0);
}

/// Where a formula is known, the first figure agrees with it. A deviation beyond four standard
/// errors is no chance.
#[test]
fn lessons_agree_with_theory() {
    let with_theory = [1, 2, 3, 5, 6, 8, 9, 10];
    for (at, lesson) in lessons().iter().enumerate() {
        let lab = run(lesson, &[]);
        let rows: Vec<&Row> = (0..lesson.figures.len())
            .map(|index| lab.row(lesson, index))
            .collect();
        let first = rows[0];
        let has_formula = lab
            .results
            .theory
            .iter()
            .any(|known| known.simulated.key == first.key);
        assert_eq!(
            has_formula,
            with_theory.contains(&(at + 1)),
            "{}",
            lesson.name
        );
        let deviations =
            lab.results.theory.iter().filter_map(|row| {
                Some((row.simulated.metric(), row.simulated.stat(), row.deviation?))
            });
        for (metric, stat, deviation) in deviations {
            assert!(
                deviation.abs() < 4.0,
                "{}: {metric} {stat}: {deviation}",
                lesson.name
            );
        }
    }
}

/// Common wrong answers are wrong. The page recognises them by the number with which they begin.
#[test]
fn wrong_answers_are_wrong() {
    for lesson in lessons() {
        for wrong in &lesson.wrong_answers {
            let first_word = wrong.answer.split(' ').next().unwrap_or_default();
            let Ok(answer) = first_word.parse::<f64>() else {
                continue;
            };
            let is_right = match &lesson.prediction {
                Prediction::Choice { right, .. } => answer == *right as f64,
                Prediction::Number { accept, .. } => (accept[0]..=accept[1]).contains(&answer),
            };
            assert!(!is_right, "{}: {}", lesson.name, wrong.answer);
        }
    }
}

/// The text without line breaks.
fn words(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Learners find in the task what they have to change.
#[test]
fn tasks_name_the_settings_that_solve_them() {
    for lesson in lessons() {
        for setting in &lesson.solution {
            let key = setting.split('=').next().unwrap_or_default();
            assert!(
                lesson.change.contains(&format!("`{key}")),
                "{}: {key}",
                lesson.name
            );
        }
    }
}

/// Ways that a task excludes, or that only move the problem, do not pass.
#[test]
fn tasks_cannot_be_evaded() {
    let ways = [
        (7, "namespace.articles.cache.edge.ttl=5s"),
        (7, "namespace.articles.cache.upper.ttl=5s"),
        (
            9,
            "namespace.likes.updates={ compare-and-set = { retries = 0 } }",
        ),
        (
            9,
            "namespace.likes.updates={ compare-and-set = { retries = 20 } }",
        ),
        (11, "namespace.stock.replication.quorum.r=2"),
        (11, "namespace.stock.replication.quorum.w=3"),
    ];
    for (number, setting) in ways {
        let tried = run(&lessons()[number - 1], &[setting.to_owned()]);
        assert_eq!(
            tried.verdict(),
            Some(Status::Misses),
            "lesson {number}: {setting}"
        );
    }
}

/// The moments of a lesson are those of `edgelag why`. Lessons 4 and 9 follow fresh reads, and have
/// their own tests.
#[test]
fn explained_reads_are_as_described() {
    // Each `@` stands for the time of the lesson's next moment.
    let described = [
        (
            1,
            "committed at @|acknowledgement from copy-1|from the replica in copy-2 at @|and \
             copy-2 at @",
        ),
        (
            2,
            "committed at @|from copy-2|version 7 at @, after the answers from copy-3|copy-3 at @",
        ),
        (
            3,
            "returned version 97 at @|wrote version 98|committed at @|began at @|28 versions \
             behind|by 60 s",
        ),
        (
            5,
            "KIX returned version 46 at @|committed at @|OSL began at @|5 versions behind",
        ),
        (
            6,
            "BOM stored version 0 at @|committed at @|BOM began at @|overdue by 57.2 s",
        ),
        (
            7,
            "committed at @|2.15 s before the write|in MAD stored|MRS stored version 7 at @|MRS \
             began at @|by 114 s",
        ),
        (
            8,
            "SIN stored version 2 at @|User 4 of TXL wrote|committed at @|SIN began at @|overdue \
             by 10 s",
        ),
        (
            10,
            "YYC stored version 4 at @|committed at @|purge to YYC was dropped|YYC began at @|by \
             15.2 min",
        ),
        (
            11,
            "committed at @|dropped messages of the write from FRA to SIN|SIN began at @",
        ),
    ];
    for (number, facts) in described {
        let lesson = &lessons()[number - 1];
        let folder = Folder::empty().file("lesson.toml", lesson.scenario);
        let at = lesson
            .explained_ns
            .map_or_else(String::new, |at| format!(" --at {at}ns"));
        let text = words(
            &folder
                .edgelag(&format!("why lesson.toml{at}"))
                .run()
                .exits(0)
                .stdout(),
        );
        // The end of the partition in lesson 11 is a setting.
        let times = moments(lesson).filter(|time| *time != "150 s");
        let facts = times.fold(facts.to_owned(), |facts, time| facts.replacen('@', time, 1));
        for fact in facts.split('|') {
            assert!(
                text.contains(fact),
                "lesson {number}: `{fact}` is not in: {text}"
            );
        }
    }
}

/// The playground draws the read that the moments of a lesson describe. Lessons 4, 9 and 12 have
/// no stale read.
#[test]
#[ignore = "slow: 5 s"]
fn the_playground_draws_the_read_of_each_lesson() {
    for (number, lesson) in (1..).zip(lessons()) {
        let diagram = diagram(lesson);
        let has_stale_read = ![4, 9, 12].contains(&number);
        assert_eq!(diagram.is_some(), has_stale_read, "{}", lesson.name);
    }

    let tiers = diagram(&lessons()[6]).unwrap();
    assert!(tiers.contains("Marseille at 815.735 s"));
}

/// The chart of the read that the playground features; `None` if it is not stale.
fn diagram(lesson: &Lesson) -> Option<String> {
    // A recording names the case, the trial and the key of its reads.
    let mut recording = ask_playground(lesson, "record", json!({}));
    let featured = recording["featured"].as_u64()? as usize;
    let read = recording["operations"][featured].clone();
    let location = read["location"].as_u64()? as usize;
    recording["location"] = recording["locations"][location]["name"].take();
    recording["begun_ns"] = read["begun_ns"].clone();

    let explanation = ask_playground(lesson, "explain", recording);
    Some(explanation["svg"].as_str()?.to_owned())
}

fn ask_playground(lesson: &Lesson, kind: &str, mut request: Value) -> Value {
    request["request"] = json!(kind);
    request["name"] = json!(lesson.name);
    request["text"] = json!(lesson.scenario);
    let answer = edgelag_playground::answer(request.to_string().as_bytes());
    serde_json::from_slice(&answer).expect("the answer is JSON")
}

/// The times with which the moments of a lesson begin.
fn moments(lesson: &Lesson) -> impl Iterator<Item = &str> {
    lesson
        .why
        .split("\n\n")
        .filter_map(|moment| Some(moment.split_once(": ")?.0))
}

/// Lesson 7 names the longest delay, and lesson 11 the time from the repair of the cable to the
/// end.
#[test]
fn durations_in_the_texts_are_true() {
    let tiers = &lessons()[6];
    assert_eq!(run(tiers, &[]).figure(tiers, 0).round(), 117.0);
    let partition = &lessons()[10];
    let lab = run(partition, &[]);
    assert_eq!(lab.figure(partition, 0), f64::INFINITY);
    assert!(
        partition.scenario.contains("horizon = \"6min\"")
            && partition.scenario.contains("at = \"90s\"\nfor = \"60s\"")
    );
}
