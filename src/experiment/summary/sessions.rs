//! Metrics of session guarantees and of read-backs.

use super::{LATENCIES, SummaryTable, per_trial};
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::{GuaranteeTally, LocationTally, NamespaceTally, SessionTally};
use edgelag_core::truth::Guarantee;

impl SummaryTable<'_> {
    /// Adds the share of stale read-backs, and the shares of reads and writes of sessions that
    /// violated each guarantee.
    pub(super) fn sessions(&mut self, tallies: &[&LocationTally]) {
        let read_backs = per_trial(tallies, |it| {
            (it.sessions.read_backs.hits, it.sessions.read_backs.of)
        });
        self.share(OpKind::Read.name(), "stale_read_backs", &read_backs);
        let mut add =
            |op: OpKind, guarantee: Guarantee, of: &dyn Fn(&SessionTally) -> GuaranteeTally| {
                let (counts, at) = (
                    per_trial(tallies, |tally| of(&tally.sessions)),
                    guarantee as usize,
                );
                let violated = per_trial(&counts, |counts| (counts.broken[at], counts.judged[at]));
                self.share(op.name(), metric_name(guarantee), &violated);
            };
        for guarantee in Guarantee::ALL {
            add(OpKind::Read, guarantee, &|sessions| sessions.reads);
        }
        for guarantee in [Guarantee::MonotonicWrites, Guarantee::WritesFollowReads] {
            add(OpKind::Write, guarantee, &|sessions| sessions.writes);
        }
    }

    /// Adds how long users miss their own writes, and how far reads go back in time.
    pub(super) fn session_times(&mut self, tallies: &[&NamespaceTally]) {
        let lags = per_trial(tallies, |tally| &tally.session_times.read_back_lag);
        let steps = per_trial(tallies, |tally| &tally.session_times.step_back);
        self.durations(OpKind::Read, "read_back_lag", &lags, &LATENCIES[..4]);
        self.durations(OpKind::Read, "step_back", &steps, &LATENCIES[..4]);
    }
}

fn metric_name(guarantee: Guarantee) -> &'static str {
    match guarantee {
        Guarantee::ReadYourWrites => "ryw_violations",
        Guarantee::MonotonicReads => "monotonic_reads_violations",
        Guarantee::MonotonicWrites => "monotonic_writes_violations",
        Guarantee::WritesFollowReads => "writes_follow_reads_violations",
    }
}
