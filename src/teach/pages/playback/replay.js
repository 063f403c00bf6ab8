// Point-in-time queries over a recording: the latest version, each store's contents, and the
// messages in flight. Every query is a pure function of time, so playback can seek backward. Times
// are in seconds from the start of the trial.

/** Timestamp resolution, in seconds. */
export const NANOSECOND = 1e-9;

function nanosToSeconds(nanos) {
  return nanos === null ? null : nanos / 1e9;
}

/** Counts the operations issued at `location`. */
export function countAt(operations, location) {
  return operations.filter((operation) => operation.location === location).length;
}

/**
 * Counts the leading items that satisfy `isBefore`, using binary search. `items` must be
 * partitioned so that all matching items come first.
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
    begun: nanosToSeconds(operation.begun_ns),
    ended: nanosToSeconds(operation.ended_ns),
    committed: nanosToSeconds(operation.committed_ns),
    missed: nanosToSeconds(operation.missed_ns),
  };
}

function timedEntry(entry) {
  return {
    version: entry.version,
    from: nanosToSeconds(entry.from_ns),
    until: nanosToSeconds(entry.until_ns),
    expires: nanosToSeconds(entry.expires_ns) ?? Infinity,
  };
}

export class Replay {
  constructor(recording) {
    this.recording = recording;
    this.from = nanosToSeconds(recording.from_ns);
    this.until = nanosToSeconds(recording.until_ns);
    this.commits = recording.commits.map(([version, since]) => ({
      version,
      since: nanosToSeconds(since),
    }));
    this.faults = recording.faults.map((fault) => this.timedFault(fault));
    this.takeovers = (recording.takeovers ?? []).map(({ at_ns, location }) => ({
      at: nanosToSeconds(at_ns),
      location,
    }));

    this.operations = recording.operations.map(timedOperation);
    /** Reads that returned a version. */
    this.reads = this.operations.filter(({ kind, version }) => kind === "read" && version !== null);
    /** Committed writes. */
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

  /** Converts a fault's times to seconds and replaces location names in its label with cities. */
  timedFault(fault) {
    let { label } = fault;
    for (const location of fault.locations) {
      label = label.replace(this.recording.locations[location].name, this.city(location));
    }
    return {
      ...fault,
      label,
      from: nanosToSeconds(fault.from_ns),
      until: nanosToSeconds(fault.until_ns),
    };
  }

  /** Picks the operation that the playback explains, or null if there's nothing to explain. */
  featuredOperation() {
    const selected = this.operations[this.recording.featured];
    if (selected?.behind > 0 || selected?.earlier) return selected;
    if (selected?.ended && !selected.failure) {
      return this.writes.find(({ base }) => base === selected) ?? selected;
    }
    if (this.stale.length > 0) return this.stale.at(-1);
    return this.writes.find((write) => write.overwritten) ?? null;
  }

  /** Sets each fresh read's `earlier` to a prior read at its location that saw a newer version. */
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
   * Detects lost updates. A write that starts exactly when and where a read ends counts as a
   * read-modify-write. Sets its `base` to that read, and `overwritten` to the last intervening
   * write, if any.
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
   * Infers the payload of messages that a fault dropped before it was recorded. A message
   * carried the new version if it's part of a write and targets a replica that lacks that write.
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

  /** Finds the lost purge or write message that would have prevented a stale read, if any. */
  lostMessageBefore(read) {
    const lost = this.messages.filter(
      ({ is_lost, version, start }) => is_lost && version > read.version && start <= read.ended,
    );

    if (read.cause === "edge_cache") {
      const cache = this.group("edge", read.location);
      // Ignore purges sent before the entry was cached, since they couldn't have removed it.
      const storedAt = cache && read.begun - this.held(cache, read.begun).age;
      return lost.find(
        ({ kind, to, start }) => kind === "purge" && to === read.location && storedAt <= start,
      );
    }

    if (read.cause === "replica_behind") {
      const responses = this.messages.filter(
        ({ kind, request }) => kind === "answer" && request === read.request,
      );
      const sources = responses.length > 0 ? responses.map(({ from }) => from) : [read.location];
      return lost.find(({ kind, to }) => kind === "write" && sources.includes(to));
    }
    return undefined;
  }

  /** Finds the group of `kind` stores at `location`, if any. */
  group(kind, location) {
    return this.groups.find((group) => group.kind === kind && group.location === location);
  }

  /**
   * Clamps `t` to just before the recording ends. All entries and faults are cut off at the end, so
   * the final frame would otherwise show none.
   */
  inside(t) {
    return Math.min(t, this.until - NANOSECOND);
  }

  /**
   * Adds `start` and `end` times to messages and sorts by `start`. A lost message never arrives, so
   * it lasts for the median flight time.
   */
  timedMessages(messages) {
    const flights = messages.filter((message) => message.arrives_ns !== null);
    const durations = flights
      .map((message) => (message.arrives_ns - message.sent_ns) / 1e9)
      .sort((a, b) => a - b);
    const medianDuration = durations[durations.length >> 1] ?? 0.1;

    const timed = messages.map((message) => {
      const sent = nanosToSeconds(message.sent_ns);
      const arrival = message.is_lost ? sent + medianDuration : this.until + medianDuration;
      const end = nanosToSeconds(message.arrives_ns) ?? arrival;
      return { ...message, start: this.departure(message.from, sent, end), end };
    });
    return timed.sort((a, b) => a.start - b.start);
  }

  /** Returns the departure time. A message that spans a sender outage was queued until recovery. */
  departure(sender, sent, end) {
    const spansOutage = ({ is_outage, locations, from, until }) =>
      is_outage && locations.includes(sender) && sent <= from && until <= end;
    return this.faults.findLast(spansOutage)?.until ?? sent;
  }

  /** Groups stores by kind and location. The map draws one icon per group. */
  groupStores(stores) {
    const groups = new Map();
    for (const { kind, location, outages, held } of stores) {
      const key = `${kind} ${location}`;
      if (!groups.has(key)) groups.set(key, { kind, location, members: [] });

      groups.get(key).members.push({
        outages: outages.map((interval) => interval.map(nanosToSeconds)),
        held: held.map(timedEntry),
      });
    }
    return [...groups.values()];
  }

  /** Builds a map pin for each location that has a store, an operation, a message, or a role. */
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

  /** Returns the location's city, falling back to its name. */
  city(location) {
    const { city, name } = this.recording.locations[location];
    return city ?? name;
  }

  /** Returns the latest commit as of `t`, or version 0 if nothing has committed yet. */
  newest(t) {
    const count = countWhile(this.commits, (commit) => commit.since <= t);
    return count === 0 ? { version: 0, since: -Infinity } : this.commits[count - 1];
  }

  /** Returns when `version` or a newer one first committed, or Infinity if none did. */
  committedSince(version) {
    return version === 0 ? -Infinity : this.outdatedSince(version - 1);
  }

  /** Classifies `version` at time `t` as `pending` (uncommitted), `current`, or `outdated`. */
  versionState(version, t) {
    const newest = this.newest(t).version;
    if (version > newest) return "pending";
    return version < newest ? "outdated" : "current";
  }

  /** Returns when a newer commit superseded `version`, or Infinity if none did. */
  outdatedSince(version) {
    return this.commits.find((commit) => commit.version > version)?.since ?? Infinity;
  }

  activeFaults(t) {
    return this.faults.filter((fault) => fault.from <= t && this.inside(t) < fault.until);
  }

  /**
   * Returns a store group's state at `time`, based on the oldest version any member would serve.
   * The `look` field is `pending`, `current`, `outdated`, `expired`, `empty`, or `down`.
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

    const look = expires <= t ? "expired" : this.versionState(version, t);

    // Remaining fraction of the entry's TTL.
    const left = expires === Infinity ? null : Math.max((expires - t) / (expires - from), 0);
    return { look, version, left, age: t - from, expiresIn: expires - t, copies: entries.length };
  }

  /** Checks whether every store in `group` is down at `t`, counting location-wide outages. */
  isDown(group, t) {
    const isNow = ([from, until]) => from <= t && t < until;
    return group.members.every((member) => this.downtimes(group, member).some(isNow));
  }

  /** Returns a store's `[from, until]` outage intervals, including location-wide outages. */
  downtimes(group, member) {
    const faults = this.faults.filter(
      ({ is_outage, locations }) => is_outage && locations.includes(group.location),
    );
    return [...member.outages, ...faults.map(({ from, until }) => [from, until])];
  }

  /** Returns the messages in flight at time `t`. */
  inFlight(t) {
    const count = countWhile(this.messages, (message) => message.start <= t);
    return this.messages.slice(0, count).filter((message) => t < message.end);
  }
}
