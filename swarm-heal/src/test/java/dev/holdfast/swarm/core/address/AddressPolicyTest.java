package dev.holdfast.swarm.core.address;

import static dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness.FIT;
import static dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness.OUTDONE;
import static dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness.UNFIT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.ForceFixtures;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.Claimant.State;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AddressReport.ElectionRole;
import dev.holdfast.swarm.core.peer.AddressReport.Kind;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests how hosts rate their {@link Fitness} to own a VIP: {@code FIT}, {@code OUTDONE} if another host would serve the
 * VIP better, or {@code UNFIT} if no local container serves it.
 */
class AddressPolicyTest extends AddressFixture {
    /** The time until a closed port lowers the rating: it is probed, reported, and debounced for 1.5 s. */
    private static final int DOWNGRADE_SECONDS = 4;

    /** How long the ports must answer again before the rating recovers. */
    private static final int RECOVERY_SECONDS = 30;

    /** How long the MASTER keeps a VIP after the last container has gone. */
    private static final int REPLACEMENT_SECONDS = 5;

    private static Claimant standaloneContainer(String name) {
        return container(name, Optional.empty(), State.READY, PORT_80);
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
    void countsStandaloneContainersOfAnyName() {
        kind = Kind.SERVICE;
        a.setContainers(standaloneContainer("pihole1"));
        b.setContainers(standaloneContainer("pihole2"));
        assertThat(runSeconds(PROPAGATION_SECONDS)).containsExactly(FIT, FIT, UNFIT);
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
    void keepsVipBrieflyWhileLastContainerIsReplaced() {
        claimVipOnAllHosts(Kind.SERVICE);
        nodes.forEach(Node::removeContainers);
        b.role = ElectionRole.OUT;
        c.role = ElectionRole.OUT;
        assertThat(runSeconds(REPLACEMENT_SECONDS - 1)).containsExactly(OUTDONE, UNFIT, UNFIT);
        assertThat(runSeconds(1 + PROPAGATION_SECONDS)).containsExactly(UNFIT, UNFIT, UNFIT);
    }
}
