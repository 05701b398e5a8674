package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.notNullValue;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;

/** Helpers for forming a real Swarm from lab engines, and for creating and inspecting its objects. */
public final class Swarm {
    /** The options for a global service that publishes port 80 in host mode. */
    public static final List<String> AT_PORT_80_OF_EACH_HOST =
            List.of("--mode", "global", "--publish", "mode=host,published=80,target=80");

    private static final Pattern ELECTION =
            Pattern.compile("deadline exceeded|does not have a leader|lost leader status|no elected cluster leader");
    private static final Pattern EXISTS = Pattern.compile("AlreadyExists|already exists");

    private Swarm() {}

    /**
     * Forms a Swarm in which all these engines are managers and the first is the leader. Returns when all managers are
     * reachable.
     */
    public static void ofManagers(List<? extends Engine> managers) {
        Engine first = managers.getFirst();
        first.docker("swarm", "init", "--advertise-addr", first.host().address());
        for (Engine other : managers.subList(1, managers.size())) {
            join(first, other, "manager");
        }
        waitFor("all managers to be reachable")
                .until(() ->
                        nodes(first).stream().filter(Node::reachableManager).count() == managers.size());
    }

    /** Forms a Swarm whose leader is the first manager, and waits until all nodes are ready. */
    public static void form(List<? extends Engine> managers, List<? extends Engine> workers) {
        ofManagers(managers);
        Engine first = managers.getFirst();
        workers.forEach(worker -> join(first, worker, "worker"));
        waitFor("all nodes to be ready")
                .until(() -> nodes(first).stream()
                                .filter(node -> node.state().equals("ready"))
                                .count()
                        == managers.size() + workers.size());
    }

    /**
     * Joins an engine to the Swarm that {@code member} manages.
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
            // Docker's API call times out after 20 s (swarmConnectTimeout in Moby's daemon/cluster), but the join
            // continues in the background. Callers that need the node wait for it anyway.
            if (!String.valueOf(e.getMessage()).contains("continue in the background")) {
                throw e;
            }
        }
    }

    /**
     * A node as a manager sees it.
     *
     * @param name the node's host name
     * @param id the node ID
     * @param address the node's IP address
     * @param role {@code manager} or {@code worker}
     * @param state {@code ready}, {@code down} or {@code unknown}
     * @param reachability {@code reachable} or {@code unreachable}, or empty for a node that is not a Raft member
     * @param leader whether it is the leader
     */
    public record Node(
            String name, String id, String address, String role, String state, String reachability, boolean leader) {
        /** Returns whether the node counts toward the quorum. */
        public boolean reachableManager() {
            return reachability.equals("reachable");
        }
    }

    /** Returns all nodes, or an empty list if the engine is down, is not a manager, or has no leader. */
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

    /** Returns whether this engine is the leader of a Swarm with a quorum. */
    public static boolean leads(Engine engine) {
        return nodes(engine).stream()
                .anyMatch(node ->
                        node.leader() && node.address().equals(engine.host().address()));
    }

    /** Returns the names of the services. */
    public static List<String> services(Engine engine) {
        return names(engine.get("/services"));
    }

    /** Returns the names of the secrets. */
    public static List<String> secrets(Engine engine) {
        return names(engine.get("/secrets"));
    }

    /** Returns the names of the configs. */
    public static List<String> configs(Engine engine) {
        return names(engine.get("/configs"));
    }

    /** Returns the names of the overlay networks, except for the ingress network. */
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
     * Sets a node to {@code active}, {@code pause} or {@code drain}. Retries, because Swarm rejects the update if it
     * has just changed the node itself ({@code ErrSequenceConflict} in SwarmKit's store), and during the election that
     * a returning manager can cause.
     */
    public static void setAvailability(Engine manager, String node, String availability) {
        waitFor(node + " to be set to " + availability)
                .until(() -> manager.dockerSucceeds("node", "update", "--availability=" + availability, node));
    }

    /** Creates a service that only sleeps, without waiting for its tasks. */
    public static void createService(Engine manager, String name, int replicas) {
        createService(manager, name, List.of("--replicas", Integer.toString(replicas)), "sleep", "100000");
    }

    /**
     * Creates a service that serves the {@link WebPages}, without waiting for its tasks.
     *
     * @param options additional options for {@code docker service create}
     */
    public static void createWebService(Engine manager, String name, List<String> options) {
        List<String> all = new ArrayList<>(List.of("--hostname", "{{.Node.Hostname}}"));
        // httpd has no SIGTERM handler, so as PID 1 it ignores the signal, and Docker would wait for the grace period.
        all.addAll(List.of("--stop-signal", "KILL"));
        all.addAll(options);
        createService(manager, name, all, "httpd", "-f", "-p", "80", "-h", "/");
    }

    /** Creates a service that runs a BusyBox command, without waiting for its tasks. */
    public static void createService(Engine manager, String name, List<String> options, String... busybox) {
        List<String> command = new ArrayList<>(
                List.of("service", "create", "--quiet", "--detach", "--no-resolve-image", "--name", name));
        command.addAll(options);
        command.addAll(List.of(Dockerd.IMAGE, "/bin/busybox"));
        command.addAll(List.of(busybox));
        retryDuringElections(manager, command.toArray(String[]::new));
    }

    /** Replaces every task of a service in a rolling update, and waits until the update has completed. */
    public static void update(Engine manager, String service, Duration limit) {
        manager.docker("service", "update", "--detach", "--no-resolve-image", "--force", service);
        waitFor("the update of " + service, limit)
                .until(
                        () -> manager.get("/services/" + service)
                                .at("/UpdateStatus/State")
                                .asText(),
                        equalTo("completed"));
    }

    public static void createSecret(Engine manager, String name, String value) {
        create(manager, "secret", name, value);
    }

    public static void createConfig(Engine manager, String name, String value) {
        create(manager, "config", name, value);
    }

    private static void create(Engine manager, String kind, String name, String value) {
        String file = manager.host().write(name + "." + kind, value).toString();
        retryDuringElections(manager, kind, "create", name, file);
    }

    /** Creates an overlay network. */
    public static void createNetwork(Engine manager, String name) {
        retryDuringElections(manager, "network", "create", "--driver", "overlay", name);
    }

    /** Runs a Docker command, and retries it if it fails due to a leader election, which CPU load can trigger. */
    private static String retryDuringElections(Engine manager, String... arguments) {
        AtomicBoolean repeated = new AtomicBoolean();
        return waitFor("a leader to answer " + manager.host())
                .until(
                        () -> {
                            try {
                                return manager.docker(arguments);
                            } catch (LabException e) {
                                String error = String.valueOf(e.getMessage());
                                if (repeated.getAndSet(true)
                                        && EXISTS.matcher(error).find()) {
                                    // The interrupted attempt took effect after all.
                                    return "";
                                }
                                // Returning null makes Awaitility try again.
                                if (ELECTION.matcher(error).find()) {
                                    return null;
                                }
                                throw e;
                            }
                        },
                        notNullValue());
    }
}
