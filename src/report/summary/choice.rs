//! The verdict on several cases with goals or an objective, in words.

use unicode_width::UnicodeWidthStr;

use edgelag_experiment::{
    Choice, Drawback, MAX_NAMED, Miss, Pick, Profile, Status, is_clearly_worse,
};
use edgelag_model::case::{Cities, Figure, Objective, Unit};

use super::solutions;
use super::statement::Statement;
use super::text::{WIDTH, list};
use super::wording::{Wording, goal_in_brackets};
use crate::text::format::capitalised;

pub(super) fn verdict(wording: &Wording, choice: &Choice) -> Vec<Statement> {
    let lines = match choice {
        Choice::Solved(all) => solutions::lines(wording, all),
        Choice::Undecided {
            candidates,
            favourite,
        } => undecided(wording, candidates, *favourite),
        Choice::BestUndecided { candidates } => undecided_best(wording, candidates),
        Choice::NoneMeets { closest, drawback } => {
            let mut lines = none_meets(wording, closest.as_ref());
            if let (Some(closest), Some(figure)) = (closest, *drawback) {
                let clause = drawback_clause(wording, &closest.cases, figure);
                lines.push(format!("Besides, {clause}."));
            }
            lines
        }
        Choice::HighestLoad {
            chosen,
            drawback,
            first_miss,
        } => capacity(wording, chosen, *drawback, first_miss.as_ref()),
        Choice::Only(pick) => {
            let name = wording.names.group(&pick.chosen, "and");
            let sentence = format!("Only {name} meets {}", wording.the_goals());
            with_drawback_and_rival(wording, &sentence, pick)
        }
        Choice::Several {
            meeting,
            are_tied,
            undecided,
            drawbacks,
            rejected,
        } => {
            let objective = wording.decision.objective.as_ref();
            let mut lines = vec![match objective {
                Some(objective) if *are_tied => all_tied(wording, meeting, objective),
                _ => all_meeting(wording, meeting, undecided),
            }];
            for &Drawback { case, figure } in drawbacks {
                let clause = drawback_clause(wording, &[case], figure);
                lines.push(format!("With {}, {clause}.", wording.names.called(case)));
            }
            if !undecided.is_empty() {
                let names = wording.names.group(undecided, "and");
                lines.push(format!("Not proven, but possible too: {names}."));
            }
            lines.extend(rejected.iter().map(|miss| rejection(wording, miss)));
            lines
        }
        Choice::Best(pick) => with_drawback_and_rival(wording, &best(wording, pick), pick),
    };
    lines.into_iter().map(Statement::Sentence).collect()
}

/// Cases with their value of the objective, such as `D1 replicas, 40 USD/month`.
fn with_objective(wording: &Wording, cases: &[usize]) -> String {
    let names = wording.names.group(cases, "or");
    let Some(Objective { selection, .. }) = &wording.decision.objective else {
        return names;
    };

    let profiles = wording.profiles(cases);
    match selection.figure {
        Figure::Throughput => names,
        Figure::Cost => format!("{names}, {}", wording.values(&profiles, selection)),
        _ => format!("{names}, {}", wording.labelled(&profiles, selection)),
    }
}

fn undecided(wording: &Wording, candidates: &[usize], favourite: usize) -> Vec<String> {
    let Some(check) = wording.decision.profiles[favourite].assessment.tightest() else {
        return Vec::new();
    };
    let names = wording.names.group(candidates, "or");
    let subject = if candidates.len() > MAX_NAMED {
        capitalised(&names)
    } else {
        names
    };
    let mut chances = format!("{subject} may meet {}.", wording.the_goals());

    let profiles = &wording.decision.profiles;
    let rejected: Vec<usize> = (0..profiles.len())
        .filter(|&case| profiles[case].assessment.status() == Status::Misses)
        .collect();
    if !rejected.is_empty() {
        chances += &format!(" Rejected: {}.", wording.names.group(&rejected, "and"));
    }
    vec![wording.inconclusive(favourite, check), chances]
}

fn undecided_best(wording: &Wording, candidates: &[usize]) -> Vec<String> {
    let names = if candidates.len() > MAX_NAMED {
        format!("one of {}", wording.names.count(candidates.len()))
    } else {
        wording.names.group(candidates, "or")
    };
    let title = title_of_best(wording).to_lowercase();
    let mut lines = vec![format!("Inconclusive: the {title} is {names}.")];

    if let Some(Objective { selection, .. }) = &wording.decision.objective {
        let values = wording.labelled(&wording.profiles(candidates), selection);
        lines.push(format!(
            "Too close to rank: {values}. {}",
            wording.more_effort(candidates[0])
        ));
    }
    lines
}

fn none_meets(wording: &Wording, closest: Option<&Miss>) -> Vec<String> {
    let none = wording.names.none();
    let Some(Miss { cases, goal }) = closest else {
        return vec![format!("{none} can be chosen.")];
    };

    let names = wording.names.group(cases, "or");
    let value = wording.labelled(&wording.profiles(cases), &goal.selection);
    let closest = if cases.len() == wording.decision.profiles.len() {
        "In all of them:".to_owned()
    } else {
        format!("Closest: {names}, with")
    };
    let mut lines = vec![
        format!("{none} meets {}.", wording.the_goals()),
        format!("{closest} {value} {}.", goal_in_brackets(goal)),
    ];

    // The name of a city suggests a remedy, which the other cases may already have tried.
    let decision = wording.decision;
    let is_only_goal = decision.goals.len() == 1
        && !decision
            .profiles
            .iter()
            .any(|case| case.assessment.is_ruled_out());
    if is_only_goal
        && goal.selection.cities == Cities::Each
        && cases.len() < decision.profiles.len()
    {
        let noun = wording.names.noun();
        lines.push(format!("No other {noun} is better for its worst city."));
    }
    lines
}

fn capacity(
    wording: &Wording,
    chosen: &[usize],
    drawback: Option<Figure>,
    first_miss: Option<&Miss>,
) -> Vec<String> {
    let decision = highest_load(wording, chosen);
    let next = next_load(wording, first_miss);

    // After a "but", the reader would blame the load for what less load has, too.
    if let Some(figure) = drawback
        && let Some(meeting) = equally_affected(wording, chosen[0], figure)
    {
        let clause = wording.clause(&meeting, &figure.into());
        let remark = format!("At this load and below, {clause}.");
        return vec![format!("{decision}."), remark, next];
    }

    let mut lines = with_drawback(wording, &decision, chosen, drawback);
    lines.push(next);
    lines
}

/// The cases that meet the goals, if there are several and none is clearly better than `case`.
fn equally_affected<'a>(
    wording: &Wording<'a>,
    case: usize,
    figure: Figure,
) -> Option<Vec<&'a Profile>> {
    let profiles = &wording.decision.profiles;
    let value = profiles[case].value(figure)?;
    let mut meeting: Vec<&Profile> = profiles.iter().collect();
    meeting.retain(|profile| profile.assessment.status() == Status::Meets);

    let mut others = meeting.iter().filter_map(|profile| profile.value(figure));
    if meeting.len() < 2 || others.any(|other| is_clearly_worse(figure, value, other)) {
        return None;
    }
    Some(meeting)
}

fn highest_load(wording: &Wording, chosen: &[usize]) -> String {
    // Without servers, nothing shows that a load is safe.
    let profiles = wording.profiles(chosen);
    let has_servers = profiles
        .iter()
        .all(|case| case.value(Figure::Utilization).is_some());
    let title = if has_servers {
        "Highest safe load".to_owned()
    } else {
        format!("Highest load that meets {}", wording.the_goals())
    };
    format!("{title}: {}", wording.names.group(chosen, "or"))
}

fn next_load(wording: &Wording, first_miss: Option<&Miss>) -> String {
    let Some(miss) = first_miss else {
        return "No higher load was tested.".to_owned();
    };
    let load = match miss.cases[..] {
        [only] => wording.names.after_another(only),
        _ => wording.names.group(&miss.cases, "or"),
    };
    format!("At {load}, {}.", reason(wording, miss))
}

/// Why cases are not chosen, such as `14 % of reads are stale (goal < 10 %)`.
fn reason(wording: &Wording, Miss { cases, goal }: &Miss) -> String {
    let profiles = wording.profiles(cases);
    let clause = wording.clause(&profiles, &goal.selection);
    if profiles[0].assessment.status() == Status::Undecided {
        return format!("{clause}: too close to call {}", goal_in_brackets(goal));
    }

    format!("{clause} {}", goal_in_brackets(goal))
}

/// `2 of 3 variants meet the goal`.
fn share_that_meets(wording: &Wording, meeting: usize) -> String {
    let total = wording.decision.profiles.len();
    let all = wording.names.count(total);
    let goals = wording.the_goals();
    match meeting {
        1 => format!("1 of {all} meets {goals}"),
        _ if meeting == total => format!("{} meet {goals}", wording.names.all()),
        _ => format!("{meeting} of {all} meet {goals}"),
    }
}

fn all_meeting(wording: &Wording, meeting: &[usize], undecided: &[usize]) -> String {
    let share = share_that_meets(wording, meeting.len());
    if meeting.len() == wording.decision.profiles.len() {
        return format!("{share}.");
    }

    let names: Vec<String> = meeting
        .iter()
        .map(|&case| wording.names.called(case))
        .collect();
    let listed = format!("{share}: {}.", list(&names));
    if listed.width() <= WIDTH {
        return listed;
    }

    // The values of a number answer the question, so they are worth more than their count.
    let values = if wording.decision.is_ordered {
        match meeting.len() {
            ..=MAX_NAMED => Some(wording.names.group(meeting, "and")),
            _ => wording.names.span(meeting),
        }
    } else {
        None
    };
    match values {
        None if meeting.len() <= MAX_NAMED => {
            format!("{share}: {}.", wording.names.group(meeting, "and"))
        }
        None => format!("{share}."),
        Some(values) if !undecided.is_empty() => format!("{share}: {values}."),
        Some(values) => format!("Only {values} meet {}.", wording.the_goals()),
    }
}

fn all_tied(wording: &Wording, meeting: &[usize], objective: &Objective) -> String {
    let value = wording.labelled(&wording.profiles(meeting), &objective.selection);
    if wording.decision.goals.is_empty() {
        let cases = wording.names.count(meeting.len());
        return format!("{cases} tie, with {value}.");
    }
    let share = share_that_meets(wording, meeting.len());
    format!("{share}, and tie with {value}.")
}

fn minimized_figure(wording: &Wording) -> Option<Figure> {
    let objective = wording.decision.objective.as_ref()?;
    objective.minimize.then_some(objective.selection.figure)
}

fn best(wording: &Wording, pick: &Pick) -> String {
    let chosen = with_objective(wording, &pick.chosen);
    format!("{}: {chosen}", title_of_best(wording))
}

/// Such as `Cheapest that meets the goal`.
fn title_of_best(wording: &Wording) -> String {
    let superlative = match minimized_figure(wording) {
        Some(Figure::Cost) => "Cheapest",
        Some(Figure::StaleRate | Figure::Staleness(_)) => "Least stale",
        Some(Figure::Read(_) | Figure::Write(_)) => "Fastest",
        _ => "Best",
    };

    let has_forbidden = wording
        .decision
        .profiles
        .iter()
        .any(|case| case.assessment.is_ruled_out());
    if !wording.decision.goals.is_empty() {
        format!("{superlative} that meets {}", wording.the_goals())
    } else if has_forbidden {
        format!("{superlative} that is allowed")
    } else {
        superlative.to_owned()
    }
}

fn with_drawback_and_rival(wording: &Wording, decision: &str, pick: &Pick) -> Vec<String> {
    let mut lines = with_drawback(wording, decision, &pick.chosen, pick.drawback);
    lines.extend(pick.rejected.iter().map(|miss| rejection(wording, miss)));
    lines
}

/// The `decision`, which has no full stop yet, with what speaks against it.
fn with_drawback(
    wording: &Wording,
    decision: &str,
    chosen: &[usize],
    drawback: Option<Figure>,
) -> Vec<String> {
    let Some(figure) = drawback else {
        return vec![format!("{decision}.")];
    };

    let clause = drawback_clause(wording, chosen, figure);
    let in_one_line = format!("{decision}, but {clause}.");
    if in_one_line.width() <= WIDTH {
        return vec![in_one_line];
    }
    vec![format!("{decision}."), format!("But {clause}.")]
}

/// A time or a cost is a drawback only beside the best case that could be chosen, so that follows.
fn drawback_clause(wording: &Wording, cases: &[usize], figure: Figure) -> String {
    let clause = wording.clause(&wording.profiles(cases), &figure.into());
    if figure.unit() == Unit::Share {
        return clause;
    }

    let profiles = &wording.decision.profiles;
    let rivals = profiles
        .iter()
        .filter(|case| case.assessment.status() != Status::Misses);
    let values = rivals.filter_map(|case| case.value(figure));
    let Some(lowest) = values.min_by(|a, b| a.value().total_cmp(&b.value())) else {
        return clause;
    };

    // The table shows the rejected cases, too.
    let text_of = |value| wording.value(&figure.into(), value);
    let is_undercut = profiles
        .iter()
        .filter_map(|case| case.value(figure))
        .any(|value| value.value() < lowest.value() && text_of(value) != text_of(lowest));
    let among = if is_undercut { " acceptable" } else { "" };
    format!("{clause} (lowest{among}: {})", text_of(lowest))
}

fn rejection(wording: &Wording, miss: &Miss) -> String {
    let reason = reason(wording, miss);
    let any_of_them = wording.names.group(&miss.cases, "or");
    let profiles = &wording.decision.profiles;
    if profiles[miss.cases[0]].assessment.status() == Status::Undecided {
        return format!("With {any_of_them}, {reason}.");
    }

    let misses = profiles
        .iter()
        .filter(|case| case.assessment.status() == Status::Misses)
        .count();
    if misses == miss.cases.len() {
        let names = wording.names.group(&miss.cases, "and");
        return format!("Rejected: {names}, where {reason}.");
    }

    // Naming only some would let the reader think that the others pass.
    let all = wording.names.count(profiles.len());
    format!("Rejected: {misses} of {all}. With {any_of_them}, {reason}.")
}
