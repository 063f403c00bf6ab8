// A plugin of Miniflare, and so of wrangler: binds KV namespaces to the simulated store.
import { startServer } from "./server.js";

const bindingsIn = (options) =>
  Array.isArray(options)
    ? options
    : Object.entries(options?.config?.env ?? {})
        .filter(([, binding]) => binding.type === "unsafe:edgelag")
        .map(([name, binding]) => ({ name, options: binding.dev?.options ?? binding.options }));

let server;
async function service({ name, options = {} }) {
  const url = process.env.EDGELAG_URL || options.url || (await (server ??= startServer())).url;
  const headers = { "EL-Location": options.location ?? "Paris", "EL-Namespace": options.namespace ?? name };
  const injectRequestHeaders = Object.entries(headers).map(([name, value]) => ({ name, value }));
  return { name: `edgelag:${name}`, external: { address: new URL(url).host, http: { injectRequestHeaders } } };
}

export const plugins = {
  edgelag: {
    options: { parse: (options) => options },
    getBindings: (options) => bindingsIn(options).map(({ name }) => ({ name, kvNamespace: { name: `edgelag:${name}` } })),
    getNodeBindings: () => ({}),
    getServices: ({ options }) => Promise.all(bindingsIn(options).map(service)),
  },
};
