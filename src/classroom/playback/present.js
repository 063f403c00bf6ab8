// The present moment in words: on the map, below it, and for screen readers.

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
/** How long the caption keeps an event during playback, in seconds, unless a more important one follows. */
const [CAPTION_SECONDS, IMPORTANT_CAPTION_SECONDS] = [1.2, 2.2];

/** The events that the caption shows during playback: each stays long enough to be read. */
function readableMoments(moments) {
  const shown = [];
  for (const moment of moments) {
    const last = shown.at(-1);
    const [own, other] = [IMPORTANCE[moment.look] ?? 1, IMPORTANCE[last?.look] ?? 1];
    const stays = other > 1 ? IMPORTANT_CAPTION_SECONDS : CAPTION_SECONDS;
    if (!last || own > other || moment.played - last.played >= stays) shown.push(moment);
  }
  return shown;
}

class Present {
  /** Calls `choose(read)` for the explanation of a stale read, and `seek(time)` on a click on an event. */
  constructor(replay, moments, { choose, seek }) {
    Object.assign(this, { replay, moments, seek });
    this.clock = h("p", { class: "clock" });
    this.newest = h("p", { class: "newest" });
    this.list = h("ol", { class: "moments", "aria-label": "Latest events" });
    this.faults = h("p", { class: "faults" });
    this.now = h("div", { class: "now" }, this.clock, this.newest, this.faults);
    this.text = h("span", {});
    this.why = h(
      "button",
      { type: "button", class: "why", onclick: () => choose(this.moment.operation) },
      "Why?",
    );
    this.caption = h("p", { class: "caption" }, this.text, this.why);
    this.log = h("details", {}, h("summary", {}, "Latest events"), this.list);
    const key = keyMoments(replay, moments).map((moment) => this.item(moment));
    this.story =
      key.length > 1 && h("ol", { class: "moments story", "aria-label": "Key events" }, key);
    this.spoken = h("p", { class: "unseen", role: "status" });
    /** What the pointer is on; replaces the caption. */
    this.pointed = null;
    this.pace();
  }

  /** Adapts the captions to the speed. */
  pace() {
    this.captions = readableMoments(this.moments);
  }

  /** The event that the caption describes: during playback one that can be read, otherwise the present one. */
  captionOf(count, played, isPlaying) {
    const { captions, moments } = this;
    if (isPlaying) return captions[countWhile(captions, (moment) => moment.played <= played) - 1];
    const last = moments[count - 1];
    const isImportant = ({ at, look }) => at === last.at && look in IMPORTANCE;
    return moments.slice(Math.max(count - 100, 0), count).findLast(isImportant) ?? last;
  }

  show(t, played, isPlaying) {
    const { moments } = this;
    const { version, since } = this.replay.newest(t);
    this.clock.textContent = `${t.toFixed(3)} s`;
    const age = since === -Infinity ? "" : `, ${seconds(t - since)} old`;
    this.newest.textContent = `newest: ${versionName(version)}${age}`;
    this.faults.textContent = this.replay
      .activeFaults(t)
      .map(({ label }) => label)
      .join("; ");
    const count = countWhile(moments, ({ at }) => at <= t);
    this.moment = this.captionOf(count, played, isPlaying);
    this.text.textContent = this.pointed ?? this.moment?.text ?? "";
    this.caption.className = `caption ${this.pointed ? "" : (this.moment?.look ?? "")}`;
    this.why.hidden = this.pointed !== null || this.moment?.look !== "stale";
    if (count === this.count) return;
    this.count = count;
    this.list.replaceChildren(
      ...moments.slice(Math.max(count - LISTED_MOMENTS, 0), count).map((one) => this.item(one)),
    );
  }

  item({ at, text, look }) {
    const time = h(
      "button",
      { type: "button", class: "as-link", onclick: () => this.seek(at) },
      `${at.toFixed(3)} s`,
    );
    return h("li", { class: look }, time, h("span", {}, text));
  }

  /** Reports the present moment to screen readers; not during playback, which would never let them finish. */
  announce(t) {
    const now = this.moments.filter(({ at }) => Math.abs(at - t) < 1e-9).map(({ text }) => text);
    const outdated = this.replay.groups.filter(
      (group) => this.replay.held(group, t).look === "outdated",
    );
    const places = joined(outdated.map((group) => this.replay.city(group.location)));
    const state = outdated.length === 0 ? "All stores are up to date." : `Outdated: ${places}.`;
    this.spoken.textContent = `${t.toFixed(3)} seconds. ${now.join(" ")} ${state}`;
  }
}
