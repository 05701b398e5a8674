package dev.holdfast.lab;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;

/** A real Swarm of lab engines. */
public final class Swarm {
    /** Options of a service that has a task on each host, and answers at port 80 of the host that it is on. */
    public static final List<String> AT_PORT_80_OF_EACH_HOST =
            List.of("--mode", "global", "--publish", "mode=host,published=80,target=80");

    private static final Pattern ELECTION =
            Pattern.compile("deadline exceeded|does not have a leader|lost leader status|no elected cluster leader");
    private static final Pattern EXISTS = Pattern.compile("AlreadyExists|already exists");

    private Swarm() {}

    /**
     * Makes a Swarm whose managers are all these engines; the first becomes the leader. Returns when it knows them all.
     */
    public static void ofManagers(List<? extends Engine> managers) {
        Engine first = managers.getFirst();
        first.docker("swarm", "init", "--advertise-addr", first.host().address());
        for (Engine other : managers.subList(1, managers.size())) {
            join(first, other, "manager");
        }
        Await.until(
                "all managers to be reachable",
                Await.LIMIT,
                () -> nodes(first).stream().filter(Node::reachableManager).count() == managers.size());
    }

    /** Forms a Swarm whose leader is the first manager, and waits until all nodes are ready. */
    public static void form(List<? extends Engine> managers, List<? extends Engine> workers) {
        ofManagers(managers);
        Engine first = managers.getFirst();
        workers.forEach(worker -> join(first, worker, "worker"));
        Await.until(
                "all nodes to be ready",
                Await.LIMIT,
                () -> nodes(first).stream()
                                .filter(node -> node.state().equals("ready"))
                                .count()
                        == managers.size() + workers.size());
    }

    /**
     * Has an engine join the Swarm of another.
     *
     * @param role {@code manager} or {@code worker}
     */
    public static void join(Engine member, Engine joining, String role) {
        String token = retryDuringElections(member, "swarm", "join-token", "-q", role);
        try {
            joining.docker(
                    "swarm",
                    "join",
                    "--token",
                    token,
                    "--advertise-addr",
                    joining.host().address(),
                    member.host().address() + ":2377");
        } catch (LabException e) {
            // After 20 s the engine goes on without us; whoever needs the node waits for it anyhow.
            if (!String.valueOf(e.getMessage()).contains("continue in the background")) {
                throw e;
            }
        }
    }

    /**
     * A node as a manager sees it.
     *
     * @param name its host's engine name (all lab engines share the machine's host name)
     * @param id its node id
     * @param address the address the Swarm knows it by
     * @param role {@code manager} or {@code worker}
     * @param state {@code ready}, {@code down}, {@code unknown}
     * @param reachability {@code reachable}, {@code unreachable}; empty for a worker, and for a manager outside Raft
     * @param leader whether it is the leader
     */
    public record Node(
            String name, String id, String address, String role, String state, String reachability, boolean leader) {
        /** Whether it takes part in the quorum. */
        public boolean reachableManager() {
            return reachability.equals("reachable");
        }
    }

    /** All nodes as this engine tells; empty if it cannot tell (no manager, no leader, no engine). */
    public static List<Node> nodes(Engine engine) {
        List<Node> nodes = new ArrayList<>();
        for (JsonNode node : engine.get("/nodes")) {
            JsonNode manager = node.path("ManagerStatus");
            String address = manager.path("Addr").asText("").replaceFirst(":\\d+$", "");
            nodes.add(new Node(
                    node.path("Description").path("Hostname").asText(),
                    node.path("ID").asText(),
                    address.isEmpty() ? node.path("Status").path("Addr").asText() : address,
                    node.path("Spec").path("Role").asText(),
                    node.path("Status").path("State").asText(),
                    manager.path("Reachability").asText(""),
                    manager.path("Leader").asBoolean()));
        }
        return nodes;
    }

    /** Whether this engine is the leader of a Swarm that works. */
    public static boolean leads(Engine engine) {
        return nodes(engine).stream()
                .anyMatch(node ->
                        node.leader() && node.address().equals(engine.host().address()));
    }

    /** The names of the services, as this engine tells. */
    public static List<String> services(Engine engine) {
        return names(engine.get("/services"));
    }

    /** The names of the secrets, as this engine tells. */
    public static List<String> secrets(Engine engine) {
        return names(engine.get("/secrets"));
    }

    /** The names of the configs, as this engine tells. */
    public static List<String> configs(Engine engine) {
        return names(engine.get("/configs"));
    }

    /** The names of the overlay networks that somebody made, as this engine tells. */
    public static List<String> networks(Engine engine) {
        List<String> names = new ArrayList<>();
        for (JsonNode network : engine.get("/networks")) {
            if (network.path("Driver").asText().equals("overlay")
                    && !network.path("Ingress").asBoolean()) {
                names.add(network.path("Name").asText());
            }
        }
        return names;
    }

    private static List<String> names(JsonNode items) {
        List<String> names = new ArrayList<>();
        items.forEach(item -> names.add(item.path("Spec").path("Name").asText()));
        return names;
    }

    /**
     * Sets a node to {@code active}, {@code pause} or {@code drain}. Retries, because Swarm refuses an update while it
     * changes the node itself, and during the election that a returning manager can cause.
     */
    public static void setAvailability(Engine manager, String node, String availability) {
        Await.until(
                node + " to be set to " + availability,
                Await.LIMIT,
                () -> manager.dockerSucceeds("node", "update", "--availability=" + availability, node));
    }

    /** Makes a service that sleeps, and does not wait for its tasks. */
    public static void createService(Engine manager, String name, int replicas) {
        createService(manager, name, List.of("--replicas", Integer.toString(replicas)), "sleep", "100000");
    }

    /**
     * Makes a service that serves {@link WebPages}, and does not wait for its tasks.
     *
     * @param options of {@code docker service create}
     */
    public static void createWebService(Engine manager, String name, List<String> options) {
        List<String> all = new ArrayList<>(List.of("--hostname", "{{.Node.Hostname}}"));
        // The first process of a container heeds no TERM that it does not know, and would be waited for.
        all.addAll(List.of("--stop-signal", "KILL"));
        all.addAll(options);
        createService(manager, name, all, "httpd", "-f", "-p", "80", "-h", "/");
    }

    /** Makes a service that runs a command of busybox, and does not wait for its tasks. */
    public static void createService(Engine manager, String name, List<String> options, String... busybox) {
        List<String> command = new ArrayList<>(
                List.of("service", "create", "--quiet", "--detach", "--no-resolve-image", "--name", name));
        command.addAll(options);
        command.addAll(List.of(Dockerd.IMAGE, "/bin/busybox"));
        command.addAll(List.of(busybox));
        retryDuringElections(manager, command.toArray(String[]::new));
    }

    /** Replaces each task of a service in a rolling update, and waits until that has ended. */
    public static void update(Engine manager, String service, Duration limit) {
        manager.docker("service", "update", "--detach", "--no-resolve-image", "--force", service);
        Await.untilEqual(
                "the update of " + service,
                limit,
                () -> manager.get("/services/" + service)
                        .at("/UpdateStatus/State")
                        .asText(),
                "completed");
    }

    /** Makes a secret. */
    public static void createSecret(Engine manager, String name, String value) {
        create(manager, "secret", name, value);
    }

    /** Makes a config. */
    public static void createConfig(Engine manager, String name, String value) {
        create(manager, "config", name, value);
    }

    private static void create(Engine manager, String kind, String name, String value) {
        Command.run(
                        "sh",
                        "-c",
                        "printf %s \"$1\" | docker -H \"$2\" \"$3\" create \"$4\" -",
                        "sh",
                        value,
                        manager.url(),
                        kind,
                        name)
                .orThrow();
    }

    /** Makes an overlay network. */
    public static void createNetwork(Engine manager, String name) {
        retryDuringElections(manager, "network", "create", "--driver", "overlay", name);
    }

    /** Runs a docker command, and repeats it if an election gets in its way. A busy machine can cause one at any time. */
    private static String retryDuringElections(Engine manager, String... arguments) {
        AtomicBoolean repeated = new AtomicBoolean();
        return Await.value("a leader to answer " + manager.host(), Await.LIMIT, () -> {
            try {
                return manager.docker(arguments);
            } catch (LabException e) {
                String error = String.valueOf(e.getMessage());
                if (repeated.getAndSet(true) && EXISTS.matcher(error).find()) {
                    // The interrupted attempt took effect after all.
                    return "";
                }
                if (ELECTION.matcher(error).find()) {
                    return null;
                }
                throw e;
            }
        });
    }
}
