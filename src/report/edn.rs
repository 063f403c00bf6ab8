//! A history as events in EDN, the notation of Jepsen, for the checkers Porcupine and Elle.

use std::io::{Result, Write};

use edgelag_measurements::{History, Name, Record};
use indexmap::IndexMap;
use serde_json::json;

/// A checker of histories.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Checker {
    /// A library without a file format; the tests of its key-value model read this one. A delete
    /// puts the empty value.
    Porcupine,
    /// Its model `rw-register` needs unique values, so it gets the versions, also of deletes.
    Elle,
}

/// Writes a line for the start and for the end of each operation with an effect, in order of time.
/// Both checkers expect one operation at a time from a process, so a client becomes more processes
/// if its operations overlap.
///
/// # Errors
/// If writing fails.
pub fn write_edn(mut out: impl Write, history: &History, checker: Checker) -> Result<()> {
    let operations: Vec<&Record> = history.effective().collect();
    // Operations that touch overlap: starts come first.
    let both = |(at, it): (usize, &&Record)| [(it.start, false, at), (it.end, true, at)];
    let mut events: Vec<_> = operations.iter().enumerate().flat_map(both).collect();
    events.sort_unstable();
    let (mut idle, mut unused) = (IndexMap::<Name, Vec<usize>>::new(), 0..);
    let (mut processes, mut elapsed) = (vec![0; operations.len()], 0);
    for (index, &(time, ends, at)) in events.iter().enumerate() {
        let operation = operations[at];
        let idle = idle.entry(operation.client).or_default();
        if ends {
            idle.push(processes[at])
        } else {
            processes[at] = idle.pop().or_else(|| unused.next()).unwrap_or_default()
        }
        let (process, key) = (processes[at], json!(history.name(operation.key)));
        let kind = if time == Record::NEVER {
            "info"
        } else {
            ["invoke", "ok"][usize::from(ends)]
        };
        elapsed = if time == Record::NEVER {
            elapsed
        } else {
            time.abs_diff(events[0].0)
        };
        let (writes, nil) = (operation.writes(), || "nil".to_owned());
        let line = match checker {
            // It ends open operations after all others.
            Checker::Porcupine if kind == "info" => continue,
            Checker::Porcupine => {
                let value = if writes || ends {
                    json!(history.name(operation.value)).to_string()
                } else {
                    nil()
                };
                format!(
                    ":f :{}, :key {key}, :value {value}",
                    if writes { "put" } else { "get" }
                )
            }
            Checker::Elle => {
                let version = operation
                    .version
                    .filter(|&version| version > 0 && (writes || ends));
                let (f, value) = (
                    if writes { "w" } else { "r" },
                    version.map_or_else(nil, |it| it.to_string()),
                );
                format!(":f :txn, :value [[:{f} {key} {value}]], :time {elapsed}, :index {index}")
            }
        };
        writeln!(out, "{{:process {process}, :type :{kind}, {line}}}")?;
    }
    out.flush()
}
