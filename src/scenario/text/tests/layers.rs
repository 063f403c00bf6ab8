//! Tests `--set` overrides and TOML round-tripping.

use edgelag_base::{Bandwidth, Rate};

use super::model::ToyScenario;
use crate::text::{Document, Value, split_assignment};

fn document(name: &str, text: &str) -> Document {
    Document::parse(name, text).unwrap_or_else(|failure| panic!("{failure}"))
}

fn deserialize(document: &Document) -> ToyScenario {
    document
        .deserialize()
        .unwrap_or_else(|errors| panic!("{}", document.load_error(errors)))
}

fn base() -> Document {
    document(
        "base.toml",
        r#"duration = "60s"
locations.edges = ["FRA", "SIN"]
[namespace.a]
replication.quorum = { r = 1, w = 2 }
ttl = "5s"
[[client]]
at = "FRA"
reads = true
"#,
    )
}

#[track_caller]
fn set_error(assignment: &str) -> String {
    let mut document = base();
    let (path, value) = split_assignment(assignment).unwrap();
    let errors = document.parse_assignment("--set", path, value).unwrap_err();
    document.load_error(errors).to_string()
}

#[test]
fn reports_invalid_assignments() {
    assert_eq!(
        set_error("locations.edges=[\"FRA\""),
        r#"error: unclosed array
 --> --set:1:23
  |
1 | locations.edges=["FRA"
  |                       ^ expected `]`
"#
    );
    assert_eq!(
        set_error("seed=10000000000000000000"),
        r"error: the integer is too large
 --> --set:1:6
  |
1 | seed=10000000000000000000
  |      ^^^^^^^^^^^^^^^^^^^^
  |
  = help: integers range from -9223372036854775808 to 9223372036854775807
"
    );
    assert_eq!(
        set_error("a..b=1"),
        "error: the path has an empty key
 --> --set:1:3
  |
1 | a..b=1
  |   ^
  |
  = help: separate keys with dots, and quote keys with characters other than letters, digits, `-` \
and `_`
"
    );
}

#[test]
fn document_round_trips_through_toml() {
    let text = r#"a = 1.0
b = [1, 'x', { c = -3 }]
'd e' = "\n\t\"é"
f = 1979-05-27T07:32:00Z
g = {}
h = []
i = [nan, inf]
j = 0x10
[[k]]
l.m = true
[[k]]
[n.o]
p = 1e-9
"#;
    let serialized = document("first", text).to_toml();
    let reparsed = document("second", &serialized);
    assert_eq!(reparsed.to_toml(), serialized);

    assert_eq!(reparsed.get("b.3.c").unwrap().value, Value::Integer(-3));
    assert_eq!(reparsed.get("k.1.l.m").unwrap().value, Value::Boolean(true));
    assert_eq!(reparsed.get("n.o.p").unwrap().value, Value::Float(1e-9));
    assert_eq!(reparsed.get("\"d e\"").unwrap().as_str(), Some("\n\t\"é"));

    assert_eq!(
        deserialize(&document("third", &base().to_toml())),
        deserialize(&base())
    );
}

/// Regression test: a Zipf exponent of -0.0 caused an infinite loop. Since `-0.0 == 0.0`, the test
/// compares `Debug` output.
#[test]
fn normalizes_negative_zero() {
    let parse = |zero: &str| {
        let text = format!("values = [{zero}, '{zero}/s', '{zero}Mbit/s']");
        let values: (f64, Rate, Bandwidth) = document("zero.toml", &text)
            .deserialize_at("values")
            .unwrap();
        format!("{values:?}")
    };

    for zero in ["-0.0", "-0e3", "-1e-999"] {
        assert_eq!(parse(zero), parse("0.0"));
    }
}
