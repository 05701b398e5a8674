package dev.holdfast.lab;

import static dev.holdfast.lab.LosslessCluster.LIMIT;
import static dev.holdfast.lab.LosslessCluster.SETTLE;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.notNullValue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests that hosts that lose power or reboot cost no change and no write, and counts the two races that remain. */
@EndToEnd
@Tag("soak")
@Tag("swarm-matrix")
@Execution(ExecutionMode.CONCURRENT)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class LosslessOutageSoakTest {
    private static final int TRIES = 20;

    /** Twice as long as two managers take after a boot to elect a leader from their old state and to start tasks. */
    private static final Duration OLD_STATE_ACTS = Duration.ofSeconds(60);

    @Test
    void twoHostsReturnWithAgentsOnTime(Lab lab) {
        LosslessCluster cluster = LosslessCluster.ofThree(lab);
        cluster.machines.powerOn(loseTwoHosts(cluster));
        cluster.assertNothingLost();
    }

    @Test
    void twoHostsReturnWithAgentsLate(Lab lab) {
        LosslessCluster cluster = LosslessCluster.ofThree(lab);
        List<Dockerd> lost = loseTwoHosts(cluster);
        cluster.machines.powerOnWithoutTool(lost);
        lost.forEach(Dockerd::awaitAnswer);
        SwarmTrial.pass(Duration.ofSeconds(40));
        lost.forEach(cluster.machines::startTool);
        cluster.assertNothingLost();
    }

    /** The agents only start after the hosts have rejoined, because the final checks query them. */
    @Test
    void twoHostsReturnWithoutAgents(Lab lab) {
        LosslessCluster cluster = LosslessCluster.ofThree(lab);
        List<Dockerd> lost = loseTwoHosts(cluster);
        cluster.machines.powerOnWithoutTool(lost);
        waitFor("the quarantine to end", LIMIT)
                .until(() -> !cluster.agent(cluster.engine("m1")).hasQuarantine());
        cluster.swarm.awaitAllManagers(LIMIT);
        cluster.note("the managers have rejoined without their agents");
        SwarmTrial.pass(OLD_STATE_ACTS);
        cluster.assertNoDatabaseMoved();
        lost.forEach(cluster.machines::startTool);
        cluster.assertNothingLost();
    }

    /** A container that is slow to stop keeps the survivor's Docker down for longer than an election takes. */
    @Test
    void twoHostsReturnWhileSurvivorRestartsDocker(Lab lab) {
        LosslessCluster cluster = LosslessCluster.ofThree(lab);
        Dockerd survivor = cluster.engine("m1");
        List<Dockerd> lost = cluster.except(List.of(survivor));
        survivor.docker("run", "-d", "--stop-timeout=50", Dockerd.IMAGE, "sh", "-c", "sleep 3600; exit");
        changeBeforeOutage(cluster);
        cluster.machines.powerOff(lost);
        survivor.awaitForceCall(LIMIT);
        waitFor("the restart of Docker", LIMIT).until(() -> survivor.hasLogged("Processing signal"));
        cluster.machines.powerOn(lost);
        // Whichever leader these two hosts see first must keep the change.
        cluster.addSecretThrough(lost.getFirst(), "after-return");
        cluster.assertNothingLost();
    }

    /** The quarantine ends because Docker is stopped on the lost hosts, which the survivor thus never evicts. */
    @Test
    void survivorLosesPowerBeforeItHasEvictedTheOthers(Lab lab) {
        LosslessCluster cluster = LosslessCluster.ofThree(lab);
        List<Dockerd> survivor = cluster.engines("m1");
        List<Dockerd> lost = cluster.except(survivor);
        changeBeforeOutage(cluster);
        cluster.machines.powerOff(lost);
        cluster.awaitRecovery(survivor, LIMIT);
        lost.forEach(engine -> engine.host().link().restore());
        waitFor("the quarantine to end", LIMIT)
                .until(() -> !cluster.agent(survivor.getFirst()).hasQuarantine());
        cluster.machines.powerOff(survivor);
        cluster.machines.powerOn(lost);
        cluster.addSecret(lost, "without-survivor");
        cluster.machines.powerOn(survivor);
        cluster.assertNothingLost();
    }

    @Test
    @Order(1)
    void oneHostReturnsTenMinutesBeforeTheOthers(Lab lab) {
        LosslessCluster cluster = LosslessCluster.ofThree(lab);
        List<Dockerd> first = cluster.engines("m1");
        changeBeforeOutage(cluster);
        cluster.machines.powerOff(cluster.swarm.engines());
        cluster.machines.powerOn(first);
        Instant othersReturn = Instant.now().plus(Duration.ofMinutes(10));
        // The host first waits for the five minutes of boot-grace.
        cluster.awaitRecovery(first, LIMIT.plusMinutes(5));
        cluster.change(first, "during-outage");
        SwarmTrial.pass(Instant.now().until(othersReturn));
        cluster.machines.powerOn(cluster.except(first));
        cluster.assertNothingLost();
    }

    /** The operator replaces one lost manager while the other is still off. */
    @Test
    void lostHostIsReinstalledUnderItsOldAddress(Lab lab) {
        LosslessCluster cluster = LosslessCluster.ofThree(lab);
        Dockerd survivor = cluster.engine("m1");
        Dockerd reinstalled = cluster.engine("m2");
        loseTwoHosts(cluster);
        // Docker rejects the demotion of a manager that a forced recovery has removed from Raft, and does not need it.
        waitFor("the old node to be removed", LIMIT).until(() -> survivor.dockerSucceeds("node", "rm", "m2"));
        cluster.machines.powerOnWithNewDisk(reinstalled);
        Swarm.join(survivor, reinstalled, "manager");
        waitFor("the reachable managers", LIMIT).until(() -> SwarmCluster.reachableManagers(survivor), equalTo(2));
        cluster.machines.install(reinstalled);
        cluster.note("m2 has joined again");
        cluster.machines.powerOn(cluster.engines("m3"));
        cluster.assertNothingLost();
    }

    @Test
    void databaseHostRebootsAsLeader(Lab lab) {
        loseDatabaseHost(lab, /* leader= */ true, (cluster, host) -> cluster.machines.shutDown(host));
    }

    @Test
    void databaseHostRebootsAsFollower(Lab lab) {
        loseDatabaseHost(lab, /* leader= */ false, (cluster, host) -> cluster.machines.shutDown(host));
    }

    @Test
    void databaseHostLosesPowerAsLeader(Lab lab) {
        loseDatabaseHost(lab, /* leader= */ true, (cluster, host) -> cluster.machines.powerOff(List.of(host)));
    }

    @Test
    void databaseHostLosesPowerAsFollower(Lab lab) {
        loseDatabaseHost(lab, /* leader= */ false, (cluster, host) -> cluster.machines.powerOff(List.of(host)));
    }

    /**
     * A deploy removes the temporary pin, and Swarm may start the service elsewhere before Holdfast has restored it.
     * Each try has its own database, so that a lost race does not affect the next one.
     */
    @Test
    @Order(2)
    void countsDeploysThatBeatThePin(Lab lab) {
        LosslessCluster cluster = LosslessCluster.ofThree(lab);
        Dockerd manager = cluster.engine("m1");
        Dockerd home = cluster.engine("m3");
        List<String> databases =
                IntStream.rangeClosed(1, TRIES).mapToObj("try%02d"::formatted).toList();
        cluster.addDatabases(home, databases);
        waitFor("the agents to find the volumes", LIMIT)
                .until(() -> cluster.agent(manager).tryCommand("pin").out().contains(databases.getLast()));
        SwarmTrial.pass(SETTLE);
        cluster.machines.powerOff(List.of(home));
        cluster.awaitNodeState(home, "down");
        SwarmTrial.pass(SETTLE);
        cluster.assertNoDatabaseMoved();

        for (String database : databases) {
            assertThat(isPinned(manager, database)).as("%s is pinned", database).isTrue();
            cluster.deploy(manager, database);
            waitFor(database + " to be pinned again, or to start elsewhere", LIMIT)
                    .until(() -> isPinned(manager, database)
                            || cluster.hostsThatRan(database).size() > 1);
            // Let the agent finish, as it could between two real deploys.
            SwarmTrial.pass(Duration.ofSeconds(3));
        }
        SwarmTrial.pass(SETTLE);
        List<String> moved = databases.stream()
                .filter(database -> cluster.hostsThatRan(database).size() > 1)
                .toList();
        cluster.note("RESULT: a deploy beat the pin in %d of %d tries %s".formatted(moved.size(), TRIES, moved));
        assertThat(moved).as("the databases that started elsewhere").hasSizeLessThan(TRIES);
        for (String database : moved) {
            waitFor(database + " to be pulled back or reported", LIMIT)
                    .until(() -> isPinned(manager, database)
                            || cluster.agent(manager)
                                    .cluster()
                                    .path("problems")
                                    .valueStream()
                                    .filter(problem ->
                                            problem.path("code").asText().equals("data-left-behind"))
                                    .anyMatch(problem -> problem.toString().contains(database)));
            cluster.removeDatabase(manager, database);
        }
        cluster.machines.powerOn(List.of(home));
        cluster.assertNothingLost();
    }

    /**
     * Docker starts the agent's container while it is starting its Swarm manager. The lost hosts stay off during the
     * reboots, so that a lost race does not end the quarantine.
     */
    @Test
    @Order(1)
    void countsRebootsInWhichEntrypointBeatsDocker(Lab lab) {
        LosslessCluster cluster = LosslessCluster.ofThree(lab);
        Dockerd survivor = cluster.engine("m1");
        Host host = survivor.host();
        ContainerImage.load(survivor);
        List<Dockerd> lost = loseTwoHosts(cluster);
        int rules = host.routingRules().size();
        assertThat(rules).as("the rules of the quarantine").isGreaterThanOrEqualTo(lost.size());
        cluster.machines.stopTool(survivor);
        ContainerImage.on(survivor, """
                docker run -d --name holdfast --privileged --network host --pid host --restart always \
                  -v $PWD:$PWD -v $PWD/state:/var/lib/holdfast holdfast run -c $PWD/holdfast.conf""");

        List<Long> leads = new ArrayList<>();
        for (int reboot = 1; reboot <= TRIES; reboot++) {
            waitFor("the agent and a leader", LIMIT).until(() -> Swarm.leads(survivor) && isAgentUp(cluster, survivor));
            cluster.machines.powerOff(List.of(survivor));
            leads.add(bootAndMeasureLead(survivor, lab, reboot, rules).toMillis());
        }
        cluster.note("RESULT: the entrypoint beat Docker in %d of %d reboots; its leads in ms were %s"
                .formatted(leads.stream().filter(lead -> lead > 0).count(), TRIES, leads));

        survivor.awaitAnswer();
        survivor.docker("stop", "holdfast");
        survivor.docker("rm", "holdfast");
        cluster.machines.startTool(survivor);
        waitFor("the agent to load the quarantine", LIMIT).until(cluster.agent(survivor)::hasQuarantine);
        cluster.machines.powerOn(lost);
        cluster.assertNothingLost();
    }

    private static boolean isAgentUp(LosslessCluster cluster, Dockerd engine) {
        return cluster.agent(engine).httpStatus("/healthz") != 0;
    }

    /** Boots a host without the package's unit, and returns how long its rules were in place before Docker listened. */
    private static Duration bootAndMeasureLead(Dockerd engine, Lab lab, int reboot, int rules) {
        Host host = engine.host();
        try (LabProcess monitor = host.start("rule-monitor" + reboot, "ip", "-4", "monitor", "rule")) {
            host.link().restore();
            engine.relaunch(lab);
            Instant listening = host.call(LosslessOutageSoakTest::awaitSwarmPort);
            Instant restored = waitFor("the quarantine to be restored", LIMIT)
                    .until(
                            () -> monitor.lines().stream()
                                    .filter(line -> line.text().contains("blackhole")
                                            && !line.text().startsWith("Deleted"))
                                    .skip(rules - 1L)
                                    .map(LabProcess.Line::at)
                                    .findFirst()
                                    .orElse(null),
                            notNullValue());
            return restored.until(listening);
        }
    }

    /** Returns when port 2377 is open in this thread's network namespace. {@link Polling} is too slow for that. */
    private static Instant awaitSwarmPort() throws IOException {
        Instant deadline = Instant.now().plus(LIMIT);
        while (Instant.now().isBefore(deadline)) {
            for (String table : List.of("tcp", "tcp6")) {
                // The port and the state LISTEN are in hexadecimal.
                Path file = Path.of("/proc/thread-self/net", table);
                if (Files.exists(file)
                        && Files.readString(file).lines().anyMatch(line -> line.matches(".*:0949 0+:0000 0A .*"))) {
                    return Instant.now();
                }
            }
            LockSupport.parkNanos(Duration.ofMillis(5).toNanos());
        }
        throw new LabException("timed out waiting for Docker to listen on port 2377");
    }

    private static boolean isPinned(Dockerd manager, String database) {
        return !manager.awaitGet(LosslessCluster.pathOf(database))
                .at("/Spec/TaskTemplate/Placement/Constraints")
                .isEmpty();
    }

    /** Makes the last change before a power failure. It is a secret, because a deploy would move the catalog. */
    private static void changeBeforeOutage(LosslessCluster cluster) {
        cluster.addSecret(cluster.swarm.managers(), "before-outage");
        // The leader's agent has to see the change before it can make Raft store the new commit index.
        SwarmTrial.pass(SETTLE);
    }

    /** Powers off m2 and m3, changes the Swarm before that and after m1 has recovered it, and returns the two. */
    private static List<Dockerd> loseTwoHosts(LosslessCluster cluster) {
        List<Dockerd> survivor = cluster.engines("m1");
        List<Dockerd> lost = cluster.except(survivor);
        changeBeforeOutage(cluster);
        cluster.machines.powerOff(lost);
        cluster.awaitRecovery(survivor, LIMIT);
        cluster.awaitServed(cluster.near, survivor);
        cluster.change(survivor, "during-outage");
        return lost;
    }

    /** Keeps the host off until Swarm would have moved its database. Every manager has one, whichever is the leader. */
    private static void loseDatabaseHost(Lab lab, boolean leader, BiConsumer<LosslessCluster, Dockerd> turnOff) {
        LosslessCluster cluster = new LosslessCluster(lab, "m1 m2 m3", "m1 m2 m3");
        Dockerd current = cluster.swarm.awaitAllManagers(LIMIT);
        Dockerd lost = leader ? current : cluster.except(List.of(current)).getLast();
        turnOff.accept(cluster, lost);
        cluster.awaitNodeState(lost, "down");
        cluster.change(cluster.except(List.of(lost)), "during-outage");
        SwarmTrial.pass(SETTLE);
        cluster.assertNoDatabaseMoved();
        cluster.machines.powerOn(List.of(lost));
        cluster.assertNothingLost();
        assertThat(cluster.swarm.forceCalls()).as("forced recoveries").isZero();
    }
}
