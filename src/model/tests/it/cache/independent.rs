//! Differential test that compares every hit and miss against libCacheSim (J. Yang et al.,
//! <https://github.com/1a1a11a/libCacheSim>), using version 0.3.5 of its Python package.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Command, Stdio};

use super::traces::{LARGE_OBJECTS, Request, Trace, traces};
use super::{access, new_cache};

/// Policies that edgelag and libCacheSim name and define identically.
const SHARED_POLICIES: [&str; 5] = ["fifo", "lru", "lfu", "sieve", "s3-fifo"];

/// Returns whether both implementations should agree on `policy` for `trace`. libCacheSim's S3-FIFO
/// never admits an object as large as its small queue, a rule that isn't in the paper.
fn is_comparable(policy: &str, trace: &str) -> bool {
    policy != "s3-fifo" || trace != LARGE_OBJECTS
}

fn is_libcachesim_installed() -> bool {
    let import = Command::new("python3")
        .args(["-c", "import libcachesim"])
        .stderr(Stdio::null())
        .status();
    import.is_ok_and(|status| status.success())
}

#[test]
#[ignore = "needs libcachesim"]
fn hits_match_libcachesim() {
    assert!(
        is_libcachesim_installed(),
        "this test needs Python 3 with libcachesim"
    );

    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/cache/libcachesim_hits.py");
    let mut child = Command::new("python3")
        .arg(script)
        .stdin(Stdio::piped())
        .stderr(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()
        .expect("Python starts");

    let mut stdin = child.stdin.take().expect("it reads");
    let mut responses = BufReader::new(child.stdout.take().expect("it writes")).lines();
    let mut mismatches = Vec::new();
    for trace in traces() {
        let mut text = "trace\n".to_owned();
        for Request { key, size } in &trace.requests {
            text += &format!("{key} {size}\n");
        }
        stdin.write_all(text.as_bytes()).expect("it reads");

        for policy in SHARED_POLICIES {
            if !is_comparable(policy, trace.name) {
                continue;
            }
            for limit in trace.limits {
                writeln!(stdin, "cache {policy} {limit}").expect("it reads");
                let response = responses.next().expect("it answers").expect("it is text");
                mismatches.extend(first_mismatch(&trace, policy, limit, &response));
            }
        }
    }

    drop(stdin);
    assert!(child.wait().expect("it ends").success());
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

/// Replays `trace` and describes the first request, if any, where our cache disagrees with
/// libCacheSim. `theirs` has a `1` per hit and a `0` per miss.
fn first_mismatch(trace: &Trace, policy: &str, limit: u64, theirs: &str) -> Option<String> {
    let mut cache = new_cache(policy, limit);
    let ours: String = trace
        .requests
        .iter()
        .map(|&request| {
            if access(&mut cache, request) {
                '1'
            } else {
                '0'
            }
        })
        .collect();
    assert_eq!(ours.len(), theirs.len());

    let index = ours
        .bytes()
        .zip(theirs.bytes())
        .position(|(ours, theirs)| ours != theirs)?;
    let hits = |text: &str| text.bytes().filter(|&response| response == b'1').count();
    Some(format!(
        "{}: {policy} with {limit}: other at request {index}; {} hits, {} there",
        trace.name,
        hits(&ours),
        hits(theirs)
    ))
}
