//! Generates client groups and the trace files they replay.

use proptest::collection::vec;
use proptest::option;
use proptest::sample::select;
use proptest::strategy::{BoxedStrategy, Just, Strategy};

use super::part::{
    SettingsStrategy, all, array, fields, flag, instead, maybe, one_of, set, values,
};
use super::settings::Settings;
use super::{Clock, Context, Feature, Scenarios, namespace, policy};

pub(super) const TRACE_FILE: &str = "trace.csv";

/// Generates the client groups for `namespace`. The first group is named after the namespace,
/// except in `kv`, where it is named `users`.
pub(super) fn clients(
    namespace: &str,
    scenarios: &Scenarios,
    context: &Context,
) -> SettingsStrategy {
    let client_group = all([
        set("namespace", namespace),
        client_group(scenarios, context),
    ]);
    let first = if namespace == "kv" {
        "users"
    } else {
        namespace
    };
    let extra_groups = all([
        set(&format!("{namespace}-second"), client_group.clone()),
        maybe(50, set(&format!("{namespace}-third"), client_group.clone())),
    ]);
    let steps = array([all([set("read", namespace), set("keys", 2)])]);
    let bulk = set(
        &format!("{namespace}-bulk"),
        with_steps(steps, scenarios, context),
    );
    let read_back = all([
        set("read", namespace),
        maybe(60, set("at", context.city())),
        set("after", context.delay()),
    ]);
    let steps = array([set("write", namespace), read_back]);
    let editors = set(
        &format!("{namespace}-editors"),
        with_steps(steps, scenarios, context).overridden_by(set("sessions.users", one_of([4, 20]))),
    );
    set(
        "client",
        all([
            set(first, client_group),
            context.feature(Feature::MoreClients, extra_groups),
            context.feature(Feature::MultiKeyReads, bulk),
            context.feature(Feature::ReadBacks, editors),
        ]),
    )
}

fn client_group(scenarios: &Scenarios, context: &Context) -> SettingsStrategy {
    let mut traffic = all([arrivals(scenarios, context), operations(scenarios, context)]);
    if context.allows(Feature::Rarities) {
        traffic = instead(12, total_rates(context), traffic);
    }
    let synthetic_traffic = all([traffic, context.rarity(15, popularity_override(context))]);

    all([
        set("at", locations(context)),
        instead(
            context.percent(Feature::Traces),
            trace(context),
            synthetic_traffic,
        ),
    ])
    .overridden_by(behavior(context))
    .map(without_closed_sessions)
}

/// Closed-loop clients can't have sessions, and rejecting the whole scenario for that is wasteful.
fn without_closed_sessions(client: Settings) -> Settings {
    if client.has("arrivals.closed") {
        return client.without("sessions").without("primary_after_write");
    }
    client
}

/// Generates a client group that runs `steps` as a flow.
pub(super) fn with_steps(
    steps: SettingsStrategy,
    scenarios: &Scenarios,
    context: &Context,
) -> SettingsStrategy {
    all([
        set("at", locations(context)),
        arrivals(scenarios, context).without("flash"),
        set("steps", steps),
        context.feature(
            Feature::PrimaryAfterWrite,
            maybe(30, set("primary_after_write", context.medium())),
        ),
        context.rarity(15, popularity_override(context)),
    ])
    .overridden_by(behavior(context))
}

fn locations(context: &Context) -> SettingsStrategy {
    match context.clock {
        Clock::Seconds => "edges".into(),
        Clock::Coarse => instead(33, context.some_cities(), "edges".into()),
    }
}

/// Generates client settings that are independent of the operation mix, such as sessions, timeouts,
/// and retries.
fn behavior(context: &Context) -> SettingsStrategy {
    let access = match context.clock {
        Clock::Seconds => fields("exponential.mean = '10ms'"),
        Clock::Coarse => instead(30, context.long(), context.delay()),
    };
    let timeout = context.ticks(&[4, 7, 10, 20, 50, 200]);
    let hedge = set("after", policy::hedge_delay(context));

    all([
        maybe(45, set("access", access)),
        context.rarity(20, set("expires", context.lifetime())),
        context.feature(Feature::Sessions, sessions(context)),
        context.feature(Feature::ClientTimeouts, set("timeout", timeout)),
        context.feature(Feature::HedgedRequests, set("hedge", hedge)),
        context.feature(Feature::Retries, set("retries", retries(context))),
    ])
}

fn arrivals(scenarios: &Scenarios, context: &Context) -> SettingsStrategy {
    if context.clock == Clock::Seconds {
        let rate = scenarios.rates.clone().prop_map(|rate| format!("{rate}/s"));
        return all([set("arrivals.poisson", values(rate)), per_location()]);
    }

    let every = set("arrivals.every", context.ticks(&[20, 10, 10, 5, 4, 2, 1]));
    let bursts = all([
        set(
            "at",
            (0..6)
                .flat_map(|round| [10, 50].map(|start| context.time(100 * round + start)))
                .collect::<Vec<_>>(),
        ),
        set("for", context.time(15)),
        set("rate", context.rate(&[200, 500, 1_000])),
    ]);
    let open = all([
        one_of([
            every.clone(),
            every,
            poisson(context),
            poisson(context),
            set("arrivals.bursts", bursts),
        ]),
        maybe(20, set("flash.crowd", flash_crowd(context))),
    ]);

    let closed = all([set("clients", 2), set("think", context.medium())]);
    let arrivals = instead(
        context.percent(Feature::ClosedLoops),
        set("arrivals.closed", closed),
        open,
    );

    all([arrivals, per_location()])
}

/// Sets `per_location`. The setting is marked optional because the loader rejects it if the
/// locations have weights.
fn per_location() -> SettingsStrategy {
    maybe(100, set("per_location", true))
}

fn total_rates(context: &Context) -> SettingsStrategy {
    let rare = context.rate(&[50, 100]);
    all([
        set("reads", context.rate(&[200, 500, 1_000])),
        maybe(80, set("writes", context.rate(&[50, 200]))),
        maybe(30, set("deletes", rare.clone())),
        context.rarity(
            30,
            all([
                set("write_on_miss", context.lifetime()),
                set("expires", context.lifetime()),
            ]),
        ),
        context.feature(Feature::Updates, set("updates", rare)),
    ])
}

/// Generates a traffic peak across all clients. The peak may run past the end of the trial.
pub(super) fn peak(context: &Context) -> SettingsStrategy {
    all([
        set("start", context.ticks(&[0, 10, 20, 60, 90])),
        set("for", context.ticks(&[10, 40, 100])),
        set("ramp", context.ticks(&[0, 2, 5])),
        set("factor", one_of([1.0, 1.5, 3.0])),
    ])
}

fn poisson(context: &Context) -> SettingsStrategy {
    let rate = context.rate(&[50, 100, 200, 500]);
    let day = one_of([
        fields("sine = { peak = '11h', night = 0.2 }"),
        fields(
            "hourly.weights = \
             [8, 7, 6, 5, 4, 3, 2, 1, 2, 3, 4, 5, 6, 7, 8, 1, 2, 3, 4, 5, 6, 7, 8, 9]",
        ),
    ]);
    // Only the first edge is guaranteed to be in the scenario.
    let weights = all([set("edges", 4), set(context.edges[0], one_of([1, 3]))]);

    all([
        set("arrivals.poisson", rate),
        maybe(25, set("day", day)),
        context.rarity(20, set("at", weights)),
    ])
}

/// Generates a burst of extra reads on a single key.
fn flash_crowd(context: &Context) -> SettingsStrategy {
    all([
        set("key", 0),
        set("start", context.ticks(&[0, 10, 20, 60])),
        set("for", context.long()),
        set("ramp", context.ticks(&[0, 2, 5, 20])),
        one_of([set("extra", context.rate(&[400])), set("factor", 3)]),
    ])
}

fn operations(scenarios: &Scenarios, context: &Context) -> SettingsStrategy {
    let usual = set("mix", one_of(scenarios.mixes.iter().map(|mix| fields(mix))));
    let updates = all([
        fields("mix = { read = 0.5, update = 0.3, write = 0.2 }"),
        maybe(40, set("think", context.delay())),
    ]);

    instead(
        context.percent(Feature::Updates),
        maybe(100, updates),
        usual,
    )
}

/// Generates a client-level override for the namespace's key popularity.
fn popularity_override(context: &Context) -> SettingsStrategy {
    let keys = all([
        set("popularity", namespace::popularity(context)),
        one_of([set("shuffled", true), set("at_home", 0.7)]),
    ]);
    one_of([set("keys", keys.clone()), set("write_keys", keys)])
}

fn sessions(context: &Context) -> SettingsStrategy {
    let routing = all([
        set("route_change", one_of([0.3, 0.3, 0.3, 0.01, 1.0])),
        maybe(50, set("sticky", flag())),
    ]);

    all([
        set("sessions.users", one_of([1, 2, 3, 5, 20])),
        per_location(),
        maybe(75, set("sessions", routing)),
        context.feature(
            Feature::PrimaryAfterWrite,
            set("primary_after_write", context.medium()),
        ),
    ])
}

/// Generates a namespace's session token settings.
pub(super) fn token(context: &Context) -> SettingsStrategy {
    all([
        set("when_behind", one_of(["wait", "other-replica", "primary"])),
        maybe(50, set("timeout", context.medium())),
        maybe(25, set("covers", one_of(["key"]))),
    ])
}

/// Generates a retry policy for requests or compare-and-set attempts.
pub(super) fn retries(context: &Context) -> SettingsStrategy {
    let growth = one_of(["constant", "linear", "exponential"]);
    all([
        set("retries", one_of([1, 2, 3, 4])),
        set("backoff", context.ticks(&[0, 1, 2, 5, 7, 10])),
        maybe(50, set("jitter", flag())),
        maybe(50, set("growth", growth)),
        maybe(30, set("longest", context.time(10))),
        maybe(40, set("budget", one_of([0.1, 0.2]))),
    ])
}

fn trace(context: &Context) -> SettingsStrategy {
    let settings = all([
        set("file", TRACE_FILE),
        set("unit", context.unit()),
        maybe(33, set("start", "20")),
        maybe(25, set("resolution", context.time(5))),
    ]);
    set("trace", settings)
}

/// A trace column and its possible values.
#[derive(Clone, Debug)]
struct Column {
    name: &'static str,
    values: Vec<&'static str>,
}

fn column(name: &'static str, values: &[&'static str]) -> Column {
    Column {
        name,
        values: values.to_vec(),
    }
}

/// Generates a CSV trace with many tied timestamps and a random subset of the optional columns.
pub(super) fn trace_file(context: &Context) -> BoxedStrategy<String> {
    if !context.allows(Feature::Traces) {
        return Just(String::new()).boxed();
    }

    let keys = select(vec![column("key", &["k"]), column("key", &["k", "l"])]);
    let operations = select(vec![
        column("operation", &["read", "read", "read", "write"]),
        column("operation", &["read", "read", "write", "delete"]),
        column("operation", &["read", "update"]),
    ]);
    let optional = [
        column("location", &context.edges[..2]),
        column("size", &["100", "5000"]),
        column("ttl", &["", "0.004", "0.3"]),
        column("expires", &["", "0.02"]),
    ]
    .map(|column| option::weighted(0.25, Just(column)));

    // Each row is a gap since the previous row, plus a mixed-radix number whose digits select the
    // cell values.
    let row = (select(&[0, 0, 1, 2, 4, 10]), 0..1_000_000_usize);
    let rows = vec(row, 1..200);

    (keys, operations, optional, rows)
        .prop_map(|(keys, operations, optional, rows)| {
            let mut columns = vec![keys, operations];
            columns.extend(optional.into_iter().flatten());
            render_trace(&columns, &rows)
        })
        .boxed()
}

fn render_trace(columns: &[Column], rows: &[(u32, usize)]) -> String {
    let mut text = "time".to_owned();
    for column in columns {
        text += &format!(",{}", column.name);
    }

    let mut time = 0;
    for &(gap, mut choices) in rows {
        time += gap;
        text += &format!("\n{time}");
        for Column { values, .. } in columns {
            text += &format!(",{}", values[choices % values.len()]);
            choices /= values.len();
        }
    }
    text + "\n"
}
