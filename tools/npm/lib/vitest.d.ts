import type { TestContext } from "vitest";

/** The `KVNamespace` of your project (`wrangler types`), or `any` if it has none. */
// @ts-ignore: an unknown name is `any`.
export type Namespace = KVNamespace;

export interface Options {
  /** The namespace of `paris`, `tokyo` and `at`. Default: `kv`. */
  namespace?: string;
  /**
   * Use this session, and do not end it. Bindings in `wrangler.toml` use the session `""`. Default:
   * a new one.
   */
  session?: string;
  /**
   * In `test.concurrent`, pass this function of the test's context, so that the store knows its
   * test.
   */
  onTestFinished?: TestContext["onTestFinished"];
  /**
   * A scenario file or `preset:NAME`. Default: Workers KV. Only in Node.js, where it starts a
   * server of its own.
   */
  scenario?: string;
  /**
   * Further arguments of `edgelag serve`, such as `["--seed", "7"]`. Only in Node.js, like
   * `scenario`.
   */
  args?: string[];
}

/** An operation in the log. Only a successful get has `found`, `newest` and `stale`. */
export interface Operation {
  id: number;
  /** Its start in seconds of simulated time. */
  at: number;
  operation: "get" | "put" | "delete";
  /** An airport code, such as `NRT`. */
  location: string;
  namespace: string;
  key: string;
  latency_ms: number;
  /** The version that it returned or wrote, from 1; 0 if the key had never been written. */
  version: number;
  found?: boolean;
  /** The newest committed version. */
  newest?: number;
  stale?: boolean;
  /** Why it was stale, such as `edge-cache`. */
  cause?: string;
}

export interface Store {
  /** The namespace as a Worker in Paris sees it. */
  paris: Namespace;
  /** The same namespace in Tokyo. */
  tokyo: Namespace;
  /** A namespace in a city, given by name or airport code. Each namespace has its own keys. */
  at(city: string, namespace?: string): Namespace;
  /** Moves the clock of this store forward, without waiting. A store ends after one day. */
  advance(seconds: number): Promise<void>;
  /** Explains the last stale get, with advice, or says that there was none. */
  why(): Promise<string>;
  /** The last 10,000 operations, oldest first. */
  log(): Promise<Operation[]>;
  /** Removes all values, empties the caches and the log, and sets the clock to 0. */
  reset(): Promise<void>;
  /** Ends the store. Later operations fail. */
  close(): Promise<void>;
}

/**
 * An empty store with its own clock. Inside a test, it ends with the test, and adds the explanation
 * of its last stale read to a failure.
 */
export function staleKV(options?: Options): Promise<Store>;
