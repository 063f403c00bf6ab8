// Shrinking needs to turn individual stale reads on and off. To allow that, every operation runs
// against both a simulated *lagging* store and a *current* store that is never stale. A read is
// stale when the responses differ, and the caller decides which one the application sees.
//
// The lagging store keeps a separate timeline per key and per list prefix, so tests with disjoint
// keys can't interfere with each other.
import { isDeepStrictEqual } from "node:util";
import { Store } from "./http.js";
import {
  combine,
  describe,
  parseOperation,
  requestFor,
  parseRestWrites,
  extractValue,
  withoutExpiry,
  parseWrite,
} from "./operation.js";
import { Sessions, Timeline, WRITE_INTERVAL } from "./timeline.js";

/** The only location defined in current.toml. */
const CURRENT_LOCATION = "IAD";
/** Maximum attempts to replay a write on another timeline, where it may hit a fault or quota. */
const MAX_WRITE_ATTEMPTS = 3600;

/** Returns true if the store served the read. A 404 counts, since "not found" is a valid result. */
function isSuccessfulRead({ status }) {
  return status < 300 || status === 404;
}

/** Returns true for transient write errors. 507 is permanent, because a full store stays full. */
function isRetryable({ status }) {
  return status === 429 || (status >= 500 && status !== 507);
}

/** Returns true if `write` can change the result of `operation`. For lists, `key` is the prefix. */
function affects(write, operation, key) {
  if (write.namespace !== operation.namespace) return false;
  if (operation.kind === "list") return write.key.startsWith(key);
  return write.key === key;
}

export class Stores {
  /** Stale reads that were actually returned to the application. */
  staleReads = [];
  /** The number of KV binding operations handled so far. */
  operations = 0;

  #schedule;
  #allows;
  #pauses;
  #current;
  #sessions;

  /** Timelines indexed by `[space, key]`. Lists use their prefix as the key. */
  #timelines = new Map();
  /**
   * The change log that timelines replay to catch up. Each entry has a `kind`:
   *
   * - `binding`: a `write` from `city`, already applied to the `origin` timeline.
   * - `rest`: a `write` made through the REST API.
   * - `advance`: a test advanced the clock by `seconds`.
   */
  #changes = [];

  /**
   * Creates the store pair. `allows(id)` decides whether a read may be stale. If `pauses` is false,
   * operations skip their scheduled pauses and wait only as long as writes require.
   */
  constructor({ laggingUrl, currentUrl, schedule, allows, pauses }) {
    this.#schedule = schedule;
    this.#allows = allows;
    this.#pauses = pauses;
    this.#current = new Store(currentUrl, "current");
    this.#sessions = new Sessions(laggingUrl);
  }

  /** Handles a default-session request. Callers must serialize calls. */
  async handle(request) {
    if (request.path.startsWith("/client/v4/")) return this.#restApi(request);
    if (request.path.startsWith("/edgelag/")) return this.#control(request);

    const operation = parseOperation(request);
    if (!operation) return this.#current.send(request, CURRENT_LOCATION);

    this.operations++;
    if (operation.kind === "write") return this.#write(request, operation);
    return this.#read(request, operation);
  }

  /** Forwards an `/edgelag/` control request and mirrors advances and resets to the timelines. */
  async #control(request) {
    const response = await this.#current.send(request);
    if (request.method !== "POST" || response.status !== 200) return response;

    const { pathname, searchParams } = new URL(request.path, "http://localhost");
    if (pathname === "/edgelag/advance") {
      this.#changes.push({ kind: "advance", seconds: Number(searchParams.get("seconds")) });
    }
    if (pathname === "/edgelag/reset") {
      // Leave the old timelines' sessions intact so that earlier reads can still be explained.
      this.#timelines = new Map();
      this.#changes = [];
    }
    return response;
  }

  /** Serves a REST API request from the current store, since tests use it for setup and checks. */
  async #restApi(request) {
    const response = await this.#current.send(request);
    if (response.status === 200) {
      for (const write of parseRestWrites(request)) this.#changes.push({ kind: "rest", write });
    }
    return response;
  }

  /** Writes to both stores. The lagging store goes first, so if it rejects, neither changes. */
  async #write(request, operation) {
    const [key] = operation.keys;
    const write = parseWrite(request, operation.namespace, key);
    const { timeline, step } = await this.#prepare(operation, key);

    // Only warm caches on an overwrite. A new key may be a secret that no other user could know.
    if (timeline.hasWritten(key)) {
      await warmCaches(timeline, operation.namespace, key, step.readers);
    }

    const lagging = await timeline.write(write, step.city);
    if (lagging.status !== 200) return lagging;

    const current = await this.#current.send(request, CURRENT_LOCATION);
    if (current.status === 200) {
      this.#changes.push({ kind: "binding", write, city: step.city, origin: timeline });
    }
    return current;
  }

  /** Reads from the current store, then substitutes each stale value that `allows` permits. */
  async #read(request, operation) {
    const { kind, keys } = operation;
    const current = await this.#current.send(request, CURRENT_LOCATION);
    if (!isSuccessfulRead(current)) return current;

    const stale = [];
    for (const key of keys) {
      const { timeline, step } = await this.#prepare(operation, key);
      const response = await timeline.send(requestFor(request, kind, key), step.city);
      if (!isSuccessfulRead(response)) return response;

      const staleRead = await this.#staleRead({
        request,
        operation,
        key,
        timeline,
        step,
        response,
        current,
      });
      if (staleRead) stale.push(staleRead);
    }

    // Record these last, since an error on a later key would have discarded the whole response.
    for (const { read } of stale) this.staleReads.push(read);
    return combine(kind, current, stale);
  }

  /**
   * Checks a timeline's `response` against `current`. Returns null if the application should see
   * the current value. Otherwise returns the `lagging` response and a `read` record for the report.
   */
  async #staleRead({ request, operation, key, timeline, step, response, current }) {
    const { kind, namespace } = operation;
    const expected = extractValue(current, kind, key);
    if (isDeepStrictEqual(extractValue(response, kind, key), expected)) return null;
    if (!this.#allows(step.id)) return null;

    // The stores' clocks drift apart, so a key expiring in just one of them isn't staleness.
    const expired = await timeline.expiredKeys();
    const lagging = withoutExpiry({ request, kind, key, lagging: response, current, expired });
    const got = extractValue(lagging, kind, key);
    if (isDeepStrictEqual(got, expected)) return null;

    const read = {
      id: step.id,
      kind,
      namespace,
      key,
      city: step.city,
      got: describe(kind, got),
      expected: describe(kind, expected),
      why: await explainer(timeline, kind, lagging),
    };
    return { key, lagging, read };
  }

  /**
   * Catches up the key's timeline and applies the scheduled pause. Returns `{ timeline, step }`,
   * where `step` comes from `Schedule.next`.
   */
  async #prepare(operation, key) {
    const { kind, namespace } = operation;
    const space = kind === "list" ? `list of ${namespace}` : namespace;
    const timeline = this.#timelineFor(space, key);
    await this.#catchUp(timeline, operation, key);

    const step = this.#schedule.next(space, key);
    if (this.#pauses) await timeline.advance(step.pause);
    return { timeline, step };
  }

  #timelineFor(space, key) {
    const name = JSON.stringify([space, key]);
    if (!this.#timelines.has(name)) this.#timelines.set(name, new Timeline(this.#sessions));
    return this.#timelines.get(name);
  }

  /** Replays the changes `timeline` has missed: clock advances and writes that affect `key`. */
  async #catchUp(timeline, operation, key) {
    let hasRestWrites = false;
    for (const change of this.#changes.slice(timeline.seen)) {
      if (change.kind === "advance") {
        if (!timeline.isEmpty()) await timeline.advance(change.seconds);
        continue;
      }
      if (change.origin === timeline || !affects(change.write, operation, key)) continue;

      await replayWrite(timeline, change.write, change.city);
      if (change.kind === "rest") hasRestWrites = true;
    }
    timeline.seen = this.#changes.length;

    // REST writes are test fixtures, so give them time to replicate.
    if (hasRestWrites) await timeline.advance(WRITE_INTERVAL);
  }
}

/** Reads `key` from each city so that the old value is cached before an overwrite. */
async function warmCaches(timeline, namespace, key, cities) {
  const get = { path: `/${encodeURIComponent(key)}`, headers: { "el-namespace": namespace } };
  for (const city of cities) await timeline.send(get, city);
}

/** Replays an accepted write on `timeline`, retrying transient errors. Throws if it never lands. */
async function replayWrite(timeline, write, city) {
  let response;
  for (let attempt = 0; attempt < MAX_WRITE_ATTEMPTS; attempt++) {
    response = await timeline.write(write, city);
    if (response.status === 200) return;

    if (!isRetryable(response)) break;
  }

  throw new Error(
    `the scenario rejects a write of ${JSON.stringify(write.key)}: ${String(response.body).trim()}`,
  );
}

/**
 * Returns a callback that fetches the explanation for the timeline's latest read. Returns
 * `undefined` for lists, which the server can't explain.
 */
async function explainer(timeline, kind, response) {
  if (kind === "list") return undefined;

  // Bulk get responses carry no operation ID, so fall back to the last log entry.
  const id = response.headers["el-id"] ?? (await timeline.query("log")).at(-1).id;
  return () => timeline.query(`why?id=${id}`);
}
