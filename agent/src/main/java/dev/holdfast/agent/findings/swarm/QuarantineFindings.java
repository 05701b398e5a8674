package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.quarantine.Situation;
import dev.holdfast.swarm.core.world.QuarantineOutlook;
import dev.holdfast.swarm.core.world.QuarantineTracking;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.List;
import java.util.Optional;

/** Produces the {@link Finding}s that show an active quarantine and its effects, or ask a person to end it. */
public final class QuarantineFindings {
    private QuarantineFindings() {}

    public static List<Finding> of(World world) {
        QuarantineTracking tracking = world.transientState().quarantine();
        Situation situation = tracking.state().situation();
        return switch (QuarantineOutlook.of(world)) {
            case NO_QUARANTINE -> List.of();
            case ENDS_BY_ITSELF -> List.of(quarantined(situation));
            case STUCK -> List.of(stuck(situation, tracking.blockFailure()));
            case DIVERGED -> List.of(diverged(situation));
        };
    }

    /** Reports the overlay addresses that both sides of a split-brain have assigned. */
    public static List<Finding> duplicateAddresses(World world) {
        return world.successfulResult(new Query.ListDuplicateAddresses()).orElse(List.of()).stream()
                .map(duplicate -> Finding.of(FindingCode.SPLIT_BRAIN_DUPLICATE_ADDRESS, duplicate.address())
                        .with("network", duplicate.network())
                        .with("owners", Excerpt.of(duplicate.owners())))
                .toList();
    }

    private static Finding quarantined(Situation situation) {
        return Finding.of(FindingCode.MANAGERS_QUARANTINED, Finding.SWARM)
                .with("hosts", situation.hosts())
                .with("merging", situation.kind() == Situation.Kind.MERGING);
    }

    private static Finding stuck(Situation situation, Optional<String> blockFailure) {
        Finding stuck = Finding.of(FindingCode.QUARANTINE_STUCK, Finding.SWARM).with("hosts", situation.hosts());
        if (blockFailure.isPresent()) {
            return stuck.with("blockFailure", blockFailure);
        }
        return stuck.with("comparing", situation.kind() == Situation.Kind.COMPARING)
                .with("recordLost", situation.kind() == Situation.Kind.RECORD_LOST);
    }

    private static Finding diverged(Situation situation) {
        return Finding.of(FindingCode.SWARM_DIVERGED, Finding.SWARM)
                .with("hosts", situation.hosts())
                .with("newerLog", situation.kind() == Situation.Kind.NEWER_LOG)
                .with("otherHost", situation.hosts().getFirst())
                .with("differences", situation.publicDifferences())
                .with("splitServices", Excerpt.of(situation.splitServices()))
                .with("obstacle", situation.obstacle());
    }
}
