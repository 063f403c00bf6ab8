//! Whether an overload can outlive its cause (N. Bronson et al., Metastable failures in distributed
//! systems, HotOS 2021).
//!
//! While requests wait for longer than their timeout, servers work in vain and clients ask again.
//! If that load exceeds the capacity, the queue never drains. Each pass through a sample would
//! prolong such a storm by only a few seconds, which its noise hides. So this is decided from the
//! rates.

use crate::full_load::queue::{Interval, Queue, QueueLimit};
use crate::trial::congestion::Course;
use edgelag_core::base::Span;
use edgelag_core::case::Case;

/// How the load reacts to long waits.
struct Impatience {
    /// Longer waits raise the load.
    timeout: Span,
    /// By at most this factor.
    factor: f64,
}

/// Whether a queue is shown to recover from timeouts, although they could have kept it overloaded.
pub(super) fn may_never_recover(
    case: &Case,
    queue: &Queue,
    intervals: &[Interval],
    course: &Course,
) -> bool {
    // A quota delays nothing.
    if matches!(queue.limit, QueueLimit::Wait(_)) {
        return false;
    }

    for Impatience { timeout, factor } in impatiences(case) {
        for recovers in course.recoveries_from(timeout) {
            let position = intervals.partition_point(|it| it.time.end <= recovers);
            let load = intervals.get(position).map_or(0.0, |it| queue.offered(it));
            if load > f64::from(queue.servers) / factor {
                return true;
            }
        }
    }
    false
}

fn impatiences(case: &Case) -> Vec<Impatience> {
    let mut all = Vec::new();
    for clients in &case.populations {
        let of_namespace = case.namespaces[clients.namespace].timeout;
        let timeout = clients.timeout.into_iter().chain(of_namespace).min();
        let of_step = case.step_of(clients).and_then(|step| step.retries);

        let mut factor = 1.0;
        for retries in clients.retries.iter().chain(&of_step) {
            factor *= 1.0 + f64::from(retries.retries);
        }
        if let Some(timeout) = timeout.filter(|_| factor > 1.0) {
            all.push(Impatience { timeout, factor });
        }
    }

    // A fetch that times out fills no cache, so the reads that would have hit fetch, too.
    for namespace in case.namespaces.iter().filter(|it| it.has_caches()) {
        all.extend(namespace.timeout.map(|timeout| Impatience {
            timeout,
            factor: f64::INFINITY,
        }));
    }
    all
}
