package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.quarantine.Baseline;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.quarantine.QuarantineState;
import java.util.Optional;

/**
 * The {@link World}'s view of the quarantine.
 *
 * @param stored the record as it is on disk. Only this is reported to other agents, who rely on it surviving a crash
 * @param blockFailure why the routing rules do not match the record, if they do not
 */
public record QuarantineTracking(
        QuarantineState state, Baseline baseline, Quarantine stored, Optional<String> blockFailure) {

    static final QuarantineTracking INITIAL = restore(Quarantine.NONE, Baseline.UNKNOWN);

    public static QuarantineTracking restore(Quarantine stored, Baseline baseline) {
        return new QuarantineTracking(QuarantineState.of(stored), baseline, stored, Optional.empty());
    }

    public QuarantineTracking with(Quarantine changed) {
        return new QuarantineTracking(state.with(changed), baseline, stored, blockFailure);
    }

    public QuarantineTracking withOutcome(Quarantine nowStored, Optional<String> failure) {
        return new QuarantineTracking(state, baseline, nowStored, failure);
    }
}
