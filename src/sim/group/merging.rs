//! The write path for replicas that merge concurrent writes.
//!
//! As in a state-based CRDT, the coordinating replica merges each write locally and then replicates
//! the key's full state.

use edgelag_base::{KeyId, LocationIx, ReplicaIx, Time, Version};
use edgelag_model::conflicts::ConflictsSpec;
use edgelag_model::replication::{MergingWrite, ReplacedWrites};

use super::commits::Oracle;
use crate::group::ReplicaGroup;
use crate::oracle::{KeptUpdates, UpdateConflict};
use crate::request::NewValue;
use crate::trial::Trial;

impl ReplicaGroup<'_> {
    /// Returns the replica colocated with `coordinator`.
    pub(crate) fn replica_at(&self, coordinator: LocationIx) -> ReplicaIx {
        let replica = self.placement.at.iter().position(|&at| at == coordinator);
        ReplicaIx::from_position(replica.expect("where replicas merge, one of them coordinates"))
    }

    /// Determines which earlier writes `value` supersedes.
    fn replaced_writes(&self, value: NewValue) -> ReplacedWrites {
        match self.spec.conflicts {
            ConflictsSpec::Siblings | ConflictsSpec::Set if value.is_delete => ReplacedWrites::Held,
            ConflictsSpec::Siblings if let Some(read) = value.base => ReplacedWrites::Read(read),
            _ => ReplacedWrites::Nothing,
        }
    }

    /// Merges a write into the coordinating replica's state and returns the resulting version.
    pub(crate) fn write_merged(
        &mut self,
        key: KeyId,
        coordinator: LocationIx,
        value: NewValue,
    ) -> Version {
        let replica = self.replica_at(coordinator);
        let write = MergingWrite {
            replaces: self.replaced_writes(value),
            is_delete: value.is_delete,
        };
        self.commits
            .causal_ledger()
            .issue(key, replica.index(), value.base.is_some());
        self.replicas.merge_new_write(replica, key, write)
    }

    /// Counts the committed updates, and how many of them survive in the final join of all
    /// replicas. Returns `None` if replicas don't merge.
    pub(crate) fn count_kept_updates(&mut self, trial: &Trial) -> Option<KeptUpdates> {
        let Oracle::Merged(ledger) = &mut self.commits.oracle else {
            return None;
        };
        let final_writes = |key| {
            let join = self.replicas.join_all(key);
            self.replicas.version_vector(join).to_vec()
        };
        let weight = |key, at| trial.weight(self.id.namespace, key, at);
        Some(ledger.count_kept_updates(final_writes, weight))
    }

    /// Commits a write and, for an update, reports whether `base` was missing a committed write.
    /// Merging never loses an update.
    pub(crate) fn commit_merged(
        &mut self,
        key: KeyId,
        version: Version,
        coordinator: LocationIx,
        base: Option<Version>,
        now: Time,
    ) -> UpdateConflict {
        let replica_index = self.replica_at(coordinator).index();
        let number = self.replicas.version_vector(version)[replica_index];
        let Oracle::Merged(ledger) = &mut self.commits.oracle else {
            return UpdateConflict::default();
        };

        // Check before committing, or the update itself would make its base version look stale.
        let has_outdated_base = base.is_some_and(|base| {
            let included = self.replicas.version_vector(base);
            ledger.check(key, included, now, now).is_stale()
        });
        ledger.commit(key, replica_index, number, now);

        UpdateConflict {
            is_update: base.is_some(),
            has_outdated_base,
            lost: Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use rand::RngExt;

    use crate::trial::OpScope;
    use crate::trial::Trial;
    use crate::world::World;
    use edgelag_base::{LocationIx, ReplicaIx, RngStream};
    use edgelag_model::conflicts::ConflictsSpec;
    use edgelag_model::replication::ReadPath;
    use edgelag_scenario::{Scenario, load};

    /// Generates a random scenario with three or four replicas that merge writes, plus colocated
    /// clients.
    fn random_scenario(index: u64) -> Scenario {
        let mut rng = RngStream::for_trial(20_263, 0)
            .named("merging")
            .substream(index)
            .rng();
        let mut pick = |choices: &[&str]| choices[rng.random_range(0..choices.len())].to_owned();
        let replicas = pick(&[
            r#"["FRA", "IAD", "SIN"]"#,
            r#"["FRA", "IAD", "SIN", "GRU"]"#,
        ]);
        let policy = pick(&[
            "multi-primary = {}",
            r#"multi-primary = { fan_out = "log", lag.exponential.mean = "1s" }"#,
            r#"multi-primary = { fan_out = { pull = "700ms" } }"#,
            r#"gossip = { every = "500ms" }"#,
            r#"gossip = { every = "300ms", direction = "push", fan_out = 2 }"#,
            "quorum = { r = 1, w = 1 }",
            r#"quorum = { r = 2, w = 2, read_repair = "asynchronous" }"#,
            r#"quorum = { r = 2, w = 1, read_repair = "blocking", anti_entropy.every = "1s" }"#,
        ]);
        let network = pick(&[
            r#"rtt.constant = "80ms""#,
            r#"rtt.geo = { profile = "backbone" }"#,
            r#"legs.write_request.exponential.mean = "500ms""#,
            r#"{ rtt.constant = "10ms", jitter.uniform = { min = "0s", max = "2s" } }"#,
        ]);
        let network = if network.starts_with('{') {
            format!("network = {network}")
        } else {
            format!("network.{network}")
        };
        let (rule, mix) = [
            ("siblings", "{ read = 1, update = 1 }"),
            (
                "siblings",
                "{ read = 2, update = 2, write = 1, delete = 1 }",
            ),
            ("counter", "{ read = 1, write = 1, update = 1 }"),
            ("set", "{ read = 1, write = 2, delete = 1 }"),
        ][index as usize % 4];
        let keys = pick(&["count = 1", "count = 5, existing = 0.5"]);
        // Only inject an outage if the policy resends missed writes.
        let outage = "[fault.outage]\nwhat.replica-down.at = 'IAD'\nstart = '3s'\nfor = '2s'\n";
        let resends = policy.starts_with("multi-primary") || policy.starts_with("gossip");
        let outages = if resends {
            pick(&["", outage])
        } else {
            String::new()
        };
        let cache = pick(&["", "cache.edge.ttl = \"1s\"\n"]);
        let access = pick(&["", "access.exponential.mean = \"30ms\"\n"]);
        // Start cold, because writes before time zero would show up in the state but not in the
        // counters.
        let text = format!(
            "start = \"cold\"\nduration = \"8s\"\n{network}\n[namespace.kv]\nkeys = {{ {keys} }}\n\
             replicas = {replicas}\n\
             replication.{policy}\nconflicts = \"{rule}\"\n{cache}{outages}[client.users]\nat = \
             {replicas}\n\
             namespace = \"kv\"\nper_location = true\narrivals.poisson = \"8/s\"\n{access}mix = {mix}\n"
        );
        let no_files = |_: &str| Err("there are no files here".to_owned());
        load("case", text.as_bytes(), &[], &no_files)
            .unwrap_or_else(|failure| panic!("{failure:?}\n{text}"))
    }

    /// Checks that once all messages are delivered, every replica holds the same state and that
    /// state includes each committed write exactly once. A counter's value is the number of writes
    /// it includes.
    #[test]
    fn replicas_converge() {
        let mut concurrent = 0;
        for index in 0..160 {
            // Disable warmup and cooldown so that every commit is counted.
            let mut scenario = random_scenario(index);
            scenario.cases[0].plan.namespaces[0].starts_at = edgelag_base::Time::ZERO;
            scenario.cases[0].plan.namespaces[0].cooldown = edgelag_base::Duration::ZERO;

            let trial = Trial::new(&scenario.cases[0], 0, &|_| true);
            let mut world = World::new(&trial, OpScope::Everything);
            assert_eq!(world.run(&|_| true), Ok(()));
            let group = world.groups[0].iter_mut().next().unwrap();
            let counters = &world.meters[0].counters;
            let mut included = 0;
            for key in group.replicas.received_keys() {
                let held = |replica| group.replicas.latest_version(replica, key);
                let first = held(ReplicaIx(0));
                assert!(
                    group
                        .placement
                        .replicas()
                        .all(|replica| held(replica) == first),
                    "scenario {index}"
                );
                included += group
                    .replicas
                    .version_vector(first)
                    .iter()
                    .map(|&writes| u64::from(writes))
                    .sum::<u64>();
                concurrent += u32::from(group.replicas.siblings(first) > 1);
            }
            assert!(
                included > 0 && included == counters.commits,
                "scenario {index}"
            );
            let (kept, total) = group
                .count_kept_updates(&trial)
                .expect("they merge")
                .as_fraction();
            assert_eq!(kept, total, "scenario {index}");
            if matches!(group.spec.conflicts, ConflictsSpec::Counter) {
                assert!(total > 0 && included > total);
            }
        }
        assert!(concurrent > 100, "{concurrent}");
    }

    /// Checks that updates create no siblings and have no outdated bases when all clients use one
    /// replica with no delay, since each update then sees every earlier one.
    #[test]
    fn updates_at_one_replica_create_no_siblings() {
        for index in (0..40).step_by(4) {
            let scenario = random_scenario(index);
            let mut case = scenario.cases[0].clone();
            case.client_groups[0].at = vec![LocationIx(0)];
            case.client_groups[0]
                .streams
                .retain(|stream| stream.location == LocationIx(0));
            case.client_groups[0].access_delay = None;
            case.namespaces[0].edge = None;
            if case.namespaces[0].policy.read_path() != ReadPath::Local {
                continue;
            }
            let trial = Trial::new(&case, 0, &|_| true);
            let mut world = World::new(&trial, OpScope::Everything);
            assert_eq!(world.run(&|_| true), Ok(()));
            let counters = &mut world.meters[0].counters;
            counters.finish();
            assert!(
                counters
                    .siblings
                    .iter()
                    .all(|siblings| siblings.reads > 0 && siblings.several == 0)
            );
            assert!(
                counters
                    .locations
                    .iter()
                    .flatten()
                    .all(|at_location| at_location.updates.blind == 0)
            );
        }
    }
}
