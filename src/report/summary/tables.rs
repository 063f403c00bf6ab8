//! The table of the answer: cases as rows, or the figures of a single case.

use itertools::Itertools;

use edgelag_experiment::{FigureValue, Incidents, Profile, Shown, Status, Verdict};
use edgelag_model::case::{Figure, Period, Selection};
use edgelag_scenario::text::escape;

use super::flow_tables::TimeColumn;
use super::table::{Mark, Table, TableCell, TableColumn, TableRow};
use super::wording::{Wording, label, remark_on_namespaces, whose_flows};
use crate::charts::Tone;
use crate::charts::values::for_drawing;
use crate::text::numbers::{PER_MONTH, UNCERTAIN, interval, is_uncertain, limit};

/// How much of the results a table shows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Extent {
    /// The cases and figures that matter, in 80 columns.
    Usual,
    /// Every case and every figure.
    Everything,
}

/// The table, in several blocks if need be, and the sentences that complete it.
#[derive(Default)]
pub(super) struct Tables {
    pub(super) blocks: Vec<Table>,
    /// The number of cases that have no row.
    pub(super) hidden: usize,
    /// The sentences about the figures that all cases share, and about namespaces.
    pub(super) remarks: Vec<String>,
}

/// Cases beyond `max_rows` are hidden.
pub(super) fn tables(wording: &Wording, extent: Extent, max_rows: usize) -> Tables {
    let decision = wording.decision;
    match &decision.verdict {
        Verdict::NoResults => Tables::default(),
        Verdict::OneCase(_) => Tables {
            blocks: of_one_case(wording, &decision.profiles[0], extent),
            ..Tables::default()
        },
        _ => of_cases(wording, extent, max_rows),
    }
}

fn of_cases(wording: &Wording, extent: Extent, max_rows: usize) -> Tables {
    let shown = &wording.decision.shown;
    let (cases, mut required, mut optional) = match extent {
        Extent::Usual => (&shown.cases, shown.required.clone(), shown.optional.clone()),
        Extent::Everything => (&shown.all_cases, figures(shown, extent), Vec::new()),
    };
    let cases = &cases[..cases.len().min(max_rows)];

    let mut constant = Vec::new();
    for selections in [&mut required, &mut optional] {
        constant.extend(selections.extract_if(.., |selection| is_constant(wording, selection)));
    }

    let profiles = &wording.decision.profiles;
    let times = TimeColumn::all(profiles);
    let (constant_times, varying_times): (Vec<_>, Vec<_>) = times
        .iter()
        .partition(|time| profiles.iter().map(|case| time.text(case)).all_equal());

    let table = |columns: &[Selection]| {
        let mut table = table_of_cases(wording, cases, columns);
        let position = position_of_times(wording, columns);
        for time in varying_times.iter().rev() {
            let texts = wording
                .profiles(cases)
                .into_iter()
                .map(|profile| time.text(profile));
            insert_column(&mut table, position, time.heading(&times), texts);
        }
        table
    };

    let mut columns = required;
    for selection in optional {
        columns.push(selection);
        if !table(&arranged(wording, &columns)).fits() {
            columns.pop();
            break;
        }
    }

    // There is a second block only if what must be shown does not fit.
    let columns = arranged(wording, &columns);
    let blocks = split(&table(&columns));

    let mut remarks = Vec::new();
    if !constant.is_empty() || !constant_times.is_empty() {
        let first = &profiles[0];
        let constant = arranged(wording, &constant);
        let of_figures = constant.iter().map(|selection| {
            let value = cell(wording, first, selection).marked_text();
            let period = wording.period(selection).map(|period| format!(" {period}"));
            format!("{} {value}{}", label(selection), period.unwrap_or_default())
        });
        let of_times = constant_times
            .iter()
            .map(|time| format!("{} {}", time.heading(&times), time.text(first)));
        let mut values = of_times.chain(of_figures);
        let all = if blocks.is_empty() {
            "In all cases"
        } else {
            "In all rows"
        };
        remarks.push(format!("{all}: {}.", values.join(", ")));
    }
    let all_shown = [columns, constant].concat();
    remarks.extend(remark_on_namespaces(&wording.profiles(cases), &all_shown));

    Tables {
        blocks,
        hidden: shown.all_cases.len() - cases.len(),
        remarks,
    }
}

/// The times stand beside the broken flows, unless a period covers the columns there.
fn position_of_times(wording: &Wording, columns: &[Selection]) -> usize {
    let broken = columns
        .iter()
        .rposition(|it| it.figure == Figure::FlowFailures);
    match wording.decision.incidents {
        Incidents::None => broken.map_or(0, |position| position + 1),
        _ => columns.len(),
    }
}

fn insert_column(
    table: &mut Table,
    position: usize,
    heading: String,
    texts: impl Iterator<Item = String>,
) {
    table.columns.insert(position, TableColumn::titled(heading));
    for (row, text) in table.rows.iter_mut().zip(texts) {
        row.cells.insert(position, TableCell::plain(text));
    }
}

/// Blocks that fit a terminal. Their bars keep the scales of the whole, as the page joins them.
fn split(whole: &Table) -> Vec<Table> {
    let block = |start: usize, end: usize| {
        let mut block = whole.clone();
        block.columns = whole.columns[start..end].to_vec();
        for row in &mut block.rows {
            row.cells = row.cells[start..end].to_vec();
        }
        block
    };

    let mut blocks = Vec::new();
    let mut start = 0;
    while start < whole.columns.len() {
        let fitting = (start + 2..=whole.columns.len()).take_while(|&end| block(start, end).fits());
        let end = fitting.last().unwrap_or(start + 1);
        blocks.push(block(start, end));
        start = end;
    }
    blocks
}

fn figures(shown: &Shown, extent: Extent) -> Vec<Selection> {
    let mut figures = [&shown.required[..], &shown.optional[..]].concat();
    if extent == Extent::Everything {
        figures.extend_from_slice(&shown.further);
    }
    figures
}

pub(super) fn is_constant(wording: &Wording, selection: &Selection) -> bool {
    wording
        .decision
        .profiles
        .iter()
        .map(|case| cell(wording, case, selection).marked_text())
        .all_equal()
}

/// Figures of a part of the run first; then those of goals; then the gravest.
fn arranged(wording: &Wording, selections: &[Selection]) -> Vec<Selection> {
    let decision = wording.decision;
    let has_goals = !decision.goals.is_empty() || decision.objective.is_some();
    let subjects = if has_goals {
        &decision.shown.subjects[..]
    } else {
        &[]
    };

    let place = |selection: &Selection| {
        let period = wording.period(selection);
        let among_subjects = subjects.iter().position(|subject| subject == selection);
        let among_subjects = among_subjects.unwrap_or(subjects.len());
        (period.is_none(), period, among_subjects, selection.figure)
    };
    let mut selections = selections.to_vec();
    selections.sort_by_cached_key(place);
    selections
}

pub(super) fn table_of_cases(
    wording: &Wording,
    cases: &[usize],
    selections: &[Selection],
) -> Table {
    let decision = wording.decision;
    let full_bars: Vec<f64> = selections
        .iter()
        .map(|selection| full_bar(&wording.profiles(cases), selection.figure, selections))
        .collect();

    let mut rows = Vec::new();
    for &case in cases {
        let profile = &decision.profiles[case];
        let mut cells = Vec::new();
        for (selection, full_bar) in selections.iter().zip(&full_bars) {
            let mut cell = if decision.shown.subjects.contains(selection) {
                cell_without_interval(wording, profile, selection)
            } else {
                cell(wording, profile, selection)
            };
            cell.text = cell.text.replace(PER_MONTH, "");
            cell.bar = profile
                .value(selection)
                .map(|value| for_drawing((value.value() / full_bar).clamp(0.0, 1.0)));
            cells.push(cell);
        }

        rows.push(TableRow {
            mark: mark_of_case(wording, case),
            name: wording.names.plain(case).to_owned(),
            cells,
        });
    }

    Table {
        has_cases_as_rows: true,
        columns: selections
            .iter()
            .map(|selection| column(wording, selection))
            .collect(),
        rows,
    }
}

/// The value that fills a column with its bar. Columns that readers compare with each other have
/// one scale, and values below the floor of their figure never look large.
fn full_bar(profiles: &[&Profile], figure: Figure, columns: &[Selection]) -> f64 {
    let has_same_scale = |other: Figure| match (figure, other) {
        (Figure::Read(_), Figure::Read(_))
        | (Figure::Write(_), Figure::Write(_))
        | (Figure::ReadErrorRate, Figure::WriteErrorRate)
        | (Figure::WriteErrorRate, Figure::ReadErrorRate) => true,
        _ => figure == other,
    };

    let mut largest = figure.floor().max(f64::MIN_POSITIVE);
    for column in columns
        .iter()
        .filter(|column| has_same_scale(column.figure))
    {
        let values = profiles.iter().filter_map(|profile| profile.value(column));
        let finite = values
            .map(FigureValue::value)
            .filter(|number| number.is_finite());
        largest = finite.fold(largest, f64::max);
    }
    largest
}

fn column(wording: &Wording, selection: &Selection) -> TableColumn {
    let decision = wording.decision;
    let heading = if *selection == Selection::of(Figure::Cost) {
        "USD per month".to_owned()
    } else {
        let profiles: Vec<&Profile> = decision.profiles.iter().collect();
        label(selection) + &whose_flows(&profiles, selection)
    };
    let period = match wording.period(selection) {
        Some(period) => period,
        None if decision.incidents == Incidents::None => String::new(),
        None if selection.figure == Figure::FailedAfter => String::new(),
        None => "whole run".to_owned(),
    };

    let mut wishes = Vec::new();
    for goal in decision
        .goals
        .iter()
        .filter(|goal| goal.selection == *selection)
    {
        wishes.push(limit(goal).replace(PER_MONTH, ""));
    }
    if let Some(objective) = &decision.objective
        && objective.selection == *selection
    {
        wishes.push(
            if objective.minimize {
                "lowest"
            } else {
                "highest"
            }
            .to_owned(),
        );
    }

    TableColumn {
        period,
        goal: wishes.join(", "),
        tone: Some(Tone::of(selection.figure)),
        ..TableColumn::titled(heading)
    }
}

fn mark_of_case(wording: &Wording, case: usize) -> Option<Mark> {
    let decision = wording.decision;
    let assessment = &decision.profiles[case].assessment;
    if assessment.is_forbidden() {
        return Some(Mark::NotAllowed);
    }
    if decision.verdict.chosen().binary_search(&case).is_ok() {
        return Some(Mark::Best);
    }

    match assessment.status() {
        Status::Meets if !decision.goals.is_empty() => Some(Mark::Meets),
        Status::Undecided => Some(Mark::Undecided),
        Status::Meets | Status::Misses => None,
    }
}

/// A value, marked if it is why its case does not meet the goals.
fn cell(wording: &Wording, profile: &Profile, selection: &Selection) -> TableCell {
    let own_checks = profile
        .assessment
        .checks
        .iter()
        .filter(|check| check.goal.selection == *selection);
    let mark = if profile.namespace.is_some() {
        None
    } else {
        match own_checks.map(|check| check.status).max() {
            Some(Status::Misses) => Some(Mark::Misses),
            // More trials would not help a case that misses another goal.
            Some(Status::Undecided) if profile.assessment.status() == Status::Undecided => {
                Some(Mark::Undecided)
            }
            _ => None,
        }
    };

    let value = profile.value(selection);
    TableCell {
        text: wording.reading(profile, selection),
        mark,
        interval: value.map_or_else(String::new, |value| interval(selection.figure, value)),
        bar: None,
    }
}

/// A [`cell`] for a table that shows no intervals.
fn cell_without_interval(wording: &Wording, profile: &Profile, selection: &Selection) -> TableCell {
    let mut cell = cell(wording, profile, selection);
    let value = profile.value(selection);
    if value.is_some_and(|value| is_uncertain(selection.figure, value)) {
        cell.text.insert_str(0, UNCERTAIN);
    }
    cell
}

fn of_one_case(wording: &Wording, profile: &Profile, extent: Extent) -> Vec<Table> {
    let shown = &wording.decision.shown;
    let selections = arranged(wording, &figures(shown, extent));

    let mut blocks = Vec::new();
    let mut rest = selections.clone();
    if !profile.namespaces.is_empty() {
        let of_flows: Vec<Selection> = rest.extract_if(.., |it| it.figure.is_of_flows()).collect();
        blocks.push(table_of_figures(wording, profile, &of_flows));

        let by_namespace = |namespaces| table_of_namespaces(wording, namespaces, &selections);
        let all = &profile.namespaces;
        let fits = |&count: &usize| all.chunks(count).all(|chunk| by_namespace(chunk).fits());
        let per_block = (2..=all.len()).take_while(fits).last().unwrap_or(1);
        blocks.extend(all.chunks(per_block).map(by_namespace));

        // What no namespace has, such as the load of servers, still needs a row.
        rest.retain(|selection| shown.subjects.contains(selection) || !has_value(all, selection));
    } else if wording.decision.incidents != Incidents::None {
        let is_phased = |selection: &mut Selection| {
            *selection == Selection::of(selection.figure) && wording.period(selection).is_some()
        };
        let phased: Vec<Selection> = rest.extract_if(.., is_phased).collect();
        blocks.push(table_of_phases(wording, profile, &phased));
    }

    blocks.push(table_of_figures(wording, profile, &rest));
    blocks.retain(|block| !block.rows.is_empty());
    blocks
}

fn has_value(profiles: &[Profile], selection: &Selection) -> bool {
    profiles
        .iter()
        .any(|profile| profile.value(selection).is_some())
}

fn row(name: String, cells: Vec<TableCell>) -> TableRow {
    TableRow {
        mark: None,
        name,
        cells,
    }
}

fn table_of_namespaces(
    wording: &Wording,
    namespaces: &[Profile],
    selections: &[Selection],
) -> Table {
    let mut table = Table::default();
    for profile in namespaces {
        let name = profile.namespace.as_deref().unwrap_or_default();
        table.columns.push(TableColumn::titled(escape(name)));
    }

    for selection in selections
        .iter()
        .filter(|selection| has_value(namespaces, selection))
    {
        let cells = namespaces
            .iter()
            .map(|profile| cell_without_interval(wording, profile, selection));
        table
            .rows
            .push(row(wording.label_with_period(selection), cells.collect()));
    }
    table
}

fn table_of_phases(wording: &Wording, profile: &Profile, selections: &[Selection]) -> Table {
    let phases = [
        (Period::Before, "before".to_owned()),
        (Period::Usual, wording.during()),
        (Period::After, "after".to_owned()),
    ];

    let mut table = Table::default();
    for selection in selections {
        table.rows.push(row(label(selection), Vec::new()));
    }
    for (period, heading) in phases {
        let in_period = |selection: &Selection| selection.clone().in_period(period.clone());
        let selections: Vec<Selection> = selections.iter().map(in_period).collect();
        let is_measured = selections
            .iter()
            .any(|selection| profile.value(selection).is_some());
        if !is_measured && period != Period::Usual {
            continue;
        }

        table.columns.push(TableColumn::titled(heading));
        for (row, selection) in table.rows.iter_mut().zip(&selections) {
            row.cells
                .push(cell_without_interval(wording, profile, selection));
        }
    }
    table
}

/// If several clients have steps, the label says which client the value belongs to.
fn label_of_row(wording: &Wording, profile: &Profile, selection: &Selection) -> String {
    let client = profile.value(selection).and_then(|it| it.flow.as_deref());
    match client {
        Some(client) if profile.flows.len() > 1 => {
            wording.label_with_period(&selection.clone().of_flow(client))
        }
        _ => wording.label_with_period(selection),
    }
}

/// If the most broken flows are those of a writer, the readers need rows of their own.
fn hidden_subjects(profile: &Profile, selection: &Selection) -> Vec<Selection> {
    let worst = profile.value(selection).and_then(|it| it.flow.as_deref());
    let subjects = profile.flows.iter().filter(|advice| advice.is_subject);
    if *selection != Selection::of(Figure::FlowFailures)
        || worst.is_none()
        || subjects.clone().any(|it| worst == Some(it.client.as_str()))
    {
        return Vec::new();
    }
    subjects
        .map(|it| selection.clone().of_flow(&it.client))
        .collect()
}

fn table_of_figures(wording: &Wording, profile: &Profile, selections: &[Selection]) -> Table {
    let decision = wording.decision;
    let mut rows = Vec::new();
    let row_of = |selection: &Selection| {
        let mut value = cell(wording, profile, selection);
        let range = TableCell::plain(std::mem::take(&mut value.interval));
        row(
            label_of_row(wording, profile, selection),
            vec![value, range],
        )
    };
    for selection in selections {
        let figure = selection.figure;
        let of_subjects = hidden_subjects(profile, selection);
        rows.extend(
            of_subjects
                .iter()
                .filter(|it| !selections.contains(it))
                .map(row_of),
        );
        rows.push(row_of(selection));

        if *selection == Selection::of(figure)
            && let Some(worst) = decision.worst_city(figure)
            && let Some(location) = &worst.location
        {
            let texts = [wording.value(selection, worst), interval(figure, worst)];
            let cells = texts.map(TableCell::plain).to_vec();
            rows.push(row(format!("  in {}", wording.names.city(location)), cells));
        }
    }

    let is_whole_run = selections
        .iter()
        .all(|selection| wording.period(selection).is_none());
    let has_incidents = decision.incidents != Incidents::None;
    let heading = if has_incidents && is_whole_run {
        "whole run"
    } else {
        ""
    };
    let mut columns = vec![TableColumn::titled(heading)];

    if rows.iter().all(|row| row.cells[1].text.is_empty()) {
        for row in &mut rows {
            row.cells.pop();
        }
    } else {
        columns.push(TableColumn {
            has_intervals: true,
            ..TableColumn::titled("95 % interval")
        });
    }
    Table {
        has_cases_as_rows: false,
        columns,
        rows,
    }
}
