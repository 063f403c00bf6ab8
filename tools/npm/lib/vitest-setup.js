// A global setup of Vitest: one server for all test files, and for the bindings of the plugin.
import { startServer } from "./server.js";

export default async function setup(project) {
  const server = process.env.EDGELAG_URL ? undefined : await startServer();
  if (server) process.env.EDGELAG_URL = server.url;
  project.provide("edgelagUrl", process.env.EDGELAG_URL);
  return async () => {
    if (server) delete process.env.EDGELAG_URL;
    await server?.stop();
  };
}
