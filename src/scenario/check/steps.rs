//! Validates flow steps.
//!
//! `check_steps` catches errors that are visible within one `[client.NAME]` table. `check_flows`
//! runs on the resolved case and checks each step against its namespace.

use std::collections::BTreeSet;

use itertools::Itertools;

use edgelag_base::Spanned;
use edgelag_base::limits::STEPS;
use edgelag_model::case::{Case, Flow, FlowStep};
use edgelag_model::conflicts::Retries;
use edgelag_model::workload::OpKind;

use crate::check::clients::check_retry_count;
use crate::spec::OptionalValue;
use crate::spec::clients::ClientSpec;
use crate::spec::file::ScenarioFile;
use crate::spec::steps::{Requires, StepOperation, StepSpec};
use crate::text::{Diagnostic, SourceRange, check_name};

/// Maximum steps per flow.
const MAX_STEPS: usize = 20;

/// Maximum keys per request, matching the Workers KV limit.
const MAX_KEYS: u16 = 100;

/// Maximum operations per flow, assuming that every attempt fails and is retried.
const MAX_OPERATIONS: u64 = 10_000;

/// Enforces the scenario-wide step limit. Each step uses as much memory as an ordinary client
/// group.
pub(crate) fn check_step_count(file: &ScenarioFile) -> Result<(), Diagnostic> {
    let lists = file.client.values().filter_map(|spec| spec.steps.as_ref());
    let mut count = 0;
    for list in lists {
        // Clamp the length, since `check_steps` reports oversized flows separately.
        count += list.get_ref().len().min(MAX_STEPS);
        if count > STEPS {
            let message = format!("the steps of all clients exceed the limit of {STEPS}");
            let help = "merge clients that have the same steps; `at` can list several locations";
            return Err(Diagnostic::new_with_help(message, list.span(), help));
        }
    }
    Ok(())
}

/// Runs the flow checks that need only the `[client.NAME]` table.
pub(crate) fn check_steps(spec: &ClientSpec, errors: &mut Vec<Diagnostic>) {
    let Some(list) = &spec.steps else {
        return;
    };
    check_conflicting_keys(spec, errors);

    let steps = list.get_ref();
    let count = steps.len();
    if !(1..=MAX_STEPS).contains(&count) {
        let help = if count == 0 {
            "for example: steps = [{ write = \"db\" }, { read = \"db\", after = \"1s\" }]"
        } else {
            "one step can request several keys (`keys`), and can be repeated (`retries`)"
        };
        errors.push(Diagnostic::new_with_help(
            format!("the flow has {count} steps; it must have from 1 to {MAX_STEPS}"),
            list.span(),
            help,
        ));
        return;
    }

    let earlier_errors = errors.len();
    check_first_step(steps[0].get_ref(), errors);
    for step in steps {
        check_step(step, errors);
    }
    // Skip the flow-wide totals if a step is invalid, to avoid cascading errors.
    if errors.len() == earlier_errors {
        check_operations(spec, steps, errors);
    }
    check_primary_after_write(spec, errors);
}

fn check_key_count(keys: &Spanned<u16>, errors: &mut Vec<Diagnostic>) {
    let count = *keys.get_ref();
    if !(1..=MAX_KEYS).contains(&count) {
        errors.push(Diagnostic::new_with_help(
            format!("`keys` is {count}; it must be from 1 to {MAX_KEYS}"),
            keys.span(),
            "Workers KV allows 100 keys",
        ));
    }
}

fn optional_span<T>(key: Option<&Spanned<T>>) -> Option<SourceRange> {
    key.map(Spanned::span)
}

/// Rejects client settings that are mutually exclusive with `steps`.
fn check_conflicting_keys(spec: &ClientSpec, errors: &mut Vec<Diagnostic>) {
    let mut reject = |key: &str, span: Option<SourceRange>, help: &str| {
        if let Some(span) = span {
            let message = format!("`{key}` and `steps` cannot be combined");
            errors.push(Diagnostic::new_with_help(message, span, help));
        }
    };

    let remove_help = "remove it: each step names its operation and its namespace";
    reject(
        "namespace",
        optional_span(spec.namespace.as_ref()),
        remove_help,
    );
    reject("mix", optional_span(spec.mix.as_ref()), remove_help);
    if let Some(rate) = spec.total_rates().next() {
        let help = "set the arrival rate: arrivals.poisson = \"10/s\"";
        reject(rate.key(), Some(rate.span), help);
    }

    let move_help = "move it to another [client.NAME] table";
    reject("trace", optional_span(spec.trace.as_ref()), move_help);
    reject("flash", optional_span(spec.flash.keys().next()), move_help);
}

fn check_first_step(first: &StepSpec, errors: &mut Vec<Diagnostic>) {
    if let Some(at) = &first.at {
        errors.push(Diagnostic::new_with_help(
            "the first step cannot have `at`: it happens where the flow begins",
            at.span(),
            "set `at` on the clients",
        ));
    }
    if let Some(after) = &first.after {
        errors.push(Diagnostic::new_with_help(
            "the first step cannot have `after`: there is no step before it",
            after.span(),
            "remove it, or move it to the step that waits",
        ));
    }
}

fn check_step(step: &Spanned<StepSpec>, errors: &mut Vec<Diagnostic>) {
    let spec = step.get_ref();
    let mut operations = spec.operations();
    let Some(operation) = operations.next() else {
        errors.push(Diagnostic::new_with_help(
            "the step has no operation",
            step.span(),
            "set `read`, `write`, `update` or `delete` to a namespace, such as read = \"pages\"",
        ));
        return;
    };
    if let Some(second) = operations.next() {
        errors.push(Diagnostic::new_with_help(
            format!(
                "the step has both `{}` and `{}`",
                operation.kind.name(),
                second.kind.name()
            ),
            second.namespace.span(),
            "split it into two steps",
        ));
    }

    if let Some(keys) = &spec.keys {
        check_key_count(keys, errors);
    }
    for name in spec.key.iter().chain(&spec.session) {
        if let Err(problem) = check_name(name.get_ref()) {
            errors.push(Diagnostic::from_input_error(problem, name.span()));
        }
    }
    if let Some(retries) = &spec.retries {
        check_retries(retries, errors);
    }
    check_requirement(spec, operation.kind, errors);
}

fn check_retries(retries: &Spanned<Retries>, errors: &mut Vec<Diagnostic>) {
    let rule = retries.get_ref();
    check_retry_count(rule, retries.span(), errors);

    if rule.budget.is_some() {
        errors.push(Diagnostic::new_with_help(
            "step retries cannot have a `budget`",
            retries.span(),
            "remove it; client `retries` can have one for failed operations",
        ));
    }

    // Reject a `backoff` above the default `longest`, which would silently cap the delay that the
    // user asked for.
    let Retries {
        backoff, longest, ..
    } = *rule;
    if backoff > longest && longest == Retries::default_longest() {
        errors.push(Diagnostic::new_with_help(
            format!("`backoff` is {backoff}, but `longest` limits each wait to {longest}"),
            retries.span(),
            "set `longest` to at least `backoff`",
        ));
    }
}

/// Rejects version requirement settings (`requires`, `keep`, and `by_version`) that have no effect
/// on this step.
fn check_requirement(step: &StepSpec, kind: OpKind, errors: &mut Vec<Diagnostic>) {
    let requires = step.requires.value().copied();
    for (key, span) in step.requirement_keys() {
        let reason = match (kind, key, requires) {
            (OpKind::Read, "keep", Some(Requires::AtLeast)) => {
                "with `at-least`, any newer version will do"
            }
            (OpKind::Read, "keep" | "by_version", Some(Requires::Nothing)) => {
                "the read requires nothing"
            }
            (OpKind::Read, ..)
            | (OpKind::Update, "requires", Some(Requires::AtLeast | Requires::Nothing)) => continue,
            (OpKind::Update, ..) => "an update accepts any newer version",
            (OpKind::Write | OpKind::Delete, ..) => "only a read requires a version",
        };
        errors.push(Diagnostic::new_with_help(
            format!("`{key}` has no effect: {reason}"),
            span,
            "remove it, or move it to the read that needs the version",
        ));
    }
}

/// Rejects a flow that could exceed `MAX_OPERATIONS` through retry amplification. The run-wide
/// operation limit doesn't count retries.
fn check_operations(spec: &ClientSpec, steps: &[Spanned<StepSpec>], errors: &mut Vec<Diagnostic>) {
    let attempts = |rule: Option<&Retries>| rule.map_or(1, |rule| 1 + u64::from(rule.retries));

    let mut operations = 0;
    for step in steps {
        let StepSpec { keys, retries, .. } = step.get_ref();
        let keys = keys.value().copied().map_or(1, u64::from);
        operations += keys * attempts(retries.value()) * attempts(spec.retries.value());

        if operations > MAX_OPERATIONS {
            errors.push(Diagnostic::new_with_help(
                format!(
                    "one flow can send {operations} operations up to this step; the limit is \
                     {MAX_OPERATIONS}"
                ),
                step.span(),
                "use fewer `keys` or `retries`; step and client retries multiply",
            ));
            return;
        }
    }
}

/// Rejects `primary_after_write` if the flow spans several namespaces or if the setting can never
/// affect a read.
fn check_primary_after_write(spec: &ClientSpec, errors: &mut Vec<Diagnostic>) {
    let Some(window) = &spec.primary_after_write else {
        return;
    };
    let operations = spec.step_operations();
    let is_read = |operation: &StepOperation| operation.kind == OpKind::Read;
    let has_get =
        |operation: &StepOperation| is_read(operation) || operation.kind == OpKind::Update;

    let mut pairs = operations.array_windows();
    if pairs.clone().any(|[a, b]| a.namespace != b.namespace) {
        errors.push(Diagnostic::new_with_help(
            "`primary_after_write` works within one namespace, but the steps use several",
            window.span(),
            "put the keys into one namespace, and give each step a `key`",
        ));
    } else if spec.sessions.is_none() && !pairs.any(|[a, b]| !is_read(a) && has_get(b)) {
        errors.push(Diagnostic::new_with_help(
            "`primary_after_write` has no effect: no step reads after a write",
            window.span(),
            "add a step that reads, or remove `primary_after_write`",
        ));
    }
}

/// Checks each resolved step against its namespace. If a step requires a version from an earlier
/// step, also checks that the two steps are compatible.
pub(crate) fn check_flows(case: &Case, file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
    // Report a bad key count once per namespace rather than once per step.
    let mut reported_namespaces = BTreeSet::new();

    for flow in &case.flows {
        let spec = &file.client[flow.steps[0].client_group.index()];
        let step_specs = spec.steps.value().into_iter().flatten();
        for (step, step_spec) in flow.steps.iter().zip(step_specs) {
            errors.extend(merging_error(case, flow, step, step_spec.span()));
            errors.extend(fallback_error(case, step, step_spec.get_ref()));
            errors.extend(session_error(case, flow, step, step_spec.get_ref()));
            errors.extend(batch_error(case, step, step_spec.get_ref()));

            let earlier = step
                .requirement
                .map_or(step, |requirement| &flow.steps[requirement.step]);
            let origins = [earlier.key.origin, step.key.origin];
            if origins
                .iter()
                .any(|origin| reported_namespaces.contains(origin))
            {
                continue;
            }
            if let Some(error) = incomplete_item_error(case, step, step_spec.span())
                .or_else(|| item_count_mismatch_error(case, earlier, step, step_spec.span()))
            {
                errors.push(error);
                reported_namespaces.insert(step.key.origin);
            }
        }
    }
}

/// Rejects `retries`, `fallback`, or `by_version` on a read whose required version comes from
/// another session. The client can't know that version.
fn session_error(case: &Case, flow: &Flow, step: &FlowStep, spec: &StepSpec) -> Option<Diagnostic> {
    let earlier_step_number = step.requirement?.step + 1;
    if step.kind != OpKind::Read || case.knows_required_version(flow, step) {
        return None;
    }

    let reactions = [
        ("retries", optional_span(spec.retries.as_ref())),
        ("fallback", optional_span(spec.fallback.as_ref())),
        (
            "by_version",
            optional_span(spec.by_version.as_ref().filter(|flag| *flag.get_ref())),
        ),
    ];
    let (key, span) = reactions
        .into_iter()
        .find_map(|(key, span)| Some((key, span?)))?;
    Some(Diagnostic::new_with_help(
        format!(
            "`{key}` needs to know the version from step {earlier_step_number}, which is in another session"
        ),
        span,
        "if that step passes its version on, give both steps the same name: session = \"user\"",
    ))
}

fn batch_error(case: &Case, step: &FlowStep, spec: &StepSpec) -> Option<Diagnostic> {
    let keys = spec.keys.as_ref()?;
    let available = item_count(case, step);
    (usize::from(step.keys) > available).then(|| {
        let name = &case.namespaces[step.namespace].name;
        Diagnostic::new_with_help(
            format!(
                "the step requests {} distinct keys, but `{name}` has {available} to choose from",
                step.keys
            ),
            keys.span(),
            "request fewer keys, or add keys to the namespace",
        )
    })
}

fn fallback_error(case: &Case, step: &FlowStep, spec: &StepSpec) -> Option<Diagnostic> {
    let fallback = spec.fallback.as_ref()?;
    let namespace = &case.namespaces[step.namespace];
    if step.kind != OpKind::Read {
        return Some(Diagnostic::unlabeled(
            "only a read can have a `fallback`",
            fallback.span(),
        ));
    }
    if namespace.policy.supports(*fallback.get_ref()) {
        return None;
    }

    Some(Diagnostic::new_with_help(
        format!(
            "the replication policy of `{}` does not support this read",
            namespace.name
        ),
        fallback.span(),
        "\"primary\" needs primary-backup, single, or consensus without `reads.past`; \"quorum\" \
         needs quorum or stores",
    ))
}

fn key_count(case: &Case, step: &FlowStep) -> usize {
    case.namespaces[step.namespace].catalog.count()
}

fn item_count(case: &Case, step: &FlowStep) -> usize {
    key_count(case, step) / usize::from(step.key.keys_per_item)
}

/// Formats the distinct key names used by all steps on this step's namespace, such as "`a`, `b`, no
/// `key`". A namespace fed by a change stream counts as its source namespace.
fn key_names(case: &Case, step: &FlowStep) -> String {
    case.indexed_flows()
        .flat_map(|(_, flow)| &flow.steps)
        .filter(|other| other.key.origin == step.key.origin)
        .map(|other| match &other.key_name {
            Some(name) => format!("`{name}`"),
            None => "no `key`".to_owned(),
        })
        .unique()
        .join(", ")
}

/// Rejects a step if its namespace's keys can't be divided evenly among the `key` names that steps
/// use.
fn incomplete_item_error(case: &Case, step: &FlowStep, span: SourceRange) -> Option<Diagnostic> {
    let count = key_count(case, step);
    let per_item = usize::from(step.key.keys_per_item);
    if count.is_multiple_of(per_item) {
        return None;
    }

    let name = &case.namespaces[step.namespace].name;
    Some(Diagnostic::new_with_help(
        format!(
            "`{name}` has keys.count = {count}, which cannot be split among {per_item} names ({})",
            key_names(case, step)
        ),
        span,
        format!(
            "set keys.count = {} in `{name}`, or correct a name",
            count.next_multiple_of(per_item)
        ),
    ))
}

/// Rejects `step` if it has a different item count (keys per key name) than the `earlier` step it
/// depends on. The two steps' keys must pair up one-to-one.
fn item_count_mismatch_error(
    case: &Case,
    earlier: &FlowStep,
    step: &FlowStep,
    span: SourceRange,
) -> Option<Diagnostic> {
    let count_items = |step: &FlowStep| item_count(case, step);
    if count_items(earlier) == count_items(step) {
        return None;
    }

    let namespace_name = |step: &FlowStep| &case.namespaces[step.namespace].name;
    let describe = |step: &FlowStep| match step.key.keys_per_item {
        1 => format!("`{}` has {}", namespace_name(step), count_items(step)),
        _ => format!(
            "`{}` has {} for each name ({})",
            namespace_name(step),
            count_items(step),
            key_names(case, step)
        ),
    };
    let required_keys = count_items(earlier) * usize::from(step.key.keys_per_item);
    Some(Diagnostic::new_with_help(
        format!(
            "namespaces that change together need the same number of keys, but {} and {}",
            describe(earlier),
            describe(step)
        ),
        span,
        format!(
            "set keys.count = {required_keys} in `{}`, or add requires = \"nothing\"",
            namespace_name(step)
        ),
    ))
}

fn merging_error(
    case: &Case,
    flow: &Flow,
    step: &FlowStep,
    span: SourceRange,
) -> Option<Diagnostic> {
    let requirement = step.requirement?;
    let earlier = &flow.steps[requirement.step];
    if earlier.key == step.key && requirement.keep.is_none() && !requirement.by_version {
        return None;
    }

    let namespaces = [earlier, step].map(|step| &case.namespaces[step.key.origin]);
    let merging_namespace = namespaces
        .iter()
        .find(|namespace| namespace.conflicts.merges())?;
    Some(Diagnostic::new_with_help(
        format!(
            "the read needs one version, but `{}` merges its versions (`conflicts`)",
            merging_namespace.name
        ),
        span,
        "use a rule that does not merge, or set requires = \"nothing\"",
    ))
}
