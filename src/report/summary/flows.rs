//! The verdict on the flows of a client, in words: how many break, why, and the time to choose.

use edgelag_experiment::{
    Effect, FigureValue, FlowAdvice, FlowDoubt, Incidents, Profile, StepBreaks, TimeSetting,
    TimeToChoose,
};
use edgelag_model::case::{Break, Case, Figure, Flow, Period, Selection};
use edgelag_model::workload::OpKind;
use edgelag_scenario::text::escape;

use super::names::{key_of_step, place, quoted};
use super::text::list;
use super::wording::{Wording, spread_of_times};
use crate::text::numbers::{exact_time, percent};

/// The flows of one client in one case.
#[derive(Clone, Copy)]
pub(super) struct FlowWording<'a> {
    pub(super) case: &'a Case,
    pub(super) advice: &'a FlowAdvice,
}

impl FlowWording<'_> {
    /// What happens and, if the run shows any, the times to choose. The lines have no capitals.
    pub(super) fn lines(self, wording: &Wording, profile: &Profile) -> Vec<String> {
        let has_broken = !self.advice.breaks.is_empty();
        let mut lines = vec![if has_broken {
            self.broken(wording, profile)
        } else {
            self.intact(profile)
        }];

        if self.advice.has_times() {
            lines.push(if has_broken {
                self.remedy(wording)
            } else {
                self.shortest_keeps()
            });
        }
        lines
    }

    /// Such as `"visitors" flows`.
    pub(super) fn flows(self) -> String {
        format!("{} flows", quoted(&self.advice.client))
    }

    fn flow(&self) -> &Flow {
        &self.case.flows[self.advice.flow]
    }

    fn selection(self, figure: Figure) -> Selection {
        Selection::of(figure).of_flow(&self.advice.client)
    }

    /// The key of the step at this position, in quotes.
    pub(super) fn key(self, step: usize) -> String {
        key_of_step(self.case, &self.flow().steps[step])
    }

    /// The key of the earlier step whose version this one requires.
    pub(super) fn earlier_key(self, step: usize) -> String {
        let requirement = self.flow().steps[step].requirement;
        self.key(requirement.map_or(step, |requirement| requirement.step))
    }

    fn intact(self, profile: &Profile) -> String {
        let time = |figure| {
            let selection = self.selection(figure).in_period(Period::WholeRun);
            Some(profile.value(selection)?.value())
        };
        let times = time(Figure::FLOW_P50).zip(time(Figure::FLOW_P99));
        let spread = |noun: &str| times.map(|(p50, p99)| spread_of_times(noun, p50, p99));

        // Untested is not passed.
        if !self.advice.is_tested() {
            return spread(&self.flows()).unwrap_or_default();
        }
        let none = format!("no {} flow breaks.", quoted(&self.advice.client));
        match spread("flows") {
            Some(spread) if !self.advice.has_times() => format!("{none} {spread}"),
            _ => none,
        }
    }

    fn shortest_keeps(self) -> String {
        let sentences: Vec<String> = self
            .advice
            .ample_keeps()
            .map(|time| self.shortest_keep(time))
            .collect();
        sentences.join(" ")
    }

    fn shortest_keep(self, time: &TimeToChoose) -> String {
        let key = self.key(time.step);
        let Some(enough) = time.for_all else {
            return format!("None needed an old version of {key}.");
        };

        let enough = exact_time(enough);
        let present = if time.present == time.for_all {
            String::new()
        } else {
            now(time).unwrap_or_default()
        };
        let would = if time.is_limit {
            "would be"
        } else {
            "would have been"
        };
        format!("Keeping old versions of {key} for {enough}{present} {would} enough.")
    }

    fn broken(self, wording: &Wording, profile: &Profile) -> String {
        // Flows break at changes, which need not happen during an incident.
        let usual = self.selection(Figure::FlowFailures);
        let whole_run = usual.clone().in_period(Period::WholeRun);
        let share = |selection: &Selection| profile.value(selection).map(FigureValue::value);

        // The causes are those of the whole run, and may be others during an incident.
        let of_whole_run = if share(&usual) > share(&whole_run) {
            format!(
                ". In the whole run, {} do",
                wording.reading(profile, &whole_run)
            )
        } else {
            String::new()
        };
        let selection = if share(&usual) >= share(&whole_run) {
            usual
        } else {
            whole_run
        };

        // The goal's line has the same value, with the digits that its limit needs.
        let of_all_flows = Selection {
            flow: None,
            ..selection.clone()
        };
        let is_worst = share(&of_all_flows) == share(&selection);
        format!(
            "{}{} of {} break{of_whole_run}, {}.",
            wording.when_taken(&[profile], &selection),
            wording.reading(profile, if is_worst { &of_all_flows } else { &selection }),
            self.flows(),
            self.because()
        )
    }

    fn because(self) -> String {
        match &self.advice.breaks[..] {
            [] => String::new(),
            [only] => format!("because {}", self.cause(only)),
            [first, second] if self.are_mismatches(first, second) => format!(
                "because {} does not match {}",
                self.earlier_key(first.step),
                self.key(first.step)
            ),
            [main, ..] => format!("most often because {}", self.cause(main)),
        }
    }

    /// Whether one step finds both older and newer versions than belong to another key.
    fn are_mismatches(self, first: &StepBreaks, second: &StepBreaks) -> bool {
        let is_mismatch = |it: &StepBreaks| matches!(it.cause, Break::TooNew | Break::TooOld);
        first.step == second.step
            && is_mismatch(first)
            && is_mismatch(second)
            && self.follows_other_read(first.step)
    }

    fn follows_other_read(self, step: usize) -> bool {
        let steps = &self.flow().steps;
        steps[step].requirement.is_some_and(|requirement| {
            let earlier = &steps[requirement.step];
            earlier.kind == OpKind::Read && earlier.key != steps[step].key
        })
    }

    fn cause(self, breaks: &StepBreaks) -> String {
        let step = &self.flow().steps[breaks.step];
        let there = match step.at[..] {
            [only] => format!(" in {}", place(&self.case.locations[only])),
            _ => String::new(),
        };
        let subject = if self.follows_other_read(breaks.step) {
            self.earlier_key(breaks.step)
        } else {
            format!("step {}", breaks.step + 1)
        };
        let needs = format!("{subject} needs a version of {}", self.key(breaks.step));

        match breaks.cause {
            Break::TooNew => format!("{needs} that is gone"),
            Break::TooOld => format!("{needs} that has not arrived{there} yet"),
            Break::ReadYourWrites => format!("they do not find their own write{there}"),
            Break::Error => format!("step {} fails{there}", breaks.step + 1),
        }
    }

    fn remedy(self, wording: &Wording) -> String {
        let changes: Vec<String> = self.advice.too_short().map(|it| self.change(it)).collect();
        if changes.is_empty() {
            return "the run does not show how long they would have to wait.".to_owned();
        }
        let changes = list(&changes);

        let of_run = match wording.decision.incidents {
            Incidents::None => "",
            _ => " of the whole run",
        };
        // A sample says nothing about a tail that it has not seen.
        let would_break = if self.advice.has_limits() {
            "would break"
        } else {
            "of these would have broken"
        };
        let effect = match self.advice.effect {
            Effect::NoneBreaks => format!("none {would_break}"),
            Effect::GoalsOpen => return self.too_short_to_tell(&changes),
            Effect::MeetsGoals => "they would meet the goal".to_owned(),
            Effect::StillMeetsGoals => "they would still meet the goal".to_owned(),
            Effect::FewBreak => format!("hardly any {would_break}"),
            Effect::NoneUpTo(step) => format!("they would get past step {}", step + 1),
            Effect::FailuresRemain(share) => {
                format!(
                    "{}{of_run} would still break, because steps fail",
                    percent(share)
                )
            }
            Effect::UnknownRemain(share) => format!(
                "up to {}{of_run} would still break; the run does not show how long these need",
                percent(share).trim_start_matches('<')
            ),
            Effect::Open => {
                "fewer would break, but the run is too short to show what is enough".into()
            }
        };
        format!(
            "{}with {changes}, {effect}.{}",
            self.wrong_order(),
            self.alternative()
        )
    }

    /// The time that these flows needed is no advice for a goal.
    fn too_short_to_tell(self, changes: &str) -> String {
        format!(
            "{}the run is too short to tell which time meets the goal. \
             These flows alone needed {changes}.",
            self.wrong_order()
        )
    }

    /// The start of a sentence if a writer has the wrong order; otherwise empty.
    fn wrong_order(self) -> String {
        let mut writers = self.advice.too_short().filter_map(|it| match it.setting {
            TimeSetting::ReversedWrites { flow, .. } => Some(&self.case.flows[flow].name),
            _ => None,
        });
        match writers.next() {
            Some(name) => {
                format!("{} writes in the wrong order: ", quoted(name))
            }
            None => String::new(),
        }
    }

    /// What follows `with`, such as `a wait of 1.9 s (now 200 ms) before step 2`.
    fn change(self, time: &TimeToChoose) -> String {
        let length = exact_time(time.chosen().unwrap_or_default());
        let now = now(time).unwrap_or_default();
        let key = self.key(time.step);
        let earlier_key = self.earlier_key(time.step);
        let step = time.step + 1;

        let is_alike = |other: &&TimeToChoose| other.setting == time.setting;
        let alike = self.advice.too_short().filter(is_alike);
        let is_first = alike.clone().all(|other| other.step >= time.step);

        match (time.setting, time.present) {
            (TimeSetting::Keep, _) if alike.count() > 1 => {
                let since = if is_first {
                    " after they are replaced"
                } else {
                    ""
                };
                format!("old versions of {key} for step {step} kept for {length}{now}{since}")
            }
            (TimeSetting::Keep, _) => {
                format!("old versions of {key} kept for {length}{now} after they are replaced")
            }
            (TimeSetting::Wait, Some(_)) if !is_first => {
                format!("a wait of {length}{now} before step {step}")
            }
            (TimeSetting::Wait, Some(_)) => {
                format!("a wait of {length}{now} before step {step}, or retries for that long")
            }
            (TimeSetting::Wait, None) => {
                format!("{length} more of waiting or retrying at step {step}")
            }
            (TimeSetting::WaitOfWriter { flow, .. }, present) => {
                let writer = quoted(&self.case.flows[flow].name);
                let further = if present.is_some() { "" } else { "further " };
                format!("a {further}wait of {length}{now} before {writer} writes {earlier_key}")
            }
            (TimeSetting::ReversedWrites { .. }, _) if time.chosen() == Some(0.0) => {
                format!("{key} written before {earlier_key}")
            }
            (TimeSetting::ReversedWrites { .. }, _) => {
                format!("{key} written {length} before {earlier_key}")
            }
        }
    }

    /// Readers can retry in place of a writer that waits. The sentence begins with a space.
    fn alternative(self) -> String {
        let times: Vec<&TimeToChoose> = self.advice.too_short().collect();
        let [time] = times[..] else {
            return String::new();
        };
        if !time.setting.is_of_writer() {
            return String::new();
        }

        let gap = time.setting.gap().as_secs_f64();
        let length = exact_time(time.chosen().unwrap_or_default() - time.origin() + gap);
        let has_retries = self.flow().steps[time.step].retries.is_some();
        let longer = if has_retries { " longer" } else { "" };
        format!(" Or let step {} retry for {length}{longer}.", time.step + 1)
    }
}

/// Such as ` (now 10 min)`; `None` without a present value above 0.
fn now(time: &TimeToChoose) -> Option<String> {
    let present = time.present.filter(|&seconds| seconds > 0.0)?;

    // Beside a time in minutes, 300 s are hard to compare.
    let text = exact_time(present);
    let is_in_minutes = time
        .chosen()
        .is_some_and(|it| exact_time(it).ends_with("min"));
    if is_in_minutes && text.ends_with(" s") && present % 60.0 == 0.0 {
        return Some(format!(" (now {} min)", present / 60.0));
    }
    Some(format!(" (now {text})"))
}

/// The text that follows `Warning: `.
pub(super) fn warning(client: &str, doubt: FlowDoubt) -> String {
    let name = quoted(client);
    let untested = format!("whether {name} flows find the right versions is untested");

    match doubt {
        FlowDoubt::NothingRequired => {
            format!("{untested}: no read requires a version that anybody changes.")
        }
        FlowDoubt::NoChanges => format!("{untested}: none changes after the warm-up."),
        FlowDoubt::NeedsRerun => {
            format!(
                "{name} flows that are saved may break for another reason. Rerun with the new times."
            )
        }
        FlowDoubt::EarlyReadCached(step) => format!(
            "an early read can put the old value into a cache, so a shorter wait may do. \
             Try some with --vary client.{}.steps.{}.after=A,B.",
            escape(client),
            step + 1
        ),
    }
}
