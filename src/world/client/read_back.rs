//! Users who read back their own writes, after a delay and possibly at another location, and what
//! they see.

use crate::event::{Event, ReadBackId};
use crate::requests::{Arrival, Operation, sub_cache};
use crate::session::recorder::PendingReadBack;
use crate::trial::streams::Purpose;
use crate::{World, priority};
use edgelag_core::base::Version;
use edgelag_core::model::workload::OpKind;

impl World<'_> {
    /// Records an answered write, and schedules a read of the same key if the user reads back
    /// writes.
    pub(crate) fn record_write(&mut self, operation: &Operation) {
        let (now, case) = (self.context.now(), self.context.trial.case);
        let Some(recorder) = &mut self.recorder else {
            return;
        };
        let population = operation.client.population;
        let Some(client) = recorder.written(operation.rng_stream, now, operation.snapshot.version)
        else {
            return;
        };
        let sessions = case.populations[population].sessions.as_ref();
        let Some(read_back) = sessions.and_then(|sessions| sessions.read_back.as_ref()) else {
            return;
        };
        let rng_stream = Purpose::ReadBack.of(operation.rng_stream);
        let at = now + read_back.after.first_of(rng_stream);
        if at >= case.horizon {
            return;
        }
        let sub = sub_cache(self.namespaces[operation.namespace].spec, rng_stream);
        let arrival = Arrival {
            at,
            rng_stream,
            key: operation.key,
            sub,
            kind: OpKind::Read,
        };
        let location = read_back.at.unwrap_or_else(|| recorder.location_of(client));
        let id = recorder.read_backs.insert(PendingReadBack {
            client,
            location,
            arrival,
            written: operation.snapshot.version,
        });
        self.context.at(
            at,
            priority::READ_BEGINS,
            Event::ReadBack(ReadBackId(id as u32)),
        );
    }

    /// A user begins to read back a write.
    pub(crate) fn read_back(&mut self, id: ReadBackId) {
        let case = self.context.trial.case;
        let Some(recorder) = &mut self.recorder else {
            return;
        };
        let read_back = recorder.read_backs.remove(id.0 as usize);
        recorder.open_read_back(case, &read_back);
        let PendingReadBack {
            client,
            location,
            arrival,
            ..
        } = read_back;
        self.begin(client.population, location, arrival);
    }

    /// Counts an answered read-back, and whether it returned an older value than the user had
    /// written.
    pub(crate) fn count_read_back(&mut self, operation: &Operation, written: Version) {
        let Operation {
            namespace,
            location,
            snapshot,
            client,
            ..
        } = *operation;
        if !client.measured {
            return;
        }
        let state = &mut self.namespaces[namespace];
        let is_stale = !state.replicas.covers(snapshot.version, written);
        state
            .tally
            .location(location)
            .sessions
            .read_backs
            .count(is_stale);
    }
}
