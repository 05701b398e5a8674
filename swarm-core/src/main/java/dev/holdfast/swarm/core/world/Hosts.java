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
 * Who is out there: the one table of the other agents.
 *
 * @param off whether the configuration has no channel; false while one is only closed
 * @param configured how many agents are members, this one included; 0 without an open channel
 * @param all every agent that was heard since this one started, in the order of their names
 * @param counted the names of the members
 * @param byAddress the agent that answers at each address, or answered there last
 */
public record Hosts(
        boolean off, int configured, List<Host> all, Set<String> counted, Map<InetAddress, String> byAddress) {

    /** No channel. */
    public static final Hosts NONE = new Hosts(true, 0, List.of(), Set.of(), Map.of());

    /** An agent that was heard within this time is there. Agents report each second. */
    public static final Duration PRESENT = Duration.ofSeconds(5);

    private static final Duration MAX_TRANSIT_TIME = Duration.ofSeconds(1);

    /** A host can take several minutes to shut down, mainly because of its Docker engine. */
    private static final Duration GOODBYE_LASTS = Duration.ofMinutes(5);

    /** An engine is usually back within this time after an upgrade or restart. */
    private static final Duration ENGINE_RESTART_TIME = Duration.ofMinutes(3);

    /**
     * One agent.
     *
     * @param heard when its report came
     * @param left when it said that it stops; null if it was heard since. A power loss is not announced
     * @param handedOver when an operator last handed its address over
     * @param engineDown since when it has reported its engine as down
     */
    public record Host(
            AgentReport report,
            Moment heard,
            @Nullable Moment left,
            @Nullable Moment handedOver,
            @Nullable Moment engineDown) {

        /** {@return an agent that is heard for the first time} */
        public static Host of(AgentReport report, Moment now) {
            return new Host(report, now, null, null, null).reports(report, now);
        }

        public String name() {
            return report.agent();
        }

        /** {@return this agent after another report} */
        public Host reports(AgentReport latest, Moment now) {
            Moment down = switch (latest.state()) {
                case DOCKER_DOWN ->
                    Moment.earlier(
                            Objects.requireNonNullElse(engineDown, now),
                            now.minus(Duration.ofMillis(
                                    Math.clamp(latest.stateMillis(), 0, ENGINE_RESTART_TIME.toMillis()))));
                // Behind docker.socket each poll of a stopped engine hangs, and the reports in between have no state.
                case null -> engineDown;
                default -> null;
            };
            // A report that was in transit when the agent said goodbye does not mean that it is back.
            return new Host(
                    latest, now, left != null && left.isWithin(MAX_TRANSIT_TIME, now) ? left : null, handedOver, down);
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

        /** {@return why it is away only for a while, if the leader was {@code lost} then; for people} */
        public Optional<String> expectedBack(Moment lost, Moment now) {
            if (left != null && left.isWithin(GOODBYE_LASTS, lost)) {
                return Optional.of("was shut down");
            }
            if (handedOver != null && handedOver.isWithin(GOODBYE_LASTS, lost)) {
                return Optional.of("has handed its address over");
            }
            return engineDown != null
                            && engineDown.isWithin(ENGINE_RESTART_TIME, now)
                            && heard.isWithin(SwarmSnapshot.MAX_AGE, now)
                    ? Optional.of("restarts its engine; the agent waits at most three minutes for that")
                    : Optional.empty();
        }
    }

    /** {@return the reports that are younger than {@code age}} */
    public List<AgentReport> heardWithin(Duration age, Moment now) {
        List<AgentReport> reports = new ArrayList<>(all.size());
        for (Host host : all) {
            if (host.heard().isWithin(age, now)) {
                reports.add(host.report());
            }
        }
        return reports;
    }

    public Optional<Host> named(String agent) {
        return all.stream().filter(host -> host.name().equals(agent)).findFirst();
    }

    /** {@return the agent at a manager's address} */
    public Optional<Host> of(Manager manager) {
        return Optional.ofNullable(manager.endpoint()).map(this::agentAt).flatMap(this::named);
    }

    public boolean counts(String agent) {
        return counted.contains(agent);
    }

    /** {@return the name of the agent at a node's address; empty if none is known} An agent can claim any node id, and this checks the claim. */
    public String agentAt(Endpoint node) {
        InetAddress address = node.address();
        String there = address == null ? null : byAddress.get(address);
        if (there != null) {
            return there;
        }
        // Agents may listen on another network than the Swarm. Then a claim counts, if only one agent makes it.
        List<Host> claims = all.stream()
                .filter(host -> host.report().nodeAddress().equals(node.host()) && counts(host.name()))
                .toList();
        return claims.size() == 1 ? claims.getFirst().name() : "";
    }

    /** {@return whether that agent runs on the host that the Swarm knows by that address} */
    public boolean isAt(String agent, String nodeAddress) {
        return !nodeAddress.isEmpty()
                && agentAt(new Endpoint(nodeAddress, Endpoint.SWARM_PORT)).equals(agent);
    }
}
