//! The top of the page: the answer, with the words and values of the terminal.

use maud::{Markup, html};

use crate::answer::{Answer, Mark, Table};
use crate::text::format::capitalised;

pub(super) fn answer(answer: &Answer) -> Markup {
    html! {
        section #answer {
            @for statement in &answer.verdict { p dir="auto" { (statement.to_sentence()) } }
            @for warning in &answer.warnings { p .warning dir="auto" { "Warning: " (warning) } }
            @for block in &answer.tables { (table(block)) }
            div .legend {
                @for remark in &answer.remarks { p dir="auto" { (remark) } }
                @if !answer.symbols.is_empty() { p { (answer.symbols.join(" · ")) } }
                @for fact in &answer.simulated {
                    p dir="auto" { b { (fact.label) ": " } (capitalised(&fact.text)) }
                }
                @if let Some(accuracy) = &answer.accuracy { p { (accuracy) } }
            }
        }
    }
}

fn table(table: &Table) -> Markup {
    html! {
        div .scroll tabindex="0" role="region" aria-label="Table" {
            table {
                thead { tr {
                    td {}
                    @for column in &table.columns { th scope="col" { (column.full_heading()) } }
                } }
                tbody {
                    @for row in &table.rows {
                        tr .best[row.mark == Some(Mark::Best)] {
                            th scope="row" dir="auto" { (row.marked_name()) }
                            @for cell in &row.cells { td { (cell.marked_text()) } }
                        }
                    }
                }
            }
        }
    }
}
