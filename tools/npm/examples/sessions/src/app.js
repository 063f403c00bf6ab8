// An example Worker with sign-in, sign-out, and a site-wide notice.

/** Creates the Worker. `getSessions(env)` returns the session store: `{ get, put, delete }`. */
export const createApp = (getSessions) => ({
  async fetch(request, env) {
    const sessions = getSessions(env);
    const token = request.headers.get("Authorization")?.replace("Bearer ", "");
    switch (`${request.method} ${new URL(request.url).pathname}`) {
      case "POST /sign-in": {
        // A real application would check a password here.
        const token = crypto.randomUUID();
        await sessions.put(`session:${token}`, await request.text());
        return Response.json({ token });
      }
      case "POST /sign-out":
        await sessions.delete(`session:${token}`);
        return new Response(null, { status: 204 });
      case "GET /account": {
        const user = await sessions.get(`session:${token}`);
        return user ? Response.json({ user }) : new Response("Sign in first", { status: 401 });
      }
      case "PUT /notice":
        await env.NOTICES.put("notice", await request.text());
        return new Response(null, { status: 204 });
      case "GET /notice":
        return new Response((await env.NOTICES.get("notice")) ?? "Welcome");
      default:
        return new Response("Not found", { status: 404 });
    }
  },
});
