//! Generates random namespaces and the clients that use them.

use super::part::{SettingsStrategy, all, array, fields, flag, instead, maybe, one_of, set};
use super::settings::Settings;
use super::{Clock, Context, Feature, Scenarios, cache, client, fault, flow};

const PRICE: &str = "reads.each_million = 1, writes = { each_million = 2, unit = '1kB' }, \
    origin_requests = { each_million = 1, unit = '1kB', double_if_strong = true }, \
    origin_bytes.each_gb = 1, \
    egress.each_gb = 2, transfer.each_gb = 1, storage.each_gb = 1, machine_per_month = 10";

pub(super) fn namespaces(scenarios: &Scenarios, context: &Context) -> SettingsStrategy {
    let mut namespaces = vec![namespace_with_clients("kv", scenarios, context)];
    if context.allows(Feature::SecondNamespace) {
        let other = namespace_with_clients("other", scenarios, &context.with_other_replicas());
        namespaces.push(context.feature(Feature::SecondNamespace, other));
    }
    namespaces.push(context.feature(Feature::ChangeStreams, downstream_namespace(context)));
    if context.allows(Feature::Flows) {
        namespaces.push(context.feature(Feature::Flows, flow::flows(scenarios, context)));
    }

    all(namespaces)
        .map(share_keys_with_copy)
        .map(flow::align_keys)
}

/// Copies the key settings from `kv` to its downstream `copy` namespace, if there is one.
fn share_keys_with_copy(settings: Settings) -> Settings {
    if !settings.has("namespace.copy") {
        return settings;
    }
    settings.with_copy("namespace.kv.keys", "namespace.copy.keys")
}

fn namespace_with_clients(
    name: &str,
    scenarios: &Scenarios,
    context: &Context,
) -> SettingsStrategy {
    let policy = one_of(scenarios.policies.iter().map(|policy| policy(context)));
    let timeout = context.ticks(&[4, 5, 10, 15, 30, 60, 100, 200]);

    let settings = all([
        set("keys", keys(context)),
        set("replicas", context.replicas.clone()).overridden_by(policy),
        context.feature(Feature::Caches, set("cache", cache::caches(context))),
        super::site::dedicated_servers(context),
        conflicts(context),
        set("quota", quota(context)),
        context.feature(Feature::Tokens, set("token", client::token(context))),
        context.feature(Feature::Timeouts, set("timeout", timeout.clone())),
        context.feature(
            Feature::Timeouts,
            context.rarity(50, set("write_timeout", timeout)),
        ),
        context.rarity(15, set("restart_after", context.medium())),
        context.rarity(5, set("access", context.short())),
        set("visibility", visibility(context)),
        context.rarity(40, set("price", fields(PRICE))),
    ]);

    let outages = context.feature(Feature::Outages, fault::outages(name, context));
    all([
        set(&format!("namespace.{name}"), settings).overridden_by(outages),
        client::clients(name, scenarios, context),
    ])
}

fn keys(context: &Context) -> SettingsStrategy {
    let simple_keys = all([
        set("count", one_of([1, 4, 30])),
        maybe(35, set("popularity.zipf", 1.1)),
        maybe(40, set("existing", 0.5)),
    ]);
    let varied_keys = all([
        set("count", one_of([1, 2, 2, 5, 20, 300, 5_000])),
        maybe(80, set("popularity", popularity(context))),
        maybe(60, set("existing", one_of([1.0, 0.5, 0.0]))),
    ]);
    let size = fields("size.lognormal = { median = '3kB', sigma = 1.0 }");
    all([
        instead(
            context.percent(Feature::KeyPatterns),
            varied_keys,
            simple_keys,
        ),
        context.rarity(30, size),
    ])
}

pub(super) fn popularity(context: &Context) -> SettingsStrategy {
    one_of([
        "uniform".into(),
        set("zipf", 1.1),
        fields("hot-spot = { keys = 0.3, operations = 0.9 }"),
        all([
            set("latest.zipf", 1.2),
            set("latest.every", context.ticks(&[3, 50, 100, 400])),
        ]),
    ])
}

/// Generates a conflict resolution rule and an update method, such as compare-and-set.
fn conflicts(context: &Context) -> SettingsStrategy {
    let skew = context.ticks(&[1, 4, 10, 30]);
    let clock = all([
        one_of([set("skew.normal", skew.clone()), set("skew.uniform", skew)]),
        maybe(70, set("whose", one_of(["client", "coordinator"]))),
        maybe(33, set("drift_ppm", 1_000)),
    ]);
    let clocks = one_of([set("clock", clock.clone()), set("hybrid-clock", clock)]);
    let merging = one_of([
        "arrival", "siblings", "siblings", "counter", "counter", "set", "set",
    ]);
    let rule = instead(
        context.percent(Feature::Merging),
        maybe(100, merging),
        context.feature(Feature::Clocks, clocks),
    );

    let mut updates = vec![
        "at-owner".into(),
        set("compare-and-set", client::retries(context)),
    ];
    if context.allows(Feature::Rarities) {
        updates.push("read-then-write".into());
    }

    all([
        set("conflicts", rule),
        context.feature(Feature::AtomicUpdates, set("updates", one_of(updates))),
    ])
}

fn quota(context: &Context) -> SettingsStrategy {
    let write_rate = context.rate(&[10, 20, 40, 60, 100]);
    let writes = all([
        one_of(["writes_per_key", "writes"].map(|key| set(key, write_rate.clone()))),
        context.rarity(33, set("partitions", 2)),
    ]);
    let reads = one_of(["requests", "reads"].map(|key| set(key, context.rate(&[100, 240]))));
    all([
        context.feature(Feature::WriteQuotas, writes),
        context.feature(Feature::ReadQuotas, reads),
    ])
}

fn visibility(context: &Context) -> SettingsStrategy {
    let options = all([
        maybe(65, set("writes", one_of([1.0, 1.0, 0.5, 0.1, 0.0]))),
        maybe(35, set("from", context.some_cities())),
        maybe(15, set("isolated_writes", one_of([20, 100]))),
    ]);
    let options = context.feature(Feature::Visibility, options);

    match context.clock {
        Clock::Seconds => options,
        // The default probe delays run to several seconds, too long for the coarse clock.
        Clock::Coarse => all([set("delays", probe_delays(context)), options]),
    }
}

fn probe_delays(context: &Context) -> SettingsStrategy {
    let delays = [0, 1, 4, 10, 60].map(|ticks| maybe(60, context.time(ticks).into()));
    instead(70, array(delays), array([]))
}

/// Generates the `copy` namespace, fed by a change stream from `kv`, and a client group that reads
/// it.
fn downstream_namespace(context: &Context) -> SettingsStrategy {
    let replicas = &context.cities[1..4];
    let replication = one_of([
        fields("multi-primary = {}"),
        set("primary-backup.primary", replicas[0]),
        all([set("quorum.r", one_of([1, 2])), set("quorum.w", 2)]),
        set("consensus.leader", replicas[1]),
    ]);
    let source = all([
        set("namespace", "kv"),
        set("lag", context.delay()),
        maybe(33, set("batch", context.medium())),
        maybe(50, set("unordered", flag())),
        maybe(25, set("overwrites", true)),
    ]);

    let namespace = all([
        set("replicas", replicas.to_vec()),
        set("replication", replication),
        set("source", source),
        maybe(30, set("cache.edge.ttl", context.lifetime())),
        set("visibility.delays", probe_delays(context)),
    ]);

    let readers = all([
        fields("at = 'edges', namespace = 'copy'"),
        set("arrivals.every", context.ticks(&[4, 10])),
    ]);
    all([
        set("namespace.copy", namespace),
        set("client.copy", readers),
    ])
}
