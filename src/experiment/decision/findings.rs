//! What there is to say about a single case, the gravest first.

use edgelag_model::case::{Break, Figure, Period, Selection};
use edgelag_sim::oracle::Cause;

use super::checks::Status;
use super::figures::{Lack, Missing};
use super::flow_advice::FlowAdvice;
use super::profile::{Incidents, Profile};
use super::ranking::Ranking;

/// A verdict has at most this many lines, unless flows need more.
const MAX_LINES: usize = 3;
/// Further clients with steps are left to the table.
const MAX_FLOWS: usize = 3;

/// The verdict on a single case.
#[derive(Clone, PartialEq, Debug)]
pub struct CaseVerdict {
    /// Whether the case meets its goals and the limits of its system; `None` if there is nothing
    /// to say about either.
    pub status: Option<Status>,
    /// What happens, the gravest first.
    pub findings: Vec<NamespaceFinding>,
    /// How many lines on latency and on cities may follow.
    pub spare_lines: usize,
}

/// A finding, and what it is about.
#[derive(Clone, PartialEq, Debug)]
pub struct NamespaceFinding {
    /// An index of [`Profile::namespaces`]; `None` for the whole case.
    pub namespace: Option<usize>,
    /// What happens there.
    pub finding: Finding,
}

/// Something that happens in a case, or that the scenario provokes and that does not happen. The
/// values are in its [`Profile`].
#[derive(Clone, PartialEq, Debug)]
pub enum Finding {
    /// Writes are lost, operations fail or servers are saturated: one figure, or failed reads and
    /// failed writes together.
    Trouble(Vec<Figure>),
    /// What happens to the flows at this position of [`Profile::flows`], and the times to choose.
    Flow(usize),
    /// The faults lose no acknowledged write.
    NoLostWrites,
    /// No operation fails during the faults.
    NoFailures,
    /// No operation fails during the faults, so the harm is the longest time without an answer.
    OnlyDelays,
    /// Reads are stale: the share, the longest time, or both.
    Stale(Vec<Figure>),
    /// No read was stale, but following the writes shows that one could have been.
    StalePossible,
    /// No read is stale.
    NoStale,
    /// No read could be stale, because nothing is written.
    StaleUntested,
    /// Reads wait for a replica, are sent to the primary, or both.
    Routing(Vec<Figure>),
    /// The incidents change the reads that reach the origin.
    OriginChanges,
    /// Another figure is above its floor.
    Above(Figure),
}

impl Finding {
    /// The figures whose values the finding states.
    pub(super) fn figures(&self) -> Vec<Figure> {
        match self {
            Finding::Trouble(figures) | Finding::Stale(figures) | Finding::Routing(figures) => {
                figures.clone()
            }
            Finding::Above(figure) => vec![*figure],
            Finding::Flow(_) => vec![Figure::FlowFailures],
            Finding::NoLostWrites => vec![Figure::LostWrites],
            Finding::OnlyDelays => vec![Figure::LongestOutage],
            Finding::StalePossible => vec![Figure::MAX_STALENESS],
            Finding::OriginChanges => vec![Figure::OriginRequests],
            Finding::NoFailures | Finding::NoStale | Finding::StaleUntested => Vec::new(),
        }
    }
}

impl CaseVerdict {
    pub(super) fn of(profile: &Profile) -> CaseVerdict {
        let status = profile.assessment.status();
        let is_judged = profile.has_goals() || status != Status::Meets;
        let room = if is_judged {
            match status {
                // The second line has the reason, or the other missed goals.
                Status::Undecided => MAX_LINES - 2,
                Status::Misses if !profile.assessment.further_misses().is_empty() => MAX_LINES - 2,
                Status::Meets | Status::Misses => MAX_LINES - 1,
            }
        } else {
            MAX_LINES
        };

        let mut findings = if profile.namespaces.is_empty() {
            let of_case = |finding| NamespaceFinding {
                namespace: None,
                finding,
            };
            all_findings(profile, missed_figure(profile))
                .into_iter()
                .map(of_case)
                .collect()
        } else {
            gravest_of_each_namespace(profile)
        };
        let flows = stated_flows(profile);
        let spare_lines = if !flows.is_empty() {
            findings = with_flows(profile, findings, &flows, room);
            0
        } else if profile.namespaces.is_empty() {
            findings.truncate(room);
            room - findings.len()
        } else {
            findings.truncate(room);
            // Namespaces often differ by design, and then latency is the price of freshness.
            1
        };

        CaseVerdict {
            status: is_judged.then_some(status),
            spare_lines,
            findings,
        }
    }

    /// The figures whose values the verdict states.
    pub(super) fn figures(&self, profile: &Profile) -> Vec<Figure> {
        let stated = self
            .findings
            .iter()
            .flat_map(|about| about.finding.figures());
        stated.chain(missed_figure(profile)).collect()
    }
}

/// The positions of the flows that get a line, subjects first, and then the most broken. One
/// that is no subject gets none unless it breaks, and says more than the failed operations do.
fn stated_flows(profile: &Profile) -> Vec<usize> {
    let flows = &profile.flows;
    let broken = |advice: &FlowAdvice| -> f64 {
        advice.breaks.iter().map(|breaks| breaks.share.value).sum()
    };

    let has_subject = flows.iter().any(|advice| advice.is_subject);
    let has_news = |advice: &FlowAdvice| {
        advice
            .breaks
            .iter()
            .any(|it| it.cause != Break::Error || !has_subject)
    };

    let mut positions: Vec<usize> = (0..flows.len()).collect();
    positions.retain(|&it| flows[it].is_subject || has_news(&flows[it]));
    positions.sort_by(|&a, &b| broken(&flows[b]).total_cmp(&broken(&flows[a])));
    positions.sort_by_key(|&it| !flows[it].is_subject);
    positions.truncate(MAX_FLOWS);
    positions
}

/// Flows are what the user has asked about, so they always get their lines. Only trouble beyond
/// failed writes stands before them, and the `others` get the `room` that is left.
fn with_flows(
    profile: &Profile,
    mut others: Vec<NamespaceFinding>,
    flows: &[usize],
    room: usize,
) -> Vec<NamespaceFinding> {
    let is_trouble = |about: &NamespaceFinding| matches!(about.finding, Finding::Trouble(_));
    let lines_of = |&flow: &usize| 1 + usize::from(profile.flows[flow].has_times());
    others.sort_by_key(|about| !is_trouble(about));
    others.truncate(room.saturating_sub(flows.iter().map(lines_of).sum()));

    let failed_writes = Finding::Trouble(vec![Figure::WriteErrorRate]);
    let is_graver = |about: &&NamespaceFinding| is_trouble(about) && about.finding != failed_writes;
    let after_trouble = others.iter().take_while(is_graver).count();
    let of_flows = flows.iter().map(|&flow| NamespaceFinding {
        namespace: None,
        finding: Finding::Flow(flow),
    });
    others.splice(after_trouble..after_trouble, of_flows);
    others
}

/// The figure that the line about a missed goal states.
fn missed_figure(profile: &Profile) -> Option<Figure> {
    if profile.assessment.is_forbidden() {
        return None;
    }
    let check = profile.assessment.tightest()?;
    (check.status == Status::Misses).then_some(check.goal.selection.figure)
}

/// One finding for each namespace, that with the gravest figures first.
fn gravest_of_each_namespace(profile: &Profile) -> Vec<NamespaceFinding> {
    const ORDER: [Figure; 5] = [
        Figure::LostWrites,
        Figure::FailedAfter,
        Figure::ReadErrorRate,
        Figure::WriteErrorRate,
        Figure::StaleRate,
    ];
    let namespaces = &profile.namespaces;
    let gravity = |index: usize| ORDER.map(|figure| namespaces[index].number(figure));

    let mut order: Vec<usize> = (0..namespaces.len()).collect();
    order.sort_by(|&a, &b| {
        let by_gravity = gravity(b).partial_cmp(&gravity(a));
        by_gravity.unwrap_or(std::cmp::Ordering::Equal)
    });

    let mut findings = Vec::new();
    for index in order {
        // With one line for a namespace, there is no room for what does not happen to it. Servers
        // are shared, so their load is left to the warnings.
        let all = all_findings(&namespaces[index], Some(Figure::Utilization));
        let gravest = all.into_iter().find(|finding| {
            !matches!(
                finding,
                Finding::NoLostWrites | Finding::NoFailures | Finding::OnlyDelays
            )
        });
        findings.extend(gravest.map(|finding| NamespaceFinding {
            namespace: Some(index),
            finding,
        }));
    }
    findings
}

/// All findings in the order of the figures, without those that only repeat the figure `said`.
fn all_findings(profile: &Profile, said: Option<Figure>) -> Vec<Finding> {
    let mut findings = Vec::new();
    findings.extend(losses(profile));
    if profile.is_above_floor(Figure::FailedAfter) {
        findings.push(Finding::Trouble(vec![Figure::FailedAfter]));
    }
    findings.extend(failures(profile));
    if profile.is_above_floor(Figure::Utilization) {
        findings.push(Finding::Trouble(vec![Figure::Utilization]));
    }

    findings.extend(staleness(profile, said));

    if profile.is_above_floor(Figure::MonotonicReadsViolations) {
        findings.push(Finding::Above(Figure::MonotonicReadsViolations));
    }
    findings.extend(price_of_routing(profile));
    if origin_changes(profile) {
        findings.push(Finding::OriginChanges);
    }
    if profile.is_above_floor(Figure::LostUpdates) {
        findings.push(Finding::Above(Figure::LostUpdates));
    }

    // A finding about staleness adds the cause.
    findings.retain(|finding| {
        let is_repetition = said.is_some_and(|said| finding.figures() == [said]);
        !is_repetition || matches!(finding, Finding::Stale(_))
    });
    findings
}

fn losses(profile: &Profile) -> Option<Finding> {
    if profile.is_above_floor(Figure::LostWrites) {
        return Some(Finding::Trouble(vec![Figure::LostWrites]));
    }
    let is_tested = profile.value(Figure::LostWrites).is_some() && profile.incidents.has_faults();
    is_tested.then_some(Finding::NoLostWrites)
}

fn failures(profile: &Profile) -> Option<Finding> {
    // An incident is the subject of its scenario, so each failure during it counts.
    let counts = |&figure: &Figure| match profile.incidents {
        Incidents::None => profile.is_above_floor(figure),
        _ => profile.number(figure) > 0.0,
    };
    let failed: Vec<Figure> = Profile::FAILED.into_iter().filter(counts).collect();
    if !failed.is_empty() {
        return Some(Finding::Trouble(failed));
    }

    let mut known = Profile::FAILED
        .into_iter()
        .filter_map(|figure| profile.value(figure));
    if !profile.incidents.has_faults() || known.next().is_none() {
        None
    } else if profile.is_above_floor(Figure::LongestOutage) {
        Some(Finding::OnlyDelays)
    } else {
        Some(Finding::NoFailures)
    }
}

fn staleness(profile: &Profile, said: Option<Figure>) -> Option<Finding> {
    let no_writes = Some(Missing::Untested(Lack::Writes));
    if profile.reading(Figure::StaleRate).err() == no_writes {
        // The lines about an undecided goal may have said so already.
        let tightest = profile.assessment.tightest();
        let is_said =
            tightest.is_some_and(|check| check.value.as_ref().err().copied() == no_writes);
        if is_said {
            return None;
        }
        return Some(Finding::StaleUntested);
    }

    profile.value(Figure::StaleRate)?;
    let lasts = profile.is_above_floor(Figure::MAX_STALENESS);
    if !profile.is_above_floor(Figure::StaleRate) {
        return Some(if lasts {
            Finding::StalePossible
        } else {
            Finding::NoStale
        });
    }

    // A lost write is missed until its key is written again, however long that takes.
    let main_cause = profile.stale_cause.map(|main| main.cause);
    let mut figures = vec![Figure::StaleRate];
    if profile.number(Figure::MAX_STALENESS) > 0.0 && !main_cause.is_some_and(Cause::is_loss) {
        figures.push(Figure::MAX_STALENESS);
        figures.retain(|&figure| Some(figure) != said);
    }
    Some(Finding::Stale(figures))
}

fn price_of_routing(profile: &Profile) -> Option<Finding> {
    let mut figures = vec![Figure::WaitingReads];
    if profile.diverts_reads {
        figures.push(Figure::PrimaryReads);
    }

    figures.retain(|&figure| profile.is_above_floor(figure));
    if figures.is_empty() {
        return None;
    }
    Some(Finding::Routing(figures))
}

fn origin_changes(profile: &Profile) -> bool {
    let before = profile.value(Selection::of(Figure::OriginRequests).in_period(Period::Before));
    let (Some(before), Some(during)) = (before, profile.value(Figure::OriginRequests)) else {
        return false;
    };
    let ranking = Ranking::by(Figure::OriginRequests);
    ranking.is_worse(during, before) || ranking.is_worse(before, during)
}
