package dev.holdfast.agent.monitoring.status;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.vrrp.fsm.VrrpState;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reports of all hosts, and what is wrong with them: {@code /api/v1/cluster} and {@code status --all}.
 *
 * @param agents this one first
 * @param complete false until the others have been asked
 */
public record ClusterReport(
        List<Agent> agents, List<Finding> problems, List<AddressHolder> addresses, boolean complete, Instant at) {
    /**
     * One host, with a {@code status} or an {@code error}.
     *
     * @param address where it is asked
     * @param node its name; empty if it was never heard
     * @param clockSkewSeconds how far its clock is ahead of this host's
     */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record Agent(
            @JsonInclude String address,
            String node,
            boolean self,
            @Nullable HostReport status,
            long clockSkewSeconds,
            String error,
            @Nullable UnreachableReason silence,
            @Nullable Instant answeredAt) {
        public static Agent local(@Nullable HostReport status) {
            return new Agent(
                    "this host",
                    "",
                    true,
                    status,
                    0,
                    status == null ? "its event loop does not answer" : "",
                    null,
                    null);
        }

        public static Agent unreachable(
                String address, String node, String error, @Nullable UnreachableReason why, @Nullable Instant since) {
            return new Agent(address, node, false, null, 0, error, why, since);
        }

        /** {@return its name, or else its address} */
        public String name() {
            return status != null ? status.node() : node.isEmpty() ? address : node;
        }

        public List<HostReport.Instance> instances() {
            return status == null ? List.of() : status.instances();
        }

        public List<String> addresses() {
            return Stream.concat(Stream.of(address), status == null ? Stream.empty() : status.addresses().stream())
                    .toList();
        }

        public Optional<SwarmReport> swarm() {
            return Optional.ofNullable(status).map(HostReport::swarm);
        }

        /** {@return its view of the Swarm, unless its engine hangs} */
        Optional<SwarmReport> freshSwarm(Instant now) {
            return swarm().filter(swarm -> !swarm.isStale(now.plusSeconds(clockSkewSeconds)));
        }

        /** {@return whether it has no token, and so knows nothing of the others} */
        public boolean lacksPeerChannel() {
            return status != null && !status.peers().enabled();
        }

        /** Returns whether that manager of the Swarm is on this host. */
        public boolean hostsManager(SwarmReport.ManagerStatus manager) {
            return String.valueOf(manager.endpoint()).startsWith(address + ":")
                    || manager.hostname().equals(name());
        }

        /** {@return whether an operator has taken it out of service} */
        public boolean isInMaintenance() {
            return status == null ? silence == UnreachableReason.MAINTENANCE : status.maintenance();
        }

        String describeDowntime(Instant now) {
            long seconds = answeredAt == null ? 0 : answeredAt.until(now).toSeconds();
            return "not responding" + (seconds < 60 ? "" : " for " + TextFormat.roughDuration(seconds));
        }
    }

    /** Why a host that is not down gives no status. */
    public enum UnreachableReason implements LabelledEnum {
        /** It has joined, but its agent has never been heard. */
        NOT_STARTED,
        /** An operator has taken it out of service. */
        MAINTENANCE,
        /** Its reports still arrive. */
        ONE_WAY
    }

    /** Addresses that move together, and who takes them over. */
    public record AddressHolder(
            List<String> addresses,
            @Nullable String holder,
            @Nullable String next) {}

    public static ClusterReport of(List<Agent> agents, Instant now) {
        List<AddressHolder> holders = AddressGroup.of(agents).stream()
                .map(each -> new AddressHolder(
                        each.addresses(), first(each.membersIn(VrrpState.MASTER)), first(each.successors())))
                .toList();
        return new ClusterReport(agents, ClusterFindings.of(agents, now), holders, true, now);
    }

    private static @Nullable String first(List<AddressGroup.Member> members) {
        return members.isEmpty() ? null : members.getFirst().host();
    }

    public List<Agent> peers() {
        return agents.subList(1, agents.size());
    }

    /** {@return the configuration of this host; empty if it is not known} */
    public String configFile() {
        HostReport own = agents.getFirst().status();
        return own == null ? "" : own.config().file();
    }

    /** {@return all findings, causes and effects alike} */
    public Stream<Finding> findings() {
        return problems.stream().flatMap(Finding::flatten);
    }

    /** {@return those that only a comparison of the hosts shows} */
    public List<Finding> crossHostFindings() {
        return findings().filter(found -> found.host().isEmpty()).toList();
    }
}
