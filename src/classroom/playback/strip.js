// The whole recording at a glance: a row for each replica and cache, coloured by whether its version was the newest.

const ROW_HEIGHT = 17;
const AXIS_HEIGHT = 20;
const MOST_ROWS = 14;

/** With more stale reads, their marks are lines. */
const MOST_LARGE_MARKS = 80;

/** A round number that divides a length into about `parts` parts. */
function roundInterval(length, parts) {
  const exact = length / parts;
  const power = 10 ** Math.floor(Math.log10(exact));
  return [1, 2, 5, 10].map((factor) => factor * power).find((interval) => interval >= exact);
}

class Strip {
  /**
   * Calls `seek(time)` while the pointer is down, `choose(read)` on a click on a stale read, and `align(share)` with the
   * width of the names before the time axis.
   */
  constructor(host, replay, { seek, choose, align }) {
    Object.assign(this, { replay, choose, align });
    this.svg = s("svg", { class: "strip", "aria-hidden": "true" });
    host.append(this.svg);
    const seekTo = (event) => {
      const x =
        ((event.clientX - this.svg.getBoundingClientRect().left) / this.svg.clientWidth) *
        this.width;
      seek(
        replay.from + ((x - this.left) / (this.width - this.left)) * (replay.until - replay.from),
      );
    };
    this.svg.addEventListener("pointerdown", (event) => {
      if (event.target.closest(".stale-read")) return;
      this.svg.setPointerCapture(event.pointerId);
      seekTo(event);
    });
    this.svg.addEventListener("pointermove", (event) => {
      if (this.svg.hasPointerCapture(event.pointerId)) seekTo(event);
    });
    onWidth(host, (width) => {
      this.width = width;
      this.draw();
    });
  }

  x(t) {
    const { from, until } = this.replay;
    return (
      this.left +
      ((Math.min(Math.max(t, from), until) - from) / (until - from)) * (this.width - this.left)
    );
  }

  /** The replicas, and the stores and clients of the locations with most stale reads. */
  rows() {
    const { replay } = this;
    const count = (operations, location) =>
      operations.filter((one) => one.location === location).length;
    const isUsed = ({ held }) => held.some((entry) => entry.expires > replay.from);
    const caches = replay.groups.filter(
      (group) => group.kind !== "replica" && group.members.some(isUsed),
    );
    const stored = new Set(
      replay.groups.filter((group) => group.kind !== "upper").map((group) => group.location),
    );
    const clients = [...new Set(replay.operations.map((operation) => operation.location))]
      .filter((location) => !stored.has(location))
      .map((location) => ({ kind: "clients", location, members: [] }));
    const weight = ({ location }) =>
      count(replay.stale, location) * 1000 + count(replay.operations, location);
    const readers = [...caches, ...clients].sort((a, b) => weight(b) - weight(a));
    const replicas = replay.groups.filter((group) => group.kind === "replica");
    return [...replicas.slice(0, Math.max(MOST_ROWS - readers.length, 3)), ...readers].slice(
      0,
      MOST_ROWS,
    );
  }

  draw() {
    const { width, replay } = this;
    this.left = width < 560 ? 104 : 170;
    this.align(this.left / width);
    const rows = this.rows();
    const height = rows.length * ROW_HEIGHT + AXIS_HEIGHT;
    const rowOf = new Map();
    rows.forEach((row, index) => {
      if (row.kind !== "upper" && !(row.kind === "replica" && rowOf.has(row.location)))
        rowOf.set(row.location, index);
    });
    fill(this.svg, { viewBox: `0 0 ${width} ${height}`, width, height }, []);
    this.head = s("path", { class: "playhead", d: `M0 0V${height - AXIS_HEIGHT + 4}` });
    this.svg.replaceChildren(
      ...replay.faults.map((fault) => this.fault(fault, height - AXIS_HEIGHT)),
      ...rows.flatMap((row, index) => this.row(row, index * ROW_HEIGHT)),
      ...this.axis(height - AXIS_HEIGHT),
      ...this.commits(height - AXIS_HEIGHT),
      ...replay.operations.flatMap((operation) =>
        this.mark(operation, rowOf.get(operation.location)),
      ),
      this.head,
    );
    this.show(this.time ?? replay.from);
  }

  row(row, y) {
    const sign = STORE_SHAPES[row.kind]?.(4.5);
    const name = fitted(this.replay.city(row.location), this.left - 26, 12);
    const label = s("text", { class: "row-name", x: 18, y: y + 12 }, name);
    const symbol =
      sign && s("path", { class: "row-sign", d: sign, transform: `translate(8 ${y + 8})` });
    const track = s("path", { class: "row-track", d: `M${this.left} ${y + 8}H${this.width}` });
    const height = (ROW_HEIGHT - 4) / Math.max(row.members.length, 1);
    const bars = row.members.flatMap(({ held }, index) =>
      held.flatMap((entry) => this.bars(entry, y + 2 + index * height, height)),
    );
    return [symbol, label, track, ...bars].filter(Boolean);
  }

  /** An entry is first current, then outdated, and at last expired. */
  bars({ version, from, until, expires }, y, height) {
    const outdated = Math.max(this.replay.outdatedSince(version), from);
    const parts = [
      ["current", from, Math.min(outdated, until, expires)],
      ["outdated", outdated, Math.min(until, expires)],
      ["expired", Math.max(expires, from), until],
    ];
    return parts
      .filter(([, start, end]) => end > start && end > this.replay.from)
      .flatMap(([look, start, end]) => {
        const [x, right] = [this.x(start), this.x(end)];
        const bar = s("rect", {
          class: `bar ${look}`,
          x,
          y,
          width: Math.max(right - x - 0.6, 0.6),
          height: height - 0.5,
        });
        const hasRoom = height > 10 && right - x > 24 && look !== "expired";
        return [
          bar,
          hasRoom && s("text", { class: `bar-name ${look}`, x: x + 5, y: y + 10 }, `v${version}`),
        ];
      })
      .filter(Boolean);
  }

  fault({ label, from, until }, height) {
    const x = this.x(from);
    return s(
      "rect",
      { class: "fault-band", x, y: 0, width: Math.max(this.x(until) - x, 1), height },
      s("title", {}, label),
    );
  }

  commits(bottom) {
    const shown = this.replay.commits.filter(
      ({ since }) => since > this.replay.from && since < this.replay.until,
    );
    return shown.length > 12
      ? []
      : shown.map(({ since }) =>
          s("path", { class: "commit", d: `M${this.x(since)} 0V${bottom}` }),
        );
  }

  axis(y) {
    const { from, until } = this.replay;
    const interval = roundInterval(until - from, this.width < 560 ? 4 : 8);
    const first = Math.ceil(from / interval);
    const count = Math.floor(until / interval) - first + 1;
    return Array.from({ length: count }, (_, index) => {
      const t = (first + index) * interval;
      return tickText(`${trimmed(t, 3)} s`, this.x(t), y + 15, this.width);
    });
  }

  /** The end of an operation. */
  mark(operation, row) {
    if (row === undefined || operation.ended === null) return [];
    const [x, y] = [
      this.x(operation.kind === "read" ? operation.ended : operation.begun),
      row * ROW_HEIGHT + 8,
    ];
    const outcome = operation.failure === null ? "" : " failed";
    if (operation.kind !== "read") {
      const transform = `translate(${x} ${y})`;
      return [s("path", { class: `write-mark${outcome}`, d: STORE_SHAPES.replica(4), transform })];
    }
    if (!operation.behind)
      return [s("path", { class: `read-mark${outcome}`, d: `M${x} ${y - 4}V${y + 4}` })];
    return [
      s(
        "g",
        {
          class: "stale-read",
          transform: `translate(${x} ${y})`,
          onclick: () => this.choose(operation),
        },
        s("title", {}, answerText(this.replay, operation)),
        ...(this.replay.stale.length > MOST_LARGE_MARKS
          ? [s("path", { class: "tick", d: "M0 -6V6" })]
          : [s("circle", { r: 6 }), s("path", { d: "M-2.4 -2.4L2.4 2.4M2.4 -2.4L-2.4 2.4" })]),
      ),
    ];
  }

  show(t) {
    this.time = t;
    this.head?.setAttribute("transform", `translate(${this.x(t).toFixed(1)} 0)`);
  }
}
