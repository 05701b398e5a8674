package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.equalTo;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * A client on the gateway that continuously reads a page through the VIP. Each host serves the page on port 80, and
 * builds it by calling a second service by name over the overlay network {@code backend}.
 */
final class ServiceClient implements AutoCloseable {
    /** The names of the services, in order. */
    static final List<String> SERVICES = List.of("api", "page");

    private static final String NAME = "api";
    private static final int REPLICAS = 2;
    private static final Duration PERIOD = Duration.ofMillis(500);

    private final SwarmCluster cluster;
    private final Instant begun;
    private final PageReader reader;

    private ServiceClient(SwarmCluster cluster) {
        this.cluster = cluster;
        this.begun = Instant.now();
        this.reader = new PageReader(cluster.gateway(), Router.VIP, WebPages.ASK + NAME, PERIOD);
    }

    /** Creates the services without waiting for them. */
    static void createServices(Dockerd manager) {
        List<String> inNetwork = List.of("--network", "backend", "--endpoint-mode", "dnsrr");
        Swarm.createWebService(manager, NAME, with(inNetwork, List.of("--replicas", Integer.toString(REPLICAS))));
        Swarm.createWebService(manager, "page", with(inNetwork, Swarm.AT_PORT_80_OF_EACH_HOST));
    }

    private static List<String> with(List<String> some, List<String> others) {
        return Stream.concat(some.stream(), others.stream()).toList();
    }

    /** Waits until the services are healthy, starts reading, and waits for the first page through the VIP. */
    static ServiceClient start(SwarmCluster cluster) {
        awaitAllManagers(cluster, cluster.managers().getFirst(), SwarmTrial.RAFT);
        ServiceClient client = new ServiceClient(cluster);
        cluster.lab().closeWithLab(client);
        waitFor("the page through " + Router.VIP, SwarmTrial.SOON).until(client.reader::lastReadSucceeded);
        return client;
    }

    /**
     * Waits until every node that the leader lists as available serves the page, and reaches all replicas of the second
     * service.
     *
     * @throws org.awaitility.core.ConditionTimeoutException on a timeout, naming the hosts that failed
     */
    void awaitAllManagers(Dockerd leader, Duration limit) {
        awaitAllManagers(cluster, leader, limit);
    }

    private static void awaitAllManagers(SwarmCluster cluster, Dockerd leader, Duration limit) {
        waitFor("hosts that don't serve the whole page", limit)
                .until(() -> failingHosts(cluster, leader), equalTo(List.of()));
    }

    private static List<String> failingHosts(SwarmCluster cluster, Dockerd leader) {
        List<Swarm.Node> nodes = Swarm.nodes(leader);
        if (nodes.isEmpty()) {
            return List.of("the leader lists no nodes");
        }
        List<String> present = nodes.stream()
                .filter(node -> node.state().equals("ready") || node.reachableManager())
                .map(Swarm.Node::address)
                .toList();
        return SwarmCluster.hosts(cluster.engines()).stream()
                .filter(host -> present.contains(host.address()))
                .map(host -> host + ": " + WebPages.read(cluster.gateway(), host, WebPages.ASK_ALL + NAME))
                .filter(page -> page.contains(WebPages.SILENT) || page.lines().count() != REPLICAS)
                .toList();
    }

    /**
     * Asks each host, through its published port, to call all tasks of both services by name. Returns the responses in
     * which a task is missing.
     */
    static List<String> unanswered(SwarmCluster cluster, List<Dockerd> present) {
        List<String> unanswered = new ArrayList<>();
        for (Host host : SwarmCluster.hosts(present)) {
            for (String service : SERVICES) {
                String page = WebPages.read(cluster.gateway(), host, WebPages.ASK_ALL + service);
                int wanted = service.equals(NAME) ? REPLICAS : present.size();
                if (page.contains(WebPages.SILENT) || page.lines().count() < wanted) {
                    unanswered.add(service + " at " + host + ": "
                            + page.lines().sorted().toList());
                    break;
                }
            }
        }
        return unanswered;
    }

    /** Returns the total and the longest outage so far in seconds, formatted for the report. */
    String outageSummary() {
        PageReader.Outage outage = reader.outageBetween(begun, Instant.now());
        return outage.total().isZero()
                ? "0"
                : String.format(
                        Locale.ROOT,
                        "%.1f, longest %.1f",
                        outage.total().toMillis() / 1000.0,
                        outage.longest().toMillis() / 1000.0);
    }

    @Override
    public void close() {
        reader.close();
    }
}
