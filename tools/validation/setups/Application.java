// An application that keeps the pages of an origin in a Caffeine cache. caffeine.py starts it.
//
//     java -cp caffeine.jar Application.java PORT ORIGIN_PORT SPEC
//
// SPEC is in the notation of CaffeineSpec. `GET /KEY` returns the page; the header X-Cache tells whether it was cached.

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.concurrent.Executors;

public class Application {
    public static void main(String[] arguments) throws IOException {
        var address = new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[0]));
        var origin = URI.create("http://127.0.0.1:" + arguments[1]);

        // Caffeine's default pool has one thread on two processors, so refreshes would wait for each other.
        var threads = Executors.newCachedThreadPool();
        LoadingCache<Integer, byte[]> pages = Caffeine.from(arguments[2])
            .executor(threads)
            .build(key -> fetch(origin.resolve("/" + key)));

        var server = HttpServer.create(address, 0);
        server.setExecutor(threads);
        server.createContext("/", exchange -> answer(exchange, pages));
        server.start();
    }

    static byte[] fetch(URI page) throws IOException {
        try (var body = page.toURL().openStream()) {
            return body.readAllBytes();
        }
    }

    static void answer(HttpExchange exchange, LoadingCache<Integer, byte[]> pages) throws IOException {
        var key = Integer.valueOf(exchange.getRequestURI().getPath().substring(1));

        // Not Caffeine's statistics: they have no times, and they count a read that waits for another's load as a hit.
        var cached = pages.getIfPresent(key);
        var page = cached != null ? cached : pages.get(key);

        exchange.getResponseHeaders().set("X-Cache", cached != null ? "HIT" : "MISS");
        exchange.sendResponseHeaders(200, page.length);
        try (var body = exchange.getResponseBody()) {
            body.write(page);
        }
    }
}
