// Renders the playback's text: the clock, caption, event lists, and screen reader announcements.

import { h } from "../common/dom.js";
import { joinLocations, keyMoments, versionName } from "./moments.js";
import { NANOSECOND, countWhile } from "./replay.js";

/** Maximum length of the "Latest events" list. */
const MAX_LISTED_MOMENTS = 12;
/** Caption priority by event type (default 1). A higher priority preempts a lower one. */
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
/** Minimum time a caption stays up, in playback seconds, unless a higher priority preempts it. */
const CAPTION_SECONDS = 1.2;
const IMPORTANT_CAPTION_SECONDS = 2.2;

function importance(moment) {
  return IMPORTANCE[moment.look] ?? 1;
}

function replacesCaption(moment, current) {
  if (importance(moment) > importance(current)) return true;

  const minSeconds = importance(current) > 1 ? IMPORTANT_CAPTION_SECONDS : CAPTION_SECONDS;
  return moment.played - current.played >= minSeconds;
}

/** Throttles events so that each caption stays up long enough to read during playback. */
function readableMoments(moments) {
  const captions = [];
  for (const moment of moments) {
    if (captions.length === 0 || replacesCaption(moment, captions.at(-1))) captions.push(moment);
  }
  return captions;
}

export class Present {
  /**
   * Builds the text elements. The "Why?" button on a stale read calls `choose(read)`, and clicking
   * an event's timestamp calls `seek(time)`.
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

    const keyItems = keyMoments(replay).map((moment) => this.item(moment));
    this.story =
      keyItems.length > 1 &&
      h("ol", { class: "moments story", "aria-label": "Key events" }, keyItems);
    if (narration) {
      // Move the generated key events into the log, for users who want the version numbers.
      if (this.story) this.list.before(this.story);
      this.story = h(
        "ol",
        { class: "moments story" },
        narration.map((moment) => this.item(moment)),
      );
    }

    this.spoken = h("p", { class: "unseen", role: "status" });
    /** Description of the hovered or focused pin. Overrides the caption unless null. */
    this.pointed = null;
    this.pace();
  }

  /** Recomputes which events get a caption. Call this after the playback speed changes. */
  pace() {
    this.captions = readableMoments(this.moments);
  }

  /**
   * Picks the event to caption. Uses the throttled list while playing. While paused, uses the
   * latest of the first `count` events, breaking ties in favor of important ones.
   */
  captionMoment(count, played, isPlaying) {
    const { captions, moments } = this;
    if (isPlaying) return captions[countWhile(captions, (moment) => moment.played <= played) - 1];

    const last = moments[count - 1];
    const isImportant = ({ at, look }) => at === last.at && look in IMPORTANCE;
    return moments.slice(Math.max(count - 100, 0), count).findLast(isImportant) ?? last;
  }

  show(t, played, isPlaying) {
    const count = countWhile(this.moments, ({ at }) => at <= t);
    this.showClock(t);
    this.showCaption(this.captionMoment(count, played, isPlaying), t);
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
    // Allow 1 ms of slack because narration timestamps are rounded to milliseconds.
    const narrated = this.narration ? this.narration.findLast(({ at }) => at <= t + 0.001) : moment;
    this.text.textContent = this.pointed ?? narrated?.text ?? "";
    this.caption.className = `caption ${shown?.look ?? ""}`;
    this.why.hidden = shown?.look !== "stale";
  }

  /** Refreshes the "Latest events" list, given that `count` events have occurred so far. */
  showList(count) {
    if (count === this.count) return;
    this.count = count;

    const latest = this.moments.slice(Math.max(count - MAX_LISTED_MOMENTS, 0), count);
    this.list.replaceChildren(...latest.map((moment) => this.item(moment)));
  }

  item({ at, text, look }) {
    const onclick = () => this.seek(at);
    // A key event can predate the recording window, where the player can't seek.
    const disabled = at < this.replay.from;
    const time = h(
      "button",
      { type: "button", class: "as-link", disabled, onclick },
      `${at.toFixed(3)} s`,
    );
    return h("li", { class: look }, time, h("span", {}, text));
  }

  /**
   * Announces the state at time `t` to screen readers. Don't call this while playing, or each
   * announcement will cut off the previous one.
   */
  announce(t) {
    const now = this.moments
      .filter(({ at }) => Math.abs(at - t) < NANOSECOND)
      .map(({ text }) => text);

    const outdated = this.replay.groups.filter(
      (group) => this.replay.held(group, t).look === "outdated",
    );
    const cities = joinLocations(outdated.map((group) => this.replay.city(group.location)));
    const state = outdated.length === 0 ? "All stores are up to date." : `Outdated: ${cities}.`;

    this.spoken.textContent = `${t.toFixed(3)} seconds. ${now.join(" ")} ${state}`;
  }
}
