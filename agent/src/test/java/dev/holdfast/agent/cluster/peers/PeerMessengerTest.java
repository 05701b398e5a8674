package dev.holdfast.agent.cluster.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.config.SharedSettings;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests three messengers, named "a", "b" and "c", that are connected over the loopback interface. */
@Timeout(120)
class PeerMessengerTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final ClusterSecret SECRET = ClusterSecret.parse("a secret that is long enough for tests");
    private static final ClusterSecret OTHER_SECRET = ClusterSecret.parse("another secret, long enough for the tests");
    private static final Endpoint MANAGER = new Endpoint("10.0.0.1", 2377);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final List<String> NAMES = List.of("a", "b", "c");

    private final List<PeerMessenger> messengers = new ArrayList<>();
    private final List<InetSocketAddress> addresses = new ArrayList<>();

    @TempDir
    Path stateDir;

    @BeforeEach
    void start() throws IOException {
        // Hold all three sockets open together, so that the free ports are distinct.
        try (ServerSocket a = new ServerSocket(0, 1, LOOPBACK);
                ServerSocket b = new ServerSocket(0, 1, LOOPBACK);
                ServerSocket c = new ServerSocket(0, 1, LOOPBACK)) {
            for (ServerSocket free : List.of(a, b, c)) {
                addresses.add(new InetSocketAddress(LOOPBACK, free.getLocalPort()));
            }
        }
        NAMES.forEach(name -> messengers.add(newMessenger(name)));
        for (int i = 0; i < NAMES.size(); i++) {
            applySecrets(i, SECRET);
        }
    }

    @AfterEach
    void close() {
        messengers.forEach(PeerMessenger::close);
    }

    private static AgentReport report(String name) {
        return new AgentReport(
                name,
                name.equals("a"),
                SwarmState.NO_LEADER,
                5,
                "node-" + name,
                "",
                "",
                "",
                StateVersion.INITIAL,
                false,
                null,
                null,
                AddressReport.EMPTY,
                null,
                null,
                null,
                ForceReport.EMPTY,
                0);
    }

    /** A host that runs no VRRP instances. */
    private record FakeHost(int port) implements PeerMessenger.LocalMember {
        @Override
        public Member.Details applyMemberList(MemberList list) {
            return new Member.Details(List.of(LOOPBACK.getHostAddress()), port, List.of(), 100, false);
        }

        @Override
        public Set<InetAddress> signers() {
            return Set.of();
        }

        @Override
        public Set<InetAddress> masters() {
            return Set.of();
        }

        @Override
        public Optional<URI> initialAlertUrl() {
            return Optional.empty();
        }

        @Override
        public SharedSettings sharedSettings() throws ConfigException {
            return SharedSettings.parse("holdfast {}");
        }
    }

    /** Creates a messenger. Only agent "b" can reach {@link #MANAGER}. */
    private PeerMessenger newMessenger(String name) {
        Membership membership = new Membership(() -> StateFolder.in(stateDir.resolve(name)));
        PeerRequestHandler unknown = (_, _) ->
                new PeerReply.Refused(PeerRefusal.UNKNOWN_REQUEST.label(), PeerRefusal.UNKNOWN_REQUEST.text());
        return new PeerMessenger(
                new PeerRequestRouter(() -> report(name), () -> Set.of(MANAGER), manager -> name.equals("b"), unknown),
                () -> report(name),
                () -> Set.of(LOOPBACK),
                Set::of,
                membership,
                new FakeHost(addresses.get(Math.max(0, NAMES.indexOf(name))).getPort()));
    }

    private void applySecrets(int index, ClusterSecret... secrets) {
        messengers
                .get(index)
                .apply(
                        NAMES.get(index),
                        new PeersConfig(
                                addresses.get(index), List.of(secrets), addresses, HoldfastConfig.SignAdverts.AUTO),
                        List.of(),
                        Set.of());
    }

    private static void awaitReportsFrom(PeerMessenger messenger, String... names) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(messenger.hosts().all().stream()
                                .map(host -> host.report().agent()))
                        .containsExactly(names));
        // A report can arrive on an incoming connection before the outgoing connection is established.
        await().atMost(TIMEOUT)
                .until(() -> messenger.status().connected() >= names.length
                        && messenger.status().configured() > names.length);
    }

    @Test
    void exchangesReportsAndCountsAllMembers() {
        awaitReportsFrom(messengers.get(0), "b", "c");
        awaitReportsFrom(messengers.get(1), "a", "c");
        awaitReportsFrom(messengers.get(2), "a", "b");
        for (PeerMessenger messenger : messengers) {
            assertThat(messenger.clusterSize()).isEqualTo(3);
            assertThat(NAMES.stream().filter(messenger.hosts()::isMember)).hasSize(3);
            assertThat(messenger.hosts().isMember("stranger")).isFalse();
            assertThat(NAMES)
                    .contains(messenger
                            .hosts()
                            .agentAt(new Endpoint(LOOPBACK.getHostAddress(), 2377))
                            .orElseThrow());
            assertThat(messenger.hosts().agentAt(MANAGER)).isEmpty();
        }
        assertThat(messengers.get(1).hosts().all().getFirst().report()).isEqualTo(report("a"));
        long first = messengers.get(1).hosts().all().getFirst().reportedAt().nanos();
        await().atMost(TIMEOUT)
                .until(() ->
                        messengers.get(1).hosts().all().getFirst().reportedAt().nanos() - first > 0);
    }

    @Test
    void recordsCleanShutdownUntilNextReport() {
        awaitReportsFrom(messengers.get(0), "b", "c");
        assertThat(agentsThatShutDown()).isEmpty();
        messengers.get(1).close();
        await().atMost(TIMEOUT).until(() -> agentsThatShutDown().equals(List.of("b")));
        messengers.set(1, newMessenger("b"));
        applySecrets(1, SECRET);
        await().atMost(TIMEOUT).until(() -> agentsThatShutDown().isEmpty());
    }

    @Test
    void probesOnlyKnownManagersForPeers() {
        awaitReportsFrom(messengers.get(0), "b", "c");
        PeerMessenger a = messengers.get(0);
        assertThat(a.ask("b", new PeerRequest.Reach(MANAGER), TIMEOUT)).isEqualTo(new PeerReply.Reached(true));
        assertThat(a.ask("c", new PeerRequest.Reach(MANAGER), TIMEOUT)).isEqualTo(new PeerReply.Reached(false));
        assertThat(a.ask("b", new PeerRequest.Reach(new Endpoint("10.0.0.1", 22)), TIMEOUT))
                .isInstanceOfSatisfying(
                        PeerReply.Refused.class,
                        refused -> assertThat(refused.reason()).isEqualTo(PeerRequestRouter.NOT_A_MANAGER));
        assertThat(a.ask("nobody", new PeerRequest.Reach(MANAGER), TIMEOUT)).isInstanceOf(PeerReply.NoAnswer.class);
        assertThat(a.status().requests().get("reach"))
                .isEqualTo(Map.of("answered", 2L, "refused", 1L, "no-answer", 1L));
    }

    @Test
    void refusesReportInAnotherAgentsName() {
        awaitReportsFrom(messengers.get(0), "b", "c");
        assertThat(messengers.get(0).ask("b", new PeerRequest.Report(report("c")), TIMEOUT))
                .isInstanceOfSatisfying(
                        PeerReply.Refused.class,
                        refused -> assertThat(refused.reason()).isEqualTo(PeerRefusal.BAD_NAME.label()));
        assertThat(messengers.get(1).status().refused().get(PeerRefusal.BAD_NAME.label()))
                .isOne();
    }

    @Test
    void appliesChangedAndRemovedSecretsOnReload() {
        awaitReportsFrom(messengers.get(0), "b", "c");
        applySecrets(2, OTHER_SECRET);
        await().atMost(TIMEOUT)
                .until(() -> messengers.get(0).status().refused().get(PeerRefusal.WRONG_TOKEN.label()) > 0
                        && messengers.get(0).status().connected() == 1);
        assertThat(messengers.get(0).status().toString()).doesNotContain("secret that", "another secret,");
        assertThat(messengers.get(0).clusterSize()).isEqualTo(3);

        applySecrets(2, OTHER_SECRET, SECRET);
        applySecrets(0, SECRET, OTHER_SECRET);
        applySecrets(1, SECRET, OTHER_SECRET);
        await().atMost(TIMEOUT).until(() -> messengers.get(0).status().connected() == 2);

        applySecrets(2);
        await().atMost(TIMEOUT).until(() -> messengers.get(0).status().connected() == 1);
        assertThat(messengers.get(2).status()).isEqualTo(PeersStatus.OFF);
        assertThat(messengers.get(2).clusterSize()).isZero();
        assertThat(messengers.get(2).ask("a", new PeerRequest.Reach(MANAGER), TIMEOUT))
                .isEqualTo(new PeerReply.NoAnswer("the channel between the agents is not open"));
    }

    @Test
    void showsStoppedAgentAsDisconnectedMember() {
        awaitReportsFrom(messengers.get(0), "b", "c");
        messengers.get(2).close();
        await().atMost(TIMEOUT)
                .until(() -> messengers.get(0).status().peers().stream()
                        .anyMatch(peer -> peer.name().equals("c")
                                && !peer.connected()
                                && !peer.reason().isEmpty()));
        assertThat(messengers.get(0).status().peers())
                .filteredOn(peer -> peer.name().equals("b"))
                .singleElement()
                .satisfies(peer -> {
                    assertThat(peer.connected()).isTrue();
                    assertThat(peer.counts()).isTrue();
                    assertThat(peer.swarmState()).isEqualTo("NO_LEADER");
                });
        assertThat(messengers.get(0).clusterSize()).isEqualTo(3);
    }

    private List<String> agentsThatShutDown() {
        return messengers.get(0).hosts().all().stream()
                .filter(host -> host.shutDownAt().isPresent())
                .map(KnownPeers.Peer::name)
                .toList();
    }
}
