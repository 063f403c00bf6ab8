//! Compares each hit with libcachesim (J. Yang and others,
//! <https://github.com/1a1a11a/libCacheSim>), version 0.3.5 of the Python package.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Command, Stdio};

use super::traces::{LARGE, Request, Trace, traces};
use super::{ask, room};

/// Policies with the same name and the same definition in both programs.
const ALIKE: [&str; 5] = ["fifo", "lru", "lfu", "sieve", "s3-fifo"];

/// Known differences: S3-FIFO in libcachesim never stores objects as large as its small queue,
/// which the paper does not state.
fn is_defined_alike(policy: &str, trace: &str) -> bool {
    policy != "s3-fifo" || trace != LARGE
}

/// Whether Python has libcachesim.
fn is_installed() -> bool {
    let import = Command::new("python3")
        .args(["-c", "import libcachesim"])
        .stderr(Stdio::null())
        .status();
    import.is_ok_and(|status| status.success())
}

#[test]
#[ignore = "needs libcachesim"]
fn hits_are_those_of_an_independent_program() {
    assert!(is_installed(), "this test needs Python 3 with libcachesim");

    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/cache/libcachesim_hits.py");
    let mut child = Command::new("python3")
        .arg(script)
        .stdin(Stdio::piped())
        .stderr(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()
        .expect("Python starts");

    let mut asked = child.stdin.take().expect("it reads");
    let mut responses = BufReader::new(child.stdout.take().expect("it writes")).lines();
    let mut differ = Vec::new();
    for trace in traces() {
        let mut text = "trace\n".to_owned();
        for Request { key, size } in &trace.requests {
            text += &format!("{key} {size}\n");
        }
        asked.write_all(text.as_bytes()).expect("it reads");

        for policy in ALIKE {
            if !is_defined_alike(policy, trace.name) {
                continue;
            }
            for limit in trace.limits {
                writeln!(asked, "cache {policy} {limit}").expect("it reads");
                let response = responses.next().expect("it answers").expect("it is text");
                differ.extend(difference(&trace, policy, limit, &response));
            }
        }
    }

    drop(asked);
    assert!(child.wait().expect("it ends").success());
    assert!(differ.is_empty(), "{}", differ.join("\n"));
}

/// Finds the first difference between the hits of both programs.
fn difference(trace: &Trace, policy: &str, limit: u64, theirs: &str) -> Option<String> {
    let mut room = room(policy, limit);
    let ours: String = trace
        .requests
        .iter()
        .map(|&request| if ask(&mut room, request) { '1' } else { '0' })
        .collect();
    assert_eq!(ours.len(), theirs.len());

    let at = ours
        .bytes()
        .zip(theirs.bytes())
        .position(|(ours, theirs)| ours != theirs)?;
    let hits = |text: &str| text.bytes().filter(|&response| response == b'1').count();
    Some(format!(
        "{}: {policy} with {limit}: other at request {at}; {} hits, {} there",
        trace.name,
        hits(&ours),
        hits(theirs)
    ))
}
