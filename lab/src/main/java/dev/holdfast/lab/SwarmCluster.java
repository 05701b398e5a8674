package dev.holdfast.lab;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A Swarm on lab hosts, one real engine each, with a gateway beside them. The first manager creates it. */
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
     * What a Swarm holds, by name, each list in order.
     *
     * @param cluster its id
     */
    public record Contents(
            String cluster, List<String> services, List<String> secrets, List<String> configs, List<String> networks) {
        /** What this engine tells; everything empty if it cannot tell. */
        public static Contents of(Dockerd engine) {
            return new Contents(
                    engine.get("/swarm").path("ID").asText(""),
                    sorted(Swarm.services(engine)),
                    sorted(Swarm.secrets(engine)),
                    sorted(Swarm.configs(engine)),
                    sorted(Swarm.networks(engine)));
        }

        private static List<String> sorted(List<String> names) {
            return names.stream().sorted().toList();
        }
    }

    /**
     * Forms a Swarm of the managers {@code m1}, {@code m2} and so on, and the workers {@code w1} and so on. It gets a service,
     * a secret, a config and an overlay network, so that one can see afterwards what is left.
     */
    public static SwarmCluster start(Lab lab, int managers, int workers) {
        SwarmCluster cluster = empty(lab, numbered("m", managers), numbered("w", workers));
        Dockerd first = cluster.managers.getFirst();
        Swarm.createSecret(first, "password", "1234");
        Swarm.createConfig(first, "settings", "colour = blue");
        Swarm.createNetwork(first, "backend");
        Swarm.createService(first, "web", 1);
        return cluster;
    }

    private static List<String> numbered(String prefix, int count) {
        return IntStream.rangeClosed(1, count).mapToObj(i -> prefix + i).toList();
    }

    /** Makes hosts of these names and their engines, and forms a Swarm; about 15 s for three managers on an idle machine. */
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

    /** What lies between the hosts. */
    public SwitchFilter network() {
        return network;
    }

    /** The default gateway of all hosts. */
    public Host gateway() {
        return gateway;
    }

    /** The lab it lives in. */
    public Lab lab() {
        return lab;
    }

    /** The engines that were made managers, in order. */
    public List<Dockerd> managers() {
        return managers;
    }

    /** The engines that were made workers, in order. */
    public List<Dockerd> workers() {
        return workers;
    }

    /** All engines, managers first. */
    public List<Dockerd> engines() {
        List<Dockerd> all = new ArrayList<>(managers);
        all.addAll(workers);
        return all;
    }

    /** Those of the engines that say of themselves that they lead; more than one when the Swarm has come apart. */
    public static List<Dockerd> leaders(List<Dockerd> candidates) {
        return candidates.stream().filter(Swarm::leads).toList();
    }

    /**
     * Waits until one of these engines leads.
     *
     * @throws LabException if none does in time
     */
    public static Dockerd awaitLeader(List<Dockerd> candidates, Duration limit) {
        return Await.value(
                "one of " + hosts(candidates) + " to lead",
                limit,
                () -> candidates.stream().filter(Swarm::leads).findFirst().orElse(null));
    }

    /** The hosts of engines. */
    public static List<Host> hosts(List<? extends Engine> engines) {
        return engines.stream().map(Engine::host).toList();
    }

    /** The only leader; empty if there is none, or more than one. */
    public Optional<Dockerd> soleLeader() {
        List<Dockerd> leaders = leaders(managers);
        return leaders.size() == 1 ? Optional.of(leaders.getFirst()) : Optional.empty();
    }

    /** How many managers that engine says can be reached; 0 if it cannot tell. */
    public static int reachableManagers(Engine engine) {
        return (int)
                Swarm.nodes(engine).stream().filter(Swarm.Node::reachableManager).count();
    }

    /**
     * Waits until one engine leads and all that were made managers are reachable ones.
     *
     * @throws LabException saying how far it came, if they are not in time
     */
    public Dockerd awaitAllManagers(Duration limit) {
        try {
            return Await.value(
                    "all managers to follow one leader",
                    limit,
                    () -> soleLeader()
                            .filter(leader -> reachableManagers(leader) == managers.size())
                            .orElse(null));
        } catch (LabException e) {
            throw new LabException(e.getMessage() + "; " + describe(), e);
        }
    }

    /** How each engine sees itself and the others, for messages. */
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
                                                    .map(node -> node.address() + (node.leader() ? " leads" : ""))
                                                    .toList()));
        }
        return String.join("; ", views);
    }

    /** How many calls to force a new cluster all engines together have received. */
    public long forceCalls() {
        return engines().stream().mapToLong(Dockerd::forceCalls).sum();
    }
}
