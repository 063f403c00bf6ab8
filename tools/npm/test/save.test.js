// Checks that saving a failure diagram never overwrites an existing file.
import assert from "node:assert/strict";
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { report } from "../lib/test/report.js";

test("saves a diagram under an unused name", (context) => {
  const folder = mkdtempSync(join(tmpdir(), "edgelag-"));
  context.after(() => rmSync(folder, { recursive: true }));
  const existingFiles = ["edgelag-seed-3.svg", "edgelag-seed-3.svg.part"];
  for (const name of existingFiles) writeFileSync(join(folder, name), "mine");
  symlinkSync("nowhere", join(folder, "edgelag-seed-3.2.svg"));

  const explanation = { events: [], advice: [], diagram: "<svg></svg>" };
  const run = { output: "", staleReads: [{ kind: "get", key: "k", explanation }] };
  const { lines } = report({ kind: "found", run, seed: 3 }, { folder, repeat: String });

  const diagramPath = join(folder, "edgelag-seed-3.3.svg");
  assert.ok(lines.includes(`Diagram: ${diagramPath}`), lines.join("\n"));
  assert.equal(readFileSync(diagramPath, "utf8"), "<svg></svg>");
  for (const name of existingFiles) assert.equal(readFileSync(join(folder, name), "utf8"), "mine");
  assert.equal(readdirSync(folder).length, 4);
});
