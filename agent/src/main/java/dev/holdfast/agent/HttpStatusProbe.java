package dev.holdfast.agent;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.config.HealMode;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.peer.AgentReport;
import dev.holdfast.swarm.peer.Peers.PublicStatusProbe;
import dev.holdfast.swarm.peer.StateVersion;
import java.io.IOException;
import java.net.InetAddress;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the other agents over plain HTTP, at every address that a manager's agent reported as its own. If a separate Swarm network
 * fails, they still answer on another network. The addresses are stored in {@value #FILE}.
 */
final class HttpStatusProbe implements PublicStatusProbe {
    static final String FILE = "agents.json";

    /** Further addresses of an agent are ignored. */
    private static final int MAX_ADDRESSES_PER_AGENT = 8;

    private static final int MAX_AGENTS = 32;
    private static final Logger LOG = LoggerFactory.getLogger(HttpStatusProbe.class);

    private final Source source;
    private final StateFolder folder;
    private Map<String, List<String>> addresses;

    /** Fetches the status of all agents. */
    interface Source {
        /**
         * {@link ClusterStatusCollector#gather}: this agent's status first, then those of the others.
         *
         * @param extraAddresses addresses to ask in addition to the known agents
         */
        ObjectNode ask(List<InetAddress> extraAddresses) throws InterruptedException;

        /** {@return the addresses from which an agent with this name has introduced itself} Anybody can do that. */
        default List<InetAddress> addressesOf(String hostname) {
            return List.of();
        }
    }

    /** What is on disk. */
    private record Known(Map<String, List<String>> agents) {}

    HttpStatusProbe(Source source, StateFolder folder) {
        this.source = source;
        this.folder = folder;
        Map<String, List<String>> read = new LinkedHashMap<>();
        try {
            Known known = folder.load(FILE, Known.class);
            read.putAll(known == null ? Map.of() : known.agents());
        } catch (IOException e) {
            LOG.warn("cannot read the addresses of other agents: {}", e.toString());
        }
        addresses = read;
    }

    @Override
    public List<AgentReport> ask(List<Manager> managers) {
        Set<InetAddress> extraAddresses = new LinkedHashSet<>();
        for (Manager manager : managers) {
            Endpoint endpoint = manager.endpoint();
            InetAddress address = endpoint == null ? null : endpoint.address();
            if (address != null) {
                extraAddresses.add(address);
            }
        }
        Set<String> managerAddresses =
                extraAddresses.stream().map(InetAddress::getHostAddress).collect(Collectors.toSet());
        // Only for current managers. Otherwise one forged answer could block healing forever.
        managerAddresses.forEach(agentAddress -> extraAddresses.addAll(addressesReportedBy(agentAddress)));
        // An agent that listens only on another network never tells its addresses. Its answer can only prevent a force.
        managers.stream()
                .filter(manager -> !hasReportedAddresses(manager))
                .forEach(manager -> extraAddresses.addAll(source.addressesOf(manager.hostname())));
        try {
            List<AgentReport> reports = new ArrayList<>();
            source.ask(List.copyOf(extraAddresses))
                    .path("agents")
                    .valueStream()
                    .skip(1)
                    .forEach(agent -> {
                        JsonNode status = agent.path("status");
                        if (status.isObject()) {
                            String address = agent.path("address").asText();
                            // Only a host at a manager's address may add addresses to ask.
                            if (managerAddresses.contains(address)) {
                                remember(address, status);
                            }
                            String nodeId = status.at("/swarm/nodeId").asText();
                            boolean own = managers.stream()
                                    .anyMatch(one -> one.id().equals(nodeId) && isAddressOf(one, address));
                            reports.add(report(status, own ? address : ""));
                        }
                    });
            return List.copyOf(reports);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return List.of();
        }
    }

    private boolean hasReportedAddresses(Manager manager) {
        Endpoint endpoint = manager.endpoint();
        InetAddress own = endpoint == null ? null : endpoint.address();
        return own != null && !addressesReportedBy(own.getHostAddress()).isEmpty();
    }

    /** Whether this is the manager's address in the Swarm, or one that the agent there has named. */
    private boolean isAddressOf(Manager manager, String address) {
        Endpoint endpoint = manager.endpoint();
        InetAddress own = endpoint == null ? null : endpoint.address();
        return own != null
                && (own.getHostAddress().equals(address)
                        || addressesReportedBy(own.getHostAddress()).stream()
                                .anyMatch(other -> other.getHostAddress().equals(address)));
    }

    /** Checks the saved addresses again: one with a scope becomes invalid when its interface goes. */
    private synchronized List<InetAddress> addressesReportedBy(String agentAddress) {
        return addresses.getOrDefault(agentAddress, List.of()).stream()
                .filter(HttpStatusProbe::isLiteral)
                .map(InetAddress::ofLiteral)
                .toList();
    }

    /** Stores an agent's addresses under the address that was asked, not under its name, because the name could be forged. */
    private synchronized void remember(String agentAddress, JsonNode status) {
        List<String> reported = new ArrayList<>();
        for (JsonNode address : status.path("addresses")) {
            if (reported.size() < MAX_ADDRESSES_PER_AGENT && isLiteral(address.asText(""))) {
                reported.add(address.asText());
            }
        }
        if (reported.isEmpty()
                || reported.equals(addresses.get(agentAddress))
                || (addresses.size() >= MAX_AGENTS && !addresses.containsKey(agentAddress))) {
            return;
        }
        addresses.put(agentAddress, List.copyOf(reported));
        try {
            folder.save(FILE, new Known(addresses));
        } catch (IOException e) {
            LOG.warn("cannot save the addresses of other agents: {}", e.toString());
        }
    }

    private static boolean isLiteral(String text) {
        try {
            return !InetAddress.ofLiteral(text).isAnyLocalAddress();
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /**
     * {@return an agent's public status, in the form of a report over the channel}
     *
     * @param address where it was asked; empty if that is not an address of the manager that it names
     */
    static AgentReport report(JsonNode status, String address) {
        JsonNode swarm = status.path("swarm");
        JsonNode lineage = swarm.path("lineage");
        return new AgentReport(
                status.path("node").asText(""),
                swarm.path("master").asBoolean(),
                state(swarm.path("state").asText("")),
                stateMillis(swarm),
                swarm.path("nodeId").asText(""),
                address,
                swarm.path("clusterId").asText(""),
                swarm.path("leader").asText(""),
                new StateVersion(
                        Math.max(0, lineage.path("epoch").asLong()),
                        Math.max(0, lineage.path("index").asLong())),
                true,
                swarm.path("policy").asText().equals(HealMode.OBSERVE.label()),
                swarm.path("runningServices") instanceof ArrayNode ids
                        ? ids.valueStream().map(JsonNode::asText).collect(Collectors.toSet())
                        : null);
    }

    /** Both times are from the other host's clock. */
    private static long stateMillis(JsonNode swarm) {
        try {
            return Math.max(
                    0,
                    Duration.between(
                                    Instant.parse(swarm.path("since").asText()),
                                    Instant.parse(swarm.path("observedAt").asText()))
                            .toMillis());
        } catch (DateTimeException | ArithmeticException e) {
            return 0;
        }
    }

    private static @Nullable SwarmState state(String name) {
        for (SwarmState state : SwarmState.values()) {
            if (state.name().equals(name)) {
                return state;
            }
        }
        return null;
    }
}
