//! Whether an overload can outlive its cause (N. Bronson et al., Metastable failures in distributed
//! systems, HotOS 2021).
//!
//! While requests wait for longer than their clients do, servers work in vain and get retries or
//! hedges. If that load exceeds the capacity, the queue never drains. Each pass through a sample
//! would prolong such a storm by only a few seconds, which its noise hides. So this is decided from
//! the rates.

use edgelag_base::Span;
use edgelag_model::case::{Case, Population};
use edgelag_model::hedge_delay::HedgeAfter;

use crate::full_load::queue::{Interval, Queue, QueueLimit};
use crate::trial::congestion::Course;

/// A wait of this many service times is beyond any quantile after which reads are hedged.
const UNUSUAL_WAIT: f64 = 10.0;

/// How the load reacts to long waits.
struct Impatience {
    /// Longer waits raise the load.
    limit: Span,
    /// How many requests each can become.
    factor: f64,
    /// The requests per second that caches no longer keep away.
    unfiltered: f64,
}

/// Whether a queue is shown to recover from long waits, although they could have kept it
/// overloaded.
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

    let service = queue.means.iter().copied().fold(0.0, f64::max);
    let unusual_wait = Span::from_nanos_f64(UNUSUAL_WAIT * service * 1e9);
    for impatience in impatiences(case, unusual_wait) {
        for recovers in course.recoveries_from(impatience.limit) {
            let position = intervals.partition_point(|it| it.time.end <= recovers);
            let usual = intervals.get(position).map_or(0.0, |it| queue.offered(it));

            let load = impatience.factor * usual.max(impatience.unfiltered * service);
            if load > f64::from(queue.servers) {
                return true;
            }
        }
    }
    false
}

fn impatiences(case: &Case, unusual_wait: Span) -> Vec<Impatience> {
    let delay_of = |hedge| match hedge {
        HedgeAfter::Time(delay) => delay,
        HedgeAfter::Quantile(_) => unusual_wait,
    };

    let mut all = Vec::new();
    for clients in &case.populations {
        let namespace = &case.namespaces[clients.namespace];
        let mut limits = Vec::new();
        let mut factor = attempts_of(case, clients);
        if factor > 1.0 {
            limits.extend(clients.timeout.into_iter().chain(namespace.timeout));
        }
        if let Some(hedge) = clients.hedge {
            limits.push(delay_of(hedge.after));
            factor *= 2.0;
        }
        if let Some(after) = namespace.policy.hedge() {
            limits.push(delay_of(after));
            factor *= 2.0;
        }
        all.extend(limits.into_iter().min().map(|limit| Impatience {
            limit,
            factor,
            unfiltered: 0.0,
        }));

        // A fetch that times out fills no cache, so the reads that would have hit fetch, too.
        if let Some(limit) = namespace.timeout
            && namespace.has_caches()
        {
            let readers = case.clients(clients.namespace);
            all.push(Impatience {
                limit,
                factor,
                unfiltered: readers.map(Population::operations_per_second).sum(),
            });
        }
    }
    all
}

/// The greatest number of attempts of one operation.
fn attempts_of(case: &Case, clients: &Population) -> f64 {
    let of_step = case.step_of(clients).and_then(|step| step.retries);
    let all = clients.retries.iter().chain(&of_step);
    all.map(|it| 1.0 + f64::from(it.retries)).product()
}
