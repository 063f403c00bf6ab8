//! The warnings below the verdict, in words.

use edgelag_experiment::Caveat;
use edgelag_scenario::text::escape;

use super::names::CaseKind;
use super::wording::{Wording, exceeded_limit, label, unknown_queue};
use super::{assumptions, flows};

/// The text that follows `Warning: `.
pub(super) fn warning(wording: &Wording, caveat: &Caveat) -> String {
    let names = |cases: &[usize]| wording.names.group(cases, "and");
    let with = |cases: &[usize]| match wording.decision.profiles.len() {
        1 => String::new(),
        _ => format!("with {}, ", wording.names.group(cases, "or")),
    };

    match caveat {
        Caveat::Assumed { aspect, groups } => assumptions::warning(wording, *aspect, groups),
        Caveat::ObjectiveUnknown(cases) => {
            let objective = wording.decision.objective.as_ref();
            let figure = objective.map(|objective| label(&objective.selection));
            format!(
                "{} could not be ranked: {} unknown.",
                names(cases),
                figure.unwrap_or_default()
            )
        }
        Caveat::UsersWait(cases) => format!(
            "{}waiting users send less during {}, which hides failures.",
            with(cases),
            wording.incidents()
        ),
        Caveat::UnknownQueue(cases) => {
            let lines = unknown_queue(&wording.decision.profiles[cases[0]]);
            format!("{}{}", with(cases), lines.join(" "))
        }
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
        Caveat::Overloaded(cases) => {
            let first = &wording.decision.profiles[cases[0]].assessment;
            let servers = escape(first.overloaded.as_deref().unwrap_or_default());
            format!(
                "{}{servers} cannot keep up: the queue grows without bound.",
                with(cases)
            )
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
