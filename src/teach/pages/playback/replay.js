// A recording, as questions about an instant: which version is the newest, what does a store hold,
// which messages are under way. Everything follows from the time, so playback can go back. Times
// are in seconds since the trial's start.

/** The resolution of recorded times. */
export const NANOSECOND = 1e-9;

function secondsOf(nanos) {
  return nanos === null ? null : nanos / 1e9;
}

/** The number of operations at a location. */
export function countAt(operations, location) {
  return operations.filter((operation) => operation.location === location).length;
}

/**
 * The number of items at the start for which `isBefore` is true; it must be false for all later
 * ones.
 */
export function countWhile(items, isBefore) {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isBefore(items[middle])) low = middle + 1;
    else high = middle;
  }
  return low;
}

function timedOperation(operation) {
  return {
    ...operation,
    begun: secondsOf(operation.begun_ns),
    ended: secondsOf(operation.ended_ns),
    committed: secondsOf(operation.committed_ns),
    missed: secondsOf(operation.missed_ns),
  };
}

function timedEntry(entry) {
  return {
    version: entry.version,
    from: secondsOf(entry.from_ns),
    until: secondsOf(entry.until_ns),
    expires: secondsOf(entry.expires_ns) ?? Infinity,
  };
}

export class Replay {
  constructor(recording) {
    this.recording = recording;
    this.from = secondsOf(recording.from_ns);
    this.until = secondsOf(recording.until_ns);
    this.commits = recording.commits.map(([version, since]) => ({
      version,
      since: secondsOf(since),
    }));
    this.faults = recording.faults.map((fault) => this.timedFault(fault));
    this.takeovers = (recording.takeovers ?? []).map(({ at_ns, location }) => ({
      at: secondsOf(at_ns),
      location,
    }));

    this.operations = recording.operations.map(timedOperation);
    /** The reads that have returned a version. */
    this.reads = this.operations.filter(({ kind, version }) => kind === "read" && version !== null);
    /** The writes that have committed. */
    this.writes = this.operations.filter(({ committed }) => committed !== null);
    this.stale = this.operations.filter(({ behind, ended }) => behind > 0 && ended !== null);
    this.stale.sort((a, b) => a.ended - b.ended);

    this.markNonMonotonicReads();
    this.markLostUpdates();
    this.featured = this.featuredOperation();

    this.messages = this.timedMessages(recording.messages);
    this.groups = this.groupStores(recording.stores);
    this.pins = this.usedPins(recording.locations);
    this.identifyLostWrites();
  }

  /** A fault with its times in seconds, and with cities in its label. */
  timedFault(fault) {
    let { label } = fault;
    for (const location of fault.locations) {
      label = label.replace(this.recording.locations[location].name, this.city(location));
    }
    return { ...fault, label, from: secondsOf(fault.from_ns), until: secondsOf(fault.until_ns) };
  }

  /** The operation that the picture is about; null if nothing went wrong. */
  featuredOperation() {
    const selected = this.operations[this.recording.featured];
    if (selected?.behind > 0 || selected?.earlier) return selected;
    if (selected?.ended && !selected.failure) {
      return this.writes.find(({ base }) => base === selected) ?? selected;
    }
    if (this.stale.length > 0) return this.stale.at(-1);
    return this.writes.find((write) => write.overwritten) ?? null;
  }

  /** Checks whether this is the featured operation, and a lesson's fix has made it succeed. */
  isFixed(operation) {
    if (operation !== this.featured) return false;
    return operation.behind === 0 && !operation.earlier && !operation.overwritten;
  }

  /** Gives a fresh read the `earlier` one at the same location that returned a newer version. */
  markNonMonotonicReads() {
    for (const read of this.reads) {
      if (read.behind !== 0) continue;
      read.earlier = this.reads.findLast(
        ({ location, ended, version }) =>
          location === read.location && ended < read.begun && version > read.version,
      );
    }
  }

  /**
   * Gives the write of an update its read, `base`, and the `overwritten` write that this read has
   * not seen. An update is a write that begins where and when a read ends.
   */
  markLostUpdates() {
    for (const read of this.reads) {
      if (read.ended <= read.begun) continue;
      const write = this.writes.find(
        ({ location, begun_ns }) => location === read.location && begun_ns === read.ended_ns,
      );
      if (!write) continue;

      write.base = read;
      write.overwritten = this.writes.findLast(
        ({ version, committed }) =>
          version > read.version && version < write.version && committed < write.committed,
      );
    }
  }

  /**
   * A fault can drop a message before the recording knows its content. If it belongs to a write
   * and goes to a replica that lacks this write, it carried the new version.
   */
  identifyLostWrites() {
    for (const message of this.messages) {
      if (message.kind !== "unknown") continue;
      const write = this.operations.find(
        ({ kind, request }) => kind !== "read" && request === message.request,
      );
      const replica = this.group("replica", message.to);
      if (!write?.version || !replica || message.to === write.location) continue;

      if (this.held(replica, message.start).version < write.version) {
        message.kind = "write";
        message.version = write.version;
      }
    }
  }

  /**
   * The lost purge or write that would have made a stale read fresh; undefined if there is none.
   */
  lostMessageBefore(read) {
    const lost = this.messages.filter(
      ({ is_lost, version, start }) => is_lost && version > read.version && start <= read.ended,
    );

    if (read.cause === "edge_cache") {
      const cache = this.group("edge", read.location);
      // A purge cannot remove an entry that is stored after it.
      const stored = cache && read.begun - this.held(cache, read.begun).age;
      return lost.find(
        ({ kind, to, start }) => kind === "purge" && to === read.location && stored <= start,
      );
    }

    if (read.cause === "replica_behind") {
      const answers = this.messages.filter(
        ({ kind, request }) => kind === "answer" && request === read.request,
      );
      const sources = answers.length > 0 ? answers.map(({ from }) => from) : [read.location];
      return lost.find(({ kind, to }) => kind === "write" && sources.includes(to));
    }
    return undefined;
  }

  /** The stores of one kind at a location; undefined if it has none. */
  group(kind, location) {
    return this.groups.find((group) => group.kind === kind && group.location === location);
  }

  /**
   * The recording ends all entries and faults. Its last instant shows them as they were just
   * before.
   */
  inside(t) {
    return Math.min(t, this.until - NANOSECOND);
  }

  /** Lost messages end where they would have been after half of a typical flight. */
  timedMessages(messages) {
    const flights = messages.filter((message) => message.arrives_ns !== null);
    const durations = flights
      .map((message) => (message.arrives_ns - message.sent_ns) / 1e9)
      .sort((a, b) => a - b);
    const typical = durations[durations.length >> 1] ?? 0.1;

    const timed = messages.map((message) => {
      const sent = secondsOf(message.sent_ns);
      const arrival = message.is_lost ? sent + typical : this.until + typical;
      const end = secondsOf(message.arrives_ns) ?? arrival;
      return { ...message, start: this.departure(message.from, sent, end), end };
    });
    return timed.sort((a, b) => a.start - b.start);
  }

  /** A message that outlasts an outage of its sender has waited there, and leaves only after it. */
  departure(sender, sent, end) {
    const isOutlasted = ({ is_outage, locations, from, until }) =>
      is_outage && locations.includes(sender) && sent <= from && until <= end;
    return this.faults.findLast(isOutlasted)?.until ?? sent;
  }

  /** The stores of one type at one location are shown as one. */
  groupStores(stores) {
    const groups = new Map();
    for (const { kind, location, outages, held } of stores) {
      const name = `${kind} ${location}`;
      if (!groups.has(name)) groups.set(name, { kind, location, members: [] });

      groups.get(name).members.push({
        outages: outages.map((ends) => ends.map(secondsOf)),
        held: held.map(timedEntry),
      });
    }
    return [...groups.values()];
  }

  /** The locations that hold the key, or from which clients use it, as the map expects them. */
  usedPins(locations) {
    const used = new Set([
      ...this.groups.map((group) => group.location),
      ...this.operations.map((operation) => operation.location),
      ...this.messages.flatMap((message) => [message.from, message.to]),
    ]);

    const pins = [];
    for (const [index, location] of locations.entries()) {
      if (!used.has(index) && location.roles.length === 0) continue;
      pins.push({
        index,
        name: location.name,
        city: location.city ?? location.name,
        lat: location.latitude,
        lon: location.longitude,
        roles: location.roles.filter((role) => role !== "clients"),
        groups: this.groups.filter((group) => group.location === index),
      });
    }
    return pins;
  }

  /** The city of a location, or its name. */
  city(location) {
    const { city, name } = this.recording.locations[location];
    return city ?? name;
  }

  /** The newest version that had committed, and since when; version 0 before the first commit. */
  newest(t) {
    const count = countWhile(this.commits, (commit) => commit.since <= t);
    return count === 0 ? { version: 0, since: -Infinity } : this.commits[count - 1];
  }

  /** When this version or a newer one committed; infinite if none did. */
  committedSince(version) {
    return version === 0 ? -Infinity : this.outdatedSince(version - 1);
  }

  /** A version is `pending` until it commits, then `current`, and at last `outdated`. */
  lookOf(version, t) {
    const newest = this.newest(t).version;
    if (version > newest) return "pending";
    return version < newest ? "outdated" : "current";
  }

  /** When a newer version than this one committed; infinite if none did. */
  outdatedSince(version) {
    return this.commits.find((commit) => commit.version > version)?.since ?? Infinity;
  }

  /** The faults that are active. */
  activeFaults(t) {
    return this.faults.filter((fault) => fault.from <= t && this.inside(t) < fault.until);
  }

  /**
   * What a group of stores holds: the oldest version that one of them would serve. `look` is
   * `pending`, `current`, `outdated`, `expired`, `empty` or `down`.
   */
  held(group, time) {
    const t = this.inside(time);
    if (this.isDown(group, t)) return { look: "down", version: null };

    const entries = [];
    for (const { held } of group.members) {
      const latest = held[countWhile(held, (entry) => entry.from <= t) - 1];
      if (latest && t < latest.until) entries.push(latest);
    }
    if (entries.length === 0) return { look: "empty", version: null };

    entries.sort((a, b) => a.version - b.version);
    const { version, expires, from } = entries.find((entry) => t < entry.expires) ?? entries[0];

    const look = expires <= t ? "expired" : this.lookOf(version, t);

    // The share of its time to live that the entry has left.
    const left = expires === Infinity ? null : Math.max((expires - t) / (expires - from), 0);
    return { look, version, left, age: t - from, expiresIn: expires - t, copies: entries.length };
  }

  /** Whether all stores of a group are down, or their whole location. */
  isDown(group, t) {
    const isNow = ([from, until]) => from <= t && t < until;
    return group.members.every((member) => this.downtimes(group, member).some(isNow));
  }

  /** The periods in which one store of a group is down, alone or with its location. */
  downtimes(group, member) {
    const faults = this.faults.filter(
      ({ is_outage, locations }) => is_outage && locations.includes(group.location),
    );
    return [...member.outages, ...faults.map(({ from, until }) => [from, until])];
  }

  /** The messages that have left and not arrived. */
  underWay(t) {
    const count = countWhile(this.messages, (message) => message.start <= t);
    return this.messages.slice(0, count).filter((message) => t < message.end);
  }
}
