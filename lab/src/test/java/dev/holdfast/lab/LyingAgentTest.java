package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Tests how much harm a {@link LyingAgent} can do to a Swarm of three managers and a worker. */
@EndToEnd
@Tag("attack")
@Order(2)
@ResourceLock("engines")
class LyingAgentTest {
    private static final Duration SOON = Polling.LIMIT;
    /** Longer than the two minutes that an agent waits before it takes its node out of the Swarm. */
    private static final Duration LONG_ENOUGH_TO_LEAVE = Duration.ofSeconds(130);

    private static final String SECRET = "a secret that the liar has as well";
    private static final String NEXT = "a secret that the liar does not have";

    private static String config(Dockerd engine, int priority, String secret, List<Host> agents) {
        Host host = engine.host();
        return SwarmStatesTest.config(host, priority, engine.url(), "")
                + "holdfast.peers { seeds = [%s], secret { file = \"%s\" } }\n"
                        .formatted(
                                agents.stream()
                                        .map(each -> '"' + each.address() + '"')
                                        .collect(Collectors.joining(", ")),
                                host.writeSecret("peers", secret + "\n"));
    }

    @Test
    void lyingAgentBlocksNothingAndIsReportedUntilShutOut(Lab lab) {
        SwarmCluster cluster = SwarmCluster.start(lab, 3, 1);
        List<Dockerd> managers = cluster.managers();
        List<Dockerd> lost = managers.subList(0, 2);
        Dockerd survivor = managers.getLast();
        Dockerd worker = cluster.workers().getFirst();
        managers.getFirst()
                .docker(
                        "service",
                        "create",
                        "--quiet",
                        "--detach",
                        "--no-resolve-image",
                        "--name",
                        "on-worker",
                        "--constraint",
                        "node.role==worker",
                        Dockerd.IMAGE,
                        "/bin/busybox",
                        "sleep",
                        "100000");
        Host liar = lab.host("liar");
        List<Host> honest = SwarmCluster.hosts(cluster.engines());
        List<Host> all = Stream.concat(honest.stream(), Stream.of(liar)).toList();
        // The last manager has the highest priority, so it owns the VIP.
        List<AgentProcess> agents = cluster.engines().stream()
                .map(engine ->
                        AgentProcess.start(engine.host(), config(engine, priority(cluster, engine), SECRET, all)))
                .toList();
        AgentProcess master = agents.get(2);
        lab.awaitSoleOwner(survivor.host(), Router.VIP, SOON);
        waitFor("the task to run", SwarmTrial.RAFT).until(() -> !task(worker).isBlank());
        String task = task(worker);
        List<List<String>> calls =
                cluster.engines().stream().map(Dockerd::mutatingCalls).toList();

        LyingAgent.start(
                liar,
                SECRET,
                honest,
                survivor.awaitGet("/swarm").path("ID").asText(),
                managers.stream().map(Dockerd::nodeId).toList());
        waitFor("the liar to be heard", SOON)
                .until(() -> master.command("status", "localhost").contains("liar"));
        holdsFor(
                "no node leaves, no agent forces, and the task keeps running",
                LONG_ENOUGH_TO_LEAVE,
                () -> cluster.engines().stream()
                                .map(Dockerd::mutatingCalls)
                                .toList()
                                .equals(calls)
                        && task(worker).equals(task));

        lost.forEach(engine -> engine.host().link().cut());
        master.awaitSwarmState("NO_LEADER", SwarmTrial.RAFT);
        master.awaitRefusal("peer-sees-leader", SOON);
        assertThat(master.command("status", "localhost")).contains("another agent still sees a Swarm leader", "liar");
        assertThat(cluster.forceCalls()).isZero();

        reload(cluster, List.of(survivor, worker), agents, honest);
        SwarmCluster.awaitLeader(List.of(survivor), SwarmTrial.RAFT);
        dialOnly(survivor, worker);
        lost.forEach(engine -> engine.host().link().restore());
        reload(cluster, lost, agents, honest);
        cluster.awaitAllManagers(SwarmTrial.REJOIN);
        assertThat(cluster.forceCalls()).isOne();
        assertThat(task(worker)).as("the same task as at first").isEqualTo(task);
    }

    /**
     * Redirects the worker's Swarm connections to one manager. Otherwise, a worker dials a random manager, lost ones
     * included, after a backoff of up to 8 s. If it misses the new leader for 30 s, Swarm replaces its tasks, with or
     * without a liar. {@link DataTest} covers that case. Only call this after the forced recovery, because the redirect
     * would make the worker's agent report that the lost managers respond.
     */
    private static void dialOnly(Dockerd manager, Dockerd worker) {
        worker.host().exec("nft", """
                table ip dial {
                    chain output { type nat hook output priority -100; tcp dport 2377 dnat to %s; }
                }
                """.formatted(manager.host().address()));
    }

    private static int priority(SwarmCluster cluster, Dockerd engine) {
        return engine.equals(cluster.managers().getLast())
                ? 200
                : 100 - cluster.engines().indexOf(engine);
    }

    private static String task(Dockerd worker) {
        return worker.docker("ps", "-q", "--filter", "label=com.docker.swarm.service.name=on-worker");
    }

    /** Locks the liar out as an operator would, by giving the honest agents a new secret. */
    private static void reload(SwarmCluster cluster, List<Dockerd> some, List<AgentProcess> agents, List<Host> honest) {
        for (Dockerd engine : some) {
            agents.get(cluster.engines().indexOf(engine))
                    .reload(config(engine, priority(cluster, engine), NEXT, honest));
        }
    }
}
