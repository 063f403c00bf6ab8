// The events of a recording in words, in order of time.

import { seconds } from "../common/format.js";

/** The names of stores in sentences. */
export const STORE_NAMES = {
  replica: "replica",
  upper: "upper cache",
  edge: "edge cache",
  local: "local cache",
};

/** Why a read is stale. Keys are the names of causes in tables. */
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

/** `a`, `a and b`, `a, b and c`; long lists are shortened. */
export function joined(names) {
  const unique = [...new Set(names)];
  if (unique.length > 4) return `${unique.length} locations`;
  if (unique.length < 2) return unique.join("");
  return `${unique.slice(0, -1).join(", ")} and ${unique.at(-1)}`;
}

/** Begins a sentence. A name that is not a city may be any word, such as `fans`. */
function clientName(replay, location) {
  const { city, name } = replay.recording.locations[location];
  return city ? `A client in ${city}` : `A client at “${name}”`;
}

/** Minutes with decimals are easily read as minutes and seconds. */
function roundedTime(time) {
  if (time < 120 || time >= 7200) return seconds(time);
  return `about ${Math.round(time / 60)} minutes`;
}

/** What a client receives, and why it is stale. */
export function answerText(replay, read) {
  const reader =
    replay.recording.locations[read.location].city ?? clientName(replay, read.location);
  const answer = `${reader} reads ${versionName(read.version, read.is_absent)}`;
  if (read.earlier) {
    const ago = seconds(read.ended - read.earlier.ended);
    const before = `${ago} earlier it read version ${read.earlier.version}`;
    return `${answer}, but ${before}: the value goes back in time.`;
  }
  if (replay.isFixed(read)) return fixedReadText(replay, read, answer);
  if (read.behind === 0) return `${answer}.`;

  const missed = roundedTime(read.begun - read.missed);
  const reason = reasonText(replay, read);
  return `${answer}, although a newer one committed ${missed} before the read began: ${reason}.`;
}

/** Explains a fixed read. A fix may delay the commit instead of changing what the read returns. */
function fixedReadText(replay, read, answer) {
  const pending = replay.operations.find(
    ({ kind, version, begun }) => kind !== "read" && version > read.version && begun < read.begun,
  );
  if (!pending) return `The same read is now fresh: ${answer}, the latest one.`;
  return `The same read is now correct: ${answer}, and version ${pending.version} isn't confirmed yet.`;
}

/** Why a read is stale. A lost message explains more than the store that it did not reach. */
function reasonText(replay, read) {
  const lost = replay.lostMessageBefore(read);
  if (!lost) return REASONS[read.cause];

  const way = `from ${replay.city(lost.from)} to ${replay.city(lost.to)}`;
  if (lost.kind === "purge") return `the purge ${way} was lost`;
  return `the message with version ${lost.version} ${way} was lost`;
}

function readLook(read) {
  if (read.behind > 0) return "stale";
  return read.earlier ? "anomaly" : "fresh";
}

/** The start of a write or a delete, and its commit. */
function* writeMoments(replay, operation) {
  const { begun, committed, version, overwritten } = operation;
  const client = clientName(replay, operation.location);
  const change = operation.kind === "delete" ? "deletes the key" : "changes the value";
  const created = version === null ? "" : `: ${versionName(version)}`;
  yield { at: begun, text: `${client} ${change}${created}.`, operation, look: "write" };
  if (committed === null) return;

  let text = `Version ${version} has committed.`;
  if (replay.isFixed(operation)) text = `The same update now counts. ${text}`;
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
      const text = answerText(replay, operation);
      yield { at: ended, text, operation, look: readLook(operation) };
    }
  }
}

/** Messages that differ only in their receivers, in words. */
function messageText(replay, messages) {
  const { from, kind, version } = messages[0];
  const sender = replay.city(from);
  const receivers = joined(messages.map((message) => replay.city(message.to)));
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

/** Messages that leave a location at the same time with the same content are one event. */
function* messageMoments(replay) {
  const batches = new Map();
  for (const message of replay.messages) {
    const { start, from, kind, version, is_lost } = message;
    const name = [start, from, kind, version, is_lost].join();
    if (!batches.has(name)) batches.set(name, []);
    batches.get(name).push(message);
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

/** When the entries of one store arrive, expire and are dropped. */
function* entryMoments(replay, group, entries) {
  const store = storeName(replay, group);
  const isReplica = group.kind === "replica";
  const verb = isReplica ? "receives" : "stores";

  for (const [index, { version, from, until, expires }] of entries.entries()) {
    // A replica has its first version from the start, and receives nothing while it is down.
    if (!isReplica || (index > 0 && !replay.isDown(group, from))) {
      const life = expires === Infinity ? "" : ` for ${seconds(expires - from)}`;
      const text = `The ${store} ${verb} ${versionName(version)}${life}.`;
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

/** How a version came to a location: the stores on its way, and late responses. */
function wayOfOldVersion(moments, read) {
  const stores = moments.filter(({ version }) => version === read.version);
  const stored = stores.findLast(
    ({ group, at }) => group.location === read.location && at <= read.ended,
  );
  if (!stored || stored.at <= read.missed) return [stored];

  // A store that takes the old version after the commit needs a reason.
  const fills = ({ to, version, end }) =>
    to === read.location && version === read.version && end === stored.at;
  const answer = moments.find(({ messages }) => messages?.some(fills));
  if (!answer || answer.at <= read.missed) return [answer, stored];

  const { from } = answer.messages[0];
  const upper = stores.findLast(
    ({ group, at }) => group.kind === "upper" && group.location === from && at <= answer.at,
  );
  return [upper, answer, stored];
}

/** The old version is stored, a newer one commits, and something fails. Each may be undefined. */
function causesOfStaleRead(replay, moments, read) {
  const commit = moments.find(
    ({ operation, at }) => operation?.committed === at && at === read.missed,
  );

  const lostMessage = replay.lostMessageBefore(read);
  const loss = moments.find(({ messages }) => messages?.includes(lostMessage));

  const faults = faultMoments(replay).filter(({ at }) => at >= replay.from && at <= read.ended);
  const takeover = takeoverMoments(replay).findLast(({ at }) => at <= read.ended);
  return [...wayOfOldVersion(moments, read), commit, loss, ...faults.slice(-2), takeover];
}

/** Each of the two updates gets the same version from the store, and writes. */
function causesOfLostUpdate(moments, write) {
  const answerTo = (read) =>
    moments.findLast(({ messages }) =>
      messages?.some(
        ({ kind, to, end }) => kind === "answer" && to === read?.location && end === read.ended,
      ),
    );

  // As messages, the two responses can have the same text.
  const readOf = ({ base, version }) => {
    const moment = base && (answerTo(base) ?? endOf(moments, base));
    if (!moment) return undefined;
    return {
      ...moment,
      text: `A client reads ${versionName(base.version)}, and makes version ${version} from it.`,
    };
  };
  return [readOf(write.overwritten), readOf(write), endOf(moments, write.overwritten)];
}

/** The first store receives the newer version, and the earlier read returns it. */
function causesOfGoingBack(moments, { earlier }) {
  return [moments.find(({ version }) => version === earlier.version), endOf(moments, earlier)];
}

function endOf(moments, operation) {
  return moments.findLast((moment) => moment.operation === operation);
}

/** The few events that explain the featured operation, in order of time. */
export function keyMoments(replay) {
  const { featured } = replay;
  if (!featured) return [];

  const moments = allMoments(replay);
  const found = [];
  if (featured.behind > 0) found.push(...causesOfStaleRead(replay, moments, featured));
  if (featured.earlier) found.push(...causesOfGoingBack(moments, featured));
  if (featured.overwritten) found.push(...causesOfLostUpdate(moments, featured));
  found.push(endOf(moments, featured));

  return found.filter(Boolean).sort((a, b) => a.at - b.at);
}

/** All events: `at`, `text`, `look`, and their `operation` or `messages` if they have any. */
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

/** The events within the time of the recording. */
export function momentsOf(replay) {
  return allMoments(replay).filter(({ at }) => at >= replay.from && at < replay.until);
}
