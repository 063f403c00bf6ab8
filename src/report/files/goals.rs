//! `goals.csv`: how each case does against each goal, and its objective.

use super::csv_table::csv;
use crate::contents::{Report, ResultFile};
use crate::text::format::{csv_interval, csv_number, csv_text};
use edgelag_core::case::{Objective, Selection};
use edgelag_experiment::{Assessment, Check, FigureValue, Regret, regrets};

/// A row of the table, without the cells that all rows of a case share.
struct GoalRow<'r> {
    text: &'r str,
    kind: &'static str,
    selection: &'r Selection,
    value: Option<&'r FigureValue>,
    check: Option<&'r Check>,
    status: &'static str,
    reason: Option<&'static str>,
    regret: Option<Regret>,
}

/// The table; `None` without goals and objective.
pub(super) fn table(report: &Report) -> Option<ResultFile> {
    let mut lines = Vec::new();
    for (assessment, regret) in report.assessments.iter().zip(regrets(&report.assessments)) {
        for check in &assessment.checks {
            lines.push(GoalRow::of_check(assessment, check).cells(report, assessment));
        }
        if let Some(objective) = &assessment.objective_definition {
            let row = GoalRow::of_objective(assessment, objective, regret);
            lines.push(row.cells(report, assessment));
        }
    }

    if lines.is_empty() {
        return None;
    }
    Some(csv("goals.csv", lines.into_iter()))
}

impl<'r> GoalRow<'r> {
    fn of_check(assessment: &'r Assessment, check: &'r Check) -> GoalRow<'r> {
        let goal = &check.goal;
        GoalRow {
            text: &goal.text,
            kind: if goal.is_default {
                "default"
            } else {
                "require"
            },
            selection: &goal.selection,
            value: check.value.as_ref().ok(),
            check: Some(check),
            status: assessment.status_of(check).name(),
            reason: assessment.reason_of(check),
            regret: None,
        }
    }

    fn of_objective(
        assessment: &'r Assessment,
        objective: &'r Objective,
        regret: Option<Regret>,
    ) -> GoalRow<'r> {
        let reason = match assessment.objective {
            Some(Err(missing)) => Some(missing.name()),
            _ => None,
        };
        GoalRow {
            text: &objective.text,
            kind: objective.sense(),
            selection: &objective.selection,
            value: assessment.objective_value(),
            check: None,
            status: assessment.status().name(),
            reason,
            regret,
        }
    }

    fn cells(&self, report: &Report, assessment: &Assessment) -> Vec<String> {
        let figure = self.selection.figure;
        let goal = self.check.map(|check| &check.goal);
        let estimate = self.value.map(|value| value.estimate);

        let mut cells = vec![
            csv_text(report.scenario),
            csv_text(&assessment.case),
            csv_text(self.text),
            self.kind.to_owned(),
            figure.name(),
        ];
        cells.extend(self.value.map(scope_cells).unwrap_or_default());

        cells.push(number_cell(estimate.map(|estimate| estimate.value)));
        cells.push(figure.unit().in_files().name().to_owned());
        cells.extend(csv_interval(
            estimate.and_then(|estimate| estimate.interval),
            csv_number,
        ));

        cells.push(
            goal.map(|goal| csv_text(goal.operator.symbol()))
                .unwrap_or_default(),
        );
        cells.push(number_cell(goal.map(|goal| goal.limit)));
        cells.push(self.status.to_owned());
        cells.push(self.reason.unwrap_or_default().to_owned());

        let trials_needed = self.check.and_then(Check::trials_needed);
        cells.push(assessment.trials.to_string());
        cells.push(
            trials_needed
                .map(|trials| trials.to_string())
                .unwrap_or_default(),
        );

        cells.push(number_cell(self.regret.map(|regret| regret.meets_goals)));
        cells.push(number_cell(self.regret.map(|regret| regret.is_best)));
        cells.push(number_cell(self.regret.map(|regret| regret.mean)));
        cells
    }
}

/// The namespace, the location and the phase of a value.
fn scope_cells(value: &FigureValue) -> [String; 3] {
    let phase = value.phase.as_ref().map(ToString::to_string);
    let names = [
        value.namespace.as_deref(),
        value.location.as_deref(),
        phase.as_deref(),
    ];
    names.map(|name| csv_text(name.unwrap_or("*")))
}

fn number_cell(number: Option<f64>) -> String {
    number.map(csv_number).unwrap_or_default()
}
