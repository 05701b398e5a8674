package dev.holdfast.lab;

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
import java.util.function.Consumer;

/**
 * A process on a worker that uses the worker's cluster token to pose as managers. It records a real report of each
 * one, and later sends edited copies, which therefore have every field that a real report has. It does not know the
 * manager join token.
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
        OLD_LOG(swarm -> swarm.put("state", "NO_LEADER").put("lastLogIndex", 1).putNull("leaderId")),
        /** So would this one. */
        LEFT_THE_SWARM(swarm -> swarm.put("state", "INACTIVE")
                .putNull("nodeId")
                .putNull("clusterId")
                .putNull("leaderId")
                .putNull("lastLogIndex")),
        /** A true report like this one would make the forced side yield. */
        HAS_LEADER(swarm ->
                swarm.put("state", "HAS_LEADER").put("lastLogIndex", 1_000_000).set("leaderId", swarm.get("nodeId")));

        @SuppressWarnings("ImmutableEnumChecker") // The lambdas have no state.
        private final Consumer<ObjectNode> edit;

        Lie(Consumer<ObjectNode> edit) {
            this.edit = edit;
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
        process.awaitLine(RECORDED, Await.LIMIT);
        return new ReportForger(worker, victims, process);
    }

    /** Starts telling this lie, and waits until the target has answered it for each victim. */
    void tell(Lie lie) {
        worker.write(LIE_FILE + ".new", lie.name());
        worker.exec("mv", LIE_FILE + ".new", LIE_FILE);
        victims.forEach(victim -> process.awaitLine(delivered(lie, victim.name()), Await.LIMIT));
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
            Await.until("the reports", Await.LIMIT, () -> recorded.keySet().containsAll(victims));
        }
        System.out.println(RECORDED);
        Await.until("the first lie", LosslessCluster.LIMIT.multipliedBy(3), () -> Files.exists(Path.of(LIE_FILE)));

        Map<String, String> forged = new ConcurrentHashMap<>();
        Map<String, PeerChannel> channels = new LinkedHashMap<>();
        for (String victim : victims) {
            // The target dials this host's usual port, where the first victim now seems to answer.
            PeerChannel channel = listen(
                    victim,
                    PORT + channels.size(),
                    (_, request) -> isReport(parse(request)) ? forged.getOrDefault(victim, NO_ANSWER) : NO_ANSWER);
            channel.connect(List.of(new InetSocketAddress(InetAddress.ofLiteral(arguments[2]), PORT)));
            channels.put(victim, channel);
        }
        for (long round = 0; round < LosslessCluster.LIMIT.multipliedBy(3).dividedBy(PERIOD); round++) {
            Lie lie = Lie.valueOf(Files.readString(Path.of(LIE_FILE)));
            channels.forEach((victim, channel) -> {
                JsonNode report = recorded.get(victim).deepCopy();
                lie.edit.accept(report.withObject("/body/report/swarm"));
                forged.put(victim, report.toString());
                PeerChannel.ChannelResponse response = channel.request(arguments[1], report.toString(), PERIOD);
                // The target only answers with its own report if it has understood the forged one.
                boolean understood =
                        response instanceof PeerChannel.ChannelResponse.Success(String body) && isReport(parse(body));
                System.out.println(understood ? delivered(lie, victim) : response);
            });
            Thread.sleep(PERIOD);
        }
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
