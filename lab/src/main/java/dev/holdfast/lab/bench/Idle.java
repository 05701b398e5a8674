package dev.holdfast.lab.bench;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Measures the resource usage of an idle agent, on the MASTER of a Swarm with three managers and any remaining hosts as
 * workers.
 */
record Idle(int hosts) implements Benchmark {

    /** The warm-up time for quick runs. The agent polls Docker more often right after it starts. */
    private static final Duration QUICK_SETTLE = Duration.ofMinutes(2);

    /**
     * The warm-up time for full runs. The JIT compiles a method after a few hundred calls, and an idle agent calls most
     * methods less than once per second.
     */
    private static final Duration SETTLE = Duration.ofMinutes(10);

    private static final Duration WATCH = Duration.ofMinutes(1);
    private static final int SERVICES = 16;

    @Override
    public String key() {
        return "idle-" + hosts;
    }

    @Override
    public String title() {
        return "an idle Swarm of " + hosts + " hosts and " + SERVICES + " services, on the MASTER";
    }

    @Override
    public List<Metric> metrics() {
        return List.of(
                new Metric("requests", "requests to Docker", "/min", new Goal.AtMost(40)),
                new Metric("cpu", "CPU time", "% of a core", new Goal.Under(hosts > 3 ? 3 : 1.4)),
                new Metric("cpu-docker", "CPU time of dockerd", "% of a core", new Goal.Informational()),
                new Metric("private", "private memory", "MB", new Goal.AtMost(90)),
                new Metric("cpu-page", "CPU time with the status page open", "% of a core", new Goal.Under(8)),
                new Metric("memory", "memory afterward", "MB", new Goal.Under(150)),
                new Metric("doctor", "holdfast doctor", "ms", new Goal.AtMost(2_000)));
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        if (contender != Contender.HOLDFAST) {
            return metrics().stream()
                    .collect(Collectors.toMap(Metric::key, _ -> Reading.none("does not monitor the Swarm")));
        }
        try (Lab lab = Lab.create("bench")) {
            List<Dockerd> engines = SwarmCluster.start(lab, 3, hosts - 3).engines();
            Dockerd engine = engines.getFirst();
            engine.docker("service", "rm", "web");
            Swarm.createWebService(engine, "front", Swarm.AT_PORT_80_OF_EACH_HOST);
            Swarm.createWebService(engine, "app", List.of("--replicas", "6"));
            for (int i = 3; i <= SERVICES; i++) {
                Swarm.createService(engine, "worker" + i, 1);
            }
            AgentCluster cluster = new AgentCluster();
            AgentProcess agent =
                    engines.stream().map(each -> cluster.add(each, "")).toList().getFirst();
            long pid = agent.process().pid();
            // Scrape the metrics once, because an agent that has been scraped uses more memory.
            engine.host().exec("curl", "-s", "--noproxy", "*", "http://localhost:9651/metrics");
            Pair.sleep(plan.equals(Plan.QUICK) ? QUICK_SETTLE : SETTLE);
            long before = engine.requests();
            long dockerTicks = Usage.ticksOf(engine.pid());
            Reading idle = watch(pid);
            Reading docker = Reading.of((double) (Usage.ticksOf(engine.pid()) - dockerTicks) / WATCH.toSeconds());
            Reading privateMemory = Reading.of(Usage.privateBytes(pid) / 1e6);
            Reading requests = Reading.of((double) (engine.requests() - before) / WATCH.toMinutes());
            // Simulate an open status page by subscribing to its event stream.
            engine.host()
                    .start(
                            "page",
                            "curl",
                            "-sN",
                            "--noproxy",
                            "*",
                            "-o",
                            "/dev/null",
                            "http://localhost:9651/api/v1/events");
            return Map.of(
                    "requests",
                    requests,
                    "cpu",
                    idle,
                    "cpu-docker",
                    docker,
                    "private",
                    privateMemory,
                    "cpu-page",
                    watch(pid),
                    "memory",
                    Reading.of(Usage.of(pid).residentBytes() / 1e6),
                    "doctor",
                    Scale.time(plan, () -> agent.report("doctor")));
        }
    }

    /** Measures the process's CPU usage for a minute, as a percentage of one core. */
    private static Reading watch(long pid) {
        Usage before = Usage.of(pid);
        Pair.sleep(WATCH);
        return Reading.of(Usage.of(pid).percentOfACoreSince(before, (double) WATCH.toSeconds()));
    }
}
