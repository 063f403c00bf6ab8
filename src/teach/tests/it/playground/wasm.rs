//! Checks that the WebAssembly and native engines produce identical output.

use std::io::Write;
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use edgelag_test_support::repository::root;

use super::{QUICKSTART, explain_request, send_request};

/// A Node.js driver that reads one request per line from stdin and writes one response per line to
/// stdout.
const SCRIPT: &str = r#"
const { readFileSync, writeSync } = require("node:fs");
const engine = readFileSync("target/wasm/engine.wasm");
WebAssembly.instantiate(engine, { page: { percent() {} } }).then(({ instance }) => {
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

/// Sends `requests` to the WebAssembly engine under Node.js and returns the responses.
fn send_to_wasm(requests: &[Value]) -> Vec<Value> {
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
    let responses = String::from_utf8(output.stdout).expect("answers are UTF-8");
    responses
        .lines()
        .map(|line| serde_json::from_str(line).expect("answers are JSON"))
        .collect()
}

fn run_request(name: &str, trials: u32) -> Value {
    let text = std::fs::read_to_string(root().join(format!("scenarios/{name}.toml"))).unwrap();
    let files = ["summary.csv", "latency.csv", "report.html"];
    json!({ "request": "run", "name": name, "text": text, "trials": trials, "files": files })
}

/// Compares tables and charts across scenarios with quorums, caches, faults, variants, and mixed
/// clients.
///
/// `exp` can differ between platforms in its last digits, but rounding random draws to nanoseconds
/// almost always masks that. The driver supplies only the progress callback, so the test also fails
/// if the engine needs another import.
#[test]
#[ignore = "needs Node.js and the engine of tools/wasm/build.sh"]
fn wasm_engine_matches_native() {
    let mut comparison = run_request("quickstart", 2);
    comparison["vary"] = json!({ "path": "ttl", "values": ["\"1s\"", "\"5s\""] });

    let mut requests = vec![
        json!({ "request": "check", "name": "quickstart", "text": QUICKSTART }),
        json!({ "request": "record", "name": "quickstart", "text": QUICKSTART }),
        explain_request(),
        run_request("quickstart", 2),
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
        requests.push(run_request(name, 1));
    }

    let responses = send_to_wasm(&requests);
    assert_eq!(responses.len(), requests.len());
    for (request, response) in requests.iter().zip(&responses) {
        assert_same_as_native(request, response);
    }
}

/// Asserts that `response` matches the native engine's. Reports only the first differing file or
/// field, since full responses are too long to read.
fn assert_same_as_native(request: &Value, response: &Value) {
    let context = format!("{} of {}", request["request"], request["name"]);
    assert!(
        response["failure"].is_null(),
        "{context}: {}",
        response["failure"]
    );

    let native = send_request(request);
    for (name, file) in native["files"].as_object().into_iter().flatten() {
        assert!(
            response["files"][name] == *file,
            "{context}: {name} differs"
        );
    }
    for (field, value) in native.as_object().into_iter().flatten() {
        assert_eq!(response[field], *value, "{context}: {field}");
    }
    assert!(*response == native, "{context} differs");
}
