//! Built-in models of real systems. A namespace selects one with `system = "NAME"`.

mod marks;

use crate::text::nearest;

pub use marks::Provenance;

/// Prefix that marks a source name as a preset, as in `preset:etcd`.
pub(crate) const PRESET_PREFIX: &str = "preset:";

/// A built-in model of a real system. It supplies a namespace's workload-independent settings.
#[derive(Clone, Copy, Debug)]
pub struct Preset {
    /// The identifier used in `system = "NAME"`.
    pub name: &'static str,
    /// The display name in summaries, such as `Workers KV`. Must be short enough for a row label.
    pub title: &'static str,
    /// A one-line description of the modeled system.
    pub about: &'static str,
    /// The preset's TOML, which cites dated sources for its values and flags its assumptions.
    pub text: &'static str,
}

/// Presets whose vendor controls replica placement. Customers can specify at most a location hint
/// or a jurisdiction.
pub(crate) const PLACED_BY_VENDOR: [&str; 5] = [
    "d1-replicas",
    "durable-objects",
    "vercel-edge-config",
    "workers-kv",
    "workers-kv-instant",
];

/// Defines `PRESETS` from `name as title: description` entries, embedding `presets/NAME.toml` for
/// each one.
macro_rules! presets {
    ($($name:literal as $title:literal: $about:literal,)*) => {
        const PRESETS: &[Preset] = &[
            $(Preset {
                name: $name,
                title: $title,
                about: $about,
                text: include_str!(concat!("presets/", $name, ".toml")),
            },)*
        ];
    };
}

presets! {
    // Cloudflare Workers KV and Durable Objects.
    "workers-kv" as "Workers KV":
        "Cloudflare Workers KV, 2025-26: edge caches, a regional tier, reads race two stores",
    "workers-kv-instant" as "KV Instant":
        "Cloudflare Workers KV Instant, 2026: up to 1 MB, pushed to every location in about 0.1 s",
    "durable-objects" as "Durable Objects":
        "Cloudflare Durable Objects: an object for each key, in a data center near its creator",

    // Edge stores and caches.
    "vercel-edge-config" as "Vercel Global Config":
        "Vercel Global Config, formerly Edge Config: pushed in full to all regions within 10 s",
    "cdn-purge" as "CDN with purges":
        "A CDN purged by tag, p50 below 150 ms worldwide, as published by Cloudflare",
    "cdn-purge-fastly" as "Fastly CDN":
        "A CDN purged by key in 150 ms on average, as published by Fastly",
    "dns" as "Textbook DNS":
        "Textbook DNS: a zone, resolvers and stub caches, with zone TTLs and negative caching",

    // Primary with asynchronous replicas.
    "primary-backup" as "Textbook primary-backup":
        "Textbook: one primary with asynchronous backups, lag as published for TAO, reads at the \
         nearest replica",
    "turso-embedded" as "Turso embedded":
        "Turso (libSQL) embedded replicas: local files that pull from the primary every 60 s",
    "postgres-async" as "PostgreSQL async":
        "PostgreSQL with asynchronous read replicas in two other regions",
    "postgres-sync" as "PostgreSQL sync":
        "PostgreSQL with a synchronous standby, which has each write before it is acknowledged",
    "postgres-failover" as "PostgreSQL failover":
        "PostgreSQL with Patroni: asynchronous replicas, one of which replaces a failed primary",
    "mysql-replicas" as "MySQL replicas":
        "MySQL or MariaDB with asynchronous read replicas in two other regions",
    "mongodb-majority" as "MongoDB majority":
        "MongoDB: writes wait for a majority, reads at the primary",
    "mongodb-nearest" as "MongoDB nearest":
        "MongoDB: reads at the nearest member, even if it lags",
    "redis-replicas" as "Redis replicas":
        "Redis or Valkey with asynchronous replicas, reads at the nearest replica",
    "elasticache-global" as "ElastiCache Global":
        "Amazon ElastiCache Global Datastore: Valkey or Redis with clusters in two more regions",
    "d1-replicas" as "D1 replicas":
        "Cloudflare D1 read replication: a primary, replicas with unbounded lag",
    "cosmos-strong" as "Cosmos DB strong":
        "Azure Cosmos DB, strong: every region has a write before it is acknowledged",
    "cosmos-session" as "Cosmos DB session":
        "Azure Cosmos DB, session: read-your-writes with a token, other writes arrive in order",
    "cosmos-eventual" as "Cosmos DB eventual":
        "Azure Cosmos DB, eventual: reads go to any replica in the nearest region",

    // Leaderless and multi-primary replication.
    "dynamo-quorum" as "Dynamo quorum":
        "Textbook: a Dynamo-style leaderless quorum over three continents, N=3 R=2 W=2",
    "cassandra-local-quorum" as "Cassandra":
        "Apache Cassandra, LOCAL_QUORUM: a majority of the local data center responds",
    "cassandra-each-quorum" as "Cassandra EACH_QUORUM":
        "Apache Cassandra, EACH_QUORUM: writes wait for a majority in each data center",
    "cassandra-one" as "Cassandra ONE":
        "Apache Cassandra, ONE: the nearest of six replicas responds",
    "dynamodb" as "DynamoDB":
        "DynamoDB in one region: three zones, any of which serves an eventually consistent read",
    "dynamodb-mrec" as "DynamoDB eventual":
        "DynamoDB global tables, eventual (MREC): all regions accept writes and lag by about 1 s",

    // Consensus.
    "dynamodb-mrsc" as "DynamoDB strong":
        "DynamoDB global tables, strong (MRSC): three regions, two of which must store each write",
    "spanner" as "Spanner":
        "Google Spanner, strong reads: Paxos over two regions and a witness",
    "spanner-stale" as "Spanner stale reads":
        "Google Spanner, stale reads: data as of 15 s ago, from the nearest replica",
    "cockroachdb" as "CockroachDB":
        "CockroachDB: Raft, reads by the leaseholder",
    "cockroachdb-follower" as "CockroachDB follower":
        "CockroachDB, follower reads: the nearest replica, data as of 4.2 s ago",
    "cockroachdb-global" as "CockroachDB global":
        "CockroachDB, GLOBAL table: consistent local reads, writes wait for 800 ms",
    "yugabytedb-follower" as "YugabyteDB follower":
        "YugabyteDB, follower reads: the nearest replica, data as of 30 s ago",
    "etcd" as "etcd":
        "etcd, linearizable reads: Raft over three regions, the leader confirms each read with a \
         majority",
    "etcd-serializable" as "etcd serializable":
        "etcd, serializable reads: any member responds from its applied state",
    "zookeeper" as "ZooKeeper":
        "Apache ZooKeeper: ZAB, reads at the member that the client is connected to",
    "zookeeper-sync" as "ZooKeeper with sync":
        "Apache ZooKeeper with sync() before each read",
}

/// Returns all presets in display order.
pub fn presets() -> &'static [Preset] {
    PRESETS
}

/// Looks up a preset by name.
pub fn preset_named(name: &str) -> Option<&'static Preset> {
    PRESETS.iter().find(|preset| preset.name == name)
}

/// Builds the help text for an unknown preset name. Suggests a close match if there is one, and
/// otherwise lists up to five presets that mention a word from `name`.
pub fn suggest_preset(name: &str) -> String {
    const LIST_HELP: &str = "`edgelag list presets` lists all presets";
    const MAX_RELATED: usize = 5;

    let names: Vec<&str> = PRESETS.iter().map(|preset| preset.name).collect();
    if let Some(close_match) = nearest(name, &names) {
        return format!("did you mean `{close_match}`?");
    }

    let words = search_terms(name);
    let related: Vec<String> = PRESETS
        .iter()
        .filter(|preset| mentions_any(preset, &words))
        .take(MAX_RELATED)
        .map(|preset| format!("`{}`", preset.name))
        .collect();
    if related.is_empty() {
        return LIST_HELP.to_owned();
    }
    format!("{LIST_HELP}; related: {}", related.join(", "))
}

/// Splits `name` into lowercase search terms.
fn search_terms(name: &str) -> Vec<String> {
    /// Minimum search term length. Shorter words would match almost every preset description.
    const MIN_LENGTH: usize = 3;
    /// Caps the search cost for very long names.
    const MAX_WORDS: usize = 8;

    name.split(|character: char| !character.is_alphanumeric())
        .filter(|word| word.chars().count() >= MIN_LENGTH)
        .take(MAX_WORDS)
        .map(str::to_lowercase)
        .collect()
}

fn mentions_any(preset: &Preset, words: &[String]) -> bool {
    let description = format!("{} {}", preset.name, preset.about).to_lowercase();
    words.iter().any(|word| description.contains(word))
}
