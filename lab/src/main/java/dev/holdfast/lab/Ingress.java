package dev.holdfast.lab;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Swarm's ingress mesh through a heal: a port that is published on every host, asked on each of them from outside while two of three
 * managers are lost and come back. Needs a kernel with ip_vs. Exit code 0 if each of them answered again each time.
 */
public final class Ingress {
    private static final String VIP = "10.77.0.100";
    private static final Duration LIMIT = Duration.ofMinutes(3);
    /** More than there are containers, between which the mesh takes turns. */
    private static final int ANSWERS_IN_A_ROW = 6;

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
        Swarm.createWebService(
                managers.getFirst(), "page", List.of("--replicas", "3", "--publish", "published=80,target=80"));
        awaitAnswers("the service is made", managers, made);
        List<AgentProcess> agents = managers.stream()
                .map(engine -> AgentProcess.start(engine.host(), config(engine)))
                .toList();
        cluster.lab().awaitSoleHolder(managers.getFirst().host(), VIP, LIMIT);
        agents.forEach(agent -> agent.awaitSwarmState("HAS_LEADER", LIMIT));

        try (PageReader client = new PageReader(cluster.gateway(), VIP, WebPages.NAME, Duration.ofMillis(500))) {
            Await.until("the page through " + VIP, LIMIT, client::reads);
            Instant cut = Instant.now();
            lost.forEach(engine -> engine.host().link().cut());
            awaitAnswers("two of three managers are cut off", List.of(survivor), cut);
            Await.until("the Swarm to be healed", LIMIT, () -> survivor.forceCalls() > 0 && Swarm.leads(survivor));
            awaitAnswers("the Swarm is healed", List.of(survivor), Instant.now());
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
        if (cluster.forceCalls() != 1) {
            throw new LabException(cluster.forceCalls() + " force calls in place of one");
        }
        System.out.println("The ingress mesh held.");
    }

    /** Waits until the published port answers on each of these hosts, whichever container the mesh chooses. */
    private void awaitAnswers(String event, List<Dockerd> asked, Instant since) {
        for (Dockerd engine : asked) {
            Await.until("port 80 of " + engine.host() + " to answer after: " + event, LIMIT, () -> answers(engine));
        }
        System.out.printf(
                "%-44s %-12s %d%n",
                event,
                String.join(
                        " ", asked.stream().map(engine -> engine.host().name()).toList()),
                Duration.between(since, Instant.now()).toSeconds());
    }

    private boolean answers(Dockerd engine) {
        for (int i = 0; i < ANSWERS_IN_A_ROW; i++) {
            if (WebPages.read(cluster.gateway(), engine.host(), WebPages.NAME).isEmpty()) {
                return false;
            }
        }
        return true;
    }

    private String config(Dockerd engine) {
        return """
            holdfast {
              node = %s
              vrrp.instances.VI_1 {
                interface = eth0
                virtual-router-id = 51
                priority = %d
                addresses = ["%s/24"]
              }
              swarm { docker-host = "%s", heal { hold = 5s, patience = 0s } }
            }
            """.formatted(engine.host().name(), 200 - 10 * cluster.managers().indexOf(engine), VIP, engine.url());
    }
}
