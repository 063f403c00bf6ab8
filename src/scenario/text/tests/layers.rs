//! Documents made of several texts.

use edgelag_base::{Bandwidth, Rate};

use super::model::{ToyQuorum, ToyReplication, ToyScenario};
use crate::text::{Document, Node, Value, split_assignment};

const CHOICES: &[&str] = &["replication", "popularity"];

fn document(name: &str, text: &str) -> Document {
    Document::parse(name, text).unwrap_or_else(|failure| panic!("{failure}"))
}

fn read(document: &Document) -> ToyScenario {
    document
        .deserialize()
        .unwrap_or_else(|errors| panic!("{}", document.failure(errors)))
}

fn base() -> Document {
    document(
        "base.toml",
        r#"horizon = "60s"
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
fn set(document: &mut Document, assignment: &str) {
    let (path, value) = split_assignment(assignment).unwrap();
    document
        .apply_assignment(path, value, "--set", CHOICES)
        .unwrap_or_else(|errors| panic!("{}", document.failure(errors)));
}

#[track_caller]
fn set_error(assignment: &str) -> String {
    let mut document = base();
    let (path, value) = split_assignment(assignment).unwrap();
    let errors = document
        .apply_assignment(path, value, "--set", CHOICES)
        .unwrap_err();
    document.failure(errors).to_string()
}

#[test]
fn tables_are_merged_and_other_values_replaced() {
    let over = document(
        "s.toml",
        r#"seed = 7
locations.edges = ["GRU"]
[namespace.a]
ttl = "9s"
[namespace.b]
replication = "gossip"
"#,
    );
    let merged = Document::layer(base(), over, CHOICES);
    let expected = document(
        "expected.toml",
        r#"horizon = "60s"
locations.edges = ["GRU"]
seed = 7
[namespace.a]
replication.quorum = { r = 1, w = 2 }
ttl = "9s"
[namespace.b]
replication = "gossip"
[[client]]
at = "FRA"
reads = true
"#,
    );
    assert_eq!(read(&merged), read(&expected));
}

#[test]
fn another_choice_replaces_the_first() {
    let over = "namespace.a.replication.primary-backup.backups = 2";
    let merged = Document::layer(base(), document("s.toml", over), CHOICES);
    let replication = &read(&merged).namespace["a"].replication;
    assert_eq!(replication, &ToyReplication::PrimaryBackup { backups: 2 });

    let over = "namespace.a.replication.quorum.r = 2";
    let merged = Document::layer(base(), document("s.toml", over), CHOICES);
    let replication = &read(&merged).namespace["a"].replication;
    assert_eq!(
        replication,
        &ToyReplication::Quorum(ToyQuorum { r: 2, w: 2 })
    );

    let over = "namespace.a.replication = 'gossip'";
    let merged = Document::layer(base(), document("s.toml", over), CHOICES);
    let replication = &read(&merged).namespace["a"].replication;
    assert_eq!(replication, &ToyReplication::Gossip);
}

#[test]
fn assignments_set_existing_and_new_keys() {
    let mut document = base();
    set(&mut document, "client.1.at = \"=SUM(A1)\"");
    set(&mut document, "client.1.reads=false");
    set(&mut document, "locations.edges=[\"FRA\"]");
    set(
        &mut document,
        "namespace.\"b c\".replication.quorum={r=1,w=1}",
    );
    set(&mut document, "namespace.\"b c\".replication.quorum.r=3");
    set(
        &mut document,
        "namespace.a.replication.primary-backup.backups=1",
    );
    set(&mut document, "namespace.c.replication=gossip");
    set(&mut document, "namespace.c.replication.quorum={r=1,w=2}");
    set(&mut document, "horizon=90s");

    let scenario = read(&document);
    assert_eq!(scenario.horizon.0, 90);
    assert_eq!(scenario.client[0].at, "=SUM(A1)");
    assert!(!scenario.client[0].reads);
    assert_eq!(scenario.locations.unwrap().edges.len(), 1);
    let replication = |name: &str| &scenario.namespace[name].replication;
    assert_eq!(
        replication("b c"),
        &ToyReplication::Quorum(ToyQuorum { r: 3, w: 1 })
    );
    assert_eq!(
        replication("a"),
        &ToyReplication::PrimaryBackup { backups: 1 }
    );
}

/// An inline table replaces the whole table, as in a text.
#[test]
fn an_assigned_table_replaces_the_whole_table() {
    let mut document = base();
    set(&mut document, "namespace.a={replication='gossip'}");
    let namespace = &read(&document).namespace["a"];
    assert_eq!(
        (&namespace.replication, &namespace.ttl),
        (&ToyReplication::Gossip, &None)
    );
}

#[test]
fn errors_in_assignments_are_explained() {
    assert_eq!(
        set_error("horizon.x=1"),
        r#"error: cannot set `x` below a string
 --> --set:1:9
  |
1 | horizon.x=1
  |         ^
  |
 ::: base.toml:1:11
  |
1 | horizon = "60s"
  |           ----- `horizon` is a string, not a table
"#
    );
    assert_eq!(
        set_error("client.0.at=x"),
        r"error: `client` has no element `0`
 --> --set:1:8
  |
1 | client.0.at=x
  |        ^
  |
  = help: the only element is `client.1`
"
    );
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
  = help: separate keys by dots, and quote keys with other characters than letters, digits, `-` \
and `_`
"
    );
}

#[test]
fn values_can_be_moved_to_another_key() {
    let text = "horizon = \"60s\"\n[sweep]\n\"namespace.a.replication.quorum.r\" = [1, \"x\"]\n";
    let base = document("base.toml", "namespace.a.replication.quorum.w = 1\n");
    let mut document = Document::layer(base, document("s.toml", text), CHOICES);

    let sweep = document.take("sweep").unwrap();
    assert!(document.get("sweep").is_none() && document.take("sweep").is_none());

    let entry = sweep.as_table().unwrap().iter().next().unwrap();
    let points: &[Node] = entry.node.as_array().unwrap();
    let case = |point: usize| {
        let mut case = document.clone();
        case.set_value(&entry.key, &entry.key_place, points[point].clone(), CHOICES)
            .map(|()| case)
    };

    let quorum = ToyReplication::Quorum(ToyQuorum { r: 1, w: 1 });
    assert_eq!(read(&case(0).unwrap()).namespace["a"].replication, quorum);

    let invalid_case = case(1).unwrap();
    let errors = invalid_case.deserialize::<ToyScenario>().unwrap_err();
    let expected = r#"error: expected an integer, found a string
 --> s.toml:3:42
  |
3 | "namespace.a.replication.quorum.r" = [1, "x"]
  |                                          ^^^ the value of `namespace.a.replication.quorum.r`
"#;
    assert_eq!(invalid_case.failure(errors).to_string(), expected);
    assert_eq!(
        document.deserialize_at::<u8>("namespace.a.replication.quorum.w"),
        Ok(1)
    );
}

#[test]
fn a_document_written_as_toml_has_the_same_content() {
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
    let written = document("first", text).to_toml();
    let reparsed = document("second", &written);
    assert_eq!(reparsed.to_toml(), written);

    assert_eq!(reparsed.get("b.3.c").unwrap().value, Value::Integer(-3));
    assert_eq!(reparsed.get("k.1.l.m").unwrap().value, Value::Boolean(true));
    assert_eq!(reparsed.get("n.o.p").unwrap().value, Value::Float(1e-9));
    assert_eq!(reparsed.get("\"d e\"").unwrap().as_str(), Some("\n\t\"é"));

    assert_eq!(read(&document("third", &base().to_toml())), read(&base()));
}

/// A Zipf exponent of -0.0 used to cause an endless loop. The test compares debug output, because
/// `==` ignores the sign of zero.
#[test]
fn negative_zero_is_read_as_zero() {
    let read = |zero: &str| {
        let text = format!("values = [{zero}, '{zero}/s', '{zero}Mbit/s']");
        let values: (f64, Rate, Bandwidth) = document("zero.toml", &text)
            .deserialize_at("values")
            .unwrap();
        format!("{values:?}")
    };

    for zero in ["-0.0", "-0e3", "-1e-999"] {
        assert_eq!(read(zero), read("0.0"));
    }
}
