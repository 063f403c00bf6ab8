//! Terminal, page, JSON and Markdown name the same best systems in the same words.

use edgelag_api::ResultsDocument;
use edgelag_experiment as experiment;
use edgelag_report::{Bundle, markdown};
use edgelag_world::Execution;
use serde_json::Value;

use crate::edgelag::Folder;
use crate::lab::load;
use crate::random::{CITIES, Choices};

/// Two to four random systems for the same small workload, some with faults, caches or prices.
fn comparison(index: u64) -> String {
    let mut choices = Choices::new(31, "one answer", index);
    let places = choices.some(&CITIES, 3);
    let (trials, rate) = (
        choices.between(2, 6),
        choices.one_of(&["5/s", "20/s", "60/s"]),
    );
    let mut text = format!(
        "seed = {index}\ntrials = {trials}\nhorizon = '4s'\nlocations.edges = ['FRA', 'SIN']\nnetwork.rtt.geo.profile = 'backbone'\n\
         [namespace.kv]\nkeys.count = 5\nreplicas = ['{}']\nreplication.single = {{}}\n[client.users]\nat = 'edges'\n\
         namespace = 'kv'\narrivals.poisson = '{rate}'\nmix = {{ read = 0.8, write = 0.2 }}\n",
        places.join("', '")
    );
    if choices.between(1, 3) == 1 {
        text += &format!(
            "[fault.cut]\nwhat.cut-off.at = ['{}']\nat = '1s'\nfor = '2s'\n",
            places[0]
        );
    }
    for system in 0..choices.between(2, 4) {
        let [r, w] = [(); 2].map(|()| choices.between(1, 3));
        let replication = match choices.between(1, 3) {
            1 => format!("primary-backup = {{ primary = '{}' }}", places[1]),
            _ => format!("quorum = {{ r = {r}, w = {w} }}"),
        };
        text += &format!("[variant.'system {system}'.namespace.kv]\nreplication.{replication}\n");
        text += choices.one_of(&["", "cache.edge.ttl = '1s'\n", "cache.edge.ttl = '1min'\n"]);
        text += choices.one_of(&[
            "",
            "price.reads.each_million = 1\n",
            "price.list = 'rds-postgresql'\n",
        ]);
    }
    text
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
fn assert_one_answer(index: u64) -> bool {
    let text = comparison(index);
    let scenario = load(&text);
    let outcomes = experiment::run(&scenario.cases, 1, Execution::Direct, &|_| true).unwrap();
    // The explanation of a stale read takes time, and is no part of the answer.
    let results = experiment::Results {
        stale_key: None,
        ..experiment::Results::of(&outcomes)
    };
    let compared = experiment::compare(&outcomes, &results.summary);
    let bundle = Bundle {
        name: "case",
        comparison: Some(&compared),
        ..Bundle::new(&scenario, &results)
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
    assert_eq!(items, answer, "Markdown of {index}:\n{text}");

    let folder = Folder::empty().file("case.toml", &text);
    let terminal = folder
        .edgelag("compare case.toml -o out")
        .run()
        .exits(0)
        .sentences();
    assert!(
        terminal.starts_with(&(answer.join("\n") + "\n")),
        "{index}:\n{terminal}\n{answer:#?}\n{text}"
    );

    let page = folder.text("out/report.html");
    let places = answer
        .iter()
        .map(|line| page.find(&line.replace('<', "&lt;")));
    let places: Vec<usize> = places
        .map(|place| place.unwrap_or_else(|| panic!("page of {index}: {answer:#?}\n{text}")))
        .collect();
    assert!(places.is_sorted(), "page of {index}");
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
    assert_eq!(
        best.collect::<Vec<_>>(),
        bold(&markdown),
        "tables of {index}:\n{text}"
    );
    answer
        .iter()
        .any(|line| line.contains("; significantly better than "))
}

#[test]
fn all_forms_give_one_answer() {
    assert!((0..4).filter(|&index| assert_one_answer(index)).count() > 0);
}

#[test]
#[ignore = "slow: 60 s"]
fn all_forms_give_one_answer_to_300_comparisons() {
    let with_winner = (0..300).filter(|&index| assert_one_answer(index)).count();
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
    let places = results.places(["read", "latency", "p50"], |seconds| {
        format!("{seconds:.3}")
    });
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
            .places(["read", "stale_rate", "rate"], |share| share.to_string())
            .is_empty(),
        "all are 0"
    );
}
