//! The figures of a verdict that depend on what a preset only assumes.

use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexMap;

use edgelag_model::case::{Figure, Objective, Selection};
use edgelag_scenario::SystemValue;

use super::choice::Choice;
use super::decisive_values::{Assumption, SystemValues};
use super::differences::allowed;
use super::findings::CaseVerdict;
use super::profile::{CaseResults, Profile};
use super::verdict::Verdict;

/// More warnings about assumptions would hide the others.
const MAX_ASPECTS: usize = 2;
/// Nearly all presets assume a few milliseconds somewhere. So without a goal or a comparison, a
/// latency of fewer seconds than this is worth no warning.
const NOTICEABLE_LATENCY: f64 = 0.01;
/// Above this load, half as many servers as a preset assumes would be overloaded.
const NOTICEABLE_LOAD: f64 = 0.5;

/// A group of figures that depend on the same values.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Aspect {
    /// How many writes are lost.
    Losses,
    /// How many operations fail, and for how long.
    Failures,
    /// How busy servers are, and the highest load.
    Capacity,
    /// How often and for how long reads are stale.
    Staleness,
    /// How long reads take, and perhaps writes.
    Latency,
    /// How long writes take, if nothing assumed decides that of reads.
    WriteLatency,
    /// The bill.
    Cost,
}

/// Cases in which the same assumptions decide an aspect.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Assuming {
    /// Positions in the list of profiles, in ascending order.
    pub cases: Vec<usize>,
    /// At least one, in the order of their topics.
    pub assumptions: Vec<Assumption>,
}

/// A figure of a case on which the verdict rests.
struct Stated<'a> {
    case: usize,
    /// That of the case, or of one of its namespaces.
    profile: &'a Profile,
    selection: Selection,
    /// Whether it is held against a goal or against other cases, and not only described.
    is_judged: bool,
}

impl Aspect {
    fn of(figure: Figure) -> Option<Aspect> {
        Some(match figure {
            Figure::LostWrites => Aspect::Losses,
            Figure::ReadErrorRate | Figure::WriteErrorRate | Figure::LongestOutage => {
                Aspect::Failures
            }
            Figure::Utilization | Figure::Throughput => Aspect::Capacity,
            Figure::StaleRate | Figure::Staleness(_) | Figure::MonotonicReadsViolations => {
                Aspect::Staleness
            }
            Figure::Read(_) => Aspect::Latency,
            Figure::Write(_) => Aspect::WriteLatency,
            Figure::Cost => Aspect::Cost,
            _ if figure.counts_broken_flows() => Aspect::Staleness,
            _ => return None,
        })
    }
}

/// The first aspects of the verdict that assumptions decide, each with the cases in which they do.
pub(super) fn assumed_aspects(
    cases: &[CaseResults],
    profiles: &[Profile],
    verdict: &Verdict,
    objective: Option<&Objective>,
) -> Vec<(Aspect, Vec<Assuming>)> {
    let mut figures = stated_figures(profiles, verdict, objective);
    figures.extend(high_loads(profiles, &figures));

    let mut found: IndexMap<Aspect, BTreeMap<usize, BTreeSet<Assumption>>> = IndexMap::new();
    for stated in figures {
        let Some(aspect) = Aspect::of(stated.selection.figure) else {
            continue;
        };
        for assumption in stated.assumptions(cases[stated.case]) {
            let by_case = found.entry(aspect).or_default();
            by_case.entry(stated.case).or_default().insert(assumption);
        }
    }

    // One warning serves for reads and writes.
    if found.contains_key(&Aspect::Latency) {
        let of_writes = found.shift_remove(&Aspect::WriteLatency);
        for (case, assumptions) in of_writes.into_iter().flatten() {
            let by_case = &mut found[&Aspect::Latency];
            by_case.entry(case).or_default().extend(assumptions);
        }
    }

    let first = found.into_iter().take(MAX_ASPECTS);
    first
        .map(|(aspect, by_case)| (aspect, with_equal_assumptions(by_case)))
        .collect()
}

fn with_equal_assumptions(by_case: BTreeMap<usize, BTreeSet<Assumption>>) -> Vec<Assuming> {
    let mut groups: BTreeMap<BTreeSet<Assumption>, Vec<usize>> = BTreeMap::new();
    for (case, assumptions) in by_case {
        groups.entry(assumptions).or_default().push(case);
    }

    let mut all = Vec::new();
    for (assumptions, cases) in groups {
        let assumptions = Vec::from_iter(assumptions);
        all.push(Assuming { cases, assumptions });
    }
    all.sort_by_key(|group| group.cases[0]);
    all
}

impl<'a> Stated<'a> {
    fn judged(profiles: &'a [Profile], case: usize, selection: Selection) -> Stated<'a> {
        Stated {
            case,
            profile: &profiles[case],
            selection,
            is_judged: true,
        }
    }

    fn described(profile: &'a Profile, figure: Figure) -> Stated<'a> {
        Stated {
            case: 0,
            profile,
            selection: figure.into(),
            is_judged: false,
        }
    }

    fn assumptions(&self, results: CaseResults) -> Vec<Assumption> {
        if !results.values.iter().any(SystemValue::is_assumed) {
            return Vec::new();
        }
        let value = self.profile.value(&self.selection);
        let namespace = value.and_then(|value| value.namespace.as_deref());
        let values = SystemValues::new(results.values, namespace);

        // Nearly all presets assume their places, and each answer shows them.
        let mut found = values.deciding(results, self.profile, &self.selection);
        if self.is_judged {
            found.extend(values.deciding_places(self.profile, &self.selection));
        }
        found
    }
}

/// In the order in which the verdict states them.
fn stated_figures<'a>(
    profiles: &'a [Profile],
    verdict: &Verdict,
    objective: Option<&Objective>,
) -> Vec<Stated<'a>> {
    let mut stated = Vec::new();
    let mut add = |cases: &[usize], selection: Selection| {
        for &case in cases {
            stated.push(Stated::judged(profiles, case, selection.clone()));
        }
    };

    match verdict {
        Verdict::NoResults => {}
        Verdict::OneCase(findings) => return of_one_case(profiles, findings),
        Verdict::Trends(trends) => {
            for trend in trends {
                add(&allowed(profiles), trend.figure.into());
            }
        }
        Verdict::Differences(all) => {
            for extremes in all {
                add(&extremes.best, extremes.figure.into());
                add(&extremes.worst, extremes.figure.into());
            }
        }
        Verdict::Choice(choice) => {
            let candidates = match choice {
                Choice::Undecided { candidates, .. } | Choice::BestUndecided { candidates, .. } => {
                    candidates
                }
                Choice::Several { meeting, .. } => meeting,
                _ => choice.chosen(),
            };
            if let Some(objective) = objective {
                add(candidates, objective.selection.clone());
            }
            for &case in candidates {
                for selection in stated_goals(&profiles[case]) {
                    add(&[case], selection);
                }
            }
            if let Some(miss) = choice.miss() {
                add(&miss.cases, miss.goal.selection.clone());
            }
        }
    }
    stated
}

/// What is stated about a case with busy servers holds only as long as they keep up.
fn high_loads<'a>(profiles: &'a [Profile], stated: &[Stated]) -> Vec<Stated<'a>> {
    let mut cases: BTreeSet<usize> = stated.iter().map(|figure| figure.case).collect();
    cases.retain(|&case| profiles[case].number(Figure::Utilization) > NOTICEABLE_LOAD);

    let load = |case| Stated::judged(profiles, case, Figure::Utilization.into());
    cases.into_iter().map(load).collect()
}

fn of_one_case<'a>(profiles: &'a [Profile], findings: &CaseVerdict) -> Vec<Stated<'a>> {
    let profile = &profiles[0];
    let mut stated = Vec::new();
    for selection in stated_goals(profile) {
        stated.push(Stated::judged(profiles, 0, selection));
    }

    for about in &findings.findings {
        let subject = about
            .namespace
            .map_or(profile, |index| &profile.namespaces[index]);
        for figure in about.finding.figures() {
            stated.push(Stated::described(subject, figure));
        }
    }
    if profile.number(Figure::Utilization) > NOTICEABLE_LOAD {
        stated.push(Stated::described(profile, Figure::Utilization));
    }

    // The spare lines have the latency of reads, and then that of writes.
    if findings.spare_lines > 0 && profile.namespaces.is_empty() {
        for figure in [Figure::READ_P50, Figure::READ_P99, Figure::WRITE_P99] {
            if profile.number(figure) >= NOTICEABLE_LATENCY {
                stated.push(Stated::described(profile, figure));
            }
        }
    }
    stated
}

fn stated_goals(profile: &Profile) -> impl Iterator<Item = Selection> {
    let goals = profile.assessment.checks.iter().map(|check| &check.goal);
    goals.map(|goal| goal.selection.clone())
}
