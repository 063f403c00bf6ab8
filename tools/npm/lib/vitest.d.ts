import type { TestContext } from "vitest";

/** Your project's `KVNamespace` type (from `wrangler types`), or `any` if it isn't defined. */
// @ts-ignore: an unknown name is `any`.
export type Namespace = KVNamespace;

export interface Options {
  /** The namespace used by `paris`, `tokyo`, and `at`. Default: `kv`. */
  namespace?: string;
  /**
   * A session to join, which stays open after the test. Pass `""` to share state with the bindings
   * in `wrangler.toml`. Default: a new session.
   */
  session?: string;
  /**
   * In `test.concurrent`, pass this hook from the test context to tie the store to its test.
   */
  onTestFinished?: TestContext["onTestFinished"];
  /**
   * A scenario file or `preset:NAME`. Starts a separate server, so it requires Node.js. Default:
   * Workers KV.
   */
  scenario?: string;
  /** Extra arguments for `edgelag serve`, such as `["--seed", "7"]`. Requires Node.js. */
  args?: string[];
}

/** An operation log entry. `found`, `newest`, and `stale` are set only for successful gets. */
export interface Operation {
  id: number;
  /** The start time, in simulated seconds. */
  at: number;
  operation: "get" | "put" | "delete";
  /** An airport code, such as `NRT`. */
  location: string;
  namespace: string;
  key: string;
  latency_ms: number;
  /** The version read or written. Versions start at 1, and 0 means the key was never written. */
  version: number;
  found?: boolean;
  /** The newest committed version. */
  newest?: number;
  stale?: boolean;
  /** The cause of a stale read, such as `edge-cache`. */
  cause?: string;
}

export interface Store {
  /** The namespace as seen from Paris. */
  paris: Namespace;
  /** The same namespace as seen from Tokyo. */
  tokyo: Namespace;
  /** Returns a namespace as seen from a city name or airport code. Namespaces don't share keys. */
  at(location: string, namespace?: string): Namespace;
  /** Advances the store's clock instantly. A store closes after one simulated day. */
  advance(seconds: number): Promise<void>;
  /** Explains the last stale get and suggests fixes, or reports that no get was stale. */
  why(): Promise<string>;
  /** Returns the last 10,000 operations, oldest first. */
  log(): Promise<Operation[]>;
  /** Clears the values, caches, and log, and resets the clock to 0. */
  reset(): Promise<void>;
  /** Closes the store. Later operations fail. */
  close(): Promise<void>;
}

/**
 * Creates an empty store with its own clock. A store created inside a test closes when that test
 * ends. If the test fails, its error message includes an explanation of the last stale read.
 */
export function staleKV(options?: Options): Promise<Store>;
