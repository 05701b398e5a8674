package dev.holdfast.lab;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Swarm's ingress mesh through an update, a restart of an agent, faults of the holder and a heal. A port that is published on every
 * host is asked from outside. Needs a kernel with ip_vs. Exit code 0 if it answered again each time, and the address moved only for a reason.
 */
public final class Ingress {
    private static final String VIP = AgentCluster.VIP;
    private static final Duration LIMIT = Duration.ofMinutes(3);
    /** Two load balancers in a row take turns between three tasks each. */
    private static final int ANSWERS_IN_A_ROW = 18;

    private final SwarmCluster cluster;
    private final List<AgentProcess> agents = new ArrayList<>();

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
        System.out.printf("Docker %s, Linux %s%n", managers.getFirst().version(), System.getProperty("os.version"));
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
        managers.forEach(engine -> agents.add(joined.add(engine, "holdfast.swarm.heal { hold = 5s, patience = 0s }")));
        cluster.lab().awaitSoleHolder(managers.getFirst().host(), VIP, LIMIT);
        agents.forEach(agent -> agent.awaitSwarmState("HAS_LEADER", LIMIT));
        everydayEvents();
        heal();
        System.out.println("The ingress mesh held.");
    }

    private void heal() {
        List<Dockerd> managers = cluster.managers();
        Dockerd survivor = managers.reversed().stream()
                .filter(engine -> !engine.host().holds(VIP))
                .findFirst()
                .orElseThrow();
        List<Dockerd> lost =
                managers.stream().filter(engine -> !engine.equals(survivor)).toList();
        try (PageReader client = new PageReader(cluster.gateway(), VIP, WebPages.NAME, Duration.ofMillis(500))) {
            Await.until("the page through " + VIP, LIMIT, client::reads);
            Instant cut = Instant.now();
            lost.forEach(engine -> engine.host().link().cut());
            awaitAnswers("two of three managers are cut off", List.of(survivor), cut);
            Await.until("the Swarm to be healed", LIMIT, () -> survivor.forceCalls() > 0 && Swarm.leads(survivor));
            Instant forced = Instant.now();
            agentOf(survivor).process().awaitLine("quorum healed", LIMIT);
            awaitAnswers("the Swarm is healed", List.of(survivor), forced);
            Instant restored = Instant.now();
            lost.forEach(engine -> engine.host().link().restore());
            cluster.awaitAllManagers(LIMIT);
            awaitAnswers("the two are back", managers, restored);
            PageReader.Outage outage = client.without(cut, Instant.now());
            System.out.printf(
                    "Through the virtual IP a client went without the page for %d s of %d s, at the longest %d s.%n",
                    outage.inAll().toSeconds(),
                    Duration.between(cut, Instant.now()).toSeconds(),
                    outage.longest().toSeconds());
        }
        agentOf(survivor).process().awaitLine("the services are healthy", LIMIT);
        if (cluster.forceCalls() != 1) {
            throw new LabException(cluster.forceCalls() + " force calls in place of one");
        }
    }

    private void everydayEvents() {
        expectMoves(0, "a rolling update", holder -> Swarm.update(holder, "page", LIMIT));
        expectMoves(1, "the holder's agent restarts", holder -> {
            agentOf(holder).terminate();
            agentOf(holder).restart();
            agentOf(holder).awaitSwarmState("HAS_LEADER", LIMIT);
        });
        // Docker and its tasks stay healthy, but the load balancer passes nothing on.
        expectMoves(
                1,
                "the holder's mesh is dead",
                holder -> interruptForwarding(holder, holder.ingressNamespace().toString()));
        // The port then answers only its own host.
        expectMoves(1, "the holder forwards nothing", holder -> interruptForwarding(holder, "/proc/self/ns/net"));
    }

    /** Turns forwarding off in a network namespace of the holder, until another host serves the address. */
    private void interruptForwarding(Dockerd holder, String namespace) {
        holder.host().exec("nsenter", "--net=" + namespace, "sysctl", "-w", "net.ipv4.ip_forward=0");
        Await.until(
                "the address to leave " + holder.host(),
                LIMIT,
                () -> !holder.host().holds(VIP));
        Await.until("the page at the new holder", LIMIT, () -> answers(holder(), cluster.managers()));
        holder.host().exec("nsenter", "--net=" + namespace, "sysctl", "-w", "net.ipv4.ip_forward=1");
    }

    private void expectMoves(int expected, String name, Consumer<Dockerd> event) {
        try (PageReader client = new PageReader(cluster.gateway(), VIP, WebPages.NAME, Duration.ofMillis(500))) {
            Await.until("the page through " + VIP, LIMIT, client::reads);
            Dockerd first = holder();
            long before = takeOversBesides(first);
            Instant begun = Instant.now();
            event.accept(first);
            awaitAnswers(name, cluster.managers(), begun);
            Dockerd last = holder();
            Await.holdsFor(
                    "the address stays",
                    Duration.ofSeconds(5),
                    () -> last.host().holds(VIP));
            Await.until("the page through " + VIP, LIMIT, client::reads);
            long moves = takeOversBesides(first) - before;
            System.out.printf(
                    "  moves: %d, from %s to %s; a client's longest wait: %d ms%n",
                    moves,
                    first.host(),
                    last.host(),
                    client.without(begun, Instant.now()).longest().toMillis());
            if (moves != expected || first.equals(last) != (expected == 0)) {
                throw new LabException(name + ": the address was to move " + expected + " times");
            }
        }
    }

    /** Leaves out one agent, whose log may begin anew. */
    private long takeOversBesides(Dockerd engine) {
        return agents.stream()
                .filter(agent -> !agent.equals(agentOf(engine)))
                .flatMap(agent -> agent.log().lines())
                .filter(line -> line.contains("Entering MASTER"))
                .count();
    }

    private Dockerd holder() {
        return Await.value("one holder", LIMIT, () -> {
            List<Dockerd> holders = cluster.managers().stream()
                    .filter(engine -> engine.host().holds(VIP))
                    .toList();
            return holders.size() == 1 ? holders.getFirst() : null;
        });
    }

    private AgentProcess agentOf(Dockerd engine) {
        return agents.get(cluster.managers().indexOf(engine));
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
