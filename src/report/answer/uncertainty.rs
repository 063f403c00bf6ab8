//! What the results owe to uncertain inputs. Only scenarios with such inputs get these tables.

use edgelag_core::case::Figure;
use edgelag_experiment::{Results, Sensitivity, regrets};
use edgelag_scenario::text::escape;

use super::names::quoted;
use super::table::{Table, TableCell, TableColumn, TableRow};
use super::wording::Wording;
use crate::text::numbers::{PER_MONTH, amount, percent, range};

const MAX_ROWS: usize = 20;

pub(super) fn tables(wording: &Wording, results: &Results) -> Vec<Table> {
    let mut tables = vec![
        regret_table(wording, results),
        sensitivity_table(wording, results),
    ];
    tables.retain(|table| !table.rows.is_empty());
    tables
}

fn table(headings: [&str; 3], rows: Vec<TableRow>) -> Table {
    let column = |heading: &str| TableColumn {
        period: "over the uncertain inputs".to_owned(),
        ..TableColumn::titled(heading)
    };
    Table {
        has_cases_as_rows: true,
        columns: headings.map(column).to_vec(),
        rows: rows.into_iter().take(MAX_ROWS).collect(),
    }
}

fn row(name: String, texts: [String; 3]) -> TableRow {
    TableRow {
        mark: None,
        name,
        cells: texts.map(TableCell::plain).to_vec(),
    }
}

/// How each case does if the forecast is wrong, the safest first.
fn regret_table(wording: &Wording, results: &Results) -> Table {
    let Some(objective) = &wording.decision.objective else {
        return Table::default();
    };

    let mut cases: Vec<_> = regrets(&results.assessments)
        .into_iter()
        .enumerate()
        .filter_map(|(case, regret)| Some((case, regret?)))
        .collect();
    cases.retain(|(_, regret)| regret.meets_goals > 0.0);
    cases.sort_by(|(_, a), (_, b)| {
        let by_safety = b.meets_goals.total_cmp(&a.meets_goals);
        by_safety.then(a.mean.total_cmp(&b.mean))
    });

    let mut rows = Vec::new();
    for (case, regret) in cases {
        // Without this, a choice that is only good where it meets the goals looks safe.
        let otherwise = if regret.meets_goals < 1.0 {
            ", else misses"
        } else {
            ""
        };
        let mean = amount(objective.selection.figure, regret.mean);
        let texts = [
            percent(regret.meets_goals),
            percent(regret.is_best),
            format!("{mean}{otherwise}"),
        ];
        rows.push(row(wording.names.plain(case).to_owned(), texts));
    }
    table(["meets the goals", "is the best", "mean regret"], rows)
}

/// For the only case or the chosen ones: the range of each figure over the futures, how much of its
/// variance comes from the inputs, and the input that matters most.
fn sensitivity_table(wording: &Wording, results: &Results) -> Table {
    let decision = wording.decision;
    let cases = match decision.verdict.chosen() {
        [] => &decision.shown.cases[..],
        chosen => chosen,
    };

    let mut rows = Vec::new();
    for &case in cases {
        let all = &results.summary.cases()[case].sensitivities;
        for figure in Figure::USUAL {
            let measure = figure.main_measure();
            let of_figure: Vec<&Sensitivity> = all
                .iter()
                .filter(|sensitivity| sensitivity.row.measure() == measure)
                .collect();

            for sensitivity in &of_figure {
                let mut name = figure.label();
                if let Some(namespace) = sensitivity.row.namespace()
                    && of_figure.len() > 1
                {
                    name = format!("{name} in {}", quoted(namespace));
                }
                if let Some(client) = sensitivity.row.scope().flow()
                    && of_figure.len() > 1
                {
                    name = format!("{name} of {}", quoted(client));
                }
                if decision.profiles.len() > 1 {
                    name = format!("{}, {name}", wording.names.plain(case));
                }
                rows.extend(sensitivity_row(name, figure, sensitivity));
            }
        }
    }
    table(["in 8 of 10 futures", "due to inputs", "most to"], rows)
}

fn sensitivity_row(name: String, figure: Figure, sensitivity: &Sensitivity) -> Option<TableRow> {
    let (strongest_input, _) = sensitivity.inputs.first()?;
    let (low, high) = sensitivity.range;
    let explained = sensitivity.inputs.iter().map(|(_, share)| share).sum();

    let texts = [
        range(&amount(figure, low), &amount(figure, high)).replace(PER_MONTH, " USD"),
        percent(explained),
        escape(strongest_input),
    ];
    Some(row(name, texts))
}
