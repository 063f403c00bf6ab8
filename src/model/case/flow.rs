//! Flows: what a user does in several steps, and what a later step requires of an earlier one.
//!
//! Each step is a [`ClientGroup`] with one namespace, so that loads, costs and checks treat it like
//! any other traffic. The population of the first step has the arrivals. The streams of later steps
//! only state their rates.

use edgelag_base::dist::Dist;
use edgelag_base::{ClientGroupIx, Duration, FlowIx, KeyId, LocationIx, NamespaceIx};

use super::{Case, ClientGroup, MetricSelector};
use crate::conflicts::{Retries, UpdatesSpec};
use crate::replication::StrongRead;
use crate::workload::{HomeKeys, OpKind};

/// Steps that a user takes one after the other, usually about the same *item*: a page, an account, a
/// row. A flow whose steps write several keys of its item is a *change*.
#[derive(Clone, Debug)]
pub struct Flow {
    /// The `NAME` of `[client.NAME]`.
    pub name: String,
    /// At least one.
    pub steps: Vec<FlowStep>,
}

edgelag_base::named! {
    /// Why a flow broke.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
    pub enum FlowFailure {
        /// A read found a newer version than it required, and the required one was no longer kept.
        TooNew = "too_new",
        /// A read found an older version than belongs to what an earlier step wrote or saw.
        TooOld = "too_old",
        /// A read missed an earlier step's write, or an update overwrote it.
        ReadYourWrites = "read_your_writes",
        /// An operation got no response.
        Error = "error",
    }
}

/// One request of a flow, for one key or several.
#[derive(Clone, Debug)]
pub struct FlowStep {
    /// The population that sends it.
    pub client_group: ClientGroupIx,
    /// The namespace of that population.
    pub namespace: NamespaceIx,
    /// What it does.
    pub kind: OpKind,
    /// The locations from which its own is drawn; empty if it is where the user is.
    pub at: Vec<LocationIx>,
    /// The position of the first step with the same `session` name, if it has one.
    pub named_session: Option<usize>,
    /// That name.
    pub session_name: Option<String>,
    /// The wait between the end of the step before and this one; 0 if `None`.
    pub after: Option<Dist<Duration>>,
    /// The number of items whose keys it requests at once: that of the flow, and others.
    pub keys: u16,
    /// Which of the flow's independently drawn items it uses, counting from 0. Steps share an item
    /// if their namespaces have equally many, so a user's key says nothing about one of 20 flags.
    pub item_draw: usize,
    /// Which key of an item it uses.
    pub key: ItemKey,
    /// The name of that key in the scenario, if it has one.
    pub key_name: Option<String>,
    /// How it is repeated if it fails or finds too old a version; not at all if `None`.
    pub retries: Option<Retries>,
    /// Where a read goes that still misses after its retries; nowhere if `None`.
    pub fallback: Option<StrongRead>,
    /// The version that a read, or an update's get, must find; any if `None`.
    pub requirement: Option<Requirement>,
}

/// Identifies the steps of a flow that share a token, a pin, and knowledge of their writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FlowSession {
    /// See [`FlowStep::named_session`].
    Named(usize),
    /// All unnamed steps at this location.
    At(LocationIx),
}

impl FlowStep {
    /// Returns this step's session if it runs at `location`, in a flow that started at `start`.
    pub fn session(&self, start: LocationIx, location: LocationIx) -> FlowSession {
        match self.named_session {
            Some(first_step) => FlowSession::Named(first_step),
            // A user who moves between two steps takes the session along.
            None if self.at.is_empty() => FlowSession::At(start),
            None => FlowSession::At(location),
        }
    }
}

/// One of the keys that belong to each item.
///
/// If a namespace holds `of` keys of each item, they are neighbors: item `i` has the keys from
/// `i * of` on.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct ItemKey {
    /// The namespace to which clients write the key. Those that receive its changes have the same
    /// versions.
    pub origin: NamespaceIx,
    /// The position among the keys of an item in that namespace.
    pub index: u16,
    /// The number of those keys.
    pub keys_per_item: u16,
}

/// The number of an item, from 0.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Item(pub u32);

impl ItemKey {
    /// This key of an item.
    pub fn for_item(self, item: Item) -> KeyId {
        KeyId(item.0 * u32::from(self.keys_per_item) + u32::from(self.index))
    }

    /// The item to which a key of the namespace belongs.
    pub fn item_for(self, key: KeyId) -> Item {
        Item(key.0 / u32::from(self.keys_per_item))
    }
}

/// A read must find the version that an earlier step wrote or saw. If that step used another key,
/// it must find the version that belongs to the same change.
#[derive(Clone, Copy, Debug)]
pub struct Requirement {
    /// The position of the earlier step, from 0.
    pub step: usize,
    /// If a newer version does not do: for how long the required one can still be had after it was
    /// replaced. `None` if any newer version will do.
    pub keep: Option<Duration>,
    /// Whether the read names the version, so that a cache with an older one fetches anew.
    pub by_version: bool,
}

/// The step that a population takes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StepRef {
    /// Its flow in [`Case::flows`].
    pub flow: FlowIx,
    /// Its position in the flow, from 0.
    pub index: usize,
}

impl Flow {
    /// The steps that write, update or delete.
    pub fn writing_steps(&self) -> impl Iterator<Item = &FlowStep> + Clone {
        self.steps.iter().filter(|step| step.kind != OpKind::Read)
    }

    /// The position of the first step that writes this key of its item, if any does.
    pub fn first_step_writing(&self, key: ItemKey) -> Option<usize> {
        self.steps
            .iter()
            .position(|step| step.kind != OpKind::Read && step.key == key)
    }

    /// Whether it writes both keys, so that their versions belong together.
    pub fn changes_both(&self, a: ItemKey, b: ItemKey) -> bool {
        self.first_step_writing(a).is_some() && self.first_step_writing(b).is_some()
    }

    /// Whether the step at this position must find what the flow itself has written.
    pub fn requires_own_write(&self, index: usize) -> bool {
        let step = &self.steps[index];
        step.requirement.is_some_and(|requirement| {
            let earlier = &self.steps[requirement.step];
            earlier.kind != OpKind::Read && earlier.key == step.key
        })
    }

    /// Returns true if any step is a read, or an update that is checked like one.
    pub fn has_reads(&self) -> bool {
        self.steps
            .iter()
            .any(|step| step.kind == OpKind::Read || step.requirement.is_some())
    }

    /// Whether any of its steps can be repeated.
    pub fn has_retries(&self) -> bool {
        self.steps.iter().any(|step| step.retries.is_some())
    }

    /// Whether any of its reads has a fallback.
    pub fn has_fallback(&self) -> bool {
        self.steps.iter().any(|step| step.fallback.is_some())
    }
}

impl ClientGroup {
    /// Whether its operations begin when an earlier step has ended or a read has missed, and not at
    /// the arrivals of its streams.
    pub fn is_triggered(&self) -> bool {
        self.step.is_some_and(|step| step.index > 0) || self.fills_misses_for.is_some()
    }

    /// Returns true if key popularity shifts during the day, because keys have homes whose traffic
    /// follows the local time.
    pub fn has_shifting_keys(&self) -> bool {
        let mut choices = self.read_keys.iter().chain(&self.write_keys);
        self.streams
            .iter()
            .any(|stream| stream.process.has_daily_cycle())
            && choices.any(|keys| {
                keys.home
                    .as_ref()
                    .is_some_and(HomeKeys::depends_on_location)
            })
    }
}

impl Case {
    /// The flows with their indices.
    pub fn indexed_flows(&self) -> impl Iterator<Item = (FlowIx, &Flow)> {
        self.flows
            .iter()
            .enumerate()
            .map(|(position, flow)| (FlowIx::from_position(position), flow))
    }

    /// All flows, or the one that a selection names.
    pub fn selected_flows(&self, selector: &MetricSelector) -> Vec<&Flow> {
        let flow_name = selector.flow.as_ref();
        self.flows
            .iter()
            .filter(|flow| flow_name.is_none_or(|name| *name == flow.name))
            .collect()
    }

    /// Returns true if a step always shares its session with the step whose version it requires.
    /// Only then can it carry a token for that version, or notice that it got an older one.
    pub fn knows_required_version(&self, flow: &Flow, step: &FlowStep) -> bool {
        let Some(requirement) = step.requirement else {
            return false;
        };

        let earlier = &flow.steps[requirement.step];
        let starts = &self.client_groups[flow.steps[0].client_group].at;
        starts.iter().all(|&start| {
            let expected = earlier.session(start, earlier.at.first().copied().unwrap_or(start));
            [earlier, step].iter().all(|step| {
                let locations = if step.at.is_empty() {
                    &[start]
                } else {
                    &step.at[..]
                };
                locations
                    .iter()
                    .all(|&at| step.session(start, at) == expected)
            })
        })
    }

    /// Returns true if a step is an update that the store applies itself, so that it has no get.
    pub fn updates_at_owner(&self, step: &FlowStep) -> bool {
        step.kind == OpKind::Update
            && matches!(
                self.namespaces[step.namespace].updates,
                UpdatesSpec::AtOwner
            )
    }

    /// Whether anything in the case can make a flow fail for this cause.
    pub fn can_fail(&self, flow: &Flow, cause: FlowFailure) -> bool {
        flow.steps
            .iter()
            .enumerate()
            .any(|(index, step)| match cause {
                FlowFailure::Error => self.namespaces[step.namespace].may_fail,
                _ if self.compared_keys(flow, index).is_none() => false,
                FlowFailure::TooNew => step
                    .requirement
                    .is_some_and(|requirement| requirement.keep.is_some()),
                FlowFailure::TooOld => !flow.requires_own_write(index),
                FlowFailure::ReadYourWrites => flow.requires_own_write(index),
            })
    }

    /// The key of an earlier step, and that of the read at this position which is held against it.
    /// `None` if the step requires nothing, or if nobody changes these keys.
    pub fn compared_keys(&self, flow: &Flow, index: usize) -> Option<[ItemKey; 2]> {
        let step = &flow.steps[index];
        let earlier = &flow.steps[step.requirement?.step];

        let mut flows = self.flows.iter();
        let has_writers = flows.any(|change| change.changes_both(earlier.key, step.key))
            || self.has_non_flow_writers(step.key.origin);
        has_writers.then_some([earlier.key, step.key])
    }

    /// Whether clients without `steps` write to this namespace.
    pub fn has_non_flow_writers(&self, namespace: NamespaceIx) -> bool {
        self.clients(namespace)
            .any(|clients| clients.step.is_none() && clients.writes_per_second() > 0.0)
    }

    /// The step that a population takes, if it belongs to a flow.
    pub fn step_for(&self, client_group: &ClientGroup) -> Option<&FlowStep> {
        let StepRef { flow, index } = client_group.step?;
        Some(&self.flows[flow].steps[index])
    }

    /// Returns true if a population takes a step whose key is independent of the first step's.
    pub fn draws_own_item(&self, client_group: &ClientGroup) -> bool {
        self.step_for(client_group)
            .is_some_and(|step| step.item_draw > 0)
    }

    /// The population whose arrivals lead to the operations of this one: that of the first step of
    /// its flow, the one whose misses it fills, or else itself.
    pub fn arrival_source<'a>(&'a self, client_group: &'a ClientGroup) -> &'a ClientGroup {
        match client_group.step {
            Some(step) => &self.client_groups[self.flows[step.flow].steps[0].client_group],
            None => client_group
                .fills_misses_for
                .map_or(client_group, |readers| &self.client_groups[readers]),
        }
    }
}
