// Executes each operation on two stores: the simulated one, which lags, and one that is never
// stale. A read is stale if their answers differ, and the caller chooses which answer the
// application gets.
//
// The simulated store has a timeline for each key and each list. So tests that share no key cannot
// affect each other.
import { isDeepStrictEqual } from "node:util";
import { Store } from "./http.js";
import {
  combine,
  describe,
  operationOf,
  requestFor,
  restWritesOf,
  valueIn,
  withoutExpiry,
  writeOf,
} from "./operation.js";
import { Sessions, Timeline, WRITE_INTERVAL } from "./timeline.js";

/** The only location of current.toml. */
const CURRENT_LOCATION = "IAD";
/**
 * A write that has succeeded is tried this often on another timeline, where it can meet a fault or
 * a quota.
 */
const WRITE_ATTEMPTS = 3600;

/** Whether the store has executed a read. "Not found" is an answer, too. */
function isAnswered({ status }) {
  return status < 300 || status === 404;
}

/** Whether a rejected write can succeed later. A full store (507) stays full. */
function isTemporary({ status }) {
  return status === 429 || (status >= 500 && status !== 507);
}

/** Whether a write can change the answer to an operation on a key, or on the prefix of a list. */
function affects(write, operation, key) {
  if (write.namespace !== operation.namespace) return false;
  if (operation.kind === "list") return write.key.startsWith(key);
  return write.key === key;
}

export class Stores {
  /** The stale values that the application got. */
  staleReads = [];
  /** The number of operations of KV bindings. */
  operations = 0;

  #schedule;
  #allows;
  #pauses;
  #current;
  #sessions;

  /** By space and key; the key of a list is its prefix. */
  #timelines = new Map();
  /**
   * What timelines must repeat, by `kind`:
   *
   * - `binding`: a `write` in a `city`, which the timeline `origin` already has;
   * - `rest`: a `write` through the REST API;
   * - `advance`: the `seconds` that a test has advanced.
   */
  #changes = [];

  /**
   * `allows(id)` says whether a read may be stale. Without `pauses`, time passes only as far as
   * writes need it.
   */
  constructor({ laggingUrl, currentUrl, schedule, allows, pauses }) {
    this.#schedule = schedule;
    this.#allows = allows;
    this.#pauses = pauses;
    this.#current = new Store(currentUrl, "current");
    this.#sessions = new Sessions(laggingUrl);
  }

  /** Answers a request for the main session. Call it for one request at a time. */
  async answer(request) {
    if (request.path.startsWith("/client/v4/")) return this.#restApi(request);
    if (request.path.startsWith("/edgelag/")) return this.#control(request);

    const operation = operationOf(request);
    if (!operation) return this.#current.send(request, CURRENT_LOCATION);

    this.operations++;
    if (operation.kind === "write") return this.#write(request, operation);
    return this.#read(request, operation);
  }

  /** Passes a request below `/edgelag/` on, and notes what the timelines must repeat. */
  async #control(request) {
    const answer = await this.#current.send(request);
    if (request.method !== "POST" || answer.status !== 200) return answer;

    const { pathname, searchParams } = new URL(request.path, "http://localhost");
    if (pathname === "/edgelag/advance") {
      this.#changes.push({ kind: "advance", seconds: Number(searchParams.get("seconds")) });
    }
    if (pathname === "/edgelag/reset") {
      // The old timelines can still explain their reads.
      this.#timelines = new Map();
      this.#changes = [];
    }
    return answer;
  }

  /** Tests use the REST API to prepare and check values, so it is never stale. */
  async #restApi(request) {
    const answer = await this.#current.send(request);
    if (answer.status === 200) {
      for (const write of restWritesOf(request)) this.#changes.push({ kind: "rest", write });
    }
    return answer;
  }

  /** The simulated store comes first: if it rejects the write, neither store changes. */
  async #write(request, operation) {
    const [key] = operation.keys;
    const write = writeOf(request, operation.namespace, key);
    const { timeline, step } = await this.#begin(operation, key);

    // Nobody else reads a key before it exists: its name may be a secret.
    if (timeline.hasWritten(key)) {
      await fillCaches(timeline, operation.namespace, key, step.readers);
    }

    const lagging = await timeline.write(write, step.city);
    if (lagging.status !== 200) return lagging;

    const current = await this.#current.send(request, CURRENT_LOCATION);
    if (current.status === 200) {
      this.#changes.push({ kind: "binding", write, city: step.city, origin: timeline });
    }
    return current;
  }

  /** The current answer, with a stale value for each key that has one and may have it. */
  async #read(request, operation) {
    const { kind, keys } = operation;
    const current = await this.#current.send(request, CURRENT_LOCATION);
    if (!isAnswered(current)) return current;

    const stale = [];
    for (const key of keys) {
      const { timeline, step } = await this.#begin(operation, key);
      const answer = await timeline.send(requestFor(request, kind, key), step.city);
      if (!isAnswered(answer)) return answer;

      const found = await this.#staleRead({
        request,
        operation,
        key,
        timeline,
        step,
        answer,
        current,
      });
      if (found) stale.push(found);
    }

    // Only now is it certain that the application gets these values.
    for (const { read } of stale) this.staleReads.push(read);
    return combine(kind, current, stale);
  }

  /**
   * Compares the `answer` of a timeline with the `current` one. Resolves to null if the application
   * gets the current value, or else to the `lagging` answer and the `read` for the report.
   */
  async #staleRead({ request, operation, key, timeline, step, answer, current }) {
    const { kind, namespace } = operation;
    const expected = valueIn(current, kind, key);
    if (isDeepStrictEqual(valueIn(answer, kind, key), expected)) return null;
    if (!this.#allows(step.id)) return null;

    // The two stores have different clocks. A key that has expired in only one is not stale.
    const expired = await timeline.expiredKeys();
    const lagging = withoutExpiry({ request, kind, key, lagging: answer, current, expired });
    const got = valueIn(lagging, kind, key);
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
   * Brings the timeline of an operation to its start. Resolves to `{ timeline, step }`, with the
   * step of the schedule.
   */
  async #begin(operation, key) {
    const { kind, namespace } = operation;
    const space = kind === "list" ? `list of ${namespace}` : namespace;
    const timeline = this.#timelineOf(space, key);
    await this.#catchUp(timeline, operation, key);

    const step = this.#schedule.next(space, key);
    if (this.#pauses) await timeline.advance(step.pause);
    return { timeline, step };
  }

  #timelineOf(space, key) {
    const name = JSON.stringify([space, key]);
    if (!this.#timelines.has(name)) this.#timelines.set(name, new Timeline(this.#sessions));
    return this.#timelines.get(name);
  }

  /** Repeats what a timeline has not seen: all advances, and the writes that affect an operation. */
  async #catchUp(timeline, operation, key) {
    let hasRestWrites = false;
    for (const change of this.#changes.slice(timeline.seen)) {
      if (change.kind === "advance") {
        if (!timeline.isEmpty()) await timeline.advance(change.seconds);
        continue;
      }
      if (change.origin === timeline || !affects(change.write, operation, key)) continue;

      await repeatWrite(timeline, change.write, change.city);
      if (change.kind === "rest") hasRestWrites = true;
    }
    timeline.seen = this.#changes.length;

    // Values that prepare a test get time to reach the replicas.
    if (hasRestWrites) await timeline.advance(WRITE_INTERVAL);
  }
}

/** Reads a key in some cities, so that their caches hold the value that a write will replace. */
async function fillCaches(timeline, namespace, key, cities) {
  const get = { path: `/${encodeURIComponent(key)}`, headers: { "el-namespace": namespace } };
  for (const city of cities) await timeline.send(get, city);
}

/** Sends a write that has succeeded on one timeline to another, until that accepts it, too. */
async function repeatWrite(timeline, write, city) {
  let answer;
  for (let attempt = 0; attempt < WRITE_ATTEMPTS; attempt++) {
    answer = await timeline.write(write, city);
    if (answer.status === 200) return;

    if (!isTemporary(answer)) break;
  }

  throw new Error(
    `the scenario rejects a write of ${JSON.stringify(write.key)}: ${String(answer.body).trim()}`,
  );
}

/**
 * A function that asks the server why the last read of a timeline was stale. The server does not
 * explain lists.
 */
async function explainer(timeline, kind, answer) {
  if (kind === "list") return undefined;

  // The answer to a bulk get has no id.
  const id = answer.headers["el-id"] ?? (await timeline.ask("log")).at(-1).id;
  return () => timeline.ask(`why?id=${id}`);
}
