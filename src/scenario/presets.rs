//! Built-in descriptions of real stores, which a namespace selects with `system = "NAME"`.

mod marks;

use crate::text::nearest;

pub use marks::{Checked, Evidence};

/// Precedes the name of a preset in the names of source texts.
pub(crate) const PRESET_PREFIX: &str = "preset:";

/// A built-in store: the keys of a namespace that do not depend on its workload.
#[derive(Clone, Copy, Debug)]
pub struct Preset {
    /// Its name, as in `system = "NAME"`.
    pub name: &'static str,
    /// Its name in summaries, such as `Workers KV`; short enough for a row of a table.
    pub title: &'static str,
    /// What it models, in one line.
    pub about: &'static str,
    /// Its TOML text, with sources and dates of its values, and marked assumptions.
    pub text: &'static str,
}

impl Preset {
    /// When it was last held against its sources; `None` if its text does not say.
    pub fn checked(&self) -> Option<Checked<'static>> {
        Checked::in_head(self.text)
    }
}

/// The services that place their replicas themselves. Customers can at most give a hint or a
/// jurisdiction.
pub(crate) const PLACED_BY_VENDOR: [&str; 10] = [
    "alibaba-esa",
    "cloudfront-kvs",
    "d1-replicas",
    "deno-kv",
    "durable-objects",
    "fastly-kv",
    "gcore-fastedge",
    "vercel-edge-config",
    "workers-kv",
    "workers-kv-instant",
];

/// Defines `PRESETS` from names, titles and descriptions. Each text is the file
/// `presets/NAME.toml`.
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
    "fastly-kv" as "Fastly KV":
        "Fastly KV Store: copies at POPs, updated after an assumed delay",
    "cloudfront-kvs" as "CloudFront KVS":
        "AWS CloudFront KeyValueStore: a full copy of up to 5 MB at each edge",
    "vercel-edge-config" as "Vercel Global Config":
        "Vercel Global Config, formerly Edge Config: pushed in full to all regions within 10 s",
    "gcore-fastedge" as "Gcore FastEdge":
        "Gcore FastEdge KV: an instance at every edge, 1 to 2 s behind",
    "quicksilver" as "Quicksilver":
        "Cloudflare Quicksilver: all data pushed to every location, consistent within seconds",
    "quicksilver-v2" as "Quicksilver v2":
        "Cloudflare Quicksilver v2, 2025: like Quicksilver, with published read latencies",
    "netlify-blobs" as "Netlify Blobs":
        "Netlify Blobs, eventual: one region, edge copies up to 60 s old",
    "netlify-blobs-strong" as "Netlify Blobs strong":
        "Netlify Blobs, strong: every read goes to the single region",
    "vercel-blob" as "Vercel Blob":
        "Vercel Blob: one store behind a CDN, overwrites visible within 60 s",
    "alibaba-esa" as "Alibaba ESA":
        "Alibaba ESA Edge KV: one store that invalidates POP copies, which expire after 300 s",
    "fb-memcache" as "Facebook memcache":
        "Facebook memcache, 2013: look-aside caches with leases, invalidated by writes",
    "cdn-purge" as "CDN with purges":
        "A CDN purged by tag, p50 below 150 ms worldwide, as published by Cloudflare",
    "cdn-purge-fastly" as "Fastly CDN":
        "A CDN purged by key in 150 ms on average, as published by Fastly",
    "cdn-shield-fastly" as "Fastly CDN with shield":
        "A CDN with a shield near the origin and soft purges, as offered by Fastly",
    "dns" as "Textbook DNS":
        "Textbook DNS: a zone, resolvers and stub caches, with zone TTLs and negative caching",

    // Primary with asynchronous replicas.
    "primary-backup" as "Textbook primary-backup":
        "Textbook: one primary with asynchronous backups, lag as published for TAO, reads at the \
         nearest replica",
    "tao" as "TAO":
        "Facebook TAO, 2013: a master region, replicas less than 1 s behind for 85% of the time",
    "litefs" as "LiteFS":
        "LiteFS: a primary elected by lease, replicas that follow within milliseconds",
    "turso-embedded" as "Turso embedded":
        "Turso (libSQL) embedded replicas: local files that pull from the primary every 60 s",
    "postgres-async" as "PostgreSQL async":
        "PostgreSQL with asynchronous read replicas in two other regions",
    "postgres-sync" as "PostgreSQL sync":
        "PostgreSQL with a synchronous standby, which has each write before it is acknowledged",
    "postgres-failover" as "PostgreSQL failover":
        "PostgreSQL with Patroni: asynchronous replicas, one of which replaces a failed primary",
    "mysql-replicas" as "MySQL replicas":
        "MySQL or MariaDB, semi-synchronous: one replica has received each write, all apply it \
         later",
    "aurora-global" as "Aurora Global":
        "Amazon Aurora Global Database: one region writes, the others read and are less than 1 s \
         behind",
    "mongodb-majority" as "MongoDB majority":
        "MongoDB: writes wait for a majority, reads at the primary",
    "mongodb-nearest" as "MongoDB nearest":
        "MongoDB: reads at the nearest member, even if it lags",
    "redis-replicas" as "Redis replicas":
        "Redis or Valkey with asynchronous replicas, reads at the nearest replica",
    "elasticache-global" as "ElastiCache Global":
        "Amazon ElastiCache Global Datastore: Valkey or Redis with clusters in two more regions",
    "s3-replication" as "S3 replication":
        "Amazon S3 with Replication Time Control: copies in other regions, nearly all within 15 \
         min",
    "d1-replicas" as "D1 replicas":
        "Cloudflare D1 read replication: a primary, replicas with unbounded lag",
    "cosmos-strong" as "Cosmos DB strong":
        "Azure Cosmos DB, strong: every region has a write before it is acknowledged",
    "cosmos-bounded" as "Cosmos DB bounded":
        "Azure Cosmos DB, bounded staleness: writes throttled at 300 s or 100,000 operations",
    "cosmos-session" as "Cosmos DB session":
        "Azure Cosmos DB, session: read-your-writes with a token, other writes arrive in order",
    "cosmos-eventual" as "Cosmos DB eventual":
        "Azure Cosmos DB, eventual, in one region: reads go to any one of four replicas",

    // Every replica accepts writes.
    "dynamo-quorum" as "Dynamo quorum":
        "Textbook: a Dynamo-style leaderless quorum over three continents, N=3 R=2 W=2",
    "cassandra-local-quorum" as "Cassandra":
        "Apache Cassandra, LOCAL_QUORUM: a majority of the local data center responds",
    "cassandra-each-quorum" as "Cassandra EACH_QUORUM":
        "Apache Cassandra, EACH_QUORUM: writes wait for a majority in each data center",
    "cassandra-one" as "Cassandra ONE":
        "Apache Cassandra, ONE: the nearest of six replicas responds",
    "riak" as "Riak":
        "Riak KV: N = 3, R = W = 2, sloppy, with hints and anti-entropy",
    "dynamodb" as "DynamoDB":
        "DynamoDB in one region: three zones, any of which serves an eventually consistent read",
    "dynamodb-gsi" as "DynamoDB index":
        "DynamoDB, read through a global secondary index, which follows its table",
    "dynamodb-mrec" as "DynamoDB eventual":
        "DynamoDB global tables, eventual (MREC): all regions accept writes and lag by about 1 s",
    "dynamodb-dax" as "DynamoDB with DAX":
        "DynamoDB behind a DAX cluster, whose nodes cache items for 5 min",
    "redis-active-active" as "Redis Active-Active":
        "Redis Enterprise Active-Active: every region accepts writes, local latency below 1 ms",
    "corrosion" as "Corrosion":
        "Corrosion (Fly.io): every server accepts writes and gossips them within seconds",

    // Consensus.
    "dynamodb-mrsc" as "DynamoDB strong":
        "DynamoDB global tables, strong (MRSC): three regions, two of which must store each write",
    "dynamodb-mrsc-witness" as "DynamoDB with witness":
        "DynamoDB global tables, strong (MRSC), with two replicas and a witness",
    "deno-kv" as "Deno KV":
        "Deno KV, eventual reads: a quorum in the primary region, replicas within 5 s",
    "deno-kv-strong" as "Deno KV strong":
        "Deno KV, strong reads: served in the primary region",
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
    "foundationdb" as "FoundationDB":
        "FoundationDB, two regions: logs in a satellite, an asynchronous remote region",
    "etcd" as "etcd":
        "etcd, linearizable reads: Raft over three regions, the leader confirms each read with a \
         majority",
    "etcd-serializable" as "etcd serializable":
        "etcd, serializable reads: any member responds from its applied state",
    "consul" as "Consul":
        "Consul, default reads: Raft, the leader responds while it holds its lease",
    "consul-consistent" as "Consul consistent":
        "Consul, consistent reads: the leader confirms each read with a majority",
    "consul-stale" as "Consul stale reads":
        "Consul, stale reads: any server responds from its own state",
    "zookeeper" as "ZooKeeper":
        "Apache ZooKeeper: ZAB, reads at the member that the client is connected to",
    "zookeeper-sync" as "ZooKeeper with sync":
        "Apache ZooKeeper with sync() before each read",
}

/// All presets, in display order.
pub fn presets() -> &'static [Preset] {
    PRESETS
}

/// Finds a preset by its name.
pub fn preset_named(name: &str) -> Option<&'static Preset> {
    PRESETS.iter().find(|preset| preset.name == name)
}

/// The help for an unknown preset name. It suggests one with a similar name. If there is none, it
/// lists a few presets whose description contains a word of `name`.
pub fn suggest_preset(name: &str) -> String {
    const LIST_HELP: &str = "`edgelag list presets` lists all presets";
    const MAX_RELATED: usize = 5;

    let names: Vec<&str> = PRESETS.iter().map(|preset| preset.name).collect();
    if let Some(similar) = nearest(name, &names) {
        return format!("did you mean `{similar}`?");
    }

    let words = search_words(name);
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
