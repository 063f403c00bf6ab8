// The "Replay a write" panel animates one key from one trial on a map and explains its stale reads.

import { h } from "../common/dom.js";
import { createWorld } from "../playback/world.js";

/**
 * Records a trial and replays it in `panel`. `send(request)` queries the engine. `options.hasFixes`
 * enables suggested fixes, and all other options are forwarded to `createWorld`.
 */
export async function showPlayback(panel, { name, text }, send, options = {}) {
  const { hasFixes = true, ...worldOptions } = options;
  const placeholder = h("p", { class: "fine" }, "Rerunning a trial and recording one of its keys…");
  panel.replaceChildren(placeholder);

  // A newer run can replace the panel's contents during any `await`, so check after each one.
  const recording = await send({ request: "record", name, text });
  if (!placeholder.isConnected) return;
  if (!recording || recording.failure) {
    const reason = recording?.failure ?? "the recording was stopped";
    panel.replaceChildren(h("p", { class: "notice" }, `No playback: ${reason}`));
    return;
  }

  const world = h("div");
  const why = h("div", { class: "explanation", "aria-live": "polite" });
  panel.replaceChildren(world, why);

  // The map sizes itself to its container, which has no width while hidden.
  await untilVisible(panel);
  if (!world.isConnected) return;

  const explain = (read) => send({ request: "explain", name, text, ...read });
  createWorld(world, recording, {
    onSelect: createExplainer(why, explain, hasFixes),
    ...worldOptions,
  });

  // Focus the play button so that a presenter can start playback with the space bar.
  if (document.documentElement.dataset.step === "world") world.querySelector(".play").focus();
}

/** @returns {Promise<void>} */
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

/** Returns a selection handler that explains a read in `element`, or clears it when given null. */
function createExplainer(element, explain, hasFixes) {
  let latestRead = null;

  return async (read) => {
    latestRead = read;
    element.replaceChildren();
    if (!read) return;

    // Fixes take longer to compute, so show the explanation without them first.
    for (const withFixes of hasFixes ? [false, true] : [false]) {
      const response = await explain({ ...read, with_fixes: withFixes });
      if (latestRead !== read) return;

      if (response && !response.failure) element.replaceChildren(...renderExplanation(response));
      if (!withFixes) element.scrollIntoView({ block: "nearest" });
    }
  };
}

/** Renders a stale read's explanation: any suggested fixes, then the chart and the narrative. */
function renderExplanation({ heading, sentences, svg, verdict, fixes }) {
  const url = URL.createObjectURL(new Blob([svg], { type: "image/svg+xml" }));
  const image = h("img", { src: url, alt: heading, onload: () => URL.revokeObjectURL(url) });
  const story = sentences.map((text) => h("p", {}, text));
  if (!verdict) return [image, ...story];

  return [h("h3", {}, verdict), ...fixes.map((text) => h("p", {}, text)), image, ...story];
}
