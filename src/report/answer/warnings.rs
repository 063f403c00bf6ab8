//! The warnings below the verdict, in words.

use edgelag_experiment::{Caveat, MAX_NAMED};
use edgelag_model::case::Figure;

use super::choice::with_objective;
use super::names::CaseKind;
use super::text::list;
use super::wording::{Wording, exceeded_limit, label, more_trials};
use super::{assumptions, flows};
use crate::text::numbers::duration_option;

/// The text that follows `Warning: `.
pub(super) fn warning(wording: &Wording, caveat: &Caveat) -> String {
    let names = |cases: &[usize]| wording.names.group(cases, "and");
    let with = |cases: &[usize]| match wording.decision.profiles.len() {
        1 => String::new(),
        _ => format!("with {}, ", wording.names.group(cases, "or")),
    };

    match caveat {
        Caveat::Assumed { aspect, groups } => assumptions::warning(wording, *aspect, groups),
        Caveat::MaximumNearLimit { cases, figure } => format!(
            "{}{} is near its limit. More trials may exceed it.",
            with(cases),
            figure.label()
        ),
        Caveat::LoadNotSimulated { cases, .. } if cases.is_empty() => {
            "server load is not simulated.".to_owned()
        }
        Caveat::LoadNotSimulated {
            cases,
            best_checked,
        } => {
            let mut text = format!("server load is not simulated for {}.", names(cases));
            if !best_checked.is_empty() {
                let best = with_objective(wording, best_checked);
                text += &format!(" Best with a checked load: {best}.");
            }
            text
        }
        Caveat::ObjectiveUnknown(cases) => {
            let objective = wording.decision.objective.as_ref();
            let figure = objective.map(|objective| label(&objective.selection));
            format!(
                "{} could not be ranked: {} unknown.",
                names(cases),
                figure.unwrap_or_default()
            )
        }
        Caveat::LeaderUndecided {
            cases,
            figure,
            trials,
        } => format!(
            "too few trials to rank {} by {}. Rerun with {}.",
            names(cases),
            figure.label(),
            more_trials(*trials)
        ),
        Caveat::StillFilling { duration } => format!(
            "caches were still filling. Rerun with {}.",
            duration_option(*duration)
        ),
        Caveat::UsersWait(cases) => format!(
            "{}waiting users send less during {}, which hides failures.",
            with(cases),
            wording.incidents()
        ),
        Caveat::BacklogInSample(cases) => format!(
            "{}the backlog outlasts the sample, so all figures but the overload are rough.",
            with(cases)
        ),
        Caveat::Trouble {
            cases,
            figures,
            others,
        } => {
            let trouble = wording.trouble(&wording.profiles(cases), figures);
            let mut text = format!("{}{trouble}", with(cases));
            if !others.is_empty() {
                text += &format!(" Less badly affected: {}.", names(others));
            }
            text
        }
        Caveat::Flow { client, doubt } => flows::warning(client, *doubt),
        Caveat::OutlastsRun(cases) if cases.len() > MAX_NAMED => {
            format!("{}some old values outlast the run.", with(cases))
        }
        Caveat::OutlastsRun(cases) => {
            let with_time = |&case: &usize| {
                let profile = &wording.decision.profiles[case];
                let time = wording.reading(profile, &Figure::MAX_STALENESS.into());
                format!("{} ({time})", wording.names.called(case))
            };
            let named: Vec<String> = cases.iter().map(with_time).collect();
            format!("some old values outlast the run with {}.", list(&named))
        }
        Caveat::NotAllowed(cases) => {
            let limit = exceeded_limit(&wording.decision.profiles[cases[0]]);
            match cases[..] {
                // The name of a setting would only repeat its value, and the table marks its row.
                [_] if wording.names.kind() == CaseKind::Setting => {
                    format!("the system does not allow {limit}.")
                }
                [_] => format!("{} is not allowed: it has {limit}.", names(cases)),
                _ => format!("{} are not allowed. The first has {limit}.", names(cases)),
            }
        }
    }
}
