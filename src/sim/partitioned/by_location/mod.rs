//! Partitions a trial by location when its writes can all be simulated before its reads.
//!
//! The write pass simulates all writes and logs their effects. The read pass then runs each
//! location group (locations connected by shared caches) against that log for the full trial
//! duration. Groups are independent, and one group's working set is more likely to fit in the CPU
//! cache.

mod by_key;
mod drawn_reads;
mod fast_path;
mod parallel_fold;

use edgelag_base::{ClientGroupIx, LocationIx, NamespaceIx, Time};

use crate::cache::tiers::KeyOrder;
use crate::client::arrivals::{ArrivalQueue, ArrivalStream, arrival_streams};
use crate::client::replay::Replay;
use crate::client::replayed_reads::ReplayedReads;
use crate::client::selection::OpFilter;
use crate::counters::TrialResult;
use crate::group::ReplicaGroups;
use crate::group::write_log::{NamespaceLog, ScheduledEvent};
use crate::meter::Meter;
use crate::observer::{ObservedWrites, Observers, ServedSince};
use crate::partitioned::PartitionOutput;
use crate::partitioned::by_location::drawn_reads::DrawnReads;
use crate::partitioned::by_location::parallel_fold::parallel_fold;
use crate::trial::error::TrialError;
use crate::trial::{OnProgress, OpScope, Trial};
use crate::world::World;

/// Runs a trial on the thread pool with `threads` workers, or on the calling thread if `threads` is
/// 1.
///
/// A location group can run key by key if its keys are independent and its expected read count is
/// at most `max_reads_by_key`. Other groups run in time order.
pub(crate) fn run(
    trial: &Trial,
    max_reads_by_key: f64,
    threads: usize,
    on_progress: &OnProgress,
) -> Result<TrialResult, TrialError> {
    // For progress reporting, weight the write pass the same as one location group.
    let groups = trial.case.location_groups();
    let step_fraction = 1.0 / (groups.len() + 1) as f64;
    let on_progress = |done: f64| on_progress(done * step_fraction);

    let (writes, log) = run_writes(trial, &on_progress)?;

    let replayed_reads: Vec<_> = (0..trial.case.client_groups.len())
        .map(ClientGroupIx::from_position)
        .map(|client_group| ReplayedReads::new(trial, client_group, groups.len() == 1))
        .collect();
    let workers = parallel_fold(
        &groups,
        threads,
        || ReadWorker::new(trial, &log, &replayed_reads, max_reads_by_key),
        |mut worker, group| {
            worker.run_group(group, &log, &on_progress)?;
            Ok(worker)
        },
    )?;

    let mut budget_used = writes.budget_used;
    for worker in &workers {
        budget_used.merge(&worker.world.context.budget);
    }
    budget_used.check(trial, trial.case.plan.duration)?;

    let mut result = writes.result;
    let mut served = vec![Vec::new(); log.namespaces.len()];
    for worker in workers {
        result.merge_partition(&worker.world.finish());
        append_each(&mut served, worker.served);
    }
    for (position, served) in served.iter().enumerate() {
        let namespace = NamespaceIx::from_position(position);
        count_tracked_writes(trial, namespace, &log, served, &mut result);
    }
    Ok(result)
}

/// The effects recorded by the write pass, for the read pass to replay.
struct TrialLog {
    namespaces: Vec<NamespaceLog>,
    /// The writes that are probed or tracked to measure when they become visible.
    observed_writes: ObservedWrites,
}

/// Runs the write pass and returns its measurements and log.
fn run_writes(
    trial: &Trial,
    on_progress: &OnProgress,
) -> Result<(PartitionOutput, TrialLog), TrialError> {
    let mut world = World::new(trial, OpScope::Writes);
    world.run(on_progress)?;

    let logs = world
        .groups
        .into_iter()
        .zip(world.caches.tiers)
        .map(|(group, tiers)| group.into_log(tiers.log))
        .collect();

    // Cases with flows, stations, or faults require global time order and never take this path.
    let result = TrialResult {
        exposure: trial.exposure(),
        fingerprint: world.context.fingerprint,
        events: world.context.events,
        namespaces: world.meters.into_iter().map(Meter::into_counters).collect(),
        flows: Vec::new(),
        stations: Vec::new(),
        egress: Vec::new(),
        faults: Vec::new(),
        stopped_by: None,
        unknown_queue: None,
        transients: world.context.transients,
        blocked_nanos: Default::default(),
    };
    let log = TrialLog {
        namespaces: logs,
        observed_writes: match world.observers {
            Some(observers) => observers.into_observed_writes(),
            None => ObservedWrites::default(),
        },
    };
    let writes = PartitionOutput {
        result,
        budget_used: world.context.budget,
    };
    Ok((writes, log))
}

/// Records how long each tracked write took to become visible at each reader location.
fn count_tracked_writes(
    trial: &Trial,
    namespace: NamespaceIx,
    log: &TrialLog,
    served: &[ServedSince],
    result: &mut TrialResult,
) {
    let spec = &trial.case.namespaces[namespace];
    let writes = log.observed_writes.tracked(namespace);
    let reader_count = spec.visibility.readers.len();

    // A row-major matrix with one row per write and one column per reader location.
    let mut served_since = vec![Time::NEVER; writes.len() * reader_count];
    for entry in served {
        served_since[entry.write as usize * reader_count + usize::from(entry.reader)] = entry.since;
    }

    let counters = &mut result.namespaces[namespace];
    let rows = served_since.chunks_exact(reader_count.max(1));
    for (write, row) in writes.iter().zip(rows) {
        trial.record_tracked_write(namespace, write, row.to_vec(), counters);
    }
}

/// Appends each per-namespace list in `source` to the matching list in `target`.
fn append_each(
    target: &mut [Vec<ServedSince>],
    source: impl IntoIterator<Item = Vec<ServedSince>>,
) {
    for (target, source) in target.iter_mut().zip(source) {
        target.extend(source);
    }
}

/// A per-thread worker that simulates reads, one location group at a time.
struct ReadWorker<'a> {
    /// The simulation state. Its writes are replayed from the log instead of being simulated.
    world: World<'a>,
    /// Scratch space for the current group's reads.
    drawn_reads: DrawnReads,
    max_reads_by_key: f64,
    /// The event count at which a key-by-key run next checks for cancellation and trial limits.
    next_check: u64,
    /// Trace reads per client group, or `None` for groups that don't replay a trace.
    replayed_reads: &'a [Option<ReplayedReads>],
    /// When each location started serving each tracked write, indexed by namespace.
    served: Vec<Vec<ServedSince>>,
}

impl<'a> ReadWorker<'a> {
    fn new(
        trial: &'a Trial<'a>,
        log: &TrialLog,
        replayed_reads: &'a [Option<ReplayedReads>],
        max_reads_by_key: f64,
    ) -> ReadWorker<'a> {
        let groups = trial
            .case
            .namespace_indices()
            .map(|index| ReplicaGroups::from_log(trial, index, &log.namespaces[index]))
            .collect();
        let mut world = World::idle(trial, OpScope::Reads, groups);
        world.observers = Observers::for_reads(trial, &log.observed_writes);

        ReadWorker {
            world,
            drawn_reads: DrawnReads::default(),
            max_reads_by_key,
            next_check: 0,
            replayed_reads,
            served: vec![Vec::new(); log.namespaces.len()],
        }
    }

    /// Simulates a location group's reads and collects its visibility times for tracked writes.
    fn run_group(
        &mut self,
        group: &[LocationIx],
        log: &'a TrialLog,
        on_progress: &OnProgress,
    ) -> Result<(), TrialError> {
        let trial = self.world.context.trial;

        let arrival_streams = self.arrival_streams(group);

        if !trial.case.needs_trace_order(group)
            && by_key::is_eligible(trial, &arrival_streams, self.max_reads_by_key)
        {
            let events = self.enter_group(group, log, KeyOrder::OneAtATime);
            self.run_by_key(arrival_streams, events, on_progress)?;
        } else {
            let events = self.enter_group(group, log, KeyOrder::Interleaved);
            self.run_in_time_order(arrival_streams, &events, on_progress)?;
        }

        if let Some(observers) = &mut self.world.observers {
            append_each(&mut self.served, observers.take_served_since());
        }
        Ok(())
    }

    /// Rewinds the world to the start of the trial. Returns the events that logged writes trigger
    /// at the locations in `group`.
    fn enter_group(
        &mut self,
        group: &[LocationIx],
        log: &'a TrialLog,
        order: KeyOrder,
    ) -> Vec<ScheduledEvent> {
        let trial = self.world.context.trial;
        self.world.context.pending.restart();
        self.world.caches.restart(trial, group, order);

        let mut events = Vec::new();
        for (position, writes) in log.namespaces.iter().enumerate() {
            let namespace = NamespaceIx::from_position(position);
            self.world.meters[namespace].rewind();

            let caches = self.world.caches(namespace);
            caches
                .tiers
                .schedule_logged_writes(&writes.caches.write_throughs, &mut events);
            caches.schedule_logged_purges(&writes.caches.purges, group, &mut events);
        }

        self.world.observe(|observers, world| {
            events.append(&mut observers.start_location_group(world, group, &log.observed_writes));
        });
        events
    }

    /// Builds the read arrival streams for the locations in `group`.
    fn arrival_streams(&self, group: &[LocationIx]) -> Vec<ArrivalStream> {
        let trial = self.world.context.trial;

        arrival_streams(
            trial,
            |location| group.contains(&location),
            OpFilter::Scope(OpScope::Reads),
            |client_group| {
                let reads = self.replayed_reads[client_group].as_ref()?;
                Some(Replay::from_rows(
                    trial,
                    client_group,
                    reads.rows_for(group)?,
                ))
            },
        )
    }

    fn run_in_time_order(
        &mut self,
        arrival_streams: Vec<ArrivalStream>,
        events: &[ScheduledEvent],
        on_progress: &OnProgress,
    ) -> Result<(), TrialError> {
        self.schedule(events);

        let world = &mut self.world;
        let filter = OpFilter::Scope(OpScope::Reads);
        world.clients.arrivals = ArrivalQueue::new(world.context.trial, arrival_streams, filter);

        world.run(on_progress)?;
        world
            .caches
            .count_contents(world.context.trial, &mut world.meters);
        Ok(())
    }

    #[inline]
    fn schedule(&mut self, events: &[ScheduledEvent]) {
        for scheduled in events {
            self.world
                .context
                .schedule_at(scheduled.at, scheduled.priority, scheduled.to_event());
        }
    }
}
