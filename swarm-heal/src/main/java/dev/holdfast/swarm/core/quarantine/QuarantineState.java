package dev.holdfast.swarm.core.quarantine;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.time.Timestamp;
import java.util.Map;
import java.util.Optional;

/**
 * The state of the {@link QuarantineMachine}. Only the record survives a restart of the agent.
 *
 * @param ports the history of each blocked manager's Swarm port
 * @param decidedAt when this agent learned of the record's decision
 * @param situationSince since when the situation has been of the same kind
 */
public record QuarantineState(
        Quarantine quarantine,
        Map<Endpoint, PortWatch> ports,
        Optional<Timestamp> decidedAt,
        Situation situation,
        Optional<Timestamp> situationSince) {

    public static final QuarantineState NONE = of(Quarantine.NONE);

    public static QuarantineState of(Quarantine quarantine) {
        return new QuarantineState(quarantine, Map.of(), Optional.empty(), Situation.NONE, Optional.empty());
    }

    public QuarantineState with(Quarantine changed) {
        boolean hasSameDecision = changed.decision().equals(quarantine.decision());
        return new QuarantineState(changed, ports, decidedAt.filter(_ -> hasSameDecision), situation, situationSince);
    }
}
