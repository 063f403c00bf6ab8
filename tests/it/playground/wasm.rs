//! The engine for browsers gives the same bytes as the native one.

use std::io::Write;
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use super::{ask, request_to_explain};
use crate::repository::root;

/// Answers each line of the standard input with a line.
const SCRIPT: &str = r#"
const { readFileSync, writeSync } = require("node:fs");
const engine = readFileSync("target/wasm/engine.wasm");
WebAssembly.instantiate(engine, {}).then(({ instance }) => {
  const { memory, input, answer, output } = instance.exports;
  for (const line of readFileSync(0, "utf8").trim().split("\n")) {
    const request = Buffer.from(line);
    const place = input(request.length);
    new Uint8Array(memory.buffer, place, request.length).set(request);
    const length = answer();
    const bytes = Buffer.from(new Uint8Array(memory.buffer, output(), length));
    for (let at = 0; at < length; ) at += writeSync(1, bytes, at);
    writeSync(1, "\n");
  }
});
"#;

/// The answers of the engine for browsers, run by Node.js.
fn ask_wasm(requests: &[Value]) -> Vec<Value> {
    let mut node = Command::new("node");
    node.args(["-e", SCRIPT]).current_dir(root());
    let child = node.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
    let mut child = child.expect("this test needs Node.js");
    let lines: String = requests
        .iter()
        .map(|request| format!("{request}\n"))
        .collect();
    child
        .stdin
        .take()
        .expect("it is a pipe")
        .write_all(lines.as_bytes())
        .expect("Node.js reads");
    let output = child.wait_with_output().expect("Node.js ends");
    let answers = String::from_utf8(output.stdout).expect("answers are UTF-8");
    answers
        .lines()
        .map(|line| serde_json::from_str(line).expect("answers are JSON"))
        .collect()
}

/// Tables and charts of scenarios with quorums, caches, faults, variants and different clients. The
/// last digits of `exp` may differ between the platforms, but draws are rounded to nanoseconds,
/// which nearly always hides that. The engine gets no imports, so it fails if it needs any.
#[test]
#[ignore = "needs Node.js and the engine of tools/wasm/build.sh"]
fn before_release_the_engine_for_browsers_gives_the_same_results() {
    let run = |name: &str, text: &str, trials: u32| {
        let files = ["summary.csv", "latency.csv", "report.html"];
        json!({ "request": "run", "name": name, "text": text, "trials": trials, "files": files })
    };
    let of_text = |request: &str| json!({ "request": request, "name": "quickstart", "text": include_str!("../../../scenarios/quickstart.toml") });
    let requests = [
        of_text("check"),
        of_text("record"),
        request_to_explain(),
        run(
            "quickstart",
            include_str!("../../../scenarios/quickstart.toml"),
            2,
        ),
        run(
            "user-preferences",
            include_str!("../../../scenarios/user-preferences.toml"),
            1,
        ),
        run(
            "quorum-n-r-w",
            include_str!("../../../scenarios/quorum-n-r-w.toml"),
            1,
        ),
        run(
            "partition",
            include_str!("../../../scenarios/partition.toml"),
            1,
        ),
        run(
            "edge-cache-ttl",
            include_str!("../../../scenarios/edge-cache-ttl.toml"),
            1,
        ),
        run(
            "policies-side-by-side",
            include_str!("../../../scenarios/policies-side-by-side.toml"),
            1,
        ),
        run(
            "two-namespaces",
            include_str!("../../../scenarios/two-namespaces.toml"),
            1,
        ),
    ];
    let answers = ask_wasm(&requests);
    assert_eq!(answers.len(), requests.len());
    for (request, answer) in requests.iter().zip(&answers) {
        assert!(
            answer["failure"].is_null(),
            "{}: {}",
            request["name"],
            answer["failure"]
        );
        let native = ask(request);
        for (name, file) in native["files"].as_object().into_iter().flatten() {
            let is_same = answer["files"][name] == *file;
            assert!(is_same, "{}: {name} differs", request["name"]);
        }
        for (field, value) in native.as_object().into_iter().flatten() {
            assert_eq!(answer[field], *value, "{field} of {}", request["request"]);
        }
        assert!(*answer == native, "{} differs", request["request"]);
    }
}
