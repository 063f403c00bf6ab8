//! Tests how traces interact with `extends`, variants, and sweeps.

use std::io::Cursor;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use indoc::{formatdoc, indoc};
use snapbox::str;

use edgelag_base::SourceFile;
use edgelag_model::case::Case;
use edgelag_scenario::{self as scenario, Scenario};
use edgelag_test_support::fixtures::traces::{NAMESPACE, TWO_ROWS};
use edgelag_test_support::snapshot::assert_text;

const ARRIVALS: &str = indoc! {r#"
    [client.users]
    at = ["FRA", "SIN"]
    per_location = true
    namespace = "kv"
    arrivals.poisson = "7/s"
    mix = { read = 0.9, write = 0.1 }
    day.sine = { peak = "20h", night = 0.2 }
"#};
const TRACE_SETTING: &str = "trace = { file = \"t.csv\", start = \"0\" }\n";

fn load(text: &str, base: &str) -> Result<Scenario, String> {
    let files = |name: &str| match name {
        "t.csv" => Ok(TWO_ROWS.into()),
        _ => Ok(base.into()),
    };
    scenario::load("case", text.as_bytes(), &[], &files).map_err(|failure| failure.to_string())
}

fn trace_scenario() -> String {
    formatdoc! {r#"
        {NAMESPACE}[client.users]
        at = ["FRA", "SIN"]
        namespace = "kv"
        {TRACE_SETTING}"#}
}

fn has_trace(case: &Case) -> bool {
    case.client_groups[0].trace.is_some()
}

/// A trace overrides inherited `arrivals`, `mix`, and `day` settings, and `arrivals` overrides an
/// inherited trace. Setting both `trace` and `arrivals` in the same table is an error.
#[test]
fn trace_overrides_inherited_arrivals() {
    let base = format!("{NAMESPACE}{ARRIVALS}");
    let overlay = format!("extends = \"base.toml\"\nclient.users.{TRACE_SETTING}");
    assert!(has_trace(&load(&overlay, &base).unwrap().cases[0]));

    let variant = formatdoc! {"
        {base}[variant.as-it-is]
        [variant.recorded.client.users]
        {TRACE_SETTING}"};
    let variants = load(&variant, "").expect("it is right").cases;
    assert!(variants.iter().any(has_trace));

    let base = trace_scenario();
    let overlay = "extends = \"base.toml\"\nclient.users.arrivals.poisson = \"7/s\"\n";
    assert!(!has_trace(&load(overlay, &base).unwrap().cases[0]));

    let both = formatdoc! {r#"
        extends = "base.toml"
        client.users.arrivals.poisson = "7/s"
        client.users.{TRACE_SETTING}"#};
    let failure = load(&both, &base).expect_err("it is wrong");
    assert_text(
        &failure,
        str![[r#"
error: `arrivals` and `trace` cannot be combined: a trace sets the times of operations
 --> case:2:14
  |
2 | client.users.arrivals.poisson = "7/s"
  |              ^^^^^^^^
  |
  = help: remove one of them

"#]],
    );
}

/// Sweep points share one parsed trace unless the swept setting changes which rows are replayed, as
/// `duration` does. Sweeping two durations opens the file four times, because the loader resolves
/// each case a second time to give all cases the same default warm-up and duration.
#[test]
fn sweep_reads_trace_once() {
    let text = trace_scenario();
    let open_count = Arc::new(AtomicUsize::new(0));
    let files = |_: &str| {
        let open_count = open_count.clone();
        Ok(SourceFile::new(move || {
            open_count.fetch_add(1, Ordering::Relaxed);
            Ok(Box::new(Cursor::new(
                "time,location,key\n1,FRA,a\n60,SIN,b\n",
            )))
        }))
    };

    for (sweep, expected_opens, rows) in [
        (
            "'network.rtt.constant' = ['1ms', '2ms', '3ms']",
            1,
            vec![2, 2, 2],
        ),
        ("duration = ['50s', '100s']", 4, vec![1, 2]),
    ] {
        let text = format!("{text}[sweep]\n{sweep}\n");
        let cases = scenario::load("case", text.as_bytes(), &[], &files)
            .expect("it is right")
            .cases;
        assert_eq!(open_count.swap(0, Ordering::Relaxed), expected_opens);

        assert_eq!(cases.len(), rows.len());
        for (case, rows) in cases.iter().zip(rows) {
            let trace = case.client_groups[0]
                .trace
                .as_ref()
                .expect("it is replayed");
            assert_eq!(trace.counts.rows, rows);
            assert_eq!(trace.keys.count() as u64, rows, "each row has its own key");
        }
    }
}
