//! The report page: generated from `run.json`, with the terminal's summary, and
//! without external resources.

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

use crate::edgelag::Folder;

fn small() -> Folder {
    let folder = Folder::with_small();
    folder
        .edgelag("run --quiet --out out small.toml")
        .run()
        .exits(0);
    folder
}

/// All texts between `open` and `close`.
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

/// The text of a page, without its markup and with ordinary spaces.
pub(crate) fn words(page: &str) -> String {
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
fn the_page_is_a_function_of_the_other_files() {
    let folder = small();
    let written = folder.results("out");
    std::fs::remove_file(folder.at("out/report.html")).unwrap();
    folder.edgelag("report out").run().exits(0).says_nothing();
    assert!(
        folder.results("out") == written,
        "made again, it has other bytes"
    );

    folder.edgelag("report out").run().exits(0);
    assert!(
        folder.results("out") == written,
        "made over itself, it has other bytes"
    );
}

#[test]
fn the_page_needs_only_the_manifest() {
    let folder = small();
    let alone = Folder::empty().file("run.json", folder.bytes("out/run.json"));
    alone.edgelag("report .").run().exits(0);
    assert!(alone.bytes("report.html") == folder.bytes("out/report.html"));
}

#[test]
fn a_comparison_has_a_page() {
    let folder = small().file("other.toml", SMALL.replace("r = 1", "r = 2"));
    folder
        .edgelag("run --quiet --out both small.toml other.toml")
        .run()
        .exits(0);
    let written = folder.bytes("both/report.html");
    folder.edgelag("report both").run().exits(0);
    assert!(folder.bytes("both/report.html") == written);
    let page = folder.text("both/report.html");
    assert!(words(&page).contains("Read latency"));
    assert!(page.contains("edgelag run small.toml other.toml --seed 7 --trials 4"));
}

/// The reader of a page has no terminal, and finds the other cases in a fold.
#[test]
fn two_settings_have_a_fold_with_all_cases() {
    let folder = Folder::with_small();
    let command = "run small.toml -q -o out --vary ttl=1s,2s,4s,8s --vary r=1,2,3 --require \
                   staleness.max<3s --minimize origin_requests";
    folder.edgelag(command).run().exits(0);
    let page = folder.text("out/report.html");

    assert!(!words(&page).contains("-v "));
    let fold = between(&page, r#"id="all-metrics""#, "</table>")[0];
    assert_eq!(fold.matches(r#"scope="row""#).count(), 4 * 3);
}

#[test]
#[ignore = "slow"]
fn a_preset_lends_its_assumptions_but_not_its_question() {
    let own = indoc! {"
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

    let folder = Folder::with_small()
        .file("bare.toml", "extends = 'cards/etcd.toml'\n")
        .file("app.toml", WORKLOAD)
        .file("own.toml", own)
        .file("variants.toml", variants);

    for (scenario, has_question) in [
        ("cards/etcd.toml", true),
        ("bare.toml", true),
        ("own.toml", true),
        ("variants.toml", false),
        ("app.toml --on etcd", false),
    ] {
        let command = format!("run {scenario} -q -o out --trials 2");
        folder.edgelag(&command).run().exits(0);

        let page = folder.text("out/report.html");
        assert_eq!(
            page.contains(r#"class="question""#),
            has_question,
            "{scenario}"
        );
        assert!(words(&page).contains("unpublished values"), "{scenario}");
    }
}

#[test]
fn only_the_preset_of_the_store_lends_its_assumptions_and_those_of_its_bases() {
    let folder = Folder::empty();
    let command = "run preset:zookeeper --on etcd-serializable -q -o out --trials 2";
    folder.edgelag(command).run().exits(0);

    let manifest = folder.json("out/run.json");
    let setup = manifest["summary"]["setup"].as_array().unwrap();
    let fact = setup.iter().find(|it| it["label"] == "Assumed").unwrap();
    assert!(
        fact["text"]
            .as_str()
            .unwrap()
            .contains("presets etcd-serializable")
    );
}

#[test]
#[ignore = "slow"]
fn the_page_joins_the_blocks_of_the_terminal() {
    let scenario =
        "require = ['read.p50 < 9s', 'read.p99 < 9s', 'write.p50 < 9s', 'write.p99 < 9s', \
            'error_rate < 0.1%', 'utilization < 85%']
        namespace.kv = { keys = 1000, replicas = ['IAD'], concurrency = 4, service = '2ms' }
        client.app = { at = 'ORD', reads = '500/s', writes = '50/s' }";
    let folder = Folder::empty().file("s.toml", scenario);
    let run = folder.edgelag("run s.toml -o out --trials 2 --vary concurrency=2,4");
    let text = run.run().stdout();
    assert!(text.matches("\n─").count() > 1, "{text}");

    let page = folder.text("out/report.html");
    let section = between(&page, r#"id="table""#, "</details>")[0];
    assert_eq!(section.matches("<table").count(), 1);
    assert!(section.contains("Read errors") && section.contains("Utilization"));
}

#[test]
fn the_page_links_to_the_files_of_its_charts() {
    let folder = small();
    let page = folder.text("out/report.html");
    let links = between(&page, "<a href=\"", "\">");

    assert!(links.contains(&"map.svg"), "{links:?}");
    assert!(
        links
            .iter()
            .all(|file| folder.at("out").join(file).exists())
    );
}

/// Appends `markup` to every text of a manifest, except those that name a variant of an enum.
fn forge(value: &mut Value, markup: &str) {
    match value {
        Value::String(text) => text.push_str(markup),
        Value::Array(items) => {
            for item in items {
                forge(item, markup);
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
                    forge(field, markup);
                }
            }
        }
        _ => {}
    }
}

#[test]
#[ignore = "slow"]
fn a_forged_manifest_puts_no_markup_into_the_page() {
    let markup = "\"' forged=\"1\"></title></text></svg><script>x()</script><svg onload=x()><!--";
    let folder = Folder::with_small().file("other.toml", SMALL.replace("\"2s\" }", "\"8s\" }"));
    for options in [
        "",
        "other.toml",
        "--vary ttl=1s,2s,4s",
        "--vary ttl=1s,8s --vary r=1,2,3 --require staleness.max<3s --minimize read.p99",
        "--set fault.outage={what.replica-down.at=['FRA','SIN'],start='8s',for='5s'}",
    ] {
        let command = format!("run -q -o out small.toml {options}");
        folder.edgelag(command.trim_end()).run().exits(0);
        let mut manifest = folder.json("out/run.json");
        manifest["warnings"] = serde_json::json!(["`code` and words"]);
        manifest["parts"] = serde_json::json!([{
            "title": "", "lines": [""], "table": [["", ""], ["", ""]],
            "chart": manifest["illustrations"]["charts"][0],
        }]);
        forge(&mut manifest, markup);

        let content = PageContent::read(manifest.to_string().as_bytes()).unwrap();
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

/// The content security policy allows only the page's own style, and no requests.
#[test]
fn the_page_allows_no_external_content() {
    let page = small().text("out/report.html");
    let [style] = between(&page, "<style>", "</style>")[..] else {
        panic!("there is one style")
    };
    let hash = BASE64_STANDARD.encode(Sha256::digest(style.as_bytes()));
    let policy = format!(
        "default-src 'none'; style-src 'sha256-{hash}'; img-src data:; base-uri 'none'; \
         form-action 'none'"
    );
    let [written] = between(&page, r#"Content-Security-Policy" content=""#, "\"")[..] else {
        panic!("there is one policy")
    };

    assert_eq!(written, policy);
    // Base64 can spell `http`, but has no colon.
    assert!(!page.contains("http:") && !page.contains("https:"));

    for loads in ["<script", "@import", "url(", " style=\"", " onclick=\""] {
        assert!(!page.contains(loads), "{loads}");
    }
}

#[test]
fn names_on_the_page_are_escaped() {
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
    let folder = Folder::empty().file("a&b.toml", text);
    folder
        .edgelag("run --quiet --out out a&b.toml")
        .run()
        .exits(0);

    let page = folder.text("out/report.html");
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

/// Size limit for 344 locations and all tables of a typical run.
#[test]
#[ignore = "slow"]
fn the_page_stays_below_its_size_limit() {
    let folder = Folder::empty();
    let run = folder
        .edgelag("run --quiet --trials 2 --out out")
        .arg(root().join("scenarios/global-kv.toml"));
    run.set("warmup=10s").set("duration=40s").run().exits(0);
    assert!(folder.text("out/run.json").contains("\"locations\": 344"));
    assert!(words(&folder.text("out/report.html")).contains("from 344 locations"));
    let size = folder.bytes("out/report.html").len();
    assert!(size < 500_000, "{size} bytes");
}

#[test]
fn folders_without_results_are_refused() {
    let folder = small().file("plain.txt", "");
    folder
        .edgelag("report nowhere")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: nowhere is not an edgelag results folder: it is not a folder
  = help: use a folder written by `edgelag run`, by default in results/

"#]]);
    assert!(!folder.at("nowhere").exists(), "looking makes no folder");

    let mut messages = Transcript::default();
    for manifest in [
        "[]",
        r#"{ "name": "x", "files": [] }"#,
        r#"{ "edgelag": "0.1.0" }"#,
    ] {
        std::fs::write(folder.at("out/run.json"), manifest).unwrap();
        folder
            .edgelag("report out")
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, manifest);
    }

    messages.assert_eq(stored("report/page/folders_without_results_are_refused"));
}
