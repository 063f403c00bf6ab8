//! Lists the remedies that are worth a test for a broken flow: changes of steps, alone and
//! together, and the remedies for stale reads in the namespaces that were behind.
//!
//! Changes that cannot help against the cause are listed, too, because people try them. None
//! changes what a read requires.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use itertools::Itertools;
use toml::Table;

use edgelag_base::{FlowIx, NamespaceIx, Span};
use edgelag_model::case::{Break, Case, Flow, FlowStep};
use edgelag_model::workload::OpKind;
use edgelag_scenario::quoted;
use edgelag_sim::History;

use super::candidates::{Candidate, Symptom, candidates};
use super::explanation::TrialContext;
use super::pilot::{Pilot, TOO_EARLY};
use super::remedy::{Remedy, StepChange};
use super::step_edits::{RoundTime, StepEdits};

/// The retries that are proposed. Their waits double.
const RETRIES: u8 = 3;
/// The sum of these waits, as a multiple of the first: 1 + 2 + 4.
const BACKOFFS: u64 = (1 << RETRIES) - 1;
/// The default of `retries.longest`.
const LONGEST_BACKOFF: Span = Span::from_nanos(20_000_000_000);

/// The time for a remedy if the trials suggest none: that of retries after 1, 2 and 4 s.
const USUAL_TIME: Span = Span::from_nanos(BACKOFFS * 1_000_000_000);

/// The remedies for a flow. The most promising come first, because the last ones may not be tested.
/// Each pilot has `pilot_trials` trials.
pub(super) fn flow_candidates(
    context: &TrialContext,
    history: &History,
    flow: FlowIx,
    pilot_trials: u32,
) -> Vec<Candidate> {
    let mut pilots = Pilots {
        context,
        flow,
        trials: pilot_trials,
        finished: BTreeMap::new(),
    };
    let original = Draft::new(context, flow);
    let Some(pilot) = pilots.of(&original) else {
        return Vec::new();
    };

    let mut drafts = Vec::new();
    if pilot.has(&TOO_EARLY) || pilot.has(&[Break::TooNew]) {
        drafts.extend(combination(&original, &mut pilots, Versions::InKey));
        drafts.extend(combination(&original, &mut pilots, Versions::AsTheyAre));
        drafts.extend(single_changes(&original, &pilot, pilots.lag()));
    } else {
        drafts.extend(original.with_retries(USUAL_TIME, &pilot));
    }

    let mut all: Vec<Candidate> = drafts.iter().map(Draft::candidate).collect();
    all.extend(for_namespaces(context, history, original.flow(), &pilot));
    all.sort_by_key(|candidate| candidate.remedy.is_hypothetical());
    all.into_iter()
        .filter(|candidate| !candidate.settings.is_empty())
        .unique_by(|candidate| candidate.settings.clone())
        .collect()
}

/// Each of the usual changes alone. `lag` is the wait that would suffice without caches.
fn single_changes<'a>(original: &Draft<'a>, pilot: &Pilot, lag: Option<Span>) -> Vec<Draft<'a>> {
    let wait = pilot.time_to_wait().unwrap_or(USUAL_TIME);
    // A read that waits for the replicas leaves no old value in a cache, so less can suffice.
    let lag = lag.filter(|&lag| lag < wait.half());

    let mut drafts = vec![
        original
            .in_right_order()
            .or_else(|| original.in_wrong_order()),
        original.with_keep(pilot.time_to_keep().unwrap_or(wait)),
        original.by_version(),
    ];
    for time in [wait].into_iter().chain(lag) {
        drafts.push(original.with_delay(time, pilot));
        drafts.push(original.with_retries(time, pilot));
    }
    drafts.push(original.with_later_reads(lag.unwrap_or(wait), pilot));
    drafts.push(original.in_one_namespace());
    drafts.into_iter().flatten().collect()
}

/// Whether a combination may put versions into keys, which not every application can.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Versions {
    InKey,
    AsTheyAre,
}

/// Adds one change after another, each against the breaks that the earlier ones leave. A change
/// moves the time for the next: after a delay between the writes, old versions are needed longer.
///
/// `None` unless it takes several changes.
fn combination<'a>(
    original: &Draft<'a>,
    pilots: &mut Pilots,
    versions: Versions,
) -> Option<Draft<'a>> {
    let mut draft = original
        .in_right_order()
        .unwrap_or_else(|| original.clone());

    if versions == Versions::InKey
        && draft.reads_from_caches()
        && pilots.of(&draft)?.has(&TOO_EARLY)
    {
        draft = draft.by_version().unwrap_or(draft);
    }

    let pilot = pilots.of(&draft)?;
    if let Some(time) = pilot.time_to_wait() {
        draft = draft.with_delay(time, &pilot).unwrap_or(draft);
    }

    if draft.requires_one_version()
        && let Some(time) = pilots.of(&draft)?.time_to_keep()
    {
        draft = draft.with_keep(time).unwrap_or(draft);
    }
    (draft.changes.len() > 1).then_some(draft)
}

/// The remedies for the stale reads that broke flows, and for the faults that made steps fail.
fn for_namespaces(
    context: &TrialContext,
    history: &History,
    flow: &Flow,
    pilot: &Pilot,
) -> Vec<Candidate> {
    let mut behind: BTreeMap<NamespaceIx, u64> = BTreeMap::new();
    for read in dependent_reads(flow) {
        *behind.entry(read.step.namespace).or_default() += pilot.broken_at(read.index, &TOO_EARLY);
        // A version is too new because the earlier step saw an old one.
        if read.earlier.kind == OpKind::Read {
            let too_new = pilot.broken_at(read.index, &[Break::TooNew]);
            *behind.entry(read.earlier.namespace).or_default() += too_new;
        }
    }

    let mut symptoms = Vec::new();
    behind.retain(|_, broken| *broken > 0);
    for (namespace, _) in behind
        .into_iter()
        .sorted_by_key(|&(_, broken)| Reverse(broken))
    {
        symptoms.push((namespace, Symptom::of_namespace(history, namespace)));
    }
    for (index, step) in flow.steps.iter().enumerate() {
        if pilot.broken_at(index, &[Break::Error]) > 0 {
            symptoms.push((step.namespace, Symptom::none(step.namespace)));
        }
    }

    // The namespaces take turns, so that each has its first remedies tested.
    let namespaces = &context.case.namespaces;
    let mut ranked = Vec::new();
    for (namespace, symptom) in symptoms {
        for (rank, mut candidate) in candidates(context, history, symptom)
            .into_iter()
            .enumerate()
        {
            if namespaces.len() > 1 && !matches!(candidate.remedy, Remedy::NoFault(_)) {
                let name = namespaces[namespace].name.clone();
                candidate.remedy = Remedy::InNamespace(name, Box::new(candidate.remedy));
            }
            ranked.push((rank, candidate));
        }
    }
    ranked.sort_by_key(|&(rank, _)| rank);
    ranked.into_iter().map(|(_, candidate)| candidate).collect()
}

/// Runs the pilots of one flow, each only once.
struct Pilots<'a> {
    context: &'a TrialContext<'a>,
    flow: FlowIx,
    trials: u32,
    /// By their settings.
    finished: BTreeMap<Vec<String>, Option<Pilot>>,
}

impl Pilots<'_> {
    fn of(&mut self, draft: &Draft) -> Option<Pilot> {
        self.with_settings(draft.settings())
    }

    /// The time that the flow would have to wait if its dependent reads met no caches.
    fn lag(&mut self) -> Option<Span> {
        let TrialContext {
            case, single_case, ..
        } = self.context;
        let reads = dependent_reads(&case.flows[self.flow]);

        let mut settings = Vec::new();
        for namespace in reads.map(|read| read.step.namespace).unique() {
            let path = format!("namespace.{}", quoted(&case.namespaces[namespace].name));
            settings.extend(single_case.assignment_to_remove(&path, "cache"));
        }
        self.with_settings(settings)?.time_to_wait()
    }

    fn with_settings(&mut self, settings: Vec<String>) -> Option<Pilot> {
        let run =
            |settings: &Vec<String>| Pilot::run(self.context, settings, self.flow, self.trials);
        self.finished
            .entry(settings)
            .or_insert_with_key(run)
            .clone()
    }
}

/// A read that requires a version.
#[derive(Clone, Copy)]
struct DependentRead<'f> {
    /// Its position in the flow.
    index: usize,
    step: &'f FlowStep,
    /// The step whose version it requires.
    earlier: &'f FlowStep,
    /// Whether a newer version does not do.
    requires_one_version: bool,
    is_by_version: bool,
}

fn dependent_reads(flow: &Flow) -> impl Iterator<Item = DependentRead<'_>> {
    flow.steps.iter().enumerate().filter_map(|(index, step)| {
        let requirement = step.requirement?;
        Some(DependentRead {
            index,
            step,
            earlier: &flow.steps[requirement.step],
            requires_one_version: requirement.keep.is_some(),
            is_by_version: requirement.by_version,
        })
    })
}

/// The positions of the steps with which a change writes the two keys of a dependent read.
#[derive(Clone, Copy)]
struct WritePair {
    /// The key of the read. It should be written first.
    needed: usize,
    /// The key of the earlier step, which refers to the other.
    referring: usize,
}

impl WritePair {
    /// `None` unless the read depends on another key, and `change` writes both.
    fn of(change: &Flow, read: DependentRead) -> Option<WritePair> {
        let pair = WritePair {
            needed: change.step_that_writes(read.step.key)?,
            referring: change.step_that_writes(read.earlier.key)?,
        };
        (pair.needed != pair.referring).then_some(pair)
    }

    fn first(self) -> usize {
        self.needed.min(self.referring)
    }

    fn second(self) -> usize {
        self.needed.max(self.referring)
    }
}

/// The scenario with some changes of steps. Its methods add a change to a copy, and give `None` if
/// the change does not apply.
#[derive(Clone)]
struct Draft<'a> {
    case: &'a Case,
    /// The broken flow.
    flow: FlowIx,
    /// Those of the case, with their writes in the present order.
    flows: Vec<Flow>,
    edits: StepEdits<'a>,
    /// Settings outside of steps.
    other_settings: Vec<String>,
    changes: Vec<StepChange>,
}

impl<'a> Draft<'a> {
    fn new(context: &TrialContext<'a>, flow: FlowIx) -> Draft<'a> {
        Draft {
            case: context.case,
            flow,
            flows: context.case.flows.clone(),
            edits: StepEdits::new(context.single_case),
            other_settings: Vec::new(),
            changes: Vec::new(),
        }
    }

    /// The broken flow, as the scenario has it.
    fn flow(&self) -> &'a Flow {
        &self.case.flows[self.flow]
    }

    fn reads_from_caches(&self) -> bool {
        let has_caches = |read: DependentRead| {
            let namespace = &self.case.namespaces[read.step.namespace];
            namespace.tiers().next().is_some()
        };
        dependent_reads(self.flow()).any(has_caches)
    }

    fn requires_one_version(&self) -> bool {
        dependent_reads(self.flow()).any(|read| read.requires_one_version)
    }

    fn settings(&self) -> Vec<String> {
        [self.other_settings.clone(), self.edits.settings()].concat()
    }

    fn candidate(&self) -> Candidate {
        Candidate {
            remedy: Remedy::Steps(self.changes.clone()),
            settings: self.settings(),
            is_allowed: true,
        }
    }

    /// Writes each key before those that refer to it.
    fn in_right_order(&self) -> Option<Draft<'a>> {
        self.with_swapped_writes(|pair| pair.referring < pair.needed)
    }

    fn in_wrong_order(&self) -> Option<Draft<'a>> {
        self.with_swapped_writes(|pair| pair.needed < pair.referring)
    }

    fn with_swapped_writes(&self, is_swapped: fn(WritePair) -> bool) -> Option<Draft<'a>> {
        let mut draft = self.clone();
        for read in dependent_reads(self.flow()) {
            for change in &mut draft.flows {
                let Some(pair) = WritePair::of(change, read).filter(|&pair| is_swapped(pair))
                else {
                    continue;
                };
                // A read between the writes would require something else afterwards.
                let first = pair.first();
                let second = pair.second();
                if change.steps[first..second]
                    .iter()
                    .any(|step| step.kind == OpKind::Read)
                {
                    continue;
                }

                draft.edits.swap(&change.name, first, second);
                if let Ok([a, b]) = change.steps.get_disjoint_mut([first, second]) {
                    std::mem::swap(a, b);
                    std::mem::swap(&mut a.after, &mut b.after);
                }
                let order = StepChange::Order {
                    first: key_name(self.case, &change.steps[first]),
                    second: key_name(self.case, &change.steps[second]),
                };
                if !draft.changes.contains(&order) {
                    draft.changes.push(order);
                }
            }
        }
        (draft.changes.len() > self.changes.len()).then_some(draft)
    }

    /// Waits longer between the writes of two keys if there are such, or else before the reads.
    fn with_delay(&self, longer_by: Span, pilot: &Pilot) -> Option<Draft<'a>> {
        let mut steps = Vec::new();
        for read in dependent_reads(self.flow()).filter(|read| read.earlier.kind == OpKind::Read) {
            for change in &self.flows {
                steps.extend(WritePair::of(change, read).map(|pair| (change, pair.second())));
            }
        }
        self.with_waits(&steps, longer_by, StepChange::DelayWrite)
            .or_else(|| self.with_later_reads(longer_by, pilot))
    }

    fn with_later_reads(&self, longer_by: Span, pilot: &Pilot) -> Option<Draft<'a>> {
        // The steps after it wait with it.
        let reads = || dependent_reads(self.flow());
        let too_early = reads().find(|read| pilot.broken_at(read.index, &TOO_EARLY) > 0);
        let read = too_early.or_else(|| reads().next())?;
        self.with_waits(
            &[(self.flow(), read.index)],
            longer_by,
            StepChange::DelayRead,
        )
    }

    /// Gives these steps the same `after`.
    fn with_waits(
        &self,
        steps: &[(&Flow, usize)],
        longer_by: Span,
        change: fn(Span) -> StepChange,
    ) -> Option<Draft<'a>> {
        let waits = steps
            .iter()
            .map(|&(flow, index)| mean_wait(&flow.steps[index]));
        let time = RoundTime::at_least(waits.max()? + longer_by);

        let mut draft = self.with_change(change(time.span()));
        for &(flow, index) in steps {
            draft.edits.set(&flow.name, index, "after", time);
        }
        Some(draft)
    }

    /// Repeats the steps that require a version or have failed, for longer than they are now.
    fn with_retries(&self, longer_by: Span, pilot: &Pilot) -> Option<Draft<'a>> {
        let flow = self.flow();
        let mut steps = Vec::new();
        for (index, step) in flow.steps.iter().enumerate() {
            if step.requirement.is_some() || pilot.broken_at(index, &[Break::Error]) > 0 {
                steps.push(index);
            }
        }

        let present = steps
            .iter()
            .map(|&index| time_of_retries(&flow.steps[index]));
        let total = present.max()? + longer_by;
        let backoff = RoundTime::at_least(Span::from_nanos(total.as_nanos().div_ceil(BACKOFFS)));
        let times =
            |factor: u64| Span::from_nanos(backoff.span().as_nanos().saturating_mul(factor));

        let mut retries = Table::new();
        retries.insert("retries".to_owned(), RETRIES.into());
        retries.insert("backoff".to_owned(), backoff.into());
        let longest = times(1 << (RETRIES - 1));
        if longest > LONGEST_BACKOFF {
            retries.insert("longest".to_owned(), RoundTime::at_least(longest).into());
        }
        // With jitter, half of the flows would give up earlier.
        retries.insert("jitter".to_owned(), false.into());

        let mut draft = self.with_change(StepChange::Retry {
            retries: RETRIES,
            within: times(BACKOFFS),
        });
        for index in steps {
            draft
                .edits
                .set(&flow.name, index, "retries", retries.clone());
        }
        Some(draft)
    }

    /// Only for reads that require one version: `keep` would make the others require more.
    fn with_keep(&self, time: Span) -> Option<Draft<'a>> {
        let time = RoundTime::at_least(time);
        let keeps_less = |read: &DependentRead| {
            let keep = read
                .step
                .requirement
                .and_then(|requirement| requirement.keep);
            keep.is_some_and(|keep| keep < time.span())
        };
        self.with_setting(StepChange::Keep(time.span()), keeps_less, "keep", time)
    }

    fn by_version(&self) -> Option<Draft<'a>> {
        self.with_setting(
            StepChange::ByVersion,
            |read| !read.is_by_version,
            "by_version",
            true,
        )
    }

    /// Sets a key of each dependent read to which it applies.
    fn with_setting(
        &self,
        change: StepChange,
        applies: impl Fn(&DependentRead) -> bool,
        key: &str,
        value: impl Into<toml::Value> + Copy,
    ) -> Option<Draft<'a>> {
        let mut reads = dependent_reads(self.flow()).filter(applies).peekable();
        reads.peek()?;

        let mut draft = self.with_change(change);
        for read in reads {
            draft.edits.set(&self.flow().name, read.index, key, value);
        }
        Some(draft)
    }

    /// Moves the key of a read into the namespace of the key that refers to it, in all flows. The
    /// keys get the names of their former namespaces.
    fn in_one_namespace(&self) -> Option<Draft<'a>> {
        // The key must not escape a fault that names its namespace.
        let faults = |namespace| {
            self.case
                .faults_affecting(namespace)
                .map(|(index, _)| index)
        };
        let (host, guest) = dependent_reads(self.flow())
            .map(|read| (read.earlier.namespace, read.step.namespace))
            .find(|&(host, guest)| {
                host != guest
                    && self.can_merge(host)
                    && self.can_merge(guest)
                    && faults(host).eq(faults(guest))
            })?;
        let name = &self.case.namespaces[host].name;

        let in_order = self.in_right_order().unwrap_or_else(|| self.clone());
        let mut draft = in_order.with_change(StepChange::OneNamespace {
            name: name.clone(),
            is_cached: self.case.namespaces[host].tiers().next().is_some(),
        });
        let count = 2 * self.case.namespaces[host].catalogue.count();
        draft
            .other_settings
            .push(format!("namespace.{}.keys.count={count}", quoted(name)));

        for flow in &in_order.flows {
            for (index, step) in flow.steps.iter().enumerate() {
                if step.namespace == host || step.namespace == guest {
                    draft
                        .edits
                        .set(&flow.name, index, step.kind.name(), name.as_str());
                    draft
                        .edits
                        .set(&flow.name, index, "key", key_name(self.case, step));
                }
            }
        }
        Some(draft)
    }

    /// Whether only steps without a `key` use the namespace, and it shares no changes with another.
    /// Other clients would get another workload.
    fn can_merge(&self, namespace: NamespaceIx) -> bool {
        let mut streams = self
            .case
            .namespaces
            .iter()
            .filter_map(|one| one.change_stream.as_ref());
        if self.case.namespaces[namespace].change_stream.is_some()
            || streams.any(|stream| stream.source == namespace)
        {
            return false;
        }

        self.case.clients(namespace).all(|clients| {
            clients.step.is_some_and(|step| {
                let flow = &self.case.flows[step.flow];
                flow.steps[step.index].key_name.is_none()
            })
        })
    }

    fn with_change(&self, change: StepChange) -> Draft<'a> {
        let mut draft = self.clone();
        draft.changes.push(change);
        draft
    }
}

/// Its `key`, or else its namespace.
fn key_name(case: &Case, step: &FlowStep) -> String {
    let name = step.key_name.as_ref();
    name.unwrap_or(&case.namespaces[step.namespace].name)
        .clone()
}

fn mean_wait(step: &FlowStep) -> Span {
    let after = step.after.as_ref();
    match after {
        Some(after) => Span::from_nanos_f64(after.clamped_mean(Span::MAX)),
        None => Span::ZERO,
    }
}

/// The mean sum of the waits between its attempts, if all fail.
fn time_of_retries(step: &FlowStep) -> Span {
    let Some(rule) = step.retries else {
        return Span::ZERO;
    };
    let waits = (0..rule.retries).map(|earlier| rule.mean_backoff_nanos(earlier));
    Span::from_nanos_f64(waits.sum())
}
