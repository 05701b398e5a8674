package dev.holdfast.lab;

import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Swarm's ingress mesh through an overlap of its subnet, an update, a restart of an agent, faults of one host or all,
 * and a heal. A port that is published on every host is asked from outside. Needs a kernel with ip_vs. Exit code 0 if it answered again each time, and the address moved only for a reason.
 */
public final class Ingress {
    private static final String VIP = AgentCluster.VIP;
    private static final Duration LIMIT = Duration.ofMinutes(3);
    /** Two load balancers in a row take turns between three tasks each. */
    private static final int ANSWERS_IN_A_ROW = 18;

    // The times that docs/explanation/failover.md promises.
    private static final Duration MOVE_TIME = Duration.ofSeconds(3);
    private static final Duration NAMING_TIME = Duration.ofMinutes(1);

    /** The allowance for the emulator, whose one processor of 1 GHz runs three engines, three agents and this program. */
    private static final Duration ALLOWANCE = Duration.ofSeconds(5);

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
        // As if the hosts were in 10.0.0.0/24, which Docker gives to this network.
        managers.getFirst()
                .host()
                .exec("sh", "-c", "yes | docker -H " + managers.getFirst().url() + " network rm ingress");
        repeat("docker network create --driver overlay --ingress --subnet 10.77.0.0/24 ingress");
        // With a task on each host, every load balancer has to reach other hosts.
        List<String> everywhere = List.of("--mode", "global", "--network", "backend");
        Swarm.createWebService(managers.getFirst(), "api", everywhere);
        Swarm.createWebService(
                managers.getFirst(),
                "page",
                Stream.concat(everywhere.stream(), Stream.of("--publish", "80:80"))
                        .toList());
        AgentCluster joined = new AgentCluster();
        managers.forEach(engine -> agents.add(joined.add(engine, "holdfast.swarm.heal { hold = 5s, patience = 0s }")));
        cluster.lab().awaitSoleHolder(managers.getFirst().host(), VIP, LIMIT);
        agents.forEach(agent -> agent.awaitSwarmState("HAS_LEADER", LIMIT));
        cureOverlap();
        staleBacklog();
        everydayEvents();
        deadEverywhere();
        heal();
        System.out.println("The ingress mesh held.");
    }

    /** Follows the commands that the status prints. */
    private void cureOverlap() {
        awaitProblems("the mesh has the hosts' subnet", "subnet-overlap");
        AgentProcess agent = agents.getFirst();
        String init = agent.host()
                .exec(
                        LIMIT,
                        "sh",
                        "-c",
                        "DOCKER_HOST=%s %s init --vip 10.77.0.101 --yes --output - 2>&1"
                                .formatted(cluster.managers().getFirst().url(), AgentProcess.executable()));
        String status = agent.tryCommand("status").out();
        System.out.print(status);
        if (!Stream.of(init, status, agent.tryCommand("doctor").out())
                .allMatch(text -> text.contains("[subnet-overlap]"))) {
            throw new LabException("init, status and doctor must all name the overlap");
        }
        Instant begun = Instant.now();
        status.lines()
                .map(String::strip)
                .filter(line -> line.startsWith("sudo docker"))
                .map(line -> line.replaceFirst("^sudo ", "")
                        .replaceAll("TARGET_PORT|PORT", "80")
                        .replace("SERVICE", "page"))
                .forEach(this::repeat);
        awaitAnswers("the printed commands have run", cluster.managers(), begun);
        awaitProblems("the overlap is cured");
    }

    /** Runs a shell command against the first manager until it succeeds, and agrees to its questions. */
    private void repeat(String command) {
        Dockerd manager = cluster.managers().getFirst();
        Await.until(
                command,
                LIMIT,
                () -> manager.host()
                        .run(LIMIT, "sh", "-c", "yes | DOCKER_HOST=" + manager.url() + " " + command)
                        .ok());
    }

    /** Waits until the status shows these causes and no others, and returns how long that took. */
    private Duration awaitProblems(String event, String... codes) {
        Instant begun = Instant.now();
        Await.untilEqual("the problems after: " + event, LIMIT, agents.getFirst()::problems, List.of(codes));
        System.out.printf(
                "  %s: the status shows %s after %d s%n",
                event, List.of(codes), begun.until(Instant.now()).toSeconds());
        return begun.until(Instant.now());
    }

    /** One connection over IPv6 waits at Docker's placeholder for good. A slow mesh must not make that look like lost rules. */
    private void staleBacklog() {
        expectMoves(0, "a stale backlog, and a slow mesh", holder -> {
            holder.host().call(() -> {
                new Socket(InetAddress.ofLiteral("::1"), 80).close();
                return holder;
            });
            // Only the host's own connections hang, so no client has a reason to be moved.
            holder.host()
                    .exec(
                            "nft",
                            "add table inet slow; add chain inet slow out { type filter hook output priority -300; };"
                                    + " add rule inet slow out ip daddr "
                                    + holder.host().address() + " tcp dport 80 drop");
            Await.holdsFor(
                    "Docker's rules not to be blamed",
                    Duration.ofSeconds(15),
                    () -> holder.host().holds(VIP)
                            && !agentOf(holder).problems().contains("docker-rules-missing"));
            holder.host().exec("nft", "delete table inet slow");
        });
    }

    private static void requireWithin(Duration promised, String what, Duration taken) {
        if (taken.compareTo(promised.plus(ALLOWANCE)) > 0) {
            throw new LabException("%s took %d ms; promised are %d s, and the emulator gets %d s more"
                    .formatted(what, taken.toMillis(), promised.toSeconds(), ALLOWANCE.toSeconds()));
        }
    }

    /** As in an LXC container. */
    private void deadEverywhere() {
        expectMoves(0, "the mesh forwards on no host", holder -> {
            // The holder comes last and recovers first, so that no other host is better in between.
            List<Dockerd> engines = cluster.managers().stream()
                    .sorted(Comparator.comparing(holder::equals))
                    .toList();
            engines.forEach(
                    engine -> setForwarding(engine, engine.ingressNamespace().toString(), 0));
            requireWithin(NAMING_TIME, "naming the fault", awaitProblems("no host forwards", "service-unreached"));
            System.out.print(agents.getFirst().tryCommand("status").out());
            engines.reversed()
                    .forEach(engine ->
                            setForwarding(engine, engine.ingressNamespace().toString(), 1));
        });
    }

    /** The holder's placeholder socket goes on accepting connections. */
    private void flushRules(Dockerd holder) {
        holder.host().exec("nft", "flush", "ruleset");
        awaitAnotherHolder(holder);
        requireWithin(NAMING_TIME, "naming the fault", awaitProblems("the rules are flushed", "docker-rules-missing"));
        System.out.print(agents.getFirst().tryCommand("status").out());
        holder.stop();
        holder.restart(cluster.lab());
        cluster.awaitAllManagers(LIMIT);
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
        expectMoves(1, "the holder's firewall is reloaded", this::flushRules);
    }

    /** Turns forwarding off in a network namespace of the holder, until another host serves the address. */
    private void interruptForwarding(Dockerd holder, String namespace) {
        setForwarding(holder, namespace, 0);
        awaitAnotherHolder(holder);
        Await.until("the page at the new holder", LIMIT, () -> answers(holder(), cluster.managers()));
        setForwarding(holder, namespace, 1);
    }

    private static void setForwarding(Dockerd engine, String namespace, int value) {
        engine.host().exec("nsenter", "--net=" + namespace, "sysctl", "-w", "net.ipv4.ip_forward=" + value);
    }

    private static void awaitAnotherHolder(Dockerd holder) {
        Instant begun = Instant.now();
        Await.until(
                "the address to leave " + holder.host(),
                LIMIT,
                () -> !holder.host().holds(VIP));
        System.out.printf(
                "  the address has left after %d ms%n",
                begun.until(Instant.now()).toMillis());
        requireWithin(MOVE_TIME, "the move", begun.until(Instant.now()));
    }

    private void expectMoves(int expected, String name, Consumer<Dockerd> event) {
        try (PageReader client = new PageReader(cluster.gateway(), VIP, WebPages.NAME, Duration.ofMillis(500))) {
            Await.until("the page through " + VIP, LIMIT, client::reads);
            Dockerd first = holder();
            long before = takeOversBesides(first);
            Instant begun = Instant.now();
            event.accept(first);
            awaitAnswers(name, cluster.managers(), begun);
            awaitProblems(name);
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
