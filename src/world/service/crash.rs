//! Requests that are waiting or in service at a site when it goes down.

use crate::World;
use crate::service::station::Job;
use edgelag_core::base::{Failure, LocationIx};
use edgelag_core::model::cache::Snapshot;

impl World<'_> {
    /// Aborts the jobs of a site that goes down; with `caches_only`, only those of its caches.
    /// Clients that wait for an edge cache receive a failure. Requests from other locations get no
    /// answer.
    pub(crate) fn fail_jobs(&mut self, site: LocationIx, caches_only: bool) {
        let now = self.context.now();
        let of_caches = |job: Job| matches!(job, Job::Hit(_) | Job::UpperHit(..) | Job::Fill(_));
        let Some(station) = self.stations.at(site) else {
            return;
        };
        let mut aborted = station.abort_jobs(now, |job| !caches_only || of_caches(job));
        if !caches_only {
            station.link_free = now;
        }
        self.stations.waiting = self.stations.count_waiting();
        // In an order that does not depend on the execution: it decides who may still retry within
        // the budget.
        aborted.sort_by_key(|job| match *job {
            Job::Hit(op) => self.clients.ops[op].rng_stream.bits(),
            _ => 0,
        });
        for job in aborted {
            match job {
                Job::Hit(op) => {
                    let operation = self.clients.take(op);
                    self.answer(operation, Snapshot::failed(Failure::Unavailable, now));
                }
                Job::UpperHit(fetch, _) => self.time_out_fetch(fetch),
                // The cache has already forgotten the fetch; this only removes it.
                Job::Fill(fetch) => self.complete_fetch(fetch),
                Job::Coordinate(exchange) => {
                    self.exchanges[exchange].pending -= 1;
                    self.end_exchange(exchange);
                }
                Job::Member(exchange, node, message) => {
                    self.exchanges[exchange].arrives(node, message);
                    self.end_exchange(exchange);
                }
            }
        }
        self.stations.serve_next(&mut self.context, site);
    }
}
