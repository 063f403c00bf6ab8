// The events of a recording in words, in order of time.

/** The names of stores in sentences. */
const STORE_NAMES = {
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
  last_resort: "fetching had failed, so a cache served its expired entry",
  local_cache: "its process still holds the old version in memory",
  lost_write: "the write was lost with a disk",
  change_stream: "the change had not arrived from the source",
  promotion: "the write was lost when a backup became the primary",
  wrong_clock: "a wrong clock had given an older write the later time stamp",
  overwritten: "an older change had replaced the newer one",
  past_read: "it asked for the state of an earlier time",
};

function versionName(version, isAbsent = false) {
  if (isAbsent) return version === 0 ? "“not found”" : `version ${version} (“not found”)`;
  return version === 0 ? "the initial value" : `version ${version}`;
}

/** `a`, `a and b`, `a, b and c`; long lists are shortened. */
function joined(names) {
  const unique = [...new Set(names)];
  if (unique.length > 4) return `${unique.length} locations`;
  return unique.length < 2
    ? unique.join("")
    : `${unique.slice(0, -1).join(", ")} and ${unique.at(-1)}`;
}

/** What a client receives, and why it is stale. */
function answerText(replay, read) {
  const answer = `${replay.city(read.location)} reads ${versionName(read.version, read.is_absent)}`;
  if (read.earlier) {
    const ago = seconds(read.ended - read.earlier.ended);
    return `${answer}, but ${ago} earlier it read version ${read.earlier.version}: the value goes back in time.`;
  }
  if (read.behind === 0) return `${answer}.`;
  const missed = seconds(read.begun - read.missed);
  return `${answer}, although a newer one committed ${missed} earlier: ${reasonText(replay, read)}.`;
}

/** Why a read is stale. A lost message explains more than the store that it did not reach. */
function reasonText(replay, read) {
  const lost = replay.lostMessageBefore(read);
  if (!lost) return REASONS[read.cause];

  const way = `from ${replay.city(lost.from)} to ${replay.city(lost.to)}`;
  if (lost.kind === "purge") return `the purge ${way} was lost`;
  return `the message with version ${lost.version} ${way} was lost`;
}

function operationMoments(replay) {
  return replay.operations.flatMap((operation) => {
    const { begun, ended, committed, version, failure } = operation;
    const city = replay.city(operation.location);
    const moments = [];
    if (operation.kind !== "read") {
      const change = operation.kind === "delete" ? "deletes the key" : "changes the value";
      const created = version === null ? "" : `: ${versionName(version)}`;
      moments.push({
        at: begun,
        text: `A client in ${city} ${change}${created}.`,
        operation,
        look: "write",
      });
      if (operation.overwritten) {
        const [base, lost] = [versionName(operation.base.version), operation.overwritten.version];
        const text = `Version ${version} has committed. Its client had read ${base}, so it overwrites version ${lost} unseen.`;
        moments.push({ at: committed, text, operation, look: "overwrite" });
      } else if (committed !== null)
        moments.push({
          at: committed,
          text: `Version ${version} has committed.`,
          operation,
          look: "commit",
        });
    } else if (ended !== null && failure === null) {
      const look = operation.behind > 0 ? "stale" : operation.earlier ? "anomaly" : "fresh";
      moments.push({ at: ended, text: answerText(replay, operation), operation, look });
    }
    if (failure !== null) {
      const text = `A ${operation.kind} in ${city} fails: ${failure.replaceAll("_", " ")}.`;
      moments.push({ at: ended, text, operation, look: "failed" });
    }
    return moments;
  });
}

/** Messages that leave a location at the same time with the same content are one event. */
function messageMoments(replay) {
  const batches = new Map();
  for (const message of replay.messages) {
    const name = [
      message.start,
      message.from,
      message.kind,
      message.version,
      message.is_lost,
    ].join();
    batches.set(name, [...(batches.get(name) ?? []), message]);
  }
  return [...batches.values()].map((batch) => {
    const [{ start, from, kind, version, is_lost: isLost }] = batch;
    const [sender, receivers] = [
      replay.city(from),
      joined(batch.map((message) => replay.city(message.to))),
    ];
    const value = version === null ? "the value" : versionName(version);
    const texts = {
      request: `${sender} asks ${receivers} for the value.`,
      answer:
        version === null
          ? `${sender} refuses the request of ${receivers}.`
          : `${sender} returns ${value} to ${receivers}.`,
      write: `${sender} sends ${value} to ${receivers}.`,
      gossip: `${sender} passes ${value} on to ${receivers}.`,
      confirmation: `${sender} sends a confirmation to ${receivers}.`,
      purge: `${sender} sends a purge to ${receivers}.`,
      unknown: `${sender} sends a message to ${receivers}.`,
    };
    return {
      at: start,
      text: texts[kind] + (isLost ? " The message is lost." : ""),
      look: isLost ? "lost" : "message",
      messages: batch,
    };
  });
}

function storeMoments(replay) {
  return replay.groups.flatMap((group) => {
    const place = `${STORE_NAMES[group.kind]} in ${replay.city(group.location)}`;
    const moments = [];
    for (const { held, outages } of group.members) {
      for (const [index, { version, from, until, expires }] of held.entries()) {
        const life = expires === Infinity ? "" : ` for ${seconds(expires - from)}`;
        const verb = group.kind === "replica" ? "receives" : "stores";
        const text = `The ${place} ${verb} ${versionName(version)}${life}.`;
        if (index > 0 || group.kind !== "replica")
          moments.push({ at: from, text, look: "store", location: group.location, version });
        if (expires < until)
          moments.push({ at: expires, text: `The entry of the ${place} expires.`, look: "expiry" });
        const next = held[index + 1];
        if (until < Math.min(expires, replay.until) && next?.from !== until)
          moments.push({ at: until, text: `The ${place} drops its entry.`, look: "expiry" });
      }
      for (const [from, until] of outages) {
        moments.push({ at: from, text: `The ${place} goes down.`, look: "fault" });
        if (until < replay.until)
          moments.push({ at: until, text: `The ${place} is up again.`, look: "fault" });
      }
    }
    return moments;
  });
}

function faultMoments(replay) {
  return replay.faults.flatMap(({ label, from, until }) => [
    { at: from, text: `A fault begins: ${label}.`, look: "fault" },
    { at: until, text: `The fault ends: ${label}.`, look: "fault" },
  ]);
}

/** The few events that explain the featured operation, in order of time. */
function keyMoments(replay, moments) {
  const { featured } = replay;
  if (!featured) return [];
  const last = (operation) =>
    operation && moments.findLast((moment) => moment.operation === operation);
  const commit = moments.find(
    ({ operation, at }) => operation?.committed === at && at === featured.missed,
  );
  const stored = moments.findLast(
    ({ at, location, version }) =>
      location === featured.location && version === featured.version && at <= featured.ended,
  );
  const lostMessage = replay.lostMessageBefore(featured);
  const loss = moments.find(({ messages }) => messages?.includes(lostMessage));
  const causes =
    featured.behind > 0
      ? [stored, commit, loss]
      : [featured.earlier, featured.base, featured.overwritten].map(last);
  return [...causes, last(featured)].filter(Boolean).sort((a, b) => a.at - b.at);
}

/** All events: `at`, `text`, `look`, and their `operation` or `messages` if they have any. */
function momentsOf(replay) {
  const all = [
    ...operationMoments(replay),
    ...messageMoments(replay),
    ...storeMoments(replay),
    ...faultMoments(replay),
  ];
  return all.filter(({ at }) => at >= replay.from && at < replay.until).sort((a, b) => a.at - b.at);
}
