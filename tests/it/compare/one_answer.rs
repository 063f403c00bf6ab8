//! Terminal, page, JSON and Markdown name the same best systems in the same words.

use edgelag_api::ResultsDocument;
use edgelag_core::case::Measure;
use edgelag_experiment as experiment;
use edgelag_report::{Bundle, markdown};
use edgelag_world::Execution;
use serde_json::Value;

use crate::edgelag::Folder;
use crate::generator::part::{Part, all, fields, maybe, number, one_of, set};
use crate::generator::{Context, Feature, Sample, Scenarios, policy};
use crate::lab::load;

/// Two to four random systems for the same small workload, some with faults, caches or prices.
fn comparisons() -> Scenarios {
    Scenarios::simple()
        .trials(2..=6)
        .replicas(3..=3)
        .policies(&[policy::multi_primary])
        .mixes(&["read = 0.8, write = 0.2"])
        .never(Feature::HeavyTails)
        .without("warmup")
        .replace("horizon", "4s")
        .with_in_context(|context| {
            let cut = all([
                set("what.cut-off.at", context.replica()),
                fields("at = '1s', for = '2s'"),
            ]);
            let system = system(context);
            all([
                maybe(33, set("fault.cut", cut)),
                set("variant.'system 0'", system.clone()),
                set("variant.'system 1'", system.clone()),
                maybe(67, set("variant.'system 2'", system.clone())),
                maybe(33, set("variant.'system 3'", system)),
            ])
        })
}

fn system(context: &Context) -> Part {
    let quorum = all([
        set("quorum.r", number(1..=3)),
        set("quorum.w", number(1..=3)),
    ]);
    let backups = set("primary-backup.primary", context.replica());
    let price = one_of([set("reads.each_million", 1), set("list", "rds-postgresql")]);

    let namespace = all([
        set("replication", one_of([backups, quorum.clone(), quorum])),
        maybe(67, set("cache.edge.ttl", one_of(["1s", "1min"]))),
        maybe(67, set("price", price)),
    ]);
    set("namespace.kv", namespace)
}

/// The cells of the best systems in a Markdown table: their row and column.
fn bold(markdown: &str) -> Vec<(usize, usize)> {
    let rows = markdown
        .lines()
        .filter(|line| line.starts_with('|') && !line.starts_with("|---"));
    let cells = rows.enumerate().flat_map(|(row, line)| {
        let cells = line
            .split(" |")
            .enumerate()
            .filter(|(_, cell)| cell.contains("**"));
        cells
            .map(move |(column, _)| (row, column))
            .collect::<Vec<_>>()
    });
    cells.collect()
}

/// The answer of a comparison in all forms. Returns whether it names a winner.
#[track_caller]
fn assert_one_answer(sample: &Sample) -> bool {
    let outcomes = sample.run(1);
    // The explanation of a stale read takes time, and is no part of the answer.
    let results = experiment::Results {
        stale_key: None,
        ..experiment::Results::of(&outcomes)
    };
    let compared = experiment::compare(&outcomes, &results.summary);
    let bundle = Bundle {
        name: "case",
        comparison: Some(&compared),
        ..Bundle::new(sample.scenario(), &results)
    };
    let document = ResultsDocument::new(&bundle);
    let json: Value = serde_json::to_value(&document).unwrap();
    let answer: Vec<&str> = json["answer"]
        .as_array()
        .unwrap()
        .iter()
        .filter_map(Value::as_str)
        .collect();

    let markdown = markdown(&bundle.report());
    let items = markdown.lines().filter_map(|line| line.strip_prefix("- "));
    let items: Vec<String> = items.map(|item| item.replace('\\', "")).collect();
    assert_eq!(items, answer, "Markdown");

    let folder = Folder::empty().file("case.toml", sample.text());
    let terminal = folder
        .edgelag("run case.toml -o out")
        .run()
        .exits(0)
        .sentences();
    assert!(
        terminal.starts_with(&(answer.join("\n") + "\n")),
        "{terminal}\n{answer:#?}"
    );

    let page = folder.text("out/report.html");
    let places = answer
        .iter()
        .map(|line| page.find(&line.replace('<', "&lt;").replace('>', "&gt;")));
    let places: Vec<usize> = places
        .map(|place| place.unwrap_or_else(|| panic!("the page lacks a part of {answer:#?}")))
        .collect();
    assert!(places.is_sorted(), "the page has another order");
    let run: Value = serde_json::from_str(&folder.text("out/run.json")).unwrap();
    let rows = run["parts"][0]["table"]
        .as_array()
        .unwrap()
        .iter()
        .enumerate();
    let best = rows.flat_map(|(row, cells)| {
        let cells = cells
            .as_array()
            .unwrap()
            .iter()
            .enumerate()
            .filter(|(_, cell)| cell.get("best").is_some());
        cells
            .map(move |(column, _)| (row, column))
            .collect::<Vec<_>>()
    });
    assert_eq!(best.collect::<Vec<_>>(), bold(&markdown), "tables");
    answer
        .iter()
        .any(|line| line.contains("; significantly better than "))
}

/// Returns the number of comparisons with a winner.
fn assert_one_answer_to(cases: usize) -> usize {
    let mut with_winner = 0;
    comparisons().check(cases, |sample| {
        with_winner += usize::from(assert_one_answer(sample));
    });
    with_winner
}

#[test]
fn all_forms_give_one_answer() {
    assert!(assert_one_answer_to(8) > 0);
}

#[test]
#[ignore = "slow: 60 s"]
fn all_forms_give_one_answer_to_300_comparisons() {
    let with_winner = assert_one_answer_to(300);
    assert!(with_winner > 100, "{with_winner} have a winner");
}

/// By hand: reads take 10, 20, 20 and 30 ms. The fastest system of all is down for half of the
/// time, so it has no place.
#[test]
fn only_comparable_systems_have_places() {
    let mut text = "trials = 2\nhorizon = '4s'\nnetwork.rtt.constant = '1ms'\n[namespace.kv]\nkeys.count = 5\n\
        replicas = ['IAD']\nreplication.single = {}\n[client.users]\nat = 'FRA'\nnamespace = 'kv'\narrivals.poisson = '20/s'\n\
        [variant.down]\nnamespace.kv.timeout = '1s'\nfault.cut = { what.cut-off.at = ['IAD'], at = '1s', for = '2s' }\n"
        .to_owned();
    for (name, millis) in [("slow", 30), ("middle", 20), ("fast", 10), ("equal", 20)] {
        text += &format!("[variant.{name}]\nnetwork.rtt.constant = '{millis}ms'\n");
    }
    let scenario = load(&text);
    let results = experiment::Results::of(
        &experiment::run(&scenario.cases, 1, Execution::Direct, &|_| true).unwrap(),
    );
    let places = results.places(Measure::READ_P50, |seconds| format!("{seconds:.3}"));
    let places: Vec<(&str, f64)> = places
        .iter()
        .map(|(row, place)| (&*row.case, *place))
        .collect();
    assert_eq!(
        places,
        [
            ("slow", 0.0),
            ("middle", 0.5),
            ("equal", 0.5),
            ("fast", 1.0)
        ]
    );
    assert!(
        results
            .places(Measure::STALE_READS, |share| share.to_string())
            .is_empty(),
        "all are 0"
    );
}
