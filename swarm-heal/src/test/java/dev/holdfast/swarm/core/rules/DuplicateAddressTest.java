package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.AddressClash;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.DuplicateAddress;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.quarantine.Fork;
import dev.holdfast.swarm.core.quarantine.ManagerReport;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Host 1 leads the majority, host 3 has forced a new cluster, and host 4 is a worker. The task t1 is on host 1. */
class DuplicateAddressTest {
    private static final int NEVER = 40;

    private final RecoveryFixture host = new RecoveryFixture();
    private Map<String, String> seenHere = Map.of("t1", "web", "t9", "new");
    private long otherEpoch = 1;

    /** This side has the epoch 0, so the other one is newer with the epoch 1, and ties otherwise. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # stateful, other owner, its epoch, its leader, seconds, first action
            false,      api,         1,         m3,         20,      START_SERVICE
            false,      api,         0,         m3,         0,       START_SERVICE
            false,      api,         0,         a3,         20,      START_SERVICE
            false,      db,          1,         m3,         0,       START_SERVICE
            false,      new,         1,         m3,         20,      START_SERVICE
            false,      ,            1,         m3,         0,       START_SERVICE
            true,       api,         0,         m3,         90,      PIN
            true,       db,          0,         m3,         0,       PIN
            true,       db,          1,         m3,         20,      PIN
            true,       new,         0,         m3,         90,      PIN
            true,       new-db,      0,         m3,         0,       PIN
            true,       ,            1,         m3,         0,       PIN
            """)
    void sidesTakeTurns(
            boolean stateful, @Nullable String other, long epoch, String leader, int seconds, Action action) {
        ServiceBuilder web = RecoveryFixture.webService();
        host.web = (stateful ? web.withLocalData() : web).build();
        host.otherServices = List.of(
                new ServiceBuilder("api").build(),
                new ServiceBuilder("db").withLocalData().build());
        seenHere = other == null ? Map.of("t1", "web") : Map.of("t1", "web", "t9", other);
        otherEpoch = epoch;
        split(leader, /* signed= */ true);

        if (seconds > 0) {
            assertThat(planAfter(seconds - 1)).isInstanceOf(Plan.Wait.class);
        }
        assertThat(planAfter(1))
                .isInstanceOfSatisfying(
                        Plan.Act.class, act -> assertThat(act.action()).isEqualTo(action));
    }

    @Test
    void keepsWatchingDuplicateWhileOtherSideHasNoLeader() {
        split("m3", /* signed= */ true);
        host.builder
                .runSeconds(2)
                .receiveReports(new ManagerReportBuilder(3)
                        .quarantine(Quarantine.Phase.ACTIVE)
                        .build());
        assertThat(host.builder.runSeconds(2).runRound().pollIntervals())
                .containsKey(new Query.ListDuplicateAddresses().key());
    }

    static Stream<ServiceBuilder> servicesThatARestartWouldHarm() {
        return Stream.of(
                RecoveryFixture.webService().replicas(ServiceBuilder.JOB),
                RecoveryFixture.webService().withRestartPolicyNone(),
                RecoveryFixture.webService().restartDelaySeconds(86_400),
                RecoveryFixture.webService().updating(),
                RecoveryFixture.webService().withLocalData().startFirst());
    }

    @ParameterizedTest
    @MethodSource("servicesThatARestartWouldHarm")
    void leavesServiceAlone(ServiceBuilder service) {
        host.web = service.build();
        split("m3", /* signed= */ true);
        assertThat(planAfter(NEVER)).isEqualTo(Plan.nothingToDo());
    }

    @Test
    void leavesServiceOnPausedNodeAlone() {
        host.tasks.set(0, RecoveryFixture.webTask("t1").nodeId("m4").build());
        split("m3", /* signed= */ true);
        host.putNode(new NodeBuilder(4).availability(Availability.PAUSE).build());
        assertThat(planAfter(NEVER)).isEqualTo(Plan.nothingToDo());
    }

    @Test
    void leavesTaskOnOtherSidesNodeToThatSide() {
        host.tasks.set(0, RecoveryFixture.webTask("t1").nodeId("m3").build());
        split("m3", /* signed= */ true);
        assertThat(planAfter(NEVER)).isEqualTo(Plan.nothingToDo());
    }

    @Test
    void reportsDuplicateButRestartsNothingWithoutSignedProofOfOtherLeader() {
        split("m3", /* signed= */ false);
        assertThat(planAfter(NEVER)).isEqualTo(Plan.nothingToDo());
        assertThat(HeartbeatFactory.create("a1", host.builder.world())
                        .containers()
                        .addressClashes())
                .contains(
                        Set.of(new AddressClash("t1", Optional.of("new")), new AddressClash("t9", Optional.of("web"))));
    }

    @Test
    void onlyProposesRestartUnderObservePolicy() {
        host.builder.withPolicy(RecoveryPolicy.OBSERVE);
        split("m3", /* signed= */ true);
        assertThat(planAfter(NEVER)).isInstanceOf(Plan.WouldAct.class);
    }

    @Test
    void doesNotLookForDuplicatesInHealthySwarm() {
        assertThat(host.builder.runRound().pollIntervals()).doesNotContainKey(new Query.ListDuplicateAddresses().key());
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # reporting host, the task's node, restarts
            2,                m4,              true
            4,                m4,              true
            4,                m2,              false
            """)
    void believesManagersAndTheTasksOwnHost(int reporter, String node, boolean restarts) {
        seenHere = Map.of();
        host.tasks.set(0, RecoveryFixture.webTask("t1").nodeId(node).build());
        split("m3", /* signed= */ true);
        Heartbeat usual = WorldBuilder.report(reporter, reporter == 4 ? SwarmState.WORKER : SwarmState.HAS_LEADER);
        var containers = new Heartbeat.Containers(
                Optional.empty(),
                Optional.empty(),
                Set.of(),
                /* unreadyTasks= */ Set.of(),
                /* standaloneData= */ Optional.empty(),
                /* volumes= */ Optional.empty(),
                /* addressClashes= */ Optional.of(Set.of(new AddressClash("t1", Optional.of("new")))));
        host.builder.receiveReports(
                new Heartbeat(usual.agent(), false, usual.swarm(), containers, usual.healing(), usual.serving()));

        assertThat(planAfter(NEVER) instanceof Plan.Act).isEqualTo(restarts);
    }

    private Plan planAfter(int seconds) {
        return host.builder.runSeconds(seconds).plan(Rules.DUPLICATE_ADDRESS);
    }

    private void split(String otherLeader, boolean signed) {
        host.withReachableManagers(2, 3).putNode(WorldBuilder.worker(4, /* ready= */ true));
        host.builder.runSeconds(20);
        var fork =
                new Fork(1, "m3", Optional.empty(), 1, Optional.empty(), Optional.empty(), 2, List.of(), true, false);
        var forced = new ManagerReport(
                "a3",
                Optional.of("m3"),
                Set.of("10.0.0.3"),
                /* hasDiscardedState= */ false,
                otherEpoch,
                /* logEnd= */ Optional.empty(),
                /* members= */ List.of(),
                Optional.of(new ManagerReport.Side(
                        otherLeader,
                        Optional.empty(),
                        Map.of("new-db", new ManagerReport.Replicas(1, Set.of("host3"))))),
                List.of(fork),
                /* decision= */ Optional.empty());
        host.builder
                .addSensor(query -> switch (query) {
                    case Query.GetManagerReport(String agent) ->
                        Optional.of(forced).filter(_ -> signed && agent.equals("a3"));
                    case Query.ListDuplicateAddresses _ ->
                        new ApiReply.Ok<>(
                                List.of(new DuplicateAddress("net", "10.0.1.3", List.of("one", "other"), seenHere)));
                    default -> null;
                })
                .receiveReports(new ManagerReportBuilder(3)
                        .leader(otherLeader)
                        .epoch(otherEpoch)
                        .quarantine(Quarantine.Phase.ACTIVE)
                        .build());
    }
}
