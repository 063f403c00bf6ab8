export interface ServerOptions {
  /** A scenario file or `preset:NAME`. Default: Workers KV in all built-in cities. */
  scenario?: string;
  /** Arguments of `edgelag serve`. Default: `--clock manual --no-traffic`. */
  args?: string[];
  /** Receives each message of the server, such as the first stale read of a key. */
  onMessage?: (line: string) => void;
}

export interface Server {
  /** Such as `http://127.0.0.1:41234`. */
  url: string;
  /** Resolves when the server has ended. */
  stop(): Promise<void>;
}

/**
 * Starts `edgelag serve` on a free port. The server does not keep this process alive, and ends with
 * it. Rejects with the server's message if it cannot start.
 */
export function startServer(options?: ServerOptions): Promise<Server>;

/**
 * The path of the program: `EDGELAG_BINARY`, or the file in the package for this platform. Throws
 * if there is none.
 */
export function binaryPath(): string;

/** For Miniflare, which loads it by `plugin = { package = "edgelag", name = "edgelag" }`. */
export const plugins: { edgelag: object };
