// Models of real systems, and which of them is like the player's store.

import { STORED } from "./trial.js";

/**
 * The presets on the last chart; earlier ones get their names first where room is short.
 * etcd-serializable and cosmos-strong are left out, because they would lie on others.
 */
const SYSTEM_WORDS = {
  "workers-kv": { name: "Workers KV", how: "Caches remember for a minute, by default." },
  corrosion: { name: "Corrosion", how: "Each city stores everything, and gets each change." },
  etcd: { name: "etcd", how: "Each read waits for the leader and a majority." },
  spanner: { name: "Spanner", how: "A replica checks with the leader before it answers." },
  "turso-embedded": { name: "Turso replicas", how: "Each city pulls all changes once a minute." },
  "alibaba-esa": { name: "Alibaba ESA", how: "A change removes the copies from the caches." },
  "vercel-edge-config": {
    name: "Vercel Global Config",
    how: "Each city gets each change within 10 seconds.",
  },
  "cockroachdb-follower": {
    name: "CockroachDB followers",
    how: "The nearest replica answers with data from 4 seconds ago.",
  },
  "dynamodb-mrec": { name: "DynamoDB global", how: "Three regions send changes to each other." },
  tao: { name: "Facebook TAO", how: "One region sends its changes to the others." },
  "fb-memcache": { name: "Facebook memcache", how: "A change removes the copies from the caches." },
  "dynamo-quorum": { name: "Dynamo quorum", how: "Each read waits for two of three replicas." },
  "cosmos-session": { name: "Cosmos DB session", how: "Users always see their own changes." },
  "dynamodb-mrsc": { name: "DynamoDB strong", how: "Each read checks with another region." },
  cockroachdb: { name: "CockroachDB", how: "One replica answers all reads of a key." },
};

/**
 * Each has `ms`, the mean latency of reads, and `stale`, the share of old answers. `ttl` is null
 * unless the system is a cache whose copies only expire.
 */
export const SYSTEMS = Object.entries(SYSTEM_WORDS).map(([preset, words]) => ({
  preset,
  ...words,
  ...STORED.systems[preset],
}));

/** On a narrow chart, only these have room for their names. */
export const FEW_SYSTEMS = [
  "workers-kv",
  "corrosion",
  "etcd",
  "turso-embedded",
  "alibaba-esa",
  "cockroachdb-follower",
  "tao",
];

export function yourStore(ttl) {
  return STORED.yours.find((store) => store.ttl === ttl);
}

/**
 * The system that keeps copies as the player's store does, and for as long; undefined if none does.
 * A near point on the chart is not enough: very different systems can have the same two values.
 */
export function systemLike(ttl) {
  return SYSTEMS.find((system) => system.ttl === ttl);
}

/** Within these distances, the player's point covers that of a system. */
const NEAR = { ms: 8, stale: 0.04 };

/** A system of another kind that every chart shows near the player's store; or undefined. */
export function systemNear(ttl) {
  const yours = yourStore(ttl);
  const others = SYSTEMS.filter((system) => system.ttl === null);
  return others.find(
    ({ preset, ms, stale }) =>
      FEW_SYSTEMS.includes(preset) &&
      Math.abs(ms - yours.ms) < NEAR.ms &&
      Math.abs(stale - yours.stale) < NEAR.stale,
  );
}

export function costInWords({ ms, stale }) {
  const wait = `${Math.round(ms)}\u00a0ms`;
  const old = `${Math.round(100 * stale)}%`;
  return `${old} of answers are old, and readers wait ${wait} on average.`;
}
