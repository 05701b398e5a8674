package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.LogPosition;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.quarantine.Fork;
import dev.holdfast.swarm.core.quarantine.OldManager;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.ManagerReports;
import dev.holdfast.swarm.core.world.queries.Query;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Builds the {@link Fork} that a host stores, and whose managers it blocks, before it forces a new cluster. */
public final class ForkPlanner {

    private ForkPlanner() {}

    /**
     * Returns the fork of a forced recovery.
     *
     * @param id the ID of the forced recovery's journal entry
     * @param logEnd the current end of this node's Raft log
     */
    public static Fork plan(long id, Operation.Force force, Optional<LogPosition> logEnd, World world) {
        String nodeId = force.nodeId().orElseThrow();
        List<OldManager> managers = new ArrayList<>();
        for (Manager manager : world.membership().others()) {
            if (!ManagerProbes.isSameHost(manager, nodeId, world)
                    && !world.quarantine().overrules(manager.id())) {
                OldManager.Status status =
                        ManagerProbes.isAlive(manager, world) ? OldManager.Status.SURVIVOR : OldManager.Status.LOST;
                manager.endpoint()
                        .ifPresent(endpoint -> managers.add(new OldManager(
                                manager.id(), manager.name(), endpoint, addressesOf(manager, world), status)));
            }
        }
        // The last leader and the local daemon may list different managers, and the smaller quorum is the safer one.
        int quorum = world.membership().views().stream()
                .mapToInt(others -> new Quorum(others.size() + 1, /* votes= */ 0).requiredVotes())
                .min()
                .orElse(1);
        return Fork.begin(
                id,
                nodeId,
                world.ownManager().flatMap(Manager::endpoint),
                force.epoch(),
                logEnd,
                world.transientState().quarantine().baseline().contents(),
                quorum,
                List.copyOf(managers));
    }

    /** Returns the addresses from which the manager may connect. The kernel can also choose a VIP as the source. */
    private static Set<String> addressesOf(Manager manager, World world) {
        Set<InetAddress> addresses = new HashSet<>();
        manager.endpoint().flatMap(Endpoint::address).ifPresent(addresses::add);
        world.transientState()
                .quarantine()
                .baseline()
                .addresses()
                .getOrDefault(manager.id(), Set.of())
                .forEach(address -> AdvertiseAddress.parseLiteral(address).ifPresent(addresses::add));
        manager.endpoint()
                .flatMap(world.peers()::agentAt)
                .ifPresent(agent -> world.peers().byAddress().forEach((address, name) -> {
                    if (name.equals(agent)) {
                        addresses.add(address);
                    }
                }));
        // Docker gives its bridges the same addresses on every host.
        addresses.removeAll(world.result(new Query.ListLocalAddresses()).orElse(Set.of()));
        addresses.addAll(world.config().vips());
        return ManagerReports.routable(addresses);
    }
}
