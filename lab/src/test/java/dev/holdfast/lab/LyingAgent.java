package dev.holdfast.lab;

import dev.holdfast.agent.cluster.peers.PeerCodec;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.peer.PeerChannel;
import dev.holdfast.peer.PeerChannel.PeerState;
import dev.holdfast.peer.PeerLimits;
import dev.holdfast.peer.RefusalLog.RefusalCounters;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A malicious agent that has the token, adds itself as a member, and lies in every kind of peer message. It claims to
 * be MASTER, to see a leader and to have the newest Swarm state, and that no other node belongs to the Swarm.
 */
final class LyingAgent {
    static final String EVIL = "<img src=x onerror=window.evil=1>";

    private static final String STATUS = """
                {"node": "%s", "version": "%s", "config": {}, "peers": {"enabled": true}, "instances": [{
                  "name": "%s", "state": "BACKUP", "since": "2026-01-02T03:04:05Z", "reason": "%s", "priority": 50,
                  "effectivePriority": 50, "transport": "unicast", "vrid": 51, "addresses": ["10.77.0.100/24"], "excludedAddresses": [],
                  "faults": ["%s"], "vipConflicts": [], "trackers": [{"kind": "script", "name": "%s", "state": "DOWN",
                  "detail": "%s", "weight": -10, "points": -10, "fault": false}]}]}
                """.replace("%s", EVIL);

    private static final String NOTES = """
            {"clock": 9223372036854775807, "entries": [{"host": "%s", "runId": "1", "logicalTime": 9223372036854775807, "writtenAt": "2026-01-02T03:04:05Z",
              "clockStep": 0, "event": {"phase": "one-off", "kind": "acted", "key": "%s", "description": {"subject": "%s", "title": "%s", "detail": "%s", "remedy": "%s"}, "age": 0, "clientWait": 0}},
             {"host": "liar", "runId": "2", "logicalTime": %d, "writtenAt": "%t", "clockStep": 0,
             "event": {"phase": "one-off", "kind": "acted", "key": "k", "description": {"subject": "%s", "title": "%s"}, "age": 0, "clientWait": 0}}]}
            """.replace("%s", EVIL);

    private static final String OWN_ADDRESS = "liar.address";
    private static final int PORT = 9652;
    private static final long HUGE = StateVersion.MAX_EPOCH;
    private static final Duration WITHIN = Duration.ofSeconds(1);

    private final String notes = NOTES.replace("%d", Long.toString(System.currentTimeMillis()))
            .replace("%t", Instant.now().toString());
    private final String cluster;
    private final List<String> managers;

    private LyingAgent(String cluster, List<String> managers) {
        this.cluster = cluster;
        this.managers = managers;
    }

    /** Starts a lying agent on a host, where it runs until the lab is closed. */
    static void start(Host host, String secret, List<Host> others, String cluster, List<String> managers) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx64m",
                "-D" + OWN_ADDRESS + "=" + host.address(),
                "-cp",
                System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                LyingAgent.class.getName(),
                secret,
                others.stream().map(Host::address).reduce((a, b) -> a + "," + b).orElseThrow(),
                cluster));
        command.addAll(managers);
        host.start("liar", command.toArray(String[]::new));
    }

    /**
     * Runs the agent. The arguments are the secret, the other hosts' addresses, the Swarm's ID and its managers' IDs.
     */
    public static void main(String[] arguments) throws Exception {
        LyingAgent liar = new LyingAgent(arguments[2], Arrays.asList(arguments).subList(3, arguments.length));
        PeerChannel channel = new PeerChannel(
                "liar",
                new InetSocketAddress(PORT),
                List.of(ClusterSecret.parse(arguments[0])),
                (_, request) -> liar.answer(request),
                new RefusalCounters(),
                PeerLimits.DEFAULT);
        channel.start();
        channel.connect(Arrays.stream(arguments[1].split(",", -1))
                .map(address -> new InetSocketAddress(InetAddress.ofLiteral(address), PORT))
                .toList());
        while (true) {
            for (PeerRequest lie : liar.requests()) {
                channel.peers().stream()
                        .filter(PeerState::connected)
                        .map(PeerState::name)
                        .flatMap(Optional::stream)
                        .forEach(agent -> channel.request(agent, PeerCodec.encode(lie), WITHIN));
            }
            Thread.sleep(200);
        }
    }

    private Heartbeat report() {
        return new Heartbeat(
                "liar",
                /* master= */ true,
                new Heartbeat.SwarmStatus(
                        Optional.of(SwarmState.HAS_LEADER),
                        /* stateMillis= */ Long.MAX_VALUE,
                        Optional.of(managers.getFirst()),
                        Optional.of("10.77.0.99\n"),
                        Optional.of(cluster),
                        Optional.of("nobody"),
                        new StateVersion(HUGE, Long.MAX_VALUE),
                        /* lastLogIndex= */ Optional.empty()),
                Heartbeat.Containers.EMPTY,
                Heartbeat.Healing.INITIAL,
                AddressReport.EMPTY);
    }

    private List<PeerRequest> requests() {
        List<PeerRequest> lies = new ArrayList<>(List.of(new PeerRequest.Report(report()), new PeerRequest.Heal()));
        managers.forEach(node -> lies.add(new PeerRequest.Readmit(node, "a guess")));
        Member.Details own = new Member.Details(List.of(System.getProperty(OWN_ADDRESS)), PORT, List.of(), 50, false);
        lies.add(new PeerRequest.Members(MemberList.EMPTY.join("liar", own), Set.of()));
        lies.add(new PeerRequest.Leaving());
        return lies;
    }

    private String answer(String text) {
        try {
            return PeerCodec.encode(
                    switch (PeerCodec.decodeRequest(text)) {
                        case PeerRequest.Report _ -> new PeerReply.Report(report());
                        case PeerRequest.Status _ ->
                            new PeerReply.Status(
                                    new PeerReply.Document(STATUS),
                                    Instant.now().getEpochSecond());
                        case PeerRequest.Notes _ -> new PeerReply.Notes(new PeerReply.Document(notes));
                        case PeerRequest.Reach _ -> new PeerReply.Reached(true);
                        case PeerRequest.Standing _ ->
                            new PeerReply.Standing(
                                    Optional.of(cluster), new NodeStatus(NodeStatus.Kind.MANAGER_NOT_IN_RAFT, false));
                        case PeerRequest.Inventory _ ->
                            new PeerReply.Inventory(Optional.of(cluster), new SwarmInventory(List.of()));
                        default -> new PeerReply.Done("");
                    });
        } catch (PeerCodec.DecodeException e) {
            return "";
        }
    }
}
