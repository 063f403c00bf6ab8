// The panel "Replay a write": one key of one trial on a map, with explanations of its stale reads.

import { h } from "../common/dom.js";
import { createWorld } from "../playback/world.js";

/**
 * Records a trial of a scenario, and shows it. `ask(request)` asks the engine. The `options` are
 * `hasFixes` and those of `createWorld`.
 */
export async function showPlayback(panel, { name, text }, ask, options = {}) {
  const { hasFixes = true, ...words } = options;
  const waiting = h("p", { class: "fine" }, "Rerunning a trial and recording one of its keys…");
  panel.replaceChildren(waiting);

  // After each wait, a newer run may have taken the panel.
  const recording = await ask({ request: "record", name, text });
  if (!waiting.isConnected) return;
  if (!recording || recording.failure) {
    const reason = recording?.failure ?? "the recording was stopped";
    panel.replaceChildren(h("p", { class: "notice" }, `No playback: ${reason}`));
    return;
  }

  const world = h("div");
  const why = h("div", { class: "explanation", "aria-live": "polite" });
  panel.replaceChildren(world, why);

  // The map needs the width of its container.
  await untilVisible(panel);
  if (!world.isConnected) return;

  const explain = (read) => ask({ request: "explain", name, text, ...read });
  createWorld(world, recording, { onSelect: explainer(why, explain, hasFixes), ...words });

  // In a presentation, the space bar plays.
  if (document.documentElement.dataset.step === "world") world.querySelector(".play").focus();
}

function untilVisible(element) {
  return new Promise((resolve) => {
    const observer = new ResizeObserver(() => {
      if (element.clientWidth === 0) return;
      observer.disconnect();
      resolve();
    });
    observer.observe(element);
  });
}

/** The function that explains a selected read in an element, or empties that for `null`. */
function explainer(element, explain, hasFixes) {
  let latest = null;

  return async (read) => {
    latest = read;
    element.replaceChildren();
    if (!read) return;

    // First what happened, then the fixes, which takes longer.
    for (const withFixes of hasFixes ? [false, true] : [false]) {
      const answer = await explain({ ...read, with_fixes: withFixes });
      if (latest !== read) return;

      if (answer && !answer.failure) element.replaceChildren(...explained(answer));
      if (!withFixes) element.scrollIntoView({ block: "nearest" });
    }
  };
}

/** The explanation of a stale read: the chart with its title, what happened, and the fixes. */
function explained({ heading, sentences, svg, verdict, fixes }) {
  const url = URL.createObjectURL(new Blob([svg], { type: "image/svg+xml" }));
  const image = h("img", { src: url, alt: heading, onload: () => URL.revokeObjectURL(url) });
  const story = sentences.map((text) => h("p", {}, text));
  if (!verdict) return [image, ...story];

  return [h("h3", {}, verdict), ...fixes.map((text) => h("p", {}, text)), image, ...story];
}
