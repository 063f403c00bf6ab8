// Draws the lanes that follow a lesson's controls. See src/teach/playground/lessons/diagram/.
//
// Everything is placed in percent of the axis, so the diagram fits any screen and any font size.

import { h } from "../common/dom.js";

/** If a lane has more operations than this, all of them are drawn small. */
const MAX_ROUND_MARKS = 25;
/** An operation gets its label only if this fraction of the axis after it is free. */
const MIN_LABEL_GAP = 0.08;
/** A shorter span isn't worth outlining. */
const MIN_OUTLINE = 0.01;

/**
 * Draws `diagram` under a `heading` and its `notes`. If there's an `original` to compare with,
 * outlines where its stores were out of date.
 */
export function lessonDiagram(diagram, { heading, notes, original = null }) {
  const { lanes, callout, ticks } = diagram;
  const isDense = lanes.some((lane) => lane.marks.length > MAX_ROUND_MARKS);
  const outlines = lanes.map((lane) => outdatedSpans(original, lane));
  const legend = [...diagram.legend];
  if (outlines.flat().length > 0) legend.push({ look: "outline", label: "before your change" });

  const rows = lanes.flatMap((lane, index) => [
    h("div", { class: "name" }, lane.role, " ", h("small", {}, lane.location)),
    laneTrack(lane, outlines[index], calloutPoints(callout, index)),
  ]);
  const writes = lanes.flatMap((lane) => lane.marks).filter((mark) => mark.look === "write");
  const guides = h(
    "div",
    { class: "guides" },
    writes.map((write) => placed("commit", write.at)),
    placed(`pointer ${callout.look}`, callout.at),
  );

  return h(
    "figure",
    { class: "diagram" },
    h(
      "figcaption",
      {},
      h("b", {}, heading),
      notes.map((note) => h("span", {}, note)),
    ),
    diagramAxis(ticks),
    h("div", { class: isDense ? "lanes dense" : "lanes", "aria-hidden": "true" }, guides, rows),
    calloutBox(callout),
    h("ul", { class: "key" }, legend.map(diagramLegendItem)),
  );
}

/** Returns the spans in which the `original` of `lane` was out of date, if they have changed. */
function outdatedSpans(original, lane) {
  const outdated = ({ spans }) =>
    spans.filter(({ look, from, to }) => look === "outdated" && to - from >= MIN_OUTLINE);
  const isSame = ({ role, location }) => role === lane.role && location === lane.location;

  const spans = original?.lanes.filter(isSame).flatMap(outdated) ?? [];
  return JSON.stringify(spans) === JSON.stringify(outdated(lane)) ? [] : spans;
}

/** Creates an element that starts at `from` on the axis and, if `to` is given, ends there. */
function placed(className, from, to = null, ...children) {
  const element = h("div", { class: className }, ...children);
  element.style.left = `${100 * from}%`;
  if (to !== null) element.style.width = `${100 * (to - from)}%`;
  return element;
}

function laneTrack({ spans, marks }, outlines, points) {
  const starts = [...marks.map((mark) => mark.at), 1];
  const hasRoom = ({ at }) => starts.every((next) => next <= at || next >= at + MIN_LABEL_GAP);

  return h(
    "div",
    { class: "track" },
    spans.map(({ from, to, look, label }) =>
      placed(`span ${look}`, from, to, look !== "fault" && h("span", {}, label)),
    ),
    outlines.map(({ from, to }) => placed("span outline", from, to)),
    marks.flatMap((mark) => [
      placed(`duration ${mark.look}`, mark.from, mark.to),
      placed(`mark ${mark.look}`, mark.at, null, hasRoom(mark) && h("span", {}, mark.label)),
    ]),
    points,
  );
}

/** Rings the marked operation if it's in lane `index`, and the responses that it got from there. */
function calloutPoints({ lane, at, look, responses }, index) {
  const sent = responses.filter(([source]) => source === index);
  const points = sent.map(([, time]) => placed("mark response", time));
  return lane === index ? [placed(`ring ${look}`, at)] : points;
}

function calloutBox({ at, look, text }) {
  const box = h("p", { class: `callout ${look}` }, look === "ok" ? "✓ " : "✗ ", text);
  // The box touches the pointer wherever that is, and never leaves the axis.
  box.style.left = `${100 * at}%`;
  box.style.translate = `${-100 * at}%`;
  return h("div", { class: "under-axis" }, box);
}

function diagramAxis(ticks) {
  const labels = ticks.map((label, index) => {
    const at = index / (ticks.length - 1);
    return placed("tick", at, null, label);
  });
  return h("div", { class: "axis", "aria-hidden": "true" }, labels);
}

function diagramLegendItem({ look, label }) {
  const isSpan = ["current", "outdated", "fault", "outline"].includes(look);
  return h("li", {}, h("i", { class: `${isSpan ? "span" : "mark"} ${look}` }), label);
}
