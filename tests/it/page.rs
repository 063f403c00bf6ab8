//! The report page: generated from `run.json` and the charts, with the answer of the terminal, and
//! without external resources.

use base64::prelude::{BASE64_STANDARD, Engine};
use sha2::{Digest, Sha256};
use snapbox::str;

use super::edgelag::{Folder, SMALL};
use crate::repository::root;
use crate::snapshot::{Transcript, stored};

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

fn cells(csv: &[u8]) -> Vec<csv::StringRecord> {
    let mut reader = csv::ReaderBuilder::new()
        .has_headers(false)
        .from_reader(csv);
    reader
        .records()
        .map(|row| row.expect("it is a table"))
        .collect()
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
    assert!(page.contains("Differences between variants"));
    assert!(page.contains("edgelag run small.toml other.toml --seed 7 --trials 4"));
}

/// Only the second system has a cache, so it is alone in the panel of hits. It keeps its colour,
/// orange, in this panel as in those of stale reads and latency. The pointer shows its name with
/// values.
#[test]
fn a_system_has_one_colour_and_shows_values_at_the_pointer() {
    let plain = SMALL.replace("cache.edge = { ttl = \"2s\" }", "");
    let folder = Folder::with_small().file("plain.toml", plain);
    folder
        .edgelag("run plain.toml small.toml -q -o both")
        .run()
        .exits(0);
    let timeline = folder.text("both/timeline.svg");
    let elements: Vec<&str> = timeline.lines().collect();
    let is_orange = |line: &str| line.starts_with("<polyline") && line.contains("#D55E00");
    // The dashes of a line follow each other.
    let lines = elements
        .chunk_by(|a, b| is_orange(a) && is_orange(b))
        .filter(|dashes| is_orange(dashes[0]));
    assert_eq!(lines.count(), 3 + 1, "three panels and the legend");
    assert!(folder.text("both/report.html").contains("<title>small: "));
}

/// The content security policy allows only the page's own style and script, and no requests.
#[test]
fn the_page_allows_no_external_content() {
    let page = small().text("out/report.html");
    let hash = |text: &str| {
        format!(
            "'sha256-{}'",
            BASE64_STANDARD.encode(Sha256::digest(text.as_bytes()))
        )
    };
    let [script] = between(&page, "<script>", "</script>")[..] else {
        panic!("there is one script")
    };
    assert!(
        !script.contains("createElement") && !script.contains("innerHTML"),
        "it draws nothing"
    );
    let [style] = between(&page, "<style>", "</style>")[..] else {
        panic!("there is one style")
    };
    let policy = format!(
        "default-src 'none'; style-src {}; script-src {}; img-src data:; base-uri 'none'; \
         form-action 'none'",
        hash(style),
        hash(script)
    );
    let [written] = between(&page, "Content-Security-Policy\" content=\"", "\"")[..] else {
        panic!("there is one policy")
    };
    assert_eq!(written, policy);
    let links = page
        .match_indices("http")
        .filter(|(at, _)| !page[*at..].starts_with("http-equiv"));
    assert_eq!(links.count(), 0);
    for loads in [
        "@import",
        "url(",
        "fetch(",
        "XMLHttpRequest",
        "WebSocket",
        "import(",
        " style=\"",
        " onclick=\"",
    ] {
        assert!(!page.contains(loads), "{loads}");
    }
}

#[test]
fn names_on_the_page_are_escaped() {
    let title = "</title><script>alert(1)</script>";
    let hostile = SMALL.replace(
        "edges = [\"FRA\", \"SIN\"]",
        "edges = [\"FRA\", \"<img src=x onerror=alert(1)>\"]",
    );
    let hostile = hostile.replace(
        "[network]",
        "[locations.own]\n\"<img src=x onerror=alert(1)>\" = { latitude = 1, longitude = 2 }\n\
         [network]",
    );
    let hostile = hostile.replace("namespace.kv", "namespace.\"=HYPERLINK('<b>')\"");
    let hostile = hostile.replace("namespace = \"kv\"", "namespace = \"=HYPERLINK('<b>')\"");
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
fn the_page_stays_below_its_size_limit() {
    let folder = Folder::empty();
    let run = folder
        .edgelag("run --quiet --trials 2 --out out")
        .arg(root().join("scenarios/global-kv.toml"));
    run.set("warmup=10s").set("horizon=40s").run().exits(0);
    assert_eq!(cells(&folder.bytes("out/locations.csv")).len(), 1 + 344);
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
error: nowhere is not a results folder of edgelag: it is not a folder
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
    messages.assert_eq(stored("page/folders_without_results_are_refused"));
}

/// A dark ring marks the replicas, and one such dot is in the legend. An upper cache holds no copy
/// of the data.
#[test]
fn the_map_marks_replicas_only() {
    let upper = "cache.edge = { ttl = \"2s\" }\ncache.upper = { at = [\"NRT\"], ttl = \"2s\" }";
    let scenario = SMALL.replace("cache.edge = { ttl = \"2s\" }", upper);
    assert!(scenario.contains("NRT"), "{SMALL}");
    let folder = Folder::empty().file("s.toml", scenario);
    folder.edgelag("run s.toml -q -o out").run().exits(0);
    let map = folder.text("out/map.svg");
    let dark = map
        .lines()
        .filter(|line| line.starts_with("<circle") && line.contains("#1F2328"));
    assert_eq!(dark.count(), 1 + 3);
}
