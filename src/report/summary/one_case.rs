//! The verdict on a single case, in words.

use edgelag_experiment::{CaseVerdict, Check, Finding, Incidents, MAX_NAMED, Profile, Status};
use edgelag_model::case::{Case, Figure, Period, Selection};

use super::flows::FlowWording;
use super::names::quoted;
use super::simulated::faults_in_words;
use super::statement::Statement;
use super::text::{WIDTH, first_that_fits, list};
use super::wording::{
    Wording, cause_of_staleness, goal_in_brackets, spread_of_times, unknown_queue, why_ruled_out,
};
use crate::text::numbers::AT_LEAST;

/// The line on latency names at most this many namespaces.
const MAX_NAMESPACES: usize = 4;

pub(super) fn verdict(wording: &Wording, findings: &CaseVerdict, case: &Case) -> Vec<Statement> {
    let profile = &wording.decision.profiles[0];
    let mut lines = match findings.status {
        Some(status) => judgement(wording, profile, status),
        None => Vec::new(),
    };

    lines.extend(unknown_queue(profile));

    for about in &findings.findings {
        if let Finding::Flow(position) = about.finding {
            let advice = &profile.flows[position];
            lines.extend(FlowWording { case, advice }.lines(wording, profile));
            continue;
        }

        let subject = about
            .namespace
            .map_or(profile, |index| &profile.namespaces[index]);
        let line = sentence(wording, subject, &about.finding);

        // A loss comes from all faults together, and says nothing without them.
        let is_loss = about.finding == Finding::Trouble(vec![Figure::LostWrites]);
        if is_loss && subject.incidents.has_faults() && !subject.loses_to_clocks {
            let faults = faults_in_words(&[case]);
            lines.push(format!("{line} Simulated: {faults}."));
        } else {
            lines.push(line);
        }
    }
    lines.extend(further_broken_flows(profile, findings));
    let further = [
        latency(wording, profile),
        cities_and_writes(wording, profile),
    ];
    lines.extend(further.into_iter().take(findings.spare_lines).flatten());
    if lines.is_empty() {
        lines.push("The run has no reads and no writes to report on.".to_owned());
    }
    lines
        .iter()
        .map(|line| Statement::capitalised(line))
        .collect()
}

/// Names the clients whose flows break, and for which the verdict has no room.
fn further_broken_flows(profile: &Profile, verdict: &CaseVerdict) -> Option<String> {
    let mut names = Vec::new();
    for (position, advice) in profile.flows.iter().enumerate() {
        let is_stated = verdict
            .findings
            .iter()
            .any(|about| about.finding == Finding::Flow(position));
        if advice.is_subject && !advice.breaks.is_empty() && !is_stated {
            names.push(quoted(&advice.client));
        }
    }

    match names.len() {
        0 => None,
        1..=MAX_NAMED => Some(format!("flows of {} break, too.", list(&names))),
        count => Some(format!("flows of {count} more clients break, too.")),
    }
}

fn judgement(wording: &Wording, profile: &Profile, status: Status) -> Vec<String> {
    if let Some(reason) = why_ruled_out(profile) {
        return vec![reason];
    }
    let Some(check) = profile.assessment.tightest() else {
        return Vec::new();
    };

    let beside_goal = |check: &Check| {
        let value = wording.labelled(&[profile], &check.goal.selection);
        format!("{value} {}", goal_in_brackets(&check.goal))
    };
    match status {
        Status::Meets if wording.stated_goals() == 2 => vec!["Both goals are met.".to_owned()],
        Status::Meets if wording.stated_goals() > 2 => {
            vec![format!("All {} goals are met.", wording.stated_goals())]
        }
        Status::Meets => vec![format!("Goal met: {}.", beside_goal(check))],
        Status::Misses => {
            let mut lines = vec![format!("Goal missed: {}.", beside_goal(check))];
            let others = profile.assessment.further_misses();
            if !others.is_empty() {
                let others: Vec<String> = others.into_iter().map(beside_goal).collect();
                lines.push(format!("Also missed: {}.", list(&others)));
            }
            lines
        }
        Status::Undecided => vec![wording.inconclusive(0, check)],
    }
}

/// A finding as a sentence, without a capital.
fn sentence(wording: &Wording, profile: &Profile, finding: &Finding) -> String {
    let lead = match &profile.namespace {
        Some(name) => format!("in {}, ", quoted(name)),
        None => String::new(),
    };
    let during = wording.when_taken(&[profile], &Figure::StaleRate.into());
    let during_all = format!("during {}, ", wording.incidents());
    let is_never = |figure: Figure| profile.value(figure).is_some_and(|it| it.is_guaranteed);

    let text = match finding {
        Finding::Trouble(figures) => {
            wording.trouble(&[profile], figures) + &time_unanswered(wording, profile, figures)
        }
        Finding::Flow(_) => unreachable!("flows have lines of their own"),
        Finding::NoLostWrites if is_never(Figure::LostWrites) => {
            "acknowledged writes are never lost.".to_owned()
        }
        Finding::NoLostWrites => "no lost write was seen.".to_owned(),
        Finding::NoFailures => format!("{during_all}no failure was seen."),
        Finding::OnlyDelays => format!(
            "{during_all}no failure was seen. Longest time without an answer: {}.",
            wording.reading(profile, &Figure::LongestOutage.into())
        ),
        Finding::Stale(figures) => {
            return staleness(wording, profile, figures, &format!("{lead}{during}"));
        }
        Finding::StalePossible => format!(
            "{during}no read was stale, but one can be {} after a write.",
            how_long(wording, profile, Figure::MAX_STALENESS)
        ),
        Finding::NoStale if is_never(Figure::StaleRate) => "reads are never stale.".to_owned(),
        Finding::NoStale => format!("{during}no stale read was seen."),
        Finding::StaleUntested => "stale reads are untested: nothing is written.".to_owned(),
        Finding::OriginChanges => {
            let before =
                profile.value(Selection::of(Figure::OriginRequests).in_period(Period::Before));
            let change = before.zip(profile.value(Figure::OriginRequests));
            let change = change.map(|(from, to)| wording.change(Figure::OriginRequests, from, to));
            let during = wording.when_taken(&[profile], &Figure::OriginRequests.into());
            format!("{during}{}.", change.unwrap_or_default())
        }
        Finding::Routing(figures) => routing(wording, profile, figures),
        Finding::Above(figure) => format!("{}.", wording.clause(&[profile], &(*figure).into())),
    };
    format!("{lead}{text}")
}

fn routing(wording: &Wording, profile: &Profile, figures: &[Figure]) -> String {
    let mut clauses = Vec::new();
    for &figure in figures {
        let mut clause = wording.clause(&[profile], &figure.into());
        if figure == Figure::WaitingReads {
            let wait = wording.reading(profile, &Profile::READ_WAIT.into());
            clause = format!("{clause}, {wait} on average");
        }
        clauses.push(clause);
    }
    format!("{}.", clauses.join("; "))
}

/// A share of failures during a long fault can be a short time in which nothing works at all.
fn time_unanswered(wording: &Wording, profile: &Profile, figures: &[Figure]) -> String {
    const NOTABLE_SECONDS: f64 = 1.0;

    let is_failure =
        |figure: &Figure| matches!(figure, Figure::ReadErrorRate | Figure::WriteErrorRate);
    let is_notable = profile.number(Figure::LongestOutage) >= NOTABLE_SECONDS;
    if !profile.incidents.has_faults() || !figures.iter().any(is_failure) || !is_notable {
        return String::new();
    }

    let time = wording.reading(profile, &Figure::LongestOutage.into());
    format!(" Longest time without an answer: {time}.")
}

fn staleness(wording: &Wording, profile: &Profile, figures: &[Figure], lead: &str) -> String {
    let cause = cause_of_staleness(profile);
    let share = wording.clause_without_period(&[profile], &Figure::StaleRate.into());
    if !figures.contains(&Figure::MAX_STALENESS) {
        return format!("{lead}{share}.{cause}");
    }

    let head = if figures.contains(&Figure::StaleRate) {
        format!("{lead}{share},")
    } else {
        "reads can be stale".to_owned()
    };
    let how_long = how_long(wording, profile, Figure::MAX_STALENESS);
    let forms = [
        format!("{head} {how_long} after a write.{cause}"),
        format!("{head} {how_long}.{cause}"),
    ];
    first_that_fits(forms, WIDTH)
}

/// A longest time, such as `for up to 10 s`.
fn how_long(wording: &Wording, profile: &Profile, figure: Figure) -> String {
    let time = wording.reading(profile, &figure.into());
    match time.strip_prefix(AT_LEAST) {
        Some(seen) => format!("for at least {seen}"),
        None => format!("for up to {time}"),
    }
}

/// The latency of reads or, without reads, of writes.
fn latency(wording: &Wording, profile: &Profile) -> Option<String> {
    if !profile.namespaces.is_empty() {
        return latency_by_namespace(wording, &profile.namespaces);
    }

    let (operations, p50, p99) = if profile.value(Figure::READ_P50).is_some() {
        ("reads", Figure::READ_P50, Figure::READ_P99)
    } else {
        ("writes", Figure::WRITE_P50, Figure::WRITE_P99)
    };
    let median = profile.value(p50)?.value();
    Some(spread_of_times(
        operations,
        median,
        profile.value(p99)?.value(),
    ))
}

/// The cities in which reads are clearly worse than in all together, and the time of writes.
fn cities_and_writes(wording: &Wording, profile: &Profile) -> Option<String> {
    // Without reads, the line on latency is about writes.
    profile.value(Figure::READ_P50)?;

    let mut sentences = Vec::new();
    sentences.extend(worst_cities(wording, profile));
    if let Some(slow) = profile.value(Figure::WRITE_P99) {
        // Writes that take no time are those of a scenario without a network.
        let time = wording.value(&Figure::WRITE_P99.into(), slow);
        if !time.starts_with('<') {
            sentences.push(format!("Write p99: {time}."));
        }
    }

    if sentences.is_empty() {
        return None;
    }
    Some(sentences.join(" "))
}

fn worst_cities(wording: &Wording, profile: &Profile) -> Option<String> {
    // Cities have figures only for the whole run, and the lines above are about the incidents.
    if profile.incidents != Incidents::None {
        return None;
    }

    let worst = |figure: Figure, label: &str| {
        let value = wording.decision.worst_city(figure)?;
        let city = wording.names.place(value.location.as_deref()?);
        let value = wording.value(&figure.into(), value);
        Some(format!("{city} ({label}{value})"))
    };
    let has_stale_reads = profile.number(Figure::StaleRate) > Figure::StaleRate.floor();

    let text = match (
        worst(Figure::READ_P99, "p99 "),
        worst(Figure::StaleRate, ""),
    ) {
        (Some(slowest), Some(stalest)) => format!("Slowest city: {slowest}; stalest: {stalest}."),
        (Some(slowest), None) if has_stale_reads => {
            format!("Slowest city: {slowest}; stalest: no clear one.")
        }
        (Some(slowest), None) => format!("Slowest city: {slowest}."),
        (None, Some(stalest)) => format!("Stalest city: {stalest}."),
        (None, None) => return None,
    };
    Some(text)
}

fn latency_by_namespace(wording: &Wording, namespaces: &[Profile]) -> Option<String> {
    if namespaces.len() > MAX_NAMESPACES {
        return None;
    }

    let mut values = Vec::new();
    for profile in namespaces {
        let value = wording.reading(profile, &Figure::READ_P99.into());
        values.push(format!(
            "{value} in {}",
            quoted(profile.namespace.as_deref()?)
        ));
    }
    Some(format!("Read p99: {}.", list(&values)))
}
