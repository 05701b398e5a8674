package dev.holdfast.swarm.docker;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/** An HTTP server on loopback that replaces the Docker daemon in tests. It serves canned responses by path prefix. */
final class StubDockerServer {
    private static final int NO_BODY = -1;

    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final Set<String> paths = new HashSet<>();
    private HttpServer server;

    StubDockerServer() throws IOException {
        server = start(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    }

    private static HttpServer start(InetSocketAddress address) throws IOException {
        HttpServer server = HttpServer.create(address, 0);
        // Like a proxy, the stub reveals no API version, so that paths have no prefix.
        server.createContext("/_ping", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, NO_BODY);
            }
        });
        server.start();
        return server;
    }

    /** Returns a new client of this server. */
    DockerConnection client() {
        return new DockerConnection(
                URI.create("tcp://127.0.0.1:" + server.getAddress().getPort()));
    }

    /** Returns the requests that got a canned response, each as method, URI and body, separated by spaces. */
    List<String> requests() {
        return requests;
    }

    /** Sets or replaces the canned response for a path. */
    void respond(String path, int status, String body) {
        byte[] response = body.getBytes(StandardCharsets.UTF_8);
        handle(path, exchange -> {
            try (exchange) {
                String requestBody = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
                requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI() + " " + requestBody);
                exchange.sendResponseHeaders(status, response.length == 0 ? NO_BODY : response.length);
                exchange.getResponseBody().write(response);
            }
        });
    }

    /** Sets or replaces the handler for a path. */
    void handle(String path, HttpHandler handler) {
        if (!paths.add(path) || path.equals("/_ping")) {
            server.removeContext(path);
        }
        server.createContext(path, handler);
    }

    /** Closes all connections, removes all responses, and listens on the same port again. */
    void restart() throws IOException {
        InetSocketAddress address = server.getAddress();
        stop();
        paths.clear();
        server = start(address);
    }

    void stop() {
        server.stop(0);
    }
}
