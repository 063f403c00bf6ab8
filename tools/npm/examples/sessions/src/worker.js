// The buggy Worker stores sessions in KV, so a location that cached a session keeps accepting it
// after the user signs out.
import { createApp } from "./app.js";

export default createApp((env) => env.SESSIONS);
