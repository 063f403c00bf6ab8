//! A table of the answer, and its layout for a terminal.

use itertools::Itertools;
use serde::{Deserialize, Serialize};
use unicode_width::UnicodeWidthStr;

use super::text::WIDTH;
use crate::charts::Tone;
use crate::text::grid::shorten;

/// Longer names of rows lose their middle in a terminal, so that there is room for figures.
const MAX_NAME_CHARACTERS: usize = 48;
/// The room for a symbol and the space that separates it from a name or a value.
const SYMBOL_WIDTH: usize = 2;

/// A table whose texts are ready to be shown.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct Table {
    /// Whether each row is a case. Otherwise each row is a figure of the only case.
    pub(crate) has_cases_as_rows: bool,
    /// The columns after that of the names.
    pub columns: Vec<TableColumn>,
    /// The rows, each with a cell for each column.
    pub rows: Vec<TableRow>,
}

/// The head of a column.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TableColumn {
    /// What the column has, such as `read p99`; may be empty.
    pub heading: String,
    /// The time that its values cover, such as `during the fault`; empty without faults and peaks.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) period: String,
    /// What the user wants of its values, such as `< 5 s` or `lowest`; may be empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) goal: String,
    /// Whether it has the intervals of the column before it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_intervals: bool,
    /// The colour of its bars; `None` if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) tone: Option<Tone>,
}

/// A case or a figure with its values.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct TableRow {
    /// How the case fares against the goals.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mark: Option<Mark>,
    /// The reader's name for the case or the figure.
    pub name: String,
    /// The values.
    pub cells: Vec<TableCell>,
}

/// A value in a table.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct TableCell {
    /// The value with its unit, such as `≥179 s`.
    pub text: String,
    /// Whether the value misses a goal, or cannot be shown to meet it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) mark: Option<Mark>,
    /// Its 95 % interval, such as `24 to 26 %`; empty if that is unknown or within rounding.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) interval: String,
    /// The length of its bar, from 0 to 1; `None` without a value, and if rows are not cases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) bar: Option<f64>,
}

/// A judgement beside a name or a value.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Mark {
    /// The case to choose.
    Best,
    /// The case meets all goals.
    Meets,
    /// The value misses a goal.
    Misses,
    /// The trials do not show whether the goal is met.
    Undecided,
    /// The system does not allow the setting.
    NotAllowed,
}

impl Mark {
    /// All marks, in the order of the legend.
    pub(super) const ALL: [Mark; 5] = [
        Mark::Best,
        Mark::Meets,
        Mark::Misses,
        Mark::Undecided,
        Mark::NotAllowed,
    ];

    /// The symbol, one column wide.
    pub(crate) fn symbol(self) -> char {
        match self {
            Mark::Best => '→',
            Mark::Meets => '✓',
            Mark::Misses => '✗',
            Mark::Undecided => '?',
            Mark::NotAllowed => '!',
        }
    }

    pub(super) fn meaning(self) -> &'static str {
        match self {
            Mark::Best => "best",
            Mark::Meets => "meets the goals",
            Mark::Misses => "misses the goal",
            Mark::Undecided => "undecided",
            Mark::NotAllowed => "not allowed",
        }
    }
}

impl TableColumn {
    pub(super) fn titled(heading: impl Into<String>) -> TableColumn {
        TableColumn {
            heading: heading.into(),
            ..TableColumn::default()
        }
    }

    /// The heading with the period and the goal, for formats that have one row of headings.
    pub(crate) fn full_heading(&self) -> String {
        let mut text = self.heading.clone();
        if !self.period.is_empty() {
            text = format!("{text}, {}", self.period);
        }
        if !self.goal.is_empty() {
            text = format!("{text} (goal {})", self.goal);
        }
        text
    }
}

impl TableRow {
    /// The name after its mark.
    pub fn marked_name(&self) -> String {
        match self.mark {
            Some(mark) => format!("{} {}", mark.symbol(), self.name),
            None => self.name.clone(),
        }
    }
}

impl TableCell {
    pub(super) fn plain(text: String) -> TableCell {
        TableCell {
            text,
            ..TableCell::default()
        }
    }

    /// The value before its mark.
    pub fn marked_text(&self) -> String {
        match self.mark {
            Some(mark) => format!("{} {}", self.text, mark.symbol()),
            None => self.text.clone(),
        }
    }
}

impl Table {
    /// Whether the table fits a terminal.
    pub(super) fn fits(&self) -> bool {
        self.to_lines().iter().all(|line| line.width() <= WIDTH)
    }

    /// The table in aligned columns.
    pub(super) fn to_lines(&self) -> Vec<String> {
        let names = self.name_column();
        let mut columns: Vec<Vec<String>> = (0..self.columns.len())
            .map(|index| self.value_column(index))
            .collect();
        let periods = self.period_line(&mut columns);

        // The gap after the names is the only room that can be given up.
        let values_width: usize = columns.iter().map(|column| width_of(column) + 2).sum();
        let is_tight = width_of(&names) + values_width > WIDTH;
        let names_width = width_of(&names) + if is_tight { 1 } else { 2 };

        let mut lines = vec![format!("{}{periods}", " ".repeat(names_width))];
        for (index, name) in names.iter().enumerate() {
            let values = columns.iter().map(|column| &column[index]).join("  ");
            lines.push(format!("{}{values}", align_left(name, names_width)));
        }

        let trimmed = lines.iter().map(|line| line.trim_end().to_owned());
        trimmed.filter(|line| !line.is_empty()).collect()
    }

    fn has_goals(&self) -> bool {
        self.columns.iter().any(|column| !column.goal.is_empty())
    }

    /// The texts of the first column: two for the headings, two for the goals, and the names.
    fn name_column(&self) -> Vec<String> {
        let has_marks = self.has_goals() || self.rows.iter().any(|row| row.mark.is_some());
        let goal = if self.has_goals() { "  goal" } else { "" };

        let mut texts = vec![String::new(), String::new(), goal.to_owned(), String::new()];
        for row in &self.rows {
            let name = shorten(&row.name, MAX_NAME_CHARACTERS);
            if has_marks {
                texts.push(format!("{} {name}", row.mark.map_or(' ', Mark::symbol)));
            } else {
                texts.push(name);
            }
        }
        texts
    }

    /// The texts of a column, as in [`Self::name_column`], all of the same width.
    fn value_column(&self, index: usize) -> Vec<String> {
        let column = &self.columns[index];
        let cells = || self.rows.iter().map(|row| &row.cells[index]);
        let has_marks = cells().any(|cell| cell.mark.is_some());
        let no_mark = " ".repeat(if has_marks { SYMBOL_WIDTH } else { 0 });

        let (upper, lower) = if self.has_cases_as_rows {
            in_two_lines(&column.heading)
        } else {
            ("", column.heading.as_str())
        };

        // A remark in brackets would make the column twice as wide.
        let remark_position = column.goal.find(" (").unwrap_or(column.goal.len());
        let (goal, remark) = column.goal.split_at(remark_position);

        let mut texts = Vec::new();
        for text in [upper, lower, goal, remark.trim_start()] {
            texts.push(format!("{text}{no_mark}"));
        }
        for cell in cells() {
            match cell.mark {
                Some(_) => texts.push(cell.marked_text()),
                None => texts.push(format!("{}{no_mark}", cell.text)),
            }
        }

        let width = width_of(&texts);
        let align = if column.has_intervals {
            align_left
        } else {
            align_right
        };
        texts.iter().map(|text| align(text, width)).collect()
    }

    /// The line that has each period above its columns. Widens columns that are too narrow for it.
    fn period_line(&self, columns: &mut [Vec<String>]) -> String {
        let mut titles = Vec::new();
        let mut first = 0;
        for group in self.columns.chunk_by(|a, b| a.period == b.period) {
            let period = &group[0].period;
            let covered = &mut columns[first..first + group.len()];
            first += group.len();

            let gaps = 2 * (covered.len() - 1);
            let width = covered.iter().map(|texts| width_of(texts)).sum::<usize>() + gaps;
            let missing = " ".repeat(period.width().saturating_sub(width));
            for text in &mut covered[0] {
                text.insert_str(0, &missing);
            }

            let has_room_for_rules = !period.is_empty() && width >= period.width() + 4;
            if has_room_for_rules {
                titles.push(format!("{:─^width$}", format!(" {period} ")));
            } else {
                titles.push(format!("{period:^width$}"));
            }
        }
        titles.join("  ")
    }
}

/// Splits a heading at the space that makes its longer half shortest.
fn in_two_lines(heading: &str) -> (&str, &str) {
    let splits = heading
        .match_indices(' ')
        .map(|(position, _)| (&heading[..position], &heading[position + 1..]));
    splits
        .min_by_key(|(upper, lower)| upper.width().max(lower.width()))
        .unwrap_or(("", heading))
}

fn width_of(texts: &[String]) -> usize {
    texts.iter().map(|text| text.width()).max().unwrap_or(0)
}

fn align_left(text: &str, width: usize) -> String {
    format!("{text}{}", " ".repeat(width - text.width()))
}

fn align_right(text: &str, width: usize) -> String {
    format!("{}{text}", " ".repeat(width - text.width()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn periods_goals_and_marks_stand_in_line_with_the_values() {
        let column = |heading: &str, period: &str, goal: &str| TableColumn {
            period: period.to_owned(),
            goal: goal.to_owned(),
            ..TableColumn::titled(heading)
        };
        let cell = |text: &str, mark| TableCell {
            mark,
            ..TableCell::plain(text.to_owned())
        };
        let table = Table {
            has_cases_as_rows: true,
            columns: vec![
                column("failed reads", "during the fault", "< 1 %"),
                column("peak server load", "whole run", ""),
            ],
            rows: vec![
                TableRow {
                    mark: None,
                    name: "東京".to_owned(),
                    cells: vec![cell("11 %", Some(Mark::Misses)), cell("100 %", None)],
                },
                TableRow {
                    mark: Some(Mark::Best),
                    name: "Paris".to_owned(),
                    cells: vec![cell("0 %", None), cell("82 %", None)],
                },
            ],
        };

        let expected = [
            "         during the fault   whole run",
            "                 failed           peak",
            "                  reads    server load",
            "  goal            < 1 %",
            "  東京             11 % ✗        100 %",
            "→ Paris             0 %           82 %",
        ];
        assert_eq!(table.to_lines(), expected);
    }
}
