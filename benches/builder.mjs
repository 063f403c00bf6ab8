// Measures builder latency, from a click to the first estimate and to the final results, and lesson
// latency, from a slider's move to the next painted frame.
//
//     EDGELAG=target/release/edgelag node benches/builder.mjs

import { test } from "node:test";

import { Playground } from "../tests/browser/playground/playground.js";
import { DESKTOP, Tab } from "../tests/browser/support/browser.js";
import { TempDir, fetchLessons } from "../tests/browser/support/edgelag.js";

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

/** Moves through every choice of every control, and returns the slowest redraw. Runs in the page. */
async function slowestRedraw() {
  const nextFrame = () => new Promise((resolve) => requestAnimationFrame(resolve));

  let slowest = 0;
  for (const input of document.getElementById("task-controls").querySelectorAll("input")) {
    for (let stop = 0; stop <= Number(input.max); stop += 1) {
      const start = performance.now();
      if (input.type === "range") input.valueAsNumber = stop;
      else input.click();
      input.dispatchEvent(new Event("input"));

      // The second frame starts after the first was painted.
      await nextFrame();
      await nextFrame();
      slowest = Math.max(slowest, performance.now() - start);
    }
  }
  return Math.round(slowest);
}

test("lesson latency", async (t) => {
  const tab = await Tab.blank(t, DESKTOP);
  const server = await new TempDir().serve(t);

  for (const { name } of await fetchLessons(server)) {
    const start = performance.now();
    await tab.load(`${server}#${name}&present=5`);
    await tab.first("[data-part=task][data-ready]").waitFor();
    const ready = Math.round(performance.now() - start);

    const redraw = await tab.page.evaluate(slowestRedraw);
    console.log(`${name}: all settings ready in ${ready} ms, slowest redraw ${redraw} ms`);
  }
});
