// Draws the whole recording as a timeline strip. Replicas and caches get one row per store group,
// colored to show when they were current or outdated.

import { fill, s } from "../common/dom.js";
import { trimmed } from "../common/format.js";
import {
  NARROW_WIDTH,
  clamp,
  truncateToWidth,
  legendItem,
  onWidth,
  tickText,
  translation,
} from "./drawing.js";
import { STORE_SHAPES } from "./live_map.js";
import { STORE_NAMES, describeRead } from "./moments.js";
import { countAt } from "./replay.js";

const ROW_HEIGHT = 31;
const BAR_HEIGHT = 13;
/** Offset from the row top to the marker centers, low enough to clear the version bars. */
const MARK_OFFSET = 21;
const AXIS_HEIGHT = 20;
const MAX_ROWS = 14;
/** Rows reserved for replicas so that caches can't crowd them out. */
const MIN_REPLICA_ROWS = 3;
/** Above this many commits, the strip omits commit lines entirely. */
const MAX_COMMIT_LINES = 12;

/** Above this many stale reads, their markers shrink to thin ticks. */
const MAX_LARGE_MARKS = 80;

/** Picks a round tick interval (1, 2, or 5 × 10^n) that splits `length` into at most `parts`. */
function roundInterval(length, parts) {
  const exact = length / parts;
  const power = 10 ** Math.floor(Math.log10(exact));
  return [1, 2, 5, 10].map((factor) => factor * power).find((interval) => interval >= exact);
}

/** Maps each location to the row index for its operations, preferring a cache over a replica. */
function operationRows(rows) {
  const rowByLocation = new Map();
  for (const [index, { kind, location }] of rows.entries()) {
    if (kind === "upper") continue;
    if (kind !== "replica" || !rowByLocation.has(location)) rowByLocation.set(location, index);
  }
  return rowByLocation;
}

/** Creates an operation's marker, centered on the origin. */
function operationMark(replay, { kind, failure, behind }) {
  const outcome = failure === null ? "" : " failed";
  if (kind !== "read")
    return s("path", { class: `write-mark${outcome}`, d: STORE_SHAPES.replica(4) });
  if (behind > 0) return staleMark(replay);
  return s("path", { class: `read-mark${outcome}`, d: "M0 -4V4" });
}

function staleMark(replay) {
  if (replay.stale.length > MAX_LARGE_MARKS) {
    return s("g", { class: "stale-mark" }, s("path", { class: "tick", d: "M0 -6V6" }));
  }

  const cross = s("path", { d: "M-2.4 -2.4L2.4 2.4M2.4 -2.4L-2.4 2.4" });
  return s("g", { class: "stale-mark" }, s("circle", { r: 6 }), cross);
}

function takeoverMark() {
  return s("path", { class: "takeover-mark", d: "M0 -6L6 5H-6Z" });
}

function markName({ kind, failure, behind }) {
  const name = kind === "read" ? "read" : "write";
  if (failure !== null) return `failed ${name}`;
  return behind > 0 ? "stale read" : name;
}

/** Creates a legend entry for each marker type in the recording. */
export function markLegend(replay) {
  const marks = new Map();
  for (const operation of replay.operations) {
    const name = markName(operation);
    if (operation.ended === null || marks.has(name)) continue;
    marks.set(name, operationMark(replay, operation));
  }
  if (replay.takeovers.length > 0) marks.set("becomes the primary", takeoverMark());

  return [...marks].map(([name, mark]) => legendItem(mark, name));
}

export class Strip {
  /**
   * Mounts the strip in `host`. Scrubbing calls `seek(time)`, and clicking a stale read calls
   * `choose(read)`. Each redraw calls `align(fraction)` with the label column's relative width.
   */
  constructor(host, replay, { seek, choose, align }) {
    this.replay = replay;
    this.choose = choose;
    this.align = align;

    this.svg = s("svg", { class: "strip", "aria-hidden": "true" });
    host.append(this.svg);

    this.svg.addEventListener("pointerdown", (event) => {
      if (event.target.closest(".stale-read")) return;
      this.svg.setPointerCapture(event.pointerId);
      seek(this.timeAt(event));
    });
    this.svg.addEventListener("pointermove", (event) => {
      if (this.svg.hasPointerCapture(event.pointerId)) seek(this.timeAt(event));
    });

    onWidth(host, (width) => {
      this.width = width;
      this.draw();
    });
  }

  /** Converts a pointer event's position to simulated time. */
  timeAt(event) {
    const { from, until } = this.replay;
    const pixels = event.clientX - this.svg.getBoundingClientRect().left;
    const x = (pixels / this.svg.clientWidth) * this.width;
    const fraction = (x - this.left) / (this.width - this.left);
    return from + fraction * (until - from);
  }

  x(t) {
    const { from, until } = this.replay;
    const fraction = (clamp(t, from, until) - from) / (until - from);
    return this.left + fraction * (this.width - this.left);
  }

  /** Selects the rows to draw: replicas first, then caches and clients ranked by stale reads. */
  rows() {
    const { groups, stale, operations } = this.replay;
    const weight = ({ location }) =>
      countAt(stale, location) * 1000 + countAt(operations, location);
    const readers = [...this.cacheRows(), ...this.clientRows()];
    readers.sort((a, b) => weight(b) - weight(a));

    const replicas = groups.filter((group) => group.kind === "replica");
    const replicaRows = Math.max(MAX_ROWS - readers.length, MIN_REPLICA_ROWS);
    return [...replicas.slice(0, replicaRows), ...readers].slice(0, MAX_ROWS);
  }

  /** Returns the cache groups that hold an unexpired entry at some point in the recording. */
  cacheRows() {
    const { groups, from } = this.replay;
    const isUsed = ({ held }) => held.some((entry) => entry.expires > from);
    return groups.filter((group) => group.kind !== "replica" && group.members.some(isUsed));
  }

  /** Returns a row for each client location with no replica, edge cache, or local cache. */
  clientRows() {
    const locations = new Set(this.replay.operations.map((operation) => operation.location));
    for (const group of this.replay.groups) {
      if (group.kind !== "upper") locations.delete(group.location);
    }
    return [...locations].map((location) => ({ kind: "clients", location, members: [] }));
  }

  draw() {
    const { width, replay, svg } = this;
    this.left = width < NARROW_WIDTH ? 104 : 170;
    this.align(this.left / width);

    const rows = this.rows();
    const bottom = rows.length * ROW_HEIGHT;
    const height = bottom + AXIS_HEIGHT;
    fill(svg, { viewBox: `0 0 ${width} ${height}`, width, height }, []);
    svg.replaceChildren();

    for (const fault of replay.faults) this.drawFault(fault, bottom);
    for (const [index, row] of rows.entries()) this.drawRow(row, index * ROW_HEIGHT);
    this.drawAxis(bottom);
    this.drawCommits(bottom);
    for (const takeover of replay.takeovers) this.drawTakeover(takeover, rows);

    const rowByLocation = operationRows(rows);
    for (const operation of replay.operations) {
      if (operation.ended === null || !rowByLocation.has(operation.location)) continue;
      this.drawOperation(
        operation,
        rowByLocation.get(operation.location) * ROW_HEIGHT + MARK_OFFSET,
      );
    }

    this.head = this.add("path", { class: "playhead", d: `M0 0V${bottom + 4}` });
    this.show(this.time ?? replay.from);
  }

  /** Appends an SVG element on top of the existing ones and returns it. */
  add(name, attributes, ...children) {
    return this.svg.appendChild(s(name, attributes, ...children));
  }

  drawRow(row, y) {
    if (row.kind in STORE_SHAPES) {
      const d = STORE_SHAPES[row.kind](4.5);
      this.add("path", { class: "row-sign", d, transform: `translate(8 ${y + 8})` });
    }

    const name = truncateToWidth(this.replay.city(row.location), this.left - 26);
    this.add("text", { class: "row-name", x: 18, y: y + 12 }, name);
    this.add("text", { class: "row-kind", x: 18, y: y + 24 }, STORE_NAMES[row.kind] ?? row.kind);
    this.add("path", { class: "row-track", d: `M${this.left} ${y + MARK_OFFSET}H${this.width}` });

    const height = BAR_HEIGHT / Math.max(row.members.length, 1);
    for (const [index, member] of row.members.entries()) {
      const top = y + 2 + index * height;
      for (const entry of member.held) this.drawEntry(entry, top, height);

      // Paint outages over the entries, since a store can't serve them while it's down.
      for (const [start, end] of this.replay.downtimes(row, member)) {
        this.drawBar({ look: "down", start, end }, "down", top, height);
      }
    }
  }

  /** Draws one bar per phase of an entry's lifetime: pending, current, outdated, and expired. */
  drawEntry({ version, from, until, expires }, y, height) {
    const outdated = Math.max(this.replay.outdatedSince(version), from);
    const committed = Math.max(this.replay.committedSince(version), from);
    const periods = [
      { look: "pending", start: from, end: Math.min(committed, until, expires) },
      { look: "current", start: committed, end: Math.min(outdated, until, expires) },
      { look: "outdated", start: outdated, end: Math.min(until, expires) },
      { look: "expired", start: Math.max(expires, from), end: until },
    ];

    for (const period of periods) this.drawBar(period, `v${version}`, y, height);
  }

  drawBar({ look, start, end }, name, y, height) {
    if (end <= start || end <= this.replay.from) return;

    const x = this.x(start);
    const length = this.x(end) - x;
    const width = Math.max(length - 0.6, 0.6);
    this.add("rect", { class: `bar ${look}`, x, y, width, height: height - 0.5 });

    const hasRoom = height > 10 && length > 24;
    if (hasRoom && look !== "expired") {
      this.add("text", { class: `bar-name ${look}`, x: x + 5, y: y + 10 }, name);
    }
  }

  drawFault({ label, from, until }, height) {
    const x = this.x(from);
    const width = Math.max(this.x(until) - x, 1);
    this.add("rect", { class: "fault-band", x, y: 0, width, height }, s("title", {}, label));
  }

  drawCommits(bottom) {
    const { commits, from, until } = this.replay;
    const visibleCommits = commits.filter(({ since }) => since > from && since < until);
    if (visibleCommits.length > MAX_COMMIT_LINES) return;

    for (const { since } of visibleCommits) {
      this.add("path", { class: "commit", d: `M${this.x(since)} 0V${bottom}` });
    }
  }

  drawTakeover({ at, location }, rows) {
    const index = rows.indexOf(this.replay.group("replica", location));
    if (index < 0) return;

    const transform = translation(this.x(at), index * ROW_HEIGHT + MARK_OFFSET);
    this.add("g", { transform }, takeoverMark());
  }

  drawAxis(y) {
    const { from, until } = this.replay;
    const interval = roundInterval(until - from, this.width < NARROW_WIDTH ? 4 : 8);

    for (let tick = Math.ceil(from / interval); tick <= until / interval; tick += 1) {
      const t = tick * interval;
      this.svg.append(tickText(`${trimmed(t, 3)} s`, this.x(t), y + 15, this.width));
    }
  }

  /** Draws a marker at a write's start time or a read's end time. */
  drawOperation(operation, y) {
    const x = this.x(operation.kind === "read" ? operation.ended : operation.begun);
    const mark = operationMark(this.replay, operation);
    const marker = this.add("g", { transform: translation(x, y) }, mark);

    if (operation.behind > 0) {
      const title = s("title", {}, describeRead(this.replay, operation));
      fill(marker, { class: "stale-read", onclick: () => this.choose(operation) }, [title]);
    }
  }

  show(t) {
    this.time = t;
    this.head?.setAttribute("transform", `translate(${this.x(t).toFixed(1)} 0)`);
  }
}
