//! Scenarios whose results are hard to lay out.

use std::fmt::Write;

use indoc::indoc;

use crate::edgelag::SMALL;

pub(super) struct Odd {
    pub(super) name: &'static str,
    pub(super) text: String,
    /// For `edgelag run`.
    pub(super) options: &'static str,
}

const EDGES: &str = r#"edges = ["FRA", "SIN"]"#;
const CACHE: &str = r#"cache.edge = { ttl = "2s" }"#;
const OUTAGE: &str =
    "timeout = '1s'\noutages = [{ replicas = ['FRA', 'IAD', 'SIN'], at = '0s', for = '1h' }]";

pub(super) fn scenarios() -> Vec<Odd> {
    let odd = |name, text, options| Odd {
        name,
        text,
        options,
    };
    let on_preset = indoc! {"
        extends = 'preset:workers-kv'
        warmup = '5s'
        horizon = '40s'
    "};
    let without_network = SMALL.replace(CACHE, "").replace("80ms", "0ms");

    vec![
        odd("no-operations", SMALL.replace("20/s", "0.000001/s"), ""),
        odd("one-city", SMALL.replace(EDGES, "edges = ['FRA']"), ""),
        odd("300-cities", many_cities(), ""),
        odd("hostile-names", hostile_names(), ""),
        odd(
            "hostile-variants",
            hostile_names() + &hostile_variants(),
            "",
        ),
        odd("endless-outage", SMALL.replace(CACHE, OUTAGE), ""),
        odd(
            "everything-fails",
            SMALL.replace(CACHE, "timeout = '1ms'"),
            "--set r=2",
        ),
        odd(
            "never-fresh",
            SMALL.replace(CACHE, "cache.edge.ttl = '1000h'"),
            "",
        ),
        odd(
            "constant-values",
            without_network,
            "--vary namespace.kv.timeout=5s,6s,7s",
        ),
        odd("60-variants", many_variants(), ""),
        odd("many-namespaces", many_namespaces(), ""),
        odd(
            "forbidden-setting",
            on_preset.to_owned(),
            "--vary edge.ttl=5s,30s,60s --require stale<50%",
        ),
        odd(
            "wide-grid",
            SMALL.to_owned(),
            "--vary ttl=1s,2s,3s,4s,6s,8s --vary keys.count=1,2,5,10,100,1000,10000 --require stale<30%",
        ),
    ]
}

fn many_cities() -> String {
    let names: Vec<String> = (0..300).map(|city| format!("city number {city}")).collect();
    let mut text = SMALL
        .replace(EDGES, &format!("edges = {names:?}"))
        .replace(r#"rtt.constant = "80ms""#, "rtt.geo.profile = 'backbone'")
        .replace("20/s", "2/s");

    for (city, name) in (0..).zip(&names) {
        let latitude = city % 120 - 60;
        let longitude = city - 150;
        let place = format!("latitude = {latitude}\nlongitude = {longitude}");
        writeln!(text, "[locations.own.{name:?}]\n{place}").unwrap();
    }
    text
}

/// Markup, a formula, right-to-left and wide letters, and a long word, as TOML strings.
fn hostile() -> [String; 6] {
    [
        "<script>alert(1)</script>",
        r#"=HYPERLINK("http://example.org","x")"#,
        "שלום עולם",
        "🦊 & <b> 東京東京東京東京東京東京",
        "<img src=x onerror=alert(1)>",
        &"W".repeat(60),
    ]
    .map(|name| serde_json::to_string(name).expect("text is JSON"))
}

fn hostile_names() -> String {
    let names = hostile();
    let mut text = format!(
        "# Question: is {} harmless?\n",
        "<script>x()</script>".repeat(40)
    );
    writeln!(text, "title = '{}'", "<b>W".repeat(40)).unwrap();
    text += &SMALL
        .replace(EDGES, &format!("edges = [{}]", names.join(", ")))
        .replace(r#"rtt.constant = "80ms""#, "rtt.geo.profile = 'backbone'");

    for (position, name) in names.iter().enumerate() {
        let longitude = 30 * position;
        writeln!(
            text,
            "[locations.own.{name}]\nlatitude = 45\nlongitude = {longitude}"
        )
        .unwrap();
    }
    text
}

fn hostile_variants() -> String {
    let mut text = String::new();
    for (seconds, name) in (1..).zip(hostile()) {
        writeln!(
            text,
            "[variant.{name}]\nnamespace.kv.cache.edge.ttl = '{seconds}s'"
        )
        .unwrap();
    }
    text
}

fn many_variants() -> String {
    let mut text = SMALL.to_owned();
    for number in 1..=60 {
        let ttl = format!("namespace.kv.cache.edge.ttl = '{}ms'", 100 * number);
        let rtt = format!("network.rtt.constant = '{}ms'", 10 + number * 37 % 200);
        writeln!(text, "[variant.variant-{number}]\n{ttl}\n{rtt}").unwrap();
    }
    text
}

fn many_namespaces() -> String {
    let (_, store_and_users) = SMALL
        .split_once("[namespace.kv]")
        .expect("it has that table");
    let mut text = SMALL.to_owned();
    for number in 1..12 {
        let name = format!("store-{number}");
        let tables = store_and_users
            .replace("\"kv\"", &format!("{name:?}"))
            .replace("client.users", &format!("client.{name}"))
            .replace("\"2s\"", &format!("'{number}s'"));
        write!(text, "[namespace.{name}]{tables}").unwrap();
    }

    text
}
