//! Generates random network settings: round-trip times (RTTs), jitter, and per-leg delays.

use super::context::{CITIES, uniform_up_to};
use super::part::{SettingsStrategy, all, array, fields, instead, maybe, nothing, one_of, set};
use super::{Clock, Context, Feature};

pub(super) const RTT_FILE: &str = "rtt.csv";

const LEGS: [&str; 6] = [
    "request",
    "response",
    "read_request",
    "read_response",
    "write_request",
    "write_ack",
];

pub(super) fn network(context: &Context) -> SettingsStrategy {
    let link = all([
        set("from", context.city()),
        set("to", context.some_cities()),
        set("legs", slow_leg(context, &LEGS[..4])),
    ]);
    all([
        set("rtt", round_trip(context)),
        jitter(context),
        set("legs", legs(context)),
        context.rarity(10, set("link", array([link]))),
    ])
}

fn round_trip(context: &Context) -> SettingsStrategy {
    let constant = match context.clock {
        Clock::Seconds => context.ticks(&[0, 1, 4, 10]),
        Clock::Coarse => context.ticks(&[0, 2, 4, 10, 40]),
    };
    let mut kinds = vec![set("constant", constant); 4];

    let has_rarities = context.allows(Feature::Rarities);
    // Use geographic RTTs only if the time scale is realistic. With nanosecond ticks, a timer would
    // fire millions of times per round trip.
    let has_real_delays = context.has_random_delays && context.fits_geography();
    if has_real_delays {
        kinds.push(set("geo.profile", one_of(["backbone", "public-internet"])));
    }
    if has_rarities {
        kinds.push(set("between", all_pairs(context)));
    }
    if has_rarities && has_real_delays {
        kinds.push(set("matrix", RTT_FILE));
    }
    one_of(kinds)
}

/// Generates an independent RTT for every city pair.
fn all_pairs(context: &Context) -> SettingsStrategy {
    let delay = context.delay();
    let mut pairs = Vec::new();
    for (position, from) in context.cities.iter().enumerate() {
        for to in &context.cities[position + 1..] {
            pairs.push(set(&format!("{from}.{to}"), delay.clone()));
        }
    }
    all(pairs)
}

/// Returns a CSV RTT matrix covering all cities. Values range from 2 ms to 60 ms, with many ties.
pub(super) fn rtt_file() -> String {
    let mut millis = [20, 40, 40, 2, 20, 30, 20, 10, 40, 60].iter().cycle();
    let mut file = "from,to,rtt_ms\n".to_owned();
    for (position, from) in CITIES.iter().enumerate() {
        for (to, rtt) in CITIES[position + 1..].iter().zip(&mut millis) {
            file += &format!("{from},{to},{rtt}\n");
        }
    }
    file
}

fn jitter(context: &Context) -> SettingsStrategy {
    if !context.has_random_delays {
        return nothing();
    }
    let jitter = one_of([
        context.delay(),
        set("exponential.mean", context.time(10)),
        uniform_up_to(context.ticks(&[1, 3, 50, 100])),
    ]);
    maybe(45, set("jitter", jitter))
}

fn legs(context: &Context) -> SettingsStrategy {
    let mut kinds = vec![slow_leg(context, &LEGS)];
    if context.clock == Clock::Seconds {
        // Make writes much slower than reads to provoke stale reads.
        kinds.push(all([
            set("write_request.exponential.mean", context.ticks(&[15, 25])),
            set("read_request.exponential.mean", context.time(1)),
        ]));
    }

    let heavy_tail = fields("write_request.pareto = { min = '1ms', shape = 0.5 }");
    instead(
        context.percent(Feature::HeavyTails),
        heavy_tail,
        maybe(33, one_of(kinds)),
    )
}

fn slow_leg(context: &Context, legs: &[&str]) -> SettingsStrategy {
    let delay = instead(15, context.time(60).into(), context.delay());
    one_of(legs.iter().map(|leg| set(leg, delay.clone())))
}
