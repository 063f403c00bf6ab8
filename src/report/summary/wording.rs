//! The phrases from which verdicts, warnings and tables are made.

use itertools::Itertools;

use edgelag_base::Failure;
use edgelag_experiment::{
    Check, Decision, Doubt, FigureValue, FlowAdvice, Incidents, Lack, MainCause, Missing, Profile,
};
use edgelag_model::case::{Cities, Figure, Goal, Period, Reach, Selection};
use edgelag_scenario::text::escape;
use edgelag_sim::oracle::Cause;

use super::names::{Names, place_named, quoted};
use super::text::list;
use crate::text::numbers::{
    UNKNOWN, amount, amount_with, count, limit, missing_text, range, value_text,
};

/// A decision with the names of its cases.
pub(super) struct Wording<'a> {
    pub(super) decision: &'a Decision,
    pub(super) names: Names,
}

impl<'a> Wording<'a> {
    pub(super) fn profiles(&self, cases: &[usize]) -> Vec<&'a Profile> {
        let profiles = &self.decision.profiles;
        cases.iter().map(|&case| &profiles[case]).collect()
    }

    /// The faults and peaks of the run, such as `the fault`.
    pub(super) fn incidents(&self) -> &'static str {
        match self.decision.incidents {
            Incidents::None | Incidents::Fault => "the fault",
            Incidents::Faults => "the faults",
            Incidents::Peak => "the peak",
            Incidents::Peaks => "the peaks",
            Incidents::FaultsAndPeaks => "the faults and peaks",
        }
    }

    /// The time that figures cover if there are incidents. Of several, the worst one counts.
    pub(super) fn during(&self) -> String {
        let incidents = if self.decision.takes_worst_incident {
            match self.decision.incidents {
                Incidents::Faults => "the worst fault",
                Incidents::Peaks => "the worst peak",
                Incidents::FaultsAndPeaks => "the worst fault or peak",
                Incidents::None | Incidents::Fault | Incidents::Peak => self.incidents(),
            }
        } else {
            self.incidents()
        };
        format!("during {incidents}")
    }

    /// The time that a figure covers, such as `during the fault`; `None` for the whole run.
    pub(super) fn period(&self, selection: &Selection) -> Option<String> {
        // Single cities have figures only for the whole run.
        let is_phased = self.decision.incidents != Incidents::None
            && selection.figure.is_taken_during_incidents()
            && selection.cities == Cities::Together;
        let stage = match &selection.period {
            Period::Usual if is_phased => return Some(self.during()),
            Period::Usual | Period::WholeRun => return None,
            Period::Before => "before",
            Period::During => "during",
            Period::After => "after",
            Period::Incident(name) => return Some(format!("during {}", quoted(name))),
        };
        Some(format!("{stage} {}", self.incidents()))
    }

    /// [`Self::period`] for a sentence, which names the whole run where readers would expect an
    /// incident.
    fn period_in_sentence(&self, selection: &Selection) -> Option<String> {
        let usual = selection.clone().in_period(Period::Usual);
        if selection.period == Period::WholeRun && self.period(&usual).is_some() {
            return Some("over the whole run".to_owned());
        }
        self.period(selection)
    }

    /// The start of a sentence about a figure, such as `during the fault, `; may be empty.
    pub(super) fn when(&self, selection: &Selection) -> String {
        self.period_in_sentence(selection)
            .map_or_else(String::new, |period| format!("{period}, "))
    }

    /// [`Self::when`] for the values of some cases. Of several incidents, it names the one they are
    /// from.
    pub(super) fn when_taken(&self, profiles: &[&Profile], selection: &Selection) -> String {
        let incidents = profiles.iter().map(|case| self.incident(case, selection));
        match incidents.collect::<Option<Vec<_>>>() {
            Some(names) if !names.is_empty() && names.iter().all_equal() => {
                format!("during {}, ", quoted(names[0]))
            }
            _ => self.when(selection),
        }
    }

    /// The incident in which a figure is worst, if there are several and it is not 0 in all.
    fn incident<'p>(&self, profile: &'p Profile, selection: &Selection) -> Option<&'p str> {
        let are_several = matches!(
            self.decision.incidents,
            Incidents::Faults | Incidents::Peaks | Incidents::FaultsAndPeaks
        );
        let value = profile.value(selection)?;
        if !are_several || selection.period != Period::Usual || value.value() == 0.0 {
            return None;
        }
        value.phase.as_ref()?.incident.as_deref()
    }

    /// The name of a figure with its period, if that is not the whole run.
    pub(super) fn label_with_period(&self, selection: &Selection) -> String {
        match self.period(selection) {
            Some(period) => format!("{} {period}", label(selection)),
            None => label(selection),
        }
    }

    pub(super) fn value(&self, selection: &Selection, value: &FigureValue) -> String {
        let extra_digits = self.decision.extra_digits(selection, value.value());
        value_text(selection.figure, value, extra_digits)
    }

    /// The value of a case, or the reason why it has none.
    pub(super) fn reading(&self, profile: &Profile, selection: &Selection) -> String {
        match profile.reading(selection) {
            Ok(value) => self.value(selection, value),
            Err(Missing::NoAnswers) if selection.figure.is_of_flows() => "all broke".to_owned(),
            Err(missing) => missing_text(missing).to_owned(),
        }
    }

    /// The values of cases that tie, such as `318 USD/month` or `243 to 253 ms`.
    pub(super) fn values(&self, profiles: &[&Profile], selection: &Selection) -> String {
        let values = profiles.iter().filter_map(|case| case.value(selection));
        let extremes = values.minmax_by(|a, b| a.value().total_cmp(&b.value()));
        match extremes.into_option() {
            Some((low, high)) => range(&self.value(selection, low), &self.value(selection, high)),
            None => UNKNOWN.to_owned(),
        }
    }

    /// A figure with its values, such as `read p99 243 ms in Singapore`.
    pub(super) fn labelled(&self, profiles: &[&Profile], selection: &Selection) -> String {
        let label = escape(&selection.figure.label());
        let values = self.values(profiles, selection);
        let period = self
            .period_in_sentence(selection)
            .map(|period| format!(" {period}"));
        format!(
            "{label} {values}{}{}",
            whereabouts(&self.names, profiles, selection),
            period.unwrap_or_default()
        )
    }

    /// A figure with its values as a clause, such as `during the fault, 11 % of reads fail`.
    pub(super) fn clause(&self, profiles: &[&Profile], selection: &Selection) -> String {
        let when = self.when_taken(profiles, selection);
        format!("{when}{}", self.clause_without_period(profiles, selection))
    }

    pub(super) fn clause_without_period(
        &self,
        profiles: &[&Profile],
        selection: &Selection,
    ) -> String {
        let value = self.values(profiles, selection);
        let reads_at_replicas = if profiles.iter().any(|profile| profile.has_caches) {
            "uncached reads"
        } else {
            "reads"
        };
        let clause = match selection.figure {
            Figure::LostWrites => format!("{value} of the run's acknowledged writes are lost"),
            Figure::FailedAfter => {
                format!(
                    "{value} of operations still fail after {}",
                    self.incidents()
                )
            }
            Figure::ReadErrorRate => format!("{value} of reads fail"),
            Figure::WriteErrorRate => format!("{value} of writes fail"),
            Figure::Utilization => format!("servers are {value} busy"),
            Figure::FlowFailures => format!("{value} of flows break"),
            Figure::StaleRate => format!("{value} of reads are stale"),
            Figure::MonotonicReadsViolations => {
                format!("{value} of reads return an older value than the user saw before")
            }
            Figure::WaitingReads => format!("{value} of {reads_at_replicas} wait for a replica"),
            Figure::PrimaryReads => format!("{value} of {reads_at_replicas} go to the primary"),
            Figure::LostUpdates => format!("{value} of updates overwrite a newer change"),
            figure => {
                let verb = if is_plural(figure) { "are" } else { "is" };
                format!("{} {verb} {value}", escape(&figure.label()))
            }
        };
        format!("{clause}{}", whereabouts(&self.names, profiles, selection))
    }

    /// A sentence on a figure that is trouble, without a capital. A sentence with the cause
    /// follows, if all cases have the same.
    pub(super) fn trouble(&self, profiles: &[&Profile], figures: &[Figure]) -> String {
        let values = |figure: Figure| self.values(profiles, &figure.into());
        let clause = match *figures {
            [Figure::Utilization] => format!(
                "servers are saturated ({} load)",
                values(Figure::Utilization)
            ),
            [Figure::LostWrites] if !profiles.iter().any(|case| case.loses_to_clocks) => {
                let share = values(Figure::LostWrites);
                let count = lost_per_run(profiles).unwrap_or_default();
                return format!("faults destroy {share} of the run's acknowledged writes{count}.");
            }
            [figure] => self.clause(profiles, &figure.into()),
            _ => self.failed_reads_and_writes(profiles),
        };

        let mut causes = profiles.iter().map(|case| cause_of_trouble(case, figures));
        let cause = causes.all_equal_value().unwrap_or_default();
        format!("{clause}.{cause}")
    }

    /// One clause if the same incident is the worst for reads and for writes, or else two.
    fn failed_reads_and_writes(&self, profiles: &[&Profile]) -> String {
        let reads = Selection::of(Figure::ReadErrorRate);
        let writes = Selection::of(Figure::WriteErrorRate);
        let fail_apart = profiles.iter().any(|case| {
            let incidents = self
                .incident(case, &reads)
                .zip(self.incident(case, &writes));
            incidents.is_some_and(|(of_reads, of_writes)| of_reads != of_writes)
        });
        if fail_apart {
            let of_reads = self.clause(profiles, &reads);
            return format!("{of_reads}; {}", self.clause(profiles, &writes));
        }

        format!(
            "{}{} of reads and {} of writes fail",
            self.when_taken(profiles, &reads),
            self.values(profiles, &reads),
            self.values(profiles, &writes)
        )
    }

    /// How a figure changes, such as `cost falls from 327 to 3.4 USD/month`.
    pub(super) fn change(&self, figure: Figure, from: &FigureValue, to: &FigureValue) -> String {
        let verb = if to.value() > from.value() {
            "rise"
        } else {
            "fall"
        };
        let ending = if is_plural(figure) { "" } else { "s" };

        let selection = figure.into();
        let from = self.value(&selection, from);
        let to = self.value(&selection, to);
        let values = match figure {
            Figure::Cost => range(&from, &to),
            _ => format!("{from} to {to}"),
        };
        format!("{} {verb}{ending} from {values}", figure.label())
    }

    /// `the goal` or `the goals`.
    pub(super) fn the_goals(&self) -> &'static str {
        match self.stated_goals() {
            1 => "the goal",
            _ => "the goals",
        }
    }

    /// The number of goals as the user wrote them: `error_rate < 1%` is one.
    pub(super) fn stated_goals(&self) -> usize {
        let texts = self.decision.goals.iter().map(|goal| &goal.text);
        texts.unique().count()
    }

    /// What an undecided check of a case says: the interval, the limit, and what can decide it.
    pub(super) fn inconclusive(&self, case: usize, check: &Check) -> String {
        format!("Inconclusive: {}", self.doubt(case, check))
    }

    /// [`Self::inconclusive`] without its first word.
    pub(super) fn doubt(&self, case: usize, check: &Check) -> String {
        let selection = &check.goal.selection;
        let figure = selection.figure;
        let subject = self.label_with_period(selection);
        let goal = goal_in_brackets(&check.goal);

        let value = match &check.value {
            Ok(value) => value,
            Err(missing) => {
                let reason = why_missing(*missing, figure);
                return format!("{subject} unknown {goal}. {reason}");
            }
        };

        let text = |number| amount_with(figure, number, 1);
        let interval = match value.estimate.interval {
            Some((low, high)) if high.is_finite() => range(&text(low), &text(high)),
            Some((low, _)) => format!("at least {}", text(low)),
            None if figure.is_maximum() => format!("at least {}", text(value.value())),
            None => format!("about {}", text(value.value())),
        };
        let advice = match check.doubt {
            Some(Doubt::NotGuaranteed) if figure.is_maximum() => {
                "No run can prove this maximum; limit a percentile instead.".to_owned()
            }
            Some(Doubt::NotGuaranteed) => {
                "No violation was seen, but nothing rules one out; allow a small share.".to_owned()
            }
            _ => self.more_effort(case),
        };
        format!("{subject} {interval} {goal}. {advice}")
    }

    /// How to give a case four times as much work, which halves its intervals.
    pub(super) fn more_effort(&self, case: usize) -> String {
        match self.decision.profiles[case].effort {
            Some(effort) => format!("Try --effort {}.", 4.0 * effort),
            None => "Raise `trials`, or remove it.".to_owned(),
        }
    }
}

/// The name of a figure, with its namespace and city if it has one.
pub(super) fn label(selection: &Selection) -> String {
    let label = escape(&selection.figure.label());
    let city = match &selection.cities {
        Cities::Together => String::new(),
        Cities::Each => ", worst city".to_owned(),
        Cities::One(location) => format!(" in {}", place_named(location)),
    };
    format!("{label}{}{city}", in_namespace(selection))
}

/// Such as ` for "editor"`. A figure of flows is that of the worst client, who needs a name unless
/// it is the only one that the scenario asks about.
pub(super) fn whose_flows(profiles: &[&Profile], selection: &Selection) -> String {
    let values = profiles.iter().filter_map(|case| case.value(selection));
    let clients: Vec<&str> = values
        .filter_map(|it| it.flow.as_deref())
        .unique()
        .collect();

    let mut flows = profiles.iter().flat_map(|case| &case.flows);
    let is_other = |advice: &FlowAdvice| advice.is_subject && clients != [advice.client.as_str()];
    if selection.flow.is_some() || !flows.any(is_other) {
        return String::new();
    }

    match clients[..] {
        [] => String::new(),
        [client] => format!(" for {}", quoted(client)),
        _ => " for the worst client".to_owned(),
    }
}

/// A sentence on the `median` and the 99th percentile of the seconds that `things` take.
pub(super) fn spread_of_times(things: &str, median: f64, p99: f64) -> String {
    let median = amount(Figure::READ_P50, median);
    let slow = amount(Figure::READ_P99, p99);

    let at_most = match median.strip_prefix('<') {
        Some(bound) => format!("less than {bound}"),
        None => format!("at most {median}"),
    };
    if median == slow {
        return format!("99 in 100 {things} take {at_most}.");
    }
    format!("Half of the {things} take {at_most}; 1 in 100 takes {slow} or more.")
}

/// A goal in a sentence, such as `(goal < 5 s)`.
pub(super) fn goal_in_brackets(goal: &Goal) -> String {
    format!("(goal {})", limit(goal))
}

/// What the system of a case does not allow, such as `an edge TTL of 4s; the minimum is 30s`.
pub(super) fn exceeded_limit(profile: &Profile) -> String {
    let first = profile.assessment.exceeded_limits.first();
    first.map_or_else(String::new, |limit| escape(&limit.text))
}

/// The sentence for a case that passes nothing, whatever its figures are; `None` for other cases.
pub(super) fn why_ruled_out(profile: &Profile) -> Option<String> {
    if profile.assessment.is_forbidden() {
        return Some(format!(
            "The system does not allow {}.",
            exceeded_limit(profile)
        ));
    }
    let servers = escape(profile.assessment.overloaded.as_ref()?);
    Some(format!(
        "Overloaded: {servers} cannot keep up, so the queue grows without bound."
    ))
}

/// Why a case lacks the metrics that depend on a queue, and how to get them; empty if it doesn't.
/// The first sentence has no capital.
pub(super) fn unknown_queue(profile: &Profile) -> Vec<String> {
    let Some(queue) = &profile.unknown_queue else {
        return Vec::new();
    };

    let missing = match queue.reach {
        Reach::Timing => "latency, errors and staleness are",
        Reach::Traffic | Reach::Overload => "all metrics are",
    };
    let name = escape(&queue.name);
    vec![
        format!(
            "{missing} inconclusive: a sample can't reproduce {name} {}.",
            queue.reason
        ),
        "To simulate all traffic, add --set sample=off.".to_owned(),
    ]
}

/// A sentence with the cause of stale reads, after a space; empty without stale reads.
pub(super) fn cause_of_staleness(profile: &Profile) -> String {
    let Some(MainCause { cause, has_others }) = profile.stale_cause else {
        return String::new();
    };

    // Causes are not counted by phase, and a fault may well have another one.
    let title = match (has_others, profile.incidents.has_faults()) {
        (false, _) => "Cause",
        (true, false) => "Main cause",
        (true, true) => "Main cause in the whole run",
    };
    format!(" {title}: {}.", cause_in_words(cause))
}

pub(super) fn cause_in_words(cause: Cause) -> &'static str {
    match cause {
        Cause::EdgeCache => "edge caches",
        Cause::UpperCache => "second-tier caches",
        Cause::LocalCache => "local caches",
        Cause::NegativeEntry => "cached \"not found\"",
        Cause::Revalidating => "background refresh",
        Cause::Coalesced => "shared fetches",
        Cause::ReplicaBehind => "replica lag",
        Cause::StaleIfError => "expired entries",
        Cause::LostWrite => "lost writes",
        Cause::ChangeStream => "the change feed",
        Cause::Promotion => "writes lost in a failover",
        Cause::WrongClock => "wrong clocks",
        Cause::Overwritten => "older changes that overwrite newer ones",
        Cause::PastRead => "reads of the past",
    }
}

/// How many writes a single case loses in a run, such as ` (about 600)`.
fn lost_per_run(profiles: &[&Profile]) -> Option<String> {
    let [profile] = profiles else {
        return None;
    };
    let share = profile.value(Figure::LostWrites)?.estimate;

    let per_run = share.value * share.n as f64 / f64::from(share.trials.max(1));
    if per_run < 1.0 {
        return Some(format!(" (one in {} runs)", count((1.0 / per_run).ceil())));
    }
    Some(format!(" (about {})", count(per_run.round())))
}

fn cause_of_trouble(profile: &Profile, figures: &[Figure]) -> String {
    let mut failures = Vec::new();
    for figure in figures {
        match figure {
            Figure::LostWrites if profile.loses_to_clocks => {
                return " Cause: wrong clocks.".to_owned();
            }
            Figure::ReadErrorRate => failures.extend(profile.read_failure),
            Figure::WriteErrorRate => failures.extend(profile.write_failure),
            _ => {}
        }
    }

    let may_be_fenced = profile.has_fencing && figures.contains(&Figure::WriteErrorRate);
    let words: Vec<String> = failures
        .iter()
        .map(|main| failure_words(main.cause, may_be_fenced).to_owned())
        .unique()
        .collect();
    let has_others = failures.iter().any(|main| main.has_others);
    let title = match words.len() {
        0 => return String::new(),
        1 if has_others => "Main cause",
        1 => "Cause",
        _ => "Main causes",
    };
    format!(" {title}: {}.", list(&words))
}

fn failure_words(failure: Failure, may_be_fenced: bool) -> &'static str {
    match failure {
        Failure::TimedOut => "timeouts",
        Failure::Throttled => "a rate limit",
        Failure::Conflict => "conflicts",
        Failure::Unavailable if may_be_fenced => "a fenced primary or a failed location",
        Failure::Unavailable => "a failed location",
        Failure::Overloaded => "overload",
        Failure::StoreError => "errors of the store",
    }
}

fn lack_words(lack: Lack, figure: Figure) -> &'static str {
    match lack {
        Lack::Writes => "nothing is written",
        Lack::Reads => "nothing is read, so the caches stay empty",
        Lack::Changes => "nothing that the flows read is changed after the warm-up",
        Lack::Provocation => match figure {
            Figure::FlowFailures => "no step can fail, and none requires a version that changes",
            Figure::LostWrites => "no fault destroys a disk or promotes a backup",
            Figure::LostUpdates => "no client updates a value",
            Figure::Staleness(_) => "no write was followed",
            _ => "the workload never provokes it",
        },
        Lack::Incident => match figure {
            Figure::ReadErrorRate | Figure::StaleRate => "a fault or a peak meets no measured read",
            Figure::WriteErrorRate => "a fault or a peak meets no measured write",
            _ if figure.is_of_flows() => "no measured flow begins during a fault or a peak",
            _ => "a fault or a peak meets no measured operation",
        },
        Lack::Queue => "it depends on a queue that the sample can't reproduce",
        Lack::Phases => {
            "its value during faults and peaks is unknown; add {during=*} for the whole run"
        }
    }
}

fn why_missing(missing: Missing, figure: Figure) -> String {
    match missing {
        Missing::NotSimulated => "The scenario does not simulate this figure.".to_owned(),
        Missing::NoPrice => "No price is known.".to_owned(),
        Missing::Untested(lack) => format!("This is untested: {}.", lack_words(lack, figure)),
        Missing::NoAnswers if figure.is_of_flows() => "Every flow broke.".to_owned(),
        Missing::NoAnswers => "No operation was answered.".to_owned(),
    }
}

fn is_plural(figure: Figure) -> bool {
    matches!(
        figure,
        Figure::LostWrites
            | Figure::FailedAfter
            | Figure::ReadErrorRate
            | Figure::WriteErrorRate
            | Figure::FlowFailures
            | Figure::FlowRetries
            | Figure::StaleRate
            | Figure::MonotonicReadsViolations
            | Figure::LostUpdates
            | Figure::HitRatio
            | Figure::OriginRequests
            | Figure::Polls
            | Figure::WaitingReads
            | Figure::PrimaryReads
    )
}

/// The namespace or the client to which a selection is restricted, such as ` in "kv"`.
fn in_namespace(selection: &Selection) -> String {
    if let Some(client) = &selection.flow {
        return format!(" for {}", quoted(client));
    }

    let namespace = selection.namespace.as_deref();
    namespace.map_or_else(String::new, |name| format!(" in {}", quoted(name)))
}

/// Such as ` in "settings"`, if the values are those of one namespace only because it is the worst.
fn in_worst_namespace(profiles: &[&Profile], selection: &Selection) -> String {
    if selection.namespace.is_some() || !profiles.iter().any(|case| case.mixes_namespaces) {
        return String::new();
    }

    // If the worst value is 0, all namespaces have it.
    let names: Vec<&str> = profiles
        .iter()
        .filter_map(|case| case.value(selection))
        .filter(|value| value.value() > 0.0)
        .filter_map(|value| value.namespace.as_deref())
        .unique()
        .collect();
    match names[..] {
        [] => String::new(),
        [name] => format!(" in {}", quoted(name)),
        _ => " in the worst namespace".to_owned(),
    }
}

/// Explains a table whose cases have several namespaces each.
pub(super) fn remark_on_namespaces(profiles: &[&Profile], shown: &[Selection]) -> Option<String> {
    let is_of_worst = |selection| !in_worst_namespace(profiles, selection).is_empty();
    if !shown.iter().any(is_of_worst) {
        return None;
    }

    let mut remark = "Each figure is that of the worst namespace".to_owned();
    if shown.iter().any(|it| it.namespace.is_some()) {
        remark += ", unless it names one";
    }
    let sums = [Figure::Cost, Figure::Throughput, Figure::OriginRequests];
    if shown.iter().any(|it| sums.contains(&it.figure)) {
        remark += "; cost and traffic are sums";
    }
    Some(remark + ".")
}

/// Where values were taken, such as ` in Singapore`; empty if they cover everything.
fn whereabouts(names: &Names, profiles: &[&Profile], selection: &Selection) -> String {
    let mut text = in_namespace(selection) + &whose_flows(profiles, selection);
    text += &in_worst_namespace(profiles, selection);
    if selection.cities == Cities::Together {
        return text;
    }

    let values = profiles.iter().filter_map(|case| case.value(selection));
    match values
        .map(|value| value.location.as_deref())
        .all_equal_value()
    {
        Ok(Some(location)) if selection.cities == Cities::Each => {
            text += &format!(" in the worst city, {}", names.place(location));
        }
        Ok(Some(location)) => text += &format!(" in {}", names.place(location)),
        _ => text += " in the worst city",
    }
    text
}
