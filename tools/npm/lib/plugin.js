// Binds a Worker's KV namespaces to the simulated store. This is a Miniflare plugin, so it also
// works in wrangler. The user guide documents the options.
import { Namespace, routingHeaders, send } from "./namespace.js";
import { sharedServer } from "./server.js";

const OPTIONS = ["location", "namespace", "session", "url", "scenario", "args"];

/** Extracts this plugin's bindings. Miniflare 4 passes them directly; 5 passes the whole Worker. */
function pluginBindings(worker) {
  if (Array.isArray(worker)) return worker;

  const bindings = [];
  for (const [name, { dev }] of Object.entries(worker?.config?.env ?? {})) {
    if (dev?.plugin?.name === "edgelag") bindings.push({ name, options: dev.options });
  }
  return bindings;
}

/** Warnings already printed. Miniflare resolves each binding several times, so we deduplicate. */
const warnings = new Set();

function warnOnce(message) {
  if (!warnings.has(message)) console.warn(`edgelag: ${message}`);
  warnings.add(message);
}

/** Returns a binding's server URL, starting a server unless EDGELAG_URL or `url` is set. */
async function serverUrl(name, { url, scenario, args = [] }) {
  // EDGELAG_URL takes precedence so that tests can control every binding's clock and schedule.
  const existingUrl = process.env.EDGELAG_URL || url;
  if (existingUrl) {
    if (scenario !== undefined || args.length > 0) {
      const source = process.env.EDGELAG_URL ? "EDGELAG_URL" : "its url";
      warnOnce(
        `binding ${name} uses the server of ${source}, so its scenario and args have no effect`,
      );
    }
    return existingUrl;
  }

  const onMessage = (line) => console.warn(`edgelag: ${line}`);
  const onStart = ({ url }) => onMessage(`see all KV operations at ${url}/edgelag/log`);
  const server = await sharedServer(
    { scenario, args: ["--no-traffic", ...args], onMessage },
    onStart,
  );
  return server.url;
}

/**
 * Validates a binding's options and resolves its server URL, headers, and workerd service name.
 *
 * @param {{ name: string, options?: any }} binding the entry from the user's config
 */
async function resolveBinding({ name, options = {} }) {
  const unknown = Object.keys(options).find((option) => !OPTIONS.includes(option));
  if (unknown) {
    throw new Error(
      `edgelag: binding ${name} has the unknown option ${unknown}. Use: ${OPTIONS.join(", ")}`,
    );
  }

  const url = await serverUrl(name, options);
  const headers = routingHeaders({ location: "CDG", namespace: name, ...options });
  // The binding name isn't a unique service name: Workers in different locations can share it.
  const service = `edgelag:${encodeURIComponent(JSON.stringify([url, headers]))}`;
  return { name, url, headers, service };
}

function resolveBindings(worker) {
  return Promise.all(pluginBindings(worker).map(resolveBinding));
}

/** Defines the workerd service that forwards a binding's requests to the server. */
function externalService({ url, headers, service }) {
  const injectRequestHeaders = Object.entries(headers).map(([name, value]) => ({ name, value }));
  return {
    name: service,
    external: { address: new URL(url).host, http: { injectRequestHeaders } },
  };
}

/**
 * Creates a binding for Node.js callers. Using Miniflare's proxy would require a class from the
 * exact Miniflare copy that loaded this plugin, and projects often install several copies.
 */
function nodeBinding({ url, headers }) {
  return new Namespace((path, options) =>
    send(url, path, { ...options, headers: { ...options.headers, ...headers } }),
  );
}

export const plugins = {
  edgelag: {
    options: { parse: (options) => options },

    async getBindings(worker) {
      const bindings = await resolveBindings(worker);
      return bindings.map(({ name, service }) => ({ name, kvNamespace: { name: service } }));
    },

    async getNodeBindings(worker) {
      const bindings = await resolveBindings(worker);
      return Object.fromEntries(bindings.map((binding) => [binding.name, nodeBinding(binding)]));
    },

    async getServices({ options }) {
      const bindings = await resolveBindings(options);
      return bindings.map(externalService);
    },
  },
};
