//! Finds lost updates, where one read-modify-write overwrites another that it never saw.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use edgelag_base::{ClientGroupIx, NamespaceIx};
use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;
use edgelag_sim::{History, Record};

use super::facts::ReadHistory;
use super::flow_explanation::TrialRecording;
use super::headline::leads_with_lost_updates;
use super::selection::ReadSelector;
use super::selection::weighted_median;

/// Two consecutive updates to a key, where the second (`get` and `put`) clobbers the first.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Overwrite {
    /// The put that was overwritten.
    pub(crate) lost: Record,
    pub(crate) get: Record,
    pub(crate) put: Record,
    weight: u64,
}

/// A lost update and its cause.
#[derive(Debug)]
pub struct LostUpdate {
    pub(crate) overwrite: Overwrite,
    /// The reason the get missed the first update, or `None` if the updates were concurrent.
    pub(crate) stale: Option<ReadHistory>,
}

impl Overwrite {
    /// Picks a typical overwrite if lost updates are the trial's main anomaly. Returns `None`
    /// otherwise.
    pub(super) fn pick(case: &Case, history: &History) -> Option<Overwrite> {
        let has_updates = |&index: &NamespaceIx| {
            case.clients(index)
                .any(|clients| clients.mix.fraction(OpKind::Update) > 0.0)
        };
        let overwrites = case
            .namespace_indices()
            .filter(has_updates)
            .find_map(|index| {
                let (overwrites, updates) = find_overwrites(history, index);
                let rate = total_weight(&overwrites) as f64 / updates as f64;
                leads_with_lost_updates(case, &case.namespaces[index].name, rate)
                    .then_some(overwrites)
            })?;
        Overwrite::typical(overwrites)
    }

    /// Picks a typical overwrite of an update by the clients in `group` that passes the filters of
    /// `selector`, if there is one.
    pub(super) fn pick_for(
        case: &Case,
        history: &History,
        group: ClientGroupIx,
        selector: &ReadSelector,
    ) -> Option<Overwrite> {
        let (mut overwrites, _) = find_overwrites(history, case.client_groups[group].namespace);
        overwrites.retain(|overwrite| {
            overwrite.lost.client.client_group == group && selector.matches_filters(&overwrite.lost)
        });
        Overwrite::typical(overwrites)
    }

    /// Picks the median among the overwrites that have the more common cause.
    fn typical(overwrites: Vec<Overwrite>) -> Option<Overwrite> {
        let (stale, concurrent): (Vec<_>, Vec<_>) =
            overwrites.into_iter().partition(Overwrite::has_stale_get);
        let mut majority = std::cmp::max_by_key(stale, concurrent, |group| total_weight(group));
        majority.sort_by_key(|overwrite| overwrite.put.started_at.since(overwrite.lost.started_at));
        majority
            .get(weighted_median(
                majority.iter().map(|overwrite| overwrite.weight),
            ))
            .copied()
    }

    fn has_stale_get(&self) -> bool {
        self.get.staleness().is_some() && self.lost.committed_at() <= Some(self.get.started_at)
    }

    /// Explains this overwrite. If the update's read was stale, replays the trial with key tracing.
    pub(super) fn explain(self, recording: TrialRecording) -> LostUpdate {
        let stale = match self.lost.committed_at() {
            Some(committed_at) if self.has_stale_get() => {
                Some(recording.trace_miss(&self.get, committed_at))
            }
            _ => None,
        };
        LostUpdate {
            overwrite: self,
            stale,
        }
    }
}

fn total_weight(overwrites: &[Overwrite]) -> u64 {
    overwrites.iter().map(|overwrite| overwrite.weight).sum()
}

/// Returns the measured overwrites in `namespace` and the weighted count of measured updates.
fn find_overwrites(history: &History, namespace: NamespaceIx) -> (Vec<Overwrite>, u64) {
    let mut last_gets = FxHashMap::default();
    let mut commits: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (position, record) in history.records.iter().enumerate() {
        if record.namespace != namespace {
            continue;
        }

        let key = record.key;
        if record.committed_at().is_some() {
            let get: Option<&Record> = last_gets.get(&(record.client, key)).copied();
            let weight =
                u64::from(record.measured && record.is_part_of_update) * history.weight(position);
            commits.entry(key).or_default().push((record, get, weight));
        } else if record.is_part_of_update && !record.is_write() && record.known_version().is_some()
        {
            last_gets.insert((record.client, key), record);
        }
    }

    let mut overwrites = Vec::new();
    let mut updates = 0;
    for writes in commits.values_mut() {
        writes.sort_by_key(|&(write, ..)| history.ordinal(write));
        updates += writes.iter().map(|&(.., weight)| weight).sum::<u64>();

        for &[(&lost, ..), (&put, get, weight)] in writes.array_windows() {
            // Skip failed puts: a retry that overwrites its own timed-out attempt loses nothing.
            if let Some(&get) = get
                && weight > 0
                && lost.is_part_of_update
                && lost.failure().is_none()
                && get.ended_at() <= put.started_at
                && lost.version() < put.version()
                && history.ordinal(&get) < history.ordinal(&lost)
            {
                overwrites.push(Overwrite {
                    lost,
                    get,
                    put,
                    weight,
                });
            }
        }
    }
    (overwrites, updates)
}
