// Tests the WebAssembly engine. Requires tools/wasm/build.sh, so `npm test` leaves this file to
// `npm run wasm`.

import assert from "node:assert/strict";
import { test } from "node:test";

import { repositoryFile, repositoryPath } from "../support/edgelag.js";
import { Playground } from "./playground.js";

test("the WebAssembly and native engines produce the same report", async (t) => {
  const files = { "mine.toml": repositoryFile("scenarios/quickstart.toml") };
  const playground = await Playground.open(t, { files });

  async function reportAfterChange() {
    await playground.choose("Cache TTL", "60s");
    return {
      summary: await playground.first("#summary").innerHTML(),
      evidence: await playground.first("#charts").innerHTML(),
    };
  }

  const native = await reportAfterChange();
  assert.match(native.evidence, /<svg/);

  const engine = repositoryPath("target/wasm/engine.wasm");
  await playground.dir.run("play mine.toml -o page.html --engine", { args: [engine] });
  await playground.load(playground.dir.url("page.html"));
  assert.deepEqual(await reportAfterChange(), native);
  playground.assertEmptyConsole();
});
