package dev.holdfast.swarm.core.rejoin;

import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Finds the standalone containers that a rejoin has had to reconnect without their fixed IP addresses. */
public final class LostAddresses {
    private static final Duration REPORT_PERIOD = Duration.ofDays(1);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(30);

    private LostAddresses() {}

    /** Returns the query that shows whether the operator has restored the addresses. */
    public static Optional<PollRequest> pollRequest(World world) {
        return Optional.of(new PollRequest(new Query.GetNodeSetup(), POLL_INTERVAL))
                .filter(_ -> !findRefused(world).isEmpty());
    }

    /** Returns the original attachments of the containers that are still running with other addresses. */
    public static List<NetworkAttachment> find(World world) {
        List<NetworkAttachment> current = world.successfulResult(new Query.GetNodeSetup())
                .map(NodeSetup::attachments)
                .orElse(List.of());
        return findRefused(world).stream()
                .filter(saved -> current.stream()
                        .anyMatch(now -> now.connectsSameAs(saved)
                                && !now.fixedAddresses().containsAll(saved.fixedAddresses())))
                .toList();
    }

    private static List<NetworkAttachment> findRefused(World world) {
        ActionHistory.Entry entry = world.history().lastExecuted(Action.LEAVE).orElse(null);
        if (entry == null || entry.endedAt().hasReachedAge(REPORT_PERIOD, world.now())) {
            return List.of();
        }
        List<Operation> attempts = world.history().after(entry).executed(Action.ATTACH).stream()
                .map(ActionHistory.Entry::operation)
                .toList();
        return ((Operation.Leave) entry.operation())
                .setup().attachments().stream()
                        .filter(saved -> !saved.fixedAddresses().isEmpty()
                                && attempts.contains(new Operation.Attach(saved.withoutFixedAddresses())))
                        .toList();
    }
}
