//! Generates outages and faults.
//!
//! Under `Clock::Seconds`, one-off faults end before the trial does. The exception is a replica's
//! second outage, which can last until tick 735 of a 600-tick trial.

use proptest::collection::vec;
use proptest::sample::select;

use super::context::FOREVER;
use super::part::{
    SettingsStrategy, all, computed, fields, flag, instead, maybe, nothing, one_of, set,
};
use super::{Context, Feature};

const DETECTION_TIMES: &[u64] = &[0, 2, 10, 50, FOREVER];

/// Generates replica outages for `namespace`, along with its timeout and catch-up settings.
pub(super) fn outages(namespace: &str, context: &Context) -> SettingsStrategy {
    let down = all([
        set("namespaces", vec![namespace]),
        one_of([set("at", context.replica()), nothing()]),
        disk(context),
        maybe(30, set("machine_count", 1)),
    ]);
    let single_outage = all([
        set("what.replica-down", down),
        set("start", context.long()),
        set("for", context.long()),
        set("detection_time", context.short()),
    ]);
    let single_outage = set(&format!("fault.{namespace}-outage"), single_outage);

    let catch_up = all([set("rate", context.rate(&[200])), set("serves", flag())]);
    let single_outage_percent = if context.allows(Feature::Rarities) {
        70
    } else {
        10
    };

    let settings = all([
        maybe(65, set("timeout", context.ticks(&[15, 100]))),
        context.rarity(50, set("catch_up", catch_up)),
        maybe(50, set("machines", one_of([2, 3]))),
        maybe(50, set("layout", one_of(["shards", "ranges"]))),
    ]);
    all([
        instead(
            single_outage_percent,
            single_outage,
            separate_outages(namespace, context),
        ),
        set(&format!("namespace.{namespace}"), settings),
    ])
}

/// Generates one or two non-overlapping outages per replica, for up to four replicas.
fn separate_outages(namespace: &str, context: &Context) -> SettingsStrategy {
    let ticks_down = select(&[5, 45, 125, 200]);
    let ticks_up_again = select(&[0, 2, 35]);
    let machines = select(&["", "", ", machine_count = 1"]);
    let periods = vec(
        (
            ticks_down,
            ticks_up_again,
            select(DETECTION_TIMES),
            machines,
        ),
        1..=2,
    );
    let timelines = vec((50..=300_u64, periods), 1..=context.replicas.len().min(4));

    let context = context.clone();
    let namespace = namespace.to_owned();
    computed(timelines, move |timelines| {
        let mut outages = Vec::new();
        for (&replica, (mut start, periods)) in context.replicas.iter().zip(timelines) {
            for (down, up_again, detection_time, machines) in periods {
                outages.push(format!(
                    "fault.{namespace}-outage-{number} = {{ what.replica-down = {{ at = '{replica}', \
                     namespaces = ['{namespace}']{machines} }}, start = '{}', for = '{}', detection_time = '{}' }}",
                    context.time(start),
                    context.time(down),
                    context.time(detection_time),
                    number = outages.len(),
                ));
                start += down + up_again;
            }
        }

        outages.join(", ")
    })
}

fn disk(context: &Context) -> SettingsStrategy {
    let disk = one_of(["kept", "lost", "lost"]);
    context.feature(Feature::LostDisks, set("disk", disk))
}

/// Generates one to four `fault` tables.
pub(super) fn faults(context: &Context) -> SettingsStrategy {
    let fault = fault(context);
    all([
        set("fault.first", fault.clone()),
        maybe(60, set("fault.second", fault.clone())),
        maybe(50, set("fault.third", fault.clone())),
        maybe(30, set("fault.fourth", fault)),
    ])
}

fn fault(context: &Context) -> SettingsStrategy {
    let start = one_of([context.ticks(&[0, 20, 90, 150]), context.ticks_in(25..=250)]);
    let once = all([
        set("start", start),
        set("for", context.ticks(&[4, 10, 30, 60, 75, 200])),
    ]);
    let repeated = all([
        set("rate", context.rate(&[4, 8, 12])),
        set("for", context.lifetime()),
        context.rarity(20, set("each", true)),
    ]);
    let mut timing = instead(30, repeated, once);
    if context.allows(Feature::Rarities) {
        // A fault with no timing settings is always active.
        timing = instead(10, nothing(), timing);
    }

    all([
        set("what", fault_kind(context)),
        timing,
        maybe(65, set("detection_time", context.ticks(DETECTION_TIMES))),
    ])
}

fn fault_kind(context: &Context) -> SettingsStrategy {
    let location = instead(30, context.city(), context.replica());
    let link = link(context);
    let added = set("added", context.medium());
    let factor = set("factor", one_of([2, 3, 4]));
    let slowdown = one_of([added.clone(), factor.clone(), all([added, factor])]);
    let site_down = all([
        set("at", instead(25, context.some_cities(), location.clone())),
        maybe(
            50,
            set("clients", one_of(["fail", "next-nearest", "next-nearest"])),
        ),
        context.rarity(25, set("caches_only", true)),
        disk(context),
    ]);

    let store_errors = all([
        set("namespaces", vec!["kv"]),
        maybe(60, set("share", one_of([0.2, 0.7]))),
    ]);

    let mut kinds = vec![
        set("replica-down.namespaces", vec!["kv"]),
        set("store-errors", store_errors),
        set("partition.at", context.replica()),
        set("partition.at", location),
        set("link-down", link.clone()),
        set("link-down", link.clone()),
        set("link-slow", all([link.clone(), slowdown.clone()])),
        set("link-lossy", all([link, set("share", 0.3)])),
        set("site-down", site_down.clone()),
        set(
            "site-slow",
            all([set("at", context.some_cities()), slowdown]),
        ),
    ];

    if context.allows(Feature::Rarities) {
        kinds.push(set("site-down", site_down));
        kinds.push(set(
            "site-slow",
            all([
                set("at", context.replica()),
                fields("factor = 3, machine_count = 1"),
            ]),
        ));
        kinds.extend(rare_fault_kinds(context));
    }
    one_of(kinds)
}

/// Generates the endpoints and direction for a link fault.
fn link(context: &Context) -> SettingsStrategy {
    let edges = &context.edges;
    let some_edges = one_of([&edges[..1], &edges[1..3], &edges[..3]].map(<[_]>::to_vec));
    let endpoints = one_of([
        set("from", context.replica()),
        set("to", context.replica()),
        set("from", some_edges),
        all([set("from", context.replica()), set("to", context.city())]),
    ]);
    all([endpoints, maybe(50, set("one_way", true))])
}

fn rare_fault_kinds(context: &Context) -> [SettingsStrategy; 2] {
    let clock_error = one_of([
        set("ahead", context.long()),
        set("behind", context.long()),
        fields("ahead = '1s', drift_ppm = 100_000"),
    ]);
    [
        set("clock", all([set("at", context.city()), clock_error])),
        set("changes-paused.namespaces", vec!["copy"]),
    ]
}

/// Generates the start time and duration for a long fault.
fn long_period(context: &Context) -> SettingsStrategy {
    all([
        set("start", context.ticks_in(25..=300)),
        set("for", context.ticks(&[75, 200])),
    ])
}

/// Generates a `site-down` fault at a replica's location.
pub fn site_failure(context: &Context) -> SettingsStrategy {
    let fault = all([
        set("what.site-down.at", context.replica()),
        maybe(50, set("what.site-down.clients", "next-nearest")),
        long_period(context),
        maybe(50, set("detection_time", context.ticks(DETECTION_TIMES))),
    ]);
    set("fault.site", fault)
}

/// Generates temporary outages at three edges, whose clients fail over to the next-nearest
/// location. Links from those edges may also be slow, lossy, or down.
pub fn detours(context: &Context) -> SettingsStrategy {
    let edges = &context.edges[..3];
    let mut settings = vec![set("locations.edges", edges.to_vec())];

    for &edge in edges {
        let fault = all([
            set("what.site-down.at", edge),
            set("what.site-down.clients", "next-nearest"),
            maybe(50, set("what.site-down.caches_only", true)),
            long_period(context),
            set("detection_time", context.ticks(&[0, 2, 50])),
        ]);
        settings.push(maybe(100, set(&format!("fault.site-{edge}"), fault)));
    }

    let link = all([
        set("from", one_of(edges.to_vec())),
        maybe(50, set("one_way", true)),
    ]);
    let kind = one_of([
        set("link-down", link.clone()),
        set("link-down", link.clone()),
        set("link-lossy", all([link.clone(), set("share", 0.5)])),
        set(
            "link-slow",
            all([link, fields("added = '80ms', factor = 3")]),
        ),
    ]);

    let link_fault = all([set("what", kind), long_period(context)]);
    for (name, percent) in [("first", 100), ("second", 65), ("third", 35)] {
        settings.push(maybe(
            percent,
            set(&format!("fault.{name}"), link_fault.clone()),
        ));
    }
    all(settings)
}
