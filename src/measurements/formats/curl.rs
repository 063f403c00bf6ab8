//! Tables that `curl --write-out` makes with the names of its variables.

use std::collections::BTreeMap;

use itertools::Itertools;

use crate::{Distribution, Input, Kind, Measured, Operation, nanos, table};

pub(crate) fn read(input: &Input) -> Option<Measured> {
    let is_table = table(input.text).is_some_and(|(names, _)| names.find("time_connect").is_some());
    let text = if is_table {
        input.text.to_owned()
    } else {
        by_name(input.text)?
    };
    let (names, rows) = table(&text)?;
    let columns = [
        "time_namelookup",
        "time_connect",
        "time_pretransfer",
        "time_starttransfer",
    ]
    .map(|name| names.find(name));
    let place = names
        .0
        .iter()
        .position(|name| !name.starts_with("time_") && !name.contains("code"));
    let (mut round_trips, mut service, mut lost) =
        (BTreeMap::<String, Vec<(f64, u64)>>::new(), Vec::new(), 0);
    for row in rows {
        // All times count from the start.
        let [lookup, connect, sent, first_byte] =
            columns.map(|column| nanos(row.get(column?)?, 1e9));
        let Some(round_trip) = connect.map(|connect| connect - lookup.unwrap_or_default()) else {
            continue;
        };
        // A lost packet is repeated after a second.
        if round_trip > 0.95e9 {
            lost += 1;
            continue;
        }
        let place = place.and_then(|place| row.get(place)).unwrap_or("server");
        round_trips
            .entry(place.to_owned())
            .or_default()
            .push((round_trip, 1));
        let answer = first_byte
            .zip(sent)
            .map(|(first_byte, sent)| first_byte - sent - round_trip);
        service.extend(answer.map(|answer| (answer.max(0.0), 1)));
    }
    let mut measured = Measured::default();
    for (place, samples) in round_trips {
        measured.add_round_trips(input.ends(&place), Distribution::of_samples(samples));
    }
    measured.add_times(
        Kind::Service,
        Operation::Any,
        "",
        Distribution::of_samples(service),
    );
    if lost > 0 {
        measured.note(format!("{lost} connections lost a packet and are left out"));
    }
    Some(measured)
}

/// Makes a table of a text in which each value has its name, as in `time_connect: 0.012` or
/// `{"time_connect":0.012, …}`. Each measurement repeats the first name.
fn by_name(text: &str) -> Option<String> {
    let words = || {
        text.split(|c: char| c.is_whitespace() || ",;:={}\"".contains(c))
            .filter(|word| !word.is_empty())
    };
    let is_time =
        |(name, value): &(&str, &str)| name.starts_with("time_") && nanos(value, 1.0).is_some();
    let pairs: Vec<(&str, &str)> = words().zip(words().skip(1)).filter(is_time).collect();
    let first = pairs.first()?.0;
    let columns = pairs
        .iter()
        .skip(1)
        .position(|pair| pair.0 == first)
        .map_or(pairs.len(), |at| at + 1);
    let names: Vec<&str> = pairs[..columns].iter().map(|pair| pair.0).collect();
    let row = |row: &[(&str, &str)]| row.iter().map(|pair| pair.1).join(",");
    let rows: Vec<String> = pairs.chunks(columns).map(row).collect();
    Some(format!("{}\n{}", names.join(","), rows.join("\n")))
}
