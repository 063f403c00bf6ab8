//! The requests that wait for a fetch. They share its result if the cache can serve it. If not, as
//! with a TTL of zero, each of them needs a fetch of its own. A cache that coalesces requests sends
//! these fetches one after another.

use std::collections::VecDeque;

use edgelag_base::Span;

use crate::cache::Tiers;
use crate::cache::fetch::{FetchAnswer, FetchCause};
use crate::event::{Event, FetchId, NO_WAITER, OpId};
use crate::oracle::AnswerSource;
use crate::requests::Fetch;
use crate::{World, priority};

impl Tiers {
    /// Takes the requests that need fetches of their own after this one, in order of arrival.
    pub(super) fn take_queue(&mut self, fetch: FetchId) -> VecDeque<u32> {
        // Nearly always so; this saves the hash.
        if self.queues.is_empty() {
            return VecDeque::new();
        }
        self.queues.remove(&fetch).unwrap_or_default()
    }
}

impl World<'_> {
    /// Answers the requests that wait for a fetch.
    pub(super) fn answer_waiters(&mut self, id: FetchId, fetch: &Fetch, answer: FetchAnswer) {
        self.notify_observers(|observers, world| observers.fetched(world, id, fetch));

        let queue = self.tiers.take_queue(id);
        self.answer_linked(fetch, fetch.waiting, answer);
        for waiting in queue {
            self.answer_linked(fetch, waiting, answer);
        }
    }

    /// Whether operations wait for a fetch, rather than fetches of another tier.
    pub(super) fn serves_clients(&self, fetch: &Fetch) -> bool {
        fetch.tier == self.namespaces[fetch.namespace].spec.first_tier()
    }

    /// Answers the requests of a linked list.
    fn answer_linked(&mut self, fetch: &Fetch, mut waiting: u32, answer: FetchAnswer) {
        while waiting != NO_WAITER {
            if self.serves_clients(fetch) {
                let mut operation = self.clients.take(OpId(waiting));
                waiting = operation.next;
                if answer == FetchAnswer::Expired {
                    operation.source = AnswerSource::StaleIfError;
                }
                self.answer(operation, fetch.snapshot);
            } else {
                let front = FetchId::from(waiting as usize);
                waiting = self.tiers.fetches[front].next;
                self.note_cap(front, fetch.cache_id());
                self.answer_fetch(front, fetch.snapshot);
            }
        }
    }

    /// Answers only the request that began a fetch, because others cannot share the result. The
    /// next one begins its own fetch.
    pub(super) fn answer_first(&mut self, id: FetchId, fetch: &Fetch) {
        self.notify_observers(|observers, world| observers.fetched(world, id, fetch));

        // The request that began the fetch is the last of the linked list.
        let mut joined = self.unlink_waiters(fetch);
        let first = joined.pop();
        let mut queue = self.tiers.take_queue(id);
        queue.extend(joined.into_iter().rev());

        if let Some(waiting) = queue.pop_front() {
            let next = self.begin_next_fetch(fetch, waiting);
            if !queue.is_empty() {
                self.tiers.queues.insert(next, queue);
            }
            self.context
                .after(Span::ZERO, priority::READ_REQUEST, Event::FetchBegins(next));
        }
        if let Some(first) = first {
            self.answer_linked(fetch, first, FetchAnswer::Fetched);
        }
    }

    /// Takes the linked list of a fetch apart. Returns its requests, the latest first.
    fn unlink_waiters(&mut self, fetch: &Fetch) -> Vec<u32> {
        let mut waiters = Vec::new();
        let mut waiting = fetch.waiting;
        while waiting != NO_WAITER {
            waiters.push(waiting);
            let next = if self.serves_clients(fetch) {
                &mut self.clients.ops[OpId(waiting)].next
            } else {
                &mut self.tiers.fetches[FetchId::from(waiting as usize)].next
            };
            waiting = std::mem::replace(next, NO_WAITER);
        }
        waiters
    }

    /// Registers the next fetch of a key for a request that has waited for the previous one.
    fn begin_next_fetch(&mut self, previous: &Fetch, waiting: u32) -> FetchId {
        let cause = FetchCause::Miss {
            waiting,
            is_joinable: true,
        };
        if !self.serves_clients(previous) {
            let front = FetchId::from(waiting as usize);
            return self.begin_fetch_for(front, previous.cache_id(), cause);
        }

        let operation = &mut self.clients.ops[OpId(waiting)];
        operation.source = AnswerSource::Fetched;
        let operation = *operation;
        self.begin_first_fetch(&operation, cause)
    }
}
