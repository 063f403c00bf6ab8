// The pages format numbers like the command line.

import assert from "node:assert/strict";
import { test } from "node:test";

import { seconds } from "../../src/teach/pages/common/format.js";
import { csvRows, repositoryFile } from "./support/edgelag.js";

// Expected: the samples of the Rust unit test. Scripts don't format percentages or intervals,
// which the engine sends as text.
test("the script formats numbers like the command line", () => {
  const samples = csvRows(repositoryFile("src/report/text/samples.csv"));
  assert.ok(samples.length >= 4);
  for (const { value, text } of samples) {
    assert.equal(seconds(Number(value)), text);
  }
});
