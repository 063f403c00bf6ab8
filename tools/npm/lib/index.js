export { plugins } from "./plugin.js";
export { binaryPath, startServer } from "./server.js";
