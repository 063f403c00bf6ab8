//! Models multi-step user journeys, in which a later step can require a version that an earlier
//! step wrote or read.
//!
//! Each step is a single-namespace [`ClientGroup`], so load estimates, costs, and checks treat it
//! as ordinary traffic. Only the first step's group generates arrivals. The streams of later steps
//! just declare their rates.

use itertools::Itertools;

use edgelag_base::dist::Dist;
use edgelag_base::{ClientGroupIx, Duration, FlowIx, KeyId, LocationIx, NamespaceIx, Probability};

use super::{Case, ClientGroup, MetricSelector, UpperTier, UserSessions};
use crate::conflicts::{Retries, UpdatesSpec};
use crate::replication::StrongRead;
use crate::workload::{HomeKeys, OpKind};

/// A sequence of steps run by one user, usually on a single *item* (a group of related keys) such
/// as a page, account, or row. A flow that writes several of an item's keys is called a *change*.
#[derive(Clone, Debug)]
pub struct Flow {
    /// The `NAME` in `[client.NAME]`.
    pub name: String,
    /// The steps in execution order. Never empty.
    pub steps: Vec<FlowStep>,
}

edgelag_base::named! {
    /// The reason a flow failed.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
    pub enum FlowFailure {
        /// A read returned a newer version because the required one was no longer retained.
        TooNew = "too_new",
        /// A read returned a version too old to be consistent with an earlier step's write or read.
        TooOld = "too_old",
        /// A read missed an earlier step's write, or an update overwrote it.
        ReadYourWrites = "read_your_writes",
        /// An operation failed.
        Error = "error",
    }
}

/// A single-key or multi-key request within a flow.
#[derive(Clone, Debug)]
pub struct FlowStep {
    /// The client group that sends the request.
    pub client_group: ClientGroupIx,
    /// The client group's namespace.
    pub namespace: NamespaceIx,
    /// The operation type.
    pub kind: OpKind,
    /// Candidate locations, one of which is picked at random. If empty, the step runs at the user's
    /// location.
    pub at: Vec<LocationIx>,
    /// The index of the first step with the same `session` name, or `None` if the session is
    /// unnamed.
    pub named_session: Option<usize>,
    /// The step's `session` name, if any.
    pub session_name: Option<String>,
    /// The delay after the previous step completes. `None` means no delay.
    pub after: Option<Dist<Duration>>,
    /// The fan-out: how many items the step requests at once, including the flow's own item.
    pub keys: u16,
    /// Selects one of the flow's independently drawn items, by zero-based index. Steps share an
    /// item only if their namespaces have the same item count. For example, a flow that reads one
    /// of 1,000 accounts and one of 20 feature flags draws two items.
    pub item_draw: usize,
    /// The key to access within the item.
    pub key: ItemKey,
    /// The key's name in the scenario, if any.
    pub key_name: Option<String>,
    /// The retry policy for errors and outdated versions. `None` disables retries.
    pub retries: Option<Retries>,
    /// The strong read to fall back on, if any, when retries still miss the required version.
    pub fallback: Option<StrongRead>,
    /// The version that a read (or an update's read phase) must return. `None` accepts any version.
    pub requirement: Option<Requirement>,
}

/// Identifies a session within a flow. Steps in one session share a session token and any
/// `primary_after_write` pin, and know about each other's writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FlowSession {
    /// An explicitly named session. See [`FlowStep::named_session`].
    Named(usize),
    /// The implicit session shared by all steps at this location that don't name one.
    At(LocationIx),
}

impl FlowStep {
    /// Returns the session this step uses at `location`, given the flow's `start` location.
    pub fn session(&self, start: LocationIx, location: LocationIx) -> FlowSession {
        match self.named_session {
            Some(first_step) => FlowSession::Named(first_step),
            // A user who changes location between steps keeps the same session.
            None if self.at.is_empty() => FlowSession::At(start),
            None => FlowSession::At(location),
        }
    }
}

/// Selects one key within an item.
///
/// An item's keys are contiguous, starting at `item * keys_per_item`. With 3 keys per item, item 2
/// owns keys 6, 7, and 8.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct ItemKey {
    /// The namespace that clients write this key to. Namespaces fed by its change stream share the
    /// same versions.
    pub origin: NamespaceIx,
    /// The key's offset within its item.
    pub index: u16,
    /// The number of keys that each item has in `origin`.
    pub keys_per_item: u16,
}

/// A zero-based item ID.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Item(pub u32);

impl ItemKey {
    /// Resolves this key to a concrete key ID for `item`.
    pub fn for_item(self, item: Item) -> KeyId {
        KeyId(item.0 * u32::from(self.keys_per_item) + u32::from(self.index))
    }

    /// Returns the item that owns `key`.
    pub fn item_for(self, key: KeyId) -> Item {
        Item(key.0 / u32::from(self.keys_per_item))
    }
}

/// Requires a read to return the version that an earlier step wrote or read. If the two steps use
/// different keys, both versions must come from the same change (one flow's writes).
#[derive(Clone, Copy, Debug)]
pub struct Requirement {
    /// The zero-based index of the earlier step.
    pub step: usize,
    /// For an exact-version requirement, how long that version is retained after being overwritten.
    /// `None` if newer versions are also acceptable.
    pub keep: Option<Duration>,
    /// Whether the request specifies the version, which forces a cache holding an older one to
    /// refetch.
    pub by_version: bool,
}

/// Identifies the flow step that a client group executes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StepRef {
    /// The index into [`Case::flows`].
    pub flow: FlowIx,
    /// The zero-based step index within the flow.
    pub index: usize,
}

impl Flow {
    /// Iterates over the write, update, and delete steps.
    pub fn writing_steps(&self) -> impl Iterator<Item = &FlowStep> + Clone {
        self.steps.iter().filter(|step| step.kind != OpKind::Read)
    }

    /// Returns the index of the first step that writes `key`, if any.
    pub fn first_step_writing(&self, key: ItemKey) -> Option<usize> {
        self.steps
            .iter()
            .position(|step| step.kind != OpKind::Read && step.key == key)
    }

    /// Returns true if the flow writes both keys, which makes their versions part of one change.
    pub fn changes_both(&self, a: ItemKey, b: ItemKey) -> bool {
        self.first_step_writing(a).is_some() && self.first_step_writing(b).is_some()
    }

    /// Returns true if the step at `index` must observe this flow's own write (read-your-writes).
    pub fn requires_own_write(&self, index: usize) -> bool {
        let step = &self.steps[index];
        step.requirement.is_some_and(|requirement| {
            let earlier = &self.steps[requirement.step];
            earlier.kind != OpKind::Read && earlier.key == step.key
        })
    }

    /// Returns true if any step is a read, or an update with a version requirement.
    pub fn has_reads(&self) -> bool {
        self.steps
            .iter()
            .any(|step| step.kind == OpKind::Read || step.requirement.is_some())
    }

    /// Returns true if any step has a retry policy.
    pub fn has_retries(&self) -> bool {
        self.steps.iter().any(|step| step.retries.is_some())
    }

    /// Returns true if any step can fall back to a strong read.
    pub fn has_fallback(&self) -> bool {
        self.steps.iter().any(|step| step.fallback.is_some())
    }
}

impl ClientGroup {
    /// Returns true if this group's operations are triggered by a previous flow step or a read
    /// miss, rather than by its own arrival streams.
    pub fn is_triggered(&self) -> bool {
        self.step.is_some_and(|step| step.index > 0) || self.fills_misses_for.is_some()
    }

    /// Returns true if key popularity shifts over the day, which happens when keys have home
    /// locations and traffic follows local time.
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
    /// Iterates over the flows and their indices.
    pub fn indexed_flows(&self) -> impl Iterator<Item = (FlowIx, &Flow)> {
        self.flows
            .iter()
            .enumerate()
            .map(|(position, flow)| (FlowIx::from_position(position), flow))
    }

    /// Returns the flow named by `selector`, or all flows if it doesn't name one.
    pub fn selected_flows(&self, selector: &MetricSelector) -> Vec<&Flow> {
        let flow_name = selector.flow.as_ref();
        self.flows
            .iter()
            .filter(|flow| flow_name.is_none_or(|name| *name == flow.name))
            .collect()
    }

    /// Returns a preset's assumed `write_through` if nothing else can make the users that `selector`
    /// covers miss their own writes: they read through the very cache that they wrote through.
    pub fn deciding_write_through(&self, selector: &MetricSelector) -> Option<Probability> {
        let mut readers = Vec::new();
        if selector.metric.is_flow_metric() {
            for flow in self.selected_flows(selector) {
                let steps = flow.steps.iter().enumerate();
                for (_, step) in steps.filter(|&(index, _)| flow.requires_own_write(index)) {
                    let write = &flow.steps[step.requirement?.step];
                    if step.at != write.at || step.at.len() > 1 {
                        return None;
                    }
                    readers.push(&self.client_groups[step.client_group]);
                }
            }
        } else {
            readers.extend(self.client_groups.iter().filter(|it| it.sessions.is_some()));
            if readers.iter().any(|clients| clients.step.is_some()) {
                return None;
            }
        }

        let assumption = |clients: &&ClientGroup| {
            let namespace = &self.namespaces[clients.namespace];
            let edge = namespace.edge.as_ref()?;
            let outlasts_edge = |upper: &UpperTier| {
                upper.rules.lifetimes().max_served > edge.lifetimes().max_served
            };
            let is_only_cause = namespace.assumed.write_through
                && edge.capacity.is_none()
                && !namespace.upper.as_ref().is_some_and(outlasts_edge)
                && namespace.local.is_none()
                && !namespace.has_faults
                && edge.sub_caches == 1
                && !clients
                    .sessions
                    .as_ref()
                    .is_some_and(UserSessions::changes_routes);
            is_only_cause.then_some(edge.write_through)
        };
        readers.iter().map(assumption).all_equal_value().ok()?
    }

    /// Returns true if `step` always runs in the same session as the step it depends on. A step in
    /// a different session can't carry a token for the required version or detect an outdated
    /// response.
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

    /// Returns true if `step` is a server-side update, which has no read phase.
    pub fn updates_at_owner(&self, step: &FlowStep) -> bool {
        step.kind == OpKind::Update
            && matches!(
                self.namespaces[step.namespace].updates,
                UpdatesSpec::AtOwner
            )
    }

    /// Returns true if the failure mode `cause` applies to any step in `flow`.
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

    /// Returns the two keys whose versions are compared to check step `index`'s requirement: the
    /// earlier step's key, then this step's. Returns `None` if there is no requirement, or if no
    /// flow writes both keys and the namespace has no writers outside flows.
    pub fn compared_keys(&self, flow: &Flow, index: usize) -> Option<[ItemKey; 2]> {
        let step = &flow.steps[index];
        let earlier = &flow.steps[step.requirement?.step];

        let mut flows = self.flows.iter();
        let has_writers = flows.any(|change| change.changes_both(earlier.key, step.key))
            || self.has_non_flow_writers(step.key.origin);
        has_writers.then_some([earlier.key, step.key])
    }

    /// Returns true if any client group outside a flow writes to `namespace`.
    pub fn has_non_flow_writers(&self, namespace: NamespaceIx) -> bool {
        self.clients(namespace)
            .any(|clients| clients.step.is_none() && clients.writes_per_second() > 0.0)
    }

    /// Returns the step that `client_group` executes, or `None` if it isn't part of a flow.
    pub fn step_for(&self, client_group: &ClientGroup) -> Option<&FlowStep> {
        let StepRef { flow, index } = client_group.step?;
        Some(&self.flows[flow].steps[index])
    }

    /// Returns true if `client_group` executes a step that draws its item independently of the
    /// flow's first step.
    pub fn draws_own_item(&self, client_group: &ClientGroup) -> bool {
        self.step_for(client_group)
            .is_some_and(|step| step.item_draw > 0)
    }

    /// Returns the group whose arrivals drive `client_group`. For a flow step, that's the first
    /// step's group. For a group that writes on a read miss, it's the reading group. Any other
    /// group drives itself.
    pub fn arrival_source<'a>(&'a self, client_group: &'a ClientGroup) -> &'a ClientGroup {
        match client_group.step {
            Some(step) => &self.client_groups[self.flows[step.flow].steps[0].client_group],
            None => client_group
                .fills_misses_for
                .map_or(client_group, |readers| &self.client_groups[readers]),
        }
    }
}
