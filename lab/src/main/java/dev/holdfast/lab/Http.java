package dev.holdfast.lab;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A minimal HTTP/1.0 client for querying agents and Docker. It opens a new connection for each request, because a
 * connection pool would confuse hosts that have the same address in different network namespaces.
 */
final class Http {
    /** How long an agent may take to respond when all of the machine's CPUs are busy. */
    private static final Duration TCP_LIMIT = Duration.ofSeconds(20);

    private Http() {}

    /** An HTTP response. */
    record Response(int status, String body) {}

    /** Sends a request to localhost. Must be called through {@link Host#call} on the host to be queried. */
    static Response getLocal(int port, String path) throws IOException {
        return get(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), port), path, TCP_LIMIT);
    }

    /**
     * Sends a request over TCP. Must be called through {@link Host#call} on the host that acts as the client.
     *
     * @param limit the timeout for connecting, and for each read
     */
    static Response get(InetSocketAddress server, String path, Duration limit) throws IOException {
        try (Socket socket = new Socket()) {
            int millis = Math.toIntExact(limit.toMillis());
            socket.connect(server, millis);
            socket.setSoTimeout(millis);
            socket.getOutputStream().write(request("GET", path));
            return parse(socket.getInputStream().readAllBytes());
        }
    }

    static Response get(Path unixSocket, String path, long limitMillis) throws IOException {
        SocketAddress address = UnixDomainSocketAddress.of(unixSocket);
        try (SocketChannel channel = SocketChannel.open(address)) {
            channel.write(ByteBuffer.wrap(request("GET", path)));
            FutureTask<byte[]> response =
                    new FutureTask<>(() -> Channels.newInputStream(channel).readAllBytes());
            Thread.ofVirtual().name("lab-http").start(response);
            return parse(response.get(limitMillis, TimeUnit.MILLISECONDS));
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("no response to GET " + path + " within " + limitMillis + " ms", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    private static byte[] request(String method, String path) {
        return (method + " " + path + " HTTP/1.0\r\nHost: lab\r\nConnection: close\r\n\r\n")
                .getBytes(StandardCharsets.US_ASCII);
    }

    private static Response parse(byte[] bytes) throws IOException {
        String text = new String(bytes, StandardCharsets.UTF_8);
        int end = text.indexOf("\r\n\r\n");
        if (end < 0 || !text.startsWith("HTTP/1.")) {
            throw new IOException("not an HTTP response: " + text);
        }
        return new Response(Integer.parseInt(text.substring(9, 12)), text.substring(end + 4));
    }
}
