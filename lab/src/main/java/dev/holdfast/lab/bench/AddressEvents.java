package dev.holdfast.lab.bench;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Examples;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.LabProcess;
import dev.holdfast.lab.Link;
import dev.holdfast.lab.ShortRequests;
import dev.holdfast.lab.SwarmCluster;
import dev.holdfast.lab.WebSwarm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Measures everyday events in which a VIP should either stay where it is, or leave a host that only looks healthy. */
record AddressEvents() implements Benchmark {
    private static final Duration LIMIT = Duration.ofMinutes(2);

    @Override
    public String key() {
        return "address-events";
    }

    @Override
    public String title() {
        return "everyday events, 200 short requests a second; keepalived checks every 2 s, fall 2, nopreempt";
    }

    @Override
    public List<Metric> metrics() {
        Goal noWorse = new Goal.RatioToKeepalived(1);
        return List.of(
                new Metric("recreated", "both containers recreated: longest wait", "ms", noWorse),
                new Metric("check-broken", "health check broken everywhere: longest wait", "s", noWorse),
                new Metric("dead-port", "closed port while an exporter runs: downtime, p50", "ms", noWorse),
                new Metric("freeze", "freezes of 1.5 s: failovers", "", noWorse),
                new Metric("cable", "cable reconnected: failovers", "", noWorse));
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        Map<String, Reading> readings = new HashMap<>(ofContainers(contender, plan));
        readings.putAll(ofSwarm(contender, plan));
        return readings;
    }

    /** Measures two hosts without a Swarm, which share a service VIP that follows a labeled container. */
    private static Map<String, Reading> ofContainers(Contender contender, Plan plan) {
        try (Lab lab = Lab.create("bench")) {
            List<Dockerd> engines = List.of(Dockerd.start(lab.host("a"), lab), Dockerd.start(lab.host("b"), lab));
            engines.forEach(engine -> runContainer(engine, "3s"));
            Site site = Site.start(lab, lab.gateway(), engines, contender, Examples.ADDRESS);
            engines.forEach(Examples::awaitHealthy);

            // Freeze the MASTER's VRRP daemon for 1.5 s, which is too short to justify a failover.
            Reading freeze = site.movesDuring(() -> {
                for (int i = 0; i < plan.handovers(); i++) {
                    LabProcess router = site.routers().get(engines.indexOf(site.owner()));
                    router.signalAll("STOP");
                    sleep(Duration.ofMillis(1500));
                    router.signalAll("CONT");
                    sleep(Duration.ofSeconds(3));
                }
            });
            // Make the health check fail on both hosts, while the containers keep serving.
            ShortRequests.Tally broken = site.client().during(() -> {
                engines.forEach(engine -> engine.docker("exec", "app", "busybox", "touch", "/sick"));
                sleep(Duration.ofSeconds(20));
            });
            engines.forEach(engine -> engine.docker("exec", "app", "busybox", "rm", "/sick"));
            engines.forEach(Examples::awaitHealthy);
            // Recreate each container in turn, as an upgrade would, starting on the VIP's owner.
            ShortRequests.Tally recreated = site.client().during(() -> {
                for (Dockerd engine : site.owner().equals(engines.getFirst()) ? engines : engines.reversed()) {
                    engine.docker("rm", "-f", "app");
                    runContainer(engine, "30s");
                    sleep(Duration.ofSeconds(10));
                }
            });
            return Map.of(
                    "freeze", freeze,
                    // Round to seconds, because without an outage the milliseconds would only reflect noise.
                    "check-broken",
                            Reading.of((double) Math.round(broken.longestGap().toMillis() / 1000.0))
                                    .withNote(describe(broken)),
                    "recreated", Reading.of((double) recreated.longestGap().toMillis()));
        }
    }

    private static void runContainer(Dockerd engine, String healthInterval) {
        engine.docker(
                "run",
                "-d",
                "--name=app",
                "--publish=80:80",
                "--stop-signal=KILL",
                "--label=holdfast.address=" + Examples.ADDRESS,
                "--health-cmd=test ! -e /sick",
                "--health-interval=" + healthInterval,
                Dockerd.IMAGE,
                "/bin/sh",
                "-c",
                "hostname >/index.html; exec httpd -f -h /");
    }

    /** Measures three managers that share the main VIP. */
    private static Map<String, Reading> ofSwarm(Contender contender, Plan plan) {
        try (Lab lab = Lab.create("bench")) {
            SwarmCluster cluster = SwarmCluster.start(lab, 3, 0);
            WebSwarm web = new WebSwarm(cluster.engines(), cluster.gateway());
            Site site = Site.start(lab, cluster.gateway(), cluster.engines(), contender, AgentCluster.VIP);
            List<Double> gaps = new ArrayList<>();
            // Close port 80 on the VIP's owner while another published port stays open there, and measure the downtime.
            // An even number of failovers returns the VIP to the host with the highest priority.
            for (int i = 0; i < 2 * plan.handovers(); i++) {
                Dockerd owner = site.owner();
                web.exporterOnlyOn(owner);
                gaps.add((double) site.client()
                        .during(() -> web.stopListening(owner))
                        .longestGap()
                        .toMillis());
                web.listen(owner);
                sleep(Duration.ofSeconds(5));
            }
            cluster.managers().getFirst().docker("service", "rm", "exporter");
            // Unplug the VIP's owner, and count how often the VIP moves after the cable is plugged back in.
            Link cable = site.owner().host().link();
            cable.unplug();
            sleep(Duration.ofSeconds(25));
            Reading returned = site.movesDuring(() -> {
                cable.plug();
                sleep(Duration.ofSeconds(40));
            });
            return Map.of("dead-port", Reading.of(Percentiles.of(gaps, 50), gaps), "cable", returned);
        }
    }

    private static void sleep(Duration time) {
        holdsFor("the event to run its course", time, () -> true);
    }

    private static String describe(ShortRequests.Tally tally) {
        return tally.failed() + " failed, longest wait " + tally.longestGap().toMillis() + " ms";
    }

    /**
     * The contender running on every engine's host, and a client that sends requests to their VIP.
     *
     * @param routers the process of Holdfast or keepalived on each host, in the order of the engines
     */
    private record Site(List<Dockerd> engines, List<LabProcess> routers, String address, ShortRequests client) {
        static Site start(Lab lab, Host clientHost, List<Dockerd> engines, Contender contender, String address) {
            AgentCluster joined = new AgentCluster();
            List<LabProcess> routers = new ArrayList<>();
            for (Dockerd engine : engines) {
                if (contender == Contender.HOLDFAST) {
                    AgentProcess agent = joined.add(engine, "");
                    if (routers.isEmpty() && !address.equals(AgentCluster.VIP)) {
                        agent.command("address", "allow", address);
                    }
                    routers.add(agent.process());
                } else {
                    routers.add(ServiceAddress.keepalived(engine.host(), routers.size(), address)
                            .process());
                }
                lab.awaitSoleOwner(engines.getFirst().host(), address, LIMIT);
            }
            ShortRequests client = new ShortRequests(clientHost, address);
            lab.closeWithLab(client);
            return new Site(engines, routers, address, client);
        }

        Dockerd owner() {
            return waitFor("a host to own the VIP", LIMIT)
                    .until(
                            () -> engines.stream()
                                    .filter(engine -> engine.host().holds(address))
                                    .findFirst()
                                    .orElse(null),
                            notNullValue());
        }

        /** Runs the event, and returns the number of failovers that it caused. */
        Reading movesDuring(Runnable event) {
            long before = failovers();
            ShortRequests.Tally tally = client.during(event);
            return Reading.of((double) (failovers() - before)).withNote(describe(tally));
        }

        private long failovers() {
            return routers.stream()
                    .flatMap(router -> router.lines().stream())
                    .filter(line -> line.text().contains("Entering MASTER STATE"))
                    .count();
        }
    }
}
