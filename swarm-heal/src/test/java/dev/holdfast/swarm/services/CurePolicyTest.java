package dev.holdfast.swarm.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.cluster.CheckResult;
import dev.holdfast.swarm.cluster.ClusterFacts;
import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.cluster.SwarmNode;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.config.HealMode;
import dev.holdfast.swarm.plan.Action;
import dev.holdfast.swarm.plan.Plan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CurePolicyTest {

    private static final long NOW = Duration.ofHours(1).toNanos();

    /** This node is m1. */
    private static SwarmSnapshot managers(String... reachability) {
        List<Manager> managers = new ArrayList<>();
        for (String each : reachability) {
            managers.add(new Manager("m" + (managers.size() + 1), "", null, each, managers.isEmpty()));
        }
        return new SwarmSnapshot(SwarmState.HAS_LEADER, "", null, "m1", "10.0.0.1", managers, List.of(), null, 0);
    }

    @Test
    void anEngineThatWouldStartLockedIsNotRestarted() {
        SwarmSnapshot seen = new SwarmSnapshot(
                SwarmState.HAS_LEADER,
                "",
                null,
                "m1",
                "10.0.0.1",
                List.of(),
                List.of(),
                new ClusterFacts("c", true, 0, null, 0),
                0);
        assertThat(decide(HealMode.GUARDED, true, 0, seen, fault("NETWORK", 600, true))
                        .reasonLabel())
                .isEqualTo("restart-unsafe");
    }

    private static ServiceHealth.Fault fault(String kind, int seconds, boolean worked) {
        String[] where = kind.split("@", 2);
        CheckResult check =
                new CheckResult(CheckResult.Kind.valueOf(where[0]), "web", where[where.length - 1], false, kind);
        return new ServiceHealth.Fault(check, NOW - Duration.ofSeconds(seconds).toNanos(), NOW, worked);
    }

    private static Plan decide(
            HealMode mode, boolean canRestart, int begun, SwarmSnapshot seen, ServiceHealth.Fault... faults) {
        return CurePolicy.decide(
                new ServiceHealth(1, Arrays.asList(faults)), seen, mode, canRestart, _ -> begun, _ -> "", NOW);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # fault,   seconds, worked, begun, plan,                  subject or reason
            TASKS,         600,   true,     0, nothing-to-do,         as-it-should-be
            NODE,          600,   true,     0, nothing-to-do,         as-it-should-be
            PORT,          600,   true,     0, nothing-to-do,         as-it-should-be
            ADDRESS,       600,   true,     0, nothing-to-do,         as-it-should-be
            CONTAINER,     600,   true,     0, nothing-to-do,         as-it-should-be
            NAME,           89,   true,     0, wait,                  settling
            NAME,           90,   true,     0, refresh-service,       web
            MESH@m1:80,     90,   true,     2, refresh-service,       web
            MESH@m1:80,     90,   true,     3, refuse,                cured-lately
            MESH@m2:80,    600,   true,     0, nothing-to-do,         as-it-should-be
            NAME,          600,  false,     0, refuse,                no-cure
            LOCAL_TASK@c1,  89,   true,     0, wait,                  settling
            LOCAL_TASK@c1,  90,   true,     0, restart-task,          c1
            LOCAL_TASK@c1,  90,  false,     0, refuse,                no-cure
            LOCAL_TASK@c1,  90,   true,     3, refuse,                cured-lately
            GOSSIP,         89,   true,     0, wait,                  settling
            GOSSIP,         90,   true,     0, restart-engine,        web
            GOSSIP,         90,   true,     1, refuse,                cured-lately
            GOSSIP,        600,  false,     0, refuse,                no-cure
            NETWORK,       600,  false,     0, refuse,                network-dead
            NETWORK,        29,   true,     0, wait,                  settling
            NETWORK,        30,   true,     0, restart-engine,        web
            NETWORK,        30,   true,     1, refuse,                cured-lately
            """)
    void theMildestCureThatHelps(String kind, int seconds, boolean worked, int begun, String plan, String what) {
        Plan decided = decide(
                HealMode.GUARDED,
                true,
                begun,
                managers("reachable", "reachable", "reachable"),
                fault(kind, seconds, worked));
        assertThat(decided.kind()).isEqualTo(plan);
        assertThat(decided instanceof Plan.Act act ? act.subject() : decided.reasonLabel())
                .isEqualTo(what);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # fault,      beside, worked, begun, plan or reason
            NAME,        OVERLAY,   true,     0, no-cure
            MESH@m1:80,  OVERLAY,   true,     0, no-cure
            MESH@m1:80,  ADDRESS,   true,     0, no-cure
            GOSSIP,      OVERLAY,   true,     0, no-cure
            NAME,         GOSSIP,  false,     0, no-cure
            NAME,        ADDRESS,   true,     0, not-reached
            NAME,           NAME,  false,     1, no-cure
            NAME,           NAME,  false,     0, not-reached
            LOCAL_TASK@c1, OVERLAY, true,     0, not-reached
            """)
    void noServiceIsRefreshedWhileTheNetworkBetweenTheHostsMayBeAtFault(
            String kind, String beside, boolean worked, int begun, String reason) {
        Plan plan = decide(
                HealMode.GUARDED, true, begun, managers("reachable"), fault(kind, 90, true), fault(beside, 90, worked));
        assertThat(plan.reasonLabel()).isEqualTo(reason);
    }

    @Test
    void oneTaskIsRestartedBeforeAllAre() {
        assertThat(decide(
                                HealMode.GUARDED,
                                true,
                                0,
                                managers("reachable"),
                                fault("NAME", 90, true),
                                fault("LOCAL_TASK@c1", 90, true))
                        .kind())
                .isEqualTo("restart-task");
    }

    @ParameterizedTest
    @CsvSource({"NAME", "MESH@m1:80", "LOCAL_TASK@c1", "GOSSIP"})
    void aRiskyRestartIsRefused(String kind) {
        ServiceHealth health = new ServiceHealth(1, List.of(fault(kind, 90, true)));
        Plan plan = CurePolicy.decide(
                health, managers("reachable"), HealMode.GUARDED, true, _ -> 0, id -> id + " is a job", NOW);
        assertThat(plan.reasonLabel()).isEqualTo("restart-unsafe");
        assertThat(plan.detail()).endsWith("web is a job");
    }

    /** A paused node keeps its tasks, but starts no new ones. */
    @ParameterizedTest
    @CsvSource({
        "NAME, m2, restart-unsafe",
        "LOCAL_TASK@c1, m1, restart-unsafe",
        "NETWORK, m1, restart-unsafe",
        "NETWORK, m2, network-dead"
    })
    void noTaskIsStoppedThatAPausedNodeWouldNotReplace(String kind, String paused, String reason) {
        SwarmNode node = new SwarmNode(paused, paused, "manager", "pause", "ready", "", 1, Set.of(), null);
        SwarmSnapshot seen = new SwarmSnapshot(
                SwarmState.HAS_LEADER,
                "",
                null,
                "m1",
                "10.0.0.1",
                managers("reachable").managers(),
                List.of(node),
                null,
                0);
        assertThat(decide(HealMode.GUARDED, true, 0, seen, fault(kind, 90, true))
                        .reasonLabel())
                .isEqualTo(reason);
    }

    @Test
    void onlyTheFirstOfThreeManagersRestartsForASplitAndOnlyIfAllTasksRun() {
        ServiceHealth.Fault split = fault("GOSSIP", 600, true);
        SwarmSnapshot first = managers("reachable", "reachable", "reachable");
        SwarmSnapshot second =
                new SwarmSnapshot(SwarmState.HAS_LEADER, "", null, "m2", "", first.managers(), List.of(), null, 0);
        ServiceHealth.Fault lacksTasks =
                new ServiceHealth.Fault(CheckResult.of(CheckResult.Kind.TASKS, "db", false, ""), 0, NOW, true);
        assertThat(decide(HealMode.GUARDED, true, 0, second, split).reasonLabel())
                .isEqualTo("no-cure");
        Plan meanwhile = decide(HealMode.GUARDED, true, 0, second, fault("GOSSIP", 100, true));
        assertThat(meanwhile.reasonLabel()).isEqualTo("settling");
        assertThat(meanwhile.detail()).endsWith("only the agent on m1 does that");
        assertThat(decide(HealMode.GUARDED, true, 0, first, split, lacksTasks).reasonLabel())
                .isEqualTo("restart-unsafe");
        var idle = CheckResult.of(CheckResult.Kind.TASKS, "proxy", false, "proxy" + ServiceCheck.PORT_DEAD);
        assertThat(decide(HealMode.GUARDED, true, 0, first, split, new ServiceHealth.Fault(idle, 0, NOW, true))
                        .kind())
                .isEqualTo("restart-engine");
        assertThat(decide(HealMode.GUARDED, true, 0, managers("reachable", "reachable"), split)
                        .reasonLabel())
                .isEqualTo("would-lose-quorum");
        assertThat(decide(HealMode.GUARDED, true, 0, second, split, fault("LOCAL_TASK@c1", 90, true))
                        .kind())
                .isEqualTo("restart-task");
    }

    @Test
    void underObserveItIsOnlySaid() {
        assertThat(decide(HealMode.OBSERVE, true, 0, managers("reachable"), fault("NAME", 90, true))
                        .kind())
                .isEqualTo("would-refresh-service");
    }

    @Test
    void withoutACommandTheEngineIsNotRestartedAndNothingElseIsDone() {
        assertThat(decide(
                                HealMode.GUARDED,
                                false,
                                0,
                                managers("reachable"),
                                fault("NAME", 90, true),
                                fault("NETWORK", 90, true))
                        .reasonLabel())
                .isEqualTo("network-dead");
    }

    @Test
    void aManagerThatTheQuorumNeedsIsNotRestarted() {
        ServiceHealth.Fault dead = fault("NETWORK", 90, true);
        assertThat(decide(HealMode.GUARDED, true, 0, managers("reachable", "reachable", "unreachable"), dead)
                        .reasonLabel())
                .isEqualTo("would-lose-quorum");
        assertThat(decide(HealMode.GUARDED, true, 0, managers("reachable"), dead))
                .isInstanceOf(Plan.Act.class);
        assertThat(decide(HealMode.GUARDED, true, 0, managers("reachable", "reachable"), dead))
                .isInstanceOf(Plan.Act.class);
    }

    @Test
    void whatNeverWorkedDoesNotHideWhatCanBeHelped() {
        Plan plan = decide(
                HealMode.GUARDED,
                true,
                0,
                managers("reachable"),
                fault("MESH@m1:80", 90, false),
                fault("NAME", 90, true));
        assertThat(plan)
                .isInstanceOfSatisfying(
                        Plan.Act.class, act -> assertThat(act.action()).isEqualTo(Action.REFRESH_SERVICE));
    }

    @Test
    void whatWasFoundAWhileAgoIsLookedAtAnewFirst() {
        ServiceHealth.Fault now = fault("NAME", 600, true);
        ServiceHealth.Fault before = new ServiceHealth.Fault(
                now.check(), now.sinceNanos(), NOW - Duration.ofSeconds(10).toNanos(), true);
        assertThat(decide(HealMode.GUARDED, true, 0, managers("reachable"), before)
                        .reasonLabel())
                .isEqualTo("settling");
    }

    @Test
    void twoAgentsTakeTurns() {
        SwarmSnapshot first = managers("reachable", "reachable", "reachable");
        SwarmSnapshot third =
                new SwarmSnapshot(first.state(), "", null, "m3", "10.0.0.3", first.managers(), List.of(), null, 0);
        assertThat(decide(HealMode.GUARDED, true, 0, first, fault("NETWORK", 89, true)))
                .isInstanceOf(Plan.Act.class);
        assertThat(decide(HealMode.GUARDED, true, 0, third, fault("NETWORK", 89, true)))
                .isInstanceOf(Plan.Wait.class);
        assertThat(decide(HealMode.GUARDED, true, 0, third, fault("NETWORK", 90, true)))
                .isInstanceOf(Plan.Act.class);
    }

    @Test
    void aWorkerCuresOnlyWhatItSeesForItself() {
        SwarmSnapshot worker = new SwarmSnapshot(
                SwarmState.WORKER,
                "",
                null,
                "w1",
                "10.0.0.4",
                managers("", "", "").managers(),
                List.of(),
                null,
                0);
        assertThat(decide(HealMode.GUARDED, true, 0, worker, fault("LOCAL_TASK", 600, true), fault("NAME", 600, true)))
                .isEqualTo(Plan.allWell());
        ServiceHealth first = new ServiceHealth(
                1, List.of(fault("NETWORK", 120, true)), Set.of("m1", "w1"), List.of(), List.of(), null);
        assertThat(CurePolicy.decide(first, worker, HealMode.GUARDED, true, _ -> 0, _ -> "", NOW)
                        .kind())
                .isEqualTo("restart-engine");
        ServiceHealth second = new ServiceHealth(
                1, List.of(fault("NETWORK", 120, true)), Set.of("m1", "w0", "w1"), List.of(), List.of(), null);
        assertThat(CurePolicy.decide(second, worker, HealMode.GUARDED, true, _ -> 0, _ -> "", NOW)
                        .kind())
                .as("another worker goes first")
                .isEqualTo("wait");
    }
}
