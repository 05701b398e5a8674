package dev.holdfast.agent.monitoring.status.cluster;

import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.host.InstanceReport;
import dev.holdfast.agent.monitoring.status.host.SwarmMembership;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.vrrp.election.VrrpState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Writes the parts of a {@link Host} that are text for the host table. */
final class HostDetails {
    /** If more instances than this share a state, only their number is shown. */
    private static final int MAX_NAMES = 3;

    private HostDetails() {}

    /** Lists what explains the host's state. {@code leader} is the one that it follows during a split-brain. */
    static List<String> list(
            Agent agent, Host.Liveness liveness, Optional<String> leader, boolean awaitsMerge, Instant now) {
        List<String> details = new ArrayList<>();
        leader.ifPresent(name -> details.add("in the cluster led by " + name));
        if (awaitsMerge) {
            details.add("waiting for the two sides of the Swarm to be merged");
        }
        if (!agent.isResponding() && liveness != Host.Liveness.NO_AGENT) {
            details.add(describeAbsence(agent, now));
        } else if (agent.isInMaintenance()) {
            details.add("to end maintenance mode, run on " + agent.name()
                    + " or a manager: sudo holdfast maintenance off " + agent.name());
        } else {
            agent.instances().stream()
                    .flatMap(instance -> instance.faults().stream())
                    .distinct()
                    .limit(MAX_NAMES)
                    .forEach(details::add);
            agent.swarm()
                    .flatMap(swarm -> swarm.lastPoll().state())
                    .filter(state -> state.isOutOfOrder() || state == SwarmState.LOCKED)
                    .ifPresent(state -> details.add(SwarmOverview.describe(state)));
        }
        return List.copyOf(details);
    }

    static Optional<String> describeVrrp(Agent agent) {
        List<VrrpState> states =
                agent.instances().stream().map(InstanceReport::state).distinct().toList();
        if (states.size() <= 1) {
            return states.stream().findFirst().map(VrrpState::name);
        }
        return Optional.of(states.stream()
                .map(state -> state + " (" + nameInstances(agent, state) + ")")
                .collect(Collectors.joining(", ")));
    }

    private static String nameInstances(Agent agent, VrrpState state) {
        List<String> names = agent.instances().stream()
                .filter(instance -> instance.state() == state)
                .map(InstanceReport::name)
                .toList();
        return names.size() > MAX_NAMES ? names.size() + " instances" : String.join(", ", names);
    }

    /** Describes why Holdfast has paused or drained the node, which is called a hold. Empty if there is none. */
    static Optional<String> describeHold(SwarmMembership.Node node, List<SwarmReport> views) {
        if (!node.onHold()) {
            return Optional.empty();
        }
        // Only the recovering manager knows the holds of its recovery, so all reports are searched.
        String reason = views.stream()
                .flatMap(swarm -> swarm.membership().nodes().stream())
                .filter(listed -> listed.id().equals(node.id()))
                .flatMap(listed -> listed.holdReason().stream())
                .min(Comparator.naturalOrder())
                .map(cause -> switch (cause) {
                    case RECOVERING -> " for the quorum recovery";
                    case NODE_MAY_BE_DOWN -> " until it returns and its old tasks have stopped";
                    case OLD_TASKS_RUNNING -> " until its old tasks have stopped";
                    case RESTART_NEEDED -> " for a restart of Docker";
                    default -> ": " + cause.text();
                })
                .orElse(", waiting to be reactivated");
        boolean drained = node.availability().equals(Optional.of(Availability.DRAIN));
        return Optional.of((drained ? "drained" : "paused") + " by Holdfast" + reason);
    }

    private static String describeAbsence(Agent agent, Instant now) {
        if (agent.isUnreachableBecause(UnreachableReason.EXPECTED_BACK)) {
            return "expected to return";
        }
        long seconds = agent.answeredAt()
                .map(time -> time.until(now))
                .orElse(Duration.ZERO)
                .toSeconds();
        // Omit ages below a minute. Seconds would change with every poll, and each change is pushed to all open status
        // pages.
        String error = agent.error().orElse("no response");
        return seconds < 60 ? error : error + ", last seen " + TextFormat.roughDuration(seconds) + " ago";
    }
}
