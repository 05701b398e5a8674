package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.hasItem;

import dev.holdfast.lab.SwarmTrial.Setup;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The full matrix of failures in Swarms of 2, 3 and 5 managers, which {@code ./dev soak swarm} runs.
 * {@link SwarmTrialsTest} has a short selection.
 */
@EndToEnd
@Tag("soak")
@Tag("swarm-matrix")
@Execution(ExecutionMode.CONCURRENT)
// Start the longest tests first, so that they do not run alone at the end.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SwarmMatrixSoakTest {
    private static final int LEADER_LOSSES = 20;
    /** The default of {@code swarm.heal.hold}. */
    private static final Duration USUAL_RECOVERY_DELAY = Duration.ofSeconds(30);

    private static <T> Stream<Arguments> with(T[] scenarios, Integer... managers) {
        return Arrays.stream(managers)
                .flatMap(count -> Arrays.stream(scenarios).map(scenario -> Arguments.of(scenario, count)));
    }

    private static void run(String name, Lab lab, Setup setup, SwarmTrial.Scenario scenario) throws Exception {
        SwarmTrial.run(name, lab, setup.withClient(), scenario);
    }

    static Stream<Arguments> leaderLosses() {
        return with(LeaderLoss.values(), 3, 5);
    }

    @ParameterizedTest(name = "{0}, {1} managers")
    @MethodSource("leaderLosses")
    void doesNotForceWhileOthersCanElect(LeaderLoss loss, int managers, Lab lab) throws Exception {
        run(loss.text, lab, Setup.of(managers).withWorkers(1), loss);
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(LeaderLoss.class)
    @Order(1)
    void doesNotForceAfterTwentyLeaderLosses(LeaderLoss loss, Lab lab) throws Exception {
        run(loss.text + ", " + LEADER_LOSSES + " times", lab, Setup.of(3), trial -> {
            for (int i = 0; i < LEADER_LOSSES; i++) {
                loss.inject(trial);
            }
            trial.assertForces(0);
        });
    }

    static Stream<Arguments> quorumLosses() {
        return Stream.concat(Stream.of(Arguments.of(QuorumLoss.AT_ONCE, 2)), with(QuorumLoss.values(), 3, 5));
    }

    @ParameterizedTest(name = "back {0}, {1} managers")
    @MethodSource("quorumLosses")
    void healsLostQuorumOnceAndRejoinsAll(QuorumLoss back, int managers, Lab lab) throws Exception {
        run("quorum lost, hosts return " + back.text, lab, Setup.of(managers).withWorkers(1), back);
    }

    /**
     * m2 returns while m1, through which it had joined, stays away. Docker then fails to start m2's manager, and
     * Holdfast has to make the node leave and rejoin unless a later attempt succeeds.
     */
    @Test
    void rejoinsManagerStuckOnDeadPeer(Lab lab) throws Exception {
        run("quorum lost, a manager returns without the one that it had joined", lab, Setup.of(3), trial -> {
            Dockerd second = trial.manager(2);
            QuorumLoss.loseAndRecover(trial, List.of(trial.manager(1), second));
            Instant returned = second.host().link().restore();
            waitFor("the managers that m2 sees", SwarmTrial.REJOIN)
                    .until(() -> SwarmCluster.reachableManagers(second), equalTo(2));
            trial.took("manager again", returned);
            trial.assertRecovered(trial.manager(1).host().link().restore());
            trial.assertForces(1);
        });
    }

    /** The MASTER still reaches its gateway, while the two other managers keep the quorum. */
    @Test
    void doesNotForceIfOnlySwarmNetworkFails(Lab lab) throws Exception {
        run("the Swarm's own network fails on the MASTER, the gateway is on another", lab, Setup.of(3), trial -> {
            trial.cluster().gateway().attach("eth1", "10.78.0.1/24");
            for (Host host : SwarmCluster.hosts(trial.managers())) {
                host.exec("sh", "-c", "echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore");
                host.attach("eth1", host.address().replace("10.77.", "10.78.") + "/24");
                host.exec("ip", "route", "replace", "default", "via", "10.78.0.1");
            }
            Dockerd master = trial.manager(1);
            master.host().link().cut();
            assertThat(master.host().succeeds("ping", "-c1", "-w5", "10.78.0.1"))
                    .isTrue();
            SwarmCluster.awaitLeader(trial.managersExcept(List.of(master)), SwarmTrial.RAFT);
            trial.agent(master).awaitSwarmState("NO_LEADER", SwarmTrial.RAFT);
            SwarmTrial.pass(trial.recoveryDelay().plus(SwarmTrial.WATCH));
            trial.assertForces(0);
            trial.assertRecovered(master.host().link().restore());
            trial.assertForces(0);
        });
    }

    /**
     * The MASTER reaches its gateway, and receives the advertisements of the two other managers, which keep the quorum.
     */
    @Test
    void doesNotForceOnOneWayCut(Lab lab) throws Exception {
        run("leader's host is not heard by the other managers, but by the gateway", lab, Setup.of(3), trial -> {
            Dockerd master = trial.manager(1);
            List<Dockerd> others = trial.managersExcept(List.of(master));
            trial.cluster().network().dropOutgoing(master.host(), SwarmCluster.hosts(others));
            SwarmCluster.awaitLeader(others, SwarmTrial.RAFT);
            trial.agent(master).awaitSwarmState("NO_LEADER", SwarmTrial.RAFT);
            SwarmTrial.pass(trial.recoveryDelay().plus(SwarmTrial.WATCH));
            trial.assertForces(0);
            trial.agent(master).awaitRefusal("manager-may-be-blocked", SwarmTrial.SOON);
            // Their advertisements stop, but they still have the quorum.
            others.reversed().forEach(engine -> trial.agent(engine).terminate());
            SwarmTrial.pass(Duration.ofMinutes(1));
            trial.assertForces(0);
            trial.agent(master).terminate();
            trial.agent(master).restart();
            SwarmTrial.pass(trial.recoveryDelay().plus(Duration.ofMinutes(1)));
            trial.assertForces(0);
            others.forEach(engine -> trial.agent(engine).restart());
            trial.cluster().network().restore();
            trial.assertRecovered(Instant.now());
            trial.assertForces(0);
        });
    }

    @Test
    void hostReturningAfterRecoveryStaysBackupUntilItRejoins(Lab lab) throws Exception {
        run("quorum lost, the preferred host returns, with track.swarm", lab, Setup.of(2), trial -> {
            Dockerd preferred = trial.manager(1);
            AgentProcess agent = trial.agent(preferred);
            agent.process().kill();
            preferred.kill();
            QuorumLoss.awaitRecovery(trial, trial.manager(2), Instant.now());
            // Block the manager port, because the time until a manager learns of the forced recovery is unpredictable.
            preferred.host().exec("iptables", "-I", "OUTPUT", "-p", "tcp", "--dport", "2377", "-j", "REJECT");
            trial.powerOn(List.of(preferred));
            agent.awaitSwarmState("NO_LEADER", SwarmTrial.RAFT);
            holdsFor(
                    "m2 to keep the VIP",
                    SwarmTrial.WATCH,
                    () -> !preferred.host().holds(Router.VIP));
            preferred.host().exec("iptables", "-D", "OUTPUT", "1");
            trial.assertRecovered(Instant.now());
            lab.awaitSoleOwner(preferred.host(), Router.VIP, SwarmTrial.RAFT);
            trial.assertForces(1);
        });
    }

    @Test
    void hostRepluggedAfterRecoveryStaysBackupButCanTakeOver(Lab lab) throws Exception {
        run("quorum lost, the preferred host's cable returns, with track.swarm", lab, Setup.of(2), trial -> {
            Dockerd preferred = trial.manager(1);
            Host host = preferred.host();
            host.link().unplug();
            QuorumLoss.awaitRecovery(trial, trial.manager(2), Instant.now());
            trial.agent(preferred).awaitSwarmState("NO_LEADER", SwarmTrial.RAFT);
            trial.waitOutDelay();
            host.exec("iptables", "-I", "OUTPUT", "-p", "tcp", "--dport", "2377", "-j", "REJECT");
            host.link().plug();
            holdsFor("m2 to keep the VIP", SwarmTrial.WATCH, () -> !host.holds(Router.VIP));
            trial.agent(trial.manager(2)).process().kill();
            waitFor("m1 to take over", SwarmTrial.SOON).until(() -> host.holds(Router.VIP));
            trial.agent(trial.manager(2)).restart();
            host.exec("iptables", "-D", "OUTPUT", "1");
            trial.assertRecovered(Instant.now());
            trial.assertForces(1);
        });
    }

    /** m2 has discarded its Swarm state in favor of m1's, which shows m3 that its own state is outdated. */
    @Test
    void waitsForLostRecoveringManager(Lab lab) throws Exception {
        SwarmTrial.run("the recovering manager is lost while the others return", lab, Setup.of(3), trial -> {
            Dockerd recoveringManager = trial.manager(1);
            Dockerd last = trial.manager(3);
            // A service that is lost with m1 gives the others a reason to force as soon as the recovery delay has
            // passed.
            trial.managersExcept(List.of(recoveringManager))
                    .forEach(engine -> setAvailability(recoveringManager, engine, "pause"));
            Swarm.createService(recoveringManager, "single", 1);
            trial.managersExcept(List.of(recoveringManager))
                    .forEach(engine -> setAvailability(recoveringManager, engine, "active"));
            trial.waitOutDelay();
            QuorumLoss.loseAndRecover(trial, trial.managersExcept(List.of(recoveringManager)));
            trial.configure(last, "heal.patience = 10m");
            Swarm.createSecret(recoveringManager, "later", "made after the force");
            trial.manager(2).host().link().restore();
            waitFor("m2 to drop its copy", SwarmTrial.REJOIN)
                    .until(() -> !trial.manager(2)
                            .get("/info")
                            .at("/Swarm/ControlAvailable")
                            .asBoolean(true));
            trial.agent(recoveringManager).process().kill();
            recoveringManager.kill();
            trial.agent(trial.manager(2)).awaitSwarmState("WORKER", SwarmTrial.RAFT);
            trial.agent(trial.manager(2)).reload(withLowestPriority(trial.manager(2)));
            last.host().link().restore();
            waitFor("m3 to wait for the newer copy, or to force", SwarmTrial.REJOIN)
                    .until(() -> trial.cluster().forceCalls() > 1
                            || trial.agent(last).command("status", "localhost").contains("newer-state-unreachable"));
            // Meanwhile, m2 may try to join m1 and end up broken. Its agent then needs two minutes to join again.
            SwarmTrial.pass(Duration.ofMinutes(1));
            trial.assertForces(1);
            trial.powerOn(List.of(recoveringManager));
            trial.assertKept(trial.cluster().awaitAllManagers(SwarmTrial.REJOIN.plus(SwarmTrial.REJOIN)));
            waitFor("the secrets")
                    .until(() -> Swarm.secrets(trial.cluster().awaitAllManagers(SwarmTrial.RAFT)), hasItem("later"));
            trial.assertForces(1);
        });
    }

    private static void setAvailability(Dockerd manager, Dockerd node, String availability) {
        Swarm.setAvailability(manager, node.host().name(), availability);
    }

    private static String withLowestPriority(Dockerd engine) {
        return engine.host().read("holdfast.conf") + "holdfast.vrrp.instances.VI_1.priority = 1\n";
    }

    /** Neither host can know that the other has forced a new cluster. */
    @Test
    void mergesHostsThatHealedInTurn(Lab lab) throws Exception {
        SwarmTrial.run("each host recovers while the other is away", lab, Setup.of(2), trial -> {
            Dockerd first = trial.manager(1);
            Dockerd second = trial.manager(2);
            QuorumLoss.loseAndRecover(trial, List.of(second));
            waitFor("m1 to finish the recovery", SwarmTrial.RAFT)
                    .until(() -> first.host().read("state/memory.json").matches("(?s).*\"epoch\" ?: ?1.*"));
            first.docker(
                    "node", "update", "--label-add", "disk=ssd", first.host().name());
            trial.agent(first).process().kill();
            first.kill();
            QuorumLoss.awaitRecovery(trial, second, second.host().link().restore());
            trial.powerOn(List.of(first));
            SwarmCluster.awaitLeader(List.of(first), SwarmTrial.RAFT);
            waitFor("the label to prevent the merge", SwarmTrial.REJOIN)
                    .until(() -> trial.managers().stream()
                            .anyMatch(engine -> trial.agent(engine)
                                    .tryCommand("status", "localhost")
                                    .out()
                                    .contains("they differ in node")));
            first.docker("node", "update", "--label-rm", "disk", first.host().name());
            Instant both = Instant.now();
            trial.assertKept(trial.cluster().awaitAllManagers(SwarmTrial.REJOIN.plus(SwarmTrial.RAFT)));
            trial.took("healthy", both);
            trial.assertForces(2);
        });
    }

    /** Waiting for three timeouts would take 84 s. */
    @Test
    void movesVipOffHungDockerAfterOneTimeout(Lab lab) throws Exception {
        run("the MASTER's engine hangs, with track.swarm", lab, Setup.of(3), trial -> {
            Dockerd master = trial.manager(1);
            waitFor("the tracker to be up", SwarmTrial.SOON)
                    .until(() ->
                            trial.agent(master).command("status", "localhost").contains("swarm health: UP"));
            master.pause();
            lab.awaitSoleOwner(trial.manager(2).host(), Router.VIP, Duration.ofSeconds(70));
            master.resume();
            trial.assertRecovered(Instant.now());
            trial.assertForces(0);
        });
    }

    /** The only task of a service with a host-mode port runs on a host other than the MASTER. */
    @Test
    void reportsPortMissingAtVip(Lab lab) throws Exception {
        SwarmTrial.run(
                "a port in host mode is not on the MASTER", lab, Setup.of(1).withWorkers(1), trial -> {
                    Dockerd master = trial.manager(1);
                    setAvailability(master, master, "pause");
                    master.docker(
                            "service",
                            "create",
                            "--quiet",
                            "--no-resolve-image",
                            "--name",
                            "shop",
                            "--publish",
                            "mode=host,target=80,published=8088",
                            Dockerd.IMAGE,
                            "/bin/busybox",
                            "httpd",
                            "-f");
                    setAvailability(master, master, "active");
                    AgentProcess agent = trial.agent(master);
                    waitFor("a warning", SwarmTrial.RAFT)
                            .until(() -> agent.tryCommand("status").out().contains("[port-not-at-vip]"));
                    assertThat(agent.tryCommand("status", "--json").out())
                            .contains("port 8088 of shop is published only on w1");
                    master.docker("service", "scale", "--detach", "shop=2");
                    waitFor("no warning", SwarmTrial.RAFT)
                            .until(() -> !agent.tryCommand("status").out().contains("[port-not-at-vip]"));
                });
    }

    @Test
    void onlyOneOfTwoMastersForces(Lab lab) throws Exception {
        run("quorum lost, both survivors are MASTER of an instance", lab, Setup.of(4), trial -> {
            List<Dockerd> survivors = trial.managers().subList(0, 2);
            trial.shareLoadWith(survivors.getLast());
            List<Dockerd> lost = trial.managersExcept(survivors);
            lost.forEach(engine -> engine.host().link().cut());
            waitFor("a forced recovery", SwarmTrial.REJOIN)
                    .until(() -> trial.cluster().forceCalls() > 0);
            SwarmCluster.awaitLeader(survivors, SwarmTrial.RAFT);
            SwarmTrial.pass(trial.recoveryDelay().plus(SwarmTrial.WATCH));
            trial.assertForces(1);
            lost.forEach(engine -> engine.host().link().restore());
            trial.assertRecovered(Instant.now());
            trial.assertForces(1);
        });
    }

    @Test
    void expectsHostBackAfterShutdown(Lab lab) throws Exception {
        run("quorum lost by a shutdown, with patience", lab, Setup.of(2), trial -> {
            Dockerd leaving = trial.manager(2);
            Dockerd survivor = trial.manager(1);
            trial.configure(survivor, "heal.patience = 10m");
            trial.agent(leaving).terminate();
            leaving.stop();
            leaving.host().link().cut();
            waitFor("m1 to expect m2 back", SwarmTrial.REJOIN)
                    .until(() ->
                            trial.agent(survivor).command("status", "localhost").contains("was shut down"));
            trial.waitOutDelay();
            leaving.host().link().restore();
            trial.powerOn(List.of(leaving));
            trial.assertRecovered(Instant.now());
            trial.assertForces(0);
        });
    }

    static Stream<Partition> partitions() {
        return Partition.all();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("partitions")
    void recoversFromPartition(Partition partition, Lab lab) throws Exception {
        run(partition.toString(), lab, Setup.of(partition.managers()), partition);
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(ManagerFault.class)
    void recoversManagerThatCannotParticipate(ManagerFault fault, Lab lab) throws Exception {
        SwarmTrial.run(fault.text, lab, Setup.of(3), fault);
    }

    /** With rejoin off, the agent can only print the commands. */
    @Test
    void printedStepsRepairDamagedRaftState(Lab lab) throws Exception {
        SwarmTrial.run(
                "one manager's raft log is damaged, and its operator follows the printed steps",
                lab,
                Setup.of(3),
                trial -> {
                    Dockerd engine = trial.manager(3);
                    trial.configure(engine, "heal.rejoin = off");
                    ManagerFault.DAMAGED.breakNode(trial, engine);
                    engine.restart(trial.lab());
                    trial.agent(engine).awaitSwarmState("BROKEN", SwarmTrial.RAFT);
                    trial.followAdvice(engine);
                    trial.cluster().awaitAllManagers(SwarmTrial.REJOIN);
                    trial.assertForces(0);
                    trial.assertKept(engine);
                });
    }

    static Stream<Arguments> networkFaults() {
        return with(NetworkFault.values(), 2, 3);
    }

    @ParameterizedTest(name = "{0}, {1} managers")
    @MethodSource("networkFaults")
    void leavesOneLeaderAfterNetworkFault(NetworkFault network, int managers, Lab lab) throws Exception {
        run(network.text, lab, Setup.of(managers), network);
    }

    static Stream<Arguments> coldBoots() {
        return with(ColdBoot.values(), 2, 3);
    }

    @ParameterizedTest(name = "{0}, {1} managers")
    @MethodSource("coldBoots")
    void forcesAfterColdBootOnlyIfOthersStayAway(ColdBoot boot, int managers, Lab lab) throws Exception {
        run(boot.text, lab, Setup.of(managers).withRecoveryDelay(USUAL_RECOVERY_DELAY), boot);
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(AgentKilled.class)
    void forcesOnceIfAgentIsKilledAtAnyStep(AgentKilled step, Lab lab) throws Exception {
        run(step.text, lab, Setup.of(2).withProxies(), step);
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(EngineFault.class)
    void isNotMisledByFaultyDocker(EngineFault engine, Lab lab) throws Exception {
        run(engine.text, lab, Setup.of(3).withProxies(), engine);
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(NoSwarmToHeal.class)
    void doesNotForceIfForceCannotHelp(NoSwarmToHeal state, Lab lab) throws Exception {
        run(state.text, lab, Setup.of(state.managers), state);
    }
}
