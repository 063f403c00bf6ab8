//! The ranking of remedies in words: a verdict, each remedy with its effect and its costs, what
//! was left out, and advice for the application.

use std::mem::discriminant;

use itertools::Itertools;
use textwrap::{Options, WordSplitter};
use unicode_width::UnicodeWidthStr;

use edgelag_base::Span;
use edgelag_base::words::pluralize;
use edgelag_model::case::{Case, Figure, Namespace};
use edgelag_report::shell_quote;
use edgelag_report::text::format::capitalised;
use edgelag_report::text::numbers::{UNCERTAIN, amount, has_wide_interval};
use edgelag_scenario::text::escape;
use edgelag_sim::oracle::Cause;
use edgelag_stats::Estimate;

use super::read_context::format_duration;
use crate::analysis::{
    Caveat, Effect, FigureChange, MissedGoal, Ranking, Remedy, StepChange, Target, TestedRemedy,
    Timer,
};

/// The width of the table, in columns.
const WIDTH: usize = 80;
/// The widest first column in a table for flows. Their side effects need the rest.
const NAME_WIDTH: usize = 33;
const INDENT: &str = "  ";
/// Joins the parts of a remedy.
const AND: &str = " + ";

/// The remedy as a noun phrase.
pub fn label(remedy: &Remedy) -> String {
    let fixed = match remedy {
        Remedy::Shorten(timer, value) => {
            return format!("{} {}", timer_name(*timer), format_duration(*value));
        }
        Remedy::SecondPurge(delay) => {
            return format!("second purge after {}", format_duration(*delay));
        }
        Remedy::Bounds { age, .. } => return format!("lag bounded to {}", format_duration(*age)),
        Remedy::PrimaryAfterWrite(time) => {
            return format!("primary for {} after a write", format_duration(*time));
        }
        Remedy::Fence(time) => return format!("fence after {}", format_duration(*time)),
        Remedy::ReadQuorum(size) => return format!("R = {size}"),
        Remedy::WriteQuorum(size) => return format!("W = {size}"),
        Remedy::NoFault(name) => return format!("no fault `{}`", escape(name)),
        Remedy::InNamespace(name, remedy) => {
            return format!("{} for {}", label(remedy), escape(name));
        }
        Remedy::Steps(changes) => return changes.iter().map(step_label).join(AND),

        Remedy::BypassCaches => "reads bypass the caches",
        Remedy::NoUpper => "no upper cache",
        Remedy::NoNegative => "no caching of \"not found\"",
        Remedy::NoStaleWhileRevalidate => "no stale-while-revalidate",
        Remedy::NoStaleIfError => "no stale-if-error",
        Remedy::NoCoalescing => "no request coalescing",
        Remedy::WriteThrough => "write-through",
        Remedy::Purge => "purge on each write",
        Remedy::PurgeUpper => "purge the upper cache too",
        Remedy::PurgeLease => "purges cancel fetches",
        Remedy::HardPurge => "hard purges",
        Remedy::ReadAtPrimary => "read at the primary",
        Remedy::ReadAtLeader => "read at the leader",
        Remedy::WaitForBackup => "wait for one backup",
        Remedy::WaitForReplay => "wait until all replicas have applied a write",
        Remedy::WaitForAll => "wait for all replicas",
        Remedy::ReadPresent => "read the present",
        Remedy::HybridClock => "hybrid clocks",
        Remedy::ArrivalOrder => "order writes by arrival",
        Remedy::Token => "session token",
        Remedy::WaitingToken => "session token that waits",
        Remedy::LastingTombstones => "keep tombstones",
        Remedy::CompareVersions => "compare versions",
        Remedy::NoHedge => "no hedged reads",
        Remedy::ReliablePurge => "no late or lost purge",
        Remedy::NoLag => "no replication lag",
        Remedy::NoChangeLag => "no lag of changes",
    };
    fixed.to_owned()
}

fn step_label(change: &StepChange) -> String {
    match change {
        StepChange::Order { first, second } => {
            format!("write {} before {}", escape(first), escape(second))
        }
        StepChange::DelayWrite(time) => {
            format!("wait {} between the writes", format_duration(*time))
        }
        StepChange::DelayRead(time) => format!("wait {} before the read", format_duration(*time)),
        StepChange::Retry { retries, within } => {
            format!("{retries} retries within {}", format_duration(*within))
        }
        StepChange::Keep(time) => format!("keep old versions for {}", format_duration(*time)),
        StepChange::ByVersion => "version in the key".to_owned(),
        StepChange::OneNamespace { name, .. } => format!("both keys in namespace {}", escape(name)),
    }
}

const fn timer_name(timer: Timer) -> &'static str {
    match timer {
        Timer::LocalTtl => "local TTL",
        Timer::CachePoll => "refresh interval",
        Timer::EdgeTtl => "TTL",
        Timer::NegativeTtl => "TTL of \"not found\"",
        Timer::UpperTtl => "upper TTL",
        Timer::PurgeBatch => "send purges every",
        Timer::Pull => "pull every",
        Timer::Gossip => "gossip every",
        Timer::ChangeBatch => "send changes every",
    }
}

/// The case, if there are several; then lost writes, that no remedy meets the goals, or else the
/// stale reads or broken flows, and the best remedy.
pub(super) fn verdict(case: &Case, ranking: &Ranking) -> String {
    let finding = loss_and_best_remedy(case, ranking)
        .or_else(|| goals_out_of_reach(case, ranking))
        .unwrap_or_else(|| problem_and_best_remedy(case, ranking));
    if case.label.is_empty() {
        return finding;
    }
    format!("Case {}: {finding}", escape(&case.label))
}

/// `None` unless lost writes are the problem.
fn loss_and_best_remedy(case: &Case, ranking: &Ranking) -> Option<String> {
    let share =
        format_value(Figure::LostWrites, &ranking.lost_writes?).replace(UNCERTAIN, "About ");
    let writes = format!("acknowledged writes{}", of_namespace(case, ranking));

    let remedy = match ranking.best() {
        Some(best) if lowers(best, Figure::LostWrites) => {
            format!("Best remedy: {}.", label(&best.remedy))
        }
        Some(best) => format!(
            "Best remedy for stale reads, but not clearly for these writes: {}.",
            label(&best.remedy)
        ),
        None => without_remedy(ranking).to_owned(),
    };
    Some(format!("{share} of {writes} are lost. {remedy}"))
}

/// Such as ` of sessions`; empty if the case has no other namespace.
fn of_namespace(case: &Case, ranking: &Ranking) -> String {
    match ranking.target.namespace() {
        Some(namespace) if case.namespaces.len() > 1 => {
            format!(" of {}", escape(&case.namespaces[namespace].name))
        }
        _ => String::new(),
    }
}

/// `None` unless goals on the target are missed without a remedy, and also with the best one.
fn goals_out_of_reach(case: &Case, ranking: &Ranking) -> Option<String> {
    let best = ranking.best();
    let still_missed = best.map_or(&ranking.missed_goals, |best| &best.missed_goals);
    if ranking.missed_goals.is_empty() || still_missed.is_empty() || ranking.contender().is_some() {
        return None;
    }

    // One that makes operations fail, or whose effect may be chance, can be within the limits.
    let any_is_within = ranking
        .tested
        .iter()
        .any(|tested| tested.missed_goals.is_empty() && !tested.remedy.is_hypothetical());
    let kind = if any_is_within { "advisable" } else { "tested" };
    let goals = ranking
        .missed_goals
        .iter()
        .map(|missed| format!("`{}`", escape(&missed.goal.text)))
        .join(" and ");

    let other_values = match (ranking.target.namespace(), best) {
        (Some(namespace), Some(best))
            if can_be_shorter(&best.remedy, &case.namespaces[namespace]) =>
        {
            "Try shorter values with `run --vary`, or"
        }
        (None, Some(_)) => "Apply the best one and run `why` again, or compare",
        _ => "Compare",
    };
    let remedy = match best {
        Some(best) => format!(
            "Best remedy: {}, which leaves {}.",
            label(&best.remedy),
            still_missed.iter().map(format_miss).join(" and ")
        ),
        None => without_remedy(ranking).to_owned(),
    };
    let outlook =
        format!("No {kind} setting meets {goals}. {other_values} other systems with `run --on`.");
    Some(match ranking.target {
        Target::StaleReads(_) => format!("{outlook} {remedy}"),
        Target::BrokenFlows(_) => format!("{} {remedy} {outlook}", problem(case, ranking)),
    })
}

fn can_be_shorter(remedy: &Remedy, namespace: &Namespace) -> bool {
    match remedy {
        Remedy::Shorten(Timer::EdgeTtl, ttl) => *ttl > namespace.min_ttl(),
        Remedy::Shorten(..) => true,
        _ => false,
    }
}

/// `max staleness 32 s`.
fn format_miss(missed: &MissedGoal) -> String {
    let figure = missed.goal.selection.figure;
    let bound = if missed.is_lower_bound { "≥" } else { "" };
    format!(
        "{} {bound}{}",
        figure.label(),
        amount(figure, missed.value.value)
    )
}

/// A sentence with the share of stale reads or broken flows.
fn problem(case: &Case, ranking: &Ranking) -> String {
    let (mut subject, problem) = match &ranking.target {
        Target::BrokenFlows(client) => (format!("the flows of {}", escape(client)), "break"),
        Target::StaleReads(_) => ("all reads".to_owned(), "are stale"),
    };
    subject += &of_namespace(case, ranking);
    let Some(share) = ranking.share else {
        return format!("The share of {subject} that {problem} is unknown: the trials give none.");
    };
    let share = format_value(ranking.main_figure(), &share).replace(UNCERTAIN, "About ");
    format!("{share} of {subject} {problem}.")
}

fn problem_and_best_remedy(case: &Case, ranking: &Ranking) -> String {
    let problem = problem(case, ranking);
    if ranking.share.is_none() {
        return problem;
    }

    if let Some(contender) = ranking.contender() {
        let proven = match ranking.best() {
            Some(best) => {
                format!(" Clearly helps, but less: {}.", label(&best.remedy))
            }
            None => String::new(),
        };
        return format!(
            "{problem} Probably the best remedy: {}. The trials are too few to be sure: raise \
             --trials.{proven}",
            label(&contender.remedy)
        );
    }

    let remedy = match ranking.best() {
        Some(best) => format!("Best remedy: {}.", label(&best.remedy)),
        None => without_remedy(ranking).to_owned(),
    };
    format!("{problem} {remedy}")
}

fn lowers(tested: &TestedRemedy, figure: Figure) -> bool {
    let change = tested.change(figure);
    change.is_some_and(FigureChange::is_clearly_lower)
}

fn without_remedy(ranking: &Ranking) -> &'static str {
    let nothing_is_allowed = ranking.not_allowed > 0
        && ranking.tested.is_empty()
        && ranking.invalid.is_empty()
        && ranking.untested.is_empty();
    if nothing_is_allowed {
        "Customers of this service can set nothing against it."
    } else if ranking.tested.iter().any(is_promising) {
        "Some settings seem to help, but the trials are too few to be sure: raise --trials."
    } else {
        "No setting that was tested clearly helps."
    }
}

fn is_promising(tested: &TestedRemedy) -> bool {
    tested.effect == Effect::Promising && !tested.remedy.is_hypothetical()
}

/// Remedies that are shown with their figures, under a title that says how to take them.
struct Group<'a> {
    title: &'static str,
    remedies: Vec<&'a TestedRemedy>,
}

fn groups(ranking: &Ranking) -> Vec<Group<'_>> {
    let mut recommended = Vec::new();
    let mut promising = Vec::new();
    let mut failing = Vec::new();
    let mut hypothetical = Vec::new();
    for tested in &ranking.tested {
        match tested.effect {
            Effect::Helps if tested.is_recommended() => recommended.push(tested),
            Effect::Promising if is_promising(tested) => promising.push(tested),
            Effect::Helps | Effect::Promising => hypothetical.push(tested),
            Effect::Fails => failing.push(tested),
            Effect::Unclear | Effect::Harms => {}
        }
    }

    [
        ("Remedies, the best first", recommended),
        ("May help: too few trials", promising),
        ("Not advised: operations fail", failing),
        ("If it were possible", hypothetical),
    ]
    .into_iter()
    .filter(|(_, remedies)| !remedies.is_empty())
    .map(|(title, remedies)| Group { title, remedies })
    .collect()
}

/// The remedies that change the share of the target, as aligned lines; empty without any.
pub(super) fn table(ranking: &Ranking) -> String {
    let groups = groups(ranking);
    let figure = ranking.main_figure();
    let columns = Columns::fitting(&groups, figure);

    let mut text = String::new();
    for group in &groups {
        text += &columns.row(group.title, &figure.label(), "side effects");
        for tested in &group.remedies {
            let names = name_lines(&tested.remedy);
            let mut notes = side_effects(tested, figure);
            if notes.is_empty() {
                notes.push("none found".to_owned());
            }

            let names = columns.wrap(names, columns.name);
            let notes = columns.wrap(notes, columns.note());
            let mut effect = effect(tested, figure);
            for line in names.into_iter().zip_longest(notes) {
                let (name, note) = line.or_default();
                text += &columns.row(&name, &effect, &note);
                effect.clear();
            }
            for setting in &tested.settings {
                text += &format!("{INDENT}{INDENT}--set {}\n", shell_quote(&escape(setting)));
            }
        }
        text.push('\n');
    }
    text
}

/// The indented label, with a line for each part.
fn name_lines(remedy: &Remedy) -> Vec<String> {
    let Remedy::Steps(changes) = remedy else {
        return vec![format!("{INDENT}{}", label(remedy))];
    };

    let mut lines = Vec::new();
    for change in changes {
        let joint = if lines.is_empty() {
            ""
        } else {
            AND.trim_start()
        };
        lines.push(format!("{INDENT}{joint}{}", step_label(change)));
    }
    lines
}

/// The widths of the first two columns of the table.
struct Columns {
    name: usize,
    effect: usize,
    /// Whether a long cell continues on the next line.
    wraps: bool,
}

impl Columns {
    fn fitting(groups: &[Group], figure: Figure) -> Columns {
        let mut name = 0;
        let mut effect_width = figure.label().width();
        for group in groups {
            name = name.max(group.title.width());
            for tested in &group.remedies {
                for line in name_lines(&tested.remedy) {
                    name = name.max(line.width());
                }
                effect_width = effect_width.max(effect(tested, figure).width());
            }
        }

        let wraps = figure == Figure::FlowFailures;
        Columns {
            name: if wraps { name.min(NAME_WIDTH) } else { name },
            effect: effect_width,
            wraps,
        }
    }

    /// The width that is left for the third column.
    fn note(&self) -> usize {
        WIDTH.saturating_sub(self.row_start("", "").width())
    }

    /// The lines of cells in a column of this width. They break between words.
    fn wrap(&self, cells: Vec<String>, width: usize) -> Vec<String> {
        if !self.wraps {
            return cells;
        }

        let mut lines = Vec::new();
        for cell in &cells {
            let text = cell.trim_start();
            let indent = &cell[..cell.len() - text.len()];
            let hanging_indent = format!("{indent}{INDENT}");
            let options = Options::new(width)
                .initial_indent(indent)
                .subsequent_indent(&hanging_indent)
                .word_splitter(WordSplitter::NoHyphenation)
                .break_words(false);
            lines.extend(textwrap::wrap(text, options).into_iter().map(String::from));
        }
        lines
    }

    fn row_start(&self, name: &str, effect: &str) -> String {
        format!("{name:0$}  {effect:1$}  ", self.name, self.effect)
    }

    /// A note that does not fit gets a line of its own, aligned to the right.
    fn row(&self, name: &str, effect: &str, note: &str) -> String {
        let start = self.row_start(name, effect);
        if note.is_empty() {
            format!("{name}\n")
        } else if start.width() + note.width() <= WIDTH {
            format!("{start}{note}\n")
        } else if name.is_empty() {
            format!("{note:>WIDTH$}\n")
        } else {
            format!("{}\n{note:>WIDTH$}\n", start.trim_end())
        }
    }
}

/// One remedy with all that the table says about it. `figure` is the main figure of its ranking.
pub(super) fn sentence(tested: &TestedRemedy, figure: Figure) -> String {
    let condition = match tested.effect {
        Effect::Helps if tested.is_recommended() => "",
        Effect::Helps => ", if it were possible",
        Effect::Fails => " (not advised: operations fail)",
        Effect::Promising => " (may help)",
        Effect::Unclear => " (no clear effect)",
        Effect::Harms => " (makes it worse)",
    };

    let mut figures = vec![format!("{} {}", figure.label(), effect(tested, figure))];
    figures.extend(side_effects(tested, figure));
    format!(
        "{}{condition}: {} ({}).",
        capitalised(&label(&tested.remedy)),
        figures.join("; "),
        set_options(&tested.settings)
    )
}

pub(super) fn set_options(settings: &[String]) -> String {
    settings
        .iter()
        .map(|setting| format!("--set {}", shell_quote(setting)))
        .join(" ")
}

fn effect(tested: &TestedRemedy, figure: Figure) -> String {
    tested
        .change(figure)
        .map_or_else(|| "unknown".to_owned(), format_change)
}

/// The other figures that the scenario asks about, those that clearly get worse, and the caveats.
fn side_effects(tested: &TestedRemedy, main_figure: Figure) -> Vec<String> {
    if tested.share.is_none() && tested.effect == Effect::Fails {
        return vec!["no answers, or queues overflow".to_owned()];
    }

    let share = tested.share.iter().filter(|share| share.is_clearly_lower());
    let asked = tested
        .asked
        .iter()
        .filter(|asked| asked.figure != Figure::StaleRate);

    let mut notes = Vec::new();
    for cost in tested
        .costs
        .iter()
        .filter(|cost| cost.figure == Figure::FlowFailures)
    {
        notes.push(format!("another flow breaks: {}", format_change(cost)));
    }
    for change in asked.chain(&tested.costs).chain(share) {
        // The main figure has a column of its own.
        if change.figure != main_figure {
            notes.push(format!(
                "{} {}",
                change.figure.label(),
                format_change(change)
            ));
        }
    }
    if let Some(figure) = tested.uncompared {
        notes.push(format!("{} not compared", figure.label()));
    }
    for caveat in tested.remedy.caveats() {
        notes.push(caveat_text(caveat).to_owned());
    }
    notes
}

const fn caveat_text(caveat: Caveat) -> &'static str {
    match caveat {
        Caveat::LeaderAnswers => "some reads go to the primary",
        Caveat::Waits => "some operations wait for a replica",
        Caveat::RarelyOffered => "few stores have this setting",
        Caveat::SlowChanges => "changes appear later",
        Caveat::RetriesWait => "retries take time",
        Caveat::Storage => "more storage",
        Caveat::ExpireTogether => "fails once a key is cached alone",
        Caveat::NeedsVersion => "readers must know the version",
    }
}

/// The tested remedies that the table lacks, by their names only.
pub(super) fn without_use(ranking: &Ranking) -> Vec<String> {
    let worse = &*format!("More {}", ranking.target.figure().label());

    let mut sentences = Vec::new();
    for (title, effect) in [("No clear effect", Effect::Unclear), (worse, Effect::Harms)] {
        let tested = ranking.tested.iter().filter(|one| one.effect == effect);
        let names = tested.map(|one| label_in(ranking, &one.remedy));
        sentences.extend(listing(title, names));
    }
    sentences
}

/// The label, with "alone" if such a change is also a part of another remedy.
fn label_in(ranking: &Ranking, remedy: &Remedy) -> String {
    let Remedy::Steps(changes) = remedy else {
        return label(remedy);
    };
    let is_alike = |part: &StepChange| changes.iter().map(discriminant).eq([discriminant(part)]);
    let is_part = ranking.tested.iter().any(|other| match &other.remedy {
        Remedy::Steps(parts) => parts.len() > 1 && parts.iter().any(is_alike),
        _ => false,
    });

    label(remedy) + if is_part { " alone" } else { "" }
}

/// The remedies that were not tested, and why.
pub(super) fn left_out(ranking: &Ranking) -> Vec<String> {
    let mut sentences = Vec::new();
    sentences.extend(listing(
        "Not valid in this scenario",
        ranking.invalid.iter().map(label),
    ));
    sentences.extend(listing(
        "Not tested, to save time (see --all-remedies)",
        ranking.untested.iter().map(label),
    ));

    if ranking.not_allowed > 0 {
        sentences.push(format!(
            "Left out: {} that customers of this service cannot make.",
            pluralize(ranking.not_allowed, "change")
        ));
    }
    sentences
}

fn listing(title: &str, mut labels: impl Iterator<Item = String>) -> Option<String> {
    let names = labels.join("; ");
    if names.is_empty() {
        return None;
    }
    Some(format!("{title}: {names}."))
}

/// What the figures rest on; `None` if no remedy was tested.
pub(super) fn basis(ranking: &Ranking) -> Option<String> {
    if ranking.tested.is_empty() {
        return None;
    }

    // Among remedies for flows, "alone" sets a change apart from its combinations.
    let how = match ranking.target {
        Target::StaleReads(_) => " alone,",
        Target::BrokenFlows(_) => "",
    };
    let mut text = format!(
        "Each was simulated{how} in the same {} trials.",
        ranking.trials
    );
    if table(ranking).contains(UNCERTAIN) {
        text += &format!(" {UNCERTAIN} means uncertain.");
    }
    Some(text)
}

/// What an application can do about the caches of a service; empty for other namespaces.
pub(super) fn advice(namespace: &Namespace, cause: Cause) -> Vec<String> {
    if namespace.adjustable().is_none() || namespace.edge.is_none() {
        return Vec::new();
    }

    let about_keys = if cause == Cause::NegativeEntry {
        "Do not read a key before it exists: caches also keep \"not found\"."
    } else {
        "Put a version into the key, and give the reader the new key: a value that never changes \
         is never old."
    };
    let mut advice = vec![
        "After a put or a delete, use what you have just written instead of reading it again."
            .to_owned(),
        "Keep sessions and other data that must be current in a strongly consistent store, such \
         as a Durable Object."
            .to_owned(),
        about_keys.to_owned(),
    ];

    if namespace.min_ttl() > Span::ZERO {
        advice.push(format!(
            "A shorter TTL makes old values disappear sooner, but the service accepts no less \
             than {}.",
            format_duration(namespace.min_ttl())
        ));
    }
    advice
}

/// `4.0 → 3.4 %`; the first value keeps its unit only if the second has another.
fn format_change(change: &FigureChange) -> String {
    let before = format_value(change.figure, &change.before);
    let mut after = format_value(change.figure, &change.after);
    if change.is_after_lower_bound {
        after = format!("≥{}", after.trim_start_matches(UNCERTAIN));
    }

    match (before.rsplit_once(' '), after.rsplit_once(' ')) {
        (Some((number, unit)), Some((_, other_unit))) if unit == other_unit => {
            format!("{number} → {after}")
        }
        _ => format!("{before} → {after}"),
    }
}

fn format_value(figure: Figure, estimate: &Estimate) -> String {
    let text = amount(figure, estimate.value);
    if has_wide_interval(figure, estimate) {
        format!("{UNCERTAIN}{text}")
    } else {
        text
    }
}
