package dev.holdfast.lab;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A proxy between an agent and its Docker daemon, with which a test can delay, block or drop API calls. It forwards one
 * call per connection.
 */
final class EngineProxy implements AutoCloseable {
    private final ServerSocketChannel server;
    private final Path engineSocket;
    private final Path socket;
    private final List<SocketChannel> open = new CopyOnWriteArrayList<>();
    private volatile Interceptor interceptor = Interceptor.NONE;

    /** Thrown by an interceptor to close the connection without a response. */
    static final class Lost extends Exception {
        private static final long serialVersionUID = 1L;
    }

    /** Intercepts calls. Each method may block to delay the call, or throw to drop it. */
    interface Interceptor {
        Interceptor NONE = new Interceptor() {};

        /** Called before the request is forwarded to Docker. */
        default void request(Call call) throws Lost, InterruptedException {}

        /** Called after Docker has responded, and before the response is forwarded to the agent. */
        default void response(Call call) throws Lost, InterruptedException {}
    }

    /**
     * A request to the Docker API.
     *
     * @param method the HTTP method
     * @param path the path without the query string
     * @param body the request body, which is usually JSON
     */
    record Call(String method, String path, String body) {
        boolean isForce() {
            return method.equals("POST") && path.endsWith("/swarm/init");
        }
    }

    private EngineProxy(Path engineSocket, Path socket, ServerSocketChannel server) {
        this.engineSocket = engineSocket;
        this.socket = socket;
        this.server = server;
    }

    /** Starts a proxy in front of a Docker daemon. It is closed with the lab. */
    static EngineProxy inFrontOf(Dockerd engine, Lab lab) {
        Path socket = engine.host().directory().resolve("proxy.sock");
        try {
            ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
            server.bind(UnixDomainSocketAddress.of(socket));
            Path engineSocket = Path.of(engine.url().substring("unix://".length()));
            EngineProxy proxy = new EngineProxy(engineSocket, socket, server);
            Thread.ofPlatform().daemon().name("lab-proxy-" + engine.host()).start(proxy::accept);
            lab.closeWithLab(proxy);
            return proxy;
        } catch (IOException e) {
            throw new LabException("cannot listen on " + socket, e);
        }
    }

    /** Returns the URL for the agent's {@code docker-host} setting. */
    String url() {
        return "unix://" + socket;
    }

    /** Sets the interceptor for all subsequent calls. */
    void intercept(Interceptor with) {
        interceptor = with;
    }

    private void accept() {
        while (server.isOpen()) {
            try {
                SocketChannel client = server.accept();
                open.add(client);
                Thread.ofPlatform().daemon().name("lab-proxy-call").start(() -> serve(client));
            } catch (IOException e) {
                // The server was closed, which ends the loop.
            }
        }
    }

    private void serve(SocketChannel client) {
        try (client) {
            InputStream in = Channels.newInputStream(client);
            String head = head(in);
            if (head.isEmpty()) {
                return;
            }
            byte[] body = body(head, in);
            String[] words = head.split(" ", 3);
            Call call =
                    new Call(words[0], words[1].replaceFirst("\\?.*", ""), new String(body, StandardCharsets.UTF_8));
            Interceptor now = interceptor;
            now.request(call);
            OutputStream out = Channels.newOutputStream(client);
            ByteArrayOutputStream response = new ByteArrayOutputStream();
            // The event stream never ends, so it cannot be buffered.
            forward(withConnectionClose(head), body, call.path().endsWith("/events") ? out : response);
            now.response(call);
            response.writeTo(out);
            out.flush();
        } catch (IOException | Lost e) {
            // Close the connection without a response, as a crashed proxy would.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            open.remove(client);
        }
    }

    private void forward(String head, byte[] body, OutputStream response) throws IOException {
        try (SocketChannel engine = SocketChannel.open(UnixDomainSocketAddress.of(engineSocket))) {
            OutputStream out = Channels.newOutputStream(engine);
            out.write(head.getBytes(StandardCharsets.ISO_8859_1));
            out.write(body);
            out.flush();
            Channels.newInputStream(engine).transferTo(response);
        }
    }

    /** Adds {@code Connection: close}, so that the end of the stream marks the end of the response. */
    private static String withConnectionClose(String head) {
        return head.replaceAll("(?im)^connection:.*\r\n", "")
                .replaceFirst("\r\n\r\n$", "\r\nConnection: close\r\n\r\n");
    }

    private static String head(InputStream in) throws IOException {
        ByteArrayOutputStream head = new ByteArrayOutputStream();
        int matched = 0;
        while (matched < 4) {
            int read = in.read();
            if (read < 0) {
                return "";
            }
            head.write(read);
            matched = read == "\r\n\r\n".charAt(matched) ? matched + 1 : read == '\r' ? 1 : 0;
        }
        return head.toString(StandardCharsets.ISO_8859_1);
    }

    /** Reads the body without decoding its chunks, because it is forwarded unchanged. */
    private static byte[] body(String head, InputStream in) throws IOException {
        String lower = head.toLowerCase(java.util.Locale.ROOT);
        int length = lower.indexOf("\r\ncontent-length:");
        if (length >= 0) {
            String value = lower.substring(length + 17, lower.indexOf("\r\n", length + 17));
            return in.readNBytes(Integer.parseInt(value.strip()));
        }
        if (!lower.contains("\r\ntransfer-encoding: chunked")) {
            return new byte[0];
        }
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        while (!body.toString(StandardCharsets.ISO_8859_1).endsWith("0\r\n\r\n")) {
            int read = in.read();
            if (read < 0) {
                throw new IOException("the request ended in the middle of its body");
            }
            body.write(read);
        }
        return body.toByteArray();
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (SocketChannel client : new ArrayList<>(open)) {
            client.close();
        }
    }
}
