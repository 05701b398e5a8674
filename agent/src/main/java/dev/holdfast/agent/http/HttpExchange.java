package dev.holdfast.agent.http;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One request, and the answer to it. */
final class HttpExchange {
    private static final DateTimeFormatter DATE =
            DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ROOT);
    private static final Map<Integer, String> REASON_PHRASES = Map.of(
            200,
            "OK",
            400,
            "Bad Request",
            404,
            "Not Found",
            405,
            "Method Not Allowed",
            431,
            "Request Header Fields Too Large",
            503,
            "Service Unavailable");

    /** Limits for discarding the rest of a refused request. */
    private static final int DRAIN_BYTES = 64 * 1024;

    private static final int DRAIN_MILLIS = 500;
    private static final byte[] CRLF = {'\r', '\n'};

    private final Socket client;
    private final ResponseMemoryLimit memoryLimit;
    private final Map<String, String> headers = new LinkedHashMap<>();
    private final String head;
    private final String method;
    private final String path;
    private final boolean chunked;
    private final int errorStatus;
    private int status;

    /** @param head null if it was too long */
    HttpExchange(Socket client, @Nullable String head, ResponseMemoryLimit memoryLimit) {
        this.client = client;
        this.memoryLimit = memoryLimit;
        this.head = head == null ? "" : head;
        String[] line = head == null
                ? new String[0]
                : head.lines().findFirst().orElse("").split(" ", -1);
        @Nullable String requestPath = line.length == 3 && line[2].startsWith("HTTP/1.") ? path(line[1]) : null;
        this.errorStatus = head == null ? 431 : requestPath == null ? 400 : 0;
        this.method = requestPath == null ? "" : line[0];
        this.path = requestPath == null ? "" : requestPath;
        this.chunked = requestPath != null && !line[2].equals("HTTP/1.0");
    }

    private static @Nullable String path(String target) {
        try {
            return target.equals("*") ? target : new URI(target).getPath();
        } catch (URISyntaxException e) {
            return null;
        }
    }

    /** The HTTP error status for an invalid request; 0 if it is valid. */
    int errorStatus() {
        return errorStatus;
    }

    /** Such as {@code GET}. */
    String method() {
        return method;
    }

    /** Decoded and without a query. */
    String path() {
        return path;
    }

    /** The address that the client connected to. */
    InetAddress localAddress() {
        return client.getLocalAddress();
    }

    /** The client's address. */
    InetAddress remoteAddress() {
        return client.getInetAddress();
    }

    /** A header of the request; empty if it is not there. */
    String requestHeader(String name) {
        return head.lines()
                .skip(1)
                .filter(line -> line.regionMatches(true, 0, name + ":", 0, name.length() + 1))
                .map(line -> line.substring(name.length() + 1).strip())
                .findFirst()
                .orElse("");
    }

    /** Sets a header of the answer. */
    void header(String name, String value) {
        headers.put(name, value);
    }

    /**
     * Sends a complete response.
     *
     * @param body may be shared with other answers
     */
    void send(int code, byte[] body) throws IOException {
        header("Content-Length", Integer.toString(body.length));
        begin(code);
        if (!method.equals("HEAD")) {
            memoryLimit.write(client, body, 0, body.length);
        }
    }

    /** Sends the status line and the headers. */
    void begin(int code) throws IOException {
        status = code;
        StringBuilder head = new StringBuilder(512)
                .append("HTTP/1.1 ")
                .append(code)
                .append(' ')
                .append(REASON_PHRASES.getOrDefault(code, ""))
                .append("\r\nDate: ")
                .append(DATE.format(ZonedDateTime.now(ZoneOffset.UTC)))
                .append("\r\nConnection: close\r\n");
        if (chunked && !headers.containsKey("Content-Length")) {
            head.append("Transfer-Encoding: chunked\r\n");
        }
        headers.forEach(
                (name, value) -> head.append(name).append(": ").append(value).append("\r\n"));
        client.getOutputStream().write(head.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Sends a part of the body. Call {@link #begin} first. */
    void part(Part part) throws IOException {
        int start = chunked ? 0 : part.start;
        int end = chunked ? part.chunk.length : part.chunk.length - CRLF.length;
        memoryLimit.write(client, part.chunk, start, end - start);
    }

    /**
     * Briefly reads the rest of a refused request. Closing with unread data could make the client lose the response.
     */
    void finish() throws IOException {
        if (status < 400) {
            return;
        }
        client.shutdownOutput();
        client.setSoTimeout(DRAIN_MILLIS);
        InputStream in = client.getInputStream();
        byte[] rest = new byte[1024];
        int read = 0;
        for (int drained = 0; read >= 0 && drained < DRAIN_BYTES; drained += read) {
            read = in.read(rest);
        }
    }

    /** A part of a response, encoded once as a chunk (RFC 9112 section 7.1) and shared by all clients. */
    static final class Part {
        /** The empty chunk that ends a response. */
        static final Part LAST = new Part("");

        private final byte[] chunk;
        private final int start;

        Part(String text) {
            byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
            byte[] size = (Integer.toHexString(bytes.length) + "\r\n").getBytes(StandardCharsets.US_ASCII);
            start = size.length;
            chunk = Arrays.copyOf(size, start + bytes.length + CRLF.length);
            System.arraycopy(bytes, 0, chunk, start, bytes.length);
            System.arraycopy(CRLF, 0, chunk, start + bytes.length, CRLF.length);
        }
    }
}
