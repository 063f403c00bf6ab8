//! Rejects histories whose version numbers contradict their values.

use std::collections::BTreeMap;

use super::{HistoryError, MeasuredOp, Problem, Symbol};

/// Maps each (key, version) pair to the operation that defines its value: the write if there is
/// one, otherwise the first nonempty read.
type Definitions = BTreeMap<(Symbol, u64), Definition>;

#[derive(Clone, Copy, Debug)]
struct Definition {
    value: Symbol,
    line: u64,
}

/// Checks that each version has at most one write and one value.
pub(super) fn check(operations: &[MeasuredOp]) -> Result<(), HistoryError> {
    let effective_ops = operations.iter().filter(|op| op.has_effect);
    let writes = effective_ops.clone().filter(|op| op.is_write());
    // Values can expire, so an empty read is consistent with any version.
    let reads = effective_ops.filter(|op| !op.is_write() && op.value != Symbol::EMPTY);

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
            });

        let other_line = first.line;
        if operation.value != first.value {
            let problem = Problem::TwoValues {
                version,
                other_line,
            };
            return Err(problem.at_line(operation.line));
        }
        if operation.is_write() && operation.line != other_line {
            let problem = Problem::TwoWrites {
                version,
                other_line,
            };
            return Err(problem.at_line(operation.line));
        }
    }
    Ok(())
}
