// What a suite sees behind the proxy of `edgelag test`. Needs EDGELAG_BINARY.
import assert from "node:assert/strict";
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
    for (const key of ["a", "b%2F%C3%BC", `new${round}`])
      assert.equal((await call("PUT", `/${key}`, `${round}`)).status, 200);
    const bulk = JSON.parse((await call("POST", "/bulk/get", JSON.stringify({ keys: ["a", "b/ü"] }))).text);
    const list = JSON.parse((await call("GET", "/?prefix=new")).text);
    seen.push([(await call("GET", "/a")).text, bulk.a, bulk["b/ü"], `${list.keys.length - 1}`]);
  }
  return seen;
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
    const isWanted = (read, at, reads) => read.kind === kind && (kind !== "bulk get" || reads[at - 1]?.kind === kind);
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
