// Turns a recording into a chronological list of captioned events, called moments.

import { seconds } from "../common/format.js";

/** Display names by store kind. */
export const STORE_NAMES = {
  replica: "replica",
  upper: "upper cache",
  edge: "edge cache",
  local: "local cache",
};

/** Stale-read explanations, keyed by the cause names used in result tables. */
const REASONS = {
  edge_cache: "its edge cache still holds the old version",
  upper_cache: "the value came from an upper cache that held the old version",
  negative_entry: "a cache still holds “not found”",
  revalidating: "a cache served its expired entry while it fetched a new one",
  coalesced: "the read joined a fetch that had left the replica before the write arrived",
  replica_behind: "the value came from a replica that had not received the write",
  last_resort: "the fetch failed, so a cache served its expired entry",
  local_cache: "its process still holds the old version in memory",
  lost_write: "the write was lost in a disk failure",
  change_stream: "the change had not arrived from the source",
  promotion: "the write was lost when a backup became the primary",
  wrong_clock: "clock skew gave an older write a later timestamp",
  overwritten: "an older change had replaced the newer one",
  past_read: "it requested an earlier snapshot",
};

export function versionName(version, isAbsent = false) {
  if (isAbsent) return version === 0 ? "“not found”" : `version ${version} (“not found”)`;
  return version === 0 ? "the initial value" : `version ${version}`;
}

/** Formats the distinct names as `a, b and c`, or as a location count if there are over four. */
export function joinLocations(names) {
  const unique = [...new Set(names)];
  if (unique.length > 4) return `${unique.length} locations`;
  if (unique.length < 2) return unique.join("");
  return `${unique.slice(0, -1).join(", ")} and ${unique.at(-1)}`;
}

/** Names a client at the start of a sentence. Quotes non-city locations, such as `fans`. */
function clientName(replay, location) {
  const { city, name } = replay.recording.locations[location];
  return city ? `A client in ${city}` : `A client at “${name}”`;
}

/** Formats a duration, rounding minutes because "2.50 min" is easily misread as 2:50. */
function roundedTime(time) {
  if (time < 120 || time >= 7200) return seconds(time);
  return `about ${Math.round(time / 60)} minutes`;
}

/** Describes a read's result and, if the read is stale or non-monotonic, what went wrong. */
export function describeRead(replay, read) {
  const reader =
    replay.recording.locations[read.location].city ?? clientName(replay, read.location);
  const result = `${reader} reads ${versionName(read.version, read.is_absent)}`;
  if (read.earlier) {
    const ago = seconds(read.ended - read.earlier.ended);
    const before = `${ago} earlier it read version ${read.earlier.version}`;
    return `${result}, but ${before}: the value goes back in time.`;
  }
  if (read.behind === 0) return `${result}.`;

  const missed = roundedTime(read.begun - read.missed);
  const reason = reasonText(replay, read);
  return `${result}, although a newer one committed ${missed} before the read began: ${reason}.`;
}

/** Explains a stale read. Blames a lost message when possible, since that's the root cause. */
function reasonText(replay, read) {
  const lost = replay.lostMessageBefore(read);
  if (!lost) return REASONS[read.cause];

  const route = `from ${replay.city(lost.from)} to ${replay.city(lost.to)}`;
  if (lost.kind === "purge") return `the purge ${route} was lost`;
  return `the message with version ${lost.version} ${route} was lost`;
}

function readLook(read) {
  if (read.behind > 0) return "stale";
  return read.earlier ? "anomaly" : "fresh";
}

/** Yields the start event for a write or delete, then the commit event if it committed. */
function* writeMoments(replay, operation) {
  const { begun, committed, version, overwritten } = operation;
  const client = clientName(replay, operation.location);
  const change = operation.kind === "delete" ? "deletes the key" : "changes the value";
  const created = version === null ? "" : `: ${versionName(version)}`;
  yield { at: begun, text: `${client} ${change}${created}.`, operation, look: "write" };
  if (committed === null) return;

  let text = `Version ${version} has committed.`;
  if (overwritten) {
    const base = versionName(operation.base.version);
    text += ` Its client had read ${base}, so it overwrites version ${overwritten.version} unseen.`;
  }
  yield { at: committed, text, operation, look: overwritten ? "overwrite" : "commit" };
}

function* operationMoments(replay) {
  for (const operation of replay.operations) {
    const { kind, location, ended, failure } = operation;
    if (kind !== "read") yield* writeMoments(replay, operation);

    if (failure !== null) {
      const text = `A ${kind} in ${replay.city(location)} fails: ${failure.replaceAll("_", " ")}.`;
      yield { at: ended, text, operation, look: "failed" };
    } else if (kind === "read" && ended !== null) {
      const text = describeRead(replay, operation);
      yield { at: ended, text, operation, look: readLook(operation) };
    }
  }
}

/** Describes a batch of messages that differ only by recipient. */
function messageText(replay, messages) {
  const { from, kind, version } = messages[0];
  const sender = replay.city(from);
  const receivers = joinLocations(messages.map((message) => replay.city(message.to)));
  const value = version === null ? "the value" : versionName(version);

  switch (kind) {
    case "request":
      return `${sender} asks ${receivers} for the value.`;
    case "answer":
      if (version === null) return `${sender} rejects the request from ${receivers}.`;
      return `${sender} returns ${value} to ${receivers}.`;
    case "write":
      return `${sender} sends ${value} to ${receivers}.`;
    case "gossip":
      return `${sender} passes ${value} on to ${receivers}.`;
    case "confirmation":
      return `${sender} sends a confirmation to ${receivers}.`;
    case "purge":
      return `${sender} sends a purge to ${receivers}.`;
    default:
      return `${sender} sends a message to ${receivers}.`;
  }
}

/** Yields one event per batch of messages with the same sender, send time, content, and outcome. */
function* messageMoments(replay) {
  const batches = new Map();
  for (const message of replay.messages) {
    const { start, from, kind, version, is_lost } = message;
    const key = [start, from, kind, version, is_lost].join();
    if (!batches.has(key)) batches.set(key, []);
    batches.get(key).push(message);
  }

  for (const messages of batches.values()) {
    const { start, is_lost } = messages[0];
    let text = messageText(replay, messages);
    if (is_lost) text += " The message is lost.";
    yield { at: start, text, look: is_lost ? "lost" : "message", messages };
  }
}

function storeName(replay, group) {
  const { city, name } = replay.recording.locations[group.location];
  const kind = STORE_NAMES[group.kind];
  return city ? `${kind} in ${city}` : `${kind} “${name}”`;
}

/** Yields an event whenever one of a store's entries arrives, expires, or is dropped. */
function* entryMoments(replay, group, entries) {
  const store = storeName(replay, group);
  const isReplica = group.kind === "replica";
  const verb = isReplica ? "receives" : "stores";

  for (const [index, { version, from, until, expires }] of entries.entries()) {
    // Skip a replica's initial version. A replica also can't receive anything while it's down.
    if (!isReplica || (index > 0 && !replay.isDown(group, from))) {
      const ttl = expires === Infinity ? "" : ` for ${seconds(expires - from)}`;
      const text = `The ${store} ${verb} ${versionName(version)}${ttl}.`;
      yield { at: from, text, look: "store", group, version };
    }

    const isReplaced = entries[index + 1]?.from === until;
    if (expires < until) {
      yield { at: expires, text: `The entry in the ${store} expires.`, look: "expiry" };
    } else if (until < Math.min(expires, replay.until) && !isReplaced) {
      yield { at: until, text: `The ${store} drops its entry.`, look: "expiry" };
    }
  }
}

function* storeMoments(replay) {
  for (const group of replay.groups) {
    const store = storeName(replay, group);
    for (const { held, outages } of group.members) {
      yield* entryMoments(replay, group, held);

      for (const [from, until] of outages) {
        yield { at: from, text: `The ${store} goes down.`, look: "fault" };
        yield { at: until, text: `The ${store} is back up.`, look: "fault" };
      }
    }
  }
}

function faultMoments(replay) {
  return replay.faults.flatMap(({ label, from, until }) => [
    { at: from, text: `The fault “${label}” begins.`, look: "fault" },
    { at: until, text: `The fault “${label}” is over.`, look: "fault" },
  ]);
}

function takeoverMoments(replay) {
  return replay.takeovers.map(({ at, location }) => {
    const text = `${replay.city(location)} takes over as the primary.`;
    return { at, text, look: "fault" };
  });
}

/** Traces how the stale version reached the reader, through store updates and late responses. */
function traceStaleVersion(moments, read) {
  const stores = moments.filter(({ version }) => version === read.version);
  const stored = stores.findLast(
    ({ group, at }) => group.location === read.location && at <= read.ended,
  );
  if (!stored || stored.at <= read.missed) return [stored];

  // The old version was stored after the newer commit, so find the response that delivered it.
  const fills = ({ to, version, end }) =>
    to === read.location && version === read.version && end === stored.at;
  const response = moments.find(({ messages }) => messages?.some(fills));
  if (!response || response.at <= read.missed) return [response, stored];

  const { from } = response.messages[0];
  const upper = stores.findLast(
    ({ group, at }) => group.kind === "upper" && group.location === from && at <= response.at,
  );
  return [upper, response, stored];
}

/**
 * Returns the events behind a stale read: the old version's arrival, the missed commit, and any
 * failures. Events that don't apply are undefined.
 */
function staleReadCauses(replay, moments, read) {
  const commit = moments.find(
    ({ operation, at }) => operation?.committed === at && at === read.missed,
  );

  const lostMessage = replay.lostMessageBefore(read);
  const loss = moments.find(({ messages }) => messages?.includes(lostMessage));

  const faults = faultMoments(replay).filter(({ at }) => at >= replay.from && at <= read.ended);
  const takeover = takeoverMoments(replay).findLast(({ at }) => at <= read.ended);
  return [...traceStaleVersion(moments, read), commit, loss, ...faults.slice(-2), takeover];
}

/** Returns the events behind a lost update: both clients' reads, and the overwritten commit. */
function lostUpdateCauses(moments, write) {
  const responseTo = (read) =>
    moments.findLast(({ messages }) =>
      messages?.some(
        ({ kind, to, end }) => kind === "answer" && to === read?.location && end === read.ended,
      ),
    );

  // The two responses may have identical captions, so name the version that each one leads to.
  const baseReadMoment = ({ base, version }) => {
    const moment = base && (responseTo(base) ?? lastMomentFor(moments, base));
    if (!moment) return undefined;
    return {
      ...moment,
      text: `A client reads ${versionName(base.version)}, and makes version ${version} from it.`,
    };
  };
  return [
    baseReadMoment(write.overwritten),
    baseReadMoment(write),
    lastMomentFor(moments, write.overwritten),
  ];
}

/** Traces a non-monotonic read to the newer version's first arrival and the read that saw it. */
function nonMonotonicReadCauses(moments, { earlier }) {
  return [
    moments.find(({ version }) => version === earlier.version),
    lastMomentFor(moments, earlier),
  ];
}

function lastMomentFor(moments, operation) {
  return moments.findLast((moment) => moment.operation === operation);
}

/** Returns the key events that explain the featured operation, in chronological order. */
export function keyMoments(replay) {
  const { featured } = replay;
  if (!featured) return [];

  const moments = allMoments(replay);
  const events = [];
  if (featured.behind > 0) events.push(...staleReadCauses(replay, moments, featured));
  if (featured.earlier) events.push(...nonMonotonicReadCauses(moments, featured));
  if (featured.overwritten) events.push(...lostUpdateCauses(moments, featured));
  events.push(lastMomentFor(moments, featured));

  return events.filter(Boolean).sort((a, b) => a.at - b.at);
}

/**
 * Returns all events in chronological order. Each has `at`, `text`, and `look`, plus `operation` or
 * `messages` where applicable.
 */
function allMoments(replay) {
  const all = [
    ...operationMoments(replay),
    ...messageMoments(replay),
    ...storeMoments(replay),
    ...faultMoments(replay),
    ...takeoverMoments(replay),
  ];
  return all.sort((a, b) => a.at - b.at);
}

/** Returns the events that fall inside the recording window. */
export function recordedMoments(replay) {
  return allMoments(replay).filter(({ at }) => at >= replay.from && at < replay.until);
}
