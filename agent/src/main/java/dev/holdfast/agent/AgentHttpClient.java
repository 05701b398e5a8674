package dev.holdfast.agent;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.holdfast.agent.peers.PeerCodec;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One round of HTTP requests to other agents. Anybody may answer, so this class limits time and memory, and makes all text safe to print.
 *
 * <p>The answers share a budget. A third of it is reserved in equal parts, so that large answers can't crowd out ordinary ones.
 */
final class AgentHttpClient {
    static final String NO_AGENT = "the answer is not from a Holdfast agent";

    /** The maximum cost of one answer; enough for an agent with 255 instances. */
    private static final int MAX_COST = 1 << 20;

    /** A byte costs 1. A JSON token costs this much more, because it becomes an object. */
    private static final int TOKEN_COST = 16;

    private static final int MAX_HEAD_BYTES = 2048;
    private static final int MAX_NAME_LENGTH = 253;
    private static final Pattern HEAD = Pattern.compile("HTTP/1\\.\\d (\\d{3}).*?\r\n\r\n", Pattern.DOTALL);
    private static final StreamReadConstraints LIMITS = StreamReadConstraints.builder()
            .maxNestingDepth(32)
            .maxNameLength(MAX_NAME_LENGTH)
            .build();

    private final Duration timeout;
    private final long deadline;
    private final int reservedPerAgent;
    private final AtomicInteger sharedBudget;

    /** The status line with the headers, the body, and when they arrived. */
    record Answer(String head, ObjectNode body, Instant at) {}

    /**
     * @param timeout for all requests together, from now on
     * @param budget for all answers together
     * @param agents how many will be asked
     */
    AgentHttpClient(Duration timeout, int budget, int agents) {
        this.timeout = timeout;
        this.deadline = System.nanoTime() + timeout.toNanos();
        this.reservedPerAgent = budget / 3 / Math.max(1, agents);
        this.sharedBudget = new AtomicInteger(budget - budget / 3);
    }

    /** {@return the host name, made safe for a shell command; a valid name does not change} */
    static String hostName(String name) {
        return name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH))
                .strip()
                .replaceAll("[^A-Za-z0-9._-]", "_");
    }

    /** Asks by HTTP/1.0, so that the answer has no chunks and ends with the connection. */
    Answer get(InetAddress agent, int port, String path, String header) throws IOException {
        return get(null, agent, port, path, header);
    }

    /** The same, from the source address {@code local}; with null, the kernel chooses. */
    Answer get(@Nullable InetAddress local, InetAddress agent, int port, String path, String header)
            throws IOException {
        String host = agent instanceof Inet6Address ? "[" + agent.getHostAddress() + "]" : agent.getHostAddress();
        String request = "GET " + path + " HTTP/1.0\r\nHost: " + host + ":" + port + "\r\n" + header + "\r\n\r\n";
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            if (local != null) {
                socket.bind(new InetSocketAddress(local, 0));
            }
            socket.connect(new InetSocketAddress(agent, port), millisLeft());
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            return parse(read(socket), Instant.now());
        } catch (SocketTimeoutException e) {
            throw new IOException("no answer within " + timeout.toMillis() + " ms", e);
        } catch (JsonProcessingException e) {
            throw new IOException(NO_AGENT, e);
        }
    }

    private int millisLeft() throws SocketTimeoutException {
        long left = (deadline - System.nanoTime()) / 1_000_000;
        if (left <= 0) {
            throw new SocketTimeoutException();
        }
        return (int) left;
    }

    private byte[] read(Socket socket) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        byte[] buffer = new byte[4096];
        int cost = 0;
        int borrowed = 0;
        try {
            while (true) {
                socket.setSoTimeout(millisLeft());
                int length = socket.getInputStream().read(buffer);
                if (length < 0) {
                    return all.toByteArray();
                }
                for (int i = 0; i < length; i++) {
                    cost += ",:[{".indexOf(buffer[i]) < 0 ? 1 : 1 + TOKEN_COST;
                }
                if (cost > MAX_COST) {
                    throw new IOException("its answer takes more than " + (MAX_COST >> 10) + " KB");
                }
                int needed = Math.max(0, cost - reservedPerAgent - borrowed);
                borrowed += needed;
                if (needed > 0 && sharedBudget.addAndGet(-needed) < 0) {
                    throw new IOException("the answers of all hosts together are too large");
                }
                all.write(buffer, 0, length);
            }
        } catch (IOException e) {
            sharedBudget.addAndGet(borrowed);
            throw e;
        }
    }

    private static Answer parse(byte[] answer, Instant at) throws IOException {
        Matcher head = HEAD.matcher(
                new String(answer, 0, Math.min(answer.length, MAX_HEAD_BYTES), StandardCharsets.ISO_8859_1));
        if (!head.lookingAt()) {
            throw new IOException(NO_AGENT);
        }
        if (!head.group(1).equals("200")) {
            throw new IOException("it answers with status " + head.group(1));
        }
        // Not shared: a mapper remembers the field names that it has read.
        ObjectMapper json = new ObjectMapper(
                JsonFactory.builder().streamReadConstraints(LIMITS).build());
        if (!(sanitize(json.readTree(answer, head.end(), answer.length - head.end())) instanceof ObjectNode body)
                || !body.path("node").isTextual()) {
            throw new IOException(NO_AGENT);
        }
        return new Answer(
                head.group(), body.put("node", hostName(body.path("node").asText())), at);
    }

    /** Cleans texts and field names, in place. */
    private static JsonNode sanitize(JsonNode node) {
        if (node instanceof ObjectNode object) {
            List<Map.Entry<String, JsonNode>> fields =
                    object.propertyStream().map(Map.Entry::copyOf).toList();
            object.removeAll();
            fields.forEach(field -> object.set(PeerCodec.sanitize(field.getKey()), sanitize(field.getValue())));
        } else if (node instanceof ArrayNode array) {
            for (int i = 0; i < array.size(); i++) {
                array.set(i, sanitize(array.get(i)));
            }
        }
        return node.isTextual() ? TextNode.valueOf(PeerCodec.sanitize(node.asText())) : node;
    }
}
