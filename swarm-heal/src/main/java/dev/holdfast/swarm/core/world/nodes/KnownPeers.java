package dev.holdfast.swarm.core.world.nodes;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * An immutable snapshot of the other Holdfast agents (the peers) and their latest reports. The peer channel
 * supplies it to the {@link World}.
 *
 * @param channelDisabled whether no peer channel is configured; false if the channel is merely closed
 * @param memberCount the number of member agents, including this one; 0 without an open channel
 * @param all every peer that has reported since this agent started, sorted by name
 * @param memberNames the names of the member agents
 * @param byAddress the name of the agent that was last reached at each address
 */
public record KnownPeers(
        boolean channelDisabled,
        int memberCount,
        List<Peer> all,
        Set<String> memberNames,
        Map<InetAddress, String> byAddress) {

    /** The snapshot of an agent that has no peer channel. */
    public static final KnownPeers DISABLED = new KnownPeers(true, 0, List.of(), Set.of(), Map.of());

    /** A peer counts as present if it has reported within this time. Agents report every second. */
    public static final Duration PRESENCE_TIMEOUT = Duration.ofSeconds(5);

    /** After a boot, the network and the other hosts may need this long. Until then, their silence proves nothing. */
    public static final Duration FIRST_CONTACT_TIMEOUT = Duration.ofMinutes(2);

    /** The longest time that a report is expected to be in transit. */
    private static final Duration MAX_TRANSIT_TIME = Duration.ofSeconds(1);

    /** A host can take several minutes to shut down, mainly because Docker is slow to stop. */
    private static final Duration MAX_SHUTDOWN_TIME = Duration.ofMinutes(5);

    /** Docker is usually back within this time after an upgrade or a restart. */
    private static final Duration DOCKER_RESTART_TIME = Duration.ofMinutes(3);

    /**
     * One other agent.
     *
     * @param report the peer's latest report
     * @param reportedAt when that report arrived
     * @param shutDownAt when the peer announced its shutdown, unless it has reported again since
     * @param handedOverAt when an operator last handed the peer's VIP over to another host
     * @param dockerDownSince when the peer's Docker daemon went down, according to its reports; empty unless the daemon
     *     is down
     */
    public record Peer(
            Heartbeat report,
            Timestamp reportedAt,
            Optional<Timestamp> shutDownAt,
            Optional<Timestamp> handedOverAt,
            Optional<Timestamp> dockerDownSince) {

        /** Creates a peer from its first report. */
        public static Peer of(Heartbeat report, Timestamp now) {
            return new Peer(report, now, Optional.empty(), Optional.empty(), Optional.empty()).withReport(report, now);
        }

        public String name() {
            return report.agent();
        }

        public Peer withReport(Heartbeat latest, Timestamp now) {
            // A report that was in transit when the peer announced its shutdown does not mean that the peer is back.
            Optional<Timestamp> stillShutDownAt = shutDownAt.filter(at -> at.isYoungerThan(MAX_TRANSIT_TIME, now));
            return new Peer(latest, now, stillShutDownAt, handedOverAt, findDockerOutageStart(latest, now));
        }

        private Optional<Timestamp> findDockerOutageStart(Heartbeat latest, Timestamp now) {
            if (latest.swarm().state().isEmpty()) {
                // With socket activation, each poll of a stopped daemon hangs until it times out. Meanwhile the
                // peer reports no state, which must not end the outage.
                return dockerDownSince;
            }
            if (!latest.isIn(SwarmState.DOCKER_DOWN)) {
                return Optional.empty();
            }
            Duration reportedDowntime =
                    Duration.ofMillis(Math.clamp(latest.swarm().stateMillis(), 0, DOCKER_RESTART_TIME.toMillis()));
            return Optional.of(Timestamp.earlier(dockerDownSince.orElse(now), now.minus(reportedDowntime)));
        }

        public Peer withShutdown(Timestamp now) {
            return new Peer(report, reportedAt, Optional.of(now), handedOverAt, dockerDownSince);
        }

        public Peer withoutHandover() {
            return new Peer(report, reportedAt, shutDownAt, Optional.empty(), dockerDownSince);
        }

        public Peer withHandover(Timestamp now) {
            return new Peer(report, reportedAt, shutDownAt, Optional.of(now), dockerDownSince);
        }

        /**
         * Returns a text for users if the peer's outage is planned, so that the peer is expected back soon.
         *
         * @param leaderLostAt when the Swarm lost its leader
         */
        public Optional<String> describePlannedOutage(Timestamp leaderLostAt, Timestamp now) {
            if (explainsLeaderLoss(shutDownAt, leaderLostAt)) {
                return Optional.of("was shut down");
            }
            if (explainsLeaderLoss(handedOverAt, leaderLostAt)) {
                return Optional.of("has handed over its VIP");
            }
            boolean restartsDocker =
                    dockerDownSince.isPresent() && dockerDownSince.get().isYoungerThan(DOCKER_RESTART_TIME, now);
            if (restartsDocker && reportedAt.isYoungerThan(SwarmSnapshot.MAX_AGE, now)) {
                return Optional.of("is restarting Docker, which may take up to three minutes");
            }
            return Optional.empty();
        }

        /** Returns whether the event came after the loss of the leader, or shortly enough before to have caused it. */
        private static boolean explainsLeaderLoss(Optional<Timestamp> event, Timestamp leaderLostAt) {
            return event.isPresent() && event.get().isYoungerThan(MAX_SHUTDOWN_TIME, leaderLostAt);
        }
    }

    /** Returns the reports that arrived less than {@code maxAge} ago. */
    public List<Heartbeat> reportsWithin(Duration maxAge, Timestamp now) {
        List<Heartbeat> reports = new ArrayList<>(all.size());
        for (Peer peer : all) {
            if (peer.reportedAt().isYoungerThan(maxAge, now)) {
                reports.add(peer.report());
            }
        }
        return reports;
    }

    public Optional<Peer> findByName(String agent) {
        return all.stream().filter(peer -> peer.name().equals(agent)).findFirst();
    }

    /** Returns the peer that runs at the manager's address. */
    public Optional<Peer> findByManager(Manager manager) {
        return manager.endpoint().flatMap(this::agentAt).flatMap(this::findByName);
    }

    /**
     * Returns the peer on the node's host, however old its report is. A name alone never identifies it, because the
     * result is used for decisions.
     *
     * @param nodes all nodes of the Swarm
     */
    public Optional<Peer> findByNode(HostIdentity node, List<SwarmNode> nodes) {
        Optional<String> atAddress = agentAt(node.addresses().stream().findFirst());
        Predicate<Peer> isAtAddress = peer -> atAddress.equals(Optional.of(peer.name()));
        List<Peer> latestFirst = all.stream()
                .filter(peer -> isAtAddress.test(peer) || peer.report().nodeId().equals(node.nodeId()))
                .sorted(Comparator.comparing(Peer::reportedAt).reversed())
                .toList();
        // A renamed agent leaves a last report under its former name, which may match the node's name better.
        Predicate<Peer> isSuperseded = peer -> !isAtAddress.test(peer)
                && peer.reportedAt()
                        .hasReachedAge(PRESENCE_TIMEOUT, latestFirst.getFirst().reportedAt());
        return node.findAgent(
                latestFirst.stream().filter(isSuperseded.negate()).toList(),
                peer -> HostIdentity.ofAgent(
                        peer.name(), peer.report().nodeId(), isAtAddress.test(peer) ? node.addresses() : List.of()),
                nodes.stream().map(HostIdentity::of).toList());
    }

    /** Returns whether every other member has reported since this agent started. */
    public boolean hasHeardAll() {
        return channelDisabled || (memberCount > 0 && all.size() + 1 >= memberCount);
    }

    public boolean isMember(String agent) {
        return memberNames.contains(agent);
    }

    /**
     * Returns the name of the agent at a node's address, if known. An agent can claim any node id in its report, so
     * callers use the address to verify the claim.
     */
    public Optional<String> agentAt(Endpoint node) {
        Optional<String> agent = agentReachedAt(node);
        if (agent.isPresent()) {
            return agent;
        }
        // Agents may use another network than the Swarm, so fall back to an address that only one member reports.
        List<Peer> candidates = all.stream()
                .filter(peer ->
                        peer.report().swarm().nodeAddress().equals(Optional.of(node.host())) && isMember(peer.name()))
                .toList();
        return candidates.size() == 1 ? Optional.of(candidates.getFirst().name()) : Optional.empty();
    }

    /** Like {@link #agentAt}, but only believes this host's own connections, and no agent's report. */
    public Optional<String> agentReachedAt(Endpoint node) {
        return node.address().map(byAddress::get);
    }

    private Optional<String> agentAt(Optional<String> nodeAddress) {
        // The address may come from a peer, and Endpoint rejects a blank host.
        return nodeAddress
                .filter(host -> !host.isBlank())
                .flatMap(host -> agentAt(new Endpoint(host, Endpoint.SWARM_PORT)));
    }

    /** Returns whether the agent runs on the host that has the given address in the Swarm. */
    public boolean isAt(String agent, Optional<String> nodeAddress) {
        return agentAt(nodeAddress).equals(Optional.of(agent));
    }
}
