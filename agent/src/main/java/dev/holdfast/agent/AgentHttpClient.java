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

    /** For one answer; enough for an agent with 255 instances. */
    private static final int MAX_COST = 1 << 20;

    /** A byte costs 1. A JSON token costs this much more, because it becomes an object. */
    private static final int TOKEN_COST = 16;

    private static final int MAX_HEAD = 2048;
    private static final int MAX_NAME = 253;
    private static final Pattern HEAD = Pattern.compile("HTTP/1\\.\\d (\\d{3}).*?\r\n\r\n", Pattern.DOTALL);
    private static final StreamReadConstraints LIMITS = StreamReadConstraints.builder()
            .maxNestingDepth(32)
            .maxNameLength(MAX_NAME)
            .build();

    private final Duration limit;
    private final long deadline;
    private final int reserved;
    private final AtomicInteger shared;

    /** The status line with the headers, the body, and when they arrived. */
    record Answer(String head, ObjectNode body, Instant at) {}

    /**
     * @param limit for all requests together, from now on
     * @param budget for all answers together
     * @param agents how many will be asked
     */
    AgentHttpClient(Duration limit, int budget, int agents) {
        this.limit = limit;
        this.deadline = System.nanoTime() + limit.toNanos();
        this.reserved = budget / 3 / Math.max(1, agents);
        this.shared = new AtomicInteger(budget - budget / 3);
    }

    /** {@return a host's name as it is safe inside a shell command; a valid name stays as it is} */
    static String hostName(String told) {
        return told.substring(0, Math.min(told.length(), MAX_NAME)).strip().replaceAll("[^A-Za-z0-9._-]", "_");
    }

    /** Asks by HTTP/1.0, so that the answer has no chunks and ends with the connection. */
    Answer get(InetAddress agent, int port, String path, String header) throws IOException {
        return get(null, agent, port, path, header);
    }

    /** The same from a certain address of this host. */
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
            throw new IOException("no answer within " + limit.toMillis() + " ms", e);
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
        byte[] part = new byte[4096];
        int cost = 0;
        int borrowed = 0;
        try {
            while (true) {
                socket.setSoTimeout(millisLeft());
                int length = socket.getInputStream().read(part);
                if (length < 0) {
                    return all.toByteArray();
                }
                for (int i = 0; i < length; i++) {
                    cost += ",:[{".indexOf(part[i]) < 0 ? 1 : 1 + TOKEN_COST;
                }
                if (cost > MAX_COST) {
                    throw new IOException("its answer takes more than " + (MAX_COST >> 10) + " KB");
                }
                int needed = Math.max(0, cost - reserved - borrowed);
                borrowed += needed;
                if (needed > 0 && shared.addAndGet(-needed) < 0) {
                    throw new IOException("the answers of all hosts together are too large");
                }
                all.write(part, 0, length);
            }
        } catch (IOException e) {
            shared.addAndGet(borrowed);
            throw e;
        }
    }

    private static Answer parse(byte[] answer, Instant at) throws IOException {
        Matcher head =
                HEAD.matcher(new String(answer, 0, Math.min(answer.length, MAX_HEAD), StandardCharsets.ISO_8859_1));
        if (!head.lookingAt()) {
            throw new IOException(NO_AGENT);
        }
        if (!head.group(1).equals("200")) {
            throw new IOException("it answers with status " + head.group(1));
        }
        // Not shared: a mapper remembers the field names that it has read.
        ObjectMapper json = new ObjectMapper(
                JsonFactory.builder().streamReadConstraints(LIMITS).build());
        if (!(plain(json.readTree(answer, head.end(), answer.length - head.end())) instanceof ObjectNode body)
                || !body.path("node").isTextual()) {
            throw new IOException(NO_AGENT);
        }
        return new Answer(
                head.group(), body.put("node", hostName(body.path("node").asText())), at);
    }

    /** Cleans texts and field names, in place. */
    private static JsonNode plain(JsonNode node) {
        if (node instanceof ObjectNode object) {
            List<Map.Entry<String, JsonNode>> fields =
                    object.propertyStream().map(Map.Entry::copyOf).toList();
            object.removeAll();
            fields.forEach(field -> object.set(PeerCodec.plain(field.getKey()), plain(field.getValue())));
        } else if (node instanceof ArrayNode array) {
            for (int i = 0; i < array.size(); i++) {
                array.set(i, plain(array.get(i)));
            }
        }
        return node.isTextual() ? TextNode.valueOf(PeerCodec.plain(node.asText())) : node;
    }
}
