//! One figure for each combination of two settings.

use indexmap::IndexSet;
use serde::{Deserialize, Serialize};

use edgelag_experiment::Status;
use edgelag_model::case::Selection;

use super::table::{Mark, TableCell, TableColumn, TableRow};
use super::tables::{is_constant, table_of_cases};
use super::wording::Wording;

/// If the second key has more values, the key with fewer values gets the columns.
const ROOMY_COLUMNS: usize = 4;
/// A phone has no room for more.
const MAX_COLUMNS: usize = 7;
const MAX_ROWS: usize = 20;

/// The cases of a run in which exactly two keys vary.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct SettingGrid {
    /// The figure in the cells.
    pub(crate) figure: TableColumn,
    /// The values of one key, such as `cache 4 MB`.
    pub(crate) columns: Vec<String>,
    pub(crate) rows: Vec<GridRow>,
}

/// The cases with one value of the other key.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct GridRow {
    /// Such as `TTL 60 s`.
    pub(crate) name: String,
    /// One for each column; `None` if the case has no results.
    pub(crate) cells: Vec<Option<GridCell>>,
}

/// A case.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct GridCell {
    pub(crate) value: TableCell,
    /// How the case fares against the goals; `None` without goals.
    pub(crate) mark: Option<Mark>,
    /// The meaning of the mark or, for a miss, the figure that misses.
    pub(crate) note: String,
}

impl SettingGrid {
    /// `None` unless two keys vary, with few enough values, and a figure differs.
    pub(super) fn of(wording: &Wording) -> Option<SettingGrid> {
        let cases: Vec<usize> = (0..wording.decision.profiles.len()).collect();
        let mut pairs: Vec<[String; 2]> = Vec::new();
        for &case in &cases {
            pairs.push(wording.names.settings(case).try_into().ok()?);
        }

        let values = |key: usize| pairs.iter().map(|pair| &pair[key]).collect::<IndexSet<_>>();
        let is_turned = values(1).len() > values(0).len().max(ROOMY_COLUMNS);
        let (down, across) = if is_turned { (1, 0) } else { (0, 1) };
        let names = values(down);
        let columns = values(across);
        if columns.len() > MAX_COLUMNS || names.len() > MAX_ROWS {
            return None;
        }

        let mut rows = Vec::new();
        for &name in &names {
            rows.push(GridRow {
                name: name.clone(),
                cells: vec![None; columns.len()],
            });
        }

        let mut table = table_of_cases(wording, &cases, &[figure(wording)?.clone()]);
        for (case, (pair, row)) in pairs.iter().zip(table.rows).enumerate() {
            let cells = &mut rows[names.get_index_of(&pair[down])?].cells;
            cells[columns.get_index_of(&pair[across])?] = cell(wording, case, row);
        }

        Some(SettingGrid {
            figure: table.columns.pop()?,
            columns: columns.into_iter().cloned().collect(),
            rows,
        })
    }
}

/// The objective, or else the first figure of the verdict or the table that differs.
fn figure<'a>(wording: &Wording<'a>) -> Option<&'a Selection> {
    let decision = wording.decision;
    let shown = &decision.shown;
    let objective = decision
        .objective
        .iter()
        .map(|objective| &objective.selection);

    objective
        .filter(|selection| shown.subjects.contains(selection))
        .chain(&shown.subjects)
        .chain(&shown.required)
        .chain(&shown.optional)
        .find(|selection| !is_constant(wording, selection))
}

fn cell(wording: &Wording, case: usize, mut row: TableRow) -> Option<GridCell> {
    let profile = &wording.decision.profiles[case];
    let tightest = profile.assessment.tightest();
    let miss = tightest.filter(|check| check.status == Status::Misses);

    let (mark, note) = match (row.mark, miss) {
        (Some(mark), _) => (Some(mark), mark.meaning().to_owned()),
        (None, Some(check)) => {
            let figure = wording.labelled(&[profile], &check.goal.selection);
            (
                Some(Mark::Misses),
                format!("{figure} {}", Mark::Misses.symbol()),
            )
        }
        (None, None) => (None, String::new()),
    };
    Some(GridCell {
        value: row.cells.pop()?,
        mark,
        note,
    })
}
