package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.Optional;

/**
 * Requires a usable address for the {@code --advertise-addr} of a forced recovery. Docker stops the Swarm node before
 * it validates the address ({@code Cluster.Init} in Moby), so a wrong address leaves the node broken until the daemon
 * is restarted.
 */
final class AdvertiseAddressUsable implements ForceCondition {

    @Override
    public String description() {
        return "This host has a fixed advertise address.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        if (chooseAddress(world).orElse(null) instanceof AdvertiseAddress.Unusable(Reason reason, String detail)) {
            return Optional.of(new Plan.Refuse(reason, detail));
        }
        return Optional.empty();
    }

    /** Chooses and validates the address to advertise. Returns empty until the host's addresses have been polled. */
    static Optional<AdvertiseAddress> chooseAddress(World world) {
        SwarmConfig config = world.config();
        Optional<String> nodeAddress = world.docker().snapshot().flatMap(SwarmSnapshot::nodeAddress);
        return world.result(new Query.ListLocalAddresses())
                .map(localAddresses ->
                        AdvertiseAddress.choose(config.advertiseAddress(), nodeAddress, localAddresses, config.vips()));
    }
}
