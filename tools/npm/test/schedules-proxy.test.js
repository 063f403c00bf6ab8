// Tests the `edgelag test` proxy from the suite's point of view. Requires EDGELAG_BINARY.
import assert from "node:assert/strict";
import { randomInt, randomUUID } from "node:crypto";
import { test } from "node:test";
import { send } from "../lib/test/http.js";
import { runSchedule } from "../lib/test/run.js";

/** Runs `steps(call)` as a suite. Always reports failure, since only failed runs get explained. */
function run(options, steps) {
  const suite = async (url) => {
    const call = async (method, path, body = "", headers = {}) => {
      const response = await send(url, { method, path, headers, body: Buffer.from(body) });
      return { ...response, text: String(response.body) };
    };
    return { failed: true, seen: await steps(call) };
  };
  return runSchedule(suite, { seed: 1, known: [], ...options });
}

/** Writes each round's number and returns the round observed by a get, a bulk get, and a list. */
async function rounds(call) {
  const seen = [];
  for (let round = 0; round < 8; round++) {
    for (const key of ["a", "b%2F%C3%BC", `new${round}`]) {
      const put = await call("PUT", `/${key}`, `${round}`);
      assert.equal(put.status, 200);
    }

    const bulk = await call("POST", "/bulk/get", JSON.stringify({ keys: ["a", "b/ü"] }));
    const names = await listKeys(call, "/?prefix=new");
    const single = await call("GET", "/a");

    const values = JSON.parse(bulk.text);
    seen.push([single.text, values.a, values["b/ü"], `${names.length - 1}`]);
  }
  return seen;
}

/** Sends a list request and returns the key names. */
async function listKeys(call, path) {
  const { text } = await call("GET", path);
  return JSON.parse(text).keys.map((key) => key.name);
}

/** Counts the stale values from `rounds`. A fresh value equals its round number. */
const countStale = ({ seen }) =>
  seen.flatMap((values, round) => values.filter((value) => value !== `${round}`)).length;

test("gets, bulk gets, and lists are stale only when allowed", async () => {
  const all = await run({}, rounds);
  assert.equal(countStale(all), all.staleReads.length);
  assert.equal(countStale(await run({ allowed: [] }, rounds)), 0);

  for (const kind of ["get", "bulk get", "list"]) {
    // Pick a bulk get with two stale values, to check that only the allowed one stays stale.
    const isTarget = (read, index, reads) =>
      read.kind === kind && (kind !== "bulk get" || reads[index - 1]?.kind === kind);
    const { id } = all.staleReads.findLast(isTarget);
    const one = await run({ allowed: [id], explain: true }, rounds);
    assert.equal(countStale(one), 1, kind);
    if (kind !== "list") assert.match(one.staleReads[0].explanation.diagram, /<svg/);
  }
});

// Workers KV deletes a value once its expiration_ttl elapses. The minimum TTL is 60 s.
test("preserves metadata, expiration, resets, and error messages", () =>
  run({ allowed: [] }, async (call) => {
    const metadata = Buffer.from('{"city":"Zürich"}').toString("latin1");
    await call("PUT", "/brief?expiration_ttl=60", "x", { "cf-kv-metadata": metadata });
    await call("PUT", "/client/v4/accounts/a/storage/kv/namespaces/kv/values/lasting", "y");
    assert.equal((await call("GET", "/brief")).headers["cf-kv-metadata"], metadata);

    await call("POST", "/edgelag/advance?seconds=61");
    assert.equal((await call("GET", "/brief")).status, 404);
    assert.equal((await call("GET", "/lasting")).text, "y");

    await call("POST", "/edgelag/reset");
    assert.equal((await call("GET", "/lasting")).status, 404);

    assert.match((await call("PUT", "/a?expiration_ttl=5")).reason, /must be at least 60/);
    for (const [method, path] of [
      ["GET", "/%ff"],
      ["POST", "/bulk/get"],
      ["GET", "/?key_count_limit=0"],
    ]) {
      assert.equal((await call(method, path)).status, 400, path);
    }
    await call("GET", "/a/b");
    await call("POST", "/bulk/get", '{"keys":[1]}');
  }));

// Mirrors the user guide's example, where Tokyo has the old value cached.
test("named sessions keep their locations and stale values", () =>
  run({ allowed: [] }, async (call) => {
    const at = (city) => ({ "el-session": "own", "el-location": city });
    await call("GET", "/a", "", at("Tokyo"));
    await call("PUT", "/a", "new", at("Paris"));
    assert.equal((await call("GET", "/a", "", at("Tokyo"))).status, 404);
  }));

test("rejects cross-site requests without side effects", async () => {
  const { operations } = await run({}, async (call) => {
    for (const headers of [
      { host: "evil.example" },
      { origin: "http://evil.example" },
      { "sec-fetch-site": "cross-site" },
    ]) {
      assert.equal((await call("PUT", "/a", "x", headers)).status, 403);
    }
  });
  assert.equal(operations, 0);
});

/**
 * Simulates a test whose keys no other test uses. Yields after each request and returns the values
 * it read.
 */
async function* independentTest(call, name) {
  const seen = [];
  const token = `session:${randomUUID()}`;
  for (let round = 0; round < 4; round++) {
    for (const key of [`${name}:a`, `${name}:new${round}`, token]) {
      yield await call("PUT", `/${key}`, `${round}`);
    }

    const bulk = JSON.stringify({ keys: [`${name}:a`, token] });
    for (const request of [
      ["GET", `/${name}:a`],
      ["GET", `/${token}`],
      ["GET", `/?prefix=${name}`],
      ["POST", "/bulk/get", bulk],
    ]) {
      const { text } = await call(...request);
      seen.push(text.replace(token, "token"));
      yield;
    }
  }
  return seen;
}

/**
 * Interleaves three independent tests. `choose(count)` returns the index of the unfinished test
 * to step next.
 */
async function interleave(call, choose) {
  const seen = {};
  const running = ["x", "y", "z"].map((name) => ({ name, steps: independentTest(call, name) }));
  while (running.length > 0) {
    const position = choose(running.length);
    const { done, value } = await running[position].steps.next();
    if (done) {
      const [{ name }] = running.splice(position, 1);
      seen[name] = value;
    }
  }
  return seen;
}

test("independent tests get the same responses in any interleaving", async () => {
  const inOrder = (call) => interleave(call, () => 0);
  const { keys: known } = await run({ seed: 0, known: undefined, allowed: [] }, inOrder);

  for (const seed of [1, 2]) {
    const expected = await run({ seed, known }, inOrder);
    assert.ok(expected.staleReads.length > 0);

    let turn = 0;
    for (const choose of [(count) => turn++ % count, (count) => randomInt(count)]) {
      const { seen } = await run({ seed, known }, (call) => interleave(call, choose));
      assert.deepEqual(seen, expected.seen, `seed ${seed}, ${choose}`);
    }
  }
});

// 300 keys need more timelines than the server's limit of 256 sessions.
test("session eviction preserves responses and explanations", async () => {
  const steps = (others) => async (call) => {
    const seen = [];
    for (let round = 0; round < 8; round++) {
      await call("PUT", "/a", `${round}`);
      if (round === 4) {
        for (let key = 0; key < others; key++) await call("PUT", `/other${key}`);
      }
      seen.push((await call("GET", "/a")).text);
    }
    for (let key = 0; key < others; key++) await call("GET", `/other${key}`);
    return seen;
  };

  const known = [["kv", "a"]];
  const alone = await run({ known }, steps(0));
  const allowed = alone.staleReads.slice(-1).map((read) => read.id);

  const expected = await run({ known, allowed, explain: true }, steps(0));
  const crowded = await run({ known, allowed, explain: true }, steps(300));
  assert.deepEqual(crowded.seen, expected.seen);
  assert.deepEqual(
    crowded.staleReads[0].explanation.events,
    expected.staleReads[0].explanation.events,
  );
});

// 300 operations pause for about 90 s in total, well past the 60 s TTL.
test("scheduled pauses don't expire values", () =>
  run({}, async (call) => {
    await call("PUT", "/brief?expiration_ttl=60", "x");
    for (let read = 0; read < 300; read++) await call("GET", "/brief");
    assert.equal((await call("GET", "/brief")).text, "x");
  }));

// After a 50 s advance, pauses push only the lagging store past the 60 s TTL. After 61 s, the value
// has expired in both stores.
/** @type {[number, string[]][]} */
const cases = [
  [50, ["new-brief"]],
  [61, []],
];
for (const [seconds, brief] of cases) {
  test(`lists can still be stale ${seconds} s after a put with a 60 s TTL`, async () => {
    const { seen, staleReads } = await run({}, async (call) => {
      await call("PUT", "/new-brief?expiration_ttl=60", "x");
      await call("POST", `/edgelag/advance?seconds=${seconds}`);
      for (let read = 0; read < 60; read++) await call("GET", "/?prefix=new");

      const lists = [];
      for (let round = 0; round < 8; round++) {
        await call("PUT", `/new${round}`, "y");
        lists.push(await listKeys(call, "/?prefix=new"));
      }
      return lists;
    });

    for (const names of seen) {
      const briefNames = names.filter((name) => name === "new-brief");
      assert.deepEqual(briefNames, brief);
      assert.deepEqual(names, names.toSorted());
    }

    const incomplete = seen.filter((names, round) => names.length < brief.length + round + 1);
    assert.ok(incomplete.length > 0);
    assert.equal(staleReads.length, incomplete.length);
  });
}

// Every Workers KV cache and replica converges within two minutes.
test("bindings see REST API writes", async () => {
  const { staleReads } = await run({}, async (call) => {
    const namespace = "/client/v4/accounts/a/storage/kv/namespaces/kv";
    const entries = [
      { key: "a/ü", value: "eA==", base64: true, metadata: { n: 1 } },
      { key: "b", value: "y", expiration: Math.floor(Date.now() / 1000) + 3600 },
      { key: "c", value: "z" },
    ];
    await call("PUT", `${namespace}/bulk`, JSON.stringify(entries));
    await call("POST", `${namespace}/bulk/delete`, '["c"]');
    await call("PUT", `${namespace}/values/d`, "w");
    await call("POST", "/edgelag/advance?seconds=120");

    const texts = [];
    for (const key of ["a%2F%C3%BC", "b", "c", "d"]) {
      texts.push((await call("GET", `/${key}`)).text);
    }
    assert.deepEqual(texts, ["x", "y", "", "w"]);
    assert.equal((await listKeys(call, "/")).length, 3);
  });
  assert.deepEqual(staleReads, []);
});
