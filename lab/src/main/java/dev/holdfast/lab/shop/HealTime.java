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
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Implements {@code ./dev bench heal-time}. Two of three managers in a Swarm with 25 services lose power. Runs
 * alternate between Docker's default Raft snapshot interval and a short one, to compare the outage that clients
 * experience with the amount that a manager writes to its disk.
 */
public final class HealTime {
    private static final int RUNS = 5;
    private static final int SERVICES = 25;
    private static final List<Integer> INTERVALS = List.of(10_000, 10);
    private static final Duration LIMIT = Duration.ofMinutes(4);
    private static final Duration IDLE = Duration.ofSeconds(10);

    /**
     * The result of one run.
     *
     * @param lostSeconds the outage of the service that ran on a lost host
     * @param survivorSeconds the outage of the service that ran on the surviving host
     * @param deployBytes the bytes that the survivor's Docker wrote while the services were deployed
     * @param idleBytes the bytes that it wrote while it was idle
     */
    private record Run(long lostSeconds, long survivorSeconds, long deployBytes, long idleBytes) {}

    private HealTime() {}

    public static void main(String[] arguments) throws IOException {
        Map<Integer, List<Run>> runs = new TreeMap<>();
        for (int i = 0; i < RUNS; i++) {
            for (int interval : INTERVALS) {
                try (Lab lab = Lab.create("heal")) {
                    Run run = measure(lab, interval);
                    System.out.println("interval " + interval + ": " + run);
                    runs.computeIfAbsent(interval, _ -> new ArrayList<>()).add(run);
                }
            }
        }
        runs.forEach((interval, all) -> System.out.println("interval " + interval + ", medians: "
                + new Run(
                        median(all, Run::lostSeconds),
                        median(all, Run::survivorSeconds),
                        median(all, Run::deployBytes),
                        median(all, Run::idleBytes))));
    }

    private static Run measure(Lab lab, int interval) throws IOException {
        SwarmCluster cluster = SwarmCluster.start(lab, 3, 0);
        Dockerd survivor = cluster.managers().getFirst();
        // Remove the sample service of SwarmCluster.start, because deploy relies on a Swarm without any tasks.
        survivor.docker("service", "rm", "web");
        survivor.docker("swarm", "update", "--snapshot-interval=" + interval);
        Machines machines = new Machines(cluster, FailoverTool.HOLDFAST);
        lab.awaitSoleOwner(survivor.host(), AgentCluster.VIP, Polling.LIMIT);
        long atStart = writtenBytes(survivor);
        deploy(survivor);
        long deployed = writtenBytes(survivor);
        holdsFor("time to pass", IDLE, () -> true);
        long idleBytes = writtenBytes(survivor) - deployed;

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
        return new Run(
                powerLost.until(backByPort.get(81)).toSeconds(),
                stopped.until(backByPort.get(80)).toSeconds(),
                deployed - atStart,
                idleBytes);
    }

    /**
     * Starts the service "kept" on the survivor (port 80), "lost" on another host (port 81), and the rest wherever
     * Swarm places them.
     */
    private static void deploy(Dockerd manager) {
        Swarm.createWebService(
                manager,
                "kept",
                List.of("--publish=mode=host,target=80,published=80", "--constraint=node.hostname==m1"));
        awaitRunning(manager, 1);
        // No constraint is needed, because Swarm prefers a node without tasks.
        Swarm.createWebService(manager, "lost", List.of("--publish=mode=host,target=80,published=81"));
        awaitRunning(manager, 2);
        if (!manager.docker("ps", "--quiet", "--filter=name=lost").isBlank()) {
            throw new LabException("the service 'lost' was placed on the survivor");
        }
        for (int i = 2; i < SERVICES; i++) {
            // Pad the spec to the typical size of a service's labels, variables and mounts in public stack files.
            Swarm.createWebService(manager, "app" + i, List.of("--env=SETTINGS=" + "x".repeat(1000)));
        }
        awaitRunning(manager, SERVICES);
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

    private static long writtenBytes(Dockerd engine) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + engine.pid() + "/io")).stream()
                .filter(line -> line.startsWith("write_bytes:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .sum();
    }

    private static long median(List<Run> runs, ToLongFunction<Run> field) {
        return runs.stream().mapToLong(field).sorted().toArray()[runs.size() / 2];
    }
}
