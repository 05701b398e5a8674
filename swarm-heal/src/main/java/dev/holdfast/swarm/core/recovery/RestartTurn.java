package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.AddressClash;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;

/**
 * When a side of a split-brain restarts a service that has a duplicate address. One restart is enough, and if both
 * sides restarted at once, they would probably hand out the same next address. So one side acts at once, and the other
 * only if the duplicate remains.
 *
 * <p>A stateless service goes before a stateful one. Otherwise the forced side goes first: its recovery has used up
 * more addresses, and leaders hand them out in ascending order, so its next one is unlikely to be taken.
 */
enum RestartTurn {
    FIRST(0),
    /** Leaves time for a restart on the other side, with a task that takes Docker's default of 10 s to stop. */
    SECOND(20),
    /** Leaves time for a rolling update on the other side. */
    LAST(90);

    private final int seconds;

    RestartTurn(int seconds) {
        this.seconds = seconds;
    }

    Duration delay() {
        return Duration.ofSeconds(seconds);
    }

    static RestartTurn of(String serviceId, AddressClash clash, Workload workload, World world) {
        if (clash.rival().isEmpty()) {
            // A VIP, a load balancer or a standalone container keeps its address.
            return FIRST;
        }
        boolean hasData = hasData(serviceId, world);
        String rival = clash.rival().get();
        // This side does not know a service that was created on the other.
        boolean rivalHasData = workload.findService(rival)
                .map(service -> hasData(service.id(), world))
                .orElseGet(() -> RivalLeaders.findProven(world).stream()
                        .flatMap(report -> report.side().stream())
                        .anyMatch(side -> side.stateful().containsKey(rival)));
        if (rivalHasData != hasData) {
            return hasData ? LAST : FIRST;
        }
        return RivalLeaders.isOwnSideNewest(world) ? FIRST : SECOND;
    }

    static boolean hasData(String serviceId, World world) {
        return Writers.of(world).isWriter(serviceId)
                || world.workload()
                        .flatMap(workload -> workload.findServiceById(serviceId))
                        .filter(service -> service.template().sharedData())
                        .isPresent();
    }
}
