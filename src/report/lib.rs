//! Words the answer of a run, and creates its files: tables, charts and the report page.
//!
//! Each module uses only those before it in `tests/it/tidy/order.rs`.

mod answer;
mod bundle;
pub mod charts;
mod contents;
mod files;
mod page;
mod part;
mod text;
mod validation;
pub mod why;

pub use answer::illustration::Illustrations;
pub use answer::live_figures::live_figures;
pub use answer::sample::sample_in_words;
pub use answer::{
    Answer, Extent, Fact, Leaders, Mark, Statement, Table, TableCell, TableColumn, TableRow,
};
pub use bundle::Bundle;
pub use bundle::checksums::Checksums;
pub use bundle::manifest::manifest_json;
pub use charts::{Chart, Tone};
pub use contents::{Report, ResultFile};
pub use files::columns::{Column, TABLES, TableFile};
pub use files::history::{HistoryColumns, WriteEnd, write_history};
pub use files::scenario_input::{InputContent, ScenarioInput};
pub use page::{Excerpt, PAGE, PageContent, PageError, THEME, csp_hash, head};
pub use part::Part;
pub use text::format::with_unit;
pub use text::numbers::{amount, interval, limit, value_text, with_separators};
pub use text::shell::{seed_and_trials, shell_quote};
pub use validation::{validation, validation_chart, validation_json};

/// The name of the table that `why` writes.
pub const WHY_TABLE: &str = "why.csv";

/// Whether edgelag writes files with this name into a results folder, apart from the manifest.
pub fn is_result(name: &str) -> bool {
    name == PAGE
        || TABLES.iter().any(|table| table.name == name)
        || is_chart(name)
        || is_explanation(name)
}

/// Whether `why` writes a file of this name.
pub fn is_explanation(name: &str) -> bool {
    let number = name
        .strip_prefix("why-")
        .and_then(|rest| rest.strip_suffix(".svg"));
    name == WHY_TABLE || number.is_some_and(|number| number.parse::<u32>().is_ok())
}

fn is_chart(file: &str) -> bool {
    let name = file.strip_suffix(".svg").or(file.strip_suffix(".png"));
    name.is_some_and(|name| answer::illustration::CHART_NAMES.contains(&name))
}
