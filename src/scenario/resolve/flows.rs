//! Resolves client `steps` into flows, with one client group per step.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexSet;

use edgelag_base::{ClientGroupIx, Duration, FlowIx, LocationIx, NamespaceIx, Spanned};
use edgelag_model::case::{
    ClientGroup, Flow, FlowStep, ItemKey, Namespace, Requirement, StepRef, TrafficStream,
};
use edgelag_model::workload::{Mix, OpKind};

use crate::check::names::find_namespace;
use crate::resolve::change_streams::original_source;
use crate::resolve::locations::LocationTable;
use crate::spec::OptionalValue;
use crate::spec::clients::ClientSpec;
use crate::spec::file::ScenarioFile;
use crate::spec::steps::{Requires, StepSpec};
use crate::text::Diagnostic;

/// A case's client groups and flows during resolution.
pub(super) struct UnresolvedClients<'f> {
    /// One group per `[client.NAME]` table, followed by one per flow step after the first.
    pub(super) client_groups: Vec<ClientGroup>,
    /// The spec for each entry in `client_groups`. A flow step's spec has the options for that
    /// step.
    pub(super) specs: Vec<Cow<'f, ClientSpec>>,
    pub(super) flows: Vec<Flow>,
}

impl UnresolvedClients<'_> {
    /// Adds a flow for each client with `steps`. Every `[client.NAME]` table must already have a
    /// client group.
    pub(super) fn add_flows(
        &mut self,
        file: &ScenarioFile,
        locations: &mut LocationTable,
        errors: &mut Vec<Diagnostic>,
    ) {
        let mut resolver = FlowResolver {
            file,
            key_names: key_names(file),
            locations,
            errors,
        };
        let mut pending_flows = Vec::new();
        for (position, spec) in file.client.values().enumerate() {
            let client_group = ClientGroupIx::from_position(position);
            let flow = resolver.resolve(spec, client_group, &self.client_groups[client_group]);
            pending_flows.extend(flow.map(|flow| (spec, flow)));
        }

        // Snapshot all flows, because the version a read must observe depends on which keys other
        // flows write together.
        let all_flows: Vec<Flow> = pending_flows.iter().map(|(_, flow)| flow.clone()).collect();
        for (spec, mut flow) in pending_flows {
            for (index, step) in spec.steps.value().into_iter().flatten().enumerate() {
                if needs_version_check(&flow.steps[index], file) {
                    flow.steps[index].requirement =
                        resolve_requirement(&flow, index, step.get_ref(), &all_flows, errors);
                }
            }
            self.add_flow(flow, spec, file);
        }
    }

    /// Registers `flow` and creates a client group for each step after the first.
    fn add_flow(&mut self, mut flow: Flow, spec: &ClientSpec, file: &ScenarioFile) {
        let flow_index = FlowIx::from_position(self.flows.len());
        let step_at = |index| StepRef {
            flow: flow_index,
            index,
        };
        let first = flow.steps[0].client_group;

        for index in 1..flow.steps.len() {
            let client_group = ClientGroup {
                step: Some(step_at(index)),
                token: file.session_token(flow.steps[index].namespace),
                ..later_client_group(&self.client_groups[first], &flow.steps[index])
            };
            flow.steps[index].client_group = ClientGroupIx::from_position(self.client_groups.len());
            self.client_groups.push(client_group);
            self.specs.push(Cow::Owned(spec.for_step(index)));
        }

        // A multi-key request counts as one operation per key.
        let client_group = &mut self.client_groups[first];
        client_group.step = Some(step_at(0));
        for stream in &mut client_group.streams {
            stream.per_second *= f64::from(flow.steps[0].keys);
        }
        self.flows.push(flow);
    }
}

/// The `key` names that flow steps use, grouped by the namespace where writes originate. `None` is
/// the default key, used by steps that omit `key`.
type KeyNames<'f> = BTreeMap<NamespaceIx, BTreeSet<Option<&'f String>>>;

fn key_names(file: &ScenarioFile) -> KeyNames<'_> {
    let mut names = KeyNames::new();
    for spec in file.client.values() {
        for step in spec.steps.value().into_iter().flatten() {
            let step = step.get_ref();
            if let Some(operation) = step.operations().next()
                && let Some(namespace) = file.find_namespace(operation.namespace.get_ref())
            {
                let names = names.entry(origin(file, namespace)).or_default();
                names.insert(step.key.value());
            }
        }
    }
    names
}

/// Returns the namespace where writes to `namespace` originate. Falls back to `namespace` itself on
/// a `source` cycle, which `resolve_change_stream` reports.
pub(super) fn origin(file: &ScenarioFile, namespace: NamespaceIx) -> NamespaceIx {
    original_source(file, namespace).unwrap_or(namespace)
}

struct FlowResolver<'a, 'l> {
    file: &'a ScenarioFile,
    key_names: KeyNames<'a>,
    locations: &'a mut LocationTable<'l>,
    errors: &'a mut Vec<Diagnostic>,
}

impl FlowResolver<'_, '_> {
    /// Builds a flow from the `steps` in `spec`. Returns `None` if there are no steps or any step
    /// fails to resolve. All steps point to client group `index` until `add_flow` gives each later
    /// step its own group.
    fn resolve(
        &mut self,
        spec: &ClientSpec,
        index: ClientGroupIx,
        clients: &ClientGroup,
    ) -> Option<Flow> {
        let specs = spec.steps.value()?;
        // Collecting straight into an `Option` would short-circuit and hide errors in later steps.
        let steps: Vec<Option<FlowStep>> = specs
            .iter()
            .map(|step| self.resolve_step(step.get_ref(), specs, index))
            .collect();
        Some(Flow {
            name: clients.name.clone(),
            steps: steps.into_iter().collect::<Option<_>>()?,
        })
    }

    fn resolve_step(
        &mut self,
        spec: &StepSpec,
        all_steps: &[Spanned<StepSpec>],
        client_group: ClientGroupIx,
    ) -> Option<FlowStep> {
        let operation = spec.operations().next()?;
        let namespace = find_namespace(operation.namespace, self.file, self.errors)?;

        let origin = origin(self.file, namespace);
        let names = &self.key_names[&origin];
        let key = ItemKey {
            origin,
            index: names.range(..spec.key.value()).count() as u16,
            keys_per_item: names.len() as u16,
        };
        let at = match &spec.at {
            Some(names) => self.locations.resolve_unweighted(names, self.errors),
            None => Vec::new(),
        };

        let first_step_in_session = |name| {
            all_steps
                .iter()
                .position(|step| step.get_ref().session.value() == Some(name))
        };

        Some(FlowStep {
            client_group,
            namespace,
            kind: operation.kind,
            at,
            named_session: spec.session.value().and_then(first_step_in_session),
            session_name: spec.session.value().cloned(),
            after: spec.after.value().cloned(),
            keys: spec.keys.value().copied().unwrap_or(1),
            item_draw: 0,
            key,
            key_name: spec.key.value().cloned(),
            retries: spec.retries.value().copied(),
            fallback: spec.fallback.value().copied(),
            requirement: None,
        })
    }
}

/// Assigns each step's [`FlowStep::item_draw`]. Steps access the same randomly drawn item if their
/// namespaces have the same item count.
pub(super) fn assign_item_draws(flow: &mut Flow, namespaces: &[Namespace]) {
    let mut sizes = IndexSet::new();
    for step in &mut flow.steps {
        let items =
            namespaces[step.namespace].catalog.count() / usize::from(step.key.keys_per_item);
        (step.item_draw, _) = sizes.insert_full(items);
    }
}

/// Returns whether `step` can be required to observe a version that an earlier step wrote or read.
fn needs_version_check(step: &FlowStep, file: &ScenarioFile) -> bool {
    match step.kind {
        OpKind::Read => true,
        OpKind::Update => !file.namespace_at(step.namespace).merges_writes(),
        OpKind::Write | OpKind::Delete => false,
    }
}

/// Determines which version, if any, step `index` must observe. `all_flows` is used to find keys
/// that are written together.
fn resolve_requirement(
    flow: &Flow,
    index: usize,
    spec: &StepSpec,
    all_flows: &[Flow],
    errors: &mut Vec<Diagnostic>,
) -> Option<Requirement> {
    let step = &flow.steps[index];
    let requires = spec.requires.value().copied();
    if requires == Some(Requires::Nothing) {
        return None;
    }

    // Only reads can depend on a step for a different key. An update might be about to write the
    // required version itself.
    let is_linked = |earlier: &FlowStep| {
        step.kind == OpKind::Read
            && all_flows
                .iter()
                .any(|writer| writer.changes_both(earlier.key, step.key))
    };
    let earlier_steps = &flow.steps[..index];
    // Among earlier steps on this key, prefer writes, so that an intervening read can't weaken
    // read-your-writes. Break ties by the number of keys covered.
    let same_key_step = (0..index)
        .filter(|&earlier| earlier_steps[earlier].key == step.key)
        .max_by_key(|&earlier| {
            let earlier = &earlier_steps[earlier];
            (earlier.kind != OpKind::Read, earlier.keys.min(step.keys))
        });
    let Some(earlier) = same_key_step.or_else(|| earlier_steps.iter().rposition(is_linked)) else {
        if let Some((key, span)) = spec.requirement_keys().next() {
            errors.push(Diagnostic::new_with_help(
                format!("`{key}` needs a version, but no earlier step touches this key"),
                span,
                "write or read it in an earlier step, or read a key that a flow writes together \
                 with it, as in steps = [{ write = \"assets\" }, { write = \"pages\" }]",
            ));
        }
        return None;
    };

    let keep = spec.keep.value().copied();
    let follows_other_read = same_key_step.is_none() && earlier_steps[earlier].kind == OpKind::Read;
    let needs_exact_version = match requires {
        Some(requires) => requires == Requires::Same,
        None => keep.is_some() || follows_other_read,
    };
    Some(Requirement {
        step: earlier,
        keep: needs_exact_version.then(|| keep.unwrap_or(Duration::ZERO)),
        by_version: spec.by_version.value() == Some(&true),
    })
}

/// Derives a later step's client group from the first step's. The rates assume that no flow fails
/// or retries.
fn later_client_group(first: &ClientGroup, step: &FlowStep) -> ClientGroup {
    let mix = Mix::only(step.kind);

    let mut streams = Vec::new();
    for stream in first.streams.iter().filter(|stream| stream.is_regular()) {
        streams.push(TrafficStream {
            mix,
            ..stream.scaled_by(f64::from(step.keys))
        });
    }

    let mut at = first.at.clone();
    if !step.at.is_empty() {
        streams = spread_over(&streams, &step.at);
        at.clone_from(&step.at);
    }

    ClientGroup {
        namespace: step.namespace,
        at,
        streams,
        trace: None,
        mix,
        ..first.clone()
    }
}

/// Redistributes the total rate of `streams` evenly across `locations`. Each new stream inherits
/// the busiest stream's rate curve.
fn spread_over(streams: &[TrafficStream], locations: &[LocationIx]) -> Vec<TrafficStream> {
    let busiest = streams
        .iter()
        .max_by(|a, b| a.per_second.total_cmp(&b.per_second));
    let Some(busiest) = busiest.filter(|stream| stream.per_second > 0.0) else {
        return Vec::new();
    };

    let total: f64 = streams.iter().map(|stream| stream.per_second).sum();
    let template = busiest.scaled_by(total / busiest.per_second / locations.len() as f64);
    locations
        .iter()
        .map(|&location| TrafficStream {
            location,
            ..template.clone()
        })
        .collect()
}
