//! Warns about flows that can't produce the failure they were probably written to detect.

use edgelag_model::case::{Case, Flow, FlowStep, ItemKey};
use edgelag_model::workload::OpKind;

use super::{Warning, key_in};
use crate::spec::OptionalValue;
use crate::spec::file::ScenarioFile;
use crate::spec::steps::Requires;
use crate::text::{element_key, quoted};

/// Lints every flow in `case`, reporting at most one suspicious read per flow.
pub(crate) fn flow_warnings(file: &ScenarioFile, case: &Case) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for flow in &case.flows {
        let spec = &file.client[flow.steps[0].client_group.index()];

        let mut unconfirmed_steps = spec
            .steps
            .value()
            .into_iter()
            .flatten()
            .enumerate()
            .filter(|(_, step)| step.get_ref().requires.value() != Some(&Requires::Nothing));
        warnings.extend(unconfirmed_steps.find_map(|(index, _)| {
            let key = key_in(
                "client",
                &flow.name,
                &format!("steps.{}", element_key(index)),
            );
            Some(Warning::new(key, read_warning(case, flow, index)?))
        }));

        if spec.write_keys.is_some() && flow.steps[0].kind == OpKind::Read {
            let text = format!(
                "`write_keys` of clients `{}` has no effect: all steps use the key that the first \
                 one reads, which `keys` chooses",
                flow.name
            );
            warnings.push(Warning::new(
                key_in("client", &flow.name, "write_keys"),
                text,
            ));
        }
    }
    warnings
}

/// Warns if the step at `index` is a read with either of these problems:
///
/// - No client writes its key, but a step writes another key in the namespace, which suggests a
///   typo.
/// - The read accepts any version, even though it follows a step on a related key and clients write
///   both keys.
fn read_warning(case: &Case, flow: &Flow, index: usize) -> Option<String> {
    let step = &flow.steps[index];
    if step.kind != OpKind::Read {
        return None;
    }

    let number = element_key(index);
    let subject = format!("step {number} of clients `{}`", flow.name);
    let read_key = describe_key(case, step);
    let confirm_hint = format!(
        "or set client.{}.steps.{number}.requires = \"nothing\" to confirm",
        quoted(&flow.name)
    );

    if !is_written(case, step.key) {
        let write_step = case
            .flows
            .iter()
            .flat_map(Flow::writing_steps)
            .find(|write| write.key.origin == step.key.origin)?;
        return Some(format!(
            "{subject} reads {read_key}, which nobody writes; steps write {}; give them the same \
             `key`, {confirm_hint}",
            describe_key(case, write_step)
        ));
    }

    if step.requirement.is_some() {
        return None;
    }
    let earlier = flow.steps[..index]
        .iter()
        .rfind(|earlier| earlier.item_draw == step.item_draw && is_written(case, earlier.key))?;
    Some(format!(
        "{subject} accepts any version, because no flow writes both {} and {read_key}; if they belong \
         together, write them in the `steps` of one client, {confirm_hint}",
        describe_key(case, earlier)
    ))
}

/// Returns whether any client group writes `key`. Writers without `steps` cover every key in their
/// namespace.
fn is_written(case: &Case, key: ItemKey) -> bool {
    case.clients(key.origin).any(|clients| {
        clients.mix.write_fraction() > 0.0
            && clients
                .step
                .is_none_or(|step| case.flows[step.flow].steps[step.index].key == key)
    })
}

/// Formats a step's key for a message, such as "`pages`" or "`index` in `site`".
fn describe_key(case: &Case, step: &FlowStep) -> String {
    let namespace = &case.namespaces[step.namespace].name;
    match &step.key_name {
        Some(name) => format!("`{name}` in `{namespace}`"),
        None if step.key.keys_per_item > 1 => format!("the unnamed key in `{namespace}`"),
        None => format!("`{namespace}`"),
    }
}
