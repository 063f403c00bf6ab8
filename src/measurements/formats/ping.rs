//! Round trips from ping(8), fping(8) and mtr(8).

use std::collections::BTreeMap;

use crate::{Distribution, Input, Measured};

/// Adds the times of probes in milliseconds. Lost ones have none.
fn add_probes(measured: &mut Measured, ends: (String, String), sent: usize, millis: &[f64]) {
    if sent > millis.len() {
        let lost = (sent - millis.len()) as f64 / sent as f64 * 100.0;
        measured.note(format!(
            "{} to {}: {lost:.1} % of the packets were lost",
            ends.0, ends.1
        ));
    }
    let samples = millis.iter().map(|time| (time * 1e6, 1)).collect();
    measured.add_round_trips(ends, Distribution::of_samples(samples));
}

/// The time of an answer, which is the only one in milliseconds: `time=82.9 ms`, `Zeit=83ms`,
/// `82.9 ms (82.9 avg, 0% loss)`.
fn millis(line: &str) -> Option<f64> {
    let (before, _) = line.split_once("ms")?;
    before
        .trim_end()
        .rsplit(['=', ' ', '<'])
        .next()?
        .parse()
        .ok()
}

pub(crate) fn ping(input: &Input) -> Option<Measured> {
    // Windows writes `Pinging HOST [ADDRESS] with 32 bytes of data:`, or a translation of it.
    let is_windows = input.text.starts_with("Ping") || input.text.contains(" TTL=");
    let (_, rest) = if is_windows {
        input.text.trim_start().split_once(' ')?
    } else {
        input
            .text
            .split_once("PING ")
            .filter(|(before, _)| before.len() < 100)?
    };
    let host = rest
        .split_whitespace()
        .find(|word| !is_windows || word.contains(['.', ':']))?;
    let answers = || {
        rest.lines()
            .filter(|line| line.to_lowercase().contains("ttl="))
    };
    let times: Vec<f64> = answers().filter_map(millis).collect();
    let number = |line: &str| {
        line.split_once("seq=")?
            .1
            .split(' ')
            .next()?
            .parse::<f64>()
            .ok()
    };
    let numbers = answers().filter_map(number);
    let (first, last) = numbers.fold((f64::MAX, 0.0), |ends, number| {
        (number.min(ends.0), number.max(ends.1))
    });
    let mut measured = Measured::default();
    if times.is_empty() {
        measured.note("no packet was answered");
    }
    add_probes(
        &mut measured,
        input.ends(host.trim_matches(['[', ']'])),
        (last - first + 1.0) as usize,
        &times,
    );
    Some(measured)
}

pub(crate) fn fping(input: &Input) -> Option<Measured> {
    let mut measured = Measured::default();
    let (from, _) = input.ends("");
    let mut single = BTreeMap::<_, Vec<Option<f64>>>::new();
    for (host, rest) in input.text.lines().filter_map(|line| line.split_once(" : ")) {
        let ends = (from.clone(), host.trim().to_owned());
        if let Some((counts, summary)) = rest.split_once("min/avg/max = ") {
            let received = counts
                .split('/')
                .nth(3)
                .and_then(|count| count.parse().ok())
                .unwrap_or_default();
            let millis: Vec<f64> = summary
                .split('/')
                .filter_map(|value| value.parse().ok())
                .collect();
            let [least, mean, _] = millis[..] else {
                continue;
            };
            measured.add_round_trips(
                ends,
                Some(Distribution::of_summary(least * 1e6, mean * 1e6, received)),
            );
        } else if rest.starts_with('[') {
            // With `-c`, each answer has a line, and a summary follows.
            single.entry(ends).or_default().push(millis(rest));
        } else {
            let times: Vec<f64> = rest
                .split_whitespace()
                .filter_map(|time| time.parse().ok())
                .collect();
            add_probes(&mut measured, ends, rest.split_whitespace().count(), &times);
        }
    }
    for (ends, probes) in single {
        measured.times.retain(|times| times.to != ends.1);
        add_probes(
            &mut measured,
            ends,
            probes.len(),
            &probes.iter().flatten().copied().collect::<Vec<_>>(),
        );
    }
    measured.times.first()?;
    Some(measured)
}

/// Reports as text or JSON. Only the last hub counts: others answer later, or never.
pub(crate) fn mtr(input: &Input) -> Option<Measured> {
    const COLUMNS: [&str; 3] = ["Snt", "Avg", "Best"];
    let (to, numbers) = if let Some(mut reports) = input.json("mtr") {
        let report = &reports.next()?["report"];
        let last = report["hubs"].as_array()?.last()?;
        (
            report["mtr"]["dst"].as_str()?.to_owned(),
            COLUMNS.map(|name| last[name].as_f64()),
        )
    } else {
        let names: Vec<&str> = input
            .text
            .lines()
            .find(|line| line.starts_with("HOST:"))?
            .split_whitespace()
            .collect();
        // Further addresses of a hub can follow.
        let last: Vec<&str> = input
            .text
            .lines()
            .rfind(|line| line.contains(".|--"))?
            .split_whitespace()
            .collect();
        // The header begins with `HOST:` and a name, a row with its number and a name.
        let number = |name| {
            last.get(names.iter().position(|column| *column == name)?)?
                .parse()
                .ok()
        };
        (last.get(1)?.to_string(), COLUMNS.map(number))
    };
    let [Some(count), Some(mean), Some(least)] = numbers else {
        return None;
    };
    let mut measured = Measured::default();
    measured.note("only the last hub counts; the others answer more slowly, or never");
    if mean == 0.0 {
        measured.note("the destination did not answer");
        return Some(measured);
    }
    measured.add_round_trips(
        input.ends(&to),
        Some(Distribution::of_summary(least * 1e6, mean * 1e6, count)),
    );
    Some(measured)
}
