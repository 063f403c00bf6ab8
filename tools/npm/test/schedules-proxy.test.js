// What a suite sees behind the proxy of `edgelag test`. Needs EDGELAG_BINARY.
import assert from "node:assert/strict";
import { randomInt, randomUUID } from "node:crypto";
import { test } from "node:test";
import { send } from "../lib/test/http.js";
import { runSchedule } from "../lib/test/run.js";

/** Runs `steps(call)` as a suite that fails, so that its stale reads are explained. */
function run(options, steps) {
  const suite = async (url) => {
    const call = async (method, path, body = "", headers = {}) => {
      const answer = await send(url, { method, path, headers, body: Buffer.from(body) });
      return { ...answer, text: String(answer.body) };
    };
    return { failed: true, seen: await steps(call) };
  };
  return runSchedule(suite, { seed: 1, known: [], ...options });
}

/** Writes the number of each round, and returns what a get, a bulk get and a list say about it. */
async function rounds(call) {
  const seen = [];
  for (let round = 0; round < 8; round++) {
    for (const key of ["a", "b%2F%C3%BC", `new${round}`]) {
      const put = await call("PUT", `/${key}`, `${round}`);
      assert.equal(put.status, 200);
    }

    const bulk = await call("POST", "/bulk/get", JSON.stringify({ keys: ["a", "b/ü"] }));
    const names = await listed(call, "/?prefix=new");
    const single = await call("GET", "/a");

    const values = JSON.parse(bulk.text);
    seen.push([single.text, values.a, values["b/ü"], `${names.length - 1}`]);
  }
  return seen;
}

/** The names of the keys in a list. */
async function listed(call, path) {
  const { text } = await call("GET", path);
  return JSON.parse(text).keys.map((key) => key.name);
}

/** A current answer is the number of its round. */
const wrongAnswers = ({ seen }) =>
  seen.flatMap((answers, round) => answers.filter((answer) => answer !== `${round}`)).length;

test("gets, bulk gets and lists are stale only where that is allowed", async () => {
  const all = await run({}, rounds);
  assert.equal(wrongAnswers(all), all.staleReads.length);
  assert.equal(wrongAnswers(await run({ allowed: [] }, rounds)), 0);

  for (const kind of ["get", "bulk get", "list"]) {
    // Of a bulk get with two stale values, only one must remain.
    const isWanted = (read, at, reads) =>
      read.kind === kind && (kind !== "bulk get" || reads[at - 1]?.kind === kind);
    const { id } = all.staleReads.findLast(isWanted);
    const one = await run({ allowed: [id], explain: true }, rounds);
    assert.equal(wrongAnswers(one), 1, kind);
    if (kind !== "list") assert.match(one.staleReads[0].explanation.diagram, /<svg/);
  }
});

// Workers KV removes a value after its expiration_ttl, which must be at least 60 s.
test("current values have metadata, expire, and end with a reset; errors keep their text", () =>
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

// The example of the guide: Tokyo has cached the old value.
test("a test with its own session keeps its cities and its stale values", () =>
  run({ allowed: [] }, async (call) => {
    const at = (city) => ({ "el-session": "own", "el-location": city });
    await call("GET", "/a", "", at("Tokyo"));
    await call("PUT", "/a", "new", at("Paris"));
    assert.equal((await call("GET", "/a", "", at("Tokyo"))).status, 404);
  }));

test("requests of other sites are refused before they change anything", async () => {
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
 * The operations of a test that shares no key with others. Yields after each request; returns what
 * it has read.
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
 * Runs three such tests. `choose(count)` gives the position of the unfinished test that sends the
 * next request.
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

test("a seed gives independent tests the same answers in any interleaving", async () => {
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

// A server has at most 256 sessions.
test("hundreds of other keys change neither answers nor explanations", async () => {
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

// The pauses of 300 operations add up to about 90 s.
test("the pauses of a schedule let no value expire", () =>
  run({}, async (call) => {
    await call("PUT", "/brief?expiration_ttl=60", "x");
    for (let read = 0; read < 300; read++) await call("GET", "/brief");
    assert.equal((await call("GET", "/brief")).text, "x");
  }));

// After 50 s, the pauses let the value expire in the lagging store only; after 61 s, it has expired
// in both.
/** @type {[number, string[]][]} */
const cases = [
  [50, ["new-brief"]],
  [61, []],
];
for (const [seconds, brief] of cases) {
  test(`lists are stale also ${seconds} s after the put of a value that lasts 60 s`, async () => {
    const { seen, staleReads } = await run({}, async (call) => {
      await call("PUT", "/new-brief?expiration_ttl=60", "x");
      await call("POST", `/edgelag/advance?seconds=${seconds}`);
      for (let read = 0; read < 60; read++) await call("GET", "/?prefix=new");

      const lists = [];
      for (let round = 0; round < 8; round++) {
        await call("PUT", `/new${round}`, "y");
        lists.push(await listed(call, "/?prefix=new"));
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

// After two minutes, no cache or replica of Workers KV has an old value.
test("bindings see the writes of the REST API", async () => {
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
    assert.equal((await listed(call, "/")).length, 3);
  });
  assert.deepEqual(staleReads, []);
});
