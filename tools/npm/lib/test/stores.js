// Executes each operation on two stores: the simulated one, which lags, and one that is never stale. A read is stale if
// their answers differ, and the caller chooses which answer the application gets.
import { isDeepStrictEqual } from "node:util";
import { Store } from "./http.js";
import { combine, describe, operationOf, valuesIn } from "./operation.js";

/** The only location of current.toml. */
const CURRENT_LOCATION = "IAD";
/** Workers KV accepts one write per second for each key. */
const WRITE_INTERVAL = 1.001;

const isAnswered = ({ status }) => status < 300 || status === 404;

export class Stores {
  /** The stale values that the application got. */
  staleReads = [];
  /** The number of operations of KV bindings. */
  operations = 0;
  #options;
  #resets = 0;
  #lagging;
  #current;
  /** For each key, when its last write ended. */
  #written;

  /** `allows(id)` says whether a read may be stale. Without `pauses`, time passes only as far as writes need it. */
  constructor({ laggingUrl, currentUrl, schedule, allows, pauses }) {
    this.#options = { laggingUrl, currentUrl, schedule, allows, pauses };
    this.#reset();
  }

  /** Answers a request for the main session. Call it for one request at a time. */
  async answer(request) {
    if (request.path.startsWith("/client/v4/")) return this.#restApi(request);
    if (request.method === "POST" && request.path.startsWith("/edgelag/reset")) {
      this.#reset();
      // Now this ends only a session that has not begun.
      return this.#lagging.send(request);
    }
    const operation = request.path.startsWith("/edgelag/") ? undefined : operationOf(request);
    if (!operation) return this.#lagging.send(request, this.#options.schedule.cities[0]);
    this.operations++;
    const space = operation.kind === "list" ? `list of ${operation.namespace}` : operation.namespace;
    const steps = operation.keys.map((key) => this.#options.schedule.next(space, key));
    if (this.#options.pauses) await this.#lagging.advance(steps[0].pause);
    return operation.kind === "write"
      ? this.#write(request, operation, steps[0])
      : this.#read(request, operation, steps);
  }

  /** Continues in new sessions, so that the old ones can still explain their reads. */
  #reset() {
    const session = `schedule-${this.#resets++}`;
    this.#lagging = new Store(this.#options.laggingUrl, session);
    this.#current = new Store(this.#options.currentUrl, session);
    this.#written = new Map();
  }

  /** Sends a request to both stores at the same simulated time, so that values expire in both. */
  async #both(request, city) {
    const now = await this.#lagging.advance();
    await this.#current.advance(now - (await this.#current.advance()));
    const lagging = await this.#lagging.send(request, city);
    return [lagging, isAnswered(lagging) ? await this.#current.send(request, CURRENT_LOCATION) : lagging];
  }

  async #write(request, { namespace, keys: [key] }, { city, readers }) {
    const name = JSON.stringify([namespace, key]);
    // Nobody else reads a key before it exists: its name may be a secret.
    if (this.#written.has(name)) {
      const get = { path: `/${encodeURIComponent(key)}`, headers: { "el-namespace": namespace } };
      for (const reader of readers) await this.#lagging.send(get, reader);
      await this.#lagging.advance(this.#written.get(name) + WRITE_INTERVAL - (await this.#lagging.advance()));
    }
    const [, current] = await this.#both(request, city);
    this.#written.set(name, await this.#lagging.advance());
    return current;
  }

  async #read(request, operation, steps) {
    const { kind, namespace, keys } = operation;
    const [lagging, current] = await this.#both(request, steps[0].city);
    if (!isAnswered(current)) return current;
    const [old, values] = [lagging, current].map((answer) => valuesIn(operation, answer));
    const reads = keys.flatMap((key, at) => {
      if (isDeepStrictEqual(old[at], values[at]) || !this.#options.allows(steps[at].id)) return [];
      const [got, expected] = [old[at], values[at]].map((value) => describe(kind, value));
      return { id: steps[at].id, kind, namespace, key, city: steps[0].city, got, expected };
    });
    for (const read of reads) this.staleReads.push({ ...read, why: await this.#explainer(read, lagging) });
    return combine(
      operation,
      lagging,
      current,
      reads.map((read) => read.key),
    );
  }

  /** A function that asks the server why a read was stale. The server does not explain lists. */
  async #explainer({ kind, key }, answer) {
    if (kind === "list") return undefined;
    const store = this.#lagging;
    // The answer to a bulk get has no id.
    const id = answer.headers["el-id"] ?? (await store.control("GET", "log")).findLast((entry) => entry.key === key).id;
    return () => store.control("GET", `why?id=${id}`);
  }

  /** Tests use the REST API to prepare and check values, so it is never stale. */
  async #restApi(request) {
    // Its writes are not tracked by key.
    const pause = request.method === "GET" ? 0 : WRITE_INTERVAL;
    await this.#lagging.advance(pause);
    const [, current] = await this.#both(request);
    await this.#lagging.advance(pause);
    return current;
  }
}
