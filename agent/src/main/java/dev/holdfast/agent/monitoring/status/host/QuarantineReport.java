package dev.holdfast.agent.monitoring.status.host;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.quarantine.OldManager;
import dev.holdfast.swarm.core.quarantine.Situation;
import dev.holdfast.swarm.core.world.World;
import java.util.List;
import java.util.Optional;

/**
 * A host's active quarantine.
 *
 * @param state why the quarantine has not ended
 * @param blocked the managers that the host blocks from its Swarm port
 * @param differences the objects that differ between the two sides, with secrets only as a number
 * @param splitServices the stateful services that run on a different host on each side
 */
public record QuarantineReport(
        Situation.Kind state, List<String> blocked, List<String> differences, List<String> splitServices) {

    static Optional<QuarantineReport> of(World world) {
        Situation situation = world.transientState().quarantine().state().situation();
        return Optional.of(new QuarantineReport(
                        situation.kind(),
                        world.quarantine().blockedManagers().stream()
                                .map(OldManager::host)
                                .sorted()
                                .toList(),
                        situation.publicDifferences(),
                        Excerpt.of(situation.splitServices())))
                .filter(_ -> situation.kind() != Situation.Kind.NONE);
    }
}
