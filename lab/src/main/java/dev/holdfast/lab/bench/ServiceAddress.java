package dev.holdfast.lab.bench;

import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.Examples;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Keepalived;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.NginxSite;
import dev.holdfast.lab.ShortRequests;
import dev.holdfast.lab.SwarmCluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Measures what a client of the nginx example experiences when the container behind the service VIP goes away. */
record ServiceAddress() implements Benchmark {
    @Override
    public String key() {
        return "service-address";
    }

    @Override
    public String title() {
        return "nginx on three nodes, 200 short requests a second; keepalived checks every 2 s, fall 2";
    }

    @Override
    public List<Metric> metrics() {
        Goal rare = new Goal.AtMost(1);
        return List.of(
                new Metric("crash-p50", "crash: downtime, p50", "ms", new Goal.RatioToKeepalived(0.25)),
                new Metric("crash-max", "crash: downtime, max", "ms", new Goal.AtMost(1000)),
                new Metric("update", "rolling update: failures per 10,000", "", rare),
                new Metric("drain", "drain: failures per 10,000", "", rare),
                new Metric("reboot", "reboot of each host: failures per 10,000", "", rare),
                new Metric("no-quorum", "crash without a quorum: downtime", "ms", new Goal.AtMost(1000)));
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        try (Lab lab = Lab.create("bench")) {
            NginxSite site = new NginxSite(lab);
            Supplier<ShortRequests.Tally> reboot =
                    contender == Contender.HOLDFAST ? startAgents(site) : startKeepalived(site);
            List<Double> gaps = new ArrayList<>();
            for (int i = 0; i < plan.handovers(); i++) {
                site.awaitHealthyContainers();
                gaps.add((double) site.crash().longestGap().toMillis());
            }
            Map<String, Reading> readings = new HashMap<>();
            readings.put("crash-p50", Reading.of(Percentiles.of(gaps, 50), gaps));
            readings.put("crash-max", Reading.of(Percentiles.of(gaps, 100)));
            readings.put("update", failures(site::update, plan.kills()));
            readings.put("drain", failures(site::drain, plan.kills()));
            readings.put("reboot", failures(reboot, 1));
            site.loseQuorum();
            readings.put(
                    "no-quorum", Reading.of((double) site.crash().longestGap().toMillis()));
            return readings;
        }
    }

    /** Runs the event several times, and returns the number of failed requests per 10,000. */
    private static Reading failures(Supplier<ShortRequests.Tally> event, int times) {
        List<ShortRequests.Tally> tallies = Stream.generate(event).limit(times).toList();
        long failed = tallies.stream().mapToLong(ShortRequests.Tally::failed).sum();
        long all =
                failed + tallies.stream().mapToLong(ShortRequests.Tally::served).sum();
        return Reading.of(10_000.0 * failed / all).withNote(failed + " of " + all);
    }

    /** Starts the agents, and returns an action that reboots each host in turn. */
    private static Supplier<ShortRequests.Tally> startAgents(NginxSite site) {
        List<AgentProcess> agents = site.startAgents();
        List<Host> hosts = SwarmCluster.hosts(site.engines());
        return () -> site.reboot(
                host -> agents.get(hosts.indexOf(host)).terminate(),
                host -> agents.get(hosts.indexOf(host)).restart());
    }

    /** Starts keepalived, and returns an action that reboots each host in turn. */
    private static Supplier<ShortRequests.Tally> startKeepalived(NginxSite site) {
        List<Host> hosts = SwarmCluster.hosts(site.engines());
        Map<Host, Keepalived> running = new HashMap<>();
        Consumer<Host> start = host -> running.put(host, keepalived(host, hosts.indexOf(host), Examples.ADDRESS));
        hosts.forEach(start);
        return () ->
                site.reboot(host -> Objects.requireNonNull(running.get(host)).stop(), start);
    }

    /**
     * Starts keepalived with a health check of port 80. Rank 0 has the highest priority. Preemption is off, as it is
     * for Holdfast's service VIPs.
     */
    static Keepalived keepalived(Host host, int rank, String address) {
        return Keepalived.launch(host, """
            global_defs {
              script_user root
            }
            vrrp_script nginx {
              script "/usr/bin/curl -sf -m 1 --noproxy 127.0.0.1 -o /dev/null http://127.0.0.1/"
              interval 2
              fall 2
            }
            vrrp_instance VI_1 {
              interface %s
              virtual_router_id 80
              priority %d
              nopreempt
              virtual_ipaddress {
                %s
              }
              track_script {
                nginx
              }
            }
            """.formatted(host.interfaceName(), 100 - 10 * rank, address));
    }
}
