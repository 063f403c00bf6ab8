// A plugin of Miniflare, and so of wrangler: binds KV namespaces to the simulated store. See the
// guide for its options.
import { Namespace, headersOf, send } from "./namespace.js";
import { sharedServer } from "./server.js";

const OPTIONS = ["location", "namespace", "session", "url", "scenario", "args"];

/** Miniflare 4 passes the bindings of this plugin; Miniflare 5 passes the whole Worker. */
function bindingsIn(worker) {
  if (Array.isArray(worker)) return worker;

  const bindings = [];
  for (const [name, { dev }] of Object.entries(worker?.config?.env ?? {})) {
    if (dev?.plugin?.name === "edgelag") bindings.push({ name, options: dev.options });
  }
  return bindings;
}

/** The messages of `warnOnce` so far. Miniflare resolves each binding several times. */
const warnings = new Set();

function warnOnce(message) {
  if (!warnings.has(message)) console.warn(`edgelag: ${message}`);
  warnings.add(message);
}

/** The address of the server of a binding. Starts a server unless one is named. */
async function serverUrl(name, { url, scenario, args = [] }) {
  // Tests control the time and the schedule of all bindings through this server.
  const running = process.env.EDGELAG_URL || url;
  if (running) {
    if (scenario !== undefined || args.length > 0) {
      const source = process.env.EDGELAG_URL ? "EDGELAG_URL" : "its url";
      warnOnce(
        `binding ${name} uses the server of ${source}, so its scenario and args have no effect`,
      );
    }
    return running;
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
 * A binding with its server, its headers, and the name of its service in workerd.
 *
 * @param {{ name: string, options?: any }} binding as the user wrote it
 */
async function resolveBinding({ name, options = {} }) {
  const unknown = Object.keys(options).find((option) => !OPTIONS.includes(option));
  if (unknown) {
    throw new Error(
      `edgelag: binding ${name} has the unknown option ${unknown}. Use: ${OPTIONS.join(", ")}`,
    );
  }

  const url = await serverUrl(name, options);
  const headers = headersOf({ location: "CDG", namespace: name, ...options });
  // Workers in different cities can have bindings with the same name.
  const service = `edgelag:${encodeURIComponent(JSON.stringify([url, headers]))}`;
  return { name, url, headers, service };
}

function resolveBindings(worker) {
  return Promise.all(bindingsIn(worker).map(resolveBinding));
}

/** The service of workerd that sends the requests of a binding to the server. */
function externalService({ url, headers, service }) {
  const injectRequestHeaders = Object.entries(headers).map(([name, value]) => ({ name, value }));
  return {
    name: service,
    external: { address: new URL(url).host, http: { injectRequestHeaders } },
  };
}

/**
 * A binding for code in Node.js. Miniflare's own proxy needs a class of the very copy of Miniflare
 * that calls us, and projects often have several.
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
