import type { TestContext } from "vitest";

/** The `KVNamespace` of your project (`wrangler types`), or `any` if it has none. */
// @ts-ignore: an unknown name is `any`.
export type Namespace = KVNamespace;

export interface Options {
  /** The namespace of `paris`, `tokyo` and `at`. Default: `kv`. */
  namespace?: string;
  /**
   * Use this session, and leave it open. Bindings in `wrangler.toml` use the session `""`. Default:
   * a new one.
   */
  session?: string;
  /**
   * In `test.concurrent`, pass this hook from the test context to tie the store to its test.
   */
  onTestFinished?: TestContext["onTestFinished"];
  /**
   * A scenario file or `preset:NAME`. Default: Workers KV. Only in Node.js, where it starts a
   * server of its own.
   */
  scenario?: string;
  /**
   * Extra arguments for `edgelag serve`, such as `["--seed", "7"]`. Only in Node.js, like
   * `scenario`.
   */
  args?: string[];
}

/** An operation in the log. Only a successful get has `found`, `newest` and `stale`. */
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
  /** A namespace at a location (city name or airport code). Each namespace has its own keys. */
  at(location: string, namespace?: string): Namespace;
  /** Advances the store's clock instantly. A store closes after one simulated day. */
  advance(seconds: number): Promise<void>;
  /** Explains the last stale get, with advice, or says that there was none. */
  why(): Promise<string>;
  /** The last 10,000 operations, oldest first. */
  log(): Promise<Operation[]>;
  /** Removes all values, empties the caches and the log, and sets the clock to 0. */
  reset(): Promise<void>;
  /** Closes the store. Later operations fail. */
  close(): Promise<void>;
}

/**
 * Creates an empty store with its own clock. Inside a test, it closes when the test ends. If the
 * test fails, it adds an explanation of the last stale read.
 */
export function staleKV(options?: Options): Promise<Store>;
