package dev.holdfast.lab.bench;

import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.MockSwarm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Measures the MASTER of three agents beside a simulated Swarm. Each service has a volume and three replicas, and each
 * replica has four earlier tasks.
 */
record Scale(int services) implements Benchmark {
    private static final Duration QUICK_SETTLE = Duration.ofSeconds(75);
    private static final Duration SETTLE = Duration.ofMinutes(5);
    private static final Duration WATCH = Duration.ofMinutes(1);

    /** The commands that only report something. */
    private static final List<String> COMMANDS = List.of(
            "status",
            "status --json",
            "status b",
            "history",
            "whatif --lose b",
            "whatif --lose b,c",
            "pin",
            "get",
            "doctor");

    private static final List<String> PATHS =
            List.of("/", "/metrics", "/healthz", "/readyz", "/api/v1/status", "/api/v1/cluster");

    @Override
    public String key() {
        return "services-" + services;
    }

    @Override
    public String title() {
        return "a simulated Swarm of " + services + " services, on the MASTER";
    }

    @Override
    public List<Metric> metrics() {
        List<Metric> metrics = new ArrayList<>();
        metrics.add(new Metric("cpu", "idle CPU time", "% of a core", new Goal.AtMost(5)));
        metrics.add(new Metric("memory", "private memory", "MB", new Goal.Informational()));
        for (String command : COMMANDS) {
            metrics.add(new Metric(command, command, "ms", new Goal.AtMost(command.equals("doctor") ? 2_000 : 1_000)));
        }
        PATHS.forEach(path -> metrics.add(new Metric(path, "GET " + path, "ms", new Goal.AtMost(1_000))));
        return metrics;
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        if (contender != Contender.HOLDFAST) {
            return metrics().stream()
                    .collect(Collectors.toMap(Metric::key, _ -> Reading.none("does not monitor the Swarm")));
        }
        try (Lab lab = Lab.create("bench")) {
            List<Host> hosts = List.of(lab.host("a"), lab.host("b"), lab.host("c"));
            lab.gateway();
            MockSwarm swarm = new MockSwarm(hosts, new MockSwarm.Size(services, 3, 5));
            AgentProcess agent = hosts.stream()
                    .map(host -> swarm.startAgent(host, lab))
                    .toList()
                    .getFirst();
            Pair.sleep(plan.equals(Plan.QUICK) ? QUICK_SETTLE : SETTLE);

            long pid = agent.process().pid();
            Usage before = Usage.of(pid);
            Pair.sleep(WATCH);
            Map<String, Reading> readings = new HashMap<>();
            readings.put("cpu", Reading.of(Usage.of(pid).percentOfACoreSince(before, (double) WATCH.toSeconds())));
            readings.put("memory", Reading.of(Usage.privateBytes(pid) / 1e6));
            COMMANDS.forEach(command -> readings.put(command, time(plan, () -> agent.report(command.split(" ", -1)))));
            PATHS.forEach(path -> readings.put(path, time(plan, () -> get(agent, path))));
            return readings;
        }
    }

    private static void get(AgentProcess agent, String path) {
        if (agent.httpStatus(path) != 200) {
            throw new LabException("GET " + path + " has failed");
        }
    }

    /** Returns the median. The pauses keep one request from being served with the work of the previous one. */
    static Reading time(Plan plan, Runnable action) {
        List<Double> millis = new ArrayList<>();
        for (int i = 0; i < plan.restarts(); i++) {
            Pair.sleep(Duration.ofMillis(1_100));
            long start = System.nanoTime();
            action.run();
            millis.add((System.nanoTime() - start) / 1e6);
        }
        return Reading.of(Percentiles.of(millis, 50), millis);
    }
}
