package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.time.Moment;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the other Holdfast agents (the peers) and their latest reports. The peer channel
 * supplies it to the {@link World}.
 *
 * @param off whether no peer channel is configured; false if the channel is merely closed
 * @param configured the number of member agents, including this one; 0 without an open channel
 * @param all every peer that has reported since this agent started, sorted by name
 * @param counted the names of the member agents
 * @param byAddress the name of the agent that was last reached at each address
 */
public record Hosts(
        boolean off, int configured, List<Host> all, Set<String> counted, Map<InetAddress, String> byAddress) {

    /** The snapshot of an agent that has no peer channel. */
    public static final Hosts NONE = new Hosts(true, 0, List.of(), Set.of(), Map.of());

    /** A peer counts as present if it has reported within this time. Agents report every second. */
    public static final Duration PRESENT = Duration.ofSeconds(5);

    private static final Duration MAX_TRANSIT_TIME = Duration.ofSeconds(1);

    /** A host can take several minutes to shut down, mainly because Docker is slow to stop. */
    private static final Duration MAX_SHUTDOWN_TIME = Duration.ofMinutes(5);

    /** Docker is usually back within this time after an upgrade or a restart. */
    private static final Duration DOCKER_RESTART_TIME = Duration.ofMinutes(3);

    /**
     * One other agent.
     *
     * @param report the peer's latest report
     * @param heard when that report arrived
     * @param left when the peer announced its shutdown, unless it has reported again since
     * @param handedOver when an operator last handed the peer's virtual address over to another host
     * @param engineDown since when the peer has reported its Docker daemon as down
     */
    public record Host(
            AgentReport report,
            Moment heard,
            @Nullable Moment left,
            @Nullable Moment handedOver,
            @Nullable Moment engineDown) {

        /** Creates a peer from its first report. */
        public static Host of(AgentReport report, Moment now) {
            return new Host(report, now, null, null, null).reports(report, now);
        }

        public String name() {
            return report.agent();
        }

        public Host reports(AgentReport latest, Moment now) {
            Moment downSince = switch (latest.state()) {
                case DOCKER_DOWN -> {
                    Duration downtime =
                            Duration.ofMillis(Math.clamp(latest.stateMillis(), 0, DOCKER_RESTART_TIME.toMillis()));
                    yield Moment.earlier(Objects.requireNonNullElse(engineDown, now), now.minus(downtime));
                }
                // With docker.socket, every poll of a stopped daemon hangs, and the reports in between have no state.
                case null -> engineDown;
                default -> null;
            };
            // A report that was in transit when the peer announced its shutdown does not mean that the peer is back.
            return new Host(
                    latest,
                    now,
                    left != null && left.isWithin(MAX_TRANSIT_TIME, now) ? left : null,
                    handedOver,
                    downSince);
        }

        public Host leaves(Moment now) {
            return new Host(report, heard, now, handedOver, engineDown);
        }

        public Host backInService() {
            return new Host(report, heard, left, null, engineDown);
        }

        public Host handsOver(Moment now) {
            return new Host(report, heard, left, now, engineDown);
        }

        /**
         * Returns a text for users if the peer's outage is planned, so that the peer is expected back soon.
         *
         * @param leaderLostAt when the Swarm lost its leader
         */
        public Optional<String> expectedBack(Moment leaderLostAt, Moment now) {
            if (left != null && left.isWithin(MAX_SHUTDOWN_TIME, leaderLostAt)) {
                return Optional.of("was shut down");
            }
            if (handedOver != null && handedOver.isWithin(MAX_SHUTDOWN_TIME, leaderLostAt)) {
                return Optional.of("has handed its address over");
            }
            boolean restartsDocker = engineDown != null && engineDown.isWithin(DOCKER_RESTART_TIME, now);
            if (restartsDocker && heard.isWithin(SwarmSnapshot.MAX_AGE, now)) {
                return Optional.of("restarts its engine; the agent waits at most three minutes for that");
            }
            return Optional.empty();
        }
    }

    /** Returns the reports that arrived less than {@code maxAge} ago. */
    public List<AgentReport> heardWithin(Duration maxAge, Moment now) {
        List<AgentReport> reports = new ArrayList<>(all.size());
        for (Host peer : all) {
            if (peer.heard().isWithin(maxAge, now)) {
                reports.add(peer.report());
            }
        }
        return reports;
    }

    public Optional<Host> named(String agent) {
        return all.stream().filter(peer -> peer.name().equals(agent)).findFirst();
    }

    /** Returns the peer that runs at the manager's address. */
    public Optional<Host> of(Manager manager) {
        return Optional.ofNullable(manager.endpoint()).map(this::agentAt).flatMap(this::named);
    }

    public boolean counts(String agent) {
        return counted.contains(agent);
    }

    /**
     * Returns the name of the agent at a node's address, if known. An agent can claim any node id in its report, so
     * callers use the address to verify the claim.
     */
    public String agentAt(Endpoint node) {
        InetAddress address = node.address();
        String agent = address == null ? null : byAddress.get(address);
        if (agent != null) {
            return agent;
        }
        // Agents may use another network than the Swarm. A reported address is then trusted if only one member reports
        // it.
        List<Host> candidates = all.stream()
                .filter(peer -> peer.report().nodeAddress().equals(node.host()) && counts(peer.name()))
                .toList();
        return candidates.size() == 1 ? candidates.getFirst().name() : "";
    }

    /** Returns whether the agent runs on the host that has the given address in the Swarm. */
    public boolean isAt(String agent, String nodeAddress) {
        return !nodeAddress.isEmpty()
                && agentAt(new Endpoint(nodeAddress, Endpoint.SWARM_PORT)).equals(agent);
    }
}
