//! Synthetic request traces for the eviction tests.

use std::collections::BTreeMap;

use rand::RngExt;

use edgelag_base::{Rng, RngStream};

/// One cache access. Keys start at 1, and `size` is in bytes.
#[derive(Clone, Copy)]
pub(super) struct Request {
    pub(super) key: u32,
    pub(super) size: u64,
}

/// A request sequence and the cache capacities to test it with.
pub(super) struct Trace {
    pub(super) name: &'static str,
    pub(super) requests: Vec<Request>,
    pub(super) limits: [u64; 5],
}

const REQUESTS: usize = 6_000;
const UNIT_SIZE_LIMITS: [u64; 5] = [20, 37, 100, 256, 999];

/// The name of the trace in which some objects are at least as large as the cache.
pub(super) const LARGE_OBJECTS: &str = "large objects";

pub(super) fn traces() -> Vec<Trace> {
    vec![
        unit_size_trace("zipf 0.6", |rng| zipf(rng, 0.6)),
        unit_size_trace("zipf 1.0", |rng| zipf(rng, 1.0)),
        unit_size_trace("zipf 1.4", |rng| zipf(rng, 1.4)),
        unit_size_trace("scans and loops", scans_and_loops),
        unit_size_trace("asked once", one_hit_wonders),
        unit_size_trace("shifting popularity", shifting_popularity),
        Trace {
            name: "sizes",
            requests: variable_size_requests(1_000),
            limits: [12_000, 20_000, 70_000, 200_000, 577_777],
        },
        Trace {
            name: LARGE_OBJECTS,
            requests: variable_size_requests(20_000),
            limits: [6_000, 20_000, 70_000, 200_000, 777_777],
        },
    ]
}

/// Builds a trace from the keys that `draw` generates, giving every object size 1.
fn unit_size_trace(name: &'static str, draw: fn(&mut Rng) -> Vec<u32>) -> Trace {
    let keys = draw(&mut rng(name));
    let requests = keys
        .into_iter()
        .map(|key| Request { key, size: 1 })
        .collect();
    Trace {
        name,
        requests,
        limits: UNIT_SIZE_LIMITS,
    }
}

fn rng(name: &str) -> Rng {
    RngStream::for_trial(2026, 0).named(name).rng()
}

/// Returns a Zipf sampler over 2,000 keys.
fn zipf_sampler(alpha: f64) -> impl Fn(&mut Rng) -> u32 {
    let mut cumulative_weights: Vec<f64> = Vec::new();
    for rank in 1..=2_000 {
        cumulative_weights
            .push(cumulative_weights.last().unwrap_or(&0.0) + f64::from(rank).powf(-alpha));
    }
    let total = cumulative_weights[cumulative_weights.len() - 1];
    move |rng| {
        let target = rng.random::<f64>() * total;
        cumulative_weights.partition_point(|&sum| sum <= target) as u32 + 1
    }
}

fn zipf(rng: &mut Rng, alpha: f64) -> Vec<u32> {
    let draw = zipf_sampler(alpha);
    (0..REQUESTS).map(|_| draw(rng)).collect()
}

/// Interleaves Zipf traffic with long one-time scans and short loops.
fn scans_and_loops(rng: &mut Rng) -> Vec<u32> {
    let draw = zipf_sampler(0.9);
    let mut requests = Vec::new();
    let mut scan_start = 10_000;
    while requests.len() < REQUESTS {
        for _ in 0..500 {
            requests.push(draw(rng));
        }
        requests.extend(scan_start..scan_start + 300);
        scan_start += 300;
        for _ in 0..4 {
            requests.extend(5_000..5_120);
        }
    }

    requests
}

/// Generates an even mix of Zipf traffic and keys that are requested only once.
fn one_hit_wonders(rng: &mut Rng) -> Vec<u32> {
    let draw = zipf_sampler(1.0);
    (0..REQUESTS as u32)
        .map(|index| {
            if rng.random() {
                draw(rng)
            } else {
                10_000 + index
            }
        })
        .collect()
}

/// Generates Zipf traffic whose hot set shifts every 1,000 requests.
fn shifting_popularity(rng: &mut Rng) -> Vec<u32> {
    let draw = zipf_sampler(1.1);
    (0..REQUESTS as u32)
        .map(|index| (draw(rng) + index / 1_000 * 137) % 3_000 + 1)
        .collect()
}

/// Generates requests for objects of varying size. Most objects are 1 to 1,000 bytes, but about 2%
/// range up to `max_size`.
fn variable_size_requests(max_size: u64) -> Vec<Request> {
    let mut rng = rng("sizes");
    let draw = zipf_sampler(0.9);
    let mut sizes: BTreeMap<u32, u64> = BTreeMap::new();
    let mut requests = Vec::new();
    for _ in 0..REQUESTS {
        let key = draw(&mut rng);
        let size = *sizes
            .entry(key)
            .or_insert_with(|| match rng.random_range(0..50) {
                0 => rng.random_range(900..=max_size),
                _ => rng.random_range(1..=1_000),
            });
        requests.push(Request { key, size });
    }

    requests
}
