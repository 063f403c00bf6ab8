//! Simulates a location group's reads one key at a time for better memory locality.
//!
//! When keys are independent, all reads can be generated up front and sorted by key. One key's
//! state then fits in the L1 cache, and the write logs are scanned sequentially.

use std::hint::black_box;

use edgelag_base::KeyId;
use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;

use crate::client::arrivals::ArrivalStream;
use crate::group::write_log::ScheduledEvent;
use crate::partitioned::access::AccessDelay;
use crate::partitioned::by_location::ReadWorker;
use crate::partitioned::by_location::drawn_reads::{DrawnRead, KeyNumbering};
use crate::trial::arrival::Arrival;
use crate::trial::error::TrialError;
use crate::trial::{CANCEL_CHECK_INTERVAL, OnProgress, Trial};

/// The number of reads whose key data is prefetched at once.
const PREFETCH_BATCH_SIZE: usize = 64;

/// Returns true if the reads can run key by key. Keys must be independent, the expected read count
/// must not exceed `max_reads`, and every stream index and key number must fit in a `DrawnRead`.
pub(super) fn is_eligible(
    trial: &Trial,
    arrival_streams: &[ArrivalStream],
    max_reads: f64,
) -> bool {
    let reads_per_second: f64 = arrival_streams
        .iter()
        .map(|arrivals| arrivals.stream(trial).reads_per_second())
        .sum();
    let expected_reads = reads_per_second * trial.simulated_span().as_secs_f64();

    !trial.case.keys_interact()
        && expected_reads <= max_reads
        && u16::try_from(arrival_streams.len()).is_ok()
        && KeyNumbering::new(trial.case).is_valid()
}

impl ReadWorker<'_> {
    /// Simulates every read in `arrival_streams` key by key, along with the `events` triggered by
    /// logged writes.
    pub(super) fn run_by_key(
        &mut self,
        mut arrival_streams: Vec<ArrivalStream>,
        mut events: Vec<ScheduledEvent>,
        on_progress: &OnProgress,
    ) -> Result<(), TrialError> {
        let trial = self.world.context.trial;
        let numbering = KeyNumbering::new(trial.case);

        let mut buffer = std::mem::take(&mut self.drawn_reads);
        buffer.draw(trial, &mut arrival_streams, &numbering);
        if trial.is_canceled() {
            return Err(TrialError::Canceled);
        }

        buffer.sort_by_key(&numbering);
        events.sort_by_key(|event| numbering.event_key_number(event));

        self.run_keys(&arrival_streams, &numbering, &mut buffer.reads, &events)?;
        self.drawn_reads = buffer;

        if !on_progress(1.0) {
            return Err(TrialError::Canceled);
        }
        Ok(())
    }

    /// Simulates each key in turn. `reads` and `events` must be sorted by key number.
    fn run_keys(
        &mut self,
        arrival_streams: &[ArrivalStream],
        numbering: &KeyNumbering,
        mut reads: &mut [DrawnRead],
        mut events: &[ScheduledEvent],
    ) -> Result<(), TrialError> {
        let case = self.world.context.trial.case;

        let is_presorted =
            matches!(arrival_streams, [stream] if access_delay(case, stream).is_immediate());

        let mut left_to_prefetch = reads.len();
        self.next_check = self.world.context.events + CANCEL_CHECK_INTERVAL;

        while let Some(number) = next_key_number(reads, events, numbering) {
            if reads.len() <= left_to_prefetch {
                let batch = &reads[..reads.len().min(PREFETCH_BATCH_SIZE)];
                self.prefetch_keys(arrival_streams, batch, numbering);
                left_to_prefetch = reads.len() - batch.len();
            }

            let read_count = count_leading(reads, |read| read.key_number == number);
            let (key_reads, later_reads) = reads.split_at_mut(read_count);
            reads = later_reads;
            if !is_presorted {
                sort_by_arrival(key_reads, case, arrival_streams);
            }

            let event_count =
                count_leading(events, |event| numbering.event_key_number(event) == number);
            let (key_events, later_events) = events.split_at(event_count);
            events = later_events;

            let key = numbering.key(number);
            self.run_key(arrival_streams, key, key_reads, key_events)?;
            self.check_limits()?;
        }
        Ok(())
    }

    /// Prefetches the write log for each key in `reads`. The tight loop lets the CPU overlap cache
    /// misses for several keys.
    fn prefetch_keys(
        &self,
        arrival_streams: &[ArrivalStream],
        reads: &[DrawnRead],
        numbering: &KeyNumbering,
    ) {
        let case = self.world.context.trial.case;

        let mut checksum = 0;
        for key_reads in reads.chunk_by(|a, b| a.key_number == b.key_number) {
            let read = &key_reads[0];
            let arrivals = &arrival_streams[usize::from(read.arrival_stream)];
            let namespace = case.client_groups[arrivals.client_group].namespace;
            let key = numbering.key_in(namespace, read.key_number);

            let group = self.world.groups[namespace].for_key(key);
            let nearest = group.placement.nearest[arrivals.location][0];
            checksum ^=
                self.world.meters[namespace].prefetch(key) ^ group.replicas.prefetch(nearest, key);
        }

        // Keep the compiler from optimizing the loads away.
        black_box(checksum);
    }

    /// Simulates one key's reads and events in time order.
    fn run_key(
        &mut self,
        arrival_streams: &[ArrivalStream],
        key: KeyId,
        mut reads: &[DrawnRead],
        events: &[ScheduledEvent],
    ) -> Result<(), TrialError> {
        self.world.context.pending.restart();
        self.schedule(events);

        while let Some(read) = reads.first() {
            let arrivals = &arrival_streams[usize::from(read.arrival_stream)];
            let access = access_delay(self.world.context.trial.case, arrivals);
            while !read.is_before(self.world.context.pending.peek(), access) {
                self.world.handle_next_event();
                self.check_limits()?;
            }

            let mut handled = self.serve_fast_path(arrivals, key, reads);
            if handled == 0 {
                self.start_slow_path(arrivals, key, read, access);
                handled = 1;
            }
            reads = &reads[handled..];

            self.check_limits()?;
        }

        while !self.world.context.pending.is_empty() {
            self.world.handle_next_event();
            self.check_limits()?;
        }
        Ok(())
    }

    /// Starts a read on the regular event-driven path.
    #[inline]
    fn start_slow_path(
        &mut self,
        arrivals: &ArrivalStream,
        key: KeyId,
        read: &DrawnRead,
        access: AccessDelay,
    ) {
        let arrival = Arrival {
            at: read.started_at(access),
            rng_stream: read.rng_stream,
            key,
            sub_cache: read.sub_cache,
            kind: OpKind::Read,
        };

        if access.is_immediate() {
            self.world
                .clients()
                .start_operation(arrivals.client_group, arrivals.location, arrival);
        } else {
            self.world.clients().start_at_location(
                arrivals.client_group,
                arrivals.location,
                arrival,
                read.at,
            );
        }
        self.world.route_effects();
    }

    /// Checks for cancellation and exceeded trial limits, at most once per `CANCEL_CHECK_INTERVAL`
    /// events.
    #[inline]
    fn check_limits(&mut self) -> Result<(), TrialError> {
        let context = &self.world.context;
        if context.events < self.next_check {
            return Ok(());
        }

        self.next_check = context.events + CANCEL_CHECK_INTERVAL;
        if context.trial.is_canceled() {
            return Err(TrialError::Canceled);
        }
        self.world.check_limits()
    }
}

#[inline]
fn access_delay<'a>(case: &'a Case, arrivals: &ArrivalStream) -> AccessDelay<'a> {
    AccessDelay::new(&case.client_groups[arrivals.client_group])
}

/// Returns the lowest key number with a remaining read or event, or `None` if both slices are
/// empty.
#[inline]
fn next_key_number(
    reads: &[DrawnRead],
    events: &[ScheduledEvent],
    numbering: &KeyNumbering,
) -> Option<u32> {
    let read_key = reads.first().map(|read| read.key_number);
    let event_key = events
        .first()
        .map(|event| numbering.event_key_number(event));

    read_key.into_iter().chain(event_key).min()
}

/// Counts the leading items that match `predicate`. A linear scan beats binary search because most
/// keys have few reads.
#[inline]
fn count_leading<T>(items: &[T], predicate: impl Fn(&T) -> bool) -> usize {
    items.iter().take_while(|item| predicate(item)).count()
}

/// Sorts reads into the order the event queue would deliver them: by arrival time, then priority,
/// then start time.
fn sort_by_arrival(reads: &mut [DrawnRead], case: &Case, arrival_streams: &[ArrivalStream]) {
    let tie_breaker = |read: &DrawnRead| {
        let access = access_delay(case, &arrival_streams[usize::from(read.arrival_stream)]);
        (read.priority(access), read.started_at(access))
    };

    reads.sort_by(|a, b| {
        let by_time = a.at.cmp(&b.at);
        by_time.then_with(|| tie_breaker(a).cmp(&tie_breaker(b)))
    });
}
