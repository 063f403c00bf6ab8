//! Proposes fixes for a failing flow.
//!
//! Candidates include step changes, combinations of those changes, and fixes for the namespaces
//! that served stale reads. No candidate changes which version a read requires.

use std::collections::BTreeMap;

use indexmap::IndexSet;
use itertools::Itertools;
use toml::{Table, Value};

use edgelag_base::{Duration, FlowIx};
use edgelag_model::case::{Case, Flow, FlowFailure, FlowStep};
use edgelag_model::workload::OpKind;
use edgelag_scenario::quoted;
use edgelag_sim::{FailedFlow, History};

use super::candidate::{Fix, FixCandidate, FixChange, duration_label, duration_setting};
use super::namespace::{self, Symptom};
use crate::analysis::TrialContext;

/// The number of retries to propose, with the backoff doubling each time.
const RETRIES: u8 = 3;
/// The default value of `retries.longest`.
const DEFAULT_MAX_BACKOFF: Duration = Duration::from_secs(20);

/// The smallest increase to try first when lengthening a wait or retention period.
const MIN_MARGIN: Duration = Duration::from_secs(1);

/// Failure causes that a longer wait can fix.
const TOO_EARLY: [FlowFailure; 2] = [FlowFailure::TooOld, FlowFailure::ReadYourWrites];

/// Returns candidate fixes for the ways `flow` failed in this trial.
pub(super) fn candidates(
    context: &TrialContext,
    history: &History,
    flow: FlowIx,
) -> Vec<FixCandidate> {
    let failures = history
        .failed_flows
        .iter()
        .filter(|failure| failure.flow == flow);
    let failing = FailingFlow {
        context,
        history,
        flow: &context.case.flows[flow],
        failures: failures.collect(),
    };

    let mut changes = Vec::new();
    let mut combinations = Vec::new();
    if failing.fails_with(&TOO_EARLY) {
        changes.extend(failing.reorder_writes());
        changes.extend(failing.versioned_keys());
        changes.extend(failing.wait_between_writes());
        changes.extend(failing.wait_before_read());
        combinations = failing.combinations();
    }
    if failing.fails_with(&[FlowFailure::TooNew]) {
        changes.extend(failing.keep_old_versions(Duration::ZERO));
    }
    changes.extend(failing.namespace_changes());
    changes.extend(failing.retries());

    let singles = changes.into_iter().map(FixCandidate::from);
    singles.chain(combinations).collect()
}

/// A flow and its failures in one trial. Methods that propose a change return `None` when it
/// doesn't apply.
struct FailingFlow<'a> {
    context: &'a TrialContext<'a>,
    history: &'a History,
    flow: &'a Flow,
    failures: Vec<&'a FailedFlow>,
}

impl FailingFlow<'_> {
    fn case(&self) -> &Case {
        self.context.case
    }

    fn fails_with(&self, causes: &[FlowFailure]) -> bool {
        self.failures
            .iter()
            .any(|failure| causes.contains(&failure.cause))
    }

    fn fails_at(&self, step: usize, causes: &[FlowFailure]) -> bool {
        let mut at_step = self
            .failures
            .iter()
            .filter(|failure| failure.last_step() == step);
        at_step.any(|failure| causes.contains(&failure.cause))
    }

    /// Returns true if `step` is a read that can detect an outdated version and retry.
    fn can_detect_staleness(&self, step: &FlowStep) -> bool {
        step.kind == OpKind::Read && self.case().knows_required_version(self.flow, step)
    }

    /// Estimates a wait long enough for most failed flows: twice their p90 staleness, and at least
    /// `MIN_MARGIN`.
    fn suggested_wait(&self) -> Duration {
        let ages = self
            .failures
            .iter()
            .filter_map(|failure| failure.last().stale_by());
        let ages = ages.sorted().collect_vec();
        let age = ages.get(ages.len() * 9 / 10).copied().unwrap_or_default();
        (age + age).max(MIN_MARGIN)
    }

    fn longer(
        &self,
        current: Duration,
        margin: Duration,
        apply: impl Fn(Duration) -> Fix + 'static,
    ) -> FixChange {
        FixChange::longer(current, margin, self.case().simulated_span(), apply)
    }

    /// Builds multi-change candidates, since fixing one cause can expose another. For example,
    /// waiting between writes means that old versions must be kept longer.
    ///
    /// One combination puts the version in the key. Not every application can do that, so the other
    /// adds a wait instead.
    fn combinations(&self) -> Vec<FixCandidate> {
        let wait = self
            .wait_between_writes()
            .or_else(|| self.wait_before_read());

        let mut candidates = Vec::new();
        for staleness_fix in [self.versioned_keys(), wait].into_iter().flatten() {
            let keep = self.keep_old_versions(self.suggested_wait());
            let changes = [self.reorder_writes(), Some(staleness_fix), keep];
            candidates.push(FixCandidate(changes.into_iter().flatten().collect()));
        }
        candidates.retain(|FixCandidate(changes)| changes.len() > 1);
        candidates
    }

    /// Pairs each read that depends on an earlier step's key with every flow that writes both keys.
    fn write_pairs(&self) -> impl Iterator<Item = WritePair<'_>> {
        dependent_reads(self.flow).flat_map(|read| {
            self.case()
                .flows
                .iter()
                .filter_map(move |writer| WritePair::new(writer, read))
        })
    }

    /// Proposes reordering writes so that each key is written before the key that references it.
    fn reorder_writes(&self) -> Option<FixChange> {
        let mut fixes = BTreeMap::new();
        for pair in self
            .write_pairs()
            .filter(|pair| pair.referring < pair.referenced)
        {
            // Don't swap two writes with a read between them, since that would change the read's
            // required version.
            let WritePair {
                writer,
                referenced: needed,
                referring,
            } = pair;
            if writer.steps[referring..needed]
                .iter()
                .any(|step| step.kind == OpKind::Read)
            {
                continue;
            }

            let path = format!("client.{}.steps", quoted(&writer.name));
            let mut steps: Vec<Table> = self.context.single_case.read(&path)?;
            swap_operations(steps.get_disjoint_mut([referring, needed]).ok()?);

            let name = format!(
                "write {} before {}",
                key_name(self.case(), &writer.steps[needed]),
                key_name(self.case(), &writer.steps[referring])
            );
            let setting = format!("{path}={}", Value::from(steps));
            fixes.entry(path).or_insert(Fix::new(name, vec![setting]));
        }

        let name = fixes.values().next()?.name.clone();
        Some(FixChange::Fixed(Fix {
            name,
            ..Fix::combined(fixes.values())
        }))
    }

    fn versioned_keys(&self) -> Option<FixChange> {
        let is_cached =
            |read: &DependentRead| self.case().namespaces[read.step.namespace].has_caches();
        let reads = dependent_reads(self.flow).filter(|read| {
            is_cached(read) && !read.is_by_version && self.can_detect_staleness(read.step)
        });
        let keys: Vec<_> = reads
            .map(|read| step_key(self.flow, read.index, "by_version"))
            .collect();
        (!keys.is_empty())
            .then(|| FixChange::Fixed(Fix::new("version in the key", assign(&keys, "true"))))
    }

    fn wait_between_writes(&self) -> Option<FixChange> {
        let pairs = self
            .write_pairs()
            .filter(|pair| pair.writer.name != self.flow.name);
        let steps: Vec<_> = pairs
            .map(|pair| (pair.writer, pair.referenced.max(pair.referring)))
            .collect();
        self.wait(&steps, "between the writes")
    }

    /// Proposes a wait before the first read that got an outdated version. The wait also delays
    /// every later step.
    fn wait_before_read(&self) -> Option<FixChange> {
        let read = dependent_reads(self.flow).find(|read| self.fails_at(read.index, &TOO_EARLY))?;
        if !self.case().knows_required_version(self.flow, read.step) {
            return None;
        }
        self.wait(&[(self.flow, read.index)], "before the read")
    }

    /// Proposes one shared `after` delay for all of `steps`.
    fn wait(&self, steps: &[(&Flow, usize)], path: &'static str) -> Option<FixChange> {
        let current = steps
            .iter()
            .map(|&(flow, index)| mean_wait(&flow.steps[index]))
            .max()?;
        let keys: Vec<_> = steps
            .iter()
            .map(|&(flow, index)| step_key(flow, index, "after"))
            .collect();

        Some(self.longer(current, self.suggested_wait(), move |time| {
            Fix::new(
                format!("wait {} {path}", duration_label(time)),
                assign(&keys, &duration_setting(time)),
            )
        }))
    }

    /// Proposes retrying the failing steps with exponential backoff.
    fn retries(&self) -> Option<FixChange> {
        let steps = self.flow.steps.iter().enumerate().filter(|&(index, step)| {
            if step.kind == OpKind::Read && step.requirement.is_some() {
                self.can_detect_staleness(step)
                    && (self.fails_at(index, &TOO_EARLY)
                        || self.fails_at(index, &[FlowFailure::Error]))
            } else {
                self.fails_at(index, &[FlowFailure::Error])
            }
        });
        let keys: Vec<_> = steps
            .map(|(index, _)| step_key(self.flow, index, "retries"))
            .collect();
        if keys.is_empty() {
            return None;
        }

        Some(self.longer(
            Duration::ZERO,
            self.suggested_wait().half(),
            move |backoff| {
                let last_backoff =
                    Duration::from_nanos(backoff.as_nanos().saturating_mul(1 << (RETRIES - 1)));
                let longest = if last_backoff > DEFAULT_MAX_BACKOFF {
                    format!(", longest = \"{}\"", duration_setting(last_backoff))
                } else {
                    String::new()
                };
                // Disable jitter, which would make half the flows give up sooner.
                let rule = format!(
                    "{{ retries = {RETRIES}, backoff = \"{}\"{longest}, jitter = false }}",
                    duration_setting(backoff)
                );
                Fix::new(
                    format!("{RETRIES} retries, backoff {}", duration_label(backoff)),
                    assign(&keys, &rule),
                )
            },
        ))
    }

    /// Proposes retaining old versions longer. `delay` is the wait added by an accompanying change.
    ///
    /// This only applies to reads that require an exact version. Setting `keep` on any other read
    /// would tighten its requirement.
    fn keep_old_versions(&self, delay: Duration) -> Option<FixChange> {
        let reads = || dependent_reads(self.flow).filter(|read| read.keep.is_some());
        let current = reads().filter_map(|read| read.keep).max()?;
        let keys: Vec<_> = reads()
            .map(|read| step_key(self.flow, read.index, "keep"))
            .collect();

        let needed = self
            .failures
            .iter()
            .filter_map(|failure| failure.required_retention)
            .max();
        let needed = needed.unwrap_or_default();
        let margin = (needed + needed + delay).max(MIN_MARGIN);
        Some(self.longer(current, margin, move |time| {
            Fix::new(
                format!("keep old versions for {}", duration_label(time)),
                assign(&keys, &duration_setting(time)),
            )
        }))
    }

    /// Proposes fixes for each namespace whose stale reads caused a flow failure.
    fn namespace_changes(&self) -> Vec<FixChange> {
        let mut stale_namespaces = IndexSet::new();
        for read in dependent_reads(self.flow) {
            if self.fails_at(read.index, &TOO_EARLY) {
                stale_namespaces.insert(read.step.namespace);
            }
            // If this read returned too new a version, the earlier read it depends on was stale.
            if read.earlier.kind == OpKind::Read
                && self.fails_at(read.index, &[FlowFailure::TooNew])
            {
                stale_namespaces.insert(read.earlier.namespace);
            }
        }

        let namespaces = &self.case().namespaces;
        let mut changes = Vec::new();
        for index in stale_namespaces {
            let suffix = match namespaces.len() {
                1 => String::new(),
                _ => format!(" for {}", namespaces[index].name),
            };
            let overwrites = |read: DependentRead| {
                read.step.namespace == index
                    && read.step.kind == OpKind::Update
                    && self.fails_at(read.index, &TOO_EARLY)
            };
            let symptom = Symptom {
                loses_updates: dependent_reads(self.flow).any(overwrites),
                ..Symptom::for_namespace(self.history, index)
            };
            let namespace_changes = namespace::changes(self.context, self.history, symptom);
            changes.extend(
                namespace_changes
                    .into_iter()
                    .map(|change| change.with_suffix(suffix.clone())),
            );
        }
        changes
    }
}

/// A read whose required version comes from an earlier step.
#[derive(Clone, Copy)]
struct DependentRead<'f> {
    /// The step's index in the flow.
    index: usize,
    step: &'f FlowStep,
    /// The step that determines the required version.
    earlier: &'f FlowStep,
    /// How long the required version stays available after it is replaced. `None` if any newer
    /// version is acceptable.
    keep: Option<Duration>,
    is_by_version: bool,
}

fn dependent_reads(flow: &Flow) -> impl Iterator<Item = DependentRead<'_>> {
    flow.steps.iter().enumerate().filter_map(|(index, step)| {
        let requirement = step.requirement?;
        Some(DependentRead {
            index,
            step,
            earlier: &flow.steps[requirement.step],
            keep: requirement.keep,
            is_by_version: requirement.by_version,
        })
    })
}

/// Two of `writer`'s write steps, where one step's key refers to the other's.
#[derive(Clone, Copy)]
struct WritePair<'f> {
    writer: &'f Flow,
    /// The step that writes the referenced key, which the dependent read fetches. This write should
    /// come first.
    referenced: usize,
    /// The step that writes the referring key, which determines the version that the dependent read
    /// requires.
    referring: usize,
}

impl<'f> WritePair<'f> {
    /// Finds the `writer` steps that write `read`'s key and the key it depends on. Returns `None`
    /// unless both exist and differ.
    fn new(writer: &'f Flow, read: DependentRead) -> Option<WritePair<'f>> {
        let pair = WritePair {
            writer,
            referenced: writer.first_step_writing(read.step.key)?,
            referring: writer.first_step_writing(read.earlier.key)?,
        };
        (pair.referenced != pair.referring).then_some(pair)
    }
}

/// Swaps two steps' operations, leaving their locations, sessions, and waits in place.
fn swap_operations([a, b]: [&mut Table; 2]) {
    std::mem::swap(a, b);
    for key in ["at", "session", "after"] {
        let a_entry = b.remove(key).map(|value| (key.to_owned(), value));
        let b_entry = a.remove(key).map(|value| (key.to_owned(), value));
        a.extend(a_entry);
        b.extend(b_entry);
    }
}

/// Returns the dotted scenario path for `key` in the step at zero-based `index`.
fn step_key(flow: &Flow, index: usize, key: &str) -> String {
    format!("client.{}.steps.{}.{key}", quoted(&flow.name), index + 1)
}

fn assign(keys: &[String], value: &str) -> Vec<String> {
    keys.iter()
        .map(|key| format!("{key}={value}"))
        .collect_vec()
}

/// Returns the step's key name, falling back to its namespace name.
fn key_name<'a>(case: &'a Case, step: &'a FlowStep) -> &'a str {
    let name = step.key_name.as_ref();
    name.unwrap_or(&case.namespaces[step.namespace].name)
}

fn mean_wait(step: &FlowStep) -> Duration {
    match &step.after {
        Some(after) => Duration::from_nanos_f64(after.clamped_mean(Duration::MAX)),
        None => Duration::ZERO,
    }
}
