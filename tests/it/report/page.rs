//! Tests the HTML report, which must be reproducible from `run.json`, include the terminal summary,
//! and load no external resources.

use base64::prelude::{BASE64_STANDARD, Engine};
use indoc::indoc;
use serde_json::Value;
use sha2::{Digest, Sha256};
use snapbox::str;

use edgelag_report::PageContent;
use edgelag_test_support::fixtures::workloads::WORKLOAD;
use edgelag_test_support::repository::root;
use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, stored};

use crate::edgelag::TestDir;

fn run_small() -> TestDir {
    let dir = TestDir::with_small();
    dir.edgelag("run --quiet --out out small.toml")
        .run()
        .exits(0);
    dir
}

/// Returns every substring delimited by `open` and `close`.
fn between<'t>(text: &'t str, open: &str, close: &str) -> Vec<&'t str> {
    let parts = text.split(open).skip(1);
    parts
        .map(|part| {
            part.split(close)
                .next()
                .expect("split gives at least one part")
        })
        .collect()
}

/// Extracts the page's body text by stripping tags, decoding entities, and replacing non-breaking
/// spaces.
pub(crate) fn plain_text(page: &str) -> String {
    let (_, body) = page.split_once("<body>").expect("a page has a body");
    between(body, ">", "<")
        .concat()
        .replace('\u{a0}', " ")
        .replace('\u{ad}', "")
        .replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&quot;", "\"")
        .replace("&amp;", "&")
}

#[test]
fn regenerated_page_is_byte_identical() {
    let dir = run_small();
    let original = dir.results("out");
    std::fs::remove_file(dir.join("out/report.html")).unwrap();
    dir.edgelag("report out").run().exits(0).no_stderr();
    assert!(
        dir.results("out") == original,
        "made again, it has other bytes"
    );

    dir.edgelag("report out").run().exits(0);
    assert!(
        dir.results("out") == original,
        "made over itself, it has other bytes"
    );
}

#[test]
fn page_needs_only_manifest() {
    let dir = run_small();
    let manifest_only = TestDir::empty().file("run.json", dir.bytes("out/run.json"));
    manifest_only.edgelag("report .").run().exits(0);
    assert!(manifest_only.bytes("report.html") == dir.bytes("out/report.html"));
}

#[test]
fn comparison_generates_page() {
    let dir = run_small().file("other.toml", SMALL.replace("r = 1", "r = 2"));
    dir.edgelag("run --quiet --out both small.toml other.toml")
        .run()
        .exits(0);
    let original = dir.bytes("both/report.html");
    dir.edgelag("report both").run().exits(0);
    assert!(dir.bytes("both/report.html") == original);
    let page = dir.text("both/report.html");
    assert!(plain_text(&page).contains("Read latency"));
    assert!(page.contains("edgelag run small.toml other.toml --seed 7 --trials 4"));
}

/// Someone viewing the report can't rerun with `-v`, so the page lists every case in a collapsible
/// section.
#[test]
fn two_way_sweep_lists_all_cases() {
    let dir = TestDir::with_small();
    let command = "run small.toml -q -o out --vary ttl=1s,2s,4s,8s --vary r=1,2,3 --require \
                   staleness.max<3s --minimize origin_requests";
    dir.edgelag(command).run().exits(0);
    let page = dir.text("out/report.html");

    assert!(!plain_text(&page).contains("-v "));
    let section = between(&page, r#"id="all-metrics""#, "</details>")[0];
    assert_eq!(section.matches(", R=").count(), 4 * 3);
}

#[test]
#[ignore = "slow"]
fn preset_contributes_assumptions_but_not_question() {
    let custom_scenario = indoc! {"
        # Question: is it mine?
        title = 'Mine'
        extends = 'bare.toml'
    "};
    let variants = WORKLOAD.to_owned()
        + indoc! {"

            [variant.a]
            system = 'etcd'
            [variant.b]
            system = 'zookeeper'
        "};

    let dir = TestDir::with_small()
        .file("bare.toml", "extends = 'cards/etcd.toml'\n")
        .file("app.toml", WORKLOAD)
        .file("own.toml", custom_scenario)
        .file("variants.toml", variants);

    for (scenario, has_question) in [
        ("cards/etcd.toml", true),
        ("bare.toml", true),
        ("own.toml", true),
        ("variants.toml", false),
        ("app.toml --on etcd", false),
    ] {
        let command = format!("run {scenario} -q -o out --trials 2");
        dir.edgelag(&command).run().exits(0);

        let page = dir.text("out/report.html");
        assert_eq!(
            page.contains(r#"class="question""#),
            has_question,
            "{scenario}"
        );
        assert!(
            plain_text(&page).contains("unpublished values"),
            "{scenario}"
        );
    }
}

#[test]
fn assumptions_come_only_from_store_preset_and_its_bases() {
    let dir = TestDir::empty();
    let command = "run preset:zookeeper --on etcd-serializable -q -o out --trials 2";
    dir.edgelag(command).run().exits(0);

    let manifest = dir.json("out/run.json");
    let setup = manifest["summary"]["setup"].as_array().unwrap();
    let fact = setup
        .iter()
        .find(|fact| fact["label"] == "Assumed")
        .unwrap();
    assert!(
        fact["text"]
            .as_str()
            .unwrap()
            .contains("presets etcd-serializable")
    );
}

#[test]
fn page_links_to_chart_files() {
    let dir = run_small();
    let page = dir.text("out/report.html");
    let links = between(&page, "<a href=\"", "\">");

    assert!(links.contains(&"map.svg"), "{links:?}");
    assert!(links.iter().all(|file| dir.join("out").join(file).exists()));
}

/// Appends `markup` to every string in a manifest. Skips enum variant names so that the manifest
/// still parses.
fn inject_markup(value: &mut Value, markup: &str) {
    match value {
        Value::String(text) => text.push_str(markup),
        Value::Array(items) => {
            for item in items {
                inject_markup(item, markup);
            }
        }
        Value::Object(fields) => {
            for (key, field) in fields {
                let is_enum = [
                    "mark",
                    "tone",
                    "quantity",
                    "components",
                    "kind",
                    "lead",
                    "x",
                    "y",
                ]
                .contains(&key.as_str());
                if !is_enum || field.is_object() {
                    inject_markup(field, markup);
                }
            }
        }
        _ => {}
    }
}

#[test]
#[ignore = "slow"]
fn malicious_manifest_cannot_inject_markup() {
    let markup = "\"' forged=\"1\"></title></text></svg><script>x()</script><svg onload=x()><!--";
    let dir = TestDir::with_small().file("other.toml", SMALL.replace("\"2s\" }", "\"8s\" }"));
    for options in [
        "",
        "other.toml",
        "--vary ttl=1s,2s,4s",
        "--vary ttl=1s,8s --vary r=1,2,3 --require staleness.max<3s --minimize read.p99",
        "--set fault.outage={what.replica-down.at=['FRA','SIN'],start='8s',for='5s'}",
    ] {
        let command = format!("run -q -o out small.toml {options}");
        dir.edgelag(command.trim_end()).run().exits(0);
        let mut manifest = dir.json("out/run.json");
        manifest["warnings"] = serde_json::json!(["`code` and words"]);
        manifest["parts"] = serde_json::json!([{
            "title": "", "lines": [""], "table": [["", ""], ["", ""]],
            "chart": manifest["illustrations"]["charts"][0],
        }]);
        inject_markup(&mut manifest, markup);

        let content = PageContent::parse(manifest.to_string().as_bytes()).unwrap();
        let page = String::from_utf8(content.to_html()).unwrap();
        assert!(page.contains("&lt;script&gt;"), "{options}");

        for raw in [
            "<script",
            "<svg onload",
            "<!--",
            "forged=\"",
            "</text></svg><",
        ] {
            assert!(!page.contains(raw), "{options}: {raw}");
        }
        assert_eq!(between(&page, "<a href=\"", "\""), ["run.json"]);
    }
}

/// The Content Security Policy must block network requests and allow only the inline stylesheet and
/// `data:` images.
#[test]
fn page_blocks_external_content() {
    let page = run_small().text("out/report.html");
    let [style] = between(&page, "<style>", "</style>")[..] else {
        panic!("there is one style")
    };
    let hash = BASE64_STANDARD.encode(Sha256::digest(style.as_bytes()));
    let policy = format!(
        "default-src 'none'; style-src 'sha256-{hash}'; img-src data:; base-uri 'none'; \
         form-action 'none'"
    );
    let [actual] = between(&page, r#"Content-Security-Policy" content=""#, "\"")[..] else {
        panic!("there is one policy")
    };

    assert_eq!(actual, policy);
    // Match on the colon too, since Base64 data can happen to contain `http`.
    assert!(!page.contains("http:") && !page.contains("https:"));

    for pattern in ["<script", "@import", "url(", " style=\"", " onclick=\""] {
        assert!(!page.contains(pattern), "{pattern}");
    }
}

#[test]
fn page_escapes_names() {
    let title = "</title><script>alert(1)</script>";
    let hostile = SMALL.replace(
        r#"edges = ["FRA", "SIN"]"#,
        r#"edges = ["FRA", "<img src=x onerror=alert(1)>"]"#,
    );
    let hostile = hostile.replace(
        "[network]",
        indoc! {r#"
            [locations.own]
            "<img src=x onerror=alert(1)>" = { latitude = 1, longitude = 2 }
            [network]"#},
    );

    let hostile = hostile.replace("namespace.kv", r#"namespace."=HYPERLINK('<b>')""#);
    let hostile = hostile.replace(r#"namespace = "kv""#, r#"namespace = "=HYPERLINK('<b>')""#);
    let text = format!(
        "# Question: why </script><script>alert(2)</script>?\ntitle = \"{title}\"\n{hostile}"
    );
    let dir = TestDir::empty().file("a&b.toml", text);
    dir.edgelag("run --quiet --out out a&b.toml").run().exits(0);

    let page = dir.text("out/report.html");
    for raw in [
        "<script>alert",
        "</script><script>alert",
        "<img src=x",
        "HYPERLINK('<b>')",
    ] {
        assert!(!page.contains(raw), "{raw}");
    }

    assert!(
        page.contains("&lt;/title&gt;&lt;script&gt;alert(1)&lt;/script&gt;"),
        "it is shown as it is"
    );
    assert!(
        page.contains("=HYPERLINK('&lt;b&gt;')"),
        "without the mark that CSV needs"
    );
}

/// The page must stay under 500 kB for a typical run with 344 locations and a full set of tables.
#[test]
#[ignore = "slow"]
fn page_stays_under_size_limit() {
    let dir = TestDir::empty();
    let run = dir
        .edgelag("run --quiet --trials 2 --out out")
        .arg(root().join("scenarios/global-kv.toml"));
    run.set("warmup=10s").set("duration=40s").run().exits(0);
    assert!(dir.text("out/run.json").contains("\"locations\": 344"));
    assert!(plain_text(&dir.text("out/report.html")).contains("from 344 locations"));
    let size = dir.bytes("out/report.html").len();
    assert!(size < 500_000, "{size} bytes");
}

#[test]
fn rejects_directories_without_results() {
    let dir = run_small().file("plain.txt", "");
    dir.edgelag("report nowhere")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: nowhere is not an edgelag results folder: it is not a folder
  = help: use a folder written by `edgelag run`, by default in results/

"#]]);
    assert!(!dir.join("nowhere").exists(), "looking makes no folder");

    let mut messages = Transcript::default();
    for manifest in [
        "[]",
        r#"{ "name": "x", "files": [] }"#,
        r#"{ "edgelag": "0.1.0" }"#,
    ] {
        std::fs::write(dir.join("out/run.json"), manifest).unwrap();
        dir.edgelag("report out")
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, manifest);
    }

    messages.assert_eq(stored("report/page/folders_without_results_are_refused"));
}
