//! The engine for browsers gives the same bytes as the native one.

use std::io::Write;
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use edgelag_test_support::repository::root;

use super::{QUICKSTART, ask, request_to_explain};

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

/// The responses of the browser engine, run by Node.js.
fn ask_wasm(requests: &[Value]) -> Vec<Value> {
    let mut node = Command::new("node")
        .args(["-e", SCRIPT])
        .current_dir(root())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("this test needs Node.js");

    let mut input = node.stdin.take().expect("it is a pipe");
    for request in requests {
        writeln!(input, "{request}").expect("Node.js reads");
    }
    drop(input);

    let output = node.wait_with_output().expect("Node.js ends");
    let answers = String::from_utf8(output.stdout).expect("answers are UTF-8");
    answers
        .lines()
        .map(|line| serde_json::from_str(line).expect("answers are JSON"))
        .collect()
}

fn request_to_run(name: &str, trials: u32) -> Value {
    let text = std::fs::read_to_string(root().join(format!("scenarios/{name}.toml"))).unwrap();
    let files = ["summary.csv", "latency.csv", "report.html"];
    json!({ "request": "run", "name": name, "text": text, "trials": trials, "files": files })
}

/// Tables and charts of scenarios with quorums, caches, faults, variants and different clients. The
/// last digits of `exp` may differ between the platforms, but draws are rounded to nanoseconds,
/// which nearly always hides that. The engine gets no imports, so it fails if it needs any.
#[test]
#[ignore = "needs Node.js and the engine of tools/wasm/build.sh"]
fn before_release_the_engine_for_browsers_gives_the_same_results() {
    let mut comparison = request_to_run("quickstart", 2);
    comparison["vary"] = json!({ "path": "ttl", "values": ["\"1s\"", "\"5s\""] });

    let mut requests = vec![
        json!({ "request": "check", "name": "quickstart", "text": QUICKSTART }),
        json!({ "request": "record", "name": "quickstart", "text": QUICKSTART }),
        request_to_explain(),
        request_to_run("quickstart", 2),
        comparison,
    ];
    for name in [
        "user-preferences",
        "quorum-n-r-w",
        "partition",
        "edge-cache-ttl",
        "policies-side-by-side",
        "two-namespaces",
    ] {
        requests.push(request_to_run(name, 1));
    }

    let answers = ask_wasm(&requests);
    assert_eq!(answers.len(), requests.len());
    for (request, answer) in requests.iter().zip(&answers) {
        assert_same_as_native(request, answer);
    }
}

/// Names the file or the field that differs. Whole responses are too long to read.
fn assert_same_as_native(request: &Value, answer: &Value) {
    let what = format!("{} of {}", request["request"], request["name"]);
    assert!(answer["failure"].is_null(), "{what}: {}", answer["failure"]);

    let native = ask(request);
    for (name, file) in native["files"].as_object().into_iter().flatten() {
        assert!(answer["files"][name] == *file, "{what}: {name} differs");
    }
    for (field, value) in native.as_object().into_iter().flatten() {
        assert_eq!(answer[field], *value, "{what}: {field}");
    }
    assert!(*answer == native, "{what} differs");
}
