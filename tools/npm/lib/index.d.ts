export interface ServerOptions {
  /** A scenario file or `preset:NAME`. Default: Workers KV in all built-in locations. */
  scenario?: string;
  /** Arguments for `edgelag serve`. Default: `--clock manual --no-traffic`. */
  args?: string[];
  /** Receives each server message, such as the first stale read of a key. */
  onMessage?: (line: string) => void;
}

export interface Server {
  /** The base URL, such as `http://127.0.0.1:41234`. */
  url: string;
  /** Resolves when the server has exited. */
  stop(): Promise<void>;
}

/**
 * Starts `edgelag serve` on a free port. The server does not keep this process alive, and exits
 * with it. Rejects with the server's message if it cannot start.
 */
export function startServer(options?: ServerOptions): Promise<Server>;

/**
 * Returns the binary path: `EDGELAG_BINARY`, or the binary packaged for this platform. Throws
 * if there is none.
 */
export function binaryPath(): string;

/** The Miniflare plugin. Enable it with `plugin = { package = "edgelag", name = "edgelag" }`. */
export const plugins: { edgelag: Record<string, any> };
