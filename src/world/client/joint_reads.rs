//! Reads of several keys with one request. Each key is read and judged like any other read, but the
//! client has no answer before the last value arrives. If one key fails, all of them do.

use rustc_hash::FxHashMap;

use crate::World;
use crate::client::arrivals::{NextArrival, draw};
use crate::requests::{Arrival, Operation};
use crate::trial::streams::Purpose;
use edgelag_core::base::RngStream;

/// The requests for several keys that are in progress.
#[derive(Default)]
pub(crate) struct JointReads {
    /// The request of each read without an answer, by the random stream of the read.
    request_streams: FxHashMap<u64, RngStream>,
    /// By the random stream of the request.
    requests: FxHashMap<u64, JointRead>,
}

/// A request for several keys.
#[derive(Debug)]
struct JointRead {
    /// Number of reads that have not ended.
    in_progress: usize,
    /// The reads that were answered or have failed.
    ended: Vec<Operation>,
}

impl JointReads {
    fn begin(&mut self, request: RngStream, reads: &[Arrival]) {
        let streams = reads.iter().map(|read| (read.rng_stream.bits(), request));
        self.request_streams.extend(streams);
        let read = JointRead {
            in_progress: reads.len(),
            ended: Vec::with_capacity(reads.len()),
        };
        self.requests.insert(request.bits(), read);
    }

    /// The random stream of the request to which a read belongs: usually its own.
    pub(crate) fn request_of(&self, read: RngStream) -> RngStream {
        if self.request_streams.is_empty() {
            read
        } else {
            self.request_streams
                .get(&read.bits())
                .copied()
                .unwrap_or(read)
        }
    }

    /// A read is retried.
    pub(crate) fn continue_as(&mut self, before: RngStream, after: RngStream) {
        if let Some(request) = self.request_streams.remove(&before.bits()) {
            self.request_streams.insert(after.bits(), request);
        }
    }

    /// Whether a read belongs to a request for several keys.
    pub(crate) fn contains(&self, read: RngStream) -> bool {
        !self.request_streams.is_empty() && self.request_streams.contains_key(&read.bits())
    }

    /// Ends a read. After the last one of a request, returns all of them.
    fn end(&mut self, read: Operation) -> Vec<Operation> {
        let Some(request) = self.request_streams.remove(&read.rng_stream.bits()) else {
            return Vec::new();
        };
        let Some(joint_read) = self.requests.get_mut(&request.bits()) else {
            return Vec::new();
        };
        joint_read.ended.push(read);
        joint_read.in_progress -= 1;
        match joint_read.in_progress {
            0 => self
                .requests
                .remove(&request.bits())
                .map_or_else(Vec::new, |read| read.ended),
            _ => Vec::new(),
        }
    }
}

impl World<'_> {
    /// Begins a request for several keys. The first one is that of the arrival, and the others are
    /// drawn like it.
    pub(crate) fn begin_joint_read(&mut self, first: NextArrival, keys: u16) {
        let NextArrival {
            arrival,
            population,
            location,
        } = first;
        let case = self.context.trial.case;
        let clients = &case.populations[population];
        let namespace = &case.namespaces[clients.namespace];
        let mut reads = vec![arrival];
        for nth in 1..keys {
            let rng_stream = Purpose::JointRead.nth(arrival.rng_stream, nth);
            let key_choice = &self.context.trial.keys[population];
            let place = (location, arrival.at);
            let read = draw(
                &clients.mix,
                None,
                (namespace, key_choice),
                place,
                rng_stream,
            );
            // The request reaches one cache of its location.
            reads.push(Arrival {
                sub: arrival.sub,
                ..read
            });
        }
        self.clients.joint_reads.begin(arrival.rng_stream, &reads);
        for (nth, read) in reads.into_iter().enumerate() {
            if let (Some(recorder), 1..) = (&mut self.recorder, nth) {
                recorder.begin(case, population, location, &read);
            }
            self.begin(population, location, read);
        }
    }

    /// A read that belongs to a request for several keys was answered or has failed. After the last
    /// one, the client has all answers, or none.
    pub(crate) fn end_joint_read(&mut self, read: Operation) {
        let reads = self.clients.joint_reads.end(read);
        let failure = reads.iter().find_map(|read| read.snapshot.failure);
        for read in reads {
            match (failure, read.snapshot.failure) {
                (None, _) => self.finish_read(&read, self.context.now()),
                (Some(failure), own) => self.finish_failed(&read, own.unwrap_or(failure)),
            }
        }
    }
}
