package dev.holdfast.lab;

import static dev.holdfast.lab.LosslessCluster.LIMIT;
import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.LosslessCluster.Cut;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests that a forced recovery during a network partition discards no change and no write. With a cut trunk, the
 * forcing host is m1, which was the leader. With isolated ports, it is m3, which was a follower.
 */
@EndToEnd
@Tag("soak")
@Tag("swarm-matrix")
@Execution(ExecutionMode.CONCURRENT)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class LosslessPartitionSoakTest {
    private static final Duration LONG_CONFLICT = Duration.ofMinutes(Long.getLong("holdfast.conflict.minutes", 30));

    /** Long enough for a restart of Docker on a busy machine, and for Swarm to replace the tasks that it stops. */
    private static final Duration LONGEST_OUTAGE = Duration.ofSeconds(90);

    /** Several times as long as an agent takes to act on a report. */
    private static final Duration EACH_FORGERY = Duration.ofSeconds(30);

    private static final String FORCED = "on-forced-side";
    private static final String MAJORITY = "on-majority-side";

    @Test
    void trunkCutWithoutChanges(Lab lab) {
        changeNeitherSide(LosslessCluster.ofThree(lab), Cut.TRUNK, "m1");
    }

    @Test
    void trunkCutWithChangeOnMajoritySide(Lab lab) {
        changeMajoritySide(LosslessCluster.ofThree(lab), Cut.TRUNK, "m1");
    }

    @Test
    void trunkCutWithChangeOnForcedSide(Lab lab) {
        changeForcedSide(LosslessCluster.ofThree(lab), Cut.TRUNK, "m1");
    }

    @Test
    void trunkCutWithChangesOnBothSides(Lab lab) {
        Conflict conflict = Conflict.create(LosslessCluster.ofThree(lab), Cut.TRUNK, "m1", FORCED);
        conflict.resolve("m2", "m1");
    }

    @Test
    void isolatedPortsWithoutChanges(Lab lab) {
        changeNeitherSide(LosslessCluster.ofThree(lab), Cut.ISOLATED_PORTS, "m3");
    }

    @Test
    void isolatedPortsWithChangeOnMajoritySide(Lab lab) {
        changeMajoritySide(LosslessCluster.ofThree(lab), Cut.ISOLATED_PORTS, "m3");
    }

    @Test
    void isolatedPortsWithChangeOnForcedSide(Lab lab) {
        changeForcedSide(LosslessCluster.ofThree(lab), Cut.ISOLATED_PORTS, "m3");
    }

    @Test
    void isolatedPortsWithChangesOnBothSides(Lab lab) {
        Conflict conflict = Conflict.create(LosslessCluster.ofThree(lab), Cut.ISOLATED_PORTS, "m3", MAJORITY);
        conflict.resolve("m3", "m2");
    }

    @Test
    void twoManagersWithTrunkCut(Lab lab) {
        changeForcedSide(new LosslessCluster(lab, "m1 m2", "m1 m2"), Cut.TRUNK, "m1");
    }

    /** Each manager reaches the gateway and has lost a stateless service, so both force a new cluster. */
    @Test
    void twoManagersThatBothForce(Lab lab) {
        LosslessCluster cluster = new LosslessCluster(lab, "m1 m2", "m1 m2");
        cluster.startOn(cluster.engine("m1"), List.of("search"));
        SwarmTrial.pass(LosslessCluster.SETTLE);
        cluster.partition(Cut.ISOLATED_PORTS, cluster.engines("m1"));
        cluster.awaitRecovery(cluster.engines("m2"), LIMIT);
        cluster.change(cluster.engines("m2"), "on-m2");
        cluster.restoreNetwork();
        cluster.assertNothingLost();
    }

    @Test
    @Order(2)
    void fiveManagersSplitTwoToThree(Lab lab) {
        changeMajoritySide(new LosslessCluster(lab, "m1 m2 m3 m4 m5", "m3 m5"), Cut.TRUNK, "m1 m5");
    }

    /** Docker needs most of a minute to merge the second manager into the forced cluster, which then has to yield. */
    @Test
    @Order(2)
    void partitionEndsWhileSurvivorIsBeingMerged(Lab lab) {
        LosslessCluster cluster = new LosslessCluster(lab, "m1 m2 m3 m4 m5", "m3 m5");
        List<Dockerd> minority = cluster.engines("m1 m5");
        cluster.split(Cut.TRUNK, minority);
        cluster.addSecret(cluster.except(minority), MAJORITY);
        Dockerd forced = cluster.awaitForce(minority, LIMIT);
        cluster.restoreNetwork();
        cluster.note("the forced cluster has " + SwarmCluster.reachableManagers(forced) + " reachable managers");
        cluster.assertNothingLost();
    }

    @Test
    @Order(2)
    void workerOnEachSide(Lab lab) {
        changeMajoritySide(new LosslessCluster(lab, "m1 m2 m3 w1 w2", "w1 w2"), Cut.TRUNK, "m1 w1");
    }

    @Test
    @Order(1)
    void conflictLeftForHalfAnHour(Lab lab) {
        LosslessCluster cluster = LosslessCluster.ofThree(lab);
        Conflict conflict = Conflict.create(cluster, Cut.TRUNK, "m1", MAJORITY);
        Instant since = Instant.now();
        SwarmTrial.pass(LONG_CONFLICT.dividedBy(2));
        conflict.assertBothStatesKept();

        Dockerd restarted = cluster.engine("m3");
        restarted.stop();
        restarted.restart(lab);
        cluster.note("restarted Docker on m3");
        SwarmTrial.pass(LONG_CONFLICT.dividedBy(2));
        conflict.assertBothStatesKept();

        Map<RecordingClient, Duration> outages = new LinkedHashMap<>();
        cluster.clients().forEach(client -> outages.put(client, client.longestOutageSince(since)));
        cluster.note("the longest outages during the conflict were " + outages);
        conflict.resolve("m1", "m2");
        assertThat(outages)
                .allSatisfy((client, outage) -> assertThat(outage)
                        .as("the longest outage of %s", client)
                        .isLessThan(LONGEST_OUTAGE));
    }

    @Test
    void statelessTaskGetsAddressOfDatabaseDuringConflict(Lab lab) {
        LosslessCluster cluster = LosslessCluster.ofThree(lab);
        Conflict conflict = Conflict.create(cluster, Cut.TRUNK, "m1", MAJORITY);
        OverlayTask database = OverlayTask.of(cluster, "db-m1", "m1", "m1");
        OverlayTask catalog = OverlayTask.of(cluster, LosslessCluster.CATALOG, "m2", "m2 m3");

        int address = awaitRepairOfDuplicate(cluster, database, catalog);

        assertThat(database.awaitAddress())
                .as("the address of the database, which has no need to restart")
                .isEqualTo(address);
        conflict.assertBothStatesKept();
        conflict.resolve("m1", "m2");
    }

    /** Until the restart, one database accepts writes for the other. That is a known race, whose cost is printed. */
    @Test
    void twoDatabasesGetOneAddressDuringConflict(Lab lab) {
        LosslessCluster cluster = LosslessCluster.ofThree(lab);
        Conflict conflict = Conflict.create(cluster, Cut.TRUNK, "m1", MAJORITY);
        OverlayTask forced = OverlayTask.of(cluster, "db-m1", "m1", "m1");
        OverlayTask kept = OverlayTask.of(cluster, "db-m3", "m3", "m2 m3");

        int address = awaitRepairOfDuplicate(cluster, forced, kept);
        cluster.excuseWritesToWrongDatabase();

        assertThat(kept.awaitAddress())
                .as("the address of the majority's database, which has no need to restart")
                .isEqualTo(address);
        conflict.assertBothStatesKept();
        conflict.resolve("m1", "m2");
    }

    /** Gives both tasks the same address, waits until the clients are served again, and returns that address. */
    private static int awaitRepairOfDuplicate(LosslessCluster cluster, OverlayTask first, OverlayTask second) {
        int address = first.collideWith(second);
        cluster.note(first.service() + " and " + second.service() + " both have the address ." + address);
        waitFor("one of the tasks to get another address", LONGEST_OUTAGE).until(() -> first.differsFrom(second));
        cluster.note("the addresses are now ." + first.awaitAddress() + " and ." + second.awaitAddress());
        cluster.clients().forEach(client -> client.awaitServed(LONGEST_OUTAGE));
        return address;
    }

    /** The network is back before the host boots, so the majority contacts its Docker as soon as that listens. */
    @Test
    void forcingHostRebootsDuringQuarantine(Lab lab) {
        LosslessCluster cluster = LosslessCluster.ofThree(lab);
        List<Dockerd> forcing = cluster.engines("m1");
        cluster.partition(Cut.TRUNK, forcing);
        cluster.change(cluster.except(forcing), MAJORITY);
        cluster.machines.powerOff(forcing);
        cluster.restoreNetwork();
        cluster.machines.powerOn(forcing);
        cluster.assertNothingLost();
    }

    @Test
    @Order(2)
    void workerForgesReports(Lab lab) {
        LosslessCluster cluster = new LosslessCluster(lab, "m1 m2 m3 w1", "m1 m3");
        Dockerd forcing = cluster.engine("m1");
        Dockerd worker = cluster.engine("w1");
        List<Dockerd> majority = cluster.engines("m2 m3");
        cluster.machines.stopTool(worker);
        try (ReportForger forger = ReportForger.start(worker.host(), forcing.host(), SwarmCluster.hosts(majority))) {
            // The forger only needs the agent's port to record the reports and to lie.
            cluster.machines.startTool(worker);
            cluster.partition(Cut.TRUNK, List.of(forcing, worker));
            cluster.change(majority, MAJORITY);
            cluster.machines.toolOf(worker).close();
            List<String> rules = forcing.host().routingRules();
            List<Instant> actions = forcing.disruptiveActions();
            for (ReportForger.Lie lie : ReportForger.Lie.values()) {
                forger.tell(lie);
                cluster.note("m1 is receiving the forgery " + lie);
                holdsFor(
                        "the quarantine outlasts the forgery " + lie,
                        EACH_FORGERY,
                        () -> cluster.agent(forcing).hasQuarantine()
                                && forcing.host().routingRules().containsAll(rules));
                assertThat(forcing.disruptiveActions())
                        .as("the forces, leaves and restarts after the forgery %s", lie)
                        .isEqualTo(actions);
            }
        }
        cluster.machines.startTool(worker);
        cluster.restoreNetwork();
        cluster.assertNothingLost();
    }

    private static void changeNeitherSide(LosslessCluster cluster, Cut cut, String hosts) {
        partitionBesideMajority(cluster, cut, hosts);
        cluster.restoreNetwork();
        cluster.assertNothingLost();
    }

    private static void changeMajoritySide(LosslessCluster cluster, Cut cut, String hosts) {
        cluster.change(partitionBesideMajority(cluster, cut, hosts), MAJORITY);
        cluster.restoreNetwork();
        cluster.assertNothingLost();
    }

    private static void changeForcedSide(LosslessCluster cluster, Cut cut, String hosts) {
        cluster.partition(cut, cluster.engines(hosts));
        cluster.change(cluster.engines(hosts), FORCED);
        cluster.restoreNetwork();
        cluster.assertNothingLost();
    }

    /** Partitions the network, waits until both sides have a leader and serve their client, and returns the majority. */
    private static List<Dockerd> partitionBesideMajority(LosslessCluster cluster, Cut cut, String hosts) {
        cluster.partition(cut, cluster.engines(hosts));
        List<Dockerd> majority = cluster.except(cluster.engines(hosts));
        SwarmCluster.awaitLeader(majority, LIMIT);
        cluster.awaitServed(cluster.far, majority);
        return majority;
    }

    /** Two sides that were both changed during a partition, and that can reach each other again. */
    private record Conflict(LosslessCluster cluster, Map<String, List<Dockerd>> sides) {

        /** Creates the conflict. {@code kept} names the side that the operator will choose. */
        static Conflict create(LosslessCluster cluster, Cut cut, String hosts, String kept) {
            List<Dockerd> majority = partitionBesideMajority(cluster, cut, hosts);
            Conflict conflict = new Conflict(cluster, Map.of(FORCED, cluster.engines(hosts), MAJORITY, majority));
            for (String name : List.of(FORCED, MAJORITY)) {
                if (name.equals(kept)) {
                    cluster.change(conflict.sides.get(name), name);
                } else {
                    cluster.changeWithoutKeeping(conflict.sides.get(name), name);
                }
            }
            cluster.restoreNetwork();
            conflict.awaitAlert();
            SwarmTrial.pass(LosslessCluster.SETTLE);
            conflict.assertBothStatesKept();
            return conflict;
        }

        private void awaitAlert() {
            for (Dockerd manager : cluster.swarm.managers()) {
                waitFor(manager.host() + " to report the conflict", LIMIT)
                        .until(() -> cluster.problems(manager).contains("swarm-diverged"));
            }
        }

        void assertBothStatesKept() {
            sides.forEach((name, side) -> LosslessCluster.assertState(side, List.of(name), name));
            cluster.assertNoDatabaseMoved();
            awaitAlert();
        }

        void resolve(String operatorHost, String keptHost) {
            cluster.note(cluster.agent(cluster.engine(operatorHost)).command(LIMIT, "heal", "keep", keptHost, "--yes"));
            cluster.assertNothingLost();
            for (Dockerd manager : cluster.swarm.managers()) {
                waitFor(manager.host() + " to resolve the alert", LIMIT)
                        .until(() -> !cluster.problems(manager).contains("swarm-diverged"));
            }
        }
    }
}
