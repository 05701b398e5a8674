package dev.holdfast.agent;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpPrefix;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Remembers all hosts that this agent has heard of, so that it can report a silent one. A BACKUP sends no adverts. So
 * each agent regularly asks the agents that it knows, above all the MASTER, for their lists, and that request registers
 * it there. The data is not trusted: healing uses it only to find reasons not to force.
 */
final class KnownHosts {
    /** The request header with the name of the asking agent. */
    static final String NODE_HEADER = "Holdfast-Node";

    /** The HTTP path of the host list. */
    static final String PATH = "/api/v1/hosts";

    /** In the state directory. */
    static final String FILE = "hosts.json";

    private static final int MAX_HOSTS = 64;
    private static final int MAX_AGENTS_ASKED = 8;
    private static final int BUDGET = 64 << 10;
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** A host counts as silent after this time without direct contact. Hosts ask each other every few seconds. */
    private static final Duration SILENT_AFTER = Duration.ofMinutes(1);

    /** A little more than the time between two requests of a running agent. */
    private static final Duration ALIVE_WITHIN = Duration.ofSeconds(15);

    private final StateFolder folder;
    private final Predicate<InetAddress> isOnLocalNetwork;
    /** Names by address. */
    private final Map<String, String> hosts = new LinkedHashMap<>();
    /** Removed addresses that other agents may still list. Only direct contact with the host adds it again. */
    private final LinkedHashSet<String> forgotten = new LinkedHashSet<>();
    /** The time of the last direct contact ({@link System#nanoTime}), by address. */
    private final Map<String, Long> directContactAt = new HashMap<>();

    /** The time of the last contact with any agent, by address. */
    private final Map<String, Long> aliveAt = new HashMap<>();

    /** Since when a known host has not answered this agent, by address. */
    private final Map<String, Long> silentSince = new HashMap<>();

    /** A host has a new name that is not on disk yet. Anybody can cause that, so the write waits for {@link #ask}. */
    private boolean renamed;

    /** What is on disk. */
    private record Kept(Map<String, String> hosts, @Nullable Set<String> forgotten) {}

    /** @param isOnLocalNetwork whether an address is in one of this host's own networks; other addresses are ignored */
    KnownHosts(StateFolder folder, Predicate<InetAddress> isOnLocalNetwork) {
        this.folder = folder;
        this.isOnLocalNetwork = isOnLocalNetwork;
        Kept saved = folder.loadOrNull(FILE, Kept.class);
        if (saved != null) {
            saved.hosts().forEach((address, name) -> hosts.put(address, AgentHttpClient.hostName(name)));
            if (saved.forgotten() != null) {
                forgotten.addAll(saved.forgotten());
            }
        }
    }

    /** Records that an agent sent a request or an answer from that address. */
    synchronized void recordContact(InetAddress address, String node) {
        String addressText = address.getHostAddress();
        boolean isBack = forgotten.remove(addressText);
        if (add(address, node) || isBack) {
            save();
        }
        if (hosts.containsKey(addressText)) {
            String name = AgentHttpClient.hostName(node);
            if (!name.isEmpty()) {
                renamed |= !name.equals(hosts.put(addressText, name));
            }
            directContactAt.put(addressText, System.nanoTime());
            markAlive(addressText, 0);
        }
    }

    /** Records that the agent at that address has answered, so its port is open. */
    synchronized void recordAnswer(InetAddress address, String node) {
        recordContact(address, node);
        silentSince.remove(address.getHostAddress());
    }

    private boolean add(InetAddress address, String node) {
        String addressText = address.getHostAddress();
        String name = AgentHttpClient.hostName(node);
        // A scope names an interface, which may be gone tomorrow and means nothing to other hosts.
        boolean isLocal = address.isLoopbackAddress() || address.isLinkLocalAddress() || addressText.contains("%");
        if (name.isEmpty()
                || isLocal
                || hosts.containsKey(addressText)
                || hosts.size() >= MAX_HOSTS
                || !isOnLocalNetwork.test(address)) {
            return false;
        }
        hosts.put(addressText, name);
        return true;
    }

    /** Merges the host list that another agent returned for {@link #PATH}. */
    synchronized void learn(JsonNode json) {
        boolean changed = false;
        for (JsonNode host : json.path("hosts").valueStream().limit(MAX_HOSTS).toList()) {
            Optional<InetAddress> address = address(host.path("address"));
            if (address.isPresent() && !forgotten.contains(address.get().getHostAddress())) {
                changed |= add(address.get(), host.path("node").asText());
                markAlive(
                        address.get().getHostAddress(), host.path("secondsAgo").asInt(-1));
            }
        }
        for (JsonNode gone :
                json.path("forgotten").valueStream().limit(MAX_HOSTS).toList()) {
            String address = address(gone).map(InetAddress::getHostAddress).orElse("");
            if (hosts.containsKey(address) && !hasRecentContact(address)) {
                changed |= forget(address);
            }
        }
        if (changed) {
            save();
        }
    }

    private boolean hasRecentContact(String address) {
        Long at = directContactAt.get(address);
        return at != null && System.nanoTime() - at < SILENT_AFTER.toNanos();
    }

    private static Optional<InetAddress> address(JsonNode json) {
        try {
            return Optional.of(InetAddress.ofLiteral(json.asText()));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Adds a host that the Swarm lists, so that it is still known when the Swarm can't list its nodes. */
    synchronized void addSwarmNode(InetAddress address, String node) {
        String addressText = address.getHostAddress();
        if (!hosts.containsKey(addressText) && !forgotten.contains(addressText) && add(address, node)) {
            save();
        }
    }

    private void markAlive(String address, int secondsAgo) {
        aliveAt.keySet().retainAll(hosts.keySet());
        silentSince.keySet().retainAll(hosts.keySet());
        if (hosts.containsKey(address) && secondsAgo >= 0) {
            aliveAt.merge(address, System.nanoTime() - TimeUnit.SECONDS.toNanos(secondsAgo), Math::max);
        }
    }

    /** Rounded up, so that passing it between agents never makes it younger. */
    private @Nullable Long secondsAgo(String address) {
        Long at = aliveAt.get(address);
        return at == null ? null : TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - at) + 1;
    }

    /**
     * Completes the status of all agents. A silent host gets its {@code node} name and {@code answeredAt}. It is left out if it was forgotten, or if
     * it is listed under another address too.
     *
     * @param expected names from the configuration; those that nobody has heard of are added
     */
    synchronized void describeSilent(ObjectNode all, Set<String> expected) {
        ArrayNode agents = all.withArrayProperty("agents");
        Set<String> listed = new HashSet<>();
        for (JsonNode agent : agents) {
            if (agent.has("status")) {
                listed.add(agent.at("/status/node").asText());
                markAlive(agent.path("address").asText(), 0);
                silentSince.remove(agent.path("address").asText());
            }
        }
        for (Iterator<JsonNode> each = agents.iterator(); each.hasNext(); ) {
            ObjectNode agent = (ObjectNode) each.next();
            String address = agent.path("address").asText();
            String name = name(address);
            if (agent.has("status")) {
                continue;
            }
            if (forgotten.contains(address) || (!name.isEmpty() && !listed.add(name))) {
                each.remove();
            } else if (!name.isEmpty()) {
                agent.put("node", name);
                long since = silentSince.computeIfAbsent(address, _ -> System.nanoTime());
                Long at = aliveAt.get(address);
                if (at != null && at - since > 0 && System.nanoTime() - at < ALIVE_WITHIN.toNanos()) {
                    // It still sends requests but does not answer this agent, so a firewall blocks its port.
                    agent.put("alive", true);
                } else if (at != null) {
                    agent.put(
                            "answeredAt",
                            Instant.now()
                                    .minusNanos(System.nanoTime() - at)
                                    .truncatedTo(ChronoUnit.SECONDS)
                                    .toString());
                }
            }
        }
        expected.stream()
                .sorted()
                .filter(listed::add)
                .forEach(name ->
                        agents.addObject().put("address", "").put("node", name).put("error", "never heard"));
    }

    /** {@return the addresses of the known hosts} */
    synchronized List<InetAddress> addresses() {
        return hosts.keySet().stream().map(InetAddress::ofLiteral).toList();
    }

    /** {@return the name of the host at an address; empty if it is not known} */
    synchronized String name(String address) {
        return hosts.getOrDefault(address, "");
    }

    /**
     * Forgets a host by name or address. Other agents learn this when they ask.
     *
     * @return whether the host was known
     */
    synchronized boolean forget(String host) {
        List<String> gone = hosts.entrySet().stream()
                .filter(entry -> entry.getKey().equals(host) || entry.getValue().equalsIgnoreCase(host))
                .map(Map.Entry::getKey)
                .toList();
        gone.forEach(hosts::remove);
        forgotten.addAll(gone);
        while (forgotten.size() > MAX_HOSTS) {
            forgotten.removeFirst();
        }
        if (!gone.isEmpty()) {
            save();
        }
        return !gone.isEmpty();
    }

    private void save() {
        renamed = false;
        boolean _ = folder.trySave(FILE, new Kept(new TreeMap<>(hosts), new LinkedHashSet<>(forgotten)));
    }

    /**
     * {@return the answer for other agents: this host's name as {@code node}, and {@code hosts}, each with {@code
     * address} and {@code node}, and the addresses of {@code forgotten} ones}
     */
    synchronized ObjectNode toJson(String self) {
        ObjectNode json = JsonNodeFactory.instance.objectNode().put("node", self);
        ArrayNode list = json.putArray("hosts");
        hosts.forEach((address, node) ->
                list.addObject().put("address", address).put("node", node).put("secondsAgo", secondsAgo(address)));
        ArrayNode gone = json.putArray("forgotten");
        forgotten.forEach(gone::add);
        return json;
    }

    /**
     * Asks other agents for the hosts that they know. Blocks for seconds if one does not answer.
     *
     * @param self this host's name
     * @param port their HTTP port
     */
    void ask(List<InetAddress> agents, String self, int port) {
        for (InetAddress agent : agents.stream().limit(MAX_AGENTS_ASKED).toList()) {
            try {
                JsonNode json = new AgentHttpClient(TIMEOUT, BUDGET, 1)
                        .get(agent, port, PATH, NODE_HEADER + ": " + self)
                        .body();
                recordAnswer(agent, json.path("node").asText());
                learn(json);
            } catch (IOException e) {
                // The host is down or does not run Holdfast. The next round asks again.
            }
        }
        synchronized (this) {
            if (renamed) {
                save();
            }
        }
    }

    /** {@return whether an address is in a network that this host has an address in} */
    static boolean isInOwnNetwork(InetAddress address) {
        try {
            return NetworkInterface.networkInterfaces()
                    .flatMap(networkInterface -> networkInterface.getInterfaceAddresses().stream())
                    .map(own -> IpPrefix.containing(
                            IpAddress.of(own.getAddress().getAddress()), own.getNetworkPrefixLength()))
                    .anyMatch(network -> network.contains(IpAddress.of(address.getAddress())));
        } catch (SocketException e) {
            return false;
        }
    }
}
