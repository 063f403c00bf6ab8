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
const OBJECTS: [u64; 5] = [20, 37, 100, 256, 999];

/// The trace with some objects as large as a cache, or larger.
pub(super) const LARGE: &str = "large objects";

/// All traces.
pub(super) fn traces() -> Vec<Trace> {
    vec![
        drawn("zipf 0.6", |rng| zipf(rng, 0.6)),
        drawn("zipf 1.0", |rng| zipf(rng, 1.0)),
        drawn("zipf 1.4", |rng| zipf(rng, 1.4)),
        drawn("scans and loops", scans_and_loops),
        drawn("asked once", asked_once),
        drawn("shifting popularity", shifting),
        Trace {
            name: "sizes",
            requests: of_sizes(1_000),
            limits: [12_000, 20_000, 70_000, 200_000, 577_777],
        },
        Trace {
            name: LARGE,
            requests: of_sizes(20_000),
            limits: [6_000, 20_000, 70_000, 200_000, 777_777],
        },
    ]
}

/// A trace whose objects all have the size 1.
fn drawn(name: &'static str, draw: fn(&mut Rng) -> Vec<u32>) -> Trace {
    let keys = draw(&mut rng(name));
    let requests = keys
        .into_iter()
        .map(|key| Request { key, size: 1 })
        .collect();
    Trace {
        name,
        requests,
        limits: OBJECTS,
    }
}

fn rng(name: &str) -> Rng {
    RngStream::for_trial(2026, 0).named(name).rng()
}

/// Draws from 2,000 objects with Zipf popularity.
fn zipf_draw(alpha: f64) -> impl Fn(&mut Rng) -> u32 {
    let mut sums: Vec<f64> = Vec::new();
    for rank in 1..=2_000 {
        sums.push(sums.last().unwrap_or(&0.0) + f64::from(rank).powf(-alpha));
    }
    let all = sums[sums.len() - 1];
    move |rng| {
        let drawn = rng.random::<f64>() * all;
        sums.partition_point(|&sum| sum <= drawn) as u32 + 1
    }
}

fn zipf(rng: &mut Rng, alpha: f64) -> Vec<u32> {
    let draw = zipf_draw(alpha);
    (0..REQUESTS).map(|_| draw(rng)).collect()
}

/// Popular objects, interrupted by one long scan or by a repeated short one.
fn scans_and_loops(rng: &mut Rng) -> Vec<u32> {
    let draw = zipf_draw(0.9);
    let mut requests = Vec::new();
    let mut fresh = 10_000;
    while requests.len() < REQUESTS {
        for _ in 0..500 {
            requests.push(draw(rng));
        }
        requests.extend(fresh..fresh + 300);
        fresh += 300;
        for _ in 0..4 {
            requests.extend(5_000..5_120);
        }
    }

    requests
}

/// Half of the requests are for objects that are requested only once.
fn asked_once(rng: &mut Rng) -> Vec<u32> {
    let draw = zipf_draw(1.0);
    (0..REQUESTS as u32)
        .map(|at| if rng.random() { draw(rng) } else { 10_000 + at })
        .collect()
}

/// The popular objects change every thousand requests.
fn shifting(rng: &mut Rng) -> Vec<u32> {
    let draw = zipf_draw(1.1);
    (0..REQUESTS as u32)
        .map(|at| (draw(rng) + at / 1_000 * 137) % 3_000 + 1)
        .collect()
}

/// Objects of 1 to 1,000 bytes, and a few of up to `most` bytes.
fn of_sizes(most: u64) -> Vec<Request> {
    let mut rng = rng("sizes");
    let draw = zipf_draw(0.9);
    let mut sizes: BTreeMap<u32, u64> = BTreeMap::new();
    let mut requests = Vec::new();
    for _ in 0..REQUESTS {
        let key = draw(&mut rng);
        let size = *sizes
            .entry(key)
            .or_insert_with(|| match rng.random_range(0..50) {
                0 => rng.random_range(900..=most),
                _ => rng.random_range(1..=1_000),
            });
        requests.push(Request { key, size });
    }

    requests
}
