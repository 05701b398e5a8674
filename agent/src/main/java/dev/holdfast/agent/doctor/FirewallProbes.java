package dev.holdfast.agent.doctor;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.swarm.SwarmSnapshot;
import dev.holdfast.vrrp.engine.advert.NetworkScan;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.raw.ProbePacket;
import dev.holdfast.vrrp.engine.status.EngineException;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The agent's part of {@code doctor}: it exchanges test packets with other agents. The asking agent sends the HTTP
 * header {@code Holdfast-Probe: TOKEN ROUND ID,ID}. The other one listens from round 0 on, sends the named packets, and
 * answers with what it has received. No socket is open between measurements.
 */
public final class FirewallProbes {
    /** How often a packet is sent before it counts as lost. */
    static final int TRIES = 3;

    static final int MOST_SESSIONS = 32;
    private static final Duration LIFETIME = Duration.ofSeconds(10);
    private static final Pattern REQUEST = Pattern.compile("(\\d{1,9}) (\\d) ?(.*)");

    private final Supplier<HoldfastConfig> config;
    private final Supplier<Optional<SwarmSnapshot>> swarm;

    /** A session counts for its whole lifetime, so the limit is also a rate. */
    private final Map<Key, FirewallProbeSession> sessions = new HashMap<>();

    /** A request that waits for its turn keeps its memory, even after the server has disconnected its client. */
    private final Semaphore waiting = new Semaphore(MOST_SESSIONS);

    private record Key(InetAddress client, int token) {}

    /** Asks another agent over HTTP. */
    public interface Client {
        /** {@return the other agent's {@link FirewallProbes#answer}} */
        JsonNode ask(InetAddress local, InetAddress remote, String request) throws IOException;
    }

    /** Opens nothing. */
    public FirewallProbes(Supplier<HoldfastConfig> config, Supplier<Optional<SwarmSnapshot>> swarm) {
        this.config = config;
        this.swarm = swarm;
    }

    /** Measures both directions to each host in {@code status --all}. Blocks for some seconds. */
    public ObjectNode measure(JsonNode all, Client client) {
        return new ObjectMapper().valueToTree(new FirewallMeasurement(plan(), client).run(all));
    }

    /** Answers a client, who may be anybody: with {@code packets}, or with the reason in {@code refused}. */
    public ObjectNode answer(InetAddress local, InetAddress client, String request) {
        if (!waiting.tryAcquire()) {
            return JsonNodeFactory.instance.objectNode().put("refused", "too-many-measurements");
        }
        try {
            return answerInTurn(local, client, request);
        } finally {
            waiting.release();
        }
    }

    private synchronized ObjectNode answerInTurn(InetAddress local, InetAddress client, String request) {
        ObjectNode answer =
                JsonNodeFactory.instance.objectNode().put("node", config.get().node());
        Matcher words = REQUEST.matcher(request);
        if (!words.matches()) {
            return answer.put("refused", "bad-request");
        }
        Key key = new Key(client, Integer.parseInt(words.group(1)));
        List<String> wanted = List.of(words.group(3).split(",", -1));
        try {
            FirewallProbeSession session = sessions.get(key);
            if (session == null) {
                if (!words.group(2).equals("0")) {
                    return answer.put("refused", "too-late");
                }
                long own = sessions.keySet().stream()
                        .filter(each -> each.client().equals(client))
                        .count();
                if (sessions.size() >= MOST_SESSIONS || own >= MOST_SESSIONS / 2) {
                    return answer.put("refused", "too-many-measurements");
                }
                FirewallProbePlan plan = plan();
                if (!plan.allows(client)) {
                    return answer.put("refused", "unknown-host");
                }
                Map<RequiredTraffic, ProbePacket> packets = plan.packets(local, client);
                packets.keySet().removeIf(traffic -> !wanted.contains(traffic.id()));
                session = new FirewallProbeSession(key.token(), packets);
                sessions.put(key, session);
                CompletableFuture.delayedExecutor(
                                LIFETIME.toMillis(), TimeUnit.MILLISECONDS, Thread::startVirtualThread)
                        .execute(() -> end(key));
            }
            session.send(wanted::contains);
            return answer.set("packets", session.report());
        } catch (IOException | EngineException | SystemCallException e) {
            return answer.put("refused", "no-socket");
        }
    }

    private synchronized void end(Key key) {
        Objects.requireNonNull(sessions.remove(key)).close();
    }

    private FirewallProbePlan plan() {
        return new FirewallProbePlan(config.get(), swarm.get(), NetworkScan.networkCards());
    }
}
