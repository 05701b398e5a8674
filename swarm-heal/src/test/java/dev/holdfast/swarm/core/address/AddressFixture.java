package dev.holdfast.swarm.core.address;

import static dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness.FIT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.Claimant.State;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmService.PublishedPort;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AddressReport.ElectionRole;
import dev.holdfast.swarm.core.peer.AddressReport.Kind;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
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

/**
 * A cluster with the manager {@code a} and the workers {@code b} and {@code c}, which exchange reports and probe
 * each other's ports every second. Initially, {@code a} owns the VIP, and a global service answers on ports 80 and 443
 * of every host.
 *
 * <p>The VIP starts as {@code CONFIGURED}, which containers cannot claim. A {@code SERVICE} VIP exists only for
 * containers, and a {@code SHARED} VIP is both. No VRRP runs: the VIP moves only if a test moves it.
 */
// A node only keeps a reference to the fixture for its sensors, which run later.
@SuppressWarnings("this-escape")
public abstract class AddressFixture {
    /** The time until a closed port causes a finding: it is probed, reported, and tolerated for 9 s. */
    protected static final int WARNING_SECONDS = 12;

    /** Enough rounds for a change to reach all hosts. */
    protected static final int PROPAGATION_SECONDS = 3;

    /** Enough rounds for all hosts to learn the ports, probe them, and report the results. */
    protected static final int STARTUP_SECONDS = 5;

    /** Longer than all delays, so that a rating is final. */
    protected static final int STEADY_STATE_SECONDS = 60;

    protected static final String VIP = "10.0.0.70";
    protected static final Set<Integer> ALL_PORTS = Set.of(80, 443);
    protected static final Set<Integer> NO_PORTS = Set.of();
    protected static final List<Claimant.Binding> PORT_80 = List.of(binding("0.0.0.0", 80));

    protected final Node a = new Node("a", 1, ElectionRole.HOLDER);
    protected final Node b = new Node("b", 2, ElectionRole.STANDBY);
    protected final Node c = new Node("c", 3, ElectionRole.STANDBY);
    protected final List<Node> nodes = new ArrayList<>(List.of(a, b, c));
    protected Kind kind = Kind.CONFIGURED;
    protected List<AddressReport.Router> otherRouters = List.of();
    protected final Set<Node> stoppedAgents = new HashSet<>();

    /** Whether no host has probe results, as after a start or a change of the probed ports. */
    protected boolean probesPending;

    protected List<OverlayNetwork> networks = List.of();

    /** One host with its agent's view of the cluster. */
    protected final class Node {
        public final WorldBuilder builder = new WorldBuilder();
        public final String name;
        public ElectionRole role;
        public Set<Integer> openPorts = ALL_PORTS;
        public PortOutcome whenOpen = PortOutcome.OPEN;
        public PortOutcome whenClosed = PortOutcome.REFUSED;
        public OverlayOutcome overlay = OverlayOutcome.ARRIVES;
        public boolean firewallRulesMissing;
        public boolean lossyLink;
        boolean probesFail;

        /** The host's address on the network of the VIP. The Swarm itself runs over a VPN. */
        final String lanAddress;

        public Node(String name, int number, ElectionRole role) {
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

        public void setContainers(Claimant... containers) {
            builder.stub(new Query.ListClaimants(), new ApiReply.Ok<>(List.of(containers)));
        }

        public void removeContainers() {
            setContainers();
        }

        public AddressTracking.Assessment assessment() {
            return builder.world().addressTracking().assessments().get(VIP);
        }

        public Fitness fitness() {
            return assessment().fitness();
        }
    }

    protected Node node(String name) {
        return Map.of("a", a, "b", b, "c", c).get(name);
    }

    /** Runs one round per second on every host, and returns the resulting fitness of a, b and c. */
    protected List<Fitness> runSeconds(int seconds) {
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

    protected void deployWeb(int replicas, boolean ingress, Map<String, String> labels, SwarmTask... tasks) {
        List<PublishedPort> ports =
                List.of(new PublishedPort("tcp", 80, ingress), new PublishedPort("tcp", 443, ingress));
        SwarmService web = new ServiceBuilder("web")
                .replicas(replicas)
                .labels(labels)
                .ports(ports)
                .build();
        deploy(List.of(web), tasks);
    }

    protected void deploy(List<SwarmService> services, SwarmTask... tasks) {
        a.builder.stub(
                new Query.ListServices(),
                new ApiReply.Ok<>(new Workload(services, List.of(tasks), /* includesEndedTasks= */ true)));
    }

    protected static ServiceBuilder inHostMode(String name, int replicas, int... ports) {
        return new ServiceBuilder(name)
                .replicas(replicas)
                .ports(IntStream.of(ports)
                        .mapToObj(port -> new PublishedPort("tcp", port, /* ingress= */ false))
                        .toList());
    }

    protected static TaskBuilder webTaskOn(String nodeId) {
        return new TaskBuilder("on-" + nodeId, "web").nodeId(nodeId);
    }

    protected void runOnlyProxyOnB() {
        deploy(List.of(inHostMode("web", 1, 80, 443).build()), webTaskOn("m2").build());
        a.openPorts = NO_PORTS;
        c.openPorts = NO_PORTS;
    }

    protected static Claimant webContainer(String taskId, State state) {
        return container("web", Optional.of(taskId), state, PORT_80);
    }

    protected static Claimant.Binding binding(String address, int port) {
        return new Claimant.Binding(InetAddress.ofLiteral(address), port, /* tcp= */ true);
    }

    protected static Claimant container(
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

    /** Makes the VIP claimable, and starts a ready container that claims the VIP on every host. */
    protected void claimVipOnAllHosts(Kind addressKind) {
        kind = addressKind;
        deployWeb(ServiceBuilder.GLOBAL, /* ingress= */ false, Map.of(SwarmService.CLAIM_KEY, VIP));
        nodes.forEach(node -> node.setContainers(webContainer(node.name, State.READY)));
        assertThat(runSeconds(STARTUP_SECONDS)).containsExactly(FIT, FIT, FIT);
    }

    protected void moveVipTo(Node master) {
        nodes.forEach(node -> node.role = node.equals(master) ? ElectionRole.HOLDER : ElectionRole.STANDBY);
    }

    @BeforeEach
    protected void startHealthyCluster() {
        a.builder.withLeader(NodeBuilder.leader(1), NodeBuilder.worker(2), NodeBuilder.worker(3));
        deployWeb(
                ServiceBuilder.GLOBAL,
                /* ingress= */ false,
                Map.of(),
                webTaskOn("m1").build());
        assertThat(runSeconds(STARTUP_SECONDS)).containsExactly(FIT, FIT, FIT);
    }
}
