// Measures builder latency, from a click to the first estimate and to the final results.
//
//     EDGELAG=target/release/edgelag node benches/builder.mjs

import { test } from "node:test";

import { Playground } from "../tests/browser/playground/playground.js";

const CLICKS = [
  ["Replicas", "Singapore"],
  ["Replication", "Quorum"],
  ["Write quorum (W)", "3"],
  ["Cache TTL", "10s"],
  ["Cache TTL", "300s"],
  ["Fault", "Partition Asia"],
  ["Fault", "None"],
  ["Replication", "Consensus"],
  ["Or a preset", "Workers KV"],
];

/** Records how many ms after the last control change each state is reached. Runs in the page. */
function watchStates() {
  const times = {};
  let start;
  addEventListener("change", () => (start = performance.now()), { capture: true });
  new MutationObserver(() => {
    times[document.documentElement.dataset.state] = Math.round(performance.now() - start);
  }).observe(document.documentElement, { attributeFilter: ["data-state"] });
  return times;
}

test("builder latency", async (t) => {
  const playground = await Playground.open(t);
  const times = await playground.page.evaluateHandle(watchStates);

  for (const [control, choice] of CLICKS) {
    await playground.choose(control, choice);
    const { provisional, finished } = await times.jsonValue();
    console.log(`${control}: ${choice}: first estimate ${provisional} ms, final ${finished} ms`);
  }
});
