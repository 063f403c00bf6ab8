//! Cities: their names in scenarios, their populations as weights, and the list of built-in
//! locations.

use snapbox::str;

use crate::edgelag::{Folder, SMALL};
use crate::lab::load;
use crate::snapshot::assert_text;

/// The locations of the first clients of the small scenario and their rates, after text
/// replacements.
fn rates(replacements: &[(&str, &str)]) -> Vec<(String, f64)> {
    let text = replacements
        .iter()
        .fold(SMALL.to_owned(), |text, (from, to)| {
            assert!(text.contains(from), "{from} is not in the small scenario");
            text.replace(from, to)
        });
    let case = load(&text).cases.remove(0);
    let streams = case.populations[0].streams.iter();
    streams
        .map(|stream| {
            (
                case.locations[stream.location].name.clone(),
                stream.per_second,
            )
        })
        .collect()
}

/// A city, the code of a metropolitan area and another airport stand for their locations, wherever
/// a scenario names one.
#[test]
fn cities_name_locations() {
    let edges = "edges = [\"FRA\", \"SIN\"]";
    let found = rates(&[
        (edges, "edges = [\"london\", \"nyc\", \"HND\"]"),
        (
            "replicas = [\"FRA\", \"IAD\", \"SIN\"]",
            "replicas = [\"Frankfurt\", \"Washington\", \"Singapore\"]",
        ),
        (
            "quorum = { r = 1, w = 2 }",
            "primary-backup = { primary = \"Frankfurt\" }",
        ),
        (
            "arrivals.poisson",
            "weights.each = { LON = 1, \"New York\" = 2, NRT = 1 }\narrivals.poisson",
        ),
        (
            "seed = 7",
            "seed = 7\nrequire = ['stale_rate{location=\"Tokyo\"} < 10%']",
        ),
    ]);

    assert_eq!(
        found,
        [
            ("LHR".to_owned(), 5.0),
            ("JFK".to_owned(), 10.0),
            ("NRT".to_owned(), 5.0)
        ]
    );
}

/// 20 operations per second, split by hand in proportion to the 18,804, 9,304 and 37,393 thousand
/// people that the UN gives for 2020. JFK and EWR share the population of New York.
#[test]
fn weights_follow_the_population() {
    let edges = "edges = [\"FRA\", \"SIN\"]";
    let weights = (
        "arrivals.poisson",
        "weights = \"population\"\narrivals.poisson",
    );
    let found = rates(&[
        (edges, "edges = [\"JFK\", \"LHR\", \"NRT\", \"EWR\"]"),
        weights,
    ]);
    let total = 18_804.0 + 9_304.0 + 37_393.0;

    for ((name, rate), thousands) in
        found
            .iter()
            .zip([18_804.0 / 2.0, 9_304.0, 37_393.0, 18_804.0 / 2.0])
    {
        assert!(
            (rate - 20.0 * thousands / total).abs() < 1e-9,
            "{name}: {rate}"
        );
    }
}

/// The five largest agglomerations of the world according to the UN: Tokyo, Delhi, Shanghai, São
/// Paulo, Mexico City.
#[test]
fn edges_can_be_the_largest_cities() {
    let found = rates(&[("edges = [\"FRA\", \"SIN\"]", "edges = { top = 5 }")]);
    let names: Vec<&str> = found.iter().map(|(name, _)| name.as_str()).collect();
    assert_eq!(names, ["NRT", "DEL", "PVG", "GRU", "MEX"]);
}

#[test]
fn invalid_cities_are_reported() {
    let errors = |from: &str, to: &str| {
        let folder = Folder::empty().file("s.toml", SMALL.replace(from, to));
        folder.edgelag("check s.toml").run().exits(2).stderr()
    };
    let edges = "edges = [\"FRA\", \"SIN\"]";
    assert_text(
        errors(edges, "edges = { top = 0 }"),
        str![[r#"
error: `top` is 0; it must be from 1 to 340
 --> s.toml:6:9
  |
6 | edges = { top = 0 }
  |         ^^^^^^^^^^^

"#]],
    );
    assert_text(
        errors(edges, "edges = { tops = 4 }"),
        str![[r#"
error: unknown key `tops`
 --> s.toml:6:11
  |
6 | edges = { tops = 4 }
  |           ^^^^ not a key of `locations.edges`
  |
  = help: did you mean `top`?

"#]],
    );

    let cloud = "edges = [\"FRA\", \"aws:eu-central-1\"]";
    let weights = "[client.users]\nweights = \"population\"";
    let folder = Folder::empty().file(
        "s.toml",
        SMALL
            .replace(edges, cloud)
            .replace("[client.users]", weights),
    );
    let refused = folder.edgelag("check s.toml").run().exits(2);
    refused.stderr_eq(str![[r#"
error: the population of `aws:eu-central-1` is unknown: it is no built-in edge city
  --> s.toml:15:11
   |
15 | weights = "population"
   |           ^^^^^^^^^^^^
   |
   = help: set the weights: weights.each = { FRA = 3, SIN = 2 }

"#]]);
}

/// A filter that equals a cell selects only those rows; otherwise a part of a cell suffices.
#[test]
fn places_are_listed() {
    let folder = Folder::empty();
    let codes = |filter: &str| -> Vec<String> {
        let listed = folder
            .edgelag(&format!("list places {filter}"))
            .run()
            .exits(0)
            .stdout();
        let rows = listed.lines().skip(1).take_while(|line| !line.is_empty());
        rows.map(|line| {
            line.split_whitespace()
                .next()
                .unwrap_or_default()
                .to_owned()
        })
        .collect()
    };

    assert_eq!(codes("").len(), 344 + 108);
    assert_eq!(codes("nyc"), ["JFK"]);
    let people = |filter: &str| {
        folder
            .edgelag(&format!("list places {filter}"))
            .run()
            .exits(0)
            .stdout()
    };

    assert!(
        people("FRA").contains(" ~1.9 M  Frankfurt am Main, Frankfurt\n")
            && people("GND").contains(" ~4 k  ")
    );
    assert!(codes("london").contains(&"LHR".to_owned()));
    assert!(
        codes("DE").iter().all(|code| code != "ADL"),
        "Adelaide is not in Germany"
    );

    folder
        .edgelag("list places atlantis")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: no built-in location matches `atlantis`
  = help: search for a part of a code, a city, a country code (DE) or a region (Europe)

"#]]);
}

/// `--location` and the rows of a trace accept the same names as a scenario.
#[test]
fn explanations_and_traces_accept_cities() {
    let folder = Folder::with_small();
    let explained = |location: &str| {
        folder
            .edgelag("why small.toml --format json --location")
            .arg(location)
            .run()
            .exits(0)
            .stdout()
    };

    assert_eq!(explained("frankfurt"), explained("FRA"));
    folder
        .edgelag("why small.toml --location London")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: unknown location `London`
  = help: available: FRA, IAD, SIN

"#]]);

    let traffic = |rows: &str| {
        let poisson = "arrivals.poisson = \"20/s\"\nmix = { read = 0.9, write = 0.1 }";
        let text = SMALL.replace(poisson, "trace.file = \"t.csv\"");
        let folder = Folder::empty()
            .file("s.toml", text)
            .file("t.csv", format!("time,location,key\n{rows}"));
        folder
            .edgelag("history export s.toml")
            .run()
            .exits(0)
            .stdout()
    };
    assert_eq!(
        traffic("6,Frankfurt,a\n7,singapore,b\n8,fra,a\n"),
        traffic("6,FRA,a\n7,SIN,b\n8,FRA,a\n")
    );
}
