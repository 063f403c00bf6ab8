//! Replayed traces: direct execution simulates their writes first if it can, then the reads of each location.

use std::fmt::Write as _;

use edgelag_world::Execution;

use super::{assert_same, assert_same_if_valid, draw, limited, run};
use crate::lab::load_with_file;
use crate::random::{CITIES, Choices};

/// A random trace of a scenario, with times so coarse that many rows coincide. At the same instant, writes mostly come first.
fn trace(choices: &mut Choices, names_locations: bool) -> String {
    let (rows, keys) = (choices.between(20, 400), choices.one_of(&[1, 1, 2]));
    let mut rows: Vec<(u64, bool, u64)> = (0..rows)
        .map(|_| (choices.between(0, 60) * 5, choices.between(0, 9) > 0, choices.between(0, keys - 1)))
        .collect();
    let is_mixed = rows.len().is_multiple_of(3);
    rows.sort_by_key(|&(time, is_read, key)| (time, is_read && !is_mixed, key));
    let mut text = format!("time,key,op{}\n", if names_locations { ",location" } else { "" });
    for (time, is_read, key) in rows {
        let write = if time % 3 == 0 { "delete" } else { "set" };
        let _ = write!(text, "{time},k{key},{}", if is_read { "get" } else { write });
        if names_locations {
            let _ = write!(text, ",{}", choices.one_of(&CITIES[..3]));
        }
        text.push('\n');
    }
    text
}

/// A random scenario whose last clients replay a trace, and that trace.
fn with_trace(text: &str, index: u64) -> (String, String) {
    let mut choices = Choices::new(20_262, "traces", index);
    let unit = if text.contains("ns\"") { "ns" } else { "ms" };
    let access = match choices.between(0, 3) {
        0 => format!("access.constant = \"5{unit}\"\n"),
        1 => format!("access.uniform = {{ min = \"0s\", max = \"9{unit}\" }}\n"),
        _ => String::new(),
    };
    let names_locations = choices.coin();
    let weights = match names_locations {
        true => "",
        false => choices.one_of(&["", "weights.each = { FRA = 3, IAD = 0, SIN = 1 }\n"]),
    };
    let client = |name: &str, more: &str| {
        format!(
            "[client.{name}]\nat = {:?}\nnamespace = \"kv\"\n{access}{weights}\
             trace = {{ file = \"t.csv\", unit = \"{unit}\"{more} }}\n",
            &CITIES[..3]
        )
    };
    // The second trace begins at another row.
    let second =
        if choices.coin() { client("again", ", start = \"100\", time_scale = 2") } else { String::new() };
    let client = client("replayed", ", start = \"0\"") + &second;
    // Keys without a name could be fewer than those of the trace.
    let text = text.replace("{ count = 1,", "{ count = 2,");
    let at = text.find("[site.").unwrap_or(text.len());
    (format!("{}{client}{}", &text[..at], &text[at..]), trace(&mut choices, names_locations))
}

#[test]
#[ignore = "release: 36 s"]
fn executions_agree_on_replayed_traces() {
    for index in 0..300 {
        let (text, trace) = with_trace(&draw::scenario(index), index);
        let scenario = load_with_file(&text, &trace);
        let general = run(&scenario, Execution::General, 1);
        for threads in [1, 2] {
            assert_same(&general, &run(&scenario, Execution::Direct, threads), index, &text);
        }
    }
}

#[test]
#[ignore = "release: 12 s"]
fn executions_agree_on_replayed_traces_with_limited_caches() {
    let compared = (0..300).filter(|&index| {
        let (text, trace) = with_trace(&limited::scenario(index), index);
        assert_same_if_valid(&text, &trace, index).is_some()
    });
    let compared = compared.count();
    assert!(compared > 100, "{compared} were compared");
}
