// Edge-case scenarios that stress the report layout.

import { SMALL } from "../support/edgelag.js";

const EDGES = 'edges = ["FRA", "SIN"]';
const CACHE = 'cache.edge = { ttl = "2s" }';
const OUTAGE = `timeout = "1s"
[fault.outage]
what.replica-down = {}
start = "0s"`;

/** Covers HTML and formula injection, right-to-left text, wide characters, and a long word. */
const HOSTILE_NAMES = [
  "<script>alert(1)</script>",
  '=HYPERLINK("http://example.org","x")',
  "שלום עולם",
  "🦊 & <b> 東京東京東京東京東京東京",
  "<img src=x onerror=alert(1)>",
  "W".repeat(60),
];

/** Each entry has a name, the scenario's TOML, and optional `edgelag run` flags. */
export const ODD_SCENARIOS = [
  { name: "no-operations", text: SMALL.replace("20/s", "0.000001/s") },
  { name: "one-city", text: SMALL.replace(EDGES, 'edges = ["FRA"]') },
  { name: "300-cities", text: manyCities() },
  { name: "60-replicas", text: manyReplicas() },
  { name: "one-region", text: system("{ FRA = 5 }", "'FRA'", "consensus") + partition("FRA.1") },
  {
    name: "europe",
    text: system("['FRA', 'AMS', 'DUB']", "'Europe'", "primary-backup") + partition("DUB"),
  },
  {
    name: "no-coordinates",
    text: lines(
      'network.rtt.constant = "30ms"',
      "locations.own = { east = {}, west = {}, north = {}, office = {} }",
      system("['east', 'west', 'north']", "['east', 'west', 'office']", "multi-primary"),
    ),
  },
  { name: "hostile-names", text: hostileNames() },
  { name: "hostile-variants", text: hostileVariants() },
  { name: "endless-outage", text: SMALL.replace(CACHE, OUTAGE) },
  { name: "everything-fails", text: SMALL.replace(CACHE, 'timeout = "1ms"'), options: "--set r=2" },
  { name: "never-fresh", text: SMALL.replace(CACHE, 'cache.edge.ttl = "10h"') },
  {
    name: "constant-values",
    text: SMALL.replace(CACHE, "").replace("80ms", "0ms"),
    options: "--vary namespace.kv.timeout=5s,6s,7s",
  },
  { name: "60-variants", text: manyVariants() },
  { name: "many-namespaces", text: manyNamespaces() },
  {
    name: "forbidden-setting",
    text: lines(
      'warmup = "5s"',
      'duration = "40s"',
      'namespace.kv = { system = "workers-kv", keys = 500 }',
      'client.users = { at = "world", reads = "320/s", writes = "1/s" }',
    ),
    options: "--vary edge.ttl=5s,30s,60s --require stale_rate<50%",
  },
  {
    name: "wide-grid",
    text: SMALL,
    options:
      "--vary ttl=1s,2s,3s,4s,6s,8s --vary keys.count=1,2,5,10,100,1000,10000 --require stale_rate<30%",
  },
];

function lines(...texts) {
  return `${texts.join("\n")}\n`;
}

function system(replicas, clients, policy) {
  return lines(
    'duration = "40s"',
    `namespace.kv = { keys = 20, replicas = ${replicas}, replication = "${policy}", timeout = "1s" }`,
    `client.users = { at = ${clients}, reads = "100/s", writes = "10/s" }`,
  );
}

function partition(location) {
  return lines(`fault.cut = { what.partition.at = "${location}", start = "15s", for = "15s" }`);
}

function withEdges(locations) {
  const names = locations.map(({ name }) => name);
  let text = SMALL.replace(EDGES, `edges = ${JSON.stringify(names)}`);
  text = text.replace('rtt.constant = "80ms"', 'rtt.geo.profile = "backbone"');

  for (const { name, latitude, longitude } of locations) {
    text += lines(
      `[locations.own.${JSON.stringify(name)}]`,
      `latitude = ${latitude}`,
      `longitude = ${longitude}`,
    );
  }
  return text;
}

function manyCities() {
  const cities = Array.from({ length: 300 }, (_, index) => ({
    name: `city number ${index}`,
    latitude: (index % 120) - 60,
    longitude: index - 150,
  }));
  return withEdges(cities).replace("20/s", "2/s");
}

function manyReplicas() {
  const replicas = Array.from({ length: 60 }, (_, index) => `city number ${5 * index}`);
  return manyCities().replace(/^replicas = .*/m, `replicas = ${JSON.stringify(replicas)}`);
}

function hostileNames() {
  const cities = HOSTILE_NAMES.map((name, index) => ({
    name,
    latitude: 45,
    longitude: 30 * index,
  }));
  return lines(
    `# Question: is ${"<script>x()</script>".repeat(40)} harmless?`,
    `title = "${"<b>W".repeat(40)}"`,
    withEdges(cities),
  );
}

function hostileVariants() {
  let text = hostileNames();
  for (const [index, name] of HOSTILE_NAMES.entries()) {
    text += lines(
      `[variant.${JSON.stringify(name)}]`,
      `namespace.kv.cache.edge.ttl = "${index + 1}s"`,
    );
  }
  return text;
}

function manyVariants() {
  let text = SMALL;
  for (let number = 1; number <= 60; number += 1) {
    text += lines(
      `[variant.variant-${number}]`,
      `namespace.kv.cache.edge.ttl = "${100 * number}ms"`,
      `network.rtt.constant = "${10 + ((number * 37) % 200)}ms"`,
    );
  }
  return text;
}

function manyNamespaces() {
  const storeAndUsers = SMALL.slice(SMALL.indexOf("[namespace.kv]"));
  let text = SMALL;
  for (let number = 1; number < 12; number += 1) {
    text += storeAndUsers
      .replaceAll("kv", `store-${number}`)
      .replace("client.users", `client.store-${number}`)
      .replace('"2s"', `"${number}s"`);
  }
  return text;
}
