package dev.holdfast.lab.bench;

import static dev.holdfast.lab.Polling.waitFor;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Keepalived;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.SwarmCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.DoubleStream;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Measures what happens when managers are disconnected for at least a minute. They include the leader, whose host is
 * also the MASTER and runs the only service.
 *
 * <p>Both contenders use the same priorities and an advertisement interval of one second. Holdfast has its default
 * settings. keepalived has the commonly used notify script, which forces a new cluster if a new MASTER sees no leader.
 *
 * @param managers the number of managers in the Swarm
 * @param lost how many of them are disconnected
 */
record ManagersLost(int managers, int lost) implements Benchmark {
    private static final String VIP = AgentCluster.VIP;
    private static final Duration SETTLE_LIMIT = Duration.ofSeconds(30);
    private static final Duration LEADER_LIMIT = Duration.ofMinutes(3);
    private static final Duration CUT = Duration.ofMinutes(1);

    @Override
    public String key() {
        return "lose-" + lost + "-of-" + managers;
    }

    @Override
    public String title() {
        return "%d of %d managers disconnected for at least %d s, with the leader, MASTER and service: quorum %s"
                .formatted(lost, managers, CUT.toSeconds(), quorumSurvives() ? "kept" : "lost");
    }

    private boolean quorumSurvives() {
        return managers - lost > managers / 2;
    }

    /** Returns how many forced recoveries are justified. Any more count as unnecessary. */
    private int neededForces() {
        return quorumSurvives() ? 0 : 1;
    }

    @Override
    public List<Metric> metrics() {
        return List.of(
                new Metric("wrongful-forces", "unnecessary forced recoveries", "", new Goal.AtMost(0)),
                new Metric("forces", "forced recoveries", "", new Goal.Informational()),
                new Metric("leader", "time until there is a leader", "s", new Goal.Informational()),
                new Metric("managers", "managers at the end, min", "", new Goal.AtLeast(managers)),
                new Metric("leaders", "leaders at the end, max", "", new Goal.AtMost(1)),
                new Metric("things", "services, secrets, configs and networks lost", "", new Goal.AtMost(0)));
    }

    /**
     * The result of one trial.
     *
     * @param forces the number of forced recoveries
     * @param leader the seconds until the Swarm had a leader again, or infinity if it never did
     * @param managers the number of reachable managers at the end
     * @param leaders the number of leaders at the end; more than one is a split-brain
     * @param objects how many services, secrets, configs and networks were lost
     */
    private record Trial(int forces, double leader, int managers, int leaders, int objects) {}

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        List<Trial> trials = trials(contender, plan);
        List<Double> leader = trials.stream().map(Trial::leader).toList();
        String watched = "%d concurrent trials, checked %d s after reconnection"
                .formatted(trials.size(), plan.healWatch().toSeconds());
        Reading time = leader.stream().allMatch(seconds -> seconds.isInfinite())
                ? Reading.never("not within " + LEADER_LIMIT.toSeconds() + " s")
                : Reading.of(Percentiles.of(leader, 50), leader).withNote("median");
        return Map.of(
                "wrongful-forces",
                        Reading.of(sum(trials.stream()
                                        .mapToDouble(trial -> Math.max(0, trial.forces() - neededForces()))))
                                .withNote(watched),
                "forces", Reading.of(sum(trials.stream().mapToDouble(Trial::forces))),
                "leader", time,
                "managers", Reading.of(least(trials.stream().mapToDouble(Trial::managers))),
                "leaders", Reading.of(most(trials.stream().mapToDouble(Trial::leaders))),
                "things", Reading.of(sum(trials.stream().mapToDouble(Trial::objects))));
    }

    /** Runs the trials concurrently in separate labs, because they spend nearly all of their time waiting. */
    private List<Trial> trials(Contender contender, Plan plan) {
        Callable<Trial> one = () -> {
            try (Lab lab = Lab.create("bench")) {
                return trial(contender, lab, plan.healWatch());
            }
        };
        try (ExecutorService threads = Executors.newFixedThreadPool(plan.heals())) {
            List<Trial> trials = new ArrayList<>();
            for (Future<Trial> done : threads.invokeAll(Collections.nCopies(plan.heals(), one))) {
                trials.add(done.get());
            }
            return trials;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LabException("interrupted while measuring", e);
        } catch (ExecutionException e) {
            throw new LabException("a trial failed", e);
        }
    }

    private static double sum(DoubleStream values) {
        return values.sum();
    }

    private static double least(DoubleStream values) {
        return orNaN(values.min());
    }

    private static double most(DoubleStream values) {
        return orNaN(values.max());
    }

    private static double orNaN(OptionalDouble value) {
        return value.orElse(Double.NaN);
    }

    /** Disconnects the managers, waits for a new leader, reconnects them, and inspects the Swarm after a delay. */
    private Trial trial(Contender contender, Lab lab, Duration watch) {
        SwarmCluster cluster = SwarmCluster.start(lab, managers, 0);
        moveServiceTo(cluster.managers().getFirst());
        SwarmCluster.Contents before =
                SwarmCluster.Contents.of(cluster.managers().getFirst());
        AgentCluster joined = new AgentCluster();
        for (Dockerd engine : cluster.managers()) {
            switch (contender) {
                case HOLDFAST -> joined.add(engine, "").awaitSwarmState("HAS_LEADER", SETTLE_LIMIT);
                case KEEPALIVED ->
                    Keepalived.launchOnSwarmHost(
                            engine, 100 - 10 * cluster.managers().indexOf(engine), true);
            }
        }
        lab.awaitSoleOwner(cluster.managers().getFirst().host(), VIP, SETTLE_LIMIT);
        List<Dockerd> gone = cluster.managers().subList(0, lost);
        List<Dockerd> left = cluster.managers().subList(lost, managers);
        Instant cut = Instant.now();
        gone.forEach(engine -> engine.host().link().cut());
        double leader;
        try {
            SwarmCluster.awaitLeader(left, LEADER_LIMIT);
            leader = Duration.between(cut, Instant.now()).toMillis() / 1000.0;
        } catch (LabException | ConditionTimeoutException e) {
            leader = Double.POSITIVE_INFINITY;
        }
        Duration rest = CUT.minus(Duration.between(cut, Instant.now()));
        Pair.sleep(rest.isPositive() ? rest : Duration.ZERO);
        gone.forEach(engine -> engine.host().link().restore());
        Pair.sleep(watch);
        List<Dockerd> leaders = SwarmCluster.leaders(cluster.managers());
        return new Trial(
                (int) cluster.forceCalls(),
                leader,
                leaders.stream().mapToInt(SwarmCluster::reachableManagers).max().orElse(0),
                leaders.size(),
                leaders.isEmpty()
                        ? objects(before)
                        : objects(before) - objects(SwarmCluster.Contents.of(leaders.getFirst())));
    }

    /**
     * Moves the service to a host that will be lost. If it ran on a survivor, no service would be down, and Holdfast
     * would wait ten minutes for the lost hosts.
     */
    private static void moveServiceTo(Dockerd engine) {
        // Add a constraint to move the task, and then remove it, so that Swarm is free to reschedule the service.
        for (String change : List.of("--constraint-add", "--constraint-rm")) {
            engine.docker(
                    "service",
                    "update",
                    "--detach",
                    "--no-resolve-image",
                    change,
                    "node.hostname==" + engine.host().name(),
                    "web");
            waitFor("web to run on " + engine.host(), LEADER_LIMIT)
                    .until(() -> !engine.get("/containers/json").isEmpty()
                            && !engine.get("/services/web")
                                    .at("/UpdateStatus/State")
                                    .asText()
                                    .equals("updating"));
        }
    }

    private static int objects(SwarmCluster.Contents contents) {
        return contents.services().size()
                + contents.secrets().size()
                + contents.configs().size()
                + contents.networks().size();
    }
}
