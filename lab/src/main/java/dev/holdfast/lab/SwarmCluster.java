package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;

/** A Swarm of lab hosts, each with a real Docker engine, and a gateway. The first manager initializes the Swarm. */
public final class SwarmCluster {
    private final Lab lab;
    private final SwitchFilter network;
    private final Host gateway;
    private final List<Dockerd> managers;
    private final List<Dockerd> workers;

    private SwarmCluster(Lab lab, Host gateway, List<Dockerd> managers, List<Dockerd> workers) {
        this.lab = lab;
        this.network = new SwitchFilter(lab);
        this.gateway = gateway;
        this.managers = List.copyOf(managers);
        this.workers = List.copyOf(workers);
    }

    /**
     * The sorted names of the objects in a Swarm.
     *
     * @param cluster the Swarm's ID
     */
    public record Contents(
            String cluster, List<String> services, List<String> secrets, List<String> configs, List<String> networks) {
        /** Queries the engine. All fields are empty if the engine is down or has no leader. */
        public static Contents of(Dockerd engine) {
            return new Contents(
                    engine.get("/swarm").path("ID").asText(""),
                    sorted(Swarm.services(engine)),
                    sorted(Swarm.secrets(engine)),
                    sorted(Swarm.configs(engine)),
                    sorted(Swarm.networks(engine)));
        }

        /** Returns whether no field is empty, which shows that the engine has answered every request. */
        public boolean hasEveryKind() {
            return !cluster.isEmpty()
                    && Stream.of(services, secrets, configs, networks).noneMatch(List::isEmpty);
        }

        private static List<String> sorted(List<String> names) {
            return names.stream().sorted().toList();
        }
    }

    /**
     * Forms a Swarm of the managers {@code m1}, {@code m2} and so on, and the workers {@code w1}, {@code w2} and so on.
     * It contains a service, a secret, a config and an overlay network, so that a test can check that they survive.
     */
    public static SwarmCluster start(Lab lab, int managers, int workers) {
        SwarmCluster cluster = empty(lab, numbered("m", managers), numbered("w", workers));
        Dockerd first = cluster.managers.getFirst();
        Swarm.createSecret(first, "password", "1234");
        Swarm.createConfig(first, "settings", "color = blue");
        Swarm.createNetwork(first, "backend");
        Swarm.createService(first, "web", 1);
        return cluster;
    }

    private static List<String> numbered(String prefix, int count) {
        return IntStream.rangeClosed(1, count).mapToObj(i -> prefix + i).toList();
    }

    /** Forms an empty Swarm of new hosts with these names. Three managers take about 15 s on an idle machine. */
    public static SwarmCluster empty(Lab lab, List<String> managers, List<String> workers) {
        Host gateway = lab.gateway();
        List<Dockerd> all = Stream.concat(managers.stream(), workers.stream())
                .map(lab::host)
                .map(host -> Dockerd.launch(host, lab))
                .toList();
        all.forEach(Dockerd::awaitReady);
        SwarmCluster cluster = new SwarmCluster(
                lab, gateway, all.subList(0, managers.size()), all.subList(managers.size(), all.size()));
        Swarm.form(cluster.managers, cluster.workers);
        return cluster;
    }

    /** Returns the filter with which tests partition the network. */
    public SwitchFilter network() {
        return network;
    }

    /** Returns the default gateway of all hosts. */
    public Host gateway() {
        return gateway;
    }

    public Lab lab() {
        return lab;
    }

    /** Returns the engines that originally joined as managers. */
    public List<Dockerd> managers() {
        return managers;
    }

    /** Returns the engines that originally joined as workers. */
    public List<Dockerd> workers() {
        return workers;
    }

    /** Returns all engines, managers first. */
    public List<Dockerd> engines() {
        List<Dockerd> all = new ArrayList<>(managers);
        all.addAll(workers);
        return all;
    }

    /** Returns the engines that consider themselves the leader. More than one indicates a split-brain. */
    public static List<Dockerd> leaders(List<Dockerd> candidates) {
        return candidates.stream().filter(Swarm::leads).toList();
    }

    /**
     * Waits until one of these engines is the leader, and returns it.
     *
     * @throws org.awaitility.core.ConditionTimeoutException on timeout
     */
    public static Dockerd awaitLeader(List<Dockerd> candidates, Duration limit) {
        return waitFor("one of " + hosts(candidates) + " to be the leader", limit)
                .until(
                        () -> candidates.stream()
                                .filter(Swarm::leads)
                                .findFirst()
                                .orElse(null),
                        notNullValue());
    }

    /** Returns the hosts of the engines, in the same order. */
    public static List<Host> hosts(List<? extends Engine> engines) {
        return engines.stream().map(Engine::host).toList();
    }

    /** Returns the leader, or empty if there is none or more than one. */
    public Optional<Dockerd> soleLeader() {
        List<Dockerd> leaders = leaders(managers);
        return leaders.size() == 1 ? Optional.of(leaders.getFirst()) : Optional.empty();
    }

    /** Returns how many managers the engine reports as reachable, or 0 if it cannot list the nodes. */
    public static int reachableManagers(Engine engine) {
        return (int) Swarm.nodes(engine).stream()
                .filter(Swarm.Node::reachableManager)
                .count();
    }

    /**
     * Waits until there is exactly one leader and all original managers are reachable, and returns the leader.
     *
     * @throws LabException on timeout, with each manager's view of the Swarm
     */
    public Dockerd awaitAllManagers(Duration limit) {
        try {
            return waitFor("all managers to follow one leader", limit)
                    .until(
                            () -> soleLeader()
                                    .filter(leader -> reachableManagers(leader) == managers.size())
                                    .orElse(null),
                            notNullValue());
        } catch (LabException | ConditionTimeoutException e) {
            throw new LabException(e.getMessage() + "; " + describe(), e);
        }
    }

    /** Describes each manager's view of the Swarm, for failure messages. */
    public String describe() {
        List<String> views = new ArrayList<>();
        for (Dockerd engine : managers) {
            List<Swarm.Node> nodes = Swarm.nodes(engine);
            var info = engine.get("/info").path("Swarm");
            views.add("%s: %s%s%s"
                    .formatted(
                            engine.host(),
                            info.path("LocalNodeState").asText("no answer"),
                            info.path("ControlAvailable").asBoolean() ? ", manager" : "",
                            nodes.isEmpty()
                                    ? ", no leader"
                                    : ", "
                                            + nodes.stream()
                                                    .filter(Swarm.Node::reachableManager)
                                                    .map(node -> node.address() + (node.leader() ? " (leader)" : ""))
                                                    .toList()));
        }
        return String.join("; ", views);
    }

    /** Returns how many requests to force a new cluster the engines have received in total. */
    public long forceCalls() {
        return engines().stream().mapToLong(Dockerd::forceCalls).sum();
    }
}
