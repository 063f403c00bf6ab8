//! Built-in scenarios of real systems, to extend or to start from.

use crate::text::nearest;

/// A built-in scenario.
#[derive(Clone, Copy, Debug)]
pub struct Preset {
    /// Its name, as in `extends = "preset:NAME"`.
    pub name: &'static str,
    /// What it models, in one line.
    pub about: &'static str,
    /// The scenario text, with sources and dates of its figures, and marked assumptions.
    pub text: &'static str,
}

/// Defines `PRESETS` from names and descriptions. Each text is the file `presets/NAME.toml`.
macro_rules! presets {
    ($($name:literal: $about:literal,)*) => {
        const PRESETS: &[Preset] = &[
            $(Preset {
                name: $name,
                about: $about,
                text: include_str!(concat!("presets/", $name, ".toml")),
            },)*
        ];
    };
}

presets! {
    // Cloudflare Workers KV and Durable Objects.
    "workers-kv":
        "Cloudflare Workers KV, 2025-26: edge caches, a regional tier, reads race two stores",
    "kv-outage-2025-06-12":
        "Workers KV in the outage of 2025-06-12: its only store is down for 148 min",
    "durable-objects":
        "Cloudflare Durable Objects: each object lives in one data centre, which answers all \
         requests",

    // Edge stores and caches.
    "fastly-kv":
        "Fastly KV Store: central writes, asynchronous sync, POP caches that refresh",
    "akamai-edgekv":
        "Akamai EdgeKV: copies at edge servers, invalidated by hashed signals within 10 s",
    "cloudfront-kvs":
        "AWS CloudFront KeyValueStore: a full copy of up to 5 MB at each edge",
    "vercel-edge-config":
        "Vercel Edge Config: pushed in full to all regions within 10 s",
    "gcore-fastedge":
        "Gcore FastEdge KV: an instance at every edge, 1 to 2 s behind",
    "quicksilver":
        "Cloudflare Quicksilver: all data pushed to every city, consistent within seconds",
    "quicksilver-v2":
        "Cloudflare Quicksilver v2, 2025: as Quicksilver, with published read latencies",
    "netlify-blobs":
        "Netlify Blobs, eventual: one region, edge copies up to 60 s old",
    "netlify-blobs-strong":
        "Netlify Blobs, strong: every read goes to the single region",
    "vercel-blob":
        "Vercel Blob: one store behind a CDN, overwrites visible within 60 s",
    "alibaba-esa":
        "Alibaba ESA Edge KV: one store that invalidates POP copies, which expire after 300 s",
    "fb-memcache":
        "Facebook memcache, 2013: look-aside caches with leases, invalidated by writes",
    "memcached-leases":
        "memcached in several zones: writes mark values as stale, one client renews them",
    "cdn-purge":
        "A CDN purged by tag, p50 below 150 ms worldwide, as published by Cloudflare",
    "cdn-purge-fastly":
        "A CDN purged by key in 150 ms on average, as published by Fastly",
    "cdn-shield-fastly":
        "A CDN with a shield near the origin and soft purges, as Fastly offers",
    "dns":
        "DNS: a zone, resolvers and stub caches, with zone TTLs and negative caching",

    // Primary with asynchronous replicas.
    "primary-backup":
        "One primary with asynchronous backups, lag as published for TAO, reads at the nearest \
         replica",
    "tao":
        "Facebook TAO, 2013: a master region, replicas less than 1 s behind for 85 % of the time",
    "bunny-database":
        "Bunny Database: a primary that commits to its log, replicas that answer nearby reads",
    "litefs":
        "LiteFS: a primary elected by lease, replicas that follow within milliseconds",
    "turso-embedded":
        "Turso (libSQL) embedded replicas: local files that pull from the primary every 60 s",
    "postgres-async":
        "PostgreSQL with asynchronous read replicas in two other regions",
    "postgres-sync":
        "PostgreSQL with a synchronous standby, which has each write before it is acknowledged",
    "postgres-failover":
        "PostgreSQL, asynchronous: the primary fails, and a replica takes over",
    "aurora-global":
        "Amazon Aurora Global Database: one region writes, the others read and are less than 1 s \
         behind",
    "mongodb-majority":
        "MongoDB: writes wait for a majority, reads at the primary",
    "mongodb-nearest":
        "MongoDB: reads at the nearest member, whatever it has",
    "redis-replicas":
        "Redis or Valkey with asynchronous replicas, reads at the nearest",
    "elasticache-global":
        "Amazon ElastiCache Global Datastore: Valkey or Redis with clusters in two more regions",
    "s3-replication":
        "Amazon S3 with Replication Time Control: copies in other regions, nearly all within 15 \
         min",
    "d1-replicas":
        "Cloudflare D1 read replication: a primary, replicas with unbounded lag",
    "cosmos-strong":
        "Azure Cosmos DB, strong: every region has a write before it is acknowledged",
    "cosmos-bounded":
        "Azure Cosmos DB, bounded staleness: writes throttled at 300 s or 100,000 operations",
    "cosmos-session":
        "Azure Cosmos DB, session: a token guarantees own writes, other writes arrive in order",
    "cosmos-prefix":
        "Azure Cosmos DB, consistent prefix: regions apply writes in order",
    "cosmos-eventual":
        "Azure Cosmos DB, eventual: regions apply writes in any order",

    // Every replica accepts writes.
    "dynamo-quorum":
        "A Dynamo-style leaderless quorum over three continents, N=3 R=2 W=2 (the defaults of \
         Riak)",
    "cassandra-local-quorum":
        "Apache Cassandra, LOCAL_QUORUM: a majority of the local data centre answers",
    "cassandra-each-quorum":
        "Apache Cassandra, EACH_QUORUM: writes wait for a majority in each data centre",
    "cassandra-one":
        "Apache Cassandra, ONE: the first of six replicas answers",
    "scylladb":
        "ScyllaDB, LOCAL_QUORUM: as Cassandra, but a read asks only two replicas",
    "riak":
        "Riak KV: N = 3, R = W = 2, sloppy, with hints and anti-entropy",
    "dynamodb-mrec":
        "DynamoDB global tables, eventual (MREC): all regions accept writes and lag by about 1 s",
    "dynamodb-dax":
        "DynamoDB behind a DAX cluster, whose nodes cache items for 5 min",
    "redis-active-active":
        "Redis Enterprise Active-Active: every region accepts writes, local latency below 1 ms",
    "corrosion":
        "Corrosion (Fly.io): every server accepts writes and gossips them within seconds",

    // Consensus.
    "dynamodb-mrsc":
        "DynamoDB global tables, strong (MRSC): three regions, two of which must store each write",
    "dynamodb-mrsc-witness":
        "DynamoDB global tables, strong (MRSC), with two replicas and a witness",
    "deno-kv":
        "Deno KV, eventual reads: a quorum in the primary region, replicas within 5 s",
    "deno-kv-strong":
        "Deno KV, strong reads: answered in the primary region",
    "spanner":
        "Google Spanner, strong reads: Paxos, the commit wait overlaps with the majority",
    "spanner-stale":
        "Google Spanner, stale reads: data as of 15 s ago, from the nearest replica",
    "firestore":
        "Google Firestore, multi-region: two read-write regions and a witness",
    "cockroachdb":
        "CockroachDB: Raft, reads by the leaseholder",
    "cockroachdb-follower":
        "CockroachDB, follower reads: the nearest replica, data as of 4.2 s ago",
    "cockroachdb-global":
        "CockroachDB, GLOBAL table: consistent local reads, writes wait for 800 ms",
    "yugabytedb-follower":
        "YugabyteDB, follower reads: the nearest replica, data as of 30 s ago",
    "foundationdb":
        "FoundationDB, two regions: logs in a satellite, an asynchronous remote region",
    "etcd":
        "etcd, linearizable reads: Raft over three regions, the leader confirms each read with a \
         majority",
    "etcd-serializable":
        "etcd, serializable reads: any member answers from its applied state",
    "consul":
        "Consul, default reads: Raft, the leader answers while it holds its lease",
    "consul-consistent":
        "Consul, consistent reads: the leader confirms each read with a majority",
    "consul-stale":
        "Consul, stale reads: any server answers from its own state",
    "zookeeper":
        "Apache ZooKeeper: ZAB, reads at the member that the client is connected to",
    "zookeeper-sync":
        "Apache ZooKeeper with sync() before each read",
}

/// Systems in which the changes of one store feed or invalidate another store. These presets define
/// their own clients, so no other workload can run on them.
const COMPOSITIONS: &[Preset] = &[
    Preset {
        name: "object-feeds-kv",
        about: "A Durable Object that passes each change on to Workers KV",
        text: include_str!("../../scenarios/object-feeds-kv.toml"),
    },
    Preset {
        name: "postgres-invalidates-memcached",
        about: "PostgreSQL whose stream of changes invalidates memcached in two regions",
        text: include_str!("../../scenarios/postgres-invalidates-memcached.toml"),
    },
];

/// All presets that can run any workload, in display order.
pub fn presets() -> &'static [Preset] {
    PRESETS
}

/// Presets in which the changes of one store feed or invalidate another one.
pub fn compositions() -> &'static [Preset] {
    COMPOSITIONS
}

fn all_presets() -> impl Iterator<Item = &'static Preset> {
    PRESETS.iter().chain(COMPOSITIONS)
}

/// Finds a preset or a composition by its name, without `preset:`.
pub fn preset_named(name: &str) -> Option<&'static Preset> {
    all_presets().find(|preset| preset.name == name)
}

/// The help for an unknown preset name. It suggests a preset with a similar name. If there is none,
/// it lists a few presets whose description contains a word of `name`.
///
/// `prefix` is what the user must write before the name of a preset, such as `preset:`.
pub fn suggest_preset(name: &str, prefix: &str) -> String {
    const LIST_HELP: &str = "`edgelag list presets` lists all presets";
    const MAX_RELATED: usize = 5;

    let names: Vec<&str> = all_presets().map(|preset| preset.name).collect();
    if let Some(similar) = nearest(name, &names) {
        return format!("did you mean `{prefix}{similar}`?");
    }

    let words = search_words(name);
    let related: Vec<String> = PRESETS
        .iter()
        .filter(|preset| mentions_any(preset, &words))
        .take(MAX_RELATED)
        .map(|preset| format!("`{prefix}{}`", preset.name))
        .collect();
    if related.is_empty() {
        return LIST_HELP.to_owned();
    }
    format!("{LIST_HELP}; related: {}", related.join(", "))
}

/// The words of an unknown name that are worth searching for, in lower case.
fn search_words(name: &str) -> Vec<String> {
    /// Shorter words are part of nearly every description.
    const MIN_LENGTH: usize = 3;
    /// Bounds the work for a very long name.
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
