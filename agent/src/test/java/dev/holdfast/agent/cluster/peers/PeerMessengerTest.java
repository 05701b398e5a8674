package dev.holdfast.agent.cluster.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.config.loader.SharedSettings;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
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
    private static final Endpoint NOT_A_MANAGER = new Endpoint("10.0.0.1", 22);
    /** The only agent whose probe of {@link #MANAGER} succeeds. */
    private static final String AGENT_WITH_MANAGER_ACCESS = "b";

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final List<String> NAMES = List.of("a", "b", "c");

    private final Map<String, PeerMessenger> messengers = new HashMap<>();
    private final Map<String, InetSocketAddress> addresses = new HashMap<>();

    @TempDir
    Path stateDir;

    @BeforeEach
    void start() throws IOException {
        // Hold all three sockets open together, so that the free ports are distinct.
        try (ServerSocket a = new ServerSocket(0, 1, LOOPBACK);
                ServerSocket b = new ServerSocket(0, 1, LOOPBACK);
                ServerSocket c = new ServerSocket(0, 1, LOOPBACK)) {
            addresses.put("a", new InetSocketAddress(LOOPBACK, a.getLocalPort()));
            addresses.put("b", new InetSocketAddress(LOOPBACK, b.getLocalPort()));
            addresses.put("c", new InetSocketAddress(LOOPBACK, c.getLocalPort()));
        }
        NAMES.forEach(this::startAgent);
    }

    @AfterEach
    void close() {
        messengers.values().forEach(PeerMessenger::close);
    }

    private static Heartbeat report(String name) {
        return new Heartbeat(
                name,
                /* master= */ name.equals("a"),
                new Heartbeat.SwarmStatus(
                        Optional.of(SwarmState.NO_LEADER),
                        /* stateMillis= */ 5,
                        Optional.of("node-" + name),
                        /* nodeAddress= */ Optional.empty(),
                        /* clusterId= */ Optional.empty(),
                        /* leaderId= */ Optional.empty(),
                        StateVersion.INITIAL,
                        /* lastLogIndex= */ Optional.empty()),
                Heartbeat.Containers.EMPTY,
                Heartbeat.Healing.INITIAL,
                AddressReport.EMPTY);
    }

    /** A host that runs no VRRP instances. */
    private record FakeHost(int port) implements LocalMember {
        @Override
        public void onPeerAddressReportChanged() {}

        @Override
        public Member.Details applyListAndDescribeHost(MemberList list) {
            return new Member.Details(
                    List.of(LOOPBACK.getHostAddress()),
                    port,
                    /* unicastIds= */ List.of(),
                    /* priority= */ 100,
                    /* signs= */ false);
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
        public Map<SettingKey, String> initialSettings() {
            return Map.of();
        }

        @Override
        public SharedSettings sharedSettings() throws ConfigException {
            return SharedSettings.parse("holdfast {}");
        }
    }

    private PeerMessenger newMessenger(String name) {
        Membership membership =
                new Membership(() -> StateDirectory.in(stateDir.resolve(name)), () -> ManagerOnlySettingsTest.NO_SWARM);
        boolean reachesManager = name.equals(AGENT_WITH_MANAGER_ACCESS);
        PeerRequestHandler refuseAsUnknown = (_, _) ->
                new PeerReply.Refused(PeerRefusal.UNKNOWN_REQUEST.label(), PeerRefusal.UNKNOWN_REQUEST.text());
        return new PeerMessenger(
                new PeerRequestRouter(() -> report(name), () -> Set.of(MANAGER), _ -> reachesManager, refuseAsUnknown),
                () -> report(name),
                /* hostAddresses= */ () -> Set.of(LOOPBACK),
                /* swarmAddresses= */ Set::of,
                membership,
                new FakeHost(addresses.get(name).getPort()));
    }

    private void startAgent(String name) {
        messengers.put(name, newMessenger(name));
        applySecrets(name, SECRET);
    }

    private PeerMessenger agent(String name) {
        return messengers.get(name);
    }

    /** Configures an agent as a reload would. Without any secret, its channel is disabled. */
    private void applySecrets(String name, ClusterSecret... secrets) {
        List<InetSocketAddress> seeds = List.copyOf(addresses.values());
        PeersConfig config =
                new PeersConfig(addresses.get(name), List.of(secrets), seeds, HoldfastConfig.SignAdvertisements.AUTO);
        agent(name).apply(name, config, /* unicastPeers= */ List.of(), /* virtualAddresses= */ Set.of());
    }

    /** Waits until these agents have reported to the messenger, are connected, and are counted as members. */
    private static void awaitReportsFrom(PeerMessenger messenger, String... names) {
        await().untilAsserted(() -> assertThat(messenger.hosts().all().stream()
                        .map(host -> host.report().agent()))
                .containsExactly(names));
        int membersIncludingSelf = names.length + 1;
        // A report can arrive on an incoming connection before the outgoing connection is established.
        await().until(() -> messenger.status().configured() >= membersIncludingSelf
                && messenger.status().connected() >= names.length);
    }

    @Test
    void exchangesReportsAndCountsAllMembers() {
        awaitReportsFrom(agent("a"), "b", "c");
        awaitReportsFrom(agent("b"), "a", "c");
        awaitReportsFrom(agent("c"), "a", "b");
        for (PeerMessenger messenger : messengers.values()) {
            assertThat(messenger.clusterSize()).isEqualTo(3);
            assertThat(NAMES.stream().filter(messenger.hosts()::isMember)).hasSize(3);
            assertThat(messenger.hosts().isMember("stranger")).isFalse();
            // All three agents share the loopback address, so it may resolve to any of them.
            assertThat(NAMES)
                    .contains(messenger
                            .hosts()
                            .agentAt(new Endpoint(LOOPBACK.getHostAddress(), 2377))
                            .orElseThrow());
            assertThat(messenger.hosts().agentAt(MANAGER)).isEmpty();
        }
    }

    @Test
    void deliversReportsRepeatedly() {
        awaitReportsFrom(agent("b"), "a", "c");
        Supplier<KnownPeers.Peer> aAsSeenByB = () -> agent("b").hosts().all().getFirst();

        assertThat(aAsSeenByB.get().report()).isEqualTo(report("a"));
        long firstNanos = aAsSeenByB.get().reportedAt().nanos();
        await("a newer report").until(() -> aAsSeenByB.get().reportedAt().nanos() - firstNanos > 0);
    }

    @Test
    void recordsCleanShutdownUntilNextReport() {
        awaitReportsFrom(agent("a"), "b", "c");
        // "b" announces its shutdown only over its own outgoing connections.
        awaitReportsFrom(agent("b"), "a", "c");
        assertThat(agentsThatShutDown()).isEmpty();

        agent("b").close();
        await().until(() -> agentsThatShutDown().equals(List.of("b")));
        startAgent("b");
        await().until(() -> agentsThatShutDown().isEmpty());
    }

    @Test
    void probesOnlyKnownManagersForPeers() {
        awaitReportsFrom(agent("a"), "b", "c");
        PeerMessenger a = agent("a");
        assertThat(a.ask(AGENT_WITH_MANAGER_ACCESS, new PeerRequest.Reach(MANAGER), TIMEOUT))
                .isEqualTo(new PeerReply.Reached(true));
        assertThat(a.ask("c", new PeerRequest.Reach(MANAGER), TIMEOUT)).isEqualTo(new PeerReply.Reached(false));
        assertThat(a.ask(AGENT_WITH_MANAGER_ACCESS, new PeerRequest.Reach(NOT_A_MANAGER), TIMEOUT))
                .isInstanceOfSatisfying(
                        PeerReply.Refused.class,
                        refused -> assertThat(refused.reason()).isEqualTo(PeerRequestRouter.NOT_A_MANAGER));
        assertThat(a.ask("nobody", new PeerRequest.Reach(MANAGER), TIMEOUT)).isInstanceOf(PeerReply.NoAnswer.class);
        assertThat(a.status().requests().get("reach")).isEqualTo(Map.of("success", 2L, "rejected", 1L, "failure", 1L));
    }

    @Test
    void rejectsReportInAnotherAgentsName() {
        awaitReportsFrom(agent("a"), "b", "c");
        assertThat(agent("a").ask("b", new PeerRequest.Report(report("c")), TIMEOUT))
                .isInstanceOfSatisfying(
                        PeerReply.Refused.class,
                        refused -> assertThat(refused.reason()).isEqualTo(PeerRefusal.BAD_NAME.label()));
        assertThat(agent("b").status().refused().get(PeerRefusal.BAD_NAME.label()))
                .isOne();
    }

    @Test
    void appliesChangedAndRemovedSecretsOnReload() {
        awaitReportsFrom(agent("a"), "b", "c");
        // With a different secret, "c" is rejected but remains a member.
        applySecrets("c", OTHER_SECRET);
        await().until(() -> agent("a").status().refused().get(PeerRefusal.WRONG_TOKEN.label()) > 0
                && agent("a").status().connected() == 1);
        // The status must not reveal the text of either secret.
        assertThat(agent("a").status().toString()).doesNotContain("secret that", "another secret,");
        assertThat(agent("a").clusterSize()).isEqualTo(3);

        // Once all agents accept both secrets, "c" connects again.
        applySecrets("c", OTHER_SECRET, SECRET);
        applySecrets("a", SECRET, OTHER_SECRET);
        applySecrets("b", SECRET, OTHER_SECRET);
        await().until(() -> agent("a").status().connected() == 2);

        // Without a secret, "c" closes its channel.
        applySecrets("c");
        await().until(() -> agent("a").status().connected() == 1);
        assertThat(agent("c").status()).isEqualTo(PeersStatus.OFF);
        assertThat(agent("c").clusterSize()).isZero();
        await().untilAsserted(() -> assertThat(agent("c").ask("a", new PeerRequest.Reach(MANAGER), TIMEOUT))
                .isEqualTo(new PeerReply.NoAnswer("the peer channel is not open")));
    }

    @Test
    void showsStoppedAgentAsDisconnectedMember() {
        awaitReportsFrom(agent("a"), "b", "c");
        agent("c").close();
        await().until(() -> agent("a").status().agents().stream()
                .anyMatch(peer -> peer.name().equals(Optional.of("c"))
                        && !peer.connected()
                        && peer.connectionError().isPresent()));
        assertThat(agent("a").status().agents())
                .filteredOn(peer -> peer.name().equals(Optional.of("b")))
                .singleElement()
                .satisfies(peer -> {
                    assertThat(peer.connected()).isTrue();
                    assertThat(peer.member()).isTrue();
                    assertThat(peer.swarmState()).contains(SwarmState.NO_LEADER);
                });
        assertThat(agent("a").clusterSize()).isEqualTo(3);
    }

    private List<String> agentsThatShutDown() {
        return agent("a").hosts().all().stream()
                .filter(host -> host.shutDownAt().isPresent())
                .map(KnownPeers.Peer::name)
                .toList();
    }
}
