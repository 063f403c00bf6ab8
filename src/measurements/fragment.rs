//! Writes measurements as a part of a scenario.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use toml_writer::{ToTomlValue, TomlStringBuilder};

use edgelag_core::base::Span;
use edgelag_core::base::words::quoted;
use edgelag_core::model::topology::{find, locations_named};

use crate::popularity::zipf;
use crate::{Kind, Measured, Operation, Times, Traffic};

/// More places than these are one population.
const POPULATIONS: usize = 20;
/// A record of this length shows how traffic changes over a day.
const DAY: f64 = 0.9 * 86_400.0;

/// Locations by the names of places in files.
pub type Places = BTreeMap<String, String>;

/// Writes a commented part of a scenario with everything that the files say, which have names.
/// `places` gives locations to names and addresses in them.
pub fn fragment(files: &[(String, Measured)], places: &Places) -> String {
    let all = files
        .iter()
        .flat_map(|(name, file)| file.times.iter().map(move |times| (&name[..], times)));
    let (round_trips, mut times): (Vec<_>, Vec<_>) =
        all.partition(|(_, times)| times.kind == Kind::RoundTrip);
    let mut text =
        "# Measured values, written by `edgelag calibrate`. To use them in a scenario: extends = \
         \"FILE\"\n\
         # The scenario must add `horizon`, and `replicas` and `replication` of the namespace.\n"
            .to_owned();
    let mut known = BTreeSet::new();
    for (name, measured) in files {
        text += &format!("#\n# {}: {}\n", visible(name), measured.format);
        let notes = measured.notes.iter().filter(|note| known.insert(*note));
        notes.for_each(|note| text += &format!("# - {}\n", visible(note)));
    }
    let (network, mut named) = network(&round_trips, places);
    let clients = clients(files, places, &mut named);
    // Times of the store itself are better than those of its clients, and many samples better than
    // few.
    times.sort_by_key(
        |(
            _,
            Times {
                kind,
                operation,
                values,
                ..
            },
        )| {
            (
                *kind == Kind::Client,
                *operation == Operation::Any,
                Reverse(values.count.unwrap_or(0.0) as u64),
            )
        },
    );
    let service = service(&times, places, &mut named);
    named.retain(|name| find(name).is_none());
    if !named.is_empty() {
        text += "\n[locations]    # in a geographic network, they need { latitude = …, longitude = \
                 … }\n";
        for name in &named {
            text += &format!("own.{} = {{}}\n", quoted(name));
        }
    }
    text + &network + &keys(files) + &service + &clients
}

/// Escapes line ends and other control characters, so that text from a file cannot add settings.
pub(crate) fn visible(text: &str) -> String {
    text.chars()
        .map(|c| {
            if c.is_control() {
                c.escape_unicode().to_string()
            } else {
                c.into()
            }
        })
        .collect()
}

/// The name of a place in scenarios: what the user says, a known location at the beginning of a
/// host name, or the name itself.
pub fn location(name: &str, places: &Places) -> String {
    if let Some(location) = places.get(name) {
        return visible(location);
    }
    let mut names = [name, name.split('.').next().unwrap_or_default()].into_iter();
    let known = names.find_map(|name| match locations_named(name)[..] {
        [location] => Some(location.name.to_owned()),
        _ => None,
    });
    known.unwrap_or_else(|| visible(name))
}

pub(crate) fn time(nanos: f64) -> String {
    Span::from_nanos_f64(nanos).format_rounded(4)
}

/// A string in TOML, always in double quotes like the rest of the file.
pub fn toml_string(text: &str) -> String {
    TomlStringBuilder::new(text).as_basic().to_toml_value()
}

/// The table of round trips, and the locations in it.
fn network(round_trips: &[(&str, &Times)], places: &Places) -> (String, BTreeSet<String>) {
    let mut named = BTreeSet::new();
    let mut pairs = BTreeMap::new();
    for (_, times) in round_trips {
        let ends = [&times.from, &times.to].map(|name| location(name, places));
        named.extend(ends.clone());
        pairs.entry(ends).or_insert(&times.values);
    }
    let mut text = String::new();
    if !pairs.is_empty() {
        text += "\n[network.rtt.between]    # round trips; each of two messages takes half, also \
                 of the variation\n";
    }
    for unknown in ["client", "server"]
        .into_iter()
        .filter(|name| named.contains(*name))
    {
        text +=
            &format!("# The file does not say where `{unknown}` is: --place {unknown}=LOCATION\n");
    }
    for ([from, to], values) in pairs {
        if values.count.is_some() {
            text += &format!("# {}", values.description(time));
            if let Some(median) = values.quantile(0.5) {
                text += &format!(
                    "; jitter of a message: median {}",
                    time((median - values.least()) / 2.0)
                );
            }
            text += "\n";
        }
        let pair = format!("{}.{}", quoted(&from), quoted(&to));
        text.extend(values.assignment(&pair, time).map(|line| line + "\n"));
    }
    (text, named)
}

/// Number, popularity and sizes of the keys.
fn keys(files: &[(String, Measured)]) -> String {
    let mut text = String::new();
    let uses = files
        .iter()
        .map(|file| &file.1.keys)
        .max_by_key(|keys| keys.len());
    if let Some(uses) = uses.filter(|uses| !uses.is_empty()) {
        let _ = writeln!(text, "count = {}    # only those in the file", uses.len());
        if let Some((all, exponent)) = zipf(uses) {
            text += &format!(
                "# With unused ones, about {all} exist.\npopularity.zipf = {exponent:.2}\n"
            );
        }
    }
    let sizes = files.iter().find_map(|file| file.1.sizes.as_ref());
    let size = sizes.and_then(|sizes| sizes.assignment("size", |bytes| format!("{bytes:.0}B")));
    text.extend(size.map(|size| size + "\n"));
    if text.is_empty() {
        text
    } else {
        format!("\n[namespace.store.keys]\n{text}")
    }
}

/// Service times by location, from measurements with the names of their files. The first one of
/// each operation counts. Adds the locations to `named`.
fn service(all: &[(&str, &Times)], places: &Places, named: &mut BTreeSet<String>) -> String {
    let mut by_place: BTreeMap<String, BTreeMap<&str, String>> = BTreeMap::new();
    for (file, times) in all {
        let (keys, name): (&[&str], &str) = match times.operation {
            Operation::Read => (&["replica_read"], "reads"),
            Operation::Write => (&["replica_write"], "writes"),
            Operation::Any => (&["replica_read", "replica_write"], "all requests"),
        };
        let place = if times.from.is_empty() {
            String::new()
        } else {
            location(&times.from, places)
        };
        let from = if place == times.from {
            String::new()
        } else {
            format!(" at {}", visible(&times.from))
        };
        let mut comment = format!("# {name}{from}, {}\n", times.values.description(time));
        let mut values = times.values.clone();
        if times.kind == Kind::Client {
            comment += "# A client measured this, so a round trip is in it.\n";
        }
        if times.network > 0.0 {
            comment += &format!("# Below, it is subtracted: {}.\n", time(times.network));
            values = values.minus(times.network);
        }
        for key in keys {
            comment.extend(
                values
                    .assignment(&format!("service.{key}"), time)
                    .map(|line| line + "\n"),
            );
            let used = by_place.entry(place.clone()).or_default().entry(key);
            let ignored = || {
                format!(
                    "# not used: {}, {}\n",
                    visible(file),
                    times.values.description(time)
                )
            };
            used.and_modify(|used| *used += &ignored())
                .or_insert(std::mem::take(&mut comment));
        }
    }
    named.extend(by_place.keys().filter(|place| !place.is_empty()).cloned());
    let table = |(place, lines): (String, BTreeMap<&str, String>)| {
        let (name, at) = if place.is_empty() {
            ("store", "replicas")
        } else {
            (&place[..], &place[..])
        };
        let lines: String = lines.into_values().collect();
        if !lines.lines().any(|line| line.starts_with("service.")) {
            return format!("\n{lines}");
        }
        let head = format!("\n[site.{}]\nat = {}\n", quoted(name), toml_string(at));
        let servers =
            "servers = 1_000    # so requests do not wait; set the real number to see queues\n";
        head + servers + &lines
    };
    by_place.into_iter().map(table).collect()
}

/// The requests by location. If the files do not name any, there is one sum.
fn traffic(files: &[(String, Measured)], places: &Places) -> BTreeMap<String, Traffic> {
    let mut by_place: BTreeMap<String, Traffic> = BTreeMap::new();
    for (_, measured) in files {
        let mut of_file: BTreeMap<String, Traffic> = BTreeMap::new();
        for one in &measured.traffic {
            let is_separate = measured.traffic.len() <= POPULATIONS && !one.place.is_empty();
            let place = if is_separate {
                location(&one.place, places)
            } else {
                String::new()
            };
            let sum = of_file.entry(place).or_default();
            sum.seconds = one.seconds;
            sum.counts
                .iter_mut()
                .zip(one.counts)
                .for_each(|(sum, count)| *sum += count);
            sum.hours
                .iter_mut()
                .zip(one.hours)
                .for_each(|(sum, hour)| *sum += hour);
        }
        // Several files can have the same requests.
        for (place, traffic) in of_file {
            by_place.entry(place).or_insert(traffic);
        }
    }
    if by_place.len() > 1 {
        by_place.remove("");
    }
    by_place
}

/// The populations of clients. Adds their locations to `named`.
fn clients(files: &[(String, Measured)], places: &Places, named: &mut BTreeSet<String>) -> String {
    let mut text = String::new();
    for (
        place,
        Traffic {
            counts: [reads, writes, others],
            seconds,
            hours,
            ..
        },
    ) in traffic(files, places)
    {
        let count = reads + writes + others;
        let (name, at) = if place.is_empty() {
            ("users", "edges")
        } else {
            (&place[..], &place[..])
        };
        text += &format!(
            "\n[client.{}]\nat = {}\nnamespace = \"store\"\n",
            quoted(name),
            toml_string(at)
        );
        let rate = rounded(count / seconds);
        let _ = writeln!(
            text,
            "arrivals.poisson = \"{rate}/s\"    # {count:.0} requests in {seconds:.0} s"
        );
        if place.is_empty() {
            text += "weights = \"population\"    # the rate is the total of all places, which are \
                     not in the file\n";
        } else {
            named.insert(place.clone());
        }
        text += &if reads + writes > 0.0 {
            let [read, write] = [reads, writes].map(|own| rounded(own / (reads + writes)));
            format!("mix = {{ read = {read}, write = {write} }}\n")
        } else {
            "# mix = { read = …, write = … }    # not in the file\n".to_owned()
        };
        if let Some(known) =
            find(&place).filter(|_| seconds > DAY && hours.iter().any(|hour| *hour > 0.0))
        {
            // Scenarios have the hours of local solar time.
            let shift = (known.coordinates.longitude_deg() / 15.0).round() as i32;
            let local = (0..24).map(|hour: i32| hours[(hour - shift).rem_euclid(24) as usize]);
            let _ = writeln!(
                text,
                "day.hourly.weights = {:?}",
                local.collect::<Vec<f64>>()
            );
        }
    }
    text
}

/// Three significant digits.
fn rounded(number: f64) -> f64 {
    format!("{number:.2e}").parse().unwrap_or(number)
}
