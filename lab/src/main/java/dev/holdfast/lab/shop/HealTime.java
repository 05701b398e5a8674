package dev.holdfast.lab.shop;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.Polling;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Implements {@code ./dev bench heal-time}. Two of three managers lose power, in a Swarm with few services and in one
 * with many. Each run prints the survivor's log, from which the phases of the recovery can be read.
 */
public final class HealTime {
    private static final int RUNS = 3;
    private static final List<Integer> SIZES = List.of(2, 25);
    private static final Duration LIMIT = Duration.ofMinutes(4);

    /** Long enough for the agents to list the services, as they would have in a cluster that has been running. */
    private static final Duration SETTLE = Duration.ofSeconds(10);

    /**
     * The result of one run.
     *
     * @param lostSeconds the outage of the service that ran on a lost host
     * @param survivorSeconds the outage of the service that ran on the surviving host
     */
    private record Run(long lostSeconds, long survivorSeconds) {}

    private HealTime() {}

    public static void main(String[] arguments) {
        for (int services : SIZES) {
            List<Run> runs = new ArrayList<>();
            for (int i = 0; i < RUNS; i++) {
                runs.add(measure(services));
                System.out.println(services + " services: " + runs.getLast());
            }
            System.out.println(services + " services, medians: "
                    + new Run(median(runs, Run::lostSeconds), median(runs, Run::survivorSeconds)));
        }
    }

    private static Run measure(int services) {
        try (Lab lab = Lab.create("heal")) {
            return measure(lab, services);
        }
    }

    private static Run measure(Lab lab, int services) {
        SwarmCluster cluster = SwarmCluster.start(lab, 3, 0);
        Dockerd survivor = cluster.managers().getFirst();
        // Remove the sample service of SwarmCluster.start, because deploy relies on a Swarm without any tasks.
        survivor.docker("service", "rm", "web");
        Machines machines = new Machines(cluster, FailoverTool.HOLDFAST);
        lab.awaitSoleOwner(survivor.host(), AgentCluster.VIP, Polling.LIMIT);
        deploy(survivor, services);
        holdsFor("time to pass", SETTLE, () -> true);

        Host client = lab.host("client");
        Instant powerLost = Instant.now();
        machines.powerOff(cluster.managers().subList(1, 3));
        waitFor("the forced recovery to stop the survivor's service", LIMIT).until(() -> !answers(client, 80));
        Instant stopped = Instant.now();
        // The first disruptive action is the forced recovery itself, and the second is the restart of Docker.
        waitFor("the restart of Docker", LIMIT)
                .until(() -> survivor.disruptiveActions().size() > 1);
        Map<Integer, Instant> backByPort = new TreeMap<>();
        waitFor("both services", LIMIT).until(() -> {
            Stream.of(80, 81)
                    .filter(port -> answers(client, port))
                    .forEach(port -> backByPort.putIfAbsent(port, Instant.now()));
            return backByPort.size() == 2;
        });
        machines.agent(survivor).process().lines().stream()
                .filter(line -> line.at().isAfter(powerLost))
                .forEach(line -> System.out.printf(
                        "%6.1f s  %.160s%n", powerLost.until(line.at()).toMillis() / 1e3, line.text()));
        return new Run(
                powerLost.until(backByPort.get(81)).toSeconds(),
                stopped.until(backByPort.get(80)).toSeconds());
    }

    /**
     * Starts the service "kept" on the survivor (port 80), "lost" on another host (port 81), and the rest wherever
     * Swarm places them. Like the services of a stack, they share an overlay network.
     */
    private static void deploy(Dockerd manager, int services) {
        Swarm.createNetwork(manager, "stack");
        create(
                manager,
                "kept",
                List.of("--publish=mode=host,target=80,published=80", "--constraint=node.hostname==m1"));
        awaitRunning(manager, 1);
        // No constraint is needed, because Swarm prefers a node without tasks.
        create(manager, "lost", List.of("--publish=mode=host,target=80,published=81"));
        awaitRunning(manager, 2);
        if (!manager.docker("ps", "--quiet", "--filter=name=lost").isBlank()) {
            throw new LabException("the service 'lost' was placed on the survivor");
        }
        for (int i = 2; i < services; i++) {
            // Pad the spec to the typical size of a service's labels, variables and mounts in public stack files.
            create(manager, "app" + i, List.of("--env=SETTINGS=" + "x".repeat(1000)));
        }
        awaitRunning(manager, services);
    }

    private static void create(Dockerd manager, String name, List<String> options) {
        // The lab's kernel may lack ip_vs, which the default endpoint mode needs.
        Swarm.createWebService(
                manager,
                name,
                Stream.concat(Stream.of("--network=stack", "--endpoint-mode=dnsrr"), options.stream())
                        .toList());
    }

    private static void awaitRunning(Dockerd manager, int services) {
        waitFor(services + " services", LIMIT)
                .until(() -> manager.docker("service", "ls", "--format={{.Replicas}}")
                                .lines()
                                .filter("1/1"::equals)
                                .count()
                        == services);
    }

    private static boolean answers(Host client, int port) {
        return client.succeeds("curl", "--silent", "--max-time", "1", "http://" + AgentCluster.VIP + ":" + port);
    }

    private static long median(List<Run> runs, ToLongFunction<Run> field) {
        return runs.stream().mapToLong(field).sorted().toArray()[runs.size() / 2];
    }
}
