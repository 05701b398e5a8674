package dev.holdfast.lab;

import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Swarm's ingress mesh through a heal: a port that is published on every host, asked on each of them from outside while two of three
 * managers are lost and come back. Needs a kernel with ip_vs. Exit code 0 if each of them answered again each time.
 */
public final class Ingress {
    private static final String VIP = AgentCluster.VIP;
    private static final Duration LIMIT = Duration.ofMinutes(3);
    /** Two load balancers in a row take turns between three tasks each. */
    private static final int ANSWERS_IN_A_ROW = 18;

    private final SwarmCluster cluster;

    private Ingress(SwarmCluster cluster) {
        this.cluster = cluster;
    }

    /** Runs it. */
    public static void main(String[] arguments) {
        try (Lab lab = Lab.create("ingress")) {
            try {
                new Ingress(SwarmCluster.start(lab, 3, 0)).run();
            } catch (LabException e) {
                System.out.println("FAILED: " + e.getMessage());
                System.err.println(lab.dump());
                System.exit(1);
            }
        }
    }

    private void run() {
        List<Dockerd> managers = cluster.managers();
        List<Dockerd> lost = managers.subList(0, 2);
        Dockerd survivor = managers.getLast();
        System.out.printf("Docker %s, Linux %s%n", survivor.version(), System.getProperty("os.version"));
        System.out.printf("%-44s %-12s %s%n", "event", "asked", "seconds until the port answers there");
        Instant made = Instant.now();
        // With a task on each host, every load balancer has to reach other hosts.
        List<String> everywhere = List.of("--mode", "global", "--network", "backend");
        Swarm.createWebService(managers.getFirst(), "api", everywhere);
        Swarm.createWebService(
                managers.getFirst(),
                "page",
                Stream.concat(everywhere.stream(), Stream.of("--publish", "80:80"))
                        .toList());
        awaitAnswers("the service is made", managers, made);
        AgentCluster joined = new AgentCluster();
        List<AgentProcess> agents = managers.stream()
                .map(engine ->
                        joined.add(engine, "holdfast.swarm.heal { hold = 5s, patience = 0s }" + AgentCluster.PREEMPT))
                .toList();
        cluster.lab().awaitSoleHolder(managers.getFirst().host(), VIP, LIMIT);
        agents.forEach(agent -> agent.awaitSwarmState("HAS_LEADER", LIMIT));
        loseForwarding(managers.getFirst(), managers.get(1));

        try (PageReader client = new PageReader(cluster.gateway(), VIP, WebPages.NAME, Duration.ofMillis(500))) {
            Await.until("the page through " + VIP, LIMIT, client::reads);
            Instant cut = Instant.now();
            lost.forEach(engine -> engine.host().link().cut());
            awaitAnswers("two of three managers are cut off", List.of(survivor), cut);
            Await.until("the Swarm to be healed", LIMIT, () -> survivor.forceCalls() > 0 && Swarm.leads(survivor));
            Instant forced = Instant.now();
            agents.getLast().process().awaitLine("quorum healed", LIMIT);
            awaitAnswers("the Swarm is healed", List.of(survivor), forced);
            Instant mended = Instant.now();
            lost.forEach(engine -> engine.host().link().mend());
            cluster.awaitWhole(LIMIT);
            awaitAnswers("the two are back", managers, mended);
            PageReader.Outage outage = client.without(cut, Instant.now());
            System.out.printf(
                    "Through the virtual IP a client went without the page for %d s of %d s, at the longest %d s.%n",
                    outage.inAll().toSeconds(),
                    Duration.between(cut, Instant.now()).toSeconds(),
                    outage.longest().toSeconds());
        }
        agents.getLast().process().awaitLine("the services are whole", LIMIT);
        if (cluster.forceCalls() != 1) {
            throw new LabException(cluster.forceCalls() + " force calls in place of one");
        }
        System.out.println("The ingress mesh held.");
    }

    /** Without forwarding, the port answers only its own host. The address must leave, and come back afterwards. */
    private void loseForwarding(Dockerd master, Dockerd next) {
        for (Dockerd holder : List.of(next, master)) {
            boolean forwards = holder.equals(master);
            Instant changed = Instant.now();
            master.host().exec("sysctl", "-w", "net.ipv4.ip_forward=" + (forwards ? 1 : 0));
            cluster.lab().awaitSoleHolder(holder.host(), VIP, LIMIT);
            Await.until("the page at " + holder.host(), LIMIT, () -> answers(holder, cluster.managers()));
            System.out.printf(
                    "%-44s %-12s %d%n",
                    "forwarding is " + (forwards ? "on" : "off") + " at " + master.host(),
                    "VIP at " + holder.host(),
                    Duration.between(changed, Instant.now()).toSeconds());
        }
    }

    /** Waits until each of these hosts leads to the tasks on all of them: by the published port, and by a service name. */
    private void awaitAnswers(String event, List<Dockerd> asked, Instant since) {
        for (Dockerd engine : asked) {
            Await.until(
                    "port 80 of " + engine.host() + " to answer after: " + event, LIMIT, () -> answers(engine, asked));
        }
        System.out.printf(
                "%-44s %-12s %d%n",
                event,
                String.join(
                        " ", asked.stream().map(engine -> engine.host().name()).toList()),
                Duration.between(since, Instant.now()).toSeconds());
    }

    private boolean answers(Dockerd engine, List<Dockerd> withTasks) {
        Set<String> wanted = withTasks.stream().map(each -> each.host().name()).collect(Collectors.toSet());
        return Stream.of(WebPages.NAME, WebPages.ASK + "api").allMatch(path -> {
            Set<String> answered = new HashSet<>();
            for (int i = 0; i < ANSWERS_IN_A_ROW && !answered.contains(""); i++) {
                answered.add(WebPages.read(cluster.gateway(), engine.host(), path));
            }
            return answered.equals(wanted);
        });
    }
}
