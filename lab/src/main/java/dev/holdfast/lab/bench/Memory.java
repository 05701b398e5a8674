package dev.holdfast.lab.bench;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * Measures resident memory with one VRRP instance. Holdfast runs on one of three Swarm managers, and its metrics and
 * status are queried regularly.
 *
 * @param services the number of services in the Swarm; the goal is only defined for one
 */
record Memory(int services) implements Benchmark {
    private static final double LIMIT_MEGABYTES = 140;
    private static final Duration SCRAPE_INTERVAL = Duration.ofSeconds(15);

    @Override
    public String key() {
        return "memory-" + services;
    }

    @Override
    public String title() {
        return "resident memory, one instance, 1 s advertisements, Holdfast with peers and a %d-service Swarm"
                .formatted(services);
    }

    @Override
    public List<Metric> metrics() {
        Goal goal = services == 1 ? new Goal.Under(LIMIT_MEGABYTES) : new Goal.Informational();
        return List.of(new Metric("rss", "RSS, all processes", "MB", goal));
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        try (Lab lab = Lab.create("bench")) {
            if (contender != Contender.HOLDFAST) {
                // A short wait is enough, because keepalived allocates no more memory after it has started.
                Running router = contender.launch(lab.host("node"), RouterConfig.one(2, 1000, Pair.LOW));
                Pair.sleep(Plan.QUICK.memory());
                return read(router.process().pid(), Plan.QUICK.memory());
            }
            AgentProcess agent = firstOfThreeManagers(lab);
            Instant end = Instant.now().plus(plan.memory());
            while (Instant.now().isBefore(end)) {
                agent.metrics();
                agent.cluster();
                Pair.sleep(SCRAPE_INTERVAL);
            }
            return read(agent.process().pid(), plan.memory());
        }
    }

    private static Map<String, Reading> read(long pid, Duration age) {
        return Map.of(
                "rss",
                Reading.of(Usage.of(pid).residentBytes() / 1e6).withNote(age.toSeconds() + " s after the start"));
    }

    private AgentProcess firstOfThreeManagers(Lab lab) {
        List<Dockerd> managers = SwarmCluster.start(lab, 3, 0).managers();
        // The new Swarm already has one service.
        for (int i = 2; i <= services; i++) {
            Swarm.createWebService(managers.getFirst(), "app" + i, List.of("--replicas", "2", "--network", "backend"));
        }
        AgentCluster cluster = new AgentCluster();
        List<AgentProcess> agents =
                managers.stream().map(engine -> cluster.add(engine, "")).toList();
        agents.getFirst().awaitSwarmState("HAS_LEADER", Duration.ofMinutes(1));
        return agents.getFirst();
    }
}
