package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Runs up to thirty agents with sixty VIPs, and prints the cost. Each VIP is a separate instance on every host, which
 * is the most expensive configuration.
 */
@EndToEnd
@Tag("soak")
@Isolated
class ManyAgentsTest {
    /**
     * The agents form a full mesh on one machine, and two cores cannot run thirty. There are always more than twelve,
     * because that is where the status switches to its brief form.
     */
    private static final int AGENTS = Math.clamp(8L * Runtime.getRuntime().availableProcessors(), 16, 30);

    private static final int ADDRESSES = 60;
    private static final Duration SOON = Polling.LIMIT;
    private static final Duration MEASURED = Duration.ofSeconds(30);

    @Test
    void pageAndStatusShowAllAgents(Lab lab) {
        List<AgentProcess> agents = new ArrayList<>();
        for (int count : List.of(3, AGENTS)) {
            while (agents.size() < count) {
                Host host = lab.host("h" + agents.size());
                agents.add(AgentProcess.start(host, config(host, agents.size()) + AgentCluster.sameSecret(host)));
            }
            AgentProcess first = agents.getFirst();
            // The status command times out while so many agents are starting.
            waitFor("hosts in view", SOON)
                    .ignoreException(LabException.class)
                    .until(
                            () -> first.command("status")
                                    .lines()
                                    .filter(line -> line.contains(" BACKUP"))
                                    .count(),
                            equalTo((long) count));
            waitFor("problems", SOON)
                    .ignoreException(LabException.class)
                    .until(
                            () -> first.json("status", "--all", "--json")
                                    .path("problems")
                                    .toString(),
                            equalTo("[]"));
            // Measure an agent that has not been asked for the status of the whole cluster.
            ProcessHandle idle = ProcessHandle.of(agents.get(1).process().pid()).orElseThrow();
            Duration before = idle.info().totalCpuDuration().orElseThrow();
            SwarmTrial.pass(MEASURED);
            Duration cpu = idle.info().totalCpuDuration().orElseThrow().minus(before);
            List<Long> status = Stream.generate(() -> millis(() -> first.command("status")))
                    .limit(5)
                    .toList();
            long page = millis(
                    () -> assertThat(first.cluster().findValues("status")).hasSize(count));
            System.out.printf(
                    Locale.ROOT,
                    "%d agents: status %s ms, page %d ms, an agent uses %.2f %% of a core%n",
                    count,
                    status,
                    page,
                    100.0 * cpu.toMillis() / MEASURED.toMillis());
        }
        holdsFor(
                "the agent to serve an open page",
                MEASURED,
                () -> agents.getFirst().cluster().path("addresses").size() == ADDRESSES);
    }

    private static long millis(Runnable task) {
        long start = System.nanoTime();
        task.run();
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
    }

    private static String config(Host host, int number) {
        return IntStream.rangeClosed(1, ADDRESSES)
                .mapToObj(id ->
                        "VI_%d { interface = eth0, virtual-router-id = %d, priority = %d, addresses = [\"10.77.0.%d/24\"] }"
                                .formatted(id, id, 200 - 5 * ((id + number) % AGENTS), 120 + id))
                .collect(Collectors.joining(
                        "\n",
                        "holdfast { node = " + host.name() + ", swarm.enabled = false, vrrp.instances {\n",
                        "\n} }"));
    }
}
