//! Synthetic traces of requests.

use std::collections::BTreeMap;

use rand::RngExt;

use edgelag_base::{Rng, RngStream};

/// A request for an object. Keys are numbered from 1, and sizes are in bytes.
#[derive(Clone, Copy)]
pub(super) struct Request {
    pub(super) key: u32,
    pub(super) size: u64,
}

/// Requests for objects with sizes, and the cache limits to test.
pub(super) struct Trace {
    pub(super) name: &'static str,
    pub(super) requests: Vec<Request>,
    pub(super) limits: [u64; 5],
}

const REQUESTS: usize = 6_000;
const UNIT_SIZE_LIMITS: [u64; 5] = [20, 37, 100, 256, 999];

/// The trace with some objects as large as a cache, or larger.
pub(super) const LARGE_OBJECTS: &str = "large objects";

/// All traces.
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

/// A trace whose objects all have the size 1.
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

/// Draws from 2,000 objects with Zipf popularity.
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

/// Popular objects, interrupted by one long scan or by a repeated short one.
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

/// Half of the requests are for objects that are requested only once.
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

/// The popular objects change every thousand requests.
fn shifting_popularity(rng: &mut Rng) -> Vec<u32> {
    let draw = zipf_sampler(1.1);
    (0..REQUESTS as u32)
        .map(|index| (draw(rng) + index / 1_000 * 137) % 3_000 + 1)
        .collect()
}

/// Objects of 1 to 1,000 bytes, and a few of up to `most` bytes.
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
