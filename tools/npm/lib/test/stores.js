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

const isAnswered = ({ status }) => status < 300 || status === 404;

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
   * What timelines must repeat: `{ write, city, origin }` of a binding, `{ write, isRest }`, or the
   * `{ seconds }` that a test has advanced.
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
    return operation.kind === "write"
      ? this.#write(request, operation)
      : this.#read(request, operation);
  }

  /** Passes a request below `/edgelag/` on, and notes what the timelines must repeat. */
  async #control(request) {
    const answer = await this.#current.send(request);
    if (request.method !== "POST" || answer.status !== 200) return answer;

    const { pathname, searchParams } = new URL(request.path, "http://localhost");
    if (pathname === "/edgelag/advance") {
      this.#changes.push({ seconds: Number(searchParams.get("seconds")) });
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
      for (const write of restWritesOf(request)) this.#changes.push({ write, isRest: true });
    }
    return answer;
  }

  async #write(request, operation) {
    const [key] = operation.keys;
    const write = writeOf(request, operation.namespace, key);
    const { timeline, step } = await this.#begin(operation, key);

    // Nobody else reads a key before it exists: its name may be a secret.
    if (timeline.hasWritten(key)) {
      const get = {
        path: `/${encodeURIComponent(key)}`,
        headers: { "el-namespace": operation.namespace },
      };
      for (const reader of step.readers) await timeline.send(get, reader);
    }

    const lagging = await timeline.write(write, step.city);
    if (lagging.status !== 200) return lagging;

    const current = await this.#current.send(request, CURRENT_LOCATION);
    if (current.status === 200) this.#changes.push({ write, city: step.city, origin: timeline });
    return current;
  }

  async #read(request, operation) {
    const { kind, namespace, keys } = operation;
    const current = await this.#current.send(request, CURRENT_LOCATION);
    if (!isAnswered(current)) return current;

    const stale = [];
    for (const key of keys) {
      const { timeline, step } = await this.#begin(operation, key);
      const answer = await timeline.send(requestFor(request, kind, key), step.city);
      if (!isAnswered(answer)) return answer;

      const expected = valueIn(current, kind, key);
      const isCurrent = isDeepStrictEqual(valueIn(answer, kind, key), expected);
      if (isCurrent || !this.#allows(step.id)) continue;

      const expired = await timeline.expiredKeys();
      const lagging = withoutExpiry({ request, kind, key, lagging: answer, current, expired });
      const got = valueIn(lagging, kind, key);
      if (isDeepStrictEqual(got, expected)) continue;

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
      stale.push({ key, lagging, read });
    }

    for (const { read } of stale) this.staleReads.push(read);
    return combine(kind, current, stale);
  }

  /**
   * Brings the timeline of an operation to its start. Resolves to `{ timeline, step }`, with the
   * step of the schedule.
   */
  async #begin({ kind, namespace }, key) {
    const space = kind === "list" ? `list of ${namespace}` : namespace;
    const name = JSON.stringify([space, key]);
    if (!this.#timelines.has(name)) this.#timelines.set(name, new Timeline(this.#sessions));
    const timeline = this.#timelines.get(name);

    const concerns = (write) =>
      write.namespace === namespace &&
      (kind === "list" ? write.key.startsWith(key) : write.key === key);
    await this.#catchUp(timeline, concerns);

    const step = this.#schedule.next(space, key);
    if (this.#pauses) await timeline.advance(step.pause);
    return { timeline, step };
  }

  /**
   * Repeats the changes that a timeline has not seen: all advances, and the writes for which
   * `concerns` holds.
   */
  async #catchUp(timeline, concerns) {
    let hasRestWrites = false;
    for (const { seconds, write, city, origin, isRest } of this.#changes.slice(timeline.seen)) {
      if (!write) {
        if (!timeline.isEmpty()) await timeline.advance(seconds);
      } else if (origin !== timeline && concerns(write)) {
        await repeatWrite(timeline, write, city);
        hasRestWrites ||= isRest;
      }
    }
    timeline.seen = this.#changes.length;

    // Values that prepare a test get time to reach the replicas.
    if (hasRestWrites) await timeline.advance(WRITE_INTERVAL);
  }
}

/** Sends a write that has succeeded on one timeline to another, until that accepts it, too. */
async function repeatWrite(timeline, write, city) {
  let answer;
  for (let attempt = 0; attempt < WRITE_ATTEMPTS; attempt++) {
    answer = await timeline.write(write, city);
    if (answer.status === 200) return;

    const isTemporary = answer.status === 429 || (answer.status >= 500 && answer.status !== 507);
    if (!isTemporary) break;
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
