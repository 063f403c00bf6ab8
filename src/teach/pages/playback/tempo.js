// Messages take milliseconds while cache entries live for minutes, so no constant playback speed
// suits both. The default tempo compresses the gaps between events logarithmically: a 100 ms gap
// plays for about 1 s, and a 60 s gap for about 3.5 s.

import { countWhile } from "./replay.js";

/** Cap on adaptive playback time after the lead-in, in seconds. */
const MAX_PLAYBACK_SECONDS = 50;
/** Cap on the lead-in, in seconds: the playback before the write that the featured read misses. */
const MAX_LEAD_SECONDS = 2;
/** Constant-speed menu options, in simulated seconds per playback second. */
export const STEADY_SPEEDS = [
  { speed: 0.01, label: "10 ms" },
  { speed: 0.1, label: "100 ms" },
  { speed: 1, label: "1 s" },
  { speed: 10, label: "10 s" },
  { speed: 60, label: "1 min" },
];
const PAUSE_SECONDS = { long: 1.6, commit: 0.6, short: 0.5 };
/** Only the first few stale reads get a long pause. After that, the viewer knows the pattern. */
const READS_WITH_LONG_PAUSE = 4;

/** Maps each simulated time where playback should pause to the pause length in seconds. */
function pauseSchedule(replay) {
  const pauses = new Map();
  for (const [index, read] of replay.stale.entries()) {
    const isEarly = index < READS_WITH_LONG_PAUSE;
    pauses.set(read.ended, isEarly ? PAUSE_SECONDS.long : PAUSE_SECONDS.short);
  }

  for (const { earlier, overwritten, ended, committed } of replay.operations) {
    if (earlier || overwritten) pauses.set(committed ?? ended, PAUSE_SECONDS.long);
  }

  for (const { since } of replay.commits) {
    pauses.set(since, Math.max(pauses.get(since) ?? 0, PAUSE_SECONDS.commit));
  }
  return pauses;
}

/** Returns the sorted, distinct event times inside the recording window. */
function eventTimes(replay, pauses) {
  const times = new Set(pauses.keys());
  for (const { start, end } of replay.messages) times.add(start).add(end);
  for (const { begun, ended } of replay.operations) times.add(begun).add(ended ?? replay.until);

  const inside = [...times].filter((t) => t > replay.from && t < replay.until);
  return inside.sort((a, b) => a - b);
}

/** A piecewise linear mapping between playback time and simulated time. */
export class Tempo {
  /** Takes breakpoints whose `played` and simulated `time` seconds are both nondecreasing. */
  constructor(points) {
    this.points = points;
    this.end = points.at(-1).played;
  }

  static steady({ from, until }, speed) {
    return new Tempo([
      { played: 0, time: from },
      { played: (until - from) / speed, time: until },
    ]);
  }

  /**
   * Builds a tempo that scales the gaps between events logarithmically and pauses on commits, stale
   * reads, and other anomalies.
   */
  static adaptive(replay) {
    const pauses = pauseSchedule(replay);

    const points = [{ played: 0, time: replay.from }];
    for (const time of [...eventTimes(replay, pauses), replay.until]) {
      const last = points.at(-1);
      const played = last.played + 0.4 * Math.log1p((time - last.time) / 0.01);
      points.push({ played, time });
      if (pauses.has(time)) points.push({ played: played + pauses.get(time), time });
    }
    return new Tempo(points).shortened(replay);
  }

  /** Returns the playback seconds before the write that the featured read misses, or 0 if none. */
  lead({ featured, operations }) {
    if (!featured?.behind) return 0;

    const write = operations.find(({ committed }) => committed === featured.missed);
    return write ? this.played(write.begun) : 0;
  }

  /** Returns a copy, sped up as needed to fit `MAX_LEAD_SECONDS` and `MAX_PLAYBACK_SECONDS`. */
  shortened(replay) {
    const lead = this.lead(replay);
    const scale = Math.min(MAX_PLAYBACK_SECONDS / (this.end - lead), 1);
    const leadScale = Math.min(MAX_LEAD_SECONDS / lead, scale);

    const points = this.points.map(({ played, time }) => ({
      played: Math.min(played, lead) * leadScale + Math.max(played - lead, 0) * scale,
      time,
    }));
    return new Tempo(points);
  }

  /**
   * Maps `value` from the `input` axis to the `output` axis by linear interpolation. A simulated
   * time with a pause maps to the start of that pause.
   */
  interpolate(value, { input, output }) {
    const next = countWhile(this.points, (point) => point[input] < value);
    if (next === 0) return this.points[0][output];
    if (next === this.points.length) return this.points.at(-1)[output];

    const before = this.points[next - 1];
    const after = this.points[next];
    // Return breakpoints exactly, or floating-point error could land just before the event.
    if (value === after[input]) return after[output];

    const fraction = (value - before[input]) / (after[input] - before[input]);
    return before[output] + fraction * (after[output] - before[output]);
  }

  /** Converts playback seconds to simulated time. */
  time(played) {
    return this.interpolate(played, { input: "played", output: "time" });
  }

  /** Converts simulated time to playback seconds. */
  played(t) {
    return this.interpolate(t, { input: "time", output: "played" });
  }
}
