package dev.holdfast.swarm.core.address;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.Claimant.State;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmService.PublishedPort;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.finding.AddressFindings;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.gate.OwnReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.peer.Serving.Kind;
import dev.holdfast.swarm.core.peer.Serving.Part;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Following;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The manager a and the workers b and c, which hear each other. At first a holds the address. */
class AddressPolicyTest {
    private List<String> constraints = List.of();

    private static final String VIP = "10.0.0.70";

    private final Node a = new Node("a", 1);
    private final Node b = new Node("b", 2);
    private final Node c = new Node("c", 3);
    private final List<Node> nodes = new ArrayList<>(List.of(a, b, c));
    private Kind kind = Kind.CONFIGURED;

    private final class Node {
        final Scene scene = new Scene();
        final String name;
        Part part;
        String open = "80 443";
        boolean blind;
        /** The Swarm has another network, as over a VPN. */
        final String lanAddress;

        Node(String name, int number) {
            this.name = name;
            lanAddress = "10.0.0.6" + number;
            part = number == 1 ? Part.HOLDS : Part.STANDS_BY;
            scene.engine(new SwarmSnapshot(
                    SwarmState.WORKER,
                    "",
                    null,
                    "m" + number,
                    "100.64.0." + number,
                    List.of(),
                    List.of(),
                    null,
                    0,
                    EngineFault.NONE,
                    SwarmSnapshot.LocalState.OTHER));
            runs();
            scene.sensor(question -> switch (question) {
                case Question.OpenPorts ports ->
                    ports.hosts().stream().map(this::sees).toList();
                case Question.Ask(String agent, PeerRequest.TasksEnd request) -> {
                    node(agent).scene.tell(new Observation.Requested(name, request));
                    yield new PeerReply.Done("");
                }
                default -> null;
            });
        }

        Serving.Sighting sees(Question.OpenPorts.Target host) {
            // Over the VPN, every port answers.
            List<String> open = nodes.stream()
                    .filter(node -> node.lanAddress.equals(host.address()))
                    .findFirst()
                    .map(node -> List.of(node.open.split(" ")))
                    .orElse(List.of("80", "443"));
            var ports = host.ports().stream()
                    .collect(Collectors.partitioningBy(port -> !blind && open.contains(port.toString())));
            return new Serving.Sighting(host.address(), ports.get(true), ports.get(false));
        }

        void runs(Claimant... containers) {
            scene.fact(new Question.Claimants(), new ApiReply.Ok<>(List.of(containers)));
        }

        Following.Standing standing() {
            return scene.world().following().standings().get(VIP);
        }

        List<Code> findings() {
            return AddressFindings.of(scene.world()).stream().map(Finding::code).toList();
        }
    }

    private Node node(String name) {
        return Map.of("a", a, "b", b, "c", c).get(name);
    }

    /** {@return each host's fitness afterwards} */
    private String pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            for (Node node : nodes) {
                Scene scene = node.scene.tick(Duration.ofSeconds(1));
                nodes.stream()
                        .filter(other -> !other.equals(node))
                        .forEach(other -> scene.hears(OwnReport.of(other.name, other.scene.world())));
                scene.tell(new Observation.Routers(
                                node.name, List.of(new Serving.Router(VIP, kind, node.part, node.lanAddress))))
                        .round();
                scene.tell(new Observation.Followed(AddressPolicy.follow(scene.world())));
            }
        }
        return nodes.stream().map(node -> node.standing().fitness().name()).collect(Collectors.joining(" "));
    }

    private void service(int replicas, boolean ingress, Map<String, String> labels, SwarmTask... tasks) {
        List<PublishedPort> ports =
                List.of(new PublishedPort("tcp", 80, ingress), new PublishedPort("tcp", 443, ingress));
        SwarmService web = new SwarmService(
                "s", "web", replicas, labels, ports, 1, false, false, false, SwarmService.Template.of(constraints));
        a.scene.fact(new Question.Services(), new ApiReply.Ok<>(new Workload(List.of(web), List.of(tasks), true)));
    }

    private static Claimant ready(String service, String task) {
        return container(service, task, State.READY, "0.0.0.0:80");
    }

    private static Claimant container(String service, String task, State state, String published) {
        List<Claimant.Binding> bindings = Stream.of(published.split(" "))
                .filter(binding -> !binding.isEmpty())
                .map(binding -> URI.create("tcp://" + binding))
                .map(uri -> new Claimant.Binding(InetAddress.ofLiteral(uri.getHost()), uri.getPort(), true))
                .toList();
        return new Claimant(service, task, VIP, false, state, 100, true, bindings);
    }

    private void allRun(Kind allowed) {
        kind = allowed;
        service(SwarmService.GLOBAL, false, Map.of(SwarmService.CLAIM, VIP));
        nodes.forEach(node -> node.runs(ready("web", node.name)));
        assertThat(pass(5)).isEqualTo("FIT FIT FIT");
        assertThat(a.findings()).isEmpty();
    }

    private void movesTo(Node holder) {
        nodes.forEach(node -> node.part = node.equals(holder) ? Part.HOLDS : Part.STANDS_BY);
    }

    @BeforeEach
    void allServe() {
        a.scene.leader(Scene.manager(1, true), Scene.worker(2, true), Scene.worker(3, true));
        service(SwarmService.GLOBAL, false, Map.of());
        assertThat(pass(5)).isEqualTo("FIT FIT FIT");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        -      | 80 443 | 80 443 | OUTDONE FIT FIT
        80     | 80     | 80 443 | OUTDONE OUTDONE FIT
        80 443 | -      | 80 443 | FIT OUTDONE FIT
        -      | -      | -      | FIT FIT FIT
        80     | 80     | 80     | FIT FIT FIT
        80     | 443    | 443    | FIT OUTDONE OUTDONE
        443    | 80     | 80     | OUTDONE FIT FIT
        443    | 80     | 443    | OUTDONE FIT OUTDONE
        """)
    void aHostGivesWayOnlyToABetterOne(String atA, String atB, String atC, String expected) {
        a.open = atA;
        b.open = atB;
        c.open = atC;
        assertThat(pass(2)).isEqualTo("FIT FIT FIT");
        assertThat(pass(2)).isEqualTo(expected);
        assertThat(a.findings()).isEmpty();
        assertThat(pass(8)).isEqualTo(expected);
        assertThat(a.findings().contains(Code.PORTS_SILENT)).isEqualTo(expected.startsWith("OUTDONE"));
    }

    @Test
    void aHostThatAServiceIsKeptFromGivesWayWithoutAWarning() {
        constraints = List.of("node.labels.edge==true");
        service(SwarmService.GLOBAL, false, Map.of());
        a.open = "-";
        assertThat(pass(12)).isEqualTo("OUTDONE FIT FIT");
        assertThat(a.findings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "2, true, true, OUTDONE",
        "-1, false, true, OUTDONE",
        "2, false, true, FIT",
        "0, true, true, FIT",
        "2, true, false, FIT"
    })
    void onlyPortsOfEveryNodeCount(int replicas, boolean ingress, String essential, String expected) {
        service(replicas, ingress, Map.of("holdfast.essential", essential));
        a.open = "";
        assertThat(pass(15)).startsWith(expected);
    }

    @Test
    void aWorkerThatAHealHasCutOffGivesWayOnceTheHealerAnswers() {
        movesTo(b);
        a.open = "";
        a.scene.did(
                new Plan.Act(
                        new Call.Force(null, "m1", 1, "", Set.of(), Set.of(), List.of(), false),
                        Reason.QUORUM_LOST,
                        ""),
                Result.SUCCESS);
        b.scene.engine(new SwarmSnapshot(
                SwarmState.WORKER,
                "",
                null,
                "m2",
                "10.0.0.2",
                a.scene.world().managers(),
                List.of(),
                null,
                0,
                EngineFault.NONE,
                SwarmSnapshot.LocalState.OTHER));
        b.scene.fact(new Question.GossipPeers(), new ApiReply.Ok<>(Set.of("10.0.0.2")));
        assertThat(pass(10)).isEqualTo("OUTDONE FIT FIT");

        a.open = "80 443";
        assertThat(pass(3)).endsWith(" OUTDONE FIT");

        b.scene.fact(new Question.GossipPeers(), new ApiReply.Ok<>(Set.of("10.0.0.1", "10.0.0.2")));
        assertThat(pass(2)).endsWith(" FIT FIT");
    }

    @Test
    void oneBlindObserverMovesNothing() {
        b.blind = true;
        assertThat(pass(30)).isEqualTo("FIT FIT FIT");
    }

    @Test
    void hostsThatCannotTakeTheAddressAreNotBetter() {
        a.open = "";
        b.part = Part.OUT;
        c.part = Part.LAST_RESORT;
        assertThat(pass(30)).startsWith("FIT");
    }

    @Test
    void thePortsOutlastTheQuorumAndTheHolderHandsOverAtOnce() {
        a.scene.engine(SwarmState.NO_LEADER);
        a.open = "";
        assertThat(pass(4)).startsWith("OUTDONE");
        assertThat(a.standing().handOver()).isNotNull();
    }

    @Test
    void aTaskThatKeepsCrashingDoesNotGetTheAddressBack() {
        movesTo(b);
        for (int i = 0; i < 3; i++) {
            a.open = "";
            pass(12);
            a.open = "80 443";
            assertThat(pass(25)).startsWith("OUTDONE");
        }
        assertThat(pass(8)).startsWith("FIT");
    }

    @Test
    void aHostThatHasRecoveredDoesNotWaitWhileTheHolderIsDead() {
        movesTo(b);
        a.open = "";
        pass(12);
        a.open = "80 443";
        b.open = "";
        assertThat(pass(3)).startsWith("FIT");
    }

    @Test
    void afterABootItIsFitWhenItsPortsAnswerAndNotBefore() {
        c.open = "";
        pass(2);
        c.scene.restart();
        for (int i = 0; i < 60; i++) {
            assertThat(pass(1)).doesNotEndWith("FIT");
        }
        c.open = "80 443";
        assertThat(pass(2)).endsWith(" FIT");
    }

    @ParameterizedTest
    @CsvSource({
        "SERVICE, READY, FIT",
        "SERVICE, DOWN, UNFIT",
        "SERVICE, STARTING, OUTDONE",
        "SERVICE, UNHEALTHY, OUTDONE",
        "SERVICE, STOPPING, OUTDONE",
        "SHARED, DOWN, OUTDONE",
        "SHARED, UNHEALTHY, OUTDONE"
    })
    void theContainerDecidesAtOnce(Kind allowed, State state, String expected) {
        allRun(allowed);
        a.runs(container("web", "a", state, "0.0.0.0:80"));
        assertThat(pass(1)).isEqualTo(expected + " FIT FIT");
        assertThat(a.standing().handOver() != null).isEqualTo(expected.equals("OUTDONE"));
    }

    @ParameterizedTest
    @CsvSource({"SERVICE, UNFIT UNFIT UNFIT", "SHARED, FIT FIT FIT"})
    void withoutAnyContainerOnlyAConfiguredAddressHasAHolder(Kind allowed, String expected) {
        allRun(allowed);
        nodes.forEach(Node::runs);
        assertThat(pass(3)).isEqualTo(expected);
        assertThat(b.findings()).containsExactly(Code.ADDRESS_NOT_SERVED);
    }

    @Test
    void aSilentEngineOrASilentPortGivesWayButIsBetterThanNobody() {
        allRun(Kind.SERVICE);
        a.open = "";
        b.scene.fact(new Question.Claimants(), new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, ""));
        assertThat(pass(12)).isEqualTo("OUTDONE OUTDONE FIT");
        assertThat(a.standing().handOver()).isNotNull();
    }

    @Test
    void anEngineThatKeepsARequestWaitingWhileItRestartsGivesWay() {
        allRun(Kind.SERVICE);
        a.scene.tick(Duration.ofMillis(1));
        a.scene
                .tell(new Observation.Changed(
                        Question.Change.ENGINE, a.scene.world().now()))
                .tick(Duration.ofSeconds(2));
        assertThat(AddressPolicy.follow(a.scene.world()).standings().get(VIP).handOver())
                .isNotNull();
    }

    @Test
    void aWorkerHandsOverBeforeItsTaskGetsTheSignal() {
        allRun(Kind.SERVICE);
        movesTo(b);
        service(
                SwarmService.GLOBAL,
                false,
                Map.of(SwarmService.CLAIM, VIP),
                new SwarmTask("b", "s", "m2", 0, "shutdown", "running", "", Instant.EPOCH, Map.of()));
        assertThat(pass(1)).isEqualTo("FIT OUTDONE FIT");
        assertThat(b.standing().handOver()).isNotNull();
        assertThat(ServiceAddress.all(c.scene.world()))
                .containsExactly(new ServiceAddress(VIP, "web", List.of("b"), List.of("a", "c")));
    }

    @Test
    void aSecondServiceGetsTheAddressOnlyWhenTheFirstIsGone() {
        allRun(Kind.SERVICE);
        c.scene.restart();
        c.runs(new Claimant("other", "c", VIP, false, State.READY, 1, false, List.of()));
        assertThat(pass(60)).isEqualTo("FIT FIT UNFIT");
        assertThat(a.findings()).containsExactly(Code.ADDRESS_CLAIMED_TWICE);
        a.runs();
        b.runs();
        assertThat(pass(20)).isEqualTo("UNFIT UNFIT UNFIT");
        assertThat(pass(15)).isEqualTo("UNFIT UNFIT FIT");
    }

    @Test
    void containersOutsideASwarmStandInForEachOtherWhateverTheirNames() {
        kind = Kind.SERVICE;
        a.runs(ready("pihole1", ""));
        b.runs(ready("pihole2", ""));
        assertThat(pass(3)).isEqualTo("FIT FIT UNFIT");
    }

    @ParameterizedTest
    @CsvSource({
        "holdfast.address, 10.0.0.70, false, ADDRESS_LABEL_MISPLACED",
        "container:holdfast.address, 10.0.0.70, true, ADDRESS_HIDES_CLIENT",
        "container:holdfast.address, 10.0.0.1, false, ADDRESS_NOT_ALLOWED",
        "container:holdfast.address, 10.0.0.70/24, false, ADDRESS_NOT_ALLOWED"
    })
    void aMistakeIsAFindingAndDisturbsNothing(String key, String value, boolean ingress, Code expected) {
        allRun(Kind.SERVICE);
        service(1, ingress, Map.of(key, value));
        assertThat(pass(15)).isEqualTo("FIT FIT FIT");
        assertThat(a.findings()).containsExactly(expected);
    }

    @Test
    void aLabelDoesNotSteerAnAddressThatWasNotAllowed() {
        b.runs(ready("web", "b"));
        assertThat(pass(15)).isEqualTo("FIT FIT FIT");
        assertThat(b.findings()).containsExactly(Code.ADDRESS_NOT_ALLOWED);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        # both containers were recreated
        SERVICE | DOWN      | 80 | STARTING  | UNFIT FIT
        SERVICE | STOPPING  | 80 | STARTING  | OUTDONE FIT
        SERVICE | STARTING  | 80 | STARTING  | FIT FIT
        SHARED  | DOWN      | 80 | STARTING  | OUTDONE FIT
        # the health check is broken everywhere
        SERVICE | UNHEALTHY | 80 | UNHEALTHY | FIT FIT
        SERVICE | UNHEALTHY | 80 | DOWN      | FIT UNFIT
        SERVICE | UNHEALTHY | 80 | STARTING  | OUTDONE FIT
        # a port that answers counts for more than Docker's last health check
        SERVICE | UNHEALTHY | -  | UNHEALTHY | OUTDONE FIT
        SERVICE | READY     | -  | STARTING  | OUTDONE FIT
        """)
    void aRunningContainerIsTheLastResort(Kind allowed, State atA, String openAtA, State atB, String expected) {
        allRun(allowed);
        a.runs(container("web", "a", atA, "0.0.0.0:80"));
        a.open = openAtA;
        b.runs(container("web", "b", atB, "0.0.0.0:80"));
        c.runs();
        assertThat(pass(4)).startsWith(expected);
        assertThat(pass(60)).startsWith(expected);
    }

    @Test
    void reportsAHealthCheckThatFailsEverywhereButNotOneThatIsPending() {
        allRun(Kind.SERVICE);
        nodes.forEach(node -> node.runs(container("web", node.name, State.STARTING, "0.0.0.0:80")));
        pass(30);
        assertThat(a.findings()).isEmpty();
        nodes.forEach(node -> node.runs(container("web", node.name, State.UNHEALTHY, "0.0.0.0:80")));
        pass(2);
        assertThat(AddressFindings.of(a.scene.world()))
                .singleElement()
                .asString()
                .contains("health check of web");
    }

    @Test
    void theHolderWaitsBrieflyForTheLastContainerToBeReplaced() {
        allRun(Kind.SERVICE);
        nodes.forEach(Node::runs);
        b.part = Part.OUT;
        c.part = Part.OUT;
        assertThat(pass(4)).isEqualTo("OUTDONE UNFIT UNFIT");
        assertThat(pass(4)).isEqualTo("UNFIT UNFIT UNFIT");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        10.0.0.61:80              | UNFIT
        127.0.0.1:80              | UNFIT
        [::]:80                   | UNFIT
        ''                        | UNFIT
        10.0.0.61:53 0.0.0.0:80   | OUTDONE
        10.0.0.70:80              | FIT
        10.0.0.61:22 10.0.0.70:80 | FIT
        127.0.0.1:22 0.0.0.0:80   | FIT
        0.0.0.0:80 10.0.0.61:9100 | FIT
        """)
    void aContainerIsReadyOnlyIfClientsReachItAtTheAddress(String published, String expected) {
        allRun(Kind.SERVICE);
        a.runs(container("web", "a", State.READY, published));
        assertThat(pass(30)).isEqualTo(expected + " FIT FIT");
        boolean ready = expected.equals("FIT");
        assertThat(ServiceAddress.all(b.scene.world()).getFirst().ready().contains("a"))
                .isEqualTo(ready);
        assertThat(a.findings()).isEqualTo(ready ? List.of() : List.of(Code.ADDRESS_NOT_PUBLISHED));
    }

    @Test
    void aLabelFromTheImageClaimsNothing() {
        allRun(Kind.SERVICE);
        a.runs(new Claimant("web", "a", VIP + ",10.0.0.1", true, State.READY, 1, false, List.of()));
        assertThat(pass(1)).isEqualTo("UNFIT FIT FIT");
        assertThat(a.findings()).containsExactly(Code.ADDRESS_LABEL_MISPLACED);
    }
}
