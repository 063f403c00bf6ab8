//! The meaning of the symbols in a table.

use super::table::{Mark, Table};
use crate::text::numbers::{AT_LEAST, BETWEEN, NOT_SIMULATED, UNCERTAIN};

/// The legend, with only the symbols that occur.
pub(super) fn symbols(tables: &[Table], remarks: &[String]) -> Vec<String> {
    let rows = || tables.iter().flat_map(|table| &table.rows);
    let cells = || rows().flat_map(|row| &row.cells);
    let is_in_remarks = |symbol: &str| {
        let after_space = format!(" {symbol}");
        remarks.iter().any(|remark| remark.contains(&after_space))
    };

    let mut symbols = Vec::new();
    for mark in Mark::ALL {
        let is_in_table =
            rows().any(|row| row.mark == Some(mark)) || cells().any(|cell| cell.mark == Some(mark));
        if is_in_table || is_in_remarks(&mark.symbol().to_string()) {
            symbols.push(format!("{} {}", mark.symbol(), mark.meaning()));
        }
    }

    let prefixes = [
        (UNCERTAIN, "uncertain"),
        (AT_LEAST, "at least (nothing limits it)"),
        (NOT_SIMULATED, "not simulated"),
    ];
    for (prefix, meaning) in prefixes {
        if cells().any(|cell| cell.text.starts_with(prefix)) || is_in_remarks(prefix) {
            symbols.push(format!("{prefix} {meaning}"));
        }
    }

    let mut texts = cells().map(|cell| &cell.text).chain(remarks);
    if texts.any(|text| text.contains(BETWEEN)) {
        symbols.push(format!(
            "x{BETWEEN}y longest time seen, and longest possible"
        ));
    }
    symbols
}
