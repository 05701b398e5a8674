package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.cluster.peers.PeerCodec;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.peer.PeerChannel;
import dev.holdfast.peer.PeerLimits;
import dev.holdfast.peer.RefusalLog.RefusalCounters;
import dev.holdfast.swarm.core.peer.PeerReply;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A process on a worker that uses the worker's cluster token to pose as managers. It records a real heartbeat of each
 * one, and later sends edited copies. When it is asked for a signed report, it makes one up, and signs it with the only
 * proof of the manager join token that it has seen: the one in the request.
 */
final class ReportForger implements AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int PORT = 9652;
    private static final String LIE_FILE = "lie";
    private static final String RECORDED = "recorded the reports";
    private static final Duration PERIOD = Duration.ofMillis(500);
    private static final String NO_ANSWER = PeerCodec.encode(new PeerReply.Done(""));

    /** What the forged reports claim about a lost manager. */
    enum Lie {
        /** A true report like this one would end the quarantine. */
        OLD_LOG("NO_LEADER", 1),
        /** So would this one. */
        LEFT_THE_SWARM("INACTIVE", 1),
        /** A true report like this one would make the forced side yield. */
        HAS_LEADER("HAS_LEADER", 1_000_000);

        private final String state;
        private final long logIndex;

        Lie(String state, long logIndex) {
            this.state = state;
            this.logIndex = logIndex;
        }

        String heartbeat(JsonNode recorded) {
            JsonNode forged = recorded.deepCopy();
            ObjectNode swarm = forged.withObject("/body/report/swarm");
            swarm.put("state", state).put("lastLogIndex", logIndex);
            swarm.set("leaderId", this == HAS_LEADER ? swarm.get("nodeId") : swarm.nullNode());
            return forged.toString();
        }

        String signedReport(JsonNode recorded, JsonNode request) {
            JsonNode swarm = recorded.at("/body/report/swarm");
            String side = """
                    {"leaderId": %s, "contents": {"digest": 1, "objects": {}}, "stateful": {}}""".formatted(swarm.get("nodeId"));
            String report = """
                    {"host": %s, "nodeId": %s, "addresses": [%s], "hasDiscardedState": %s, "epoch": 0,
                     "logEnd": {"term": %5$d, "index": %5$d}, "members": [], "side": %6$s, "forks": [], "decision": null}
                    """.formatted(
                            recorded.at("/body/report/agent"),
                            swarm.get("nodeId"),
                            swarm.get("nodeAddress"),
                            this == LEFT_THE_SWARM,
                            logIndex,
                            this == HAS_LEADER ? side : "null");
            // Let the codec compress the document.
            JsonNode document = parse(PeerCodec.encode(new PeerReply.Notes(new PeerReply.Document(report))))
                    .at("/body/events");
            return """
                    {"type": "Attested", "body": {"report": %s, "proof": %s}}""".formatted(document, request.at("/body/proof"));
        }
    }

    private final Host worker;
    private final List<Host> victims;
    private final LabProcess process;

    private ReportForger(Host worker, List<Host> victims, LabProcess process) {
        this.worker = worker;
        this.victims = victims;
        this.process = process;
    }

    /** Starts the forger on a worker whose agent is stopped, and waits until it has recorded the victims' reports. */
    static ReportForger start(Host worker, Host target, List<Host> victims) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx64m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                ReportForger.class.getName(),
                worker.name(),
                target.name(),
                target.address()));
        victims.forEach(victim -> command.add(victim.name()));
        LabProcess process = worker.start("forger", command.toArray(String[]::new));
        process.awaitLine(RECORDED, Polling.LIMIT);
        return new ReportForger(worker, victims, process);
    }

    /** Starts telling this lie, and waits until the target has received it in heartbeats and in a signed report. */
    void tell(Lie lie) {
        worker.write(LIE_FILE + ".new", lie.name());
        worker.exec("mv", LIE_FILE + ".new", LIE_FILE);
        victims.forEach(victim -> process.awaitLine(delivered(lie, victim.name()), Polling.LIMIT));
        process.awaitLine(signed(lie), Polling.LIMIT);
    }

    private static String signed(Lie lie) {
        return "signed " + lie;
    }

    private static String delivered(Lie lie, String victim) {
        return "delivered " + lie + " as " + victim;
    }

    @Override
    public void close() {
        process.close();
    }

    /** Runs the forger. The arguments are the worker's name, the target's name and address, and the victims' names. */
    public static void main(String[] arguments) throws Exception {
        List<String> victims = List.of(arguments).subList(3, arguments.length);
        Map<String, JsonNode> recorded = new ConcurrentHashMap<>();
        try (PeerChannel _ = listen(arguments[0], PORT, (from, request) -> {
            JsonNode message = parse(request);
            if (isReport(message)) {
                recorded.put(from, message);
            }
            return NO_ANSWER;
        })) {
            waitFor("the reports").until(() -> recorded.keySet().containsAll(victims));
        }
        System.out.println(RECORDED);
        waitFor("the first lie", LosslessCluster.LIMIT.multipliedBy(3)).until(() -> Files.exists(Path.of(LIE_FILE)));

        AtomicReference<Lie> current = new AtomicReference<>(readLie());
        Map<String, PeerChannel> channels = new LinkedHashMap<>();
        for (String victim : victims) {
            // The target dials this host's usual port, where the first victim now seems to answer.
            PeerChannel channel = listen(
                    victim,
                    PORT + channels.size(),
                    (_, request) -> answer(parse(request), current.get(), recorded.get(victim)));
            channel.connect(List.of(new InetSocketAddress(InetAddress.ofLiteral(arguments[2]), PORT)));
            channels.put(victim, channel);
        }
        for (long round = 0; round < LosslessCluster.LIMIT.multipliedBy(3).dividedBy(PERIOD); round++) {
            Lie lie = readLie();
            current.set(lie);
            channels.forEach((victim, channel) -> {
                PeerChannel.ChannelResponse response =
                        channel.request(arguments[1], lie.heartbeat(recorded.get(victim)), PERIOD);
                // The target only answers with its own report if it has understood the forged one.
                boolean understood =
                        response instanceof PeerChannel.ChannelResponse.Success(String body) && isReport(parse(body));
                System.out.println(understood ? delivered(lie, victim) : response);
            });
            Thread.sleep(PERIOD);
        }
    }

    private static Lie readLie() throws IOException {
        return Lie.valueOf(Files.readString(Path.of(LIE_FILE)));
    }

    private static String answer(JsonNode request, Lie lie, JsonNode recorded) {
        if (request.path("type").asText().equals("Attest")) {
            System.out.println(signed(lie));
            return lie.signedReport(recorded, request);
        }
        return isReport(request) ? lie.heartbeat(recorded) : NO_ANSWER;
    }

    private static PeerChannel listen(String name, int port, PeerChannel.PeerHandler handler)
            throws IOException, GeneralSecurityException {
        ClusterSecret token =
                ClusterSecret.parse(Files.readString(Path.of("holdfast.secret")).strip());
        PeerChannel channel = new PeerChannel(
                name, new InetSocketAddress(port), List.of(token), handler, new RefusalCounters(), PeerLimits.DEFAULT);
        channel.start();
        return channel;
    }

    private static boolean isReport(JsonNode message) {
        return message.path("type").asText().equals("Report");
    }

    private static JsonNode parse(String message) {
        try {
            return JSON.readTree(message);
        } catch (IOException e) {
            return MissingNode.getInstance();
        }
    }
}
