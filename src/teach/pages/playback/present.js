// The present moment in words: on the map, below it, and for screen readers.

import { h } from "../common/dom.js";
import { joined, keyMoments, versionName } from "./moments.js";
import { NANOSECOND, countWhile } from "./replay.js";

/** Events in the list. */
const LISTED_MOMENTS = 12;
/** The most important events. They replace others in the caption. */
const IMPORTANCE = {
  stale: 3,
  anomaly: 3,
  overwrite: 3,
  lost: 3,
  commit: 2,
  write: 2,
  fault: 2,
  failed: 2,
};
/**
 * How long the caption keeps an event during playback, in seconds, unless a more important one
 * follows.
 */
const CAPTION_SECONDS = 1.2;
const IMPORTANT_CAPTION_SECONDS = 2.2;

function importance(moment) {
  return IMPORTANCE[moment.look] ?? 1;
}

function replacesCaption(moment, shown) {
  if (importance(moment) > importance(shown)) return true;

  const stays = importance(shown) > 1 ? IMPORTANT_CAPTION_SECONDS : CAPTION_SECONDS;
  return moment.played - shown.played >= stays;
}

/** The events that the caption shows during playback: each stays long enough to be read. */
function readableMoments(moments) {
  const shown = [];
  for (const moment of moments) {
    if (shown.length === 0 || replacesCaption(moment, shown.at(-1))) shown.push(moment);
  }
  return shown;
}

export class Present {
  /**
   * Calls `choose(read)` for the explanation of a stale read, and `seek(time)` on a click on an
   * event.
   */
  constructor(replay, moments, { choose, seek, narration }) {
    this.narration = narration;
    this.replay = replay;
    this.moments = moments;
    this.seek = seek;

    this.clock = h("p", { class: "clock" });
    this.newest = h("p", { class: "newest" });
    this.faults = h("p", { class: "faults" });
    this.now = h("div", { class: "now" }, this.clock, this.newest, this.faults);

    this.text = h("span", {});
    const explain = () => choose(this.moment.operation);
    this.why = h("button", { type: "button", class: "why", onclick: explain }, "Why?");
    this.caption = h("p", { class: "caption" }, this.text, this.why);

    this.list = h("ol", { class: "moments", "aria-label": "Latest events" });
    this.log = h("details", {}, h("summary", {}, "Latest events"), this.list);

    const key = keyMoments(replay).map((moment) => this.item(moment));
    this.story =
      key.length > 1 && h("ol", { class: "moments story", "aria-label": "Key events" }, key);
    if (narration) {
      // The generated key events remain for readers who want the version numbers.
      if (this.story) this.list.before(this.story);
      this.story = h(
        "ol",
        { class: "moments story" },
        narration.map((moment) => this.item(moment)),
      );
    }

    this.spoken = h("p", { class: "unseen", role: "status" });
    /** What the pointer is on; replaces the caption. */
    this.pointed = null;
    this.pace();
  }

  /** Adapts the captions to the speed. */
  pace() {
    this.captions = readableMoments(this.moments);
  }

  /**
   * The event that the caption describes: during playback one that can be read, otherwise the
   * present one.
   */
  captionOf(count, played, isPlaying) {
    const { captions, moments } = this;
    if (isPlaying) return captions[countWhile(captions, (moment) => moment.played <= played) - 1];

    const last = moments[count - 1];
    const isImportant = ({ at, look, operation }) =>
      at === last.at && (look in IMPORTANCE || this.replay.isFixed(operation));
    return moments.slice(Math.max(count - 100, 0), count).findLast(isImportant) ?? last;
  }

  show(t, played, isPlaying) {
    const count = countWhile(this.moments, ({ at }) => at <= t);
    this.showClock(t);
    this.showCaption(this.captionOf(count, played, isPlaying), t);
    this.showList(count);
  }

  showClock(t) {
    const { version } = this.replay.newest(t);
    this.clock.textContent = `${t.toFixed(3)} s`;
    this.newest.textContent = `last commit: ${versionName(version)}`;

    const faults = this.replay.activeFaults(t);
    this.faults.textContent = faults.map(({ label }) => label).join("; ");
  }

  showCaption(moment, t) {
    this.moment = moment;

    const shown = this.pointed === null ? moment : { text: this.pointed };
    // Narrated times are rounded to milliseconds.
    const narrated = this.narration ? this.narration.findLast(({ at }) => at <= t + 0.001) : moment;
    this.text.textContent = this.pointed ?? narrated?.text ?? "";
    this.caption.className = `caption ${shown?.look ?? ""}`;
    this.caption.classList.toggle("fixed", this.replay.isFixed(shown?.operation));
    this.why.hidden = shown?.look !== "stale";
  }

  /** Lists the latest of the `count` events that have happened. */
  showList(count) {
    if (count === this.count) return;
    this.count = count;

    const latest = this.moments.slice(Math.max(count - LISTED_MOMENTS, 0), count);
    this.list.replaceChildren(...latest.map((moment) => this.item(moment)));
  }

  item({ at, text, look }) {
    const onclick = () => this.seek(at);
    // A cause can be older than the recording.
    const disabled = at < this.replay.from;
    const time = h(
      "button",
      { type: "button", class: "as-link", disabled, onclick },
      `${at.toFixed(3)} s`,
    );
    return h("li", { class: look }, time, h("span", {}, text));
  }

  /**
   * Reports the present moment to screen readers; not during playback, which would never let them
   * finish.
   */
  announce(t) {
    const now = this.moments
      .filter(({ at }) => Math.abs(at - t) < NANOSECOND)
      .map(({ text }) => text);

    const outdated = this.replay.groups.filter(
      (group) => this.replay.held(group, t).look === "outdated",
    );
    const cities = joined(outdated.map((group) => this.replay.city(group.location)));
    const state = outdated.length === 0 ? "All stores are up to date." : `Outdated: ${cities}.`;

    this.spoken.textContent = `${t.toFixed(3)} seconds. ${now.join(" ")} ${state}`;
  }
}
