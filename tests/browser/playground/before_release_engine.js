// Needs the engine from tools/wasm/build.sh, so only tools/before-release.sh runs this file.

import assert from "node:assert/strict";
import { test } from "node:test";

import { repositoryFile, repositoryPath } from "../support/edgelag.js";
import { Playground } from "./playground.js";

test("a page with the WebAssembly engine shows the same report as the server", async (t) => {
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
  await playground.folder.run("play mine.toml -o page.html --engine", { args: [engine] });
  await playground.load(playground.folder.url("page.html"));
  assert.deepEqual(await reportAfterChange(), native);
  playground.assertEmptyConsole();
});
