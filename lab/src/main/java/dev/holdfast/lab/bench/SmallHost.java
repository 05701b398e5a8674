package dev.holdfast.lab.bench;

import static dev.holdfast.lab.Polling.waitFor;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.AlertReceiver;
import dev.holdfast.lab.CpuLimit;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.LabProcess;
import dev.holdfast.lab.Polling;
import dev.holdfast.lab.ShortRequests;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/**
 * Measures the cost of restarting the agent and of {@code holdfast status} under CPU limits. There are three managers.
 * Only the first runs the web service {@code proxy}, so clients are served only while that host owns the VIP. A quarter
 * of a core approximates a busy Raspberry Pi.
 */
record SmallHost() implements Benchmark {
    /** Longer than the delay of any alert, so that every false alarm has time to fire. */
    private static final Duration WATCH_AFTER_BOOT = Duration.ofSeconds(150);

    /** The CPU limit for a restarted program. */
    private enum CpuShare {
        ALL("all cores", Runtime.getRuntime().availableProcessors()),
        HALF("half a core", 0.5),
        QUARTER("a quarter core", 0.25);

        final String label;
        final double cores;

        CpuShare(String label, double cores) {
            this.label = label;
            this.cores = cores;
        }

        String key(String metric) {
            return metric + "-" + name().toLowerCase(Locale.ROOT);
        }
    }

    @Override
    public String key() {
        return "small-host";
    }

    @Override
    public String title() {
        return "restarts on the only proxy's host, p50; keepalived checks every 2 s, fall 2";
    }

    @Override
    public List<Metric> metrics() {
        Goal none = new Goal.Informational();
        List<Metric> metrics = new ArrayList<>(List.of(
                new Metric("listen", "CPU time until the agents' port listens", "s", none),
                new Metric("status", "CPU time of holdfast status", "s", none)));
        for (CpuShare share : CpuShare.values()) {
            metrics.add(new Metric(share.key("met"), share.label + ": time to connect to both peers", "s", none));
            metrics.add(new Metric(
                    share.key("wait"),
                    share.label + ": longest wait",
                    "s",
                    share == CpuShare.HALF ? new Goal.MarginOverKeepalived(1) : none));
        }
        // The agents are killed before the boot, so one notification about the unclean shutdown is expected.
        metrics.add(new Metric(
                "boot-messages", "a quarter core, all boot together: notifications", "", new Goal.AtMost(1)));
        metrics.add(
                new Metric("boot-moves", "a quarter core, all boot together: extra failovers", "", new Goal.AtMost(0)));
        return metrics;
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        try (Lab lab = Lab.create("bench")) {
            Site site = new Site(lab);
            if (contender == Contender.HOLDFAST) {
                site.measureHoldfast(plan);
            } else {
                site.measureKeepalived(plan);
            }
            Map<String, Reading> readings = new HashMap<>();
            site.samples.forEach((key, values) -> readings.put(key, Reading.of(Percentiles.of(values, 50), values)));
            metrics().forEach(metric -> readings.putIfAbsent(metric.key(), Reading.none("")));
            return readings;
        }
    }

    private static double seconds(Duration time) {
        return time.toMillis() / 1000.0;
    }

    /** The Swarm under test, its client, and the samples that have been collected for each metric. */
    private static final class Site {
        final Map<String, List<Double>> samples = new HashMap<>();
        private final Lab lab;
        private final SwarmCluster swarm;
        private final Host proxy;
        private final ShortRequests client;

        Site(Lab lab) {
            this.lab = lab;
            swarm = SwarmCluster.start(lab, 3, 0);
            proxy = swarm.managers().getFirst().host();
            Swarm.createWebService(
                    swarm.managers().getFirst(),
                    "proxy",
                    List.of(
                            "--publish=published=80,target=80,mode=host",
                            "--constraint=node.hostname==" + proxy.name()));
            client = new ShortRequests(swarm.gateway(), AgentCluster.VIP);
            lab.closeWithLab(client);
        }

        private void add(String key, double value) {
            samples.computeIfAbsent(key, _ -> new ArrayList<>()).add(value);
        }

        private void limit(Host host, CpuShare share, LabProcess process) {
            new CpuLimit(lab, host.name(), share.cores).add(process);
        }

        void measureKeepalived(Plan plan) {
            List<LabProcess> routers = new ArrayList<>();
            swarm.managers().forEach(engine -> routers.add(keepalived(engine.host(), routers.size())));
            for (CpuShare share : CpuShare.values()) {
                for (int i = 0; i < plan.restarts(); i++) {
                    ShortRequests.Tally tally = client.during(() -> {
                        routers.getFirst().signal("TERM");
                        routers.getFirst().awaitExit(Polling.LIMIT);
                        routers.set(0, keepalived(proxy, 0));
                        limit(proxy, share, routers.getFirst());
                    });
                    add(share.key("wait"), seconds(tally.longestGap()));
                }
            }
        }

        private static LabProcess keepalived(Host host, int rank) {
            return ServiceAddress.keepalived(host, rank, AgentCluster.VIP).process();
        }

        void measureHoldfast(Plan plan) {
            List<String> messages = new CopyOnWriteArrayList<>();
            AlertReceiver.start(swarm.gateway(), lab, message -> messages.add(message.title()));
            AgentCluster cluster = new AgentCluster("--alerts", AlertReceiver.URL);
            List<AgentProcess> agents = swarm.managers().stream()
                    .map(engine -> cluster.add(engine, ""))
                    .toList();
            for (CpuShare share : CpuShare.values()) {
                for (int i = 0; i < plan.restarts(); i++) {
                    add(
                            share.key("wait"),
                            seconds(client.during(() -> restart(agents.getFirst(), share))
                                    .longestGap()));
                    if (share == CpuShare.ALL) {
                        add("status", cpuTimeOfStatus());
                    }
                }
            }
            messages.clear();
            bootTogether(agents);
            // Count only unnecessary failovers. The first election is expected. If another host won it, one more move
            // is expected, to the proxy's host.
            long expectedMoves = agents.stream().skip(1).anyMatch(agent -> failovers(agent) > 0) ? 2 : 1;
            add("boot-moves", (double)
                    (agents.stream().mapToLong(Site::failovers).sum() - expectedMoves));
            add("boot-messages", messages.size());
            messages.forEach(title -> System.err.println("bench: notification after the boot: " + title));
        }

        /** Restarts the agent under the CPU limit, and records how long it takes to connect to both peers. */
        private void restart(AgentProcess agent, CpuShare share) {
            agent.terminate();
            Instant started = Instant.now();
            agent.relaunch();
            limit(proxy, share, agent.process());
            agent.process().awaitLine("Peers: listening", Polling.LIMIT);
            if (share == CpuShare.ALL) {
                add("listen", Usage.of(agent.process().pid()).cpuSeconds());
            }
            // Read the log, because querying the agent would use up its limited CPU time.
            Instant connected = Stream.of("m2", "m3")
                    .map(peer -> agent.process()
                            .awaitLine("Peers: connected to " + peer, Polling.LIMIT)
                            .at())
                    .max(Instant::compareTo)
                    .orElseThrow();
            add(share.key("met"), seconds(Duration.between(started, connected)));
        }

        private double cpuTimeOfStatus() {
            String times = proxy.exec(
                    "bash",
                    "-c",
                    "TIMEFORMAT='%U %S'; { time \"$0\" status --run-dir \"$1\" >/dev/null; } 2>&1",
                    AgentProcess.executable().toString(),
                    AgentProcess.directories(proxy).getFirst().toString());
            // Add up user and system time. Bash prints them with the locale's decimal separator.
            return Stream.of(times.strip().replace(',', '.').split(" ", -1))
                    .mapToDouble(Double::parseDouble)
                    .sum();
        }

        /**
         * Restarts Docker and the agent on all hosts at once, as after a power failure, with a quarter core per agent.
         */
        private void bootTogether(List<AgentProcess> agents) {
            agents.forEach(agent -> agent.process().kill());
            swarm.managers().forEach(Dockerd::stop);
            waitFor("the VIP to expire")
                    .until(() -> lab.ownersOf(AgentCluster.VIP).isEmpty());
            for (AgentProcess agent : agents) {
                agent.relaunch();
                limit(agent.host(), CpuShare.QUARTER, agent.process());
            }
            swarm.managers().parallelStream().forEach(engine -> engine.relaunch(lab));
            Pair.sleep(WATCH_AFTER_BOOT);
            lab.awaitSoleOwner(proxy, AgentCluster.VIP, Polling.LIMIT);
        }

        private static long failovers(AgentProcess agent) {
            return agent.process().lines().stream()
                    .filter(line -> line.text().contains("Entering MASTER STATE"))
                    .count();
        }
    }
}
