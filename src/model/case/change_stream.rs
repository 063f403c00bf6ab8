//! Namespaces that are written by a stream of changes.

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, NamespaceIx};

use super::{Case, ClientGroup, TrafficStream};
use crate::workload::{ArrivalProcess, Mix, OpKind};

/// The stream that brings the writes of one namespace to another, as change data capture does.
#[derive(Clone, Debug)]
pub struct ChangeStream {
    /// The namespace whose committed writes arrive.
    pub source: NamespaceIx,
    /// Delay from a commit in the source until its change is sent; 0 if `None`.
    pub lag: Option<Dist<Duration>>,
    /// Changes are collected for this time and then sent together. If it is zero, each change is
    /// sent at once.
    pub batch: Duration,
    /// Whether changes of a key can overtake one another.
    pub unordered: bool,
    /// Whether the receiving store applies a change even if it already has a newer version of the
    /// key.
    pub overwrites: bool,
}

impl Case {
    /// The streams through which changes reach this namespace, the last one first.
    pub fn streams_into(&self, index: NamespaceIx) -> impl Iterator<Item = &ChangeStream> {
        let stream_into = move |index: NamespaceIx| self.namespaces[index].change_stream.as_ref();
        std::iter::successors(stream_into(index), move |stream| stream_into(stream.source))
            .take(self.namespaces.len())
    }

    /// Yields a namespace, and then each one that feeds it, nearest first.
    pub fn with_sources(&self, index: NamespaceIx) -> impl Iterator<Item = NamespaceIx> {
        std::iter::once(index).chain(self.streams_into(index).map(|stream| stream.source))
    }

    /// The namespaces that receive the changes of `source`, each with its stream.
    pub fn change_receivers(
        &self,
        source: NamespaceIx,
    ) -> impl Iterator<Item = (NamespaceIx, &ChangeStream)> {
        self.namespaces[source]
            .receivers
            .iter()
            .filter_map(|&to| Some((to, self.namespaces[to].change_stream.as_ref()?)))
    }
}

impl ClientGroup {
    /// A population that stands for the writes of these clients as they arrive in `namespace` over
    /// a stream of changes; `None` if these clients do not write.
    ///
    /// The new population starts no operations itself. Its rates serve only for predictions.
    pub fn as_changes_in(&self, namespace: NamespaceIx) -> Option<ClientGroup> {
        let streams: Vec<TrafficStream> = self
            .streams
            .iter()
            .map(change_traffic)
            .filter(|stream| stream.per_second > 0.0)
            .collect();
        if streams.is_empty() {
            return None;
        }

        Some(ClientGroup {
            name: format!("changes of {}", self.name),
            namespace,
            streams,
            mix: change_mix(&self.mix),
            trace: None,
            step: None,
            think: None,
            expires: None,
            sessions: None,
            token: None,
            retries: None,
            timeout: None,
            hedge: None,
            ..self.clone()
        })
    }
}

/// The arrivals of the changes that a stream of operations causes.
fn change_traffic(stream: &TrafficStream) -> TrafficStream {
    let per_second = stream.writes_per_second();
    TrafficStream {
        process: ArrivalProcess::Replayed(per_second),
        per_second,
        mix: change_mix(&stream.mix),
        ..stream.clone()
    }
}

/// The mix of the changes that a mix of operations causes. An update arrives as a write.
fn change_mix(mix: &Mix) -> Mix {
    // A mix is built from whole counts. With this many operations, rounding hardly changes the
    // shares.
    const SCALE: f64 = 1e9;

    let writes = (mix.fraction(OpKind::Write) + mix.fraction(OpKind::Update)) * SCALE;
    let deletes = mix.fraction(OpKind::Delete) * SCALE;

    let mut counts = [0; 4];
    counts[OpKind::Write as usize] = writes as u64;
    counts[OpKind::Delete as usize] = deletes as u64;
    Mix::from_counts(counts)
}
