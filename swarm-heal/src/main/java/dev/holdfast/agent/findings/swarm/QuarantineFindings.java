package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.quarantine.Situation;
import dev.holdfast.swarm.core.world.QuarantineTracking;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;

/** Produces the {@link Finding} that shows an active quarantine, or asks a person to end it. */
public final class QuarantineFindings {

    /** Managers that have just started need this long to elect a leader, and their agents to report. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(45);

    private QuarantineFindings() {}

    public static List<Finding> of(World world) {
        QuarantineTracking tracking = world.transientState().quarantine();
        Situation situation = tracking.state().situation();
        boolean hasSettled = tracking.state()
                .situationSince()
                .filter(since -> since.hasReachedAge(SETTLE_TIME, world.now()))
                .isPresent();
        Finding quarantined =
                Finding.of(FindingCode.MANAGERS_QUARANTINED, Finding.SWARM).with("hosts", situation.hosts());
        Finding stuck = Finding.of(FindingCode.QUARANTINE_STUCK, Finding.SWARM).with("hosts", situation.hosts());
        if (tracking.blockFailure().isPresent()) {
            return List.of(stuck.with("blockFailure", tracking.blockFailure()));
        }
        return switch (situation.kind()) {
            case NONE -> List.of();
            case WAITING -> List.of(quarantined);
            case MERGING -> List.of(quarantined.with("merging", true));
            case UNVERIFIED -> List.of(hasSettled ? stuck : quarantined);
            case COMPARING -> List.of(hasSettled ? stuck.with("comparing", true) : quarantined);
            case RECORD_LOST -> List.of(stuck.with("recordLost", true));
            case NEWER_LOG -> List.of(hasSettled ? diverged(situation).with("newerLog", true) : quarantined);
            case DIVERGED, UNDECIDED -> List.of(diverged(situation));
        };
    }

    private static Finding diverged(Situation situation) {
        return Finding.of(FindingCode.SWARM_DIVERGED, Finding.SWARM)
                .with("hosts", situation.hosts())
                .with("otherHost", situation.hosts().getFirst())
                .with("differences", situation.publicDifferences())
                .with("splitServices", Excerpt.of(situation.splitServices()))
                .with("obstacle", situation.obstacle());
    }
}
