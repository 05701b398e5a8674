package dev.holdfast.agent.monitoring.status.cluster;

import dev.holdfast.agent.monitoring.status.host.SwarmMembership;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.recovery.Recovery.Phase;
import dev.holdfast.swarm.core.recovery.RecoveryProgress;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The state of the Swarm as a whole, for the status page and {@code holdfast status}.
 *
 * @param source the host whose view this is
 * @param description the state of the Swarm on that host, in words
 * @param leader the leader's name and address, if there is a leader
 * @param faultTolerance the number of managers that can fail without a loss of quorum; empty if that is not known
 * @param policy the recovery policy of the MASTER, or else of the source
 * @param warning why the leader and the nodes' states may be out of date or incomplete
 * @param recovery the quorum recovery that is in progress, if any
 */
public record SwarmOverview(
        String source,
        String description,
        Optional<String> leader,
        Optional<Integer> faultTolerance,
        RecoveryPolicy policy,
        Optional<String> warning,
        Optional<RunningRecovery> recovery) {

    /** A quorum recovery, and the host that performs it. */
    public record RunningRecovery(String host, List<Step> steps) {
        public static RunningRecovery of(String host, RecoveryProgress progress) {
            return new RunningRecovery(
                    host,
                    List.of(
                            Step.of("Run the safety checks", Phase.CHECK, progress),
                            Step.of("Force a new cluster", Phase.FORCE, progress),
                            Step.of("Drain or pause the affected nodes", Phase.HOLD, progress),
                            Step.of("Write a Raft snapshot", Phase.SNAPSHOT, progress),
                            Step.of("Restart Docker", Phase.RESTART, progress),
                            Step.of("Reactivate the node", Phase.ACTIVATE, progress)));
        }
    }

    /**
     * One line in the checklist of a recovery.
     *
     * @param detail a sentence that says what the current step is waiting for, or why it is blocked
     */
    public record Step(String title, State state, Optional<String> detail) {
        /** Exactly one step is running or blocked. */
        public enum State implements LabeledEnum {
            DONE,
            SKIPPED,
            RUNNING,
            BLOCKED,
            PENDING
        }

        static Step of(String title, Phase phase, RecoveryProgress progress) {
            if (phase == progress.phase()) {
                State state = progress.state() == RecoveryProgress.State.NORMAL ? State.RUNNING : State.BLOCKED;
                return new Step(title, state, progress.detail().map(TextFormat::sentence));
            }
            State past = progress.skipped().contains(phase) ? State.SKIPPED : State.DONE;
            return new Step(title, phase.isAfter(progress.phase()) ? State.PENDING : past, Optional.empty());
        }
    }

    /** Summarizes the hosts' reports. Returns empty if none of the hosts is in a Swarm. */
    static Optional<SwarmOverview> of(Presence presence) {
        return selectSource(presence).map(source -> {
            SwarmReport swarm = source.swarm().orElseThrow();
            Optional<String> leader = swarm.membership().leader();
            Optional<String> warning = leader.flatMap(_ -> findWarning(source, presence));
            return new SwarmOverview(
                    source.name(),
                    swarm.lastPoll().state().map(SwarmOverview::describe).orElse("not checked yet"),
                    leader,
                    leader.isPresent() && warning.isEmpty() ? faultTolerance(presence.views()) : Optional.empty(),
                    presence.views()
                            .filter(SwarmReport::master)
                            .findFirst()
                            .orElse(swarm)
                            .policy(),
                    warning,
                    findRecovery(presence));
        });
    }

    static String describe(SwarmState state) {
        return switch (state) {
            case HAS_LEADER -> "has a leader";
            case NO_LEADER -> "no leader";
            case ELECTING -> "electing a leader";
            case DOCKER_DOWN -> "Docker is not responding";
            case LOCKED -> "locked by autolock";
            case BROKEN -> "Swarm mode has failed to start";
            case WORKER -> "no report from a manager";
            case STARTING -> "Docker is starting";
            case INACTIVE -> "not in a Swarm";
        };
    }

    /** Returns how many managers can fail. The most pessimistic report counts, because the others may be stale. */
    public static Optional<Integer> faultTolerance(Stream<SwarmReport> reports) {
        return reports.map(SwarmReport::membership)
                .filter(membership -> membership.leader().isPresent()
                        && !membership.managers().isEmpty())
                .map(membership -> Quorum.ofReachable(membership.managers()).spareVotes())
                .min(Integer::compare)
                .map(spare -> Math.max(0, spare));
    }

    /**
     * Selects the host whose view is shown. In order of importance, it prefers a host that has a reliable view, whose
     * Docker is not down, and that is responsible for a recovery.
     */
    private static Optional<Host> selectSource(Presence presence) {
        return presence.hosts().stream()
                .filter(host -> host.swarm().isPresent() && !host.is(SwarmState.INACTIVE))
                // True sorts after false.
                .max(Comparator.comparing((Host host) -> hasReliableView(host, presence.now()))
                        .thenComparing(host -> !host.is(SwarmState.DOCKER_DOWN))
                        .thenComparing(host -> host.swarm().orElseThrow().isResponsible()));
    }

    private static boolean hasReliableView(Host host, Instant now) {
        boolean namesStaleLeader =
                host.swarm().orElseThrow().membership().leader().isPresent()
                        && host.agent().freshSwarm(now).isEmpty();
        // Neither a worker nor a host that is changing sides knows the leader.
        return !host.is(SwarmState.WORKER) && !host.awaitsMerge() && !namesStaleLeader;
    }

    /**
     * Returns a warning if the source's view is only that of one side, or may be out of date: it still lists a host as
     * alive although that host is lost or its Docker is down, or the source's own Docker is slow to respond.
     */
    private static Optional<String> findWarning(Host source, Presence presence) {
        if (presence.isSplit()) {
            return Optional.of("The Swarm is split into separate clusters, which are led by "
                    + TextFormat.joinWithAnd(presence.rivalLeaders())
                    + ". The services are listed as one of them sees them.");
        }
        SwarmMembership view = source.swarm().orElseThrow().membership();
        List<Host> doubtful = presence.hosts().stream()
                .filter(host -> host.isLost() || host.is(SwarmState.DOCKER_DOWN))
                .filter(host -> view.reaches(
                        host.nodes().stream().map(SwarmMembership.Node::id).toList()))
                .toList();
        if (!doubtful.isEmpty()) {
            return Optional.of("The Swarm's state may be out of date: there is no response from "
                    + Presence.names(doubtful) + ", and Docker takes up to 45 s to notice a lost node.");
        }
        if (source.agent().freshSwarm(presence.now()).isEmpty()) {
            return Optional.of(
                    "The Swarm's state may be out of date: Docker on " + source.name() + " is slow to respond.");
        }
        return Optional.empty();
    }

    private static Optional<RunningRecovery> findRecovery(Presence presence) {
        Optional<Host> recovering = presence.hosts().stream()
                .filter(host ->
                        recoveryOf(host).filter(RecoveryProgress::hasForced).isPresent())
                .findFirst();
        // A manager that is merely isolated from a leader also runs the safety checks, but that is not a recovery.
        if (recovering.isEmpty() && !presence.hasLeader()) {
            recovering = presence.findResponsibleHost();
        }
        return recovering.flatMap(host -> recoveryOf(host).map(progress -> RunningRecovery.of(host.name(), progress)));
    }

    private static Optional<RecoveryProgress> recoveryOf(Host host) {
        return host.swarm().flatMap(SwarmReport::recovery).filter(progress -> progress.phase() != Phase.DONE);
    }
}
