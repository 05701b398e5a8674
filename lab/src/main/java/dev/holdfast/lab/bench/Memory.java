package dev.holdfast.lab.bench;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.SwarmCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Resident memory with one virtual router. Holdfast is one of three managers, set up by init and join, and was scraped once. */
record Memory() implements Figure {
    private static final double LIMIT_MEGABYTES = 130;

    @Override
    public String key() {
        return "memory";
    }

    @Override
    public String title() {
        return "resident memory, one instance, 1 s adverts, Holdfast with a Swarm and the channel";
    }

    @Override
    public List<Metric> metrics() {
        return List.of(new Metric("rss", "RSS, all processes", "MB", new Goal.Under(LIMIT_MEGABYTES)));
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        try (Lab lab = Lab.create("bench")) {
            long pid = contender == Contender.HOLDFAST
                    ? firstOfThreeManagers(lab)
                    : contender
                            .launch(lab.host("node"), RouterConfig.one(2, 1000, Pair.LOW))
                            .process()
                            .pid();
            Pair.pass(plan.memory());
            return Map.of(
                    "rss",
                    Reading.of(Usage.of(pid).residentBytes() / 1e6)
                            .noting(plan.memory().toSeconds() + " s after the start"));
        }
    }

    private static long firstOfThreeManagers(Lab lab) {
        AgentCluster cluster = new AgentCluster();
        List<AgentProcess> agents = SwarmCluster.start(lab, 3, 0).managers().stream()
                .map(engine -> cluster.add(engine, ""))
                .toList();
        agents.getFirst().awaitSwarmState("HAS_LEADER", Duration.ofMinutes(1));
        return agents.getFirst().process().pid();
    }
}
