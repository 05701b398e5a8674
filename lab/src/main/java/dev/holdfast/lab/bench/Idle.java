package dev.holdfast.lab.bench;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** What the agent costs on a quiet day: the MASTER of three managers with nine tasks, set up by init and join. */
record Idle() implements Figure {

    /** After a start the agent looks more often. */
    private static final Duration SETTLE = Duration.ofMinutes(2);

    /** Java compiles a method after some hundred calls, and an idle agent calls few more than once a second. */
    private static final Duration COMPILE = Duration.ofMinutes(8);

    private static final Duration WATCH = Duration.ofMinutes(2);

    @Override
    public String key() {
        return "idle";
    }

    @Override
    public String title() {
        return "a quiet Swarm of three managers and nine tasks, on the MASTER";
    }

    @Override
    public List<Metric> metrics() {
        return List.of(
                new Metric("requests", "requests to Docker", "/min", new Goal.AtMost(40)),
                new Metric("cpu", "processor time, 2 minutes after the start", "% of a core", new Goal.Under(1)),
                new Metric(
                        "cpu-later", "processor time, 12 minutes after the start", "% of a core", new Goal.Under(1)));
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        if (contender != Contender.HOLDFAST) {
            Reading none = Reading.none("it does not watch the Swarm");
            return Map.of("requests", none, "cpu", none, "cpu-later", none);
        }
        try (Lab lab = Lab.create("bench")) {
            List<Dockerd> engines = SwarmCluster.start(lab, 3, 0).managers();
            Dockerd engine = engines.getFirst();
            engine.docker("service", "rm", "web");
            Swarm.createWebService(engine, "front", Swarm.AT_PORT_80_OF_EACH_HOST);
            Swarm.createWebService(engine, "app", List.of("--replicas", "6"));
            AgentCluster cluster = new AgentCluster();
            long pid = engines.stream()
                    .map(each -> cluster.add(each, ""))
                    .toList()
                    .getFirst()
                    .process()
                    .pid();
            Pair.pass(SETTLE);
            long before = engine.requests();
            Reading early = watch(pid);
            Reading requests = Reading.of((double) (engine.requests() - before) / WATCH.toMinutes());
            Pair.pass(COMPILE);
            return Map.of("requests", requests, "cpu", early, "cpu-later", watch(pid));
        }
    }

    private static Reading watch(long pid) {
        Usage before = Usage.of(pid);
        Pair.pass(WATCH);
        return Reading.of(Usage.of(pid).percentOfACoreSince(before, (double) WATCH.toSeconds()));
    }
}
