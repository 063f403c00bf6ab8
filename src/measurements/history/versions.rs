//! Checks that the versions of a history agree with its values.

use std::collections::BTreeMap;

use super::{HistoryError, Name, Problem, Record};

/// For each key and version, the operation that gives it its value: its write, or else its first
/// read.
type Definitions = BTreeMap<(Name, u64), Definition>;

#[derive(Clone, Copy, Debug)]
struct Definition {
    value: Name,
    line: u64,
    is_write: bool,
}

/// Checks that each version has at most one write and one value. Then gives reads of initial and of
/// expired versions the value by which their write is found.
pub(super) fn apply(operations: &mut [Record]) -> Result<(), HistoryError> {
    let definitions = definitions(operations)?;

    for read in operations.iter_mut().filter(|it| !it.writes()) {
        let Some(version) = read.version else {
            continue;
        };
        let Some(definition) = definitions.get(&(read.key, version)) else {
            continue;
        };

        if version == 0 && !definition.is_write {
            // The key had a value before the history began.
            read.value = Name::EMPTY;
        } else if version > 0 && definition.is_write {
            read.value = definition.value;
        }
    }
    Ok(())
}

fn definitions(operations: &[Record]) -> Result<Definitions, HistoryError> {
    let effective = operations.iter().filter(|it| it.has_effect);
    let writes = effective.clone().filter(|it| it.writes());
    // An empty read fits any version, because values can expire.
    let reads = effective.filter(|it| !it.writes() && it.value != Name::EMPTY);

    let mut definitions = Definitions::new();
    for operation in writes.chain(reads) {
        let Some(version) = operation.version else {
            continue;
        };
        let first = *definitions
            .entry((operation.key, version))
            .or_insert(Definition {
                value: operation.value,
                line: operation.line,
                is_write: operation.writes(),
            });

        let other_line = first.line;
        if operation.value != first.value {
            let problem = Problem::TwoValues {
                version,
                other_line,
            };
            return Err(problem.in_line(operation.line));
        }
        if operation.writes() && operation.line != other_line {
            let problem = Problem::TwoWrites {
                version,
                other_line,
            };
            return Err(problem.in_line(operation.line));
        }
    }
    Ok(definitions)
}
