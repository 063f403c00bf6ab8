//! The lessons: every number in their texts, their tasks, and the way through them in the terminal.

use edgelag_experiment::{self as experiment, GateVerdict};
use edgelag_report::lesson_figures;
use edgelag_scenario::{Lesson, Prediction, lessons, load};
use edgelag_world::Execution;

use crate::edgelag::Folder;

/// The results of a lesson's scenario with some settings.
struct Lab {
    results: experiment::Results,
}

fn run(lesson: &Lesson, settings: &[String]) -> Lab {
    let settings: Vec<(String, String)> = settings.iter().map(|s| ("--set".to_owned(), s.clone())).collect();
    let loaded = load(lesson.name, lesson.scenario.as_bytes(), &settings, &|_| Err("no files".to_owned()));
    let scenario = loaded.unwrap_or_else(|error| panic!("{}: {}", lesson.name, error.render(false)));
    let outcomes = experiment::run(&scenario.cases, 2, Execution::Direct, &|_| true).expect("it runs");
    Lab { results: experiment::Results::of(&outcomes) }
}

impl Lab {
    /// The estimate of the lesson's n-th figure.
    #[track_caller]
    fn figure(&self, lesson: &Lesson, index: usize) -> f64 {
        let figure = &lesson.figures[index];
        let mut rows = self.results.summary.rows.iter();
        let row = rows.find(|row| {
            [row.op, row.metric, row.stat] == [&figure.op, &figure.metric, &figure.stat]
                && row.location == figure.location
                && figure.namespace.as_ref().is_none_or(|namespace| *namespace == row.namespace)
        });
        row.unwrap_or_else(|| panic!("{}: no {}", lesson.name, figure.metric)).estimate.value
    }

    fn verdict(&self) -> Option<GateVerdict> {
        experiment::overall_verdict(&self.results.gates)
    }
}

/// The gates do not pass at first, and pass with the solution.
#[test]
#[ignore = "slow: 5 s"]
fn every_task_has_a_solution() {
    for lesson in lessons() {
        assert_ne!(run(lesson, &[]).verdict(), Some(GateVerdict::Pass), "{}", lesson.name);
        let solved = run(lesson, &lesson.solution);
        assert_eq!(solved.verdict(), Some(GateVerdict::Pass), "{}: {:?}", lesson.name, solved.results.gates);
    }
}

/// The predictions that count as right include what the scenario measures. Lesson 6 asks for a setting instead.
#[test]
fn right_answers_are_what_the_simulation_finds() {
    for lesson in lessons().iter().filter(|lesson| lesson.name != "06-which-ttl") {
        let Prediction::Number { unit, right, accept } = &lesson.prediction else { continue };
        let factor = match unit.as_str() {
            "%" => 100.0,
            "ms" => 1_000.0,
            _ => 1.0,
        };
        let found = run(lesson, &[]).figure(lesson, 0) * factor;
        assert!((found / right - 1.0).abs() < 0.06, "{}: {found} for {right}", lesson.name);
        assert!((accept[0]..=accept[1]).contains(right), "{}", lesson.name);
    }
}

/// Numbers in the texts that are no predictions: lesson, settings, figure, value, relative tolerance.
#[test]
#[ignore = "slow: 4 s"]
fn numbers_in_the_texts_are_true() {
    let claims: [(usize, &[&str], usize, f64, f64); 17] = [
        (1, &[], 1, 0.42, 0.02),
        (2, &[], 1, 0.0017, 0.03),
        (2, &["namespace.profiles.replication.quorum.r=1"], 0, 0.42, 0.02),
        (2, &["namespace.profiles.replication.quorum.r=1"], 1, 0.0008, 0.06),
        (3, &[], 1, 0.008, 0.5),
        (4, &[], 0, 1.0 / 670.0, 0.02),
        (4, &[], 1, 0.0, 0.0),
        (5, &[], 1, 0.97, 0.01),
        (5, &["namespace.ratings.cache.edge.ttl=5s"], 1, 0.71, 0.02),
        (5, &["namespace.ratings.cache.edge.ttl=5s"], 0, 0.66 / 8.0, 0.06),
        (6, &[], 0, 0.009, 0.05),
        (6, &["namespace.prices.cache.edge.ttl=8s"], 0, 0.001, 0.25),
        (8, &["namespace.notes.cache.edge.ttl=9s"], 0, 0.0, 0.0),
        (10, &["namespace.warnings.cache.edge.ttl=60s"], 0, 0.001, 0.5),
        (10, &["namespace.warnings.cache.edge={ ttl = '60s' }"], 0, 0.04, 0.1),
        (11, &[], 2, 0.0, 0.0),
        (12, &[], 0, 0.0, 0.0),
    ];
    for (number, settings, figure, expected, tolerance) in claims {
        let lesson = &lessons()[number - 1];
        let settings: Vec<String> = settings.iter().map(|&setting| setting.to_owned()).collect();
        let found = run(lesson, &settings).figure(lesson, figure);
        assert!((found - expected).abs() <= expected * tolerance, "{}: {found} for {expected}", lesson.name);
    }
}

/// The example in lesson 4: a fan sees a seat as sold and then as free, before the sale is confirmed.
#[test]
fn the_first_trial_has_the_reload_of_the_text() {
    let folder = Folder::empty().file("seats.toml", lessons()[3].scenario);
    let history = folder.edgelag("export history seats.toml").run().exits(0).stdout();
    // Columns: client, operation, key, value, start and end in nanoseconds, ok, version.
    let rows: Vec<Vec<&str>> = history.lines().skip(1).map(|line| line.split(',').collect()).collect();
    let ms = |time: &str| (time.parse::<f64>().expect("a time") / 1e6).round();
    let find = |op: &str, start: f64| {
        let is_it = |row: &&Vec<&str>| row[1] == op && row[2] == "seats/1" && ms(row[4]) == start;
        rows.iter().find(is_it).unwrap_or_else(|| panic!("no {op} at {start} ms"))
    };
    let [sale, first, second] = [find("write", 8_589.0), find("read", 8_619.0), find("read", 8_619.0 + 17.0)];
    assert_eq!(ms(sale[5]), 8_646.0, "the confirmation");
    assert_eq!(first[0], second[0], "the same fan");
    let [sale, first, second] = [sale, first, second].map(|row| row[7].parse::<u32>().expect("a version"));
    assert_eq!([first, second], [sale, sale - 1]);
}

/// Lesson 1 says that W = N lets reads go back in time, and lesson 9 that 45 % of the updates count as lost.
#[test]
fn side_remarks_are_true() {
    let rate = |number: usize, settings: &[String], metric: &str| {
        let lab = run(&lessons()[number - 1], settings);
        let mut rows = lab.results.summary.rows.iter();
        rows.find(|row| (row.metric, row.stat) == (metric, "rate")).expect("it is measured").estimate.value
    };
    let all_copies = ["r=1", "w=3"].map(|it| format!("namespace.seats.replication.quorum.{it}"));
    assert_eq!(rate(4, &all_copies, "stale_rate"), 0.0);
    assert!(rate(4, &all_copies, "monotonic_reads_violations") > 0.0);
    assert_eq!((rate(9, &[], "lost_updates") * 100.0).round(), 45.0);
}

/// Where a formula is known, the first figure agrees with it. A deviation beyond four standard errors is no chance.
#[test]
fn lessons_agree_with_theory() {
    let with_theory = [1, 2, 3, 5, 6, 8, 9, 10];
    for (at, lesson) in lessons().iter().enumerate() {
        let lab = run(lesson, &[]);
        let figures = lesson_figures(lesson, &lab.results.summary, &lab.results.theory);
        assert_eq!(figures.len(), lesson.figures.len(), "{}", lesson.name);
        assert_eq!(figures[0].theory.is_some(), with_theory.contains(&(at + 1)), "{}", lesson.name);
        let deviations = lab
            .results
            .theory
            .iter()
            .filter_map(|row| Some((row.simulated.metric, row.simulated.stat, row.deviation?)));
        for (metric, stat, deviation) in deviations {
            assert!(deviation.abs() < 4.0, "{}: {metric} {stat}: {deviation}", lesson.name);
        }
    }
}

#[test]
fn answers_are_read_with_their_units() {
    let [milliseconds, percent] = [0, 4].map(|at| &lessons()[at].prediction);
    for (text, value) in
        [("64", 64.0), ("64ms", 64.0), ("0.064 s", 64.0), ("1,000 ms", 1_000.0), ("0,5 s", 500.0)]
    {
        let read = milliseconds.read(text).unwrap();
        assert!((read - value).abs() < 1e-9, "{text}: {read}");
    }
    assert_eq!(percent.read(" 66 % "), Ok(66.0));
    for wrong in ["", "soon", "-1", "5 %", "1 week"] {
        assert!(milliseconds.read(wrong).is_err(), "{wrong}");
    }
    assert!(percent.read("3 s").is_err());
    assert!(lessons()[3].prediction.read("4").is_err());
}

/// Results, theory and deviation fit beside the label on a terminal of 80 columns.
#[test]
fn labels_are_short() {
    let figures = lessons().iter().flat_map(|lesson| &lesson.figures);
    let long: Vec<&str> =
        figures.map(|figure| figure.label.as_str()).filter(|label| label.len() > 38).collect();
    assert!(long.is_empty(), "{long:?}");
}

/// Common wrong answers are wrong, and each can be typed or is described in words.
#[test]
fn wrong_answers_are_wrong() {
    for lesson in lessons() {
        for wrong in &lesson.wrong_answers {
            let is_right =
                lesson.prediction.read(&wrong.answer).is_ok_and(|answer| lesson.prediction.is_right(answer));
            assert!(!is_right, "{}: {}", lesson.name, wrong.answer);
        }
    }
}

/// The text without line breaks.
fn words(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// A student predicts 33 %, tries a TTL that is too long, asks for a hint, and solves the task.
#[test]
fn a_student_walks_through_a_lesson() {
    let folder = Folder::empty();
    let input = "many\n33 %\n\nnamespace.ratings.cache.edge.ttl=30s\nhint\nnamespace.ratings.cache.edge.tl=5s\n\
                 5s\n";
    let ran = folder.edgelag("learn 5").stdin(input.as_bytes()).run().exits(0);
    let words = words(&ran.stdout());
    for expected in [
        "Please type a number with its unit",
        "You predicted 33 %. The answer: 66 %",
        "20 of 60 seconds",
        "The most overdue read",
        "learn/05-what-a-ttl-costs/why/report.html shows this read as a drawing",
        "Type `ttl=` and the new value.",
        "fail stale_rate",
        "The TTL must be much shorter",
        "unknown key `tl`",
        "All gates pass",
        "Broken guarantee: linearizability",
    ] {
        assert!(words.contains(expected), "`{expected}` is not in: {words}");
    }
    let list = folder.edgelag("learn").run().exits(0).says_nothing().stdout();
    let line = list.lines().find(|line| line.contains("What a TTL costs")).expect("it is listed");
    assert_eq!(line.split_whitespace().rev().take(2).collect::<Vec<_>>(), ["✓", "✗"]);
    assert_eq!(folder.names("learn"), ["05-what-a-ttl-costs", "answers.toml"]);
}

/// Settings that the task names can be typed in short, several on one line.
#[test]
fn settings_can_be_typed_in_short() {
    let folder = Folder::empty();
    let ran = folder.edgelag("learn 2").stdin(b"75\n\n2\nr=3\nr=2 and w=2\n").run().exits(0);
    let words = words(&ran.stdout());
    let quorum = "namespace.profiles.replication.quorum";
    for expected in [
        "You predicted 75. That is close enough. The answer: 76 %",
        "Type `r=` or `w=` and the new value; each stays until you replace it.",
        // Two settings are possible.
        "error: expected `key.path=value`",
        &format!("With {quorum}.r=3: pass fresh_at_commit"),
        &format!("With {quorum}.r=2 and {quorum}.w=2: pass"),
        "All gates pass",
    ] {
        assert!(words.contains(expected), "`{expected}` is not in: {words}");
    }
    let answers = folder.text("learn/answers.toml");
    assert!(answers.contains(&format!("\"{quorum}.r=2\"")), "{answers}");
}

/// Learners find in the task what they have to change.
#[test]
fn tasks_name_the_settings_that_solve_them() {
    for lesson in lessons() {
        for setting in &lesson.solution {
            let key = setting.split('=').next().unwrap_or_default();
            assert!(lesson.change.contains(&format!("`{key}")), "{}: {key}", lesson.name);
        }
    }
}

/// A value at the limit is inconclusive, and the learner reads what to do about it.
#[test]
fn an_inconclusive_gate_is_explained() {
    let folder = Folder::empty();
    let ran = folder.edgelag("learn 6").stdin(b"8\n\n8s\n6s\n").run().exits(0);
    let words = words(&ran.stdout());
    for expected in [
        "With your answer, 8 s:",
        "You predicted 8. That is right.",
        "Inconclusive: the value is too close",
        "All gates pass",
    ] {
        assert!(words.contains(expected), "`{expected}` is not in: {words}");
    }
}

/// The end of the input ends the lesson; what was answered is kept.
#[test]
fn a_lesson_can_be_stopped() {
    let folder = Folder::empty();
    folder
        .edgelag("learn 4")
        .stdin(b"2\n")
        .run()
        .exits(0)
        .says("to start this lesson again: edgelag learn 4");
    assert!(folder.text("learn/answers.toml").contains("prediction = \"2\""));
    folder.edgelag("learn 13").run().exits(2).says("there is no lesson 13");
}

/// Two students; both fell into the same trap.
#[test]
fn a_class_is_compared() {
    let answers = "[lesson.05-what-a-ttl-costs]\nprediction = \"5 %\"\nsolved = true\n";
    let folder = Folder::empty().file("anna.toml", answers).file("ben.toml", answers);
    let text = folder.edgelag("learn --class .").run().exits(0).says_nothing().stdout();
    assert!(text.contains("anna") && text.contains("✗✓"), "{text}");
    let text = words(&text);
    assert!(text.contains("0 of 2 predictions right; most common mistake: 5 % (2 times)"), "{text}");
    assert!(text.contains("Now and then"), "{text}");
    let folder = folder.file("damaged.toml", "[lesson");
    assert_eq!(words(&folder.edgelag("learn --class .").run().exits(0).says("damaged.toml").stdout()), text);
    Folder::empty().edgelag("learn --class .").run().exits(2).says("contains no answers");
}

#[test]
fn the_key_and_the_slides_have_every_answer() {
    let folder = Folder::empty();
    let key = folder.edgelag("learn --key").run().exits(0).says_nothing().stdout();
    assert_eq!(key.matches("Solution of the task").count(), lessons().len());
    folder.edgelag("learn 9 --slides slides").run().exits(0);
    assert_eq!(folder.names("slides"), ["09-vanishing-likes.html"]);
    let page = folder.text("slides/09-vanishing-likes.html");
    assert!(page.contains("62.5 %") && page.contains("1 / (1 + LD)"), "{page}");
    assert!(!page.contains("://"), "it loads nothing");
}

/// Ways that a task excludes, or that only move the problem, do not pass.
#[test]
fn tasks_cannot_be_evaded() {
    let ways = [
        (7, "namespace.articles.cache.edge.ttl=5s"),
        (7, "namespace.articles.cache.upper.ttl=5s"),
        (9, "namespace.likes.updates={ compare-and-set = { retries = 0 } }"),
        (9, "namespace.likes.updates={ compare-and-set = { retries = 20 } }"),
        (11, "namespace.stock.replication.quorum.r=2"),
        (11, "namespace.stock.replication.quorum.w=3"),
    ];
    for (number, setting) in ways {
        let tried = run(&lessons()[number - 1], &[setting.to_owned()]);
        assert_eq!(tried.verdict(), Some(GateVerdict::Fail), "lesson {number}: {setting}");
    }
}

/// The read that a lesson explains is the one that its text describes.
#[test]
fn explained_reads_are_as_described() {
    let described: [(usize, &[&str]); 6] = [
        (4, &["The read of key 1 in berlin that started at 8.635924416 s is not stale"]),
        (7, &["The upper cache in MAD stored", "The edge cache in MRS stored", "key 13", "in IAD"]),
        (
            8,
            &[
                "User 4 of TXL wrote",
                "SIN at 94.276 s, key 6:",
                "overdue by 10 s",
                "before the write committed",
            ],
        ),
        (9, &["started at 1.794717084 s is not stale: it returned version 3"]),
        (10, &["The write's purge to YYC was dropped", "key 24", "in YYZ", "overdue by 15.2 min"]),
        (11, &["from FRA to SIN", "SIN at", "key 79"]),
    ];
    for (number, facts) in described {
        let lesson = &lessons()[number - 1];
        let folder = Folder::empty().file("lesson.toml", lesson.scenario);
        let at = lesson.explained_ns.map_or_else(String::new, |at| format!(" --at {at}ns"));
        let text = words(&folder.edgelag(&format!("why lesson.toml{at}")).run().exits(0).stdout());
        for fact in facts {
            assert!(text.contains(fact), "lesson {number}: `{fact}` is not in: {text}");
        }
    }
}

/// Code in a text stays on one line, so that it can be copied.
#[test]
fn settings_are_not_broken() {
    let ran = Folder::empty().edgelag("learn 8").stdin(b"80\n\n").run().exits(0);
    assert!(ran.stdout().contains("`namespace.notes.cache.edge.purge={ by = \"key\" }`"), "{}", ran.stdout());
}

/// Lesson 7 names the longest delay, and lesson 11 the time from the repair of the cable to the end.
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
