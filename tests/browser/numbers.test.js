// Keeps number formatting consistent between the web pages and the CLI.

import assert from "node:assert/strict";
import { test } from "node:test";

import { seconds } from "../../src/teach/pages/common/format.js";
import { csvRows, repositoryFile } from "./support/edgelag.js";

// The samples are shared with the Rust unit test. Percentages and intervals aren't covered because
// the engine sends them preformatted.
test("formats durations like the CLI", () => {
  const samples = csvRows(repositoryFile("src/report/text/samples.csv"));
  assert.ok(samples.length >= 4);
  for (const { value, text } of samples) {
    assert.equal(seconds(Number(value)), text);
  }
});
