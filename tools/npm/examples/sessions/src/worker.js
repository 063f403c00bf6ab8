// The version with the bug: sessions are in KV, so a city that has cached one accepts it after the
// sign-out.
import { createApp } from "./app.js";

export default createApp((env) => env.SESSIONS);
