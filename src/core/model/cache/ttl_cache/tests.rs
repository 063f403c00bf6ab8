//! Results and expiry of cache lookups, computed by hand.

use super::*;
use crate::base::Version;

const KEY: KeyId = KeyId(3);

fn at(secs: u64) -> Time {
    Time::ZERO + Span::from_nanos(secs * 1_000_000_000)
}

fn rules(text: &str) -> TierSpec {
    toml::from_str(text).unwrap()
}

fn read_at(secs: u64, absent: bool) -> Snapshot {
    Snapshot::of_replica(Version::new(1, absent), at(secs))
}

/// An entry is used while fill ≤ t < fill + TTL.
#[test]
fn an_entry_is_fresh_from_its_fill_until_its_ttl_has_passed() {
    let rules = rules("ttl = '10s'");
    let mut cache: Cache<u32> = Cache::default();
    cache.store(KEY, read_at(95, false), at(100), &rules);
    assert_eq!(
        cache.look_up(KEY, at(100), &rules),
        Lookup::Hit(read_at(95, false))
    );
    assert_eq!(
        cache.look_up(KEY, at(109), &rules),
        Lookup::Hit(read_at(95, false))
    );
    assert_eq!(cache.look_up(KEY, at(110), &rules), Lookup::Miss);
}

/// A fetch that read the replica at 90 s ends at 100 s, while a write passed at 95 s. The write is
/// a value, a delete that is not cached, or a value that has expired by then.
#[test]
fn a_fetch_does_not_undo_a_later_write() {
    for (text, absent, expected) in [
        ("ttl = '10s'", false, Lookup::Hit(read_at(95, false))),
        ("ttl = '10s'\nnegative = false", true, Lookup::Miss),
        ("ttl = '2s'", false, Lookup::Miss),
    ] {
        let rules = rules(text);
        let mut cache: Cache<u32> = Cache::default();
        cache.begin_fetch(KEY, Some(1));
        cache.write_through(KEY, read_at(95, absent), at(95), &rules);
        cache.end_fetch(KEY, 1, read_at(90, false), at(100), &rules);
        assert_eq!(cache.look_up(KEY, at(100), &rules), expected, "{text}");
    }
}

#[test]
fn without_writes_the_last_fill_wins() {
    let rules = rules("ttl = '10s'");
    let mut cache: Cache<u32> = Cache::default();
    cache.begin_fetch(KEY, None);
    cache.begin_fetch(KEY, None);
    cache.end_fetch(KEY, 2, read_at(95, false), at(99), &rules);
    assert!(cache.is_fetching(KEY));
    cache.end_fetch(KEY, 1, read_at(90, false), at(100), &rules);
    assert_eq!(
        cache.look_up(KEY, at(100), &rules),
        Lookup::Hit(read_at(90, false))
    );
    assert!(!cache.is_fetching(KEY));
}

/// `max-age=0, stale-while-revalidate=5`: never fresh, but still served.
#[test]
fn an_entry_without_ttl_is_served_while_it_is_revalidated() {
    let rules = rules("ttl = '0s'\nstale_while_revalidate = '5s'");
    let mut cache: Cache<u32> = Cache::default();
    cache.store(KEY, read_at(0, false), at(0), &rules);
    assert_eq!(
        cache.look_up(KEY, at(4), &rules),
        Lookup::Revalidate(read_at(0, false))
    );
    assert_eq!(cache.look_up(KEY, at(5), &rules), Lookup::Miss);
}

/// `max-age=0, stale-if-error=5` (RFC 5861, section 4): served only if the origin fails. A "not
/// found" result that must not be cached is not kept for this purpose either.
#[test]
fn an_entry_without_ttl_is_served_if_the_fetch_fails() {
    for (text, absent, is_kept) in [
        ("ttl = '0s'\nstale_if_error = '5s'", false, true),
        (
            "ttl = '9s'\nnegative_ttl = '0s'\nstale_if_error = '5s'",
            true,
            true,
        ),
        (
            "ttl = '0s'\nnegative = false\nstale_if_error = '5s'",
            true,
            false,
        ),
    ] {
        let rules = rules(text);
        let mut cache: Cache<u32> = Cache::default();
        let snapshot = read_at(0, absent);
        cache.store(KEY, snapshot, at(0), &rules);
        assert_eq!(cache.look_up(KEY, at(0), &rules), Lookup::Miss);
        assert_eq!(
            cache.stale_if_error(KEY, at(4), &rules),
            is_kept.then_some(snapshot),
            "{text}"
        );
        assert_eq!(cache.stale_if_error(KEY, at(5), &rules), None);
    }
}

#[test]
fn not_found_results_have_their_own_ttl_or_are_not_cached() {
    let mut cache: Cache<u32> = Cache::default();
    let short = rules("ttl = '10s'\nnegative_ttl = '2s'");
    cache.store(KEY, read_at(0, true), at(0), &short);
    assert_eq!(
        cache.look_up(KEY, at(1), &short),
        Lookup::Hit(read_at(0, true))
    );
    assert_eq!(cache.look_up(KEY, at(2), &short), Lookup::Miss);
    let never = rules("ttl = '10s'\nnegative = false");
    cache.store(KEY, read_at(0, false), at(0), &never);
    cache.store(KEY, read_at(1, true), at(1), &never);
    assert_eq!(cache.look_up(KEY, at(1), &never), Lookup::Miss);
}
