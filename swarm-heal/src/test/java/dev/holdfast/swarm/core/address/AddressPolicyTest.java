package dev.holdfast.swarm.core.address;

import static dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness.FIT;
import static dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness.OUTDONE;
import static dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness.UNFIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.RootCauses;
import dev.holdfast.agent.findings.swarm.AddressFindings;
import dev.holdfast.agent.findings.swarm.ServiceFindings;
import dev.holdfast.swarm.core.ForceFixtures;
import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.Claimant.State;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.Subnet;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmService.PublishedPort;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AddressReport.ElectionRole;
import dev.holdfast.swarm.core.peer.AddressReport.Kind;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;
import dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how hosts rate their {@link Fitness} to own a VIP: {@code FIT}, {@code OUTDONE} if another host would serve the
 * VIP better, or {@code UNFIT} if no local container serves it.
 *
 * <p>The fixture has the manager {@code a} and the workers {@code b} and {@code c}, which exchange reports and probe
 * each other's ports every second. Initially, {@code a} owns the VIP, and a global service answers on ports 80 and 443
 * of every host.
 *
 * <p>The VIP starts as {@code CONFIGURED}, which containers cannot claim. A {@code SERVICE} VIP exists only for
 * containers, and a {@code SHARED} VIP is both. No VRRP runs: the VIP moves only if a test moves it. Findings are the
 * warnings that a host shows to operators.
 */
class AddressPolicyTest {
    /** The time until a closed port lowers the rating: it is probed, reported, and debounced for 1.5 s. */
    private static final int DOWNGRADE_SECONDS = 4;

    /** The time until a closed port causes a finding: it is probed, reported, and tolerated for 9 s. */
    private static final int WARNING_SECONDS = 12;

    /** How long the ports must answer again before the rating recovers. */
    private static final int RECOVERY_SECONDS = 30;

    /** How long the MASTER keeps a VIP after the last container has gone. */
    private static final int REPLACEMENT_SECONDS = 5;

    /** Enough rounds for a change to reach all hosts. */
    private static final int PROPAGATION_SECONDS = 3;

    /** Enough rounds for all hosts to learn the ports, probe them, and report the results. */
    private static final int STARTUP_SECONDS = 5;

    /** Longer than all delays, so that a rating is final. */
    private static final int STEADY_STATE_SECONDS = 60;

    private static final String VIP = "10.0.0.70";
    private static final Set<Integer> ALL_PORTS = Set.of(80, 443);
    private static final Set<Integer> NO_PORTS = Set.of();
    private static final List<Claimant.Binding> PORT_80 = List.of(binding("0.0.0.0", 80));

    private final Node a = new Node("a", 1, ElectionRole.HOLDER);
    private final Node b = new Node("b", 2, ElectionRole.STANDBY);
    private final Node c = new Node("c", 3, ElectionRole.STANDBY);
    private final List<Node> nodes = new ArrayList<>(List.of(a, b, c));
    private Kind kind = Kind.CONFIGURED;
    private List<AddressReport.Router> otherRouters = List.of();
    private final Set<Node> stoppedAgents = new HashSet<>();

    /** Whether no host has probe results, as after a start or a change of the probed ports. */
    private boolean probesPending;

    private List<OverlayNetwork> networks = List.of();

    /** One host with its agent's view of the cluster. */
    private final class Node {
        final WorldBuilder builder = new WorldBuilder();
        final String name;
        ElectionRole role;
        Set<Integer> openPorts = ALL_PORTS;
        PortOutcome whenOpen = PortOutcome.OPEN;
        PortOutcome whenClosed = PortOutcome.REFUSED;
        OverlayOutcome overlay = OverlayOutcome.ARRIVES;
        boolean firewallRulesMissing;
        boolean lossyLink;
        boolean probesFail;

        /** The host's address on the network of the VIP. The Swarm itself runs over a VPN. */
        final String lanAddress;

        Node(String name, int number, ElectionRole role) {
            this.name = name;
            lanAddress = "10.0.0.6" + number;
            this.role = role;
            builder.withDocker(new SnapshotBuilder(SwarmState.WORKER)
                    .nodeId("m" + number)
                    .nodeAddress("100.64.0." + number)
                    .build());
            setContainers();
            builder.addSensor(query -> switch (query) {
                case Query.ProbePublishedPorts ports -> probesPending ? List.of() : probe(ports);
                case Query.ProbeServicePorts _ -> Map.of();
                case Query.ProbeOverlay _ ->
                    nodes.stream().collect(Collectors.toMap(other -> other.name, this::overlayTo));
                case Query.InspectOverlay _ -> new ApiReply.Ok<>(new Overlay(Set.of(), Set.of()));
                case Query.ListOverlayNetworks _ -> new ApiReply.Ok<>(networks);
                case Query.FindReachableNodes _ -> Set.of("m2", "m3");
                case Query.CheckStandaloneContainers _ -> List.of();
                case Query.AskPeer(String agent, PeerRequest.TasksEnd request) -> {
                    node(agent).builder.apply(new Observation.PeerRequested(name, request));
                    yield new PeerReply.Done("");
                }
                default -> null;
            });
        }

        List<AddressReport.PortProbeResult> probe(Query.ProbePublishedPorts query) {
            Stream<AddressReport.PortProbeResult> own = query.own().stream()
                    .filter(_ -> firewallRulesMissing)
                    .map(host -> new AddressReport.PortProbeResult(
                            host.address(),
                            query.meshPorts().stream()
                                    .collect(Collectors.toMap(port -> port, _ -> PortOutcome.PLACEHOLDER))));
            return Stream.concat(query.hosts().stream().map(this::probe), own).toList();
        }

        AddressReport.PortProbeResult probe(Query.ProbePublishedPorts.Target host) {
            // Only the LAN's addresses have a result, so probing the wrong network would hide every failure.
            Map<Integer, PortOutcome> outcomes = new HashMap<>();
            nodes.stream()
                    .filter(node -> node.lanAddress.equals(host.address()))
                    .forEach(node -> host.ports()
                            .forEach(port -> outcomes.put(
                                    port,
                                    !probesFail && node.openPorts.contains(port)
                                            ? (lossyLink ? PortOutcome.LOSSY : node.whenOpen)
                                            : node.whenClosed)));
            return new AddressReport.PortProbeResult(host.address(), outcomes);
        }

        OverlayOutcome overlayTo(Node other) {
            return overlay == OverlayOutcome.ARRIVES ? other.overlay : overlay;
        }

        void setContainers(Claimant... containers) {
            builder.stub(new Query.ListClaimants(), new ApiReply.Ok<>(List.of(containers)));
        }

        void removeContainers() {
            setContainers();
        }

        AddressTracking.Assessment assessment() {
            return builder.world().addressTracking().assessments().get(VIP);
        }

        Fitness fitness() {
            return assessment().fitness();
        }

        List<FindingCode> findings() {
            return AddressFindings.of(builder.world()).stream()
                    .map(Finding::code)
                    .toList();
        }
    }

    private Node node(String name) {
        return Map.of("a", a, "b", b, "c", c).get(name);
    }

    /** Runs one round per second on every host, and returns the resulting fitness of a, b and c. */
    private List<Fitness> runSeconds(int seconds) {
        for (int i = 0; i < seconds; i++) {
            for (Node node : nodes) {
                WorldBuilder builder = node.builder.advanceClock(Duration.ofSeconds(1));
                nodes.stream()
                        .filter(other -> !other.equals(node) && !stoppedAgents.contains(other))
                        .forEach(other ->
                                builder.receiveReports(HeartbeatFactory.create(other.name, other.builder.world())));
                var router = new AddressReport.Router(VIP, kind, node.role, Optional.of(node.lanAddress));
                builder.apply(new Observation.RoutersChanged(
                                node.name,
                                Stream.concat(Stream.of(router), otherRouters.stream())
                                        .toList()))
                        .runRound();
                builder.apply(new Observation.AddressesAssessed(AddressPolicy.evaluate(builder.world())));
            }
        }
        return nodes.stream().map(Node::fitness).toList();
    }

    private void deployWeb(int replicas, boolean ingress, Map<String, String> labels, SwarmTask... tasks) {
        List<PublishedPort> ports =
                List.of(new PublishedPort("tcp", 80, ingress), new PublishedPort("tcp", 443, ingress));
        SwarmService web = new ServiceBuilder("web")
                .replicas(replicas)
                .labels(labels)
                .ports(ports)
                .build();
        deploy(List.of(web), tasks);
    }

    private void deploy(List<SwarmService> services, SwarmTask... tasks) {
        a.builder.stub(
                new Query.ListServices(),
                new ApiReply.Ok<>(new Workload(services, List.of(tasks), /* includesEndedTasks= */ true)));
    }

    private static ServiceBuilder inHostMode(String name, int replicas, int... ports) {
        return new ServiceBuilder(name)
                .replicas(replicas)
                .ports(IntStream.of(ports)
                        .mapToObj(port -> new PublishedPort("tcp", port, /* ingress= */ false))
                        .toList());
    }

    private static TaskBuilder webTaskOn(String nodeId) {
        return new TaskBuilder("on-" + nodeId, "web").nodeId(nodeId);
    }

    private void runOnlyProxyOnB() {
        deploy(List.of(inHostMode("web", 1, 80, 443).build()), webTaskOn("m2").build());
        a.openPorts = NO_PORTS;
        c.openPorts = NO_PORTS;
    }

    private static Claimant standaloneContainer(String name) {
        return container(name, Optional.empty(), State.READY, PORT_80);
    }

    private static Claimant webContainer(String taskId, State state) {
        return container("web", Optional.of(taskId), state, PORT_80);
    }

    private static Claimant.Binding binding(String address, int port) {
        return new Claimant.Binding(InetAddress.ofLiteral(address), port, /* tcp= */ true);
    }

    private static Claimant container(
            String service, Optional<String> taskId, State state, List<Claimant.Binding> bindings) {
        return new Claimant(
                service,
                service,
                taskId,
                Optional.of(VIP),
                /* inherited= */ false,
                /* essential= */ true,
                state,
                /* isolated= */ true,
                bindings);
    }

    /** Returns a ready container on the host's network. */
    private static Claimant onHostNetwork(String service, String taskId, String label, boolean labelFromImage) {
        return new Claimant(
                service,
                service,
                Optional.of(taskId),
                Optional.of(label),
                labelFromImage,
                /* essential= */ true,
                State.READY,
                /* isolated= */ false,
                List.of());
    }

    /** Makes the VIP claimable, and starts a ready container that claims the VIP on every host. */
    private void claimVipOnAllHosts(Kind addressKind) {
        kind = addressKind;
        deployWeb(ServiceBuilder.GLOBAL, /* ingress= */ false, Map.of(SwarmService.CLAIM_KEY, VIP));
        nodes.forEach(node -> node.setContainers(webContainer(node.name, State.READY)));
        assertThat(runSeconds(STARTUP_SECONDS)).containsExactly(FIT, FIT, FIT);
        assertThat(a.findings()).isEmpty();
    }

    private void moveVipTo(Node master) {
        nodes.forEach(node -> node.role = node.equals(master) ? ElectionRole.HOLDER : ElectionRole.STANDBY);
    }

    @BeforeEach
    void startHealthyCluster() {
        a.builder.withLeader(NodeBuilder.leader(1), NodeBuilder.worker(2), NodeBuilder.worker(3));
        deployWeb(
                ServiceBuilder.GLOBAL,
                /* ingress= */ false,
                Map.of(),
                webTaskOn("m1").build());
        assertThat(runSeconds(STARTUP_SECONDS)).containsExactly(FIT, FIT, FIT);
    }

    static Stream<Arguments> openPortsOfHosts() {
        Set<Integer> only80 = Set.of(80);
        Set<Integer> only443 = Set.of(443);
        return Stream.of(
                // Open ports on a, b and c, and the fitness of each.
                Arguments.of(NO_PORTS, ALL_PORTS, ALL_PORTS, List.of(OUTDONE, FIT, FIT)),
                Arguments.of(only80, only80, ALL_PORTS, List.of(OUTDONE, OUTDONE, FIT)),
                Arguments.of(ALL_PORTS, NO_PORTS, ALL_PORTS, List.of(FIT, OUTDONE, FIT)),
                // A failure on all hosts gives no reason to move the VIP.
                Arguments.of(NO_PORTS, NO_PORTS, NO_PORTS, List.of(FIT, FIT, FIT)),
                Arguments.of(only80, only80, only80, List.of(FIT, FIT, FIT)),
                // The lowest port on which the hosts differ decides.
                Arguments.of(only80, only443, only443, List.of(FIT, OUTDONE, OUTDONE)),
                Arguments.of(only443, only80, only80, List.of(OUTDONE, FIT, FIT)),
                Arguments.of(only443, only80, only443, List.of(OUTDONE, FIT, OUTDONE)));
    }

    @ParameterizedTest
    @MethodSource("openPortsOfHosts")
    void downgradesHostOnlyIfAnotherHostHasBetterPorts(
            Set<Integer> atA, Set<Integer> atB, Set<Integer> atC, List<Fitness> expected) {
        a.openPorts = atA;
        b.openPorts = atB;
        c.openPorts = atC;
        assertThat(runSeconds(DOWNGRADE_SECONDS / 2)).as("still debouncing").containsExactly(FIT, FIT, FIT);
        assertThat(runSeconds(DOWNGRADE_SECONDS / 2)).isEqualTo(expected);
        assertThat(runSeconds(WARNING_SECONDS - DOWNGRADE_SECONDS)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(ints = {ServiceBuilder.GLOBAL, 2})
    void downgradesWithoutWarningIfHostHasNoTask(int replicas) {
        deployWeb(
                replicas,
                /* ingress= */ false,
                Map.of(),
                webTaskOn("m2").build(),
                webTaskOn("m3").build());
        a.openPorts = NO_PORTS;
        assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, FIT, FIT);
        assertThat(a.findings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        // replicas, ingress, essential, fitness of a host whose ports are closed
        "2, true, true, OUTDONE",
        ServiceBuilder.GLOBAL + ", false, true, OUTDONE",
        "2, false, true, OUTDONE",
        "0, true, true, FIT",
        "2, true, false, FIT"
    })
    void comparesWebPortsOfEssentialServicesInEveryDeploymentMode(
            int replicas, boolean ingress, String essential, Fitness expected) {
        deployWeb(replicas, ingress, Map.of("holdfast.essential", essential));
        a.openPorts = NO_PORTS;
        runSeconds(WARNING_SECONDS + PROPAGATION_SECONDS);
        assertThat(a.fitness()).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(ints = {80, 443})
    void ignoresAllOtherPortsWhileThereIsAWebServer(int webPort) {
        int[] lowPorts = IntStream.rangeClosed(53, 53 + AddressReport.MAX_PORTS).toArray();
        SwarmService dns = inHostMode("dns", ServiceBuilder.GLOBAL, lowPorts).build();
        a.openPorts = NO_PORTS;
        b.openPorts = Set.of(webPort);
        c.openPorts = Set.of(53);

        deploy(List.of(dns, inHostMode("web", 1, webPort).build()));
        assertThat(runSeconds(STEADY_STATE_SECONDS)).containsExactly(OUTDONE, FIT, OUTDONE);
        assertThat(a.findings()).isEmpty();

        deploy(List.of(dns, inHostMode("web", 0, webPort).build()));
        assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, OUTDONE, FIT);
    }

    @Test
    void ignoresOtherHostModePortsOfReplicatedServices() {
        deploy(List.of(inHostMode("db", 1, 5432).build()));
        b.openPorts = Set.of(5432);

        assertThat(runSeconds(STEADY_STATE_SECONDS)).containsOnly(FIT);
    }

    @Test
    void followsWebServerWhoseLabelIsNotAllowed() {
        deployWeb(/* replicas= */ 2, /* ingress= */ false, Map.of(SwarmService.CLAIM_KEY, VIP));
        a.openPorts = NO_PORTS;

        assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, FIT, FIT);
    }

    @Test
    void doesNotMistakeWebPageOfServiceWithItsOwnVipForTheProxy() {
        otherRouters =
                List.of(new AddressReport.Router("10.0.0.53", Kind.SERVICE, ElectionRole.STANDBY, Optional.empty()));
        deploy(List.of(inHostMode("web", 1, 80).build()));
        Claimant pihole = new Claimant(
                "pihole",
                "pihole",
                Optional.empty(),
                Optional.of("10.0.0.53"),
                /* inherited= */ false,
                /* essential= */ true,
                State.READY,
                /* isolated= */ true,
                PORT_80);
        a.setContainers(pihole);
        c.setContainers(pihole);

        assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, FIT, OUTDONE);
    }

    @Test
    void learnsPortsFromPeersAfterRestartWithoutLeader() {
        runOnlyProxyOnB();
        runSeconds(STARTUP_SECONDS);
        a.builder.withDocker(SwarmState.NO_LEADER);
        runSeconds(PROPAGATION_SECONDS);
        b.builder.restartAgent();
        c.builder.restartAgent();

        assertThat(runSeconds(STARTUP_SECONDS)).containsExactly(OUTDONE, FIT, OUTDONE);
        runSeconds(STEADY_STATE_SECONDS);
        assertThat(a.findings()).isEmpty();
    }

    @Test
    void handsOverAsSoonAsHostThatAlreadyServesJoinsElection() {
        runOnlyProxyOnB();
        b.role = ElectionRole.OUT;
        runSeconds(STEADY_STATE_SECONDS);
        assertThat(a.assessment().lastHandover()).isEmpty();

        b.role = ElectionRole.STANDBY;

        // Within each round, host a runs before host b, so it sees the change one round later.
        assertThat(runSeconds(2)).containsExactly(OUTDONE, FIT, OUTDONE);
        assertThat(a.assessment().lastHandover()).isPresent();
    }

    @Test
    void handsVipBackAsSoonAsRestartedAgentReports() {
        runOnlyProxyOnB();
        stoppedAgents.add(b);
        nodes.forEach(node -> node.builder.receiveShutdown(b.name));
        runSeconds(10);
        assertThat(a.assessment().lastHandover()).isEmpty();

        stoppedAgents.clear();
        runSeconds(1);
        assertThat(a.assessment().lastHandover()).isPresent();
    }

    @Test
    void gapInProbeResultsDoesNotDelayHandBack() {
        runOnlyProxyOnB();
        b.role = ElectionRole.LAST_RESORT;
        runSeconds(DOWNGRADE_SECONDS);
        probesPending = true;
        runSeconds(PROPAGATION_SECONDS);
        b.role = ElectionRole.STANDBY;
        runSeconds(PROPAGATION_SECONDS);
        assertThat(a.assessment().lastHandover()).isEmpty();

        probesPending = false;
        runSeconds(2);
        assertThat(a.assessment().lastHandover()).isPresent();
    }

    @Test
    void firstMasterAfterStartHandsOverAsSoonAsProbeResultsArrive() {
        runOnlyProxyOnB();
        probesPending = true;
        a.role = ElectionRole.OUT;
        runSeconds(PROPAGATION_SECONDS);
        a.role = ElectionRole.HOLDER;
        runSeconds(PROPAGATION_SECONDS);
        assertThat(a.assessment().lastHandover()).isEmpty();

        probesPending = false;
        runSeconds(2);
        assertThat(a.assessment().lastHandover()).isPresent();
    }

    @Test
    void gapInProbeResultsDoesNotShortenDelayForHostThatServed() {
        probesPending = true;
        runSeconds(PROPAGATION_SECONDS);
        a.openPorts = NO_PORTS;
        probesPending = false;

        assertThat(runSeconds(2)).containsExactly(FIT, FIT, FIT);
        assertThat(runSeconds(DOWNGRADE_SECONDS)).containsExactly(OUTDONE, FIT, FIT);
    }

    @Test
    void reportsWhenOnlyTheMasterCanServeTheVip() {
        assertThat(AddressPolicy.servedOnlyHere(a.builder.world())).isEmpty();
        b.openPorts = NO_PORTS;
        runSeconds(DOWNGRADE_SECONDS);
        assertThat(AddressPolicy.servedOnlyHere(a.builder.world())).isEmpty();
        c.openPorts = NO_PORTS;
        runSeconds(DOWNGRADE_SECONDS);
        assertThat(AddressPolicy.servedOnlyHere(a.builder.world())).containsExactly(VIP);
    }

    @Test
    void onlyHostWithContainerIsFitForSharedVipSoonAfterRestart() {
        kind = Kind.SHARED;
        deploy(List.of());
        b.setContainers(standaloneContainer("web"));
        runSeconds(STARTUP_SECONDS);
        b.builder.restartAgent();

        assertThat(runSeconds(PROPAGATION_SECONDS)).containsExactly(OUTDONE, FIT, OUTDONE);
    }

    @Test
    void handsOverBeforeUpdateStopsUnlabeledTask() {
        List<SwarmService> web =
                List.of(inHostMode("web", ServiceBuilder.GLOBAL, 80).updating().build());
        SwarmTask replacement = new TaskBuilder("new", "web")
                .nodeId("m1")
                .state(TaskState.READY)
                .build();
        deploy(
                web,
                webTaskOn("m1").desired(TaskState.SHUTDOWN).build(),
                replacement,
                webTaskOn("m3").build());
        assertThat(runSeconds(1)).containsExactly(OUTDONE, FIT, FIT);
        moveVipTo(b);
        runSeconds(WARNING_SECONDS);
        assertThat(a.findings()).isEmpty();

        // The worker learns from the manager that its task is next. The manager becomes FIT without the recovery delay,
        // because it is now better than the MASTER.
        deploy(
                web,
                webTaskOn("m2").desired(TaskState.SHUTDOWN).build(),
                webTaskOn("m3").build());
        assertThat(runSeconds(1)).containsExactly(FIT, OUTDONE, FIT);
        assertThat(b.assessment().lastHandover()).isPresent();
    }

    @Test
    void keepsVipWhileOnlyReplicaIsUpdated() {
        runOnlyProxyOnB();
        moveVipTo(b);
        runSeconds(STARTUP_SECONDS);
        deploy(
                List.of(inHostMode("web", 1, 80, 443).updating().build()),
                webTaskOn("m2").desired(TaskState.SHUTDOWN).build());

        runSeconds(STEADY_STATE_SECONDS);

        assertThat(b.assessment().lastHandover()).isEmpty();
    }

    @Test
    void downgradesWorkerIsolatedFromOverlayOnceRecoveringManagerServes() {
        moveVipTo(b);
        a.openPorts = NO_PORTS;
        // Host a forces a new cluster, which leaves b alone in its gossip cluster. While a's ports are closed, b
        // stays fit.
        a.builder.recordAction(ForceFixtures.forceOnHost1(Set.of(), List.of()), Result.SUCCESS);
        b.builder.withDocker(new SnapshotBuilder(SwarmState.WORKER)
                .nodeId("m2")
                .nodeAddress("10.0.0.2")
                .managers(a.builder.world().managers())
                .build());
        b.builder.stub(new Query.ListGossipPeers(), new ApiReply.Ok<>(Set.of("10.0.0.2")));
        assertThat(runSeconds(10)).containsExactly(OUTDONE, FIT, FIT);

        // Once a serves, b is downgraded.
        a.openPorts = ALL_PORTS;
        runSeconds(PROPAGATION_SECONDS);
        assertThat(b.fitness()).isEqualTo(OUTDONE);
        assertThat(c.fitness()).isEqualTo(FIT);

        // Host b recovers when its gossip includes a again.
        b.builder.stub(new Query.ListGossipPeers(), new ApiReply.Ok<>(Set.of("10.0.0.1", "10.0.0.2")));
        runSeconds(2);
        assertThat(b.fitness()).isEqualTo(FIT);
        assertThat(c.fitness()).isEqualTo(FIT);
    }

    @Test
    void ignoresFailedProbesOfSinglePeer() {
        b.probesFail = true;
        assertThat(runSeconds(STEADY_STATE_SECONDS)).containsExactly(FIT, FIT, FIT);
    }

    @Test
    void ignoresHostsThatCannotTakeOverVip() {
        a.openPorts = NO_PORTS;
        b.role = ElectionRole.OUT;
        c.role = ElectionRole.LAST_RESORT;
        runSeconds(STEADY_STATE_SECONDS);
        assertThat(a.fitness()).isEqualTo(FIT);
    }

    @Test
    void handsOverOnPortFailureEvenWithoutQuorum() {
        a.builder.withDocker(SwarmState.NO_LEADER);
        a.openPorts = NO_PORTS;
        runSeconds(DOWNGRADE_SECONDS);
        assertThat(a.fitness()).isEqualTo(OUTDONE);
        assertThat(a.assessment().lastHandover()).isPresent();
    }

    @Test
    void keepsHostDowngradedWhileItsTaskKeepsCrashing() {
        moveVipTo(b);
        int secondsShortOfRecovery = 5;
        for (int crash = 0; crash < 3; crash++) {
            a.openPorts = NO_PORTS;
            runSeconds(WARNING_SECONDS);
            a.openPorts = ALL_PORTS;
            runSeconds(RECOVERY_SECONDS - secondsShortOfRecovery);
            assertThat(a.fitness()).isEqualTo(OUTDONE);
        }
        // The task now stays up.
        runSeconds(secondsShortOfRecovery + PROPAGATION_SECONDS);
        assertThat(a.fitness()).isEqualTo(FIT);
    }

    @Test
    void skipsRecoveryDelayIfMasterDoesNotAnswer() {
        moveVipTo(b);
        a.openPorts = NO_PORTS;
        runSeconds(WARNING_SECONDS);
        a.openPorts = ALL_PORTS;
        b.openPorts = NO_PORTS;
        runSeconds(PROPAGATION_SECONDS);
        assertThat(a.fitness()).isEqualTo(FIT);
    }

    @Test
    void becomesFitAfterBootOnlyWhenPortsAnswer() {
        c.openPorts = NO_PORTS;
        runSeconds(2);
        c.builder.restartAgent();
        for (int i = 0; i < STEADY_STATE_SECONDS; i++) {
            runSeconds(1);
            assertThat(c.fitness()).isNotIn(FIT, UNFIT);
        }
        c.openPorts = ALL_PORTS;
        runSeconds(2);
        assertThat(c.fitness()).isEqualTo(FIT);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # kind of address, container on a, fitness of a
            SERVICE,           READY,          FIT
            SERVICE,           DOWN,           UNFIT
            SERVICE,           STARTING,       OUTDONE
            SERVICE,           UNHEALTHY,      OUTDONE
            SERVICE,           STOPPING,       OUTDONE
            SHARED,            DOWN,           OUTDONE
            SHARED,            UNHEALTHY,      OUTDONE
            """)
    void appliesContainerStateImmediately(Kind addressKind, State state, Fitness expected) {
        claimVipOnAllHosts(addressKind);
        a.setContainers(webContainer(/* taskId= */ "a", state));
        assertThat(runSeconds(1)).containsExactly(expected, FIT, FIT);
        assertThat(a.assessment().lastHandover().isPresent()).isEqualTo(expected == OUTDONE);
    }

    @ParameterizedTest
    @CsvSource({"SERVICE, UNFIT", "SHARED, FIT"})
    void keepsOnlySharedVipWhenNoContainerRuns(Kind addressKind, Fitness expected) {
        claimVipOnAllHosts(addressKind);
        nodes.forEach(Node::removeContainers);
        assertThat(runSeconds(PROPAGATION_SECONDS)).containsOnly(expected);
        assertThat(b.findings()).containsExactly(FindingCode.VIP_NOT_SERVED);
    }

    @Test
    void keepsHostAsLastResortIfDockerOrPortIsUnreachable() {
        claimVipOnAllHosts(Kind.SERVICE);
        a.openPorts = NO_PORTS;
        b.builder.stub(new Query.ListClaimants(), new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, ""));
        assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, OUTDONE, FIT);
        assertThat(a.assessment().lastHandover()).isPresent();
        assertThat(a.findings()).containsExactly(FindingCode.PORTS_UNREACHABLE);
    }

    @Test
    void handsOverWhenRequestBlocksDuringDockerRestart() {
        claimVipOnAllHosts(Kind.SERVICE);
        // Docker's event stream ends after the last poll, and no response follows within the timeout of 1.5 s.
        a.builder.advanceClock(Duration.ofMillis(1));
        a.builder
                .apply(new Observation.DockerEvent(
                        Query.EventType.DAEMON, a.builder.world().now()))
                .advanceClock(Duration.ofSeconds(2));
        assertThat(AddressPolicy.evaluate(a.builder.world())
                        .assessments()
                        .get(VIP)
                        .lastHandover())
                .isPresent();
    }

    @Test
    void handsOverBeforeWorkerTaskReceivesStopSignal() {
        claimVipOnAllHosts(Kind.SERVICE);
        moveVipTo(b);
        SwarmTask stopping = new TaskBuilder(/* id= */ "b", "web")
                .nodeId("m2")
                .slot(0)
                .desired(TaskState.SHUTDOWN)
                .build();
        deployWeb(ServiceBuilder.GLOBAL, /* ingress= */ false, Map.of(SwarmService.CLAIM_KEY, VIP), stopping);
        assertThat(runSeconds(1)).containsExactly(FIT, OUTDONE, FIT);
        assertThat(b.assessment().lastHandover()).isPresent();
        List<String> holders = List.of("b");
        List<String> readyHosts = List.of("a", "c");
        assertThat(ServiceAddress.listAll(c.builder.world()))
                .containsExactly(new ServiceAddress(VIP, Optional.of("web"), holders, readyHosts));
    }

    @Test
    void countsContainersOfAllServicesWithTheLabel() {
        kind = Kind.SERVICE;
        a.setContainers(container("dns1", Optional.of("a"), State.READY, PORT_80));
        b.setContainers(container("dns2", Optional.of("b"), State.READY, PORT_80));
        c.setContainers(onHostNetwork("dns3", "c", VIP, /* labelFromImage= */ false));
        assertThat(runSeconds(STARTUP_SECONDS)).containsOnly(FIT);
        assertThat(a.findings()).isEmpty();

        a.removeContainers();
        assertThat(runSeconds(1)).containsExactly(UNFIT, FIT, FIT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void warnsIfServicesWithSameVipPublishDifferentPorts(boolean tcp) {
        claimVipOnAllHosts(Kind.SERVICE);
        var port53 = new Claimant.Binding(InetAddress.ofLiteral("0.0.0.0"), 53, tcp);
        c.setContainers(container("dns", Optional.empty(), State.READY, List.of(port53)));

        assertThat(runSeconds(STARTUP_SECONDS)).containsOnly(FIT);
        assertThat(AddressFindings.of(a.builder.world()))
                .extracting(Finding::key, Finding::text, Finding::remedy)
                .containsExactly(
                        tuple(
                                "vip-claimed-twice/" + VIP,
                                "dns and web claim VIP 10.0.0.70 but publish different ports. Clients can reach only the services that run on the host that owns the VIP.",
                                List.of(
                                        "Publish the same ports on all of these services, or give each one its own VIP in its holdfast.address label.")));
    }

    @Test
    void countsStandaloneContainersOfAnyName() {
        kind = Kind.SERVICE;
        a.setContainers(standaloneContainer("pihole1"));
        b.setContainers(standaloneContainer("pihole2"));
        assertThat(runSeconds(PROPAGATION_SECONDS)).containsExactly(FIT, FIT, UNFIT);
    }

    @ParameterizedTest
    @CsvSource({
        // label (on the service, or on its containers), value, ingress, finding
        "holdfast.address, 10.0.0.70, false, VIP_LABEL_MISPLACED",
        "container:holdfast.address, 10.0.0.70, true, VIP_PORT_NOT_PUBLISHED",
        "container:holdfast.address, 10.0.0.1, false, VIP_NOT_ALLOWED",
        "container:holdfast.address, 10.0.0.70/24, false, VIP_NOT_ALLOWED"
    })
    void reportsMisconfiguredLabelWithoutMovingVip(String key, String value, boolean ingress, FindingCode expected) {
        claimVipOnAllHosts(Kind.SERVICE);
        deployWeb(/* replicas= */ 1, ingress, Map.of(key, value));
        assertThat(runSeconds(WARNING_SECONDS + PROPAGATION_SECONDS)).containsExactly(FIT, FIT, FIT);
        assertThat(a.findings()).containsExactly(expected);
    }

    @Test
    void ignoresClaimOnVipThatIsNotAllowed() {
        b.setContainers(webContainer(/* taskId= */ "b", State.READY));
        assertThat(runSeconds(WARNING_SECONDS + PROPAGATION_SECONDS)).containsExactly(FIT, FIT, FIT);
        assertThat(b.findings()).containsExactly(FindingCode.VIP_NOT_ALLOWED);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        # Columns: kind of address, container on a, whether a's port answers, container on b, fitness of a and b.
        # Both containers were recreated.
        SERVICE | DOWN      | true  | STARTING  | UNFIT   | FIT
        SERVICE | STOPPING  | true  | STARTING  | OUTDONE | FIT
        SERVICE | STARTING  | true  | STARTING  | FIT     | FIT
        SHARED  | DOWN      | true  | STARTING  | OUTDONE | FIT
        # The health check is broken on all hosts.
        SERVICE | UNHEALTHY | true  | UNHEALTHY | FIT     | FIT
        SERVICE | UNHEALTHY | true  | DOWN      | FIT     | UNFIT
        SERVICE | UNHEALTHY | true  | STARTING  | OUTDONE | FIT
        # A port that answers outweighs Docker's last health check.
        SERVICE | UNHEALTHY | false | UNHEALTHY | OUTDONE | FIT
        SERVICE | READY     | false | STARTING  | OUTDONE | FIT
        """)
    void fallsBackToBestRunningContainer(
            Kind addressKind, State atA, boolean portOpenAtA, State atB, Fitness expectedA, Fitness expectedB) {
        claimVipOnAllHosts(addressKind);
        a.setContainers(webContainer(/* taskId= */ "a", atA));
        a.openPorts = portOpenAtA ? Set.of(80) : NO_PORTS;
        b.setContainers(webContainer(/* taskId= */ "b", atB));
        c.removeContainers();
        assertThat(runSeconds(DOWNGRADE_SECONDS)).startsWith(expectedA, expectedB);
        assertThat(runSeconds(STEADY_STATE_SECONDS)).startsWith(expectedA, expectedB);
    }

    @Test
    void reportsHealthCheckFailingOnAllHostsButNotPendingCheck() {
        claimVipOnAllHosts(Kind.SERVICE);
        nodes.forEach(node -> node.setContainers(webContainer(node.name, State.STARTING)));
        runSeconds(30);
        assertThat(a.findings()).isEmpty();
        nodes.forEach(node -> node.setContainers(webContainer(node.name, State.UNHEALTHY)));
        runSeconds(2);
        assertThat(AddressFindings.of(a.builder.world()))
                .singleElement()
                .extracting(Finding::text)
                .asString()
                .contains("health check of web");
    }

    @Test
    void keepsVipBrieflyWhileLastContainerIsReplaced() {
        claimVipOnAllHosts(Kind.SERVICE);
        nodes.forEach(Node::removeContainers);
        b.role = ElectionRole.OUT;
        c.role = ElectionRole.OUT;
        assertThat(runSeconds(REPLACEMENT_SECONDS - 1)).containsExactly(OUTDONE, UNFIT, UNFIT);
        assertThat(runSeconds(1 + PROPAGATION_SECONDS)).containsExactly(UNFIT, UNFIT, UNFIT);
    }

    static Stream<Arguments> portBindings() {
        String hostAddress = "10.0.0.61";
        return Stream.of(
                // No port is reachable at the VIP.
                Arguments.of(List.of(binding(hostAddress, 80)), UNFIT),
                Arguments.of(List.of(binding("127.0.0.1", 80)), UNFIT),
                Arguments.of(List.of(binding("::", 80)), UNFIT),
                Arguments.of(List.of(), UNFIT),
                // Port 80 is reachable, but the main port (the lowest that is not on loopback) is not.
                Arguments.of(List.of(binding(hostAddress, 53), binding("0.0.0.0", 80)), OUTDONE),
                // An explicit binding to the VIP always suffices.
                Arguments.of(List.of(binding(VIP, 80)), FIT),
                Arguments.of(List.of(binding(hostAddress, 22), binding(VIP, 80)), FIT),
                // The main port is on the wildcard address.
                Arguments.of(List.of(binding("127.0.0.1", 22), binding("0.0.0.0", 80)), FIT),
                Arguments.of(List.of(binding("0.0.0.0", 80), binding(hostAddress, 9100)), FIT));
    }

    @ParameterizedTest
    @MethodSource("portBindings")
    void requiresMainPortToBePublishedOnVip(List<Claimant.Binding> published, Fitness expected) {
        claimVipOnAllHosts(Kind.SERVICE);
        a.setContainers(container("web", Optional.of("a"), State.READY, published));
        assertThat(runSeconds(30)).containsExactly(expected, FIT, FIT);
        boolean ready = expected == FIT;
        assertThat(ServiceAddress.listAll(b.builder.world()).getFirst().ready().contains("a"))
                .isEqualTo(ready);
        assertThat(a.findings()).isEqualTo(ready ? List.of() : List.of(FindingCode.VIP_PORT_NOT_PUBLISHED));
    }

    @Test
    void ignoresLabelInheritedFromImage() {
        claimVipOnAllHosts(Kind.SERVICE);
        a.setContainers(onHostNetwork("web", "a", VIP + ",10.0.0.1", /* labelFromImage= */ true));
        assertThat(runSeconds(1)).containsExactly(UNFIT, FIT, FIT);
        assertThat(a.findings()).containsExactly(FindingCode.VIP_LABEL_MISPLACED);
    }

    /** Tests a proxy without a label on the worker {@code b}, in a Swarm whose services publish no web port. */
    @Nested
    class WithStandaloneProxy {
        private final Claimant running = proxy(State.READY, /* essential= */ true, PORT_80);
        private final Claimant crashed = proxy(State.DOWN, /* essential= */ true, List.of());

        private static Claimant proxy(State state, boolean essential, List<Claimant.Binding> bindings) {
            return new Claimant(
                    "traefik",
                    "traefik",
                    Optional.empty(),
                    Optional.empty(),
                    /* inherited= */ false,
                    essential,
                    state,
                    /* isolated= */ true,
                    bindings);
        }

        private void run(Node node, Claimant container) {
            node.setContainers(container);
            node.openPorts = container.bindings().isEmpty() ? NO_PORTS : Set.of(80);
        }

        private void remove(Node node) {
            node.removeContainers();
            node.openPorts = NO_PORTS;
        }

        private List<FindingCode> allFindings() {
            return nodes.stream().flatMap(node -> node.findings().stream()).toList();
        }

        @BeforeEach
        void removeWebService() {
            deploy(List.of());
            nodes.forEach(this::remove);
            runSeconds(STEADY_STATE_SECONDS);
        }

        @ParameterizedTest
        @ValueSource(booleans = {true, false})
        void followsProxyWithOrWithoutLeader(boolean hasLeader) {
            if (!hasLeader) {
                a.builder.withDocker(SwarmState.NO_LEADER);
            }
            run(b, running);

            assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, FIT, OUTDONE);
            assertThat(a.assessment().lastHandover()).isPresent();
            assertThat(allFindings()).isEmpty();
        }

        @ParameterizedTest
        @CsvSource({
            // address, port, TCP, essential
            "127.0.0.1, 80, true, true",
            "10.0.0.62, 80, true, true",
            "10.0.0.70, 80, true, true",
            "::, 80, true, true",
            "0.0.0.0, 443, false, true",
            "0.0.0.0, 8080, true, true",
            "0.0.0.0, 80, true, false"
        })
        void neitherFollowsNorReportsOtherContainers(String address, int port, boolean tcp, boolean essential) {
            run(
                    b,
                    proxy(
                            State.READY,
                            essential,
                            List.of(new Claimant.Binding(InetAddress.ofLiteral(address), port, tcp))));
            assertThat(runSeconds(WARNING_SECONDS)).containsOnly(FIT);

            run(b, crashed);
            runSeconds(PROPAGATION_SECONDS);
            assertThat(allFindings()).isEmpty();
        }

        @ParameterizedTest
        @CsvSource({"10.0.0.61, true", "0.0.0.0, false"})
        void doesNotMistakeAnotherContainerForTheProxy(String address, boolean essential) {
            run(a, proxy(State.READY, essential, List.of(binding(address, 80))));
            run(b, running);

            assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, FIT, OUTDONE);
        }

        @Test
        void prefersServiceThatPublishesAWebPort() {
            deploy(List.of(inHostMode("web", 1, 443).build()));
            c.openPorts = Set.of(443);
            run(b, running);
            assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, OUTDONE, FIT);

            run(b, crashed);
            runSeconds(PROPAGATION_SECONDS);
            assertThat(allFindings()).isEmpty();
        }

        @Test
        void ignoresOtherPortsUntilProxyHasBeenGoneForAMinute() {
            deploy(List.of(inHostMode("dns", ServiceBuilder.GLOBAL, 53).build()));
            c.openPorts = Set.of(53);
            run(b, running);
            runSeconds(WARNING_SECONDS);
            moveVipTo(b);
            assertThat(runSeconds(STEADY_STATE_SECONDS)).containsExactly(OUTDONE, FIT, OUTDONE);

            remove(b);
            for (int second = 0; second < STEADY_STATE_SECONDS - PROPAGATION_SECONDS; second++) {
                assertThat(runSeconds(1).get(1)).isEqualTo(FIT);
                assertThat(allFindings()).isEmpty();
            }
            assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, OUTDONE, FIT);
        }

        @Test
        void reportsProxyOnlyOnceItHasStoppedOnEveryHost() {
            run(a, running);
            run(b, running);
            assertThat(runSeconds(WARNING_SECONDS)).containsExactly(FIT, FIT, OUTDONE);

            run(a, crashed);
            assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, FIT, OUTDONE);
            assertThat(allFindings()).isEmpty();

            run(b, crashed);
            runSeconds(10 * STEADY_STATE_SECONDS);
            assertThat(allFindings()).containsExactly(FindingCode.PROXY_STOPPED, FindingCode.PROXY_STOPPED);
            assertThat(AddressFindings.of(b.builder.world()).getFirst().text())
                    .isEqualTo("The proxy container traefik has stopped on b. It published port 80 or 443, and no other"
                            + " container or service does, so clients cannot reach your sites at the VIP.");

            run(a, running);
            runSeconds(PROPAGATION_SECONDS);
            assertThat(allFindings()).isEmpty();
        }

        @ParameterizedTest
        @CsvSource({"READY, true", "STOPPING, false"})
        void remembersAcrossARebootWhetherSomeoneStoppedTheProxy(State lastState, boolean reported) {
            run(b, running);
            runSeconds(PROPAGATION_SECONDS);
            run(b, proxy(lastState, /* essential= */ true, PORT_80));
            runSeconds(PROPAGATION_SECONDS);

            b.builder.restartAgent();
            b.builder.stub(new Query.ListClaimants(), new ApiReply.NotSent<>());
            runSeconds(PROPAGATION_SECONDS);
            run(b, crashed);
            runSeconds(2 * STEADY_STATE_SECONDS);

            assertThat(allFindings()).isEqualTo(reported ? List.of(FindingCode.PROXY_STOPPED) : List.of());
        }

        @Test
        void ignoresProxyIfNoVipTracksTheSwarm() {
            kind = Kind.SERVICE;
            run(b, running);
            runSeconds(WARNING_SECONDS);
            assertThat(a.builder.world().addressTracking().comparedPorts()).isEmpty();

            run(b, crashed);
            runSeconds(PROPAGATION_SECONDS);
            assertThat(allFindings()).doesNotContain(FindingCode.PROXY_STOPPED);
        }
    }

    /** Tests the ratings and the findings about services, which follow from the same measurements. */
    @Nested
    class WithRoutingMesh {
        private static final int DOWN_SECONDS = 23;
        private static final int OVERLAY_SECONDS = 4;

        @BeforeEach
        void deployWithIngressPort() {
            startTask();
            runSeconds(STEADY_STATE_SECONDS);
            assertThat(findings()).isEmpty();
        }

        private void startTask() {
            deploy(
                    List.of(new ServiceBuilder("web")
                            .replicas(1)
                            .ports(List.of(new PublishedPort("tcp", 80, true)))
                            .build()),
                    webTaskOn("m2").updatedAt(a.builder.world().now().wall()).build());
        }

        private List<String> findings() {
            return RootCauses.group(ServiceFindings.of(a.builder.world(), "a")).stream()
                    .map(finding -> finding.severity().label() + ": " + finding.text()
                            + finding.remedy().stream()
                                    .limit(1)
                                    .map(line -> " | " + line)
                                    .collect(Collectors.joining()))
                    .toList();
        }

        private List<FindingCode> codes() {
            return ServiceFindings.of(a.builder.world(), "a").stream()
                    .map(Finding::code)
                    .toList();
        }

        @Test
        void downgradesHostWhoseFirewallRulesAreMissing() {
            a.firewallRulesMissing = true;

            assertThat(runSeconds(3)).containsExactly(OUTDONE, FIT, FIT);
            assertThat(a.assessment().explanation()).isEqualTo("Docker's firewall rules are missing for port 80");
            assertThat(findings())
                    .containsExactly("error: Docker's firewall rules are missing on host1."
                            + " Port 80 of web on host1 accepts connections, but forwards none."
                            + " | sudo holdfast doctor   # on host1; continue only if Docker would start again");
        }

        @Test
        void reportsPortThatStopsAnsweringWhileAnotherStillAnswers() {
            deploy(
                    List.of(inHostMode("web", 1, 80, 443).build()),
                    webTaskOn("m2").build());
            runSeconds(STEADY_STATE_SECONDS);
            b.openPorts = Set.of(443);

            runSeconds(STEADY_STATE_SECONDS);
            assertThat(codes()).contains(FindingCode.SERVICE_UNREACHABLE).doesNotContain(FindingCode.PORT_UNUSED);
        }

        @Test
        void reportsUnusedTcpPortOfUdpServiceOnlyAsNote() {
            nodes.forEach(node -> node.openPorts = NO_PORTS);
            List<PublishedPort> ports =
                    List.of(new PublishedPort("tcp", 443, true), new PublishedPort("udp", 443, true));
            deploy(
                    List.of(new ServiceBuilder("web").ports(ports).build()),
                    webTaskOn("m2").build());

            runSeconds(3 * STEADY_STATE_SECONDS);
            assertThat(codes()).containsExactly(FindingCode.PORT_UNUSED);
        }

        @ParameterizedTest
        @CsvSource({"m1, 1", "m3, 2"})
        void missingFirewallRulesExplainOnlyFailuresOnSameHost(String node, int causes) {
            SwarmService web = new ServiceBuilder("web")
                    .ports(List.of(new PublishedPort("tcp", 80, true)))
                    .build();
            deploy(
                    List.of(web, inHostMode("api", 1, 443).build()),
                    webTaskOn("m2").build(),
                    new TaskBuilder("api", "api").nodeId(node).build());
            nodes.forEach(each -> each.openPorts = Set.of(80));
            a.firewallRulesMissing = true;

            runSeconds(3 * STEADY_STATE_SECONDS);
            assertThat(codes()).contains(FindingCode.SERVICE_UNREACHABLE);
            assertThat(findings()).filteredOn(text -> text.startsWith("error")).hasSize(causes);
        }

        @Test
        void doesNotFailOverIfAllHostsLackFirewallRules() {
            nodes.forEach(node -> node.firewallRulesMissing = true);

            for (int i = 0; i < STEADY_STATE_SECONDS; i++) {
                assertThat(runSeconds(1)).containsOnly(FIT);
            }
            assertThat(codes()).hasSize(3).containsOnly(FindingCode.DOCKER_RULES_MISSING);
        }

        @Test
        void reportsBrokenForwardingOnAllHostsWithoutFailingOver() {
            nodes.forEach(node -> {
                node.openPorts = NO_PORTS;
                node.whenClosed = PortOutcome.SILENT;
            });

            runSeconds(PROPAGATION_SECONDS);
            assertThat(codes()).containsExactly(FindingCode.SERVICE_STARTING);
            assertThat(runSeconds(DOWN_SECONDS)).containsOnly(FIT);
            assertThat(findings())
                    .containsExactly(
                            "error: Connections to web fail on every host."
                                    + " Port 80 of web on host1 does not answer. Port 80 of web on host2 does not answer."
                                    + " Port 80 of web on host3 does not answer. | sudo sysctl net.ipv4.ip_forward   # on each affected host; must be 1");

            nodes.forEach(node -> node.openPorts = ALL_PORTS);
            runSeconds(PROPAGATION_SECONDS);
            assertThat(findings()).isEmpty();
        }

        @Test
        void givesNewTaskTwoMinutesToListen() {
            nodes.forEach(node -> node.openPorts = NO_PORTS);
            startTask();

            runSeconds(119);
            assertThat(codes()).containsExactly(FindingCode.SERVICE_STARTING);
            runSeconds(1);
            assertThat(codes()).containsExactly(FindingCode.SERVICE_UNREACHABLE);
        }

        @Test
        void givesNoStartupGraceToTaskThatHasAlreadyListened() {
            nodes.forEach(node -> node.openPorts = NO_PORTS);

            runSeconds(DOWN_SECONDS);

            assertThat(codes()).containsExactly(FindingCode.SERVICE_UNREACHABLE);
        }

        @Test
        void reportsUnusedPortAsNoteWhileAnotherPortAnswers() {
            nodes.forEach(node -> node.openPorts = Set.of(80));
            deployWeb(
                    /* replicas= */ 1,
                    /* ingress= */ true,
                    Map.of(),
                    webTaskOn("m2").build());

            assertThat(runSeconds(STEADY_STATE_SECONDS)).containsOnly(FIT);
            assertThat(findings())
                    .containsExactly(
                            "note: web publishes a port on which it does not listen. Port 443 refuses connections, while another port answers."
                                    + " | If the port is not needed, remove it from the stack file and redeploy.");

            nodes.forEach(node -> node.openPorts = NO_PORTS);
            runSeconds(DOWN_SECONDS);
            assertThat(codes()).containsExactly(FindingCode.SERVICE_UNREACHABLE);
        }

        @Test
        void ignoresPortOfServiceThatIsScaledToZero() {
            nodes.forEach(node -> node.openPorts = NO_PORTS);
            deployWeb(/* replicas= */ 0, /* ingress= */ true, Map.of());

            assertThat(runSeconds(STEADY_STATE_SECONDS)).containsOnly(FIT);
            assertThat(findings()).isEmpty();
        }

        @ParameterizedTest
        @CsvSource({"2, true", "4, true", "10, false", "19, false"})
        void downgradesHostThatFailsManyConnectionsForAMinute(int failsOneIn, boolean isFault) {
            for (int second = 0; second < 70; second++) {
                a.whenOpen = second % failsOneIn == 0 ? PortOutcome.LOSSY : PortOutcome.OPEN;
                runSeconds(1);
                assertThat(second >= 60 || a.fitness() == FIT).isTrue();
            }

            assertThat(a.fitness()).isEqualTo(isFault ? OUTDONE : FIT);
            assertThat(findings())
                    .isEqualTo(
                            isFault
                                    ? List.of(
                                            "error: Connections to web fail on host1. Port 80 of web on host1 fails many connections."
                                                    + " | sudo docker ps --all --filter name=web")
                                    : List.of());
        }

        @Test
        void blamesOnlyTheHostWhoseLinkLosesPackets() {
            a.lossyLink = true;
            a.whenOpen = PortOutcome.LOSSY;

            assertThat(runSeconds(70)).containsExactly(OUTDONE, FIT, FIT);
            assertThat(findings())
                    .containsExactly(
                            "error: Connections to web fail on host1. Port 80 of web on host1 fails many connections."
                                    + " | sudo docker ps --all --filter name=web");
        }

        @Test
        void reportsUnreachableServiceWhoseTasksKeepRestarting() {
            nodes.forEach(node -> node.openPorts = NO_PORTS);

            for (int minute = 0; minute < 5; minute++) {
                startTask();
                runSeconds(61);
            }

            assertThat(codes()).containsExactly(FindingCode.SERVICE_UNREACHABLE);
        }

        @Test
        void doesNotFailOverIfAllHostsFailManyConnections() {
            a.whenOpen = PortOutcome.LOSSY;
            runSeconds(10);
            nodes.forEach(node -> node.whenOpen = PortOutcome.LOSSY);

            for (int i = 0; i < 2 * STEADY_STATE_SECONDS; i++) {
                assertThat(runSeconds(1)).containsOnly(FIT);
            }
            assertThat(codes()).containsExactly(FindingCode.SERVICE_UNREACHABLE);
        }

        @Test
        void downgradesHostThatLosesOverlayPackets() {
            a.overlay = OverlayOutcome.LOST;

            assertThat(runSeconds(OVERLAY_SECONDS)).containsExactly(OUTDONE, FIT, FIT);
            assertThat(findings())
                    .containsExactly(
                            "error: Overlay packets to or from host1 are being dropped."
                                    + " Overlay packets between a and b are lost. Overlay packets between a and c are lost. They use UDP port 4789."
                                    + " | sudo holdfast doctor   # on host1; prints the firewall command that allows the traffic");

            a.overlay = OverlayOutcome.UNTESTED;
            assertThat(runSeconds(OVERLAY_SECONDS))
                    .as("a missed test does not clear the fault")
                    .containsExactly(OUTDONE, FIT, FIT);

            a.overlay = OverlayOutcome.ARRIVES;
            assertThat(runSeconds(OVERLAY_SECONDS)).containsOnly(FIT);
            assertThat(findings()).isEmpty();
        }

        @Test
        void keepsVipIfAnotherHostLosesOverlayPackets() {
            c.overlay = OverlayOutcome.LOST;

            for (int i = 0; i < OVERLAY_SECONDS; i++) {
                assertThat(runSeconds(1)).startsWith(FIT, FIT);
            }
            assertThat(c.fitness()).isEqualTo(OUTDONE);
        }

        @Test
        void doesNotFailOverIfOverlayFailsBetweenAllHosts() {
            b.overlay = OverlayOutcome.LOST;
            a.overlay = OverlayOutcome.LOST;

            for (int i = 0; i < OVERLAY_SECONDS; i++) {
                assertThat(runSeconds(1)).containsOnly(FIT);
            }
            assertThat(codes()).containsOnly(FindingCode.OVERLAY_PACKETS_LOST);
        }

        @Test
        void keepsVipOnOnlyServingHostEvenIfItLosesOverlayPackets() {
            a.overlay = OverlayOutcome.LOST;
            b.openPorts = NO_PORTS;
            c.openPorts = NO_PORTS;

            assertThat(runSeconds(STEADY_STATE_SECONDS)).containsExactly(FIT, OUTDONE, OUTDONE);
            assertThat(a.assessment().lastHandover()).isEmpty();
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void reportsLostLargePacketsUnlessNetworkHasCustomMtu(boolean ownMtu) {
            networks = List.of(
                    new OverlayNetwork("ingress", /* ingress= */ true, List.of(), ownMtu, /* encrypted= */ false));
            a.overlay = OverlayOutcome.LARGE_LOST;

            assertThat(runSeconds(OVERLAY_SECONDS)).containsOnly(FIT);
            assertThat(codes()).isEqualTo(ownMtu ? List.of() : List.of(FindingCode.OVERLAY_PACKETS_LOST));
        }

        @Test
        void ignoresOverlayThatNoServiceUses() {
            deploy(List.of());
            runSeconds(PROPAGATION_SECONDS);
            a.overlay = OverlayOutcome.LOST;

            assertThat(runSeconds(STEADY_STATE_SECONDS)).containsOnly(FIT);
            assertThat(findings()).isEmpty();
        }

        @Test
        void reportsOverlappingSubnetAsCauseOfUnreachablePorts() {
            networks = List.of(new OverlayNetwork(
                    "ingress",
                    true,
                    List.of(Subnet.parse("10.0.0.0/24").orElseThrow()),
                    false,
                    /* encrypted= */ false));
            a.builder.stub(
                    new Query.ListLocalSubnets(),
                    List.of(Subnet.parse("10.0.0.61/24").orElseThrow()));
            nodes.forEach(node -> node.openPorts = NO_PORTS);
            // The overlap misroutes the replies, so the ports are silent.
            nodes.forEach(node -> node.whenClosed = PortOutcome.SILENT);

            runSeconds(STEADY_STATE_SECONDS);

            assertThat(findings())
                    .containsExactly("error: Docker network ingress (10.0.0.0/24) overlaps with the hosts' own network."
                            + " Clients in that address range cannot use ports that are published through the ingress routing mesh."
                            + " | sudo docker service update --publish-rm 80/tcp web");
        }
    }
}
