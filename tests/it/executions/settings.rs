//! Random scenarios that combine all settings (`settings.txt`). The general execution is the
//! reference.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU32, Ordering};

use edgelag_core::case::Case;
use edgelag_core::observe::Observations;
use edgelag_scenario::{self as scenario, Scenario};
use edgelag_world::{Execution, run_trial};
use serde_json::Value;

use super::{run, template};
use crate::random::Choices;

const CITIES: [&str; 5] = ["FRA", "IAD", "NRT", "SYD", "LHR"];
const RTT_CSV: &str = "from,to,rtt_ms\nFRA,IAD,20\nFRA,NRT,40\nFRA,SYD,40\nFRA,LHR,2\nIAD,NRT,20\nIAD,SYD,30\nIAD,LHR,20\n\
                       NRT,SYD,10\nNRT,LHR,40\nSYD,LHR,60\n";
/// The scenarios that each run of the tests compares.
const ALWAYS: Range<u64> = 0..1_500;

/// A scenario with one setting in each line, and the trace that it may replay.
#[derive(Clone)]
struct Drawn {
    lines: Vec<String>,
    trace: String,
}

impl Drawn {
    /// The `index`-th scenario, the same in each run. Lines that the loader refuses are left out.
    fn new(index: u64) -> Option<(Drawn, Scenario)> {
        let mut choices = Choices::new(20_262, "settings", index);
        let cities = choices.some(&CITIES, CITIES.len());
        let mut names = vec![("index", index.to_string())];
        names.extend(
            ["a", "b", "c", "d", "e"]
                .into_iter()
                .zip(cities.iter().map(|&city| city.to_owned())),
        );
        let lines = template::draw(include_str!("settings.txt"), &names, &mut choices);
        let mut drawn = Drawn {
            lines,
            trace: trace(&mut choices, &cities),
        };
        loop {
            match drawn.load() {
                Ok(scenario) => return Some((drawn, scenario)),
                Err(refused) => {
                    let count = drawn.lines.len();
                    drawn
                        .lines
                        .retain(|line| !refused.iter().any(|start| line.starts_with(start)));
                    if drawn.lines.len() == count {
                        return None;
                    }
                }
            }
        }
    }

    /// The error has the starts of the refused lines.
    fn load(&self) -> Result<Scenario, Vec<String>> {
        let text = self.lines.join("\n");
        let file = |name: &str| {
            Ok(if name == "rtt.csv" {
                RTT_CSV
            } else {
                &self.trace
            }
            .into())
        };
        scenario::load("case.toml", text.as_bytes(), &[], &file).map_err(|failure| {
            let places = failure
                .diagnostics
                .iter()
                .filter_map(|error| failure.sources.locate(&error.primary.place));
            let starts = places
                .filter(|place| place.name == "case.toml")
                .map(|place| &text[..place.range.end]);
            starts
                .filter_map(|start| start.lines().last())
                .map(str::to_owned)
                .collect()
        })
    }

    /// Leaves out all settings that the failure does not need.
    fn shortened(mut self) -> Drawn {
        let fails = |drawn: &Drawn| drawn.load().is_ok_and(|it| compare(&it) == Found::Failure);
        for depth in [2, 4, 3, 4, 5, 9, 2, 9] {
            let table = |line: &str| {
                line.split([' ', '.'])
                    .take(depth)
                    .collect::<Vec<_>>()
                    .join(".")
            };
            for left_out in self
                .lines
                .iter()
                .map(|line| table(line))
                .collect::<BTreeSet<_>>()
            {
                let mut shorter = self.clone();
                shorter.lines.retain(|line| table(line) != left_out);
                if fails(&shorter) {
                    self = shorter;
                }
            }
        }
        self
    }
}

/// A trace with times so coarse that many rows coincide, and some of the optional columns.
fn trace(choices: &mut Choices, cities: &[&str]) -> String {
    let writes: &[&str] = choices.one_of(&[
        &["read", "read", "read", "write"][..],
        &["read", "read", "write", "delete"],
        &["read", "update"],
    ]);
    let mut columns = vec![
        ("key", choices.one_of(&[&["k"][..], &["k", "l"]])),
        ("operation", writes),
    ];
    let optional = [
        ("location", &cities[..2]),
        ("size", &["100", "5000"]),
        ("ttl", &["", "0.004", "0.3"]),
        ("expires", &["", "0.02"]),
    ];
    columns.extend(optional.into_iter().filter(|_| choices.between(0, 3) == 0));
    let mut text = columns
        .iter()
        .fold("time".to_owned(), |text, (name, _)| text + "," + name);
    let mut time = 0;
    while time < 300 {
        time += choices.one_of(&[0, 0, 1, 2, 4, 10]);
        let _ = write!(text, "\n{time}");
        columns
            .iter()
            .for_each(|(_, values)| text += &format!(",{}", choices.one_of(values)));
    }
    text + "\n"
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Found {
    /// Some scenarios send hints again every few nanoseconds, until a timeout of seconds.
    TooLong,
    /// The executions agree. Whether the direct one has saved events.
    Agree(bool),
    /// They differ, or one of them panics or does not end.
    Failure,
}

fn compare(scenario: &Scenario) -> Found {
    catch_unwind(AssertUnwindSafe(|| compare_trials(&scenario.cases[0]))).unwrap_or(Found::Failure)
}

fn compare_trials(case: &Case) -> Found {
    // Progress is reported every 16,384 events.
    let (reports, if_longer) = if case.horizon.as_nanos() < 1_000 {
        (20, Found::TooLong)
    } else {
        (500, Found::Failure)
    };
    // Threads share the locations or the keys of a trial.
    let threads: &[usize] = if !case.needs_time_order() || case.key_groups(3) > 1 {
        &[1, 3]
    } else {
        &[1]
    };
    let mut saves = false;
    for trial in 0..case.trials {
        let reported = AtomicU32::new(0);
        let is_short = |_| reported.fetch_add(1, Ordering::Relaxed) < reports;
        let Ok(general) = run_trial(case, trial, Execution::General, 1, &is_short) else {
            return if_longer;
        };
        for &threads in threads {
            let direct = run_trial(case, trial, Execution::Direct, threads, &|_| true)
                .expect("it has the same queues");
            saves |= direct.events != general.events;
            if (Observations {
                events: general.events,
                ..direct
            })
            .to_bytes()
                != general.to_bytes()
            {
                return Found::Failure;
            }
        }
    }
    Found::Agree(saves)
}

/// Returns the compared scenarios.
fn assert_agreement(indices: Range<u64>) -> Vec<Drawn> {
    let (count, mut saved, mut by_key) = (indices.end - indices.start, 0, 0);
    let mut compared = Vec::new();
    for index in indices {
        let Some((drawn, scenario)) = Drawn::new(index) else {
            continue;
        };
        match compare(&scenario) {
            Found::TooLong => {}
            Found::Agree(saves) => {
                saved += u64::from(saves);
                by_key += u64::from(
                    scenario.cases[0].needs_time_order() && scenario.cases[0].key_groups(3) > 1,
                );
                // No scenario may break tables, charts and the page. They take much longer than
                // these trials.
                if index % 50 == 0 {
                    run(&scenario, Execution::Direct, 1);
                }
                compared.push(drawn);
            }
            Found::Failure => {
                let Drawn { lines, trace } = drawn.shortened();
                let text = lines.join("\n");
                panic!(
                    "scenario {index}:\n{text}\n{}",
                    if text.contains("trace.csv") {
                        &trace
                    } else {
                        ""
                    }
                );
            }
        }
    }
    assert!(
        saved > count * 2 / 3 && by_key > count / 20,
        "of {count}, {saved} save events and {by_key} divide keys"
    );
    compared
}

/// All counts and the fingerprint are equal. A new setting fails here until `settings.txt` has it.
#[test]
#[ignore = "slow: 30 s"]
fn executions_agree_on_all_settings() {
    let schema = include_str!("../../../scenarios/scenario.schema.json");
    let schema: Value = serde_json::from_str(schema).expect("it is JSON");
    let mut missing = BTreeSet::new();
    visit(
        &schema,
        "",
        None,
        &mut |setting| missing.insert(setting),
        &schema,
    );
    assert!(
        missing.len() > 300,
        "the schema has only {} settings",
        missing.len()
    );
    for drawn in assert_agreement(ALWAYS) {
        let document: Value = toml::from_str(&drawn.lines.join("\n")).expect("it was loaded");
        let mut found = |setting| {
            missing.remove(&setting);
            true
        };
        visit(&schema, "", Some(&document), &mut found, &schema);
        if missing.is_empty() {
            return;
        }
    }
    panic!("no compared scenario has {missing:#?}");
}

/// More of the same. Differences have been as rare as one in 8,000 scenarios.
#[test]
#[ignore = "slow: 500 s"]
fn before_release_executions_agree_on_rare_combinations() {
    assert_agreement(ALWAYS.end..21_000);
}

/// Calls `found` with each key and each named value of a schema, as `Definition.key` or
/// `Definition=value`. With a `value`, only with those that it has. `found` returns whether to
/// visit what the key contains.
fn visit(
    schema: &Value,
    name: &str,
    value: Option<&Value>,
    found: &mut dyn FnMut(String) -> bool,
    all: &Value,
) {
    if let Some(name) = schema["$ref"]
        .as_str()
        .and_then(|path| path.rsplit('/').next())
    {
        if !NOT_COMPARED.contains(&name) {
            visit(&all["definitions"][name], name, value, found, all);
        }
        return;
    }
    for branch in ["oneOf", "anyOf", "allOf"]
        .iter()
        .filter_map(|key| schema[key].as_array())
        .flatten()
    {
        visit(branch, name, value, found, all);
    }
    for word in schema["enum"]
        .as_array()
        .into_iter()
        .flatten()
        .chain(schema.get("const"))
    {
        if value.is_none_or(|value| value == word) && word != "off" {
            found(format!("{name}={word}"));
        }
    }
    for (key, inner) in schema["properties"].as_object().into_iter().flatten() {
        let (has_it, name) = (value.map(|value| value.get(key)), format!("{name}.{key}"));
        if has_it != Some(None) && !NOT_COMPARED.contains(&name.as_str()) && found(name.clone()) {
            visit(inner, &name, has_it.flatten(), found, all);
        }
    }
    for inner in ["items", "additionalProperties"]
        .iter()
        .filter_map(|key| schema.get(key))
    {
        match value {
            None => visit(inner, name, None, found, all),
            Some(Value::Array(items)) => items
                .iter()
                .for_each(|it| visit(inner, name, Some(it), found, all)),
            Some(Value::Object(named)) => named
                .values()
                .for_each(|it| visit(inner, name, Some(it), found, all)),
            Some(_) => {}
        }
    }
}

/// Definitions and keys of the schema that act before or after trials, or only spell something
/// else.
const NOT_COMPARED: &[&str] = &[
    ".title",
    ".gates",
    ".solve",
    ".limits",
    ".extends",
    ".sweep",
    ".play",
    ".compare",
    ".variant",
    ".skip_bad_rows",
    "NamespaceSpec.limits",
    "PriceSpec",
    "LargestSpec",
    "LocationsSpec.own",
    "DistSpec2",
    "Mix.ycsb",
    "TraceSpec.header",
    "TraceSpec.columns",
    "TimeUnit",
    "ReplicationSpec.custom",
];
